/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/pager_answers.h"

#include "mach/kernel_object.h"
#include "mach/kernel_receives.h"
#include "mach/limits.h"
#include "mach/memory_ids.h"
#include "mach/name_port.h"
#include "mach/objects.h"

#include <stddef.h>

/* memory_object_data_unavailable for more than this from offset 0 is no answer.  It makes the
   kernel add pages without asking (VM_EXTERNAL_LARGE_SIZE).  */
enum { UNAVAILABLE_AT_START_BYTES_MAX = 8192 };

/* An argument of these messages.  The kernel itself refuses wrong types, except for a reply
   port.  */
struct pager_argument
{
  mach_msg_type_t type;
  uint64_t value;
};

/* Returns the arguments of MESSAGE, or NULL if it has fewer than COUNT.  */
static const struct pager_argument *
arguments_of (const mach_msg_header_t *message, size_t count)
{
  return message->msgh_size >= sizeof *message + count * sizeof (struct pager_argument)
             ? (const struct pager_argument *)(message + 1)
             : NULL;
}

/* The kernel accepts any type for a reply port, and panics when it replies to a number or a receive
   right.  It refuses the type of a right in a message that is not complex.  */
static bool
is_send_right (const struct pager_argument *argument)
{
  return MACH_MSG_TYPE_PORT_ANY_SEND (argument->type.msgt_name) && argument->type.msgt_inline
         && argument->type.msgt_number == 1;
}

static bool
is_number (const struct pager_argument *argument, unsigned bits)
{
  return !MACH_MSG_TYPE_PORT_ANY (argument->type.msgt_name) && argument->type.msgt_inline
         && argument->type.msgt_size == bits && argument->type.msgt_number == 1;
}

/* The kernel rounds a range up to whole pages, so that must not overflow either.  */
static bool
is_range (uint64_t offset, uint64_t bytes, uint64_t most)
{
  return bytes <= most && offset <= UINT64_MAX - vm_page_size - bytes;
}

/* The kernel keeps an object for ever after a lock request with another value.  */
static bool
is_lock (const struct pager_argument *argument)
{
  vm_prot_t lock = argument->value;

  return !(lock & ~VM_PROT_ALL) || lock == VM_PROT_NO_CHANGE;
}

/* LOCK is the access that a pager forbids.  */
static bool
allows_writing (const struct pager_argument *lock)
{
  return !(lock->value & (VM_PROT_WRITE | VM_PROT_NO_CHANGE));
}

/* Checks memory_object_data_unavailable and memory_object_data_error.  A part of a page would make
   the kernel keep the object for ever.  */
static bool
answer_without_data_passes (struct controls *controls, const mach_msg_header_t *message)
{
  enum { OFFSET, BYTES, COUNT };
  const struct pager_argument *arguments = arguments_of (message, COUNT);
  bool refused = message->msgh_id == ID_MEMORY_OBJECT_DATA_ERROR;

  if (arguments == NULL)
    return false;
  uint64_t offset = arguments[OFFSET].value, bytes = arguments[BYTES].value;
  if (!is_range (offset, bytes, PAGER_ANSWER_BYTES_MAX) || bytes % vm_page_size != 0
      || (!refused && offset == 0 && bytes > UNAVAILABLE_AT_START_BYTES_MAX))
    return false;
  if (refused)
    return controls_admit_refusal (controls, message->msgh_remote_port, offset, offset + bytes);
  if (!controls_admit_dirty (controls, message->msgh_remote_port, bytes))
    return false;
  controls_answered (controls, message->msgh_remote_port, offset, offset + bytes);
  return true;
}

enum { LOCK_OFFSET, LOCK_BYTES, LOCK_RETURN, LOCK_FLUSH, LOCK_VALUE, LOCK_REPLY_TO, LOCK_COUNT };

