#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Programs that run on other nodes of a cluster, with the files, terminal and process ids of node 1.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 3 --join
for k in 1 2 3; do
	equal "node $k finds the files of all nodes" 'node1 node2 node3' \
		"$(on "$k" 'echo $(cat /n/*/etc/hostname | sort)')"
done
equal "find lists each node once" '/etc/hostname /n/node2/etc/hostname /n/node3/etc/hostname 0' \
	"$(on 1 'find / -mindepth 1 -name hostname -print -o -name n -o -name "node?" -o -name etc -o -prune >/tmp/found
		s=$?; sort /tmp/found; echo $s' | xargs)"
equal "... and a neighbour's mounts are links" '/n/node3 node3 node1 directory' \
	"$(on 1 'cd /n/node2/n; readlink node3; cat node3/etc/hostname node1/etc/hostname; stat -c %F node3/; cd /' | xargs)"

refused() # TEXT NODE COMPLAINT
{
	equal "$1" "$3 255" "$(on 1 "on $2 true 2>&1; echo \$?" | xargs)"
}

equal "the machine is node 2" node2 "$(on 1 'on node2 uname -n')"
equal "the files are those of node 1" node1 "$(on 1 'on node2 cat /etc/hostname')"
equal "a shell command, as ssh takes it" 'node2 /tmp 0027' "$(on 1 'cd /tmp; umask 27; on node2 "echo \$(uname -n) \$PWD \$(umask)"')"
equal "... also in several words" '/etc 1' "$(on 1 'on node2 cd /etc \; pwd; on node2 X=1 env | sed -n s/^X=//p' | xargs)"
equal "... or as a word that only the shell knows" '3 /bin/ls' "$(on 1 'on node2 exit 3; echo $?; on node2 command -v ls' | xargs)"
equal "ssh's options" 'node2 node2 0 left' "$(on 1 'on -x -o BatchMode=yes -l root node2 uname -n; on root@node2 -- uname -n
	echo left | (on node2 -n wc -c; cat)' | xargs)"
refused "... but no other user" nobody@node2 'on: nobody: a program keeps its user; run on as that user'
equal "a script without #!, and the environment" 'node2 a 7' \
	"$(on 1 'echo "echo \$(uname -n) \$1 \$X" >/tmp/bare; chmod +x /tmp/bare; X=7 PATH=$PATH:/tmp on node2 bare a')"
equal "children run there, too" 'node2 node2' "$(on 1 'on node2 sh -c "uname -n; (uname -n)" | xargs')"
# Prints how many answers of the process server COMMAND awaits between announcing an exec and asking for it.
answers_before_exec() { on 1 "rpctrace $1 2>&1" | sed -n '/proc_set_exe/,/exec_exec_paths/p' | grep -c proc_getpids; }
equal "a process leaves a node only when its home has heard all that it told" \
	$(($(answers_before_exec 'env /bin/true') + 1)) "$(answers_before_exec 'on node2 /bin/true')"
equal "pipes" 'NODE1' "$(on 1 'cat /etc/hostname | on node2 tr a-z A-Z | on node3 cat')"
equal "a terminal" '/dev/pts/0 node2' "$(on 1 'script -q -c "on node2 \"tty; uname -n >/dev/tty\"" /dev/null' | tr -d '\r' | xargs)"
equal "its interrupt key" '^C130' "$(on 1 'rm -f /tmp/ready; (until [ -e /tmp/ready ]; do sleep 0.1; done; printf "\003"; sleep 1) |
	script -q -c "trap : INT; on node2 \"touch /tmp/ready; exec sleep 20\"; echo \$?" /dev/null' | tr -d '\r' | xargs)"
equal "the priority travels" 7 "$(on 1 'nice -n 7 on node2 nice')"
equal "all descriptors travel" '40 1000' "$(on 1 'd=/tests/cluster/descriptors; $d 40 on node2 $d 40; $d 1000 on node3 $d 1000' | xargs)"
equal "... also for many programs at once" '1 2 3 4' "$(on 1 60 'd=/tests/cluster/descriptors
	for i in 1 2 3 4; do $d 1000 on node2 echo $i 2>&1 & done | sort' | xargs)"
