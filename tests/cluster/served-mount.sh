#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Node 2 serves a directory that lies in its mount of node 1. So the root that it gives is a proxy port.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 3
peers=/etc/netmsg/authorized_peers

on 1 'mkdir -p /srv/sub && echo inside >/srv/file && echo outside >/outside' || bail_out "node 1 has files"
serve 1
mount_on 2 node1
on 2 'netmsg -s /mnt/srv' && on 3 'mkdir /m && settrans -a /m netmsg node2' || bail_out "node 3 mounts node 2"

equal "node 3 reads a file of node 1" inside "$(on 3 'cat /m/file')"
equal "... and links it into a subdirectory" inside "$(on 3 'ln /m/file /m/sub/link' && on 1 'cat /srv/sub/link')"
equal "node 1 reads its own file through node 2" inside "$(on 1 'mkdir /m && settrans -a /m netmsg node2 && cat /m/file')"
fails_with "'..' does not lead to node 1's other files" 3 'No such file' 'cat /m/sub/../../outside'

on 1 'settrans -g /m; netmsg stop; netmsg -s /' || bail_out "node 1 serves again"
equal "the mount works again after node 1's restart" inside "$(on 3 'cat /m/file 2>/dev/null || cat /m/file')"

on 2 "sed -i '/node3/s| user=root.*| user=root ro|' $peers; netmsg stop; netmsg -s /mnt/srv" &&
	on 3 'ls /m >/dev/null 2>&1 || ls /m >/dev/null' || bail_out "node 2 lets node 3 only read"
fails_with "ro holds for the root" 3 'Read-only file system' 'touch /m/new'
fails_with "... and below it" 3 'Read-only file system' 'echo new >/m/sub/link'
equal "... and node 1's files are unchanged" 'file sub inside' "$(on 1 'ls /srv; cat /srv/file' | xargs)"
finish
