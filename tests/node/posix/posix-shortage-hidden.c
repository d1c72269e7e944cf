/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A program takes memory that its size does not show: in the kernel, in messages or in a server.
   It is ended, and the others go on.  */
#define _GNU_SOURCE
#include <stdlib.h>
#include <string.h>
#include "hoard.h"
#include "shortage.h"
#include "tasks.h"

#define FAR_ADDRESS (UINT64_C (1) << 40)

enum {
  REQUEST_BYTES = 32 << 20,
  TIGHT_PERCENT = 15, /* pipes take enough of that for init to end any program */
  PIPES_PERCENT = 5,
  PIPE_BYTES = 64 << 10,
  GIFT_BYTES = 4 << 20,
  WIDE_BYTES = 1 << 30,
  SHARERS = 12,
  SHARED_BYTES = 8 << 20,
  CHANGED_PERCENT = 30,
  BYSTANDER_PERCENT = 3, /* init takes such a program for a large one */
  MAPPINGS = 40000,
  MAPPINGS_AT_ONCE = 50,
  SLOW_PERCENT = 17,
  SLOW_US = 10000, /* init does not notice so slow a growth of the kernel's memory */
};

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

static void
send_piece (mach_port_t port)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    char *data;
  } message = { { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSG_TYPE_COPY_SEND,
                  .msgh_remote_port = port },
                { .msgt_name = MACH_MSG_TYPE_BYTE,
                  .msgt_size = 8,
                  .msgt_number = PIECE_BYTES,
                  .msgt_deallocate = TRUE },
                take_piece () };

  mach_msg (&message.head, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* The pages wait in messages.  The wide address space could explain them.  */
static void
take_in_messages (void)
{
  vm_address_t unused = 0;

  vm_allocate (mach_task_self (), &unused, WIDE_BYTES, TRUE);
  for (;; usleep (SLOWLY_US))
    send_piece (silent_port ());
}

/* Sends the receive right PORT to a port that takes no message.  */
static void *
move_for_ever (void *port)
{
  mach_port_t full = silent_port ();
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t type;
    mach_port_name_inlined_t port;
  } message = { { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSG_TYPE_COPY_SEND,
                  .msgh_remote_port = full },
                { .msgt_name = MACH_MSG_TYPE_MOVE_RECEIVE,
                  .msgt_size = 64,
                  .msgt_number = 1,
                  .msgt_inline = TRUE },
                { .name = (uintptr_t)port } };

  mach_port_set_qlimit (mach_task_self (), full, 0);
  mach_msg (&message.head, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return NULL;
}

/* The pages wait at ports that no task has.  */
static void
take_in_moving_ports (void)
{
  for (;;)
    {
      mach_port_t port = silent_port ();

      mach_port_set_qlimit (mach_task_self (), port, MACH_PORT_QLIMIT_MAX);
      start_thread (move_for_ever, (void *)(uintptr_t)port);
      for (unsigned i = 0; i < MACH_PORT_QLIMIT_MAX; i++)
        {
          usleep (SLOWLY_US);
          send_piece (port);
        }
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

/* Each round leaves two page tables in the kernel.  The program reads only one page.  */
static void
take_page_tables (void)
{
  int fd = open ("/bin/busybox", O_RDONLY);

  for (uintptr_t at = FAR_ADDRESS;; at += WIDE_BYTES)
    {
      volatile char *page = mmap ((void *)at, PAGE_BYTES, PROT_READ, MAP_SHARED | MAP_FIXED, fd, 0);

      (void)*page;
      munmap ((void *)page, PAGE_BYTES);
      if (available_percent () < SLOW_PERCENT)
        usleep (SLOW_US);
    }
}

/* Each child makes fewer mappings than Linux allows, and touches none.  All end when init has
   ended a child.  */
static void
take_mappings (void)
{
  int ready[2];
  char byte;

  setpgid (0, 0);
  while (waitpid (-1, NULL, WNOHANG) <= 0 && pipe (ready) == 0)
    {
      if (fork () == 0)
        {
          for (vm_address_t i = 0; i < MAPPINGS; i++)
            {
              vm_allocate (mach_task_self (), &(vm_address_t){ FAR_ADDRESS + 2 * i * PAGE_BYTES },
                           PAGE_BYTES, FALSE);
              if (i % MAPPINGS_AT_ONCE == 0 && available_percent () < SLOW_PERCENT)
                usleep (SLOW_US);
            }
          close (ready[1]);
          pause ();
        }
      close (ready[1]);
      read (ready[0], &byte, 1);
      close (ready[0]);
    }
  kill (0, SIGKILL);
}

/* Runs TAKE beside an idle program whose size is larger.  The file that fills the DISK shrinks
   to make room for that program.  */
static void
test_beside_larger (int disk, void (*take) (void), const char *name)
{
  struct sysinfo now;

  sysinfo (&now);
  long pieces = howmany (now.totalram / 100 * BYSTANDER_PERCENT, PIECE_BYTES);
  ftruncate (disk, lseek (disk, -pieces * PIECE_BYTES, SEEK_END));
  pid_t idle = fork ();
  if (idle == 0)
    {
      while (pieces-- > 0)
        take_piece ();
      _exit (raise (SIGSTOP));
    }
  waitpid (idle, NULL, WUNTRACED);
  test_ended (take, name);
  check (kill (idle, SIGCONT) == 0 && status_in_time (idle) == 0,
         "... and not one that looks larger", "it has ended");
  fill (disk);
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

static void *
bring_memory (void *context)
{
  static char untouched[REQUEST_BYTES];
  struct hoard *hoard = context;

  hoard->refusal = replace_translator (0, hoard->silent, untouched, sizeof untouched);
  return NULL;
}

/* The memory costs its sender nothing.  tmpfs keeps it while it waits for the translator.  */
static void
test_requests (void)
{
  check (hoard_is_refused (bring_memory, INT32_MAX, KERN_RESOURCE_SHORTAGE),
         "requests cannot fill a server with memory", "no refusal for lack of memory");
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

/* The kernel panics if it has no memory for the regions of a child.  */
static void
test_many_regions (void)
{
  enum { FREE_BYTES_PER_REGION = 700 };
  struct sysinfo now;

  sysinfo (&now);
  size_t bytes = now.totalram / FREE_BYTES_PER_REGION * PAGE_BYTES, at = 0;
  char *pages = mmap (NULL, bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  /* The kernel can free the caches of earlier tests meanwhile.  */
  for (size_t end; at < (end = now.freeram / FREE_BYTES_PER_REGION * PAGE_BYTES); sysinfo (&now))
    for (; at < end; at += 2 * PAGE_BYTES)
      mprotect (pages + at, PAGE_BYTES, PROT_READ);
  pid_t child = fork ();
  if (child == 0)
    _exit (0);
  check (child < 0 && errno == ENOMEM, "a program with too many regions cannot fork", "%m");
  munmap (pages, bytes);
}

/* Even the little that pipes hold can be the machine's last memory.  Two programs take the rest.  A
   single one would be so large that init could end it before it waits for its page.  */
static void
test_pipes (void)
{
  mach_port_t controls[2];
  pid_t takers[2];

  takers[0] = start_unstoppable (ENOUGH_PERCENT, &controls[0]);
  takers[1] = start_unstoppable (TIGHT_PERCENT, &controls[1]);
  test_ended (take_in_pipes, "a program that fills the last memory with pipes is ended");
  for (int i = 0; i < 2; i++)
    {
      supply_zeroes (controls[i]);
      kill (takers[i], SIGKILL);
      waitpid (takers[i], NULL, 0);
    }
}

/* Each message takes a page of the kernel's memory.  Send-once rights pass the queue limit.
   The full DISK lends the memory, or init could end this program for taking it.  */
static void
test_kernel_memory_returns (int disk)
{
  enum { TAKEN_PART = 10, LOOKS = 150, LOOK_US = 100000 };
  mach_port_t port = silent_port ();
  mach_port_status_t status = {};
  struct sysinfo before, now;

  sysinfo (&before);
  size_t bytes = before.totalram / TAKEN_PART;
  ftruncate (disk, lseek (disk, -bytes, SEEK_END));
  sysinfo (&before);
  for (size_t taken = 0; taken < bytes; taken += PAGE_BYTES)
    {
      mach_msg_header_t message
          = { .msgh_bits = MACH_MSG_TYPE_MAKE_SEND_ONCE, .msgh_remote_port = port };

      mach_msg (&message, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
    }
  mach_port_get_receive_status (mach_task_self (), port, &status);
  sysinfo (&now);
  check (now.totalram == before.totalram, "the kernel's memory counts in the machine's",
         "%lu bytes became %lu", before.totalram, now.totalram);
  check (status.mps_msgcount >= bytes / PAGE_BYTES, "many messages wait in the kernel", "only %u",
         status.mps_msgcount);
  mach_port_destroy (mach_task_self (), port);
  for (int i = 0; !sysinfo (&now) && now.freeram + bytes / 2 < before.freeram && i < LOOKS; i++)
    usleep (LOOK_US);
  check (now.freeram + bytes / 2 >= before.freeram, "the memory of destroyed messages comes back",
         "%lu free bytes became %lu", before.freeram, now.freeram);
  fill (disk);
}

/* The changed pages are in the kernel's cache, but it cannot free them.  */
static void
change_and_stop_disk (void)
{
  int fd = open ("/tmp/stopped/file", O_RDWR | O_CREAT, 0600);
  struct sysinfo now;

  sysinfo (&now);
  off_t bytes = now.totalram / 100 * CHANGED_PERCENT;
  posix_fallocate (fd, 0, bytes);
  mmap (NULL, PAGE_BYTES, PROT_READ, MAP_SHARED, fd, 0); /* keeps the file's pages cached */
  for (off_t at = 0; at + PIECE_BYTES <= bytes; at += PIECE_BYTES)
    {
      char *piece = mmap (NULL, PIECE_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED, fd, at);
      munmap (memset (piece, 1, PIECE_BYTES), PIECE_BYTES);
    }
  task_suspend (task_of ("/hurd/tmpfs"));
  take_slowly ();
}

static void
test_stopped_disk (void)
{
  system ("settrans -ac /tmp/stopped /hurd/tmpfs");
  test_ended (change_and_stop_disk,
              "a program is ended beside the changed pages of a stopped disk");
  task_terminate (task_of ("/hurd/tmpfs"));
  unlink ("/tmp/stopped");
}

int
main (void)
{
  int status = 0, disk;
  pid_t pid;

  test_stopped_disk ();
  test_pipes_shrink ();
  disk = fill_root_disk ();
  test_kernel_memory_returns (disk);
  test_requests ();
  test_ended (wait_and_take_slowly, "a program that waits for a page is ended beside a full disk");
  test_hidden_beside_stopped ();
  test_hidden_behind_sharers ();
  test_beside_larger (disk, take_from_children,
                      "a program that keeps the pages of others is ended");
  test_beside_larger (disk, take_page_tables, "a program that makes page tables slowly is ended");
  test_beside_larger (disk, take_mappings, "programs with many mappings each are ended");
  test_ended (take_in_messages, "a program that keeps its pages in messages is ended");
  test_ended (take_in_moving_ports, "... also at ports that are on their way");
  test_pipes ();
  test_ended (take_ports, "a program that takes the kernel's memory is ended");
  test_many_regions ();
  close (disk);
  pid = fork ();
  if (pid == 0)
    _exit (7);
  waitpid (pid, &status, 0);
  check (WIFEXITED (status) && WEXITSTATUS (status) == 7, "... and others start as before",
         "status %x", status);
  return check_result ("posix-shortage-hidden");
}
