#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Dirty pages of another machine's files fill at most a twelfth of a node's memory. They reach the
# file, or fsync tells that they are lost. The nodes are small, so that few pages reach the limit.
# The answers to long reads have a limit, too.
. "$(dirname "$0")/../../testbed/scenario.sh"
export DROVE_MEMORY_MB=320
most_mib=27 file_mib=40
slow_kbit_s=9000	# the dirty pages then need longer than a silent kernel may take
boot 2
serve 1
mount_on 2 node1

# The link becomes slow when the program has written all pages, and calls msync.
on 1 "truncate -s ${file_mib}M /large" || bail_out "node 1 has a large file"
on 2 200 "/tests/cluster/sweep /mnt/large $file_mib 1; echo status \$?" |
	{ read -r line; echo "$line"; cluster switch rate "$slow_kbit_s" >/dev/null; cat; } >"$scratch/sweep"
cluster switch clear >/dev/null
read -r _ _ _ in_memory <"$scratch/sweep"
passes "node 2 keeps $in_memory MiB of the $file_mib that it writes" test "$in_memory" -gt 0 -a "$in_memory" -le "$most_mib"
contains "msync succeeds on a slow link" '^status 0$' "$(cat "$scratch/sweep")"
at_home=$(on 1 "/tests/cluster/sweep /large $file_mib 2")
contains "every change has reached the file" '^wrong 0,' "$at_home"
contains "msync takes the pages out of memory if their copies might not fit" '^synced, MiB [01]$' "$at_home"
contains "... and keeps their changes" '^wrong 0,' "$(on 1 "/tests/cluster/sweep /large $file_mib 3")"

# Pages fill a slow link, so node 1 drops the kernel of node 2.
on 1 'dd if=/dev/zero of=/stores bs=1M count=16 2>/dev/null' &&
	on 2 60 '/tests/cluster/lost-stores /mnt/stores >/tmp/stores 2>&1 & /tests/cluster/await-text ready /tmp/stores' ||
	bail_out "node 2 has read half of a mapped file"
cluster switch rate 300 >/dev/null
stores=$(on 2 90 'touch /tmp/slow; /tests/cluster/await-text wrong /tmp/stores; cat /tmp/stores')
contains "msync reports each store that a dropped kernel loses" '^[1-3] failed, 0 wrong,' "$stores"
contains "the news of the drop overtakes the pages on the link" 'old data for [0-5] s$' "$stores"
cluster switch clear >/dev/null
on 1 'rm /stores'

on 1 'truncate -s 4M /small' || bail_out "node 1 has a small file"
# Node 1 ends the session, because a stop on node 2 would save the pages by itself.
end_session() { on 1 'netmsg stop; netmsg -s /'; }
cluster switch rate "$slow_kbit_s" >/dev/null
on 2 '/tests/cluster/sweep /mnt/small 4 1 leave >/dev/null; sync' && end_session || bail_out "the session ends after a sync"
contains "sync waits for the changed pages of a mount" '^wrong 0,' "$(on 1 '/tests/cluster/sweep /small 4 2; rm /small')"

