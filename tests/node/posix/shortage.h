/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by the tests that use up the memory of the machine.  */
#ifndef NODE_TESTS_SHORTAGE_H
#define NODE_TESTS_SHORTAGE_H

#include <errno.h>
#include <fcntl.h>
#include <mach.h>
#include <mach/gnumach.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/sysinfo.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"

enum {
  PIECE_BYTES = 1 << 20,
  PAGE_BYTES = 4096,
  SLOWLY_US = 20000,
  ENOUGH_PERCENT = 22, /* with so much free memory, no program is ended yet */
};

static inline char *
take_piece (void)
{
  volatile char *piece
      = mmap (NULL, PIECE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  for (int at = 0; piece != MAP_FAILED && at < PIECE_BYTES; at += PAGE_BYTES)
    piece[at] = 1;
  return (char *)piece;
}

static inline void
take_all (void)
{
  for (;;)
    take_piece ();
}

static inline void
take_slowly (void)
{
  for (;; usleep (SLOWLY_US))
    take_piece ();
}

static inline void
test_ended (void (*take) (void), const char *name)
{
  int status = 0;
  pid_t pid = fork ();

  if (pid == 0)
    take ();
  waitpid (pid, &status, 0);
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL, name, "status %x", status);
}

/* Like init, this counts the kernel's cache as available.  Earlier programs decide its size.  */
static inline unsigned
available_percent (void)
{
  struct vm_cache_statistics files = {};
  struct sysinfo now;

  sysinfo (&now);
  vm_cache_statistics (mach_task_self (), &files);
  return howmany ((now.freeram + files.cache_count * vm_page_size) * 100, now.totalram);
}

/* Starts a program that leaves PERCENT of the memory.  The kernel cannot end it before the caller
   supplies a page to *CONTROL.  */
static inline pid_t
start_unstoppable (unsigned percent, mach_port_t *control)
{
  mach_port_t pager = silent_port ();
  char *page = map_silent (pager, control);
  struct message request;
  pid_t pid = fork ();

  if (pid == 0)
    {
      while (available_percent () > percent)
        take_piece ();
      wire_page (page);
      pause ();
    }
  if (!receive (pager, &request, SILENT_LIMIT_MS))
    check (false, "a large program waits for a page", "not with %u %% left", percent);
  return pid;
}

/* Writes to FD until that fails.  Returns the error.  */
static inline int
fill (int fd)
{
  static char bytes[PIECE_BYTES];

  bytes[0] = 1; /* an initializer would take room in the program's file */
  while (write (fd, bytes, sizeof bytes) > 0)
    ;
  return errno;
}

/* Fills the root disk, and returns the descriptor of the file.  Closing it empties the disk.
   With so little memory left, a test needs a few seconds only.  */
static inline int
fill_root_disk (void)
{
  int fd = open ("/tmp/posix-shortage", O_RDWR | O_CREAT, 0600);

  unlink ("/tmp/posix-shortage");
  if (fill (fd) != ENOSPC)
    check (false, "the disk becomes full", "errno %d", errno);
  return fd;
}

#endif
