/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Looks up path names by the Hurd's dir_lookup and its retries.  */
#define _GNU_SOURCE
#include "fd_paths.h"
#include "files.h"
#include "lost_locks.h"
#include "proc_files.h"
#include "process.h"
#include "prototypes.h"
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <hurd/fs.h>
#include <hurd/io.h>

static const char *
skip_slashes (const char *path)
{
  while (*path == '/')
    path++;
  return path;
}

/* A named pipe is opened by a second lookup, which has no path.  That wakes the other end.  */
static bool
may_open_pipe (const char *path, int flags)
{
  return path[0] == '\0' && flags & (HURD_O_READ | HURD_O_WRITE) && !(flags & HURD_O_DIRECTORY);
}

/* Sends one dir_lookup.  A signal ends it even if the server does not answer, unless it may change
   a file.  */
static int
request_lookup (mach_port_t directory, const char *path, int flags, unsigned mode,
                retry_type *retry, char *retry_name, mach_port_t *found)
{
  if (!(flags & (HURD_O_CREAT | HURD_O_TRUNC)) && !may_open_pipe (path, flags))
    return FORSAKABLE (dir_lookup (directory, path, flags, mode, retry, retry_name, found));
  int error = INTERRUPTIBLE (dir_lookup (directory, path, flags, mode, retry, retry_name, found));
  /* The server has done nothing.  Most signals then let the open begin again.  */
  if ((error == HURD_EINTR || error == MACH_SEND_INTERRUPTED) && !may_open_pipe (path, flags))
    posix_self ()->has_forsaken = true;
  return error;
}

/* Opens PORT's object again with FLAGS; *RESULT is PORT itself if the server cannot do that.
   Takes PORT over.  Other errors are returned: the object may refuse FLAGS, or a signal ended
   the wait.  */
static int
open_again (mach_port_t port, int flags, mach_port_t *result)
{
  char retry_name[HURD_NAME_SIZE];
  retry_type retry;
  mach_port_t found = MACH_PORT_NULL;
  int error;

  flags &= ~(HURD_O_CREAT | HURD_O_EXCL);
  error = request_lookup (port, "", flags, 0, &retry, retry_name, &found);
  if (error == 0 && retry == FS_RETRY_REAUTH && retry_name[0] == '\0' && MACH_PORT_VALID (found))
    {
      /* PORT only names a pipe or a device, and another server opens that.  */
      drop_port (port);
      port = found;
      found = MACH_PORT_NULL;
      error = request_lookup (port, "", flags, 0, &retry, retry_name, &found);
    }
  if (error == HURD_EOPNOTSUPP || error == MIG_BAD_ID
      || (error == 0
          && (retry != FS_RETRY_NORMAL || retry_name[0] != '\0' || !MACH_PORT_VALID (found))))
    {
      drop_port (found);
      *result = port;
      return 0;
    }
  drop_port (port);
  *result = found;
  return error;
}

static bool
is_exclusive (int flags)
{
  return flags & HURD_O_CREAT && flags & HURD_O_EXCL;
}

/* Like open_again, for a file that the C library has found by itself.  */
static int
open_existing (mach_port_t port, int flags, mach_port_t *result)
{
  if (!is_exclusive (flags))
    return open_again (port, flags & ~LOOKUP_TO_SEND, result);
  drop_port (port);
  return HURD_EEXIST;
}

/* Like open_again, for a lookup that was restarted at BEGUN_NS.  A restart takes an open away from
   its named pipe for up to twice the lookup's time.  So the open now waits three times that time,
   whatever signals come.  Otherwise two opens under periodic signals might never meet.  */
static int
open_patiently (mach_port_t port, int flags, long begun_ns, mach_port_t *result)
{
  struct posix_thread *self = posix_self ();
  const long now_ns = posix_tick_without_files_ns ();
  int error;

  self->stays_until_ns = now_ns + MIN (3 * (now_ns - begun_ns), posix_grace_ms (self) * NS_PER_MS);
  error = open_again (port, flags, result);
  self->stays_until_ns = 0;
  return error;
}

/* Gets a new reference to the port of FD.  False: FD is not open.  */
static bool
port_of_descriptor (int fd, mach_port_t *port)
{
  struct open_port *open_port = fd_get_named (fd);

  if (!open_port)
    return false;
  *port = open_port->port;
  refer_port (*port);
  open_port_put (open_port);
  return true;
}

