# SPDX-License-Identifier: GPL-2.0-or-later
# The testbed: the switch, guard, console driver and data generator, and their tests.

TESTBED_CFLAGS := $(STD) -O2 -g $(WARN) -I$(top)

$(B)/host/testbed/%.o: testbed/%.c testbed/part.mk Makefile
	@mkdir -p $(@D)
	$(CC) $(TESTBED_CFLAGS) -MMD -MP -c -o $@ $<

testbed_switch := switch switch-command impair fabric delayline port pcap
testbed_switch_objects := $(testbed_switch:%=$(B)/host/testbed/%.o)

$(B)/host/switch: $(B)/host/testbed/switch-main.o $(testbed_switch_objects)
	$(CC) -o $@ $^

# Tests, and the programs that they run, are built with sanitizers, so they have objects of their
# own.
$(B)/host/san/testbed/%.o: testbed/%.c testbed/part.mk Makefile
	@mkdir -p $(@D)
	$(CC) $(TESTBED_CFLAGS) $(SAN) -MMD -MP -c -o $@ $<

$(B)/host/san/tests/testbed/%.o: tests/testbed/%.c testbed/part.mk Makefile
	@mkdir -p $(@D)
	$(CC) $(TESTBED_CFLAGS) $(SAN) -MMD -MP -c -o $@ $<

testbed_san = $(patsubst %,$(B)/host/san/testbed/%.o,$(1))

$(B)/host/san/switch: $(call testbed_san,switch-main $(testbed_switch))
$(B)/host/san/guard: $(call testbed_san,guard)
$(B)/host/san/conctl: $(call testbed_san,conctl kernel_lines marks)
testbed_san_programs := $(addprefix $(B)/host/san/,switch guard conctl)
$(testbed_san_programs):
	$(CC) $(SAN) -o $@ $^

$(B)/host/tests/test-impair: $(B)/host/san/tests/testbed/test-impair.o $(call testbed_san,impair)
$(B)/host/tests/test-switch: $(B)/host/san/tests/testbed/test-switch.o $(call testbed_san,$(testbed_switch))
$(B)/host/tests/test-marks: $(B)/host/san/tests/testbed/test-marks.o $(call testbed_san,marks)
$(B)/host/tests/test-kernel-lines: $(B)/host/san/tests/testbed/test-kernel-lines.o $(call testbed_san,kernel_lines)
testbed_programs := $(addprefix $(B)/host/tests/,test-impair test-switch test-marks test-kernel-lines)
$(testbed_programs):
	@mkdir -p $(@D)
	$(CC) $(SAN) -o $@ $^ -lcmocka

$(B)/host/guard $(B)/host/mkdata: $(B)/host/%: $(B)/host/testbed/%.o
	$(CC) -o $@ $^

$(B)/host/spray: $(B)/host/testbed/spray.o $(B)/host/testbed/port.o
	$(CC) -o $@ $^

$(B)/host/conctl: $(patsubst %,$(B)/host/testbed/%.o,conctl kernel_lines marks)
	$(CC) -o $@ $^

testbed_scripts := $(addprefix $(B)/host/tests/,test-conctl test-switch-program test-counting test-cluster \
	test-sanitized test-compiler test-format test-layers test-soak)
testbed_script_bin = $(B)/host
$(B)/host/tests/test-conctl $(B)/host/tests/test-switch-program: testbed_script_bin = $(B)/host/san
$(B)/host/tests/test-conctl $(B)/host/tests/test-switch-program: $(testbed_san_programs)

# test-soak runs soak on a canary, and expects that the fault is found.
$(B)/host/tests/test-soak: $(B)/host/pages-canary/6 $(B)/host/bin/sim-pages

# A test program that is a script gets its operands here.
$(testbed_scripts): $(B)/host/tests/%: tests/testbed/%.sh \
		$(B)/host/conctl $(B)/host/guard $(B)/host/switch $(B)/host/netmsg testbed/part.mk
	@mkdir -p $(@D)
	printf '#!/bin/sh\nexec %s %s\n' "$(top)/$<" "$(top)/$(testbed_script_bin)" >$@
	chmod +x $@

