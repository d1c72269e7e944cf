/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "interpose/tasks.h"

#include "interpose/message_ids.h"
#include "interpose/move_receive.h"
#include "interpose/stop_task.h"
#include "interpose/threads.h"
#include "mach/kernel_object.h"
#include "mach/send_once.h"

#include <mach/notify.h>
#include <mach/task_special_ports.h>
#include <mach/thread_special_ports.h>
#include <string.h>

/* Tells the watcher about HOLDER's task, or about its pid.  */
static void
show_task (struct interposer *interposer, struct holder *holder)
{
  holder->number
      = interposer->watcher.task (interposer->watcher.ctx, holder->task->key, holder->pid);
}

/* --- becoming interposed --- */

/* Replaces the kernel port of THREAD, a thread of HOLDER's task, by a proxy.  */
static void
track_thread (struct interposer *interposer, struct holder *holder, mach_port_t thread)
{
  struct known_port *known;

  if (mach_port_mod_refs (mach_task_self (), thread, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return;
  known = ports_identify (&interposer->ports, thread, interposer->ports.outside);
  if (known->thread_of == NULL)
    {
      known->thread_of = holder;
      holder_use (holder);
    }
  thread_set_special_port (
      thread, THREAD_KERNEL_PORT,
      proxy_make_send (&interposer->ports, ports_proxy (&interposer->ports, known, holder)));
}

static void
track_threads (struct interposer *interposer, struct holder *holder, mach_port_t task)
{
  mach_msg_type_number_t count = 0;
  thread_array_t threads;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    {
      track_thread (interposer, holder, threads[i]);
      mach_port_deallocate (mach_task_self (), threads[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
}

static void
track (struct interposer *interposer, struct holder *holder)
{
  mach_port_t task = holder->task->port;

  holder->tracked = true;
  task_set_special_port (
      task, TASK_KERNEL_PORT,
      proxy_make_send (&interposer->ports, ports_proxy (&interposer->ports, holder->task, holder)));
  track_threads (interposer, holder, task);
  show_task (interposer, holder);
}

struct holder *
tasks_track (struct interposer *interposer, mach_port_t task, int32_t pid)
{
  struct known_port *known = ports_known_at (&interposer->ports, task);
  struct holder *holder;

  if (known != NULL && known->task_of != NULL)
    {
      mach_port_deallocate (mach_task_self (), task);
      return known->task_of;
    }
  holder = ports_holder (&interposer->ports, task);
  holder->pid = pid;
  track (interposer, holder);
  return holder;
}

/* --- ending --- */

static bool
is_started (const thread_basic_info_data_t *info)
{
  return info->suspend_count == 0;
}

/* A program that is killed in a fork leaves a task that never runs and never ends.  */
static void
forget_creator (struct interposer *interposer, const struct holder *creator)
{
  for (struct holder *holder = interposer->ports.holders; holder != NULL; holder = holder->next)
    if (holder->creator == creator)
      {
        holder->creator = NULL;
        holder->abandoned = creator->dead && holder->tracked && !holder->dead
                            && !task_has_thread (holder->task->port, is_started);
      }
}

unsigned
tasks_count (const struct interposer *interposer, int32_t pid)
{
  unsigned count = 0;

  for (struct holder *holder = interposer->ports.holders; holder != NULL; holder = holder->next)
    count += holder->tracked && !holder->dead && !holder->abandoned
             && (pid == 0 || holder->pid == pid);
  return count;
}

static void
forget (struct interposer *interposer, struct holder **mention)
{
  holder_unuse (&interposer->ports, *mention);
  *mention = NULL;
}

void
tasks_let_go (struct interposer *interposer, struct holder *holder)
{
  holder->tracked = false;
  holder->outside = true; /* answers that are still to come have the outside's names */
  if (!holder->dead)
    interposer->watcher.task_detached (interposer->watcher.ctx, holder->number);
  forget_creator (interposer, holder);
  holder->number = 0;
  for (size_t i = 0; i < interposer->ports.known.slots; i++)
    {
      struct known_port *known
          = interposer->ports.known.keys[i] != 0 ? interposer->ports.known.values[i] : NULL;

      if (known == NULL)
        continue;
      if (known->thread_of == holder)
        forget (interposer, &known->thread_of);
      if (known->task_of == holder)
        forget (interposer, &known->task_of);
      ports_look_later (&interposer->ports, known);
    }
  pthread_cond_broadcast (&interposer->changed);
}

void
tasks_died (struct interposer *interposer, struct holder *holder)
{
  if (holder->dead)
    return;
  holder->dead = true;
  if (!holder->tracked)
    return;
  forget_creator (interposer, holder);
  interposer->watcher.task_ended (interposer->watcher.ctx, holder->number);
  pthread_cond_broadcast (&interposer->changed);
}

/* --- what messages carry --- */

/* Returns the first right of the item INDEX, counting only items with rights.  */
static mach_port_t
right_at (const mach_msg_header_t *header, unsigned index)
{
  struct wire_walk walk;
  struct wire_item item;

  if (!(header->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return MACH_PORT_NULL;
  wire_walk (&walk, (const uint8_t *)header + WIRE_HEADER_BYTES,
             header->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (item.ports && item.is_inline && item.number > 0 && index-- == 0)
      return wire_get_port (walk.body, &item, 0);
  return MACH_PORT_NULL;
}

static mach_port_t
first_right (const mach_msg_header_t *header)
{
  return right_at (header, 0);
}

/* Reads the item INDEX, a number of 32 bits.  */
static bool
number (const mach_msg_header_t *header, unsigned index, int32_t *value)
{
  const uint8_t *body = (const uint8_t *)header + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, header->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (index-- == 0)
      {
        if (item.ports || !item.is_inline || item.bytes < sizeof *value)
          return false;
        memcpy (value, body + item.data_offset, sizeof *value);
        return true;
      }
  return false;
}

/* Returns whether the exec request HEADER, whose flags are the item INDEX, goes to another node.
   We could never take a proxy back from the program there.  */
static bool
exec_goes_away (const mach_msg_header_t *header, unsigned index)
{
  enum { EXEC_AWAY = 0x40000 }; /* the node's own */
  int32_t flags;

  return number (header, index, &flags) && flags & EXEC_AWAY;
}

/* Returns the interposed task in which HEADER asks to execute a program, or NULL.  A request that
   names no task means its sender.  An interposed file server also sends such requests for tasks
   that are not interposed.  */
static struct holder *
exec_task_of (const struct ports *ports, const mach_msg_header_t *header, struct holder *from)
{
  bool by_file = header->msgh_id == ID_FILE_EXEC || header->msgh_id == ID_FILE_EXEC_PATHS;
  mach_port_t task;
  struct known_port *known;
  struct proxy *proxy;

  if (!from->tracked || from->leaving
      || (!by_file && header->msgh_id != ID_EXEC_EXEC && header->msgh_id != ID_EXEC_EXEC_PATHS)
      || exec_goes_away (header, by_file ? 1 : 2))
    return NULL;
  task = right_at (header, by_file ? 0 : 1); /* a request to an exec server begins with the file */
  if (!MACH_PORT_VALID (task))
    return from;
  proxy = ports_proxy_at (ports, task);
  known = proxy != NULL ? proxy->known : ports_known_at (ports, task);
  return known != NULL && known->task_of != NULL && known->task_of->tracked ? known->task_of : NULL;
}

/* Makes the exec server wait for the process port, so that the new task is interposed before it
   runs.  The flags are the first number in each kind of exec request.  */
static void
forbid_early_start (mach_msg_header_t *header)
{
  enum { EXEC_FAR = 0x10000 }; /* the node's own: "the process server is on another machine" */
  uint8_t *body = (uint8_t *)header + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;
  int32_t flags;

  wire_walk (&walk, body, header->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (!item.ports && item.is_inline && item.bytes == sizeof flags)
      {
        memcpy (&flags, body + item.data_offset, sizeof flags);
        flags &= ~EXEC_FAR;
        memcpy (body + item.data_offset, &flags, sizeof flags);
        return;
      }
}

/* Handles the exec server's message, to its proxy for the process port, that the program is in
   place. The program's one thread exists and has not started.  */
static void
exec_in_place (struct interposer *interposer, struct holder *holder)
{
  if (holder->dead)
    return;
  if (holder->tracked)
    track_threads (interposer, holder, holder->task->port);
  else if (!holder->outside) /* from interpose_next_program */
    track (interposer, holder);
}

/* Interposes a new task of the process PID.  TASK is a right as it came: a proxy, if its sender is
   interposed.  Returns NULL if the task has ended.  */
static struct holder *
track_new (struct interposer *interposer, mach_port_t task, int32_t pid)
{
  struct proxy *proxy = ports_proxy_at (&interposer->ports, task);

  if (proxy != NULL && proxy->known != NULL)
    task = proxy->known->port;
  if (!MACH_PORT_VALID (task)
      || mach_port_mod_refs (mach_task_self (), task, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return NULL;
  return tasks_track (interposer, task, pid);
}

/* Handles the kernel's answer that CREATOR has made TASK.  */
static void
task_created (struct interposer *interposer, struct holder *creator, mach_port_t task)
{
  struct holder *holder = track_new (interposer, task, 0);

  if (holder == NULL || !creator->tracked)
    return;
  holder->creator = creator;
  if (creator->dead)
    forget_creator (interposer, creator);
}

/* Stops the sender of THREAD_TERMINATE_RELEASE for good.

   A thread that asks the kernel to end it expects no return.  It may have sent the request again,
   and wait for room in our port.  If it ended during such a wait, the kernel would return the
   message, and its rights would stay in the task for ever.  So the thread is stopped first, and
   then its messages are taken out.  In the other order, each message taken out would make room for
   another one.  */
static void
stop_for_good (const struct ports *ports, struct known_port *known, struct holder *from)
{
  struct proxy *proxy = ports_proxy_of (known, from);

  if (proxy == NULL)
    return;
  proxy->paused = true;
  mach_port_move_member (mach_task_self (), proxy->port, MACH_PORT_NULL);
  if (thread_suspend (known->port) == KERN_SUCCESS)
    drain_port (ports, &known->waiting, from, proxy->port, false, ID_THREAD_TERMINATE_RELEASE);
}

/* Returns whether RIGHT, which FROM calls a new task, is a task of this kernel.  Any other port may
   never answer our calls, or be a task of another machine (INTERPOSE_ELSEWHERE).  If we are
   interposed ourselves, the kernel cannot tell, and we believe the exec server.  */
static bool
is_new_task (const struct interposer *interposer, const struct holder *from, mach_port_t right)
{
  const struct proxy *proxy = ports_proxy_at (&interposer->ports, right);

  if (proxy != NULL && proxy->known != NULL)
    right = proxy->known->port;
  return (from == interposer->ports.exec_view && ports_we_are_interposed ())
         || kernel_object_kind (right) == KERNEL_OBJECT_TASK;
}

/* Returns the name for which HEADER requests a port-destroyed notification, or null.  */
static mach_port_t
destroyed_name (const mach_msg_header_t *header)
{
  int32_t name, kind;

  return header->msgh_id == ID_PORT_REQUEST_NOTIFICATION && number (header, 0, &name)
                 && number (header, 1, &kind) && kind == MACH_NOTIFY_PORT_DESTROYED
             ? (mach_port_t)name
             : MACH_PORT_NULL;
}

/* TRANSLATION's message brings or returns the port-destroyed request of HOME's port NAME, which may
   be null.  Such a request gets no proxy if it leads to the port itself (circles.h).  */
static void
note_own_request (struct translation *translation, const struct holder *home, mach_port_t name)
{
  mach_port_t request = name != MACH_PORT_NULL ? first_right (translation->header) : MACH_PORT_NULL;

  if (MACH_PORT_VALID (request) && home->tracked && !home->dead
      && send_once_leads_into (request, home->task->port, name))
    translation->own_request = request;
}

void
tasks_prepare_request (struct interposer *interposer, struct translation *translation,
                       struct known_port *known)
{
  const mach_msg_header_t *header = translation->header;
  int32_t id = header->msgh_id, name;

  translation->from->creator = NULL;
  translation->from->abandoned = false;
  /* When this call reaches the kernel, a task that is leaving has its own rights back.  */
  if (known->task_of != NULL && id == ID_PORT_INSERT_RIGHT)
    translation->body_to = known->task_of->leaving ? interposer->ports.outside : known->task_of;
  if ((id == ID_PORT_REQUEST_NOTIFICATION || id == ID_PORT_RENAME) && known->task_of != NULL
      && threads_is_leader (interposer) && number (header, 0, &name))
    adopted_before_request (&interposer->ports, known->task_of, (mach_port_t)name);
  if (known->task_of == translation->from)
    note_own_request (translation, known->task_of, destroyed_name (header));
  if (id == ID_THREAD_TERMINATE_RELEASE && known->thread_of != NULL)
    stop_for_good (&interposer->ports, known, translation->from);
  translation->exec_task = exec_task_of (&interposer->ports, header, translation->from);
  if (translation->exec_task != NULL)
    forbid_early_start (translation->header);
  if (id == ID_PROC_REASSIGN && known->process_of != NULL
      && is_new_task (interposer, translation->from, first_right (header)))
    track_new (interposer, first_right (header), known->process_of->pid);
  if (id == ID_PROC_MARK_EXEC && known->process_of != NULL)
    exec_in_place (interposer, known->process_of);
}

/* HEADER asks to rename a right of HOME.  The old name may soon mean another port.  */
static void
forget_home_name (struct ports *ports, const struct holder *home, const mach_msg_header_t *header)
{
  int32_t name;

  if (!number (header, 0, &name))
    return;
  for (size_t i = 0; i < ports->known.slots; i++)
    {
      struct known_port *known = ports->known.keys[i] != 0 ? ports->known.values[i] : NULL;

      if (known != NULL && known->home == home && known->home_name == (mach_port_t)name)
        known->home_name = MACH_PORT_NULL;
    }
}

/* Returns whether HEADER asks about HOLDER's proxy for another task of this kernel.  The process
   server and netmsg must know that, to end the task safely.  HOLDER's own task is left out, because
   a program learns from that port that it is interposed.  */
static bool
names_other_task (const struct ports *ports, const struct holder *holder,
                  const mach_msg_header_t *header)
{
  const struct proxy *proxy;
  mach_msg_type_name_t type;
  mach_port_t right;
  int32_t name;

  if (!number (header, 0, &name)
      || mach_port_extract_right (holder->task->port, name, MACH_MSG_TYPE_COPY_SEND, &right, &type)
             != KERN_SUCCESS
      || !MACH_PORT_VALID (right))
    return false;
  proxy = ports_proxy_at (ports, right);
  mach_port_deallocate (mach_task_self (), right);
  return proxy != NULL && proxy->known != NULL && proxy->known != holder->task
         && kernel_object_kind (proxy->known->port) == KERNEL_OBJECT_TASK;
}

/* Makes HEADER, the answer to mach_port_kernel_object, say that the port is a task.  */
static void
answer_task (mach_msg_header_t *header)
{
  uint8_t *body = (uint8_t *)header + WIRE_HEADER_BYTES;
  const uint32_t kind = KERNEL_OBJECT_TASK;
  struct wire_item code, item;
  struct wire_walk walk;

  wire_walk (&walk, body, header->msgh_size - WIRE_HEADER_BYTES);
  if (wire_next (&walk, &code) && wire_next (&walk, &item) && !item.ports && item.is_inline
      && item.bytes == sizeof kind)
    memcpy (body + item.data_offset, &kind, sizeof kind);
}

void
tasks_note_request (struct interposer *interposer, struct translation *translation,
                    struct known_port *known)
{
  struct proxy *reply = translation->reply;
  int32_t id = translation->header->msgh_id;

  if (id == ID_PORT_RENAME && known->task_of != NULL)
    forget_home_name (&interposer->ports, known->task_of, translation->header);
  if (reply == NULL)
    return;
  reply->request = id;
  reply->destroyed = destroyed_name (translation->header);
  if (id == ID_PROC_TASK2PID || id == ID_PROC_NEW_CHILD)
    reply->about = translation->about != NULL ? translation->about->task_of : NULL;
  else
    reply->about = known->task_of;
  if (reply->about == NULL)
    return;
  holder_use (reply->about);
  if (id == ID_PORT_EXTRACT_RIGHT)
    reply->owner = reply->about;
  if (id == ID_PORT_KERNEL_OBJECT)
    reply->names_task = names_other_task (&interposer->ports, reply->about, translation->header);
}

void
tasks_prepare_answer (struct interposer *interposer, struct translation *translation,
                      struct proxy *proxy)
{
  const mach_msg_header_t *header = translation->header;
  int32_t pid;

  translation->owner = proxy->owner;
  if (proxy->about == NULL || !proxy->about->tracked
      || header->msgh_id != proxy->request + REPLY_OFFSET)
    return;
  switch (proxy->request)
    {
    case ID_PORT_REQUEST_NOTIFICATION:
      translation->returns_request = proxy->about == proxy->origin;
      if (translation->returns_request)
        note_own_request (translation, proxy->about, proxy->destroyed);
      break;
    case ID_PORT_KERNEL_OBJECT:
      if (proxy->names_task)
        answer_task (translation->header);
      break;
    case ID_TASK_CREATE:
      if (interposer->follow)
        task_created (interposer, proxy->origin, first_right (header));
      break;
    case ID_THREAD_CREATE:
      if (MACH_PORT_VALID (first_right (header)))
        track_thread (interposer, proxy->about, first_right (header));
      break;
    case ID_PROC_TASK2PID:
    case ID_PROC_NEW_CHILD:
      if (number (header, 1, &pid) && proxy->about->pid == 0 && !proxy->about->dead)
        {
          proxy->about->pid = pid;
          show_task (interposer, proxy->about);
        }
      break;
    }
}
