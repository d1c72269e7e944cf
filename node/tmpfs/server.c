/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The threads that receive and serve requests.  */
#include <assert.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <hurd_abi.h>

#include "caches.h"
#include "core/wire/wire.h"
#include "fs_S.h"
#include "fsys_S.h"
#include "ifsock_S.h"
#include "interrupt_S.h"
#include "io_S.h"
#include "limits.h"
#include "lock_owners.h"
#include "lookup.h"
#include "mach/dead_port.h"
#include "mach/memory.h"
#include "mach/timed_wait.h"
#include "promise_S.h"

struct server server;

/* The stub generator makes these functions, but no declarations.  */
boolean_t fs_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t fsys_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t ifsock_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t interrupt_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t io_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t identity_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t promise_server (mach_msg_header_t *request, mach_msg_header_t *reply);

/* A thread, and who sent the request that it serves.  */
struct worker
{
  struct worker *next; /* of those that wait */
  uint32_t user;
  uint64_t locked_us;            /* since then its time counts for USER; 0: it does not */
  mach_port_t client;            /* the reply port; null if the request counts without its client */
  uint64_t data_bytes;           /* of the request's out-of-line data */
  const pthread_cond_t *awaited; /* the kind of its wait; NULL for another task */
};
static __thread struct worker self;

static struct
{
  pthread_mutex_t lock; /* the lock of the whole server */
  unsigned threads;
  unsigned idle;    /* in mach_msg, or about to call it */
  unsigned waiting; /* between server_wait_begin and server_wait_end */
  struct worker *waiters;
} pool = { .lock = PTHREAD_MUTEX_INITIALIZER };

void
server_report (const char *format, ...)
{
  char line[256] = "tmpfs: ";
  size_t used = strlen (line);
  va_list arguments;
  va_start (arguments, format);
  vsnprintf (line + used, sizeof (line) - used - 1, format, arguments);
  va_end (arguments);
  strcat (line, "\n");
  /* The root's file server starts before the console, so stderr may not work.  */
  if (write (STDERR_FILENO, line, strlen (line)) < 0)
    mach_print (line);
}

uint64_t
server_now_us (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000;
}

/* These two measure for how long this request has the lock.  */
static void
time_begin (void)
{
  if (self.user && !self.locked_us)
    self.locked_us = server_now_us ();
}

static void
time_end (void)
{
  if (self.user && self.locked_us)
    rest_charge (self.user, self.locked_us, server_now_us () - self.locked_us);
  self.locked_us = 0;
}

/* From now on, this request counts in the time of PAYER.  */
static void
work_for (uint32_t payer)
{
  self.user = payer;
  time_begin ();
}

/* The end of a user's open file or process counts in that user's time.  It does not rest, because
   other users may wait for its locks.  */
static void
notified (const mach_msg_header_t *message, struct object *object)
{
  if (message->msgh_id == MACH_NOTIFY_NO_SENDERS)
    {
      if (object->kind == OBJECT_OPEN)
        server_asked_by (((open_t)object)->ids);
      object_no_senders (object);
    }
  else if (message->msgh_id == MACH_NOTIFY_DEAD_NAME && object->kind == OBJECT_NOTIFY)
    {
      mach_port_t name = ((const mach_dead_name_notification_t *)message)->not_port;
      const struct lock_owner *owner = lock_owner_of_port (name);
      if (owner)
        work_for (owner->payer);
      translator_died (name);
      lock_owner_died (name);
      cache_died (name);
      mach_port_deallocate (mach_task_self (), name); /* the notification carries a reference */
    }
}

/* Returns the port that received REQUEST.  */
static mach_port_t
port_of (const mach_msg_header_t *request)
{
  return MACH_MSGH_BITS_LOCAL (request->msgh_bits) == MACH_MSG_TYPE_PROTECTED_PAYLOAD
             ? (mach_port_t)request->msgh_protected_payload
             : request->msgh_local_port;
}

/* Returns the object of the port that received REQUEST, or NULL.  */
static struct object *
object_of (const mach_msg_header_t *request)
{
  /* A port that a tracer has had for a while has no payload any more.  */
  return MACH_MSGH_BITS_LOCAL (request->msgh_bits) == MACH_MSG_TYPE_PROTECTED_PAYLOAD
             ? object_of_payload (request->msgh_protected_payload)
             : object_of_port (request->msgh_local_port);
}

static open_t
open_of (const mach_msg_header_t *request)
{
  struct object *object = object_of (request);
  return object && object->kind == OBJECT_OPEN ? (open_t)object : NULL;
}

