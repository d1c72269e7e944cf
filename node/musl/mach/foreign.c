/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Out-of-line memory of requests.

   The memory can belong to a pager that the sender chose, which may answer late, never, or with an
   error. So each page is written before a server relies on it. That makes the page the server's
   own, and no pager is asked for it again.

   Nearly always the pages are there at once. So the thread that received the request touches them
   itself, and a watch thread looks at it every WATCH_TICK_MS. From the second look on, a thread
   that waits for a page is called back, and a new thread waits for that request's memory. For the
   next WARY_TICKS, requests with memory get such a thread at once.  Messages for pagers get one
   only if the slow request was for a pager too.  That is because a kernel returns pages by the
   thousand, and a thread for each takes ten times as long.

   A kernel's messages to a memory object must stay in their order, or the object would take the
   kernel's end for the end of its changes.  So such a message waits behind its kernel's earlier
   ones, and so does netmsg's farewell.  The question whether pages have arrived names no kernel, so
   it waits behind the messages of all.  No kernel's message may be lost, because the kernel has
   already dropped the pages in it.  If there is no thread for such a message, the receiving thread
   touches its memory.  If returned pages are given up all the same, the server gets their message
   without them.  libpager then reports them as lost.

   A waiting request keeps memory that init cannot free.  In a shortage only few may wait, and not
   for long: one page of a request can keep a large memory object.  A receive right may be that of
   the request's own pager, and its queue has no limit.  So only a kernel's message waits with one,
   and slow pagers are given up meanwhile.  A request that is given up is not carried out, and its
   sender may ask again.  */
#include "mach/kernel_object.h"
#include "guard.h"
#include "include/hurd_abi.h"
#include "request_contents.h"
#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
  LOOK_TICKS = 100,             /* after which the watch looks for requests that nobody has taken */
  WAITING_MAX = 64,             /* threads; for each one more, the oldest request is given up */
  REQUEST_BYTES_MAX = 64 << 20, /* of memory in one request, which the server will own */
  SHORTAGE_PERCENT = 20,        /* with less memory available; init ends programs below 16 % */
  SHORTAGE_BYTES_MAX = 2 << 20, /* may wait then */
  HURRIED_TICKS = 200,          /* for a pager in a shortage, or while an urgent request waits */
  READY_ID = 23198, /* of the message that brings a request back; only this file sends it */
  /* The kernel counts only 65,534 references to a name, so few rights may wait.  */
  REQUEST_RIGHTS_MAX = 2048,   /* in one request; an exec has one for each descriptor */
  WAITING_RIGHTS_MANY = 16384, /* in all; beyond that, the oldest request is given up */
  WAITING_RIGHTS_MAX = 24576,  /* beyond that, only a kernel's message may wait */
  KERNEL_RIGHTS_MAX = 2,       /* in such a message */
};

/* A request that waits for its memory, or for its turn. */
struct waiting
{
  struct waiting *next, **link;
  mach_port_t port;   /* the port that received the request; a send right, which keeps the name */
  mach_port_t kernel; /* the control port of the kernel that sent it, or null */
  unsigned rights;    /* in its body */
  bool is_urgent;     /* it has a receive right, or may wait for other senders' requests */
  bool here;          /* all its memory is this task's own */
  bool told;          /* the server was sent a READY_ID message for it */
  mach_msg_header_t request[];
};

static void
refuse (mach_msg_header_t *request, kern_return_t error)
{
  mig_reply_header_t reply;

  mig_reply_setup (request, &reply.Head);
  reply.RetCode = error;
  if (MACH_PORT_VALID (request->msgh_remote_port)
      && mach_msg (&reply.Head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof reply, 0, MACH_PORT_NULL,
                   0, MACH_PORT_NULL)
             != MACH_MSG_SUCCESS)
    mach_msg_destroy (&reply.Head);
  request->msgh_remote_port = MACH_PORT_NULL; /* used by the reply */
  mach_msg_destroy (request);
}

