# SPDX-License-Identifier: GPL-2.0-or-later
# Builds one program on the nodes of the demo, from all C files of its folder. The programs' own
# makefiles need tools that the nodes do not have.
program := $(notdir $(CURDIR))
objects := $(patsubst %.c,%.o,$(wildcard *.c))

flags_lua := -DLUA_USE_POSIX
flags_zlib := -DHAVE_UNISTD_H
flags_sqlite3 := -DSQLITE_OMIT_LOAD_EXTENSION
flags_make := -w -I. -DHAVE_CONFIG_H -DLIBDIR='"/usr/lib"' -DLOCALEDIR='""'

$(program): $(objects)
	cc -o $@ $^ -lm

.PHONY: objects
objects: $(objects)

# The demo shows which node compiled what; a benchmark has the usual command.
compile := sh ../compile $(flags_$(program))
%.o: %.c
	$(compile) $<
