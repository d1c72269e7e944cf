#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Programs on other nodes: job control, the things that belong to the machine, refusals, and a network that fails.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2 --join

await='await() { until [ -s "$1" ]; do sleep 0.1; done; }; cd /tmp'
prints() { [ "$(on "$1" "$2" 2>/dev/null)" = "$3" ]; } # K COMMAND WANTED
runs() { prints 2 'netmsg status -d | grep "^programs"' "programs of peers: $1"; }
find_exec_server() { on 2 'ps | awk "\$NF == \"/hurd/exec\" && \$(NF - 1) == \"node2\" { print \$1 }"'; }

on 1 'cat >/tmp/job-control <<\END
set -m
on node2 "echo >ready; read word; echo \$word on \$(uname -n) >heard"
echo $? >stopped
fg
END'
equal "^Z stops a program, and fg gives it the terminal back" '148 hello on node2' "$(on 1 60 "$await
	(await ready; printf '\\032'; await stopped; echo hello; await heard) | script -q -c 'sh job-control' /dev/null >/dev/null
	cat stopped heard" | xargs)"
equal "a signal to a session's group reaches both nodes" '143 143' "$(on 1 60 "$await"'
	member="echo >\$(uname -n); exec sleep 100" setsid sh -c "trap : TERM; echo \$\$ >leader
		sh -c \"\$member\" & a=\$!; on node2 \"\$member\" & b=\$!; trap \"\" TERM; echo >deaf
		wait \$a; a=\$?; wait \$b; echo \$a \$? >group" 2>/dev/null &
	await node1; await node2; await deaf; kill -TERM -$(cat leader); await group; cat group')"
equal "sockets belong to the node" there "$(on 1 60 'on node2 nc -l -p 7000 >/tmp/got &
	until echo there | nc node2 7000 2>/dev/null; do sleep 0.1; done; wait; cat /tmp/got')"
equal "a lock excludes the other node" '1 0' \
	"$(on 1 'flock /tmp/lock on node2 flock -n /tmp/lock true; echo $?; on node2 flock -n /tmp/lock true; echo $?' | xargs)"
equal "long reads of a shared open file do not mix" 'whole whole' \
	"$(on 1 '/tests/cluster/shared-reads /tmp/long; on node2 /tests/cluster/shared-reads /tmp/long; rm /tmp/long' | xargs)"
equal "wait reports what a killed program has used" counted "$(on 1 'on node2 /tests/cluster/killed-usage')"
wakes=/tests/cluster/rpctrace-wakes
equal "rpctrace does not follow a program to another node" 'wakes: 1 interrupted, 1 woken 0' \
	"$(on 1 "rpctrace -o /tmp/trace on node2 $wakes; grep -c 'task 2' /tmp/trace" 2>&1 | xargs)"
contains "... nor attach to it there" '^rpctrace: process [0-9]+ runs on another node; .* 125$' "$(on 1 "$await"'
	on node2 "echo >far; exec sleep 100" & await far; timeout 5 rpctrace -o trace -p $! 2>&1; echo $?; kill $!' | xargs -d '\n')"
contains "... and tells why a trace ends when its process moves there" '^rpctrace: process [0-9]+ runs on another node; .* 0$' \
	"$(on 1 "$await"'
	(await moving; exec on node2 sleep 100) & timeout 20 rpctrace --no-follow -o moving -p $! 2>&1; echo $?; kill $!' | xargs -d '\n')"
contains "... but traces it on that node" '^wakes: 1 interrupted, 1 woken [1-9]' \
	"$(on 1 "on node2 rpctrace -e gsync_wait -o /tmp/trace $wakes; grep -c gsync_wait /tmp/trace" 2>&1 | xargs)"
on 1 "$await"'; rpctrace -o /dev/null sh -c "on node2 \"echo \\\$\\\$ >left; exec sleep 100\" &"; await left'
passes "... and leaves no process behind for a program there" within 10 prints 1 "ps | grep -c '[r]pctrace -o'" 0
contains "... and tells that a process has another home node" '^rpctrace: process [0-9]+ has another home node; ' \
	"$(on 2 'rpctrace -p $(cat /n/node1/tmp/left)' 2>&1)"
