/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "caches.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/random.h>
#include <hurd_abi.h>

#include "core/cache/promises.h"
#include "io_S.h"
#include "limits.h"
#include "lookup.h"
#include "mach/timed_wait.h"
#include "promise_S.h"
#include "promise_notify.h"

#define NS_PER_SECOND UINT64_C (1000000000)
#define TICK_US 10000 /* of the kernel's clock */

struct caches caches;

static struct
{
  struct promises *promises; /* NULL until there is a cache */
  uint64_t bytes;            /* that `promises` has allocated */
  struct
  {
    uint64_t number; /* 0: none */
    uint64_t secret; /* the number that the cache knows; nobody else can return its promises */
    mach_port_t port;
    bool died; /* the port */
  } all[TMPFS_CACHES_MAX];
  pthread_cond_t changed; /* signalled when a promise has been returned */
  uint64_t last_view;
  struct node *listed; /* the directories whose entries a cache may know */
  /* The directory in which a promised name has changed last.  */
  uint64_t changing, changing_until_us;
} state;

static void __attribute__ ((constructor))
prepare_state (void)
{
  timed_condition_init (&state.changed);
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
  promises_leave (state.promises, server_now_us (), state.all[slot].number);
  mach_port_deallocate (mach_task_self (), state.all[slot].port);
  state.all[slot].number = 0;
  pthread_cond_broadcast (&state.changed);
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
          promises_unsent (state.promises, action);
        }
    }
}

static void
carry_out (uint64_t now)
{
  struct promises_action action;
  if (now >= promises_deadline (state.promises))
    promises_tick (state.promises, now);
  while (promises_next (state.promises, &action))
    carry_out_one (&action);
}

/* Waits until nobody has a promise on NUMBER.  */
static error_t
break_number (uint64_t number)
{
  uint64_t now = server_now_us ();
  while (!promises_change (state.promises, now, number))
    {
      carry_out (now);
      if (!promises_held (state.promises, number))
        continue;
      caches.breaks++;
      error_t error = server_may_go_on (server_wait_for (&state.changed, TMPFS_CACHE_LOOK_MS));
      if (error)
        return error;
      now = server_now_us ();
      carry_out (now);
    }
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
  if (promises_held (state.promises, number))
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
  if (!node->promised || !promises_lent (state.promises, node->number))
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
        promises_unreachable (state.promises, state.all[i].number);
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
  if (state.promises)
    promises_set_max (state.promises, promises_max ());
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
  if (!state.promises)
    state.promises = promises_new (&config, &memory);
  return state.promises;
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
  carry_out (server_now_us ()); /* frees the slots of dead caches */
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
  state.all[slot].number = promises_admit (state.promises, server_now_us (), machine);
  if (!state.all[slot].number)
    return HURD_EAGAIN;
  state.all[slot].died = false;
  state.all[slot].secret = *number;
  state.all[slot].port = cache; /* the request's right is ours now */
  return 0;
}

/* Tells whether all that can be known of NODE is told to the caches before it changes.  Kernels
   change a mapped file, programs use a named pipe, and translators come and go, without a request
   to us.  */
static bool
is_steady (const struct node *node)
{
  return !node->filemap && !S_ISFIFO (node->mode) && !node->translator && !node->passive;
}

/* Returns the number of the cache that knows SECRET, or 0.  */
static uint64_t
number_of (uint64_t secret)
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
      steady &= is_steady (trace->nodes[i]);
      grant->nodes[i] = trace->numbers[i];
    }
  if (!state.promises)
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
  grant->stamp = promises_grant (state.promises, now, grant->number, grant->nodes + 1, promised,
                                 &grant->granted);
  grant->granted &= promised > 0;
  for (unsigned i = 1; grant->granted && i < grant->count; i++)
    trace->nodes[i]->promised = true;
  carry_out (now);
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
  struct lookup_trace trace = { 0 };
  struct grant promise = { .number = number_of (number), .nodes = nodes };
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
  if (!root || !state.promises)
    return HURD_EOPNOTSUPP;
  for (unsigned i = 0; node == PROMISE_EVERYTHING && i < TMPFS_CACHES_MAX; i++)
    if (state.all[i].number && state.all[i].secret == number)
      leave (i);
  promises_returned (state.promises, number_of (number), node, stamp);
  carry_out (server_now_us ());
  pthread_cond_broadcast (&state.changed);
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

/* --- Loans --- */

static bool
can_be_lent (open_t file)
{
  return S_ISREG (open_node (file)->mode)
         && (file->description->flags & (HURD_O_WRITE | HURD_O_FSYNC)) == HURD_O_WRITE;
}

