# SPDX-License-Identifier: GPL-2.0-or-later
# libsodium for the node: only those files of Debian's source that core/link and netmsg's keys use.
# The package has no generated configure script, so the HAVE_ macros say what it would find on the
# node.

SODIUM_SOURCE := $(B)/src/libsodium/src/libsodium
SODIUM := $(B)/node/libsodium
NODE_SODIUM_LIB := $(SODIUM)/libsodium.a
NODE_SODIUM_INCLUDE := $(SODIUM)/include
SODIUM_INCLUDE_GENERATED := $(NODE_SODIUM_INCLUDE)/sodium

SODIUM_FILES := \
	sodium/core sodium/runtime sodium/utils sodium/version sodium/codecs \
	randombytes/randombytes randombytes/sysrandom/randombytes_sysrandom \
	crypto_verify/sodium/verify \
	crypto_aead/chacha20poly1305/sodium/aead_chacha20poly1305 \
	crypto_aead/aes256gcm/aesni/aead_aes256gcm_aesni \
	crypto_stream/chacha20/stream_chacha20 crypto_stream/chacha20/ref/chacha20_ref \
	crypto_stream/salsa20/stream_salsa20 crypto_stream/salsa20/ref/salsa20_ref \
	crypto_core/salsa/ref/core_salsa_ref crypto_core/hchacha20/core_hchacha20 \
	crypto_onetimeauth/poly1305/onetimeauth_poly1305 \
	crypto_onetimeauth/poly1305/donna/poly1305_donna \
	crypto_scalarmult/crypto_scalarmult crypto_scalarmult/curve25519/scalarmult_curve25519 \
	crypto_scalarmult/curve25519/ref10/x25519_ref10 crypto_core/ed25519/ref10/ed25519_ref10 \
	crypto_generichash/crypto_generichash crypto_generichash/blake2b/generichash_blake2 \
	crypto_generichash/blake2b/ref/generichash_blake2b crypto_generichash/blake2b/ref/blake2b-ref \
	crypto_generichash/blake2b/ref/blake2b-compress-ref \
	crypto_pwhash/argon2/argon2-core crypto_pwhash/argon2/argon2-fill-block-ref \
	crypto_pwhash/argon2/blake2b-long
SODIUM_OBJECTS := $(addprefix $(SODIUM)/,$(addsuffix .o,$(SODIUM_FILES)))

# The SSE variants are left out: under emulation they take twice as long for a datagram.
SODIUM_FLAGS := $(OLD_STD) -O2 -w -mgeneral-regs-only -fno-strict-aliasing -DCONFIGURED=1 -DNATIVE_LITTLE_ENDIAN=1 -DHAVE_TI_MODE=1 \
	-DHAVE_WEAK_SYMBOLS=1 -DHAVE_ATOMIC_OPS=1 -DHAVE_INLINE_ASM=1 -DHAVE_EXPLICIT_BZERO=1 \
	-D_GNU_SOURCE \
	-I$(SODIUM_SOURCE)/include/sodium -I$(SODIUM_INCLUDE_GENERATED)

$(B)/src/.libsodium:
	tools/packages src libsodium

$(NODE_SODIUM_INCLUDE)/sodium.h: $(B)/src/.libsodium
	mkdir -p $(NODE_SODIUM_INCLUDE)
	cp -r $(SODIUM_SOURCE)/include/sodium $(NODE_SODIUM_INCLUDE)/
	sed -e 's/@VERSION@/1.0.18/; s/@SODIUM_LIBRARY_VERSION_MAJOR@/10/; s/@SODIUM_LIBRARY_VERSION_MINOR@/3/' \
		-e 's/@SODIUM_LIBRARY_MINIMAL_DEF@//' \
		$(SODIUM_SOURCE)/include/sodium/version.h.in >$(SODIUM_INCLUDE_GENERATED)/version.h
	cp $(SODIUM_SOURCE)/include/sodium.h $@

$(SODIUM_OBJECTS): $(SODIUM)/%.o: $(NODE_SODIUM_INCLUDE)/sodium.h $(B)/node/sysroot/lib/libc.a node/libsodium/part.mk
	mkdir -p $(@D)
	$(B)/node/cc $(SODIUM_FLAGS) $(SODIUM_ALIGN) $(SODIUM_LEVEL) -c -o $@ $(SODIUM_SOURCE)/$*.c

# An emulator can chain blocks of code only within a page. A loop of these files that crosses a page
# takes three times as long, so their functions begin at a page or in its middle.
$(SODIUM)/crypto_stream/chacha20/ref/chacha20_ref.o $(SODIUM)/crypto_onetimeauth/poly1305/donna/poly1305_donna.o: \
	SODIUM_ALIGN := -falign-functions=2048

# Under emulation this file is faster by a third with -O1.
$(SODIUM)/crypto_onetimeauth/poly1305/donna/poly1305_donna.o: SODIUM_LEVEL := -O1

# AES needs the processor's instructions, and runtime.c looks for them.
SODIUM_AES_OBJECTS := $(SODIUM)/crypto_aead/aes256gcm/aesni/aead_aes256gcm_aesni.o $(SODIUM)/sodium/runtime.o
$(SODIUM_AES_OBJECTS): SODIUM_FLAGS := $(filter-out -mgeneral-regs-only,$(SODIUM_FLAGS)) -DHAVE_CPUID=1 \
	-DHAVE_EMMINTRIN_H=1 -DHAVE_TMMINTRIN_H=1 -DHAVE_WMMINTRIN_H=1

# Both builds of ChaCha20 are one object with choose.c, so that the linker takes all or nothing.
SODIUM_CHACHA := crypto_stream/chacha20/ref/chacha20_ref
$(SODIUM)/chacha20_both.o: $(SODIUM)/$(SODIUM_CHACHA).o node/libsodium/choose.c
	$(B)/node/cc $(SODIUM_FLAGS) -O1 -mbmi2 -falign-functions=2048 -c -o $(SODIUM)/chacha20_bmi2.o \
		-Dcrypto_stream_chacha20_ref_implementation=chacha20_with_bmi2 $(SODIUM_SOURCE)/$(SODIUM_CHACHA).c
	$(B)/node/cc $(SODIUM_FLAGS) -I$(SODIUM_SOURCE) -r -nostdlib -o $@ $^ $(SODIUM)/chacha20_bmi2.o

$(NODE_SODIUM_LIB): $(filter-out %/$(SODIUM_CHACHA).o,$(SODIUM_OBJECTS)) $(SODIUM)/chacha20_both.o
	rm -f $@
	ar rcs $@ $^
