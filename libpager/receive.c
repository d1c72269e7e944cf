/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages from kernels.  If a routine returns an error, it has taken nothing from its message.  If
   it returns 0, it owns everything in the message.  */
#include <errno.h>

#include "libpager/internal.h"
#include "libpager/mig.h"
#include "mach/drop_port.h"
#include "mach/farewell.h"
#include "mach/kernel_object.h"
#include "mach/newcomer.h"
#include "memory_object_S.h"

#ifndef MACH_MSG_TYPE_PROTECTED_PAYLOAD
#define MACH_MSG_TYPE_PROTECTED_PAYLOAD (-1) /* this kernel has no such type */
#endif

/* Returns the pager of the side port that got the message.  NULL: another thread has just taken it
   from the port.  The pager itself lasts, because serve_side has a reference.  */
static struct pager *
pager_of_side (struct side_port *side)
{
  return __atomic_load_n (&side->pager, __ATOMIC_RELAXED);
}

static struct pager *
pager_of (struct port_info *object, bool *read_only)
{
  struct side_port *side = (struct side_port *)object;
  *read_only = false;
  if (object && object->class == libpager_class)
    return (struct pager *)object;
  if (!object || object->class != libpager_side_class || side->kind != OBJECT_READ_ONLY)
    return NULL;
  *read_only = true;
  return pager_of_side (side);
}

/* Finds and locks the pager, and stores in *NUMBER the client that sent the message.  NULL: no
   client sent it, and nothing is locked.  The caller gets no pointer to the client, because a
   worker may free the client during engine_pause.  */
static struct pager *
enter_for (struct port_info *object, mach_port_t control, uint32_t *number)
{
  bool read_only;
  struct pager *pager = pager_of (object, &read_only);
  if (!pager)
    return NULL;
  engine_enter (pager);
  struct client *client = MACH_PORT_VALID (control) ? client_by_control (pager, control) : NULL;
  if (client && !client->gone && client->object == object)
    {
      *number = client->number;
      return pager;
    }
  pager->statistics.faults++;
  pthread_mutex_unlock (&pager->lock);
  return NULL;
}

/* Repeats CALL until there is memory.  No later message of the client may overtake it.  */
#define UNTIL_MEMORY(pager, status, call)   \
  while ((status = (call)) == DR_NO_MEMORY) \
  engine_pause (pager)

static void
leave_after (struct pager *pager, enum dr_status status)
{
  pager->statistics.faults += status == DR_INVALID;
  engine_leave (pager);
}

/* Returns whether this server has the receive right.  */
static bool
is_ours (mach_port_t right)
{
  struct port_info *port = ports_lookup_port (NULL, right, NULL);
  if (port)
    ports_port_deref (port);
  return port != NULL;
}

/* Returns whether RIGHT is the only send right that this program has to its port.  No kernel's
   control port comes here twice.  So a port that anything else here knows, or another client, is no
   control port.  */
static bool
is_new (mach_port_t right)
{
  mach_port_urefs_t references;
  return !mach_port_get_refs (mach_task_self (), right, MACH_PORT_RIGHT_SEND, &references)
         && references == 1;
}

/* --- Beginning and end ---------------------------------------------------------------- */

/* Makes a client of MACHINE in the engine, and stores its NUMBER.  DR_LIMIT: the budget has no room
   for it.  The LOCAL kernel needs no room, and belongs to no crowd.  */
static enum dr_status
admit (struct pager *pager, bool read_only, bool local, uint32_t machine, uint32_t *number)
{
  struct pages_census census = client_census (pager, machine);
  unsigned traits = read_only ? PAGES_READ_ONLY : 0;
  enum dr_status status;
  if (!local && !pages_budget_admits (&libpager_budget, &census))
    return DR_LIMIT;
  if (!local && census.own_clients >= PAGES_FEW_CLIENTS)
    traits |= PAGES_IN_CROWD;
  UNTIL_MEMORY (
      pager, status,
      pages_init (pager->pages, now_us (), traits, local ? PAGES_OWN_KERNEL : machine, number));
  return status;
}

