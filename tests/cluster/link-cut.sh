#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The network is cut for three seconds in the middle of a copy, first between the two nodes, then at
# the port of node 1. Nothing is lost.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot_with_data 2
serve 1
mount_on 2 node1
cluster switch rate 60000 >/dev/null

copy_with_cut() # WHAT [COMMAND]
{
	on 2 120 "${2:-cp /mnt/srv/big /tmp/big} && sha256sum </tmp/big | cut -c 1-64" >"$scratch/sum" 2>&1 &
	local copy=$!
	sleep 2
	cluster switch "$1" >/dev/null
	sleep 3
	cluster switch heal >/dev/null
	wait "$copy"
	equal "a copy with '$1' for 3 s" "$(big_sum)" "$(cat "$scratch/sum")"
}

copy_with_cut 'cut 1'
on 1 'touch /srv/big' || bail_out "node 2 forgets the file, so that the next copy needs the network"
# dd handles the signal in the middle of a read, and goes on.
copy_with_cut 'cut 1-2' '{ dd if=/mnt/srv/big of=/tmp/big bs=64k 2>/dev/null & sleep 3; kill -USR1 $!; wait; }'
# Node 2 has cached a file and cannot be told that it changes.  Node 1 waits for it for some seconds, once.
on 1 'echo old >/tmp/told' && on 2 'mkdir -p /c && settrans -ac /c netmsg node1 && sleep 1; cat /c/tmp/told; ls -l /c/tmp' \
	>"$scratch/c" 2>&1 || bail_out "node 2 caches a file" "$scratch/c"
cluster switch 'cut 1-2' >/dev/null
start=$(now_ms)
passes "a file changes although its cache is cut off" on 1 20 'echo newer >/tmp/told'
at_most "... soon" $((8 + slack_s)) $(($(now_ms) - start))
cluster switch heal >/dev/null
equal "the cache shows the change" '6 newer' "$(on 2 30 'echo $(stat -c %s /c/tmp/told) $(cat /c/tmp/told)')"

contains "frames met the cut" ' cut=[1-9]' "$(cluster switch stats)"
equal "the mount goes on" node1 "$(on 2 'cat /mnt/etc/hostname')"
finish