static kern_return_t
error_of (const struct touch *failed)
{
  return failed->no_room       ? KERN_RESOURCE_SHORTAGE
         : failed->called_back ? HURD_EUSERS
                               : KERN_MEMORY_ERROR;
}

/* Returns whether REQUEST to PORT must wait behind a request in the list EARLIER.  A question also
   waits behind questions, which keeps this search short.  The lock is held.  */
static bool
must_follow (const mach_msg_header_t *request, mach_port_t port, const struct waiting *earlier)
{
  mach_port_t kernel = kernel_of (request);
  bool follows_all = is_question (request);

  if (!MACH_PORT_VALID (kernel) && !follows_all)
    return false;
  for (const struct waiting *each = earlier; each; each = each->next)
    if (each->port == port && (follows_all ? is_for_pager (each->request) : each->kernel == kernel))
      return true;
  return false;
}

/* Returns whether the server can take the request. The lock is held.  */
static bool
is_ready (const struct waiting *own)
{
  return own->here && !must_follow (own->request, own->port, own->next);
}

/* Adds a reference to our send right to PORT.  A server that holds PORT may count the rights that
   are made, so this makes one only if there is none.  Returns false if the port has died.  */
static bool
refer_to (mach_port_t port)
{
  return mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS
         || mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND)
                == KERN_SUCCESS;
}

/* Copies REQUEST, which PORT has received. Returns null if there is no memory, or no port.  */
static struct waiting *
copy (const mach_msg_header_t *request, mach_port_t port)
{
  struct waiting *own = malloc (sizeof *own + request->msgh_size);

  if (!own)
    return NULL;
  *own = (struct waiting){ .port = port,
                           .kernel = kernel_of (request),
                           .rights = rights_of (request),
                           .is_urgent = has_receive_right (request) || is_question (request) };
  memcpy (own->request, request, request->msgh_size);
  if (refer_to (port))
    return own;
  free (own);
  return NULL;
}

static void
drop (struct waiting *own)
{
  mach_port_deallocate (mach_task_self (), own->port);
  free (own);
}

/* The lock is held.  */
static void
enter (struct waiting *own)
{
  own->next = posix_watch.requests;
  own->link = &posix_watch.requests;
  if (own->next)
    own->next->link = &own->next;
  posix_watch.requests = own;
  posix_watch.rights += own->rights;
}

/* The lock is held.  */
static void
forget (struct waiting *own)
{
  posix_watch.rights -= own->rights;
  *own->link = own->next;
  if (own->next)
    own->next->link = own->link;
}

/* Sends the port a message, after which the server takes a request. The message is as long as the
   request, so that the server has room for it. Returns false if the queue is full, or the port has
   died.  */
static bool
tell_server (struct waiting *own)
{
  mach_msg_header_t header = *own->request;
  mach_msg_return_t result;

  *own->request = (mach_msg_header_t){ .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
                                       .msgh_size = header.msgh_size,
                                       .msgh_remote_port = own->port,
                                       .msgh_id = READY_ID };
  result = mach_msg (own->request, MACH_SEND_MSG | MACH_SEND_TIMEOUT, header.msgh_size, 0,
                     MACH_PORT_NULL, 0, MACH_PORT_NULL);
  if (result == MACH_SEND_TIMED_OUT)
    mach_msg_destroy (own->request);
  *own->request = header;
  return result == MACH_MSG_SUCCESS;
}

/* Tells the server of the next request to PORT that it can take.  The lock is held.  If the queue
   is full, the watch tries again.  */
static void
tell_next (mach_port_t port)
{
  struct waiting *next = NULL;

  for (struct waiting *each = posix_watch.requests; each; each = each->next)
    if (each->port == port && !each->told && is_ready (each))
      next = each;
  if (next)
    next->told = tell_server (next);
}

