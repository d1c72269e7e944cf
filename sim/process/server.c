/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/process/server.h"

#include "core/base/status.h"
#include "fuzz/machine/clock.h"
#include "fuzz/machine/memory.h"
#include "fuzz/machine/ports.h"
#include "sim/explore/states.h"

int proc_main (int argc, char **argv);
#define main proc_main
#include "node/proc/proc.c"
#undef main
/* The list of waiters is a static variable of this file.  */
#include "node/proc/wait.c"
#include "process_identity_server.h"

static_assert ((int)SERVER_KILLED == (int)HURD_SIGKILL && (int)SERVER_LOST == (int)HURD_SIGLOST,
               "server.h has other statuses");

enum {
  TASK_TERMINATE_ID = 2008,
  RETURNED_ID = 25004,           /* spare.c: the reply to proc_await_return */
  QUESTION_ID = SERVER_QUESTION, /* machine.c asks whether a machine still answers */
};

static struct mk_task *outside;
static mk_name first_task;
static const struct mk_message *served; /* the request that the server serves */

vm_size_t vm_page_size = MACHINE_PAGE_BYTES;

/* --- The first process ------------------------------------------------------------ */

kern_return_t
task_get_special_port (mach_port_t task, int which, mach_port_t *port)
{
  *port = MACH_PORT_NULL;
  return mk_extract_right (outside, first_task, MK_MAKE_SEND, machine_task (), port);
}

static mk_name first_proc;

kern_return_t
startup_procinit (mach_port_t startup, mach_port_t proc, mach_msg_type_name_t proc_kind,
                  mach_port_t *task, mach_port_t *auth, mach_port_t *host_priv,
                  mach_port_t *device_master)
{
  mk_extract_right (machine_task (), proc, (enum mk_disposition)proc_kind, outside, &first_proc);
  mk_extract_right (outside, first_task, MK_MAKE_SEND, machine_task (), task);
  *auth = *host_priv = *device_master = MACH_PORT_NULL;
  return KERN_SUCCESS;
}

kern_return_t
startup_important_task (mach_port_t startup, mach_port_t task)
{
  return KERN_SUCCESS;
}

struct mk *
server_make_kernel (void)
{
  return machine_ports_begin ();
}

mk_name
server_begin (struct mk_task *all_others, mk_name first)
{
  outside = all_others;
  first_task = first;
  proc_server = (struct proc_server){};
  waiters = NULL;
  machine_now_ms = 0;
  make_ports ();
  greet_first_task ();
  return first_proc;
}

/* --- What the server sends -------------------------------------------------------- */

/* Sends the answer to a request.  On failure all rights stay the caller's.  */
static kern_return_t
send_answer (mach_port_t to, int error, int first, int second, mach_port_t right,
             mach_msg_type_name_t how)
{
  int data[] = { error, first, second };
  struct mk_message m = { .id = REQUEST_ANSWER,
                          .remote = { to, MK_MOVE_SEND_ONCE },
                          .bytes = sizeof data,
                          .rights = right != MACH_PORT_NULL,
                          .right = { { right, (enum mk_disposition)how } } };
  memcpy (m.data, data, sizeof data);
  return mk_send (machine_task (), &m) == MK_SUCCESS ? KERN_SUCCESS : MACH_SEND_INVALID_DEST;
}

kern_return_t
proc_wait_reply (mach_port_t reply, mach_msg_type_name_t type, kern_return_t error, int status,
                 int sigcode, rusage_t usage, pid_t pid)
{
  return send_answer (reply, error, status, pid, MACH_PORT_NULL, 0);
}

kern_return_t
proc_waitid_reply (mach_port_t reply, mach_msg_type_name_t type, kern_return_t error, int status,
                   int sigcode, rusage_t usage, pid_t pid)
{
  return proc_wait_reply (reply, type, error, status, sigcode, usage, pid);
}

kern_return_t
proc_getmsgport_reply (mach_port_t reply, mach_msg_type_name_t type, kern_return_t error,
                       mach_port_t port, mach_msg_type_name_t port_type)
{
  return send_answer (reply, error, 0, 0, port, port_type);
}

mach_msg_return_t
mach_msg (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t send_size,
          mach_msg_size_t receive_size, mach_port_t receive_name, mach_msg_timeout_t timeout,
          mach_port_t notify)
{
  mach_port_t to = message->msgh_remote_port;
  struct mk_message question = { .id = QUESTION_ID,
                                 .remote = { to, MK_COPY_SEND },
                                 .local = { message->msgh_local_port, MK_MAKE_SEND_ONCE } };
  uint32_t type;
  switch (message->msgh_id)
    {
    case RETURNED_ID:
      return send_answer (to, 0, ((struct spare_reply *)message)->signals, 0, MACH_PORT_NULL, 0);
    case QUESTION_ID:
      return (mach_msg_return_t)mk_send (machine_task (), &question);
    case TASK_TERMINATE_ID:
      if (mk_type (machine_task (), to, &type) != MK_SUCCESS || !(type & MK_TYPE_SEND))
        return MACH_SEND_INVALID_DEST;
      world_terminate (mk_port_identity (machine_task (), to));
      return MACH_MSG_SUCCESS;
    default: /* a signal; no program of this world waits for SIGCHLD */
      if (((struct signal_message *)message)->info.si_signo == SIGTERM)
        world_signal (mk_port_identity (machine_task (), to));
      return MACH_MSG_SUCCESS;
    }
}

