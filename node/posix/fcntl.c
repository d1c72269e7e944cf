/* SPDX-License-Identifier: GPL-2.0-or-later */
/* fcntl and flock: flags of descriptors and of open files, and locks.  */
#define _GNU_SOURCE
#include "files.h"
#include "guard.h"
#include "process.h"
#include "prototypes.h"
#include "queues.h"
#include "request_limit.h"
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <hurd/fs.h>
#include <hurd/identity.h>
#include <hurd/io.h>
#include <hurd/process_identity.h>

enum { PIPE_BYTES = 64 << 10 }; /* PFLOCAL_CHANNEL_BYTES; posix-ends compares them */

/* The open modes that F_SETFL can change, as on Linux.  */
#define HURD_CHANGEABLE (HURD_O_APPEND | HURD_O_NONBLOCK | HURD_O_ASYNC | HURD_O_NOATIME)

static long
get_flags (mach_port_t port)
{
  int bits = 0, error = PERSISTENT (io_get_openmodes (port, &bits));

  return error ? posix_error (error) : hurd_open_flags_to_musl (bits);
}

static long
set_flags (mach_port_t port, int flags)
{
  int before = 0, wanted = hurd_open_flags (flags) & HURD_CHANGEABLE;
  int error = PERSISTENT (io_get_openmodes (port, &before));

  if (error == 0 && wanted & ~before & HURD_O_ASYNC)
    return -EINVAL; /* no server sends SIGIO */
  if (error == 0 && wanted & ~before)
    error = PERSISTENT (io_set_some_openmodes (port, wanted & ~before));
  if (error == 0 && before & ~wanted & HURD_CHANGEABLE)
    error = PERSISTENT (io_clear_some_openmodes (port, before & ~wanted & HURD_CHANGEABLE));
  return posix_error (error);
}

static const short lock_types[]
    = { [F_RDLCK] = HURD_F_RDLCK, [F_WRLCK] = HURD_F_WRLCK, [F_UNLCK] = HURD_F_UNLCK };

static short
lock_type_to_musl (int hurd_type)
{
  return hurd_type == HURD_F_RDLCK ? F_RDLCK : hurd_type == HURD_F_WRLCK ? F_WRLCK : F_UNLCK;
}

/* A server knows the owner of a lock by a port, and any holder of that port can remove the lock.
   So each server that proves its identity gets a port of its own.  All other servers get this
   common one.  Exec hands it on if there may be locks.  Null: the process has no locks.  */
static mach_port_t lock_owner;

mach_port_t
record_locks_owner (void)
{
  return lock_owner;
}

void
record_locks_start (mach_port_t owner)
{
  lock_owner = owner;
}

static mach_port_t
make_owner (void)
{
  mach_port_t made = MACH_PORT_NULL, none = MACH_PORT_NULL;

  if (lock_owner != MACH_PORT_NULL || !posix_process.proc
      || proc_lock_owner (posix_process.proc, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, true, &made))
    return lock_owner;
  if (!__atomic_compare_exchange_n (&lock_owner, &none, made, false, __ATOMIC_SEQ_CST,
                                    __ATOMIC_SEQ_CST))
    drop_port (made); /* another thread made the port first */
  return lock_owner;
}

/* Gets in *OWNER a send right to the owner port for FILE's server.  It is null if there is none yet
   and MAKE is false.  Returns 0 or a Hurd error code; EINTR only if MAY_WAIT.  */
static int
ask_for_owner (mach_port_t file, bool make, bool may_wait, mach_port_t *owner)
{
  mach_port_t server = MACH_PORT_NULL;
  int error = INTERRUPTIBLE_UNLESS (!may_wait, identity_of_server (file, &server));

  if (error == 0) /* a false server can name another server's identity */
    error
        = INTERRUPTIBLE_UNLESS (!may_wait, identity_serves (server, file, MACH_MSG_TYPE_COPY_SEND));
  if (error == 0)
    error = proc_lock_owner (posix_process.proc, server, MACH_MSG_TYPE_COPY_SEND, make, owner);
  else if (error == MIG_BAD_ID || error == HURD_EOPNOTSUPP || error == HURD_EINVAL)
    {
      refer_port (*owner = lock_owner);
      error = 0;
    }
  drop_port (server);
  return error;
}

/* Returns the owner port that OPEN_PORT keeps, or null.  A child of vfork shares its parent's open
   ports, but not its locks.  */
static mach_port_t
kept_owner (const struct open_port *open_port)
{
  return posix_process.vforked == MACH_PORT_NULL ? open_port->lock_owner : MACH_PORT_NULL;
}

