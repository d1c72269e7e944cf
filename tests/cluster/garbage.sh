#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Sends random, cut, damaged and replayed datagrams as fast as possible, from unknown and from known
# addresses. They get no answer but cookie replies, and the service continues.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 3 --pcap "$run.pcap"
serve 1
mount_on 2 node1
on 2 'ls -lR /mnt/etc >/dev/null; cat /mnt/etc/hostname >/dev/null'

# The port of a node that has ended is free for the spray program.
cluster kill 3
sleep 0.2
spray() # SEED FROM
{
	passes "a spray from $2" timeout 30 "$B/host/spray" --seconds 5 --seed "$1" --from "$2" \
		--recorded "$run.pcap" "$run/switch/port3" 1
}

# No cache can answer for a new directory.
served() # NAME
{
	on 2 60 "mkdir /mnt/$1" && on 1 60 "test -d /$1" && on 2 60 'cat /mnt/etc/hostname'
}

spray 1 10.77.0.99
contains "the spray reaches the switch" ' port3=[a-z]*,in=[1-9][0-9]*,in_bytes=[0-9]+,out=' "$(cluster switch stats)"
# Node 1 learns the Ethernet address of 10.77.0.98 from the spray, so its answers would arrive.
contains "no answer to unknown addresses" ' and 0 other answers$' \
	"$(timeout 30 "$B/host/spray" --seconds 2 --seed 4 --from 10.77.0.98 --recorded "$run.pcap" "$run/switch/port3" 1)"
equal "the service goes on" node1 "$(served unknown)"
spray 2 10.77.0.2
equal "the service goes on after forged ones" node1 "$(served forged)"

# The service goes on during a spray, which lasts until the work is done. The link's counter shows
# that the spray has begun.
garbage_count() { on 1 'netmsg status -d' | sed -n 's/^link: .* garbage \([0-9]*\) .*/\1/p'; }
before=$(garbage_count)
spray_arrives() { [ "$(garbage_count)" -gt "$before" ]; }
"$B/host/spray" --seconds 200 --seed 3 --from 10.77.0.2 --recorded "$run.pcap" "$run/switch/port3" 1 \
	>"$scratch/spray" 2>&1 &
spraying=$!
passes "a long spray arrives" within 20 spray_arrives
equal "the service goes on meanwhile" node1 \
	"$(on 2 60 'mkdir -p /mnt/0/1/2/3/4/5/6/7/8/9' && served 0/1/2/3/4/5/6/7/8/9/meanwhile)"
passes "the spray has lasted that long" kill "$spraying"
wait "$spraying"
# The mount keeps rights to files that were read.
on 2 'settrans -ga /mnt'
no_rights() { on 1 'netmsg status -d' | grep -qE '^rights: sessions [01] ports 0 exports 0 imports 0 proxies 0 '; }
passes "no right is left without the mount" within 20 no_rights
equal "node 1 goes on" alive "$(on 1 'echo alive')"
rm -f "$run.pcap"
finish
