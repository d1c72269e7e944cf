/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/cache/answers.h"

#include <string.h>

#include "core/base/list.h"
#include "core/base/status.h"
#include "core/base/table.h"
#include "core/cache/canary.h"

#define BUCKETS_MIN 64u
#define BYTES_A_BUCKET 512u /* about the size of an answer */

struct answer;

/* One node on which an answer depends.  */
struct dependency
{
  struct dependency *next, **link; /* all dependencies on `node` */
  struct node *node;
  struct answer *answer;
};

/* A node that the server has promised.  */
struct node
{
  struct node *next; /* in the same bucket */
  uint64_t number;
  uint64_t order;  /* when it was promised */
  uint64_t stamp;  /* the highest one with which it was promised */
  struct list use; /* in `by_use` */
  struct dependency *dependencies;
};

struct answer
{
  struct answer *next; /* in the same bucket, or the next released one */
  uint64_t view, node;
  uint32_t question_length, length, port;
  uint32_t dependency_count;
  struct dependency dependencies[]; /* then the question and the answer */
};

struct answers
{
  struct answers_config config;
  struct dr_alloc alloc;
  struct node **nodes;
  struct answer **answers;
  uint32_t bucket_count;   /* of either table; a power of two */
  struct list by_use;      /* the nodes; the first one was used least recently */
  struct answer *released; /* only their ports are left to return */
  uint64_t order;          /* counts questions and promises */
  uint64_t cleared;        /* the order of the last answers_clear */
  uint64_t returned;       /* the order of the last answers_return */
  uint64_t recalled;       /* the highest stamp of a recall */
  uint64_t lease_until;
  struct answers_counts counts;
};

struct answers *
answers_new (const struct answers_config *config, const struct dr_alloc *alloc)
{
  struct answers *a = dr_alloc_zeroed (alloc, sizeof *a);
  if (!a)
    return NULL;
  a->config = *config;
  a->alloc = *alloc;
  list_init (&a->by_use);
  a->bucket_count = BUCKETS_MIN;
  while (a->bucket_count < config->bytes_max / BYTES_A_BUCKET
         && a->bucket_count < UINT32_C (1) << 30)
    a->bucket_count *= 2;
  a->nodes = dr_alloc_array (alloc, a->bucket_count, sizeof *a->nodes);
  a->answers = dr_alloc_array (alloc, a->bucket_count, sizeof *a->answers);
  a->counts.bytes = sizeof *a + 2 * a->bucket_count * sizeof (void *);
  if (a->nodes && a->answers)
    return a;
  answers_free (a);
  return NULL;
}

void
answers_free (struct answers *a)
{
  uint32_t port;
  if (!a)
    return;
  if (a->nodes && a->answers)
    answers_clear (a);
  while (answers_next (a, &port))
    continue;
  const struct dr_alloc alloc = a->alloc;
  dr_free_bytes (&alloc, a->nodes, a->bucket_count * sizeof *a->nodes);
  dr_free_bytes (&alloc, a->answers, a->bucket_count * sizeof *a->answers);
  dr_free_bytes (&alloc, a, sizeof *a);
}

/* --- The two tables --- */

static uint64_t
mix (const struct answers *a, uint64_t number)
{
  return dr_table_mix (number, a->config.salt);
}

static struct node **
node_bucket (const struct answers *a, uint64_t number)
{
  return &a->nodes[mix (a, number) & (a->bucket_count - 1)];
}

static struct node *
find_node (const struct answers *a, uint64_t number)
{
  struct node *node = *node_bucket (a, number);
  while (node && node->number != number)
    node = node->next;
  return node;
}

static struct answer **
answer_bucket (const struct answers *a, uint64_t view, uint64_t node, const uint8_t *question,
               uint32_t length)
{
  uint64_t hash = mix (a, mix (a, CANARY (ANY_USER) ? 0 : view) ^ node);
  for (uint32_t i = 0; i < length; i++)
    hash = (hash ^ question[i]) * UINT64_C (0x100000001b3);
  return &a->answers[mix (a, hash) & (a->bucket_count - 1)];
}

static uint8_t *
question_of (const struct answer *answer)
{
  return (uint8_t *)&answer->dependencies[answer->dependency_count];
}

static size_t
answer_bytes (uint32_t dependencies, uint32_t question, uint32_t length)
{
  return sizeof (struct answer) + dependencies * sizeof (struct dependency) + question + length;
}

static size_t
bytes_of (const struct answer *answer)
{
  return answer_bytes (answer->dependency_count, answer->question_length, answer->length);
}

