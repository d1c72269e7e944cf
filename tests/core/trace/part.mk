# SPDX-License-Identifier: GPL-2.0-or-later
# Tests of core/trace. Each test_NAME.c becomes build/host/tests/trace_NAME. They link only core and
# the built-in list of routines, and run under the sanitizers.

TRACE_TEST_CFLAGS := $(STD) -O1 -g -fno-omit-frame-pointer -fsanitize=address,undefined \
	-fno-sanitize-recover=all -I$(top) $(WARN)

TRACE_TESTS := $(patsubst tests/core/trace/test_%.c,$(B)/host/tests/trace_%, \
	$(sort $(wildcard tests/core/trace/test_*.c)))
TRACE_TEST_LIB := $(patsubst %.c,$(B)/host/trace-san/%.o,$(CORE_TRACE_SRC) \
	$(sort $(wildcard core/base/*.c core/wire/*.c)) tests/core/trace/harness.c)

host-tests: $(TRACE_TESTS)

$(B)/host/trace-san/%.o: %.c tests/core/trace/part.mk Makefile
	@mkdir -p $(@D)
	$(CC) $(TRACE_TEST_CFLAGS) -MMD -MP -c -o $@ $<

# The archive is a dependency because making it checks which functions core/trace calls.
$(B)/host/tests/trace_%: $(B)/host/trace-san/tests/core/trace/test_%.o $(TRACE_TEST_LIB) \
		$(B)/host/trace/builtin.o $(B)/host/core/trace.a
	@mkdir -p $(@D)
	$(CC) $(TRACE_TEST_CFLAGS) -o $@ $(filter %.o,$^) -lcmocka

# MIG's server stubs of all interfaces, which the list is compared with.
$(B)/host/trace-mig/servers.o: tests/core/trace/mig-servers tests/core/trace/include/mach/mig_support.h \
		$(MIG_READY) $(wildcard node/defs/hurd/*.defs) core/trace/part.mk
	tests/core/trace/mig-servers $(@D) $(TRACE_KERNEL_DEFS) $(TRACE_HURD_DEFS)
$(B)/host/tests/trace_mig: $(B)/host/trace-mig/servers.o

-include $(wildcard $(B)/host/trace-san/core/*/*.d $(B)/host/trace-san/tests/core/trace/*.d)
