/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs one engine in a test: functions that give it events, and functions that check its next
   action. Positions are in pages. A page's data is its version, a number.  */
#ifndef PAGES_HARNESS_H
#define PAGES_HARNESS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/pages/pages.h"

enum {
  PAGE = 16,
  HOLD = 100,
  FENCE = 1000,
  LIMIT = 5000,
  LOST = 901,
  BEYOND = 902,
  READ_ONLY = 903,
  SHUT = 904
};

struct harness
{
  struct dr_alloc alloc;
  size_t in_use, allocations, fail_at; /* fail_at: number of the allocation that fails; 0: none */
  struct pages *pages;
  uint64_t now;
  uint32_t machine;                 /* of the clients that join */
  struct pages_action a;            /* the latest one, whose slices have been dropped */
  uint64_t versions[PAGES_RUN_MAX]; /* of the pages that came with it */
  unsigned messages;                /* in both directions, without READY and DROP */
};

/* Starts an engine without minimum hold and without reading ahead, unless CHANGE sets them.  */
void start (struct harness *h, void (*change) (struct pages_config *config));
void stop (struct harness *h);                     /* fails the test if memory is left */
uint32_t join (struct harness *h, bool read_only); /* expects READY, too */
uint32_t join_as (struct harness *h, unsigned traits);

void request (struct harness *h, uint32_t client, uint64_t page, unsigned access);
void unlock (struct harness *h, uint32_t client, uint64_t page);
/* The kernel returns COUNT pages with the versions VERSION, VERSION + 1, ...  */
void give_back (struct harness *h, uint32_t client, uint64_t page, uint64_t count, uint64_t version,
                bool dirty, bool kernel_copy);
void completed (struct harness *h, uint32_t client, uint64_t page, uint64_t count);
void loaded (struct harness *h, uint64_t page, uint64_t count, uint64_t version);
void loaded_locked (struct harness *h, uint64_t page, uint64_t version);
void load_failed (struct harness *h, uint64_t page, int32_t error);
void saved (struct harness *h, uint64_t page, uint64_t count, int32_t error);
void at (struct harness *h, uint64_t now);

/* Each function checks that the engine's next action is this one.  */
void expect_supply (struct harness *h, uint32_t client, uint64_t page, uint64_t count,
                    unsigned lock, uint64_t version);
void expect_lock (struct harness *h, uint32_t client, uint64_t page, uint64_t count,
                  enum pages_return should_return, bool flush, unsigned prot, bool reply);
void expect_refuse (struct harness *h, uint32_t client, uint64_t page, int32_t error);
void expect_load (struct harness *h, uint64_t page, uint64_t count);
void expect_save (struct harness *h, uint64_t page, uint64_t count, uint64_t version);
void expect_unlock (struct harness *h, uint64_t page);
void expect_wake (struct harness *h, uint64_t cookie, int32_t error);
void expect_drop (struct harness *h, uint32_t client, enum pages_drop reason);
void expect_evicted (struct harness *h, uint64_t page);
void expect_nothing (struct harness *h);

/* CLIENT asks for a page and gets VERSION from the store, with the usual messages.  */
void get (struct harness *h, uint32_t client, uint64_t page, unsigned access, uint64_t version);

/* Common arguments of expect_lock.  */
#define FLUSH_READER PAGES_RETURN_NONE, true, PAGES_PROT_NO_CHANGE, true
#define FLUSH_WRITER PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, false
#define FLUSH_AGAIN PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true
#define LOWER PAGES_RETURN_DIRTY, false, PAGES_WRITE, true
#define GRANT PAGES_RETURN_NONE, false, PAGES_PROT_NONE, false
#define DENY PAGES_RETURN_NONE, true, PAGES_PROT_NO_CHANGE, false

#endif