static bool
has_died (mach_port_t port)
{
  mach_port_type_t type;

  return mach_port_type (mach_task_self (), port, &type) == KERN_SUCCESS
         && type & MACH_PORT_TYPE_DEAD_NAME;
}

/* Returns whether a true kernel's message may have to wait: for a free page, or for rpctrace.  */
static bool
kernels_may_wait (void)
{
  return !posix_touch_is_free (KEPT_PERCENT)
         || kernel_object_kind (mach_task_self ()) != KERNEL_OBJECT_TASK;
}

/* Gives up the oldest request that waits for a page.  SPARES_KERNELS: it is not a kernel's.
   The lock is held.  */
static void
give_up_oldest (bool spares_kernels)
{
  struct touch *oldest = NULL;

  for (struct touch *each = posix_watch.touches; each; each = each->next)
    if (each->may_wait && !(spares_kernels && is_for_pager (each->request) && each->is_anonymous)
        && posix_touch_may_call_back (each))
      oldest = each;
  if (oldest)
    posix_touch_call_back (oldest);
}

/* Gives up an old request if the waiting ones have too much memory or too many rights, or if one
   of them is urgent.  The lock is held.  */
static void
limit_waiting (void)
{
  vm_size_t bytes = 0;
  bool has_old = false, has_urgent = false;

  for (const struct touch *each = posix_watch.touches; each; each = each->next)
    {
      if (each->may_wait && each->called_back)
        return; /* one is on its way out */
      has_old |= each->may_wait && !each->is_anonymous && each->ticks > HURRIED_TICKS;
    }
  for (const struct waiting *each = posix_watch.requests; each; each = each->next)
    if (!is_ready (each))
      {
        bytes += bytes_of (each->request) + round_page (each->request->msgh_size);
        has_urgent |= each->is_urgent;
      }
  if (bytes > 2 * (vm_size_t)REQUEST_BYTES_MAX || posix_watch.rights > WAITING_RIGHTS_MANY)
    give_up_oldest (false);
  else if ((bytes > SHORTAGE_BYTES_MAX || has_old)
           && !posix_touch_is_available (SHORTAGE_PERCENT, 0))
    give_up_oldest (bytes <= SHORTAGE_BYTES_MAX || kernels_may_wait ());
  else if (has_old && has_urgent)
    give_up_oldest (true);
}

/* Tells servers, also again, and refuses the requests to ports that have died.  The watch calls
   this, with the lock held.  */
void
posix_requests_serve (void)
{
  struct waiting *next;

  for (struct waiting *each = posix_watch.requests; each; each = each->next)
    if (!each->told && is_ready (each))
      each->told = tell_server (each);
  limit_waiting ();
  if (++posix_watch.look_ticks < LOOK_TICKS)
    return;
  posix_watch.look_ticks = 0;
  for (struct waiting *each = posix_watch.requests; each; each = next)
    {
      next = each->next;
      if (!each->here || !has_died (each->port))
        {
          each->told = false; /* its message may have brought the server another request */
          continue;
        }
      forget (each);
      refuse (each->request, KERN_MEMORY_ERROR);
      drop (each);
    }
}

/* Returns whether no program is a pager of REQUEST's memory.  */
static bool
is_anonymous (const mach_msg_header_t *request)
{
  struct memory memory;

  for (const char *at = posix_touch_body (request); posix_touch_next (request, &at, &memory);)
    if (!posix_is_anonymous (memory.address, memory.bytes))
      return false;
  return true;
}

/* Empties REQUEST if it is a memory_object_data_return.  Returns false for any other request.  */
static bool
drop_returned_pages (mach_msg_header_t *request)
{
  struct memory memory;

  if (request->msgh_id != ID_MEMORY_OBJECT_DATA_RETURN)
    return false;
  for (const char *at = posix_touch_body (request); posix_touch_next (request, &at, &memory);)
    {
      char **address = (char **)at - 1;

      vm_deallocate (mach_task_self (), (vm_address_t)memory.address, memory.bytes);
      ((mach_msg_type_t *)address - 1)->msgt_number = 0;
      *address = NULL;
    }
  return true;
}

