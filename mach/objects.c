/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/objects.h"

#include "mach/kernel_message.h"
#include "mach/kernel_object.h"
#include "mach/kernel_receives.h"
#include "mach/limits.h"
#include "mach/mapping.h"
#include "mach/memory_ids.h"
#include "mach/name_port.h"
#include "mach/newcomer.h"
#include "mach/unsent.h"
#include "mach/whole.h"

#include <mach/mig_errors.h>
#include <mach_debug/mach_debug.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define PAGES_AT_ONCE_MAX 64
#define CLUSTER_PAGES 8 /* of a read-only object, which are supplied together */
#define REFUSED KERN_FAILURE

enum receiver {
  RECEIVER_NONE, /* the messages of other kernels must not reach the port */
  RECEIVER_TASK, /* they may, but nobody is known to receive them */
  RECEIVER_PAGER /* a task has answered the question with yes */
};

struct stand_in
{
  mach_port_t object;   /* a send right that we own */
  vm_prot_t access;     /* possible access to the object here; VM_PROT_NONE: none */
  vm_address_t anchor;  /* a mapped page that keeps the object mapped */
  uint64_t known_bytes; /* the object is at least so long */
  bool ready;           /* the object is known to have a pager */
  unsigned waited_ms;   /* how long it has waited for the pager or for full ports, in all */
  unsigned users;       /* threads that use the stand-in, plus one while it is in the map */
};

void
objects_init (struct objects *objects)
{
  pthread_mutex_init (&objects->lock, NULL);
  objects->stand_ins = objects->pagers = (struct map){};
}

bool
objects_is_about_memory (int32_t id)
{
  return id >= ID_MEMORY_OBJECT_FIRST && id <= ID_MEMORY_OBJECT_LAST;
}

/* Returns whether NAME is known to be a task's port, and has no stand-in.  */
static bool
is_plain_pager (struct objects *objects, mach_port_t name)
{
  bool plain;

  pthread_mutex_lock (&objects->lock);
  plain = map_get (&objects->pagers, name) != NULL && map_get (&objects->stand_ins, name) == NULL;
  pthread_mutex_unlock (&objects->lock);
  return plain;
}

static void *
look_up (struct objects *objects, const struct map *map, mach_port_t name)
{
  void *found;

  pthread_mutex_lock (&objects->lock);
  found = map_get (map, name);
  pthread_mutex_unlock (&objects->lock);
  return found;
}

bool
objects_pager_answers (struct objects *objects, mach_port_t name)
{
  return (uintptr_t)look_up (objects, &objects->pagers, name) == RECEIVER_PAGER;
}

bool
objects_has_stand_in (struct objects *objects, mach_port_t name)
{
  return look_up (objects, &objects->stand_ins, name) != NULL;
}

/* Without memory, the port is asked again for the next message.  */
static void
remember_pager (struct objects *objects, mach_port_t name, enum receiver receiver)
{
  pthread_mutex_lock (&objects->lock);
  if (receiver > (uintptr_t)map_get (&objects->pagers, name)) /* a slow pager is still one */
    map_put (&objects->pagers, name, (void *)(uintptr_t)receiver);
  pthread_mutex_unlock (&objects->lock);
}

bool
objects_look_at (struct objects *objects, mach_port_t name, int32_t id)
{
  return objects_is_about_memory (id)
         && (id == ID_MEMORY_OBJECT_INIT || !is_plain_pager (objects, name));
}

/* --- stand-ins -------------------------------------------------------------------------------- */

/* Ends one use of the stand-in.  The caller holds the lock.  */
static void
leave (struct stand_in *stand_in)
{
  if (--stand_in->users > 0)
    return;
  if (stand_in->access != VM_PROT_NONE)
    vm_deallocate (mach_task_self (), stand_in->anchor, vm_page_size);
  if (stand_in->object != MACH_PORT_NULL)
    mach_port_deallocate (mach_task_self (), stand_in->object);
  free (stand_in);
}

static struct stand_in *
enter (struct objects *objects, mach_port_t name)
{
  struct stand_in *stand_in;

  pthread_mutex_lock (&objects->lock);
  stand_in = map_get (&objects->stand_ins, name);
  if (stand_in != NULL)
    stand_in->users++;
  pthread_mutex_unlock (&objects->lock);
  return stand_in;
}

/* Makes a stand-in, and enters it.  NULL: no memory.  No other thread makes one for the same name,
   because messages to one right are delivered one at a time.  */
