/* SPDX-License-Identifier: GPL-2.0-or-later */
/* waits: some threads wait in the kernel for something that never comes, while others work.

   They wait in gsync_wait, for a word that nobody changes; in vm_map, for a copy of an object whose
   pager is never ready; for a page that its pager never supplies; and in vm_write, which reads such
   pages. That memory is also sent to another task.

   The last line is "waits: N calls, W wrong, O waits over". O must be 0. With a file name as
   argument, the program runs until that file exists. It has no tracer then, so its pager answers
   before the exit.  */
#include "tests/node/rights/message.h"
#include "tests/node/rights/paged.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/process.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#include <mach/gnumach.h>

enum { CALLS = 300, BEGIN_US = 300000, WAIT_MS = 10000, AT_CHILD = 0x4711, ID = 470100, PAGES = 4 };

static unsigned word;
static _Atomic unsigned over; /* number of waits that have ended */
static vm_address_t silent;   /* memory whose pager never supplies a page */

static void *
wait_for_word (void *unused)
{
  while (gsync_wait (mach_task_self (), (vm_offset_t)&word, 0, 0, 0, 0) == KERN_INTERRUPTED)
    ;
  over++;
  return NULL;
}

static void *
map_for_ever (void *unused)
{
  mach_port_t self = mach_task_self (), object;
  vm_address_t address = 0;

  mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &object);
  mach_port_insert_right (self, object, object, MACH_MSG_TYPE_MAKE_SEND);
  vm_map (self, &address, vm_page_size, 0, TRUE, object, 0, TRUE, VM_PROT_READ, VM_PROT_READ,
          VM_INHERIT_NONE);
  over++;
  return NULL;
}

static void *
touch_for_ever (void *unused)
{
  word += *(volatile char *)silent;
  over++;
  return NULL;
}

static void *
write_for_ever (void *unused)
{
  /* The target is not the kernel's own object, so the kernel has to copy.  */
  vm_write (mach_task_self (), silent + PAGES / 2 * vm_page_size, silent, PAGES / 2 * vm_page_size);
  over++;
  return NULL;
}

/* The other task receives the memory and does not touch it either.  */
static int
child (void)
{
  static struct message message;

  mach_port_allocate_name (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, AT_CHILD);
  for (;;)
    message_receive (&message, AT_CHILD, WAIT_MS);
  return 0;
}

static unsigned
send_silent (mach_port_t to)
{
  static struct message message;

  message_begin (&message, ID);
  message_add_memory (&message, (void *)silent, PAGES * vm_page_size, false);
  return message_send (&message, to, MACH_PORT_NULL, WAIT_MS) != MACH_MSG_SUCCESS;
}

static unsigned
call (int fd, mach_port_t other, unsigned number)
{
  mach_port_t self = mach_task_self (), port = MACH_PORT_NULL;
  vm_address_t address = 0;
  unsigned wrong = 0;

  wrong += lseek (fd, number, SEEK_SET) != (off_t)number;
  wrong += mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS;
  wrong += mach_port_destroy (self, port) != KERN_SUCCESS;
  wrong += vm_allocate (self, &address, vm_page_size, TRUE) != KERN_SUCCESS;
  wrong += vm_deallocate (self, address, vm_page_size) != KERN_SUCCESS;
  if (number % 10 == 0)
    wrong += send_silent (other);
  return wrong;
}

/* Without a tracer, our own thread is in vm_write.  The exit would wait for it for ever.  */
static void
end_page_waits (struct paged *paged)
{
  enum { PAGE_WAITS = 2 };

  paged_answer (paged);
  while (over < PAGE_WAITS)
    usleep (BEGIN_US / 10);
}

int
main (int argc, char **argv)
{
  static void *(*const waits[]) (void *)
      = { wait_for_word, map_for_ever, touch_for_ever, write_for_ever };
  struct paged *paged = paged_new (PAGED_SILENT, PAGES * vm_page_size, &silent);
  unsigned long calls = 0, wrong = 0;
  mach_msg_type_name_t disposition;
  mach_port_t task, right;
  pthread_t thread;
  pid_t pid;
  int fd = open ("/etc/hostname", O_RDONLY);

  if (paged == NULL)
    return 2;
  if ((pid = fork ()) == 0)
    _exit (child ());
  proc_pid2task (getproc (), pid, &task);
  while (mach_port_extract_right (task, AT_CHILD, MACH_MSG_TYPE_MAKE_SEND, &right, &disposition)
         != KERN_SUCCESS)
    usleep (BEGIN_US / 10);
  for (size_t i = 0; i < sizeof waits / sizeof waits[0]; i++)
    pthread_create (&thread, NULL, waits[i], NULL);
  usleep (BEGIN_US);
  puts ("waits: begun");
  fflush (stdout);
  for (; calls < CALLS || (argc > 1 && access (argv[1], F_OK) != 0); calls++)
    wrong += call (fd, right, calls);
  kill (pid, SIGKILL);
  waitpid (pid, NULL, 0);
  printf ("waits: %lu calls, %lu wrong, %u waits over%s\n", calls, wrong, over,
          paged_was_asked (paged, 0) ? "" : ", but the pager was never asked");
  fflush (stdout);
  bool has_failed = wrong != 0 || over != 0;
  if (argc > 1)
    end_page_waits (paged);
  _exit (has_failed);
}
