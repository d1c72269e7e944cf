/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/cache/promises.h"

#include "core/base/status.h"
#include "core/cache/canary.h"
#include "core/cache/promise_table.h"

#define CALM_SLOTS 1024u     /* a power of two */
#define SPARE_PART 8u        /* of promises_max; it is granted while old promises come back */
#define ROOM_RECALLS_MAX 4u  /* open at one holder; a port queues 5 messages by default */
#define PAUSE_PARTS_MAX 256u /* the longest pause of a machine, over the first one */
#define PAUSES_KEPT 64u /* a pause is forgotten when it has been over for so many times as long */
/* A machine chooses the names that it looks up, and could put all promises into one chain.  */
#define CHAIN_PROMISES_MAX 256u

struct holder
{
  uint64_t number; /* 0: none */
  uint64_t machine;
  uint64_t answered_us; /* when it last got a stamp */
  bool silent;          /* it gets no stamps */
  bool ending;          /* nor ever again: it is late or unreachable, or its machine was lost */
  bool late;            /* it returned a promise after it had become silent */
  bool unreachable;     /* it ends with its lease */
  bool lost;            /* PROMISES_LOST is due */
  bool expired;         /* its lease is over, and it has nothing but recalled loans */
  bool blamed;          /* its machine got a pause for that */
  uint64_t recalled_us, recall_stamp; /* of the oldest recall that was open then */
  uint64_t heard_stamp;               /* last_stamp when it answered while a loan was recalled */
};

/* The time for which a lost machine gets no holder.  */
struct pause
{
  uint64_t machine, length_us, until;
};

struct promises
{
  struct promises_config config;
  struct dr_alloc alloc;
  struct promise_table table;
  struct holder *holders;
  struct pause *pauses;            /* holders_max; the one that ended first is used again */
  uint64_t calm_until[CALM_SLOTS]; /* by node; two nodes may share one */
  uint64_t last_holder, last_stamp;
  uint32_t due; /* recalls that promises_next has not returned */
  struct promises_counts counts;
};

struct promises *
promises_new (const struct promises_config *config, const struct dr_alloc *alloc)
{
  struct promises *p = dr_alloc_zeroed (alloc, sizeof *p);
  if (!p)
    return NULL;
  p->config = *config;
  p->alloc = *alloc;
  p->holders = dr_alloc_array (alloc, config->holders_max, sizeof *p->holders);
  p->pauses = dr_alloc_array (alloc, config->holders_max, sizeof *p->pauses);
  if (promise_table_init (&p->table, config->promises_max, alloc) && p->holders && p->pauses)
    return p;
  promises_free (p);
  return NULL;
}

void
promises_free (struct promises *p)
{
  if (!p)
    return;
  const struct dr_alloc alloc = p->alloc;
  promise_table_finish (&p->table);
  dr_free_bytes (&alloc, p->holders, p->config.holders_max * sizeof *p->holders);
  dr_free_bytes (&alloc, p->pauses, p->config.holders_max * sizeof *p->pauses);
  dr_free_bytes (&alloc, p, sizeof *p);
}

void
promises_set_max (struct promises *p, uint32_t promises_max)
{
  p->config.promises_max = promises_max;
  promise_table_resize (&p->table, promises_max);
}

static void
forget (struct promises *p, struct promise *promise)
{
  p->due -= promise->stamp && promise->state == RECALL_DUE;
  p->counts.promises--;
  promise_table_remove (&p->table, promise);
}

static void
forget_all_of (struct promises *p, struct promise_list *list, uint64_t holder)
{
  for (struct promise *promise = list->oldest, *newer; promise; promise = newer)
    {
      newer = promise->newer;
      if (promise->holder == holder)
        forget (p, promise);
    }
}

/* --- Holders --- */

static struct holder *
holder_of (const struct promises *p, uint64_t number)
{
  for (uint32_t i = 0; i < p->config.holders_max; i++)
    if (p->holders[i].number == number && !p->holders[i].lost)
      return &p->holders[i];
  return NULL;
}

/* Returns the pause of MACHINE, or the one that ended first.  */
static struct pause *
pause_of (const struct promises *p, uint64_t machine)
{
  struct pause *first = &p->pauses[0];
  for (uint32_t i = 0; i < p->config.holders_max; i++)
    {
      if (p->pauses[i].until && p->pauses[i].machine == machine)
        return &p->pauses[i];
      if (p->pauses[i].until < first->until)
        first = &p->pauses[i];
    }
  return first;
}

