#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# rpctrace attaches to each server of a machine, one after the other, while many kinds of programs
# use them. Everything must work. Afterwards no process of rpctrace is left, and no port name in a
# server.
# DROVE_RPCTRACE_PAIRS="hurd/inet hurd/terminal" names more servers to trace together with the exec
# server.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 1

on 1 "cat >/tmp/use <<\\EOF
# Uses short programs, pipes, sockets, signals, files and mapped memory.
ls /tests | sort | tail -n 1
/tests/posix-sockets | grep -vE '^(PASS |#)'
(echo x; sleep 0.1) | cat >/dev/null
netmsg --help >/dev/null
sleep 5 & kill \$!
lua -e 'print(6 * 7)'
EOF
cat >/tmp/each <<\\EOF
# Attaches to each process, uses the system, and detaches.
sh /tmp/use >/tmp/said && sh /tmp/use >/tmp/said
for p in \$*; do
	portinfo \$p >/tmp/before
	rpctrace -o /tmp/trace -p \$p & r=\$!
	await-text attached /tmp/trace
	sh /tmp/use >/tmp/said
	kill \$r; wait \$r; status=\$?
	sleep 1
	portinfo \$p >/tmp/after
	ps >/tmp/ps
	echo \$p status \$status, \$(xargs </tmp/said), tracers \$(grep -c '[r]pctrace -o' /tmp/ps), \\
		names \$(tail -n 1 /tmp/before | cut -d ' ' -f 1) \$(tail -n 1 /tmp/after | cut -d ' ' -f 1)
	rm -f /tmp/trace
done
EOF
cat >/tmp/two <<\\EOF
# Traces two servers at the same time.
start() { rpctrace -o /tmp/trace.\$1 -p \$1 & eval tracer\$1=\$!; await-text attached /tmp/trace.\$1; }
end() { eval kill \\\$tracer\$1; eval wait \\\$tracer\$1; echo status \$?; rm /tmp/trace.\$1; }
start \$1; start \$2
sh /tmp/use; end \$1; sh /tmp/use; end \$2; sh /tmp/use
for i in 1 2 3 4 5 6 7 8 9 10; do
	ps >/tmp/ps; grep -q '[r]pctrace -o' /tmp/ps || break
	sleep 0.5
done
echo tracers \$(grep -c '[r]pctrace -o' /tmp/ps)
EOF" || bail_out "node 1 has scripts"

servers=$(on 1 "ps | sed -n 's/^ *\([0-9]*\) .*\(init.elf\|hurd.[a-z]*\|-sh\).*/\1 \2/p'")
pid() { sed -n "s,^\([0-9]*\) $1\$,\1,p" <<<"$servers" | head -n 1; }
once() # PIDS
{
	on 1 200 "sh /tmp/each $*" 2>&1
}
out=$(once $(cut -d ' ' -f 1 <<<"$servers" | head -n 9))
used=$(on 1 100 'sh /tmp/use' 2>&1 | xargs)
contains "the programs succeed without a tracer" '^tmpfs-conformance PASSED posix-sockets: [0-9]+ checks, 0 failed 42$' "$used"
right="status 0, $used, tracers 0, names"
for name in init.elf hurd/proc hurd/tmpfs hurd/exec hurd/terminal hurd/pflocal hurd/inet; do
	p=$(pid "$name")
	# A server can keep another reply port or program at any time. So the number of names can
	# differ a few times, but a tracer that leaves names behind makes it differ each time. The
	# Internet server also keeps ports of addresses, traced or not, so it is not compared.
	same='([0-9]+) \1$'
	[ "$name" != hurd/inet ] || same=''
	lines=$(grep "^$p " <<<"$out")
	for _ in 1 2 3; do
		grep -qE " names $same" <<<"$lines" || lines+=$'\n'$(once "$p")
	done
	if [ "$(grep -c "^$p $right" <<<"$lines")" = "$(wc -l <<<"$lines")" ] && grep -qE " names $same" <<<"$lines"; then
		result ok "$name: attached to, used, let go, and nothing is left"
	else
		printf '%s\n' "$lines" 'the first round:' "$out" >"$scratch/lines"
		result not "$name: attached to, used, let go, and nothing is left" "$scratch/lines"
	fi
done

for other in hurd/proc hurd/tmpfs ${DROVE_RPCTRACE_PAIRS:-}; do
	out=$(on 1 120 "sh /tmp/two $(pid hurd/exec) $(pid $other)" 2>&1)
	equal "hurd/exec and $other, each by a tracer, let go in the order in which they were attached to" \
		"$used status 0 $used status 0 $used tracers 0" "$(xargs <<<"$out")"
done

out=$(on 1 "rpctrace -o /tmp/trace -p $(pid hurd/proc) & await-text attached /tmp/trace
	time -f 'user %U' lua -e 'for i = 1, 1e7 do end'; kill \$!; wait \$!" 2>&1)
contains "a traced process server knows its local tasks, and counts their time" '^user .*[1-9]' "$out"

# This check is the last one, because the node has no pipes afterwards.
out=$(on 1 "sleep 100 & rpctrace -o /tmp/last -p \$! & await-text attached /tmp/last
	kill -9 $(pid hurd/pflocal); wait \$!; until grep detached /tmp/last; do sleep 0.05; done" 2>&1)
contains "the end of the pipe server ends the tracing" '^rpctrace: the pipe .* detached' "$(xargs <<<"$out")"
finish
