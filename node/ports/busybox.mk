# SPDX-License-Identifier: GPL-2.0-or-later
# The small commands: Debian's busybox, unmodified and without its shell. busybox.config chooses the
# commands. The linker takes the function of busybox-df.c in place of busybox's own.
# busybox-exit.c reports lost output, and busybox-input.c lost input. busybox-vi.c guards the files
# of vi, and busybox-mv.c lets mv replace a directory.

busybox_tree := $(B)/node/busybox

# Compiled here, and linked by a rule of its own: libc changes more often than busybox. Its own -Oz
# copies byte by byte, which is slow under emulation.
$(busybox_tree)/.compiled: $(B)/src/.busybox node/ports/busybox.config node/ports/busybox-configure node/ports/busybox.mk $(NODE_HEADERS)
	node/ports/busybox-configure $(B)/src/busybox $(busybox_tree) node/ports/busybox.config
	$(MAKE) -s -C $(busybox_tree) CC=$(abspath $(NODE_CC)) HOSTCC=gcc SKIP_STRIP=y EXTRA_CFLAGS='$(OLD_STD) -w -O2 -fno-tree-vectorize' \
		applets/built-in.o >$(busybox_tree)/build.log 2>&1 || { tail -20 $(busybox_tree)/build.log >&2; exit 1; }
	touch $@

$(B)/node/root/bin/busybox: $(busybox_tree)/.compiled node/ports/busybox-df.c node/ports/busybox-exit.c \
		node/ports/busybox-input.c node/ports/busybox-mv.c node/ports/busybox-vi.c \
		node/ports/busybox-wrap.h node/ports/lost-input.h $(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 $(WARN) -o $@ $(filter %.c,$^) -Wl,--wrap=exit,--wrap=__stdio_write \
		-Wl,--wrap=write,--wrap=close,--wrap=fclose,--wrap=xmove_fd,--wrap=unlink \
		-Wl,--wrap=fopen_or_warn,--wrap=xmalloc_readlink_or_warn \
		-Wl,--wrap=read,--wrap=readdir,--wrap=__stdio_read \
		-Wl,--wrap=rename,--wrap=xfork,--wrap=bb_copyfd_eof,--wrap=bb_verror_msg,--wrap=spawn_and_wait \
		-Wl,--wrap=unpack_gz_stream,--wrap=open,--wrap=stat,--wrap=full_read,--wrap=full_write \
		$(busybox_tree)/applets/built-in.o -Wl,--start-group \
		$$(find $(busybox_tree) -name lib.a) -Wl,--end-group -lm

# The names of the commands, one a line. They become links in base.tar.
$(busybox_tree)/applets.txt: $(busybox_tree)/.compiled
	sed -n 's/^"\([^"]*\)" "\\0"$$/\1/p' $(busybox_tree)/include/applet_tables.h >$@

node_root_files += $(B)/node/root/bin/busybox
