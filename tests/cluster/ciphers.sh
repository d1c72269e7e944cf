#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Two nodes with real processors use AES. An emulated node keeps both ends at ChaCha20.
. "$(dirname "$0")/../../testbed/scenario.sh"

# copies_with CIPHER: node 2 reads a program of node 1, and the session has this cipher.
copies_with()
{
	mount_on 2 node1
	passes "$1 carries a file" on 2 'cmp /mnt/bin/netmsg /bin/netmsg'
	contains "the session uses $1" "^peer node2 .* cipher $1" "$(on 1 'netmsg status -d')"
}

# With this option QEMU does not tell the nodes that it emulates them.
DROVE_QEMU_OPTIONS='-cpu max,tcg-cpuid=off' boot 2
serve 1
copies_with AES-256-GCM

cluster kill 2
DROVE_ACCEL=tcg cluster start 2 >"$scratch/start" 2>&1 || bail_out "node 2 starts again" "$scratch/start"
copies_with ChaCha20-Poly1305
finish
