# SPDX-License-Identifier: GPL-2.0-or-later
# sim/process: the real process server, and programs on other nodes, in every order.

# server.c includes the two files that have static variables: proc.c and wait.c.
SIM_PROCESS_REAL := $(patsubst %,node/proc/%.c,process machine spare post identity life orphans) node/posix/abi_files.c
SIM_PROCESS_SRC := $(sort $(wildcard sim/process/*.c sim/kernel/*.c)) sim/explore/arena.c sim/explore/states.c \
	fuzz/machine/ports.c fuzz/machine/clock.c core/base/status.c
SIM_PROCESS_CFLAGS = $(filter-out -w -D_GNU_SOURCE,$(fuzz_flags_proc)) -D_GNU_SOURCE= $(STD) -g -I$(top) $(WARN) \
	-Wno-unused-function
SIM_PROCESS_STUBS = $(patsubst %,$(fuzz_mig)/proc/%.c,process_server process_identity_server interrupt_server process_reply_user)
sim_process_obj = $(patsubst %.c,$(B)/host/$(1)/%.o,$(SIM_PROCESS_REAL) $(SIM_PROCESS_SRC))

$(B)/host/sim-process/%.o: %.c sim/process/part.mk Makefile | $(SIM_PROCESS_STUBS)
	@mkdir -p $(@D)
	$(CC) $(SIM_PROCESS_CFLAGS) -O2 -MMD -MP -c -o $@ $<

$(B)/host/sim-process-san/%.o: %.c sim/process/part.mk Makefile | $(SIM_PROCESS_STUBS)
	@mkdir -p $(@D)
	$(CC) $(SIM_PROCESS_CFLAGS) -O1 $(SAN) -MMD -MP -c -o $@ $<

$(B)/host/bin/sim-process: $(call sim_process_obj,sim-process)
	@mkdir -p $(@D)
	$(CC) $(SIM_WRAP) -o $@ $^

$(B)/host/canary/process-san: $(call sim_process_obj,sim-process-san)
	@mkdir -p $(@D)
	$(CC) $(SAN) $(SIM_WRAP) -o $@ $^

# Canaries: process servers with one deliberate fault each (node/proc/canary.h).
SIM_PROCESS_CANARIES := $(patsubst %,$(B)/host/canary/process-%,1 2 3 4 5 6 7 8 9 10)
$(SIM_PROCESS_CANARIES): $(B)/host/canary/process-%: $(SIM_PROCESS_REAL) sim/process/server.c $(wildcard node/proc/*.[ch]) \
		$(filter-out %/server.o,$(patsubst %.c,$(B)/host/sim-process/%.o,$(SIM_PROCESS_SRC)))
	@mkdir -p $(@D)
	$(CC) $(SIM_PROCESS_CFLAGS) -O1 -DPROC_CANARY=$* $(SIM_WRAP) -o $@ $(SIM_PROCESS_REAL) sim/process/server.c $(filter %.o,$^)

$(B)/host/tests/sim-process: tests/sim/process/test-worlds $(B)/host/bin/sim-process $(B)/host/canary/process-san \
		$(SIM_PROCESS_CANARIES)
	@mkdir -p $(@D)
	cp $< $@

host-tests: $(B)/host/bin/sim-process
slow_host_tests += $(B)/host/tests/sim-process

-include $(wildcard $(B)/host/sim-process*/*/*.d $(B)/host/sim-process*/*/*/*.d)
