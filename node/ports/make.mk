# SPDX-License-Identifier: GPL-2.0-or-later
# /bin/make: Debian's GNU make, unmodified. make-config.h replaces its configure script.
# make-targets.c removes the targets of interrupted jobs.  make-load.c serves `make -l'.

make_tree := $(B)/node/make

# The sources for other systems stay out.
$(make_tree)/make.o: $(B)/src/.make node/ports/make-config.h node/ports/make.mk \
		node/ports/make-load.c node/ports/make-targets.c $(NODE_HEADERS)
	rm -rf $(make_tree)
	mkdir -p $(make_tree)
	cp node/ports/make-config.h $(make_tree)/config.h
	cp $(B)/src/make/lib/fnmatch.in.h $(make_tree)/fnmatch.h
	cp $(B)/src/make/lib/glob.in.h $(make_tree)/glob.h
	for source in $(B)/src/make/lib/{fnmatch,glob}.c $(B)/src/make/src/*.c $(filter %.c,$^); do \
		case $$source in */amiga.c|*/vms*|*/remote-cstms.c) continue;; esac; \
		$(NODE_CC) $(OLD_STD) -O1 -w -DHAVE_CONFIG_H -DLIBDIR='"/usr/lib"' -DINCLUDEDIR='"/usr/include"' -DLOCALEDIR='""' \
			-I$(make_tree) -I$(B)/src/make/src -I$(B)/src/make/lib -ffunction-sections \
			-c -o $(make_tree)/$$(basename $$source .c).part.o $$source || exit 1; \
	done
	ld -r --wrap=delete_child_targets --wrap=open -o $@ $(make_tree)/*.part.o
	rm -f $(make_tree)/*.part.o

$(B)/node/root/bin/make: $(make_tree)/make.o $(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $<
