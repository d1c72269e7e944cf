# shellcheck shell=bash disable=SC2034
# SPDX-License-Identifier: GPL-2.0-or-later
# Functions that all scripts of the testbed share. A script sets $top, changes to it, and sources
# this file. All paths are relative to $top, because names of unix sockets must be short.

B=build
nodes_max=16
process_end_s=5         # how long a process may take to end
pause_min_us=50000      # between two tries of `within`
pause_max_us=1000000

say() { printf '%s\n' "$*"; }
die() { printf '%s: %s\n' "${0##*/}" "$*" >&2; exit 1; }

# All that is built, run or logged lies in this folder.
need_folder()
{
	mkdir -p "$B" 2>/dev/null && [ -w "$B" ] ||
		die "you may not write to $top/$B; if another user has built there, remove it first"
}

# Prints the pid in a guard's pid file, if that process lives and belongs to this checkout.
pid_of() # PIDFILE
{
	local pid state
	pid=$(cat "$1" 2>/dev/null) && [ -n "$pid" ] || return 1
	state=$(sed -n 's/^State:[[:space:]]*\(.\).*/\1/p' "/proc/$pid/status" 2>/dev/null) || return 1
	[ -n "$state" ] && [ "$state" != Z ] || return 1
	[ "$(readlink "/proc/$pid/cwd" 2>/dev/null)" = "$top" ] || return 1
	printf '%s\n' "$pid"
}

# Repeats a command until it succeeds. Fails after SECONDS. It pauses twice as long as a try takes,
# because the tries take the processor from the work that they wait for.
within() # SECONDS COMMAND...
{
	local began=${EPOCHREALTIME/./} end now pause
	end=$((began + $1 * 1000000))
	shift
	until "$@"; do
		now=${EPOCHREALTIME/./}
		[ "$now" -lt "$end" ] || return 1
		pause=$((2 * (now - began)))
		pause=$((pause < pause_min_us ? pause_min_us : pause > pause_max_us ? pause_max_us : pause))
		sleep "$((pause < end - now ? pause : end - now))e-6"
		began=${EPOCHREALTIME/./}
	done
}

# Prints the kernel's lines about tasks that have used a name without a right. Such a task has
# probably released a right twice. That can destroy another right, which has got the name meanwhile.
# The conformance test is left out, because it uses wrong names on purpose.
bogus_ports() # LOG...
{
	grep -ahos 'task .* a bogus port [0-9]*' "$@" | grep -vF '(/tests/conformance)'
}

children_of() # PID
{
	local file
	for file in $(grep -ls "^PPid:[[:space:]]$1\$" /proc/[0-9]*/status 2>/dev/null); do
		sed -n 's/^Pid:[[:space:]]*//p' "$file" 2>/dev/null
	done
}

# Packs the test programs whose names occur in SCRIPT. All of them would double the time of each boot,
# and take much of a node's memory. await-text goes to /bin, because scenarios use it like a command
# of the shell.
pack_tests() # TAR SCRIPT
{
	local unused
	unused=$(tar -tf "$B/node/tests.tar" | grep -vE '(/|\.scn)$' |
		grep -vE "/($(grep -oE '[[:alnum:]-]+' "$2" | sort -u | paste -sd '|'))\$")
	tar --delete -f - -T <(echo "$unused") <"$B/node/tests.tar" >"$1" &&
		tar --append -f "$1" --format=ustar --owner=0 --group=0 --numeric-owner \
			-C "$B/node/root/tests/cluster" --transform 's,^,./bin/,' await-text
}
