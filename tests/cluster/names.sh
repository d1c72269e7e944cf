#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Names that are more than files, in a folder that another node serves: pipes, sockets, and programs that the first
# access starts.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2
on 1 'netmsg -s /' && on 2 'mkdir -p /m && settrans -ac /m netmsg node1' || bail_out "node 2 mounts node 1"

equal "mv replaces an empty directory on another node, and no other" 'file old' \
	"$(on 2 'cd /tmp; mkdir -p a b /m/tmp/a /m/tmp/b/old; touch a/file; mv a b /m/tmp 2>/dev/null
		echo $(ls /m/tmp/a) $(ls /m/tmp/b)')"
contains "named pipes in a mounted folder" '^PASSED' "$(on 2 90 '/tests/posix-fifos /m/tmp' | grep -v '^PASS ')"
on 1 'mkfifo /tmp/pipe && (echo over there >/tmp/pipe &)' || bail_out "node 1 has a pipe"
equal "a pipe from node 1 to node 2" 'over there' "$(on 2 'cat /m/tmp/pipe')"
on 1 '( (cat /tmp/pipe >/tmp/coming; mv /tmp/coming /tmp/came) &)'
passes "a pipe from node 2 to node 1" on 2 'echo and back >/m/tmp/pipe'
equal "... brings the text, and its end" 'and back' "$(on 1 'until [ -s /tmp/came ]; do sleep 0.1; done; cat /tmp/came')"
# An end that outlasts its close lets the next open pass too early, and a line is lost.
on 1 'mkfifo /tmp/ask /tmp/answer; (for i in $(seq 10); do echo $i >/tmp/ask; read line </tmp/answer; done &)' ||
	bail_out "node 1 asks through a pipe"
equal "two nodes take turns, and open their pipes anew for each line" "$(seq 10)" \
	"$(on 2 "timeout 20 sh -c 'for i in \$(seq 10); do read line </m/tmp/ask; echo \$line; echo \$line >/m/tmp/answer; done'")"
on 1 'exec 3<>/tmp/pipe; echo ready >&3; (sleep 30 &)' && cluster switch delay 20 >/dev/null || bail_out "a slow pipe has data"
equal "a wait that is shorter than the way there sees the data" 1 "$(on 2 '/tests/cluster/ready /m/tmp/pipe')"
equal "writers at the same time keep ulimit -f" $'51200\n51200' \
	"$(on 2 60 '(trap "" XFSZ; ulimit -f 100; cd /m/tmp; write() { dd if=/dev/zero bs=40000 count=1 2>/dev/null; }
		for i in 1 2 3 4; do write >>appended & done; { write & write & write & wait; } >shared; wait
		stat -c %s appended shared)')"
cluster switch delay 500 >/dev/null
equal "40 programs open a slow mount at the same time" "$(yes ok | head -n 40)" \
	"$(on 2 60 '(for i in $(seq 40); do true </m && echo ok & done; wait) 2>&1 | cat')"
cluster switch clear >/dev/null

exchange=/tests/cluster/exchange
talk() # LABEL SERVER PATH ASKER PATH
{
	on "$2" "rm -f $3 $3.d /tmp/served; ($exchange serve $3 >/tmp/served 2>&1 &)
		await-text listening /tmp/served; test -S $3" || bail_out "node $2 listens at $3"
	equal "$1" 'texttext named' "$(on "$4" "$exchange ask $5 text; rm $5 $5.d")"
	equal "... and the names are gone" '' "$(on "$2" "ls $3* 2>/dev/null")"
}
talk "a socket in a mounted folder, of one node" 2 /m/tmp/socket 2 /m/tmp/socket
talk "a socket of node 2 in node 1's folder" 2 /m/tmp/socket 1 /tmp/socket
talk "a socket of node 1, asked through the mount" 1 /tmp/socket 2 /m/tmp/socket
on 1 "mkdir /tmp/held; ($exchange hold /tmp/held >/tmp/held/out 2>&1 &)
	await-text listening /tmp/held/out" || bail_out "node 1 has three sockets"
try() { equal "$1" ok "$(on 2 60 "$exchange try /m/tmp/held $2")"; }
try "a connect to another node leaves a connected or listening socket as it is" used
try "time limits and O_NONBLOCK hold for sockets of another node" limits
try "a datagram to another node is answered by its sender's name" names

