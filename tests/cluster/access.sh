#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests the options in authorized_peers: `ro`, `user=` and `path=`. Each is checked from the other
# node, where every program runs as root.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 3
peers=/etc/netmsg/authorized_peers
raw=/tests/cluster/raw-lookup

on 1 'mkdir -p /srv/x/sub /srv/open && chmod 755 /srv && chmod 777 /srv/open /srv/x
	echo plain >/srv/plain; echo secret >/srv/secret; chmod 600 /srv/secret
	echo inside >/srv/x/inside; echo outside >/srv/outside
	ln -s /etc/hostname /srv/x/absolute; ln -s ../../etc/hostname /srv/x/relative; ln -s / /srv/x/slash
	ln -s /tmp/planted /srv/dangling
	cp '"$peers"' /tmp/peers' || bail_out "node 1 has files"
on 2 "cp $peers /tmp/peers" && on 3 "cp $peers /tmp/peers" || bail_out "the other nodes keep their lists"

# Lets node 2 use node 1 with only these options, and mounts node 1 at /m.
allow() # OPTIONS [CHECK]
{
	{
		on 1 "netmsg stop; sed 's| user=root.*| $1|' /tmp/peers >$peers && chmod 600 $peers && netmsg -s /" &&
		on 2 'netmsg stop; mkdir -p /m; settrans -g /m; : >/m/below; settrans -ac /m netmsg node1 && '"${2:-ls /m}"
	} >"$scratch/allow" 2>&1 || bail_out "node 1 allows node 2: ${1:-no options}" "$scratch/allow"
}

refused() # TEXT WHY COMMAND
{
	fails_with "$1" 2 "$2" "$3"
}

# Has a program of node 1 call PATH, or its memory object, the parent of another machine's DIRECTORY.
invent() # DIRECTORY PATH
{
	[ "$(on 1 "($raw invent $1 $2 &) | head -n 1")" = 'error 0' ] || bail_out "node 1 calls $2 a parent"
}

# Runs COMMAND on node K, which has the nodes with these NUMBERS below /n meanwhile.
with_nodes() # K NUMBERS COMMAND
{
	on "$1" "for k in $2; do mkdir -p /n/node\$k; settrans -a /n/node\$k netmsg node\$k; done
		$3 2>&1; for k in $2; do settrans -g /n/node\$k; rmdir /n/node\$k; done"
}

# Prints all that must not have changed.
state() { on 1 'ls -l /srv | grep -v " open$"; cat /srv/plain /srv/secret'; }

erofs='Read-only file system'
eacces='Permission denied|Operation not permitted'

allow 'user=root ro'
before=$(state)
equal "ro: reading" plain "$(on 2 'cat /m/srv/plain')"
contains "ro: /proc/mounts says so" ' /m netmsg ro ' "$(on 2 'cat /proc/mounts')"
cluster switch delay 600 >/dev/null || bail_out "the line is slow"
contains "ro: ... also on a slow line" ' /far netmsg ro ' "$(on 2 'mkdir /far; settrans -a /far netmsg node1; cat /proc/mounts')"
cluster switch clear >/dev/null && on 2 'settrans -g /far' || bail_out "the line is fast again"
equal "ro: ... and for lazy and passive mounts, once they are used" 'ro ro' "$(on 2 'mkdir /lazy /passive
	settrans -a /lazy netmsg --lazy node1; settrans /passive netmsg node1; ls /lazy /passive >/dev/null
	grep -E " /(lazy|passive) " /proc/mounts | cut -d " " -f 4; settrans -g /lazy; settrans -gp /passive' | xargs)"
refused "ro: writing" "$erofs" 'echo new >/m/srv/plain'
refused "ro: appending" "$erofs" 'echo new >>/m/srv/plain'
refused "ro: creating" "$erofs" 'echo new >/m/srv/new'
refused "... but a missing directory is reported as such" 'nonexistent|No such' 'echo new >/m/srv/missing/new'
refused "ro: making a directory" "$erofs" 'mkdir /m/srv/dir'
equal "ro: a name that exists is reported as such" 'made 4' "$(on 2 'cd /m/srv; mkdir -p /m/srv/open && echo made
	{ mkdir open; ln secret plain; ln -s secret plain; mkfifo plain; } 2>&1 | grep -c "File exists"; cd /' | xargs)"
refused "... also a link, which O_EXCL does not follow" 'File exists' 'set -C; echo new >/m/srv/dangling'
refused "ro: a translator on a directory" "$erofs" 'settrans -ac /m/srv/open /hurd/tmpfs'
refused "ro: unlinking" "$erofs" 'rm -f /m/srv/plain'
refused "ro: renaming" "$erofs" 'mv /m/srv/plain /m/srv/moved'
refused "ro: changing the mode" "$erofs" 'chmod 666 /m/srv/plain'
refused "ro: changing the owner" "$erofs" 'chown 1 /m/srv/plain'
refused "ro: linking" "$erofs" 'ln /m/srv/plain /m/srv/hard'
refused "ro: a symbolic link" "$erofs" 'ln -s plain /m/srv/soft'
equal "ro: access (2) says so" 'read' "$(on 2 'cd /m/srv; test -r plain && echo read; test -w plain && echo write')"
equal "... also to the programs test and [" '0 1 0 1' \
	"$(on 2 'for how in -r -w; do env test $how /m/srv/plain; echo $?; done
		for how in -r -w; do env [ $how /m/srv/plain ]; echo $?; done' | xargs)"