/* A lock counts as a few dirty pages at most, because the kernel has few pages of a long range.  */
static bool
lock_passes (struct controls *controls, const mach_msg_header_t *message)
{
  const struct pager_argument *arguments = arguments_of (message, LOCK_COUNT);
  mach_port_t port = message->msgh_remote_port;

  if (arguments == NULL || !is_number (&arguments[LOCK_RETURN], 32)
      || !is_send_right (&arguments[LOCK_REPLY_TO]) || !is_lock (&arguments[LOCK_VALUE]))
    return false;
  uint64_t offset = arguments[LOCK_OFFSET].value, bytes = arguments[LOCK_BYTES].value;
  if (!is_range (offset, bytes, PAGER_LOCK_BYTES_MAX)
      || !controls_may_lock (controls, port, offset, offset + bytes))
    return false;
  if (!(boolean_t)arguments[LOCK_FLUSH].value && allows_writing (&arguments[LOCK_VALUE]))
    return controls_admit_dirty (controls, port,
                                 bytes < PAGER_ANSWER_BYTES_MAX ? bytes : PAGER_ANSWER_BYTES_MAX);
  return true;
}

uint64_t
pager_locked_pages (const mach_msg_header_t *message)
{
  const struct pager_argument *arguments = arguments_of (message, LOCK_COUNT);

  return message->msgh_id == ID_MEMORY_OBJECT_LOCK_REQUEST && arguments != NULL
                 && arguments[LOCK_BYTES].value <= PAGER_LOCK_BYTES_MAX
             ? arguments[LOCK_BYTES].value / vm_page_size
             : 0;
}

enum { SUPPLY_OFFSET, SUPPLY_DATA, SUPPLY_LOCK, SUPPLY_PRECIOUS, SUPPLY_REPLY_TO, SUPPLY_COUNT };

/* Returns the arguments of the supply MESSAGE, or NULL if one has a wrong type.  The kernel may
   never see these types; see pager_supply_singly.  */
static const struct pager_argument *
supply_arguments (const mach_msg_header_t *message)
{
  const struct pager_argument *arguments = arguments_of (message, SUPPLY_COUNT);

  return arguments != NULL && (message->msgh_bits & MACH_MSGH_BITS_COMPLEX)
                 && is_number (&arguments[SUPPLY_OFFSET], 64)
                 && !arguments[SUPPLY_DATA].type.msgt_inline
                 && is_number (&arguments[SUPPLY_LOCK], 32)
                 && is_number (&arguments[SUPPLY_PRECIOUS], 32)
                 && is_send_right (&arguments[SUPPLY_REPLY_TO])
             ? arguments
             : NULL;
}

/* The kernel follows a null pointer if there are no data, and puts a page at any offset.  If it has
   one of the pages already, it uses the right for its reply and then destroys it again.  */
static bool
supply_passes (struct controls *controls, const mach_msg_header_t *message)
{
  const struct pager_argument *arguments = supply_arguments (message);
  mach_port_t port = message->msgh_remote_port;

  if (arguments == NULL)
    return false;
  if (controls_proxy_of (controls, port) == 0 && !controls_has_moved_here (controls, port))
    return false; /* the object is lost, and nobody would discard these pages */
  uint64_t offset = arguments[SUPPLY_OFFSET].value, bytes = arguments[SUPPLY_DATA].type.msgt_number;
  if (bytes == 0 || offset >= PAGER_OFFSET_BYTES_MAX || offset % vm_page_size != 0
      || !is_range (offset, bytes, PAGER_ANSWER_BYTES_MAX)
      || (MACH_PORT_VALID ((mach_port_t)arguments[SUPPLY_REPLY_TO].value)
          && !controls_lacks_pages (controls, port, offset, offset + bytes)))
    return false;
  if (((boolean_t)arguments[SUPPLY_PRECIOUS].value || allows_writing (&arguments[SUPPLY_LOCK]))
      && !controls_admit_dirty (controls, port, bytes))
    return false;
  controls_answered (controls, port, offset, offset + bytes);
  return true;
}

bool
pager_supply_needs_split (const mach_msg_header_t *message)
{
  const struct pager_argument *arguments
      = message->msgh_id == ID_MEMORY_OBJECT_DATA_SUPPLY ? supply_arguments (message) : NULL;

  return arguments != NULL && !MACH_PORT_VALID ((mach_port_t)arguments[SUPPLY_REPLY_TO].value)
         && arguments[SUPPLY_DATA].type.msgt_number > vm_page_size
         && kernel_object_kind (message->msgh_remote_port) == KERNEL_OBJECT_CONTROL;
}

