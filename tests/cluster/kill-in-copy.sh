#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Node 1 dies in the middle of a copy. Node 2's command ends with an error in time, node 2 keeps
# running, and the mount works again when node 1 is back.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot_with_data 2
serve 1
mount_on 2 node1
counter='/tests/cluster/counter /mnt/tmp/counter'
on 2 "$counter make >/dev/null; ($counter watch 1; echo status \$?) >/tmp/watched 2>&1 &
	await-text watching /tmp/watched" || bail_out "node 2 maps a file"
on 2 '(/mnt/bin/sh -c "echo runs; while :; do sleep 1; done"; echo status $?) >/tmp/far 2>&1 &
	await-text runs /tmp/far' || bail_out "node 2 runs a program of node 1"
on 2 '/tests/cluster/lost-writes /mnt/tmp >/tmp/closed 2>&1 &
	until [ -s /tmp/closed ]; do sleep 0.1; done' || bail_out "node 2 writes to files"

# The network is so slow that the copy cannot be complete when the node dies.
cluster switch rate 10000 >/dev/null
on 2 '(cp /mnt/srv/big /tmp/big 2>/tmp/cp.err; echo $? >/tmp/cp.status) >/dev/null 2>&1 &
	until [ -s /tmp/big ]; do sleep 0.1; done' || bail_out "the copy begins"
cluster kill 1
killed=$(now_ms)
on 2 60 'until [ -s /tmp/cp.status ]; do sleep 0.1; done' >/dev/null
at_most "the copy ends within the configured time" $((peer_timeout_s + slack_s)) $(($(now_ms) - killed))
contains "memory of the dead node is a bus error, not old data" 'status 135$' \
	"$(on 2 'until grep status /tmp/watched; do sleep 0.1; done; sleep 0.2')"
contains "... and so is the code of its program" 'status 135$' "$(on 2 'until grep status /tmp/far; do sleep 0.1; done')"
equal "close tells of writes that may be lost" 'in time: ok synced: ok unsynced: EIO' \
	"$(on 2 'await-text unsynced /tmp/closed; xargs </tmp/closed')"
contains "the copy ends with an error" '^[1-9]' "$(on 2 'cat /tmp/cp.status')"
contains "the error is one line" '^1$' "$(on 2 'wc -l </tmp/cp.err' | tr -d ' ')"
contains "a part of the file was copied" '^[1-9][0-9]*$' "$(on 2 'wc -c </tmp/big' | tr -d ' ')"
equal "node 2 goes on" "going on" "$(on 2 'echo going on')"
started=$(now_ms)
said=$(on 2 60 'for i in 1 2 3; do cat /mnt/etc/hostname 2>/dev/null & done; wait' 2>&1)
at_most "using the dead mount ends in time" $((peer_timeout_s + slack_s)) $(($(now_ms) - started))
at_most "... without a second timeout" $((peer_timeout_s - slack_s)) $(($(now_ms) - started))
equal "... and the mount tells the reason once, not for each user" 1 "$(grep -c 'netmsg: node1.*no answer' <<<"$said")"

cluster switch clear >/dev/null
cluster start 1 >"$scratch/start" 2>&1 || bail_out "node 1 starts again" "$scratch/start"
serve 1
back() { [ "$(on 2 20 'cat /mnt/etc/hostname' 2>/dev/null)" = node1 ]; }
passes "the mount works again" within 30 back
equal "the file is read correctly" "$(big_sum)" "$(on 2 90 'sha256sum </mnt/srv/big | cut -c 1-64')"
finish