equal "... also of a socket server" 'read' "$(on 2 'cd /m/servers/socket; test -r 1 && echo read; test -w 1 && echo write; cd /')"
equal "ro: statvfs (3) and the error of access (2) say so, O_APPEND and fcntl (2) work, and a file is no terminal or socket" 'ro nonblocking plain' \
	"$(on 2 '/tests/cluster/read-only /m/srv/plain')"
on 1 'mkdir /tmp/aged; echo short >/tmp/aged/short; cp /bin/busybox /tmp/aged/true; touch -a -d @1000 /tmp/aged/* /tmp/aged' &&
	on 2 'cat /m/tmp/aged/* >/dev/null && /m/tmp/aged/true' || bail_out "node 2 lists, reads and runs old files"
equal "ro: reading changes no access time" '1000 1000 1000' "$(on 1 'stat -c %X /tmp/aged /tmp/aged/short /tmp/aged/true' | xargs)"
passes "ro: /dev/null takes what is written" on 2 'echo text >/m/dev/null && test -w /m/dev/null'
passes "ro: /dev/tty is the program's own terminal" on 2 'echo >/m/dev/tty && test -w /m/dev/tty'
on 2 'netmsg -s /; (/tests/cluster/given-file /tmp/socket >/tmp/given &); until [ -s /tmp/given ]; do sleep 0.1; done' &&
	on 1 'settrans -ac /back netmsg node2 && /tests/cluster/given-file /back/tmp/socket /srv/plain && settrans -g /back' ||
	bail_out "node 1 gives node 2 a file that is open for writing"
equal "ro: mapping a file that another machine has opened for writing" "$erofs" \
	"$(on 2 'until grep -v listening /tmp/given; do sleep 0.1; done')"
refused "ro: locking others out" "$erofs" 'flock -xn /m/srv/plain true'
passes "... and reading together" on 2 'flock -sn /m/srv/plain true'
refused "ro: changing the mode of /dev/null" "$erofs" 'chmod 600 /m/dev/null'
# Programs of a GNU/Hurd ask the server of a file to execute it. Node 2 may run no programs on node 1.
equal "a file of node 1 runs on node 2, by a request to the file" node2 "$(on 2 "/tests/cluster/file-exec /m/bin/hostname")"
contains "... which must be a program" '^error' "$(on 2 "/tests/cluster/file-exec /m/srv/plain")"
equal "... and netmsg counts the request's memory" 'error 0x40000023' "$(on 2 "/tests/cluster/file-exec --long /m/bin/hostname")"
equal "... and node 1 takes no such request" 'error 0x40000001' "$(on 2 "/tests/cluster/file-exec --plain /m/bin/hostname")"
on 1 'mkdir /slow; settrans -a /slow /hurd/tmpfs; kill -STOP $(pidof tmpfs | xargs -n 1 | sort -n | tail -n 1)' &&
	on 2 '( (echo new >/m/slow/new) 2>/dev/null &)' || bail_out "node 2 asks a silent translator"
asks_slow() { on 1 'netmsg status -d' | grep -q '^peer node2 .* threads 1'; }
within 10 asks_slow || bail_out "node 1 waits for that translator"
passes "ro: an open for writing that waits holds up no other lookup" on 2 'timeout -s KILL 10 ls /m/etc'
on 1 'kill -KILL $(pidof tmpfs | xargs -n 1 | sort -n | tail -n 1)'
refused "ro: writing to a device that keeps data" "$erofs" 'echo text >/m/dev/console'
refused "ro: taking the console's input" "$eacces" 'true </m/dev/console'
# The terminal server numbers its files by its pid, as a GNU/Hurd's servers do.
device() { on "$1" "stat -c %d $2/dev/pts"; }
equal "a server's pid gets its machine's number in st_dev" "$(device 1 '') 1" \
	"$(device 2 /m | { read -r number; echo $((number & 0xffffffff)) $((number >> 32 > 0)); })"
hoard=/tests/cluster/hoard
some='^[1-9][0-9]* locks, [1-9][0-9]* opens$'
on 1 'mkdir /small && settrans -a /small /hurd/tmpfs --max-bytes=1m && : >/small/file && chmod 600 /small/file' &&
	[[ $(on 2 120 "($hoard /m/small/file &) | head -n 1") =~ $some ]] || bail_out "node 2 takes all locks and opens that it gets"
contains "ro: the machine's own root can still lock and open" "$some" \
	"$(on 1 60 "($hoard /small/file &) | head -n 1; killall hoard; settrans -fg /small")"