static struct stand_in *
make (struct objects *objects, mach_port_t name, vm_prot_t access)
{
  struct stand_in *stand_in = calloc (1, sizeof *stand_in);
  bool known;

  if (stand_in == NULL)
    return NULL;
  /* if the object has died, there is no right to keep and none to drop later */
  if (mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS)
    stand_in->object = name;
  /* the kernel refuses the mapping, or reduces its access, if the object does not allow it */
  if (stand_in->object != MACH_PORT_NULL && access != VM_PROT_NONE
      && (mapping_make (name, 0, vm_page_size, access, &stand_in->anchor) == KERN_SUCCESS
          || mapping_make (name, 0, vm_page_size, access = VM_PROT_READ, &stand_in->anchor)
                 == KERN_SUCCESS))
    stand_in->access = access;
  stand_in->ready = kernel_object_kind (name) == KERNEL_OBJECT_PAGER_PROXY;
  stand_in->users = 2;
  pthread_mutex_lock (&objects->lock);
  known = map_put (&objects->stand_ins, name, stand_in);
  if (!known)
    {
      stand_in->users = 1;
      leave (stand_in);
    }
  pthread_mutex_unlock (&objects->lock);
  return known ? stand_in : NULL;
}

void
objects_forget (struct objects *objects, mach_port_t name)
{
  struct stand_in *stand_in;

  pthread_mutex_lock (&objects->lock);
  map_remove (&objects->pagers, name);
  stand_in = map_get (&objects->stand_ins, name);
  if (stand_in != NULL)
    {
      map_remove (&objects->stand_ins, name);
      leave (stand_in);
    }
  pthread_mutex_unlock (&objects->lock);
}

/* --- kinds of memory objects ------------------------------------------------------------------ */

struct answer
{
  mig_reply_header_t head;
  uint8_t more[64];
};

/* Asks OBJECT whether it serves many kernels, and announces one of MACHINE.  The answer comes to
   REPLY.  */
static mach_msg_return_t
ask (mach_port_t object, uint32_t machine, mach_port_t reply)
{
  struct newcomer request = newcomer_request (object, machine, reply);
  mach_msg_return_t result
      = mach_msg (&request.header, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof request, 0,
                  MACH_PORT_NULL, PAGER_ANSWER_MS, MACH_PORT_NULL);

  if (unsent_came_back (result))
    unsent_destroy (&request.header, result);
  return result;
}

static bool
says (const struct answer *answer, kern_return_t code)
{
  return answer->head.Head.msgh_id == PAGES_ARE_FOR_MANY + MIG_REPLY_OFFSET
         && answer->head.Head.msgh_size >= sizeof answer->head && answer->head.RetCode == code;
}

/* Finds out whether OBJECT serves many kernels.  A pager that does not answer is none that we know,
   so it needs no stand-in.  */
static enum receiver
receiver_of (mach_port_t object, uint32_t machine)
{
  mach_port_t reply = mach_reply_port ();
  struct answer answer;
  enum receiver receiver = RECEIVER_TASK;

  if (ask (object, machine, reply) == MACH_MSG_SUCCESS
      && whole_msg (&answer.head.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer, reply,
                    PAGER_ANSWER_MS, MACH_PORT_NULL)
             == MACH_MSG_SUCCESS)
    {
      if (says (&answer, KERN_SUCCESS))
        receiver = RECEIVER_PAGER;
      else if (says (&answer, MIG_BAD_ID))
        receiver = RECEIVER_NONE;
      mach_msg_destroy (&answer.head.Head);
    }
  mach_port_mod_refs (mach_task_self (), reply, MACH_PORT_RIGHT_RECEIVE, -1);
  return receiver;
}

/* Decides about a kernel that asks for the object for the first time.  Sets *RECEIVER if the kernel
   may use the object itself.  Otherwise returns its stand-in; NULL: the kernel gets nothing.  */
static struct stand_in *
decide (struct objects *objects, mach_port_t object, uint32_t machine, enum receiver *receiver)
{
  unsigned type = kernel_object_kind (object);

  if (type == KERNEL_OBJECT_PAGER_PROXY)
    return make (objects, object, VM_PROT_READ);
  if (!kernel_object_may_be_a_tasks (type))
    return NULL;
  *receiver = receiver_of (object, machine);
  if (*receiver != RECEIVER_NONE)
    return NULL;
  /* Peers may not use a device's memory.  A mapping of any other kernel port makes it panic.  */
  return make (objects, object, kernel_receives (object) ? VM_PROT_NONE : VM_PROT_DEFAULT);
}

/* --- messages --------------------------------------------------------------------------------- */

struct request
{
  mach_port_t control;
  unsigned *waited_ms; /* of the stand-in, for room in ports that are not their senders' own */
  bool own_control;    /* see objects_take */
  const struct pager_waiter *waiter;
  uint64_t numbers[3]; /* offset, length, access */
  const uint8_t *data; /* the returned pages */
  uint64_t bytes;
  bool dirty;
};

