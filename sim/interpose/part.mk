# SPDX-License-Identifier: GPL-2.0-or-later
# sim/interpose: worlds in which interposers come and go. They run interpose/ itself on model kernels.

# The interposer. Its threads, clocks and memory are simulated.
SIM_INTERPOSE_REAL := $(sort $(wildcard interpose/*.c)) $(patsubst %,mach/%.c,map receive workers) \
	node/musl/mach/msg_destroy.c
SIM_INTERPOSE_SRC := $(sort $(wildcard sim/interpose/*.c sim/kernel/*.c core/wire/*.c core/base/*.c))
SIM_INTERPOSE_CFLAGS := $(STD) -g -fno-strict-aliasing -D_GNU_SOURCE -I$(top) -Isim/interpose/include -Ifuzz/include \
	-Itests/core/trace/include -isystem $(B)/deb/usr/include/x86_64-linux-gnu $(WARN)
sim_interpose_simulated = $(if $(filter $(SIM_INTERPOSE_REAL),$(1)),-include sim/interpose/posix_threads.h)
sim_interpose_obj = $(patsubst %.c,$(B)/host/$(1)/%.o,$(2))

$(B)/host/sim-interpose/%.o: %.c sim/interpose/part.mk Makefile $(B)/deb/.gnumach-dev
	@mkdir -p $(@D)
	$(CC) $(SIM_INTERPOSE_CFLAGS) -O2 $(call sim_interpose_simulated,$<) -MMD -MP -c -o $@ $<

$(B)/host/sim-interpose-san/%.o: %.c sim/interpose/part.mk Makefile $(B)/deb/.gnumach-dev
	@mkdir -p $(@D)
	$(CC) $(SIM_INTERPOSE_CFLAGS) -O1 $(SAN) $(call sim_interpose_simulated,$<) -MMD -MP -c -o $@ $<

$(B)/host/bin/sim-interpose: $(call sim_interpose_obj,sim-interpose,$(SIM_INTERPOSE_REAL) $(SIM_INTERPOSE_SRC))
	@mkdir -p $(@D)
	$(CC) -o $@ $^

$(B)/host/canary/interpose-san: $(call sim_interpose_obj,sim-interpose-san,$(SIM_INTERPOSE_REAL) $(SIM_INTERPOSE_SRC))
	@mkdir -p $(@D)
	$(CC) $(SAN) -o $@ $^

# Canaries: interposers with one deliberate fault each (interpose/canary.h).
SIM_INTERPOSE_CANARIES := $(patsubst %,$(B)/host/canary/interpose-%,1 2 3 4 5 6)
$(SIM_INTERPOSE_CANARIES): $(B)/host/canary/interpose-%: $(SIM_INTERPOSE_REAL) $(wildcard interpose/*.h mach/*.h) \
		$(call sim_interpose_obj,sim-interpose,$(SIM_INTERPOSE_SRC))
	@mkdir -p $(@D)
	$(CC) $(SIM_INTERPOSE_CFLAGS) -O1 -DINTERPOSE_CANARY=$* -include sim/interpose/posix_threads.h -o $@ $(filter %.c %.o,$^)

$(B)/host/tests/sim-interpose: tests/sim/interpose/test-worlds $(B)/host/bin/sim-interpose $(B)/host/canary/interpose-san \
		$(SIM_INTERPOSE_CANARIES)
	@mkdir -p $(@D)
	cp $< $@

host-tests: $(B)/host/bin/sim-interpose
slow_host_tests += $(B)/host/tests/sim-interpose

-include $(wildcard $(B)/host/sim-interpose*/*/*.d $(B)/host/sim-interpose*/*/*/*.d)
