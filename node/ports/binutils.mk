# SPDX-License-Identifier: GPL-2.0-or-later
# /bin/ar and /bin/ranlib: Debian's GNU binutils, unmodified. tcc's ar drops the members that it is
# not given, and busybox's writes no index. binutils-close.c reports lost output.

binutils_tree := $(B)/node/binutils
binutils_source := $(abspath $(B)/src/binutils)
binutils_log = >>$(abspath $(binutils_tree))/build.log 2>&1 || { tail -20 $(abspath $(binutils_tree))/build.log >&2; exit 1; }
# Debian has patched arlex.l. The unpatched scanner is good enough, and needs no flex.
binutils_make_options = CC=$(abspath $(NODE_CC)) MAKEINFO=true -o $(binutils_source)/binutils/arlex.l

# Compiled here, and linked by a rule of its own: libc changes more often than binutils.
$(binutils_tree)/.compiled: $(B)/src/.binutils node/ports/binutils.mk $(NODE_HEADERS) | $(NODE_LIBC)
	rm -rf $(binutils_tree)
	mkdir -p $(binutils_tree)
	cd $(binutils_tree) && $(binutils_source)/configure --build=x86_64-linux-gnu --host=x86_64-linux-musl \
		CC=$(abspath $(NODE_CC)) CFLAGS='$(OLD_STD) -O1 -w' AR=ar RANLIB=ranlib --enable-deterministic-archives \
		--disable-{dependency-tracking,gas,gold,gprof,gprofng,ld,libctf,nls,plugins,shared,werror} \
		--without-{debuginfod,msgpack,zstd} $(binutils_log)
	$(MAKE) -C $(binutils_tree) $(binutils_make_options) all-bfd all-libiberty configure-binutils $(binutils_log)
	$(MAKE) -C $(binutils_tree)/binutils $(binutils_make_options) maybe-ranlib.o $(binutils_log)
	touch $@

# With maybe-ranlib.o the program is also ranlib, if it is called by that name.
$(B)/node/root/bin/ar: $(binutils_tree)/.compiled node/ports/binutils-close.c $(NODE_LIBC)
	@mkdir -p $(@D)
	cp $(binutils_tree)/binutils/maybe-ranlib.o $(binutils_tree)/binutils/not-ranlib.o
	$(NODE_CC) $(STD) -O2 $(WARN) -c -o $(binutils_tree)/binutils/close.o $(filter %.c,$^)
	$(MAKE) -C $(binutils_tree)/binutils $(binutils_make_options) ar \
		LIBS='close.o -Wl,--wrap=close,--wrap=fclose' $(binutils_log)
	cp $(binutils_tree)/binutils/ar $@
