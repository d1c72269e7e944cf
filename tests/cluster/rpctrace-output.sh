#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The reader of rpctrace's lines can be slow, stop reading, or depend on the traced program.
# rpctrace must never hang.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 1
t=/tests/cluster loud=/tests/cluster/rpctrace-loud

# With a slow reader the program waits, as with strace.
out=$(on 1 60 "rpctrace -s 4096 $loud calls 600 2>&1 >/dev/null | $loud read 100" 2>&1)
equal "a slow reader of the trace gets all of it" 'loud: read 600 calls, 0 lines missing' "$out"

out=$(on 1 60 "script -qc 'rpctrace -s 4096 -e io_write $loud calls 40' /dev/null </dev/null | sed '1,/loud: 40 calls/d' | grep -c 'amount: 2000'" 2>&1)
contains "a terminal is only a few lines behind the program" '^[0-4]$' "$out"

# When the reader stops, the program continues, and a second signal still ends rpctrace.
out=$(on 1 60 "(rpctrace -s 4096 $loud calls 750 2>&1 >/tmp/out & echo \$! >/tmp/pid; wait \$!; echo \$? >/tmp/status) | (
		await-text calls /tmp/out; until grep -q . /tmp/status; do sleep 0.2; done; $loud read 0) &
	await-text calls /tmp/out; kill \$(cat /tmp/pid); sleep 0.5; kill \$(cat /tmp/pid); wait; cat /tmp/out /tmp/status" 2>/dev/null)
contains "a reader that stands still does not hang the program" '^loud: 750 calls$' "$out"
contains "it is told how many lines are missing" '^loud: read [1-9][0-9]* calls, [1-9][0-9]* lines missing$' "$out"
contains "and a second signal ends rpctrace before it has read them" '^143$' "$out"

# The lines cannot be written any more.
equal "when the reader has ended, the program gets SIGPIPE" 141 \
	"$(on 1 "(rpctrace sh -c 'while :; do : </etc/hostname; done'; echo \$? >/tmp/status) 2>&1 | head -n 1 >/dev/null; cat /tmp/status")"
equal "with a full disk, rpctrace waits for the program, and not for its daemon" 3 \
	"$(on 1 ": >/tmp/out; rpctrace -o /dev/full sh -c 'sleep 100 & echo \$! >/tmp/pid; until [ -s /tmp/out ]; do :; done; sleep 0.3; exit 3' 2>/tmp/out
		echo \$?; kill \$(cat /tmp/pid)")"

# Tracing ends in the middle of a write, so rpctrace's child stays for the answer.
on 1 'settrans -ac /busy /hurd/tmpfs 1M && mkfifo /tmp/held' || bail_out "the node has a second disk"
passes "the reader does not wait for a call that is still under way" on 1 '(cd /busy
	rpctrace -e proc_mark_exit sh -c "cd /; exec dd if=/dev/zero bs=200k count=1 >&3 2>/dev/null" &
	dd bs=1 count=1 <&3 >/dev/null; kill $!; wait) 3<>/tmp/held 2>&1 | timeout 20 cat'
passes "... and rpctrace's directory does not stay busy" within 10 on 1 'settrans -g /busy'
on 1 'killall dd'

# The reader depends on the traced program.
contains "a traced program that reads the trace itself, later, does not hang" '^loud: read [1-9][0-9]* calls, [1-9][0-9]* lines missing$' \
	"$(on 1 60 "$loud self 650" 2>&1)"
# The trace must overflow, or the check proves nothing.  rpctrace writes two lines of loud with one
# call, so twelve programs outrun it six times.  Its low priority lets them all call in every round.
out=$(on 1 90 "nice -n 19 rpctrace -s 4096 -o /tmp/trace -p \$(ps | sed -n 's/^ *\([0-9]*\) .*.hurd.tmpfs.\$/\1/p') & r=\$!
	await-text attached /tmp/trace
	for i in \$(seq 12); do $loud calls 375 >/tmp/done\$i & w=\"\$w \$!\"; done; wait \$w
	cat /tmp/done* | grep -c '^loud: 375 calls\$'; kill \$r; wait \$r; echo status \$?
	grep -c 'lines are missing' /tmp/trace" 2>&1)
contains "the file server that the trace is written to, traced, does not hang" \
	'^12 status 0 [1-9][0-9]*$' "$(xargs <<<"$out")"
finish
