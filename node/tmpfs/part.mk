# SPDX-License-Identifier: GPL-2.0-or-later
# The memory file server.

tmpfs_dir := $(B)/node/tmpfs
tmpfs_pure := pages directory store access locks tar unpack
tmpfs_sources := $(wildcard node/tmpfs/*.c)
tmpfs_engine := core/cache/promises core/cache/promise_table core/wire/walk core/base/alloc core/base/status
tmpfs_stubs := fs_S io_S fsys_S ifsock_S interrupt_S promise_S identity_S
tmpfs_objects := $(tmpfs_sources:node/tmpfs/%.c=$(tmpfs_dir)/%.o) $(tmpfs_stubs:%=$(tmpfs_dir)/%.o) \
	$(tmpfs_engine:%=$(tmpfs_dir)/%.o) $(tmpfs_dir)/promise_notify.o $(tmpfs_dir)/disk.o
tmpfs_cflags := $(STD) -O2 -mgeneral-regs-only $(WARN) $(NODE_HEAP_COUNTED) -I. -Inode/tmpfs -Inode/posix/include -I$(tmpfs_dir)

$(tmpfs_dir)/%_S.c $(tmpfs_dir)/%_S.h &: node/defs/hurd/%.defs node/defs/hurd/hurd_types.defs node/tmpfs/translation.h $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-include node/tmpfs/translation.h" tools/mig server hurd/$*.defs $(tmpfs_dir)/$*_S.c $(tmpfs_dir)/$*_S.h

$(tmpfs_dir)/promise_S.c $(tmpfs_dir)/promise_S.h &: core/cache/promise.defs node/defs/hurd/hurd_types.defs node/tmpfs/translation.h $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-include node/tmpfs/translation.h" tools/mig server core/cache/promise.defs $(tmpfs_dir)/promise_S.c $(tmpfs_dir)/promise_S.h

$(tmpfs_dir)/promise_notify.c $(tmpfs_dir)/promise_notify.h &: core/cache/promise_notify.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user core/cache/promise_notify.defs $(tmpfs_dir)/promise_notify.c $(tmpfs_dir)/promise_notify.h

$(tmpfs_dir)/disk.c $(tmpfs_dir)/disk.h &: node/init/disk.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user node/init/disk.defs $(tmpfs_dir)/disk.c $(tmpfs_dir)/disk.h

$(tmpfs_dir)/main.o: $(tmpfs_dir)/disk.h

.SECONDEXPANSION:
$(tmpfs_dir)/promise_notify.o $(tmpfs_dir)/disk.o: %.o: %.c $$(NODE_HEADERS)
	$(NODE_CC) $(tmpfs_cflags) -w -c -o $@ $<

$(tmpfs_engine:%=$(tmpfs_dir)/%.o): $(tmpfs_dir)/%.o: %.c $(wildcard core/cache/*.h core/wire/*.h core/base/*.h) $$(NODE_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 -mgeneral-regs-only $(WARN) -I. -c -o $@ $<

# Requests that are not implemented return EOPNOTSUPP; this is the Hurd's number.
$(tmpfs_dir)/%_S.o: $(tmpfs_dir)/%_S.c $(wildcard node/tmpfs/*.h) $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	$(NODE_CC) $(tmpfs_cflags) -DMIG_EOPNOTSUPP=0x4000002d -w -c -o $@ $<

$(tmpfs_dir)/%.o: node/tmpfs/%.c $(wildcard node/tmpfs/*.h core/cache/*.h mach/*.h) $(tmpfs_dir)/promise_notify.h node/posix/include/hurd_abi.h $(tmpfs_stubs:%=$(tmpfs_dir)/%.h) $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(tmpfs_cflags) -c -o $@ $<

$(B)/node/root/hurd/tmpfs: $(tmpfs_objects) $(NODE_HEAP) $$(NODE_PAGER) $$(NODE_PORTS) $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $(tmpfs_objects) $(NODE_HEAP) $(NODE_PAGER) $(NODE_PORTS)

$(patsubst %,$(tmpfs_dir)/%.o,filemap filemap_write pager cached_pages): $$(NODE_PAGER_HEADERS) $$(NODE_PORTS_HEADER)

node_root_files += $(B)/node/root/hurd/tmpfs
tmpfs_test_dir := $(B)/node/tests/tmpfs
tmpfs_test_sources := $(filter-out tests/node/tmpfs/test_%,$(wildcard tests/node/tmpfs/*.c))

.SECONDEXPANSION:
$(tmpfs_test_dir)/%.o: tests/node/tmpfs/%.c tests/node/clock.h tests/node/tmpfs/check.h tests/node/posix/silent.h node/bin/start_translator.h node/posix/include/hurd_abi.h $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -I. -Itests/node/tmpfs -Inode/bin -Inode/posix/include -c -o $@ $<

$(B)/node/root/tests/tmpfs-conformance: $(tmpfs_test_sources:tests/node/tmpfs/%.c=$(tmpfs_test_dir)/%.o) $$(NODE_START_TRANSLATOR) $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $(filter %.o,$^)

node_root_files += $(B)/node/root/tests/tmpfs-conformance

# Tests on the host, of the files that call nothing of Mach's.
tmpfs_host_objects := $(tmpfs_pure:%=$(B)/host/tmpfs/%.o) $(B)/host/tmpfs/heap.o
tmpfs_host_tests := $(patsubst tests/node/tmpfs/test_%.c,$(B)/host/tests/tmpfs-%,$(wildcard tests/node/tmpfs/test_*.c))

$(B)/host/tmpfs/%.o: node/tmpfs/%.c $(wildcard node/tmpfs/*.h)
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -fsanitize=address,undefined $(WARN) $(NODE_HEAP_COUNTED) -c -o $@ $<

$(B)/host/tmpfs/heap.o: node/heap/heap.c node/heap/heap.h
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -fsanitize=address,undefined $(WARN) -c -o $@ $<

$(tmpfs_host_tests): $(B)/host/tests/tmpfs-%: tests/node/tmpfs/test_%.c tests/node/tmpfs/memory.h $(wildcard node/tmpfs/*.h) $(tmpfs_host_objects)
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -fsanitize=address,undefined $(WARN) -Wno-unused-function -Inode/tmpfs -o $@ $< $(tmpfs_host_objects) -lcmocka

host-tests: $(tmpfs_host_tests)
