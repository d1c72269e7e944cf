/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A program's file can be changed after a run, and the next exec sees the change.  */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include "check.h"
#include "silent.h"

enum { PAGE = 4096 };

#define PROGRAM "/tmp/posix-changed-programs"

/* Returns a copy of /bin/true with at least BYTES.  It is so old that the exec server may keep its
   image.  */
static int
old_program (off_t bytes)
{
  system ("cp /bin/true " PROGRAM);
  int fd = open (PROGRAM, O_RDWR);

  if (posix_fallocate (fd, 0, bytes))
    return -1;
  futimens (fd, (struct timespec[]){ { 1 }, { 1 } });
  return fd;
}

/* Returns the program's exit code, or the errno of exec.  */
static int
run_program (void)
{
  int status = -1;
  pid_t pid = fork ();

  if (pid == 0)
    {
      execl (PROGRAM, "true", NULL);
      _exit (errno);
    }
  waitpid (pid, &status, 0);
  return WIFEXITED (status) ? WEXITSTATUS (status) : -1;
}

/* tmpfs does not copy so long a file for those who run it.  It learns a moment later that the
   program has ended.  */
static void
test_long_program (void)
{
  enum { BYTES = (64 << 20) + PAGE, LIMIT_MS = 2000 };
  int fd = old_program (BYTES), code = run_program (), written;

  for (int ms = 0; (written = pwrite (fd, "x", 1, BYTES)) < 0 && ms < LIMIT_MS;
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  check (code == 0 && written == 1, "a long program can be changed after its end",
         "code %d, errno %d", code, errno);
  close (fd);
  unlink (PROGRAM);
}

/* The file is mapped after its first run, and stays mapped.  */
static void
test_patched_program (bool runs_while_mapped, const char *name)
{
  int fd = old_program (1), before = run_program ();
  char *at = mmap (NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

  if (runs_while_mapped)
    before |= run_program ();
  *at = 0;
  int after = run_program ();
  check (before == 0 && after == ENOEXEC, name, "code %d, then %d", before, after);
  munmap (at, PAGE);
  close (fd);
  unlink (PROGRAM);
}

int
main (void)
{
  test_patched_program (false, "exec sees a change through a mapping");
  test_patched_program (true, "... also if the program ran while it was mapped");
  test_long_program ();
  return check_result ("posix-changed-programs");
}
