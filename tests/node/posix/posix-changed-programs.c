/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A program's file can be changed after a run, and the next exec sees the change.  A running
   program keeps its own file.  */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include "check.h"
#include "silent.h"

enum { PAGE = 4096, SAME_PROGRAM = 7 };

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

/* Runs COMMAND, which takes this program's name away.  A child then executes the program again.  */
static int
outlive_name (const char *command)
{
  struct stat before, after;
  int status = -1;

  if (stat (PROGRAM, &before) || system (command)
      || fstat (open ("/proc/self/exe", O_RDONLY), &after) || after.st_ino != before.st_ino)
    return 1;
  if (fork () == 0)
    _exit (execl ("/proc/self/exe", "again", NULL));
  wait (&status);
  return status != SAME_PROGRAM << 8;
}

/* Runs a copy of this program, which runs the shell's command CHANGE.  */
static void
test_own_file (const char *change, const char *name)
{
  char command[200];

  snprintf (command, sizeof command,
            "cp /tests/posix-changed-programs " PROGRAM " && " PROGRAM " '%s'", change);
  int status = system (command);
  check (status == 0, name, "status %#x", status);
  system ("rm -f " PROGRAM "*");
}

int
main (int argc, char **argv)
{
  if (strcmp (argv[0], "again") == 0)
    return SAME_PROGRAM;
  if (argc > 1)
    return outlive_name (argv[1]);
  test_own_file ("rm " PROGRAM, "/proc/self/exe is the program's file after its removal");
  test_own_file ("mv " PROGRAM " " PROGRAM ".old; cp /bin/true " PROGRAM,
                 "... and after another file has got its name");
  test_patched_program (false, "exec sees a change through a mapping");
  test_patched_program (true, "... also if the program ran while it was mapped");
  test_long_program ();
  return check_result ("posix-changed-programs");
}