on 2 'killall hoard'
# Node 1 relays all that node 2 finds on node 3 through node 1, whether node 3 knows node 2 or not.
relayed() # LABEL COMMAND-OF-NODE-3
{
	on 3 "netmsg stop; $2; mkdir -p /srv; echo third >/srv/third; netmsg -s /" >"$scratch/third" 2>&1 &&
		on 1 'mkdir -p /n3; settrans -ac /n3 netmsg node3' >"$scratch/third" 2>&1 || bail_out "node 1 mounts node 3" "$scratch/third"
	equal "ro, $1: reading" third "$(on 2 60 'cat /m/n3/srv/third')"
	refused "ro, $1: writing" "$erofs" 'echo new >/m/n3/srv/third'
	passes "ro, $1: /dev/null takes what is written" on 2 'echo text >/m/n3/dev/null && test -w /m/n3/dev/null'
	refused "ro, $1: /dev/random does not" "$erofs" 'echo text >/m/n3/dev/random'
	refused "ro, $1: creating" "$erofs" 'echo new >/m/n3/srv/new'
	refused "ro, $1: unlinking" "$erofs" 'rm -f /m/n3/srv/third'
	[ "$1" != relayed ] || equal "ro, $1: node 3 does not reply directly" 'replies, position 0' "$(on 2 "$raw bounce /m/n3/srv third")"
	refused "ro, $1: node 3 knows a reader, and keeps its console" "$eacces" 'true </m/n3/dev/console'
	equal "ro, $1: node 3's st_dev is the same by each route" "$(device 1 /n3)" "$(device 2 /m/n3)"
	passes "... and has another machine's number" test $(($(device 2 /m/n3) >> 32)) != $(($(device 2 /m) >> 32))
	equal "ro, $1: nothing has changed" 'third third' "$(on 3 'echo $(ls /srv) $(cat /srv/third)')"
	passes "$1: node 1 itself can write there" on 1 'echo fourth >/n3/srv/third; settrans -g /n3'
}
relayed relayed true
relayed "relayed to a stranger" "sed -i '/node2/d' $peers"
on 2 'netmsg -s /dev' &&
	on 3 "netmsg stop; sed '/node1/s/ user=root.*/ user=root ro/' /tmp/peers >$peers; netmsg -s /; settrans -ac /srv/dev netmsg node2" &&
	on 1 'settrans -a /n3 netmsg node3' || bail_out "node 2 reaches its own files through two relays"
equal "ro: a machine's own st_dev comes home as it was" "$(device 2 '')" "$(device 2 /m/n3/srv)"
on 1 'settrans -g /n3'
on 3 'settrans -g /srv/dev; rm /srv/dev'
equal "ro: nothing has changed" "$before" "$(state)"

on 1 ": >/srv/open/victim; netmsg stop; sed '/node2/s/ user=root.*/ user=root ro/' /tmp/peers >$peers; netmsg -s /" &&
	on 3 "netmsg stop; cp /tmp/peers $peers; netmsg -s /" && on 2 'netmsg -s /; settrans -ac /m3 netmsg node3' || bail_out "node 1 trusts only node 3"
equal "ro: a trusted node's server cannot write for the peer" 'error 30' "$(on 2 "$raw deputy /m/srv/open /m3/servers/socket/1")"
on 1 'settrans -a /n3 netmsg node3' || bail_out "node 1 mounts node 3"
equal "... nor may the peer call the directory a parent" $'error 1\nerror 30' \
	"$(on 2 "RELAYED=/m/n3/srv $raw deputy /m/srv/open /m3/servers/socket/1")"
[ "$(on 2 "($raw silent /m n3 &) | head -n 1")" = 'error 0' ] || bail_out "node 2 enters that mount from a silent parent"
equal "ro: a peer's silent parent keeps nobody from a mount" node3 "$(on 1 'timeout -s KILL 10 cat /n3/etc/hostname')"
on 2 'kill $(pidof raw-lookup)'
on 1 'settrans -g /n3; settrans -a /n3 netmsg node2' && invent /n3/tmp /srv/open
equal "... nor does a parent that no mount has named lead round ro" 'done 0 victim' \
	"$(on 2 "RO=1 DEPUTY=/m3/servers/socket/1 $raw smuggle /m \$(pidof tmpfs)" | cut -d , -f 1) $(on 1 'cd /srv/open; ls victim; cd /')"
contains "ro: the peer's files get no translator of ours, which could not serve them" "$erofs 0\$" \
	"$(on 1 'mkdir /n3/tmp/below; settrans -a /n3/tmp/below /hurd/tmpfs 2>&1; rmdir /n3/tmp/below; echo $?' | xargs)"
on 1 'kill $(pidof raw-lookup); settrans -g /n3'
on 1 "netmsg stop; sed '/node2/s| user=root.*| path=/srv/x|' /tmp/peers >$peers; netmsg -s /; mkdir /srv/open/m; settrans -a /srv/open/m netmsg node2" &&
	on 3 "netmsg stop; sed '/node2/s/ user=root.*//' /tmp/peers >$peers; netmsg -s /; settrans -ac /m1 netmsg node1" ||
	bail_out "node 3 reaches node 2 through node 1"
equal "a third node's program can leave the mount of a restricted peer by .." plain "$(on 3 'cat /m1/srv/open/m/../../plain')"
contains "... but that node's server cannot for the peer" '^done 0, forbidden [1-9]' \
	"$(on 2 "DEPUTY=/m3/servers/socket/1 $raw smuggle /m \$(pidof tmpfs)")"
on 3 'settrans -g /m1'
on 2 'settrans -g /m3; rm /m3'
on 1 'settrans -g /srv/open/m; rmdir /srv/open/m'

