# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Measures files of another machine. Sourced by drove after bench.sh.

# Uses the files of node 1: on node 1 itself, from node 2, and from node 2 without a cache.
measure_files()
{
	local _ where node root line
	on_bench 2 30 'mkdir -p /plain && settrans -ac /plain netmsg --no-cache node1' &&
	on_bench 1 30 'head -c 4096 /dev/urandom >/etc/page' || return
	for _ in $(seq "$bench_rounds"); do
		for where in 'home 1 ' 'plain 2 /plain' 'cached 2 /mnt'; do
			read -r where node root <<<"$where"
			line=$(on_bench "$node" 120 "/bench/netbench tree $root/srv; /bench/netbench open $root/etc/page 200
				/bench/netbench lines $root/tmp/lines 2000") || { say "$line"; return 1; }
			say "$where: $line"
			sed -n 's/^tree_ms \([0-9.]*\).*/\1/p' <<<"$line" >>"$logs/bench/tree-$where"
			sed -n 's/^mean_us \([0-9.]*\).*/\1/p' <<<"$line" >>"$logs/bench/open-$where"
			sed -n 's/^line_us \([0-9.]*\).*/\1/p' <<<"$line" >>"$logs/bench/write-$where"
		done
	done
}

figures_of_files()
{
	local kind what where suffix
	for kind in tree open write; do
		case $kind in
		tree) what='second walk through a tree' ;;
		open) what='open, stat, read and close of 4 KiB' ;;
		write) what='writes of 80 bytes' ;;
		esac
		for where in cached plain; do
			suffix=$([ "$where" = plain ] && echo _no_cache)
			figure "${kind}_ratio$suffix" "$(ratio "$(median <"$logs/bench/$kind-$where")" "$(median <"$logs/bench/$kind-home")")" x \
				"$what through a mount${suffix:+ without cache}, over the same on the file's own machine"
		done
	done
	figure recall_us "$(median <"$logs/bench/recall")" us "added to a write that must recall one promise"
	figure recall_ratio "$(ratio "$(median <"$logs/bench/recall")" "$(median <"$logs/bench/rpc")")" x "that over a null RPC (at most 2.5)"
	figure reread_ratio "$(ratio_by_rounds reread-home reread-mount)" x \
		"64 MiB read again through a mount, over the same on the file's own machine (at most 1.2)"
	figure compile_ratio "$(ratio_by_rounds compile-mount compile-home)" x \
		"Lua's sources compiled again through a mount, over the same on their own machine (at most 1.3)"
	figure make_speedup "$(ratio_by_rounds make-alone make-spread)" x \
		"a build of Lua's objects on one node over two (at least 1.5)"
	figure make_ceiling "$(ratio_by_rounds make-alone make-apart)" x \
		"the most that this host allows: both nodes build at once, each by itself"
}

bench_written=/tmp/written	# a directory with some files

# Node 2 looks at each file, and so gets a promise for it. Then node 1 writes to each.
# A file is not promised in the second after a recall.
measure_recalls()
{
	local _ with without
	on_bench 1 60 "mkdir -p $bench_written && cd $bench_written && for i in \$(seq 100); do echo >\$i; done" &&
	on_bench 2 60 "ls -l /mnt$bench_written >/dev/null" || return
	for _ in $(seq "$bench_rounds"); do
		on_bench 2 60 "sleep 1.1; ls -l /mnt$bench_written >/dev/null" &&
		with=$(on_bench 1 60 "/bench/netbench write-each $bench_written") &&
		without=$(on_bench 1 60 "/bench/netbench write-each $bench_written") || return
		say "with promises: $with; without: $without"
		awk '{ print $2 - $6 }' <<<"$with $without" >>"$logs/bench/recall"
	done
}

measure_reread()
{
	local _ where node root line
	for _ in $(seq "$bench_rounds"); do
		for where in 'home 1 ' 'mount 2 /mnt'; do
			read -r where node root <<<"$where"
			line=$(on_bench "$node" "$bench_limit_s" "/bench/netbench read $root/srv/big") || return
			say "$where: $line"
			sed -n 's/^mib_s \([0-9.]*\).*/\1/p' <<<"$line" >>"$logs/bench/reread-$where"
		done
	done
}

bench_compile='for f in *.c; do cc -c $f || exit; done'

time_of_objects() # MAKE [K]
{
	on_bench "${2:-1}" 30 'rm -f /srv/lua/*.o' >/dev/null && time_of "cd /srv/lua; exec $1 -s compile=\"cc -c\" objects" "${2:-1}"
}

measure_compile()
{
	local _
	on_bench 1 60 "cd /srv/lua && $bench_compile" && on_bench 2 60 "cd /n/node1/srv/lua && $bench_compile" || return
	on_bench 2 60 'mkdir -p /srv && cp -R /n/node1/srv/lua /srv' || return
	time_of_objects 'spread make -j4' || return # fills the cache that node 1's programs have on node 2
	for _ in $(seq "$bench_rounds"); do
		time_of "cd /srv/lua; $bench_compile" >>"$logs/bench/compile-home"
		time_of "cd /n/node1/srv/lua; $bench_compile" 2 >>"$logs/bench/compile-mount"
		time_of_objects 'make -j2' >>"$logs/bench/make-alone"
		time_of_objects 'spread make -j4' >>"$logs/bench/make-spread"
		{ time_of_objects 'make -j2' 2 & time_of_objects 'make -j2'; wait $!; } |
			awk '{ sum += $1 } END { print sum / 4 }' >>"$logs/bench/make-apart"
	done
}
