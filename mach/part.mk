# SPDX-License-Identifier: GPL-2.0-or-later
# Tests on the host, for the parts of mach/ that need no Mach. The rest is tested on nodes.

MACH_TEST_CFLAGS := $(STD) -O1 -I$(top) $(WARN)

$(B)/host/tests/mach_%: tests/mach/test_%.c mach/%.c mach/%.h mach/map.c core/base/alloc.c mach/part.mk
	@mkdir -p $(@D)
	$(CC) $(MACH_TEST_CFLAGS) $(SAN) -o $@ $(filter %.c,$^) -lcmocka -lpthread

$(B)/host/tests/mach_pool-threads: tests/mach/test_pool.c mach/pool.c mach/pool.h core/base/alloc.c mach/part.mk
	@mkdir -p $(@D)
	$(CC) $(MACH_TEST_CFLAGS) $(TSAN) -o $@ $(filter %.c,$^) -lcmocka -lpthread

# Each of these tests includes its subject's source. Calls that the test never reaches stay unresolved.
$(B)/host/tests/mach_bridge_receive $(B)/host/tests/mach_bridge_touch: \
		$(B)/host/tests/mach_%: tests/mach/test_%.c mach/%.c mach/take.c mach/map.c \
		$(wildcard core/base/*.c core/wire/*.c core/*/*.h mach/*.h) $(MIG_READY) mach/part.mk
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 -I$(top) $(SAN) $(fuzz_mach_flags) -no-pie -Wl,--unresolved-symbols=ignore-all \
		-o $@ $(filter-out mach/$*.c,$(filter %.c,$^)) -lcmocka

host-tests: $(addprefix $(B)/host/tests/mach_,pool ranges unread walks watches workers pool-threads bridge_receive bridge_touch)
