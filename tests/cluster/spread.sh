#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# spread places programs on all nodes. DROVE_CROWD is the number of short programs, half of which are
# killed at random moments.
. "$(dirname "$0")/../../testbed/scenario.sh"
crowd=${DROVE_CROWD:-32}
boot 3 --join

six() # COMMAND: starts six programs that end with it, and names the nodes that they run on
{
	on 1 "export last='$1'; : >/tmp/six"'
		spread sh -c "for i in 1 2 3 4 5 6; do sh -c \"uname -n >>/tmp/six; \$last\" & done; wait"; sort -u /tmp/six | xargs'
}
idle() { [ "$(on 1 "nodes | awk '/^node/ && \$2 == \"up\" { print \$3 }' | xargs")" = "$1" ]; }

equal "a user who greets in the name of node 2 does not keep it away" 'ignored 6' \
	"$(on 1 'greet="/tests/cluster/false-greeting /servers/spread /n/node2"; $greet
		(while $greet; do :; done >/dev/null & spread -n; kill $!)' | xargs)"
equal "a user cannot take the place of the node's server" ignored "$(on 1 '/tests/cluster/false-greeting /n/node2/servers/spread')"
equal "three nodes have six slots" 6 "$(on 1 'spread -n')"
on 1 'mkdir -p /n/liar/servers && ln -s /n/node2/servers/spread /n/node3/servers/exec /n/liar/servers && spread -n' >/dev/null 2>&1 ||
	bail_out "node 1 has a mount that lies"
passes "all slots are free" within 10 idle '0/2 0/2 0/2'
# QEMU needs seconds for a node's first program from another node.
on 1 'on -a "uname -n; sed -n 6p /etc/hostname"' >/dev/null || bail_out "all nodes run a program"
on 1 'mkfifo /tmp/gate' || bail_out "node 1 has a pipe at which programs wait for the sixth"
equal "programs run on all nodes, also if a mount poses as one of them" 'node1 node2 node3' \
	"$(six 'exec 3<>/tmp/gate; [ -z "$(sed -n 6p /tmp/six)" ] || printf "\n\n\n\n\n\n" >&3; read _ <&3')"
on 1 'rm -r /n/liar'
passes "the slots are free again" within 5 idle '0/2 0/2 0/2'
equal "exit statuses" '7 127 126' "$(on 1 "spread sh -c 'sh -c \"exit 7\"; echo \$?; missing; echo \$?; /etc/passwd; echo \$?' 2>/dev/null | xargs")"

on 1 'cat >/tmp/Makefile <<"END"
all: ; for goal in six; do $(MAKE) $$goal; done
six: 1 2 3 4 5 6
1 2 3 4 5 6: ; uname -n; sleep 2
END'
equal "-- ends the options" 'a b' "$(on 1 'spread -- echo a; spread -r -- echo b' | xargs)"
contains "a recursive make behind another program uses several nodes" '^node. node.' \
	"$(on 1 'spread nice make -s -j6 -C /tmp | sort -u | xargs')"
contains "spread says when it cannot place" '^spread: all programs stay' "$(on 1 'on node2 spread true 2>&1')"

# The first job reads one line, and then its node is lost.
rerun() { on 1 "seq 3 >/tmp/lines; /tests/cluster/lost-node $1 sh -c '$2' </tmp/lines" | xargs; } # WHEN COMMAND
equal "a job reads its input again if the node is lost before it answers" '1 2 3' "$(rerun early /bin/cat)"
equal "... or afterwards" '1 2 3' "$(rerun late /bin/cat)"
equal "the waiting task leaves the process's locks to the job" 'held again' \
	"$(on 1 'lost=/tests/cluster/lost-node; $lost locked $lost locker </dev/null' | xargs)"
partly_read='exec 2>/dev/null; read first; /bin/cat; echo $?'
equal "a job is lost if its input was partly read, and has moved" '158, 158' \
	"$(rerun early "$partly_read"), $(rerun late "$partly_read")"
equal "... but runs again if that input has not moved" again "$(rerun late 'read a; read b; read c; /bin/echo again')"
equal "xargs loses a job if it reads a long file, but not if it reads a pipe" '125 1 2 0' \
	"$(on 1 '(echo 1; yes "" | head -n 9000; echo 2) >/tmp/names; xargs="/tests/cluster/lost-node late xargs -n 1 /bin/echo"
		$xargs </tmp/names 2>/dev/null; echo $?; cat /tmp/names | $xargs; echo $?' | xargs)"
