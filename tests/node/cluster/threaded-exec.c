/* SPDX-License-Identifier: GPL-2.0-or-later */
/* threaded-exec PROGRAM...: executes PROGRAM while another thread runs.  That thread prints a line
   if it ever finds itself on another node.  */
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

static void *
watch_node (void *home)
{
  struct utsname now;

  while (uname (&now) == 0 && strcmp (now.nodename, home) == 0)
    continue;
  dprintf (STDOUT_FILENO, "moved\n");
  return NULL;
}

int
main (int argc, char **argv)
{
  struct utsname home;
  pthread_t thread;

  if (argc > 1 && uname (&home) == 0 && !pthread_create (&thread, NULL, watch_node, home.nodename))
    execvp (argv[1], argv + 1);
  perror ("threaded-exec");
  return 1;
}