on 2 'printf "one\ntwo\nthree\nfour\n" >/tmp/lines; sleep 1' || bail_out "node 2 has a file"
equal "all nodes share the position in an open file" 'one two three four' "$(on 1 'f=/n/node2/tmp/lines; cat $f >/dev/null; exec 3<$f
	read a <&3; b=$(on node2 sh -c "read b <&3; echo \$b"); c=$(on node3 sh -c "read c <&3; echo \$c"); read d <&3; echo $a $b $c $d')"
equal "a long file is read in parts, and again when it has changed" '2 9000 2 end' "$(on 1 'seq 9000 >/tmp/long
	read_two="(read a; read b; echo \$b; tail -n 1) </tmp/long"; on node2 sh -c "$read_two"; echo end >>/tmp/long; on node2 sh -c "$read_two"' | xargs)"
equal "exit statuses" '0 7 127 126 255' "$(on 1 'on node2 true; echo $?; on node2 sh -c "exit 7"; echo $?
	on node2 missing; echo $?; on node2 /etc/passwd; echo $?; on node9 true; echo $?' 2>/dev/null | grep -v '^on:' | xargs)"
refused "an unknown node" node9 'on: node9: there is no such node; ls /n shows all'
start=$(now_ms)
passes "sleep ends" on 1 'on node2 sleep 1'
at_most "... in time" 5 $(($(now_ms) - start))
equal "on all nodes" 'node1 node2 node3' "$(on 1 'on -a uname -n | sort | xargs')"
equal "... and one kill ends them all" 143 "$(on 1 ': >/tmp/all; (on -a "echo >>/tmp/all; exec sleep 100" &
	until [ $(wc -l </tmp/all) = 3 ]; do sleep 0.1; done; kill $!; wait $!; echo $?) | tail -n 1')"
equal "a reader there takes no input after its parent has seen its end" 'KILL TERM KILL' \
	"$(on 1 'mkfifo /tmp/input /tmp/echo; exec 3<>/tmp/input 4<>/tmp/echo; for signal in KILL TERM KILL; do
		on node2 cat <&3 >&4 & echo >&3; read _ <&4; sleep 0.02; kill -$signal $!; wait $!
		echo $signal >&3; timeout 5 head -n 1 <&3; done 2>/dev/null' | xargs)"
equal "execvp gives a script without a first line to the shell" 'node1 a 7' "$(on 1 'env X=7 PATH=$PATH:/tmp bare a')"
contains "SIGKILL ends a program there that waits for a silent pager" '^PASSED' "$(on 1 90 'on node2 /tests/posix-silent kill')"
passes "the home node learns how much memory a program has used" \
	test "$(on 1 'time -f %M on node2 lua -e "s = string.rep(1, 8 << 20) os.exit()" 2>&1')" -ge 8192
read -r refusals still_open <<<"$(on 1 60 'on node2 /tests/cluster/relock /tmp/relock')"
equal "a lock ends when a program there closes its file" 0 "$refusals"
equal "a child's files are closed when wait returns" 0 "$still_open"
equal "a killed child's record lock on another machine has ended when wait returns" 0 \
	"$(on 1 60 '/tests/cluster/relock /n/node2/tmp/relock killed')"
equal "killed by a signal" 143 "$(on 1 'on node3 sleep 100 & sleep 2; kill $!; wait $!; echo $?' | tail -n 1)"
# The patterns for ps begin at the column TIME, because the command "on node3 sleep" names the node too.
passes "ps on any node shows where a program runs" on 1 60 'on node3 sleep 100 &
	until on node2 ps >/tmp/ps; grep -E "[0-9] node3 +sleep 100" /tmp/ps; do sleep 0.2; done; kill $!'
equal "... and does not call a node with 80 programs silent" 'listed 0' \
	"$(on 1 60 'mkfifo /tmp/forked; on node2 "for i in \$(seq 80); do sleep 99 & done; echo >/tmp/forked; wait" &
	read _ </tmp/forked; until [ $(pidof sleep 2>/dev/null | wc -w) -ge 80 ]; do sleep 0.3; done; ps; killall sleep; wait' |
	awk '$7 == "node2" && $1 < 200000 { listed++ } /does not answer/ { silent++ }
		END { print (listed >= 80 ? "listed" : "only " listed + 0), silent + 0 }')"

equal "an inherited timer takes a time by the clock of the program's node" '60 60' \
	"$(on 1 'c=/tests/posix-clocks; $c give on node2 $c take' | xargs)"
