/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/name_port.h"

#include "mach/kernel_object.h"
#include "mach/memory_ids.h"
#include "mach/unsent.h"
#include "mach/whole.h"

#include <mach/mig_errors.h>
#include <mach/mig_support.h>

/* Of mach_debug.defs.  */
enum { ID_OBJECT_INFO = 3020, ID_OBJECT_PAGES = 3021 };
enum { ARGUMENTS_MAX = 5 };

struct argument
{
  mach_msg_type_t type;
  uint64_t value;
};

union call
{
  struct
  {
    mach_msg_header_t header;
    struct argument arguments[ARGUMENTS_MAX];
  } request;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type; /* of the first result */
    union
    {
      vm_object_info_t info;
      vm_page_info_t *pages;
    };
    struct argument shadow, copy; /* follow `info` */
  } reply;
};

static struct argument
argument (mach_msg_type_name_t name, unsigned bits, uint64_t value)
{
  mach_msg_type_t type
      = { .msgt_name = name, .msgt_size = bits, .msgt_number = 1, .msgt_inline = TRUE };

  return (struct argument){ type, value };
}

/* Sends the request ID with COUNT arguments.  The kernel answers while the request is sent, so no
   wait is needed.  On success the caller owns the contents of the reply.  */
static kern_return_t
call_kernel (mach_port_t object, mach_msg_id_t id, union call *call, unsigned count)
{
  mach_msg_header_t *header = &call->request.header;
  mach_port_t reply = mig_get_reply_port ();
  mach_msg_return_t result;

  *header = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_size = sizeof *header + count * sizeof (struct argument),
    .msgh_remote_port = object,
    .msgh_local_port = reply,
    .msgh_id = id,
  };
  result = whole_msg (header, MACH_SEND_MSG | MACH_SEND_TIMEOUT | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
                      header->msgh_size, sizeof *call, reply, 0, MACH_PORT_NULL);
  if (result != MACH_MSG_SUCCESS)
    mig_dealloc_reply_port (reply); /* an answer may still come */
  if (unsent_came_back (result))
    unsent_destroy (header, result);
  /* The kernel never gets the port back.  If it still has it, the answer is its own.  */
  if (kernel_object_kind (object) == KERNEL_OBJECT_NAME)
    return result != MACH_MSG_SUCCESS ? result : call->reply.head.RetCode;
  if (result == MACH_MSG_SUCCESS)
    mach_msg_destroy (header);
  return KERN_INVALID_ARGUMENT;
}

kern_return_t
name_port_info (mach_port_t object, vm_object_info_t *info, mach_port_t *shadow)
{
  union call call;
  kern_return_t result = call_kernel (object, ID_OBJECT_INFO, &call, 0);

  if (result != KERN_SUCCESS)
    return result;
  *info = call.reply.info;
  if (shadow != NULL)
    {
      *shadow = call.reply.shadow.value;
      call.reply.shadow.value = MACH_PORT_NULL;
    }
  mach_msg_destroy (&call.reply.head.Head);
  return KERN_SUCCESS;
}

/* The request offers no room in the reply, so any pages come out of line.  */
kern_return_t
name_port_pages (mach_port_t object, vm_page_info_t **pages, mach_msg_type_number_t *count)
{
  union call call = { .request.arguments = { argument (MACH_MSG_TYPE_INTEGER_32, 32, 0) } };
  kern_return_t result = call_kernel (object, ID_OBJECT_PAGES, &call, 1);
  const mach_msg_type_t *type = &call.reply.type;

  *count = result == KERN_SUCCESS
               ? (uint64_t)type->msgt_number * type->msgt_size / 8 / sizeof **pages
               : 0;
  *pages = *count > 0 ? call.reply.pages : NULL;
  return result;
}

kern_return_t
name_port_flush (mach_port_t object, uint64_t from, uint64_t to, bool returns)
{
  union call call = { .request.arguments = {
                          argument (MACH_MSG_TYPE_INTEGER_64, 64, from),
                          argument (MACH_MSG_TYPE_INTEGER_64, 64, to - from),
                          argument (MACH_MSG_TYPE_BOOLEAN, 32, TRUE), /* should_flush */
                          argument (MACH_MSG_TYPE_BOOLEAN, 32, returns),
                          argument (MACH_MSG_TYPE_BOOLEAN, 32, FALSE), /* should_iosync */
                      } };

  return call_kernel (object, ID_VM_OBJECT_SYNC, &call, ARGUMENTS_MAX);
}
