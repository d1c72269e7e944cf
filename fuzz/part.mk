# SPDX-License-Identifier: GPL-2.0-or-later
# fuzz/: libFuzzer targets, each with a corpus in fuzz/corpus/TARGET.

FUZZ_CFLAGS := -std=gnu23 -g -O1 -fno-omit-frame-pointer -I$(top) -fsanitize=fuzzer,address,undefined \
	-fno-sanitize-recover=undefined
FUZZ_CORE := $(sort $(wildcard core/base/*.c core/wire/*.c))
FUZZ_TARGETS := $(patsubst fuzz/fuzz_%.c,%,$(sort $(wildcard fuzz/fuzz_*.c)))

fuzz_sources_wire := $(FUZZ_CORE)
# Two targets share the objects of a simulated node, because they take long to compile.
fuzz_node := $(FUZZ_CORE) $(sort $(wildcard core/rights/*.c sim/kernel/*.c)) \
	sim/world/node.c sim/world/node_receive.c sim/world/node_deliver.c sim/world/translate.c
fuzz_sources_rights := $(fuzz_node:%.c=$(B)/host/fuzz-objects/%.o)
fuzz_sources_liars := $(fuzz_sources_rights) $(sort $(wildcard fuzz/liars/*.c))
fuzz_sources_link := core/base/alloc.c core/base/buf.c core/base/status.c core/base/table.c $(sort $(wildcard core/link/*.c))
fuzz_sources_handshake := $(fuzz_sources_link)
fuzz_sources_trace = $(FUZZ_CORE) $(CORE_TRACE_SRC) $(B)/trace/builtin.c
fuzz_sources_trace_list := $(FUZZ_CORE) $(sort $(wildcard core/trace/*.c))
fuzz_sources_peers := netmsg/peers.c netmsg/complaint.c netmsg/keys.c core/base/status.c
fuzz_sources_session := $(fuzz_sources_link)
fuzz_sources_config := netmsg/keys.c netmsg/options.c netmsg/complaint.c core/base/status.c
fuzz_sources_configure := node/inet/configure.c core/base/status.c
fuzz_flags_configure := -Inode/inet -Dfopen=fuzz_fopen
fuzz_sources_tar := node/heap/heap.c $(patsubst %,node/tmpfs/%.c,pages directory store access tar unpack) core/base/status.c
fuzz_sources_testbed := $(patsubst %,testbed/%.c,impair delayline fabric port pcap switch switch-command marks) \
	core/base/status.c
fuzz_mach_flags := -w -fno-strict-aliasing -D_GNU_SOURCE -Ifuzz/include -Inode/defs/include -Itests/core/trace/include \
	-isystem $(B)/deb/usr/include/x86_64-linux-gnu
# For servers of the node, whose headers have the Hurd's numbers.
fuzz_server_flags := $(filter-out -D_GNU_SOURCE,$(fuzz_mach_flags)) -Inode/posix/include -DMIG_EOPNOTSUPP=0x4000002d
fuzz_sources_archive := node/init/archive.c core/base/status.c
fuzz_sources_elf := fuzz/machine/memory.c fuzz/machine/allocate.c node/proc/elf_load.c node/proc/load_budget.c core/base/status.c
fuzz_mig := $(B)/host/fuzz-mig
fuzz_machine := fuzz/machine/memory.c fuzz/machine/ports.c $(sort $(wildcard sim/kernel/*.c))
fuzz_sources_take := $(fuzz_machine) $(FUZZ_CORE) $(patsubst %,mach/%.c,take memory proxies map)
fuzz_flags_take := $(fuzz_mach_flags) -Dmalloc=fuzz_malloc
fuzz_sources_pager := fuzz/pager/threads.c fuzz/pager/kernels.c $(fuzz_machine) fuzz/machine/messages.c $(FUZZ_CORE) $(sort $(wildcard core/pages/*.c)) \
	$(filter-out %/memcpy.c %/clock.c %/timer.c %/workers.c %/assert.c %/expel.c %/holds.c %/burst.c,$(sort $(wildcard libpager/*.c))) mach/kernel_message.c \
	$(patsubst %,node/libports/%.c,create table notify references) $(patsubst %,node/musl/mach/%.c,request msg_destroy no_senders serial) \
	$(fuzz_mig)/memory_object_server.c $(fuzz_mig)/memory_object_user.c
fuzz_flags_pager := $(fuzz_mach_flags) -I$(fuzz_mig) -include fuzz/machine/waits.h -Dpthread_cond_wait=machine_wait
fuzz_tmpfs_stubs := $(patsubst %,$(fuzz_mig)/%_S.c,fs io fsys ifsock interrupt promise identity)
fuzz_client := $(fuzz_machine) $(patsubst %,fuzz/machine/%.c,messages client) $(FUZZ_CORE) $(patsubst %,node/musl/mach/%.c,request msg_destroy no_senders serial)
fuzz_sources_inet = node/heap/heap.c $(fuzz_client) fuzz/machine/clock.c $(patsubst %,node/inet/%.c,address attempt call calls_fsys calls_io calls_socket configure \
	datagram loopback message object operation options packet_queue socket status stream) $(inet_lwip_names:%=$(inet_lwip)/%.c)
fuzz_flags_inet = $(fuzz_mach_flags) -fno-sanitize=alignment -Inode/inet -Inode/inet/lwip -I$(inet_lwip)/include \
	-Inode/posix/include -DMEMP_MEM_MALLOC=1 -Dclock_gettime=fuzz_clock
# Each server has a folder for its stubs, which -I adds.
fuzz_pflocal_stubs := $(patsubst %,$(fuzz_mig)/pflocal/%.c,fs_S io_S socket_S interrupt_S fsys_S fs_reply io_reply socket_reply)
fuzz_sources_pflocal := node/heap/heap.c $(fuzz_client) $(patsubst %,fuzz/machine/%.c,mig clock) node/posix/abi_errno.c $(fuzz_pflocal_stubs) \
	$(filter-out %/main.c,$(sort $(wildcard node/pflocal/*.c)))
fuzz_flags_pflocal := $(fuzz_server_flags) -include mach.h -Inode/pflocal -I$(fuzz_mig)/pflocal -Dclock_gettime=fuzz_clock
fuzz_sources_proc := $(fuzz_client) $(patsubst %,fuzz/machine/%.c,mig clock) node/musl/mach/msg_server.c \
	$(patsubst %,node/proc/%.c,process machine spare wait post identity life groups orphans owners lingering) \
	$(patsubst %,$(fuzz_mig)/proc/%.c,process_server process_identity_server interrupt_server process_reply_user) node/posix/abi_files.c
fuzz_flags_exec := $(fuzz_server_flags) -D_GNU_SOURCE -Inode/proc -I$(fuzz_mig)/proc
fuzz_flags_proc := $(fuzz_flags_exec) -Dclock_gettime=fuzz_clock
fuzz_sources_exec := $(fuzz_client) $(patsubst %,fuzz/machine/%.c,allocate mig file) node/musl/mach/msg_server.c \
	$(patsubst %,node/proc/%.c,new_task startup_table startup_serve image elf_load elf_source load_budget) \
	$(patsubst %,$(fuzz_mig)/proc/%_server.c,exec exec_startup control node_io node_fs)
fuzz_flags_exec += -Wl,--wrap=vm_allocate,--wrap=vm_protect,--wrap=vm_write,--wrap=mach_memory_copy
fuzz_terminal_stubs := $(patsubst %,$(fuzz_mig)/terminal/%_server.c,io select tioctl tioctl_high term terminal fs control interrupt)
fuzz_sources_terminal := $(fuzz_client) $(patsubst %,fuzz/machine/%.c,mig clock) $(patsubst %,node/terminal/%.c,calls data line opens parked pts session) \
	$(fuzz_terminal_stubs)
fuzz_flags_terminal := $(fuzz_server_flags) -iquote node/terminal -I$(fuzz_mig)/terminal -Dclock_gettime=fuzz_clock
fuzz_sources_readonly := fuzz/machine/mig.c fuzz/machine/memory.c $(FUZZ_CORE) netmsg/readonly.c $(fuzz_mig)/readonly/fs_server.c
fuzz_flags_readonly := $(fuzz_server_flags) -I$(fuzz_mig)/readonly
fuzz_sources_replies := $(fuzz_client) netmsg/file_answers.c netmsg/items.c
fuzz_flags_replies := $(fuzz_server_flags)
fuzz_sources_signals := $(fuzz_client) fuzz/machine/mig.c node/posix/abi_errno.c node/posix/abi_files.c \
	$(patsubst %,$(fuzz_mig)/posix/%_server.c,msg exc)
fuzz_flags_signals := $(fuzz_server_flags) -D_GNU_SOURCE -Inode/posix -I$(fuzz_mig)/posix \
	-Dcatch_exception_raise=posix_S_exception_raise
fuzz_sources_poll := $(fuzz_client)
fuzz_flags_poll := $(fuzz_server_flags) -D_GNU_SOURCE -Inode/posix
fuzz_sources_directory := $(fuzz_client) $(patsubst %,node/posix/%.c,directory listing fd_paths lookup long_links places error abi_errno)
fuzz_flags_directory := $(fuzz_server_flags) -fno-sanitize=alignment -Inode/posix
fuzz_sources_tmpfs := node/heap/heap.c $(fuzz_client) fuzz/machine/mig.c node/posix/abi_errno.c \
	$(filter-out %/server.c %/main.c %/ramdisk.c %/filemap.c %/filemap_write.c %/pager.c %/cached_pages.c, \
	$(sort $(wildcard node/tmpfs/*.c))) $(fuzz_tmpfs_stubs) \
	core/cache/promises.c core/cache/promise_table.c
fuzz_flags_tar := -include node/heap/heap.h
fuzz_flags_tmpfs := $(filter-out -D_GNU_SOURCE,$(fuzz_mach_flags)) -include node/heap/heap.h -Inode/tmpfs -Inode/posix/include -I$(fuzz_mig) \
	-DMIG_EOPNOTSUPP=0x4000002d -Dexit=end_server -include fuzz/machine/waits.h -Dpthread_cond_wait=machine_wait
fuzz_flags_elf := $(fuzz_mach_flags) -Inode/posix/include
fuzz_libraries_link := -lsodium
fuzz_libraries_session := -lsodium
fuzz_libraries_config := -lsodium
fuzz_libraries_handshake := -lsodium
fuzz_libraries_peers := -lsodium


# MIG's server stubs, compiled for the host.
$(fuzz_mig)/netmsg_server.c: netmsg/netmsg.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS=-DNETMSG_SERVER tools/mig server netmsg/netmsg.defs $@ $(@:.c=.h)
$(fuzz_mig)/fsys_server.c: node/defs/hurd/fsys.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS=-DSERVERPREFIX=S_ tools/mig server hurd/fsys.defs $@ $(@:.c=.h)
$(fuzz_mig)/promise_S.c: core/cache/promise.defs core/cache/promise_notify.defs node/defs/hurd/hurd_types.defs node/tmpfs/translation.h \
		$(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user core/cache/promise_notify.defs $(@D)/promise_notify.c $(@D)/promise_notify.h
	MIGFLAGS="-include node/tmpfs/translation.h" tools/mig server core/cache/promise.defs $@ $(@:.c=.h)
$(filter-out %/promise_S.c,$(fuzz_tmpfs_stubs)): $(fuzz_mig)/%_S.c: node/defs/hurd/%.defs node/defs/hurd/hurd_types.defs node/tmpfs/translation.h \
		$(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-include node/tmpfs/translation.h" tools/mig server hurd/$*.defs $@ $(@:.c=.h)
$(fuzz_mig)/pflocal/%_S.c: node/defs/hurd/%.defs node/defs/hurd/hurd_types.defs node/pflocal/translation.h $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-include node/pflocal/translation.h" tools/mig server hurd/$*.defs $@ $(@:.c=.h)
$(fuzz_mig)/pflocal/%_reply.c: node/defs/hurd/%_reply.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user hurd/$*_reply.defs $@ $(@:.c=.h)
$(fuzz_mig)/posix/msg_server.c $(fuzz_mig)/posix/exc_server.c: $(fuzz_mig)/posix/%_server.c: node/defs/hurd/msg.defs \
		$(MIG_READY) node/defs/hurd/hurd_types.defs
	@mkdir -p $(@D)
	MIGFLAGS="-DSERVERPREFIX=posix_S_" tools/mig server $(posix_defs_$*) $@ $(@:.c=.h)
$(fuzz_mig)/readonly/fs_server.c: node/defs/hurd/fs.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-DSERVERPREFIX=S_" tools/mig server hurd/fs.defs $@ $(@:.c=.h)
$(fuzz_terminal_stubs): $(fuzz_mig)/terminal/%_server.c: node/terminal/io.defs $(MIG_READY) $(wildcard node/terminal/*.defs) \
		node/proc/control.defs node/defs/hurd/interrupt.defs node/defs/hurd/terminal.defs node/defs/hurd/hurd_types.defs
	@mkdir -p $(@D)
	MIGFLAGS="-DSERVERPREFIX=S_" tools/mig server $(or $(terminal_defs_$*),node/terminal/$*.defs) $@ $(@:.c=.h)
$(patsubst %,$(fuzz_mig)/proc/%_server.c,control node_io node_fs): $(fuzz_mig)/proc/%_server.c: node/proc/%.defs $(MIG_READY) \
		node/defs/hurd/hurd_types.defs
	@mkdir -p $(@D)
	MIGFLAGS="-DSERVERPREFIX=S_" tools/mig server $< $@ $(@:.c=.h)
$(fuzz_mig)/proc/%_server.c: node/defs/hurd/%.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-DSERVERPREFIX=S_ $(if $(filter exec,$*),-DSERVERCOPY)" tools/mig server hurd/$*.defs $@ $(@:.c=.h)
$(fuzz_mig)/proc/process_reply_user.c: node/defs/hurd/process_reply.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user hurd/process_reply.defs $@ $(@:.c=.h)
$(fuzz_mig)/memory_object_server.c: libpager/mig-mutate.h $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-include libpager/mig-mutate.h -prefix libpager_" tools/mig server mach/memory_object.defs $@ \
		$(@D)/memory_object_S.h
$(fuzz_mig)/memory_object_user.c: $(MIG_READY)
	@mkdir -p $(@D)
	tools/mig user mach/memory_object.defs $@ $(@:.c=.h)
fuzz_sources_control := $(FUZZ_CORE) mach/refuse.c netmsg/filesystem.c netmsg/complaint.c netmsg/request_threads.c $(fuzz_mig)/netmsg_server.c $(fuzz_mig)/fsys_server.c
fuzz_flags_control := $(fuzz_mach_flags) -I$(fuzz_mig)

fuzz_headers := $(sort $(wildcard fuzz/*.h fuzz/liars/*.h fuzz/machine/*.h fuzz/pager/*.h core/*/*.h sim/*/*.h netmsg/*.h node/tmpfs/*.h testbed/*.h fuzz/include/*.h fuzz/include/*/*.h node/init/*.h node/proc/*.h mach/*.h libpager/*.h node/inet/*.h node/inet/*/*.h node/pflocal/*.h node/terminal/*.h node/posix/*.h node/posix/include/*.h))

# Source files that some targets include as a whole.
fuzz_headers += $(patsubst %,node/%.c,tmpfs/server inet/main pflocal/main terminal/main proc/proc proc/exec proc/image_cache posix/signal_thread posix/poll posix/poll_rounds posix/poll_wait posix/select_messages)

$(fuzz_sources_rights): $(B)/host/fuzz-objects/%.o: %.c $(filter core/% sim/%,$(fuzz_headers)) fuzz/part.mk
	@mkdir -p $(@D)
	clang-19 $(FUZZ_CFLAGS) -c -o $@ $<

.SECONDEXPANSION:
$(B)/host/fuzz/%: fuzz/fuzz_%.c $$(fuzz_sources_$$*) $(fuzz_headers) fuzz/part.mk
	@mkdir -p $(@D)
	clang-19 $(FUZZ_CFLAGS) $(fuzz_flags_$*) -o $@ $< $(fuzz_sources_$*) $(fuzz_libraries_$*)

.PHONY: fuzzers
fuzzers: $(FUZZ_TARGETS:%=$(B)/host/fuzz/%)

$(B)/host/bin/fuzz: fuzz/run $(FUZZ_TARGETS:%=$(B)/host/fuzz/%)
	@mkdir -p $(@D)
	cp fuzz/run $@

# The test runs every corpus once, and each fuzzer for 1 s with new input; with DROVE_ALL for 2 s.
# On a slow machine, too, all of it must stay below the limit of one host test (testbed/test.sh).
$(B)/host/tests/fuzz: fuzz/run $(B)/host/bin/fuzz
	@mkdir -p $(@D)
	printf '#!/bin/sh\ncd "$$(dirname "$$0")/../../.." && exec $(B)/host/bin/fuzz --tap --seconds $$(($${DROVE_ALL:-0} + 1))\n' >$@
	chmod +x $@

slow_host_tests += $(B)/host/tests/fuzz
