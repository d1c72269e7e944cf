/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lost-stores FILE: stores numbers in FILE, while a child reads its 16 MiB in order.  Both use a
   mapping.  Prints "ready", and waits for /tmp/slow.  The link must then be so slow that the pager
   drops this kernel.  Ends by printing how many calls of msync failed, and how many succeeded
   although the number is not in the file.  It adds for how many whole seconds the first mapping
   stayed readable after the first msync.  */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

enum { PAGE_BYTES = 4096, BYTES = 16 << 20, LAST = BYTES - PAGE_BYTES, STORES = 3 };
enum { PAUSE_US = 50000 };

static sigjmp_buf lost;
static volatile int failed, wrong;
static volatile time_t dropped_at;

static void
leave (int signal)
{
  siglongjmp (lost, 1);
}

static void
await_slow_link (void)
{
  while (access ("/tmp/slow", F_OK) != 0)
    usleep (PAUSE_US);
}

static int
read_in_order (const volatile char *memory)
{
  for (int at = 0; at < LAST; at += PAGE_BYTES)
    {
      if (at == BYTES / 2)
        {
          puts ("ready");
          await_slow_link ();
        }
      (void)memory[at];
    }
  return 0;
}

/* Reads BYTE until that gives SIGBUS, and then writes the time to FD.  */
static int
report_loss (const volatile char *byte, int fd)
{
  if (sigsetjmp (lost, 1) == 0)
    for (;;)
      {
        (void)*byte;
        usleep (PAUSE_US);
      }
  time_t now = time (NULL);
  return write (fd, &now, sizeof now) < 0;
}

/* Each store has a new open file, which knows of no earlier loss.  */
static void
store (const char *name, char number)
{
  int fd = open (name, O_RDWR);
  char *page = mmap (NULL, PAGE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, LAST), found = 0;

  if (page == MAP_FAILED) /* the drop came just now */
    return;
  *page = number;
  if (msync (page, PAGE_BYTES, MS_SYNC) != 0)
    failed++;
  else if (pread (fd, &found, 1, LAST) != 1 || found != number)
    wrong++;
  if (dropped_at == 0)
    dropped_at = time (NULL);
}

int
main (int argc, char **argv)
{
  char *memory = mmap (NULL, BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, open (argv[1], O_RDWR), 0);

  setvbuf (stdout, NULL, _IONBF, 0);
  memory[LAST] = 1;
  if (fork () == 0)
    return read_in_order (memory);
  signal (SIGBUS, leave);
  int news[2];
  if (pipe (news) != 0)
    return 1;
  if (fork () == 0)
    return report_loss (memory + LAST, news[1]);
  await_slow_link ();
  sleep (1); /* lets the link fill with the child's pages */
  if (sigsetjmp (lost, 1) == 0)
    for (char number = 2; number < 2 + STORES; number++)
      store (argv[1], number);
  time_t lost_at = 0;
  read (news[0], &lost_at, sizeof lost_at);
  printf ("%d failed, %d wrong, old data for %d s\n", failed, wrong,
          (int)MAX (lost_at - dropped_at, 0));
  return 0;
}
