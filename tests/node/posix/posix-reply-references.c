/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Waiting requests cannot overflow a server's count of references to their reply port.  */
#define _GNU_SOURCE
#include <fcntl.h>
#include <sys/socket.h>
#include "select_request.h"
#include "silent.h"

enum { REFERENCES = 20000 }; /* more than a server keeps to one right */

/* These open something that has nothing to read.  */
static int
open_pipe (void)
{
  int ends[2];

  return pipe (ends) ? -1 : ends[0];
}

static int
open_socket (void)
{
  return socket (AF_INET, SOCK_DGRAM, 0);
}

static int
open_terminal (void)
{
  return open ("/dev/ptmx", O_RDWR | O_NOCTTY);
}

/* glibc's select has a send right as its reply port.  Such requests wait, but not so many that the
   kernel cannot count the references.  */
static void
check_selects (const char *name, int (*open_one) (void))
{
  enum { SELECTS_OF_FILE = 250 };
  mach_port_t reply = silent_port ();
  struct message answer = {};
  int first = open_one (), fd = first, asked = 0;

  while (asked < REFERENCES && !receive (reply, &answer, 0))
    {
      mach_port_t file = getdport (fd);

      for (int i = 0; i < SELECTS_OF_FILE; i++, asked++)
        ask_select (file, reply, MACH_MSG_TYPE_MAKE_SEND);
      mach_port_deallocate (mach_task_self (), file);
      fd = open_one ();
    }
  while (fd >= first)
    close (fd--);
  check (asked > REFERENCES / 2 && asked < REFERENCES, name, "%d requests", asked);
}

int
main (void)
{
  alarm (60);
  check_selects ("selects with one reply port wait for pipes, up to a limit", open_pipe);
  check_selects ("... for the network", open_socket);
  check_selects ("... for terminals", open_terminal);
  return check_result ("posix-reply-references");
}
