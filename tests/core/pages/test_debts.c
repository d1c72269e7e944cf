/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests P8: machines that may only read take a limited part of a writer's time.  */
#include "tests/core/pages/harness.h"

#include <sys/param.h>

enum { DEBT_MAX = LIMIT / 10, FILE_PAGES = 400, WRITE_US = 50, READERS = 12, ANSWERS_MAX = 4096 };
enum { BOUND_US = PAGES_DEBT_FALL * FILE_PAGES * WRITE_US + DEBT_MAX + LIMIT };

static void
with_debts (struct pages_config *config)
{
  config->debt_max_us = DEBT_MAX;
}

/* --- One slow reader, step by step ------------------------------------------------------ */

/* READER gets pages 0 and 1, and WRITER waits for page 0 until the debt has reached its limit.  */
static void
keep_waiting (struct harness *h, uint32_t reader, uint32_t writer)
{
  get (h, reader, 0, PAGES_READ, 1);
  get (h, reader, 1, PAGES_READ, 1);
  get (h, writer, 0, PAGES_READ, 1);
  unlock (h, writer, 0);
  expect_lock (h, reader, 0, 1, FLUSH_READER);
  expect_nothing (h);
  at (h, h->now + DEBT_MAX);
}

static void
slow_reader_pauses_and_goes_on (void **state)
{
  struct harness h;
  start (&h, with_debts);
  uint32_t reader = join (&h, true), writer = join (&h, false);
  h.machine = 1;
  uint32_t other = join (&h, true);
  keep_waiting (&h, reader, writer);
  expect_lock (&h, reader, 0, 2, PAGES_RETURN_ALL, true, PAGES_PROT_NO_CHANGE, true);
  completed (&h, reader, 0, 1);
  expect_lock (&h, writer, 0, 1, GRANT);
  request (&h, reader, 1, PAGES_READ);
  expect_nothing (&h);
  get (&h, other, 1, PAGES_READ, 1);
  at (&h, h.now + DEBT_MAX);
  get (&h, other, 1, PAGES_READ, 1); /* the debt is 0, but the reader still has pages */
  completed (&h, reader, 0, 2);
  expect_load (&h, 1, 1);
  loaded (&h, 1, 1, 1);
  expect_supply (&h, reader, 1, 1, PAGES_WRITE, 1);
  assert_int_equal (pages_deadline (h.pages), PAGES_NEVER);
  stop (&h);
}

static void
own_kernel_never_pauses (void **state)
{
  struct harness h;
  start (&h, with_debts);
  h.machine = PAGES_OWN_KERNEL;
  uint32_t reader = join (&h, true), writer = join (&h, false);
  keep_waiting (&h, reader, writer);
  get (&h, reader, 2, PAGES_READ, 1);
  stop (&h);
}

/* --- Readers that delay as much as they can ---------------------------------------------- */

struct attack
{
  unsigned machines;
  uint64_t answer_us; /* LIMIT or more: the readers are silent, and dropped ones join again */
  bool offers;        /* pages are read ahead, and the readers confirm them late */
  bool flushes;       /* the server flushes each page instead of writing it */
};

struct race
{
  struct harness h;
  struct attack attack;
  uint32_t writer, readers[READERS];
  bool served; /* the writer's latest request or call */
  struct
  {
    uint64_t due;
    struct pages_action to;
  } answers[ANSWERS_MAX];
  unsigned asked, answered;
};

static void
take_actions (struct race *r)
{
  struct pages_action a;
  while (pages_next (r->h.pages, &a))
    {
      for (uint32_t i = 0; i < a.slices_count; i++)
        dr_buf_drop (a.slices[i].buf);
      if (a.kind == PAGES_STORE_READ)
        loaded (&r->h, a.offset / PAGE, a.length / PAGE, 1);
      else if (a.kind == PAGES_WAKE)
        r->served = true;
      else if (a.client == r->writer && a.kind == PAGES_SUPPLY && a.reply)
        pages_supply_completed (r->h.pages, r->h.now, a.client, a.offset, a.length, a.length);
      else if (a.client == r->writer)
        {
          assert_int_equal (a.kind, PAGES_SUPPLY);
          give_back (&r->h, a.client, a.offset / PAGE, 1, 1, false, false);
          r->served = true;
        }
      else if (a.reply)
        {
          assert_true (r->asked - r->answered < ANSWERS_MAX);
          r->answers[r->asked % ANSWERS_MAX].due = r->h.now + r->attack.answer_us;
          r->answers[r->asked++ % ANSWERS_MAX].to = a;
        }
    }
}