bool
pager_supply_singly (const mach_msg_header_t *message)
{
  const struct pager_argument *arguments = supply_arguments (message);
  kern_return_t result = KERN_SUCCESS;

  for (uint64_t at = 0; at < arguments[SUPPLY_DATA].type.msgt_number && result == KERN_SUCCESS;
       at += vm_page_size)
    result
        = memory_object_data_supply (message->msgh_remote_port, arguments[SUPPLY_OFFSET].value + at,
                                     arguments[SUPPLY_DATA].value + at, vm_page_size, FALSE,
                                     (vm_prot_t)arguments[SUPPLY_LOCK].value,
                                     (boolean_t)arguments[SUPPLY_PRECIOUS].value, MACH_PORT_NULL);
  return result == KERN_SUCCESS || result == MACH_SEND_INVALID_DEST;
}

/* If a change fails, the kernel uses the right for its reply and then destroys it again.
   MEMORY_OBJECT_COPY_CALL would make the peer the pager of objects that netmsg never sees
   begin.  */
static bool
attributes_pass (struct controls *controls, const mach_msg_header_t *message)
{
  enum { MAY_CACHE, STRATEGY, COUNT };
  const struct pager_argument *arguments = arguments_of (message, COUNT);

  return arguments != NULL && is_number (&arguments[MAY_CACHE], 32)
         && is_number (&arguments[STRATEGY], 32)
         && (uint32_t)arguments[STRATEGY].value <= MEMORY_OBJECT_COPY_TEMPORARY
         && (uint32_t)arguments[STRATEGY].value != MEMORY_OBJECT_COPY_CALL;
}

static bool
change_passes (struct controls *controls, const mach_msg_header_t *message)
{
  enum { MAY_CACHE, STRATEGY, REPLY_TO, COUNT };
  const struct pager_argument *arguments = arguments_of (message, COUNT);

  return arguments != NULL && is_send_right (&arguments[REPLY_TO])
         && attributes_pass (controls, message);
}

/* vm_object_sync is a lock request to the name port.  It has no order with the messages to the
   control port, so no check would hold.  */
static bool
sync_passes (struct controls *controls, const mach_msg_header_t *message)
{
  return false;
}

mach_port_t
pager_destroyed_control (const mach_msg_header_t *message)
{
  enum { REASON, CONTROL, COUNT };
  const struct pager_argument *arguments = arguments_of (message, COUNT);

  if (message->msgh_id != ID_MEMORY_OBJECT_DESTROY)
    return MACH_PORT_NULL;
  if (kernel_object_kind (message->msgh_remote_port) != KERNEL_OBJECT_NAME)
    return message->msgh_remote_port;
  /* In a message that is not complex, the peer would choose one of our names.  */
  return arguments != NULL && (message->msgh_bits & MACH_MSGH_BITS_COMPLEX)
                 && is_number (&arguments[REASON], 32) && is_send_right (&arguments[CONTROL])
             ? (mach_port_t)arguments[CONTROL].value
             : MACH_PORT_NULL;
}

/* The bridge ends the object by itself, and needs its proxy for that.  */
static bool
destroy_passes (struct controls *controls, const mach_msg_header_t *message)
{
  return controls_proxy_of (controls, pager_destroyed_control (message)) != 0;
}

typedef bool pager_check (struct controls *controls, const mach_msg_header_t *message);

static pager_check *
check_of (mach_msg_id_t id)
{
  switch (id)
    {
    case ID_MEMORY_OBJECT_DATA_UNAVAILABLE:
    case ID_MEMORY_OBJECT_DATA_ERROR:
      return answer_without_data_passes;
    case ID_MEMORY_OBJECT_LOCK_REQUEST:
      return lock_passes;
    case ID_MEMORY_OBJECT_DATA_SUPPLY:
      return supply_passes;
    case ID_MEMORY_OBJECT_READY:
      return attributes_pass;
    case ID_MEMORY_OBJECT_CHANGE_ATTRIBUTES:
      return change_passes;
    case ID_MEMORY_OBJECT_DESTROY:
      return destroy_passes;
    case ID_VM_OBJECT_SYNC:
      return sync_passes;
    default:
      return NULL;
    }
}

bool
pager_is_answer (mach_msg_id_t id)
{
  return check_of (id) != NULL;
}

/* Returns whether the only region in MESSAGE, if any, is a supply's bytes in whole pages.  When the
   kernel refuses a long region of another size, it leaves the memory in our task for ever.  */
