# SPDX-License-Identifier: GPL-2.0-or-later
# /bin/tcc: Debian's tcc, unmodified. tcc-config.h replaces its configure script.

tcc_tree := $(B)/node/tcc
tcc_cc = $(NODE_CC) $(OLD_STD) -w -I$(tcc_tree) -I$(B)/src/tcc

$(tcc_tree)/tcc.o: $(B)/src/.tcc node/ports/tcc-config.h node/ports/tcc-main.c node/ports/tcc.mk \
		node/ports/lost-input.h $(NODE_HEADERS)
	@mkdir -p $(@D)
	cp node/ports/tcc-config.h $(tcc_tree)/config.h
	$(tcc_cc) -O2 -c -o $(tcc_tree)/libtcc.part.o $(B)/src/tcc/libtcc.c
	$(tcc_cc) -O1 -c -o $(tcc_tree)/main.part.o node/ports/tcc-main.c
	ld -r -o $@ $(tcc_tree)/libtcc.part.o $(tcc_tree)/main.part.o

$(B)/node/root/bin/tcc: $(tcc_tree)/tcc.o $(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $<

# What compiled programs need and libc.a does not have: functions of tcc, the ELF header's address,
# and functions of gcc that libc.a calls.
tcc_gcc_functions := __divti3 __udivti3 __muldc3 __mulsc3 __mulxc3

$(tcc_tree)/libtcc1.a: $(tcc_tree)/tcc.o node/ports/tcc-ehdr.S
	rm -rf $@ $(tcc_tree)/lib
	mkdir $(tcc_tree)/lib
	for source in $(B)/src/tcc/lib/{libtcc1.c,va_list.c,alloca86_64.S} node/ports/tcc-ehdr.S; do \
		$(tcc_cc) -O2 -c -o $(tcc_tree)/lib/$$(basename $${source%.*}).o $$source || exit 1; \
	done
	ld -r -o $(tcc_tree)/lib/gcc.o $(tcc_gcc_functions:%=-u %) "$$(gcc -print-libgcc-file-name)"
	ar rcs $@ $(tcc_tree)/lib/*.o