/* The server destroys only replies without rights in their body.  */
void
mach_msg_destroy (mach_msg_header_t *message)
{
  if (MACH_PORT_VALID (message->msgh_remote_port))
    mach_port_deallocate (mach_task_self (), message->msgh_remote_port);
}

/* --- Requests --------------------------------------------------------------------- */

struct result
{
  int error, first, second;
  mach_port_t right;
  mach_msg_type_name_t how;
};

static void
call (const struct mk_message *m, mach_port_t right, struct result *r)
{
  mach_port_t port = m->local.name, reply = m->remote.name;
  mach_msg_type_name_t once = MACH_MSG_TYPE_MOVE_SEND_ONCE;
  rusage_t usage;
  int value, code;
  memcpy (&value, m->data, sizeof value);
  switch ((enum request_id)m->id)
    {
    case REQUEST_NEW_CHILD:
      /* For vfork, another right to the task's port serves as message port.  */
      if (value && MACH_PORT_VALID (right))
        mach_port_mod_refs (MACHINE_SELF, right, MACH_PORT_RIGHT_SEND, 1);
      r->error = S_proc_new_child (port, right, value ? right : MACH_PORT_NULL, &r->first,
                                   &r->right, &r->how);
      if (r->error && value && MACH_PORT_VALID (right))
        mach_port_deallocate (MACHINE_SELF, right);
      break;
    case REQUEST_TASK2PROC:
      r->error = S_proc_task2proc (port, right, &r->right, &r->how);
      break;
    case REQUEST_SET_MACHINE:
      r->error = S_proc_set_machine (port, right != MACH_PORT_NULL ? "node" : "", right);
      break;
    case REQUEST_KEEP_TASK:
      r->error = S_proc_keep_task (port, value);
      break;
    case REQUEST_AWAIT_RETURN:
      r->error = S_proc_await_return (port, reply, once, &r->first);
      break;
    case REQUEST_REASSIGN:
      r->error = S_proc_reassign (port, right);
      break;
    case REQUEST_SETMSGPORT:
      r->error = S_proc_setmsgport (port, reply, once, right, &r->right, &r->how);
      break;
    case REQUEST_MARK_EXIT:
      r->error
          = S_proc_mark_exit (port, value, value & 0x7f ? HURD_EXIT_BY_SERVER : HURD_EXIT_TIDY);
      break;
    case REQUEST_WAIT:
      r->error = S_proc_wait (port, reply, once, -1, 0, &r->first, &code, &usage, &r->second);
      break;
    case REQUEST_KILL:
      r->error = S_proc_kill (port, value);
      break;
    case REQUEST_PID2TASK:
      r->error = S_proc_pid2task (port, value, &r->right);
      r->how = MACH_MSG_TYPE_COPY_SEND;
      break;
    case REQUEST_GETMSGPORT:
      r->error = S_proc_getmsgport (port, reply, once, value, &r->right, &r->how);
      break;
    case REQUEST_UNANSWERED:
      r->error = S_proc_unanswered_signal (port, value, right, SIGTERM);
      break;
    case REQUEST_KEEP_SIGNAL:
      r->error = S_proc_keep_signal (port, value, false, SIGTERM, SI_USER, 0, 0, 0, 0);
      break;
    default:
      r->error = MIG_BAD_ID;
    }
}

/* Does what MIG's stub and mach_msg_server do around a routine.  */
boolean_t
process_server (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  const struct mk_message *m = served;
  mach_port_t right = m->rights > 0 ? m->right[0].name : MACH_PORT_NULL;
  struct result r = {};
  call (m, right, &r);
  if (r.error == MIG_NO_REPLY)
    return TRUE;
  if (r.error != 0)
    {
      r.right = MACH_PORT_NULL;
      if (MACH_PORT_VALID (right))
        mach_port_deallocate (MACHINE_SELF, right);
    }
  if (MACH_PORT_VALID (m->remote.name)
      && send_answer (m->remote.name, r.error, r.first, r.second, r.right, r.how) == KERN_SUCCESS)
    return TRUE;
  if (MACH_PORT_VALID (m->remote.name))
    mach_port_deallocate (MACHINE_SELF, m->remote.name);
  if (MACH_PORT_VALID (r.right) && r.how == MACH_MSG_TYPE_MOVE_SEND)
    mach_port_deallocate (MACHINE_SELF, r.right);
  return TRUE;
}

boolean_t
process_identity_server (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  return FALSE;
}

