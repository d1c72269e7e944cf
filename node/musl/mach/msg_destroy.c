/* SPDX-License-Identifier: GPL-2.0-or-later */
/* mach_msg_destroy frees the contents of a received message.  */
#include <stddef.h>
#include <stdlib.h>
#include <mach.h>

/* The kernel counts only 65,534 references to a name, and other threads may have dropped some since
   the message came.  So a count from here on may be too low.  */
enum { REFERENCES_DOUBTFUL = 65534 - 4096 };

enum { FEW_RIGHTS = 4096 }; /* a longer array in a reply is checked, by one call for each right */

/* Drops COUNT references to the send right NAME, whose port may have died.  Drops none if
   some of them may be the caller's own.  */
static void
drop_references (mach_port_t name, vm_size_t count)
{
  static const mach_port_right_t kinds[] = { MACH_PORT_RIGHT_SEND, MACH_PORT_RIGHT_DEAD_NAME };
  mach_port_urefs_t references;

  for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++)
    if (mach_port_get_refs (mach_task_self (), name, kinds[i], &references) != KERN_SUCCESS
        || references >= REFERENCES_DOUBTFUL
        || mach_port_mod_refs (mach_task_self (), name, kinds[i], -(int)count) == KERN_SUCCESS)
      return;
}

static void
destroy_right (mach_port_t name, unsigned disposition)
{
  if (!MACH_PORT_VALID (name))
    return;
  switch (disposition)
    {
    case MACH_MSG_TYPE_PORT_SEND:
      drop_references (name, 1);
      break;
    case MACH_MSG_TYPE_PORT_SEND_ONCE:
      mach_port_deallocate (mach_task_self (), name);
      break;
    case MACH_MSG_TYPE_MAKE_SEND:
      /* Make the right and drop it, as if it had been sent. The receiver may wait for
         no-senders.  */
      if (mach_port_insert_right (mach_task_self (), name, name, MACH_MSG_TYPE_MAKE_SEND)
          == KERN_SUCCESS)
        mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_SEND, -1);
      break;
    case MACH_MSG_TYPE_MAKE_SEND_ONCE: /* the receiver may wait for the right's notification */
      if (mach_port_extract_right (mach_task_self (), name, disposition, &name, &disposition)
          == KERN_SUCCESS)
        mach_port_deallocate (mach_task_self (), name);
      break;
    case MACH_MSG_TYPE_PORT_RECEIVE:
      mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
      break;
    }
}

/* One item of a message's body.  */
struct item
{
  unsigned name, size_bits;
  vm_size_t count;
  vm_size_t length; /* bytes of data; the kernel rounds up the sum, not each element */
  boolean_t is_inline;
  char *data;
  char *next; /* the next descriptor */
};

static vm_size_t
padded (vm_size_t size)
{
  return (size + 7) & ~(vm_size_t)7;
}

/* Reads the item at AT. Returns FALSE if there is no whole item before END.  */
static boolean_t
next_item (char *at, const char *end, struct item *item)
{
  if ((size_t)(end - at) < sizeof (mach_msg_type_t))
    return FALSE;
  /* On x86_64 both forms of descriptor have the same size and layout.  */
  const mach_msg_type_t *type = (const mach_msg_type_t *)(const void *)at;
  static_assert (sizeof (mach_msg_type_t) == sizeof (mach_msg_type_long_t),
                 "one form of descriptor");
  item->name = type->msgt_name;
  item->size_bits = type->msgt_size;
  /* The kernel clears the size of an array that finds no room, but not its number.  */
  item->count = type->msgt_size != 0 ? type->msgt_number : 0;
  item->is_inline = type->msgt_inline;
  item->data = at + sizeof *type;
  item->length = (item->size_bits * item->count + 7) / 8;
  vm_size_t here = item->is_inline ? padded (item->length) : sizeof (void *);
  if (here > (vm_size_t)(end - item->data))
    return FALSE;
  item->next = item->data + here;
  return TRUE;
}

