#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The cache of a mount: gathered writes, files that two machines use at once, a server that restarts, and one that
# only sends notices of changes.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2 --join

# Prints the sum of the numbers before TEXT in the lines of node 2's caches.
counted() { on 2 'netmsg status' | grep -oE "[0-9]+ $1" | awk '{ sum += $1 } END { print sum + 0 }'; }
lines='i=0; while [ $i -lt 500 ]; do i=$((i + 1)); echo $name $i; done'

# An ended cache keeps one dead name for a minute. ps can leave one for a moment.
dead_names() { on 1 'portinfo -s $(ps | awk "/node1 +netms[g] -s/ { print \$1 }")' | awk '{ print $(NF - 1) }'; }
dead_names_at_most() { [ "$(dead_names)" -le "$1" ]; }
before=$(dead_names)
on 1 'for i in 1 2 3 4; do settrans -ac /gone netmsg node2 && ls /gone && settrans -fga /gone; done' >/dev/null ||
	bail_out "node 1 mounts node 2 four times"
passes "netmsg keeps no name for the root of an ended mount" within 10 dead_names_at_most $((before + 5))

on 1 "echo 'name=\$1; $lines' >/tmp/lines" || bail_out "node 1 has a script"
equal "a child on another node shares the position of its output" "$(echo first; seq -f 'far %g' 500; echo last)" \
	"$(on 1 '(echo first; on node2 sh /tmp/lines far; echo last) >/tmp/out; cat /tmp/out')"
passes "... and its writes were gathered" test "$(counted 'writes gathered')" -gt 250
equal "two nodes append to one log" "$(seq -f 'far %g' 500; seq -f 'near %g' 500)" "$(on 1 60 '
	on node2 sh /tmp/lines far >>/tmp/log & until [ -s /tmp/log ]; do :; done; sh /tmp/lines near >>/tmp/log; wait
	grep far /tmp/log; grep -v far /tmp/log')"
equal "two nodes write one database in WAL mode" 'wal ok 40' "$(on 1 120 'cd /tmp
	sqlite3 db "pragma journal_mode = wal; create table t (n)"
	(echo .timeout 60000; seq 20 | sed "s/.*/insert into t values (&);/") >inserts
	on node2 sqlite3 db <inserts & sqlite3 db <inserts; wait
	sqlite3 db "pragma integrity_check; select count(*) from t"' | xargs)"
equal "a listing is whole if the cache has only its start" 200 "$(on 2 120 '/tests/cluster/half-listed /n/node1/tmp/half')"
on 1 'seq 3 >/tmp/reused' || bail_out "node 1 has a short file"
cached='f=/n/node1/tmp/reused; cat $f $f >/dev/null;'
equal "an open file of the cache has one user at a time" '2 1 3 1' \
	"$(on 2 "$cached"'exec 3<$f; read a <&3; read a <&3; read b <$f; read c <&3; exec 3<&-; read d <$f; echo $a $b $c $d')"
on 2 "$cached"'flock 3 3<$f' || bail_out "node 2 locks that file"
passes "... and its lock ends with that user" within 3 on 1 'flock -n 3 3</tmp/reused'
before=$(counted 'questions answered')
equal "requests whose reply port is a plain send right are answered" 40 "$(on 2 '/tests/cluster/plain-reply /n/node1/tmp/reused 20')"
taken=$(($(counted 'questions answered') - before))
passes "... but the cache does not take them" test "$before" -gt 0 -a "$taken" -ge 0 -a "$taken" -lt 20
# Prints how many questions node 2's caches cannot answer, for 30 files. Prints nothing if they were not asked.
misses()
{
	on 2 'netmsg status; for i in $(seq 30); do test -e /n/node1/bin/$i; done; echo again; netmsg status' |
		grep -oE '^again|[0-9]+ of [0-9]+ questions' |
		awk '/again/ { asked = -asked; hit = -hit } { asked += $3; hit += $1 } END { if (asked >= 30) print asked - hit }'
}
stays_warm() { misses && on 1 'test -d /n/node2/n/node1/.' && [ "$(misses)" -lt 15 ]; }
passes "a peer's lookup through a mount leaves its cache warm" within 30 stays_warm
on 1 'for at in 0 16777213 4294967293 4311744509; do printf "<$at>" | dd of=/tmp/huge bs=1 seek=$at conv=notrunc; done 2>/dev/null'
equal "a file that is longer than the cache" '<4294967293><4311744509>' \
	"$(on 2 90 'dd if=/n/node1/tmp/huge bs=1000000 skip=4294 2>/dev/null | tr -d "\0"')"
