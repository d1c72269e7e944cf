#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Hundreds of calls wait for node 3, which is cut off. They leave threads for other programs.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 3
for k in 1 3; do
	serve "$k"
done
mount_on 2 node1
on 2 'settrans -ac /n3 netmsg node3' && on 3 'settrans -ac /n1 netmsg node1; seq 9 >/lines' && on 1 ': >/log' ||
	bail_out "nodes 2 and 3 mount"

# pile K ARGUMENTS: prepares the calls on node K.
pile()
{
	on "$1" 60 "await-text go /tmp/go | /tests/cluster/pile $2 >/tmp/pile 2>&1 & await-text ready /tmp/pile" ||
		bail_out "node $1 prepares its calls"
}
begin='echo go >/tmp/go; await-text begun /tmp/pile; sleep 2'

# tmpfs has 256 threads, and netmsg has 512 for such calls.
pile 1 '/log 300 append'
pile 2 '/n3/lines 600 fsync'
on 3 'while :; do echo; done >>/n1/log 2>/dev/null & sleep 1'
cluster switch cut 3 >/dev/null
on 2 "$begin; timeout 3 sh -c 'for i in \$(seq 20); do echo; done >/mnt/healthy'; echo status \$?" >"$scratch/healthy" 2>&1 &
threads=$(on 1 "$begin; ps" | awk '/hurd\/tmpfs/ { print $4 }')
passes "writes that wait for a lost cache leave tmpfs half of its threads ($threads)" test "$threads" -gt 50 -a "$threads" -le 128
equal "settrans waits among them" 'status 0' "$(on 1 90 'settrans -g /log; echo status $?')"
wait $!
equal "calls to a lost machine hold up no writes to another one" 'status 0' "$(cat "$scratch/healthy")"
equal "the writes that have waited succeed" '0 failed' "$(on 1 90 'await-text failed /tmp/pile; tail -n 1 /tmp/pile')"
finish