static void
destroy_memory (const struct item *item)
{
  if (!item->is_inline && item->length != 0)
    syscall_vm_deallocate (mach_task_self (), *(vm_offset_t *)(void *)item->data, item->length);
}

static int
compare_names (const void *a, const void *b)
{
  mach_port_t first = *(const mach_port_t *)a, second = *(const mach_port_t *)b;

  return first < second ? -1 : first > second;
}

/* A message can have millions of references to a few rights, and its sender needs little time for
   that.  So all references to one right are dropped at once.  */
void
mach_drop_send_rights (mach_port_t *names, vm_size_t count)
{
  if (count > 1)
    qsort (names, count, sizeof *names, compare_names);
  for (vm_size_t i = 0, next; i < count; i = next)
    {
      for (next = i + 1; next < count && names[next] == names[i]; next++)
        continue;
      if (MACH_PORT_VALID (names[i]))
        drop_references (names[i], next - i);
    }
}

/* A dead name counts too, because its port may have died just now.  */
static boolean_t
has_doubtful_right (const mach_port_t *names, vm_size_t count)
{
  for (vm_size_t i = 0; i < count; i++)
    {
      mach_port_urefs_t references = 0;

      if (MACH_PORT_VALID (names[i])
          && !mach_port_get_refs (mach_task_self (), names[i], MACH_PORT_RIGHT_SEND, &references)
          && references == 0)
        mach_port_get_refs (mach_task_self (), names[i], MACH_PORT_RIGHT_DEAD_NAME, &references);
      if (references >= REFERENCES_DOUBTFUL)
        return TRUE;
    }
  return FALSE;
}

static void
destroy_item (const struct item *item)
{
  boolean_t is_port = MACH_MSG_TYPE_PORT_ANY (item->name);
  char *data = item->is_inline ? item->data : *(char **)(void *)item->data;
  mach_port_t *names = (mach_port_t *)(void *)data;

  /* A right takes 8 bytes inline and 4 in an out-of-line array.  */
  for (vm_size_t i = 0; is_port && i < item->count; i++)
    {
      mach_port_t name = *(mach_port_t *)(void *)(data + i * (item->size_bits / 8));

      if (item->name == MACH_MSG_TYPE_PORT_SEND)
        names[i] = name;
      else
        destroy_right (name, item->name);
    }
  if (item->name == MACH_MSG_TYPE_PORT_SEND && item->count > 0)
    mach_drop_send_rights (names, item->count);
  destroy_memory (item);
}

static void
for_each_item (mach_msg_header_t *message, void (*destroy) (const struct item *))
{
  char *end = (char *)message + message->msgh_size;
  struct item item;

  if (message->msgh_bits & MACH_MSGH_BITS_COMPLEX)
    for (char *at = (char *)(message + 1); next_item (at, end, &item); at = item.next)
      destroy (&item);
}

boolean_t
mach_msg_floods_a_right (mach_msg_header_t *message)
{
  char *end = (char *)message + message->msgh_size;
  struct item item;

  if (!(message->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return FALSE;
  for (char *at = (char *)(message + 1); next_item (at, end, &item); at = item.next)
    if (item.name == MACH_MSG_TYPE_PORT_SEND && !item.is_inline && item.count > FEW_RIGHTS
        && has_doubtful_right (*(mach_port_t **)(void *)item.data, item.count))
      return TRUE;
  return FALSE;
}

void
mach_msg_destroy_memory (mach_msg_header_t *message)
{
  for_each_item (message, destroy_memory);
}

void
mach_msg_destroy (mach_msg_header_t *message)
{
  destroy_right (message->msgh_remote_port, MACH_MSGH_BITS_REMOTE (message->msgh_bits));
  message->msgh_remote_port = MACH_PORT_NULL;
  for_each_item (message, destroy_item);
}
