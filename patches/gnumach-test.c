/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tests for the patches of GNU Mach on x86_64.  The argument names one test.  The program
   prints "passed" if the kernel has the patch.  Otherwise most tests STOP THE MACHINE, so run them
   in a virtual one.  They need no privilege.

   On a GNU/Hurd: gcc gnumach-test.c -lmachuser -lpthread.
   For the bare node: build/node/cc gnumach-test.c.  */
#include "gnumach-test-gsync.h"
#include "gnumach-test-manager.h"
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

static const mach_msg_type_t number_type = {
  .msgt_name = MACH_MSG_TYPE_INTEGER_32, .msgt_size = 32, .msgt_number = 1, .msgt_inline = TRUE
};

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

/* ---- a memory manager ---- */

static const char *
flush_refused (void)
{
  struct object object = make_object ();
  struct reader reader = { &object };

  start_reader (&reader);
  thread_suspend (reader.port);
  memory_object_data_error (object.control, 0, vm_page_size, KERN_FAILURE);
  memory_object_lock_request (object.control, 0, vm_page_size, MEMORY_OBJECT_RETURN_NONE, TRUE,
                              VM_PROT_NO_CHANGE, MACH_PORT_NULL);
  thread_resume (reader.port);

  /* The flush has made the kernel forget the refusal.  */
  if (receive (object.port, DATA_REQUEST) == MACH_PORT_NULL)
    return "the page is not requested again";
  supply (&object, MACH_PORT_NULL);
  pthread_join (reader.thread, NULL);
  return reader.seen == MARK ? PASSED : "the page has other contents";
}

static const char *
unmap_refused (void)
{
  struct object object = make_object ();
  struct reader reader = { &object };

  start_reader (&reader);
  thread_terminate (reader.port);
  memory_object_data_error (object.control, 0, vm_page_size, KERN_FAILURE);
  vm_deallocate (mach_task_self (), (vm_address_t)object.page, vm_page_size);
  return receive (object.port, OBJECT_TERMINATE) ? PASSED : "the object does not end";
}

static const char *
empty_supply (void)
{
  memory_object_data_supply (make_object ().control, 0, 0, 0, FALSE, VM_PROT_NONE, FALSE,
                             MACH_PORT_NULL);
  return PASSED;
}

/* The first supply of each round ends at a present page.  The second begins inside a page.  */
static const char *
partial_supply (void)
{
  enum { ROUNDS = 1000 };
  const vm_size_t page = vm_page_size;
  struct object object = make_object ();
  vm_statistics_data_t before, after;
  vm_address_t data;

  vm_allocate (mach_task_self (), &data, 2 * page, TRUE);
  supply_at (&object, page, MACH_PORT_NULL);
  vm_statistics (mach_task_self (), &before);
  for (int i = 0; i < 2 * ROUNDS; i++)
    {
      memory_object_data_supply (object.control, 0, data + i % 2, (2 - i % 2) * page, FALSE,
                                 VM_PROT_NONE, FALSE, MACH_PORT_NULL);
      memory_object_lock_request (object.control, 0, page, MEMORY_OBJECT_RETURN_NONE, TRUE,
                                  VM_PROT_NO_CHANGE, MACH_PORT_NULL);
    }
  vm_statistics (mach_task_self (), &after);
  return before.free_count - after.free_count < ROUNDS / 2 ? PASSED : "pages are lost";
}

/* The program passes a memory_object_lock_completed on to its task's port.  */
static const char *
pager_message (void)
{
  struct
  {
    mach_msg_header_t header;
    char rest[MESSAGE_BYTES];
  } message;
  struct object object = make_object ();
  mach_port_t reply = make_port ();

  memory_object_lock_request (object.control, 0, vm_page_size, MEMORY_OBJECT_RETURN_NONE, FALSE,
                              VM_PROT_NO_CHANGE, reply);
  if (mach_msg (&message.header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message, reply, SOON_MS,
                MACH_PORT_NULL)
      || message.header.msgh_id != LOCK_COMPLETED)
    return "the lock is not completed";
  message.header.msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0) | MACH_MSGH_BITS_COMPLEX;
  message.header.msgh_remote_port = mach_task_self ();
  message.header.msgh_local_port = MACH_PORT_NULL;
  mach_msg (&message.header, MACH_SEND_MSG, message.header.msgh_size, 0, MACH_PORT_NULL, 0,
            MACH_PORT_NULL);
  return PASSED;
}

static void *
destroy_object (void *object)
{
  memory_object_destroy (((struct object *)object)->control, KERN_FAILURE);
  return NULL;
}

/* The kernel sends memory_object_init to a port that it receives from itself.  */
static const char *
map_control (void)
{
  struct object object = make_object ();
  struct reader reader = { &object };
  pthread_t destroyer;

  start_reader (&reader);
  pthread_create (&destroyer, NULL, destroy_object, &object);
  usleep (MOMENT_US);
  vm_deallocate (mach_task_self (), (vm_address_t)map_page (object.control, VM_PROT_READ),
                 vm_page_size);
  thread_terminate (reader.port);
  pthread_join (destroyer, NULL);
  return receive (object.port, OBJECT_TERMINATE) ? PASSED : "the object does not end";
}