/* Begins a pause for the machine of HOLDER, and ends its other holders.  */
static void
blame_machine (struct promises *p, uint64_t now, const struct holder *holder)
{
  struct pause *pause = pause_of (p, holder->machine);
  uint64_t length = p->config.pause_us;
  if (pause->until && pause->machine == holder->machine
      && now < pause->until + PAUSES_KEPT * pause->length_us)
    {
      length = pause->length_us;
      if ((!holder->ending || holder->late) && length < PAUSE_PARTS_MAX * p->config.pause_us)
        length *= 2;
    }
  *pause = (struct pause){ holder->machine, length, now + length };
  for (uint32_t i = 0; i < p->config.holders_max; i++)
    p->holders[i].ending |= p->holders[i].number && p->holders[i].machine == holder->machine;
}

uint64_t
promises_admit (struct promises *p, uint64_t now, uint64_t machine)
{
  const struct pause *pause = pause_of (p, machine);
  struct holder *free = NULL;
  uint32_t count = 0;
  if (pause->machine == machine && now < pause->until && !CANARY (NO_PAUSE))
    return 0;
  for (uint32_t i = 0; i < p->config.holders_max; i++)
    if (!p->holders[i].number)
      free = &p->holders[i];
    else if (p->holders[i].machine == machine)
      {
        if (p->holders[i].expired && !p->holders[i].lost) /* its loans may outlast the pause */
          return 0;
        count++;
      }
  if (!free || count >= p->config.machine_holders_max)
    return 0;
  *free = (struct holder){ .number = ++p->last_holder, .machine = machine, .answered_us = now };
  p->counts.holders++;
  return p->last_holder;
}

void
promises_leave (struct promises *p, uint64_t now, uint64_t number)
{
  struct holder *holder = number ? holder_of (p, number) : NULL;
  if (!holder)
    return;
  forget_all_of (p, &p->table.standing, number);
  forget_all_of (p, &p->table.recalled, number);
  if (holder->silent || holder->late)
    blame_machine (p, now, holder);
  *holder = (struct holder){};
  p->counts.holders--;
}

void
promises_unreachable (struct promises *p, uint64_t number)
{
  struct holder *holder = number ? holder_of (p, number) : NULL;
  if (holder)
    holder->unreachable = holder->ending = true;
}

/* --- Granting and recalling --- */

static void
repeat (struct promises *p, struct promise *promise)
{
  if (promise->state != RECALL_FAILED)
    return;
  promise->state = RECALL_DUE;
  p->due++;
}

static void
recall (struct promises *p, uint64_t now, struct promise *promise)
{
  if (promise->stamp)
    {
      repeat (p, promise);
      return;
    }
  promise_table_recall (&p->table, promise, ++p->last_stamp);
  promise->recalled_us = now;
  p->due++;
  p->counts.recalls++;
}

static uint32_t
open_recalls (const struct promises *p, uint64_t holder)
{
  uint32_t count = 0;
  for (const struct promise *promise = p->table.recalled.oldest; promise; promise = promise->newer)
    count += promise->holder == holder;
  return count;
}

/* Near the limit, recalls an old promise for each of COUNT new ones.  A holder gets only a few of
   these recalls at a time, because it must answer each within answer_us.  */
static void
make_room (struct promises *p, uint64_t now, uint32_t count)
{
  if (p->counts.promises + count <= p->config.promises_max - p->config.promises_max / SPARE_PART)
    return;
  for (uint32_t i = 0; i < count && p->table.standing.oldest; i++)
    {
      if (open_recalls (p, p->table.standing.oldest->holder) >= ROOM_RECALLS_MAX)
        return;
      recall (p, now, p->table.standing.oldest);
    }
}

static bool
may_promise (const struct promises *p, uint64_t now, uint64_t node)
{
  uint32_t others = 0;

  /* A change recalls all promises of its node.  If one stands, the calm is another node's.  */
  if (now < p->calm_until[promise_table_hash (node) & (CALM_SLOTS - 1)] && !promises_held (p, node))
    return false;
  for (const struct promise *promise = promise_table_chain (&p->table, node); promise;
       promise = promise->next)
    if (promise->node == node ? promise->stamp || promise->is_loan : ++others == CHAIN_PROMISES_MAX)
      return false;
  return true;
}

static bool
promise_one (struct promises *p, uint64_t holder, uint64_t node, uint64_t stamp)
{
  struct promise *promise = promise_table_find (&p->table, holder, node);
  if (!promise)
    {
      promise = promise_table_add (&p->table, holder, node);
      if (!promise)
        return false;
      p->counts.promises++;
    }
  promise->granted = stamp;
  return true;
}

