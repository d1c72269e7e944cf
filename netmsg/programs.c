/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each program has a port that its first task has registered with the kernel (mach_ports_register).
   Tasks inherit registered ports from the task that made them. So the port tells which tasks belong
   to the program, and it has no send rights left when all of them have ended.  */
#include "programs.h"

#include "core/wire/wire.h"
#include "drop_message.h"
#include "hurd_numbers.h"
#include "items.h"
#include "mach/lost_memory.h"
#include "mach/refer_port.h"
#include "mach/reply.h"
#include "mach/unsent.h"
#include "mach/whole.h"
#include "netmsg/limits.h"
#include "program_tasks.h"
#include "system.h"

#include <hurd.h>
#include <mach.h>
#include <mach/mig_errors.h>
#include <pthread.h>
#include <stdlib.h>

#define EXEC_SERVER "/servers/exec"

/* A GNU/Hurd's exec server may give the old task to the peer, or run the program in it.  */
#define PARENT_STAYS_OURS (!ON_HURD)

enum {
  RIGHTS_BEFORE_PORTS
  = 3, /* the file, the old task and the descriptors come before the array of ports */
  FLAG_SECURE = 2,
  FLAG_FAR
  = 0x10000, /* the process server is on another machine; a Hurd's exec server ignores it */
  FLAG_REFUSABLE = 0x20000, /* the bare node's HURD_EXEC_REFUSABLE */
  FLAG_AWAY = 0x40000,      /* the bare node's HURD_EXEC_AWAY */
};

/* The start of both requests: rights to the file and to the old task, and flags.  */
struct exec_start
{
  mach_msg_header_t header;
  mach_msg_type_t file_type;
  mach_port_name_inlined_t file;
  mach_msg_type_t task_type;
  mach_port_name_inlined_t task;
  mach_msg_type_t flags_type;
  int32_t flags;
};

struct program
{
  struct program *next;
  struct program_session asking, home;
  mach_port_t port; /* receive right */
  bool starting;    /* the exec server has not answered yet */
  bool over;        /* one of its sessions has ended */
  bool ending;      /* a thread ends its tasks */
};

struct programs
{
  pthread_mutex_t lock;
  struct program *first;
  _Atomic bool closed;      /* see programs_close */
  mach_port_t spare_parent; /* an empty task without registered ports, or null */
  mach_port_t will;         /* see programs_create */
  pthread_mutex_t exec_lock;
  mach_port_t exec; /* a send right to the exec server, a dead name, or null */
};

struct programs *
programs_create (mach_port_t will)
{
  struct programs *programs = calloc (1, sizeof *programs);

  if (programs != NULL)
    {
      programs->will = will;
      pthread_mutex_init (&programs->lock, NULL);
      pthread_mutex_init (&programs->exec_lock, NULL);
      /* Look up the exec server now: the lookup would hang once that server is silent.  */
      programs->exec = file_name_lookup (EXEC_SERVER, 0, 0);
    }
  return programs;
}

/* --- ending --------------------------------------------------------------------- */

static bool
has_tasks (const struct program *program)
{
  mach_port_status_t status;

  return mach_port_get_receive_status (mach_task_self (), program->port, &status) == KERN_SUCCESS
         && status.mps_srights;
}

/* A waiting message counts as a sender, and the exec server may have left one (see
   refuse_late).  */
static bool
has_ended (const struct program *program)
{
  drop_message (program->port);
  return !has_tasks (program);
}

/* Forgets the programs that have ended.  The caller holds the lock.  */
static void
forget_ended (struct programs *programs)
{
  struct program **link = &programs->first, *program;

  while ((program = *link) != NULL)
    {
      if (program->starting || program->ending || !has_ended (program))
        {
          link = &program->next;
          continue;
        }
      *link = program->next;
      memory_set_will (program->port, MACH_PORT_NULL);
      drop_message (programs->will); /* the kernel tells of the withdrawn request */
      mach_port_mod_refs (mach_task_self (), program->port, MACH_PORT_RIGHT_RECEIVE, -1);
      free (program);
    }
}

unsigned
programs_count (struct programs *programs)
{
  unsigned count = 0;

  pthread_mutex_lock (&programs->lock);
  forget_ended (programs);
  for (struct program *program = programs->first; program != NULL; program = program->next)
    count++;
  pthread_mutex_unlock (&programs->lock);
  return count;
}