contains "the clocks do not step back on another node" '^PASSED' \
	"$(on 1 60 'c=/tests/posix-clocks; $c lead /n/node2 env $c follow' | grep '^PASSED\|FAIL' | xargs)"
robust='/tests/cluster/robust /n/node1/tmp/mutex'
on 1 "on node2 $robust hold >/tmp/owner & until [ -s /tmp/owner ]; do sleep 0.1; done" || bail_out "node 2 locks a mutex"
equal "a robust mutex excludes a process with another home" 'Operation timed out' "$(on 2 "$robust 1")"
contains "... and tells that its owner died on another machine" '^Previous owner died$' "$(on 1 "kill -9 \$(cat /tmp/owner); $robust 20")"
for kind in 'hold 20' 'hold try' 'take 20'; do
	read -r hold wait <<<"$kind"
	owner=$(on 1 "rm /tmp/owner /tmp/mutex; ($robust $hold >/tmp/owner &); until [ -s /tmp/owner ]; do sleep 0.1; done; cat /tmp/owner")
	equal "... also to a process with another home ($kind)" 'Resource busy Previous owner died' \
		"$(on 2 "$robust try; kill -9 $owner; while kill -0 $owner 2>/dev/null; do sleep 0.1; done; $robust $wait" | xargs)"
done
for group in sysv queues locks; do
	equal "a thread on another node gets its turn at busy objects ($group)" 0 \
		"$(on 1 60 "t=/tests/cluster/turns; \$t keep $group | on node2 \$t ask $group; echo \$?" | xargs)"
done
equal "the turn of a dead thread ends" 0 \
	"$(on 1 60 't=/tests/cluster/dead-turn; on node2 $t leave && $t use; echo $?' | xargs)"

# Processes whose home is another node.
on 2 'sleep 201 & sleep 202 & on node3 sleep 203 &
	until ps >/tmp/ps; [ $(grep -cE "[0-9] (node2 +sleep 20[12]|node3 +sleep 203)" /tmp/ps) = 3 ]; do sleep 0.2; done; cat /tmp/ps' >"$scratch/ps" || bail_out "node 2 runs programs"
pid() { awk -v program="$1" '$NF == program { print $1 }' "$scratch/ps"; }
contains "a pid says its home" '^2000[0-9][0-9]$' "$(pid 201)"
equal "ps shows the processes of all nodes" 'node2 sleep 201 node2 sleep 202 node3 sleep 203' \
	"$(on 1 'ps | awk "/sleep 20[123]\$/ { print \$7, \$8, \$9 }" | xargs')"
equal "... also from another node's root" node1 "$(on 1 'chroot /n/node2 ps $$' | awk 'END { print $7 }')"
equal "nodes -w shows them, again and again" 2 "$(on 1 'nodes -w | grep -m 2 "^node2  *up .* sleep.2" | wc -l')"
equal "ps shows one process, and fails if there is none" "COMMAND 202 1" \
	"$(on 1 "ps -p $(pid 202); ps 299999 >/dev/null; echo \$?" | awk '{ print $NF }' | xargs)"
equal "... also if the pid is missing, empty or too large, or the output is lost" '2 2 2 1' \
	"$(on 1 '(ps -p >&2; echo $?; ps "" >&2; echo $?; ps 4295067298 >&2; echo $?; ps $$ >/dev/full; echo $?) 2>/dev/null' | xargs)"
equal "... and asks no other process, whose node could be silent" '1 0' \
	"$(on 1 'for pid in $$ 199999; do rpctrace -e task_threads ps -p $pid 2>&1 | grep -c ">task_threads"; done' | xargs)"
equal "ps shows the arguments of a daemon that was forked after a vfork" 1 \
	"$(on 1 'timeout 77 ps | grep -c " 1 .* [t]imeout 77 ps"')"
equal "nodes leaves out netmsg's page guard" 0 "$(on 1 'nodes | grep -c page-guard')"
equal "ps shows the arguments that a program got, even if it has changed its argv" cat \
	"$(on 1 'mkfifo /tmp/in /tmp/out; exec 3<>/tmp/in 4<>/tmp/out; on node2 cat <&3 >&4 &
		echo >&3; read _ <&4; ps -p $!; kill $!; rm /tmp/in /tmp/out' | awk 'NR == 2 { print $NF }')"
