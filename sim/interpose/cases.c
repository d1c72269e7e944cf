/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/interpose/cases.h"

#include <mach.h>
#include <string.h>
#include <unistd.h>

#include "core/base/status.h"
#include "interpose/message_ids.h"
#include "sim/interpose/coroutines.h"
#include "sim/interpose/messages.h"
#include "sim/interpose/moments.h"
#include "sim/interpose/posix_threads.h"
#include "sim/interpose/processes.h"
#include "sim/interpose/side.h"
#include "sim/kernel/internal.h"

enum { TURNS_MAX = 200000, ID_FIRST = 100, ID_SECOND };
enum { TRACED, OTHER, THIRD };

static struct side side;
static struct processes processes;
static unsigned turns;

/* --- what the cases are made of --------------------------------------------------------------- */

static struct mk_task *
space (unsigned t)
{
  return side.task[t]->space;
}

static void
let_run (void)
{
  dr_assert (++turns < TURNS_MAX); /* otherwise a task or the interposer waits for ever */
  if (!coroutines_step ())
    coroutines_pass_time ();
}

/* Lets the interposer make a few calls, so that it is faster than a task that sends in between.  */
static void
let_run_briefly (void)
{
  for (unsigned turn = 0; turn < 4; turn++)
    let_run ();
}

static void
rest (void)
{
  uint64_t until_ns = coroutines_time_ns () + PROCESSES_REST_NS;
  while (coroutines_time_ns () < until_ns || processes_are_busy (&processes))
    let_run ();
}

static void
attach (unsigned t)
{
  dr_assert (processes_attach (&processes, side.task[t], 0));
  rest ();
}

static void
detach (void)
{
  dr_assert (processes_detach (&processes));
  rest ();
}

static void
end_task (unsigned t)
{
  machine_end_task (side.task[t]);
  machine_serve (side.machine);
  rest ();
}

/* A port's names in its home and in a task that sends to it.  */
struct named_port
{
  mk_name receive, send;
};

static struct named_port
new_port (unsigned home, unsigned sender, uint32_t limit)
{
  struct named_port port;
  dr_assert (mk_allocate (space (home), MK_RECEIVE, &port.receive) == MK_SUCCESS);
  dr_assert (mk_set_qlimit (space (home), port.receive, limit) == MK_SUCCESS);
  dr_assert (mk_extract_right (space (home), port.receive, MK_MAKE_SEND, space (sender), &port.send)
             == MK_SUCCESS);
  return port;
}

static void
send_message (unsigned t, const struct mk_message *message)
{
  enum mk_result result;
  while ((result = mk_send (space (t), message)) == MK_SEND_TIMED_OUT)
    let_run ();
  dr_assert (result == MK_SUCCESS);
}

static void
send_id (unsigned t, mk_name to, int32_t id)
{
  send_message (t, &(struct mk_message){ .id = id, .remote = { to, MK_COPY_SEND } });
}

/* Returns the next message in task T's port NAME, which must have the id ID.  */
static struct mk_message
receive_id (unsigned t, mk_name name, int32_t id)
{
  struct mk_message message;
  while (mk_receive (space (t), name, &message) != MK_SUCCESS)
    let_run ();
  dr_assert (message.id == id);
  return message;
}

static uint32_t
limit_of (unsigned t, mk_name name)
{
  struct mk_receive_status status;
  dr_assert (mk_get_receive_status (space (t), name, &status) == MK_SUCCESS);
  return status.qlimit;
}

/* --- full ports ------------------------------------------------------------------------------- */

/* Attaches, and leaves the interposer with a message for PORT, whose limit is 0.  */
static void
wait_at_closed_port (struct named_port port)
{
  attach (TRACED);
  dr_assert (mk_set_qlimit (space (TRACED), port.receive, 0) == MK_SUCCESS);
  send_id (OTHER, port.send, ID_FIRST);
  rest ();
}

static void
detach_closed_port (void)
{
  struct named_port port = new_port (TRACED, OTHER, 1);
  wait_at_closed_port (port);
  detach ();
  dr_assert (limit_of (TRACED, port.receive) == 0);
  receive_id (TRACED, port.receive, ID_FIRST);
}

