/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Kernels, and tasks that pretend to be one: they send the library messages, and take its own.  */
#include <string.h>

#include "fuzz/pager/scene.h"
#include "memory_object_user.h"

enum { MESSAGE_BYTES_MAX = 512 };

/* Serves a message as mach_msg_server does.  */
static void
serve (mach_msg_header_t *request)
{
  struct
  {
    mach_msg_header_t head;
    char body[MESSAGE_BYTES_MAX];
  } reply;
  mig_reply_header_t *answer = (mig_reply_header_t *)&reply;
  memset (&reply, 0, sizeof reply);
  answer->RetCode = MIG_BAD_ID;
  if (!mach_msg_request_is_sound (request))
    answer->RetCode = MIG_BAD_ARGUMENTS;
  else
    pager_demuxer (request, &reply.head);
  if (answer->RetCode != KERN_SUCCESS && answer->RetCode != MIG_NO_REPLY)
    mach_msg_destroy (request);
}

/* Serves a notification of the model kernel.  */
static bool
serve_notification (struct port_bucket *bucket)
{
  struct mk_message m;
  union
  {
    mach_msg_header_t head;
    mach_no_senders_notification_t count;
    mach_dead_name_notification_t name;
  } n;
  if (mk_receive (machine_task (), bucket->portset, &m) != MK_SUCCESS)
    return false;
  memset (&n, 0, sizeof n);
  n.head.msgh_bits = MACH_MSGH_BITS (0, MACH_MSG_TYPE_PORT_SEND_ONCE);
  n.head.msgh_id = m.id;
  n.head.msgh_local_port = m.local.name;
  n.head.msgh_size = sizeof n.head;
  if (m.id == MK_NOTIFY_NO_SENDERS)
    {
      n.head.msgh_size = sizeof n.count;
      n.count.not_type = (mach_msg_type_t){ .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                                            .msgt_size = 32,
                                            .msgt_number = 1,
                                            .msgt_inline = TRUE };
      memcpy (&n.count.not_count, m.data, sizeof n.count.not_count);
    }
  else if (m.id == MK_NOTIFY_DEAD_NAME)
    {
      n.head.msgh_size = sizeof n.name;
      n.name.not_type = (mach_msg_type_t){
        .msgt_name = MACH_MSG_TYPE_PORT_NAME, .msgt_size = 32, .msgt_number = 1, .msgt_inline = TRUE
      };
      memcpy (&n.name.not_port, m.data, sizeof n.name.not_port);
    }
  serve (&n.head);
  return true;
}

bool
serve_notifications (void)
{
  bool any = false;
  while (serve_notification (scene.bucket) || serve_notification (scene.side))
    any = true;
  return any;
}

/* Returns our name of the object that a name of the speaker's leads to.  */
static mk_name
our_name (mk_name name)
{
  struct kernel *k = scene.speaking;
  if (name == k->object)
    return scene.pager->port.port_right;
  if (name == k->read_only && scene.pager->read_only)
    return scene.pager->read_only->port.port_right;
  for (struct client *c = scene.pager->clients; c; c = c->next)
    if (c->changes
        && mk_port_identity (k->task, name)
               == mk_port_identity (machine_task (), c->changes->port.port_right))
      return c->changes->port.port_right;
  return MK_NULL;
}

static void
speak (mach_msg_header_t *message)
{
  struct
  {
    mach_msg_header_t head;
    char body[MESSAGE_BYTES_MAX];
  } copy = {};
  uint32_t type;
  dr_assert (message->msgh_size <= sizeof copy);
  if (scene.user.cleared
      || mk_type (scene.speaking->task, message->msgh_remote_port, &type) != MK_SUCCESS
      || !(type & MK_TYPE_SEND))
    return;
  memcpy (&copy, message, message->msgh_size);
  /* Changes one byte of the message.  The kernel would check rights and addresses, so they
     stay.  */
  if (scene.twist != 0)
    copy.body[(scene.twist >> 8) % (message->msgh_size - sizeof copy.head)] ^= (char)scene.twist;
  mk_name local = our_name (message->msgh_remote_port);
  if (local != MK_NULL && machine_receive (scene.speaking->task, &copy.head, local))
    serve (&copy.head);
}

mach_msg_return_t
mach_msg (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t send_size,
          mach_msg_size_t receive_size, mach_port_t receive_name, mach_msg_timeout_t timeout,
          mach_port_t notify)
{
  if (scene.speaking)
    {
      speak (message);
      return MACH_MSG_SUCCESS;
    }
  uintptr_t to = mk_port_identity (machine_task (), message->msgh_remote_port);
  for (unsigned i = 0; i < KERNELS; i++)
    {
      struct kernel *k = &scene.kernel[i];
      if (mk_port_identity (k->task, k->control) != to)
        continue;
      mach_msg_return_t result = machine_send (
          message, k->task, scene.mood & SENDS_TIME_OUT ? MACH_SEND_TIMED_OUT : MACH_MSG_SUCCESS);
      if (message->msgh_id == 2095 && result == MACH_MSG_SUCCESS)
        k->changes = ((mach_port_name_inlined_t *)((char *)message + message->msgh_size) - 1)->name;
      return result;
    }
  return machine_send (message, scene.kernel[0].task,
                       scene.mood & SENDS_TIME_OUT ? MACH_SEND_TIMED_OUT : MACH_MSG_SUCCESS);
}

