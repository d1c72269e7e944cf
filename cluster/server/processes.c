/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests about processes.  Other threads serve them, because they may have to wait: for a
   process that does not take a signal, or for another node.  These threads do not hold the server's
   lock.  */
#define _GNU_SOURCE
#include "server.h"

#include "cluster/processes.h"
#include "mach/timed_wait.h"
#include "processes_server.h"
#include "processes_user.h"
#include "spread_server.h"

#include <dirent.h>
#include <errno.h>
#include <hurd.h>
#include <hurd/process_identity.h>
#include <hurd_abi.h>
#include <mach/mig_errors.h>
#include <request_limit.h>
#include <signal.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

boolean_t spread_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t node_processes_server (mach_msg_header_t *request, mach_msg_header_t *reply);

enum {
  PROCESSES_FIRST = 480300,
  PROCESSES_LAST = 480399,
  SPREAD_SIGNAL = 480002,
  SPREAD_JOB_IDS = 480003,
  THREADS_MAX = 32,       /* for one kind of request */
  WAITING_MAX = 1024,     /* requests of one kind that wait for a thread */
  QUESTIONS_MAX = 64,     /* that one node has not answered; then it counts as down */
  LATE_ANSWERS_MAX = 64,  /* that are remembered, */
  LATE_ANSWER_MS = 12000, /* ... each for so long */
  REPLY_BYTES = 8192,
  LOOK_MS = 1000,      /* for processes that run on other nodes */
  PATIENCE_SECONDS = 2 /* for the home node's answer to a signal */
};

/* --- threads ---------------------------------------------------------------------- */

struct waiting
{
  struct waiting *next;
  mach_msg_header_t request; /* the rest of the message follows */
};

/* Requests of one kind.  The server's lock protects it.  */
struct line
{
  struct waiting *first;
  unsigned count, threads;
};

/* The requests that ask other nodes have threads of their own.  Otherwise a dead node could keep
   this one from answering.  */
static struct line asking_others, asking_us;

static void
answer (mach_msg_header_t *request)
{
  union
  {
    mig_reply_header_t head;
    char room[REPLY_BYTES];
  } reply;

  if (port_is_dead (request->msgh_remote_port))
    { /* the caller has given up, and expects no effect */
      mach_msg_destroy (request);
      return;
    }
  if (!node_processes_server (request, &reply.head.Head))
    spread_server (request, &reply.head.Head);
  send_reply (request, &reply.head);
}

static void *
serve_line (void *argument)
{
  struct line *line = argument;
  struct waiting *waiting;

  pthread_mutex_lock (&server.lock);
  while ((waiting = line->first) != NULL)
    {
      line->first = waiting->next;
      line->count--;
      pthread_mutex_unlock (&server.lock);
      answer (&waiting->request);
      free (waiting);
      pthread_mutex_lock (&server.lock);
    }
  line->threads--;
  pthread_mutex_unlock (&server.lock);
  return NULL;
}

static bool
add_to_line (struct line *line, const mach_msg_header_t *request)
{
  struct waiting **end = &line->first;
  pthread_t thread;

  if (line->threads < THREADS_MAX && pthread_create (&thread, NULL, serve_line, line) == 0)
    {
      pthread_detach (thread);
      line->threads++;
    }
  if (line->threads == 0 || line->count == WAITING_MAX)
    return false;
  while (*end != NULL)
    end = &(*end)->next;
  *end = calloc (1, offsetof (struct waiting, request) + request->msgh_size);
  if (*end == NULL)
    return false;
  memcpy (&(*end)->request, request, request->msgh_size);
  line->count++;
  return true;
}

bool
processes_take (mach_msg_header_t *request)
{
  bool everywhere = request->msgh_id == SPREAD_SIGNAL || request->msgh_id == SPREAD_JOB_IDS;

  if (!everywhere && (request->msgh_id < PROCESSES_FIRST || request->msgh_id > PROCESSES_LAST))
    return false;
  /* None of these requests has rights or memory, which would have to wait here.  */
  if (request->msgh_bits & MACH_MSGH_BITS_COMPLEX
      || !add_to_line (everywhere ? &asking_others : &asking_us, request))
    mach_msg_destroy (request); /* the caller learns that no answer will come */
  return true;
}

/* --- the processes of this node ------------------------------------------------------- */

