/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "caches.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <hurd_abi.h>

#include "core/cache/promises.h"
#include "limits.h"
#include "lookup.h"
#include "mach/timed_wait.h"
#include "promise_S.h"
#include "promise_notify.h"

struct caches caches;

/* A request that waits until caches return their promises.  It is on its thread's stack.  */
struct recall_wait
{
  struct recall_wait *next;
  uint64_t number;
};

static struct
{
  uint64_t bytes; /* that caches.promises has allocated */
  struct
  {
    uint64_t number; /* 0: none */
    uint64_t secret; /* the number that the cache knows; nobody else can return its promises */
    mach_port_t port;
    bool died; /* the port */
  } all[TMPFS_CACHES_MAX];
  uint64_t last_view;
  struct recall_wait *waits;
  struct node *listed; /* the directories whose entries a cache may know */
  /* The directory in which a promised name has changed last.  */
  uint64_t changing, changing_until_us;
} state;

/* The latest numbers that this thread's request has broken.  A rename needs up to eight.  */
enum { BROKEN_MAX = 16 };
static __thread struct
{
  uint64_t numbers[BROKEN_MAX];
  unsigned count;
} broken;

static void __attribute__ ((constructor))
prepare_state (void)
{
  timed_condition_init (&caches.changed);
}

/* Readers cause promises, so these leave half of the free space.  */
static void *
get_memory (void *context, size_t bytes)
{
  void *memory = state.bytes + 2 * bytes <= heap_room () ? malloc (bytes) : NULL;
  state.bytes += memory ? bytes : 0;
  return memory;
}

static void
free_memory (void *context, void *memory, size_t bytes)
{
  state.bytes -= bytes;
  free (memory);
}

/* --- Telling the caches --- */

/* Forgets the cache in SLOT, which has ended or is lost.  */
static void
leave (unsigned slot)
{
  promises_leave (caches.promises, server_now_us (), state.all[slot].number);
  mach_port_deallocate (mach_task_self (), state.all[slot].port);
  state.all[slot].number = 0;
  pthread_cond_broadcast (&caches.changed);
}

static void
carry_out_one (const struct promises_action *action)
{
  for (unsigned i = 0; i < TMPFS_CACHES_MAX; i++)
    {
      if (state.all[i].number != action->holder)
        continue;
      if (action->kind == PROMISES_LOST)
        {
          if (!state.all[i].died)
            mach_print ("tmpfs: a cache on another machine does not answer; "
                        "it gets no more promises\n");
          leave (i);
        }
      else if (promise_recall (state.all[i].port, MACH_SEND_TIMEOUT, action->node, action->stamp)
               == MACH_SEND_TIMED_OUT)
        { /* the kernel has given the message's right back */
          mach_port_deallocate (mach_task_self (), state.all[i].port);
          promises_unsent (caches.promises, action);
        }
    }
}

void
cache_carry_out (uint64_t now)
{
  struct promises_action action;
  if (now >= promises_deadline (caches.promises))
    promises_tick (caches.promises, now);
  while (promises_next (caches.promises, &action))
    carry_out_one (&action);
}

void
cache_begin_request (void)
{
  broken.count = 0;
}

/* Keeps the numbers that this request has broken from being promised again while it waits.  A slow
   cache could otherwise make it begin again for ever.  */
static void
keep_broken (uint64_t now)
{
  for (unsigned i = 0; i < MIN (broken.count, BROKEN_MAX); i++)
    promises_withhold (caches.promises, now, broken.numbers[i]);
}

/* Waits for the return of any promise, or until the next look.  HURD_EUSERS if so many requests
   wait for NUMBER that their threads and their looks would hold up other files.  */
static error_t
await_return (uint64_t number)
{
  struct recall_wait own = { state.waits, number }, **link = &state.waits;
  unsigned same = 0;
  for (const struct recall_wait *each = state.waits; each; each = each->next)
    same += each->number == number;
  if (same >= TMPFS_CACHE_WAITING_MAX)
    return HURD_EUSERS;
  state.waits = &own;
  error_t error = server_wait_for (&caches.changed, TMPFS_CACHE_LOOK_MS);
  while (*link != &own)
    link = &(*link)->next;
  *link = own.next;
  return error;
}

