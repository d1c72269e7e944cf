# SPDX-License-Identifier: GPL-2.0-or-later
# Counts the memory that clients make a server use. The server links $(NODE_HEAP). With
# $(NODE_HEAP_COUNTED) in its compiler flags, malloc and its like are counted without changes to the
# sources.

NODE_HEAP_COUNTED := -include node/heap/counted.h
NODE_HEAP := $(B)/node/heap/heap.o $(B)/node/heap/memory.o

.SECONDEXPANSION:
$(B)/node/heap/%.o: node/heap/%.c node/heap/heap.h mach/machine_bytes.h $$(NODE_HEADERS)
	@mkdir -p $(@D)
	$(NODE_CC) $(STD) -O2 -mgeneral-regs-only -I. $(WARN) -c -o $@ $<

# Without __SANITIZE_ADDRESS__, the heap uses its slabs under the sanitizer, too.
$(B)/host/tests/node-heap: tests/node/heap/test_heap.c node/heap/heap.c node/heap/heap.h
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -g -fsanitize=address,undefined -U__SANITIZE_ADDRESS__ $(WARN) -I. -o $@ $(filter %.c,$^) -lcmocka

host-tests: $(B)/host/tests/node-heap
