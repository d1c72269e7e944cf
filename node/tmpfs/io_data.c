/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Reads and writes files.  */
#include <stdckdint.h>
#include <string.h>
#include <sys/param.h>
#include <hurd_abi.h>

#include "io_S.h"
#include "caches.h"
#include "filemap.h"
#include "limits.h"
#include "lookup.h"
#include "mach/timed_wait.h"

static error_t
check_mode (open_t open, int wanted)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  if (!(open->description->flags & wanted))
    return HURD_EBADF;
  struct node *node = open_node (open);
  if (S_ISDIR (node->mode))
    return HURD_EISDIR;
  if (S_ISREG (node->mode) || (wanted == HURD_O_READ && S_ISLNK (node->mode))
      || device_is_known (node))
    return 0;
  return HURD_EOPNOTSUPP;
}

/* Makes *DATA a buffer for BYTES: the reply's own if it is large enough, else new memory, which the
   stub frees.  FILLED: the caller writes all BYTES.  */
static error_t
reply_room (data_t *data, mach_msg_type_number_t *count, size_t bytes, bool filled)
{
  if (bytes <= *count)
    return 0;
  vm_address_t memory = filled ? (vm_address_t)server_uncleared (bytes) : 0;
  if (!memory && vm_allocate (mach_task_self (), &memory, bytes, TRUE))
    return HURD_ENOMEM;
  *data = (char *)memory;
  return 0;
}

static uint64_t
bytes_behind (const struct node *node, int64_t offset)
{
  uint64_t size = filemap_size (node);
  return (uint64_t)offset < size ? size - (uint64_t)offset : 0;
}

/* Returns how many bytes one request can read at OFFSET, at most WANTED.  */
static size_t
readable (const struct node *node, int64_t offset, size_t wanted)
{
  if (wanted > TMPFS_READ_BYTES_MAX)
    wanted = TMPFS_READ_BYTES_MAX;
  if (S_ISCHR (node->mode))
    return character_device_readable (node, wanted);
  uint64_t left = bytes_behind (node, offset);
  return left < wanted ? left : wanted;
}

/* A device has no end, so its position stops at the highest offset.  */
static int64_t
position_behind (int64_t offset, size_t bytes)
{
  return offset + MIN ((int64_t)bytes, INT64_MAX - offset);
}

static error_t
read_node (struct node *node, int64_t offset, char *to, size_t bytes)
{
  if (S_ISCHR (node->mode))
    return character_device_read (node, to, bytes);
  if (S_ISLNK (node->mode))
    memcpy (to, node->target + offset, bytes);
  else
    file_pages_read (&node->pages, (uint64_t)offset, to, bytes);
  return 0;
}

/* Tells whether another port of OPEN's description is in a write that takes several requests.  */
static bool
shares_conch (open_t open)
{
  open_t holder = open_node (open)->conch;
  return holder && holder != open && holder->conch_moves
         && holder->description == open->description;
}

/* Waits until no write uses the position of OPEN, or CLIENT dies.  Only a request that MOVES the
   position waits for the conch.  The lock is released meanwhile.  */
static error_t
await_position (open_t open, mach_port_t client, bool moves)
{
  while (open->description->is_writing || (moves && shares_conch (open)))
    {
      struct user_pager_info *map;
      error_t error = open->description->is_writing
                          ? filemap_begin_change (open_node (open), &map)
                          : node_begin_write (open_node (open), open, client, &map);
      if (error)
        return error;
      filemap_end_change (map);
    }
  return 0;
}

kern_return_t
S_io_read (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, data_t *data,
           mach_msg_type_number_t *count, loff_t offset, vm_size_t amount)
{
  error_t error = check_mode (open, HURD_O_READ);
  if (error)
    return error;
  struct node *node = open_node (open);
  bool moves = offset == -1;
  size_t synced;
  /* The lock is released while kernels write back their pages.  Another request may move the
     position then, so this starts again.  */
  do
    {
      if (moves)
        offset = open->description->offset;
      if (offset < 0)
        return HURD_EINVAL;
      synced = readable (node, offset, amount);
      if (S_ISREG (node->mode))
        error = filemap_sync (node, (uint64_t)offset, synced);
      if (!error && moves)
        error = await_position (open, reply, true);
      if (error)
        return error;
    }
  while (moves && offset != open->description->offset);
  /* Bytes that were appended meanwhile may be in a kernel's pages only.  */
  size_t bytes = readable (node, offset, synced);
  data_t own = *data;
  error = reply_room (data, count, bytes, S_ISREG (node->mode));
  if (error)
    return error;
  error = read_node (node, offset, *data, bytes);
  if (error)
    {
      if (*data != own)
        vm_deallocate (mach_task_self (), (vm_address_t)*data, bytes);
      *data = own;
      return error;
    }
  *count = (mach_msg_type_number_t)bytes;
  if (moves)
    open->description->offset = position_behind (offset, bytes);
  open_note_access (open);
  return 0;
}