# Node 2 lets node 1 only read, and still hears from it that a file changes.
on 1 'echo old >/srv/open/told' && on 2 "sed -i '/node1/s/\$/ ro/' $peers" && allow user=root 'sleep 1; cat /m/srv/open/told; ls -l /m/srv/open' || bail_out "node 2 lets node 1 read"
start=$(now_ms)
passes "a file changes that node 2 has in its cache" on 1 20 'echo newer >/srv/open/told'
at_most "... soon" $((3 + slack_s)) $(($(now_ms) - start))
contains "... and node 2 had a promise" 'questions answered, [1-9]' "$(on 2 'netmsg status')"
equal "... and its programs get the notices that they order" 'notices 20500 20501' "$(on 2 "$raw watch /m/srv/open told")"
# A send-once right can lead to a third node's server, which would reply directly.  The box answers
# with a request, io_seek (21002).  The kernel reports a refused message as 71.
on 1 '(/tests/cluster/box /box &) | read _' || bail_out "node 1 has a box"
equal "ro: a message by a send-once right may not have a plain reply right" 'replies 471100 71' \
	"$(on 2 "$raw echo /m/box 471100,21002")"
# These are the ids of file_check_access, io_write and file_reparent.
equal "a port can move while netmsg asks its server about a peer's request" 'moved moved moved' \
	"$(on 2 60 "for id in 20009 21000 20031; do $raw move /m/box \$id; done" | xargs)"
on 1 'killall box; settrans -g /box; rm /box'
on 2 "sed -i '/node1/s/ ro\$//' $peers"
before=$(state)

# The default user, and a user given by number.
as_other() # LABEL OPTIONS UID
{
	allow "$2"
	equal "$1: reads what all may read" plain "$(on 2 'cat /m/srv/plain')"
	refused "$1: does not read root's secret" "$eacces" 'cat /m/srv/secret'
	refused "$1: does not write root's file" "$eacces" 'echo new >/m/srv/plain'
	refused "$1: does not create in root's directory" "$eacces" 'echo new >/m/srv/new'
	refused "$1: does not unlink there" "$eacces" 'rm -f /m/srv/plain'
	refused "$1: does not chmod root's file" "$eacces" 'chmod 666 /m/srv/secret'
	passes "$1: creates where all may" on 2 "echo mine >/m/srv/open/by$3"
	contains "$1: owns what it made" " $3 " "$(on 1 "ls -ln /srv/open/by$3")"
	equal "$1: nothing has changed" "$before" "$(state)"
}
as_other "nobody by default" '' 65534
equal "... and no file serves it as a control port" '5 tried' \
	"$(on 2 'cd /m; /tests/cluster/false-control . dev/time dev/null servers/netmsg servers/socket/1')"
equal "... and no socket as a lock's owner or a terminal's leader" 'errors 1 1 0 0' "$(on 2 "$raw pose /m srv/plain")"
for k in 2 3; do
	on "$k" "netmsg stop; cp $peers /tmp/before; sed 's/ user=root/& run=2/' /tmp/peers >$peers; netmsg -s /" || bail_out "node $k runs programs"
done
equal "... nor a third machine's socket, but that machine's process does" 'errors 1 1 0 0' \
	"$(with_nodes 3 '1 2' "SOCKETS=/servers/socket/1 on node2 $raw pose /n/node1 srv/plain")"
equal "... and so does a process of node 1 that node 2 has started on node 3" 'errors 1 1 0 0' \
	"$(with_nodes 1 '2 3' "on node2 on node3 $raw pose / srv/plain")"
on 2 "cat /tmp/before >$peers" && on 3 "netmsg stop; cat /tmp/before >$peers; netmsg -s /" || bail_out "these nodes have their old lists"
on 1 'echo joe:x:1000:1000::/:/bin/sh >>/etc/passwd; echo staff:x:50:ann,joe >>/etc/group
	echo shared >/srv/open/staff; chgrp 50 /srv/open/staff; chmod 640 /srv/open/staff' && allow 'user=joe path=/srv/open' ||
	bail_out "node 1 has a user"
equal "user=NAME brings that user's groups" shared "$(on 2 'cat /m/staff; rm -f /m/staff')"
on 2 "sed -i '/node1/s/ user=root.*/ ro/' $peers; netmsg stop; ls /m" >/dev/null || bail_out "node 2 lets node 1 only read"
equal "ro does not keep this machine from binding a socket in the peer's files" 'error 0' \
	"$(on 2 '/tests/cluster/wanderer bind /m/socket /servers/socket/1; rm /m/socket')"
on 2 "cat /tmp/peers >$peers"
as_other "user=1000:100" 'user=1000:100' 1000
equal "a chain of 40 absolute links into a mount is followed" plain \
	"$(on 2 'cd /m/srv/open; ln -s ../plain l1; for i in $(seq 39); do ln -s $PWD/l$i l$((i + 1)); done; cat l40; rm l[0-9]*')"
equal "that user's translator has a parent, on both nodes" $'plain\nplain' \
	"$(on 2 'mkdir -p /m/srv/open/d/t /m/srv/x/moving; settrans -a /m/srv/open/d/t /hurd/tmpfs && cat /m/srv/open/d/t/../../../plain'
	   on 1 'cat /srv/open/d/t/../../../plain')"
