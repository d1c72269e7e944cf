/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tests for the patches of GNU Mach on x86_64.  The argument names one test.  The program
   prints "passed" if the kernel has the patch.  Otherwise most tests STOP THE MACHINE, so run them
   in a virtual one.  They need no privilege.

   On a GNU/Hurd: gcc gnumach-test.c -lmachuser -lpthread.
   For the bare node: build/node/cc gnumach-test.c.  */
#include "gnumach-test-gsync.h"
#include "gnumach-test-manager.h"
#include "gnumach-test-pager.h"
#include "gnumach-test-proxy.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <mach/machine/mach_i386.h>
#include <mach/mig_errors.h>
#include <mach/thread_switch.h>
#include <pthread.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

enum { TRAP_FLAG = 0x100, NT_FLAG = 0x4000 };
enum { PRINT_TRAP = -30, THREAD_SWITCH_TRAP = -61, FIRST_UNKNOWN_TRAP = -130 };

/* ---- the processor ---- */

/* Calls FAULT in a child.  Returns the signal that ends the child, or 0.  */
static int
fatal_signal (void (*fault) (void))
{
  int status;
  pid_t child = fork ();

  if (child == 0)
    {
      fault ();
      _exit (0);
    }
  return waitpid (child, &status, 0) == child && WIFSIGNALED (status) ? WTERMSIG (status) : 0;
}

/* Makes the system call NUMBER with three arguments, while the processor has FLAGS set.  */
static long
call_with_flags (long flags, long number, long first, long second, long third)
{
  __asm__ volatile ("sub $128, %%rsp; xor %%r10d, %%r10d; xor %%r8d, %%r8d; xor %%r9d, %%r9d\n"
                    "pushf; pushf; or %[flags], (%%rsp); popf\n"
                    "syscall\n"
                    "popf; add $128, %%rsp"
                    : "+a"(number)
                    : [flags] "b"(flags), "D"(first), "S"(second), "d"(third)
                    : "rcx", "r8", "r9", "r10", "r11", "memory");
  return number;
}

static const char *
null_message (void)
{
  return mach_msg (NULL, MACH_SEND_MSG, sizeof (mach_msg_header_t), 0, MACH_PORT_NULL, 0,
                   MACH_PORT_NULL)
                 == MACH_SEND_INVALID_DATA
             ? PASSED
             : "the message is not refused";
}

static void
call_bad_pointer (void)
{
  void (*volatile bad) (void) = (void (*) (void))0x4000000000000000;

  bad ();
}

static const char *
bad_pointer (void)
{
  return fatal_signal (call_bad_pointer) ? PASSED : "the program goes on";
}

static void
step_into_call (void)
{
  call_with_flags (TRAP_FLAG, THREAD_SWITCH_TRAP, MACH_PORT_NULL, SWITCH_OPTION_NONE, 0);
}

static const char *
trap_flag (void)
{
  return fatal_signal (step_into_call) == SIGTRAP ? PASSED : "the program gets no SIGTRAP";
}

static const char *
nt_flag (void)
{
  call_with_flags (NT_FLAG, THREAD_SWITCH_TRAP, MACH_PORT_NULL, SWITCH_OPTION_WAIT, 50);
  return PASSED;
}

static void
call_unknown_trap (void)
{
  call_with_flags (0, FIRST_UNKNOWN_TRAP, 0, 0, 0);
}

static void
call_lowest_trap (void)
{
  call_with_flags (0, INT32_MIN, 0, 0, 0);
}

static const char *
unknown_trap (void)
{
  return fatal_signal (call_unknown_trap) == SIGILL && fatal_signal (call_lowest_trap) == SIGILL
             ? PASSED
             : "the program gets no SIGILL";
}

static const char *
print_pointer (void)
{
  call_with_flags (0, PRINT_TRAP, 8, 0, 0);
  call_with_flags (0, PRINT_TRAP, 0x4000000000000000, 0, 0);
  return PASSED;
}

/* ---- wrong ports ---- */

static const char *
io_perm (void)
{
  return i386_io_perm_modify (mach_task_self (), make_port (), TRUE) == KERN_INVALID_ARGUMENT
             ? PASSED
             : "the port is not refused";
}