equal "only the home node answers for a pid" 1 \
	"$(on 1 "mv /n/node2 /n/node9 && { kill -0 $(pid 201) 2>/dev/null; echo \$?; mv /n/node9 /n/node2; }")"
ids="/tests/cluster/job-ids $(pid 201); /tests/cluster/job-ids 299999"
contains "getpgid and getsid know a process of another home" "^$(on 2 "$ids" | grep -o 'group 2.*' || echo none) No such process\$" \
	"$(on 1 "$ids" | xargs)"
equal "kill reaches a process of another home" '0 1' "$(on 1 "kill -0 $(pid 201) && kill $(pid 201); echo \$?; sleep 1; kill -0 $(pid 201) 2>/dev/null; echo \$?" | xargs)"
passes "... also from a third node" on 1 "on node3 kill $(pid 202)"
receiver=$(on 2 '/tests/cluster/sigqueue >/tmp/queued & until [ -s /tmp/queued ]; do sleep 0.1; done; cat /tmp/queued')
equal "sigqueue brings its value to a process of another home" 'value 42' \
	"$(on 1 "/tests/cluster/sigqueue $receiver 42 && until grep value /n/node2/tmp/queued; do sleep 0.1; done")"
passes "killall reaches all nodes" on 1 'killall sleep; while ps | grep "[s]leep 20"; do sleep 0.2; done'
on 2 'for i in $(seq 50); do (sleep 204 &); done; until [ $(pidof sleep | wc -w) -ge 50 ]; do sleep 0.1; done' &&
	cluster switch delay 80 >/dev/null || bail_out "node 2 has many programs and a slow line"
passes "... and needs no round trip for each process" on 1 'timeout 8 killall sleep'
gathered() { on 1 'netmsg status' | sed -n 's/^cache of node2: .* \([0-9]*\) writes gathered.*/\1/p'; }
before=$(gathered)
on 1 'timeout 10 dd if=/dev/zero of=/n/node2/tmp/small bs=20 count=100' >/dev/null 2>&1
cluster switch clear >/dev/null
passes "... and misses none" within 5 on 2 '! pidof sleep'
passes "small writes are gathered on a slow line, too" test "$(gathered)" -gt $((before + 50))

passes "on sets the clock of the other node" on 1 'on node3 date -s @$(($(date +%s) + 1000)) >/dev/null &&
	[ $(on node3 date +%s) -gt $(($(date +%s) + 500)) ] && on node3 date -s @$(date +%s)'

# Node 3's file server stops.  flock makes node 1 send it the position of a cached file.
server=$(on 3 'mkdir /slow; settrans -a /slow /hurd/tmpfs && seq 3 >/slow/lines && pidof tmpfs | xargs -n 1 | sort -n | tail -n 1')
on 3 'netmsg stop; netmsg -s /slow' && on 1 'cd /tmp; mkfifo step; f=/n/node3/lines; on node2 cat <$f; cat $f
	(read _; echo >step; read _ <step; flock 3 & sleep 0.2; on node2 echo runs; wait; echo >step) 3<$f <&3 >>order &
	read _ <step' >/dev/null && on 3 "kill -STOP $server" || bail_out "node 1 has read a line of a server that stops"
on 1 'echo >/tmp/step; sleep 0.7; echo answers >>/tmp/order' && on 3 "kill -CONT $server"
equal "no program gets a file while its position is on the way to the server" 'answers runs' "$(on 1 'cat /tmp/step /tmp/order' | xargs)"

# Nodes 2 and 3 have no session, and cannot reach each other.  A wait for each right would take 100 s.
on 3 'for i in 0 1 2 3 4 5 6 7 8 9; do echo $i >/tmp/far$i; done; netmsg stop' && cluster switch cut 2-3 >/dev/null &&
	on 3 'netmsg -s /' || bail_out "node 3 is cut off from node 2"
start=$(now_ms)
equal "node 1 relays between them" '0 1 2 3 4 5 6 7 8 9' "$(on 1 120 'on node2 cat /n/node3/tmp/far?' | xargs)"
at_most "... and only the first right waits for that" 40 $(($(now_ms) - start))
contains "... and gathers no writes, since the writer's close could not wait for them" '^cache of node3: .* 0 writes gathered' \
	"$(on 1 'on node2 dd if=/dev/zero bs=16 count=100 >/n/node3/tmp/small 2>/dev/null && netmsg status')"