/* Lends FILE to the cache HOLDER, if a write cannot fail then.  HOLDER 0: to nobody.  The other
   parameters are the results of promise_borrow.  */
static void
lend (open_t file, uint64_t holder, uint64_t *number, uint64_t *stamp, uint64_t *lease_us,
      uint64_t *room_bytes, uint64_t *end)
{
  struct description *description = file->description;
  struct node *node = open_node (file);
  *number = node->number;
  *stamp = 0;
  *lease_us = TMPFS_CACHE_LEASE_MS * 1000;
  *room_bytes = PROMISE_CONTENTS_BYTES;
  *end = node->size + *room_bytes;
  uint64_t bytes = *room_bytes + TMPFS_LOAN_SPARE_BYTES + *end / TMPFS_INDEX_PART,
           now = server_now_us ();
  if (!holder || !can_be_lent (file) || !is_steady (node) || node->text || node->conch
      || file->loan_bytes || *end > TMPFS_FILE_BYTES_MAX
      || (uint64_t)description->offset > node->size || !heap_claim (bytes))
    return;
  *stamp = promises_lend (state.promises, now, holder, node->number);
  if (*stamp)
    {
      file->loan_bytes = bytes;
      description->lacks_writes |= description->lent_stamp != 0;
      description->lent_us = now;
      description->lent_stamp = *stamp;
      node->promised = true;
    }
  else
    heap_release (bytes);
  carry_out (now);
}

kern_return_t
S_promise_borrow (open_t root, mach_port_t reply, mach_msg_type_name_t reply_type, uint64_t number,
                  open_t file, uint64_t *node, uint64_t *stamp, uint64_t *lease_us,
                  uint64_t *room_bytes, uint64_t *end)
{
  error_t error
      = file && !can_be_lent (file) ? HURD_EINVAL : S_promise_owns (root, reply, reply_type, file);
  if (!error)
    lend (file, number_of (number), node, stamp, lease_us, room_bytes, end);
  return error;
}

/* Returns how old the last write of DESCRIPTION's loan is at least; see promise_write.  make would
   miss a write that got too early a time.  */
static uint64_t
certain_age_us (const struct description *description, uint64_t age_us, uint64_t after_us)
{
  uint64_t loan_us = server_now_us () - description->lent_us;

  age_us = MIN (age_us, loan_us - MIN (loan_us, after_us));
  /* Our clock may show only the start of a tick, so a part of one cannot be taken from it.  */
  return age_us - age_us % TICK_US;
}

/* Dates the write that has just ended NODE's loan back by AGE_US.  Nobody has seen the file during
   the loan, so nobody sees its times go backwards.  */
static void
date_back (struct node *node, uint64_t age_us)
{
  uint64_t ns = node->modified.tv_sec * NS_PER_SECOND + node->modified.tv_nsec - age_us * 1000;
  node->modified = node->changed = (struct timespec){ ns / NS_PER_SECOND, ns % NS_PER_SECOND };
}

kern_return_t
S_promise_write (open_t file, mach_port_t reply, mach_msg_type_name_t reply_type, uint64_t number,
                 uint64_t old_stamp, loff_t offset, uint64_t again, uint64_t age_us,
                 uint64_t after_us, const promise_contents_t data, mach_msg_type_number_t bytes,
                 uint64_t *node, uint64_t *stamp, uint64_t *lease_us, uint64_t *room_bytes,
                 uint64_t *end)
{
  vm_size_t written = 0;
  if (!file || !state.promises)
    return HURD_EOPNOTSUPP;
  struct description *description = file->description;
  bool was_lent = promises_loan_back (state.promises, number_of (number), open_node (file)->number,
                                      old_stamp);
  /* Opens may have used the heap's reserve meanwhile.  The loan still gets what was kept for
     it.  */
  uint64_t excess = was_lent && heap_counted () > heap.max ? heap_counted () - heap.max : 0;
  if (!promises_lent (state.promises, open_node (file)->number))
    {
      heap_release (file->loan_bytes);
      file->loan_bytes = 0;
    }
  pthread_cond_broadcast (&state.changed);
  heap.max += excess;
  age_us = was_lent && description->lent_stamp == old_stamp
               ? certain_age_us (description, age_us, after_us)
               : 0;
  error_t error = bytes ? S_io_write (file, reply, reply_type, data, bytes, offset, &written) : 0;
  heap.max -= excess;
  if (written)
    date_back (open_node (file), age_us);
  if (error || written < bytes)
    return error ? error : HURD_ENOSPC;
  if (description->lent_stamp == old_stamp)
    description->lent_stamp = 0;
  lend (file, again ? number_of (number) : 0, node, stamp, lease_us, room_bytes, end);
  return 0;
}