static struct answer *
find_answer (const struct answers *a, const struct answers_question *question)
{
  struct answer *answer
      = *answer_bucket (a, question->view, question->node, question->bytes, question->length);
  while (answer
         && ((answer->view != question->view && !CANARY (ANY_USER))
             || answer->node != question->node || answer->question_length != question->length
             || memcmp (question_of (answer), question->bytes, question->length) != 0))
    answer = answer->next;
  return answer;
}

/* --- Forgetting --- */

static void
free_answer (struct answers *a, struct answer *answer)
{
  a->counts.bytes -= bytes_of (answer);
  dr_free_bytes (&a->alloc, answer, bytes_of (answer));
}

static void
forget_answer (struct answers *a, struct answer *answer)
{
  struct answer **link = answer_bucket (a, answer->view, answer->node, question_of (answer),
                                        answer->question_length);
  while (*link != answer)
    link = &(*link)->next;
  *link = answer->next;
  for (uint32_t i = 0; i < answer->dependency_count; i++)
    {
      struct dependency *dependency = &answer->dependencies[i];
      *dependency->link = dependency->next;
      if (dependency->next)
        dependency->next->link = dependency->link;
    }
  a->counts.answers--;
  if (!answer->port)
    {
      free_answer (a, answer);
      return;
    }
  a->counts.ports--;
  answer->next = a->released;
  a->released = answer;
}

static void
forget_node (struct answers *a, struct node *node)
{
  struct node **link = node_bucket (a, node->number);
  while (node->dependencies)
    forget_answer (a, node->dependencies->answer);
  while (*link != node)
    link = &(*link)->next;
  *link = node->next;
  list_remove (&node->use);
  a->counts.nodes--;
  a->counts.bytes -= sizeof *node;
  dr_free_bytes (&a->alloc, node, sizeof *node);
}

void
answers_clear (struct answers *a)
{
  while (!list_empty (&a->by_use))
    forget_node (a, CONTAINER (a->by_use.next, struct node, use));
  a->cleared = ++a->order;
  a->lease_until = 0;
}

void
answers_recall (struct answers *a, uint64_t number, uint64_t stamp)
{
  struct node *node = find_node (a, number);
  if (stamp > a->recalled)
    a->recalled = stamp;
  if (!node)
    return;
  a->counts.recalled++;
  forget_node (a, node);
}

uint64_t
answers_return (struct answers *a, uint64_t number)
{
  struct node *node = find_node (a, number);
  uint64_t stamp = node ? node->stamp : 0;
  if (node)
    forget_node (a, node);
  /* The server may have promised the node again, in an answer that is under way.  */
  a->returned = ++a->order;
  return stamp;
}

void
answers_forget (struct answers *a, const struct answers_question *question)
{
  struct answer *answer = find_answer (a, question);
  if (answer)
    forget_answer (a, answer);
}

bool
answers_next (struct answers *a, uint32_t *port)
{
  struct answer *answer = a->released;
  if (!answer)
    return false;
  a->released = answer->next;
  *port = answer->port;
  free_answer (a, answer);
  return true;
}

static bool
has_room (const struct answers *a, size_t bytes, uint32_t ports)
{
  ports += a->counts.ports;
  return a->counts.bytes + bytes + ports * a->config.port_bytes <= a->config.bytes_max
         && ports <= a->config.ports_max;
}

/* Forgets the nodes that were used least recently, until BYTES more fit.  A released port's
   answer still counts, so this may forget one more than necessary.  False: they never fit.  */
static bool
make_room (struct answers *a, size_t bytes, uint32_t ports)
{
  while (!list_empty (&a->by_use) && !has_room (a, bytes, ports))
    forget_node (a, CONTAINER (a->by_use.next, struct node, use));
  return has_room (a, bytes, ports);
}

void
answers_limit (struct answers *a, size_t bytes_max)
{
  a->config.bytes_max = bytes_max;
  make_room (a, 0, 0);
}

/* --- Asking and keeping --- */

static struct answer *
find_valid (const struct answers *a, uint64_t now, const struct answers_question *question)
{
  return now < a->lease_until || CANARY (LEASE) ? find_answer (a, question) : NULL;
}

bool
answers_find (struct answers *a, uint64_t now, const struct answers_question *question,
              struct answers_answer *answer)
{
  const struct answer *found = find_valid (a, now, question);
  if (!found)
    {
      a->counts.missed++;
      return false;
    }
  for (uint32_t i = 0; i < found->dependency_count; i++)
    {
      list_remove (&found->dependencies[i].node->use);
      list_append (&a->by_use, &found->dependencies[i].node->use);
    }
  a->counts.found++;
  *answer = (struct answers_answer){ question_of (found) + found->question_length, found->length,
                                     found->port };
  return true;
}

