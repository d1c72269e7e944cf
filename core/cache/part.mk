# SPDX-License-Identifier: GPL-2.0-or-later
# core/cache: the engines that keep a cache of files coherent, and their simulator.

CACHE_SRC := $(sort $(wildcard core/cache/*.c))
SIM_CACHE_SRC := $(sort $(wildcard sim/cache/*.c)) sim/explore/states.c
CACHE_HEADERS := $(wildcard core/cache/*.h sim/cache/*.h sim/*.h)
CACHE_CANARIES := $(patsubst %,$(B)/host/canary/cache-%,1 2 3 4 5 6 7 8 9 10 11 12)

$(B)/host/bin/sim-cache: $(SIM_CACHE_SRC) $(CACHE_SRC) $(B)/host/core/base.a $(CACHE_HEADERS)
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -I$(top) $(WARN) -o $@ $(filter %.c %.a,$^)

$(CACHE_CANARIES): $(B)/host/canary/cache-%: $(SIM_CACHE_SRC) $(CACHE_SRC) $(B)/host/core/base.a $(CACHE_HEADERS)
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 -I$(top) -DCACHE_CANARY=$* -o $@ $(filter %.c %.a,$^)

$(B)/host/tests/cache: tests/core/cache/test_cache.c $(filter-out %/main.c,$(SIM_CACHE_SRC)) $(CACHE_SRC) \
		$(wildcard core/base/*.c) $(CACHE_HEADERS) $(CACHE_CANARIES) $(B)/host/bin/sim-cache
	@mkdir -p $(@D)
	$(CC) $(STD) -O1 $(SAN) -I$(top) $(WARN) -o $@ $(filter %.c,$^) -lcmocka

host-tests: $(B)/host/bin/sim-cache $(B)/host/tests/cache
