/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A program that takes all memory of the machine, or of its kernel, is ended.  The others go
   on.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/process.h>
#include <mach.h>
#include <mach/gnumach.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <sys/statvfs.h>
#include <sys/sysinfo.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"
#include "tasks.h"

enum {
  PIECE_BYTES = 1 << 20,
  PAGE_BYTES = 4096,
  REQUEST_BYTES = 32 << 20,
  ENOUGH_PERCENT = 22, /* with so much free memory, no program is ended yet */
  LAST_PERCENT = 12,   /* with less, any program is */
  TIGHT_PERCENT = 15,  /* pipes take more than the difference */
  PIPES_PERCENT = 5,
  SECOND_PERCENT = 35, /* the size of a second disk */
  PIPE_BYTES = 64 << 10,
  SLOWLY_US = 20000,
  SMALL_PROGRAMS_MAX = 400,
  STAMPEDE_PROGRAMS = 40,
  STAMPEDE_PIECES = 16,
  GIFT_BYTES = 4 << 20,
  WIDE_BYTES = 1 << 30,
  SHARERS = 12,
  SHARED_BYTES = 8 << 20
};

static char *
take_piece (void)
{
  volatile char *piece
      = mmap (NULL, PIECE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  for (int at = 0; piece != MAP_FAILED && at < PIECE_BYTES; at += PAGE_BYTES)
    piece[at] = 1;
  return (char *)piece;
}

static void
take_all (void)
{
  for (;;)
    take_piece ();
}

static void
take_slowly (void)
{
  for (;; usleep (SLOWLY_US))
    take_piece ();
}

static void
wait_and_take_slowly (void)
{
  wait_in_kernel (silent_port (), send_page);
  take_slowly ();
}

/* The kernel keeps the unmapped pages.  */
static void
take_and_hide (void)
{
  for (;; usleep (SLOWLY_US))
    munmap (take_piece () + PAGE_BYTES, PIECE_BYTES - 2 * PAGE_BYTES);
}

/* Children touch the pages and end.  This program never touches them.  */
static void
take_from_children (void)
{
  for (;;)
    {
      vm_address_t pages = 0;

      vm_allocate (mach_task_self (), &pages, GIFT_BYTES, TRUE);
      vm_inherit (mach_task_self (), pages, GIFT_BYTES, VM_INHERIT_SHARE);
      if (fork () == 0)
        {
          memset ((void *)pages, 1, GIFT_BYTES);
          _exit (0);
        }
      wait (NULL);
      vm_inherit (mach_task_self (), pages, GIFT_BYTES, VM_INHERIT_NONE);
    }
}

/* The pages wait in messages.  The wide address space could explain them.  */
static void
take_in_messages (void)
{
  vm_address_t unused = 0;

  vm_allocate (mach_task_self (), &unused, WIDE_BYTES, TRUE);
  for (;; usleep (SLOWLY_US))
    {
      struct
      {
        mach_msg_header_t head;
        mach_msg_type_t type;
        char *data;
      } message = { { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSG_TYPE_COPY_SEND,
                      .msgh_remote_port = silent_port () },
                    { .msgt_name = MACH_MSG_TYPE_BYTE,
                      .msgt_size = 8,
                      .msgt_number = PIECE_BYTES,
                      .msgt_deallocate = TRUE },
                    take_piece () };

      mach_msg (&message.head, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
    }
}

/* Each port uses a little of the kernel's memory, and none of the program's.  */
static void
take_ports (void)
{
  mach_port_t port;

  for (;;)
    mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port);
}

static void
test_ended (void (*take) (void), const char *name)
{
  int status = 0;
  pid_t pid = fork ();

  if (pid == 0)
    take ();
  check (waitpid (pid, &status, 0) == pid && WIFSIGNALED (status) && WTERMSIG (status) == SIGKILL,
         name, "status %x", status);
}

/* Like init, this counts the kernel's cache as available.  Earlier programs decide its size.  */
static unsigned
available_percent (void)
{
  struct vm_cache_statistics files = { 0 };
  struct sysinfo now;

  sysinfo (&now);
  vm_cache_statistics (mach_task_self (), &files);
  return howmany ((now.freeram + files.cache_count * vm_page_size) * 100, now.totalram);
}

/* Starts a program that leaves PERCENT of the memory.  The kernel cannot end it before the caller
   supplies a page to *CONTROL.  */
static pid_t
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
  receive (pager, &request, SILENT_LIMIT_MS);
  return pid;
}

