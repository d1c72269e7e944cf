# SPDX-License-Identifier: GPL-2.0-or-later
# The POSIX calls; they go into libc.a (node/musl/part.mk).

.SECONDEXPANSION:
posix_sources := $(wildcard node/posix/*.c)
posix_objects := $(posix_sources:node/posix/%.c=$(B)/node/posix/%.o)
posix_mach_headers := $(patsubst %,mach/%.h,anonymous dead_port drop_port limits machine_bytes refer_port mapping name_port priority unsent whole)

# These files need musl's internal headers (struct pthread).
posix_musl := $(B)/node/musl
posix_internal := threads thread_list interrupt signal_kick signal_post signal_stop fork jump robust turns
$(posix_internal:%=$(B)/node/posix/%.o): posix_extra = -D_XOPEN_SOURCE=700 -I$(posix_musl)/arch/x86_64 \
	-I$(posix_musl)/arch/generic -I$(posix_musl)/src/include -I$(posix_musl)/src/internal -Wno-unused-value -Wno-shadow -Wno-parentheses -Wno-sign-compare -Wno-strict-prototypes

# The files are optimized as one, because each return costs an emulator a search for its target.
# These are left out: they have assembly outside of functions, whose names the optimizer cannot see.
posix_with_assembly := guard interrupt signal_async signal_stack start vfork

$(B)/node/posix/%.o: node/posix/%.c $(wildcard node/posix/*.h node/posix/include/*.h) $(posix_mach_headers) $(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	@mkdir -p $(@D)
	$(B)/node/cc $(STD) -O2 -mgeneral-regs-only -ffunction-sections -fdata-sections $(if $(filter $*,$(posix_with_assembly)),,-flto) \
		$(WARN) $(posix_extra) -Inode/posix -Inode/posix/include -iquote . -c -o $@ $<

$(B)/node/posix/name_port.o: mach/name_port.c $(patsubst %,mach/%.h,drop_port kernel_object memory_ids name_port unsent whole) $(NODE_HEADERS)
	@mkdir -p $(@D)
	$(B)/node/cc $(STD) -O2 -mgeneral-regs-only -ffunction-sections $(WARN) -iquote . -c -o $@ $<
posix_objects += $(B)/node/posix/name_port.o

# The stubs of the requests that the signal thread serves.  Their names begin with posix_, because a
# program may serve the same interfaces.
posix_stubs := msg exc
posix_defs_msg := hurd/msg.defs
posix_defs_exc := mach/exc.defs
posix_stub_names = -D$(1)_server=posix_$(1)_server -D$(1)_server_routines=posix_$(1)_server_routines
posix_stub_flags := -I$(B)/node/posix $(foreach s,$(posix_stubs),$(call posix_stub_names,$(s))) \
	-Dcatch_exception_raise=posix_S_exception_raise
$(posix_stubs:%=$(B)/node/posix/%_server.c): $(B)/node/posix/%_server.c: node/defs/hurd/msg.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-DSERVERPREFIX=posix_S_" tools/mig server $(posix_defs_$*) $@ $(@:.c=.h)
$(posix_stubs:%=$(B)/node/posix/%_server.h): $(B)/node/posix/%.h: $(B)/node/posix/%.c
$(B)/node/posix/signal_thread.o $(B)/node/posix/signal_fault.o: $(posix_stubs:%=$(B)/node/posix/%_server.h)
$(B)/node/posix/signal_thread.o $(B)/node/posix/signal_fault.o: posix_extra = $(posix_stub_flags)
$(posix_stubs:%=$(B)/node/posix/%_server.o): $(B)/node/posix/%_server.o: $(B)/node/posix/%_server.c node/posix/part.mk $(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	$(B)/node/cc $(STD) -O2 -w $(posix_stub_flags) -c -o $@ $<
posix_objects += $(posix_stubs:%=$(B)/node/posix/%_server.o)

$(B)/host/tests/node-chacha: tests/node/posix/test_chacha.c node/posix/chacha.h node/posix/part.mk
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 $(SAN) $(WARN) -Inode/posix -o $@ $< -lcmocka
host-tests: $(B)/host/tests/node-chacha