testbed_tests := $(testbed_programs) $(testbed_scripts)

.PHONY: testbed host-bench
# Each part adds its build/host/bench/NAME programs to this goal.
host-bench:
testbed: $(addprefix $(B)/host/,switch guard conctl mkdata spray netmsg)
host-tests: testbed $(testbed_tests)

-include $(wildcard $(B)/host/testbed/*.d $(B)/host/san/testbed/*.d $(B)/host/san/tests/testbed/*.d)

# The demo's input: a part of SQLite's sources, so that the demo ends within 90 s; a large file
# that does not compress; and the checksums that this machine computes.
demo_tree := autoconf doc mptest $(addprefix ext/,expert icu intck misc rbu recover repair rtree userauth)
DEMO_BIG_BYTES := 67108864

$(B)/demo/node1.tar: $(B)/host/mkdata testbed/demo-data.sh testbed/part.mk | $(B)/src/.sqlite3
	testbed/demo-data.sh $(B)/src/sqlite3 '$(demo_tree)' $(DEMO_BIG_BYTES) $(B)/demo

$(B)/demo/node2.tar: $(B)/demo/node1.tar
	@test -e $@

# A small input made from Lua's package, for the demo on a bad network.
$(B)/demo-small/node1.tar: $(B)/host/mkdata testbed/demo-data.sh testbed/part.mk | $(B)/src/.lua5.4
	testbed/demo-data.sh $(B)/src/lua5.4 'doc debian' 4194304 $(B)/demo-small

$(B)/demo-small/node2.tar: $(B)/demo-small/node1.tar
	@test -e $@

# The sources that the demo's nodes compile.
$(B)/demo/sources.tar: testbed/demo-sources.sh $(wildcard testbed/demo-build/*) node/ports/make-config.h \
		$(B)/node/sqlite3/.generated | $(B)/src/.lua5.4 $(B)/src/.make $(B)/src/.zlib
	testbed/demo-sources.sh $(B)

.PHONY: demo-data
demo-data: $(B)/demo/sources.tar $(B)/demo/node1.tar $(B)/demo/node2.tar $(B)/demo-small/node1.tar $(B)/demo-small/node2.tar

$(B)/host/bench/pagemap: testbed/bench/pagemap.c $(B)/host/core/pages.a $(B)/host/core/base.a
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -I$(top) $(WARN) -o $@ $^

# Only this program needs the packages of other transports, so `host-tests` does not build it.
$(B)/host/bench/transports: $(wildcard testbed/bench/transports/*.[ch]) $(B)/host/core/link.a $(B)/host/core/base.a netmsg/limits.h \
		netmsg/aes/gcrypt.c $(B)/host/bench/aes_sodium.o
	$(CC) $(STD) -O2 -g -D_GNU_SOURCE -I$(top) $(WARN) -o $@ $(filter %.c %.o %.a,$^) \
		-lsodium -lgcrypt -lssl -lcrypto -lngtcp2_crypto_gnutls -lngtcp2 -lgnutls

$(B)/host/bench/aes_sodium.o: netmsg/aes/sodium.c core/link/link.h
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -Daes_prepare=aes_prepare_sodium -I$(top) $(WARN) -c -o $@ $<

host-bench: $(B)/host/bench/pagemap $(B)/host/bench/transports

# The programs that `drove bench` runs on the nodes, in an archive of their own.
$(B)/node/bench/netbench: testbed/bench/netbench.c $(B)/node/sysroot/lib/libc.a
	@mkdir -p $(@D)
	$(B)/node/cc $(STD) -O2 $(WARN) -o $@ $<

$(B)/demo/bench.tar: $(B)/node/bench/netbench
	@mkdir -p $(@D)
	tar -C $(B)/node --format=ustar --owner=0 --group=0 --numeric-owner -cf $@ bench

.PHONY: bench-data
bench-data: $(B)/demo/bench.tar demo-data