/* Stores RIGHT in *PLACE, a member of an open port, or drops it.  */
static void
keep_right (mach_port_t *place, mach_port_t right)
{
  mach_port_t none = MACH_PORT_NULL;

  if (posix_process.vforked != MACH_PORT_NULL
      || !__atomic_compare_exchange_n (place, &none, right, false, __ATOMIC_SEQ_CST,
                                       __ATOMIC_SEQ_CST))
    drop_port (right);
}

mach_port_t
record_locks_writer (const struct open_port *open_port)
{
  return MACH_PORT_VALID (open_port->writer) && posix_process.vforked == MACH_PORT_NULL
             ? open_port->writer
             : open_port->port;
}

/* Returns 0, also if the server gives no such port.  Errors: ENOLCK, and EINTR if MAY_WAIT.  */
static int
ask_for_writer (struct open_port *open_port, bool may_wait)
{
  mach_port_t writer = MACH_PORT_DEAD;
  int error = INTERRUPTIBLE_UNLESS (!may_wait, identity_writer (open_port->port, &writer));

  if (error == 0 || error == MIG_BAD_ID || error == HURD_EOPNOTSUPP)
    keep_right (&open_port->writer, writer);
  if (error == HURD_ENFILE || error == HURD_ENOMEM)
    return HURD_ENOLCK;
  return error == HURD_EINTR ? error : 0;
}

/* Returns the inode number of PORT's file, or INODE_UNKNOWN.  0 if the server is silent for
   CLOSE_LIMIT_MS.  */
static uint64_t
inode_at_close (mach_port_t port)
{
  unsigned before_ms = posix_self ()->request_limit_ms;
  io_statbuf_t status;
  int error;

  posix_self ()->request_limit_ms = CLOSE_LIMIT_MS;
  error = PERSISTENT (io_stat (port, &status));
  posix_self ()->request_limit_ms = before_ms;
  if (error == MACH_SEND_TIMED_OUT || error == MACH_RCV_TIMED_OUT)
    return 0;
  return error == 0 && status.st_ino ? status.st_ino : INODE_UNKNOWN;
}

/* Notes the file system of OPEN_PORT.  Returns its inode number, or INODE_UNKNOWN.  */
static uint64_t
identify_file (struct open_port *open_port)
{
  io_statbuf_t status;

  if (FORSAKABLE (io_stat (open_port->port, &status)))
    return INODE_UNKNOWN;
  open_port->filesystem = status.st_fsid;
  return status.st_ino ? status.st_ino : INODE_UNKNOWN;
}

/* Notes that the process is about to lock the file of OPEN_PORT.  */
static void
note_lock (struct open_port *open_port)
{
  if (open_port->locked_inode == 0 || open_port->locked_inode == INODE_UNKNOWN)
    open_port->locked_inode = identify_file (open_port);
}

static void
release_locks (const struct open_port *closed)
{
  flock_t all = { .l_type = HURD_F_UNLCK };
  mach_port_t owner = kept_owner (closed), asked = MACH_PORT_NULL;

  if (owner == MACH_PORT_NULL && ask_for_owner (closed->port, false, false, &asked) == 0)
    owner = asked;
  if (owner != MACH_PORT_NULL)
    PERSISTENT (
        file_record_lock (closed->port, HURD_F_SETLK64, &all, owner, MACH_MSG_TYPE_COPY_SEND));
  drop_port (asked);
}

/* The process may have locked the file through another open port, and only the server can tell.
   The unlock itself has no time limit: if it arrived late, it could end a later lock.  */
void
record_locks_close (const struct open_port *closed)
{
  uint64_t inode = closed->locked_inode;

  if (lock_owner == MACH_PORT_NULL || (!inode && !fd_may_have_locked (INODE_UNKNOWN)))
    return;
  if (!inode || inode == INODE_UNKNOWN)
    inode = inode_at_close (closed->port);
  if (inode && (closed->locked_inode || fd_may_have_locked (inode)))
    release_locks (closed);
}

void
record_locks_exit (void)
{
  if (lock_owner == MACH_PORT_NULL || !fd_may_have_locked (INODE_UNKNOWN))
    return;
  posix_limit_requests (CLOSE_LIMIT_MS);
  for (int fd = 0; fd < FD_MAX; fd++)
    {
      struct open_port *open_port = fd_get (fd);

      if (!open_port)
        continue;
      if (open_port->locked_inode)
        release_locks (open_port);
      open_port_put (open_port);
    }
  posix_limit_requests (0);
}

static bool
is_of_open_file (int command)
{
  return command == F_OFD_GETLK || command == F_OFD_SETLK || command == F_OFD_SETLKW;
}