static void
move_closed_port (void)
{
  struct named_port port = new_port (TRACED, OTHER, 1), third = new_port (THIRD, TRACED, 1);
  mk_name moved;
  wait_at_closed_port (port);
  send_message (TRACED, &(struct mk_message){ .id = ID_SECOND,
                                              .remote = { third.send, MK_COPY_SEND },
                                              .rights = 1,
                                              .right = { { port.receive, MK_MOVE_RECEIVE } } });
  moved = receive_id (THIRD, third.receive, ID_SECOND).right[0].name;
  dr_assert (limit_of (THIRD, moved) == 0);
  receive_id (THIRD, moved, ID_FIRST);
}

/* Attaches, and leaves the interposer with a message for each of COUNT full ports.  Returns the
   port that was filled last.  It has the lowest name, so a detach begins with it.  */
static mk_name
fill_ports (unsigned count, bool threads_fail)
{
  struct named_port ports[count];
  for (unsigned i = 0; i < count; i++)
    {
      ports[i] = new_port (TRACED, OTHER, 1);
      send_id (OTHER, ports[i].send, ID_FIRST);
    }
  attach (TRACED);
  sim_threads_fail = threads_fail;
  for (unsigned i = count; i-- > 0;)
    send_id (OTHER, ports[i].send, ID_SECOND);
  rest ();
  sim_threads_fail = false;
  return ports[0].receive;
}

static void
receive_both (mk_name name)
{
  receive_id (TRACED, name, ID_FIRST);
  receive_id (TRACED, name, ID_SECOND);
}

static void
many_full_ports (void)
{
  receive_both (fill_ports (SENDERS_MAX + 1, false));
}

static void
detach_without_senders (void)
{
  mk_name last = fill_ports (2, true);
  detach ();
  receive_both (last);
}

static void
open_closed_port (void)
{
  struct named_port port = new_port (TRACED, OTHER, 0);
  attach (TRACED);
  dr_assert (mk_set_qlimit (space (TRACED), port.receive, 1) == MK_SUCCESS);
  send_id (OTHER, port.send, ID_FIRST);
  receive_id (TRACED, port.receive, ID_FIRST);
}

static void
open_moved_port (void)
{
  struct named_port port = new_port (OTHER, THIRD, 0), traced = new_port (TRACED, OTHER, 1);
  mk_name moved;
  attach (TRACED);
  send_message (OTHER, &(struct mk_message){ .id = ID_FIRST,
                                             .remote = { traced.send, MK_COPY_SEND },
                                             .rights = 1,
                                             .right = { { port.receive, MK_MOVE_RECEIVE } } });
  moved = receive_id (TRACED, traced.receive, ID_FIRST).right[0].name;
  dr_assert (mk_set_qlimit (space (TRACED), moved, 1) == MK_SUCCESS);
  send_id (THIRD, port.send, ID_SECOND);
  receive_id (TRACED, moved, ID_SECOND);
}

/* --- tasks that have ended.  The address sanitizer finds these faults. ------------------------ */

static void
mark_exec_of_ended_task (void)
{
  enum { EXEC_PORTS = 4 }; /* the last one is the process port */
  struct named_port file = new_port (OTHER, TRACED, 1), process = new_port (THIRD, TRACED, 1);
  struct mk_message exec
      = { .id = ID_FILE_EXEC, .remote = { file.send, MK_COPY_SEND }, .rights = EXEC_PORTS };
  for (unsigned i = 0; i < EXEC_PORTS; i++)
    exec.right[i] = (struct mk_message_right){ process.send, MK_COPY_SEND, 1 };
  attach (TRACED);
  send_message (TRACED, &exec);
  exec = receive_id (OTHER, file.receive, ID_FILE_EXEC);
  end_task (TRACED);
  send_id (OTHER, exec.right[EXEC_PORTS - 1].name, ID_PROC_MARK_EXEC);
  receive_id (THIRD, process.receive, ID_PROC_MARK_EXEC);
}

static void
pid_of_ended_task (void)
{
  struct named_port server = new_port (THIRD, TRACED, 1);
  mk_name task = machine_give_port (side.task[OTHER], space (TRACED));
  struct mk_message request;
  attach (OTHER);
  attach (TRACED);
  send_message (TRACED, &(struct mk_message){ .id = ID_PROC_TASK2PID,
                                              .remote = { server.send, MK_COPY_SEND },
                                              .local = { NAME_REPLY, MK_MAKE_SEND_ONCE },
                                              .rights = 1,
                                              .right = { { task, MK_COPY_SEND } } });
  request = receive_id (THIRD, server.receive, ID_PROC_TASK2PID);
  end_task (OTHER);
  send_message (THIRD, &(struct mk_message){ .id = ID_PROC_TASK2PID + REPLY_OFFSET,
                                             .remote = request.remote,
                                             .bytes = DATA_PAIR });
  receive_id (TRACED, NAME_REPLY, ID_PROC_TASK2PID + REPLY_OFFSET);
}

