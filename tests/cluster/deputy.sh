#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A mounted machine may use the directory above its mount, but not for a restricted peer.
# Node 3 is mounted. Node 2 is its peer, and no other node lists node 2.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 4
peers=/etc/netmsg/authorized_peers
for k in 1 2 3 4; do
	case $k in 2) strangers='/ node[14] /d' ;; 3) strangers='' ;; *) strangers='/ node2 /d' ;; esac
	on "$k" "sed -i -e '$strangers' -e 's/ user=root.*//' $peers && mkdir -m 777 /open && echo text >/open/file" ||
		bail_out "node $k lists its peers as nobody"
	serve "$k"
done
on 2 'settrans -ac /third netmsg node3' && on 1 'settrans -ac /fourth netmsg node4' || bail_out "nodes 1 and 2 have mounts"

# Node 1 mounts node 3 on DIRECTORY, and looks up a translator of node 2 there. Prints the error
# with which that translator uses the mount's parent.
climb() # DIRECTORY
{
	on 2 'rm -f /tmp/climb; /tests/cluster/wanderer climb /third/tmp/climber ../.. >/tmp/climb &
		until [ -s /tmp/climb ]; do sleep 0.1; done' &&
		on 1 "mkdir $1 && settrans -a $1 netmsg node3" || return
	on 1 "ls $1/tmp/climber; settrans -g $1; rmdir $1" >/dev/null 2>&1 &
	on 2 'until grep error /tmp/climb; do sleep 0.1; done'
	wait $!
}
equal "a mounted machine does not relay the mount's parent" 'error 1' "$(climb /open/third)"
equal "... nor if the mount lies in a fourth machine's directory" 'error 1' "$(climb /fourth/open/third)"
equal "a peer cannot leave a third machine's directory in a file, for a later session" 'errors 1 1' \
	"$(on 1 'settrans -ac /third netmsg node3; /tests/cluster/wanderer plant /third/tmp/planted /fourth')"
equal "... but it can bind a socket of that machine there, or of the file's machine" $'error 0\nerror 0' \
	"$(on 1 'for m in fourth third; do /tests/cluster/wanderer bind /third/tmp/$m /$m/servers/socket/1; done')"

false_name=/tests/cluster/false-name
on 4 "for words in 'honest name' 'photos ../planted' 'id ../planted id' 'type ../planted type' 'length ../planted length'; do
	($false_name /\$words &) | read _ || exit; done" || bail_out "node 4 has servers that list one name each"
equal "an ordinary name is listed" 'name name' "$(on 1 "$false_name /fourth/honest; ls /fourth/honest" | xargs)"
equal "netmsg passes on no name with a slash" 'error 5' "$(on 1 "$false_name /fourth/photos")"
for trick in type length; do
	equal "... nor behind a false $trick" 'error 5' "$(on 1 "$false_name /fourth/$trick")"
done
fails_with "the C library takes no such name from a local server" 4 'I/O error' 'ls -a /photos'
on 4 'netmsg stop; netmsg -s /id' && on 1 'settrans -afg /fourth netmsg node4' || bail_out "node 1 mounts a false server"
equal "a mount's cache passes on no answer with a false id" 'error 5' "$(on 1 "$false_name /fourth")"
on 4 "$false_name /crowd name crowd >/tmp/crowd & await-text ready /tmp/crowd; netmsg stop; netmsg -s /crowd" &&
	on 1 "settrans -afg /fourth netmsg node4; $false_name /fourth" >/dev/null || bail_out "node 1 gets a crowd of rights"
passes "... and keeps no right of an answer that has thousands" on 4 'await-text ended /tmp/crowd'

# Node 3's new server knows no promises, so its netmsg follows node 2's paths name by name.
{
	on 3 '(/tests/cluster/mirror /mirror names &) | read _; netmsg stop; netmsg -s /mirror' &&
	on 2 'settrans -afg /third netmsg node3; test -d /third' &&
	on 1 'mkdir /open/third; settrans -a /open/third netmsg node3; test -d /open/third'
} >"$scratch/mirror" 2>&1 || bail_out "node 3 has a server whose names lead to the parent" "$scratch/mirror"
fails_with "a mounted machine follows no path through the parent" 2 'not permitted' 'cat /third/up/file'
finish
