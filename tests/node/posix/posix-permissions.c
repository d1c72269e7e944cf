/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The servers give a restricted port nothing by a detour, and access agrees with open.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/term.h>
#include <hurd/tioctl.h>
#include <hurd_abi.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"

enum { OWNER = 1000, STRANGER = 1001, KINDS = 2, TURNS = 4 };

/* Opens the directory PATH with only the given ids.  */
static int
open_as (const char *path, uid_t user, gid_t group)
{
  mach_port_t port = MACH_PORT_NULL;

  io_restrict_auth (file_name_lookup (path, O_RDONLY, 0), &port, &user, 1, &group, 1);
  return openport (port, O_RDONLY);
}

/* netmsg gives such ids to a peer that is listed `ro'.  */
static void
test_only_reading (void)
{
  int reader = open_as (".", OWNER, HURD_GID_READERS), writer = open_as (".", OWNER, OWNER);

  check (linkat (reader, "own", AT_FDCWD, "link", 0) < 0 && errno == EPERM,
         "a port that only reads gives its file no further name", "errno %d", errno);
  check (linkat (open_as (".", STRANGER, STRANGER), "own", AT_FDCWD, "link", 0) < 0
             && errno == EPERM,
         "... nor does a stranger's", "errno %d", errno);
  check (linkat (writer, "own", AT_FDCWD, "second", 0) == 0, "... but the owner's does", "errno %d",
         errno);
}

static bool
has_its_own_parent (bool only_reads)
{
  int directory = open_as (".", OWNER, only_reads ? HURD_GID_READERS : OWNER);
  int error = mkdirat (directory, "below/../new", 0777) == 0 ? 0 : errno;

  rmdir ("new");
  close (directory);
  return error == (only_reads ? EACCES : 0);
}

/* TRANSLATOR meets each kind of user first, and each after the other one.  */
static void
test_parent (const char *translator, const char *name)
{
  char command[128];
  int good = 0;

  snprintf (command, sizeof command, "settrans -afgc below %s", translator);
  for (int first = 0; first < KINDS && system (command) == 0; first++)
    for (int turn = 0; turn < TURNS; turn++)
      good += has_its_own_parent ((first + turn) % KINDS);
  check (good == KINDS * TURNS, name, "%d answers were right", good);
}

/* COMMAND makes the file below a new disk.  */
static void
test_new_disk (const char *command, mode_t mode, const char *name)
{
  struct stat top = {};

  if (!system (command) && !system ("chown 5:6 new && settrans -a new /hurd/tmpfs"))
    stat ("new", &top);
  check (top.st_mode == (S_IFDIR | mode) && top.st_uid == 5 && top.st_gid == 6, name,
         "mode %o, owner %d:%d", top.st_mode, top.st_uid, top.st_gid);
  system ("settrans -fg new; rm -r new");
}

static int
watch_as (uid_t user)
{
  mach_port_t file
      = file_name_lookup_under (getdport (open_as (".", user, user)), "own", O_PATH, 0);

  return file_notice_changes (file, mach_reply_port (), MACH_MSG_TYPE_MAKE_SEND);
}

static void
test_closed_files (void)
{
  int stranger = open_as (".", STRANGER, STRANGER);

  check (watch_as (STRANGER) == HURD_EACCES && watch_as (OWNER) == 0,
         "only a file's readers learn where it is written", "%#x", watch_as (STRANGER));
  check (openat (stranger, "tty", O_RDWR) < 0 && errno == EACCES,
         "the mode of a device for /dev/tty holds", "errno %d", errno);
  check (access ("/dev/time", R_OK) == 0 && access ("/servers/exec", R_OK | W_OK) == 0,
         "access allows what a simple server lets everybody open", "errno %d", errno);
}

/* The session's port opens the terminal as its owner.  */
static void
test_terminal_of_another (void)
{
  int master, slave;
  char name[64];
  mach_port_t ctty;

  openpty (&master, &slave, name, NULL, NULL);
  fchmod (slave, 0644);
  int reader = openat (open_as ("/dev/pts", STRANGER, STRANGER), strrchr (name, '/') + 1,
                       O_RDONLY | O_NOCTTY);
  check (ioctl (reader, TIOCSCTTY, 0) < 0 && errno == EPERM,
         "a reader cannot claim another user's terminal", "errno %d", errno);
  check (ioctl (slave, TIOCSCTTY, 0) == 0 && term_getctty (getdport (reader), &ctty) == HURD_EBADF,
         "... nor get its session's port", "errno %d", errno);
  check (tioctl_tiocspgrp (getdport (reader), 1) == HURD_ENOTTY, "... nor choose its foreground",
         "it can");
}

/* Tells whether a sync of everything by DIRECTORY fetches a changed page of the file FD.  A
   returned page sets the file's time.  The request does not ask to wait.  */
static bool
sync_reaches (int directory, int fd)
{
  char *page = mmap (NULL, 1, PROT_WRITE, MAP_SHARED, fd, 0);
  struct stat status = {};

  futimens (fd, (struct timespec[2]){});
  ++*page;
  file_syncfs (getdport (directory), FALSE, TRUE);
  fstat (fd, &status);
  return status.st_mtime != 0;
}

/* A sync slows the writers of mapped files, also on other machines.  */
static void
test_syncs (void)
{
  int stranger = open_as (".", STRANGER, STRANGER), reader = open_as (".", 0, HURD_GID_READERS);
  int fd = open ("own", O_RDWR);
  mach_port_t translator = silent_port (), below = getdport (creat ("translated", 0600));
  struct message request;

  ftruncate (fd, 1);
  check (sync_reaches (open_as (".", OWNER, OWNER), fd), "a user's sync fetches that user's pages",
         "it does not");
  int error = file_set_translator (below, 0, HURD_FS_TRANS_SET, 0, NULL, 0, translator,
                                   MACH_MSG_TYPE_COPY_SEND);
  check (!sync_reaches (stranger, fd) && !sync_reaches (reader, fd), "... but not those of others",
         "it does");
  check (error == 0 && !receive (translator, &request, 0), "... and it reaches no translator",
         "error %x", error);
  mach_port_destroy (mach_task_self (), translator);
  check (file_sync (getdport (openat (stranger, "own", O_PATH)), TRUE, FALSE) == HURD_EBADF,
         "a stranger cannot sync a file by its name alone", "it can");
}

int
main (void)
{
  int status = -1;

  if (fork () > 0) /* the leader of a group cannot begin a session */
    return wait (&status) < 0 || status != 0;
  if (setsid () < 0
      || system ("mkdir -m 777 /tmp/permissions && cd /tmp/permissions && : >own && chmod 600 own"
                 " && chown 1000 own && mknod -m 600 tty c 5 0")
      || chdir ("/tmp/permissions"))
    return 1;
  test_only_reading ();
  test_parent ("/hurd/tmpfs", "above a translator, only the reader's changes are refused");
  system ("netmsg -s /tmp");
  test_parent ("netmsg localhost", "... also above a mount");
  test_new_disk ("mkdir -m 1700 new", 01700, "a disk has the mode and owner of its mount point");
  test_new_disk (": >new && chmod 640 new", 0750, "... and a file's readers may search it");
  test_closed_files ();
  test_syncs ();
  test_terminal_of_another ();
  system ("settrans -fg below; netmsg stop; rm -r /tmp/permissions");
  return check_result ("posix-permissions");
}