/* The same for a result of fd_of_path.  */
static bool
port_of_path_descriptor (int fd, mach_port_t *port)
{
  if (fd != FD_OF_CWD)
    return port_of_descriptor (fd, port);
  *port = current_directory ();
  return MACH_PORT_VALID (*port);
}

/* Opens the stand-in for /dev/fd or /proc/PID.  LOOKUP_TO_SEND keeps links from leading
   back to a descriptor, and so to this function.  */
static int
open_empty_folder (int flags, mach_port_t *port)
{
  return lookup_from (MACH_PORT_NULL, &FD_FOLDER_STAND_IN[1], flags | LOOKUP_TO_SEND, 0, port);
}

/* Like port_of_descriptor, for a path that goes on below /dev/fd/N.  Such a path could leave a
   changed root, so the root must have the folder.  Returns 0 or a Hurd error code.  */
static int
enter_descriptor (int fd, mach_port_t *port)
{
  mach_port_t folder;
  int error = open_empty_folder (0, &folder);

  if (error)
    return error;
  drop_port (folder);
  return port_of_path_descriptor (fd, port) ? 0 : HURD_ENOENT;
}

/* Opens the file of FD again, with FLAGS.  */
static int
open_descriptor (int fd, int flags, mach_port_t *result)
{
  mach_port_t port;

  if (!port_of_path_descriptor (fd, &port))
    return HURD_ENOENT;
  return open_existing (port, flags, result);
}

/* The part of a path that has not been sent to a server yet.  */
struct remains
{
  const char *path;
  size_t length;  /* 0 if nothing is left */
  size_t guarded; /* the length of the last name if no server may redirect it; otherwise 0 */
  bool splits;    /* that name gets a request of its own */
};

/* Moves as many whole names as fit to NAMES, which has HURD_NAME_SIZE bytes.  A path can be longer
   than one request carries.  */
static int
next_names (struct remains *remains, char *names)
{
  size_t length = remains->length;

  if (remains->splits && length > remains->guarded)
    length -= remains->guarded;
  if (length >= HURD_NAME_SIZE)
    {
      for (length = HURD_NAME_SIZE - 1; length > 0 && remains->path[length - 1] != '/'; length--)
        ;
      if (length == 0)
        return HURD_ENAMETOOLONG;
    }
  memcpy (names, remains->path, length);
  names[length] = '\0';
  remains->path += length;
  remains->length -= length;
  while (remains->length > 0 && *remains->path == '/')
    {
      remains->path++;
      remains->length--;
    }
  return 0;
}

/* The roots of the mounts that a lookup has entered, each one below the one before.  A mount cannot
   always see that it closes a circle, but a lookup sees its whole path.  */
struct descent
{
  unsigned count;
  uint64_t roots[LOOKUP_HOPS_MAX]; /* made of the numbers of file system and file; 0: not known */
};

enum { UNCHECKED_MOUNTS = 2 }; /* usual paths have no more, so they need no further request */

/* Adds ROOT, which stays the caller's.  Returns 0, EINTR, or ELOOP if ROOT lies below itself.  An
   identity port would not show that, because each relay gives it another name.  */
static int
descent_add (struct descent *descent, mach_port_t root)
{
  io_statbuf_t status;
  int error
      = descent->count < UNCHECKED_MOUNTS ? HURD_ENOENT : FORSAKABLE (io_stat (root, &status));
  const uint64_t scatter = 0x9e3779b97f4a7c15;
  uint64_t number = error ? 0 : status.st_fsid * scatter + status.st_ino;

  for (unsigned i = 0; i < descent->count; i++)
    if (number != 0 && descent->roots[i] == number)
      return HURD_ELOOP;
  descent->roots[descent->count++] = number;
  return error == HURD_EINTR ? error : 0;
}

/* Appending destroys nothing, and a program that has lost a lock must be able to log that.  */
static bool
may_overwrite (int flags)
{
  return flags & HURD_O_TRUNC || (flags & HURD_O_WRITE && !(flags & HURD_O_APPEND));
}

static int lookup_in_proc (const char *path, int flags, mach_port_t *port);

