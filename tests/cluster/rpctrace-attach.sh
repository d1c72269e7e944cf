#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# rpctrace attaches to a busy process and detaches, 8 times, and 6 times to the root file server.
# Then it traces the file server while that serves another machine, which also runs a program from
# there. In the end it traces many calls.
# DROVE_RPCTRACE_TIMES, DROVE_RPCTRACE_ROOT_TIMES and DROVE_RPCTRACE_CALLS set larger numbers.
. "$(dirname "$0")/../../testbed/scenario.sh"
t=/tests/cluster
times=${DROVE_RPCTRACE_TIMES:-8} root_times=${DROVE_RPCTRACE_ROOT_TIMES:-6} calls=${DROVE_RPCTRACE_CALLS:-50000}
boot 2
serve 1
mount_on 2 node1

on 1 "cat >/tmp/attach <<\\EOF
$(cat tests/cluster/data/attach)
EOF" || bail_out "node 1 has a script"
start_work=": >/tmp/work; $t/rpctrace-work until 3 >/tmp/work 2>&1 & w=\$!; await-text begun /tmp/work"
out=$(on 1 500 "$start_work; sh /tmp/attach \$w $times 0.02 0; kill \$w; wait \$w; cat /tmp/work" 2>&1)
contains "attached and detached $times times" "^attached $times times\$" "$out"
contains "every call of three threads was right" '^work: [1-9][0-9]* rounds, 0 wrong' "$out"
contains "and every port name is accounted for" '^work: .* names ([0-9]+) -> \1$' "$out"

# All programs here use the root file server.
server=$(on 1 "ps | sed -n 's/^ *\([0-9]*\) .*.hurd.tmpfs.\$/\1/p'")
out=$(on 1 250 "$start_work; sh /tmp/attach $server $root_times 0.02 0; kill \$w; wait \$w; cat /tmp/work" 2>&1)
contains "attached to the root file server and detached $root_times times" "^attached $root_times times\$" "$out"
contains "every call of three threads to it was right" '^work: [1-9][0-9]* rounds, 0 wrong, names ([0-9]+) -> \1$' "$out"

# Now the same server also serves node 2.
on 1 "rpctrace -o /tmp/trace -p $server >/tmp/rpctrace.log 2>&1 & echo \$! >/tmp/rpctrace.pid
	await-text attached /tmp/trace" || bail_out "attached to the file server"
equal "traced, it serves the other machine" node1 "$(on 2 'cat /mnt/etc/hostname')"
equal "and a program that is executed there by mapping" "$(on 1 'sha256sum /bin/lua | cut -c 1-64')" \
	"$(on 2 60 '/mnt/bin/busybox sha256sum /mnt/bin/lua | cut -c 1-64')"
equal "and one that is executed here" 42 "$(on 1 'cp /bin/lua /tmp/lua && /tmp/lua -e "print(6 * 7)"')"
out=$(on 1 40 'kill $(cat /tmp/rpctrace.pid); while ps | grep -q "[r]pctrace -o"; do sleep 0.1; done
	grep -c "dir_lookup" /tmp/trace; grep -c memory_object_data_ /tmp/trace; tail -n 50 /tmp/trace | grep -c detached; cat /tmp/rpctrace.log' 2>&1)
contains "all of that is in the trace" '^[1-9][0-9]* [1-9][0-9]* 1$' "$(xargs <<<"$out")"
equal "after the trace it still serves" node1 "$(on 2 'cat /mnt/etc/hostname')"

# Prints rpctrace's memory often. Tables double when they are full, so memory that is kept for
# each call would show.
out=$(on 1 $((100 + calls / 500)) "rpctrace -o /dev/null $t/rpctrace-work calls $calls |
	while read -r line; do
		[ \"\${line% *}\" = part ] || { echo \"\$line\"; continue; }
		ps | sed -n 's/^ *\([0-9]* *\)\{4\}\([0-9]*\) .* rpctrace -o .*/\2/p' | sort -n | sed -n '\$s/^/KiB /p'
	done" 2>&1)
contains "$calls calls leave no name behind" '^work: [1-9][0-9]* rounds, 0 wrong, names ([0-9]+) -> \1$' "$(grep -v '^KiB' <<<"$out")"
mapfile -t sizes < <(sed -n 's/^KiB //p' <<<"$out")
early=${sizes[${#sizes[@]} / 2]:-0} late=${sizes[-1]:-0}
if [ ${#sizes[@]} -ge 12 ] && [ "$early" -ge 256 ] && [ $((late - early)) -le 128 ]; then
	result ok "... and do not increase rpctrace's memory"
else
	printf '%s\n' "${sizes[@]}" >"$scratch/sizes"
	result not "... and do not increase rpctrace's memory" "$scratch/sizes"
fi
finish
