/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/pager_answers.h"

#include "mach/limits.h"

#include <mach_debug/mach_debug.h>
#include <stddef.h>

/* Of mach.defs and gnumach.defs.  vm_object_sync goes to the name port, which a pager has too.  */
enum {
  DATA_UNAVAILABLE = 2039,
  LOCK_REQUEST = 2044,
  DATA_ERROR = 2090,
  DATA_SUPPLY = 2093,
  CHANGE_ATTRIBUTES = 2095,
  OBJECT_SYNC = 4208,
};

/* Of mach_port_kernel_object.  */
enum { KERNEL_OBJECT_NONE = 0, KERNEL_OBJECT_CONTROL = 9 };

/* An argument of these messages.  The kernel itself refuses wrong types.  */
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

static bool
is_range (uint64_t offset, uint64_t bytes, uint64_t most)
{
  return bytes <= most && offset <= UINT64_MAX - bytes;
}

bool
pager_range_passes (uint64_t offset, uint64_t bytes)
{
  return is_range (offset, bytes, PAGER_ANSWER_BYTES_MAX);
}

static bool
names_range (const mach_msg_header_t *message, uint64_t most)
{
  enum { OFFSET, BYTES, COUNT };
  const struct pager_argument *arguments = arguments_of (message, COUNT);

  return arguments != NULL && is_range (arguments[OFFSET].value, arguments[BYTES].value, most);
}

/* The kernel follows a null pointer if there are no data, and puts a page at any offset.  */
static bool
supplies_pages (const mach_msg_header_t *message)
{
  enum { OFFSET, DATA, COUNT };
  const struct pager_argument *arguments = arguments_of (message, COUNT);

  return arguments != NULL && message->msgh_bits & MACH_MSGH_BITS_COMPLEX
         && !arguments[DATA].type.msgt_inline && arguments[DATA].type.msgt_number > 0
         && arguments[OFFSET].value % vm_page_size == 0
         && is_range (arguments[OFFSET].value, arguments[DATA].type.msgt_number, UINT32_MAX);
}

/* If a change fails, the kernel uses the right for its reply and then destroys it again.  */
static bool
change_succeeds (const mach_msg_header_t *message)
{
  enum { MAY_CACHE, STRATEGY, COUNT };
  const struct pager_argument *arguments = arguments_of (message, COUNT);
  unsigned type = KERNEL_OBJECT_NONE;
  vm_offset_t address;

  mach_port_kernel_object (mach_task_self (), message->msgh_remote_port, &type, &address);
  return arguments != NULL && (uint32_t)arguments[STRATEGY].value <= MEMORY_OBJECT_COPY_TEMPORARY
         && (type == KERNEL_OBJECT_NONE || type == KERNEL_OBJECT_CONTROL);
}

bool
pager_answer_passes (const mach_msg_header_t *message)
{
  switch (message->msgh_id)
    {
    case DATA_UNAVAILABLE:
    case DATA_ERROR:
      return names_range (message, PAGER_ANSWER_BYTES_MAX);
    case LOCK_REQUEST:
    case OBJECT_SYNC:
      return names_range (message, PAGER_LOCK_BYTES_MAX);
    case DATA_SUPPLY:
      return supplies_pages (message);
    case CHANGE_ATTRIBUTES:
      return change_succeeds (message);
    default:
      return true;
    }
}
