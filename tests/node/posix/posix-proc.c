/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the files in /proc.  */
#define _GNU_SOURCE
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include "check.h"
#include "error_of.h"

static const char directory[] = "/tmp/posix-proc";

/* Tells whether this program's own file is /tests/posix-proc.  */
static bool
knows_itself (void)
{
  char path[64] = "";
  return readlink ("/proc/self/exe", path, sizeof path - 1) > 0
         && strcmp (path, "/tests/posix-proc") == 0 && access ("/proc/self/exe", X_OK) == 0;
}

/* Tells whether a line of PATH contains TEXT.  */
static bool
has_line (const char *path, const char *text)
{
  char line[256];
  bool found = false;
  FILE *file = fopen (path, "r");
  while (file && !found && fgets (line, sizeof line, file))
    found = strstr (line, text);
  if (file)
    fclose (file);
  return found;
}

static void
test_proc (void)
{
  char pid[32];
  int status = 0;
  check (knows_itself (), "proc-self-exe", "errno %d", errno);
  if (fork () == 0)
    _exit (!knows_itself ());
  wait (&status);
  check (status == 0, "... after-fork", "status %#x", status);
  close (creat ("no-program", 0755));
  if (fork () == 0)
    _exit (execl ("./no-program", "x", NULL) == 0 || errno != ENOEXEC || !knows_itself ());
  wait (&status);
  check (status == 0, "... and-a-failed-exec", "status %#x", status);
  unlink ("no-program");
  symlink ("/tests/posix-proc", "me");
  if (fork () == 0)
    execl ("./me", "me", "child", NULL);
  wait (&status);
  check (status == 5 << 8, "... of-a-relative-link", "status 0x%x", status);
  snprintf (pid, sizeof pid, "Pid:\t%d\n", getpid ());
  check (has_line ("/proc/self/status", pid), "proc-self-status", "errno %d", errno);
  char *program = realpath ("/proc/self/exe", NULL);
  check (program && strcmp (program, "/tests/posix-proc") == 0, "realpath-of-own-program",
         "errno %d", errno);
  free (program);
  check (has_line ("/proc/self/maps", "00400000-"), "proc-self-maps", "errno %d", errno);
  check (has_line ("/proc/cpuinfo", "model name") && has_line ("/proc/meminfo", "MemFree:")
             && has_line ("/proc/uptime", ".") && has_line ("/proc/version", "Drove"),
         "proc-of-the-machine", "errno %d", errno);
  check (error_of_open ("/proc/self/exe", O_CREAT | O_EXCL) == EEXIST
             && error_of_open ("/proc/version", O_CREAT | O_EXCL) == EEXIST,
         "proc-files-exist", "errno %d", errno);
  check (error_of_open ("/proc/version", O_WRONLY | O_CREAT | O_EXCL) == EEXIST
             && error_of_open ("/proc/self/status", O_RDWR | O_CREAT | O_EXCL) == EEXIST,
         "... also-for-a-writer", "errno %d", errno);
  check (error_of_open ("/proc/version", O_WRONLY | O_CREAT) == EACCES, "... cannot-be-written",
         "errno %d", errno);
  check (error_of_open ("/proc/nothing", O_RDONLY) == ENOENT, "proc-others", "errno %d", errno);
}

static void
test_links_to_proc (void)
{
  struct stat status;
  int ended = -1;

  symlink ("/proc/version", "version");
  symlink ("/proc/self", "self");
  symlink ("/proc/mounts", "mounts");
  check (has_line ("version", "Drove") && has_line ("self/status", "Pid:")
             && has_line ("mounts", "tmpfs") && access ("self/exe", X_OK) == 0,
         "links-to-proc", "errno %d", errno);
  check (lstat ("version", &status) == 0 && S_ISLNK (status.st_mode)
             && error_of_open ("self/nothing", O_RDONLY) == ENOENT,
         "... stay-links", "errno %d", errno);
  char target[16] = "";
  readlinkat (open ("version", O_PATH | O_NOFOLLOW), "", target, sizeof target - 1);
  check (strcmp (target, "/proc/version") == 0, "... tell-a-descriptor-their-target", "%s", target);
  symlink ("/tests/posix-proc", "circle");
  if (fork () == 0)
    _exit (execl ("./circle", "circle", "circle", NULL));
  wait (&ended);
  check (ended == 0, "... may-form-a-circle", "status %#x", ended);
}