static uint64_t
number (const uint8_t *body, const struct wire_item *item)
{
  uint64_t whole = 0;
  uint32_t half = 0;

  if (item->bytes == sizeof half)
    memcpy (&half, body + item->data_offset, sizeof half);
  else if (item->bytes == sizeof whole)
    memcpy (&whole, body + item->data_offset, sizeof whole);
  return item->bytes == sizeof half ? half : whole;
}

/* Reads the parts that all of these messages have: the control port, an offset, a length or data,
   and flags.  */
static struct request
read_request (const mach_msg_header_t *message)
{
  const uint8_t *body = (const uint8_t *)message + WIRE_HEADER_BYTES;
  struct request request = { .control = MACH_PORT_NULL };
  struct wire_walk walk;
  struct wire_item item;
  unsigned numbers = 0;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return request;
  wire_walk (&walk, body, message->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (item.ports)
      {
        if (item.offset == 0 && item.disposition == WIRE_SEND && item.is_inline && item.number == 1)
          request.control = wire_get_port (body, &item, 0);
      }
    else if (!item.is_inline)
      {
        request.data = (const uint8_t *)(uintptr_t)wire_get_address (body, &item);
        request.bytes = item.bytes;
      }
    else if (request.data != NULL)
      {
        request.dirty = number (body, &item) != 0;
        break;
      }
    else if (numbers < 3)
      request.numbers[numbers++] = number (body, &item);
  return request;
}

/* Returns whether PORT is a proxy that takes messages.  It is closed when its receive right
   arrives.  */
static bool
is_open_proxy (mach_port_t port)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS
         && status.mps_qlimit > 0;
}

/* Sends ANSWER to the control port of REQUEST.  It waits for room as objects_take describes, and is
   dropped otherwise.  */
static void
send_answer (const struct request *request, struct kernel_message *answer)
{
  mach_msg_return_t result = message_send (answer, 0);

  while (result == MACH_SEND_TIMED_OUT && is_open_proxy (request->control)
         && (request->own_control || *request->waited_ms < STAND_IN_WAIT_MS))
    {
      result = message_send (answer, STAND_IN_LOOK_MS);
      if (result == MACH_SEND_TIMED_OUT && !request->own_control)
        *request->waited_ms += STAND_IN_LOOK_MS;
    }
  if (result == MACH_SEND_TIMED_OUT)
    message_drop (answer);
}

/* Returns whether the object that is mapped at ADDRESS still waits for memory_object_ready.  False
   also if the kernel does not tell.  */
static bool
awaits_pager (vm_address_t address)
{
  mach_port_t self = mach_task_self (), object;
  vm_region_info_t region;
  vm_object_info_t info;
  bool awaits;

  if (mach_vm_region_info (self, address, &region, &object) != KERN_SUCCESS)
    return false;
  awaits = name_port_info (object, &info, NULL) == KERN_SUCCESS
           && !(info.voi_state & VOI_STATE_PAGER_READY);
  mach_port_deallocate (self, object);
  return awaits;
}

/* A peer can present any server's port as a memory object.  A fault on that would wait for
   ever.  */
static bool
is_ready (struct stand_in *stand_in)
{
  while (!stand_in->ready && awaits_pager (stand_in->anchor))
    {
      if (stand_in->waited_ms >= STAND_IN_WAIT_MS)
        return false;
      usleep (STAND_IN_LOOK_MS * 1000);
      stand_in->waited_ms += STAND_IN_LOOK_MS;
    }
  stand_in->ready = true;
  return true;
}

static size_t
transfer (struct stand_in *stand_in, const struct request *request, uint64_t offset, uint8_t *data,
          size_t bytes, bool to_object)
{
  vm_prot_t access = to_object ? VM_PROT_READ | VM_PROT_WRITE : VM_PROT_READ;
  vm_address_t window;
  size_t done;

  if ((stand_in->access & access) != access || !is_ready (stand_in)
      || mapping_make (stand_in->object, offset, bytes, access, &window) != KERN_SUCCESS)
    return 0;
  done = pager_waits_copy (request->waiter, window, data, bytes, to_object);
  vm_deallocate (mach_task_self (), window, bytes);
  return done;
}

/* The kernel would map the pages before a proxy's start for a negative OFFSET.  */
static bool
are_pages (uint64_t offset, uint64_t bytes)
{
  return offset % vm_page_size == 0 && bytes % vm_page_size == 0 && bytes > 0
         && bytes <= PAGES_AT_ONCE_MAX * vm_page_size && offset <= INT64_MAX;
}

/* Gives the kernel of REQUEST the pages from OFFSET on, up to the first that cannot be read.
   Returns their bytes.  */