/* Looks up REMAINS in FOLDER if that is a descriptor, or a file that the C library writes.  ENOENT
   otherwise.  Not inline, because most lookups do not need this stack.  */
static int __attribute__ ((noinline))
lookup_own_in (const char *folder, struct remains remains, int flags, mach_port_t *port)
{
  char path[HURD_NAME_SIZE];
  const char *rest, *slash = folder[strlen (folder) - 1] == '/' ? "" : "/";

  if (snprintf (path, sizeof path, "%s%s%.*s", folder, slash, (int)remains.length, remains.path)
      >= HURD_NAME_SIZE)
    return HURD_ENOENT;
  int fd = fd_of_path (AT_FDCWD, path, &rest);
  return fd >= 0 && rest[0] == '\0' ? open_descriptor (fd, flags, port)
                                    : lookup_in_proc (path, flags, port);
}

/* Like follow_names.  `owned' is true once `directory' is another port than FROM.  */
static int
send_names (mach_port_t from, struct remains remains, int flags, unsigned mode, mach_port_t *result)
{
  struct descent descent;
  char names[2][HURD_NAME_SIZE];
  const char *path = names[1];
  mach_port_t directory = MACH_PORT_VALID (from) ? from : root_directory ();
  bool owned = !MACH_PORT_VALID (from);
  bool may_be_own = !(flags & LOOKUP_TO_SEND);
  const long begun_ns = posix_self ()->restarts ? posix_tick_without_files_ns () : 0;
  int error = next_names (&remains, names[1]);

  descent.count = 0;
  flags &= ~LOOKUP_TO_SEND;
  for (int hops = 0; error == 0; hops++)
    {
      char *retry_name = names[hops & 1];
      bool last = remains.length == 0;
      retry_type retry;
      mach_port_t found = MACH_PORT_NULL;

      if (hops == LOOKUP_HOPS_MAX)
        {
          error = HURD_ELOOP;
          break;
        }
      if (!MACH_PORT_VALID (directory))
        {
          /* Null: this task has no file system yet.  A dead server says nothing about the name.  */
          error = directory == MACH_PORT_NULL ? HURD_ENOENT : HURD_EIO;
          break;
        }
      if (last && may_overwrite (flags) && (error = lost_locks_check (directory)) != 0)
        break;
      error = request_lookup (directory, path, last ? flags : 0, mode, &retry, retry_name, &found);
      if (path[0] && (error == MIG_BAD_ID || error == HURD_EOPNOTSUPP))
        error = HURD_ENOTDIR; /* a terminal, pipe or socket */
      if (error)
        break;
      retry_name[HURD_NAME_SIZE - 1] = '\0';
      if (owned)
        drop_port (directory);
      directory = found;
      owned = true;
      path = retry_name;
      if (retry != FS_RETRY_NORMAL)
        descent.count = 0; /* ".." or a link has left a mount */
      else if (retry_name[0] != '\0' && MACH_PORT_VALID (found))
        error = descent_add (&descent, found);
      if (retry == FS_RETRY_MAGICAL)
        {
          const char *rest;
          int fd = strncmp (retry_name, "fd/", 3) == 0 ? fd_of_name (retry_name + 3, &rest)
                                                       : fd_of_path (AT_FDCWD, retry_name, &rest);

          drop_port (found);
          directory = MACH_PORT_NULL;
          if (strcmp (retry_name, "tty") == 0 && last && may_be_own)
            return controlling_open (flags, result);
          if (last && remains.guarded > 0)
            return HURD_ELOOP;
          if (fd >= 0 && may_be_own && rest[0] == '\0' && last)
            return open_descriptor (fd, flags, result);
          if (fd >= 0 && may_be_own && enter_descriptor (fd, &directory) == 0)
            {
              path = rest;
              continue;
            }
          if (retry_name[0] != '/')
            return HURD_ENOENT;
          error = !may_be_own ? HURD_ENOENT
                  : last      ? lookup_in_proc (retry_name, flags, result)
                              : lookup_own_in (retry_name, remains, flags, result);
          if (error != HURD_ENOENT)
            return error;
          error = 0;
          directory = root_directory ();
          path = skip_slashes (retry_name);
        }
      else if (retry_name[0] == '\0')
        {
          if (!MACH_PORT_VALID (found))
            return HURD_EIO; /* the server reports success but sent no port */
          if (last)
            {
              /* FS_RETRY_REAUTH asks for an exchange with an auth server.  Drove has none: the port
                 is good as it is, but it was not opened with FLAGS.  */
              if (retry == FS_RETRY_REAUTH)
                return begun_ns ? open_patiently (found, flags, begun_ns, result)
                                : open_again (found, flags, result);
              *result = found;
              return 0;
            }
          error = next_names (&remains, retry_name);
        }
    }
  if (owned)
    drop_port (directory);
  return error;
}

