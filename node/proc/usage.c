/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The processor time and the memory of processes that have ended.  */
#include "process.h"
#include <stddef.h>
#include <stdint.h>
#include <string.h>

enum { US_PER_SECOND = 1000000 };
enum { TASK_INFO = 2012, TASK_INFO_REPLY = 2112 }; /* the numbers in mach.defs */

/* The messages of task_info.  MIG's stub would wait for the reply.  */
struct info_request
{
  mach_msg_header_t head;
  mach_msg_type_t flavor_type;
  int flavor;
  mach_msg_type_t count_type;
  mach_msg_type_number_t count;
};
struct info_reply
{
  mig_reply_header_t head;
  mach_msg_type_t type;
  union
  {
    struct task_basic_info ended;
    struct task_thread_times_info live;
  };
};

static int64_t
us_of (time_value_t time)
{
  return (int64_t)time.seconds * US_PER_SECOND + time.microseconds;
}

static int64_t
most (int64_t a, int64_t b)
{
  return a > b ? a : b;
}

/* Only a task of this kernel is asked.  A process can pass any port as its task, and a request to a
   full port would leave its rights with us.  */
void
usage_note (struct process *process)
{
  struct task_basic_info ended;
  struct task_thread_times_info live;
  mach_msg_type_number_t ended_count = TASK_BASIC_INFO_COUNT,
                         live_count = TASK_THREAD_TIMES_INFO_COUNT;

  if (!MACH_PORT_VALID (process->task) || MACH_PORT_VALID (process->machine)
      || !task_is_local (process->task)
      || task_info (process->task, TASK_BASIC_INFO, (task_info_t)&ended, &ended_count)
      || ended_count < TASK_BASIC_INFO_COUNT
      || task_info (process->task, TASK_THREAD_TIMES_INFO, (task_info_t)&live, &live_count)
      || live_count < TASK_THREAD_TIMES_INFO_COUNT)
    return;
  int64_t resident = (int64_t)ended.resident_size / 1024;
  process->task_usage = (struct usage){ us_of (ended.user_time) + us_of (live.user_time),
                                        us_of (ended.system_time) + us_of (live.system_time),
                                        most (resident, process->task_usage.resident) };
}

static void
add (struct usage *sum, struct usage more)
{
  sum->user += more.user;
  sum->system += more.system;
  sum->resident = most (sum->resident, more.resident);
}

/* False: the task's port is full or dead.  */
static bool
ask (struct process *process, int flavor, mach_msg_type_number_t count)
{
  const mach_msg_type_t type = {
    .msgt_name = MACH_MSG_TYPE_INTEGER_32, .msgt_size = 32, .msgt_number = 1, .msgt_inline = TRUE
  };
  struct info_request request = {
    { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
      .msgh_size = sizeof request,
      .msgh_remote_port = process->task,
      .msgh_local_port = process->port,
      .msgh_id = TASK_INFO },
    type,
    flavor,
    type,
    count,
  };
  mach_msg_return_t result = mach_msg (&request.head, MACH_SEND_MSG | MACH_SEND_TIMEOUT,
                                       sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);

  if (result == MACH_SEND_TIMED_OUT) /* the kernel has returned both rights */
    {
      mach_port_deallocate (mach_task_self (), request.head.msgh_remote_port);
      mach_port_deallocate (mach_task_self (), request.head.msgh_local_port);
    }
  return result == MACH_MSG_SUCCESS;
}

void
usage_ask (struct process *process)
{
  process->usage_answers = ask (process, TASK_BASIC_INFO, TASK_BASIC_INFO_COUNT)
                           + ask (process, TASK_THREAD_TIMES_INFO, TASK_THREAD_TIMES_INFO_COUNT);
  if (process->usage_answers > 0)
    process->task_usage.user = process->task_usage.system = 0;
}

/* Another machine may lie, and no sum may overflow.  */
static int64_t
believed_us (time_value_t time)
{
  return time.seconds < 0 || time.seconds > INT32_MAX || time.microseconds < 0 ? 0 : us_of (time);
}

bool
usage_answer (const mach_msg_header_t *request)
{
  const struct info_reply *reply = (const struct info_reply *)request;
  struct process *process
      = request->msgh_id == TASK_INFO_REPLY ? process_of_port (request->msgh_local_port) : NULL;
  size_t bytes = request->msgh_size - offsetof (struct info_reply, ended);

  if (!process || process->usage_answers == 0)
    return false;
  process->usage_answers--;
  if (bytes == sizeof reply->ended)
    add (&process->task_usage, (struct usage){ believed_us (reply->ended.user_time),
                                               believed_us (reply->ended.system_time),
                                               (int64_t)(reply->ended.resident_size / 1024) });
  if (bytes == sizeof reply->live)
    add (&process->task_usage, (struct usage){ believed_us (reply->live.user_time),
                                               believed_us (reply->live.system_time) });
  return true;
}

void
usage_end_task (struct process *process)
{
  usage_note (process);
  add (&process->ended_tasks, process->task_usage);
  process->task_usage = (struct usage){};
}

static struct usage
total (const struct process *process)
{
  struct usage sum = process->ended_tasks;

  add (&sum, process->task_usage);
  add (&sum, process->children);
  return sum;
}

void
usage_tell (const struct process *child, rusage_t *rusage)
{
  struct usage used = total (child);

  memset (rusage, 0, sizeof *rusage);
  rusage->ru_utime = (struct timespec){ used.user / US_PER_SECOND, used.user % US_PER_SECOND };
  rusage->ru_stime = (struct timespec){ used.system / US_PER_SECOND, used.system % US_PER_SECOND };
  rusage->ru_counts[0] = used.resident;
}

void
usage_inherit (struct process *parent, const struct process *child)
{
  add (&parent->children, total (child));
}