on 1 'truncate -s 40000000 /tmp/long' && on 2 90 'dd if=/n/node1/tmp/long of=/dev/null bs=1M 2>/dev/null'
passes "a long file stays in memory" test "$(counted KiB)" -gt 39000
on 2 120 'dd if=/dev/zero count=1 2>/dev/null bs=$(($(grep MemFree /proc/meminfo | tr -dc 0-9) - 130000))k |
	(head -c 1; sleep 2) >/dev/null'
left=$(counted KiB)
passes "... until a program needs that memory" test "$left" -gt 0 -a "$left" -lt 20000

# On node K, a child reads FILE while the link is cut, and is killed. Prints how many bytes are left for its parent.
left_after_killed_read() # K FILE
{
	on "$1" 'cd /tmp; rm -f steps; (echo open; await-text cut steps; (echo reads; read -r _) <&3 &
		await-text reads steps; sleep 0.5; kill -9 $!; wait $!; echo killed $?
		await-text healed steps; sleep 2; echo left $(cat <&3 | wc -c)) 3<'"$2"' >>steps 2>&1 & await-text open steps'
	cluster switch cut 1-2 >/dev/null
	on "$1" 'echo cut >>/tmp/steps; await-text killed /tmp/steps'
	cluster switch heal >/dev/null
	on 2 'echo >/n/node1/tmp/after-the-cut'
	on "$1" 'echo healed >>/tmp/steps; await-text left /tmp/steps; grep -E "^(killed|left)" /tmp/steps' | xargs
}
on 1 'truncate -s 1M /tmp/read /tmp/mapped; sleep 1.2' || bail_out "node 1 has two long files"
equal "a killed program's read does not move the position later" 'killed 137 left 1048576' \
	"$(left_after_killed_read 2 /n/node1/tmp/read)"
on 2 '(/tests/cluster/sweep /n/node1/tmp/mapped 1 1 stay &) | read _' || bail_out "node 2 has changed pages"
equal "... nor does one that waits for another kernel's page" 'killed 137 left 1048576' "$(left_after_killed_read 1 /tmp/mapped)"
on 2 'killall sweep'

# Node 2 writes numbered lines until it is told to stop, so it has borrowed the file when the network fails.
before=$(counted 'writes gathered')
on 2 '(i=0; until [ -e /tmp/stop ]; do i=$((i + 1)); echo $i; done >/n/node1/tmp/lent; echo $i >/tmp/last) >/dev/null 2>&1 &'
for _ in {1..50}; do [ "$(counted 'writes gathered')" -gt "$before" ] && break; done
cluster switch cut 1-2 >/dev/null
sleep 2
cluster switch heal >/dev/null
last=$(on 2 60 ': >/tmp/stop; until [ -s /tmp/last ]; do sleep 0.1; done; cat /tmp/last')
equal "a short cut during a loan loses no line" "$(seq "${last:-1}" | sha256sum)" "$(on 1 60 'sha256sum </tmp/lent')"
passes "... and the file was lent" test "$(counted 'writes gathered')" -gt "$before"

# Node 1 serves a new file system, and node 2 mounts it twice.
serve_new() # TMPFS_OPTION
{
	on 1 "settrans -fg /s; settrans -ac /s /hurd/tmpfs $1 && mkdir -m 777 /s/d && netmsg -s /s" >/dev/null 2>&1 &&
		on 2 'settrans -fg /m; settrans -fg /plain
			settrans -ac /m netmsg node1 && settrans -ac /plain netmsg --no-cache node1' >/dev/null 2>&1 ||
		bail_out "node 2 mounts a new file system"
}

on 1 "sed -i 's/ user=root/ user=1000/' /etc/netmsg/authorized_peers; netmsg stop" || bail_out "node 2 is not root"
serve_new --max-bytes=2m
equal "the server always shows the writes that have returned" 'gathered-writes: ok' \
	"$(on 2 120 '/tests/cluster/gathered-writes /m/d /plain/d')"
passes "... and they were gathered, for a peer that is not root" test "$(counted 'writes gathered')" -gt 500

calm_s=1.2	# over TMPFS_CACHE_CALM_MS
on 1 'yes | head -c 1500000 >/tmp/big; cp /tmp/big /s/d' &&
	on 2 "(rm -f /m/d/big && sleep $calm_s && read line) </m/d/big" || bail_out "node 2 reads a removed file"
passes "a cache does not keep a removed file that was read" within 3 on 1 'cp /tmp/big /s/d && rm /s/d/big'