/* Lets the time run until the next answer or deadline, but not beyond UNTIL.  */
static void
step (struct race *r, uint64_t until)
{
  uint64_t due = r->answered < r->asked ? r->answers[r->answered % ANSWERS_MAX].due : PAGES_NEVER;
  at (&r->h, MIN (MIN (due, until), pages_deadline (r->h.pages)));
  assert_true (r->h.now != PAGES_NEVER);
  if (r->h.now == due)
    {
      const struct pages_action *a = &r->answers[r->answered++ % ANSWERS_MAX].to;
      if (a->kind == PAGES_LOCK)
        pages_lock_completed (r->h.pages, due, a->client, a->offset, a->length);
      else
        pages_supply_completed (r->h.pages, due, a->client, a->offset, a->length, a->length);
    }
  take_actions (r);
}

/* The reader NUMBER asks for PAGE.  It joins first if it is no client.  */
static void
read_page (struct race *r, unsigned number, uint64_t page)
{
  r->h.machine = number % r->attack.machines;
  while (
      pages_data_request (r->h.pages, r->h.now, r->readers[number], page * PAGE, PAGE, PAGES_READ)
      == DR_SESSION_OVER)
    r->readers[number] = join (&r->h, true);
  take_actions (r);
}

static void
with_offers (struct pages_config *config)
{
  with_debts (config);
  config->ahead_pages = 2;
}

/* Returns how long the writer waits in all.  The readers take turns to fetch its next page.  */
static uint64_t
writer_waits_us (struct attack attack, void (*configure) (struct pages_config *))
{
  struct race r = { .attack = attack };
  start (&r.h, configure);
  r.writer = join (&r.h, false);
  uint64_t began = r.h.now;
  for (unsigned i = 0; i < FILE_PAGES; i++)
    {
      uint64_t page = 4 * i + 2;
      if (attack.offers)
        read_page (&r, i % READERS, page - 2);
      read_page (&r, i % READERS, attack.offers ? page - 1 : page);
      r.served = false;
      if (attack.flushes)
        pages_call (r.h.pages, r.h.now, PAGES_CALL_FLUSH, page * PAGE, PAGE, 1);
      else
        request (&r.h, r.writer, page, PAGES_READ | PAGES_WRITE);
      take_actions (&r);
      while (!r.served)
        step (&r, PAGES_NEVER);
      for (uint64_t until = r.h.now + WRITE_US; r.h.now < until;)
        step (&r, until);
    }
  stop (&r.h);
  return r.h.now - began - FILE_PAGES * WRITE_US;
}

static void
no_attack_exceeds_the_bound (void **state)
{
  static const uint64_t answers_us[] = { 5 * WRITE_US, DEBT_MAX - 1, LIMIT - 1, 2 * LIMIT };
  for (unsigned machines = 1; machines <= 3; machines++)
    for (unsigned i = 0; i < sizeof answers_us / sizeof *answers_us; i++)
      for (unsigned kind = 0; kind < 4; kind++)
        {
          struct attack attack = { machines, answers_us[i], kind & 1, kind & 2 };
          assert_in_range (writer_waits_us (attack, attack.offers ? with_offers : with_debts),
                           DEBT_MAX, machines * BOUND_US);
        }
}

static void
with_hold (struct pages_config *config)
{
  with_debts (config);
  config->hold_us = 5 * WRITE_US;
}

static void
minimum_hold_counts_as_waiting (void **state)
{
  assert_in_range (writer_waits_us ((struct attack){ 1, 1 }, with_hold), DEBT_MAX, BOUND_US);
}

static void
reader_with_an_equal_share_never_pauses (void **state)
{
  assert_int_equal (writer_waits_us ((struct attack){ 1, WRITE_US }, with_debts),
                    FILE_PAGES * WRITE_US);
}

/* Shows that the readers above do harm.  */
static void
without_debts_each_page_costs_the_limit (void **state)
{
  assert_int_equal (writer_waits_us ((struct attack){ 1, 2 * LIMIT }, NULL), FILE_PAGES * LIMIT);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (slow_reader_pauses_and_goes_on),
    cmocka_unit_test (own_kernel_never_pauses),
    cmocka_unit_test (no_attack_exceeds_the_bound),
    cmocka_unit_test (minimum_hold_counts_as_waiting),
    cmocka_unit_test (reader_with_an_equal_share_never_pauses),
    cmocka_unit_test (without_debts_each_page_costs_the_limit),
  };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
