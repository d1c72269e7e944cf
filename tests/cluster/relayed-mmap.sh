#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Node 3 maps files of node 1 through node 2's mount. Node 1 trusts node 3 more than node 2, so node 2
# must be the relay. But node 1 could reach node 3's kernel directly.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 3
sweep=/tests/cluster/sweep stress=/tests/cluster/stress operations=200
path=([1]=/tmp /mnt/tmp /mnt/mnt/tmp)
on 1 "sed -i '/node2/s/ user=root.*//' /etc/netmsg/authorized_peers; cd /tmp
	truncate -s 1M order left cut lost && truncate -s 16M stores && $stress pages make 16 &&
	chmod 666 order left cut lost stores pages" >/dev/null || bail_out "node 1 has files"
for k in 1 2 3; do serve "$k"; done
mount_on 2 node1
mount_on 3 node2

# Changes all pages of FILE on node K, and keeps them mapped.
change_and_stay() # K FILE ROUND
{
	[[ $(on "$1" "($sweep ${path[$1]}/$2 1 $3 stay &) | head -n 1") = 'wrong 0,'* ]] || bail_out "node $1 maps $2"
}

change_and_stay 3 order 1
contains "node 2 is the relay" relayed "$(on 3 'netmsg status -d')"
contains "the kernel's reply does not overtake its pages" '^wrong 0,' "$(on 1 "$sweep /tmp/order 1 2")"
equal "notices come through the relay" 'notices 20500 20501' "$(on 3 '/tests/cluster/raw-lookup watch /mnt/mnt/tmp left')"
equal "so does a read's answer to a plain send right" 1 "$(on 3 ': >/tmp/own; /tests/cluster/stray-read /mnt/mnt/tmp/left /tmp/own')"

change_and_stay 1 left 1
change_and_stay 3 left 2
on 1 'sync'
on 3 'killall sweep; sleep 0.5'
contains "no page counts as lost when the mapping ends" '^wrong 0,' "$(on 1 "$sweep /tmp/left 1 3")"

for k in 1 2 3; do
	on "$k" 100 "$stress ${path[k]}/pages work $k 3 $operations" >"$scratch/work$k" 2>&1 &
done
wait
equal "all three nodes work on the same pages" 3 "$(cat "$scratch"/work? | grep -c ' lost 0, .* bad 0$')"
contains "... and no write is lost" 'bad 0$' "$(on 3 "$stress ${path[3]}/pages check 3 $operations")"

on 1 'mkdir -m 777 /tmp/folder && echo kept >/tmp/folder/file'
equal "mv onto the same file by another route keeps the file" kept \
	"$(on 3 'settrans -ac /direct netmsg node1 && mv /mnt/mnt/tmp/folder/file /direct/tmp/folder && cat /direct/tmp/folder/file')"

change_and_stay 3 cut 1
cluster switch cut 1-3 >/dev/null
contains "the mapping needs no link but the relay's" '^wrong 0,' "$(on 1 60 "$sweep /tmp/cut 1 2")"

# Node 3 keeps reading a page of FILE that it has in memory.
watch() # FILE
{
	on 3 "($sweep ${path[3]}/$1 1 1 watch; echo status \$?) >/tmp/$1.log 2>&1 & await-text syncing /tmp/$1.log" ||
		bail_out "node 3 maps $1"
}

ends_by_sigbus() # TEXT FILE
{
	contains "$1" 'BUS$' "$(on 3 5 "await-text status /tmp/$2.log; kill -l \$(sed -n 's/^status //p' /tmp/$2.log)")"
}

# Pages fill the slow link behind the relay, so node 1 drops the kernel of node 3. Its sync waits for that.
watch stores
on 3 60 "/tests/cluster/lost-stores ${path[3]}/stores >/tmp/reader 2>&1 & await-text ready /tmp/reader" ||
	bail_out "node 3 has read half of a mapped file"
cluster switch port 3 rate 300 >/dev/null
on 3 'touch /tmp/slow; sleep 1'
on 1 'sync 2>/dev/null'
ends_by_sigbus "the news of a drop overtakes the pages at the relay" stores
cluster switch clear >/dev/null

watch lost
on 1 'netmsg stop'
ends_by_sigbus "a cached page is an error as soon as the relay loses the home node" lost
finish
