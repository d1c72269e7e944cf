/* SPDX-License-Identifier: GPL-2.0-or-later */
/* silent write|send|copy: makes the kernel wait for a silent pager.

   With "write", a child's thread is in vm_write, and thread_abort cannot bring it out.  The child
   is killed, and the pager lives on.  Then the program prints "silent: goes on".

   With "send", the page is a message of the program's own.  The program prints "silent: waits", and
   then "silent: goes on" after SIGUSR1.

   With "copy", the program sends memory whose silent pager has chosen MEMORY_OBJECT_COPY_CALL.
   Then it prints "silent: goes on".  */
#include "tests/node/posix/silent.h"
#include "tests/node/write_request.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

enum { NOTICE_US = 200000 /* the tracer needs less to notice a death */ };

static void
kill_waiting_child (void)
{
  mach_port_t pager = silent_port (), control;
  vm_address_t pages = 0;
  struct message request;
  pid_t child;

  map_silent (pager, &control);
  vm_map (mach_task_self (), &pages, 2 * vm_page_size, 0, TRUE, pager, 0, FALSE, VM_PROT_ALL,
          VM_PROT_ALL, VM_INHERIT_SHARE);
  if ((child = fork ()) == 0)
    _exit (vm_write (mach_task_self (), pages + vm_page_size, pages, vm_page_size));
  receive (pager, &request, SILENT_LIMIT_MS);
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
  usleep (NOTICE_US);
}

static void
send_until_signal (void)
{
  mach_port_t pager = silent_port ();
  sigset_t signals;
  int number;

  sigemptyset (&signals);
  sigaddset (&signals, SIGUSR1);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  wait_in_kernel (pager, send_page);
  dprintf (STDOUT_FILENO, "silent: waits\n");
  sigwait (&signals, &number);
  mach_port_destroy (mach_task_self (), pager); /* the exit would wait for it */
}

static void
send_pagers_copy (void)
{
  mach_port_t reply = silent_port (), control;
  struct message answer;

  ask_write (getdport (open ("/dev/null", O_WRONLY)),
             map_shared (silent_port (), MEMORY_OBJECT_COPY_CALL, &control), vm_page_size, reply);
  if (!receive (reply, &answer, SILENT_LIMIT_MS))
    puts ("silent: the write has no answer");
}

int
main (int argc, char **argv)
{
  if (argc != 2)
    return 2;
  if (strcmp (argv[1], "send") == 0)
    send_until_signal ();
  else if (strcmp (argv[1], "copy") == 0)
    send_pagers_copy ();
  else
    kill_waiting_child ();
  puts ("silent: goes on");
  return 0;
}