equal "a folder of a mount can be the root" 'busybox' "$(on 1 'mkdir /tmp/jail && cp /bin/busybox /tmp/jail'
	on 2 'chroot /m/tmp/jail /busybox ls /../..')"

on 2 'mkdir -p /c /m/tmp/same && settrans -ac /c netmsg --no-cache node1' || bail_out "node 2 mounts node 1 without a cache"
equal "a mount always shows what one without a cache shows" 'same-files: ok' \
	"$(on 2 90 "/tests/cluster/same-files 1 $(amount 10 25) /m/tmp/same /c/tmp/same")"
contains "... and many answers come from memory" 'cache of node1: [1-9][0-9]+ of' "$(on 2 'netmsg status')"

same_sum() { equal "$1" "$(on 1 'sha256sum </tmp/long')" "$(on 2 'sha256sum </m/tmp/long')"; }
on 1 'dd if=/dev/urandom of=/tmp/long bs=1000000 count=9 iflag=fullblock 2>/dev/null' ||
	bail_out "node 1 has a long file"
same_sum "a long file through a mount"
same_sum "... and from memory"
on 1 'printf changed | dd of=/tmp/long bs=7 seek=700000 conv=notrunc 2>/dev/null'
same_sum "... shows a change in its middle"
on 1 'truncate -s 7000001 /tmp/long; echo more >>/tmp/long'
same_sum "... and another length"
got=$(on 2 '(dd bs=100000 count=30 of=/dev/null; printf later | dd of=/m/tmp/long bs=5 seek=1200000 conv=notrunc
	sha256sum) </m/tmp/long 2>/dev/null')
equal "... and a change while it is being read" "$(on 1 'tail -c +3000001 /tmp/long | sha256sum')" "$got"

on 2 'settrans -c /far netmsg node1' || bail_out "node 2 remembers a translator"
equal "showtrans tells what is remembered" '/bin/netmsg node1' "$(on 2 'showtrans /far')"
equal "the first access starts it" node1 "$(on 2 'cat /far/etc/hostname')"
equal "it goes, and the next access starts it again" node1 "$(on 2 'settrans -fg /far; cat /far/etc/hostname')"
contains "a program that is not there" 'No such file' "$(on 2 'settrans -c /bad /hurd/missing; cat /bad/x 2>&1')"
contains "a program that ends at once" 'cat: ' "$(on 2 'settrans -c /ends /bin/true; cat /ends/x 2>&1')"
equal "a program that never reports can be replaced, also for a lookup that waits" node1 \
	"$(on 2 'settrans -c /mute /bin/sh -c "echo \$\$ >/tmp/mute; exec sleep 100"; cat /mute/etc/hostname &
		until [ -s /tmp/mute ]; do sleep 0.1; done; settrans /mute netmsg node1; wait $!
		kill $(cat /tmp/mute); settrans -f /mute')"
equal "a node without a program is a file again" '' "$(on 2 'settrans /bad && cat /bad')"
passes "a program that has run does not keep its file system" on 2 'settrans -ac /own /hurd/tmpfs && cp /bin/busybox /own/true
	sleep 3; /own/true && settrans -g /own && test ! -e /own/true'
equal "a descriptor whose server has died keeps its number in the next program" node2 \
	"$(on 2 'settrans -ac /own /hurd/tmpfs && (settrans -fg /own && tee /tmp/copy </etc/hostname) >/own/log 2>/dev/null
		cat /tmp/copy')"
contains "another user may not name a program" 'not permitted|denied' \
	"$(on 1 "sed -i 's/ user=root/ user=1000/' /etc/netmsg/authorized_peers; netmsg stop; netmsg -s /; chmod 777 /tmp"
	   on 2 'netmsg stop; settrans -fg /m; settrans -ac /m netmsg node1; settrans -c /m/tmp/own /bin/true 2>&1')"
equal "... nor ask for one to be started" refused "$(on 2 '/tests/cluster/ask-startup /m/servers/startup')"
equal "... as the administrator can" started "$(on 1 '/tests/cluster/ask-startup /servers/startup')"

# With these modes, a shell reads the end of its input at once.
modes=$(on 1 'stty -g </dev/console') || bail_out "the console has modes"
on 1 1 'stty -icanon min 0 time 0 </dev/console; kill -KILL $$' >/dev/null 2>&1
has_first_modes() { [ "$(on 1 3 'stty -g </dev/console')" = "$modes" ]; }
passes "a new shell of the console gets the first modes" within 15 has_first_modes
finish
