/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The node's library with a file server that lies: lookups and their retries, directory entries,
   the path from the working directory to the root.  Every result stays inside its buffer, every
   call ends, and no right or page is lost.

   Input: the call (1 byte), the buffer's size (2), the path's length (1), the path, then the
   server's answers.  Each call takes the bytes that it needs, and zeroes at the end.  */
#include <sanitizer/asan_interface.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/status.h"
#include "fuzz/machine/client.h"
#include "fuzz/machine/memory.h"
#include "fuzz/machine/ports.h"

#include "files.h"
#include "guard.h"
#include "lost_locks.h"
#include "prototypes.h"
#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <hurd/fs.h>
#include <hurd/io.h>

/* No pager fails here, and no buffer has a hole.  */
bool
posix_guarded_write_all (void *address, size_t size)
{
  return true;
}

bool
posix_has_hole (const void *address, size_t size, const void *new, size_t new_size)
{
  return false;
}

long
posix_guarded_result (void *to, const void *from, size_t size)
{
  memcpy (to, from, size);
  return size;
}

/* This program has one thread.  */
struct posix_thread *
posix_self (void)
{
  static struct posix_thread self;
  return &self;
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

enum { FD = 3, CALLS_MAX = 150, HEAD_BYTES = 4, READS_MAX = 4, TOO_LONG = 253, SERVER_DIES = 254 };
enum wish { WISH_ENTRIES, WISH_HERE, WISH_LOOKUP, WISH_PARENT, WISH_GO, WISH_NEW_ROOT, WISHES };

static struct client server; /* its ports are all the directories that exist */
static struct open_port open_directory;
static const uint8_t *answers, *answers_end;
static unsigned calls_left;

/* --- The server ------------------------------------------------------------------------------- */

static unsigned
next_byte (void)
{
  return answers < answers_end ? *answers++ : 0;
}

static size_t
next_bytes (void *to, size_t bytes)
{
  size_t left = (size_t)(answers_end - answers), part = bytes < left ? bytes : left;
  memcpy (to, answers, part);
  answers += part;
  return part;
}

/* Begins a call to PORT.  The number of calls is limited, because the server could answer for
   ever.  */
static error_t
begin_call (mach_port_t port)
{
  uint32_t type = 0;
  dr_assert (!MACH_PORT_VALID (port) || mk_type (machine_task (), port, &type) == MK_SUCCESS);
  if (!(type & MK_TYPE_SEND))
    return MACH_SEND_INVALID_DEST;
  if (calls_left == 0 || --calls_left == 0)
    return HURD_EIO;
  unsigned what = next_byte ();
  if (what == SERVER_DIES)
    client_end_own (&server, next_byte ());
  return what == 255 ? HURD_ENOENT : what == TOO_LONG ? HURD_ENAMETOOLONG : 0;
}

static mach_port_t
next_right (void)
{
  unsigned which = next_byte () % (CLIENT_PORTS + 2);
  return which < CLIENT_PORTS    ? client_right_to_own (&server, which)
         : which == CLIENT_PORTS ? MACH_PORT_NULL
                                 : MACH_PORT_DEAD;
}

kern_return_t
dir_lookup (mach_port_t directory, const char *path, int flags, mode_t mode, retry_type *retry,
            string_t retry_name, mach_port_t *found)
{
  error_t error = begin_call (directory);
  dr_assert (strlen (path) < HURD_NAME_SIZE);
  if (error)
    return error;
  *retry = (retry_type)(next_byte () % 5);
  unsigned bytes = next_byte ();
  /* The name may fill its whole array, without an end.  */
  memset (retry_name, bytes == 255 ? 'n' : 0, HURD_NAME_SIZE);
  next_bytes (retry_name, bytes);
  *found = next_right ();
  return 0;
}

int
read_link_port (mach_port_t port, char *buffer, size_t size, long *length)
{
  error_t error = begin_call (port);
  unsigned bytes = next_byte ();
  memset (buffer, '/', size);
  *length = next_bytes (buffer, bytes % 128) + (bytes < 128 ? 0 : size - 127);
  return error;
}

kern_return_t
file_reparent (mach_port_t file, mach_port_t parent, mach_port_t *made)
{
  error_t error = begin_call (file);
  if (error == 0)
    *made = next_right ();
  return error;
}

kern_return_t
dir_readdir (mach_port_t directory, data_t *data, mach_msg_type_number_t *size, int entry,
             int entries, vm_size_t most_bytes, int *count)
{
  error_t error = begin_call (directory);
  if (error)
    return error;
  unsigned bytes = next_byte () * 3, beside = next_byte () % 2 * 8;
  *count = (int8_t)next_byte ();
  *size = bytes;
  if (bytes == 0)
    return 0;
  uint8_t *page = machine_own_new (beside + bytes);
  *data = (char *)page + beside;
  next_bytes (*data, bytes);
  ASAN_POISON_MEMORY_REGION (page + beside + bytes, (size_t)-(beside + bytes) % MACHINE_PAGE_BYTES);
  return 0;
}

kern_return_t
io_stat (mach_port_t file, io_statbuf_t *status)
{
  error_t error = begin_call (file);
  if (error)
    return error;
  unsigned what = next_byte ();
  memset (status, 0, sizeof *status);
  status->st_mode = what & 128 ? S_IFREG : S_IFDIR;
  status->st_ino = what % 8;
  status->st_fsid = what / 8 % 4;
  return 0;
}

/* --- Around ----------------------------------------------------------------------------------- */

void
posix_interruptible_begin (void)
{
}
void
posix_interruptible_end (void)
{
}
unsigned
posix_question_begin (void)
{
  return 0;
}
int
posix_question_end (unsigned limit_ms, int error)
{
  return error;
}
long
posix_tick_without_files_ns (void)
{
  return 0;
}
int
posix_pause_for_server (void)
{
  return HURD_EUSERS;
}
bool
posix_signals_deliverable (void)
{
  return false;
}
int
posix_put_off (void)
{
  return HURD_EINTR;
}

bool
posix_insist (void)
{
  return false;
}
bool
posix_signal_came (void)
{
  return false;
}
int
lost_locks_check (mach_port_t directory)
{
  return 0;
}
int
controlling_open (int flags, mach_port_t *terminal)
{
  return HURD_ENXIO;
}
struct open_port *
fd_get (int fd)
{
  return fd == FD ? &open_directory : NULL;
}
struct open_port *
fd_get_named (int fd)
{
  return fd_get (fd);
}
long
fd_close_on_exec (int fd, int set)
{
  return fd == FD ? 0 : -EBADF;
}
int
machine_lookup_to (const char *path, int flags, mach_port_t *port)
{
  return HURD_ENOENT;
}
int
proc_file_make (const char *path, mach_port_t *file)
{
  return HURD_ENOENT;
}
int
proc_link_make (const char *path, mach_port_t *link)
{
  return HURD_ENOENT;
}
const char *
proc_below_cwd (const char *path)
{
  return NULL;
}
bool
proc_own_program (const char *path, mach_port_t *file)
{
  return false;
}
bool
proc_is_process_folder (const char *path)
{
  return false;
}

int
proc_program_path (const char *path, char *program)
{
  return HURD_ENOENT;
}
void
machine_hold_root (void)
{
}
void
open_port_put (struct open_port *port)
{
}
void
fd_table_start (const mach_port_t *ports, unsigned count)
{
}
void
fd_table_keep (void)
{
}
void
fd_table_return (void)
{
}
void
fd_table_lock (void)
{
}
void
fd_table_unlock (void)
{
}
void
posix_lock (posix_lock_t *lock)
{
}
void
posix_unlock (posix_lock_t *lock)
{
}

/* --- The calls -------------------------------------------------------------------------------- */

static void
check_entries (const char *buffer, size_t bytes)
{
  for (size_t at = 0; at < bytes;)
    {
      const struct dirent *entry = (const void *)(buffer + at);
      size_t name = at + offsetof (struct dirent, d_name);
      dr_assert (name < bytes && entry->d_reclen % 8 == 0 && entry->d_reclen <= bytes - at
                 && entry->d_ino != 0);
      dr_assert (memchr (entry->d_name, '\0', at + entry->d_reclen - name) != NULL);
      at += entry->d_reclen;
    }
}

static void
read_entries (char *buffer, size_t room)
{
  for (int i = 0; i < READS_MAX; i++)
    {
      long bytes = sys_getdents64 (FD, buffer, room);
      dr_assert (bytes <= (long)room);
      if (bytes <= 0)
        break;
      check_entries (buffer, (size_t)bytes);
    }
}

static void
find_here (char *buffer, size_t room)
{
  long bytes = sys_getcwd (buffer, room);
  dr_assert (bytes <= (long)room);
  if (bytes > 0)
    dr_assert (buffer[0] == '/' && strnlen (buffer, room) + 1 == (size_t)bytes);
}

static void
look_up (const char *path, bool parent)
{
  struct last_name last = {};
  int error = parent ? path_lookup_last (AT_FDCWD, path, &last)
                     : path_lookup (FD, path, HURD_O_READ, 0, &last.directory);
  if (error)
    return;
  dr_assert (MACH_PORT_VALID (last.directory));
  dr_assert (strcspn (last.name, "/") == strlen (last.name));
  drop_port (last.directory);
}

static void
wish (unsigned which, const char *path, char *buffer, size_t room)
{
  switch (which % WISHES)
    {
    case WISH_ENTRIES:
      read_entries (buffer, room);
      break;
    case WISH_HERE:
      find_here (buffer, room);
      break;
    case WISH_LOOKUP:
      look_up (path, false);
      break;
    case WISH_PARENT:
      look_up (path, true);
      break;
    case WISH_GO:
      sys_chdir (path);
      break;
    case WISH_NEW_ROOT:
      sys_chroot (path);
      break;
    }
}

int
LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
  if (size < HEAD_BYTES)
    return 0;
  size_t room = data[1] | (data[2] & 15) << 8,
         length = data[3] < size - HEAD_BYTES ? data[3] : size - HEAD_BYTES;
  char *path = malloc (length + 1), *buffer = malloc (room + !room);
  mach_port_t ports[INIT_PORT_MAX] = {};
  memcpy (path, data + HEAD_BYTES, length);
  path[length] = '\0';
  answers = data + HEAD_BYTES + length;
  answers_end = data + size;
  calls_left = CALLS_MAX;
  client_begin (&server, machine_ports_begin ());
  machine_memory_begin (0);
  ports[INIT_PORT_CWDIR] = client_right_to_own (&server, 1);
  ports[INIT_PORT_CRDIR] = client_right_to_own (&server, 2);
  posix_files_start (&(struct posix_startup){ .ports = ports, .port_count = INIT_PORT_MAX });
  open_directory = (struct open_port){ .port = client_right_to_own (&server, 0) };
  wish (data[0], path, buffer, room);
  drop_port (open_directory.port);
  set_current_directory (MACH_PORT_NULL);
  set_root_directory (MACH_PORT_NULL);
  client_end (&server);
  machine_end ();
  free (path);
  free (buffer);
  return 0;
}