/* Sends memory_object_change_attributes with a reply port of any TYPE.  */
static kern_return_t
change_attributes (mach_port_t control, mach_msg_type_name_t type, uintptr_t reply_to)
{
  struct
  {
    mach_msg_header_t header;
    struct
    {
      mach_msg_type_t type;
      uintptr_t value;
    } items[3];
  } message = {
    { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE)
                   | MACH_MSGH_BITS_COMPLEX,
      .msgh_remote_port = control,
      .msgh_local_port = mach_reply_port (),
      .msgh_id = CHANGE_ATTRIBUTES },
    { { number_type, FALSE }, { number_type, MEMORY_OBJECT_COPY_NONE }, { number_type, reply_to } }
  };

  message.items[0].type.msgt_name = MACH_MSG_TYPE_BOOLEAN;
  message.items[2].type.msgt_name = type;
  message.items[2].type.msgt_size = 64;
  return mach_msg (&message.header, MACH_SEND_MSG | MACH_RCV_MSG, sizeof message, sizeof message,
                   message.header.msgh_local_port, 0, MACH_PORT_NULL)
             ?: ((mig_reply_header_t *)&message)->RetCode;
}

static const char *
reply_type (void)
{
  mach_port_t control = make_object ().control;

  if (change_attributes (control, MACH_MSG_TYPE_MAKE_SEND, make_port ()) != KERN_SUCCESS)
    return "a send right is refused";
  if (change_attributes (control, MACH_MSG_TYPE_INTEGER_64, MARK) != KERN_INVALID_ARGUMENT)
    return "a number is not refused";
  if (change_attributes (control, MACH_MSG_TYPE_MOVE_RECEIVE, make_port ())
      != KERN_INVALID_ARGUMENT)
    return "a receive right is not refused";
  return PASSED;
}

/* Tells whether PORT has one message, and its send-once right is in that message.  */
static bool
has_one_answer (mach_port_t port)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), port, &status) == KERN_SUCCESS
         && status.mps_msgcount == 1 && status.mps_sorights == 1;
}

static const char *
reply_twice (void)
{
  struct object object = make_object ();
  mach_port_t changed = make_port (), supplied = make_port ();

  memory_object_change_attributes (object.control, FALSE, -1, changed);
  supply (&object, MACH_PORT_NULL);
  supply (&object, supplied);
  return !has_one_answer (changed)    ? "memory_object_change_attributes uses its right twice"
         : !has_one_answer (supplied) ? "memory_object_data_supply uses its right twice"
                                      : PASSED;
}

/* ---- copies ---- */

static const char *
copy_temporary (void)
{
  struct object object = make_object ();
  volatile char *writable = map_page (object.port, VM_PROT_DEFAULT);
  mach_msg_type_number_t bytes;
  vm_address_t copy;

  memory_object_ready (object.control, FALSE, MEMORY_OBJECT_COPY_TEMPORARY);
  supply (&object, MACH_PORT_NULL);
  if (vm_read (mach_task_self (), (vm_address_t)writable, vm_page_size, &copy, &bytes))
    return "the page cannot be copied";
  *writable = 0;
  return *(char *)copy != MARK ? "the copy has changed"
         : *object.page != 0   ? "the page is not shared any more"
                               : PASSED;
}

static vm_address_t
map_pages (mach_port_t object, int pages, boolean_t copy)
{
  vm_address_t address = 0;

  vm_map (mach_task_self (), &address, pages * vm_page_size, 0, TRUE, object, 0, copy,
          VM_PROT_DEFAULT, VM_PROT_ALL, VM_INHERIT_DEFAULT);
  return address;
}

/* The first mapping has one page.  The oldest copy finds its second page in the middle copy.  */
static const char *
copy_size (void)
{
  const mach_port_t self = mach_task_self ();
  struct object object = make_object ();
  vm_address_t oldest, middle, neighbour;
  volatile char *shared;

  memory_object_ready (object.control, FALSE, MEMORY_OBJECT_COPY_DELAY);
  supply_at (&object, 0, MACH_PORT_NULL);
  supply_at (&object, vm_page_size, MACH_PORT_NULL);
  middle = map_pages (object.port, 1, TRUE); /* the next mapping reuses this short copy */
  oldest = map_pages (object.port, 3, TRUE);
  shared = (char *)map_pages (object.port, 2, FALSE);
  vm_deallocate (self, middle, vm_page_size);
  shared[0] = 0;
  middle = map_pages (object.port, 2, TRUE);
  shared[vm_page_size] = 0;
  map_pages (object.port, 2, TRUE);
  vm_deallocate (self, middle, 2 * vm_page_size);

  /* New memory beside the oldest copy makes the kernel collapse it.  */
  neighbour = oldest + 2 * vm_page_size;
  vm_deallocate (self, neighbour, vm_page_size);
  if (vm_allocate (self, &neighbour, vm_page_size, FALSE))
    return "the copy gets no neighbour";
  return ((char *)oldest)[vm_page_size] == MARK ? PASSED : "the copy has lost a page";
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
