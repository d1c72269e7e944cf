# SPDX-License-Identifier: GPL-2.0-or-later
# Programs that use the nodes of a cluster as one machine.

cluster_dir := $(B)/node/cluster

.SECONDEXPANSION:
$(cluster_dir)/%.o: cluster/%.c $(wildcard cluster/*.h) $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -I. -I$(cluster_dir)/server -Inode/posix/include -c -o $@ $<

cluster_programs := $(addprefix $(B)/node/root/bin/,on killall nodes pidof ps spread)
$(B)/node/root/bin/on: $(cluster_dir)/remote.o
$(B)/node/root/bin/nodes: $(cluster_dir)/server/status_user.o
$(addprefix $(B)/node/root/bin/,killall nodes ps): $(cluster_dir)/homes.o $(cluster_dir)/server/processes_user.o
$(addprefix $(B)/node/root/bin/,killall ps): $(cluster_dir)/processes.o
$(cluster_programs): $(B)/node/root/bin/%: $(cluster_dir)/%.o $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $(filter %.o,$^)


# The spread server. Its control port and its node in the file system answer the same few requests as
# those of the exec server.
spread_dir := $(cluster_dir)/server
spread_sources := $(wildcard cluster/server/*.c) cluster/processes.c $(wildcard core/place/*.c core/base/*.c)
spread_objects := $(spread_sources:%.c=$(spread_dir)/%.o)
spread_defs_spread := hurd/spread.defs
spread_defs_control := node/proc/control.defs
spread_defs_node_io := node/proc/node_io.defs
spread_defs_status := cluster/server/status.defs
spread_defs_processes := cluster/server/processes.defs
spread_servers := spread status processes control node_io
spread_stubs := $(spread_servers:%=$(spread_dir)/%_server) $(addprefix $(spread_dir)/,spread_reply_user netmsg_user processes_user)

$(spread_servers:%=$(spread_dir)/%_server.c): $(spread_dir)/%_server.c: node/defs/hurd/spread.defs $(wildcard node/proc/*.defs cluster/server/*.defs) $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS=-DSERVERPREFIX=S_ tools/mig server $(spread_defs_$*) $@ $(@:.c=.h)
$(spread_dir)/spread_reply_user.c: node/defs/hurd/spread_reply.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user $< $@ $(@:.c=.h)
$(spread_dir)/netmsg_user.c: netmsg/netmsg.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user $< $@ $(@:.c=.h)
$(spread_dir)/status_user.c $(spread_dir)/processes_user.c: $(spread_dir)/%_user.c: cluster/server/%.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user $< $@ $(@:.c=.h)
$(spread_stubs:%=%.h) $(spread_dir)/status_user.h: %.h: %.c

$(cluster_dir)/nodes.o: $(spread_dir)/status_user.h
$(cluster_dir)/homes.o $(cluster_dir)/killall.o: $(spread_dir)/processes_user.h

$(spread_objects): $(spread_dir)/%.o: %.c $(spread_stubs:%=%.h) $(wildcard cluster/*.h cluster/server/*.h core/place/*.h core/base/*.h) \
		$$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -I. -I$(spread_dir) -Inode/posix/include -c -o $@ $<
$(spread_stubs:%=%.o) $(spread_dir)/status_user.o: %.o: %.c $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	$(NODE_CC) $(STD) -O2 -w -I. -I$(spread_dir) -Inode/posix/include -c -o $@ $<
$(B)/node/root/hurd/spread: $(spread_objects) $(spread_stubs:%=%.o) $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $(filter %.o,$^)

node_root_files += $(cluster_programs) $(B)/node/root/hurd/spread
