# SPDX-License-Identifier: GPL-2.0-or-later
# The local socket server.

pflocal_dir := $(B)/node/pflocal
pflocal_sources := $(wildcard node/pflocal/*.c)
pflocal_stubs := fs_S io_S socket_S interrupt_S fsys_S fs_reply io_reply socket_reply
pflocal_objects := $(pflocal_sources:node/pflocal/%.c=$(pflocal_dir)/%.o) $(pflocal_stubs:%=$(pflocal_dir)/%.o)
pflocal_cflags := $(STD) -O2 -mgeneral-regs-only $(WARN) -I. -Inode/pflocal -Inode/posix/include -I$(pflocal_dir)

$(pflocal_dir)/%_S.c $(pflocal_dir)/%_S.h &: node/defs/hurd/%.defs node/defs/hurd/hurd_types.defs node/pflocal/translation.h $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-include node/pflocal/translation.h" tools/mig server hurd/$*.defs $(pflocal_dir)/$*_S.c $(pflocal_dir)/$*_S.h

$(pflocal_dir)/%_reply.c $(pflocal_dir)/%_reply.h &: node/defs/hurd/%_reply.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user hurd/$*_reply.defs $(pflocal_dir)/$*_reply.c $(pflocal_dir)/$*_reply.h

.SECONDEXPANSION:
# Requests that are not implemented return EOPNOTSUPP; this is the Hurd's number.
$(pflocal_stubs:%=$(pflocal_dir)/%.o): %.o: %.c $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	$(NODE_CC) $(pflocal_cflags) -DMIG_EOPNOTSUPP=0x4000002d -w -c -o $@ $<

$(pflocal_sources:node/pflocal/%.c=$(pflocal_dir)/%.o): $(pflocal_dir)/%.o: node/pflocal/%.c $(wildcard node/pflocal/*.h mach/*.h) node/posix/include/hurd_abi.h node/posix/include/edges.h $(pflocal_stubs:%=$(pflocal_dir)/%.h) $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(pflocal_cflags) -c -o $@ $<

$(B)/node/root/hurd/pflocal: $(pflocal_objects) $(NODE_HEAP) $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $(pflocal_objects) $(NODE_HEAP)

node_root_files += $(B)/node/root/hurd/pflocal

$(B)/node/root/tests/pflocal-test: tests/node/pflocal/pflocal.c tests/node/clock.h $$(NODE_LIBC) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -I. -Inode/posix/include -o $@ $<

$(B)/node/root/tests/cluster/exchange: tests/node/pflocal/exchange.c $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -o $@ $<

node_root_files += $(B)/node/root/tests/pflocal-test $(B)/node/root/tests/cluster/exchange

# Tests on the host, of the files that call nothing of Mach's.
$(B)/host/tests/pflocal-channel: tests/node/pflocal/test_channel.c node/pflocal/channel.c node/pflocal/channel.h node/pflocal/attributes.h node/pflocal/limits.h
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -fsanitize=address,undefined $(WARN) -Inode/pflocal -Wl,--wrap=malloc -o $@ $(filter %.c,$^) -lcmocka

host-tests: $(B)/host/tests/pflocal-channel
