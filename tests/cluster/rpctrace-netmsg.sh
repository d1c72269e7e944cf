#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# rpctrace attaches to netmsg, while ports move between two nodes.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2
serve 1
on 1 '(/tests/cluster/box /box &) | read _' || bail_out "node 1 has a box"
mount_on 2 node1
trips='/tests/cluster/round-trips /mnt/box'

on 1 'rpctrace -o /tmp/trace -p $(pidof netmsg) & echo $! >/tmp/tracer; await-text attached /tmp/trace' ||
	bail_out "rpctrace attaches to netmsg"
equal "a traced netmsg leaves none of its notifications in a port" '8 ports, 0 messages' "$(on 2 60 "$trips")"
passes "rpctrace detaches" on 1 'kill $(cat /tmp/tracer); await-text detached /tmp/trace'
equal "... and ports move as before" '8 ports, 0 messages' "$(on 2 60 "$trips")"
finish
