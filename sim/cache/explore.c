/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The real engines run here.  Any message may overtake any other, and the server's next deadline
   may come at any moment.  So each cache is also silent, from each point on.

   The contents of the file are the set of writes that have reached it, one bit for each.  */
#include "sim/cache/explore.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/status.h"
#include "core/cache/answers.h"
#include "core/cache/loan.h"
#include "core/cache/promises.h"
#include "sim/explore/states.h"

enum {
  SERVER = 0, /* a machine; the others have a cache, whose holder has the machine's number */
  MACHINES = 3,
  PROGRAMS_MAX = 3,
  STEPS_MAX = 8, /* of one program */
  MESSAGES_MAX = 16,
  DEPTH_MAX = 100,
  NODE = 1,
  OWNER = 1,    /* a view that may look at the file, */
  STRANGER = 2, /* ... and one that may not */
  ANSWER_US = 16,
  LEASE_US = 64,
  WAIT_MAX_US = ANSWER_US + LEASE_US + (ANSWER_US + LEASE_US) / 8,
  CACHE_MEMORY_BYTES = 2048,
  SERVER_MEMORY_BYTES = 10240,
};
#define REFUSED UINT32_MAX /* in place of contents */

/* A program is the number of its machine, and its steps:

     s  looks at the file, and gets a promise       w  writes
     u  does the same as a stranger                 b  borrows the file, or borrows it again
     l  asks a question that brings no promise      x  makes its machine ignore all recalls  */
static const struct script
{
  const char *name, *programs[PROGRAMS_MAX];
} scripts[] = {
  { "a reader and a writer", { "1sss", "0ww" } },
  { "two readers and a writer", { "1ss", "2ss", "0w" } },
  { "two caches that write", { "1sws", "2sw" } },
  { "two programs share a cache", { "1sw", "1sss", "0w" } },
  { "answers without a promise", { "1sll", "1s", "0w" } },
  { "two users", { "1su", "1us", "0w" } },
  { "two liars", { "1xs", "2xs", "0ww" } },
  { "gathered writes, read at the server", { "1bwwbw", "0sws" } },
  { "gathered writes, read by a cache", { "1bww", "2ss" } },
  { "two borrowers", { "1bw", "2bw" } },
  { "a borrower that lies", { "1xbw", "2ss", "0w" } },
};

/* The kinds before REPLY go to the server.  */
enum kind { LOOK = 1, LIST, WRITE, BORROW, GIVE_BACK, RETURNED, REPLY, TERMS, RECALL };
static const char *const kind_names[] = { "",          "look",     "list",  "write", "borrow",
                                          "give back", "returned", "reply", "terms", "recall" };

/* A message has no padding, so equal ones have equal bytes.  */
struct message
{
  uint8_t kind, machine, program, granted;
  uint32_t contents;
  uint64_t stamp;
  uint64_t waits_since; /* at the server; 0: it is under way */
};

/* An engine's memory lies in the world, so a copy of the world is a snapshot.  */
struct memory
{
  uint8_t *next, *end;
};

struct machine
{
  struct answers *answers;
  struct loan loan;
  uint32_t gathered; /* writes that it has not sent */
  uint32_t answered; /* all writes that it has ever gathered */
  bool lies;
};

struct program
{
  const char *step;
  uint8_t machine;
  bool waits;
  uint32_t must_see; /* the writes that had returned when this step began */
  struct answers_begun begun;
};

struct world
{
  const struct script *script;
  const char *violated;
  uint64_t now;
  uint32_t contents, returned;
  uint32_t excused; /* gathered writes of a machine that was lost: C2 allows to go on without */
  struct promises *promises;
  struct machine machines[MACHINES];
  struct program programs[PROGRAMS_MAX];
  unsigned message_count;
  struct message messages[MESSAGES_MAX];
  struct memory memories[MACHINES];
  uint8_t bytes[SERVER_MEMORY_BYTES + (MACHINES - 1) * CACHE_MEMORY_BYTES];
};

static void *
get_memory (void *context, size_t bytes)
{
  struct memory *memory = context;
  void *start = memory->next;
  memory->next += (bytes + 7) / 8 * 8;
  dr_assert (memory->next <= memory->end);
  return start;
}

static void
free_memory (void *context, void *start, size_t bytes)
{
  memset (start, 0, bytes);
}

static void
send (struct world *w, struct message message)
{
  dr_assert (w->message_count < MESSAGES_MAX);
  w->messages[w->message_count++] = message;
}