kern_return_t
libpager_memory_object_init (libpager_object_t object, mach_port_t control, mach_port_t name,
                             vm_size_t page_bytes)
{
  bool read_only;
  struct pager *pager = pager_of (object, &read_only);
  struct side_port *death;
  enum dr_status status;
  uint32_t number;
  if (!pager)
    return EOPNOTSUPP;
  /* The local kernel can come between netmsg's question and the client that it announces.  */
  bool local = MACH_PORT_VALID (control) && kernel_object_controls (control, object->port_right);
  uint32_t machine = local ? NEWCOMER_LOCAL : pager->newcomers[read_only];
  if (!local)
    pager->newcomers[read_only] = NEWCOMER_LOCAL;
  /* No kernel's control port is one of our own ports.  Such a client would never die, and our own
     send right would keep the pager alive.  */
  if (!MACH_PORT_VALID (control) || is_ours (control))
    return EOPNOTSUPP;
  death = is_new (control) ? side_port_sure (pager, OBJECT_DEATH) : NULL;
  engine_enter (pager);
  pager->statistics.inits++;
  if (page_bytes != vm_page_size || !death)
    status = DR_INVALID;
  else
    status = admit (pager, read_only, local, machine, &number);
  if (status == DR_OK)
    client_add (pager, object, number, local ? PAGES_OWN_KERNEL : machine, control, name, death);
  else
    {
      if (death)
        side_port_end (death);
      struct kernel_message m;
      message_destroy (&m, control);
      message_try (&m);
      drop_port (control);
      drop_port (name);
    }
  leave_after (pager, status);
  return 0;
}

/* Ends the client of CONTROL, which has returned all its changes.  Returns what enter_for does.  */
static struct pager *
enter_and_terminate (struct port_info *object, mach_port_t control)
{
  uint32_t client;
  struct pager *pager = enter_for (object, control, &client);
  if (pager)
    {
      pager->statistics.terminates++;
      client_by_number (pager, client)->gone = true;
      pages_terminate (pager->pages, now_us (), client);
    }
  return pager;
}

kern_return_t
libpager_memory_object_terminate (libpager_object_t object, mach_port_t control, mach_port_t name)
{
  struct pager *pager = enter_and_terminate (object, control);
  /* This turns our send rights into dead names, and no worker waits to send to them any more.  */
  if (MACH_PORT_VALID (control))
    mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_RECEIVE, -1);
  if (MACH_PORT_VALID (name))
    mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  if (pager)
    engine_leave (pager);
  return 0;
}

static kern_return_t
take_farewell (struct port_info *object, const struct farewell *farewell)
{
  struct pager *pager = enter_and_terminate (object, farewell->control.name);
  if (!pager)
    return FAREWELL_TOO_LATE;
  engine_leave (pager);
  drop_port (farewell->control.name);
  return 0;
}

/* --- Requests, returns ------------------------------------------------------------------ */

/* Tells the engine the object's size, if a request shows that it may have grown.  */
static void
learn_size (struct port_info *object, uint64_t end_page)
{
  bool read_only;
  struct pager *pager = pager_of (object, &read_only);
  if (!pager || end_page <= __atomic_load_n (&pager->extent_pages, __ATOMIC_RELAXED))
    return;
  /* The Hurd's servers decide about each page: isofs gives zeros behind the end.  */
  if (pager_read_pages)
    libpager_extent (pager, &end_page);
  pthread_mutex_lock (&pager->lock);
  engine_extend (pager, end_page);
  pthread_mutex_unlock (&pager->lock);
}

/* A kernel panics at a LOCK of a page that it was refused, so the refusal must not overtake the
   client's line.  On other machines netmsg protects the kernel.  */
static bool
refuse_in_line (struct pager *pager, uint32_t number, uint64_t offset, uint64_t length)
{
  pthread_mutex_lock (&pager->lock);
  struct client *client = client_by_number (pager, number);
  bool is_done = client && client->machine == NEWCOMER_LOCAL
                 && client_refuse_before_drop (client, offset, length);
  pthread_mutex_unlock (&pager->lock);
  return is_done;
}

/* Refuses the request of a client that was dropped, and is back.  */
static void
refuse (mach_port_t control, uint64_t offset, uint64_t length)
{
  struct kernel_message m;
  if (!MACH_PORT_VALID (control))
    return;
  message_error (&m, control, offset, length, EIO);
  message_try (&m);
}

kern_return_t
libpager_memory_object_data_request (libpager_object_t object, mach_port_t control,
                                     vm_offset_t offset, vm_size_t length, vm_prot_t access)
{
  uint32_t client;
  struct pager *pager;
  enum dr_status status = DR_SESSION_OVER;
  bool sound = length / vm_page_size <= PAGES_REQUEST_PAGES_MAX;
  if (sound)
    learn_size (object, offset / vm_page_size + length / vm_page_size);
  pager = enter_for (object, control, &client);
  if (pager)
    {
      pager->statistics.requests++;
      UNTIL_MEMORY (pager, status,
                    pages_data_request (pager->pages, now_us (), client, offset, length,
                                        access & (VM_PROT_READ | VM_PROT_WRITE)));
      leave_after (pager, status);
    }
  if (status == DR_SESSION_OVER && sound
      && !(pager && refuse_in_line (pager, client, offset, length)))
    refuse (control, offset, length);
  drop_port (control);
  return 0;
}