kern_return_t
S_node_processes (mach_port_t door, data_t *processes, mach_msg_type_number_t *bytes)
{
  struct process_facts *facts;
  unsigned count;
  error_t error;

  if (door != server.door)
    return HURD_EPERM;
  process_t proc = getproc ();
  error = processes_look (proc, NULL, LOOK_MS, &facts, &count);
  drop_port (proc);
  if (error)
    return error;
  *processes = (data_t)facts;
  *bytes = count * sizeof *facts;
  return 0;
}

/* The arguments of spread_signal, or of spread_job_ids.  */
struct process_request
{
  int pid, signal, code, sender;
  vm_offset_t value;
  bool asks_for_ids;
  int group, session; /* the answer to that */
};

static bool
asks_for_life (const struct process_request *request)
{
  return request->signal == 0 && request->code == SI_KERNEL;
}

/* kill would not tell: a zombie takes signals.  */
static bool
is_alive (int pid)
{
  process_t proc = getproc ();
  error_t error = proc_may_run (proc, pid);

  drop_port (proc);
  return error == 0;
}

static bool
owner_has_died (int thread)
{
  process_t proc = getproc ();
  int died;
  error_t error = proc_owner_died (proc, thread, &died);

  drop_port (proc);
  return error == 0 && died;
}

static int
find_job_ids (struct process_request *request)
{
  request->group = getpgid (request->pid);
  request->session = getsid (request->pid);
  return request->group < 0 || request->session < 0 ? HURD_ESRCH : 0;
}

static int
serve_here (struct process_request *request)
{
  int pid = request->pid, number = hurd_signal_to_musl (request->signal);
  siginfo_t info = { .si_code = request->code };

  if (abs (pid) / HURD_PIDS_OF_NODE != getpid () / HURD_PIDS_OF_NODE)
    return HURD_EXDEV;
  if (request->asks_for_ids)
    return find_job_ids (request);
  if (request->signal != 0 && number == 0)
    return HURD_EINVAL;
  if (asks_for_life (request) && request->value != 0)
    return owner_has_died (request->value) ? HURD_EDIED : 0;
  if (asks_for_life (request))
    return is_alive (pid) ? 0 : HURD_ESRCH;
  info.si_pid = request->sender;
  info.si_value.sival_ptr = (void *)request->value;
  if ((info.si_code < 0 ? syscall (SYS_rt_sigqueueinfo, pid, number, &info) : kill (pid, number))
      == 0)
    return 0;
  return errno == ESRCH || errno == EAGAIN ? hurd_from_errno (errno) : HURD_EPERM;
}

kern_return_t
S_node_signal (mach_port_t door, int pid, int signal, int code, int sender, vm_offset_t value)
{
  struct process_request request = { pid, signal, code, sender, value };

  return door == server.door ? serve_here (&request) : HURD_EPERM;
}

kern_return_t
S_node_job_ids (mach_port_t door, int pid, int *group, int *session)
{
  struct process_request request = { pid, .asks_for_ids = true };
  int result = door == server.door ? serve_here (&request) : HURD_EPERM;

  *group = request.group;
  *session = request.session;
  return result;
}

/* --- a request about a process of any home ------------------------------------------------

   The home node with number K is /n/nodeK, and only that node is asked.  So no other node can claim
   a process, and no other node's silence changes the answer.  */

/* A thread of its own asks the node, and stays if the node is silent.  */
struct question
{
  struct question *next;
  struct process_request request;
  char node[NODE_NAME_BYTES];
  pthread_cond_t answer;
  int result;
  bool answered;
  bool abandoned; /* the asking thread frees it */
};

/* The lock protects the list of unanswered questions, and their results.  */
static struct question *questions;
static pthread_mutex_t questions_lock = PTHREAD_MUTEX_INITIALIZER;

/* The latest results of questions for a process's life that ended after the caller had left.  On a
   slow line all of them do, so each serves the next callers.  The same lock protects them.  */
static struct late_answer
{
  int pid, thread, result;
  uint64_t until_us;
} late_answers[LATE_ANSWERS_MAX];
static unsigned late_count; /* since the start */

static int
late_answer (int pid, int thread)
{
  for (unsigned age = 1; age <= LATE_ANSWERS_MAX; age++)
    {
      const struct late_answer *late = &late_answers[(late_count - age) % LATE_ANSWERS_MAX];

      if (late->pid == pid && late->thread == thread && monotonic_us () < late->until_us)
        return late->result;
    }
  return HURD_EINPROGRESS;
}

static bool
is_listed (const char *node)
{
  DIR *directory = opendir (NODES); /* a lookup would wait for the node */
  const struct dirent *entry;
  bool found = false;

  if (directory == NULL)
    return errno != ENOENT;
  while (!found && (entry = readdir (directory)) != NULL)
    found = strcmp (entry->d_name, node) == 0;
  closedir (directory);
  return found;
}