equal "without -r, a job that may have begun does not run again, after fork or vfork" '158 125' \
	"$(on 1 'for parent in env xargs; do /tests/cluster/lost-node once $parent /bin/echo again; echo $?; done </dev/null 2>/dev/null' | xargs)"
equal "a job that crashes before its home knows the task does not run again" 137 \
	"$(on 1 '/tests/cluster/lost-node never env /bin/echo again </dev/null; echo $?')"

equal "a job whose slot was taken back runs only in the next one" node3 "$(on 1 '/tests/cluster/stale-slot sh -c "uname -n"')"
equal "a process with two threads stays at its exec" node1 "$(on 1 '(
	/tests/cluster/stale-slot /tests/cluster/threaded-exec /bin/uname -n >/tmp/where &
	until [ -s /tmp/where ]; do sleep 0.1; done; kill $!; cat /tmp/where)')"

# Slots lead to other nodes with this node's rights, so no peer gets any.
equal "a program of the node gets a slot" given "$(on 1 '/tests/cluster/ask-slot /servers/spread')"
equal "a peer gets none, though it is root here" 'Operation not permitted' "$(on 2 '/tests/cluster/ask-slot /n/node1/servers/spread')"

# Short programs keep their priority, so a chain of them leaves the slots no processor time.
# Each counts its time, so that it is short on a slow host, too.
on 2 'sh -c "until [ -e /tmp/enough ]; do lua -e \"repeat for i = 1, 1e4 do end until os.clock () > 0.04\"; done" >/dev/null 2>&1 &'
passes "a node that is busy with its own work has no slots" within 10 idle '0/2 0/0 0/2'
contains "... and gets no programs" '^node1( node3)?$' "$(six 'sleep 2')"
on 2 'touch /tmp/enough'
passes "... until that work is done" within 10 idle '0/2 0/2 0/2'

# The tables of all nodes are as they were when a crowd has gone.
processes() { on 1 ps | grep -c '^ *1[0-9]\{5\} '; } # of this home
processes_are_back() { [ "$(processes)" = "$before" ]; }
rights() # prints how many each server of each node has
{
	for k in 1 2 3; do
		on "$k" 'for p in $(pidof proc exec netmsg spread pflocal tmpfs); do portinfo $p | wc -l; done'
	done | grep -x '[0-9]*'
}
spare_rights=8	# servers keep a few for reuse
rights_are_back()
{
	rights | paste "$scratch/rights" - | tee /dev/stderr |
		awk -v spare="$spare_rights" 'NF != 2 || $1 == 0 || $2 == 0 || $2 > $1 + spare { bad = 1 } END { exit bad || NR < 18 }'
}
before=$(processes)
on 1 "spread /tests/cluster/crowd 16" >/dev/null 2>&1	# all nodes meet, and fill their caches
rights >"$scratch/rights"
equal "every status of $crowd programs is right" 'wrong: 0' \
	"$(on 1 $((30 + crowd)) "spread /tests/cluster/crowd $crowd 2>/dev/null")"
passes "all slots are free" within 5 idle '0/2 0/2 0/2'
passes "no process is left" within 5 processes_are_back
passes "no right is left" within 20 rights_are_back
for k in 2 3; do
	equal "no program is left on node $k" 'programs of peers: 0' "$(on "$k" 'netmsg status -d | grep programs')"
done

# The six jobs go on computing, so the seventh would wait for a minute.
on 1 'cat >/tmp/busy.mk <<\END
all: 1 2 3 4 5 6 7
1 2 3 4 5 6 7: ; @echo >>/tmp/begun; while :; do :; done
END
: >/tmp/begun; setsid sh -c "echo \$\$ >/tmp/pid; exec spread make -j7 -f /tmp/busy.mk" >/dev/null 2>&1 &
until sed -n 6p /tmp/begun | grep -q ^; do sleep 0.2; done; sleep 0.5; kill -STOP $(pidof make)'
make_is_stopped() { on 1 'read pid </tmp/pid; grep "(make) T" /proc/$pid/stat'; }
passes "a make can be stopped while its job waits for a slot" within 10 make_is_stopped
on 1 'read pid </tmp/pid; kill -KILL -$pid'
within 10 idle '0/2 0/2 0/2'

four_slots() { [ "$(on 1 'spread -n 2>>/tmp/warnings')" = 4 ]; }
# Node 1 fails to reach node 3, and loses the mount. Then node 3 greets node 1.
on 3 'netmsg stop' && within 5 four_slots && on 1 'settrans -afg /n/node3' &&
	on 3 'netmsg -s /; spread -n' >/dev/null || bail_out "node 3 has no mount"