passes "... while that program still runs" on 1 'kill $(cat /tmp/left)'
equal "many tasks that end at once do not make their node count as lost" 'killed 40 of 40' \
	"$(on 1 60 'on node2 /tests/cluster/vanish')"
equal "a request to run a program must have its flags in their place" 'error 0xfffffed0' \
	"$(on 1 '/tests/cluster/file-exec --no-flags /n/node2/bin/true')"
equal "a false kernel does not block a server of node 2" 'answered' \
	"$(on 1 '/tests/cluster/false-kernel /n/node2/servers/spread')"
equal "one machine's false kernels keep no other machine from mapping a file" 'answered text shared' "$(on 1 90 "$await"'
	echo shared >crowded; /tests/cluster/false-kernel --crowd crowded >crowd & await crowd; cat crowd
	on node2 /tests/cluster/raw-lookup map /tmp crowded; kill $!' | xargs)"
spread_threads() { on 2 'ps | awk "\$NF == \"/hurd/spread\" && \$(NF - 1) == \"node2\" { print \$4 }"'; }
has_few_threads() { [ "$(spread_threads)" -lt $((before + 4)) ]; }
before=$(spread_threads)
on 2 '(/tests/cluster/silent-arguments &) | read _' && on 1 60 'for i in $(seq 8); do ps >/dev/null; done' ||
	bail_out "node 1 lists a process whose arguments never come"
passes "arguments that never come keep no threads of the server for ps" within 15 has_few_threads
on 2 '(/tests/cluster/silent-arguments copy &) | read _' && on 1 60 'for i in $(seq 8); do ps >/dev/null; done' ||
	bail_out "node 1 lists a process whose memory cannot be copied"
passes "... nor do arguments that the kernel cannot copy" within 15 has_few_threads
on 2 'killall silent-arguments'
on 1 60 "$await"'; on node2 /tests/cluster/silent-arguments copy >told & await told; ps; ps; kill -KILL $!' >/dev/null ||
	bail_out "such a process runs on another node"
passes "... and SIGKILL ends their task on another node, even after ps" within 30 runs 0

# Changes a byte of a program, and runs it on node 2.
run_changed() # OFFSET
{
	on 1 "rm -f /tmp/other; cp /bin/nodes /tmp/other; printf '\\267' | dd of=/tmp/other bs=1 seek=$1 conv=notrunc 2>/dev/null
		on node2 /tmp/other 2>&1; echo \$?" | tr '\n' ' '
}
refusal="^on: /tmp/other: the node cannot run it; [^:]* 126 \$"
entry=$(od -An -j24 -N8 -td8 "$B/node/root/bin/nodes")
contains "a program for another architecture" "$refusal" "$(run_changed 18)"
contains "a program with another C library" "$refusal" "$(run_changed $((entry - 0x400000 + 7)))"

# Node 1 has no slots for a while, so spread places each job on node 2.
on 1 'settrans -ag /servers/spread /hurd/spread 0' && within 10 prints 1 'spread -n' 2 || bail_out "node 1 has no slots"
equal "spread does not move a program that on has placed" node1 "$(on 1 'spread on node1 uname -n')"

exec_server=$(find_exec_server)
on 1 "$await; /tests/cluster/late-file /n/node2 /bin/true process >quick & await quick" &&
	on 1 "$await; /tests/cluster/late-file /n/node2 /bin/uname >late & await late" &&
	on 2 "kill -STOP $exec_server" || bail_out "node 2's exec server is stopped in the middle of a job"
passes "a job runs at home if the exec server of its node is silent, and its pipe ends" \
	on 1 15 'spread sh -c "/bin/uname -n && exit" | cat >>/tmp/places'