uint32_t
answers_port (const struct answers *a, uint64_t now, const struct answers_question *question)
{
  const struct answer *found = find_valid (a, now, question);
  return found ? found->port : 0;
}

void *
answers_bytes_to_fill (struct answers *a, const struct answers_question *question)
{
  struct answer *found = find_answer (a, question);
  return found ? question_of (found) + found->question_length : NULL;
}

bool
answers_know (const struct answers *a, uint64_t node)
{
  return find_node (a, node) != NULL;
}

struct answers_begun
answers_begin (struct answers *a, uint64_t now)
{
  return (struct answers_begun){ now, ++a->order };
}

static void
promised (struct answers *a, uint64_t number, uint64_t stamp)
{
  struct node *node = find_node (a, number);
  if (node && node->stamp < stamp)
    node->stamp = stamp;
  if (node || !make_room (a, sizeof *node, 0))
    return;
  node = dr_alloc_zeroed (&a->alloc, sizeof *node);
  if (!node)
    return;
  node->number = number;
  node->stamp = stamp;
  node->order = ++a->order;
  node->next = *node_bucket (a, number);
  *node_bucket (a, number) = node;
  list_append (&a->by_use, &node->use);
  a->counts.nodes++;
  a->counts.bytes += sizeof *node;
}

bool
answers_stand (const struct answers *a, const struct answers_begun *begun,
               const struct answers_promise *promise)
{
  return promise->stamp && promise->granted && begun->order > a->cleared
         && begun->order > a->returned && (promise->stamp > a->recalled || CANARY (OVERTAKEN));
}

void
answers_promised (struct answers *a, const struct answers_begun *begun,
                  const struct answers_promise *promise, const uint64_t *nodes, uint32_t count)
{
  if (!promise->stamp || begun->order <= a->cleared)
    return;
  if (begun->time + promise->lease_us > a->lease_until)
    a->lease_until = begun->time + promise->lease_us;
  for (uint32_t i = 0; i < count && answers_stand (a, begun, promise); i++)
    promised (a, nodes[i], promise->stamp);
}

/* Stores in FOUND the nodes that an answer depends on.  False: one is not promised, or was not
   when the question was sent.  */
static bool
find_nodes (const struct answers *a, const struct answers_begun *begun, bool with_promise,
            const uint64_t *numbers, uint32_t count, struct node **found)
{
  for (uint32_t i = 0; i < count; i++)
    {
      found[i] = find_node (a, numbers[i]);
      if (!found[i] || (!with_promise && found[i]->order > begun->order && !CANARY (REUSED)))
        return false;
    }
  return count > 0;
}

bool
answers_expire (const struct answers *a, uint64_t at)
{
  return at >= a->lease_until;
}

static void
depend (struct answer *answer, uint32_t index, struct node *node)
{
  struct dependency *dependency = &answer->dependencies[index];
  *dependency = (struct dependency){ node->dependencies, &node->dependencies, node, answer };
  if (dependency->next)
    dependency->next->link = &dependency->next;
  node->dependencies = dependency;
}

bool
answers_keep (struct answers *a, const struct answers_begun *begun,
              const struct answers_promise *promise, const uint64_t *numbers, uint32_t count,
              const struct answers_question *question, const struct answers_answer *answer)
{
  struct node *nodes[ANSWERS_NODES_MAX];
  size_t bytes = answer_bytes (count, question->length, answer->length);
  if (count > ANSWERS_NODES_MAX || begun->order <= a->cleared
      || (promise && !answers_stand (a, begun, promise)) || find_answer (a, question)
      || !make_room (a, bytes, answer->port != 0)
      /* making room may have forgotten them */
      || !find_nodes (a, begun, promise != NULL, numbers, count, nodes))
    return false;
  struct answer *made = dr_alloc_bytes (&a->alloc, bytes);
  if (!made)
    return false;
  struct answer **bucket
      = answer_bucket (a, question->view, question->node, question->bytes, question->length);
  *made = (struct answer){ .next = *bucket,
                           .view = question->view,
                           .node = question->node,
                           .question_length = question->length,
                           .length = answer->length,
                           .port = answer->port,
                           .dependency_count = count };
  for (uint32_t i = 0; i < count; i++)
    depend (made, i, nodes[i]);
  memcpy (question_of (made), question->bytes, question->length);
  if (answer->bytes)
    memcpy (question_of (made) + question->length, answer->bytes, answer->length);
  *bucket = made;
  a->counts.answers++;
  a->counts.ports += answer->port != 0;
  a->counts.bytes += bytes;
  return true;
}

void
answers_count (const struct answers *a, struct answers_counts *counts)
{
  *counts = a->counts;
  counts->bytes += counts->ports * a->config.port_bytes;
}
