# SPDX-License-Identifier: GPL-2.0-or-later
# sim/: the model of Mach's ports, and simulated worlds.

SIM_KERNEL_SRC := $(sort $(wildcard sim/kernel/*.c))
SIM_CFLAGS := $(STD) -O2 -g -I$(top) $(WARN)
sim_obj = $(patsubst %.c,$(B)/host/%.o,$(1))

$(B)/host/sim/%.o: sim/%.c sim/part.mk Makefile
	@mkdir -p $(@D)
	$(CC) $(SIM_CFLAGS) -MMD -MP -c -o $@ $<

$(B)/host/sim/kernel.a: $(call sim_obj,$(SIM_KERNEL_SRC))
	@rm -f $@
	ar rcs $@ $^

SIM_TEST_CFLAGS := $(SIM_CFLAGS) -fsanitize=address,undefined -fno-sanitize-recover=all

$(B)/host/tests/sim-kernel: tests/sim/kernel/test_kernel.c $(SIM_KERNEL_SRC) $(wildcard core/base/*.c) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(SIM_TEST_CFLAGS) -o $@ $(filter %.c,$^) -lcmocka

host-tests: $(B)/host/tests/sim-kernel

SIM_PROGRAM_SRC := sim/sim.c sim/shrink.c
SIM_WORLD_SRC := $(sort $(wildcard sim/world/*.c)) $(SIM_PROGRAM_SRC)

$(B)/host/bin/sim: $(call sim_obj,$(SIM_WORLD_SRC)) $(B)/host/sim/kernel.a $(B)/host/core/link.a $(B)/host/core/rights.a \
		$(B)/host/core/wire.a $(B)/host/core/base.a
	@mkdir -p $(@D)
	$(CC) $(SIM_CFLAGS) -o $@ $^ -lsodium

# Conformance: the same scenarios run on the model, on the host, and on the real kernel, on a node.
SIM_SCENARIOS := $(sort $(wildcard sim/scenarios/*.scn))
CONFORM_SRC := $(patsubst %,sim/conform/%.c,main conform words observe operate)

$(B)/host/bin/conform: $(CONFORM_SRC) sim/conform/model.c $(SIM_KERNEL_SRC) \
		$(wildcard core/base/*.c) $(wildcard sim/conform/*.h) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(SIM_TEST_CFLAGS) -o $@ $(filter %.c,$^)

# The same program, built to report which lines of the model the scenarios reach.
$(B)/host/conform-lines/conform: $(CONFORM_SRC) sim/conform/model.c $(SIM_KERNEL_SRC) \
		$(wildcard core/base/*.c) $(wildcard sim/conform/*.h sim/kernel/*.h) sim/part.mk
	@rm -rf $(@D) && mkdir -p $(@D)
	$(CC) $(STD) -O0 -I$(top) --coverage -o $@ $(filter %.c,$^)

$(B)/host/tests/sim-conformance: sim/test-conformance $(B)/host/bin/conform $(B)/host/conform-lines/conform $(SIM_SCENARIOS)
	@mkdir -p $(@D)
	cp $< $@

host-tests: $(B)/host/tests/sim-conformance $(B)/host/bin/sim

CONFORM_NODE_SRC := $(CONFORM_SRC) sim/conform/mach.c sim/kernel/results.c

$(B)/node/root/tests/conformance: $(CONFORM_NODE_SRC) $(wildcard sim/conform/*.h) sim/kernel/kernel.h \
		$(B)/node/sysroot/lib/libc.a
	@mkdir -p $(@D)
	$(B)/node/cc $(STD) -O2 -DCONFORM_MACH -I$(top) $(WARN) -o $@ $(CONFORM_NODE_SRC)

$(B)/node/root/tests/scenarios/%.scn: sim/scenarios/%.scn
	@mkdir -p $(@D)
	cp $< $@

node_root_files += $(B)/node/root/tests/conformance \
	$(patsubst sim/scenarios/%,$(B)/node/root/tests/scenarios/%,$(SIM_SCENARIOS))

-include $(wildcard $(B)/host/sim/*.d $(B)/host/sim/*/*.d)

# The explorer takes memory from an arena, which it can restore to an earlier state. So malloc and
# its like are replaced.
EXPLORE_OBJ := $(call sim_obj,$(sort $(wildcard sim/explore/*.c sim/world/*.c)))
SIM_WRAP := $(foreach f,malloc calloc realloc free,-Wl,--wrap=$(f))

$(B)/host/bin/explore: $(EXPLORE_OBJ) $(B)/host/sim/kernel.a $(B)/host/core/link.a $(B)/host/core/rights.a \
		$(B)/host/core/wire.a $(B)/host/core/base.a
	@mkdir -p $(@D)
	$(CC) $(SIM_CFLAGS) $(SIM_WRAP) -o $@ $^ -lsodium

host-tests: $(B)/host/bin/explore

$(B)/host/tests/sim-arena: tests/sim/explore/test_arena.c sim/explore/arena.c sim/explore/arena.h sim/guard.h core/base/status.c \
		sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(SIM_TEST_CFLAGS) $(SIM_WRAP) -o $@ $(filter %.c,$^)

host-tests: $(B)/host/tests/sim-arena

CANARY_SRC := $(sort $(wildcard core/wire/*.c core/rights/*.c sim/kernel/*.c sim/world/*.c))
CANARY_LIB := $(B)/host/core/link.a $(B)/host/core/base.a

# Canaries: an engine with deliberate faults, of which each run has one. sim/test-rights fails if
# one is not caught.
$(B)/host/canary/rights.o: sim/canary.c $(sort $(wildcard core/rights/*.c)) $(wildcard core/*/*.h) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 -fno-strict-aliasing -I$(top) -DRIGHTS_CANARIES -r -o $@ $(filter %.c,$^)

CANARY_ENGINE := $(B)/host/canary/rights.o $(B)/host/sim/kernel.a $(B)/host/core/wire.a $(CANARY_LIB)

$(B)/host/canary/sim: $(call sim_obj,$(SIM_WORLD_SRC)) $(CANARY_ENGINE)
	$(CC) -o $@ $^ -lsodium

$(B)/host/canary/explore: $(EXPLORE_OBJ) $(CANARY_ENGINE)
	$(CC) $(SIM_WRAP) -o $@ $^ -lsodium

# An engine whose counters start just before they wrap.
$(B)/host/canary/sim-late: $(CANARY_SRC) $(SIM_PROGRAM_SRC) $(CANARY_LIB) $(wildcard core/*/*.h sim/*/*.h sim/*.h) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 -fno-strict-aliasing -I$(top) -DRIGHTS_LATE -o $@ $(SIM_PROGRAM_SRC) $(CANARY_SRC) $(CANARY_LIB) -lsodium

# The simulator and the explorer, built with sanitizers.
SIM_SAN_SRC := $(CANARY_SRC) $(sort $(wildcard core/base/*.c core/link/*.c))

$(B)/host/canary/sim-san: $(SIM_SAN_SRC) $(SIM_PROGRAM_SRC) $(wildcard core/*/*.h sim/*/*.h sim/*.h) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 -g -fno-omit-frame-pointer -fsanitize=address,undefined \
		-fno-sanitize-recover=all -I$(top) -o $@ $(SIM_PROGRAM_SRC) $(SIM_SAN_SRC) -lsodium

$(B)/host/canary/explore-san: $(SIM_SAN_SRC) $(wildcard sim/explore/*.c core/*/*.h sim/*/*.h sim/*.h) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 -g -fno-omit-frame-pointer -fsanitize=address,undefined \
		-fno-sanitize-recover=all $(SIM_WRAP) -I$(top) -o $@ $(sort $(wildcard sim/explore/*.c)) $(SIM_SAN_SRC) -lsodium

$(B)/host/tests/sim-rights: sim/test-rights $(B)/host/canary/explore-san $(B)/host/canary/sim-late $(B)/host/canary/sim-san \
		$(B)/host/canary/sim $(B)/host/canary/explore \
		$(B)/host/bin/sim $(B)/host/bin/explore
	@mkdir -p $(@D)
	cp $< $@

slow_host_tests += $(B)/host/tests/sim-rights

# Benchmarks for the host, which print lines for `./drove bench`.
BENCH_SIM_SRC := $(sort $(wildcard core/base/*.c core/wire/*.c core/rights/*.c core/link/*.c sim/kernel/*.c sim/world/*.c))
BENCH_CFLAGS := $(STD) -O3 -flto=auto -fno-strict-aliasing -I$(top) $(WARN)
bench_headers := $(wildcard core/*/*.h sim/*/*.h sim/*.h)

$(B)/host/bench/sim-steps: $(BENCH_SIM_SRC) $(SIM_PROGRAM_SRC) $(bench_headers) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(BENCH_CFLAGS) -DSIM_BENCH -o $@ $(SIM_PROGRAM_SRC) $(BENCH_SIM_SRC) -lsodium

$(B)/host/bench/core-sealed: sim/bench_core.c $(BENCH_SIM_SRC) $(bench_headers) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(BENCH_CFLAGS) -DBENCH_FIGURE='"core_msgs"' -o $@ $< $(BENCH_SIM_SRC) -lsodium

# This program alone replaces the cipher by one that does not encrypt, to show what encryption
# costs.
$(B)/host/bench/core-plain: sim/bench_core.c $(BENCH_SIM_SRC) tests/core/link/no_cipher.c $(bench_headers) sim/part.mk
	@mkdir -p $(@D)
	$(CC) $(BENCH_CFLAGS) -DBENCH_FIGURE='"core_msgs_plain"' -o $@ $< \
		$(filter-out core/link/cipher.c,$(BENCH_SIM_SRC)) tests/core/link/no_cipher.c -lsodium

host-bench: $(B)/host/bench/sim-steps $(B)/host/bench/core-sealed $(B)/host/bench/core-plain