kern_return_t
libpager_memory_object_data_unlock (libpager_object_t object, mach_port_t control,
                                    vm_offset_t offset, vm_size_t length, vm_prot_t access)
{
  uint32_t client;
  struct pager *pager = enter_for (object, control, &client);
  enum dr_status status;
  if (pager)
    {
      pager->statistics.unlocks++;
      UNTIL_MEMORY (pager, status,
                    pages_data_unlock (pager->pages, now_us (), client, offset, length,
                                       access & (VM_PROT_READ | VM_PROT_WRITE)));
      leave_after (pager, status);
    }
  drop_port (control);
  return 0;
}

/* A program that poses as a kernel can return memory that faults.  The bare node's libports has
   claimed that memory already, or has taken it out of the message; the Hurd's has not.
   A read-only client's data are never used.  */
static bool
may_touch (struct port_info *object, vm_address_t data, vm_size_t bytes)
{
#ifdef __GNU__
  bool read_only;
  struct pager *pager = pager_of (object, &read_only);
  return pager && bytes <= PAGES_REQUEST_PAGES_MAX * vm_page_size
         && (read_only || memory_claim (pager->requests, data, bytes));
#else
  return true;
#endif
}

kern_return_t
libpager_memory_object_data_return (libpager_object_t object, mach_port_t control,
                                    vm_offset_t offset, vm_offset_t data,
                                    mach_msg_type_number_t length, boolean_t dirty,
                                    boolean_t kernel_copy)
{
  uint32_t client;
  bool has_pages = length > 0 && may_touch (object, data, length);
  struct pager *pager = enter_for (object, control, &client);
  struct dr_slice slice = { memory_wrap (data, length), 0, length };
  enum dr_status status;
  if (pager && !has_pages)
    {
      /* The kernel has dropped these pages, so the store's versions must not take their place.  */
      pages_client_silent (pager->pages, now_us (), client);
      leave_after (pager, DR_INVALID);
    }
  else if (pager)
    {
      pager->statistics.returns++;
      pager->statistics.pages_returned += length / vm_page_size;
      UNTIL_MEMORY (
          pager, status,
          pages_data_return (pager->pages, now_us (), client, offset, &slice, dirty, kernel_copy));
      /* The single pages of a burst gather in the engine, so that the store gets runs.  */
      if (status == DR_OK && object == &pager->port && pager->burst && length == vm_page_size
          && pager->statistics.returns % PAGER_RUN_PAGES)
        pthread_mutex_unlock (&pager->lock);
      else
        leave_after (pager, status);
    }
  dr_buf_drop (slice.buf);
  drop_port (control);
  return 0;
}

/* --- Replies ------------------------------------------------------------------------------ */

kern_return_t
libpager_memory_object_lock_completed (libpager_object_t object, mach_port_t control,
                                       vm_offset_t offset, vm_size_t length)
{
  uint32_t client;
  struct pager *pager = enter_for (object, control, &client);
  enum dr_status status;
  if (pager)
    {
      pager->statistics.locks_completed++;
      UNTIL_MEMORY (pager, status,
                    pages_lock_completed (pager->pages, now_us (), client, offset, length));
      leave_after (pager, status);
    }
  drop_port (control);
  return 0;
}

kern_return_t
libpager_memory_object_supply_completed (libpager_object_t object, mach_port_t control,
                                         vm_offset_t offset, vm_size_t length, kern_return_t result,
                                         vm_offset_t error_offset)
{
  uint32_t client;
  struct pager *pager = enter_for (object, control, &client);
  enum dr_status status;
  uint64_t placed = length;
  if (pager)
    {
      if (result != KERN_SUCCESS && error_offset >= offset && error_offset - offset < length)
        placed = error_offset - offset;
      pager->statistics.supplies_completed++;
      UNTIL_MEMORY (
          pager, status,
          pages_supply_completed (pager->pages, now_us (), client, offset, length, placed));
      leave_after (pager, status);
    }
  drop_port (control);
  return 0;
}

kern_return_t
libpager_memory_object_change_completed (libpager_object_t object, boolean_t may_cache,
                                         memory_object_copy_strategy_t strategy)
{
  struct side_port *side = (struct side_port *)object;
  struct pager *pager;
  enum dr_status status;
  if (!object || object->class != libpager_side_class || side->kind != OBJECT_CHANGES)
    return EOPNOTSUPP;
  pager = pager_of_side (side);
  if (!pager)
    return 0; /* the client has ended */
  engine_enter (pager);
  pager->statistics.changes_completed++;
  UNTIL_MEMORY (pager, status, pages_change_completed (pager->pages, now_us (), side->client));
  leave_after (pager, status);
  return 0;
}