bool
lookup_refuses_link (int flags)
{
  return flags & (HURD_O_NOLINK | HURD_O_NOFOLLOW | HURD_O_NOTRANS)
         || (flags & HURD_O_CREAT && flags & HURD_O_EXCL);
}

/* Looks up LENGTH bytes of PATH from directory FROM, which stays the caller's; null means the root.

   A server can redirect a lookup to an absolute path, where the caller has all its permissions.  If
   FLAGS refuse a link as the last name, they refuse that too, with ELOOP.  An answer does not tell
   which name has caused it.  So after a redirection, the lookup is made again in two parts.  */
static int
follow_names (mach_port_t from, const char *path, size_t length, int flags, unsigned mode,
              mach_port_t *result)
{
  const char *slash = memrchr (path, '/', length), *name = slash ? slash + 1 : path;
  size_t name_length = path + length - name;
  bool is_dots = name_length <= 2 && memcmp (name, "..", name_length) == 0;
  struct remains remains = { path, length };
  int error;

  if (lookup_refuses_link (flags) && !is_dots)
    remains.guarded = name_length;
  error = send_names (from, remains, flags, mode, result);
  remains.splits = error == HURD_ELOOP && remains.guarded > 0 && slash;
  return remains.splits ? send_names (from, remains, flags, mode, result) : error;
}

int
lookup_from (mach_port_t from, const char *path, int flags, unsigned mode, mach_port_t *result)
{
  return follow_names (from, path, strlen (path), flags, mode, result);
}

/* Returns the directory where PATH starts, with a new reference.  */
static int
starting_point (int dirfd, const char *path, mach_port_t *directory)
{
  if (path[0] == '/')
    *directory = root_directory ();
  else if (dirfd == AT_FDCWD)
    *directory = current_directory ();
  else if (!port_of_descriptor (dirfd, directory))
    return HURD_EBADF;
  return MACH_PORT_VALID (*directory) ? 0 : HURD_ENOENT;
}

/* Looks up the first LENGTH bytes of PATH.  */
static int
lookup_part (int dirfd, const char *path, size_t length, int flags, unsigned mode,
             mach_port_t *port)
{
  mach_port_t directory;
  const char *names, *end = path + length;
  int fd = fd_of_path (dirfd, path, &names), error;

  if (fd >= 0 && names < end) /* NAMES keeps its slash, which asks for a directory */
    error = enter_descriptor (fd, &directory);
  else
    {
      error = starting_point (dirfd, path, &directory);
      names = skip_slashes (path) < end ? skip_slashes (path) : end;
    }
  if (error)
    return error;
  mode &= ~current_umask ();
  error = follow_names (directory, names, end - names, flags, mode, port);
  if (error == HURD_ENAMETOOLONG)
    error = lookup_by_names (directory, names, end - names, flags, mode, port);
  drop_port (directory);
  return error;
}

static int
check_path (const char *path)
{
  if (!path)
    return HURD_EFAULT;
  if (path[0] == '\0')
    return HURD_ENOENT;
  return strnlen (path, PATH_MAX) == PATH_MAX ? HURD_ENAMETOOLONG : 0;
}

/* Opens the PATH that /proc/PID/exe leads to.  Nothing is created if the program was removed.  */
static int
open_program (const char *path, int flags, mach_port_t *port)
{
  if (is_exclusive (flags))
    return HURD_EEXIST;
  return lookup_part (AT_FDCWD, path, strlen (path), flags & ~HURD_O_CREAT, 0, port);
}