static struct message
take (struct world *w, unsigned index)
{
  struct message message = w->messages[index];
  w->messages[index] = w->messages[--w->message_count];
  w->messages[w->message_count] = (struct message){};
  return message;
}

/* --- Programs and caches --- */

static uint32_t
write_of (const struct world *w, const struct program *p)
{
  size_t index = p - w->programs;
  return 1u << (index * STEPS_MAX + (p->step - w->script->programs[index]));
}

static struct answers_question
question_of (const struct program *p)
{
  return (struct answers_question){ *p->step == 'u' ? STRANGER : OWNER, NODE,
                                    *p->step == 'l' ? "l" : "s", 1 };
}

/* Ends the step of P, and checks the CONTENTS that it has seen.  */
static void
end_step (struct world *w, struct program *p, uint32_t contents)
{
  bool checked = strchr ("sul", *p->step) && !w->machines[p->machine].lies;
  if (*p->step == 'w')
    w->returned |= write_of (w, p);
  if (checked && (contents == REFUSED) != (*p->step == 'u'))
    w->violated = "C3: a user gets the answer of another one";
  else if (checked && p->must_see & ~contents & ~w->excused)
    w->violated = "C1: a program misses a write that has returned";
  p->step++;
  p->waits = false;
  p->must_see = 0;
  p->begun = (struct answers_begun){};
}

static void
send_gathered (struct world *w, uint8_t machine, enum kind kind)
{
  struct machine *m = &w->machines[machine];
  send (w,
        (struct message){ kind, machine, .contents = m->gathered, .stamp = m->loan.terms.stamp });
  m->gathered = 0;
  loan_ask (&m->loan, w->now);
}

/* Does the step of P in its machine's cache.  False: the server must do it.  */
static bool
step_in_cache (struct world *w, struct program *p, uint32_t *contents)
{
  struct machine *m = &w->machines[p->machine];
  struct answers_question question = question_of (p);
  struct answers_answer answer;
  switch (*p->step)
    {
    case 'x':
      m->lies = true;
      return true;
    case 'b':
      if (m->loan.state != LOAN_ASKED)
        send_gathered (w, p->machine, BORROW);
      return true;
    case 'w':
      if (loan_fits (&m->loan, w->now, LOAN_AT_POSITION, 1))
        {
          loan_gather (&m->loan, LOAN_AT_POSITION, 1);
          m->gathered |= write_of (w, p);
          m->answered |= write_of (w, p);
          return true;
        }
      if (answers_know (m->answers, NODE))
        send (w,
              (struct message){ RETURNED, p->machine, .stamp = answers_return (m->answers, NODE) });
      return false;
    default:
      p->begun = answers_begin (m->answers, w->now);
      if (!answers_find (m->answers, w->now, &question, &answer))
        return false;
      memcpy (contents, answer.bytes, sizeof *contents);
      return true;
    }
}

static void
begin_step (struct world *w, struct program *p)
{
  uint32_t contents = 0;
  p->must_see = w->returned;
  p->waits = true;
  if (p->machine != SERVER && step_in_cache (w, p, &contents))
    end_step (w, p, contents);
  else
    send (w, (struct message){ *p->step == 'w'   ? WRITE
                               : *p->step == 'l' ? LIST
                                                 : LOOK,
                               p->machine, p - w->programs,
                               .contents = *p->step == 'w' ? write_of (w, p) : 0,
                               .waits_since = p->machine == SERVER ? w->now : 0 });
}

static void
take_reply (struct world *w, const struct message *reply)
{
  static const uint64_t node = NODE;
  struct program *p = &w->programs[reply->program];
  struct answers *answers = w->machines[p->machine].answers;
  struct answers_question question = question_of (p);
  struct answers_promise promise = { reply->stamp, LEASE_US, reply->granted };
  if (reply->stamp == PROMISES_UNKNOWN)
    answers_clear (answers);
  else if (*p->step != 'w')
    {
      answers_promised (answers, &p->begun, &promise, &node, 1);
      answers_keep (answers, &p->begun, *p->step == 'l' ? NULL : &promise, &node, 1, &question,
                    &(struct answers_answer){ &reply->contents, sizeof reply->contents });
    }
  end_step (w, p, reply->contents);
}

static void
deliver (struct world *w, struct message message)
{
  struct machine *m = &w->machines[message.machine];
  if (message.kind < REPLY)
    {
      message.waits_since = w->now;
      send (w, message);
    }
  else if (message.kind == REPLY)
    take_reply (w, &message);
  else if (message.kind == TERMS)
    loan_answered (&m->loan, w->now,
                   &(struct loan_terms){ NODE, message.stamp, LEASE_US, STEPS_MAX }, LEASE_US);
  else if (!m->lies)
    {
      answers_recall (m->answers, NODE, message.stamp);
      loan_end (&m->loan);
      message.kind = RETURNED;
      send (w, message);
    }
}

