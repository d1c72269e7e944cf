#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests all operations on port rights between real kernels. The test program runs on node 2 and
# controls a box (tests/node/rights/box.h) on node 1 and one on node 3.
. "$(dirname "$0")/../../testbed/scenario.sh"
objects=${DROVE_OBJECTS:-4}	# about which a pager tells random lies
boot 3
for k in 1 3; do
	serve "$k"
	on "$k" '/tests/cluster/box /box >/tmp/box.log 2>&1 &' || bail_out "node $k has a box"
	# A box serves no file requests. So when it runs, ls fails with another error.
	boxed() { on "$k" '! ls /box 2>&1 | grep -q "No such file"' >/dev/null 2>&1; }
	within 10 boxed || bail_out "node $k's box is there"
done
serve 2
on 2 'mkdir -p /n1 /n3 && settrans -ac /n1 netmsg node1 && settrans -ac /n3 netmsg node3' \
	>"$scratch/mount" 2>&1 || bail_out "node 2 mounts both" "$scratch/mount"

# rights-test prints "ok NAME" or "not ok NAME: why", and a summary.
run_rights() # LABEL LIMIT_S OPERANDS
{
	local line status
	on 2 "$2" "DROVE_OBJECTS=$objects /tests/cluster/rights-test $3" >"$scratch/rights" 2>&1
	status=$?
	while IFS= read -r line; do
		case $line in
		'ok '*) result ok "$1: ${line#ok }" ;;
		'not ok '*)
			echo "${line#not ok }" >"$scratch/why"
			result not "$1: ${line#not ok }" "$scratch/why" ;;
		esac
	done < <(tr -d '\r' <"$scratch/rights")	# a message of the kernel leaves one in front of a line
	contains "$1: the test program ran to its end" '^rights: [0-9]+ passed, [0-9]+ failed' \
		"$(tail -n 1 "$scratch/rights"; echo "status $status")"
}

run_rights 'memory in messages' 240 '/n1/box /n3/box --memory'
run_rights 'two and three nodes' $((240 + 2 * objects)) '/n1/box /n3/box --no-memory'
cluster switch delay 30 >/dev/null
run_rights 'a slow network' 60 '/n1/box /n3/box a_ring_between'
cluster switch clear >/dev/null
contains "wired pages and objects too large for a list hold up no flush" passed \
	"$(on 2 /tests/cluster/page-lists)"
on 1 'mkdir /plain && settrans -a /plain /hurd/tmpfs --no-promises && netmsg -s /plain &&
	{ /tests/cluster/box /plain/box >/tmp/box.log 2>&1 & }' && on 2 'mkdir /plain && settrans -a /plain netmsg node1' &&
	within 10 on 2 'ls /plain; ! ls /plain/box 2>&1 | grep -q "No such file"' || bail_out "node 2 has a cache that lives by notices"
equal "a pager of copies cannot stop netmsg by an answer that a cache watches" '0 bytes' \
	"$(on 2 '/tests/cluster/copied-answer /plain/box' 2>&1)"
for k in 1 2 3; do
	equal "node $k goes on" alive "$(on "$k" 'echo alive')"
done
finish
