#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Data stays right when a request or its answer comes late, and when netmsg ends by a signal.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2
serve 1
mount_on 2 node1
late=/tests/cluster/late

equal "a lock has ended when wait returns" 0 "$(on 2 "$late exit /mnt/tmp/locked")"

# A busy machine needs a slower line to overtake the write.
for rate in 6000 2000 700; do
	cluster switch rate $rate >/dev/null
	out=$(on 2 "$late write /mnt/tmp/locked; echo \$?" | xargs)
	[ "$out" = 3 ] || break
done
equal "a killed writer cannot disturb the next holder of its lock" 'parent 0' "$out"
cluster switch clear >/dev/null

cluster switch delay 20 >/dev/null || bail_out "the line is delayed"
passes "a call of several requests ends under a fast periodic signal" on 2 "timeout 20 $late ticks /mnt/tmp/ticks"
on 1 'settrans -ac /disk /hurd/tmpfs 20M && cp /bin/true /disk && touch -d @1 /disk/true' &&
	on 2 'for i in 1 2 3; do /mnt/disk/true & done; wait; /mnt/disk/true' && on 1 'rm /disk/true' ||
	bail_out "a new program starts several times at once"
on 1 'mkfifo /tmp/meet1 /tmp/meet2 /tmp/meet3' || bail_out "node 1 has named pipes"
contains "two opens of a named pipe meet after a few such signals" '^[0-6] [0-6] [0-6]$' \
	"$(on 2 "for i in 1 2 3; do timeout 8 $late meet /mnt/tmp/meet\$i; done" | xargs)"
cluster switch clear >/dev/null

on 1 'head -c 200000 /dev/urandom >/tmp/slow; sleep 1' && cluster switch rate 256 >/dev/null &&
	on 2 'head -c 1 /mnt/tmp/slow >/dev/null' || bail_out "node 2 fetches a file over a slow line"
passes "a fetch that outlasts its lease is not repeated" on 2 'timeout 4 cat /mnt/tmp/slow >/dev/null'
cluster switch clear >/dev/null

on 1 'mkfifo /tmp/pipe' && on 2 "timeout 20 $late pipe /mnt/tmp/pipe >/tmp/read & sleep 1" || bail_out "node 2 waits at a pipe"
greet_behind_cut()
{
	cluster switch cut 1-2 >/dev/null
	on 1 "$late greet /tmp/pipe" && return
	cluster switch heal >/dev/null
	sleep 1
	false
}
within 10 greet_behind_cut || bail_out "node 2's open has reached the pipe"
on 2 'sleep 3' # its signals begin at most 2 s after the open
cluster switch heal >/dev/null
equal "a signal does not undo the open of a named pipe" hello "$(on 2 'while pidof late >/dev/null; do sleep 0.1; done; cat /tmp/read')"

passes "a removed program frees its space after simultaneous first starts" within 20 \
	on 1 '[ $(df /disk | awk "END { print \$3 }") -lt 100 ]'

for signal in TERM KILL; do
	equal "a mapping becomes an error when its node's netmsg gets SIG$signal" 135 \
		"$(on 2 "$late map /mnt/etc/hostname >/tmp/$signal 2>/dev/null & until [ -s /tmp/$signal ]; do sleep 0.1; done
			killall -$signal netmsg; wait \$!; echo \$?" | tail -n 1 | tr -d "\r")"
	passes "and the page guard ends" within 5 on 2 '! pidof page-guard'
	mount_on 2 node1
	passes "the next netmsg has a guard again" on 2 'pidof page-guard'
done
on 2 "($late map /mnt/etc/hostname; echo status \$?) >/tmp/traced 2>/dev/null & until [ -s /tmp/traced ]; do sleep 0.1; done
	for p in \$(pidof netmsg); do
		rpctrace -o /tmp/o\$p -p \$p >/dev/null 2>&1 & await-text attached /tmp/o\$p
	done" && on 1 'netmsg stop' || bail_out "the session of a traced netmsg ends"
passes "a traced netmsg makes a lost mapping an error, too" within 20 on 2 'grep "status 135" /tmp/traced'
finish
