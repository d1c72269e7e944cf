/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests and pages that come late.  tests/cluster/late.sh makes the line slow, or cuts it.

     late write FILE   kill a child that writes under a lock, take the lock and write; print whose
                       byte FILE has when the child's write has arrived
     late exit FILE    print how many of 20 children still had their lock when `wait' returned
     late pipe FILE    open and read the named pipe FILE under signals; print what was read
     late map FILE     read a mapping of FILE, for 20 s or until that is an error  */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

static int
overtake_write (const char *path)
{
  static char bytes[1 << 20];
  int fd = open (path, O_RDWR | O_CREAT, 0600), own = open (path, O_RDWR), locked[2];
  pid_t child;

  memset (bytes, 'c', sizeof bytes);
  if (pipe (locked) || (child = fork ()) < 0)
    return 1;
  if (child == 0)
    _exit (lockf (fd, F_LOCK, 0) || write (locked[1], "", 1) < 0
           || pwrite (fd, bytes, sizeof bytes, 0) < 0);
  close (locked[1]);
  if (read (locked[0], bytes, 1) != 1 || usleep (200000) || kill (child, SIGKILL) || wait (NULL) < 0
      || lockf (own, F_LOCK, 0) || pwrite (own, "p", 1, 0) != 1 || sleep (2)
      || pread (fd, bytes, 1, 0) != 1)
    return 1;
  puts (bytes[0] == 'p' ? "parent" : "child");
  return pwrite (fd, "p", 1, 0) != 1; /* the open file that the child shared still works */
}

static int
count_late_locks (const char *path)
{
  int fd = open (path, O_RDWR | O_CREAT, 0600), late = 0, status;

  for (int i = 0; i < 20; i++)
    {
      if (fork () == 0)
        _exit (lockf (fd, F_LOCK, 0));
      late += wait (&status) < 0 || status != 0 || lockf (fd, F_TEST, 0) != 0;
    }
  return printf ("%d\n", late) < 0;
}

static void
ignore (int number)
{
}

static int
read_pipe (const char *path)
{
  char text[16] = "";

  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = ignore, .sa_flags = SA_RESTART }, NULL);
  setitimer (ITIMER_REAL, &(struct itimerval){ { 0, 500000 }, { 2, 0 } }, NULL);
  return read (open (path, O_RDONLY), text, sizeof text - 1) < 0 || fputs (text, stdout) < 0;
}

static int
read_mapping (const char *path)
{
  const volatile char *page = mmap (NULL, 1, PROT_READ, MAP_SHARED, open (path, O_RDONLY), 0);

  dprintf (STDOUT_FILENO, "%c\n", *page);
  for (int i = 0; i < 200 && *page; i++)
    usleep (100000);
  return 0;
}

int
main (int argc, char **argv)
{
  if (argc != 3)
    return 2;
  if (strcmp (argv[1], "exit") == 0)
    return count_late_locks (argv[2]);
  if (strcmp (argv[1], "write") == 0)
    return overtake_write (argv[2]);
  return strcmp (argv[1], "pipe") == 0 ? read_pipe (argv[2]) : read_mapping (argv[2]);
}
