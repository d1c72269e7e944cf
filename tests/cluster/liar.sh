#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests a hostile peer with valid keys. Its session ends, and nobody else is harmed.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2
serve 1
closed=2			# LINK_DOWN_PEER
fault=3				# the reason that the peer gets: LINK_DOWN_FAULT

lies() # TEXT WANTED LIE...
{
	equal "$1" "$2" "$(on 2 150 "/tests/cluster/liar node1 $3")"
	contains "... and netmsg goes on" '^serving +/' "$(on 1 'netmsg status')"
}

end_liar() { on 2 'killall liar && while pidof liar; do sleep 0.1; done' >/dev/null; }

lies "a peer may ask for its root" up nothing
lies "a message of a size that the kernel does not take" "down $fault" odd-size
lies "messages of all kinds" up "all-bodies $(amount 1000 3000)"
lies "rights to 20000 ports that do not exist" up 'many-rights 4'
nothing=' ports ([01]) exports \1 imports 0 proxies 0 '	# only the root is left, while there is a session
nothing_left() { on 1 'netmsg status -d' | grep -qE "$nothing"; }
within 30 nothing_left
contains "... of which nothing is left" "$nothing" "$(on 1 'netmsg status -d')"
lies "more requests for a root than can be answered" "down $fault" 'many-roots 100000'
on 1 'cp /bin/sqlite3 /large; cat /bin/sqlite3 /bin/sqlite3 >>/large; echo text >/doomed' || bail_out "node 1 has files"
lies "a burst of costly messages does not hold up another port" up 'burst 1'
lies "answers to send rights that get no credit" "down $closed" 'no-credit 400'
# The kernel keeps five pages for each full port.
on 2 100 '/tests/cluster/liar node1 full-queues 20 >/dev/null 2>&1 &'
counted() { on 1 'netmsg status -d' | grep -qE '^peer node2 .* [3-9][0-9]{5} unsent'; }
passes "short answers that wait in the kernel count as pages" within 40 counted
end_liar
# The peer requests nine hundred answers of a megabyte each, and acknowledges none of them.
on 2 100 '/tests/cluster/liar node1 greedy 900 >/dev/null 2>&1 &'
poll() { on 1 'netmsg status -d' | grep '^peer node2 ' | tee -a "$scratch/polls"; }
asked() { [[ $(poll) =~ \ arriving\ [0-9]{7,}\ unsent ]]; }
passes "a peer requests much data and receives none" within 20 asked
left() { [[ $(poll) = *' down '* ]]; }
passes "... netmsg frees that soon" within 40 left
passes "... while the peer still runs" end_liar
most=$(sed -n 's/.* \([0-9]*\) unsent.*/\1/p' "$scratch/polls" | sort -n | tail -n 1)
passes "... and never keeps much of it ($most bytes)" test "$most" -lt 200000000
on 1 "netmsg stop; sed -i '/node2/s/\$/ ro/' /etc/netmsg/authorized_peers; netmsg -s /" >"$scratch/ro" 2>&1 ||
	bail_out "node 1 lets node 2 read only" "$scratch/ro"
for try in 1 2 3 4 5; do
	on 2 60 '/tests/cluster/liar node1 unlink-and-leave' >/dev/null
done
equal "a peer with the option ro cannot delete a file by ending its session" text "$(on 1 'cat /doomed')"
on 1 "netmsg stop; sed -i 's/ ro\$//' /etc/netmsg/authorized_peers; netmsg -t 60 -s /" >"$scratch/rw" 2>&1 ||
	bail_out "node 1 lets node 2 write" "$scratch/rw"
# The link's queue takes some 30,000 answers. The others wait outside.
on 2 100 '/tests/cluster/liar node1 many-markers 80000 >/dev/null 2>&1 &'
records=' 2[0-9]{7} unsent'
has_records() { [[ $(poll) =~ $records ]]; }
within 40 has_records
contains "unsent control frames count with their records" "$records" "$(tail -n 1 "$scratch/polls")"
end_liar
lies "a peer that may write can delete a file" up unlink
passes "... and the file is gone" on 1 'test ! -e /doomed'
mount_on 2 node1
equal "the honest netmsg of the same node is served" node1 "$(on 2 'cat /mnt/etc/hostname')"
on 2 'netmsg stop' >/dev/null && on 1 'settrans -ac /silent /hurd/tmpfs && netmsg -s /silent &&
	kill -STOP $(pidof tmpfs | xargs -n 1 | sort -n | tail -n 1)' >/dev/null || bail_out "node 1 serves a silent directory"
lies "requests for a root still count after their session" refused old-roots
finish
