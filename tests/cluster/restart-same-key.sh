#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A node that restarts with the same key begins a new epoch. Rights of the old epoch are dead,
# nothing of the old session is accepted, and new rights work.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2
serve 1
mount_on 2 node1

on 1 'mkdir -p /srv && { echo one; echo two; } >/srv/lines && cd /srv && touch $(seq 100)' || bail_out "node 1 has a file"
on 2 'cat >/tmp/holder <<"END"
exec 3</mnt/srv/lines
read first <&3
# find waits at the first name. One request does not bring all the names.
find /mnt/srv -name lines -exec sh -c "echo $first >/tmp/held; until [ -e /tmp/go ]; do sleep 1; done" \; 2>/tmp/errors
echo $? >/tmp/statuses
for reader in sort gzip sh "read line"; do $reader <&3; echo $? >>/tmp/statuses; done 2>>/tmp/errors
sh -i +m <&3
sh -i +m -c "read line" <&3; echo $? >>/tmp/statuses
cat <&3 >/tmp/after 2>/tmp/after.err
echo $? >/tmp/after.status
END
rm -f /tmp/go; sh /tmp/holder >/dev/null 2>&1 &' || bail_out "node 2 holds an open file"
held() { [ -n "$(on 2 'cat /tmp/held 2>/dev/null')" ]; }
passes "node 2 holds a right of the old epoch" within 20 held

cluster kill 1
cluster start 1 >"$scratch/start" 2>&1 || bail_out "node 1 starts again" "$scratch/start"
serve 1
on 1 'mkdir -p /srv && { echo one; echo two; } >/srv/lines && cd /srv && touch $(seq 100)' || bail_out "node 1 has the file again"
back() { [ "$(on 2 20 'cat /mnt/srv/lines' 2>/dev/null)" = $'one\ntwo' ]; }
passes "new rights work" within 30 back
on 2 'touch /tmp/go'
done_holding() { [ -n "$(on 2 'cat /tmp/after.status 2>/dev/null')" ]; }
passes "the holder of the old right is not stuck" within $((peer_timeout_s + slack_s)) done_holding
contains "the old right is dead" '^[1-9]' "$(on 2 'cat /tmp/after.status')"
equal "nothing was read by the old right" '' "$(on 2 'cat /tmp/after')"
equal "commands do not take lost input for its end" '2 2 2 2 2 2' "$(on 2 'xargs </tmp/statuses')"
equal "... and each says so" 5 "$(on 2 'grep -c "read.*I/O error" /tmp/errors')"

on 1 'settrans -fga /servers/socket/2 /hurd/inet --config=/etc/network' || bail_out "node 1 has a new network server"
passes "netmsg goes on after a restart of the network server" within 30 on 2 'touch /mnt/srv/again'
fails_with "a running netmsg cannot get another -t" 1 'runs already, with -t 10;' 'netmsg -t 60 -s /'

# It takes time to notice the death, and to try a new connection. All users together wait for that
# only once.
users=40
cluster kill 1
start=$(now_ms)
told=$(on 2 200 "for i in \$(seq $users); do ls /mnt >/dev/null 2>/tmp/told.\$i & done; wait; cat /tmp/told.* | grep -c '^ls: /mnt: '")
took=$(($(now_ms) - start))
equal "$users users of a mount whose host is gone get an error" "$users" "$told"
at_most "$users users of a mount whose host is gone wait for it together" $((2 * (peer_timeout_s + slack_s))) "$took"

equal "netmsg stop waits until a slow server has ended" 000 "$(on 2 120 'netmsg stop; (while :; do :; done) &
	for i in 1 2 3; do nice -n 19 netmsg -s / && netmsg stop && ! netmsg status >/dev/null 2>&1; printf $?; done; kill $!')"
finish
