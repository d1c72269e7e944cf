/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests and pages that come late.  tests/cluster/late.sh makes the line slow, or cuts it.

     late write FILE   kill a child that writes under a lock, take the lock and write; print whose
                       byte FILE has when the child's write has arrived; status 3: it came too early
     late exit FILE    print how many of 20 children still had their lock when `wait' returned
     late pipe FILE    open and read the named pipe FILE under signals; print what was read
     late greet FILE   write to the named pipe FILE; fail unless a reader has begun to open it
     late ticks FILE   create and lock FILE under a signal that is faster than the line
     late meet FILE    open both ends of the named pipe FILE under such signals; print how many
                       signals the reader has taken until then
     late map FILE     read a mapping of FILE, for 20 s or until that is an error  */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

enum { WRITE_BYTES = 1 << 20, TOO_LATE = 3 };

/* Returns how many bytes netmsg has sent to its only peer, or -1.  */
static long
sent_bytes (void)
{
  FILE *status = popen ("exec netmsg status -d", "r");
  char word[64];
  long bytes = -1;

  if (!status)
    return -1;
  while (fscanf (status, "%63s", word) == 1)
    if (bytes < 0 && strcmp (word, "bytes") == 0 && fscanf (status, "%ld", &bytes) != 1)
      break;
  pclose (status);
  return bytes;
}

/* Returns TOO_LATE if the child's write may have arrived before the parent's.  */
static int
overtake_write (const char *path)
{
  static char bytes[WRITE_BYTES];
  int fd = open (path, O_RDWR | O_CREAT, 0600), own = open (path, O_RDWR);
  long before = sent_bytes ();
  pid_t child;

  memset (bytes, 'c', sizeof bytes);
  if ((child = fork ()) < 0)
    return 1;
  if (child == 0)
    _exit (lockf (fd, F_LOCK, 0) || pwrite (fd, bytes, sizeof bytes, 0) < 0);
  while (sent_bytes () - before < WRITE_BYTES / 32)
    if (waitpid (child, NULL, WNOHANG) != 0)
      return TOO_LATE;
  if (kill (child, SIGKILL) || wait (NULL) < 0 || lockf (own, F_LOCK, 0)
      || pwrite (own, "p", 1, 0) != 1 || fsync (own))
    return 1;
  if (sent_bytes () - before >= WRITE_BYTES)
    return TOO_LATE;
  while (sent_bytes () - before < WRITE_BYTES)
    usleep (100000);
  if (sleep (1) || pread (fd, bytes, 1, 0) != 1)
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

static volatile sig_atomic_t signals;

static void
count (int number)
{
  signals++;
}

static int
read_pipe (const char *path)
{
  char text[16] = "";

  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = count, .sa_flags = SA_RESTART }, NULL);
  setitimer (ITIMER_REAL, &(struct itimerval){ { 0, 500000 }, { 2, 0 } }, NULL);
  return read (open (path, O_RDONLY), text, sizeof text - 1) < 0 || fputs (text, stdout) < 0;
}

static void
start_ticks (void)
{
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = count, .sa_flags = SA_RESTART }, NULL);
  setitimer (ITIMER_REAL, &(struct itimerval){ { 0, 10000 }, { 0, 10000 } }, NULL);
}

static int
lock_under_ticks (const char *path)
{
  start_ticks ();
  return lockf (creat (path, 0644), F_LOCK, 0) != 0;
}

static int
meet_under_ticks (const char *path)
{
  int ready[2];
  pid_t writer = pipe (ready) < 0 ? -1 : fork ();

  if (writer == 0)
    {
      start_ticks ();
      close (ready[1]);
      _exit (open (path, O_WRONLY) < 0);
    }
  close (ready[1]);
  read (ready[0], &(char){ 0 }, 1);
  usleep (30000); /* two opens in step would meet by chance */
  start_ticks ();
  return writer < 0 || open (path, O_RDONLY) < 0 || printf ("%d\n", signals) < 0;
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
  if (strcmp (argv[1], "ticks") == 0)
    return lock_under_ticks (argv[2]);
  if (strcmp (argv[1], "meet") == 0)
    return meet_under_ticks (argv[2]);
  if (strcmp (argv[1], "greet") == 0)
    return dprintf (open (argv[2], O_WRONLY | O_NONBLOCK), "hello\n") < 0;
  return strcmp (argv[1], "pipe") == 0 ? read_pipe (argv[2]) : read_mapping (argv[2]);
}
