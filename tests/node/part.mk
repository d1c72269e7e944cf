# SPDX-License-Identifier: GPL-2.0-or-later
# Tests that run on a node. Each tests/node/posix/posix-NAME.c becomes /tests/posix-NAME.

.SECONDEXPANSION:
node_tests := $(patsubst tests/node/posix/%.c,$(B)/node/root/tests/%,$(wildcard tests/node/posix/posix-*.c))

$(node_tests): $(B)/node/root/tests/%: tests/node/posix/%.c $(wildcard tests/node/*.h tests/node/posix/*.h) $$(NODE_LIBC) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -I. -Itests/node/posix -Inode/posix/include $(node_test_flags) -o $@ $<
$(B)/node/root/tests/posix-clocks: private node_test_flags := -Wl,--wrap=host_get_uptime64
$(B)/node/root/tests/posix-cold-pages: private node_test_flags := -Wl,--wrap=thread_get_state
$(B)/node/root/tests/posix-events: private node_test_flags := -Wl,--wrap=mach_port_allocate
$(B)/node/root/tests/posix-faults: private node_test_flags := -Wl,--wrap=task_set_special_port
$(B)/node/root/tests/posix-job-control: private node_test_flags := -Wl,--wrap=proc_signal_ports,--wrap=proc_mark_stop
$(B)/node/root/tests/posix-late-memory: private node_test_flags := -Wl,--wrap=pthread_create,--wrap=pthread_mutex_lock
$(B)/node/root/tests/posix-locks: private node_test_flags := -Wl,--wrap=identity_of_server
$(B)/node/root/tests/posix-meanwhile: private node_test_flags := -Wl,--wrap=mach_msg,--wrap=mach_port_mod_refs,--wrap=__tl_unlock \
	-Wl,--wrap=_Fork,--wrap=thread_set_state
$(B)/node/root/tests/posix-queues: private node_test_flags := -Wl,--wrap=sem_post,--wrap=identity_of_server
$(B)/node/root/tests/posix-moments: private node_test_flags := -Wl,--wrap=mach_port_insert_right
$(B)/node/root/tests/posix-side-effects $(B)/node/root/tests/posix-slow-start: private node_test_flags := -Wl,--wrap=thread_resume
$(B)/node/root/tests/posix-pending: private node_test_flags := -Wl,--wrap=task_get_special_port
$(B)/node/root/tests/posix-far-starts: private node_test_flags := -Wl,--wrap=mach_msg_trap
$(B)/node/root/tests/posix-many-waiters: private node_test_flags := -Wl,--wrap=gsync_wait,--wrap=mach_msg
$(B)/node/root/tests/posix-signal-between: private node_test_flags := -Wl,--wrap=mach_msg_trap
$(B)/node/root/tests/posix-pieces: private node_test_flags := -Wl,--wrap=io_write,--wrap=io_get_conch,--wrap=socket_recv \
	-Wl,--wrap=io_read,--wrap=io_seek
$(B)/node/root/tests/posix-replies: private node_test_flags := $(B)/node/posix/name_port.o

node_root_files += $(node_tests)

# Programs that tests/cluster/*.sh run on several nodes at a time.
node_mmap_programs := $(patsubst tests/node/mmap/%.c,$(B)/node/root/tests/cluster/%,$(wildcard tests/node/mmap/*.c))

$(node_mmap_programs): $(B)/node/root/tests/cluster/%: tests/node/mmap/%.c tests/node/mmap/map.h $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -o $@ $<

node_root_files += $(node_mmap_programs)

$(B)/node/root/tests/cluster/ask-startup: tests/node/init/ask-startup.c $$(NODE_LIBC) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -o $@ $<

node_cluster_programs := $(patsubst tests/node/cluster/%.c,$(B)/node/root/tests/cluster/%,$(wildcard tests/node/cluster/*.c))

$(node_cluster_programs): $(B)/node/root/tests/cluster/%: tests/node/cluster/%.c $$(NODE_LIBC) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -I. -I$(B)/node/cluster/server $(node_test_flags) -o $@ $< $(filter %.o,$^)
$(B)/node/root/tests/cluster/storm: private node_test_flags := -Inode/posix/include -Wl,--wrap=mach_msg
$(addprefix $(B)/node/root/tests/cluster/,lost-node stale-slot): $(B)/node/cluster/server/spread_reply_user.o

node_root_files += $(B)/node/root/tests/cluster/ask-startup $(node_cluster_programs)
