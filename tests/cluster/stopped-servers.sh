#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A node's own spread server, netmsg or translator is stopped. No command waits for it for ever.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 3 --join
try='try() { name=$1; shift; timeout -s KILL 30 "$@" >/tmp/$name 2>&1; echo status $? >>/tmp/$name; }'
stop_disk='kill -STOP $(pidof tmpfs | xargs -n 1 | sort -n | tail -n 1)'
# A lookup through ".." has no ids, so node 2's mount asks node 3 for a root without any.
on 3 'mkdir /slow; settrans -a /slow /hurd/tmpfs && netmsg -s /slow' && on 2 'ls /n/node1 /n/node3' >/dev/null &&
	on 3 "$stop_disk" && on 2 '( (: >/tmp/asks; test -e /n/node1/../node3/file; rm /tmp/asks) &); sleep 1' ||
	bail_out "node 2 asks node 3's disk"
equal "a hidden mount does not wait behind a lookup that needs its host" /n/node3 \
	"$(on 1 'timeout -s KILL 10 readlink /n/node2/n/node3')"
passes "... and that lookup still waits" on 2 'test -e /tmp/asks'
on 3 'kill -CONT $(pidof tmpfs); netmsg -s /' || bail_out "node 3 serves its root again"
on 2 "settrans -ac /tmp/disk /hurd/tmpfs && $stop_disk" || bail_out "node 2's translator is stopped"
# The waits of both nodes pass together.
on 3 "$try"'; for pid in $(pidof netmsg); do [ $((pid / 100000)) != 3 ] || kill -STOP $pid; done
	(try status netmsg status & try stop netmsg stop & try serve netmsg -s / & wait; echo >/tmp/tried) & true' ||
	bail_out "node 3's netmsg is stopped"
passes "unlink does not wait for its file's translator" on 2 10 'unlink /tmp/disk'
far=$(on 2 'echo $$') && on 1 "spread true && kill -0 $far && kill -STOP \$(pidof spread)" ||
	bail_out "node 1's spread server is stopped"
on 1 40 "$try; try ps ps & try nodes nodes & try spread spread echo runs & try kill sh -c 'kill -0 $far' & wait" ||
	bail_out "node 1 tries its commands"
contains "ps shows the server" '/hurd/spread' "$(on 1 'cat /tmp/ps')"
contains "nodes shows the other node" '^node2' "$(on 1 'cat /tmp/nodes')"
contains "spread runs its program at home, and says why" 'does not answer.* runs status 0$' "$(on 1 'echo $(cat /tmp/spread)')"
contains "kill fails, but does not call a far process dead" 'timed out' "$(on 1 'cat /tmp/kill')"
passes "all is well when the server goes on" on 1 "kill -CONT \$(pidof spread) && kill -0 $far"
on 3 40 'until [ -e /tmp/tried ]; do sleep 0.2; done'
for name in status stop serve; do
	contains "netmsg gives up ($name), and says what to do" 'SIGCONT.* status 1$' "$(on 3 "echo \$(cat /tmp/$name)")"
done
finish