/* With the copy strategies that a pager may choose, the kernel does not send this message.  */
kern_return_t
libpager_memory_object_copy (libpager_object_t object, mach_port_t control, vm_offset_t offset,
                             vm_size_t length, mach_port_t copy)
{
  return EOPNOTSUPP;
}

/* --- Sorting messages ----------------------------------------------------------------------- */

static struct port_info *
destination (const mach_msg_header_t *inp)
{
  if ((int)MACH_MSGH_BITS_LOCAL (inp->msgh_bits) == MACH_MSG_TYPE_PROTECTED_PAYLOAD)
    return ports_lookup_payload (NULL, inp->msgh_protected_payload, NULL);
  return ports_lookup_port (NULL, inp->msgh_local_port, NULL);
}

/* Returns whether INP has no rights and no memory.  Only MIG's routines take those, so any other
   complex message must fail.  The caller of pager_demuxer then frees its contents.  */
static bool
is_simple (const mach_msg_header_t *inp)
{
  return !(inp->msgh_bits & MACH_MSGH_BITS_COMPLEX);
}

/* Handles notifications that are not for libports.  */
static bool
notification (struct side_port *side, struct pager *pager, const mach_msg_header_t *inp)
{
  if (side->kind == OBJECT_DEATH)
    {
      if (inp->msgh_id == MACH_NOTIFY_DEAD_NAME) /* it brings a reference */
        drop_port (((const mach_dead_name_notification_t *)inp)->not_port);
      /* Any other message was for a port that has ended, and whose name this one has now.
         libports cannot tell the two apart if the old port has lost its payload to a tracer.  */
      if (inp->msgh_id == MACH_NOTIFY_DEAD_NAME || inp->msgh_id == MACH_NOTIFY_SEND_ONCE
          || inp->msgh_id == MACH_NOTIFY_PORT_DELETED)
        client_death (side, pager);
    }
  else if (side->kind == OBJECT_READ_ONLY && inp->msgh_id == MACH_NOTIFY_NO_SENDERS)
    {
      if (pager)
        clients_no_senders (pager, &side->port);
      readers_notified (side);
    }
  else
    return false;
  return true;
}

/* Handles netmsg's question whether another machine's kernel may map the object.  False: INP is
   something else.  */
static bool
take_question (struct port_info *object, const mach_msg_header_t *inp)
{
  bool read_only;
  struct pager *pager = inp->msgh_id == PAGES_ARE_FOR_MANY ? pager_of (object, &read_only) : NULL;
  if (pager && newcomer_is_announced (inp))
    pager->newcomers[read_only] = ((const struct newcomer *)inp)->machine;
  return pager != NULL;
}

static int
serve (struct port_info *object, mach_msg_header_t *inp, mach_msg_header_t *outp)
{
  mig_routine_t routine = libpager_memory_object_server_routine (inp);
  if (inp->msgh_id == MACH_NOTIFY_NO_SENDERS && object->class == libpager_class)
    clients_no_senders ((struct pager *)object, object);
  if (routine)
    routine (inp, outp);
  else if (is_simple (inp) && take_question (object, inp))
    ((mig_reply_header_t *)outp)->RetCode = KERN_SUCCESS;
  else if (is_farewell (inp))
    ((mig_reply_header_t *)outp)->RetCode = take_farewell (object, (struct farewell *)inp);
  else
    return ports_notify_server (inp, outp);
  return TRUE;
}

/* The pager must last until the message is handled.  */
static int
serve_side (struct side_port *side, mach_msg_header_t *inp, mach_msg_header_t *outp)
{
  struct pager *pager = side_port_pager (side);
  int served = is_simple (inp) && notification (side, pager, inp);
  if (served)
    ((mig_reply_header_t *)outp)->RetCode = KERN_SUCCESS;
  else
    served = pager ? serve (&side->port, inp, outp) : ports_notify_server (inp, outp);
  if (pager && side->kind == OBJECT_READ_ONLY)
    backlog_handled (&pager->read_only_backlog, inp->msgh_seqno);
  if (pager)
    ports_port_deref (pager);
  return served;
}

int
pager_demuxer (mach_msg_header_t *inp, mach_msg_header_t *outp)
{
  struct port_info *object = destination (inp);
  struct pager_requests *requests = object ? requests_of (object->bucket) : NULL;
  int served = FALSE;
  if (requests)
    {
      requests_receive_begin (requests);
      served = object->class == libpager_side_class
                   ? serve_side ((struct side_port *)object, inp, outp)
                   : serve (object, inp, outp);
      if (object->class == libpager_class)
        {
          struct pager *pager = (struct pager *)object;
          backlog_handled (&pager->backlog, inp->msgh_seqno);
          burst_look (pager, inp->msgh_seqno);
        }
      requests_receive_end (requests);
    }
  if (object)
    ports_port_deref (object);
  return served;
}
