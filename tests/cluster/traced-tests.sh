#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Test programs of the node pass under rpctrace, too. libpager's makes tens of thousands of calls,
# and has time limits. So ./drove test runs no other scenario meanwhile.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 1

passes_traced() # COMMAND
{
	local out
	out=$(on 1 60 "TRACED=1 rpctrace -o /tmp/o /tests/$1 >/tmp/out 2>&1; echo status \$?; grep -cE '^(PASS|ok)' /tmp/out; grep -E '^(FAIL|not ok)' /tmp/out" 2>&1)
	contains "$1 passes traced: $(xargs <<<"$out")" '^status 0 [1-9][0-9]*$' "$(grep -v '^pid' <<<"$out" | xargs)"
}

parts=$(on 1 '/tests/libpager --list') && [ -n "$parts" ] || bail_out "libpager's test names its parts"
for part in $parts; do
	passes_traced "libpager $part"
done
passes_traced posix-files
passes_traced posix-pipes
finish
