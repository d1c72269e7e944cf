#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Two nodes map a file of node 1 and count in it, protected by a lock in the same file. A third node
# reads along.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 3
serve 1
for k in 2 3; do mount_on "$k" node1; done
program=/tests/cluster/counter file=srv/counter
increments=$(amount 20000 50000)	# by each of two nodes
turns=$(amount 30 100)

on 1 'mkdir -p /srv' && passes "node 1 makes the file" on 1 "$program /$file make"
on 3 "$program /mnt/$file watch $((2 * increments)) >/tmp/watch 2>&1 &
	await-text watching /tmp/watch" || bail_out "node 3 has read the counter"
on 2 200 "$program /mnt/$file add $increments 2" >"$scratch/add2" 2>&1 &
on 1 200 "$program /$file add $increments 2" >"$scratch/add1" 2>&1 &
wait
for k in 1 2; do
	contains "node $k adds $increments: $(cat "$scratch/add$k")" "^added $increments .* apart 0\$" "$(cat "$scratch/add$k")"
done
watched=$(on 3 'until grep watched /tmp/watch; do sleep 0.1; done')
contains "node 3 sees the last number, and none go back: $watched" "^watched: last $((2 * increments)), .* back 0\$" "$watched"
for k in 1 2 3; do
	[ "$k" = 1 ] && path=/$file || path=/mnt/$file
	equal "no increment is lost, says node $k" "$((2 * increments)) $((2 * increments))" "$(on "$k" "$program $path get")"
done

on 2 100 "$program /mnt/$file turns 1 $turns" >"$scratch/turns2" 2>&1 &
on 1 100 "$program /$file turns 0 $turns" >"$scratch/turns1" 2>&1 &
wait
for k in 1 2; do
	contains "a condition variable hands over from node to node: $(cat "$scratch/turns$k")" "^turns $turns " "$(cat "$scratch/turns$k")"
done

# A fault now takes longer than the minimum hold.
cluster switch delay 10 >/dev/null
contend() # FILE OTHER USE-OF-NODE-1 USE-OF-NODE-2
{
	on 1 "cd /srv; truncate -s 12k $1 $2; (/tests/cluster/contend $1 $2 $3 rival &)" &&
		on 2 70 "cd /mnt/srv; timeout 60 /tests/cluster/contend $1 $2 $4"
}
passes "an instruction ends although it needs two contended pages" contend a a add-across add-across
passes "... also if they belong to two files" contend b c copy-up copy-down
cluster switch clear >/dev/null

# Node 2 has changed pages when its session ends.  No other kernel maps their files.
lock() { on 1 "(flock -s /srv/$1 sh -c 'echo; exec sleep 300' &) | read _"; }
change() { on 2 60 "(/tests/cluster/sweep /mnt/srv/$1 1 1 stay &) | read _"; }
on 1 'truncate -s 1M /srv/early /srv/late' && lock early && change early && change late && lock late &&
	on 1 'netmsg stop; sleep 1' || bail_out "node 2 loses the pages of two locked files"
fails_with "lost pages stay errors while their file is locked" 1 'I/O error' 'cat /srv/early >/dev/null'
fails_with "... also if the lock is newer than the mapping" 1 'I/O error' 'cat /srv/late >/dev/null'
passes "... but not for the lock's next holder" on 1 '(usleep 500000 && killall sleep) & flock /srv/early cat /srv/early >/dev/null'
finish