/* Ends the tasks of one program that is over.  The caller holds the lock, which is released
   meanwhile.  False: there is no such program.  */
static bool
end_one (struct programs *programs)
{
  struct program *program = programs->first;

  while (program != NULL && (!program->over || program->starting || program->ending))
    program = program->next;
  if (program == NULL)
    return false;
  program->ending = true;
  pthread_mutex_unlock (&programs->lock);
  program_tasks_end (program->port);
  pthread_mutex_lock (&programs->lock);
  program->ending = program->over = false;
  forget_ended (programs);
  return true;
}

static void *
end_marked (void *argument)
{
  struct programs *programs = argument;

  pthread_mutex_lock (&programs->lock);
  while (end_one (programs))
    continue;
  pthread_mutex_unlock (&programs->lock);
  return NULL;
}

static bool
is_same (const struct program_session *a, const struct program_session *b)
{
  return a->peer == b->peer && a->number == b->number;
}

void
programs_end (struct programs *programs, struct program_session session)
{
  pthread_t thread;
  unsigned marked = 0;

  pthread_mutex_lock (&programs->lock);
  for (struct program *program = programs->first; program != NULL; program = program->next)
    if (is_same (&program->asking, &session) || is_same (&program->home, &session))
      {
        program->over = true;
        marked++;
      }
  pthread_mutex_unlock (&programs->lock);
  /* Each has its own thread, because one can take long.  */
  while (marked-- > 0 && pthread_create (&thread, NULL, end_marked, programs) == 0)
    pthread_detach (thread);
}

/* --- starting ------------------------------------------------------------------- */

void
programs_close (struct programs *programs)
{
  programs->closed = true;
}

/* Makes the record of a new program.  On failure returns the error code for the peer.  */
static int
add (struct programs *programs, const struct program_session *asking,
     const struct program_session *home, unsigned limit, struct program **result)
{
  struct program *program = malloc (sizeof *program);
  unsigned running = 0;

  if (program == NULL)
    return WIRE_ENOMEM;
  *program = (struct program){ .asking = *asking, .home = *home, .starting = true };
  pthread_mutex_lock (&programs->lock);
  forget_ended (programs);
  for (struct program *other = programs->first; other != NULL; other = other->next)
    running += other->asking.peer == asking->peer;
  if (running < limit
      && mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &program->port)
             == KERN_SUCCESS)
    {
      program->next = programs->first;
      programs->first = program;
      *result = program;
    }
  pthread_mutex_unlock (&programs->lock);
  if (*result == program)
    return 0;
  free (program);
  return running < limit ? WIRE_ENOMEM : WIRE_EAGAIN;
}

static void
end_parent (mach_port_t task)
{
  task_terminate (task);
  mach_port_deallocate (mach_task_self (), task);
}

/* Registers PORT for the empty TASK.  On failure it ends TASK and consumes the right.  */
static bool
make_parent (mach_port_t task, mach_port_t port)
{
  kern_return_t result;

  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  result = mach_ports_register (task, &port, 1);
  mach_port_deallocate (mach_task_self (), port);
  if (result != KERN_SUCCESS)
    end_parent (task);
  return result == KERN_SUCCESS;
}

/* Returns a send right to an empty task that has registered PORT, or MACH_PORT_NULL.  The exec
   server makes the program's task from it.  */
static mach_port_t
take_parent (struct programs *programs, mach_port_t port)
{
  mach_port_t task
      = __atomic_exchange_n (&programs->spare_parent, MACH_PORT_NULL, __ATOMIC_ACQ_REL);

  if (task != MACH_PORT_NULL && make_parent (task, port))
    return task;
  if (task_create (mach_task_self (), FALSE, &task) == KERN_SUCCESS && make_parent (task, port))
    return task;
  return MACH_PORT_NULL;
}

/* Takes the registered port away from the parent TASK.  The kernel refuses an empty array.  */
static bool
clear_parent (mach_port_t task)
{
  mach_port_t none = MACH_PORT_NULL;

  return mach_ports_register (task, &none, 1) == KERN_SUCCESS;
}

