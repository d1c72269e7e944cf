#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A peer cannot fill a node's memory with messages that nobody receives.
. "$(dirname "$0")/../../testbed/scenario.sh"
export DROVE_MEMORY_MB=320
boot 3
serve 1
mount_on 2 node1
mount_on 3 node1
on 1 '/tests/cluster/box /box >/tmp/box.log 2>&1 &'
boxed() { on 1 '! ls /box 2>&1 | grep -q "No such file"' >/dev/null 2>&1; }
within 10 boxed || bail_out "node 1 has a box"
session_of_node3() { on 3 'netmsg status -d' | grep -o '^peer node1 .* up .* session [0-9a-f]*'; }
session=$(session_of_node3) || bail_out "node 3 has a session"

serve 3
on 1 'echo text >/tmp/text' && on 3 ': >/tmp/third' && on 2 ': >/tmp/own; settrans -ac /third netmsg node3' ||
	bail_out "all nodes have a file"
stray='/tests/cluster/stray-read /mnt/tmp/text'
equal "a peer's read is served if the answer goes to that peer" 1 "$(on 2 "$stray /tmp/own")"
equal "... but not if it would go to a third node" 0 "$(on 2 "$stray /third/tmp/third")"
equal "... nor if nobody would get it, as after the end of a session" 0 "$(on 2 "$stray")"
equal "a peer cannot have a pager send pages to a third node" refused \
	"$(on 2 '/tests/cluster/unread /mnt/box third <>/third/tmp/third')"
on 2 'settrans -g /third' || bail_out "node 2 leaves node 3"

free_mib() { on 1 'cat /proc/meminfo' | awk '/^MemFree/ { print int($2 / 1024) }'; }
is_parked() { on 1 'netmsg status -d' | grep -q '^peer node2 .* threads 1\b'; }
free=$(free_mib)
[ -n "$free" ] || bail_out "node 1 tells its free memory"
has_one_copy() { [ "$(free_mib)" -ge $((free - 13)) ]; }
on 2 '/tests/cluster/unread /mnt/box long' && within 30 is_parked || bail_out "8 MiB wait for a full port"
passes "a message that waits for a full port takes its memory only once" within 5 has_one_copy
contains "... and netmsg shows it" '^peer node2 .* 8196 KiB unread' "$(on 1 'netmsg status -d')"
passes "the pages of a block or buffer are free when it ends, though its neighbours stay" on 2 '/tests/cluster/unread /mnt/box blocks'
is_behind() { on 1 'netmsg status -d' | grep -q '^peer node3 .* messages 1 waiting'; }
on 3 '/tests/cluster/unread /mnt/box behind' && within 30 is_behind || bail_out "16 MiB wait behind the 8"

contains "a peer that fills ports without a receiver loses its session" 'session ended' \
	"$(on 2 120 "/tests/cluster/unread /mnt/box $DROVE_MEMORY_MB")"
contains "... and netmsg says why" '^peer node2 .* unread messages' "$(on 1 'netmsg status -d')"
on 2 120 "/tests/cluster/unread /mnt/box $DROVE_MEMORY_MB" >/dev/null 2>&1
passes "after a second try, the node has still ended no program" on 1 'pidof box && netmsg status'
contains "another peer writes more than its limit meanwhile, because that is received" '^32\+0 records out' \
	"$(on 3 60 'dd if=/dev/zero of=/mnt/dev/null bs=1M count=32 iflag=fullblock 2>&1')"
