# SPDX-License-Identifier: GPL-2.0-or-later
# core/place: the engine that decides where programs run, and its simulator.

PLACE_SRC := $(sort $(wildcard core/place/*.c))
SIM_PLACE_SRC := $(sort $(wildcard sim/place/*.c))
PLACE_CANARIES := $(patsubst %,$(B)/host/canary/place-%,1 2 3 4 5 6)

$(B)/host/bin/sim-place: $(SIM_PLACE_SRC) $(PLACE_SRC) $(B)/host/core/base.a $(wildcard core/place/*.h sim/place/*.h sim/*.h)
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -I$(top) $(WARN) -o $@ $(filter %.c %.a,$^) -lm

$(PLACE_CANARIES): $(B)/host/canary/place-%: $(SIM_PLACE_SRC) $(PLACE_SRC) $(B)/host/core/base.a $(wildcard core/place/*.h sim/place/*.h sim/*.h)
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 -I$(top) -DPLACE_CANARY=$* -o $@ $(filter %.c %.a,$^) -lm

$(B)/host/tests/place: tests/core/place/test_place.c $(filter-out %/main.c,$(SIM_PLACE_SRC)) $(PLACE_SRC) \
		$(wildcard core/base/*.c core/place/*.h sim/place/*.h) $(PLACE_CANARIES)
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 $(SAN) -I$(top) $(WARN) -o $@ $(filter %.c,$^) -lcmocka -lm

host-tests: $(B)/host/bin/sim-place $(B)/host/tests/place