/* A port outlives its home, and then loses its last sender.  */
static void
port_of_ended_task (void)
{
  struct named_port port = new_port (TRACED, OTHER, 1);
  mk_name once, taken;
  dr_assert (
      mk_extract_right (space (TRACED), port.receive, MK_MAKE_SEND_ONCE, space (OTHER), &once)
      == MK_SUCCESS);
  attach (TRACED);
  dr_assert (mk_extract_right (space (TRACED), port.receive, MK_MOVE_RECEIVE, space (THIRD), &taken)
             == MK_SUCCESS);
  end_task (TRACED);
  dr_assert (mk_deallocate (space (OTHER), port.send) == MK_SUCCESS);
  rest ();
  send_message (OTHER,
                &(struct mk_message){ .id = ID_FIRST, .remote = { once, MK_MOVE_SEND_ONCE } });
  receive_id (THIRD, taken, ID_FIRST);
}

/* --- send-once rights from before the trace --------------------------------------------------- */

static mk_name
make_send_once (unsigned home, mk_name receive, unsigned holder)
{
  mk_name once;
  dr_assert (mk_extract_right (space (home), receive, MK_MAKE_SEND_ONCE, space (holder), &once)
             == MK_SUCCESS);
  return once;
}

static void
send_once (unsigned t, mk_name to, int32_t id)
{
  send_message (t, &(struct mk_message){ .id = id, .remote = { to, MK_MOVE_SEND_ONCE } });
}

/* Returns a port of TRACED to which only a send-once right of OTHER leads.  */
static struct named_port
new_reply_port (void)
{
  struct named_port port;
  dr_assert (mk_allocate (space (TRACED), MK_RECEIVE, &port.receive) == MK_SUCCESS);
  port.send = make_send_once (TRACED, port.receive, OTHER);
  return port;
}

/* Returns such a port with a no-senders request that waits for the first sender.  */
static struct named_port
new_awaiting_port (void)
{
  struct named_port port = new_reply_port ();
  mk_name previous;
  dr_assert (mk_request_notification (space (TRACED), port.receive, MK_NOTIFY_NO_SENDERS, 1,
                                      port.receive, MK_MAKE_SEND_ONCE, &previous)
             == MK_SUCCESS);
  return port;
}

/* Checks that the request of HOME's PORT still waits, and that the first sender ends it.  */
static void
expect_first_sender (unsigned home, struct named_port port)
{
  uint64_t until_ns = coroutines_time_ns () + 2 * PROCESSES_LINGER_NS;
  while (coroutines_time_ns () < until_ns)
    let_run ();
  send_once (OTHER, port.send, ID_FIRST);
  receive_id (home, port.receive, ID_FIRST);
  send_message (home,
                &(struct mk_message){ .id = ID_SECOND, .remote = { port.receive, MK_MAKE_SEND } });
  receive_id (home, port.receive, ID_SECOND);
  receive_id (home, port.receive, MK_NOTIFY_NO_SENDERS);
}

static void
attach_before_first_sender (void)
{
  struct named_port port = new_awaiting_port ();
  send_once (OTHER, make_send_once (TRACED, port.receive, OTHER), ID_SECOND);
  attach (TRACED);
  receive_id (TRACED, port.receive, ID_SECOND);
  expect_first_sender (TRACED, port);
}

static void
move_before_first_sender (void)
{
  struct named_port port = new_awaiting_port (), third = new_port (THIRD, TRACED, 1);
  attach (THIRD);
  send_message (TRACED, &(struct mk_message){ .id = ID_FIRST,
                                              .remote = { third.send, MK_COPY_SEND },
                                              .rights = 1,
                                              .right = { { port.receive, MK_MOVE_RECEIVE } } });
  port.receive = receive_id (THIRD, third.receive, ID_FIRST).right[0].name;
  expect_first_sender (THIRD, port);
}