/* Lets REQUEST wait while its user rests.  Then fetches the writes that a cache has gathered for
   its file.  The requests that bring such writes never wait here, because others wait for them.  */
static error_t
prepare (const mach_msg_header_t *request)
{
  open_t open = open_of (request);
  if (!open || request->msgh_id == PROMISE_WRITE || request->msgh_id == PROMISE_RETURNED)
    return 0;
  server_asked_by (open->ids);
  if (self.user && rest_is_due (self.user))
    {
      error_t error = server_waits_reserve ();
      if (error)
        return error;
      server_rest ();
      server_waits_release ();
      error = server_may_go_on (0);
      if (error || !(open = open_of (request)))
        return error;
    }
  return cache_collect (open);
}

/* Serves REQUEST.  Returns whether there is a REPLY; notifications have none.  */
static bool
demultiplex (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  struct object *object = object_of (request);
  cache_begin_request ();
  if (ending_ports_take (&server.ending_ports, request))
    return false;
  if (request->msgh_id >= MACH_NOTIFY_FIRST && request->msgh_id <= MACH_NOTIFY_LAST)
    {
      if (object)
        notified (request, object);
      return false;
    }
  error_t error = mach_msg_request_is_sound (request) ? prepare (request) : MIG_BAD_ARGUMENTS;
  /* Some routines get only the port's name.  The port may have died while this thread waited, and
     another object may have that name now.  */
  if (!error && object_of (request) != object_of_port (port_of (request)))
    error = HURD_EOPNOTSUPP;
  if (error)
    {
      mig_reply_setup (request, reply);
      ((mig_reply_header_t *)reply)->RetCode = error;
    }
  else if (!io_server (request, reply) && !fs_server (request, reply)
           && !fsys_server (request, reply) && !ifsock_server (request, reply)
           && !interrupt_server (request, reply) && !promise_server (request, reply)
           && !identity_server (request, reply))
    ((mig_reply_header_t *)reply)->RetCode = MIG_BAD_ID;
  return true;
}

static void *serve (void *stays);

bool
server_start_thread (void *(*function) (void *))
{
  pthread_attr_t attributes;
  pthread_t thread;
  pthread_attr_init (&attributes);
  pthread_attr_setstacksize (&attributes, TMPFS_THREAD_STACK_BYTES);
  pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
  bool started = pthread_create (&thread, &attributes, function, NULL) == 0;
  pthread_attr_destroy (&attributes);
  return started;
}

/* The new thread needs the lock, so it is counted before it looks at the pool.  */
static bool
start_thread (void)
{
  bool started = server_start_thread (serve);
  pool.threads += started;
  pool.idle += started;
  return started;
}

unsigned
server_waits_left (void)
{
  return TMPFS_THREADS_BLOCKED_MAX - pool.waiting;
}

void
server_asked_by (const struct ids *ids)
{
  if (ids)
    work_for (ids->payer);
  else
    self.user = IDS_NOBODY;
}

void
server_will_work (uint64_t us)
{
  if (self.user)
    rest_charge (self.user, server_now_us (), us);
}

void
server_rest (void)
{
  time_end ();
  if (self.user)
    rest_wait (self.user, &pool.lock);
  time_begin ();
}

bool
client_has_left (mach_port_t client)
{
  return client != MACH_PORT_NULL && port_is_dead (client);
}

error_t
server_may_go_on (error_t waited)
{
  if (waited && waited != HURD_ETIMEDOUT)
    return waited;
  return client_has_left (self.client) ? HURD_EINTR : 0;
}

/* Tells whether this request's data may wait beside that of its user's other requests.  Each kind
   of wait has its own room, or the writes that await a conch could keep its holder out.  One
   request of a user may be longer than that room, and counts apart.  */
static bool
data_may_wait (void)
{
  uint64_t room = server.size.memory_bytes / TMPFS_WAITING_DATA_PART, used = 0;
  bool is_long = self.data_bytes > room;
  if (!self.user || !self.data_bytes)
    return true;
  for (const struct worker *each = pool.waiters; each; each = each->next)
    if (each->user == self.user && (each->data_bytes > room) == is_long
        && (is_long || each->awaited == self.awaited))
      used += each->data_bytes;
  return !used || used + self.data_bytes <= room;
}

