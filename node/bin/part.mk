# SPDX-License-Identifier: GPL-2.0-or-later
# The node's small commands that use the Hurd's protocols.

bin_dir := $(B)/node/bin
bin_cflags := $(STD) -O2 $(WARN) -Inode/bin -Inode/posix/include -I$(bin_dir)
# Starts a program as a translator. settrans and some tests link it.
NODE_START_TRANSLATOR := $(bin_dir)/start_translator.o $(bin_dir)/fsys_S.o

$(bin_dir)/fsys_S.c $(bin_dir)/fsys_S.h &: node/defs/hurd/fsys.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-DSERVERPREFIX=S_" tools/mig server hurd/fsys.defs $(bin_dir)/fsys_S.c $(bin_dir)/fsys_S.h

.SECONDEXPANSION:
$(bin_dir)/fsys_S.o: $(bin_dir)/fsys_S.c $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	$(NODE_CC) $(bin_cflags) -DMIG_EOPNOTSUPP=0x4000002d -w -c -o $@ $<

$(bin_dir)/start_translator.o: $(bin_dir)/fsys_S.h
$(bin_dir)/%.o: node/bin/%.c node/bin/start_translator.h node/posix/include/hurd_abi.h $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(bin_cflags) -c -o $@ $<

$(B)/node/root/bin/settrans: $(bin_dir)/settrans.o $(bin_dir)/mount_table.o $(NODE_START_TRANSLATOR) $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $(filter %.o,$^)

$(addprefix $(B)/node/root/bin/,fsysopts portinfo showtrans): $(B)/node/root/bin/%: $(bin_dir)/%.o $(bin_dir)/output.o \
		$$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $(filter %.o,$^)

$(B)/node/root/bin/settrans $(B)/node/root/bin/showtrans: $(bin_dir)/node_path.o

node_root_files += $(B)/node/root/bin/settrans $(B)/node/root/bin/portinfo $(B)/node/root/bin/fsysopts $(B)/node/root/bin/showtrans
