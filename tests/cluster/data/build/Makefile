# SPDX-License-Identifier: GPL-2.0-or-later
# A small project for tests/cluster/build.sh: a library, a program, and goals that fail or take long.
CFLAGS = -Wall

primes: main.o libsieve.a
	$(CC) -o $@ $^ -lpthread -lm

libsieve.a: sieve.o
	$(AR) rcs $@ $^

main.o sieve.o: sieve.h

wrong: broken.o after
broken.o: sieve.h
	echo 'int f (void) { return nothing; }' >broken.c
	$(CC) -c broken.c
after:
	touch after

slow:
	touch slow
	sleep 100

# make's handler removes `early' after it has looked for `late'.
late early &:
	touch early; kill -INT $$PPID; while [ -e early ]; do sleep 0.1; done; \
	touch late; kill -INT $$$$
.PHONY: wrong