static int
ask (struct question *question)
{
  char path[sizeof NODES "//servers/spread" + NODE_NAME_BYTES];
  struct process_request *request = &question->request;
  mach_port_t other;
  int result;

  snprintf (path, sizeof path, NODES "/%s/servers/spread", question->node);
  other = file_name_lookup (path, 0, 0);
  if (other == MACH_PORT_NULL) /* a node that hides its server is not down */
    return errno == EACCES || errno == EPERM || errno == ENOENT ? HURD_EPERM : HURD_EHOSTDOWN;
  if (request->asks_for_ids)
    result = node_job_ids (other, request->pid, &request->group, &request->session);
  else
    result = node_signal (other, request->pid, request->signal, request->code, request->sender,
                          request->value);
  drop_port (other);
  if (result != 0 && !HURD_IS_ERRNO (result))
    return HURD_EHOSTDOWN; /* as our own result, MIG_NO_REPLY would leave the caller unanswered */
  return result == HURD_EXDEV ? HURD_ESRCH : result;
}

static void
free_question (struct question *question)
{
  pthread_cond_destroy (&question->answer);
  free (question);
}

static void *
ask_node (void *argument)
{
  struct question *question = argument, **link = &questions;
  int result;

  posix_limit_requests (SILENCE_MS);
  result = ask (question);
  pthread_mutex_lock (&questions_lock);
  while (*link != question)
    link = &(*link)->next;
  *link = question->next;
  question->result = result;
  question->answered = true;
  pthread_cond_signal (&question->answer);
  if (question->abandoned && asks_for_life (&question->request))
    late_answers[late_count++ % LATE_ANSWERS_MAX]
        = (struct late_answer){ question->request.pid, question->request.value, result,
                                monotonic_us () + LATE_ANSWER_MS * 1000 };
  if (question->abandoned)
    free_question (question);
  pthread_mutex_unlock (&questions_lock);
  return NULL;
}

/* The caller holds the lock.  False: the node has too many questions, or there is no thread.  */
static bool
start_question (struct question *question)
{
  unsigned count = 0;
  pthread_t thread;

  for (const struct question *other = questions; other != NULL; other = other->next)
    count += strcmp (other->node, question->node) == 0;
  if (count >= QUESTIONS_MAX || pthread_create (&thread, NULL, ask_node, question) != 0)
    return false;
  pthread_detach (thread);
  question->next = questions;
  questions = question;
  return true;
}

static int
serve_at (const char *node, struct process_request *request)
{
  struct question *question = malloc (sizeof *question);
  struct timespec until = time_in_ms (PATIENCE_SECONDS * 1000);
  bool started;
  int result;

  if (question == NULL)
    return HURD_ENOMEM;
  *question = (struct question){ .request = *request, .result = HURD_EHOSTDOWN };
  strcpy (question->node, node);
  timed_condition_init (&question->answer);
  pthread_mutex_lock (&questions_lock);
  started = start_question (question);
  while (started && !question->answered
         && pthread_cond_timedwait (&question->answer, &questions_lock, &until) == 0)
    continue;
  result = !question->answered && asks_for_life (request)
               ? late_answer (request->pid, request->value)
               : question->result;
  if (question->answered)
    *request = question->request;
  question->abandoned = started && !question->answered;
  if (!question->abandoned)
    free_question (question);
  pthread_mutex_unlock (&questions_lock);
  return result;
}

static int
serve_anywhere (mach_port_t door, struct process_request *request)
{
  char home[NODE_NAME_BYTES];
  int result;

  if (door != server.door)
    return HURD_EPERM;
  result = serve_here (request);
  if (result != HURD_EXDEV)
    return result;
  snprintf (home, sizeof home, "node%d", abs (request->pid / HURD_PIDS_OF_NODE));
  return is_listed (home) ? serve_at (home, request) : HURD_ESRCH;
}

kern_return_t
S_spread_signal (mach_port_t door, int pid, int signal, int code, int sender, vm_offset_t value)
{
  return serve_anywhere (door, &(struct process_request){ pid, signal, code, sender, value });
}

kern_return_t
S_spread_job_ids (mach_port_t door, int pid, int *group, int *session)
{
  struct process_request request = { pid, .asks_for_ids = true };
  int result = serve_anywhere (door, &request);

  *group = request.group;
  *session = request.session;
  return result;
}