uint64_t
promises_grant (struct promises *p, uint64_t now, uint64_t number, const uint64_t *nodes,
                uint32_t count, bool *granted)
{
  struct holder *holder = number ? holder_of (p, number) : NULL;
  *granted = false;
  if (!holder)
    return PROMISES_UNKNOWN;
  if (holder->silent || holder->ending)
    return 0;
  make_room (p, now, count);
  bool good = p->counts.promises + count <= p->config.promises_max;
  for (uint32_t i = 0; i < count && good; i++)
    good = may_promise (p, now, nodes[i]);
  uint64_t stamp = ++p->last_stamp;
  /* If memory ends, the first of them stay promised, which does no harm.  */
  for (uint32_t i = 0; i < count && good; i++)
    good = promise_one (p, number, nodes[i], stamp);
  *granted = good;
  holder->answered_us = now;
  return stamp;
}

bool
promises_held (const struct promises *p, uint64_t node)
{
  for (const struct promise *promise = promise_table_chain (&p->table, node); promise;
       promise = promise->next)
    if (promise->node == node)
      return true;
  return false;
}

static void
calm (struct promises *p, uint64_t node, uint64_t until)
{
  uint64_t *calm_until = &p->calm_until[promise_table_hash (node) & (CALM_SLOTS - 1)];
  if (*calm_until < until)
    *calm_until = until;
}

void
promises_withhold (struct promises *p, uint64_t now, uint64_t node)
{
  calm (p, node, now + p->config.calm_us);
}

bool
promises_change (struct promises *p, uint64_t now, uint64_t node)
{
  if (promises_held (p, node))
    promises_withhold (p, now, node);
  else if (p->table.recalled.oldest)
    calm (p, node, now + p->config.again_us); /* the same change may wait for another node */
  for (struct promise *promise = promise_table_chain (&p->table, node); promise;
       promise = promise->next)
    if (promise->node == node)
      {
        recall (p, now, promise);
        if (CANARY (ONE_RECALL))
          break;
      }
  return CANARY (NO_WAIT) || !promises_held (p, node);
}

static void
take_back (struct promises *p, struct promise *promise)
{
  struct holder *holder = holder_of (p, promise->holder);
  forget (p, promise);
  if (holder->silent)
    holder->ending = holder->late = true;
}

void
promises_returned (struct promises *p, uint64_t holder, uint64_t node, uint64_t stamp)
{
  struct promise *promise = promise_table_find (&p->table, holder, node);
  if (promise && (stamp >= promise->granted || CANARY (OLD_RETURN))
      && (!promise->is_loan || CANARY (EMPTY_RETURN)))
    take_back (p, promise);
  /* The holder has taken a recall from its port, so another one may fit.  */
  for (promise = p->table.recalled.oldest; promise; promise = promise->newer)
    if (promise->holder == holder)
      {
        repeat (p, promise);
        if (promise->is_loan)
          holder_of (p, holder)->heard_stamp = p->last_stamp;
      }
}

void
promises_unsent (struct promises *p, const struct promises_action *action)
{
  struct promise *promise = promise_table_find (&p->table, action->holder, action->node);
  if (promise && promise->stamp == action->stamp && promise->state == RECALL_SENT)
    promise->state = RECALL_FAILED;
}

/* --- Loans --- */

uint64_t
promises_lend (struct promises *p, uint64_t now, uint64_t holder, uint64_t node)
{
  bool granted;
  if (promises_held (p, node) && !CANARY (SHARED_LOAN))
    return 0;
  uint64_t stamp = promises_grant (p, now, holder, &node, 1, &granted);
  if (!granted)
    return 0;
  promise_table_find (&p->table, holder, node)->is_loan = true;
  return stamp;
}

bool
promises_lent (const struct promises *p, uint64_t node)
{
  for (const struct promise *promise = promise_table_chain (&p->table, node); promise;
       promise = promise->next)
    if (promise->node == node && promise->is_loan)
      return true;
  return false;
}

bool
promises_loan_back (struct promises *p, uint64_t holder, uint64_t node, uint64_t stamp)
{
  struct promise *promise = promise_table_find (&p->table, holder, node);
  if (!promise || !promise->is_loan || promise->granted != stamp)
    return false;
  take_back (p, promise);
  return true;
}

/* --- Time and actions --- */

/* Returns when HOLDER, which gets no stamps, answers for nothing any more.  */
static uint64_t
lease_end (const struct promises *p, const struct holder *holder)
{
  return holder->answered_us + p->config.lease_us + (p->config.lease_us + p->config.answer_us) / 8;
}