static void *
make_init_fork (void *unused)
{
  fsys_forward (file_name_lookup ("/servers/startup", 0, 0), silent_port (),
                MACH_MSG_TYPE_COPY_SEND, "/bin/true", sizeof "/bin/true");
  return NULL;
}

/* The kernel cannot end the largest program, so init needs another thread.  Meanwhile a fork of
   init waits, as it does for a free page, and keeps the C library's locks.  This test comes first,
   because init keeps its threads.  */
static void
test_unstoppable (void)
{
  mach_port_t control, server = task_of ("/hurd/proc");
  pid_t large = start_unstoppable (ENOUGH_PERCENT, &control), small;
  int ends[2];
  char byte = 0;

  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  if ((small = fork ()) == 0)
    {
      write (ends[1], &byte, 1);
      read (ends[1], &byte, 1);
      take_slowly ();
    }
  close (ends[1]);
  read (ends[0], &byte, 1);
  bool is_suspended = task_suspend (server) == KERN_SUCCESS;
  start_thread (make_init_fork, NULL);
  write (ends[0], &byte, 1);
  read (ends[0], &byte, 1);
  task_resume (server);
  close (ends[0]);
  check (is_suspended && status_in_time (small) == SIGKILL,
         "a program is ended while the kernel waits for a larger one, and init forks", "it lives");
  supply_zeroes (control);
  check (status_in_time (large) == SIGKILL, "... and the larger one afterwards", "it lives");
}

/* A reply waits for a stopped program.  That message does not hold the missing memory.  */
static void
test_hidden_beside_stopped (void)
{
  pid_t stopped = fork ();

  if (stopped == 0)
    _exit (raise (SIGSTOP));
  waitpid (stopped, NULL, WUNTRACED);
  test_ended (take_and_hide, "a program whose size does not show its memory is ended");
  check (kill (stopped, SIGCONT) == 0 && status_in_time (stopped) == 0,
         "... and not a stopped one beside it", "it has ended");
}