on 2 "kill -CONT $exec_server" && within 10 runs 0
equal "... and only there, also when that server goes on" node1 "$(on 1 'cat /tmp/places')"
passes "... and a job that has run and ended is not refused" within 5 prints 1 'xargs </tmp/quick' 'asked not refused'
equal "... and a job that the server had begun is refused, and never runs" 'asked refused' \
	"$(on 1 'killall late-file; xargs </tmp/late')"
passes "... and netmsg has not ended the task that the server uses as a parent" within 5 prints 2 /tests/cluster/empty-tasks 1

on 2 'settrans -afg /servers/exec /hurd/exec' || bail_out "node 2 has a new exec server"
passes "a node with a new exec server gets jobs again" within 10 prints 1 'spread sh -c "/bin/uname -n"' node2
on 1 'settrans -ag /servers/spread /hurd/spread' && within 10 prints 1 'spread -n' 4 || bail_out "node 1 has slots again"

on 1 "$await"'; (on node2 "echo >begun; until [ -e go ]; do sleep 0.1; done; exit 7"; echo $? >status) >/dev/null 2>&1 & await begun'
robust='/tests/cluster/robust /tmp/mutex'
owner=$(on 1 "$await; (on node2 $robust raise >owner &); await owner; ($robust try; $robust value) >/dev/null; cat owner")
cluster switch cut 1-2 >/dev/null
sleep 3 &
timer=$!
equal "a killed program keeps its robust mutex and its semaphore while it may still run" 'Resource busy 1' \
	"$(on 1 "kill -9 $owner && while kill -0 $owner 2>/dev/null; do sleep 0.1; done && $robust try && $robust value" | xargs)"
wait "$timer"
cluster switch heal >/dev/null
equal "... and no longer" 'Previous owner died 0' "$(on 1 "$robust 20; $robust value" | xargs)"
equal "a program outlives a cut of 3 s" 7 "$(on 1 60 "$await; echo >go; await status; cat status")"

# Each job has its effect only when the network is back.
on 1 'cat >/tmp/jobs <<\END
for i in 1 2 3 4; do sh -c "uname -n >>ran; until [ -e healed ]; do sleep 0.5; done; echo $i >>effects" & done
wait; echo >ended
END
cd /tmp; spread -n; spread -r sh jobs >/dev/null 2>&1 &' >/dev/null
passes "node 2 runs jobs" within 30 prints 1 'grep -m 1 node2 /tmp/ran' node2
cluster switch cut 1-2 >/dev/null
equal "node 1 runs programs while node 2 is silent" node1 "$(on 1 'uname -n')"
passes "a long cut ends the jobs there" within $((peer_timeout_s + 20)) runs 0
cluster switch heal >/dev/null
equal "... and each job has one effect" '1 2 3 4' "$(on 1 90 "$await; echo >healed; await ended; sort effects | xargs" | tail -n 1)"

contains "netmsg status tells of the node where it runs" '^programs of peers: [1-9]' "$(on 1 'on node2 netmsg status -d')"
cluster switch rate 20000 >/dev/null
on 1 'truncate -s 4M /tmp/output; on node2 /tests/cluster/sweep /tmp/output 4 1 leave && netmsg stop && netmsg -s /' >/dev/null
cluster switch clear >/dev/null
contains "a program's mapped output arrives before its exit status" '^wrong 0,' "$(on 1 '/tests/cluster/sweep /tmp/output 4 2')"

on 1 'settrans -ac /inner /hurd/tmpfs 7M && truncate -s 1M /inner/f' || bail_out "node 1 has a second disk"
pager=$(on 1 ps | awk '/tmpfs 7M/ { print $1 }')
on 1 "$await; (await mapped; kill -STOP $pager) | (on node2 /tests/cluster/mappings /inner/f >mapped; echo \$? >exited) 2>&1 &"
passes "an exit waits for a silent server only once, not for each mapping" within 100 prints 1 'cat /tmp/exited' 0
on 1 "kill -CONT $pager"