static void
no_senders_at_once (void)
{
  struct named_port port = new_reply_port ();
  struct machine_call call = { port.receive, MK_NOTIFY_NO_SENDERS };
  struct mk_message request = { .id = MACHINE_REQUEST_NOTIFICATION,
                                .remote = { NAME_SELF, MK_COPY_SEND },
                                .local = { NAME_REPLY, MK_MAKE_SEND_ONCE },
                                .rights = 1,
                                .right = { { port.receive, MK_MAKE_SEND_ONCE } },
                                .bytes = sizeof call };
  struct mk_receive_status status;
  memcpy (request.data, &call, sizeof call);
  attach (TRACED);
  send_message (TRACED, &request);
  receive_id (TRACED, NAME_REPLY, MACHINE_REQUEST_NOTIFICATION + REPLY_OFFSET);
  dr_assert (mk_get_receive_status (space (TRACED), port.receive, &status) == MK_SUCCESS);
  dr_assert (!status.nsrequest);
  receive_id (TRACED, port.receive, MK_NOTIFY_NO_SENDERS);
}

/* --- messages that come all the time ---------------------------------------------------------- */

static void
send_once_during_detach (void)
{
  enum { MESSAGES = 200 };
  struct named_port port = new_port (TRACED, OTHER, 1);
  mk_name once[MESSAGES];
  for (unsigned i = 0; i < MESSAGES; i++)
    once[i] = make_send_once (TRACED, port.receive, OTHER);
  attach (TRACED);
  dr_assert (processes_detach (&processes));
  for (int32_t i = 0; i < MESSAGES; i++)
    {
      send_once (OTHER, once[i], ID_FIRST + i);
      let_run_briefly ();
    }
  rest ();
  for (int32_t i = 0; i < MESSAGES; i++)
    receive_id (TRACED, port.receive, ID_FIRST + i);
}

/* OTHER gets its right from the kernel, so the interposer does not stand before the port.  */
static void
fill_private_port_during_detach (void)
{
  struct named_port port;
  int32_t sent = 0;
  attach (TRACED);
  port = new_port (TRACED, OTHER, MACH_PORT_QLIMIT_MAX);
  dr_assert (processes_detach (&processes));
  while (processes_are_busy (&processes))
    {
      struct mk_message next = { .id = ID_FIRST + sent, .remote = { port.send, MK_COPY_SEND } };
      for (; mk_send (space (OTHER), &next) == MK_SUCCESS; next.id++)
        sent++;
      let_run ();
    }
  for (int32_t i = 0; i < sent; i++)
    receive_id (TRACED, port.receive, ID_FIRST + i);
}

/* Sends as GNU Mach itself does, which ignores the queue limit.  */
static void
send_as_kernel (mk_name to, int32_t id)
{
  struct mk_port *port = mk_lookup (space (OTHER), to)->port;
  uint32_t limit = port->qlimit;
  port->qlimit = port->msgcount + 1;
  send_id (OTHER, to, id);
  port->qlimit = limit;
}

/* The port is never empty during the attach, and gets more and more messages during the detach.  */
static void
kernel_keeps_sending (void)
{
  struct named_port port = new_port (TRACED, OTHER, 1);
  const struct mk_port *original = mk_lookup (space (OTHER), port.send)->port;
  unsigned sent = 0;
  dr_assert (processes_attach (&processes, side.task[TRACED], 0));
  for (; processes_are_busy (&processes); let_run ())
    for (; original->msgcount < 200; sent++)
      send_as_kernel (port.send, ID_FIRST);
  dr_assert (processes_detach (&processes));
  for (; processes_are_busy (&processes); sent++)
    {
      send_as_kernel (port.send, ID_SECOND);
      let_run_briefly ();
    }
  dr_assert (original->msgcount == sent);
}

/* --- calls that last -------------------------------------------------------------------------- */

static void
begin_call (unsigned t, int32_t id)
{
  send_message (t, &(struct mk_message){ .id = id,
                                         .remote = { NAME_SELF, MK_COPY_SEND },
                                         .local = { NAME_REPLY, MK_MAKE_SEND_ONCE } });
}

static bool
was_refused (unsigned t, int32_t id)
{
  struct mk_message answer = receive_id (t, NAME_REPLY, id + REPLY_OFFSET);
  kern_return_t code;
  memcpy (&code, answer.data, sizeof code);
  return answer.bytes == sizeof code && code == KERN_RESOURCE_SHORTAGE;
}