/* Sends RECORD.  Without an OWNER the server lets the open file own the lock.  */
static int
send_lock (mach_port_t port, int command, flock_t *record, mach_port_t owner, bool may_wait)
{
  return INTERRUPTIBLE_UNLESS (
      !may_wait,
      TAKING (port, file_record_lock (port, command, record, owner, MACH_MSG_TYPE_COPY_SEND)));
}

/* The unlocks may arrive late, because nobody can lock through this open file any more.  No signal
   interrupts them: an interrupted request would wait for its answer without a time limit.  */
void
open_file_locks_end (const struct open_port *closed)
{
  flock_t all = { .l_type = HURD_F_UNLCK };
  unsigned before_ms;

  if (!closed->is_unshared || (!closed->has_flock && !closed->has_own_ranges))
    return;
  before_ms = posix_self ()->request_limit_ms;
  posix_limit_requests (CLOSE_LIMIT_MS);
  if (closed->has_flock)
    PERSISTENT (file_lock (closed->port, HURD_LOCK_UN));
  if (closed->has_own_ranges)
    PERSISTENT (file_record_lock (closed->port, HURD_F_SETLK64, &all, MACH_PORT_NULL,
                                  MACH_MSG_TYPE_COPY_SEND));
  posix_limit_requests (before_ms);
}

/* Like send_lock, for a lock that belongs to the process, if the server knows such locks.  */
static int
send_process_lock (struct open_port *open_port, int command, flock_t *record, bool may_wait)
{
  mach_port_t owner = kept_owner (open_port);
  bool asks = owner == MACH_PORT_NULL;
  int error;

  if (command != HURD_F_GETLK64 && record->l_type != HURD_F_UNLCK)
    note_lock (open_port);
  if (command != HURD_F_GETLK64 && record->l_type == HURD_F_WRLCK
      && open_port->writer == MACH_PORT_NULL && (error = ask_for_writer (open_port, may_wait)) != 0)
    return error;
  if (asks && (error = ask_for_owner (open_port->port, true, may_wait, &owner)) != 0)
    return error;
  error = send_lock (record_locks_writer (open_port), command, record, owner, may_wait);
  if (asks)
    keep_right (&open_port->lock_owner, owner);
  return error == HURD_EOPNOTSUPP
             ? send_lock (open_port->port, command, record, MACH_PORT_NULL, may_wait)
             : error;
}

long
record_lock (struct open_port *open_port, int command, struct flock *lock)
{
  flock_t record = { .l_whence = lock->l_whence, .l_start = lock->l_start, .l_len = lock->l_len };
  bool is_of_process = !is_of_open_file (command) && make_owner () != MACH_PORT_NULL;
  bool may_wait = (command == F_SETLKW || command == F_OFD_SETLKW) && lock->l_type != F_UNLCK;
  int hurd_command, error;

  if (lock->l_type < 0 || lock->l_type > F_UNLCK
      || (lock->l_type == F_UNLCK && (command == F_GETLK || command == F_OFD_GETLK))
      || (is_of_open_file (command) && lock->l_pid != 0))
    return -EINVAL;
  record.l_pid = sys_getpid ();
  record.l_type = lock_types[lock->l_type];
  hurd_command = command == F_GETLK || command == F_OFD_GETLK   ? HURD_F_GETLK64
                 : command == F_SETLK || command == F_OFD_SETLK ? HURD_F_SETLK64
                                                                : HURD_F_SETLKW64;
  error = is_of_process
              ? send_process_lock (open_port, hurd_command, &record, may_wait)
              : send_lock (open_port->port, hurd_command, &record, MACH_PORT_NULL, may_wait);
  if (error)
    return error == HURD_EOPNOTSUPP || error == MIG_BAD_ID ? -ENOLCK : posix_error (error);
  if (!is_of_process && hurd_command != HURD_F_GETLK64)
    open_port->has_own_ranges = true;
  if (hurd_command == HURD_F_GETLK64 && record.l_type == HURD_F_UNLCK)
    lock->l_type = F_UNLCK; /* POSIX: nothing else changes */
  else if (hurd_command == HURD_F_GETLK64)
    *lock = (struct flock){ .l_type = lock_type_to_musl (record.l_type),
                            .l_whence = record.l_whence,
                            .l_start = record.l_start,
                            .l_len = record.l_len,
                            .l_pid = record.l_pid };
  return 0;
}

/* Like record_lock, through FD.  Another thread may close FD meanwhile, and its unlock can come
   before the lock.  The process must not keep that lock, so this gives -EBADF then, as on
   Linux.  */