static const char *
reply_name (void)
{
  mach_port_t names[] = { mach_host_self (), MACH_PORT_NULL };

  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_DEAD_NAME, &names[1]);
  for (unsigned i = 0; i < 2; i++)
    {
      mig_reply_header_t message
          = { .Head = { .msgh_bits
                        = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
                        .msgh_remote_port = mach_task_self (),
                        .msgh_local_port = names[i] } };
      if (mach_msg (&message.Head, MACH_SEND_MSG | MACH_RCV_MSG, sizeof message.Head,
                    sizeof message, names[i], 0, MACH_PORT_NULL)
          != MACH_SEND_INVALID_REPLY)
        return "the name is not refused";
    }
  return PASSED;
}

/* ---- messages ---- */

enum { KERNEL_REPLY_BYTES = 8192 };

/* The region has 2^32 bits.  */
static const char *
long_region (void)
{
  enum { BYTES = 512 << 20 };
  mach_port_t port = make_port ();
  struct
  {
    mach_msg_header_t header;
    mach_msg_type_t type;
    vm_address_t address;
  } message = { { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0) | MACH_MSGH_BITS_COMPLEX,
                  .msgh_remote_port = port },
                { .msgt_name = MACH_MSG_TYPE_BYTE, .msgt_size = 8, .msgt_number = BYTES } };

  if (vm_allocate (mach_task_self (), &message.address, BYTES, TRUE)
      || mach_msg (&message.header, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0,
                   MACH_PORT_NULL))
    return "the message cannot be sent";
  mach_port_destroy (mach_task_self (), port);
  return PASSED;
}

/* The kernel takes the region in parts, and refuses it for its length.  */
static const char *
refused_region (void)
{
  enum { BYTES = 1 << 20 };
  mach_port_t control = make_object ().control;
  vm_address_t region;

  vm_allocate (mach_task_self (), &region, BYTES, TRUE);
  memset ((char *)region, MARK, BYTES);
  memory_object_data_supply (control, 0, region, BYTES - 1, TRUE, VM_PROT_NONE, FALSE,
                             MACH_PORT_NULL);
  return vm_allocate (mach_task_self (), &region, BYTES, FALSE) ? "a part of the region stays"
                                                                : PASSED;
}

/* Sends the request ID with NUMBER to this task.  Returns the bytes of the reply, or 0 if the
   request fails.  */
static size_t
reply_bytes (int id, int number)
{
  struct
  {
    mig_reply_header_t start;
    char rest[4 * KERNEL_REPLY_BYTES];
  } message
      = { { { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
              .msgh_remote_port = mach_task_self (),
              .msgh_local_port = mach_reply_port (),
              .msgh_id = id },
            number_type,
            number } };
  mach_msg_header_t *header = &message.start.Head;

  if (mach_msg (header, MACH_SEND_MSG | MACH_RCV_MSG, sizeof message.start, sizeof message,
                header->msgh_local_port, 0, MACH_PORT_NULL)
      || message.start.RetCode)
    return 0;
  return header->msgh_size;
}

static const char *
pc_samples (void)
{
  enum { ENABLE_SAMPLING = 4000, GET_SAMPLES = 4002, LONG_AGO = -1000 };

  reply_bytes (ENABLE_SAMPLING, 0);
  size_t bytes = reply_bytes (GET_SAMPLES, LONG_AGO);
  return bytes == 0                   ? "the kernel gives no samples"
         : bytes > KERNEL_REPLY_BYTES ? "the reply is longer than its buffer"
                                      : PASSED;
}

/* ---- tasks ---- */

static void *
make_child (void *parent)
{
  task_t child;

  if (task_create (*(task_t *)parent, TRUE, &child) == KERN_SUCCESS)
    task_terminate (child);
  return NULL;
}

/* task_create copies the parent's page, and so waits for the manager.  */
static const char *
parent_ends (void)
{
  struct object object = make_object ();
  vm_address_t address = vm_page_size;
  pthread_t maker;
  task_t parent;

  task_create (mach_task_self (), FALSE, &parent);
  vm_map (parent, &address, vm_page_size, 0, TRUE, object.port, 0, FALSE, VM_PROT_READ,
          VM_PROT_READ, VM_INHERIT_COPY);
  pthread_create (&maker, NULL, make_child, &parent);
  if (receive (object.port, DATA_REQUEST) == MACH_PORT_NULL)
    return "task_create does not wait";
  task_terminate (parent);
  supply (&object, MACH_PORT_NULL);
  pthread_join (maker, NULL);
  return PASSED;
}

