/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Each program has a port that its first task has registered with the kernel (mach_ports_register).
   Tasks inherit registered ports from the task that made them. So the port tells which tasks belong
   to the program, and it has no send rights left when all of them have ended.  */
#include "programs.h"

#include "core/wire/wire.h"
#include "drop_message.h"
#include "exec_server.h"
#include "hurd_numbers.h"
#include "items.h"
#include "mach/refer_port.h"
#include "mach/will.h"
#include "program_tasks.h"
#include "system.h"

#include <mach.h>
#include <mach/mig_errors.h>
#include <pthread.h>
#include <stdlib.h>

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
  mach_port_t running;      /* a port set with the ports of the programs that have started */
  struct exec_server exec;
};

/* A program can send messages to its port.  They would keep their memory after its end.  */
static void *
drop_messages (void *argument)
{
  const struct programs *programs = argument;

  for (;;)
    drop_message (programs->running, true);
  return NULL;
}

struct programs *
programs_create (mach_port_t will)
{
  struct programs *programs = calloc (1, sizeof *programs);
  pthread_t thread;

  if (programs == NULL)
    return NULL;
  programs->will = will;
  pthread_mutex_init (&programs->lock, NULL);
  exec_server_init (&programs->exec);
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &programs->running)
      == KERN_SUCCESS)
    {
      if (pthread_create (&thread, NULL, drop_messages, programs) == 0)
        return programs;
      mach_port_destroy (mach_task_self (), programs->running);
    }
  free (programs);
  return NULL;
}

/* --- ending --------------------------------------------------------------------- */

/* Forgets the programs that have ended.  The caller holds the lock.  */
static void
forget_ended (struct programs *programs)
{
  struct program **link = &programs->first, *program;

  while ((program = *link) != NULL)
    {
      if (program->starting || program->ending || program_tasks_exist (program->port))
        {
          link = &program->next;
          continue;
        }
      *link = program->next;
      port_set_will (program->port, MACH_PORT_NULL);
      drop_message (programs->will, false); /* the kernel tells of the withdrawn request */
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

/* Keeps TASK for the next program, because a new task is expensive.  Consumes the right.  */
static void
return_parent (struct programs *programs, mach_port_t task)
{
  mach_port_t none = MACH_PORT_NULL;

  if (!PARENT_STAYS_OURS || !program_tasks_remove (task)
      || !__atomic_compare_exchange_n (&programs->spare_parent, &none, task, false,
                                       __ATOMIC_ACQ_REL, __ATOMIC_RELAXED))
    end_parent (task);
}

/* The exec server answers when the program runs, or cannot.  Before that the page guard must not
   get the port: it would end the parent, too (see refuse_late in exec_server.c).  */
static void
started (struct programs *programs, struct program *program)
{
  /* A waiting message counts as a sender, and the exec server may have left one.  */
  drop_message (program->port, false);
  mach_port_move_member (mach_task_self (), program->port, programs->running);
  port_set_will (program->port, programs->will);
  pthread_mutex_lock (&programs->lock);
  program->starting = false;
  if (!program->over || !end_one (programs)) /* over: the session ended meanwhile */
    forget_ended (programs);
  pthread_mutex_unlock (&programs->lock);
}

bool
programs_call (struct programs *programs, mach_msg_header_t *request, int *code)
{
  return exec_server_call (&programs->exec, request, NULL, code);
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
  mach_port_t parent, slot;
  int code, error;
  bool sent;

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
  slot = programs_port (request, PROGRAM_SLOT);
  if (PARENT_STAYS_OURS && slot != MACH_PORT_NULL)
    {
      const struct placed_job job = { .port = program->port, .parent = parent, .slot = slot };

      start->flags |= FLAG_REFUSABLE;
      sent = exec_server_place (&programs->exec, &job, request, delivery, &code);
    }
  else
    sent = exec_server_call (&programs->exec, request, delivery, &code);
  return_parent (programs, parent);
  started (programs, program);
  if (!sent)
    return code;
  exec_answer (request, code);
  return WIRE_EIO; /* the request goes no further */
}
