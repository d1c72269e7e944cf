# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The demo's second part: three nodes build four programs together, and one of them fails. Sourced
# by drove after demo.sh.

demo_files_before_failure=8	# that node 3 begins
demo_build_limit_s=240

# Builds a copy of the sources in /tmp/NAME, by COMMAND, and runs the programs. The nodes write into
# the file `nodes' what they compile.
build_copy() # NAME COMMAND
{
	on 1 $demo_build_limit_s "cp -R /srv /tmp/$1 && cd /tmp/$1 && $2 && make -s check" || complain "the build fails" || return
	# The console also shows the servers' messages about the lost node.
	on 1 20 "cat /tmp/$1/nodes" | tr -d '\r' | grep '^node[0-9]* ' >"$logs/$1.nodes"
}

# The objects, and the programs that were linked from them, are the same bytes.
same_as_alone() # NAME
{
	local sums='sha256sum */*.o lua/lua make/make sqlite3/sqlite3 zlib/zlib'
	# The node compares them, because messages about the lost node can appear on its console.
	on 1 120 "cd /tmp/alone && $sums >sums && cd /tmp/$1 && $sums >sums && cmp sums ../alone/sums" ||
		complain "the files differ from those that node 1 made alone"
}

# Prints "NODE FILE" for each file, in order. If a file was compiled twice, the last time counts.
compilers() # NAME
{
	awk '{ node[$2] = $1 } END { for (file in node) print node[file], file }' "$logs/$1.nodes" | sort
}

# Prints "node1 20, node2 13": how many files each node has compiled.
shares() # NAME
{
	compilers "$1" | cut -d ' ' -f 1 | uniq -c | awk '{ printf "%s%s %d", (NR > 1 ? ", " : ""), $2, $1 }'
}

build_alone()
{
	build_copy alone 'make -s -j2' && note "$(shares alone)"
}

# Node 3 watches the build through its mount of node 1, and fails when it has begun enough files.
build_with_failure()
{
	local build failed
	build_copy together 'spread -r make -s -j$(spread -n)' &
	build=$!
	on 3 $demo_build_limit_s "until [ -e /n/node1/tmp/together/nodes ]; do sleep 0.5; done
		until [ \$(grep -c node3 /n/node1/tmp/together/nodes) -ge $demo_files_before_failure ]; do sleep 0.3; done" &&
		testbed/cluster --run "$demo_folder" kill 3
	failed=$?
	wait "$build" || return
	[ "$failed" = 0 ] || complain "node 3 compiled fewer than $demo_files_before_failure files" || return
	same_as_alone together &&
		note "$(shares together), $(cut -d ' ' -f 2 "$logs/together.nodes" | sort | uniq -d | wc -l) again"
}

# Prints a line for each node and program, with the files that the node has compiled.
show_shares() # NAME
{
	compilers "$1" | tr / ' ' | awk '
		$1 $2 != last { printf "%s    %s %s:", (NR > 1 ? "\n" : ""), $1, $2; last = $1 $2 }
		{ sub(/\.c$/, "", $3); printf " %s", $3 }
		END { print "" }' | fold -s -w 110
}

demo_build() # RUN_FOLDER
{
	demo_folder=$1
	demo_step cluster 180 "booting three machines as one cluster" testbed/cluster --run "$demo_folder" \
		up 3 --join --watch $$ --input "1:$demo_data/sources.tar"
	demo_step alone 240 "node 1: building SQLite, Lua, make and zlib alone" build_alone
	demo_step together 300 "all nodes: the same by spread make, and node 3 loses its power" build_with_failure
	show_shares together
	demo_step down 60 "ending the machines" testbed/cluster --run "$demo_folder" down
}