/* Other programs share their pages.  So the sum of all sizes explains the memory in use.  */
static void
test_hidden_behind_sharers (void)
{
  char *shared
      = mmap (NULL, SHARED_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  pid_t sharers[SHARERS];
  int alive = 0;

  for (int i = 0; i < SHARERS; i++)
    {
      sharers[i] = fork ();
      if (sharers[i] == 0)
        {
          memset (shared, 1, SHARED_BYTES);
          raise (SIGSTOP);
          _exit (0);
        }
      waitpid (sharers[i], NULL, WUNTRACED);
    }
  test_ended (take_and_hide, "... also if shared pages make the others look large");
  for (int i = 0; i < SHARERS; i++)
    alive += kill (sharers[i], SIGCONT) == 0 && status_in_time (sharers[i]) == 0;
  check (alive == SHARERS, "... and the others go on", "%d do", alive);
  munmap (shared, SHARED_BYTES);
}

/* Forks a process group of its own.  In a large group, the parent would pause after init has ended
   a child.  */
static pid_t
fork_group (void)
{
  pid_t pid = fork ();

  if (pid > 0)
    setpgid (pid, pid);
  return pid;
}

/* Starts small programs until one is ended.  */
static void
test_many_small (const char *name)
{
  int status = 0, ready[2];
  pid_t pids[SMALL_PROGRAMS_MAX], ended = 0;
  unsigned count = 0;

  while (ended == 0 && count < SMALL_PROGRAMS_MAX && pipe (ready) == 0)
    {
      if ((pids[count++] = fork_group ()) == 0)
        {
          for (int pieces = count == 1 ? 3 : 2; pieces > 0; pieces--)
            take_piece ();
          close (ready[1]);
          pause ();
        }
      close (ready[1]);
      read (ready[0], &status, 1);
      close (ready[0]);
      ended = waitpid (-1, &status, WNOHANG);
    }
  check (ended > 0 && status == SIGKILL, name, "%u live", count);
  check (ended != pids[0] && waitpid (pids[0], NULL, WNOHANG) == 0,
         "... but not the oldest, which is a little larger", "%u live", count);
  while (count-- > 0)
    if (pids[count] > 0 && pids[count] != ended && kill (pids[count], SIGKILL) == 0)
      waitpid (pids[count], NULL, 0);
}

/* The programs take the last page before init has ended enough of them.  The kernel cannot stop
   those that then wait for a page.  */
static void
test_stampede (void)
{
  int start[2], status;
  unsigned killed = 0, finished = 0;

  pipe (start);
  for (int i = 0; i < STAMPEDE_PROGRAMS; i++)
    if (fork_group () == 0)
      {
        close (start[1]);
        read (start[0], &status, 1);
        for (int pieces = 0; pieces < STAMPEDE_PIECES; pieces++)
          take_piece ();
        _exit (0);
      }
  close (start[0]);
  close (start[1]);
  for (; wait (&status) > 0; finished += status == 0)
    killed += status == SIGKILL;
  check (killed > 0 && killed + finished == STAMPEDE_PROGRAMS,
         "programs that all wait for a free page are ended", "%u killed, %u finished", killed,
         finished);
}

/* The important program is the largest, but the others have more together.  */
static void
test_important (void)
{
  struct sysinfo now;
  pid_t important = fork ();

  if (important == 0)
    {
      proc_mark_important (getproc ());
      sysinfo (&now);
      for (long bytes = (now.freeram - now.totalram / 100 * LAST_PERCENT) / 3; bytes > 0;
           bytes -= PIECE_BYTES)
        take_piece ();
      _exit (raise (SIGSTOP));
    }
  waitpid (important, NULL, WUNTRACED);
  test_many_small ("smaller programs are ended before an important one");
  check (kill (important, SIGCONT) == 0 && status_in_time (important) == 0, "... and that goes on",
         "it has ended");
}

static int refusal;

static void *
bring_memory (void *file)
{
  static char untouched[REQUEST_BYTES];

  __atomic_store_n (&refusal, ask_exec (*(mach_port_t *)file, untouched, sizeof untouched),
                    __ATOMIC_SEQ_CST);
  return NULL;
}

/* The memory costs its sender nothing.  The exec server keeps it while it waits for the file.  */
static void
test_requests (void)
{
  pid_t pid = fork ();
  int status = 0;

  if (pid == 0)
    for (mach_port_t file = silent_port ();;)
      {
        struct message question;

        start_thread (bring_memory, &file);
        while (!receive (file, &question, SILENT_LOOK_MS))
          if (__atomic_load_n (&refusal, __ATOMIC_SEQ_CST))
            _exit (refusal != KERN_RESOURCE_SHORTAGE);
      }
  waitpid (pid, &status, 0);
  check (status == 0, "requests cannot fill a server with memory", "status %x", status);
}

/* Writes to FD until that fails.  Returns the error.  */
static int
fill (int fd)
{
  static char bytes[PIECE_BYTES] = { 1 };

  while (write (fd, bytes, sizeof bytes) > 0)
    ;
  return errno;
}

/* The sizes of two disks leave too little memory.  ROOT_FILE fills the root disk.  */
static void
test_two_disks (int root_file)
{
  struct sysinfo now;
  struct statvfs alone, beside, after;
  char command[80], first = 0;

  sysinfo (&now);
  fstatvfs (root_file, &alone);
  sprintf (command, "settrans -ac /tmp/second /hurd/tmpfs %lu",
           now.totalram / 100 * SECOND_PERCENT);
  system (command);
  int fd = open ("/tmp/second/file", O_RDWR | O_CREAT, 0600);
  fill (fd);
  int error = fill (root_file);
  unsigned left = available_percent ();
  fstatvfs (root_file, &beside);
  check (error == ENOSPC && left >= ENOUGH_PERCENT && beside.f_blocks < alone.f_blocks,
         "a disk beside a full one is full in time", "errno %d, %u %% left", error, left);
  test_ended (take_all, "a program is ended beside two full disks");
  check (pread (fd, &first, 1, 0) == 1 && first == 1, "... and not the larger server of a disk",
         "errno %d", errno);
  ftruncate (fd, 0);
  close (fd);
  fill (root_file);
  fstatvfs (root_file, &after);
  check (after.f_blocks * 100 >= alone.f_blocks * 99 && after.f_bfree < after.f_blocks / 100,
         "a disk gets the room that another one has freed", "%lu of %lu blocks", after.f_blocks,
         alone.f_blocks);
  system ("settrans -fg /tmp/second; rm /tmp/second");
}

static void
resize_disk (unsigned long bytes)
{
  mach_port_t control = MACH_PORT_NULL;
  char option[64];

  file_getcontrol (getcrdir (), &control);
  fsys_set_options (control, option, sprintf (option, "--max-bytes=%lu", bytes) + 1, false);
}

/* The data lies in the socket server.  Returns its bytes.  */
static size_t
fill_pipes (void)
{
  static char bytes[PIPE_BYTES];
  size_t sum = 0;
  long written;
  int ends[2];

  while (pipe2 (ends, O_NONBLOCK) == 0 && (written = write (ends[1], bytes, sizeof bytes)) > 0)
    {
      sum += written;
      close (ends[1]);
    }
  return sum;
}

static void
take_in_pipes (void)
{
  fill_pipes ();
  usleep (SILENT_LIMIT_MS * 1000);
  _exit (1);
}

static void
test_pipes_shrink (void)
{
  struct sysinfo now;
  int status = -1;

  sysinfo (&now);
  if (fork () == 0)
    _exit (fill_pipes () * 100 / now.totalram);
  wait (&status);
  check (WIFEXITED (status) && WEXITSTATUS (status) <= PIPES_PERCENT,
         "a program's pipes hold only a small part of the memory", "%d %%", WEXITSTATUS (status));
}

/* Even the little that pipes hold can be the machine's last memory.  */
static void
test_pipes (void)
{
  mach_port_t control;
  pid_t large = start_unstoppable (TIGHT_PERCENT, &control);

  test_ended (take_in_pipes, "a program that fills the last memory with pipes is ended");
  supply_zeroes (control);
  kill (large, SIGKILL);
  waitpid (large, NULL, 0);
}

static void
test_huge_disk (int full_disk)
{
  off_t end = lseek (full_disk, 0, SEEK_END);
  struct statvfs disk;

  fstatvfs (full_disk, &disk);
  resize_disk (4 * disk.f_blocks * disk.f_frsize);
  int error = fill (full_disk);
  unsigned left = available_percent ();
  check (error == ENOSPC && left >= ENOUGH_PERCENT,
         "a disk that is to be larger than the memory is full in time", "errno %d, %u %% left",
         error, left);
  ftruncate (full_disk, end);
  resize_disk (disk.f_blocks * disk.f_frsize);
}

static void
test_memory_returns (int full_disk)
{
  off_t bytes = lseek (full_disk, 0, SEEK_END);
  struct sysinfo before, after;

  sysinfo (&before);
  ftruncate (full_disk, bytes / 2);
  sysinfo (&after);
  check (after.freeram > before.freeram + bytes * 2 / 5,
         "a file that shrinks gives its memory back", "%lu bytes free, then %lu", before.freeram,
         after.freeram);
}

int
main (void)
{
  int status = 0, fd;
  pid_t pid;

  test_unstoppable ();
  test_pipes_shrink ();
  test_ended (take_all, "a program that takes all memory is ended");
  test_important ();
  fd = open ("/tmp/posix-shortage", O_RDWR | O_CREAT, 0600);
  unlink ("/tmp/posix-shortage");
  test_two_disks (fd);
  fill (fd); /* with so little memory left, the tests need a few seconds only */
  test_requests ();
  test_ended (wait_and_take_slowly, "a program that waits for a page is ended beside a full disk");
  test_hidden_beside_stopped ();
  test_hidden_behind_sharers ();
  test_many_small ("one of many small programs is ended beside a full disk");
  test_stampede ();
  test_ended (take_from_children, "a program that keeps the pages of others is ended");
  test_ended (take_in_messages, "a program that keeps its pages in messages is ended");
  test_pipes ();
  test_huge_disk (fd);
  test_ended (take_ports, "a program that takes the kernel's memory is ended");
  test_memory_returns (fd);
  close (fd);
  pid = fork ();
  if (pid == 0)
    _exit (7);
  waitpid (pid, &status, 0);
  check (WIFEXITED (status) && WEXITSTATUS (status) == 7, "... and others start as before",
         "status %x", status);
  return check_result ("posix-shortage");
}
