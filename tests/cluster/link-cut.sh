#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The network is cut for three seconds in the middle of a copy, first between the two nodes, then at
# the port of node 1. Nothing is lost.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot_with_data 2
serve 1
mount_on 2 node1
cluster switch rate 15000 >/dev/null	# a copy takes 9 s

frames_cut() { cluster switch stats | sed -n 's/.* cut=\([0-9]*\) .*/\1/p'; }

copy_with_cut() # CUT COPY [COMMAND]: node 2 runs COMMAND during the cut
{
	local before timer
	on 2 "rm -f /tmp/big /tmp/status; ($2 & echo \$! >/tmp/pid; wait \$!; echo \$? >/tmp/status) >/tmp/said 2>&1 &
		until [ -s /tmp/big ]; do sleep 0.1; done" || bail_out "the copy begins"
	before=$(frames_cut)
	cluster switch "$1" >/dev/null
	sleep 3 &
	timer=$!
	passes "'$1' comes in the middle of a copy" on 2 "sleep 1; test ! -e /tmp/status && ${3:-:}"
	wait "$timer"
	cluster switch heal >/dev/null
	passes "... frames meet the cut" test "$(frames_cut)" -gt "$before"
	equal "... and the copy is complete" "0 $(big_sum)" \
		"$(on 2 120 'until [ -s /tmp/status ]; do sleep 0.2; done; echo $(cat /tmp/status; sha256sum </tmp/big | cut -c 1-64)')"
}

copy_with_cut 'cut 1' 'cp /mnt/srv/big /tmp/big'
on 1 'touch /srv/big' || bail_out "node 2 forgets the file, so that the next copy needs the network"
# dd handles the signal in the middle of a read, and goes on. It prints its counts then, and at its end.
copy_with_cut 'cut 1-2' 'dd if=/mnt/srv/big of=/tmp/big bs=64k' 'kill -USR1 $(cat /tmp/pid)'
equal "... although dd has handled a signal" 2 "$(on 2 'grep -c "records in" /tmp/said')"
# Node 2 has cached a file and cannot be told that it changes.  Node 1 waits for it for some seconds, once.
on 1 'echo old >/tmp/told; dd if=/dev/zero of=/tmp/kept bs=2M count=1 2>/dev/null' &&
	on 2 'mkdir -p /c && settrans -ac /c netmsg node1 && sleep 1; cat /c/tmp/told; ls -l /c/tmp' \
	>"$scratch/c" 2>&1 || bail_out "node 2 caches a file" "$scratch/c"
cluster switch 'cut 1-2' >/dev/null
start=$(now_ms)
passes "a file changes although its cache is cut off" on 1 20 'echo newer >/tmp/told'
at_most "... soon" $((8 + slack_s)) $(($(now_ms) - start))
cluster switch heal >/dev/null
used_kib() { on 1 'df -k /tmp' | awk 'END { print $(NF - 3) }'; }
uses_less() { [ "$(used_kib)" -lt "$1" ]; }
before=$(used_kib)
on 1 'rm /tmp/kept'
passes "the lost cache keeps no removed file" within 10 uses_less $((before - 1500))
equal "the cache shows the change" '6 newer' "$(on 2 30 'echo $(stat -c %s /c/tmp/told) $(cat /c/tmp/told)')"

equal "the mount goes on" node1 "$(on 2 'cat /mnt/etc/hostname')"
finish
