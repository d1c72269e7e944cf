#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests rpctrace against events at the same moment, such as the death of the process that it
# attaches to or detaches from. Also tests a right that arrives very often.
# DROVE_RPCTRACE_KILLS, DROVE_RPCTRACE_FORKS and DROVE_RPCTRACE_PAIRS_OF_TRACERS set larger numbers.
. "$(dirname "$0")/../../testbed/scenario.sh"
kills=${DROVE_RPCTRACE_KILLS:-8} forks=${DROVE_RPCTRACE_FORKS:-400} pairs=${DROVE_RPCTRACE_PAIRS_OF_TRACERS:-6}
boot 1
t=/tests/cluster
no_process() { [ "$(on 1 "ps >/tmp/ps; grep -c '[${1:0:1}]${1:1} ' /tmp/ps" 2>&1)" = 0 ]; }

on 1 'cat >/tmp/killed <<\EOF
i=0
while [ $i -lt $1 ]; do
	: >/tmp/many; $3 600 0 >/tmp/many & m=$!
	await-text ready /tmp/many
	rpctrace -o /tmp/o -p $m 2>/tmp/errors & r=$!
	if [ $2 = attach ]; then until ps | grep -q "[r]pctrace -o"; do usleep 5000; done; else await-text attached /tmp/o; sleep 0.5; kill $r; fi
	usleep $((i * 800000 / $1)); kill -9 $m; wait $r; rm -f /tmp/o
	i=$((i + 1))
done
echo killed $i times
EOF' || bail_out "node 1 has a script"
for when in attach detach; do
	contains "killed during ${when}ing, at a later moment each time" "^killed $kills times\$" "$(on 1 200 "sh /tmp/killed $kills $when $t/rpctrace-many" 2>&1)"
	passes "no tracer is left" within 10 no_process 'rpctrace -o'
	passes "and tasks that send to the process learn that it is dead" within 10 no_process rpctrace-many
done

# Ports die while the task's rights to them are exchanged, a little later each time. Without nice, the
# tracer can be done before the ports' owner gets to run.
for stop in 1 2; do
	out=$(on 1 200 "for i in 0 2 4; do
		rm -f /tmp/o /tmp/out; $t/rpctrace-dying 2000 \$((i * 50)) $stop >/tmp/out & d=\$!; await-text ready /tmp/out
		nice rpctrace -o /tmp/o -p \$d & r=\$!; await-text attached /tmp/o
		[ $stop = 1 ] || { sleep 0.5; kill \$r; }
		wait \$d \$r; grep -v ready /tmp/out; done" 2>&1)
	equal "rights that die during $([ $stop = 1 ] && echo attaching || echo detaching) are dead names" \
		'3 times dying: 2000 right, 0 wrong, 0 words missing' "$(sort <<<"$out" | uniq -c | sed -E 's/^ *([0-9]+) /\1 times /')"
done

# A task that is created while its parent is detached must work like any other.
on 1 'cat >/tmp/during <<\EOF
n=0
while kill -0 $1; do
	rpctrace -o /tmp/o -p $1 & r=$!
	until grep -q attached /tmp/o || ! kill -0 $r; do usleep 10000; done
	usleep $((n * 7919 % 60000)); kill $r; wait $r; rm /tmp/o
	n=$((n + 1))
done 2>/dev/null
EOF' || bail_out "node 1 has a script"
equal "attached to again and again while it has children" "forks: $forks rounds, 0 wrong" \
	"$(on 1 250 "$t/rpctrace-forks $forks >/tmp/forks & f=\$!; sh /tmp/during \$f; wait \$f; cat /tmp/forks" 2>&1)"

out=$(on 1 ": >/tmp/o; $t/rpctrace-unseen /tmp/traced sh -c 'for i in \$(seq 50); do grep -q ^task /tmp/o && break; sleep 0.1; done; exit 7' | {
	read p; rpctrace -e proc_mark_exit -o /tmp/o -p \$p &
	for i in \$(seq 200); do grep -q attached /tmp/o && break; sleep 0.05; done; : >/tmp/traced; wait; cat /tmp/o; }" 2>&1)
contains "the trace goes on after an exec whose request rpctrace has not seen, beside a traced child" 'proc_mark_exit .status: 1792,' "$out"

# Two tracers attach at the same moment. One gets the process, and the other reports an error.
on 1 'cat >/tmp/two <<\EOF
i=0 one=0
while [ $i -lt $2 ]; do
	rpctrace -o /tmp/o1 -p $1 2>/tmp/e1 & a=$!
	rpctrace -o /tmp/o2 -p $1 2>/tmp/e2 & b=$!
	await-text rpctrace: /tmp/e1 /tmp/e2; await-text attached /tmp/o1 /tmp/o2
	kill $a $b; wait $a; a=$?; wait $b; b=$?
	[ $((a + b)) = 125 ] && [ "$(cat /tmp/o1 /tmp/o2 | grep -c attached)" = 1 ] && one=$((one + 1)) || echo $a $b
	rm /tmp/o1 /tmp/o2 /tmp/e1 /tmp/e2
	i=$((i + 1))
done
echo $one of $i
EOF' || bail_out "node 1 has a script"
out=$(on 1 150 "$t/rpctrace-work until 2 >/tmp/work 2>&1 & w=\$!; sleep 1; sh /tmp/two \$w $pairs; kill \$w; wait \$w; cat /tmp/work" 2>&1)
contains "one of two that attach at once, $pairs times" "^$pairs of $pairs\$" "$out"
contains "and the process keeps its rights" '^work: [1-9][0-9]* rounds, 0 wrong, names ([0-9]+) -> \1$' "$out"

# The kernel counts at most 65534 references of one name.
out=$(on 1 100 ": >/tmp/many; rpctrace -o /tmp/o $t/rpctrace-many 20 3000 >/tmp/many & await-text ready /tmp/many
	for p in \$(ps | sed -n 's/^ *\([0-9]*\) .*[r]pctrace -o .*/\1/p'); do portinfo \$p | sed -n 's/.*send \([0-9]*\).*/\1/p'; done | sort -n | tail -n 1
	kill -9 \$(ps | grep -v 'rpctrace -o' | sed -n 's/^ *\([0-9]*\) .*rpctrace-many 20 3000\$/\1/p')" 2>&1)
contains "a right that comes 3000 times is not kept 3000 times" '^[0-9]{1,3}$' "$out"
finish