static bool
has_only_whole_pages (const mach_msg_header_t *message)
{
  bool may_have_region = message->msgh_id == ID_MEMORY_OBJECT_DATA_SUPPLY;
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, message + 1, message->msgh_size - sizeof *message);
  while (wire_next (&walk, &item))
    if (!item.is_inline)
      {
        if (!may_have_region || item.element_bits != 8 || item.bytes % vm_page_size != 0)
          return false;
        may_have_region = false;
      }
  return true;
}

/* With MEMORY_OBJECT_COPY_TEMPORARY the kernel panics at the first copy.  With
   MEMORY_OBJECT_COPY_NONE it copies all pages of a private mapping at once, however many.  */
static void
delay_copies (mach_msg_header_t *message)
{
  enum { MAY_CACHE, STRATEGY };

  if (message->msgh_id == ID_MEMORY_OBJECT_READY
      || message->msgh_id == ID_MEMORY_OBJECT_CHANGE_ATTRIBUTES)
    ((struct pager_argument *)(message + 1))[STRATEGY].value = MEMORY_OBJECT_COPY_DELAY;
}

/* A precious page stays precious if it is not flushed.  So each short request could make the kernel
   copy all such pages again, faster than any budget notices.  The pager knows the clean ones.  */
static void
copy_only_changes (mach_msg_header_t *message)
{
  struct pager_argument *arguments = (struct pager_argument *)(message + 1);

  if (message->msgh_id == ID_MEMORY_OBJECT_LOCK_REQUEST && !(boolean_t)arguments[LOCK_FLUSH].value
      && (int32_t)arguments[LOCK_RETURN].value != MEMORY_OBJECT_RETURN_NONE)
    arguments[LOCK_RETURN].value = MEMORY_OBJECT_RETURN_DIRTY;
}

bool
pager_answer_passes (struct controls *controls, mach_msg_header_t *message)
{
  pager_check *check = check_of (message->msgh_id);
  unsigned kind
      = check != NULL ? kernel_object_kind (message->msgh_remote_port) : KERNEL_OBJECT_NONE;

  /* A task receives from these, and may give the numbers any meaning.  If the kernel does, it
     refuses the message, and only a failed change harms it.  */
  if (kernel_object_may_be_a_tasks (kind))
    return message->msgh_id != ID_MEMORY_OBJECT_CHANGE_ATTRIBUTES
           || !kernel_receives (message->msgh_remote_port);
  bool fits_port = kind == KERNEL_OBJECT_CONTROL
                   || (kind == KERNEL_OBJECT_NAME && message->msgh_id == ID_MEMORY_OBJECT_DESTROY);
  if (!fits_port || controls->closed || !has_only_whole_pages (message)
      || !check (controls, message))
    return false;
  delay_copies (message);
  copy_only_changes (message);
  return true;
}

/* Returns whether the kernel can have sent the request ID with its own PORT, of this KIND, to
   OBJECT.  It sends memory_object_init only before the object is ready.  */
static bool
fits_object (int32_t id, mach_port_t port, unsigned kind, mach_port_t object)
{
  vm_object_info_t info;

  if (kind == KERNEL_OBJECT_CONTROL)
    return kernel_object_controls (port, object);
  return id == ID_MEMORY_OBJECT_INIT && kernel_object_is_of (port, KERNEL_OBJECT_NAME, object)
         && name_port_info (port, &info, NULL) == KERN_SUCCESS
         && !(info.voi_state & VOI_STATE_PAGER_READY);
}

bool
pager_request_is_forged (const struct wire_message *message, mach_port_t arriving)
{
  if (!objects_is_about_memory (message->id))
    return false;
  for (const struct wire_right *right = message->rights;
       right < message->rights + message->rights_count; right++)
    {
      if (right->reference != WIRE_LOCAL)
        continue;
      if ((message->id == ID_MEMORY_OBJECT_DATA_REQUEST || message->id == ID_MEMORY_OBJECT_INIT)
          && arriving == MACH_PORT_NULL)
        return true;
      unsigned kind = kernel_object_kind (right->name);
      if (!kernel_object_may_be_a_tasks (kind)
          && !fits_object (message->id, right->name, kind, arriving))
        return true;
    }
  return false;
}
