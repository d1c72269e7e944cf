#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Test programs of the node pass under rpctrace, too. libpager's makes tens of thousands of calls,
# and has time limits. So ./drove test runs no other cluster meanwhile.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 1

for program in posix-files posix-pipes libpager; do
	out=$(on 1 60 "TRACED=1 rpctrace -o /tmp/o /tests/$program >/tmp/out 2>&1; echo status \$?; grep -cE '^(PASS|ok)' /tmp/out; grep -E '^(FAIL|not ok)' /tmp/out" 2>&1)
	contains "$program passes traced: $(xargs <<<"$out")" '^status 0 [1-9][0-9]*$' "$(grep -v '^pid' <<<"$out" | xargs)"
done
finish
