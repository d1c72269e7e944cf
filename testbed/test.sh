# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs all tests and counts the results: programs on the host, programs on a node, and scenarios on
# clusters. A test that reports nothing has failed. Sourced by drove.

host_test_limit_s=300
background_test_limit_s=900
node_test_limit_s=120
scenario_limit_s=900

failed_log_lines=12

# DROVE_QUICK leaves out all slow tests. These scenarios and worlds find most of the same faults.
quick_scenarios='guide rights'
quick_worlds=500

# The usual tests must end within 20 minutes after the build. So many tests repeat their steps less
# often without DROVE_ALL, and these scenarios and programs need it. They flood a node, or use up its
# memory. Or they repeat other tests under faults or a tracer, or add to a scenario that always runs.
long_tests='overload swarm storm mmap-stress garbage cache-memory'
long_tests+=' dirty-pages unread greedy-peers posix-shortage-crowds posix-shortage-disks'
long_tests+=' posix-shortage-hidden posix-mass-close posix-many-waiters traced-tests demo-under-faults'
long_tests+=' rpctrace-attach rpctrace-output rpctrace-races rpctrace-servers remote-exec on-limits'
long_tests+=' rpctrace-remote rpctrace-netmsg relayed-mmap served-mount restart-same-key kill-in-copy'
long_tests+=' three link-cut bad-config posix-shortage-disk-maps piles'

# These tests of the host only compute, and their clocks are simulated. They run at a low priority,
# and so use the time in which the nodes wait.
background_tests='sim-rights sim-process sim-interpose pages_explore pages_worlds pages_canaries'
background_tests+=' rights_random link_endpoint link_bounds'
background_tests+=' cache place rights_budgets rights_memory rights_third_nodes link_path'

# Several lanes count at the same time, so the counts are kept in files.
results=$logs/test/results failures=$logs/test/failures taken=$logs/test/taken
lone_end_mark=$logs/test/lone-scenarios-ended node_end_mark=$logs/test/node-tests-ended

counted_at=0	# in this lane, in seconds

# Adds one program's results, and prints a line for it.
count_results() # NAME LOG PASSED FAILED SKIPPED COMPLAINT
{
	local name=$1 log=$2 good=$3 bad=$4 skip=$5 complaint=$6
	if [ -n "$complaint" ]; then
		bad=$((bad + 1))
	elif [ $((good + bad + skip)) = 0 ]; then
		complaint='reported nothing' bad=1
	fi
	echo "$good $bad $skip" >>"$results"
	if [ "$bad" = 0 ]; then
		say "ok    $name ($good passed, $skip skipped, $((SECONDS - counted_at)) s)"
	else
		say "FAIL  $name ($good passed, $bad failed${complaint:+; $complaint}) log: $log"
		echo "$log" >>"$failures"
	fi
	counted_at=$SECONDS
}

# Prints all failures again at the end, where a reader of a long output finds them.
show_failures()
{
	local log
	while read -r log; do
		say "--- $log"
		# Print TAP's failures with their details, or else the end of the log.
		grep -aE -A 6 $'^\r*(not ok|FAIL)' "$log" | head -n "$failed_log_lines" | cut -c 1-160 | grep . ||
			grep -av '^[[:space:]]*$' "$log" | tail -n "$failed_log_lines" | cut -c 1-160
	done <"$failures"
}

# Counts the lines that begin with PATTERN. A message of the kernel can leave a carriage return in
# front of a line.
count_lines() # PATTERN LOG
{
	grep -acE $'^\r*'"($1)" "$2" 2>/dev/null || :
}

ending() # STATUS LIMIT_S
{
	case $1 in
	0) ;;
	124|137) echo "took longer than $2 s" ;;
	*) echo "ended with status $1" ;;
	esac
}

counted() # prints how many passed, failed and were skipped
{
	awk '{ p += $1; f += $2; s += $3 } END { print p + 0, f + 0, s + 0 }' "$results"
}

# Counts the results of a TAP program. cmocka writes a skipped test as "not ok N # SKIP".
count_tap() # NAME LOG STATUS LIMIT_S
{
	local good bad skip plan complaint
	good=$(($(count_lines 'ok ' "$2") - $(count_lines 'ok .*# SKIP' "$2")))
	bad=$(($(count_lines 'not ok ' "$2") - $(count_lines 'not ok .*# SKIP' "$2")))
	skip=$(count_lines '(not )?ok .*# SKIP' "$2")
	complaint=$(ending "$3" "$4")
	# A status below 124 only repeats the failures that were counted.
	[ "$bad" = 0 ] || [ "$3" -ge 124 ] || complaint=''
	plan=$(sed -n 's/^1\.\.\([0-9][0-9]*\)$/\1/p' "$2" | awk '{ n += $1 } END { print n + 0 }')
	if [ -z "$complaint" ] && [ "$plan" -gt $((good + bad + skip)) ]; then
		complaint="only $((good + bad + skip)) of $plan reported"
	fi
	count_results "$1" "$2" "$good" "$bad" "$skip" "$complaint"
}