/* --- The server --- */

/* A real server promises nothing for some time after a recall.  Here that time is as short as it
   can be: it lasts while another request waits.  */
static bool
is_calm (const struct world *w)
{
  unsigned waiting = 0;
  for (unsigned i = 0; i < w->message_count; i++)
    waiting += w->messages[i].waits_since != 0;
  return waiting > 1;
}

/* Serves REQUEST.  False: it must wait.  */
static bool
serve (struct world *w, const struct message *request)
{
  static const uint64_t node = NODE;
  struct program *p = &w->programs[request->program];
  struct message reply = { REPLY, request->machine, request->program };
  bool granted = false;
  if (request->kind == RETURNED)
    {
      promises_returned (w->promises, request->machine, NODE, request->stamp);
      return true;
    }
  if (request->kind == BORROW || request->kind == GIVE_BACK)
    {
      promises_loan_back (w->promises, request->machine, NODE, request->stamp);
      reply.kind = TERMS;
    }
  if ((request->contents || (reply.kind == REPLY && promises_lent (w->promises, NODE)))
      && !promises_change (w->promises, w->now, NODE))
    return false;
  w->contents |= request->contents;
  if (request->kind == BORROW && !is_calm (w))
    reply.stamp = promises_lend (w->promises, w->now, request->machine, NODE);
  if (request->kind == LOOK && request->machine != SERVER
      && (!is_calm (w) || promises_held (w->promises, NODE)))
    reply.stamp = promises_grant (w->promises, w->now, request->machine, &node, 1, &granted);
  if (request->kind == LOOK || request->kind == LIST)
    reply.contents = *p->step == 'u' ? REFUSED : w->contents;
  reply.granted = granted;
  if (request->machine == SERVER)
    end_step (w, p, reply.contents);
  else
    send (w, reply);
  return true;
}

static void
carry_out (struct world *w)
{
  struct promises_action action;
  while (promises_next (w->promises, &action))
    if (action.kind == PROMISES_RECALL)
      send (w, (struct message){ RECALL, action.holder, .stamp = action.stamp });
    else
      w->excused |= w->machines[action.holder].answered & ~w->contents;
}

static void
serve_waiting (struct world *w)
{
  carry_out (w);
  for (unsigned i = 0; i < w->message_count;)
    {
      const struct message request = w->messages[i];
      if (request.waits_since && w->now - request.waits_since > WAIT_MAX_US)
        w->violated = "C2: a request waits too long";
      if (request.waits_since && serve (w, &request))
        {
          take (w, i);
          i = 0;
        }
      else
        i++;
    }
  carry_out (w);
}

/* --- The search --- */

/* The events are numbered: first the steps of programs, then these.  */
enum {
  EVENT_GIVE_BACK = PROGRAMS_MAX,
  EVENT_DEADLINE = EVENT_GIVE_BACK + MACHINES,
  EVENT_MESSAGE,
};

struct search
{
  struct world world;
  struct states states;
};

/* Lets EVENT happen.  False: it cannot happen now, and nothing has changed.  */
static bool
happen (struct world *w, unsigned event)
{
  if (event < EVENT_GIVE_BACK)
    {
      if (w->programs[event].waits || !*w->programs[event].step)
        return false;
      begin_step (w, &w->programs[event]);
    }
  else if (event < EVENT_DEADLINE)
    {
      const struct machine *m = &w->machines[event - EVENT_GIVE_BACK];
      if (m->lies || m->loan.state != LOAN_HELD)
        return false;
      send_gathered (w, event - EVENT_GIVE_BACK, GIVE_BACK);
    }
  else if (event == EVENT_DEADLINE)
    {
      uint64_t deadline = promises_deadline (w->promises);
      if (deadline == PROMISES_NEVER)
        return false;
      w->now = deadline > w->now ? deadline : w->now;
      promises_tick (w->promises, w->now);
      if (promises_deadline (w->promises) <= w->now)
        w->violated = "C2: a recall waits for ever";
    }
  else if (w->messages[event - EVENT_MESSAGE].waits_since)
    return false;
  else
    deliver (w, take (w, event - EVENT_MESSAGE));
  serve_waiting (w);
  return true;
}

