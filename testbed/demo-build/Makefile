# SPDX-License-Identifier: GPL-2.0-or-later
# Builds four programs on the nodes of the demo. SQLite comes first, because one of its files takes
# as long as all of Lua's.
programs := sqlite3 lua make zlib

.PHONY: all $(programs) check
all: $(programs)

$(programs):
	$(MAKE) -C $@

# zlib's program is its example minigzip.
check:
	test "$$(sqlite3/sqlite3 :memory: 'select 6 * 7')" = 42
	lua/lua -e 'assert(2^10 == 1024)'
	make/make -q -C lua
	zlib/zlib <Makefile | gunzip | cmp - Makefile