bool
open_read_whole (open_t open, char *data, size_t max, mach_msg_type_number_t *bytes)
{
  struct node *node = open_node (open);
  if (!(open->description->flags & HURD_O_READ) || !S_ISREG (node->mode) || node->filemap
      || node->size > max)
    return false;
  file_pages_read (&node->pages, 0, data, (size_t)node->size);
  *bytes = (mach_msg_type_number_t)node->size;
  open_note_access (open);
  return true;
}

static error_t
write_node (open_t open, struct user_pager_info *map, int64_t offset, const char *data,
            size_t *bytes)
{
  struct node *node = open_node (open);
  if (S_ISCHR (node->mode))
    return character_device_write (node, bytes);
  error_t error = filemap_write (map, node, (uint64_t)offset, data, *bytes, bytes);
  if (!error && *bytes && !ids_are_root (open->ids))
    node->mode &= ~(uint32_t)(S_ISUID | S_ISGID);
  return error;
}

/* Writes DATA.  This is one step for other clients: the lock is held or, for a mapped file, no
   other request can change it.  So appends do not mix.  */
static error_t
write_open (open_t open, struct user_pager_info *map, const char *data, size_t bytes, loff_t offset,
            vm_size_t *amount)
{
  struct description *description = open->description;
  bool moves = offset == -1;
  if (moves)
    {
      if (bytes && (description->flags & HURD_O_APPEND) && S_ISREG (description->node->mode))
        description->offset = (int64_t)description->node->size;
      offset = description->offset;
    }
  if (offset < 0)
    return HURD_EINVAL;
  open->conch_moves |= moves;
  description->is_writing = moves && map;
  error_t error = write_node (open, map, offset, data, &bytes);
  description->is_writing = false;
  if (error)
    return error;
  *amount = bytes;
  if (moves && !(open->lost_conch && open->reserved_end)) /* see take_conch_away */
    description->offset = position_behind (offset, bytes);
  return 0;
}

/* ---- the conch, the lock for a write that takes several requests.  The client's port gets the
   file's conch first.  Until the client gives it back, the writes of all others wait.  */

static pthread_cond_t conch_free;

static void __attribute__ ((constructor))
prepare_conches (void)
{
  timed_condition_init (&conch_free);
}

void
conch_give_back (open_t open)
{
  struct node *node = open_node (open);
  if (node->conch != open)
    return;
  node->conch = NULL;
  pthread_cond_broadcast (&conch_free);
}

/* The others go on behind the write that HOLDER has announced, so that its rest still fits.  */
static void
take_conch_away (open_t holder)
{
  holder->lost_conch = true;
  if (holder->reserved_end)
    holder->description->offset = holder->reserved_end;
  conch_give_back (holder);
}

/* Serves HURD_SEEK_RESERVE.  */
static error_t
reserve (open_t open, int64_t bytes, loff_t *position)
{
  struct description *description = open->description;
  if (bytes <= 0 || description->flags & HURD_O_APPEND)
    return HURD_EINVAL;
  if (description->node->conch != open)
    return HURD_ENOLCK;
  *position = description->offset;
  open->reserved_end = position_behind (description->offset, (size_t)bytes);
  open->conch_moves = true;
  return 0;
}

/* Waits until no other port has the conch.  A holder that is idle or takes too long loses it.  */
static error_t
await_conch (struct node *node, open_t open, mach_port_t client)
{
  struct lookup_wait wait = { .client = client, .changed = &conch_free };
  uint64_t latest = UINT64_MAX;
  while (node->conch && node->conch != open)
    {
      uint64_t now = server_now_us ();
      latest = MIN (latest, now + TMPFS_CONCH_WAIT_MS * 1000);
      uint64_t until = MIN (latest, node->conch->conch_used_us + TMPFS_CONCH_IDLE_MS * 1000);
      if (now >= until)
        {
          take_conch_away (node->conch);
          break;
        }
      error_t error = lookup_wait_begin (&wait, node);
      if (error)
        return error;
      error = server_may_go_on (server_wait_for (&conch_free, (unsigned)(until - now) / 1000 + 1));
      lookup_wait_end (&wait);
      if (error)
        return error;
      if (wait.ended)
        return HURD_EINTR;
    }
  return 0;
}

kern_return_t
S_io_get_conch (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type)
{
  error_t error = check_mode (open, HURD_O_WRITE);
  if (!error && !S_ISREG (open_node (open)->mode))
    error = HURD_EOPNOTSUPP;
  /* The holder relies on the size that it sees.  So earlier writes must end first: those that wait
     for kernels, and those of a cache that has borrowed the file.  */
  struct user_pager_info *map;
  if (!error)
    error = node_begin_write (open_node (open), open, reply, &map);
  if (error)
    return error;
  filemap_end_change (map);
  if (open->object.port == MACH_PORT_NULL)
    return HURD_EBADF; /* the client has died, and nobody would give the conch back */
  open_node (open)->conch = open;
  open->conch_used_us = server_now_us ();
  open->lost_conch = open->conch_moves = false;
  open->reserved_end = 0;
  return 0;
}