void
give_objects (struct kernel *k)
{
  mach_port_t right;
  if (!scene.user_has_it)
    return;
  right = pager_get_port (scene.pager);
  if (right != MACH_PORT_NULL && k->object == MK_NULL)
    mk_extract_right (machine_task (), right, MK_MAKE_SEND, k->task, &k->object);
  else if (right != MACH_PORT_NULL)
    {
      /* The message promised a right: makes one.  */
      mk_insert_right (machine_task (), right, machine_task (), right, MK_MAKE_SEND);
      mk_deallocate (machine_task (), right);
    }
  if (k->read_only == MK_NULL && (right = pager_create_ro_port (scene.pager)) != MACH_PORT_NULL)
    mk_extract_right (machine_task (), right, MK_MOVE_SEND, k->task, &k->read_only);
}

void
start_kernel (struct kernel *k)
{
  *k = (struct kernel){ .task = mk_task_create (scene.mk) };
  mk_allocate (k->task, MK_RECEIVE, &k->control);
  mk_allocate (k->task, MK_RECEIVE, &k->name);
}

/* Returns a right that K may send under a false type.  */
static mk_name
some_right (struct kernel *k, uint8_t choice)
{
  struct kernel *other = &scene.kernel[(choice >> 3) % KERNELS];
  mk_name name = k->control;
  switch (choice % 8)
    {
    case 1:
      return MK_NULL;
    case 2:
      return MK_DEAD;
    case 3:
      return k->name;
    case 4:
      return k->object;
    case 5:
      return k->read_only;
    case 6:
      if (other != k)
        mk_extract_right (other->task, other->control, MK_MAKE_SEND, k->task, &name);
      return name;
    default:
      return name;
    }
}

uint64_t
place (uint8_t choice)
{
  static const uint64_t far[]
      = { 1, UINT64_MAX, UINT64_C (1) << 63, UINT64_C (1) << 40, INT64_MAX, UINT32_MAX, 100 };
  return choice < 0xf0 ? choice % 16 * vm_page_size
                       : far[choice % 7] & (choice & 8 ? ~(uint64_t)255 : UINT64_MAX);
}

/* Receive rights move to the receiver, so K gets new ones.  */
static void
terminate (struct kernel *k, mk_name object, mk_name control, mk_name name)
{
  uint32_t type;
  memory_object_terminate (object, control, name);
  if (mk_type (k->task, k->control, &type) != MK_SUCCESS || !(type & MK_TYPE_RECEIVE))
    mk_allocate (k->task, MK_RECEIVE, &k->control);
  if (mk_type (k->task, k->name, &type) != MK_SUCCESS || !(type & MK_TYPE_RECEIVE))
    mk_allocate (k->task, MK_RECEIVE, &k->name);
}

void
say (struct kernel *k, const uint8_t *d)
{
  mk_name object = d[1] % 4 == 3 ? k->changes : d[1] % 4 == 2 ? k->read_only : k->object;
  mk_name control = some_right (k, d[2]);
  uint64_t offset = place (d[3]),
           length = d[4] >= 0xf0 ? place (d[4]) : (1 + d[4] % 8) * vm_page_size;
  static const char data[8 * MACHINE_PAGE_BYTES];
  scene.speaking = k;
  scene.twist = (uint16_t)(d[6] << 8 | d[7]);
  switch (d[0] % 11)
    {
    case 0:
      memory_object_init (object, control, d[5] % 2 ? some_right (k, d[5] >> 1) : k->name,
                          d[4] ? vm_page_size : length);
      break;
    case 1:
      terminate (k, object, control, d[5] % 2 ? some_right (k, d[5] >> 1) : k->name);
      break;
    case 2:
      memory_object_data_unlock (object, control, offset, length, d[5]);
      break;
    case 3:
      memory_object_data_return (object, control, offset, (vm_offset_t)data,
                                 length < sizeof data ? length : sizeof data, d[5] & 1, d[5] & 2);
      break;
    case 4:
      memory_object_lock_completed (object, MACH_MSG_TYPE_COPY_SEND, control, offset, length);
      break;
    case 5:
      memory_object_supply_completed (object, MACH_MSG_TYPE_COPY_SEND, control, offset, length,
                                      d[5] & 3, place (d[5]));
      break;
    case 6:
      memory_object_change_completed (object, MACH_MSG_TYPE_COPY_SEND, d[5] & 1, d[5]);
      break;
    case 7:
      memory_object_copy (object, control, offset, length, control);
      break;
    default:
      memory_object_data_request (object, control, offset, length, d[5]);
      break;
    }
  scene.speaking = NULL;
}

/* Sends a message that looks like a notification of the kernel'scene.  */
void
forge_notification (struct kernel *k, const uint8_t *d)
{
  mach_dead_name_notification_t n
      = { .not_header = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
                          .msgh_size = sizeof n,
                          .msgh_remote_port = d[1] % 2 ? k->read_only : k->object,
                          .msgh_id = MACH_NOTIFY_FIRST + d[2] % 16 },
          .not_type = { .msgt_name = MACH_MSG_TYPE_PORT_NAME,
                        .msgt_size = 32,
                        .msgt_number = 1,
                        .msgt_inline = TRUE },
          .not_port = d[3] };
  if (d[4] % 4 == 0)
    n.not_header.msgh_size = sizeof n.not_header;
  scene.speaking = k;
  scene.twist = 0;
  speak (&n.not_header);
  scene.speaking = NULL;
}