static error_t
begin_waiting (const pthread_cond_t *awaited)
{
  unsigned same = 0;
  self.awaited = awaited;
  if (!data_may_wait ())
    {
      lookup_waits_end_idle ();
      return HURD_EUSERS;
    }
  if (pool.waiting >= TMPFS_THREADS_BLOCKED_MAX / 4)
    lookup_waits_end_idle ();
  if (server_waits_left () < TMPFS_THREADS_SPARE)
    lookup_waits_end_oldest ();
  for (const struct worker *each = pool.waiters; each; each = each->next)
    same += each->user == self.user;
  /* However many requests of one user wait, half of the other threads stay free.  This node's own
     programs are all the administrator's.  */
  if (same >= server_waits_left () && (self.user || !server_waits_left ()))
    return HURD_EUSERS;
  if (!pool.idle && !start_thread ())
    return HURD_EUSERS;
  pool.waiting++;
  self.next = pool.waiters;
  pool.waiters = &self;
  return 0;
}

static void
end_waiting (void)
{
  struct worker **link = &pool.waiters;
  while (*link != &self)
    link = &(*link)->next;
  *link = self.next;
  pool.waiting--;
}

error_t
server_wait_begin (void)
{
  error_t error = begin_waiting (NULL);
  if (!error)
    server_unlock ();
  return error;
}

void
server_wait_end (void)
{
  server_lock ();
  end_waiting ();
}

error_t
server_waits_reserve (void)
{
  return begin_waiting (NULL);
}

void
server_waits_release (void)
{
  end_waiting ();
}

error_t
server_wait_on (pthread_cond_t *changed)
{
  error_t error = begin_waiting (changed);
  if (error)
    return error;
  time_end ();
  pthread_cond_wait (changed, &pool.lock);
  time_begin ();
  end_waiting ();
  return 0;
}

error_t
server_wait_for (pthread_cond_t *changed, unsigned ms)
{
  struct timespec until = time_in_ms (ms);
  error_t error = begin_waiting (changed);
  if (error)
    return error;
  time_end ();
  int result = pthread_cond_timedwait (changed, &pool.lock, &until);
  time_begin ();
  end_waiting ();
  return result ? HURD_ETIMEDOUT : 0;
}

void
server_lock (void)
{
  pthread_mutex_lock (&pool.lock);
  time_begin ();
}

void
server_unlock (void)
{
  time_end ();
  pthread_mutex_unlock (&pool.lock);
}

/* Gives REPLY a reference of its own to each send right in it.  The reply is sent after the lock is
   released.  Another thread could destroy a port before that, and give its name to another
   client.  */
static void
hold_rights (mach_msg_header_t *reply)
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, reply + 1, reply->msgh_size - sizeof *reply);
  while (wire_next (&walk, &item))
    if (item.is_inline && item.number == 1
        && (item.name == MACH_MSG_TYPE_MAKE_SEND || item.name == MACH_MSG_TYPE_COPY_SEND))
      {
        mach_port_t name = wire_get_port (reply + 1, &item, 0);

        if (MACH_PORT_VALID (name) && item.name == MACH_MSG_TYPE_MAKE_SEND)
          mach_port_insert_right (mach_task_self (), name, name, MACH_MSG_TYPE_MAKE_SEND);
        else if (MACH_PORT_VALID (name))
          refer_port (name);
        wire_set_item (reply + 1, &item, MACH_MSG_TYPE_MOVE_SEND, false);
      }
}

