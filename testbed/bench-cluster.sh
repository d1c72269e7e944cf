# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Measures programs that run on other nodes of a cluster. Sourced by drove after bench.sh.

bench_programs=100 # one after the other
bench_jobs=8       # at the same time
bench_job='i=0; while [ $i -lt 30000 ]; do i=$((i + 1)); done'

boot_cluster() # N [OPTION...]
{
	testbed/cluster --run "$bench_folder" up "$@" --join --tests --watch $$
}

# Prints the datagrams that node 1 has sent and received.
datagrams() { on_bench 1 30 'netmsg status -d' | awk '/^link:/ { print $3 + $5 }'; }

measure_exec()
{
	local _ before after
	on_bench 1 60 "/tests/cluster/exec-time $bench_programs node2" || return
	for _ in $(seq "$bench_rounds"); do
		on_bench 1 60 "/tests/cluster/exec-time $bench_programs" | sed -n 's/exec_us //p' >>"$logs/bench/exec-here"
		before=$(datagrams)
		on_bench 1 60 "/tests/cluster/exec-time $bench_programs node2" | sed -n 's/exec_us //p' >>"$logs/bench/exec-there"
		after=$(datagrams)
		echo "$(ratio $((after - before)) "$bench_programs")" >>"$logs/bench/exec-msgs"
	done
	[ -s "$logs/bench/exec-here" ] && [ -s "$logs/bench/exec-there" ]
}

# Prints how many milliseconds a command takes on node K, 1 by default.
time_of() # COMMAND [K]
{
	on_bench "${2:-1}" "$bench_limit_s" "time -f %e sh -c '$1' 2>&1 >/dev/null" | awk 'END { print $1 * 1000 }'
}

# Each round also gives each node half of the jobs by hand.  That shows what the host's two
# processors allow at that moment.
measure_spread()
{
	local _ k half="sh /tmp/jobs $((bench_jobs / 2))"
	for k in 1 2; do
		on_bench "$k" 30 "cat >/tmp/job <<'EOF'
$bench_job
EOF
cat >/tmp/jobs <<'EOF'
for k in \$(seq \$1); do sh /tmp/job & done; wait
EOF" || return
	done
	on_bench 1 30 "spread -n && spread sh /tmp/jobs $bench_jobs" || return # node 2 gets to know the shell
	for _ in $(seq "$bench_rounds"); do
		time_of "sh /tmp/jobs $bench_jobs" >>"$logs/bench/jobs-alone"
		time_of "spread sh /tmp/jobs $bench_jobs" >>"$logs/bench/jobs-spread"
		{ time_of "$half" 2 & time_of "$half"; wait $!; } | sort -g | tail -n 1 >>"$logs/bench/jobs-apart"
	done
}

# On a cluster of one node, `spread' can only cost time.
measure_spread_alone()
{
	local _
	for _ in $(seq "$bench_rounds"); do
		time_of 'cd /srv/lua && rm -f *.o lua ../nodes && make -s -j2' >>"$logs/bench/build-plain"
		time_of 'cd /srv/lua && rm -f *.o lua ../nodes && spread make -s -j2' >>"$logs/bench/build-spread"
	done
}

figures_of_programs()
{
	value() { median <"$logs/bench/$1"; }
	figure exec_here_us "$(value exec-here)" us "run, exit and wait for a program on the same node"
	figure exec_there_us "$(value exec-there)" us "the same on another node"
	figure exec_ratio "$(ratio_by_rounds exec-there exec-here)" x "that over the same at home (at most 2.0)"
	figure exec_msgs "$(value exec-msgs)" messages "between the nodes for that, in datagrams (at most 8)"
	figure spread_speedup "$(ratio_by_rounds jobs-alone jobs-spread)" x \
		"$bench_jobs processor-bound jobs on one node over two (at least 1.8)"
	figure spread_ceiling "$(ratio_by_rounds jobs-alone jobs-apart)" x \
		"the same if each node is given half of the jobs by hand"
	figure spread_overhead "$(ratio_by_rounds build-spread build-plain)" x \
		"a build under spread over the same without, on a cluster of one (at most 1.05)"
}
