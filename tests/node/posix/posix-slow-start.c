/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A new program's signal thread may run long before its main thread goes on.  */
#include <signal.h>
#include <sys/time.h>
#include <unistd.h>
#include "check.h"
#include "silent.h"
#include "status_of.h"

enum { DELAY_MS = 1000, TIMER_US = 500000 };

typeof (thread_resume) __real_thread_resume, __wrap_thread_resume;

kern_return_t
__wrap_thread_resume (mach_port_t thread)
{
  kern_return_t result = __real_thread_resume (thread);
  struct message none;

  receive (silent_port (), &none, DELAY_MS); /* usleep needs a library that has started */
  return result;
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    return pause ();
  pid_t child = fork ();
  if (child == 0)
    {
      ualarm (TIMER_US, 0);
      _exit (execl (argv[0], argv[0], "pause", NULL));
    }
  int status = status_of (child);
  check (status == SIGALRM, "an inherited timer ends a starting program by its own signal",
         "status %#x", status);
  return check_result ("posix-slow-start");
}
