/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the shared memory of System V.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ipc.h>
#include <sys/mman.h>
#include <sys/shm.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "kill_and_wait.h"
#include "status_of.h"

enum { KEY = 0x5376, BYTES = 10000 };

static int
attachments (int id)
{
  struct shmid_ds status;

  return shmctl (id, IPC_STAT, &status) == 0 ? (int)status.shm_nattch : -errno;
}

static void
test_segment_names (void)
{
  struct shmid_ds status;
  int id, private, other;

  shmctl (shmget (KEY, 0, 0), IPC_RMID, NULL);
  check (shmget (KEY, BYTES, 0) < 0 && errno == ENOENT, "no-such-key", "errno %d", errno);
  id = shmget (KEY, BYTES, IPC_CREAT | 0640);
  check (id >= 0 && shmget (KEY, 0, 0) == id, "shmget", "id %d, errno %d", id, errno);
  check (shmget (KEY, BYTES, IPC_CREAT | IPC_EXCL | 0640) < 0 && errno == EEXIST, "IPC_EXCL",
         "errno %d", errno);
  check (shmget (KEY, BYTES + 1, 0) < 0 && errno == EINVAL, "a-segment-that-is-too-small",
         "errno %d", errno);
  check (shmctl (id, IPC_STAT, &status) == 0 && status.shm_segsz == BYTES
             && status.shm_perm.mode == 0640 && status.shm_perm.key == KEY
             && status.shm_cpid == getpid () && status.shm_nattch == 0,
         "shmctl-IPC_STAT", "%zu bytes, mode %o", status.shm_segsz, status.shm_perm.mode);
  status.shm_perm.mode = 0600;
  check (shmctl (id, IPC_SET, &status) == 0 && shmctl (id, IPC_STAT, &status) == 0
             && status.shm_perm.mode == 0600,
         "shmctl-IPC_SET", "mode %o", status.shm_perm.mode);
  private = shmget (IPC_PRIVATE, 1, 0600);
  other = shmget (IPC_PRIVATE, 1, 0600);
  check (private >= 0 && private != id && other >= 0 && other != private, "IPC_PRIVATE", "errno %d",
         errno);
  shmctl (other, IPC_RMID, NULL);
  shmctl (private, IPC_RMID, NULL);
  check (shmctl (id, IPC_RMID, NULL) == 0 && shmget (KEY, 0, 0) < 0 && errno == ENOENT
             && shmat (id, NULL, 0) == (void *)-1 && errno == EINVAL,
         "a-removed-segment", "errno %d", errno);
}

static void
test_attaching (void)
{
  int id = shmget (IPC_PRIVATE, BYTES, 0600);
  char *first = shmat (id, NULL, 0), *second = shmat (id, NULL, SHM_RDONLY), *third;
  int status;
  pid_t pid;

  check (first != (void *)-1 && second != (void *)-1 && first[BYTES - 1] == 0, "shmat", "errno %d",
         errno);
  strcpy (first + BYTES - 6, "hello");
  check (strcmp (second + BYTES - 6, "hello") == 0, "two-attachments", "%s", second + BYTES - 6);
  check (shmat (id, first, 0) == (void *)-1 && errno == EINVAL, "an-address-in-use", "errno %d",
         errno);
  check (shmdt (second) == 0 && shmdt (second) < 0 && errno == EINVAL && attachments (id) == 1,
         "shmdt", "errno %d, %d attachments", errno, attachments (id));
  third = shmat (id, second + 1, SHM_RND);
  check (third == second, "SHM_RND", "%p, not %p", third, second);
  shmdt (third);

  pid = fork ();
  if (pid == 0)
    {
      first[0] = attachments (id);
      for (;;)
        pause ();
    }
  while (first[0] == 0)
    usleep (1000);
  status = first[0];
  kill_and_wait (pid);
  check (status == 2 && attachments (id) == 1, "a-child-is-attached-until-it-is-killed",
         "%d, then %d", status, attachments (id));

  check (shmctl (id, IPC_RMID, NULL) == 0 && strcmp (first + BYTES - 6, "hello") == 0
             && attachments (id) == 1,
         "a-removed-segment-stays-attached", "%d attachments", attachments (id));
  pid = fork ();
  if (pid == 0)
    {
      first[1] = 7;
      _exit (shmdt (first));
    }
  check (status_of (pid) == 0 && first[1] == 7, "its-children-share-it", "%d", first[1]);
  shmdt (first);
  check (attachments (id) == -EINVAL, "the-last-shmdt-ends-it", "%d", attachments (id));
}

static void
test_unmapping (void)
{
  enum { PAGE = 4096 };
  int id = shmget (IPC_PRIVATE, BYTES, 0600), small = shmget (IPC_PRIVATE, PAGE, 0600);
  char *place = shmat (id, NULL, 0);

  mmap (place + PAGE, PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  check (shmdt (place) == 0 && msync (place + PAGE, PAGE, MS_ASYNC) == 0
             && msync (place + 2 * PAGE, PAGE, MS_ASYNC) < 0,
         "shmdt-leaves-other-memory-alone", "errno %d", errno);
  /* The third attachment gets the first entry of the table, before that of SMALL.  */
  shmat (id, place, SHM_REMAP);
  shmat (id, place, SHM_REMAP);
  check (shmat (id, place, SHM_REMAP) == place && attachments (id) == 1, "SHM_REMAP-detaches",
         "%d attachments", attachments (id));
  shmat (small, place, SHM_REMAP);
  check (shmdt (place) == 0 && attachments (small) == 0 && attachments (id) == 1,
         "shmdt-ends-the-segment-at-its-address", "%d attachments", attachments (small));
  shmctl (small, IPC_RMID, NULL);
  munmap (place, BYTES);
  check (shmdt (place) < 0 && attachments (id) == 0, "munmap-detaches", "%d attachments",
         attachments (id));
  shmctl (id, IPC_RMID, NULL);
}

/* A new program has no attachments, though its process is the same.  */
static void
test_exec (const char *program)
{
  int id = shmget (IPC_PRIVATE, BYTES, 0600), status;
  pid_t pid = fork ();
  char text[20];

  if (pid == 0)
    {
      shmat (id, NULL, 0);
      sprintf (text, "%d", id);
      execl (program, program, text, NULL);
      _exit (99);
    }
  status = status_of (pid);
  check (status == 0, "exec-detaches", "status 0x%x", status);
  shmctl (id, IPC_RMID, NULL);
}

/* A child uses and removes a segment after its chroot, and makes another one.  */
static void
test_chroot (void)
{
  int old = shmget (IPC_PRIVATE, BYTES, 0600);
  pid_t pid = fork ();

  if (pid == 0)
    _exit (chroot ("/var/empty") || shmat (old, NULL, 0) == (void *)-1
           || shmctl (old, IPC_RMID, NULL) || shmget (KEY + 1, BYTES, IPC_CREAT | 0600) < 0);
  int status = status_of (pid), made = shmget (KEY + 1, 0, 0);
  check (status == 0 && attachments (made) == 0, "segments-outlast-chroot", "status 0x%x", status);
  shmctl (made, IPC_RMID, NULL);
}

int
main (int count, char **arguments)
{
  setlinebuf (stdout);
  if (count > 1) /* test_exec's program */
    return attachments (atoi (arguments[1]));
  test_segment_names ();
  test_attaching ();
  test_unmapping ();
  test_exec (arguments[0]);
  test_chroot ();
  return check_result ("posix-sysv-memory");
}