static void
expect_answer (unsigned t)
{
  begin_call (t, MACHINE_ALLOCATE);
  dr_assert (!was_refused (t, MACHINE_ALLOCATE));
}

/* Makes one call ID more than a task may have.  Another task must not notice.  */
static void
flood (int32_t id)
{
  attach (TRACED);
  attach (OTHER);
  for (unsigned i = 0; i <= KERNEL_CALLS_MAX / 2; i++)
    begin_call (TRACED, id);
  dr_assert (was_refused (TRACED, id));
  dr_assert (side.machine->lasting == KERNEL_CALLS_MAX / 2);
  begin_call (OTHER, id);
  expect_answer (OTHER);
  dr_assert (side.machine->lasting == KERNEL_CALLS_MAX / 2 + 1);
}

static void
many_waits (void)
{
  flood (MACHINE_GSYNC_WAIT);
  expect_answer (TRACED); /* this call could be the wake-up */
}

static void
many_lasting_calls (void)
{
  flood (MACHINE_VM_MAP);
}

static void
wait_without_threads (void)
{
  attach (TRACED);
  begin_call (TRACED, MACHINE_GSYNC_WAIT);
  rest ();
  sim_threads_fail = true;
  begin_call (TRACED, MACHINE_GSYNC_WAIT);
  dr_assert (was_refused (TRACED, MACHINE_GSYNC_WAIT));
  expect_answer (TRACED);
  sim_threads_fail = false;
  detach ();
  dr_assert (!was_refused (TRACED, MACHINE_GSYNC_WAIT));
}

/* The reply port dies before the kernel has read the request.  The request's rights must end.  */
static void
wait_without_reply_port (void)
{
  struct named_port carried = new_port (TRACED, OTHER, 1), reply = new_port (TRACED, OTHER, 1);
  uint32_t type;
  attach (TRACED);
  send_message (TRACED, &(struct mk_message){ .id = MACHINE_GSYNC_WAIT,
                                              .remote = { NAME_SELF, MK_COPY_SEND },
                                              .local = { reply.receive, MK_MAKE_SEND_ONCE },
                                              .rights = 1,
                                              .right = { { carried.receive, MK_MOVE_RECEIVE } } });
  rest ();
  dr_assert (mk_destroy_name (space (TRACED), reply.receive) == MK_SUCCESS);
  rest ();
  dr_assert (side.machine->lasting == 0);
  dr_assert (mk_type (space (OTHER), carried.send, &type) == MK_SUCCESS);
  dr_assert (type == MACH_PORT_TYPE_DEAD_NAME);
}

/* --- all cases -------------------------------------------------------------------------------- */

static const struct
{
  const char *name;
  void (*run) (void);
} cases[] = {
  { "detach-closed-port", detach_closed_port },
  { "move-closed-port", move_closed_port },
  { "many-full-ports", many_full_ports },
  { "detach-without-senders", detach_without_senders },
  { "open-closed-port", open_closed_port },
  { "open-moved-port", open_moved_port },
  { "mark-exec-of-ended-task", mark_exec_of_ended_task },
  { "pid-of-ended-task", pid_of_ended_task },
  { "port-of-ended-task", port_of_ended_task },
  { "attach-before-first-sender", attach_before_first_sender },
  { "move-before-first-sender", move_before_first_sender },
  { "no-senders-at-once", no_senders_at_once },
  { "send-once-during-detach", send_once_during_detach },
  { "fill-private-port-during-detach", fill_private_port_during_detach },
  { "kernel-keeps-sending", kernel_keeps_sending },
  { "many-waits", many_waits },
  { "many-lasting-calls", many_lasting_calls },
  { "wait-without-threads", wait_without_threads },
  { "wait-without-reply-port", wait_without_reply_port },
  { "fence-behind-waits", moments_fence_behind_waits },
  { "end-during-detach", moments_end_during_detach },
};

void
cases_run (const char *name)
{
  for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
    if (strcmp (name, cases[i].name) == 0)
      {
        coroutines_begin (1);
        side_begin (&side);
        processes_begin (&processes, side.machine);
        cases[i].run ();
        printf ("%s held\n", name);
        fflush (stdout);
        _exit (0); /* the interposer still has its memory */
      }
}
