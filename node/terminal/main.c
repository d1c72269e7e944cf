/* SPDX-License-Identifier: GPL-2.0-or-later */
/* terminal: the translator of /dev/console, or of /dev/pts.  */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <hurd/fsys.h>
#include <hurd/process.h>
#include "posix.h"
#include "server.h"

boolean_t control_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t fs_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t interrupt_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t io_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t select_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t term_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t terminal_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t tioctl_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t tioctl_high_server (mach_msg_header_t *request, mach_msg_header_t *reply);

enum { REQUEST_BYTES_MAX = 65536, FS_FIRST = 20000, FS_LAST = 20999, ROWS = 24, COLUMNS = 80 };

struct server server;

static struct terminal console;
static uint16_t console_input[CONSOLE_INPUT_MAX];

static void
die (const char *what, kern_return_t error)
{
  fprintf (stderr, "terminal: %s: error 0x%x\n", what, error);
  exit (1);
}

/* Handles REQUEST if it is a notification of the kernel's.  Only the kernel has send-once rights to
   the ports of this server.  The same messages of other tasks are refused below.  */
static bool
notified (mach_msg_header_t *request)
{
  if (MACH_MSGH_BITS_LOCAL (request->msgh_bits) != MACH_MSG_TYPE_PORT_SEND_ONCE)
    return false;
  struct open *open = open_find (request->msgh_local_port);
  if (request->msgh_id == MACH_NOTIFY_DEAD_NAME)
    {
      mach_port_t leader = ((mach_dead_name_notification_t *)request)->not_port;
      sessions_leader_died (leader);
      mach_port_deallocate (mach_task_self (), leader); /* the notice carries a reference */
    }
  else if (open && request->msgh_id == MACH_NOTIFY_NO_SENDERS
           && mach_port_has_no_senders (open->port))
    {
      open_drop (open);
    }
  return true;
}

static boolean_t
demux (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  if (ending_ports_take (&server.ending_ports, request) || notified (request)
      || device_demux (request))
    {
      ((mig_reply_header_t *)reply)->RetCode = MIG_NO_REPLY;
      return TRUE;
    }
  if (!mach_msg_request_is_sound (request))
    {
      ((mig_reply_header_t *)reply)->RetCode = MIG_BAD_ARGUMENTS;
      return TRUE;
    }
  if (io_server (request, reply) || select_server (request, reply) || tioctl_server (request, reply)
      || tioctl_high_server (request, reply) || term_server (request, reply)
      || terminal_server (request, reply) || fs_server (request, reply)
      || interrupt_server (request, reply) || control_server (request, reply))
    return TRUE;
  if (request->msgh_id >= FS_FIRST && request->msgh_id <= FS_LAST)
    ((mig_reply_header_t *)reply)->RetCode = HURD_EOPNOTSUPP;
  return FALSE;
}

/* Sends the reply, unless the routine answers later. Frees the request if the routine failed.  */
static void
answer (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  kern_return_t code = ((mig_reply_header_t *)reply)->RetCode;
  bool simple = !(reply->msgh_bits & MACH_MSGH_BITS_COMPLEX);

  if (simple && code == MIG_NO_REPLY)
    {
      mach_msg_destroy_memory (request); /* a write that waits has copied its data */
      return;
    }
  if (simple && code != KERN_SUCCESS)
    {
      request->msgh_remote_port = MACH_PORT_NULL; /* the right has moved to the reply */
      mach_msg_destroy (request);
    }
  if (!MACH_PORT_VALID (reply->msgh_remote_port)
      || mach_msg (reply, MACH_SEND_MSG | MACH_SEND_TIMEOUT, reply->msgh_size, 0, MACH_PORT_NULL, 0,
                   MACH_PORT_NULL))
    mach_msg_destroy (reply);
}

