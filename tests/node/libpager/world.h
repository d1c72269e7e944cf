/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by the tests with one kernel.  */
#ifndef WORLD_H
#define WORLD_H

#include "store.h"

enum { READ_WRITE = VM_PROT_READ | VM_PROT_WRITE };

extern struct port_bucket *bucket;
extern struct pager_requests *requests;

/* Prints one line: `PASS name' or `FAIL name: why'.  */
void check (bool good, const char *name, const char *format, ...)
    __attribute__ ((format (printf, 3, 4)));
/* Returns main's exit status: 0 only if there were checks and none failed.  */
int check_result (const char *program);

/* A pager for PAGES pages, and a mapping of them.  */
struct world
{
  struct user_pager_info store;
  struct pager *pager;
  mach_port_t object; /* a send right */
  char *at;
  unsigned pages;
};

void world_begin (struct world *w, unsigned pages, bool notify);
/* Frees everything and waits until the pager is gone.  Returns false if that takes too long, or if
   the world has lost its right to the object.  */
bool world_end (struct world *w);

/* Returns a mapping, or NULL.  */
char *world_map (mach_port_t object, unsigned pages, int prot);
void world_unmap (char *at, unsigned pages);
mach_port_t world_object (struct pager *pager);
/* Asks netmsg's question in its long form, about MACHINE, or else in its short form.  */
void world_announce (mach_port_t object, uint32_t machine);

/* Read or write one byte. Return false if the access faults.  */
bool peek (const char *at, char *byte);
bool poke (char *at, char byte);
/* Returns the byte, or '!' if the access faults.  */
char byte_at (const char *at);

/* Waits at most MS milliseconds for *CONDITION, and returns it.  */
bool comes_true (const volatile bool *condition, unsigned ms);
void sleep_ms (unsigned ms);
/* Waits until CONDITION holds, but only for half the time after which libpager drops a kernel.  */
#define AWAIT(condition)                                                                       \
  for (unsigned waited = 0; !(condition) && waited < PAGER_KERNEL_ANSWER_MS / 2; waited += 10) \
  sleep_ms (10)

struct pager_statistics statistics_of (struct pager *pager);

void test_calls (void);
void test_errors (void);
void test_ends (void);
void test_control_ports (void);
void test_silent_kernels (void);
void test_kernels (void);
void test_lines (void);

#endif
