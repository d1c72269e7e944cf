#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The caches of mounts leave the memory to programs that need it.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2 --join

counted_kib() { on 2 'netmsg status' | grep '^cache' | grep -oE '[0-9]+ KiB' | awk '{ sum += $1 } END { print sum }'; }
resident_kib() { on 2 'ps' | awk '/node2 +netms[g] -s/ { print $5 }'; }
# Runs COMMAND on node 2, while a program leaves less than a third of the memory. Prints 0 if that program has lived.
while_short() # COMMAND
{
	on 2 180 'dd if=/dev/zero count=1 2>/dev/null bs=$(($(grep MemFree /proc/meminfo | tr -dc 0-9) - 150000))k |
		(head -c 1; '"$1"' && sleep 2 && pidof dd) >/dev/null; echo $?'
}

# Blocks of this size share their mappings, so one that stays keeps the memory of its neighbours.
on 1 120 'mkdir /tmp/parts; truncate -s 60000 $(seq 700 | sed s,^,/tmp/parts/,)' &&
	on 2 180 'p=/n/node1/tmp/parts; cat $p/* $p/*[047] >/dev/null' || bail_out "node 2 reads many files, and some again"
before=$(resident_kib)
while_short : >/dev/null
passes "the memory of scattered files goes back to the kernel" test "$(resident_kib)" -lt $((before - 30000))

on 2 'for i in 1 2 3 4 5 6; do settrans -ac /m$i netmsg node1 || exit; done' || bail_out "node 2 has six more mounts"
equal "many caches leave a large program its memory" 0 "$(while_short 'cat /m?/tmp/parts/[12]??')"
passes "... because they share what they keep" test "$(counted_kib)" -lt 42000
finish