on 1 'mkdir -m 700 /shut; mkdir -m 777 /shut/open; mv /srv/open/d/t /shut/open; rmdir /srv/open/d; cd /shut/open/t; sleep 100 &' ||
	bail_out "root moves the translator below a closed directory"
contains "... but the peer cannot use one that only root has reached" '^done 0, forbidden [1-9]' \
	"$(on 2 "$raw smuggle /m/srv/x \$(pidof tmpfs | xargs -n 1 | sort -n | tail -n 1)")"
on 1 'killall sleep; settrans -fg /shut/open/t; rm -r /shut /srv/x/moving'
on 1 'mkdir /srv/own; chown 1000 /srv/own; settrans -a /srv/own /hurd/tmpfs' || bail_out "root mounts on that user's directory"
equal "... who gets no control port, and so cannot be root there" 'error 1' "$(on 2 "$raw users /m/srv/own 1")"
on 1 'settrans -g /srv/own; netmsg -s /srv/own'
passes "a connected peer loses the directory that is no longer served" within 10 on 2 'ls /m && ! ls /m/srv'
refused "... and cannot put a translator on its root" 'cannot attach: 0x40000001' 'cd /m && /tests/cluster/box ./.'
passes "... but makes links below it" on 2 'ln -s x /m/link && rm /m/link'
on 1 'ln -s own/. /srv/link' || bail_out "a link leads to that directory"
for options in 'user=1000 path=/srv/own/ run=1' 'user=1000 path=/srv/link run=1' 'path=/srv/own'; do
	allow "$options"
	on 1 'settrans -a /srv/own /hurd/tmpfs' || bail_out "that user's directory has a translator"
	contains "$options: a translator on a user's directory is not served" 'node1: cannot serve its path' \
		"$(on 2 'mkdir /again; settrans -a /again netmsg node1 2>&1; settrans -g /again; rmdir /again')"
	on 1 'settrans -g /srv/own'
done
on 1 'rm /srv/link; rmdir /srv/own'

# The next lookup would run a passive translator on node 1, with all of its files.
translator="settrans -c /m/passive /bin/sh -c 'echo ran >/srv/ran'"
allow 'user=root path=/srv/open'
refused "without run=: a passive translator" "$eacces" "$translator"
refused "... also one whose name begins like that of a link" "$eacces" 'settrans -c /m/passive /hurd/symlinks'
passes "... but a named pipe, a link and a long link" on 2 \
	'mkfifo /m/pipe && ln -s pipe /m/short && ln -s $(printf %03000d 0) /m/long && rm /m/pipe /m/short /m/long'
allow 'user=root path=/srv/open run=1'
equal "with run=: a passive translator runs" ran "$(on 2 "$translator; cat /m/passive 2>/dev/null"; on 1 'cat /srv/ran')"
on 1 'settrans /srv/open/passive; rm /srv/ran /srv/open/passive'

allow 'user=nobody path=/srv/x'
equal "path: only that tree" "absolute inside relative slash sub" "$(on 2 'echo $(ls /m)')"
equal "path: its file" inside "$(on 2 'cat /m/inside')"
equal "path: .. leads to the caller's own tree" node2 "$(on 2 'cat /m/../etc/hostname')"
equal "path: an absolute link leads to the caller's own tree" node2 "$(on 2 'cat /m/absolute')"
equal "path: a link upwards leads to the caller's own tree" node2 "$(on 2 'cat /m/relative')"
equal "path: raw lookup inside" 'text inside' "$(on 2 "$raw look /m inside")"
equal "path: raw ../../etc/passwd" 'error 2' "$(on 2 "$raw look /m ../../etc/passwd")"
equal "path: raw sub/../../outside" 'error 2' "$(on 2 "$raw look /m sub/../../outside")"
equal "path: raw /etc/passwd" 'error 2' "$(on 2 "$raw look /m /etc/passwd")"
equal "path: raw .. stays" 'text inside' "$(on 2 "$raw look /m ../../../inside")"
equal "path: raw absolute link" 'elsewhere /etc/hostname' "$(on 2 "$raw look /m absolute")"
equal "path: raw link upwards" 'error 2' "$(on 2 "$raw look /m relative")"
equal "path: raw link to the root" 'elsewhere //etc/passwd' "$(on 2 "$raw look /m slash/etc/passwd")"
equal "path: the peer cannot make another root" 'error 1' "$(on 2 "$raw escape /m ../../../etc/passwd")"
# Node 2's file server gets a right to the directory in which node 1 mounts it.
on 2 'netmsg -s /; mkdir /m/moving' >"$scratch/back" 2>&1 &&
	on 1 'mkdir /srv/open/m; settrans -a /srv/open/m netmsg node2; ls /srv/open/m' >"$scratch/back" 2>&1 ||
	bail_out "node 1 mounts node 2" "$scratch/back"
equal "path: a circle of mounts ends" $'inside\nbelow' "$(on 2 'ls /m | grep inside'; on 1 'ls /srv/open/m/m' 2>&1)"
contains "path: the peer cannot move a directory to where it is mounted" '^done 0, forbidden [1-9]' \
	"$(on 2 "$raw smuggle /m \$(pidof tmpfs)")"
