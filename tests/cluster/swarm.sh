#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Programs fork without end. The nodes still answer, and one kill ends all of these programs.
. "$(dirname "$0")/../../testbed/scenario.sh"
export DROVE_MEMORY_MB=256
boot 2 --join

is_refused() { on 1 60 'test -s /tmp/refused'; }
is_short() { grep -aq 'little memory is left' "$run/node1/console.log"; }
is_calm() { on 1 ps >"$scratch/ps" && grep -q 'node2 .*netmsg -s' "$scratch/ps" && ! grep -q swarm "$scratch/ps"; }

outlast() # TEXT CONDITION COMMAND
{
	on 1 60 "setsid sh -c 'echo \$\$ >/tmp/pid; exec $3' >/tmp/refused 2>/dev/null &"
	passes "$1" within 90 "$2"
	contains "... and node 2 still starts a program that reads node 1's files" node1 "$(on 2 60 'cat /n/node1/etc/hostname')"
	on 1 60 'read pid </tmp/pid; kill -KILL -$pid' >/dev/null
	passes "... and one kill ends them all" within 60 is_calm
}

shell=$(on 1 'echo $$') && [ -n "$shell" ] || bail_out "node 1's shell tells its pid"
outlast "programs that fork and take memory use it up" is_short '/tests/cluster/swarm fat'
equal "... and the console still has its shell" "$shell" "$(on 1 'echo $$')"
outlast "programs that fork and execute get EAGAIN" is_refused '/tests/cluster/swarm exec'
outlast "programs that fork on another node get EAGAIN" is_refused 'on node2 /tests/cluster/swarm fork'
finish