/* Replaces the name of this program by a link to the program.  Returns 0 if the lookup fails in
   another process, which knows only that name.  O_CREAT must not make that file anew.  */
static int
follow_circle (void)
{
  char program[32];
  int status = -1;

  snprintf (program, sizeof program, "/proc/%d/exe", getpid ());
  if (fork () == 0)
    _exit (unlink ("circle") || error_of_open (program, O_CREAT) != ENOENT
           || symlink (program, "circle") || error_of_open (program, O_RDONLY) != ENOENT
           || error_of_open ("circle", O_RDONLY) != ENOENT);
  wait (&status);
  return status != 0;
}

static void
test_program_names (void)
{
  int status = 0, fd = creat ("one-line", 0755);

  dprintf (fd, "#!/tests/posix-proc");
  close (fd);
  if (fork () == 0)
    _exit (execl ("./one-line", "one-line", NULL));
  wait (&status);
  check (status == 5 << 8, "script-without-a-newline", "status %#x", status);
  if (fork () == 0)
    _exit (chdir ("/") || execl ("tests/posix-proc", "me", "child", NULL));
  wait (&status);
  check (status == 5 << 8, "proc-self-exe-relative-to-the-root", "status %#x", status);
}

/* Waits until /proc tells that CHILD has STATE.  False at once if the file is missing.  */
static bool
reaches_state (pid_t child, char state)
{
  char path[32], line[96];

  snprintf (path, sizeof path, "/proc/%d/stat", child);
  snprintf (line, sizeof line, "%d (posix-proc) %c %d %d %d ", child, state, getpid (), getpgrp (),
            getsid (0));
  for (int i = 0; i < 1000 && access (path, R_OK) == 0; i++, usleep (10000))
    if (has_line (path, line))
      return true;
  return false;
}

static void
test_process_states (void)
{
  int ends[2];
  char byte;

  pipe (ends);
  pid_t child = fork ();
  if (child == 0)
    for (read (ends[0], &byte, 1);;)
      continue;
  check (has_line ("/proc/self/stat", " (posix-proc) R "), "proc-stat", "errno %d", errno);
  check (reaches_state (child, 'S'), "... of-a-sleeping-child", "errno %d", errno);
  write (ends[1], "x", 1);
  check (reaches_state (child, 'R'), "... of-a-running-child", "errno %d", errno);
  kill (child, SIGSTOP);
  check (reaches_state (child, 'T'), "... of-a-stopped-child", "errno %d", errno);
  kill (child, SIGKILL);
  check (reaches_state (child, 'Z'), "... of-a-zombie", "errno %d", errno);
  waitpid (child, NULL, 0);
  check (!reaches_state (child, 'Z') && errno == ENOENT, "... ends-at-wait", "errno %d", errno);
  close (ends[0]), close (ends[1]);
}

int
main (int argc, char **argv)
{
  if (argc > 1 && strcmp (argv[1], "circle") == 0)
    return follow_circle ();
  if (argc > 1)
    return knows_itself () ? 5 : 6;
  setvbuf (stdout, NULL, _IOLBF, 0);
  system ("rm -rf /tmp/posix-proc");
  check (mkdir (directory, 0755) == 0 && chdir (directory) == 0, "directory", "errno %d", errno);
  test_proc ();
  test_process_states ();
  test_program_names ();
  test_links_to_proc ();
  return check_result ("posix-proc");
}
