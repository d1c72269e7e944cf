#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A node's own spread server is stopped, as by `killall -STOP spread`. No command waits for it for ever.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2 --join
far=$(on 2 'echo $$') && on 1 "spread true && kill -0 $far && kill -STOP \$(pidof spread)" ||
	bail_out "node 1's spread server is stopped"
on 1 40 "try() { name=\$1; shift; timeout -s KILL 30 \"\$@\" >/tmp/\$name 2>&1; echo status \$? >>/tmp/\$name; }
	try ps ps & try nodes nodes & try spread spread echo runs & try kill sh -c 'kill -0 $far' & wait" ||
	bail_out "node 1 tries its commands"
contains "ps shows the server" '/hurd/spread' "$(on 1 'cat /tmp/ps')"
contains "nodes shows the other node" '^node2' "$(on 1 'cat /tmp/nodes')"
contains "spread runs its program at home, and says why" 'does not answer.* runs status 0$' "$(on 1 'echo $(cat /tmp/spread)')"
contains "kill fails, but does not call a far process dead" 'timed out' "$(on 1 'cat /tmp/kill')"
passes "all is well when the server goes on" on 1 "kill -CONT \$(pidof spread) && kill -0 $far"
finish