contains "spread -n warns of a silent node" 'leaves out 1 ' "$(on 1 'cat /tmp/warnings')"
passes "the slots of a node without a mount do not count" within 5 four_slots
# The jobs only compute. Requests to a server could make node 1 slow, and a job then waits only 2 s.
equal "... and further jobs wait for the four slots" 4 "$(on 1 60 ': >/tmp/begun
	setsid sh -c "echo \$\$ >/tmp/pid; exec spread make -j6 -f /tmp/busy.mk" >/dev/null 2>&1 &
	until sed -n 4p /tmp/begun | grep -q ^; do sleep 0.2; done; sleep 2; wc -l </tmp/begun
	read pid </tmp/pid; kill -KILL -$pid')"
within 10 idle '0/2 0/2'
contains "... and it gets no programs" '^node1( node2)?$' "$(six 'sleep 1')"
equal "... but it still has all slots for its own" 6 "$(on 3 'spread -n')"
contains "on says that the node has no mount" "mount the node's root there" "$(on 1 'on node3 true 2>&1')"

on 1 'rmdir /n/node3' && on 2 'netmsg -s /n/node3' || bail_out "node 2 serves the root of node 3"
shows_node3() { [ "$(on 1 'spread -n >/dev/null 2>&1; cat /n/node2/etc/hostname 2>&1')" = node3 ]; }
within 10 shows_node3 || bail_out "node 1 finds node 3 in its mount of node 2"
equal "a mount does not speak for another node than its host" 2 "$(on 1 'sleep 2; spread -n 2>/dev/null')"
equal "... nor does a link to that mount" 2 "$(on 1 'settrans -ac /other netmsg node2 && ln -s /other /n/link &&
	spread -n >/dev/null 2>&1; sleep 2; spread -n 2>/dev/null; rm /n/link; settrans -fga /other')"
on 2 'netmsg stop; netmsg -s /' && within 10 four_slots || bail_out "node 2 serves its own root again"

# Node 3 ends its session, so node 1 must find it again.
on 1 'mkdir /n/big && settrans -a /n/big netmsg --lazy node3' &&
	on 3 'netmsg stop; netmsg -s /' || bail_out "node 3 has another mount"
six_slots() { [ "$(on 1 'spread -n')" = 6 ]; }
passes "a removed mount does not keep its node away" within 5 six_slots

# Nodes that refuse or fail do no harm.  `spread -r` runs the programs of a lost node again.
on 3 'sed -i "s/ run=[0-9]*//" /etc/netmsg/authorized_peers; netmsg stop; netmsg -s /' || bail_out "node 3 allows no programs"
contains "a node that allows no programs gets none" '^node1( node2)?$' "$(six 'sleep 1')"

on 3 'sed -i "s/user=root/user=nobody/" /etc/netmsg/authorized_peers; netmsg stop; netmsg -s /' || bail_out "node 3 trusts nobody"
equal "peers that act as nobody get no programs, with which they would get root's rights" 2 "$(on 3 'spread -n' | tail -n 1)"

# Programs of a node that dies run again elsewhere, and their parent notices nothing.
on 1 'cat >/tmp/jobs <<"END"
for i in 1 2 3 4 5 6; do (sh -c "uname -n >>/tmp/ran$i; until [ -e /tmp/go ]; do sleep 0.5; done; echo $i; exit $i"; echo $? >/tmp/status$i) & done
wait
END
spread -r sh /tmp/jobs >/tmp/output 2>/dev/null &'
runs_there() { on 1 'grep -l node2 /tmp/ran*' >/dev/null; }
passes "node 2 runs some of six programs" within 20 runs_there
cluster kill 2
on 1 ': >/tmp/go' >/dev/null
ended() { [ "$(on 1 'cat /tmp/status*' | xargs)" = '1 2 3 4 5 6' ]; }
passes "node 2 dies, and all six end as they should" within $((peer_timeout_s + 20)) ended
equal "... and none overwrites the output of another" '1 2 3 4 5 6' "$(on 1 'sort /tmp/output' | xargs)"
contains "... for some ran twice" '^node2 node1$' "$(on 1 'for f in /tmp/ran*; do echo $(cat $f); done')"
start=$(now_ms)
equal "a dead node gets no programs" node1 "$(six 'sleep 1')"
at_most "... and delays none" $((peer_timeout_s + slack_s)) $(($(now_ms) - start))
finish
