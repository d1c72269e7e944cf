/* SPDX-License-Identifier: GPL-2.0-or-later */
/* /servers/startup starts passive translators. File servers cannot do that themselves: the first
   one is no process, and a fork would copy all files in memory.  It also sets the clock. */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <mach/task_special_ports.h>
#include <hurd_abi.h>
#include "init.h"
#include "mach/unsent.h"
#include "request_limit.h"
#include "control_server.h"
#include "forward_server.h"

boolean_t control_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t date_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t forward_server (mach_msg_header_t *request, mach_msg_header_t *reply);

enum { ARGUMENTS_MAX = 256, CANNOT_EXECUTE = 126, LOOK_LIMIT_MS = 10000 };

struct request
{
  mach_port_t bootstrap; /* the program reports there */
  mach_port_t reply;
  mach_msg_type_name_t reply_type;
  char *words[ARGUMENTS_MAX + 1];
  char text[]; /* that the words point to */
};

static mach_port_t control;
static mach_port_t shown; /* /servers/startup for users who may only look at it */

void
translators_prepare (void)
{
  control = answering_port ();
  shown = answering_port ();
  mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_SEND, 1);
  kern_return_t error = put_translator ("servers/startup", control);
  if (error)
    report ("cannot create /servers/startup: error 0x%x; passive translators will not start",
            error);
}

bool
translators_root (mach_port_t port, const_idarray_t users, mach_msg_type_number_t count,
                  mach_port_t *file)
{
  *file = port == control && hurd_ids_are_root (users, count) ? control : shown;
  return port == control;
}

static void
answer (const struct request *request, error_t error)
{
  mig_reply_header_t reply = {
    .Head = { .msgh_bits = MACH_MSGH_BITS (request->reply_type, 0),
              .msgh_size = sizeof reply,
              .msgh_remote_port = request->reply,
              .msgh_id = 22108 },
    .RetCodeType = { .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                     .msgt_size = 32,
                     .msgt_number = 1,
                     .msgt_inline = TRUE },
    .RetCode = error,
  };
  send_or_destroy (&reply.Head, 0);
}

static void
be_the_translator (const struct request *request)
{
  int null = open ("/dev/null", O_RDONLY);
  setsid ();
  dup2 (null, 0);
  close (null);
  task_set_special_port (mach_task_self (), TASK_BOOTSTRAP_PORT, request->bootstrap);
  execve (request->words[0], request->words, session_environment);
  fprintf (stderr, "%s: cannot start this translator: %s\n", request->words[0], strerror (errno));
  _exit (CANNOT_EXECUTE);
}

/* Runs in a thread of its own, because the file server may wait for init's log meanwhile.  */
static void *
start (void *context)
{
  struct request *request = context;
  error_t error = 0;
  posix_limit_all_requests (LOOK_LIMIT_MS); /* the program may be a file of any server */
  if (access (request->words[0], X_OK))
    error = hurd_from_errno (errno);
  posix_limit_all_requests (0);
  pid_t pid = error ? 0 : fork ();
  if (!error && pid == 0)
    be_the_translator (request);
  if (pid < 0)
    error = hurd_from_errno (errno);
  if (error)
    fprintf (stderr, "%s: cannot start this translator: %s\n", request->words[0], strerror (errno));
  mach_port_deallocate (mach_task_self (), request->bootstrap);
  answer (request, error);
  free (request);
  return NULL;
}

/* Points WORDS to the strings in TEXT, of SIZE bytes. Returns false if there are none or too
   many.  */
static bool
split (char *text, size_t size, char **words)
{
  int count = 0;
  if (!size || text[size - 1])
    return false;
  for (char *at = text; at < text + size; at += strlen (at) + 1)
    {
      if (count == ARGUMENTS_MAX)
        return false;
      words[count++] = at;
    }
  words[count] = NULL;
  return true;
}

kern_return_t
S_fsys_forward (mach_port_t server, mach_port_t reply, mach_msg_type_name_t reply_type,
                mach_port_t bootstrap, const_data_t arguments, mach_msg_type_number_t size)
{
  pthread_t thread;
  struct request *request = malloc (sizeof *request + size);
  if (!request)
    return HURD_ENOMEM;
  *request = (struct request){ bootstrap, reply, reply_type, { NULL } };
  memcpy (request->text, arguments, size);
  error_t error = 0;
  if (!MACH_PORT_VALID (bootstrap) || !split (request->text, size, request->words))
    error = HURD_EINVAL;
  else if (pthread_create (&thread, NULL, start, request))
    error = HURD_EAGAIN;
  if (error)
    {
      free (request);
      return error;
    }
  pthread_detach (thread);
  return MIG_NO_REPLY;
}

boolean_t
translators_demux (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  bool known = request->msgh_local_port == control
               && (control_server (request, reply) || forward_server (request, reply)
                   || disk_server (request, reply) || date_server (request, reply));
  if (known && ((mig_reply_header_t *)reply)->RetCode == MIG_NO_REPLY)
    mach_msg_destroy_memory (request);
  return known;
}