is_left_out() # NAME
{
	[ -z "${DROVE_ALL:-}" ] && [[ " $long_tests " = *" $1 "* ]]
}

host_test() # NAME LIMIT_S [WRAPPER...]
{
	local name=$1 limit=$2 log=$logs/test/host-$1.log status
	shift 2
	CMOCKA_MESSAGE_OUTPUT=TAP "$@" timeout -k 5 "$limit" "$B/host/tests/$name" >"$log" 2>&1 </dev/null 3>&- &
	step_pid=$!
	wait "$step_pid"
	status=$?
	step_pid=''
	count_tap "host: $name" "$log" "$status" "$limit"
}

# Runs the host's tests that no lane has begun yet.
host_tests() # NAMES TO LEAVE OUT
{
	local program name
	for program in "$B"/host/tests/*; do
		[ -f "$program" ] && [ -x "$program" ] || continue
		name=${program##*/}
		[[ " $1 " != *" $name "* ]] && mkdir "$taken/host-$name" 2>/dev/null || continue
		host_test "$name" "$host_test_limit_s"
	done
}

# Linux can share the processors among sessions first, and each node has a session of its own.
# So these tests need a session with a low priority, too.
background_tests()
{
	local name lower='{ echo 10 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 10 "$@"'
	for name in $background_tests; do
		host_test "$name" "$background_test_limit_s" setsid -w sh -c "$lower" sh
	done
}

# Runs a few of the worlds that the slow tests run by the thousand.
quick_worlds()
{
	local name log
	for name in sim sim-pages; do
		log=$logs/test/worlds-$name.log
		timeout "$host_test_limit_s" "$B/host/bin/$name" --worlds "$quick_worlds" >"$log" 2>&1
		count_results "worlds: $name" "$log" "$quick_worlds" 0 0 "$(ending $? "$host_test_limit_s")"
	done
}

on_test_node() # SECONDS COMMAND
{
	testbed/cluster --run "$own_run" run 1 "$1" "$2"
}

# The node gets none of the scenarios' programs. The kernel never frees a ramdisk, so they would take
# the memory that the tests of shortages expect to be free.
start_test_node()
{
	local archive=$B/node/tests-of-one-node.tar
	testbed/cluster --run "$own_run" down >/dev/null 2>&1
	tar --delete -f - ./tests/cluster <"$B/node/tests.tar" >"$archive" &&
		testbed/cluster --run "$own_run" up 1 --input "1:$archive" --watch $$
} >"$logs/test/node-boot.log" 2>&1

# Counts the results of a node's program, which prints PASS, FAIL and SKIP lines, or TAP.
count_node_program() # NAME LOG STATUS
{
	local good bad skip complaint
	good=$(count_lines 'PASS|ok [0-9]' "$2")
	bad=$(count_lines 'FAIL|not ok [0-9]' "$2")
	skip=$(count_lines SKIP "$2")
	complaint=$(ending "$3" "$node_test_limit_s")
	[ "$3" != 125 ] || complaint='the node died'
	[ "$3" != 137 ] || complaint='was killed'
	[ "$bad" = 0 ] || [ "$3" -ge 124 ] || complaint=''
	[ -n "$complaint" ] || complaint=$(bogus_ports "$2" | head -n 1)
	count_results "node: $1" "$2" "$good" "$bad" "$skip" "$complaint"
}

node_tests()
{
	local programs name log status
	own_run=$B/run-test
	if ! start_test_node; then
		count_results "node: boot" "$logs/test/node-boot.log" 0 0 0 "$(last_line "$logs/test/node-boot.log")"
		return
	fi
	count_results "node: boot" "$logs/test/node-boot.log" 1 0 0 ''
	programs=$(on_test_node 30 'cd /tests && for t in *; do [ -f "$t" ] && [ -x "$t" ] && echo "$t"; done; :' \
		2>"$logs/test/node-list.log") || programs=''
	[ -n "$programs" ] || count_results "node: list of /tests" "$logs/test/node-list.log" 0 0 0 'no programs found'
	# The tests of shortages use up the kernel's memory, and the kernel keeps a part of it.
	# So they come last. Their bounds then also notice memory that the servers have kept from the
	# other programs.
	# posix-waiting comes near the point at which init ends it, and cached files bring that point
	# closer. So it gets a new node.
	programs="$(grep -v -e ^posix-shortage -e '^posix-waiting$' <<<"$programs") $(grep ^posix-shortage <<<"$programs")
		$(grep -x posix-waiting <<<"$programs")"
	for name in $programs; do
		! is_left_out "$name" || continue
		[ "$name" != posix-waiting ] || start_test_node || {
			count_results "node: boot for $name" "$logs/test/node-boot.log" 0 0 0 "does not boot"
			return
		}
		log=$logs/test/node-$name.log
		on_test_node "$node_test_limit_s" "/tests/$name" >"$log" 2>&1
		status=$?
		count_node_program "$name" "$log" "$status"
		# A failure may have harmed a server. The next program gets a new node.
		[ "$status" = 0 ] || start_test_node || {
			count_results "node: boot after $name" "$logs/test/node-boot.log" 0 0 0 "does not boot"
			return
		}
	done
	testbed/cluster --run "$own_run" down >/dev/null
	own_run=''
}

