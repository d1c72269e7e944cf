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
  SIGNAL_EVERYWHERE = 480002,
  THREADS_MAX = 32,   /* for one kind of request */
  WAITING_MAX = 1024, /* requests of one kind that wait for a thread */
  QUESTIONS_MAX = 64, /* that one node has not answered; then it counts as down */
  REPLY_BYTES = 8192,
  LOOK_MS = 1000,      /* for processes that run on other nodes */
  PATIENCE_SECONDS = 2 /* for the answers of all nodes to a signal */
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

  if (right_is_dead (request->msgh_remote_port))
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
  bool everywhere = request->msgh_id == SIGNAL_EVERYWHERE;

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
  process_t proc = getproc ();
  struct process_facts *facts;
  unsigned count;
  error_t error;

  if (door != server.door)
    return HURD_EPERM;
  error = processes_look (proc, LOOK_MS, &facts, &count);
  drop_right (proc);
  if (error)
    return error;
  *processes = (data_t)facts;
  *bytes = count * sizeof *facts;
  return 0;
}

/* The arguments of spread_signal.  */
struct signal_request
{
  int pid, signal, code, sender;
  vm_offset_t value;
};

static int
signal_here (const struct signal_request *request)
{
  int pid = request->pid, number = hurd_signal_to_musl (request->signal);
  siginfo_t info = { .si_code = request->code };

  if (abs (pid) / HURD_PIDS_OF_NODE != getpid () / HURD_PIDS_OF_NODE)
    return HURD_EXDEV;
  if (request->signal != 0 && number == 0)
    return HURD_EINVAL;
  if (number == 0 && request->code == SI_KERNEL)
    return getpgid (pid) > 0 ? 0 : HURD_ESRCH;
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
  struct signal_request request = { pid, signal, code, sender, value };

  return door == server.door ? signal_here (&request) : HURD_EPERM;
}

/* --- a signal for a process of any home ---------------------------------------------------

   All nodes are asked, and each signals only its own processes.  So no table has to say which node
   has which number, and no node can direct a signal to another one's processes.  */

struct broadcast
{
  pthread_mutex_t lock;
  pthread_cond_t answered;
  struct signal_request request;
  unsigned missing;
  bool abandoned; /* the last thread frees it */
  int result;     /* of the node that knows most about the process */
};

struct question
{
  struct question *next;
  struct broadcast *broadcast;
  char node[NODE_NAME_BYTES];
};

/* A broadcast ends with the answer of the process's home.  Its threads for silent nodes stay.  */
static struct question *questions;
static pthread_mutex_t questions_lock = PTHREAD_MUTEX_INITIALIZER;

/* Lists QUESTION as unanswered.  False: its node has too many already.  */
static bool
add_question (struct question *question)
{
  unsigned count = 0;

  pthread_mutex_lock (&questions_lock);
  for (const struct question *other = questions; other != NULL; other = other->next)
    count += strcmp (other->node, question->node) == 0;
  if (count < QUESTIONS_MAX)
    {
      question->next = questions;
      questions = question;
    }
  pthread_mutex_unlock (&questions_lock);
  return count < QUESTIONS_MAX;
}

static void
remove_question (const struct question *question)
{
  struct question **link = &questions;

  pthread_mutex_lock (&questions_lock);
  while (*link != question)
    link = &(*link)->next;
  *link = question->next;
  pthread_mutex_unlock (&questions_lock);
}

static int
ask (const struct question *question)
{
  char path[sizeof NODES "//servers/spread" + NODE_NAME_BYTES];
  const struct signal_request *request = &question->broadcast->request;
  mach_port_t other;
  int result;

  snprintf (path, sizeof path, NODES "/%s/servers/spread", question->node);
  other = file_name_lookup (path, 0, 0);
  if (other == MACH_PORT_NULL)
    return HURD_EHOSTDOWN;
  result = other == server.door ? HURD_EXDEV
                                : node_signal (other, request->pid, request->signal, request->code,
                                               request->sender, request->value);
  drop_right (other);
  return result;
}

