#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests wrong keys, hosts and files. Each causes a clear error in one line, or silence where that is
# intended, and the service continues.
. "$(dirname "$0")/../../testbed/scenario.sh"
[ -s "$B/demo/bench.tar" ] || bail_out "the benchmark programs are built: make bench-data"
boot 3 --input "1:$B/demo/bench.tar"
etc=/etc/netmsg

# Mounts a host that cannot be reached. That must end in time, with an error that matches PATTERN.
use_fails() # TEXT MOUNT HOST PATTERN
{
	local start out
	start=$(now_ms)
	out=$(on 2 60 "mkdir -p $2 && settrans -ac $2 netmsg $3 2>&1; echo set \$?; ls $2/etc 2>&1; echo used \$?")
	contains "$1" "^netmsg: $3$4.* set 1 ls: .* used 1\$" "$(xargs -d '\n' <<<"$out")"
	at_most "$1: in time" $((peer_timeout_s + slack_s)) $(($(now_ms) - start))
}

unlisted=": not in $etc/authorized_peers"
silent=" .*: no answer within $peer_timeout_s s"
still_silent=" .*: no answer within 2 s"
use_fails "an unknown host name" /m1 nowhere "$unlisted"
use_fails "a host that is not in authorized_peers" /m2 10.77.0.77 "$unlisted"
use_fails "the server is not running" /m3 node1 "$silent"
start=$(now_ms)
use_fails "a host that was silent is asked again" /m3 node1 "$still_silent"
at_most "... without a second timeout" $((peer_timeout_s - slack_s)) $(($(now_ms) - start))
# The cut loses node 1's greeting, so node 2 must find it by asking.
cluster switch cut 1-2 >/dev/null && serve 1 && cluster switch heal >/dev/null || bail_out "node 1 is back"
equal "... and can be used as soon as it is back" node1 "$(on 2 'settrans -a /m3 netmsg node1 && cat /m3/etc/hostname' 2>&1)"
on 1 'netmsg stop' || bail_out "node 1 stops serving"
start=$(now_ms)
use_fails "a host that has stopped" /stopped node1 "$still_silent"
at_most "... costs no timeout" $((peer_timeout_s - slack_s)) $(($(now_ms) - start))

# A mount tells its standard error why a lookup fails.
lazy='settrans -ac /lazy netmsg --lazy nowhere'
contains "a mount whose standard error has no reader goes on" 'Host is down' \
	"$(on 2 "mkdir /lazy; $lazy 2>&1 | true; ls /lazy/etc 2>&1; settrans -fg /lazy")"
contains "... and so does one whose standard error is full" 'Host is down' \
	"$(on 2 "mkfifo /tmp/full; { head -c 65536 /dev/zero >&3; $lazy 2>&3; timeout -s KILL 20 ls /lazy/etc 2>&1
		settrans -fg /lazy; } 3<>/tmp/full")"

# Node 3 gets a second Internet server in several ways. It must still refuse a connection.
answers() { contains "$1" 'refused' "$(on 2 "timeout 5 nc ${2:-10.77.0.3} 1 2>&1")"; }
inet='/hurd/inet --config=/etc/network'
on 3 "$inet" >/dev/null 2>&1
answers "inet that is started by hand leaves the card alone"
contains "inet with a socket does not go away" 'in use' \
	"$(on 3 "nc -l -p 7 & until grep -q '^sockets 1' /servers/socket/2; do :; done
		settrans -ag /servers/socket/2 $inet 2>&1; kill \$!")"
answers "... and keeps the card"
on 3 'settrans -afg /servers/socket/2 /hurd/inet --address=10.77.0.33 && cat /servers/socket/2' >/dev/null
answers "inet that replaces another one gets the card" 10.77.0.33
# A card without a driver would write to free memory, and interrupt without end.
on 3 'kill -9 $(pidof inet) && while pidof inet; do sleep 0.1; done' >/dev/null || bail_out "inet is killed"
frames() { cluster switch stats | sed 's/.* port3=[^ ]*,out=\([0-9]*\),.*/\1/'; }
frame_comes() { on 2 'timeout 0.3 nc 10.77.0.33 1' >/dev/null 2>&1; [ "$(frames)" -gt "$before" ]; }
before=$(frames)
within 20 frame_comes || bail_out "node 3 gets a frame"
passes "a node survives frames for a killed inet" on 3 10 "settrans -a /servers/socket/2 $inet && cat /servers/socket/2"
answers "... and the next inet gets the card"
cluster kill 3
use_fails "a host that does not answer" /m4 node3 "$silent"

