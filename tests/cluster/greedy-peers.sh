#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Two peers that take no answers cannot use up a node's memory together.
. "$(dirname "$0")/../../testbed/scenario.sh"
export DROVE_MEMORY_MB=320
boot 3
serve 1
on 1 'head -c 1000000 /bin/sqlite3 >/large && (/tests/cluster/box /box &) | read _ &&
	(/tests/cluster/unread /box press &) | read _' || bail_out "node 1 has a third of its memory free"
# Each peer asks for 30 MB, which is within its own limit. The end of its session would do, too.
has_asked() # K
{
	on 1 'netmsg status -d' | grep -qE "^peer node$1 .*( [0-9]{8} unsent|has lost a session)"
}
for k in 2 3; do
	on $k '(/tests/cluster/liar node1 greedy 30 >/dev/null 2>&1 &)'
	passes "node $k asks for much, and takes nothing" within 20 has_asked $k
done
passes "node 1 ends no program" on 1 'sleep 2; pidof unread && pidof box'
finish