/* Waits until nobody has a promise on NUMBER.  */
static error_t
break_number (uint64_t number)
{
  uint64_t began = server_now_us (), now = began;
  while (!promises_change (caches.promises, now, number))
    {
      if (now - began >= TMPFS_CACHE_LOOK_MS * 1000)
        keep_broken (now);
      cache_carry_out (now);
      if (!promises_held (caches.promises, number))
        continue;
      caches.breaks++;
      error_t error = server_may_go_on (await_return (number));
      if (error)
        return error;
      now = server_now_us ();
      cache_carry_out (now);
    }
  broken.numbers[broken.count++ % BROKEN_MAX] = number;
  return 0;
}

/* Waits until nobody has a promise on either number.  */
static error_t
break_both (uint64_t one, uint64_t other)
{
  uint64_t breaks;
  error_t error;
  do
    {
      breaks = caches.breaks;
      error = break_number (one);
      if (!error)
        error = break_number (other);
    }
  while (!error && breaks != caches.breaks);
  return error;
}

error_t
cache_break (struct node *node)
{
  if (!node->promised)
    return 0;
  error_t error = S_ISDIR (node->mode)
                      ? break_both (node->number, promise_search_number (node->number))
                      : break_number (node->number);
  if (!error)
    cache_forget (node);
  return error;
}

void
cache_forget (struct node *node)
{
  node->promised = false;
  if (!node->listed_at)
    return;
  *node->listed_at = node->next_listed;
  if (node->next_listed)
    node->next_listed->listed_at = node->listed_at;
  node->listed_at = NULL;
}

void
cache_listed (struct node *directory)
{
  if (!directory->promised || directory->listed_at)
    return;
  directory->next_listed = state.listed;
  if (state.listed)
    state.listed->listed_at = &directory->next_listed;
  directory->listed_at = &state.listed;
  state.listed = directory;
}

static bool
has_name_for (const struct node *directory, const struct node *node)
{
  for (uint32_t slot = 0; slot < directory->names.slot_count; slot++)
    if (directory->names.slots[slot] && directory->names.slots[slot]->node == node)
      return true;
  return false;
}

error_t
cache_break_type (struct node *node)
{
  uint64_t breaks;
  error_t error;
  do
    {
      breaks = caches.breaks;
      error = cache_break (node);
      /* A node does not know its directories.  The list may change during a wait.  */
      for (struct node *each = node->links ? state.listed : NULL, *next;
           each && !error && breaks == caches.breaks; each = next)
        {
          next = each->next_listed;
          if (!has_name_for (each, node))
            continue;
          node_ref (each);
          error = cache_break (each);
          node_drop (&server.store, each);
        }
    }
  while (!error && breaks != caches.breaks);
  return error;
}

error_t
cache_break_name (struct node *directory, const char *name, size_t length)
{
  if (!directory->promised)
    return 0;
  uint64_t number = promise_name_number (directory->number, name, length);
  if (promises_held (caches.promises, number))
    {
      state.changing = directory->number;
      state.changing_until_us = server_now_us () + TMPFS_CACHE_CALM_MS * 1000;
    }
  return break_both (directory->number, number);
}

error_t
cache_collect (open_t open)
{
  struct node *node = open_node (open);
  if (!node->promised || !promises_lent (caches.promises, node->number))
    return 0;
  open->references++;
  error_t error = cache_break (node);
  if (open->object.port == MACH_PORT_NULL)
    error = HURD_EBADF; /* the request's port name may belong to another file by now */
  open_release (open);
  return error;
}

bool
cache_take_loss (open_t open)
{
  struct description *description = open->description;
  bool lost = description->lacks_writes || description->lent_stamp;
  description->lacks_writes = false;
  description->lent_stamp = 0;
  return lost;
}

void
cache_died (mach_port_t port)
{
  for (unsigned i = 0; i < TMPFS_CACHES_MAX; i++)
    if (state.all[i].number && state.all[i].port == port)
      {
        state.all[i].died = true;
        promises_unreachable (caches.promises, state.all[i].number);
      }
}

/* --- The requests of promise.defs --- */

/* Promises count against the space for files, so readers get only a small part of it.  */
static uint32_t
promises_max (void)
{
  return MIN (server.bytes_max / TMPFS_PROMISE_SPACE_BYTES, TMPFS_PROMISES_MAX);
}

void
cache_follow_size (void)
{
  if (caches.promises)
    promises_set_max (caches.promises, promises_max ());
}