static uint64_t
out_of_line_bytes (const mach_msg_header_t *request)
{
  struct wire_walk walk;
  struct wire_item item;
  uint64_t bytes = 0;

  if (!(request->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return 0;
  wire_walk (&walk, request + 1, request->msgh_size - sizeof *request);
  while (wire_next (&walk, &item))
    if (!item.is_inline && item.bytes > 0)
      bytes += memory_page_bytes (wire_get_address (walk.body, &item), item.bytes);
  return bytes;
}

static void
handle (mach_msg_header_t *request, mach_msg_header_t *reply, bool *answered)
{
  pthread_mutex_lock (&pool.lock);
  pool.idle--;
  server_asked_by (NULL);
  /* Gathered writes have returned to their programs already.  */
  self.client = request->msgh_id == PROMISE_WRITE ? MACH_PORT_NULL : request->msgh_remote_port;
  self.data_bytes = out_of_line_bytes (request);
  size_before_request ();
  *answered = demultiplex (request, reply);
  if (*answered && reply->msgh_bits & MACH_MSGH_BITS_COMPLEX)
    hold_rights (reply);
  size_after_change ();
  pool.idle++;
  server_unlock ();
}

/* Frees what the routine did not take from REQUEST.  Returns whether REPLY is to be sent.  */
static bool
settle (mach_msg_header_t *request, mach_msg_header_t *reply, bool answered)
{
  /* The receiving port does not belong to the message, so it is not destroyed with it.  */
  request->msgh_bits &= ~MACH_MSGH_BITS_LOCAL_MASK;
  request->msgh_local_port = MACH_PORT_NULL;
  if (!answered)
    {
      mach_msg_destroy (request);
      return false;
    }
  if (!(reply->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    {
      kern_return_t result = ((mig_reply_header_t *)reply)->RetCode;
      if (result == MIG_NO_REPLY)
        return false; /* the routine owns the reply right */
      if (result != KERN_SUCCESS)
        {
          request->msgh_bits &= ~MACH_MSGH_BITS_REMOTE_MASK; /* the reply owns that right now */
          request->msgh_remote_port = MACH_PORT_NULL;
          mach_msg_destroy (request);
        }
    }
  if (!MACH_PORT_VALID (reply->msgh_remote_port))
    {
      mach_msg_destroy (reply);
      return false;
    }
  return true;
}

/* Sends the reply in BUFFER, if SENDS is true, and receives the next request into it.  With one
   call for both, the kernel can switch directly to the client.  Returns whether a request came.  */
static bool
exchange (mach_msg_header_t *buffer, bool sends)
{
  mach_msg_option_t option = MACH_RCV_MSG;
  if (sends)
    {
      option |= MACH_SEND_MSG;
      /* A plain send right can lead to a full queue.  The server does not wait for that client.  */
      if (MACH_MSGH_BITS_REMOTE (buffer->msgh_bits) != MACH_MSG_TYPE_MOVE_SEND_ONCE)
        option |= MACH_SEND_TIMEOUT;
    }
  mach_msg_return_t result
      = mach_msg (buffer, option, sends ? buffer->msgh_size : 0, TMPFS_REQUEST_BYTES_MAX,
                  server.receive_set, MACH_MSG_TIMEOUT_NONE, MACH_PORT_NULL);
  if (result == MACH_MSG_SUCCESS)
    return true;
  if (mach_msg_arrived_broken (result, buffer))
    return false;
  result &= ~MACH_MSG_MASK;
  bool receiving = result == MACH_RCV_TOO_LARGE || result == MACH_RCV_INTERRUPTED;
  assert (receiving || sends);
  if (!receiving)
    mach_msg_destroy (buffer); /* the client has died, and nothing was received */
  return false;
}

/* Tells whether this thread shall end, because enough others are idle.  Then it sends its last
   REPLY first, if SENDS.  */
static bool
may_leave (mach_msg_header_t *reply, bool sends)
{
  pthread_mutex_lock (&pool.lock);
  bool leave = pool.idle > TMPFS_THREADS_IDLE_MAX;
  if (leave)
    {
      pool.idle--;
      pool.threads--;
    }
  pthread_mutex_unlock (&pool.lock);
  if (leave && sends
      && mach_msg (reply, MACH_SEND_MSG | MACH_SEND_TIMEOUT, reply->msgh_size, 0, MACH_PORT_NULL, 0,
                   MACH_PORT_NULL))
    mach_msg_destroy (reply);
  return leave;
}

/* See mach_port_holder_t.  Objects end only under the lock.  */
static mach_port_t
hold_port (const mach_msg_header_t *request)
{
  pthread_mutex_lock (&pool.lock);
  const struct object *object = object_of (request);
  mach_port_t port = object ? object->port : MACH_PORT_NULL;
  if (object)
    mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  pthread_mutex_unlock (&pool.lock);
  return port;
}

static void *
serve (void *stays)
{
  /* Not from the counted heap, which files may have used up.  */
  vm_address_t buffers = 0;
  if (vm_allocate (mach_task_self (), &buffers, 2 * TMPFS_REQUEST_BYTES_MAX, TRUE) != KERN_SUCCESS)
    {
      pthread_mutex_lock (&pool.lock);
      pool.idle--;
      pool.threads--;
      pthread_mutex_unlock (&pool.lock);
      return NULL;
    }
  mach_msg_header_t *request = (mach_msg_header_t *)buffers,
                    *reply = (mach_msg_header_t *)(buffers + TMPFS_REQUEST_BYTES_MAX);
  bool sends = false;
  do
    {
      if (!exchange (request, sends) || !mach_msg_request_is_here (request, hold_port))
        {
          sends = false;
          continue;
        }
      bool answered;
      handle (request, reply, &answered);
      sends = settle (request, reply, answered);
      mach_msg_header_t *other = request;
      request = reply;
      reply = other;
    }
  while (stays || !may_leave (request, sends));
  vm_deallocate (mach_task_self (), buffers, 2 * TMPFS_REQUEST_BYTES_MAX);
  return NULL;
}

void
server_run (void)
{
  pool.threads++;
  pool.idle++;
  serve (&pool);
}