boolean_t
interrupt_server (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  return FALSE;
}

bool
server_serve (void)
{
  struct mk_message m;
  union
  {
    mach_msg_header_t head;
    mach_dead_name_notification_t dead;
    mig_reply_header_t reply;
    char exception[128]; /* no world sends one, but the compiler sees that demux reads it */
  } request = {}, reply = {};
  if (mk_receive (machine_task (), proc_server.port_set, &m) != MK_SUCCESS)
    return false;
  request.head.msgh_id = m.id;
  request.head.msgh_local_port = m.local.name;
  memcpy (&request.dead.not_port, m.data, sizeof request.dead.not_port);
  served = &m;
  demux (&request.head, &reply.head);
  return true;
}

void
server_wait (void)
{
  machine_now_ms += PROC_MACHINE_ANSWER_MS + PROC_LOOK_MS;
  machine_give_up ();
}

/* --- Its state -------------------------------------------------------------------- */

struct variables
{
  struct proc_server server;
  struct waiter *waiters;
  uint64_t now_ms;
};

void
server_save (struct server_state *state)
{
  struct variables v = { proc_server, waiters, machine_now_ms };
  static_assert (sizeof v <= sizeof state->bytes, "server_state has too little room");
  memcpy (state->bytes, &v, sizeof v);
}

void
server_load (const struct server_state *state)
{
  struct variables v;
  memcpy (&v, state->bytes, sizeof v);
  proc_server = v.server;
  waiters = v.waiters;
  machine_now_ms = v.now_ms;
}

size_t
server_rights (void)
{
  mk_name names[1];
  return mk_names (machine_task (), names, 0);
}

unsigned
server_processes (void)
{
  unsigned count = 0;
  for (const struct process *p = proc_server.processes; p; p = p->next)
    count += p != proc_server.init;
  return count;
}

bool
server_has_waiters (void)
{
  return waiters != NULL;
}

static void
absorb (uint64_t *hash, uint64_t word)
{
  state_absorb (hash, &word, sizeof word);
}

void
server_absorb (uint64_t *hash)
{
  absorb (hash, (uint64_t)proc_server.last_pid);
  absorb (hash, machine_now_ms);
  for (struct process *p = proc_server.processes; p; p = p->next)
    {
      /* Pointers and the usage follow from the rest; the names do not matter.  */
      const int numbers[] = { p->pid,    p->parent ? p->parent->pid : 0, (int)p->life,
                              p->status, (int)p->missed_signals,         p->job ? p->job->pid : 0 };
      const mach_port_t ports[]
          = { p->port, p->task, p->message_port, p->machine, p->spare, p->spare_reply };
      const bool flags[]
          = { p->child_declared, p->vforked,         p->asks_machine, p->executed, p->new_program,
              p->exit_marked,    p->change_reported, p->keeps_task,   p->unborn,   p->killed,
              p->is_abandoned,   p->is_ending,       p->ends_soon };
      absorb (hash, p->unsent_signals & 1u << SIGTERM);
      absorb (hash, p->sent_signals & 1u << SIGTERM);
      state_absorb (hash, numbers, sizeof numbers);
      state_absorb (hash, ports, sizeof ports);
      state_absorb (hash, flags, sizeof flags);
    }
  for (struct waiter *w = waiters; w; w = w->next)
    absorb (hash, (uint64_t)w->who->pid << 32 | w->reply);
}

/* --- Calls that the worlds do not need ------------------------------------------------ */

bool
task_is_local (mach_port_t task)
{
  return true;
}

bool
ending_prepare (void)
{
  return true;
}

void
suspend_doomed (void)
{
}

void
end_task (mach_port_t task)
{
  terminate_task (task);
}

void
end_executed_task (mach_port_t old_task, mach_port_t new_task)
{
  end_task (old_task);
}

void
lingering_add (mach_port_t task, uint64_t program, pid_t pid)
{
}

void
lingering_task_died (mach_port_t task)
{
}

void
owners_note_end (uint64_t program)
{
}

void
usage_note (struct process *process)
{
}

void
usage_ask (struct process *process)
{
}

bool
usage_answer (const mach_msg_header_t *request)
{
  return false;
}

void
usage_end_task (struct process *process)
{
}

void
usage_tell (const struct process *child, rusage_t *rusage)
{
  memset (rusage, 0, sizeof *rusage);
}

void
usage_inherit (struct process *parent, const struct process *child)
{
}

size_t
machine_own_pages (void)
{
  return 0;
}

mach_port_t
mach_task_self (void)
{
  return MACHINE_SELF;
}

mach_msg_return_t
mach_msg_server_timeout (boolean_t (*serve) (mach_msg_header_t *, mach_msg_header_t *),
                         mach_msg_size_t max_size, mach_port_t receive_name,
                         mach_msg_option_t option, mach_msg_timeout_t timeout_ms)
{
  return MACH_RCV_INVALID_NAME;
}
