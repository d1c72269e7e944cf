# SPDX-License-Identifier: GPL-2.0-or-later
# The terminal server and its test.

.SECONDEXPANSION:
terminal_build := $(B)/node/terminal
terminal_objects := $(patsubst node/terminal/%.c,$(terminal_build)/%.o,$(wildcard node/terminal/*.c))
terminal_stubs := io select tioctl tioctl_high term terminal fs control interrupt
terminal_flags := $(STD) -O2 -mgeneral-regs-only -I. -iquote node/terminal -Inode/posix -Inode/posix/include -I$(terminal_build)
terminal_defs_control := node/proc/control.defs
terminal_defs_interrupt := node/defs/hurd/interrupt.defs
terminal_defs_terminal := node/defs/hurd/terminal.defs

$(terminal_build)/%_server.c $(terminal_build)/%_server.h &: $(wildcard node/terminal/*.defs) node/proc/control.defs \
		node/defs/hurd/interrupt.defs node/defs/hurd/terminal.defs node/defs/hurd/hurd_types.defs $(MIG_READY)
	@mkdir -p $(@D)
	MIGFLAGS="-DSERVERPREFIX=S_" tools/mig server $(or $(terminal_defs_$*),node/terminal/$*.defs) \
		$(terminal_build)/$*_server.c $(terminal_build)/$*_server.h

$(terminal_objects): $(terminal_build)/%.o: node/terminal/%.c $(wildcard node/terminal/*.h mach/*.h node/posix/*.h node/posix/include/*.h) \
		$(terminal_stubs:%=$(terminal_build)/%_server.h) $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	$(NODE_CC) $(terminal_flags) $(WARN) -c -o $@ $<

$(terminal_build)/%_server.o: $(terminal_build)/%_server.c $$(NODE_HEADERS) $$(NODE_HURD_HEADERS)
	$(NODE_CC) $(terminal_flags) -w -c -o $@ $<

$(B)/node/root/hurd/terminal: $(terminal_objects) $(terminal_stubs:%=$(terminal_build)/%_server.o) $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) -o $@ $(filter %.o,$^)

$(B)/node/root/tests/terminal-line: tests/node/terminal/terminal-line.c tests/node/posix/check.h $(terminal_build)/line.o \
		$(terminal_build)/typeahead.o $$(NODE_LIBC)
	@mkdir -p $(@D)
	$(NODE_CC) $(terminal_flags) $(WARN) -o $@ $< $(terminal_build)/line.o $(terminal_build)/typeahead.o
node_root_files += $(B)/node/root/tests/terminal-line
