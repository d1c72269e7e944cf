/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A small file system: its space comes back, and it can be tidied up when it is full.  */
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/uio.h>
#include <unistd.h>
#include "check.h"

enum { MIB = 1 << 20, TRIES = 150, PAUSE_US = 100000, NAMES = 4096, OPENS = 20 };

static long
free_bytes (void)
{
  struct statvfs room;

  return statvfs (".", &room) ? -1 : (long)(room.f_bfree * room.f_frsize);
}

/* Runs a copy of this program that has BYTES.  The exec server keeps only old files.  */
static bool
run_copy (long bytes)
{
  system ("cp /tests/posix-space program");
  int fd = open ("program", O_WRONLY), error = posix_fallocate (fd, 0, bytes);

  futimens (fd, (struct timespec[]){ { 1, 0 }, { 1, 0 } });
  close (fd);
  return !error && system ("./program end") == 0;
}

static void
test_ended_programs (void)
{
  long enough = free_bytes () - MIB / 2;
  bool ran = run_copy (3 * MIB);
  int fd = open ("program", O_WRONLY), tries;

  for (tries = 0; tries < TRIES && write (fd, "x", 1) != 1; tries++)
    usleep (PAUSE_US);
  check (ran && tries < TRIES, "an ended program needs no room for a copy", "errno %d", errno);
  close (fd);
  ran = run_copy (MIB);
  truncate ("program", 0);
  for (tries = 0; tries < TRIES && free_bytes () < enough; tries++)
    usleep (PAUSE_US);
  check (ran && tries < TRIES, "an overwritten program frees its space", "%ld", free_bytes ());
}

/* Returns NUMBER as a name of LENGTH bytes, in NAME.  */
static char *
numbered (char *name, int length, int number)
{
  snprintf (name, NAME_MAX + 1, "%0*d", length, number);
  return name;
}

static void
test_renaming (void)
{
  static char block[MIB / 4];
  char old[NAME_MAX + 1], new[NAME_MAX + 1];
  int fd = creat ("a", 0600), count = 0;

  mkdir ("folder", 0700);
  while (count < NAMES / 8)
    link ("a", numbered (new, 4, count++));
  while (write (fd, block, sizeof block) > 0)
    continue;
  while (count < NAMES && link ("a", numbered (new, 4, count)) == 0)
    count++;
  check (count < NAMES && errno == ENOSPC, "the file system is full", "errno %d", errno);
  check (!rename ("a", "b") && !rename ("b", "longer") && !rename ("longer", "folder/a"),
         "... but files can be renamed", "errno %d", errno);
  for (count = 0; !rename (numbered (old, 4, count), numbered (new, NAME_MAX, count));)
    count++;
  check (errno == ENOSPC && access (old, F_OK) == 0, "... names cannot grow without limit",
         "errno %d", errno);
  check (!rename (numbered (old, NAME_MAX, 0), numbered (new, NAME_MAX, NAMES)),
         "... and an equally long name always fits", "errno %d", errno);
  close (fd);
}

static bool
is_listed (const char *point)
{
  char command[64];

  snprintf (command, sizeof command, "grep -q ' %s ' /proc/mounts", point);
  return system (command) == 0;
}

static void
test_mount_table (void)
{
  int made = system ("mkdir 'a b' idle && settrans idle /hurd/tmpfs && settrans -a a* /hurd/tmpfs"
                     " && pidof tmpfs | xargs -n 1 | sort -n | tail -n 1 >pid");
  int tries = 0;

  check (!made && is_listed ("/tmp/space/a.040b"), "a mount is listed", "status %#x", made);
  check (!rename ("a b", "c") && !is_listed ("/tmp/space/a.040b") && system ("df >/dev/null") == 0
             && !rename ("c", "a b") && is_listed ("/tmp/space/a.040b"),
         "... but not by a path that it has left", "errno %d", errno);
  check (!system ("mv 'a b' c && df c/. | grep -q ' /tmp/space/c$'; s=$?; mv c 'a b'; exit $s"),
         "df finds a mount that the table lacks", "it does not");
  check (!system ("mkdir late && settrans late /hurd/tmpfs && kill -STOP $(cat pid)"
                  " && timeout 20 df late | grep -q ' /tmp/space/late$'"),
         "... and does not ask another mount, which may be silent", "it does");
  check (!system ("settrans -g late") && is_listed ("/tmp/space/late"),
         "a passive mount stays listed when its translator has gone away", "it does not");
  check (!system ("showtrans -s late/ && settrans late/ && ! showtrans -s late"),
         "showtrans and settrans take a slash behind a mount point", "they do not");
  check (!system ("ln -s late/ near && ln -s /tmp/space/near far && settrans -a far /hurd/tmpfs")
             && is_listed ("/tmp/space/late"),
         "settrans follows symbolic links to a mount point", "it does not");
  check (!system ("settrans -g far/ && settrans far /hurd/tmpfs && showtrans far/ | grep -q tmpfs"
                  " && settrans far && ! showtrans -s late"),
         "... also to remove a mount, or to set a passive one", "it does not");
  check (!system ("settrans -ac made /hurd/tmpfs") && is_listed ("/tmp/space/made")
             && !system ("settrans -g made/"),
         "a mount is listed if settrans has made its node", "it is not");
  check (!system ("settrans -c broken /missing && ! rm -f broken 2>/dev/null && settrans broken"
                  " && rm broken"),
         "a file does not seem absent because its translator's program is", "it does");
  system ("kill -KILL $(cat pid)");
  while (is_listed ("/tmp/space/a.040b") && ++tries < TRIES)
    usleep (PAUSE_US);
  check (tries < TRIES, "a mount is not listed after its translator was killed", "it is");
  check (is_listed ("/") && is_listed ("/tmp/space") && is_listed ("/tmp/space/idle"),
         "... while the others stay", "one is missing");
  system ("settrans idle; rm -r idle late near far made 'a b' pid");
}