static void
free_broadcast (struct broadcast *broadcast)
{
  pthread_cond_destroy (&broadcast->answered);
  pthread_mutex_destroy (&broadcast->lock);
  free (broadcast);
}

/* The node with the highest rank knows most about the process.  */
static int
rank (int result)
{
  switch (result)
    {
    case 0:
      return 4;
    case HURD_ESRCH: /* only the home node says so */
    case HURD_EAGAIN:
      return 3;
    case HURD_EPERM:
      return 1;
    case HURD_EXDEV:
      return 0;
    default: /* it may be the home node */
      return 2;
    }
}

static void *
ask_node (void *argument)
{
  struct question *question = argument;
  struct broadcast *broadcast = question->broadcast;
  int result;
  bool last;

  posix_limit_requests (SILENCE_MS);
  result = ask (question);
  remove_question (question);
  free (question);
  pthread_mutex_lock (&broadcast->lock);
  if (rank (result) > rank (broadcast->result))
    broadcast->result = result;
  last = --broadcast->missing == 0 && broadcast->abandoned;
  pthread_cond_signal (&broadcast->answered);
  pthread_mutex_unlock (&broadcast->lock);
  if (last)
    free_broadcast (broadcast);
  return NULL;
}

static bool
start_question (struct question *question)
{
  pthread_t thread;

  if (!add_question (question))
    return false;
  if (pthread_create (&thread, NULL, ask_node, question) != 0)
    {
      remove_question (question);
      return false;
    }
  pthread_detach (thread);
  return true;
}

/* A node that cannot be asked counts as down: it may be the home of the process.  */
static void
start_to_ask (struct broadcast *broadcast, const char *node)
{
  struct question *question = strlen (node) < NODE_NAME_BYTES ? malloc (sizeof *question) : NULL;

  if (question != NULL)
    {
      question->broadcast = broadcast;
      strcpy (question->node, node);
    }
  if (question != NULL && start_question (question))
    broadcast->missing++;
  else
    {
      free (question);
      broadcast->result = HURD_EHOSTDOWN;
    }
}

static void
ask_all (struct broadcast *broadcast)
{
  DIR *directory = opendir (NODES);
  const struct dirent *entry;

  while (directory != NULL && (entry = readdir (directory)) != NULL)
    if (entry->d_name[0] != '.')
      start_to_ask (broadcast, entry->d_name);
  if (directory != NULL)
    closedir (directory);
}

kern_return_t
S_spread_signal (mach_port_t door, int pid, int signal, int code, int sender, vm_offset_t value)
{
  struct signal_request request = { pid, signal, code, sender, value };
  struct broadcast *broadcast;
  struct timespec until;
  int result;
  bool last;

  if (door != server.door)
    return HURD_EPERM;
  result = signal_here (&request);
  if (result != HURD_EXDEV)
    return result;
  broadcast = calloc (1, sizeof *broadcast);
  if (broadcast == NULL)
    return HURD_ENOMEM;
  pthread_mutex_init (&broadcast->lock, NULL);
  timed_condition_init (&broadcast->answered);
  broadcast->request = request;
  broadcast->result = HURD_EXDEV;
  until = time_in_ms (PATIENCE_SECONDS * 1000);
  pthread_mutex_lock (&broadcast->lock);
  ask_all (broadcast);
  while (broadcast->missing > 0 && rank (broadcast->result) < rank (HURD_ESRCH)
         && pthread_cond_timedwait (&broadcast->answered, &broadcast->lock, &until) == 0)
    continue;
  result = broadcast->result;
  if (broadcast->missing > 0 && rank (result) < rank (HURD_ESRCH))
    result = HURD_EHOSTDOWN;
  broadcast->abandoned = true;
  last = broadcast->missing == 0;
  pthread_mutex_unlock (&broadcast->lock);
  if (last)
    free_broadcast (broadcast);
  return result == HURD_EXDEV ? HURD_ESRCH : result;
}
