#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Programs are compiled, linked and run on a node, by make and the C compiler.
. "$(dirname "$0")/../../testbed/scenario.sh"
tar -C tests/cluster/data --format=ustar -cf "$scratch/project.tar" build
boot 1 --join --input "1:$scratch/project.tar"

equal "make -j2 builds a library and a program" 0 "$(on 1 60 'cd /build && make -s -j2 >/tmp/log 2>&1; echo $?')"
equal "the program has threads, files, mathematics and errno" '0: Domain error
382 primes, 0.10' "$(on 1 '/build/primes')"
equal "nothing is built twice" "make: 'primes' is up to date." "$(on 1 'cd /build && make')"
equal "a changed header builds all that includes it" 'cc -Wall -c -o main.o main.c
cc -Wall -c -o sieve.o sieve.c' "$(on 1 'cd /build && sleep 1 && touch sieve.h && make | grep -- -c | tr -s " "')"

equal "ar replaces one member of a library and keeps the others" 'a_name_of_many_letters_1.o a_name_of_many_letters_2.o 42' \
	"$(on 1 'cd /tmp; a=a_name_of_many_letters_1 b=a_name_of_many_letters_2
	echo "int a = 40;" >$a.c; echo "int b = 1;" >$b.c; cc -c $a.c $b.c; ar rc lib.a $a.o $b.o
	echo "int b = 2;" >$b.c; cc -c $b.c; ar r lib.a $b.o; ranlib lib.a; ar t lib.a
	echo "extern int a, b; int main (void) { return a + b; }" >sum.c; cc -o sum sum.c lib.a; ./sum; echo $?' | xargs)"
equal "... and takes members out, but leaves a file alone that is no library" 'a_name_of_many_letters_2.o 1' \
	"$(on 1 'cd /tmp; a=a_name_of_many_letters_1.o; mv $a old; ar x lib.a $a; cmp $a old; ar d lib.a $a; ar t lib.a
	ar r sum.c old 2>/dev/null; echo $?' | xargs)"
equal "ar does not replace a device" '1 device' \
	"$(on 1 'ar rc /dev/null /tmp/old 2>/tmp/log; echo $?; [ -c /dev/null ] && echo device' | xargs)"
# Defines the command `library NAME TIME', which writes a library with one empty member.
library='cd /tmp; library() { printf "!<arch>\n%-16s%-12s0     0     644     0         \140\n" $1 $2 >odd.a; }'
equal "ar knows a name without a slash, as in Debian's packages" plain "$(on 1 "$library; library plain 0; ar t odd.a plain")"
equal "ar keeps a library whole whose time fills its field" late \
	"$(on 1 "$library; library late/ 999999999999; ranlib odd.a; ar t odd.a")"
equal "ar drops no member whose long name is lost" same \
	"$(on 1 "$library; library /9 0; cp odd.a before; ranlib odd.a; cmp odd.a before && echo same")"
equal "ar knows the modifiers that build systems use" old "$(on 1 'cd /tmp; ar rcsD new.a old && ar t new.a')"

equal "a program does not start if its arrays exceed a limit of memory" '139 139 7 7' \
	"$(on 1 'cd /tmp; echo "char a[32 << 20]; int main () { return 7; }" >big.c; cc -o big big.c; exec 2>/dev/null
	for limit in "-v 20000" "-d 20000" "-v 50000" "-d 50000"; do (ulimit $limit; ./big); echo $?; done' | xargs)"
equal "a program can have its own functions in the place of the C library's" 6 \
	"$(on 1 'cd /tmp; echo "int sem_timedwait () { return 1; } int pthread_rwlock_rdlock () { return 2; } int sys_read () { return 3; }
	int main () { return sem_timedwait () + pthread_rwlock_rdlock () + sys_read (); }" >own.c; cc -o own own.c && ./own; echo $?')"
equal "cc does not replace a device" '0 device' \
	"$(on 1 'cc -o /dev/null /tmp/sum.c /tmp/a_*.c; echo $?; [ -c /dev/null ] && echo device' | xargs)"
equal "cc fails on a full disk, and leaves no file that make would believe" '1 1 1 full' \
	"$(on 1 'settrans -ac /small /hurd/tmpfs 1M; cd /small; exec 2>/tmp/log; cat /dev/zero >full
	cc -c /tmp/sum.c; echo $?; cc /tmp/sum.c /tmp/a_*.c; echo $?; cc -E /tmp/sum.c >>full; echo $?; ls' | xargs)"
equal "ar fails on a full disk, and leaves no empty member" '1 1 full' \
	"$(on 1 'cd /small; exec 2>/tmp/log; echo a >/tmp/a; ar rc /tmp/a.a /tmp/a
	ar x /tmp/a.a; echo $?; ar t /tmp/a.a >>full; echo $?; ls' | xargs)"
equal "ar fails if its gathered writes are lost" 'ar: write error: I/O error 1' \
	"$(on 1 'cd /tmp; seq 20000 >a
	/tests/cluster/bad-file sync 1 ar rc bad a 2>&1; echo $?' | xargs)"
equal "cc does not take a read error for the end of a file" '1 none' \
	"$(on 1 'cd /tmp; cp sum.c bad; /tests/cluster/bad-file read 1 cc -xc -c bad -o bad.o 2>log
	echo $?; [ -e bad.o ] || echo none' | xargs)"
contains "cc refuses to run a program in its own memory" '^tcc: -run ' "$(on 1 'cc -run /tmp/sum.c 2>&1')"

equal "make -l starts no second job beyond its load" 'a a b b' \
	"$(on 1 'printf "a b:; @echo \$@; sleep 1; echo \$@" | make -s -f - -j -l0.01 a b' | xargs)"
equal "make stops at an error" '2' "$(on 1 'cd /build && make wrong >/tmp/log 2>&1; echo $?')"
contains "... and shows it" "broken.c:1: error: 'nothing' undeclared" "$(on 1 'cat /tmp/log')"
equal "... before the next goal" no "$(on 1 'test -e /build/after && echo yes || echo no')"

# The console types a real ^C after 6 seconds.
on 1 6 'cd /build && make slow >/tmp/log 2>&1' >/dev/null 2>&1
contains "^C ends make" 'slow\] Interrupt' "$(on 1 'cat /tmp/log')"
equal "... and its programs, and removes the unfinished file" '0 no' \
	"$(on 1 'echo $(ps | grep -c "[s]leep 100") $(test -e /build/slow && echo yes || echo no)')"
equal "make removes a file that a job writes after make's own SIGINT" "Deleting file 'late'" \
	"$(on 1 'cd /build && make -s late 2>&1 | grep -o "Deleting.*late.$"; ls | grep -x late')"
finish