static void
print_event (const struct world *w, unsigned event)
{
  if (event < EVENT_GIVE_BACK)
    printf ("  program %s begins '%c'\n", w->script->programs[event], *w->programs[event].step);
  else if (event < EVENT_DEADLINE)
    printf ("  machine %u gives the file back\n", event - EVENT_GIVE_BACK);
  else if (event == EVENT_DEADLINE)
    puts ("  the server's deadline comes");
  else
    {
      const struct message *message = &w->messages[event - EVENT_MESSAGE];
      printf ("  \"%s\" arrives %s machine %u\n", kind_names[message->kind],
              message->kind < REPLY ? "from" : "at", message->machine);
    }
}

/* Checks a world in which nothing can happen any more.  */
static void
check_end (struct world *w)
{
  uint32_t missing = w->returned & ~w->contents;
  for (unsigned i = 0; i < MACHINES; i++)
    if (w->machines[i].lies)
      missing &= ~w->machines[i].answered;
  if (w->message_count)
    w->violated = "C2: a request waits for ever";
  else if (missing)
    w->violated = "C1: a write never reaches the file";
}

static int
compare_messages (const void *one, const void *other)
{
  return memcmp (one, other, sizeof (struct message));
}

/* Most of the engines' tables are empty, and are skipped.  */
static uint64_t
hash_of (const struct world *w)
{
  static const uint8_t empty[256];
  uint64_t hash = STATE_HASH_FIRST;
  state_absorb (&hash, w, offsetof (struct world, bytes));
  for (size_t at = 0; at < sizeof w->bytes; at += sizeof empty)
    if (memcmp (w->bytes + at, empty, sizeof empty) != 0)
      {
        state_absorb (&hash, &at, sizeof at);
        state_absorb (&hash, w->bytes + at, sizeof empty);
      }
  return hash;
}

/* Tries all futures of the world.  False: one of them breaks a promise.  */
static bool
visit (struct search *search, unsigned depth)
{
  struct world *w = &search->world, before;
  bool ended = true;
  dr_assert (depth < DEPTH_MAX);
  qsort (w->messages, w->message_count, sizeof *w->messages, compare_messages);
  if (!states_add (&search->states, hash_of (w)))
    return true;
  memcpy (&before, w, sizeof before);
  for (unsigned event = 0; !w->violated && event < EVENT_MESSAGE + w->message_count; event++)
    {
      if (!happen (w, event))
        continue;
      if (!visit (search, depth + 1))
        {
          print_event (&before, event);
          return false;
        }
      memcpy (w, &before, sizeof before);
      ended = false;
    }
  if (ended && !w->violated)
    check_end (w);
  if (w->violated)
    printf ("\"%s\" breaks %s; the events, last one first:\n", w->script->name, w->violated);
  return !w->violated;
}

static void
start (struct world *w, const struct script *script)
{
  static const struct promises_config server = { .holders_max = MACHINES,
                                                 .machine_holders_max = 1,
                                                 .promises_max = 2 * MACHINES,
                                                 .lease_us = LEASE_US,
                                                 .answer_us = ANSWER_US };
  static const struct answers_config cache = { CACHE_MEMORY_BYTES, 0 };
  uint8_t *bytes = w->bytes;
  memset (w, 0, sizeof *w);
  w->script = script;
  w->now = 1;
  for (unsigned i = 0; i < MACHINES; i++)
    {
      struct dr_alloc alloc = { get_memory, free_memory, &w->memories[i] };
      w->memories[i].next = bytes;
      w->memories[i].end = bytes += i == SERVER ? SERVER_MEMORY_BYTES : CACHE_MEMORY_BYTES;
      if (i == SERVER)
        w->promises = promises_new (&server, &alloc);
      else
        {
          w->machines[i].answers = answers_new (&cache, &alloc);
          promises_admit (w->promises, w->now, i);
        }
    }
  for (unsigned i = 0; i < PROGRAMS_MAX; i++)
    {
      const char *text = script->programs[i] ? script->programs[i] : "0";
      w->programs[i].machine = text[0] - '0';
      w->programs[i].step = text + 1;
    }
}

bool
cache_explore (void)
{
  bool good = true;
  for (size_t i = 0; good && i < sizeof scripts / sizeof scripts[0]; i++)
    {
      struct search search = {};
      start (&search.world, &scripts[i]);
      good = visit (&search, 0);
      if (good)
        printf ("%s: all %zu states; C1-C3 held\n", scripts[i].name, search.states.count);
      states_free (&search.states);
    }
  return good;
}