# These are the ids of exec_exec_paths, promise_begin and memory_object_init.
equal "an answer with the id of a request is only an answer" 'replies 30004 472000 2200' "$(on 2 "$raw echo /m 30004,472000,2200")"
contains "... so it earns the peer no trust" '^done 0, forbidden [1-9]' "$(on 2 "$raw smuggle /m \$(pidof tmpfs)")"
on 2 'echo its own >/tmp/own' && invent /srv/open/m/tmp /srv/x/inside && invent /srv/open/m/tmp /srv/open/m/tmp/own
equal "path: the peer maps a file whose memory object is called a parent" 'text inside' "$(on 2 "timeout 10 $raw map /m inside")"
equal "... and pages such a file of its own" 'text its own' "$(on 1 "timeout 10 $raw map /srv/open/m/tmp own; kill \$(pidof raw-lookup)")"
equal "a mount takes one parent after another" 600 "$(on 1 60 "($raw crowd /srv/open/m /srv/open 2>&1 &) | head -n 1")"
contains "... and the peer cannot use the oldest ones" '^done 0, forbidden [1-9]' \
	"$(on 2 "$raw smuggle /m \$(pidof tmpfs)")"
on 1 'kill $(pidof raw-lookup); settrans -g /srv/open/m'
on 2 '(/tests/cluster/mirror /mirror &) | read _; netmsg stop; netmsg -s /mirror' && on 1 'settrans -a /srv/open/m netmsg node2' ||
	bail_out "node 1 mounts a hostile server"
fails_with "path: the peer cannot show that directory as its own root" 1 'Host is down' 'ls /srv/open/m/by1000'
on 2 '(/tests/cluster/mirror /mirror2 lookup &) | read _; netmsg stop; netmsg -s /mirror2' || bail_out "node 2 has another hostile server"
fails_with "... nor when the mount opens the root" 1 'I/O error' 'settrans -afg /srv/open/m netmsg node2; cat /srv/open/m'
on 2 'netmsg stop; netmsg -s /'
on 1 'settrans -g /srv/open/m; rmdir /srv/open/m /srv/x/moving'
equal "a directory that is moved out of an inner root does not lead out of the outer one" 'error 13' \
	"$(on 1 "$raw escape /srv/x ../../../etc/passwd")"
on 2 'mkdir /m/job; cd /m/job; (until [ -e go ]; do sleep 0.1; done; cat ../../outside) >/tmp/moved 2>&1 &' &&
	on 1 'mv /srv/x/job /srv/open; touch /srv/open/job/go' || bail_out "node 1 moves node 2's directory away"
contains "path: a directory that is moved away leads nowhere" "$eacces" \
	"$(on 2 'until [ -s /tmp/moved ]; do sleep 0.1; done; cat /tmp/moved')"
equal "a server replies neither with a forbidden request, nor to a port of its own node" 'replies 21102, position 1' \
	"$(on 2 "$raw bounce /m bounce; rm /m/bounce")"
equal "a mount gives its root to 500 users" directory "$(on 2 "$raw users /m 500")"
contains "... and reads no memory of a program that says it is 600" '^error' "$(on 2 "$raw users /m 600")"
# A Hurd's file server makes a port for each lookup, and still the mount asks its host only once.
equal "a mount knows its directory again, but not from a changed root" 'same other' "$(on 2 "$raw parents /m /tmp")"
# Node 1 trusts node 3, which relays for node 2.
wanderer=/tests/cluster/wanderer
{
	on 3 "netmsg stop; sed '/ node2 /s/ user=root.*/ ro/' /tmp/peers >$peers; netmsg -s /" &&
	on 1 "netmsg stop; sed '/ node2 /s| user=root.*| path=/srv/x|' /tmp/peers >$peers; netmsg -s /
		settrans -ac /third netmsg node3" &&
	on 2 "settrans -ac /third netmsg node3; $wanderer serve /m/wanderer /third/etc >/tmp/haul &
		until [ -s /tmp/haul ]; do sleep 0.1; done" &&
	on 1 120 "$wanderer offer /srv/x/wanderer /third/etc; settrans -g /third"
} >"$scratch/wanderer" 2>&1 || bail_out "node 2's translator moves between two nodes" "$scratch/wanderer"
contains "path: a port that visits a trusted machine gets no directory there" \
	'^after [1-9][0-9]+ requests; getroot 0, reparent 0, rename 0$' \
	"$(on 2 'until grep after /tmp/haul; do sleep 0.1; done')"
equal "path: a peer cannot leave a port of the machine in a file, for a later session" 'errors 1 1' \
	"$(on 2 "$wanderer plant /m/planted /m")"
equal "ro: a lookup brings no right to a plain send right, which could visit a third machine" 'a right, no right' \
	"$(on 2 "echo \$($wanderer ask /m .), \$($wanderer ask /third .); settrans -g /third")"
on 2 'netmsg stop' && on 1 'rm /srv/x/wanderer /srv/x/planted' && on 3 "netmsg stop; cat /tmp/peers >$peers; netmsg -s /" ||
	bail_out "node 3 trusts node 2 again"
allow user=nobody
on 2 'netmsg -s /; mkdir /m/srv/x/moving' &&
	on 1 'mkdir -p /shut/open/m; chmod 700 /shut; chmod 777 /shut/open; settrans -a /shut/open/m netmsg node2; test -d /shut/open/m/bin' ||
	bail_out "node 1 mounts node 2 below a closed directory"
