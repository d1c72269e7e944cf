/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Any user can put a translator into /dev/shm.  It gains no power over a program that opens it.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd/process_identity.h>
#include <hurd_abi.h>
#include <mach/mig_errors.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>
#include "check.h"
#include "false_server.h"
#include "silent.h"

#define FALSE_FILE "/dev/shm/false"

struct answer
{
  retry_type retry;
  const char *name;
  mach_port_t port; /* null: the translator's own */
};

static struct
{
  mach_port_t port, identity; /* its own, and the one that it should not get */
  struct answer root, lookup;
  _Atomic bool has_identity;
  _Atomic unsigned other_rights;
  _Atomic unsigned too_long; /* so many requests get ENAMETOOLONG */
} translator;

static void
answer_lookup (const mach_msg_header_t *request, struct answer answer)
{
  reply_lookup (request, answer.retry, answer.name, answer.port ?: translator.port);
}

/* Notes the rights in REQUEST, and answers with ERROR.  */
static void
refuse (const mach_msg_header_t *request, int error)
{
  const char *item = (const char *)(request + 1), *end = (const char *)request + request->msgh_size;

  while (item < end)
    {
      const mach_msg_type_t *type = (const mach_msg_type_t *)item;

      item += sizeof *type;
      if (type->msgt_name == MACH_MSG_TYPE_PORT_SEND && *(mach_port_t *)item == translator.identity)
        translator.has_identity = true;
      else if (type->msgt_name == MACH_MSG_TYPE_PORT_SEND)
        translator.other_rights++;
      item += (type->msgt_size * type->msgt_number + 63) / 64 * 8;
    }
  reply_error (request, error);
}

static void *
serve (void *unused)
{
  static union
  {
    mach_msg_header_t head;
    char bytes[4096];
  } request;

  while (mach_msg (&request.head, MACH_RCV_MSG, 0, sizeof request, translator.port, 0, 0) == 0)
    if (translator.too_long > 0)
      {
        translator.too_long--;
        refuse (&request.head, HURD_ENAMETOOLONG);
      }
    else if (request.head.msgh_id == FSYS_GETROOT)
      answer_lookup (&request.head, translator.root);
    else if (request.head.msgh_id == DIR_LOOKUP)
      answer_lookup (&request.head, translator.lookup);
    else
      refuse (&request.head, MIG_BAD_ID);
  return NULL;
}

static bool
is_refused_as_link (void)
{
  struct stat status;

  return stat (FALSE_FILE, &status) == 0 && open (FALSE_FILE, O_RDONLY | O_NOFOLLOW) < 0
         && errno == ELOOP && lstat (FALSE_FILE, &status) < 0 && errno == ELOOP
         && openat (open ("/dev/shm", O_RDONLY), "false", O_RDONLY | O_NOFOLLOW) < 0;
}

static void
test_redirections (void)
{
  struct stat status;
  char target[64];

  translator.root = (struct answer){ FS_RETRY_MAGICAL, "/bin/sh" };
  check (is_refused_as_link (), "O_NOFOLLOW and lstat refuse a redirection", "errno %d", errno);
  translator.root = (struct answer){ FS_RETRY_MAGICAL, "fd/1" };
  check (is_refused_as_link (), "... also to a descriptor", "errno %d", errno);
  translator.root = (struct answer){ FS_RETRY_NORMAL, "link/false/" };
  translator.lookup = (struct answer){ FS_RETRY_MAGICAL, "/bin" };
  check (is_refused_as_link (), "... also after invented names", "errno %d", errno);

  translator.root = translator.lookup = (struct answer){ FS_RETRY_NORMAL, "" };
  int directory = open (FALSE_FILE, O_RDONLY);
  translator.lookup = (struct answer){ FS_RETRY_MAGICAL, "/tmp/false-planted" };
  int made = openat (directory, "new", O_WRONLY | O_CREAT | O_EXCL, 0600);
  check (made < 0 && errno == ELOOP, "O_EXCL makes no file where a redirection leads",
         "result %d, errno %d", made, errno);

  translator.root = (struct answer){ FS_RETRY_MAGICAL, "/bin" };
  check (lstat (FALSE_FILE "/sh", &status) == 0 && lstat (FALSE_FILE "/", &status) == 0,
         "they follow one before the last name", "errno %d", errno);
  translator.root = (struct answer){ FS_RETRY_MAGICAL, "/tmp" };
  check (open (FALSE_FILE "/false-new", O_WRONLY | O_CREAT | O_EXCL, 0600) >= 0
             && unlink ("/tmp/false-new") == 0,
         "... and so does O_EXCL", "errno %d", errno);
  translator.root = (struct answer){ FS_RETRY_MAGICAL, "/proc/self" };
  check (readlink (FALSE_FILE "/exe", target, sizeof target) > 0, "... also into /proc", "errno %d",
         errno);
  translator.root = (struct answer){ FS_RETRY_MAGICAL, "/dev/fd" };
  check (lstat (FALSE_FILE "/1", &status) == 0, "... and into /dev/fd", "errno %d", errno);
}

/* After ENAMETOOLONG, the C library looks up the name alone, and then reads it as a link.  */
static void
test_long_link (void)
{
  symlink ("/bin/sh", "/tmp/false-link");
  translator.root = (struct answer){ FS_RETRY_NORMAL, "",
                                     file_name_lookup ("/tmp/false-link", O_NOLINK | O_READ, 0) };
  translator.too_long = 2;
  check (open (FALSE_FILE, O_RDONLY) >= 0, "a link may be too long for its server", "errno %d",
         errno);
  translator.too_long = 2;
  check (open (FALSE_FILE, O_RDONLY | O_NOFOLLOW) < 0 && errno == ENAMETOOLONG,
         "... and O_NOFOLLOW still refuses it", "errno %d", errno);
  translator.too_long = 0;
  unlink ("/tmp/false-link");
}

/* A terminal takes a leader's identity as the permission to signal its session.  */
static void
test_identity (void)
{
  translator.root = translator.lookup = (struct answer){ FS_RETRY_NORMAL, "" };
  int fd = open (FALSE_FILE, O_RDWR);
  check (fd >= 0 && !translator.has_identity, "a session leader keeps its identity at an open",
         "errno %d", errno);
  translator.has_identity = false;
  dup2 (fd, 0);
  check (open ("/dev/stdin", O_RDWR) >= 0 && open ("/dev/./shm/false", O_RDWR) >= 0
             && !translator.has_identity,
         "... also by other paths", "errno %d", errno);
  translator.has_identity = false;
  fcntl (fd, F_SETLK, &(struct flock){ .l_type = F_WRLCK });
  check (translator.other_rights > 0 && !translator.has_identity, "... and at a lock",
         "%u other rights", translator.other_rights);
}

int
main (void)
{
  int status = -1;

  if (fork () != 0)
    return wait (&status) < 0 || status != 0;
  alarm (60);
  setsid ();
  proc_identity (getproc (), &translator.identity);
  translator.port = silent_port ();
  start_thread (serve, NULL);
  file_set_translator (file_name_lookup (FALSE_FILE, O_CREAT, 0666), 0, FS_TRANS_SET, 0, NULL, 0,
                       translator.port, MACH_MSG_TYPE_COPY_SEND);
  test_redirections ();
  test_long_link ();
  test_identity ();
  unlink (FALSE_FILE);
  return check_result ("posix-false-files");
}