static void *
wait_for_memory (void *argument)
{
  struct waiting *own = argument;
  struct touch touch
      = { .request = own->request, .may_wait = true, .is_anonymous = is_anonymous (own->request) };
  bool good = posix_touch_run (&touch) || drop_returned_pages (own->request);

  pthread_mutex_lock (&posix_watch.lock);
  posix_watch.threads--;
  own->here = good;
  if (good && is_ready (own))
    own->told = tell_server (own);
  if (!good)
    {
      forget (own);
      tell_next (own->port);
    }
  pthread_mutex_unlock (&posix_watch.lock);
  /* A good request can be gone by now.  */
  if (good)
    return NULL;
  refuse (own->request, error_of (&touch));
  drop (own);
  return NULL;
}

/* Gives the request a thread. Returns false if there is none, or no room.  */
static bool
hand_over (const mach_msg_header_t *request, mach_port_t port)
{
  struct waiting *own = copy (request, port);
  bool started;

  if (!own)
    return false;
  pthread_mutex_lock (&posix_watch.lock);
  if (posix_watch.threads >= WAITING_MAX)
    give_up_oldest (kernels_may_wait ());
  else
    limit_waiting ();
  started = posix_watch.threads < 2 * WAITING_MAX
            && posix_watch.rights + own->rights <= WAITING_RIGHTS_MAX
            && posix_touch_thread (wait_for_memory, own);
  if (started)
    {
      posix_watch.threads++;
      enter (own);
    }
  pthread_mutex_unlock (&posix_watch.lock);
  if (!started)
    drop (own);
  return started;
}

/* Replaces REQUEST, which is used up, by the oldest request that is ready for PORT and no longer
   than ROOM.  Returns false if there is none, or its sender no longer waits.  */
static bool
take_ready (mach_msg_header_t *request, mach_port_t port, mach_msg_size_t room)
{
  struct waiting *found = NULL;

  pthread_mutex_lock (&posix_watch.lock);
  for (struct waiting *each = posix_watch.requests; each; each = each->next)
    if (each->port == port && each->request->msgh_size <= room && is_ready (each))
      found = each;
  if (found)
    {
      forget (found);
      tell_next (port);
    }
  pthread_mutex_unlock (&posix_watch.lock);
  if (!found)
    return false;
  memcpy (request, found->request, found->request->msgh_size);
  drop (found);
  mach_port_t client = is_for_pager (request) ? MACH_PORT_NULL : request->msgh_remote_port;
  if (client == MACH_PORT_NULL || (client != MACH_PORT_DEAD && !has_died (client)))
    return true;
  refuse (request, KERN_FAILURE); /* a killed program's write must not land on newer data */
  return false;
}

/* Keeps a kernel's message until its turn, without a thread. Touches its memory, which is there at
   once if it comes from a kernel. Returns false if it is not, or if the port has died.  */
static bool
keep_here (mach_msg_header_t *request, mach_port_t port)
{
  const struct timespec pause = { 0, WATCH_TICK_MS * 1000000 };
  struct touch touch = { .request = request };
  struct waiting *own;

  if (!posix_touch_run (&touch) && !drop_returned_pages (request))
    return false;
  while (!(own = copy (request, port)))
    {
      if (!refer_to (port))
        return false;
      mach_port_deallocate (mach_task_self (), port);
      nanosleep (&pause, NULL);
    }
  own->here = true;
  pthread_mutex_lock (&posix_watch.lock);
  enter (own);
  posix_touch_wake ();
  pthread_mutex_unlock (&posix_watch.lock);
  return true;
}

/* Returns whether REQUEST has to wait for its turn.  */
static bool
is_out_of_turn (const mach_msg_header_t *request)
{
  bool waits;

  if (!posix_watch.requests)
    return false;
  pthread_mutex_lock (&posix_watch.lock);
  waits = must_follow (request, request->msgh_local_port, posix_watch.requests);
  pthread_mutex_unlock (&posix_watch.lock);
  return waits;
}