static size_t
supply_pages (struct stand_in *stand_in, const struct request *request, uint64_t offset,
              size_t bytes)
{
  vm_prot_t locked = stand_in->access & VM_PROT_WRITE ? VM_PROT_NONE : VM_PROT_WRITE;
  struct kernel_message pages;
  vm_address_t data = 0;
  size_t good;

  if (bytes == 0 || vm_allocate (mach_task_self (), &data, bytes, TRUE) != KERN_SUCCESS)
    return 0;
  good = transfer (stand_in, request, offset, (uint8_t *)data, bytes, false);
  if (good < bytes)
    vm_deallocate (mach_task_self (), data + good, bytes - good);
  if (good > 0)
    {
      message_supply (&pages, request->control, offset, data, good, true, locked, false,
                      MACH_PORT_NULL);
      send_answer (request, &pages);
    }
  return good;
}

/* Read-only objects are mostly programs, so the neighbours of a page are needed soon.  The kernel
   ignores the rest of a supply from the first page that it has.  So the wanted page comes
   first.  */
static void
supply (struct stand_in *stand_in, const struct request *request)
{
  uint64_t offset = request->numbers[0], bytes = request->numbers[1];
  bool writable = stand_in->access & VM_PROT_WRITE;
  size_t cluster = (writable ? 1 : CLUSTER_PAGES) * vm_page_size, good = 0;
  size_t before = offset % cluster, after = -(offset + bytes) % cluster;
  struct kernel_message refusal;

  /* Pagers complain about requests beyond the end.  */
  if (offset + bytes + after > stand_in->known_bytes)
    after = 0;
  /* a kernel that needs a private copy for writing asks for the page with read access */
  if (are_pages (offset, bytes) && (writable || !(request->numbers[2] & VM_PROT_WRITE)))
    good = supply_pages (stand_in, request, offset, bytes + after);
  if (good == 0 || good < bytes)
    {
      message_error (&refusal, request->control, offset + good, bytes - good, REFUSED);
      send_answer (request, &refusal);
    }
  else
    {
      if (stand_in->known_bytes < offset + good)
        stand_in->known_bytes = offset + good;
      supply_pages (stand_in, request, offset - before, before);
    }
}

static void
answer (struct stand_in *stand_in, const mach_msg_header_t *message, bool own_control,
        const struct pager_waiter *waiter)
{
  struct request request = read_request (message);
  struct kernel_message reply;

  request.waited_ms = &stand_in->waited_ms;
  request.own_control = own_control;
  request.waiter = waiter;
  if (!MACH_PORT_VALID (request.control))
    return;
  switch (message->msgh_id)
    {
    case ID_MEMORY_OBJECT_INIT:
      message_ready (&reply, request.control, false, MEMORY_OBJECT_COPY_DELAY);
      send_answer (&request, &reply);
      break;
    case ID_MEMORY_OBJECT_DATA_REQUEST:
      supply (stand_in, &request);
      break;
    case ID_MEMORY_OBJECT_DATA_UNLOCK:
      /* no message can refuse a page that the kernel has, so take it away: the kernel then sends a
         request, which is refused */
      message_lock (&reply, request.control, request.numbers[0], request.numbers[1],
                    MEMORY_OBJECT_RETURN_NONE, true, VM_PROT_NO_CHANGE, MACH_PORT_NULL);
      send_answer (&request, &reply);
      break;
    case ID_MEMORY_OBJECT_DATA_RETURN:
      if (request.dirty && are_pages (request.numbers[0], request.bytes))
        transfer (stand_in, &request, request.numbers[0], (uint8_t *)request.data, request.bytes,
                  true);
      break;
    default:
      break; /* memory_object_terminate, and answers that we do not need */
    }
}

bool
objects_take (struct objects *objects, struct given *given, uint32_t machine, bool own_control,
              const struct pager_waiter *waiter)
{
  mach_port_t name = given->message->msgh_remote_port;
  struct stand_in *stand_in;
  enum receiver receiver = RECEIVER_NONE;

  if (!objects_is_about_memory (given->message->msgh_id))
    return false;
  stand_in = enter (objects, name);
  if (stand_in == NULL && given->message->msgh_id == ID_MEMORY_OBJECT_INIT)
    stand_in = decide (objects, name, machine, &receiver);
  else if (stand_in == NULL && is_plain_pager (objects, name))
    return false;
  else if (stand_in == NULL && !kernel_receives (name))
    receiver = RECEIVER_TASK;
  if (receiver != RECEIVER_NONE)
    {
      remember_pager (objects, name, receiver);
      return false;
    }
  if (stand_in != NULL)
    {
      answer (stand_in, given->message, own_control, waiter);
      pthread_mutex_lock (&objects->lock);
      leave (stand_in);
      pthread_mutex_unlock (&objects->lock);
    }
  give_destroy (given);
  return true;
}