on 1 'settrans -ac /third netmsg node3' || bail_out "node 1 has a mount that it shows to its peers"
equal "... but not for a program, which would outlive its home node" 255 \
	"$(on 2 'ln -s /n/node1/third /n/far; on node1 on far true 2>/dev/null; echo $?; rm /n/far')"
on 1 'settrans -g /third'
on 1 '(on node2 /tests/cluster/exchange serve /n/node3/tmp/socket >/tmp/served 2>&1 &)
	await-text listening /tmp/served' || bail_out "node 2 listens in a folder of node 3"
cluster switch heal >/dev/null
passes "... and new rights need no relay when the link is back" within 20 on 1 'on node2 on node3 true'
equal "... and a socket that was bound meanwhile works" 'texttext named' "$(on 3 '/tests/cluster/exchange ask /n/node3/tmp/socket text 2>&1')"

# A peer that may run nothing.
on 3 'cd /etc/netmsg; cp authorized_peers /tmp; sed -i "s/ run=[0-9]*//" authorized_peers; netmsg stop; netmsg -s /' || bail_out "node 3 allows no programs"
refused "a node that allows no programs" node3 \
	'on: node3: this node may not run programs there; in its authorized_peers, our line needs run=N and no ro, and the two nodes must reach each other directly'
contains "... does not show its processes" '^ .*- node3 ' "$(on 1 ps)"
contains "... and lets nobody signal them" 'not permitted|No such process' "$(on 1 'kill 300002 2>&1')"
equal "its files are still there" node3 "$(on 1 'cat /n/node3/etc/hostname')"

on 3 'sed "/node1/s| user=root.*| path=/etc|" /tmp/authorized_peers >/etc/netmsg/authorized_peers; netmsg stop; netmsg -s /' || bail_out "node 3 serves one directory"
contains "a node that serves one directory does not count as down" '^killall: node3 shows this node no /servers/spread' \
	"$(on 1 'killall nothing 2>&1')"

on 3 'sed "/node1/s/ user=root.*//" /tmp/authorized_peers >/etc/netmsg/authorized_peers; netmsg stop; netmsg -s /' || bail_out "node 3 trusts only node 2"
equal "node 1 relays, and runs no program in node 3's name" 255 "$(on 1 'on node2 on node3 true 2>/dev/null; echo $?')"

on 3 'sed "s/ run=/ ro&/" /tmp/authorized_peers >/etc/netmsg/authorized_peers; netmsg stop; netmsg -s /' || bail_out "node 3 is read-only"
equal "a program does not lead round ro" '255 node3' "$(on 1 'cd /n/node3/etc; on node3 rm hostname 2>/dev/null; echo $? $(cat hostname)')"
contains "nodes shows a node that we may only read as up" '^node3 +up ' "$(on 1 nodes)"
contains "a node that may only read our files gets no program" '^on: node1: .* ro .* 255$' "$(on 3 'on node1 true 2>&1; echo $?' | tr '\n' ' ' | sed 's/ $//')"

# A node dies.  Only that node has slots, so two jobs of `spread -r` run there.  One of them starts a
# program by way of node 3, which refuses signals.
on 3 'sed "s/ user=root/ user=1000/" /tmp/authorized_peers >/etc/netmsg/authorized_peers; netmsg stop; netmsg -s /
	settrans -ag /servers/spread /hurd/spread 0' || bail_out "node 3 runs programs as a user"
contains "a peer that is not root sets no clock" 'not permitted' "$(on 1 'on node3 date -s @$(date +%s) 2>&1')"
on 1 'cd /tmp; settrans -ag /servers/spread /hurd/spread 0; spread -n >/dev/null
	cat >jobs <<\END
(until [ -s job ]; do sh -c "[ \$(uname -n) = node2 ] && echo \$\$ >job && exec sleep 300"; s=$?; done; echo $s >signalled) &
until [ -s works ]; do sh -c "if [ \$(uname -n) = node2 ]; then (on node3 on node1 flock work sh -c \"echo >works; exec sleep 300\" &); exec sleep 300; fi
	flock -n work true"; s=$?; done