/* Not inline, because most lookups do not need this stack.  */
static int __attribute__ ((noinline))
open_in_proc (const char *path, int flags, mach_port_t *port)
{
  char program[HURD_NAME_SIZE];
  int error;

  if (proc_is_process_folder (path))
    return open_empty_folder (flags, port);
  error = flags & HURD_O_NOLINK ? proc_link_make (path, port) : HURD_ENOENT;
  if (error != HURD_ENOENT)
    return error ? error : open_existing (*port, flags, port);
  if (proc_own_program (path, port))
    return open_existing (*port, flags, port);
  error = proc_program_path (path, program);
  if (error != HURD_ENOENT)
    return error ? error : open_program (program, flags, port);
  if (flags & HURD_O_WRITE && strcmp (path, PROC_MOUNTS) == 0)
    return HURD_ENOENT; /* the caller then opens the real file, which settrans writes */
  error = proc_file_make (path, port);
  if (error == 0 && flags & HURD_O_WRITE && !is_exclusive (flags))
    {
      drop_port (*port);
      return HURD_EACCES;
    }
  return error ? error : open_existing (*port, flags, port);
}

/* Looks up one of the files that the C library writes.  ENOENT if PATH is none of them.  That takes
   further lookups, whose links may lead back to /proc in a circle.  So these find no such file.  */
static int
lookup_in_proc (const char *path, int flags, mach_port_t *port)
{
  int error;

  if (strncmp (path, "/proc/", 6) != 0 || posix_self ()->looks_in_proc)
    return HURD_ENOENT;
  posix_self ()->looks_in_proc = true;
  error = open_in_proc (path, flags, port);
  posix_self ()->looks_in_proc = false;
  return error;
}

int
path_lookup (int dirfd, const char *path, int flags, unsigned mode, mach_port_t *port)
{
  int error = check_path (path);
  const char *rest;

  if (error)
    return error;
  error = lookup_in_proc (path, flags, port);
  if (error != HURD_ENOENT)
    return error;
  int fd = fd_of_path (dirfd, path, &rest);
  if (fd == FD_OF_CWD && rest[0] == '\0' && flags & HURD_O_NOLINK)
    return HURD_ENOENT; /* the directory has no path */
  if (fd >= 0 && rest[0] == '\0')
    return open_descriptor (fd, flags, port);
  if (path_is_fd_folder (dirfd, path))
    return open_empty_folder (flags, port);
  return lookup_part (dirfd, path, strlen (path), flags, mode, port);
}

int
path_lookup_at (int dirfd, const char *path, int at_flags, int flags, mach_port_t *port)
{
  if (at_flags & AT_EMPTY_PATH && path && path[0] == '\0')
    return starting_point (dirfd, path, port);
  return path_lookup (dirfd, path, flags | (at_flags & AT_SYMLINK_NOFOLLOW ? HURD_O_NOLINK : 0), 0,
                      port);
}

/* Tells whether PATH begins at a descriptor that is not known as a directory.  */
static bool
may_begin_at_file (int dirfd, const char *path)
{
  struct open_port *open_port = path[0] == '/' || dirfd == AT_FDCWD ? NULL : fd_get_named (dirfd);
  bool unknown = open_port && !open_port->is_directory;

  if (open_port)
    open_port_put (open_port);
  return unknown;
}

int
path_lookup_last (int dirfd, const char *path, struct last_name *last)
{
  size_t length, base;
  int error = check_path (path);

  if (error)
    return error;
  for (length = strlen (path); length > 0 && path[length - 1] == '/'; length--)
    ;
  for (base = length; base > 0 && path[base - 1] != '/'; base--)
    ;
  if (length - base >= sizeof last->name)
    return HURD_ENAMETOOLONG;
  memcpy (last->name, path + base, length - base);
  last->name[length - base] = '\0';
  last->slash = path[length] == '/';
  if (base == 0 && may_begin_at_file (dirfd, path))
    error = lookup_part (dirfd, ".", 1, LOOKUP_TO_SEND | HURD_O_NOTRANS, 0, &last->directory);
  else if (base == strspn (path, "/"))
    error = starting_point (dirfd, path, &last->directory);
  else
    error = lookup_part (dirfd, path, base, LOOKUP_TO_SEND, 0, &last->directory);
  if (error == 0 && (error = lost_locks_check (last->directory)) != 0)
    drop_port (last->directory);
  return error;
}