static bool
have_promises (void)
{
  const struct promises_config config = { .holders_max = TMPFS_CACHES_MAX,
                                          .machine_holders_max = TMPFS_MACHINE_CACHES_MAX,
                                          .promises_max = promises_max (),
                                          .lease_us = TMPFS_CACHE_LEASE_MS * 1000,
                                          .answer_us = TMPFS_CACHE_ANSWER_MS * 1000,
                                          .calm_us = TMPFS_CACHE_CALM_MS * 1000,
                                          .again_us = 2 * TMPFS_CACHE_LOOK_MS * 1000,
                                          .pause_us = TMPFS_CACHE_PAUSE_MS * 1000,
                                          .loan_us = TMPFS_CACHE_LOAN_MS * 1000 };
  static const struct dr_alloc memory = { get_memory, free_memory, NULL };
  if (!caches.promises)
    caches.promises = promises_new (&config, &memory);
  return caches.promises;
}

kern_return_t
S_promise_begin (open_t root, mach_port_t reply, mach_msg_type_name_t reply_type, mach_port_t cache,
                 uint64_t machine, uint64_t *number)
{
  unsigned slot = 0;
  mach_port_t previous;
  if (!root || server.no_promises)
    return HURD_EOPNOTSUPP;
  if (!ids_are_root (root->ids))
    return HURD_EPERM;
  if (!MACH_PORT_VALID (cache) || port_may_keep_file (cache))
    return HURD_EINVAL;
  if (!have_promises ())
    return HURD_ENOMEM;
  cache_carry_out (server_now_us ()); /* frees the slots of dead caches */
  while (slot < TMPFS_CACHES_MAX && state.all[slot].number)
    slot++;
  if (slot == TMPFS_CACHES_MAX)
    return HURD_ENOMEM;
  if (getrandom (number, sizeof (*number), 0) != sizeof (*number))
    return HURD_EAGAIN;
  error_t error = mach_port_request_notification (mach_task_self (), cache, MACH_NOTIFY_DEAD_NAME,
                                                  1, server.notify_port,
                                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  if (error)
    return HURD_EINVAL;
  if (MACH_PORT_VALID (previous))
    mach_port_deallocate (mach_task_self (), previous);
  state.all[slot].number = promises_admit (caches.promises, server_now_us (), machine);
  if (!state.all[slot].number)
    return HURD_EAGAIN;
  state.all[slot].died = false;
  state.all[slot].secret = *number;
  state.all[slot].port = cache; /* the request's right is ours now */
  return 0;
}

bool
cache_is_steady (const struct node *node)
{
  return !node->filemap && !S_ISFIFO (node->mode) && !node->translator && !node->passive;
}

uint64_t
cache_number_of (uint64_t secret)
{
  for (unsigned i = 0; i < TMPFS_CACHES_MAX; i++)
    if (state.all[i].number && state.all[i].secret == secret)
      return state.all[i].number;
  return 0;
}

struct grant
{
  uint64_t number, stamp;
  uint64_t *nodes;
  mach_msg_type_number_t count;
  bool missing; /* the last name */
  bool scarce;  /* a cache would keep the open, and few are left */
  bool granted;
};

/* Tells whether a name that DIRECTORY lacks will probably be made at once.  cp and tar look for
   each name before they make it, and each promise would cost them a recall.  */
static bool
is_being_filled (const struct node *directory, uint64_t now)
{
  return directory->number == state.changing && now < state.changing_until_us;
}

/* Tells whether a cache should not keep OPEN.  Root has no quota, but its caches are readers
   too.  */
static bool
opens_are_scarce (open_t open)
{
  return server.opens * TMPFS_OPEN_BYTES > heap.reserve
         || (open->account && accounts_are_scarce ());
}

/* Promises the nodes of TRACE.  */
static void
grant (struct grant *grant, const struct lookup_trace *trace)
{
  bool steady = true;
  grant->count = trace->count <= PROMISE_NODES_MAX ? trace->count : 0;
  for (unsigned i = 0; i < grant->count; i++)
    {
      /* A cache keeps a promised node open, and no unlink would recall a node without a name.  */
      steady &= cache_is_steady (trace->nodes[i]) && trace->nodes[i]->links > 0;
      grant->nodes[i] = trace->numbers[i];
    }
  if (!caches.promises)
    {
      grant->stamp = PROMISES_UNKNOWN;
      return;
    }
  /* The answer does not depend on the first node, the directory where the lookup began.  That
     changes with each new name in it, as while somebody compiles there.  */
  uint64_t now = server_now_us ();
  uint32_t promised = steady && !grant->scarce && grant->count > 1 ? grant->count - 1 : 0;
  if (promised > 0 && grant->missing && is_being_filled (trace->nodes[promised], now))
    promised = 0;
  grant->stamp = promises_grant (caches.promises, now, grant->number, grant->nodes + 1, promised,
                                 &grant->granted);
  grant->granted &= promised > 0;
  for (unsigned i = 1; grant->granted && i < grant->count; i++)
    trace->nodes[i]->promised = true;
  cache_carry_out (now);
}

uint64_t
cache_view_of (open_t open)
{
  if (!open->view)
    open->view = ++state.last_view;
  return open->view;
}

kern_return_t
S_promise_lookup (open_t start, mach_port_t reply, mach_msg_type_name_t reply_type, uint64_t number,
                  int flags, int wants_contents, const_promise_name_t file_name, mach_port_t *port,
                  mach_msg_type_name_t *port_type, int *error, retry_type *retry, uint64_t *view,
                  uint64_t *stamp, uint64_t *lease_us, int *granted, int *whole,
                  io_statbuf_t *status, int *node_count, promise_nodes_t nodes,
                  promise_contents_t contents, mach_msg_type_number_t *contents_bytes,
                  promise_name_t retry_name)
{
  const int changing = HURD_O_WRITE | HURD_O_CREAT | HURD_O_EXCL | HURD_O_TRUNC | HURD_O_APPEND;
  struct lookup_result result = { .name = retry_name, .port_type = MACH_MSG_TYPE_COPY_SEND };
  struct lookup_trace trace = {};
  struct grant promise = { .number = cache_number_of (number), .nodes = nodes };
  char path[PROMISE_NAME_BYTES];
  open_t found = NULL;
  if (!start)
    return HURD_EOPNOTSUPP;
  if ((flags & changing) || strnlen (file_name, sizeof (path)) == sizeof (path))
    return HURD_EINVAL;
  strcpy (path, file_name);
  retry_name[0] = 0;
  memset (status, 0, sizeof (*status));
  memset (nodes, 0, sizeof (promise_nodes_t));
  *whole = 0;
  *contents_bytes = 0;
  *error = lookup_path (start, path, flags, 0, reply, &result, &trace);
  if (*error && *error != HURD_ENOENT)
    return *error;
  if (!*error && result.port_type == MACH_MSG_TYPE_MAKE_SEND)
    found = open_of_port (result.port);
  *view = 0;
  if (*error || found)
    {
      *view = cache_view_of (start);
      promise.missing = *error == HURD_ENOENT;
      promise.scarce = found && opens_are_scarce (found);
      grant (&promise, &trace);
      if (found)
        {
          if (wants_contents && promise.granted)
            *whole = open_read_whole (found, contents, PROMISE_CONTENTS_BYTES, contents_bytes);
          node_status (open_node (found), status);
        }
      open_release (found);
    }
  *port = result.port;
  *port_type = result.port_type;
  *retry = result.retry;
  *stamp = promise.stamp;
  *lease_us = TMPFS_CACHE_LEASE_MS * 1000;
  *granted = promise.granted;
  *node_count = (int)promise.count;
  return 0;
}

kern_return_t
S_promise_returned (open_t root, mach_port_t reply, mach_msg_type_name_t reply_type,
                    uint64_t number, uint64_t node, uint64_t stamp)
{
  if (!root || !caches.promises)
    return HURD_EOPNOTSUPP;
  for (unsigned i = 0; node == PROMISE_EVERYTHING && i < TMPFS_CACHES_MAX; i++)
    if (state.all[i].number && state.all[i].secret == number)
      leave (i);
  promises_returned (caches.promises, cache_number_of (number), node, stamp);
  cache_carry_out (server_now_us ());
  pthread_cond_broadcast (&caches.changed);
  return 0;
}

kern_return_t
S_promise_owns (open_t root, mach_port_t reply, mach_msg_type_name_t reply_type, open_t file)
{
  if (!root)
    return HURD_EOPNOTSUPP;
  if (!file)
    return HURD_EXDEV;
  mach_port_deallocate (mach_task_self (), file->object.port);
  return 0;
}
