# SPDX-License-Identifier: GPL-2.0-or-later
# Rules for all parts of the bare node.

# Third-party sources and binaries come from Debian.
$(B)/src/.%:
	tools/packages src $*

$(B)/deb/.%:
	tools/packages deb $*

# For the programs that pass on the messages of others. After each switch of tasks, QEMU must look
# up the target of each call and return again. So calls cost more than longer code.
NODE_FEW_CALLS := -O2 --param max-inline-insns-auto=120 --param inline-unit-growth=300 \
	--param large-function-growth=1000

.PHONY: node
all: node