/* Returns when the server stops waiting for the loans of the expired HOLDER.  */
static uint64_t
loans_end (const struct promises *p, const struct holder *holder)
{
  uint64_t wait = (p->config.lease_us + p->config.answer_us) * 9 / 8;
  if (holder->unreachable || open_recalls (p, holder->number) == 0)
    return 0;
  if (holder->heard_stamp >= holder->recall_stamp && wait < p->config.loan_us)
    wait = p->config.loan_us;
  return holder->recalled_us + wait;
}

static uint64_t
holder_end (const struct promises *p, const struct holder *holder)
{
  return holder->expired ? loans_end (p, holder) : lease_end (p, holder);
}

/* Ends the lease of HOLDER: recalls its loans, and forgets its other promises.  */
static void
expire (struct promises *p, uint64_t now, struct holder *holder)
{
  for (struct promise *promise = p->table.standing.oldest, *newer; promise; promise = newer)
    {
      newer = promise->newer;
      if (promise->holder == holder->number && promise->is_loan)
        recall (p, now, promise);
    }
  forget_all_of (p, &p->table.standing, holder->number);
  for (struct promise *promise = p->table.recalled.newest, *older; promise; promise = older)
    {
      older = promise->older;
      if (promise->holder != holder->number)
        continue;
      holder->recalled_us = promise->recalled_us;
      holder->recall_stamp = promise->stamp;
      if (!promise->is_loan)
        forget (p, promise);
    }
  holder->late |= holder->unreachable && holder->silent;
  holder->blamed = !holder->unreachable || holder->late;
  if (holder->blamed)
    blame_machine (p, now, holder);
  holder->expired = holder->ending = true;
}

static void
lose (struct promises *p, uint64_t now, struct holder *holder)
{
  forget_all_of (p, &p->table.recalled, holder->number);
  holder->silent = holder->late = false;
  if (holder->blamed)
    blame_machine (p, now, holder); /* the pause begins anew, with the same length */
  holder->lost = true;
  p->counts.lost++;
}

void
promises_tick (struct promises *p, uint64_t now)
{
  for (uint32_t i = 0; i < p->config.holders_max; i++)
    p->holders[i].silent = false;
  for (struct promise *promise = p->table.recalled.oldest; promise; promise = promise->newer)
    {
      repeat (p, promise);
      if (now >= promise->recalled_us + p->config.answer_us && !CANARY (FOREVER))
        holder_of (p, promise->holder)->silent = true;
    }
  for (uint32_t i = 0; i < p->config.holders_max; i++)
    {
      struct holder *holder = &p->holders[i];
      if ((holder->silent || holder->ending) && !holder->expired && now >= lease_end (p, holder))
        expire (p, now, holder);
      if (holder->expired && !holder->lost && now >= loans_end (p, holder))
        lose (p, now, holder);
    }
}

uint64_t
promises_deadline (const struct promises *p)
{
  uint64_t first = PROMISES_NEVER;
  for (uint32_t i = 0; i < p->config.holders_max; i++)
    if (p->holders[i].ending && !p->holders[i].lost && holder_end (p, &p->holders[i]) < first)
      first = holder_end (p, &p->holders[i]);
  for (const struct promise *promise = p->table.recalled.oldest; promise; promise = promise->newer)
    {
      const struct holder *holder = holder_of (p, promise->holder);
      uint64_t at
          = holder->silent ? lease_end (p, holder) : promise->recalled_us + p->config.answer_us;
      if (at < first && !holder->expired)
        first = at;
    }
  return first;
}

static bool
next_lost (struct promises *p, struct promises_action *action)
{
  for (uint32_t i = 0; i < p->config.holders_max; i++)
    if (p->holders[i].lost)
      {
        *action = (struct promises_action){ .kind = PROMISES_LOST,
                                            .holder = p->holders[i].number,
                                            .machine = p->holders[i].machine };
        p->holders[i] = (struct holder){};
        p->counts.holders--;
        return true;
      }
  return false;
}

bool
promises_next (struct promises *p, struct promises_action *action)
{
  /* The due ones are the newest, except after promises_unsent.  */
  for (struct promise *promise = p->table.recalled.newest; p->due && promise;
       promise = promise->older)
    if (promise->state == RECALL_DUE)
      {
        promise->state = RECALL_SENT;
        p->due--;
        *action = (struct promises_action){ .kind = PROMISES_RECALL,
                                            .holder = promise->holder,
                                            .node = promise->node,
                                            .stamp = promise->stamp };
        return true;
      }
  return next_lost (p, action);
}

void
promises_count (const struct promises *p, struct promises_counts *counts)
{
  *counts = p->counts;
}
