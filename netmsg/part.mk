# SPDX-License-Identifier: GPL-2.0-or-later
# netmsg: on the host it makes and checks keys; on the node it is the whole program.

NETMSG_CONFIG_SOURCES := netmsg/complaint.c netmsg/keys.c netmsg/peers.c netmsg/options.c
NETMSG_CONFIG_HEADERS := $(wildcard netmsg/*.h)

$(B)/host/netmsg: netmsg/main.c $(NETMSG_CONFIG_SOURCES) $(NETMSG_CONFIG_HEADERS) netmsg/part.mk
	mkdir -p $(@D)
	$(CC) $(STD) -O2 -g $(WARN) -I. -DNETMSG_KEYS_ONLY -o $@ $(filter %.c,$^) -lsodium

.PHONY: host-tests
host-tests: $(patsubst %,$(B)/host/tests/netmsg_%,border config file_cache file_writes timer)

$(B)/host/tests/netmsg_config: tests/netmsg/config.c $(NETMSG_CONFIG_SOURCES) $(NETMSG_CONFIG_HEADERS) netmsg/part.mk
	mkdir -p $(@D)
	$(CC) $(STD) -O1 -g -fsanitize=address,undefined $(WARN) -I. -o $@ $(filter %.c,$^) -lcmocka -lsodium

# The linker drops the functions that would need more of a kernel than the test has.
$(B)/host/tests/netmsg_file_writes: tests/netmsg/file_writes.c $(patsubst %,netmsg/%.c,file_writes file_answers items) \
		core/cache/loan.c core/wire/walk.c core/base/status.c $(wildcard core/*/*.h mach/*.h) $(NETMSG_CONFIG_HEADERS) \
		$(MIG_READY) netmsg/part.mk
	mkdir -p $(@D)
	$(CC) $(STD) -O1 -g -fsanitize=address,undefined -I. $(fuzz_mach_flags) -ffunction-sections -Wl,--gc-sections \
		-o $@ $(filter %.c,$^) -lcmocka

$(B)/host/tests/netmsg_file_cache: tests/netmsg/file_cache.c netmsg/file_cache.c netmsg/file_roots.c \
		core/cache/answers.c mach/map.c $(wildcard core/base/*.c core/*/*.h mach/*.h) $(NETMSG_CONFIG_HEADERS) $(MIG_READY) netmsg/part.mk
	mkdir -p $(@D)
	$(CC) $(STD) -O1 -g -fsanitize=address,undefined -I. $(fuzz_mach_flags) -ffunction-sections -Wl,--gc-sections \
		-o $@ $(filter-out netmsg/%,$(filter %.c,$^)) -lcmocka -lsodium

# Calls that these two tests never reach stay unresolved.
$(B)/host/tests/netmsg_border: tests/netmsg/border.c netmsg/border.c netmsg/items.c netmsg/permission.c core/wire/walk.c \
		$(wildcard core/*/*.h mach/*.h) $(NETMSG_CONFIG_HEADERS) $(MIG_READY) netmsg/part.mk
	mkdir -p $(@D)
	$(CC) $(STD) -O1 -g -fsanitize=address,undefined -I. $(fuzz_mach_flags) -no-pie -Wl,--unresolved-symbols=ignore-all \
		-o $@ $(filter %.c,$^) -lcmocka

$(B)/host/tests/netmsg_timer: tests/netmsg/timer.c netmsg/net.c core/base/status.c $(wildcard core/*/*.h mach/*.h netmsg/*.h) \
		$(MIG_READY) netmsg/part.mk
	mkdir -p $(@D)
	$(CC) $(STD) -O1 -g -fsanitize=address,undefined -I. $(fuzz_mach_flags) -no-pie -Wl,--unresolved-symbols=ignore-all \
		-o $@ $< core/base/status.c -lcmocka -lpthread

# ---- the node's netmsg: the engines, the layer over mach_msg, and the program
netmsg_sources := $(wildcard core/base/*.c core/cache/answers.c core/cache/loan.c core/wire/*.c core/rights/*.c core/link/*.c mach/*.c netmsg/*.c) \
	netmsg/aes/sodium.c
netmsg_objects := $(netmsg_sources:%.c=$(B)/node/netmsg/%.o)
# Of an engine only the names with its prefix are visible, so engines cannot clash.
netmsg_engines := $(B)/node/netmsg/rights.o $(B)/node/netmsg/link.o
netmsg_plain_objects := $(filter-out $(B)/node/netmsg/core/rights/% $(B)/node/netmsg/core/link/%,$(netmsg_objects))
netmsg_generated := $(B)/node/netmsg/mig
netmsg_stubs := netmsg_user netmsg_server fsys_server
netmsg_stub_objects := $(netmsg_stubs:%=$(netmsg_generated)/%.o)
netmsg_headers := $(netmsg_stubs:%=$(netmsg_generated)/%.h)
netmsg_cflags = $(STD) $(NODE_FEW_CALLS) -g -flto -mgeneral-regs-only -fno-strict-aliasing -D_GNU_SOURCE -I. -I$(netmsg_generated) \
	-DALSO_FOR_THE_HURD -I$(B)/node/libsodium/include $(WARN)

$(netmsg_generated)/netmsg_user.c $(netmsg_generated)/netmsg_user.h &: netmsg/netmsg.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user netmsg/netmsg.defs $(netmsg_generated)/netmsg_user.c $(netmsg_generated)/netmsg_user.h

$(netmsg_generated)/netmsg_server.c $(netmsg_generated)/netmsg_server.h &: netmsg/netmsg.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS=-DNETMSG_SERVER tools/mig server netmsg/netmsg.defs $(netmsg_generated)/netmsg_server.c $(netmsg_generated)/netmsg_server.h

$(netmsg_generated)/fsys_server.c $(netmsg_generated)/fsys_server.h &: node/defs/hurd/fsys.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS=-DSERVERPREFIX=S_ tools/mig server hurd/fsys.defs $(netmsg_generated)/fsys_server.c $(netmsg_generated)/fsys_server.h

$(netmsg_stub_objects): %.o: %.c $(B)/node/sysroot/lib/libc.a
	$(B)/node/cc $(filter-out -W%,$(netmsg_cflags)) -w -c -o $@ $<

$(netmsg_objects): $(B)/node/netmsg/%.o: %.c $(netmsg_headers) $(B)/node/sysroot/lib/libc.a $(B)/node/libsodium/include/sodium.h
	@mkdir -p $(@D)
	@$(B)/node/cc $(netmsg_cflags) -MMD -MP -c -o $@ $<

-include $(netmsg_objects:.o=.d)

$(B)/node/netmsg/rights.o: $(filter $(B)/node/netmsg/core/rights/%,$(netmsg_objects))
$(B)/node/netmsg/link.o: $(filter $(B)/node/netmsg/core/link/%,$(netmsg_objects))
$(netmsg_engines): $(B)/node/netmsg/%.o:
	$(B)/node/cc -r -nostdlib $(NODE_FEW_CALLS) -flto -flto-partition=one -flinker-output=nolto-rel -mgeneral-regs-only -fno-strict-aliasing -o $@ $^
	objcopy -w --keep-global-symbol='$*_*' $@

$(B)/node/root/bin/netmsg: $(netmsg_plain_objects) $(netmsg_engines) $(netmsg_stub_objects) $(B)/node/libsodium/libsodium.a
	@mkdir -p $(@D)
	$(B)/node/cc $(NODE_FEW_CALLS) -flto-partition=one -o $@ $^

node_root_files += $(B)/node/root/bin/netmsg

# ---- tests that need several nodes; tests/cluster/rights.sh runs them
$(B)/node/root/tests/cluster/box: $(patsubst %,tests/node/rights/%.c,box mapping message)
$(B)/node/root/tests/cluster/rights-test: $(patsubst %,tests/node/rights/%.c,rights memory no_room sends crowds moves hindered_moves requests pagers random_lies object_moves hand_pager large steps message paged) \
	mach/wait_for_room.c mach/proxies.c mach/map.c mach/send_once.h
$(B)/node/root/tests/cluster/rights-test: private link_options := -Wl,--wrap=mach_port_dnrequest_info
$(B)/node/root/tests/cluster/raw-lookup: tests/node/rights/raw-lookup.c tests/node/rights/message.c
$(B)/node/root/tests/cluster/mirror: tests/node/rights/mirror.c tests/node/rights/message.c
$(B)/node/root/tests/cluster/wanderer: tests/node/rights/wanderer.c tests/node/rights/message.c
$(B)/node/root/tests/cluster/litter: tests/node/rights/litter.c
$(B)/node/root/tests/cluster/crowded: tests/node/rights/crowded.c tests/node/rights/message.c
$(B)/node/root/tests/cluster/round-trips: tests/node/rights/round-trips.c tests/node/rights/message.c
$(B)/node/root/tests/cluster/precious: $(patsubst %,tests/node/rights/%.c,precious steps message)
$(B)/node/root/tests/cluster/copied-answer: $(patsubst %,tests/node/rights/%.c,copied-answer paged steps message)
$(B)/node/root/tests/cluster/unread: $(patsubst %,tests/node/rights/%.c,unread hand_pager steps message) \
	mach/memory.c $(wildcard core/base/*.c)
$(B)/node/root/tests/cluster/page-lists: $(patsubst %,tests/node/rights/%.c,page-lists steps message paged) \
	$(patsubst %,mach/%.c,controls lost_memory name_port object_pages ranges flush map workers) tests/node/clock.h
$(B)/node/root/tests/cluster/page-lists: private link_options := -Wl,--wrap=name_port_pages
rights_tests := $(addprefix $(B)/node/root/tests/cluster/,box rights-test raw-lookup mirror crowded round-trips \
	precious unread page-lists wanderer litter copied-answer)
$(rights_tests): $(wildcard tests/node/rights/*.h) $(B)/node/sysroot/lib/libc.a
	@mkdir -p $(@D)
	$(B)/node/cc $(STD) -O2 -g -D_GNU_SOURCE -I. $(WARN) $(link_options) -o $@ $(filter %.c,$^)

cache_tests := $(patsubst tests/node/cache/%.c,$(B)/node/root/tests/cluster/%,$(wildcard tests/node/cache/*.c))
$(cache_tests): $(B)/node/root/tests/cluster/%: tests/node/cache/%.c $(B)/node/sysroot/lib/libc.a
	@mkdir -p $(@D)
	$(B)/node/cc $(STD) -O2 -g $(WARN) -o $@ $<

netmsg_part_tests := $(patsubst %,$(B)/node/root/tests/netmsg-%,interrupts sockets circle stand-in discard forwards)
$(netmsg_part_tests): $(B)/node/root/tests/netmsg-%: tests/node/netmsg/%.c tests/node/posix/check.h \
		$(patsubst %,$(B)/node/netmsg/%.o,netmsg/interrupts netmsg/file_server netmsg/file_answers netmsg/items \
			netmsg/socket_names core/wire/walk core/base/status)
	@mkdir -p $(@D)
	$(B)/node/cc $(netmsg_cflags) $(link_options) -o $@ $(filter %.c %.o,$^)
$(B)/node/root/tests/netmsg-circle: $(patsubst %,$(B)/node/netmsg/netmsg/%.o,mount_circle device_numbers)
$(B)/node/root/tests/netmsg-circle: private link_options := -Wl,--wrap=io_stat,--wrap=dir_lookup
$(B)/node/root/tests/netmsg-stand-in: tests/node/posix/silent.h \
	$(patsubst %,$(B)/node/netmsg/mach/%.o,objects give kernel_message kernel_receives map name_port pager_waits resident workers)
$(B)/node/root/tests/netmsg-discard: tests/node/too_much.h $(B)/node/netmsg/core/base/buf.o \
	$(patsubst %,$(B)/node/netmsg/mach/%.o,give_build lost_memory map proxies receive refuse)
$(B)/node/root/tests/netmsg-forwards: tests/node/posix/silent.h $(B)/node/netmsg/netmsg/forward.o \
	$(patsubst %,$(B)/node/netmsg/mach/%.o,map name_port receive refuse sendable wait_for_room workers)

# The lying peer is linked with the engines' sources, to use their internal functions.
liar_sources := tests/node/rights/liar.c tests/node/rights/liar_link.c $(wildcard core/base/*.c core/link/*.c) \
	core/rights/frames.c core/wire/walk.c core/wire/zeros.c $(patsubst %,netmsg/%.c,keys peers complaint)
$(B)/node/root/tests/cluster/liar: $(liar_sources) tests/node/rights/liar_link.h $(wildcard core/*/*.h) $(NETMSG_CONFIG_HEADERS) \
		$(B)/node/libsodium/libsodium.a
	@mkdir -p $(@D)
	$(B)/node/cc $(STD) -O2 -g -D_GNU_SOURCE -I. -I$(B)/node/libsodium/include $(WARN) -o $@ $(liar_sources) \
		-Wl,--wrap=acks_add,--wrap=link_frame_write $(B)/node/libsodium/libsodium.a

node_root_files += $(rights_tests) $(B)/node/root/tests/cluster/liar $(cache_tests) $(netmsg_part_tests)