# These scenarios do much work within time limits. No other scenario runs beside them.
lone_scenarios='traced-tests dirty-pages rights libpager relayed-mmap overload spread on on-limits'
lone_scenarios+=' unread'
# These mostly wait for timeouts. A third lane runs them, although there may be only two processors.
waiting_scenarios='names demo-under-faults restart-same-key link-cut kill-in-copy bad-config late lost-data'

# Long scenarios come first. Otherwise the lanes would wait for one of them at the end.
scenarios()
{
	basename -s .sh tests/cluster/{rpctrace*,cache,access,liar,remote-exec,*}.sh |
		grep -vxE "${waiting_scenarios// /|}"
	echo "$waiting_scenarios"
}

# Runs the scenarios that no lane has begun yet, in this lane's own run folder.
cluster_tests() # RUN SCENARIOS
{
	local name log status
	own_run=$1
	for name in $2; do
		! is_left_out "$name" && mkdir "$taken/$name" 2>/dev/null || continue
		log=$logs/test/cluster-$name.log
		DROVE_RUN=$own_run timeout -k 5 "$scenario_limit_s" bash "tests/cluster/$name.sh" >"$log" 2>&1 </dev/null 3>&- &
		step_pid=$!
		wait "$step_pid"
		status=$?
		step_pid=''
		count_tap "cluster: $name" "$log" "$status" "$scenario_limit_s"
		testbed/cluster --run "$own_run" down >/dev/null 2>&1
	done
	own_run=''
}

# Waits until another lane has made the file MARK, or has ended.
await_mark() # MARK PID
{
	while [ ! -e "$1" ] && kill -0 "$2" 2>/dev/null; do sleep 1; done
	counted_at=$SECONDS
}

# This lane boots nodes only after the node's tests and the lone scenarios, because their time limits
# need a whole processor each.
third_lane() # PID OF THE SECOND LANE
{
	background_tests
	await_mark "$node_end_mark" $$
	await_mark "$lone_end_mark" "$1"
	cluster_tests "$B/run-test-3" "$waiting_scenarios"
}

side_lanes()
{
	local second=$BASHPID third
	third_lane "$second" &
	third=$!
	cluster_tests "$B/run-test-2" "$lone_scenarios"
	: >"$lone_end_mark"
	cluster_tests "$B/run-test-2" "$(scenarios)"
	wait "$third"
}

all_lanes()
{
	side_lanes &
	side_pid=$!
	[ "$(nproc)" -gt 1 ] || await_mark "$lone_end_mark" "$side_pid"
	host_tests "$background_tests"
	node_tests
	: >"$node_end_mark"
	await_mark "$lone_end_mark" "$side_pid"
	cluster_tests "$B/run-test" "$(scenarios)"
}

quick_lanes()
{
	local slow
	slow=$(make -s slow-host-tests)
	{ cluster_tests "$B/run-test-2" "$quick_scenarios"; quick_worlds; host_tests "$slow"; } &
	side_pid=$!
	node_tests
	host_tests "$slow"
}

# Each scenario or program that is left out counts as one skipped test.
skip_long_tests()
{
	say "skipped without --all: $long_tests"
	echo "0 0 $(wc -w <<<"$long_tests")" >>"$results"
}

test_everything()
{
	local passed failed skipped
	export DROVE_OTHER_CLUSTERS=1
	rm -rf "$logs/test" && mkdir -p "$taken"
	: >"$results" >"$failures"
	counted_at=$SECONDS
	if [ -n "${DROVE_QUICK:-}" ]; then quick_lanes; else all_lanes; fi
	wait "$side_pid" || count_results 'the side lanes' "$results" 0 0 0 "ended with status $?"
	side_pid=''
	show_failures
	[ -n "${DROVE_ALL:-}${DROVE_QUICK:-}" ] || skip_long_tests
	read -r passed failed skipped < <(counted)
	say "$passed passed, $failed failed, $skipped skipped"
	[ "$failed" = 0 ] && [ "$passed" -gt 0 ]
}
