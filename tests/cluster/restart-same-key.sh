#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# A node that restarts with the same key begins a new epoch. Rights of the old epoch are dead,
# nothing of the old session is accepted, and new rights work. Programs do not destroy data after such a loss.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 2
serve 1

# The session ends while programs of node 2 wait for more input. Their paths work again afterwards.
# A cache would make node 1 wait for its lease.
on 1 'sqlite3 /tmp/db "create table t (n)"' && on 2 'settrans -ac /plain netmsg --no-cache node1
cd /tmp; mkfifo ready ended more; cat >writers <<"END"
m=/plain/tmp
lines() { for i in 1 2 3 4 5; do echo $i; until grep -qs $i $m/$1; do :; done; done; echo >&3; read _ <&4; }
exec 3<>ready 4<>ended
lines tee | { tee $m/tee >/dev/null; echo tee $?; } &
lines cat | { cat >$m/cat; echo cat $?; } &
lines xaa | { split - $m/x; echo split $?; } &
printf "\n%5000s" 1 2 3 4 5 >$m/sed	# such lines do not stay in the buffer of a stream
{ sed -i -n "s/ /x/p; \$r more" $m/sed; echo sed $?; } &
{ echo >&3; read _ <&4; } >more &
sqlite3 $m/db <<SQL
begin immediate; select * from t;
.system echo >&3; read _ <&4
insert into t values (1); commit;
.once /tmp/local
select 1;
.open $m/other
create table t (n);
SQL
wait
END
(sh writers | sort >sorted; mv sorted results) >/dev/null 2>&1 &
head -n 5 ready' >/dev/null && on 1 'netmsg stop; netmsg -s /; echo mine >/tmp/db-journal' || bail_out "the session of writers ends"
equal "commands fail if their gathered writes may be lost" 'cat 2 sed 1 split 2 tee 2' \
	"$(on 2 'cd /tmp; ls /plain >/dev/null; seq 5 >ended; until [ -e results ]; do sleep 0.1; done; xargs <results')"
equal "a process that has lost its lock leaves the next holder's journal alone" mine "$(on 1 'cat /tmp/db-journal')"
passes "... but writes elsewhere, and there again after a close" on 2 'test -s /tmp/local -a -s /plain/tmp/other'
equal "sed -i keeps a file that it cannot open" 1 "$(on 2 'cd /tmp; (ulimit -n 4; sed -i p local) 2>/dev/null; cat local*')"
equal "the copy of a link fails if the link cannot be read" 1 "$(on 2 'cd /tmp; ln -s x link
	{ until [ -s asked ]; do :; done; rm link; echo y; } | cp -Pi link local 2>asked; echo $?')"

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

# Only netmsg dies, so that it is back long before node 2 could notice its silence.
on 1 'killall -KILL netmsg; while pidof netmsg || pidof page-guard; do sleep 0.1; done' >/dev/null || bail_out "netmsg is killed"
serve 1
passes "a netmsg that starts again has its peer replace the old session" within $((peer_timeout_s / 2)) \
	on 1 'netmsg status | grep -qE "^node2 +[0-9.:]+ +connected"'
equal "... so the first use of the mount works" new "$(on 2 'echo new >/mnt/srv/again && cat /mnt/srv/again' 2>&1)"

# Node 2 learns of this restart only while it mounts: a peer that is listed by name gets no greeting.
cluster kill 1
cluster start 1 >"$scratch/start" 2>&1 || bail_out "node 1 starts once more" "$scratch/start"
on 1 "sed -i 's/ 10.77.0.2 / node2 /' /etc/netmsg/authorized_peers" || bail_out "node 1 lists node 2 by name"
serve 1
equal "a host that has just restarted can be mounted" node1 \
	"$(on 2 'settrans -a /mnt netmsg node1 && cat /mnt/etc/hostname' 2>&1)"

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
