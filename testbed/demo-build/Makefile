# SPDX-License-Identifier: GPL-2.0-or-later
# Builds Lua on the nodes of the demo. Debian's own makefile needs programs that the nodes do not have.
objects := $(patsubst %.c,%.o,$(filter-out luac.c,$(wildcard *.c)))

lua: $(objects)
	cc -o $@ $^ -lm

.PHONY: objects
objects: $(objects)

# The demo shows which node compiled what; a benchmark has the usual command.
compile := sh compile
%.o: %.c
	$(compile) $<
