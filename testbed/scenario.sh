# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Shared by the scenarios in tests/cluster: a cluster for each scenario, commands on its nodes, and
# results in TAP. A scenario is a script that sources this file.

set -u
top=$(cd "$(dirname "${BASH_SOURCE[0]}")/.." && pwd -P) || exit 1
script=$(realpath "$0")
cd "$top" || exit 1
. testbed/common.sh

run=${DROVE_RUN:-$B/run-test}
# peer_timeout_s: after this silence a peer's rights are dead (netmsg -t). slack_s: what the
# console, the shell and a slow machine may add.
peer_timeout_s=10
slack_s=2
# A mount reports a silent node at any moment. On the console that would join a command's output.
mount_log=/tmp/.mounts

results=0 failures=0
scratch=$(mktemp -d) || exit 1
trap 'status=$?; trap - EXIT; cluster down >/dev/null 2>&1; rm -rf "$scratch"; exit $status' EXIT
trap 'exit 143' TERM INT HUP

cluster() { testbed/cluster --run "$run" "$@"; }

result() # ok|not TEXT [FILE WITH DETAILS]
{
	results=$((results + 1))
	if [ "$1" = ok ]; then
		echo "ok $results - $2"
	else
		failures=$((failures + 1))
		echo "not ok $results - $2"
		[ -z "${3:-}" ] || head -n 20 "$3" | sed 's/^/# /'
	fi
}

# Runs a command and reports whether it succeeded.
passes() # TEXT COMMAND...
{
	local text=$1
	shift
	if "$@" >"$scratch/out" 2>&1; then result ok "$text"; else
		echo "status $?" >>"$scratch/out"
		result not "$text" "$scratch/out"
	fi
}

equal() # TEXT WANTED GOT
{
	printf 'wanted: %s\ngot:    %s\n' "$2" "$3" >"$scratch/out"
	if [ "$2" = "$3" ]; then result ok "$1"; else result not "$1" "$scratch/out"; fi
}

contains() # TEXT PATTERN GOT
{
	printf 'wanted: %s\ngot:    %s\n' "$2" "$3" >"$scratch/out"
	if grep -qE -- "$2" <<<"$3"; then result ok "$1"; else result not "$1" "$scratch/out"; fi
}

# Reports whether a duration kept its limit.
at_most() # TEXT LIMIT_S GOT_MS
{
	echo "limit $2 s, took $3 ms" >"$scratch/out"
	if [ "$3" -le $(($2 * 1000)) ]; then result ok "$1 ($3 ms)"; else result not "$1" "$scratch/out"; fi
}

# Prints the state of all nodes for the log. The cluster ends after that, so nobody could ask later.
describe_nodes()
{
	local k
	for k in $(seq "$(cat "$run/nodes" 2>/dev/null || echo 0)"); do
		grep -a '^Kernel .*trap' "$run/node$k/console.log" 2>/dev/null | tr -d '\r'
		echo "node $k, end of its console:"
		tail -n 6 "$run/node$k/console.log" 2>/dev/null | tr -d '\r'
		echo "node $k, netmsg status:"
		on "$k" 10 "[ ! -e $mount_log ] || tail -n 3 $mount_log; netmsg status -d" 2>&1
	done
	cluster switch stats 2>&1
}

bail_out() # WHY
{
	echo "not ok $((results + 1)) - $1"
	[ -z "${2:-}" ] || sed 's/^/# /' "$2"
	describe_nodes | sed 's/^/# /'
	[ ! -e "$scratch/slow" ] || cat "$scratch/slow"
	exit 1
}

# Checks the consoles of the cluster that this scenario has booted last, if any.
check_consoles()
{
	[ ! -e "$scratch/boot" ] ||
		equal "no kernel has reported a bogus port" '' "$(bogus_ports "$run"/node*/console.log*)"
}

finish()
{
	[ "$results" = 0 ] || check_consoles
	[ ! -e "$scratch/slow" ] || cat "$scratch/slow"
	echo "1..$results"
	[ "$failures" = 0 ] && [ "$results" -gt 0 ]
	exit
}

# Prints how often a scenario repeats a step, or how large its data are. `./drove test --all` and
# the soak take the second number.
amount() # USUAL ALL
{
	if [ -n "${DROVE_ALL:-}" ]; then echo "$2"; else echo "$1"; fi
}

now_ms() { echo $((${EPOCHREALTIME/./} / 1000)); }

# Runs a command on a node, for at most 30 s unless told otherwise. If the command needs more
# than half of its limit, the log names it: it would fail on a slower host.
on() # K [SECONDS] COMMAND
{
	local k=$1 limit=30 begun=$SECONDS status
	shift
	[ $# = 1 ] || { limit=$1; shift; }
	timeout -k 5 $((limit + 20)) testbed/cluster --run "$run" run "$k" "$limit" "$1"
	status=$?
	[ $((2 * (SECONDS - begun))) -le "$limit" ] ||
		echo "# slow: $((SECONDS - begun)) of $limit s: ${1%%$'\n'*}" >>"$scratch/slow"
	return "$status"
}

# Reports whether a command failed with exactly one line of output that matches PATTERN.
fails_with() # TEXT K PATTERN COMMAND
{
	local out status
	out=$(on "$2" 40 "($4) 2>&1")
	status=$?
	printf 'status: %s\nwanted: %s\ngot:    %s\n' "$status" "$3" "$out" >"$scratch/out"
	if [ "$status" != 0 ] && [ "$status" -lt 124 ] && grep -qE -- "$3" <<<"$out" &&
		[ "$(wc -l <<<"$out")" = 1 ]; then
		result ok "$1"
	else
		result not "$1" "$scratch/out"
	fi
}

boot() # N [OPTION...]
{
	local k inputs=()
	pack_tests "$scratch/tests.tar" "$script" || bail_out "the test programs are built: make node"
	for k in $(seq "$1"); do
		inputs+=(--input "$k:$scratch/tests.tar")
	done
	check_consoles
	cluster down >/dev/null 2>&1
	cluster up "$@" "${inputs[@]}" --mount-log "$mount_log" --watch $$ >"$scratch/boot" 2>&1 ||
		bail_out "the cluster boots" "$scratch/boot"
}

# Boots N nodes. Node 1 has 16 MiB of random data as /srv/big, the same at each boot.
boot_with_data() # N
{
	mkdir "$scratch/srv" && "$B/host/mkdata" $((16 << 20)) 64 >"$scratch/srv/big" &&
		tar -C "$scratch" --format=ustar --owner=0 --group=0 --numeric-owner -cf "$scratch/srv.tar" srv ||
		bail_out "this machine makes the data: make demo-data"
	boot "$1" --input "1:$scratch/srv.tar"
}

big_sum() { sha256sum <"$scratch/srv/big" | cut -c 1-64; }

serve() # K [OPTION...]
{
	local k=$1
	shift
	on "$k" "netmsg -s / $*" >"$scratch/serve" 2>&1 || bail_out "node $k serves" "$scratch/serve"
}

mount_on() # K [OPTION ]HOST
{
	on "$1" "mkdir -p /mnt && settrans -ac /mnt netmsg $2" >"$scratch/mount" 2>&1 &&
		[ "$(on "$1" 'cat /mnt/etc/hostname' 2>>"$scratch/mount")" = "${2##* }" ] ||
		bail_out "node $1 mounts $2" "$scratch/mount"
}