static bool
may_have_to_wait (const mach_msg_header_t *request)
{
  const char *at = posix_touch_body (request);
  struct memory memory;

  return (request->msgh_bits & MACH_MSGH_BITS_COMPLEX || is_question (request))
         && (is_out_of_turn (request) || posix_touch_next (request, &at, &memory));
}

static bool
is_wary_of (const mach_msg_header_t *request)
{
  return is_for_pager (request) ? posix_watch.wary_of_kernels_ticks : posix_watch.wary_ticks;
}

/* Refuses REQUEST with ERROR, or takes its returned pages out.  True: the server still gets it.  */
static bool
refuse_or_empty (mach_msg_header_t *request, kern_return_t error)
{
  if (rights_of (request) <= KERNEL_RIGHTS_MAX && drop_returned_pages (request))
    return true;
  refuse (request, error);
  return false;
}

/* Touches the memory of REQUEST, puts REQUEST aside, or replaces it by one that was put aside.
   Returns what mach_msg_request_is_here does.  */
static bool
fetch_request (mach_msg_header_t *request, mach_port_t port)
{
  struct touch touch = { .request = request };
  mach_msg_size_t room = request->msgh_size;
  bool waits = is_out_of_turn (request);

  if (request->msgh_id == READY_ID)
    {
      mach_msg_destroy (request);
      return take_ready (request, port, room);
    }
  if (bytes_of (request) > REQUEST_BYTES_MAX || rights_of (request) > REQUEST_RIGHTS_MAX)
    return refuse_or_empty (request, KERN_RESOURCE_SHORTAGE);
  if (!waits && !is_wary_of (request))
    {
      if (posix_touch_run (&touch))
        return true;
      if (!touch.called_back)
        return refuse_or_empty (request, error_of (&touch));
    }
  /* The server takes a request for each one that it leaves here, so their number stays small.  */
  bool may_be_kernels = is_for_pager (request) && rights_of (request) <= KERNEL_RIGHTS_MAX;
  bool may_wait = may_be_kernels || !has_receive_right (request);
  if (may_wait && (hand_over (request, port) || (may_be_kernels && keep_here (request, port))))
    return take_ready (request, port, room);
  /* All threads are taken, perhaps by good requests that wait for the processor.  */
  touch = (struct touch){ .request = request };
  if (!waits && posix_touch_run (&touch))
    return true;
  return refuse_or_empty (request, may_wait && !waits ? error_of (&touch) : KERN_RESOURCE_SHORTAGE);
}

/* A request would keep one of our own ports alive for ever.  Some ports of the kernel would leave
   the memory of a long reply in this task.  */
static bool
is_harmful_reply_port (mach_port_t port)
{
  mach_port_type_t type;

  return mach_port_type (mach_task_self (), port, &type) == KERN_SUCCESS
         && (type & MACH_PORT_TYPE_RECEIVE
             || !kernel_object_may_be_a_tasks (kernel_object_kind (port)));
}

int
mach_msg_request_is_here (mach_msg_header_t *request, mach_port_holder_t hold)
{
  mach_port_t port;
  bool is_here;

  if (MACH_MSGH_BITS_REMOTE (request->msgh_bits) == MACH_MSG_TYPE_PORT_SEND
      && is_harmful_reply_port (request->msgh_remote_port))
    {
      mach_msg_destroy (request);
      return FALSE;
    }

  if (request->msgh_id != READY_ID && !may_have_to_wait (request))
    return TRUE;
  if (!hold)
    return fetch_request (request, request->msgh_local_port);
  port = hold (request);
  if (port == MACH_PORT_NULL)
    {
      refuse (request, MIG_BAD_ID);
      return FALSE;
    }
  is_here = fetch_request (request, port);
  mach_port_deallocate (mach_task_self (), port);
  return is_here;
}
