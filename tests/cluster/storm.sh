#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Threads on two nodes send random requests to the same few files. The server must keep nothing.
# Each request must get an answer, except reads, writes and locks, which may wait for ever here.
# DROVE_STORM_S is the length of each storm, in seconds.
. "$(dirname "$0")/../../testbed/scenario.sh"
seconds=${DROVE_STORM_S:-2} seed=${DROVE_SWITCH_SEED:-1}
storm=/tests/cluster/storm
boot 2
on 1 'mkdir /disk && settrans -a /disk /hurd/tmpfs --debug' || bail_out "node 1 makes a disk"
serve 1
mount_on 2 node1

counts() { on 1 'fsysopts /disk' | grep -oE '(opens|nodes|pages|maps)=[0-9]+' | xargs; }
at_first=$(counts)
contains "the server tells its counts: $at_first" 'opens=' "$at_first"

# Node 2 runs COMMAND while node 1 has a storm of its own.
storms() # TEXT COMMAND
{
	local k limit=$((seconds + 90))
	on 1 "$limit" "$storm /disk $seconds ${seed}1" >"$scratch/storm1" 2>&1 &
	on 2 "$limit" "$2" >"$scratch/storm2" 2>&1
	wait
	for k in 1 2; do
		contains "$1, node $k is served: $(tail -n 1 "$scratch/storm$k")" \
			'^[1-9][0-9]* succeeded, 0 unanswered$' "$(cat "$scratch/storm$k")"
	done
}

far="$storm /mnt/disk $seconds"
storms "in a storm" "$far ${seed}2"
storms "beside a storm that is killed" "$far ${seed}3 killed; [ \$? = 137 ] && $far ${seed}4"

# The mount's cache keeps open files. Requests for which nobody has waited can still make files.
passes "node 2 ends its session" on 2 'netmsg stop'
is_empty() { on 1 "$storm /disk" && [ "$(counts)" = "$at_first" ]; }
within 30 is_empty
equal "the server keeps no file, open or page" "$at_first" "$(counts)"
finish