contains "user: the peer cannot use that mount's parent" '^done 0, forbidden [1-9]' "$(on 2 "$raw smuggle /m/srv/x \$(pidof tmpfs)")"
on 1 'settrans -g /shut/open/m; settrans -a /shut/open/m netmsg node2; cp /bin/busybox /shut/open
	chroot /shut/open /busybox ls -d /m/bin' >/dev/null || bail_out "node 1 uses the mount from a changed root"
contains "... not even after a lookup from a changed root" '^done 0, forbidden [1-9]' "$(on 2 "$raw smuggle /m/srv/x \$(pidof tmpfs)")"
on 1 'settrans -g /shut/open/m; chmod 755 /shut; settrans -a /shut/open/m netmsg node2; test -d /shut/open/m/bin'
contains "... but one that it can reach anyway" '^done 1,' "$(on 2 "$raw smuggle /m/srv/x \$(pidof tmpfs)")"
on 1 'settrans -g /shut/open/m; rm -r /shut'
# A crowded server answers EUSERS, also when netmsg asks it about a peer's request.
on 1 'mkdir /srv/busy; (/tests/cluster/crowded /srv/busy /srv/x &) | read _
	(/tests/cluster/crowded /srv/busy-null /dev/null &) | read _' || bail_out "node 1 has crowded servers"
allow 'user=root ro'
equal "ro: a crowded /dev/null takes what is written" '1 2 3 4' "$(on 2 'for i in 1 2 3 4; do
	echo text >/m/srv/busy-null && test -w /m/srv/busy-null && echo $i; done' | paste -sd ' ')"
allow 'user=nobody path=/srv/busy' true
equal "a crowded server can be mounted" 'inside inside inside inside' "$(on 2 'for i in 1 2 3 4; do
	mkdir /again; settrans -a /again netmsg node1; cat /again/inside; settrans -g /again; rmdir /again; done 2>&1' | xargs)"
on 1 'killall crowded; settrans -g /srv/busy; rm -r /srv/busy /srv/busy-null'

# Runs COMMAND on node 1. There /back/tmp/returned leads to node 2's own port for FILE, so netmsg
# does not see the requests.
returned() # FILE COMMAND
{
	on 2 "netmsg -s /; (/tests/cluster/wanderer return /tmp/returned /m$1 &) | read _" &&
		on 1 "settrans -ac /back netmsg node2; ($2); settrans -g /back"
	on 2 'killall wanderer; rm /tmp/returned'
}
# Prints a file, and then each change that succeeds.
changes='cd /back/tmp/returned && cat own && for change in "tee -a own" "touch own" "touch new" "touch null" \
	"chmod 777 own" "mv own moved" "rm -f own"; do $change </dev/null 2>/dev/null && echo $change; done'
for k in 1 3; do
	on "$k" 'mkdir -p /srv/own; echo text >/srv/own/own; mknod /srv/own/null c 1 3; chown -R 1000 /srv/own' || bail_out "node $k has a user's file"
done
on 3 "netmsg stop; sed 's/ user=root/ user=1000/' /tmp/peers >$peers; netmsg -s /" || bail_out "node 3 serves that user"
for user in 1000 root; do
	allow "user=$user ro"
	equal "ro, user=$user: a port that comes home changes nothing" text "$(returned /srv/own "$changes")"
	on 1 'settrans -afg /n3 netmsg node3' || bail_out "node 1 mounts node 3"
	equal "... nor does a relayed one" text "$(returned /n3/srv/own "$changes")"
done
on 1 'settrans -g /n3; rm -r /srv/own; settrans -ac /spread /hurd/spread' || bail_out "node 1 has a spread server"
equal "... nor does one give a slot" 'Operation not permitted' "$(returned /spread '/tests/cluster/ask-slot /back/tmp/returned')"
on 1 'settrans -g /spread; rm /spread'

# The served path can be a file. It is opened with the caller's flags.
allow 'user=root path=/srv/plain'
equal "a file: read" plain "$(on 2 'cat /m')"
passes "a file: appended to" on 2 'echo more >>/m'
equal "a file: what was appended" 'plain more' "$(on 1 'echo $(cat /srv/plain)')"
passes "a file: written" on 2 'echo plain >/m'
equal "a file: what was written" plain "$(on 1 'cat /srv/plain')"
refused "a file: is not a directory" 'Not a directory' 'ls /m/'
allow 'user=root ro path=/srv/plain'
refused "a file, ro: writing" "$erofs" 'echo new >/m'
equal "a file, ro: reading" plain "$(on 2 'cat /m')"
refused "a file, ro: a link to another disk" 'Cross-device' 'ln /m /tmp/hard'
allow 'user=nobody path=/srv/plain'
refused "a file, nobody: writing" "$eacces" 'echo new >/m'
equal "a file, nobody: reading" plain "$(on 2 'cat /m')"
on 1 'mkdir -p /srv/closed && echo within >/srv/closed/within && chmod 711 /srv/closed' || bail_out "a closed directory"
allow 'user=nobody path=/srv/closed' 'ls -d /m'
refused "a closed directory: listing" "$eacces" 'ls /m'
equal "a closed directory: what is in it" within "$(on 2 'cat /m/within')"
refused "a directory: writing" 'Is a directory|directory' 'echo new >/m'

