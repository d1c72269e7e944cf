# SPDX-License-Identifier: GPL-2.0-or-later
# core/link: the transport, its tests and its benchmark. It needs libsodium and nothing else. The
# tests link only core, which shows that it is complete. They run under the sanitizers.

CORE_LINK_SRC := $(sort $(wildcard core/link/*.c))

# The functions that the engine may call.
LINK_ALLOWED := ^(mem(cpy|set|move|cmp)|strlen|crypto_[a-z0-9_]*|sodium_(memzero|memcmp)|dr_[a-z_]*)$$

$(B)/host/core/link.a: $(patsubst %.c,$(B)/host/%.o,$(CORE_LINK_SRC)) core/link/part.mk
	@rm -f $@
	ar rcs $@ $(filter %.o,$^)
	@ld -r -o $@.whole $(filter %.o,$^)
	@bad=$$(nm -u $@.whole | awk '{print $$2}' | grep -vE '$(LINK_ALLOWED)'); rm -f $@.whole; \
	 if [ -n "$$bad" ]; then echo "core/link is not pure: it calls" $$bad >&2; rm -f $@; exit 1; fi

LINK_TEST_CFLAGS := $(STD) -O2 -g -fno-omit-frame-pointer -fsanitize=address,undefined \
	-fno-sanitize-recover=all -I$(top) $(WARN)

LINK_TEST_SRC := $(sort $(wildcard tests/core/link/test_*.c))
LINK_TESTS := $(patsubst tests/core/link/test_%.c,$(B)/host/tests/link_%,$(LINK_TEST_SRC))
LINK_TEST_LIB := $(patsubst %.c,$(B)/host/san/%.o,$(CORE_LINK_SRC) $(sort $(wildcard core/base/*.c)) \
	tests/core/link/world.c)

.PHONY: host-tests
host-tests: $(LINK_TESTS) $(B)/host/bench-link

$(B)/host/san/%.o: %.c core/link/part.mk Makefile
	@mkdir -p $(@D)
	$(CC) $(LINK_TEST_CFLAGS) -MMD -MP -c -o $@ $<

$(B)/host/tests/link_%: $(B)/host/san/tests/core/link/test_%.o $(LINK_TEST_LIB) $(B)/host/core/link.a
	@mkdir -p $(@D)
	$(CC) $(LINK_TEST_CFLAGS) -o $@ $(filter %.o,$^) -lcmocka -lsodium $(LINK_TEST_LIBS)

# This test compares the Hurd's AES with libsodium's, which bare nodes use.
$(B)/host/tests/link_cipher: $(B)/host/san/netmsg/aes/gcrypt.o
$(B)/host/tests/link_cipher: LINK_TEST_LIBS := -lgcrypt

# The second benchmark program replaces cipher.o by one that does not encrypt. So it shows what
# encryption costs. No other program links that file.
$(B)/host/bench-link: $(B)/host/bench/link-sealed $(B)/host/bench/link-plain tests/core/link/bench.sh
	install -m 755 tests/core/link/bench.sh $@
$(B)/host/bench/link-sealed: $(B)/host/bench/bench.o $(B)/host/core/link.a $(B)/host/core/base.a
	@mkdir -p $(@D)
	$(CC) -o $@ $^ -lsodium
$(B)/host/bench/link-plain: $(B)/host/bench/bench.o $(B)/host/bench/no_cipher.o \
		$(patsubst %.c,$(B)/host/%.o,$(filter-out core/link/cipher.c,$(CORE_LINK_SRC))) $(B)/host/core/base.a
	@mkdir -p $(@D)
	$(CC) -o $@ $^ -lsodium
$(B)/host/bench/%.o: tests/core/link/%.c core/link/part.mk $(wildcard core/link/*.h)
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -I$(top) $(WARN) -c -o $@ $<

-include $(wildcard $(B)/host/san/core/*/*.d $(B)/host/san/netmsg/aes/*.d $(B)/host/san/tests/core/link/*.d)