kern_return_t
S_io_release_conch (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  conch_give_back (open);
  return open->lost_conch ? HURD_ENOLCK : 0;
}

error_t
node_begin_write (struct node *node, open_t open, mach_port_t client, struct user_pager_info **map)
{
  for (;;)
    {
      error_t error = await_conch (node, open, client);
      if (!error)
        error = filemap_begin_change (node, map);
      if (error || !node->conch || node->conch == open)
        return error;
      filemap_end_change (*map);
    }
}

kern_return_t
S_io_write (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, const_data_t data,
            mach_msg_type_number_t count, loff_t offset, vm_size_t *amount)
{
  struct user_pager_info *map = NULL;
  error_t error = check_mode (open, HURD_O_WRITE);
  if (!error && S_ISREG (open_node (open)->mode))
    error = node_begin_write (open_node (open), open, reply, &map);
  if (error)
    return error;
  error = open_may_change (open);
  if (!error)
    error = write_open (open, map, data, count, offset, amount);
  if (open_node (open)->conch == open)
    open->conch_used_us = server_now_us ();
  filemap_end_change (map);
  return error;
}

kern_return_t
S_io_seek (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, loff_t offset,
           int whence, loff_t *position)
{
  int64_t base, result;
  if (!open)
    return HURD_EOPNOTSUPP;
  struct description *description = open->description;
  error_t error = await_position (open, reply, whence != SEEK_CUR || offset != 0);
  if (error)
    return error;
  switch (whence)
    {
    case 0:
      base = 0;
      break;
    case 1:
      base = description->offset;
      break;
    case 2:
      base = (int64_t)filemap_size (description->node);
      break;
    case HURD_SEEK_CLAIM:
      if (!S_ISREG (description->node->mode) || !(description->flags & HURD_O_READ))
        return HURD_EINVAL;
      base = description->offset;
      if (offset > (int64_t)filemap_size (description->node) - base)
        return HURD_ENXIO;
      break;
    case HURD_SEEK_RESERVE:
      return reserve (open, offset, position);
    default:
      return HURD_EINVAL;
    }
  if (ckd_add (&result, base, offset) || result < 0)
    return HURD_EINVAL;
  *position = description->offset = result;
  return 0;
}

kern_return_t
S_io_readable (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, vm_size_t *amount)
{
  error_t error = check_mode (open, HURD_O_READ);
  if (error)
    return error;
  const struct node *node = open_node (open);
  *amount = S_ISCHR (node->mode) ? character_device_readable (node, TMPFS_READ_BYTES_MAX)
                                 : bytes_behind (node, open->description->offset);
  return 0;
}

/* Files can always be read and written.  */
kern_return_t
S_io_select (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, int *select_type)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  *select_type &= HURD_SELECT_READ | HURD_SELECT_WRITE | HURD_SELECT_NEAR;
  return 0;
}

kern_return_t
S_io_select_timeout (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                     timespec_t timeout, int *select_type)
{
  return S_io_select (open, reply, reply_type, select_type);
}

/* Returns memory objects that permit what OPEN permits, as the Hurd's file systems do.  An OPEN for
   reading and executing gets an object that never changes.  So a program keeps running as it was
   when its file is written.  Every object shows the contents, so an OPEN only for writing gets
   none.  */
kern_return_t
S_io_map (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type, mach_port_t *read_object,
          mach_msg_type_name_t *read_type, mach_port_t *write_object,
          mach_msg_type_name_t *write_type)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  bool reads = open->description->flags & HURD_O_READ,
       writes = open->description->flags & HURD_O_WRITE;
  if (!reads && !writes)
    return HURD_EBADF;
  if (!S_ISREG (open_node (open)->mode))
    return HURD_EOPNOTSUPP;
  if (!reads)
    return HURD_EACCES;
  if (heap_is_scarce () && !ids_are_unlimited (open->ids))
    return HURD_ENOMEM;
  mach_port_t right;
  bool runs = !writes && (open->description->flags & HURD_O_EXEC);
  error_t error = runs ? filemap_text (open_node (open), open->ids, &right)
                       : filemap_right (open_node (open), open->ids, writes, &right);
  if (error)
    return error;
  if (writes && mach_port_mod_refs (mach_task_self (), right, MACH_PORT_RIGHT_SEND, 1))
    {
      mach_port_deallocate (mach_task_self (), right);
      return HURD_ENOMEM;
    }
  open_note_access (open);
  *read_object = right;
  *write_object = writes ? right : MACH_PORT_NULL;
  *read_type = *write_type = MACH_MSG_TYPE_MOVE_SEND;
  return 0;
}