/* Each child shares the clock's page, and ends.  The next tick should find the kernel's map locked.
   gsync_wait locks it to read a word of another task.  */
static const char *
shared_clock (void)
{
  enum { CHILDREN = 100, READS = 1000 };
  mach_port_t readable, writable;
  static unsigned word;
  volatile char *page;
  task_t child, other;

  word = MARK;
  task_create (mach_task_self (), TRUE, &other);
  if (io_map (file_name_lookup ("/dev/time", O_RDONLY, 0), &readable, &writable)
      || (page = map_page (readable, VM_PROT_READ)) == NULL)
    return "/dev/time cannot be mapped";
  vm_inherit (mach_task_self (), (vm_address_t)page, vm_page_size, VM_INHERIT_SHARE);
  (void)*page;
  for (int i = 0; i < CHILDREN; i++)
    {
      if (task_create (mach_task_self (), TRUE, &child) || task_terminate (child))
        return "the task gets no child";
      for (int j = 0; j < READS; j++)
        gsync_wait (other, (vm_address_t)&word, MARK + 1, 0, 0, 0);
    }
  task_terminate (other);
  return PASSED;
}

/* The copy is like a reply of a server, which keeps the next page of the same object.  */
static const char *
sync_anonymous (void)
{
  vm_address_t pages = 0, copy;
  mach_msg_type_number_t bytes;
  vm_prot_t protection;
  vm_inherit_t inheritance;
  boolean_t shared;
  mach_port_t name;
  vm_offset_t offset;
  vm_size_t size;

  vm_allocate (mach_task_self (), &pages, 2 * vm_page_size, TRUE);
  volatile unsigned *kept = (unsigned *)(pages + vm_page_size);
  *kept = MARK;
  if (vm_read (mach_task_self (), pages, vm_page_size, &copy, &bytes)
      || vm_region (mach_task_self (), &copy, &size, &protection, &protection, &inheritance,
                    &shared, &name, &offset))
    return "the copy has no object";
  vm_object_sync (name, offset + vm_page_size, vm_page_size, TRUE, FALSE, FALSE);
  return *kept == MARK ? PASSED : "the next page is lost";
}

static const struct test
{
  const char *name;
  const char *(*run) (void);
} tests[] = {
  { "null-message", null_message },
  { "bad-pointer", bad_pointer },
  { "trap-flag", trap_flag },
  { "nt-flag", nt_flag },
  { "unknown-trap", unknown_trap },
  { "io-perm", io_perm },
  { "reply-name", reply_name },
  { "flush-refused", flush_refused },
  { "unmap-refused", unmap_refused },
  { "empty-supply", empty_supply },
  { "partial-supply", partial_supply },
  { "pager-message", pager_message },
  { "map-control", map_control },
  { "reply-type", reply_type },
  { "reply-twice", reply_twice },
  { "proxy-of-proxy", proxy_of_proxy },
  { "dead-object", dead_object },
  { "freed-object", freed_object },
  { "copy-temporary", copy_temporary },
  { "copy-size", copy_size },
  { "parent-ends", parent_ends },
  { "long-region", long_region },
  { "refused-region", refused_region },
  { "pc-samples", pc_samples },
  { "requeue-nobody", requeue_nobody },
  { "requeue-waiters", requeue_waiters },
  { "remote-word", remote_word },
  { "print-pointer", print_pointer },
  { "proxy-range", proxy_range },
  { "region-untouched", region_untouched },
  { "region-anonymous", region_anonymous },
  { "region-range", region_range },
  { "shared-clock", shared_clock },
  { "sync-anonymous", sync_anonymous },
  { NULL },
};

int
main (int argc, char **argv)
{
  for (const struct test *test = tests; argc == 2 && test->name; test++)
    if (strcmp (argv[1], test->name) == 0)
      {
        const char *result = test->run ();

        puts (result);
        return strcmp (result, PASSED) != 0;
      }
  fprintf (stderr, "usage: %s TEST\nA test can stop this machine. The tests are:\n", argv[0]);
  for (const struct test *test = tests; test->name; test++)
    fprintf (stderr, "  %s\n", test->name);
  return 2;
}