# Node 1 would wait an hour for node 3.
serve 1 -t 3600
fails_with "a running netmsg does not go back to a default" 1 'runs already, with -t 3600;' 'netmsg -t 10 -s /'
equal "a mount that --nesting hides does not wait for its host" below "$(on 1 'settrans -ac /disk /hurd/tmpfs 1M
	mkdir -p /disk/m/below; settrans -a /disk/m netmsg --lazy --nesting=0 node3 && ls /disk/m')"
passes "it does not open the directory below it unasked" on 1 '/tests/cluster/unopened /disk/m'
on 1 'settrans -g /disk/m'
passes "netmsg answers while many mounts wait for their host" on 1 60 'for k in $(seq 9); do
	settrans -ac /dead$k netmsg --lazy node3 || exit; test -e /dead$k/etc & done; sleep 1; netmsg status'
on 1 60 'for k in $(seq 9); do settrans -g /dead$k; done; netmsg stop' || bail_out "node 1 stops waiting"

fails_with "a key that others can read" 1 "$etc/key.*(mode|read|0600)" \
	"chmod 644 $etc/key; netmsg -s /; s=\$?; chmod 600 $etc/key; exit \$s"
fails_with "no key" 1 '/nokey' 'netmsg -k /nokey -s /'
fails_with "a file that holds no key" 1 '/tmp/badkey' \
	'(umask 077; echo nonsense >/tmp/badkey); netmsg -k /tmp/badkey -s /'
fails_with "keygen does not overwrite" 1 "$etc/key.*exist" "netmsg keygen $etc/key"
fails_with "authorized_peers with a bad line names file and line" 1 '/tmp/peers:3' \
	"{ cat $etc/authorized_peers; echo; } | head -n 2 >/tmp/peers; echo 'rubbish here' >>/tmp/peers
	chmod 600 /tmp/peers; netmsg -a /tmp/peers -s /"
fails_with "no authorized_peers" 1 '/nopeers' 'netmsg -a /nopeers -s /'
fails_with "an unknown option" 1 'help' 'netmsg --frobnicate'

on 1 '/bench/netbench udp-server 2345 >/dev/null 2>&1 & echo $! >/tmp/pid
	until /bench/netbench udp-client 127.0.0.1 2345 1 1 >/dev/null 2>&1; do sleep 0.1; done' || bail_out "a program has the port"
fails_with "the port is in use" 1 '(2345.*(in use|used)|in use.*2345)' 'netmsg -s /'
on 1 'kill $(cat /tmp/pid); until grep -q "^sockets 0" /servers/socket/2; do sleep 0.1; done' || bail_out "the port is free"
# Programs that stay in the background get a pipe in several places.
passes "netmsg keeps no pipe of its starter open" \
	on 1 'settrans -ac /busy /hurd/tmpfs 1M && cd /busy && netmsg -s / 2>&1 9>&1 | timeout 10 cat'
passes "... and no directory busy" within 10 on 1 'settrans -g /busy'
passes "a translator keeps only its standard error" on 1 'settrans -ac /idle /hurd/tmpfs 1M 9>&1 | timeout 10 cat && [ -d /idle ]'
passes "a mount on a second disk starts netmsg" on 2 60 'netmsg stop; settrans -ac /disk /hurd/tmpfs 1M &&
	settrans -ac /disk/m netmsg --lazy node1 && cat /disk/m/etc/hostname && settrans -g /disk/m'
passes "... and leaves the disk free when it is removed" within 30 on 2 'settrans -g /disk'
mount_on 2 node1
equal "the service goes on" node1 "$(on 2 'cat /mnt/etc/hostname')"

# Node 2 makes a new key, which node 1 does not know. Node 1 does not answer it.
on 2 'netmsg stop; rm /etc/netmsg/key && netmsg keygen' >/dev/null 2>&1
use_fails "a key that the other side does not know" /m5 node1 "$silent"
equal "node 1 goes on" alive "$(on 1 'echo alive')"
finish