static long
set_lock (int fd, struct open_port *open_port, int command, struct flock *lock)
{
  long result;

  if (lock->l_type == F_WRLCK && is_of_open_file (command) && !open_port->filesystem)
    identify_file (open_port);
  result = record_lock (open_port, command, lock);
  if (lock->l_type == F_WRLCK && result == 0)
    open_port->has_write_lock = true;
  else if ((lock->l_type == F_UNLCK || result == 0) && !lock->l_start && !lock->l_len
           && lock->l_whence != SEEK_END)
    open_port->has_write_lock = false;
  if (result || is_of_open_file (command) || lock->l_type == F_UNLCK
      || fd_stands_for (fd, open_port))
    return result;
  record_locks_close (open_port);
  return -EBADF;
}

static long
owner (mach_port_t port, int command, int *pid)
{
  return posix_error (command == F_GETOWN ? PERSISTENT (io_get_owner (port, pid))
                                          : PERSISTENT (io_mod_owner (port, *pid)));
}

/* Returns the size of the pipe PORT, which never changes.  A pipe may be larger than WANTED.  */
static long
pipe_size (mach_port_t port, unsigned wanted)
{
  io_statbuf_t status;
  int error = PERSISTENT (io_stat (port, &status));

  if (error)
    return posix_error (error);
  if (!S_ISFIFO (status.st_mode))
    return -EBADF;
  return wanted > PIPE_BYTES ? -EPERM : PIPE_BYTES;
}

static long
port_command (int fd, struct open_port *open_port, int command, long argument)
{
  mach_port_t port = open_port->port;
  int pid = argument;
  long result;

  switch (command)
    {
    case F_GETFL:
      result = get_flags (port);
      return result >= 0 && open_port->queue
                 ? (result & ~O_ACCMODE) | queue_access (open_port->queue)
                 : result;
    case F_SETFL:
      return set_flags (port, argument);
    case F_GETLK:
    case F_OFD_GETLK:
      if (!posix_guarded_write_all ((void *)argument, sizeof (struct flock)))
        return -EFAULT;
      return record_lock (open_port, command, (struct flock *)argument);
    case F_SETLK:
    case F_SETLKW:
    case F_OFD_SETLK:
    case F_OFD_SETLKW:
      if (!posix_guarded_read_all ((void *)argument, sizeof (struct flock)))
        return -EFAULT;
      return set_lock (fd, open_port, command, (struct flock *)argument);
    case F_GETOWN:
    case F_SETOWN:
      result = owner (port, command, &pid);
      return result == 0 && command == F_GETOWN ? pid : result;
    case F_GETPIPE_SZ:
      return pipe_size (port, 0);
    case F_SETPIPE_SZ:
      return pipe_size (port, argument);
    default:
      return -EINVAL;
    }
}

long
sys_fcntl (int fd, int command, long argument)
{
  struct open_port *open_port;
  long result;

  switch (command)
    {
    case F_DUPFD:
      return fd_duplicate_from (fd, argument > INT_MAX ? -1 : (int)argument, false);
    case F_DUPFD_CLOEXEC:
      return fd_duplicate_from (fd, argument > INT_MAX ? -1 : (int)argument, true);
    case F_GETFD:
      result = fd_close_on_exec (fd, -1);
      return result > 0 ? FD_CLOEXEC : result;
    case F_SETFD:
      result = fd_close_on_exec (fd, !!(argument & FD_CLOEXEC));
      return result < 0 ? result : 0;
    }
  open_port = command == F_GETFL ? fd_get_named (fd) : fd_get (fd);
  if (!open_port)
    return -EBADF;
  result = open_port->names_only ? O_PATH : port_command (fd, open_port, command, argument);
  open_port_put (open_port);
  return result;
}

/* LOCK_SH, LOCK_EX, LOCK_UN and LOCK_NB have the same numbers in musl and the Hurd.  */
long
sys_flock (int fd, int operation)
{
  struct open_port *open_port = fd_get (fd);
  int error;

  if (!open_port)
    return -EBADF;
  if (operation & LOCK_EX && !open_port->filesystem)
    identify_file (open_port);
  error = INTERRUPTIBLE_UNLESS (operation & (LOCK_NB | LOCK_UN),
                                TAKING (open_port->port, file_lock (open_port->port, operation)));
  if (error == 0)
    open_port->has_flock = !(operation & LOCK_UN);
  if (error == 0 || operation & LOCK_UN)
    open_port->has_write_flock = operation & LOCK_EX;
  open_port_put (open_port);
  return error == HURD_EOPNOTSUPP ? -ENOLCK : posix_error (error);
}
