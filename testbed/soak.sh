# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Runs everything random with new seeds until the time is over: worlds of the simulators, fuzzers,
# and scenarios on clusters. Each finding becomes a script in build/soak that replays it. Sourced by
# drove and by its test.

soak_found=$B/soak
worlds_limit_s=900	# for one batch of worlds, and the search for the shortest run
soak_fuzz_s=60

# The simulators, each with the number of worlds in a batch.
soak_simulators='sim:20000 sim-pages:200000 sim-interpose:10000 sim-cache:10000 sim-place:2000'

# The scenarios repeat their random parts more often than the tests have time for.
soak_counts='DROVE_ALL=1 DROVE_RPCTRACE_TIMES=20 DROVE_RPCTRACE_ROOT_TIMES=10 DROVE_RPCTRACE_CALLS=100000 DROVE_STORM_S=60'

new_seed() { od -An -N6 -tu8 /dev/urandom | tr -d ' '; }

soak_note() # TEXT
{
	local s=$((SECONDS - soak_start))
	printf '%d:%02d:%02d  %s\n' $((s / 3600)) $((s / 60 % 60)) $((s % 60)) "$1"
}

# Keeps COMMAND, which replays the finding from the top of the checkout, and the log.
keep_finding() # KIND LOG COMMAND
{
	local name
	name=$soak_found/$1-$(date -u +%Y%m%d-%H%M%S)-$$
	cp "$2" "$name.log"
	printf '#!/bin/bash\n# Found by ./drove soak; what it printed is in %s.\ncd %q && %s\n' \
		"${name##*/}.log" "$PWD" "$3" >"$name"
	chmod +x "$name"
	echo "$name" >>"$soak_found/list"
	soak_note "FOUND by $1: run $name"
}

run_limited() # LIMIT_S LOG COMMAND...
{
	local limit=$1 log=$2 status
	shift 2
	timeout -k 5 "$limit" "$@" >"$log" 2>&1 </dev/null &
	step_pid=$!
	wait "$step_pid"
	status=$?
	step_pid=''
	return "$status"
}

soak_worlds() # KIND PROGRAM WORLDS
{
	local seed log=$logs/soak-$1.log replay
	seed=$(new_seed)
	if run_limited "$worlds_limit_s" "$log" "$2" --seed "$seed" --worlds "$3"; then
		soak_note "$1: $3 worlds from seed $seed held"
		return
	fi
	# Replay the shortest run that breaks, or else the whole batch.
	replay=$(sed -n "s/^replay: \.\/drove $1 //p" "$log" | tail -n 1)
	keep_finding "$1" "$log" "$2 ${replay:---seed $seed --worlds $3}"
}

soak_fuzz() # TARGET
{
	local log=$logs/soak-fuzz.log input
	touch "$soak_found/.begun"
	if run_limited $((soak_fuzz_s + 300)) "$log" "$B/host/bin/fuzz" "$1" --seconds "$soak_fuzz_s"; then
		soak_note "fuzz $(tail -n 1 "$log")"
		return
	fi
	input=$(find "$B/fuzz/$1" -maxdepth 1 -type f -name '*-*' -newer "$soak_found/.begun" | head -n 1)
	[ -z "$input" ] || cp "$input" "$soak_found/"
	[ -z "$input" ] || input=$soak_found/${input##*/}
	keep_finding "fuzz-$1" "$B/fuzz/$1/log" "$B/host/fuzz/$1 ${input:--max_total_time=$soak_fuzz_s}"
}

soak_scenario() # SCRIPT
{
	local name log seed
	name=$(basename "$1" .sh) log=$logs/soak-cluster.log seed=$(new_seed)
	# shellcheck disable=SC2086 # the counts are meant to be split
	if DROVE_SWITCH_SEED=$seed DROVE_RUN=$B/run-soak run_limited 900 "$log" env $soak_counts bash "$1" &&
			! grep -q '^not ok' "$log"; then
		soak_note "cluster $name: $(grep -c '^ok' "$log") passed"
	else
		keep_finding "cluster-$name" "$log" "DROVE_SWITCH_SEED=$seed $soak_counts bash $1"
	fi
	testbed/cluster --run "$B/run-soak" down >/dev/null 2>&1
}

soak_time_is_left() { [ "$SECONDS" -lt "$soak_end" ]; }

soak_host_lane()
{
	local target each
	while soak_time_is_left; do
		for target in $("$B/host/bin/fuzz" --list | shuf); do
			for each in $soak_simulators; do
				soak_time_is_left && soak_worlds "${each%:*}" "$B/host/bin/${each%:*}" "${each#*:}"
			done
			soak_time_is_left && soak_fuzz "$target"
		done
	done
}

soak_cluster_lane()
{
	local script
	while soak_time_is_left; do
		for script in $(shuf -e tests/cluster/*.sh); do
			soak_time_is_left && soak_scenario "$script"
		done
	done
}

soak_begin() # SECONDS
{
	soak_start=$SECONDS soak_end=$((SECONDS + $1))
	mkdir -p "$soak_found" "$logs"
	: >"$soak_found/list"
}

# Prints the findings. Fails if there are any.
soak_summary()
{
	local count
	count=$(wc -l <"$soak_found/list")
	soak_note "found: $count"
	sed 's/^/  /' "$soak_found/list"
	[ "$count" = 0 ]
}

soak_run() # HOURS
{
	soak_begin "$(awk -v h="$1" 'BEGIN { print int(h * 3600) }')"
	trap 'soak_summary; exit 130' INT
	soak_host_lane &
	side_pid=$!
	soak_cluster_lane
	wait "$side_pid"
	side_pid=''
	soak_summary
}