static void
serve (void)
{
  static union
  {
    mach_msg_header_t header;
    char bytes[REQUEST_BYTES_MAX];
  } request, reply;
  for (;;)
    {
      long wait_ms = parked_expire ();
      mach_msg_return_t result
          = mach_msg (&request.header, MACH_RCV_MSG | (wait_ms < 0 ? 0 : MACH_RCV_TIMEOUT), 0,
                      sizeof request, server.port_set, wait_ms < 0 ? 0 : wait_ms, MACH_PORT_NULL);
      if (result == MACH_RCV_TIMED_OUT || result == MACH_RCV_TOO_LARGE)
        continue;
      if (mach_msg_arrived_broken (result, &request.header))
        continue;
      if (result)
        die ("cannot receive", result);
      if (!mach_msg_request_is_here (&request.header, NULL))
        continue;
      mig_reply_setup (&request.header, &reply.header);
      server.touched = NULL;
      demux (&request.header, &reply.header);
      answer (&request.header, &reply.header);
      if (server.touched)
        parked_serve (server.touched);
    }
}

kern_return_t
make_port (mach_port_t *port)
{
  kern_return_t error = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, port);
  return error ? error : mach_port_move_member (mach_task_self (), *port, server.port_set);
}

bool
is_own_port (mach_port_t right)
{
  mach_port_type_t type;
  return !mach_port_type (mach_task_self (), right, &type) && type & MACH_PORT_TYPE_RECEIVE;
}

void
terminal_begin (struct terminal *terminal)
{
  terminal->line.signal = session_signal;
  terminal->line.owner = terminal;
  line_reset (&terminal->line);
  terminal->parked.end = &terminal->parked.first;
  terminal->next = server.terminals;
  server.terminals = terminal;
}

void
terminal_end (struct terminal *terminal)
{
  struct terminal **link = &server.terminals;
  while (*link != terminal)
    link = &(*link)->next;
  *link = terminal->next;
  if (server.touched == terminal)
    server.touched = NULL;
}

static kern_return_t
prepare_console (void)
{
  mach_port_t host_priv = MACH_PORT_NULL, device_master = MACH_PORT_NULL;
  mach_port_t proc = posix_startup.port_count > INIT_PORT_PROC ? posix_startup.ports[INIT_PORT_PROC]
                                                               : MACH_PORT_NULL;
  console = (struct terminal){
    .name = "/dev/console",
    .line = { .ready = console_input, .ready_max = CONSOLE_INPUT_MAX, .put = device_put },
    .size = { .ws_row = ROWS, .ws_col = COLUMNS },
  };
  terminal_begin (&console);
  console.line.modes[HURD_IFLAG] &= ~HURD_IXON; /* ^S would stop the servers that report there */
  kern_return_t error = proc_getprivports (proc, &host_priv, &device_master);
  if (!error)
    error = make_port (&server.input_port);
  if (!error)
    error = device_prepare (device_master);
  mach_port_deallocate (mach_task_self (), host_priv);
  mach_port_deallocate (mach_task_self (), device_master);
  return error;
}

static kern_return_t
prepare (void)
{
  kern_return_t error
      = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &server.port_set);
  if (!error)
    error = make_port (&server.control);
  return error || server.has_ptys ? error : prepare_console ();
}

static kern_return_t
announce (void)
{
  mach_port_t bootstrap = MACH_PORT_NULL, node = MACH_PORT_NULL;
  kern_return_t error = task_get_bootstrap_port (mach_task_self (), &bootstrap);
  if (error || !MACH_PORT_VALID (bootstrap))
    return error ? error : HURD_ENOTCONN;
  error = fsys_startup (bootstrap, 0, server.control, MACH_MSG_TYPE_MAKE_SEND, &node);
  mach_port_deallocate (mach_task_self (), bootstrap);
  if (!error && MACH_PORT_VALID (node))
    mach_port_deallocate (mach_task_self (), node);
  return error;
}

int
main (int argc, char **argv)
{
  server.has_ptys = argc == 2 && strcmp (argv[1], "pts") == 0;
  if (!server.has_ptys && (argc != 2 || strcmp (argv[1], "console") != 0))
    {
      fprintf (stderr, "usage: terminal console|pts\n"
                       "console: a terminal on the first serial line, for /dev/console.\n"
                       "pts: pseudo-terminals, for /dev/pts.  init starts both.\n");
      return argc == 2 && strcmp (argv[1], "--help") == 0 ? 0 : 2;
    }
  kern_return_t error = prepare ();
  if (error)
    die ("cannot start", error);
  error = announce ();
  if (error)
    die ("has to be started as a translator", error);
  serve ();
}