# Node 2's netmsg stops, and waits for a pager that is suspended.
on 2 '(/tests/cluster/sweep /n/node1/inner/f 1 1 stay &) | read _' || bail_out "node 2 has changed pages"
on 1 "kill -STOP $pager" && on 2 '(netmsg stop; echo $? >/tmp/stop) >/dev/null 2>&1 & sleep 2' || bail_out "node 2 stops"
contains "a node that stops refuses new programs" '^on: node2: the node is down' "$(on 1 60 'on node2 true 2>&1')"
on 2 '(netmsg -s /; echo $? >/tmp/start) >/dev/null 2>&1 &'
passes "... before it has stopped" on 2 'test ! -e /tmp/stop'
on 1 "kill -KILL $pager"
equal "netmsg stop tells that a pager has not confirmed its pages" 1 "$(on 2 "$await; await stop; cat stop")"
contains "a start during the stop makes a new netmsg" '^serving +/' "$(on 2 "$await; await start; netmsg status")"
on 2 'netmsg -s /; killall sweep' >/dev/null

# The program needs nothing of node 1. Its pipe on node 2 ends with it.
on 2 'mkfifo /tmp/alive; (cat /tmp/alive; echo ended) >/tmp/life 2>&1 &' && within 30 prints 1 'on node2 uname -n' node2 &&
	on 1 'on node2 /n/node2/bin/sh -c "exec >/n/node2/tmp/alive; echo runs; while :; do :; done" >/dev/null 2>&1 &' &&
	on 2 'await-text runs /tmp/life' || bail_out "node 2 runs a program of its own disk"
passes "a peer's program ends when netmsg is killed" \
	on 2 '! grep ended /tmp/life && kill -9 $(ps -p $(pidof -s page-guard) | awk "END { print \$2 }") &&
		await-text ended /tmp/life'
on 2 'netmsg -s /' >/dev/null

on 2 "sed -i 's/ user=root/ user=1000/; s/ run=[0-9]*/ run=1/' /etc/netmsg/authorized_peers; netmsg stop; netmsg -s /" >/dev/null ||
	bail_out "node 2 allows one program of a user"
within 30 prints 1 'on node2 uname -n' node2 && within 10 runs 0 || bail_out "node 2 runs programs again"
equal "a program is the listed user for the node's files" 1000 \
	"$(on 1 'on node2 touch /n/node2/tmp/mine' && on 2 'stat -c %u /tmp/mine')"
within 10 runs 0
contains "... and cannot make netmsg count its ports" 'only root' "$(on 1 'on node2 netmsg status -d 2>&1')"
within 10 runs 0
exec_server=$(find_exec_server)
on 2 "kill -STOP $exec_server" || bail_out "node 2's exec server is stopped"
contains "a request with many descriptors does not wait for the answer to another one" 'as many .* as it permits' \
	"$(on 1 "$await"'; for i in 1 2; do /tests/cluster/descriptors 900 on node2 true >>refused 2>&1 & done
		await refused; cat refused')"
on 2 "kill -CONT $exec_server" && on 1 wait
within 10 runs 0
on 1 "$await; on node2 'echo >first; exec sleep 100' >/dev/null 2>&1 & await first"
contains "run=1 refuses a second program" '^on: node2: as many .* as it permits' "$(on 1 'on node2 true 2>&1')"
on 1 "sed -i 's/ user=root/ user=1000/' /etc/netmsg/authorized_peers; netmsg stop; netmsg -s /" >/dev/null ||
	bail_out "node 2 is a user on node 1"
passes "nodes that are not root on each other share their slots" within 10 prints 1 'spread -n' 3

threads() { on 2 'ps -p $(pidof -s page-guard) | awk "END { print \$2 }" | xargs ps -p' | awk 'END { print $4 }'; } # of netmsg
before=$(threads)
on 1 '(on node2 /tests/posix-silent stay &) | read _ && netmsg stop && sleep 1' || bail_out "node 2 has a task that cannot end"
passes "a task that cannot end does not use up netmsg's threads" test "$(threads)" -lt $((before + 20))
finish