/* The shell waits until the server is dead, and then starts a new program.  */
static void
test_dead_directory (void)
{
  check (!system ("mkdir dead && settrans -a dead /hurd/tmpfs && cd dead && : >file"
                  " && settrans -fg /tmp/space/dead && while [ -e file ]; do :; done"
                  " && rm -f file 2>&1 | grep -q 'I/O error'"),
         "a program that inherits a dead directory does not take its files for removed", "it does");
  rmdir ("dead");
}

/* The server dies while the descriptor waits in the socket.  */
static void
test_received_dead_directory (void)
{
  union
  {
    struct cmsghdr head;
    char room[CMSG_SPACE (sizeof (int))];
  } rights = {
    { .cmsg_len = CMSG_LEN (sizeof (int)), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS }
  };
  struct msghdr message = { .msg_iov = &(struct iovec){ &(char){ 0 }, 1 },
                            .msg_iovlen = 1,
                            .msg_control = &rights,
                            .msg_controllen = sizeof rights };
  int *fd = (int *)CMSG_DATA (&rights.head), ends[2], here = open (".", O_RDONLY);
  struct stat status;

  system ("mkdir dead && settrans -a dead /hurd/tmpfs");
  *fd = open ("dead", O_RDONLY | O_CLOEXEC);
  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  sendmsg (ends[0], &message, 0);
  system ("settrans -fg dead");
  while (fstat (*fd, &status) == 0)
    usleep (10000);
  *fd = -1;
  recvmsg (ends[1], &message, 0);
  int error = fstatat (*fd, "file", &status, 0) < 0 ? errno : 0;
  check (error == EIO, "... nor does a program that receives one", "errno %d", error);
  error = fchdir (*fd) < 0 ? errno : 0;
  check (error == EIO, "... and fchdir does not take it for the root", "errno %d", error);
  fchdir (here);
  rmdir ("dead");
}

/* Long writes and write locks each need a further open of their file.  */
static void
test_no_more_opens (void)
{
  static char block[MIB + 1];
  const uid_t user = 1000;
  mach_port_t file, another;

  system ("mkdir few && settrans -a few /hurd/tmpfs 8000000");
  int fd = open ("few/log", O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  fchown (fd, user, 0);
  io_restrict_auth (getdport (fd), &file, &user, 1, NULL, 0);
  fd = openport (file, O_WRONLY);
  while (io_duplicate (file, &another) == 0)
    continue;
  long written = writev (fd, (struct iovec[]){ { block, 0 }, { block, sizeof block } }, 2);
  check (written == MIB, "an append that cannot exclude others is one message", "%ld", written);
  int error = posix_fallocate (fd, MIB, 2);
  check (error == ENFILE, "... and posix_fallocate writes nothing", "error %d", error);
  error = lockf (fd, F_TLOCK, 0) < 0 ? errno : 0;
  check (error == ENOLCK, "... and a write lock is refused", "error %d", error);
  close (fd);
  system ("settrans -fg few; rmdir few");
}

/* Maps empty files until the disk refuses even a short one.  */
static void
test_many_mapped_files (void)
{
  const uid_t user = 1000;
  int mapped = 0, opens = 0;

  system ("mkdir mapped && settrans -a mapped /hurd/tmpfs 8000000");
  mach_port_t top = file_name_lookup ("mapped", O_RDONLY, 0), port;
  for (long bytes = 64l * MIB; bytes >= getpagesize () && mapped < NAMES;)
    {
      int fd = open ("mapped", O_TMPFILE | O_RDWR, 0600);

      if (ftruncate (fd, bytes) || mmap (NULL, 1, PROT_READ, MAP_SHARED, fd, 0) == MAP_FAILED)
        bytes -= bytes / 8;
      else
        mapped++;
      close (fd);
    }
  while (opens < OPENS && io_restrict_auth (top, &port, &user, 1, NULL, 0) == 0)
    opens++;
  check (mapped > 0 && mapped < NAMES && opens == OPENS,
         "mapped files leave room for any user's opens", "%d mapped, %d opens", mapped, opens);
  system ("settrans -fg mapped; rmdir mapped");
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    return 0;
  if (system ("mkdir -p /tmp/space && settrans -a /tmp/space /hurd/tmpfs --no-promises 5000000")
      || chdir ("/tmp/space"))
    return 1;
  check (system ("df . | grep -q '^/hurd/tmpfs '") == 0, "df shows no option or size as a name",
         "it does");
  test_no_more_opens ();
  test_many_mapped_files ();
  test_mount_table ();
  test_dead_directory ();
  test_received_dead_directory ();
  test_ended_programs ();
  test_renaming ();
  chdir ("/");
  system ("settrans -fg /tmp/space; rmdir /tmp/space");
  return check_result ("posix-space");
}