types='/tests/cluster/entry-types /m/one /m/two'
on 1 'mkdir /s/one /s/two && : >/s/one/f && ln /s/one/f /s/two/f' && [ "$(on 2 "$types")" = -- ] &&
	on 1 'settrans /s/one/f /hurd/fifo' || bail_out "a file that node 2 has listed becomes a pipe"
equal "all directories of a file show its new type" pp "$(on 2 "$types")"

make_many() { on 1 'mkdir /s/many && cd /s/many && for i in $(seq 220); do : >$i; done' || bail_out "node 1 makes many files"; }
make_many
equal "a cache does not use up its user's opens" 220 "$(on 2 60 'ls -ln /m/many | grep -c ^-')"

on 1 'echo old >/s/f' && on 2 'cat /m/f /m/f; test ! -e /m/g' >/dev/null || bail_out "node 2 caches a file"
on 1 'settrans -fg /s; settrans -ac /s /hurd/tmpfs && echo new >/s/f && echo made >/s/g'
equal "a server that restarts has promised nothing" 'new made' "$(on 2 'cat /m/f /m/g' | xargs)"

serve_new '--no-promises --max-bytes=4m'
equal "without promises, a machine sees its own changes at once" 'same-files: ok' \
	"$(on 2 90 "/tests/cluster/same-files 2 $(amount 10 25) /m/d /plain/d")"
on 1 'mkdir -p /s/a/b && echo 1 >/s/a/b/f && ln -s b /s/a/link'
look='cd $root; ls a/b; stat -c "%n %s %a" a/b/f a/b/new a/link/f; cat a/b/f'
for change in 'echo 22 >>a/b/f' 'echo >a/b/new' 'chmod 604 a/b/f' 'mv a/b/new a/b/f' 'chmod 700 a' 'chmod 755 a; mv a/b a/c'; do
	on 2 "(root=/m; $look) >/dev/null 2>&1"
	on 1 "cd /s; $change; sleep 0.3"
	truth=$(on 2 "(root=/plain; $look) 2>&1")
	equal "a notice tells of: $change" "${truth:-any output}" "$(on 2 "(root=/m; $look) 2>&1")"
done
before=$(counted 'of [0-9]+ questions')
on 2 'for i in $(seq 50); do test -s /m/a/c/f; done'
passes "... and unchanged files are answered from memory" test $(($(counted 'of [0-9]+ questions') - before)) -gt 80
equal "a killed program that has waited for a lock does not get it" 'free free free free' \
	"$(on 2 60 'for pause in 0.1 0.15 0.2 0.25; do (
		flock 8; flock 9 8>&- & sleep $pause; kill $!; wait $!; sleep 0.03; flock -u 8; sleep 0.1
		flock -n /m/d/lock echo free) 8>/m/d/lock 9>/m/d/lock 2>/dev/null; done' | xargs)"
contains "netmsg status tells of the notices" 'by notices of changes' "$(on 2 'netmsg status')"
make_many
equal "that cache does not use up its user's opens either, by two names for each file" '90 90 220' \
	"$(on 2 60 'for d in many/?? many/./?? many; do ls -ln /m/$d | grep -c ^-; done' | xargs)"

serve_new ''
on 1 'echo 1 >/s/f; sleep 1' && on 2 'cat /m/f; exec 3>/m/d/kept; for i in $(seq 9); do echo $i >&3; done; netmsg stop; exec 3>&-' >/dev/null
equal "netmsg stop sends the gathered writes" "$(seq 9)" "$(on 1 'echo 2 >/s/f; cat /s/d/kept')"
on 2 'settrans -fg /m; settrans -ac /m netmsg node1; sleep 1; cat /m/f /m/f' >/dev/null 2>&1
passes "... and returns the promises, so the machine gets new ones" test "$(counted 'files promised')" -gt 0

# Node 1 ends the session, and node 2 does not hear of it. Node 2 asks for a new file, which renews its lease.
lease_ms=5000	# TMPFS_CACHE_LEASE_MS
renewed=$(now_ms)
on 2 'test ! -e /m/never && cat /m/f' >/dev/null || bail_out "node 2 renews its lease"
cluster switch cut 1-2 >/dev/null
on 1 'netmsg stop; echo 3 >/s/f' >/dev/null || bail_out "node 1 changes the file"
passes "a change waits for the lease of a cache that cannot be reached" test $(($(now_ms) - renewed)) -ge "$lease_ms"
equal "... and then that cache does not answer" reading \
	"$(on 2 '(echo reading; read -r line </m/f; echo $line) >/tmp/seen 2>/dev/null &
		until [ -s /tmp/seen ]; do sleep 0.1; done; sleep 1; cat /tmp/seen')"
finish