# A machine can mount itself, without a line in its own authorized_peers.
passes "a machine mounts itself" on 1 "sed -i '/node1/d' $peers; netmsg stop; netmsg -s /; mkdir -p /self/below; settrans -ac /self /hurd/netmsg localhost"
equal "... and finds its files" "node1 $(on 1 'echo $(ls /srv)')" "$(on 1 'echo $(cat /self/etc/hostname) $(ls /self/srv)')"
equal "... and knows where it is" '/self /self/srv' "$(on 1 '(cd /self; /bin/pwd -P; cd srv; /bin/pwd -P) | xargs')"
passes "... and writes to them" on 1 'echo by-itself >/self/srv/open/itself && grep -q by-itself /srv/open/itself'
equal "... but no second mount inside" below "$(on 1 'ls /self/self')"
equal "... so find ends" '/etc/hostname /self/etc/hostname' "$(on 1 100 'echo $(find / -path '*/etc/hostname' | sort)')"
contains "df knows what is mounted" ' /self$' "$(on 1 df)"
contains "... and its size" '^[1-9]' "$(on 1 'df -k /self' | awk 'END { print $(NF - 4) }')"
contains "... and that it can be written" ' /self netmsg rw ' "$(on 1 'cat /proc/mounts')"
equal "df knows mounts with blanks that were made at once" 4 \
	"$(on 1 'for k in 1 2 3 4; do mkdir "/a $k"; settrans -a "/a $k" /hurd/tmpfs & done; wait; df | grep -c "/a [1-4]$"')"
equal "... and a passive one that was covered" tmpfs "$(on 1 'mkdir /covered; settrans /covered tmpfs
	settrans -a /covered netmsg localhost; settrans -g /covered; grep /covered /proc/mounts; settrans -p /covered' | cut -d ' ' -f 3)"
passes "settrans finds a program in a deep directory" on 1 '(long=/tmp/$(printf "%0200d/" 6 5 4 3 2 1)
	mkdir -p $long && cd $long && cp /hurd/tmpfs . && settrans -ac /deep ./tmpfs && settrans -g /deep)'
equal "links in a mount lead to long paths" 'deep deep' "$(on 1 'cd /self/tmp; long=$(printf "%0200d/" 1 2 3 4 5 6 7)
	mkdir -p $long/$long; ln -s $PWD/$long far; ln -s $PWD/$(printf %0200d 1)/.. near; echo deep >far/$long/file
	echo $(cat $long/$long/file near/$long/$long/file)')"
equal "a machine mounts itself on a second disk, once on each path" 'node1 below below below' "$(on 1 'settrans -ac /disk /hurd/tmpfs 1M
	mkdir -p /disk/m/below; settrans -a /disk/m netmsg localhost; cat /disk/m/etc/hostname
	ls /disk/m/disk/m; ls /disk/m/self; ls /self/disk/m; settrans -g /disk/m' | xargs)"
passes "the mount can be removed" on 1 'settrans -ga /self; test "$(ls /self)" = below'

# No mount can see these circles by "..". A lookup ends them; it ignores its first two mounts.
for k in 1 2 3; do
	on "$k" "netmsg stop; cat /tmp/peers >$peers; mkdir -p /ring/next && : >/ring/$k && netmsg -s /ring &&
		settrans -a /ring/next netmsg --lazy node$((k % 3 + 1))" >"$scratch/ring" 2>&1 || bail_out "node $k is in a ring" "$scratch/ring"
done
files_in_ring() { on 1 'timeout 20 find /ring -type f 2>/dev/null' | sort | sed 's|.*/||' | xargs; }
equal "find ends in a circle of three partly served machines" '1 2 3 1 2 3' "$(files_in_ring)"
fails_with "... and says why" 1 'loop|levels' 'cat /ring/next/next/next/next/next/next/1'
passes "a path may leave a mount and enter it again" on 1 'cat /ring/next/../next/../next/../next/../next/2'
# Each machine relays for the one before it, so the same directory has a new port in each round.
for k in 1 2 3; do
	on "$k" "netmsg stop; sed 's/ user=root/ ro/' /tmp/peers >$peers; netmsg -s /" || bail_out "node $k lets its peers read"
done
passes "a mount finds a circle of machines with ro" on 1 \
	'test -e /ring/next/ring/next/ring/3 && test ! -e /ring/next/ring/next/ring/next/ring/1'
for k in 1 2 3; do
	on "$k" 'netmsg -s /ring' || bail_out "node $k serves a part again"
done
fails_with "... and a lookup ends one that no mount can see" 1 'loop|levels' 'ls /ring/next/next/next/next/next/next/1'
on 1 'mkdir /ring/in /srv/open/m; settrans -a /srv/open/m netmsg localhost' || bail_out "node 1 mounts one of its folders"
equal "getcwd works in a machine's mount of its own folder" /srv/open/m/in "$(on 1 '(cd /srv/open/m/in; /bin/pwd -P)')"
on 1 'chmod 700 /ring; settrans -g /ring/next; settrans -a /ring/next netmsg localhost' || bail_out "node 1 mounts a closed directory in itself"
equal "find ends in a circle that others may not search" '1 1 1 1' "$(files_in_ring)"

for k in 1 2; do
	equal "node $k goes on" alive "$(on "$k" 'echo alive')"
done
finish
