#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The parts include only what ARCHITECTURE allows them, and each picture is made from its source as it is now.  Prints TAP.
cd "$(dirname "$0")/../.." || exit 1
number=0 failures=0
echo 1..11

check() # WHAT WRONG: passes if WRONG is empty
{
	number=$((number + 1))
	if [ -z "$2" ]; then
		echo "ok $number - $1"
	else
		echo "not ok $number - $1"
		printf '%s\n' "$2" | sed 's/^/# /' | head -n 20
		failures=$((failures + 1))
	fi
}

# Lines with an include of a part that FOLDER may not know.
included() # FOLDER PART|PART...
{
	grep -rnE "#include \"($2)/" "$1" --include='*.[ch]'
}

check 'core calls nothing above it' "$(included core 'mach|interpose|netmsg|libpager|rpctrace|node|cluster')"
check 'mach includes core only' "$(included mach 'interpose|netmsg|libpager|rpctrace|node|cluster')"
check 'interpose includes core and mach only' "$(included interpose 'netmsg|libpager|rpctrace|node|cluster')"
check 'netmsg includes no other program' "$(included netmsg 'libpager|rpctrace|node|cluster')"
check 'libpager includes no other program' "$(included libpager 'netmsg|rpctrace|node|cluster')"
check 'rpctrace includes no other program' "$(included rpctrace 'netmsg|libpager|node|cluster')"
check 'calls to name ports go through mach/name_port.h, which never waits for a pager' \
	"$(grep -rnE '\b(mach_vm_object_(info|pages)|vm_object_sync) \(' mach interpose netmsg libpager rpctrace node cluster)"

# The levels of core/rights.  A file that stands in neither list belongs to the engine.
records='canary|carriers|claims|ending|exports|frames|imports|limits|message|names|note|port|queue|quotas|reservations|rights|route|session|state|table|transit'
protocols='arrival|deliver|descriptors|emit|flush|grants|handoff|loops|proxy|receive|references|remnant|root|spares|transmit'

# Lines of the files FILE|FILE... of core/rights with an include that is not HEADER|HEADER...
rights_includes() # FILE|FILE... HEADER|HEADER...
{
	grep -nE '#include "core/rights/' core/rights/*.[ch] | grep -E "^core/rights/($1)\.[ch]:" | grep -vE "/($2)\.h\"$"
}

# The files of core/rights whose headers include each other, as tsort names them.
rights_circles()
{
	grep -E '#include "core/rights/' core/rights/*.[ch] |
		sed -E 's|^core/rights/(.*)\.[ch]:#include "core/rights/(.*)\.h"|\1 \2|' | { tsort >/dev/null; } 2>&1
}

check "core/rights: records include records only" "$(rights_includes "$records" "$records")"
check "core/rights: protocols include records and protocols only" "$(rights_includes "$protocols" "$records|$protocols")"
check "core/rights: no files include each other in a circle" "$(rights_circles)"

old_pictures()
{
	local source picture
	for source in doc/pictures/*.dot doc/pictures/*.msc; do
		picture=${source%.*}.svg
		grep -q "<!-- source $(sha256sum <"$source" | cut -c 1-16) -->" "$picture" || echo "$picture: run make pictures"
	done
}
check 'the pictures show what their sources say' "$(old_pictures)"
exit $((failures > 0))