/* Keeps TASK for the next program, because a new task is expensive.  Consumes the right.  */
static void
return_parent (struct programs *programs, mach_port_t task)
{
  mach_port_t none = MACH_PORT_NULL;

  if (!PARENT_STAYS_OURS || !clear_parent (task)
      || !__atomic_compare_exchange_n (&programs->spare_parent, &none, task, false,
                                       __ATOMIC_ACQ_REL, __ATOMIC_RELAXED))
    end_parent (task);
}

/* Returns a send right to the exec server, which the caller owns, or MACH_PORT_NULL.  */
static mach_port_t
exec_server (struct programs *programs)
{
  mach_port_t self = mach_task_self (), server;

  pthread_mutex_lock (&programs->exec_lock);
  if (programs->exec == MACH_PORT_NULL
      || mach_port_mod_refs (self, programs->exec, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    {
      mach_port_deallocate (self, programs->exec);
      programs->exec = file_name_lookup (EXEC_SERVER, 0, 0);
      if (mach_port_mod_refs (self, programs->exec, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
        {
          mach_port_deallocate (self, programs->exec);
          programs->exec = MACH_PORT_NULL;
        }
    }
  server = programs->exec;
  pthread_mutex_unlock (&programs->exec_lock);
  return server;
}

static void
answer (mach_msg_header_t *request, int code)
{
  mig_reply_header_t reply = reply_with_code (request->msgh_id, request->msgh_local_port,
                                              MACH_MSGH_BITS_LOCAL (request->msgh_bits), code);

  if (MACH_PORT_VALID (request->msgh_local_port))
    send_or_destroy (&reply.Head, 0);
  request->msgh_local_port = MACH_PORT_NULL;
}

/* A job that `spread' has placed here.  If netmsg refuses it, the home node runs it.  */
struct placed_start
{
  const struct program *program;
  mach_port_t parent;
  mach_msg_header_t asked; /* the request's header; the local port is null after the answer */
  /* The request while netmsg still has its rights, or NULL; and how it came.  */
  mach_msg_header_t *unsent;
  struct delivery *delivery;
};

/* Drops the rights and the memory in the body of REQUEST, by a send to a port that then ends.
   mach_msg_destroy would also free memory that REQUEST has only borrowed.  False: REQUEST is as
   before.  */
static bool
drop_body (mach_msg_header_t *request)
{
  mach_msg_header_t header = *request;
  mach_port_t port;
  bool sent;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    return false;
  request->msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND, 0);
  request->msgh_remote_port = port;
  request->msgh_local_port = MACH_PORT_NULL;
  mach_msg_return_t result
      = mach_msg (request, MACH_SEND_MSG, header.msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  sent = result == MACH_MSG_SUCCESS || unsent_is_half_gone (result);
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  *request = header;
  if (sent)
    request->msgh_bits &= ~MACH_MSGH_BITS_COMPLEX;
  return sent;
}

static void
refuse_unsent (struct placed_start *placed)
{
  answer (&placed->asked, WIRE_EAGAIN);
  if (drop_body (placed->unsent))
    bridge_rights_gone (placed->delivery);
  placed->unsent = NULL;
}

/* Refuses the program, unless the exec server has made its task.  A later task inherits no port,
   and the exec server abandons it.  So the program never runs twice.  The home node cannot decide
   this, because a new task runs before the home node hears of it.  The exec server keeps a right
   to the port, and then leaves it in a message.  So a program that has ended still counts.

   The parent must stay alive.  The exec server may be waiting for memory inside task_create, and
   the kernel panics if the parent has ended by then.  */
static void
refuse_late (struct placed_start *placed)
{
  if (placed->unsent != NULL)
    refuse_unsent (placed);
  else if (clear_parent (placed->parent) && !has_tasks (placed->program))
    answer (&placed->asked, WIRE_EAGAIN);
}

/* Sends MESSAGE, or receives it from PORT.  After PLACED_START_MS it calls refuse_late, and waits
   on.  PLACED is NULL for other requests.  */
static mach_msg_return_t
transfer (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t size,
          mach_port_t port, struct placed_start *placed)
{
  mach_msg_option_t limit = placed != NULL ? MACH_SEND_TIMEOUT | MACH_RCV_TIMEOUT : 0;

  for (;;)
    {
      mach_msg_return_t result
          = whole_msg (message, option | limit, size, size, port, PLACED_START_MS, MACH_PORT_NULL);

      if (result == MACH_SEND_TIMED_OUT || result == MACH_RCV_TIMED_OUT)
        {
          refuse_late (placed);
          limit = 0;
        }
      else if (result != MACH_SEND_INTERRUPTED)
        return result;
    }
}

/* Returns the answer for the home node of a placed job.  The home node runs the job itself unless
   the answer is lost or late.  So an error of the exec server must not look like that.  */
static int
placed_code (const mig_reply_header_t *reply, mach_msg_id_t id)
{
  if (reply->Head.msgh_id != id + MIG_REPLY_OFFSET)
    return MIG_SERVER_DIED;
  return reply->RetCode == MACH_RCV_TIMED_OUT || reply->RetCode == MIG_SERVER_DIED ? WIRE_EAGAIN
                                                                                   : reply->RetCode;
}

/* Receives the reply to request number ID from PORT.  Returns its code, or WIRE_EIO.  For a PLACED
   job see placed_code.  */
static int
await_code (mach_port_t port, mach_msg_id_t id, struct placed_start *placed)
{
  struct
  {
    mig_reply_header_t head;
    char room[64];
  } reply = { .head.RetCode = WIRE_EIO };

  if (transfer (&reply.head.Head, MACH_RCV_MSG, sizeof reply, port, placed) != MACH_MSG_SUCCESS)
    return WIRE_EIO;
  int code = reply.head.Head.msgh_id == id + MIG_REPLY_OFFSET ? reply.head.RetCode : WIRE_EIO;
  if (placed != NULL)
    code = placed_code (&reply.head, id);
  reply.head.Head.msgh_local_port = MACH_PORT_NULL;
  mach_msg_destroy (&reply.head.Head);
  return code;
}

/* As programs_call.  DELIVERY has brought REQUEST from a peer, or is NULL.  A request that is
   refused as late still goes to the exec server.  */
static bool
call (struct programs *programs, mach_msg_header_t *request, struct delivery *delivery,
      struct placed_start *placed, int *code)
{
  mach_port_t sent_to = request->msgh_remote_port, answer_to = request->msgh_local_port,
              port = MACH_PORT_NULL, server = exec_server (programs);
  mach_msg_bits_t bits = request->msgh_bits;
  mach_msg_return_t result;

  *code = server == MACH_PORT_NULL ? WIRE_EOPNOTSUPP : WIRE_EIO;
  if (server == MACH_PORT_NULL)
    return false;
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    {
      mach_port_deallocate (mach_task_self (), server);
      return false;
    }
  request->msgh_bits = MACH_MSGH_BITS_OTHER (bits)
                       | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE);
  request->msgh_remote_port = server;
  request->msgh_local_port = port;
  result = transfer (request, MACH_SEND_MSG, request->msgh_size, MACH_PORT_NULL, placed);
  if (result == MACH_MSG_SUCCESS)
    {
      if (delivery != NULL)
        bridge_rights_gone (delivery);
      *code = await_code (port, request->msgh_id, placed);
    }
  if (result == MACH_MSG_SUCCESS || unsent_is_half_gone (result))
    bits = MACH_MSGH_BITS (MACH_MSGH_BITS_REMOTE (bits), MACH_MSGH_BITS_LOCAL (bits));
  else if (MACH_MSGH_BITS_REMOTE (request->msgh_bits) == MACH_MSG_TYPE_MOVE_SEND)
    {
      /* The kernel has given the request back, with two new rights in its header.  */
      unsent_trim (request, result);
      drop_port (request->msgh_remote_port);
      drop_port (request->msgh_local_port);
    }
  request->msgh_bits = bits;
  request->msgh_remote_port = sent_to;
  request->msgh_local_port = answer_to;
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_deallocate (mach_task_self (), server);
  return result == MACH_MSG_SUCCESS;
}

bool
programs_call (struct programs *programs, mach_msg_header_t *request, int *code)
{
  return call (programs, request, NULL, NULL, code);
}

/* Waits until the exec server answers a question.  A request in the queue of a silent server would
   keep the job's pipes open, and netmsg could not take it back.  Only the slot stays taken during
   the wait, so a silent server soon gets no more programs.  False: REQUEST was refused
   meanwhile.  */
static bool
await_server (struct programs *programs, mach_msg_header_t *request, struct placed_start *placed)
{
  mach_msg_header_t question = { .msgh_size = sizeof question, .msgh_id = IO_GET_OPENMODES };
  mach_port_t slot = programs_port (request, PROGRAM_SLOT);
  bool has_slot
      = mach_port_mod_refs (mach_task_self (), slot, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS;
  bool in_time;
  int code;

  placed->unsent = request;
  call (programs, &question, NULL, placed, &code);
  in_time = placed->unsent != NULL;
  placed->unsent = NULL;
  if (has_slot)
    mach_port_deallocate (mach_task_self (), slot);
  return in_time;
}

/* The exec server answers when the program runs, or cannot.  Before that the page guard must not
   get the port: it would end the parent, too (see refuse_late).  */
static void
started (struct programs *programs, struct program *program)
{
  memory_set_will (program->port, programs->will);
  pthread_mutex_lock (&programs->lock);
  program->starting = false;
  if (!program->over || !end_one (programs)) /* over: the session ended meanwhile */
    forget_ended (programs);
  pthread_mutex_unlock (&programs->lock);
}

mach_port_t
programs_port (const mach_msg_header_t *request, enum program_port which)
{
  const uint8_t *body = (const uint8_t *)request + WIRE_HEADER_BYTES;
  struct wire_walk walk;
  struct wire_item item;
  int seen = 0;

  if (!(request->msgh_bits & MACH_MSGH_BITS_COMPLEX))
    return MACH_PORT_NULL; /* its rights would be numbers of the sender's */
  wire_walk (&walk, body, request->msgh_size - WIRE_HEADER_BYTES);
  while (wire_next (&walk, &item))
    if (item.ports && seen++ == RIGHTS_BEFORE_PORTS)
      {
        if (item.number <= which)
          return MACH_PORT_NULL;
        return item.is_inline ? wire_get_port (body, &item, which)
                              : ((const mach_port_t *)wire_get_address (body, &item))[which];
      }
  return MACH_PORT_NULL;
}

int
programs_run (struct programs *programs, struct program_session asking, struct program_session home,
              unsigned limit, mach_msg_header_t *request, struct delivery *delivery)
{
  struct exec_start *start = (struct exec_start *)request;
  struct program *program = NULL;
  struct placed_start placed;
  mach_port_t parent;
  int code = WIRE_EAGAIN, error;
  bool sent, is_placed;

  if (request->msgh_size < sizeof *start || !(request->msgh_bits & MACH_MSGH_BITS_COMPLEX)
      || !type_is_one_right (&start->file_type) || !type_is_one_right (&start->task_type)
      || !type_is_one_int (&start->flags_type))
    return MIG_BAD_ARGUMENTS;
  if (programs->closed)
    return WIRE_EHOSTDOWN;
  error = add (programs, &asking, &home, limit, &program);
  if (error != 0)
    return error;
  parent = take_parent (programs, program->port);
  if (parent == MACH_PORT_NULL)
    {
      started (programs, program);
      return WIRE_ENOMEM;
    }
  if (MACH_PORT_VALID (start->task.name))
    mach_port_deallocate (mach_task_self (), start->task.name);
  refer_port (parent);
  start->task.name = parent; /* the message's right */
  start->flags = (start->flags & ~(FLAG_SECURE | FLAG_AWAY)) | FLAG_FAR;
  is_placed = PARENT_STAYS_OURS && programs_port (request, PROGRAM_SLOT) != MACH_PORT_NULL;
  if (is_placed)
    start->flags |= FLAG_REFUSABLE;
  placed = (struct placed_start){ program, parent, *request, NULL, delivery };
  sent = (!is_placed || await_server (programs, request, &placed))
         && call (programs, request, delivery, is_placed ? &placed : NULL, &code);
  request->msgh_local_port = placed.asked.msgh_local_port;
  return_parent (programs, parent);
  started (programs, program);
  if (!sent)
    return code;
  answer (request, code);
  return WIRE_EIO; /* the request goes no further */
}