equal "... and keeps its session" "$session" "$(session_of_node3)"
unread_kib() { on 1 'netmsg status -d' | sed -n 's/^peer node3 .* \([0-9]*\) KiB unread.*/\1/p' | grep . || echo 0; }
counts() # TEXT KIB MODE
{
	local before
	before=$(unread_kib)
	on 3 "/tests/cluster/unread /mnt/box $3" >"$scratch/mode" 2>&1 || bail_out "unread $3" "$scratch/mode"
	added_kib=$(($(unread_kib) - before))
	passes "$1" test "$added_kib" -ge "$2"
}
counts "replies that a peer orders for a port of the node count" 512 replies
counts "so do the dirty pages of a memory object that moves there, and further ones" 512 pages
counts "so do the spare rights for a port that moves there" 512 spares
counts "so do the 64 pages of a short message that waits for room" 256 parked
passes "... but only once" test "$added_kib" -lt 512
on 1 ': >/tmp/watched' || bail_out "node 1 has a file"
counts "so do the node's messages that wait for a port when it moves there" 768 'waiting </mnt/tmp/watched'
counts "so does the room for notices in ports that move there" 448 'notices </mnt/tmp/watched'
equal "... which go on getting them; the node's own port is refused" 'refused, a notice' "$(cat "$scratch/mode")"
equal "a peer cannot have a pager send pages to a port of the node" refused "$(on 3 '/tests/cluster/unread /mnt/box pager')"
passes "a waiting message is dropped if the memory has become too short for its copy" on 1 '/tests/cluster/unread /box squeeze && pidof box'
has_new_session() { on 3 'cat /mnt/etc/hostname' && [ "$(session_of_node3)" != "$session" ]; }
passes "... and its session ends" within 10 has_new_session
passes "messages that wait behind others end their session when memory is short" on 3 '/tests/cluster/unread /mnt/box backlog'
waiting_bytes() { on 1 'netmsg status -d' | awk '/^rights:/ { print $NF }'; }
passes "... and do not outlive it" test "$(waiting_bytes)" -lt $((2 << 20))
has_many_waiting() { on 1 'netmsg status -d' | grep -q '^peer node3 .* messages 1[0-9][0-9] waiting'; }
on 3 '/tests/cluster/unread /mnt/box short' || bail_out "node 3 sends short messages"
passes "a hundred short messages may wait in a shortage" within 10 has_many_waiting
session=$(session_of_node3) || bail_out "node 3 has a session"
on 1 '(/tests/cluster/unread /box pinch >/dev/null &)'
passes "... but not in a severe one, because they can keep much of the heap" within 20 has_new_session
on 1 'killall unread' || bail_out "node 1 has had very little memory until now"
passes "a message that is too long for the free memory ends its session" on 3 '/tests/cluster/unread /mnt/box giant'
passes "... before the node has to end a program" on 1 'pidof box && netmsg status'
within 10 on 3 'cat /mnt/etc/hostname' >/dev/null || bail_out "node 3 has a session again"
contains "a second peer that fills ports loses its session, too" 'session ended' \
	"$(on 3 120 "/tests/cluster/unread /mnt/box $DROVE_MEMORY_MB")"
passes "... before the two together make the node end a program" on 1 'pidof box'
on 1 'killall box'
is_served() { on 2 'dd if=/dev/zero of=/mnt/dev/null bs=1M count=2 iflag=fullblock'; }
passes "the first peer is served again when the ports have ended" within 20 is_served
on 1 '(/tests/cluster/box /box2 &) | read _ && (/tests/cluster/unread /box2 pinch &) | read _' ||
	bail_out "node 1 has a box, and very little memory"
passes "the first message that waits for a port counts with its neighbours, too" on 2 '/tests/cluster/unread /mnt/box2 records'
node3_is() { on 1 'netmsg status -d' | grep -q "^peer node3 .* $1"; }
on 1 'killall unread && head -c 1000000 /bin/sqlite3 >/large' &&
	on 2 'netmsg stop; (/tests/cluster/liar node1 hoard 54 >/tmp/liar 2>&1 &)' >/dev/null || bail_out "node 2 asks for much"
on 3 'netmsg stop; (/tests/cluster/liar node1 many-deaths 50000 >/tmp/liar 2>&1 &)' >/dev/null &&
	within 40 node3_is '50000 named' || bail_out "node 3 has named very many ports"
has_unsent() { on 1 'netmsg status -d' | grep -qE '^peer node2 .* 3[5-9][0-9]{6} unsent'; }
passes "more than a tenth of the memory may wait for a peer without a shortage" within 20 has_unsent
# The end of another session frees memory, so each try takes what has become free.
closed_in_shortage() # NODE
{
	on 1 '(/tests/cluster/unread /box2 pinch &) | read _' && on "$1" 'grep -x "down 2" /tmp/liar'
}
passes "very many ports end their session in a severe shortage" within 20 closed_in_shortage 3
passes "so do answers that the peer does not take" within 10 closed_in_shortage 2
on 3 'rm /tmp/liar; (/tests/cluster/liar node1 unfinished 100 >/tmp/liar 2>&1 &)'
passes "so do a hundred short messages that stay unfinished" within 10 closed_in_shortage 3
finish
