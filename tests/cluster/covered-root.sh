#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A user owns a served directory, and puts a translator on it. netmsg must not follow that
# translator, because it acts as root and passes the ports of peers.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2
on 1 "mkdir -p /srv/own /self && echo text >/srv/own/file && chown 1000 /srv/own &&
	sed -i '/ node2 /s/ user=root.*/ user=1000/' /etc/netmsg/authorized_peers && netmsg -s /srv/own" ||
	bail_out "node 1 serves a user's directory"
on 2 'mkdir /m && settrans -a /m netmsg node1' || bail_out "node 2 mounts it"

# Runs COMMAND on node K while the directory has a translator. Prints the command's output, and
# then "error" if the translator got a request within 20 s.
while_covered() # K COMMAND
{
	on 1 'rm -f /tmp/heard; /tests/cluster/wanderer climb /srv/own . >/tmp/heard &
		until [ -s /tmp/heard ]; do sleep 0.1; done' || return
	on "$1" "$2" 2>&1
	on 1 'grep -o error /tmp/heard; killall -q wanderer; settrans -fg /srv/own'
}
equal "a peer makes a link without the translator" file "$(while_covered 2 'ln -s file /m/link && readlink /m/link')"
equal "netmsg -s checks the path without it" served "$(while_covered 1 'netmsg -s /srv/own >/dev/null && echo served')"
equal "a mount of localhost is refused" 'has a translator' \
	"$(while_covered 1 "settrans -a /self netmsg localhost 2>&1 | grep -o 'has a translator'")"

# A lost cache begins anew only a minute after its last beginning.
if [ "$(amount no yes)" = yes ]; then
	sleep 60
	on 2 'cat /m/file /m/file' >/dev/null
	cluster switch cut 1-2 >/dev/null
	on 1 'echo new >/srv/own/file; sleep 2'
	cluster switch heal >/dev/null
	equal "a peer's cache begins anew without the translator" new \
		"$(while_covered 2 'for i in 1 2 3 4 5 6; do cat /m/file; sleep 1; done | uniq')"
fi
finish