echo $s >alone
END
	spread -r sh jobs >/dev/null 2>&1 &
	until [ -s job ] && [ -s works ]; do sleep 0.1; done' || bail_out "node 2 runs two jobs"
on 1 '(on node2 sh -c "echo >/tmp/begun; exec sleep 300"; echo $? >/tmp/lost) >/dev/null 2>&1 &
	until [ -s /tmp/begun ]; do sleep 0.1; done; sleep 1'
cluster kill 2
on 1 'kill $(cat /tmp/job) &'
start=$(now_ms)
contains "ps has a line for a node that does not answer" '^ .*- node2 .*does not answer' "$(on 1 ps)"
at_most "... and does not wait long" 5 $(($(now_ms) - start))
contains "so has kill" 'Host is down' "$(on 1 'kill 200002 2>&1')"
contains "... but a node that refuses signals does not count as down" 'not permitted' "$(on 1 'kill 300002 2>&1')"
equal "pidof asks only the process server, so it waits for no node" proc_get_exe \
	"$(on 1 'rpctrace -o /tmp/calls pidof sleep >/dev/null; grep -oE "proc_get_exe|proc_pid2task" /tmp/calls | sort -u')"
equal "ps does not ask the dead node about processes of other nodes" 2 "$(on 1 'ps -p $$,399999 | grep -v node3 | wc -l')"
lost() { on 1 'cat /tmp/lost' >"$scratch/lost" 2>/dev/null; }
passes "the parent learns that the node is lost" within $((peer_timeout_s + slack_s)) lost
equal "... and not that the program was killed" 158 "$(cat "$scratch/lost")"
awaited() { on 1 "until [ -s $1 ]; do sleep 0.1; done; cat $1"; }
equal "a job that got a signal meanwhile does not run again" 143 "$(awaited /tmp/signalled)"
equal "a job runs again only when its programs on other nodes have ended" 0 "$(awaited /tmp/alone)"
contains "killall names the node that it cannot reach" '^killall: node2 ' "$(on 1 'killall -s term nothing 2>&1')"
cluster start 2 >"$scratch/start" 2>&1 || bail_out "node 2 starts again" "$scratch/start"
# A mount's last try can be 1 s older than its failure (LINK_RETRY_US, twice). It then says so again for 0.5 s (REFUSED_PAUSE_US).
sleep 2
equal "a node that starts again is found again" node2 "$(on 1 'on node2 uname -n')"
equal "... and finds the others" node1 "$(on 2 'cat /n/node1/etc/hostname')"

equal "netmsg keeps no messages at a program's registered port" freed "$(on 1 'on node2 /tests/cluster/litter')"

# The home node dies. Its program on node 2 has started another one on node 3.
on 3 'cat /tmp/authorized_peers >/etc/netmsg/authorized_peers; netmsg stop; netmsg -s /' || bail_out "node 3 allows programs again"
runs() { [ "$(on "$1" "netmsg status -d | sed -n 's/^programs of peers: //p'")" = "$2" ]; }
# Only these tasks have the locked file open. The lock is free when the last of them has gone.
on 1 'on node2 sh -c "exec 3>/n/node2/tmp/held; flock 3; on node3 sh -c \"sleep 300 & sleep 300\" & sleep 300" >/dev/null 2>&1 &'
passes "node 2 runs a program of node 1" within 20 runs 2 1
passes "node 3 runs one that node 2 asked for" within 20 runs 3 1
passes "they hold a lock on node 2" on 2 '! flock -n /tmp/held true'
living=$(on 3 'pidof spread')
cluster kill 1
threads=$(on 2 "for i in \$(seq 100); do kill -0 $living || exit; done; ps -p \$(pidof spread)" | awk '/hurd.spread/ { print $4 }')
passes "100 signals do not leave 100 threads waiting for a dead node" test "$threads" -lt 80
passes "node 1 dies, and the program on node 2 ends" within $((peer_timeout_s + slack_s)) runs 2 0
passes "... and the one on node 3" within $((slack_s + 2)) runs 3 0
passes "no task is left" within $((slack_s + 2)) on 2 'flock -n /tmp/held true'
equal "many signals to the dead node do not hide a living one" 0 "$(on 2 60 "(for i in \$(seq 40); do kill -0 100002 2>/dev/null & done
	sleep 0.5; kill -0 $living; echo \$?; wait)")"
finish
