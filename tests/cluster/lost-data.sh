#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The commands of busybox keep the user's data and fail, on a full disk and after an I/O error.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 1
bad=/tests/cluster/bad-file

# Runs COMMAND in /tmp. There, `try' prints the status of its arguments, and keeps their output.
prints() # TEXT WORDS COMMAND
{
	equal "$1" "$2" "$(on 1 'cd /tmp; try() { "$@" >/tmp/log 2>&1; echo $?; }; '"$3" | xargs)"
}

on 1 'cd /tmp; printf "%500s\n" $(seq 50) >text
	settrans -ac small /hurd/tmpfs 1M && cp text small &&
	head -c 8192 text >small/room && ! cat /dev/zero >small/full 2>log && rm small/room' ||
	bail_out "a disk is nearly full"

for line in 1 50; do
	prints "patch keeps a file on a full disk, with a change in line $line" '2 0 full text' \
		"sed ${line}d text | diff -u text - >changes; try patch small/text changes
		try cmp text small/text; ls small; cp text small"
done
prints "tail -c fails if its output or input is lost" '2 2' \
	"try sh -c 'tail -c 5 text >/dev/full'; cp text bad; try $bad read 1 tail -c 5 bad"
prints "script fails only if its record is lost" '2 0' \
	'for file in /dev/full record; do try script -qc "echo hi" $file </dev/null; done'

prints "diff fails if it cannot open a file, also with -N" '2 2' \
	"try $bad lookup 2 diff bad /dev/null; try $bad lookup 2 diff -N bad /dev/null"
prints "diff -r fails if it cannot look at a file" '2 2 2' \
	"mkdir a b; cp bad a; for n in 1 2 4; do try $bad lookup \$n diff -rN a b; done"
prints "... or into a directory" 2 "mkdir -p c/bad; try $bad lookup 2 diff -rN c b"
prints "... but a missing file is only a difference" '1 1 1' \
	'try diff -rN a b; try diff -r c b; try diff -N text missing'
prints "diff -r goes on after a loop of links, but not with -N" '2 1 2 0' \
	'mkdir g h; echo 1 >g/f; echo 2 >h/f; ln -s loop g/loop
	for how in -r -rN; do try diff $how g h; grep -c ^+2 log; done'

# vi takes its first key for the terminal's answer.
prints "vi keeps a file on a full disk, says so, and saves elsewhere" '0 1 0 100' \
	'printf "0:r text\n:1d\n:wq\n\nu:wq saved\n" | try vi small/text
	grep -c "not saved: No space" log
	try cmp text small/text; wc -l <saved; cp text small'
for call in lookup read; do
	prints "vi does not overwrite a file after a failed $call" '0 1 0' \
		"cp text bad; printf '0:wq\n:q!\n' | try $bad $call 1 vi bad; grep -c 'I/O error' log
		try cmp text bad"
done
prints "... until it has read the file" '0 49' \
	"cp text bad; printf '0:e!\nddZZ' | try $bad read 1 vi bad; wc -l <bad"
prints "... or if there is no file" '0 51' \
	"rm bad; printf '0:r text\n:wq\n:q!\n' | try $bad lookup 1 vi bad; wc -l <bad"
prints "vi stays if its gathered writes are lost" '0 1' \
	"printf '0:wq\n\n:q\n' | try $bad sync 1 vi bad; grep -c 'not saved: I/O' log"
prints "vi writes a new file and a device" '0 51 0' \
	'printf "0:r text\n:wq\n" | try vi new; wc -l <new; echo 0:wq | try vi /dev/null'

prints "tar fails if it cannot make a directory or a FIFO" '0 2 2' \
	'mkdir -p d/e; mkfifo fifo; tar cf d.tar d/e; tar cf fifo.tar fifo; try tar xf d.tar
	rm -r d; : >d; try tar xf d.tar; try tar xkf fifo.tar'
prints "find does not fail for a command that cannot start" 0 'try find . -prune -exec /missing \;'
prints "find fails if it cannot delete" '2 0' 'try find a -type d -delete; try find a -delete'

prints "mv keeps all links of a file that it cannot copy" '1 bad two' \
	"mkdir f; cp text f/bad; ln f/bad f/two; settrans -ac other /hurd/tmpfs
	try $bad read 1 mv f/bad f/two other; ls f"
prints "cp -p does not give an incomplete copy the source's time" '1 0 1 0' \
	"head -c 2000000 /dev/zero >old; touch -t 200101010000 old
	try cp -p old small; try test small/old -nt old
	try $bad sync 1 cp -p old bad; try test bad -nt old"

prints "gunzip and zcat do not take a read error after a member for the end" '1 2' \
	"echo a | gzip >bad; try $bad read 3 gunzip -c bad; try $bad read 3 zcat bad"
prints "zcat fails only for a damaged file" '2 0 a a' \
	'gzip <text | head -c 99 >cut.gz; try zcat cut.gz bad; try zcat bad bad; cat log'
finish
