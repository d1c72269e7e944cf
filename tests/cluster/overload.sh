#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Many programs of a small node write to another node, faster than the link takes their data.
. "$(dirname "$0")/../../testbed/scenario.sh"
export DROVE_MEMORY_MB=256
boot 2 --join
on 1 'head -c 1048576 /dev/urandom >/tmp/data; mkdir /n/node2/tmp/to' || bail_out "node 1 has data to write"
write='dd if=/tmp/data of=/n/node2/tmp/to/$((i % 16)) conv=notrunc bs=1M 2>/dev/null'

free_mib() { on 1 'grep MemFree /proc/meminfo' | awk '{ print int ($2 / 1024) }'; }
before=$(free_mib)
cluster switch rate 2000 >/dev/null
on 1 "for i in \$(seq 24); do $write && echo ok & done >>/tmp/results; sleep 3" >/dev/null
used_mib=$((before - $(free_mib)))
cluster switch clear >/dev/null
passes "24 programs wait with 1 MiB each, and nobody copies it: $used_mib MiB" test "$used_mib" -gt 0 -a "$used_mib" -lt 48
have_written() { [ "$(on 1 'grep -c ok /tmp/results')" = 24 ]; }
passes "... and all of them succeed" within 60 have_written

cluster switch rate 40000 >/dev/null
# init ends some writers, and their messages stay.  It may end the console's shell, too.
on 1 "(for i in \$(seq 120); do (until [ -e /tmp/stop ]; do $write; done) & done) >/dev/null 2>&1 &" >/dev/null 2>&1
is_short() { [ "$(grep -ac 'little memory is left' "$run/node1/console.log")" -ge 5 ]; }
passes "120 of them use up the memory again and again" within 90 is_short
sleep 4
cluster switch clear >/dev/null
stop() { on 2 20 ': >/n/node1/tmp/stop' >/dev/null 2>&1; }
passes "... and the node still serves its files" within 90 stop
is_calm() { on 1 20 ps >"$scratch/ps" 2>&1 && grep -q 'node1 .*netmsg -s' "$scratch/ps" && ! grep -q ' dd ' "$scratch/ps"; }
passes "... and runs programs" within 90 is_calm
equal "... and writes to the other node" written "$(on 1 'echo written >/n/node2/tmp/last; cat /n/node2/tmp/last')"
finish