# has_round FILE ROUND: node 1 finds all marks of that round in FILE, and leaves those of the next.
has_round() { on 1 "/tests/cluster/sweep $1 2 $(($2 + 1))" | grep -q '^wrong 0,'; }
# stay K FILE ROUND: a program on node K leaves the marks of that round, and keeps its mapping.
# Each page takes several round trips if another kernel has it.
stay()
{
	on "$1" 180 "(/tests/cluster/sweep $2 2 $3 stay &) | read _" || bail_out "node $1 writes round $3 to $2"
}
on 1 'settrans -ac /inner /hurd/tmpfs 8M && truncate -s 2M /inner/f /small' || bail_out "node 1 has a second file system"
stay 2 /mnt/inner/f 1
on 2 'killall sweep; sync' && end_session || bail_out "the session ends after a sync"
passes "... also of a file system inside the mount" has_round /inner/f 1
passes "netmsg stops while changed pages travel" on 2 '/tests/cluster/sweep /mnt/small 2 1 leave; netmsg stop'
passes "... and they arrive" has_round /small 1
cluster switch clear >/dev/null
stay 2 /mnt/small 3
on 2 'netmsg stop; killall sweep'
passes "netmsg stop saves the changes of a running program" has_round /small 3
# A page counts as lost only as long as another kernel maps the file.
stay 1 /small 5
stay 2 /mnt/small 6
on 1 sync && on 2 'netmsg stop; killall sweep'
passes "... and gives up saved pages that the program may still write" has_round /small 6
stay 2 /mnt/small 8
cluster switch rate "$slow_kbit_s" >/dev/null
equal "two stops at once both succeed" '0 0' "$(on 2 'netmsg stop & netmsg stop; a=$?; wait $!; echo $a $?; killall sweep')"
cluster switch clear >/dev/null
equal "three starts at once all succeed, without a word" 000 "$(on 2 '(for i in 1 2 3; do { netmsg -s /; printf $?; } & done; wait) >/tmp/starts 2>&1
	cat /tmp/starts')"
passes "the close of a mapped file succeeds" on 2 '/tests/cluster/sweep /mnt/small 1 1 close </dev/null'
on 2 '(await-text go /tmp/lost | /tests/cluster/sweep /mnt/small 1 1 close; echo status $?) >/tmp/close 2>&1 &
	await-text syncing /tmp/close' && end_session || bail_out "the session ends while node 2 has changed pages"
contains "... unless its server is lost" '^status 1$' \
	"$(on 2 'ls /mnt >/dev/null; echo go >/tmp/lost; await-text status /tmp/close; cat /tmp/close')"
on 1 'killall sweep; settrans -fg /inner; rm /small'

on 1 'head -c 1048576 /dev/urandom >/large' || bail_out "node 1 has a file to read"
equal "reads that ask for more than node 1 has memory wait for their turn" '250 of 250' \
	"$(on 2 90 '/tests/cluster/long-reads /mnt/large 250 1048576 2>/dev/null')"

tmpfs_kib() { on 1 'ps' | awk '/hurd\/tmpfs/ { print $5 }'; }
before=$(tmpfs_kib)
on 1 60 'truncate -s 64k /large; for i in $(seq 100); do dd if=/large of=/dev/null bs=1M; done 2>&1 | grep -c "^0+1 records in"' |
	grep -qx 100 || bail_out "node 1 reads in short pieces"
passes "short answers to long reads leave no memory behind" test "$(tmpfs_kib)" -lt $((before + 3000))

# Node 2 changes a page, and keeps it until its session ends.
on 1 'rm /large; /tests/cluster/counter /counter make' >/dev/null
on 2 '/tests/cluster/counter /mnt/counter turns 1 1 >/dev/null 2>&1 &'
on 1 'sh -c "until [ -e /tmp/go ]; do sleep 0.2; done
	for i in 1 2; do dd if=/dev/null conv=fsync 2>/dev/null >&3; echo \$?; done" 3<>/counter >/tmp/syncs &'

on 1 '/tests/cluster/box /box >/tmp/box.log 2>&1 &'
boxed() { on 1 '! ls /box 2>&1 | grep -q "No such file"' >/dev/null 2>&1; }
within 10 boxed || bail_out "node 1 has a box"
contains "a pager that takes no precious page back loses its session" 'session ended' \
	"$(on 2 200 "/tests/cluster/precious /mnt/box $DROVE_MEMORY_MB")"
contains "... and node 1's netmsg goes on" '^serving +/' "$(on 1 'netmsg status')"

on 1 'touch /tmp/go'
synced() { [ "$(on 1 'xargs </tmp/syncs')" = '1 0' ]; }
passes "one fsync tells of the lost page" within 20 synced
finish
