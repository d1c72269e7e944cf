/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `spread -r' runs a program again if its node is lost.

   The task that executes the program stays alive and waits. If the node is lost, the process server
   gives the process back to this task, which executes the program again. The lost program has no
   rights to the home node's files by then.  If its node still runs, it can use the files of other
   nodes until that node ends the session, too.

   The positions in open files are as they were at the first start. The common output keeps its
   position, because other programs have written there meanwhile.  All else that the lost program
   did stays done.

   The common input may have been partly read at the first start.  If it has moved since, the reader
   is unknown: it may be the lost program, or an xargs that reads on while its jobs run.  No
   position is right for both, so the program does not run again.  */
#define _GNU_SOURCE
#include "files.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"
#include "spread.h"
#include <hurd/process_identity.h>
#include <signal_message.h>

static long positions[FD_MAX];

/* Returns the position at which FD must be for a second run, or a negative number if it stays.  */
static long
position_to_restore (int fd)
{
  if (fd_close_on_exec (fd, -1) != 0 || spread_is_common_output (fd))
    return -1;
  return sys_lseek (fd, 0, SEEK_CUR);
}

bool
repeat_prepare (void)
{
  if (!spread_repeats || proc_keep_task (posix_process.proc, true))
    return false;
  for (int fd = 0; fd < FD_MAX; fd++)
    positions[fd] = position_to_restore (fd);
  return true;
}

/* The next program begins without this task's handlers.  So a signal that the lost program has
   missed ends the process, unless it is ignored or blocked, or harmless by default.  */
static void
take_missed_signal (int signal)
{
  unsigned long bit = SIGNAL_BIT (signal);

  if (bit & (SIGNALS_IGNORED | SIGNALS_STOPPING) || bit & signals_ignored ())
    return;
  if (!(bit & posix_self ()->blocked_signals))
    {
      signal_thread_announce (); /* until then, the process server refuses the exit status */
      signal_die (signal);
    }
  signal_raise_self (signal);
}

/* Waits until the process server has given the process back to this task.  Ends the task if the
   process has ended.  The caller has forbidden forks; they are allowed again afterwards.  */
static void
await_return (void)
{
  int missed = 0;

  if (proc_await_return (posix_process.proc, &missed))
    process_end_task ();
  fork_allow ();
  for (int signal = 1; signal < SIGNAL_STANDARD_END; signal++)
    if (missed & 1u << signal)
      take_missed_signal (signal);
}

static bool
may_have_other_reader (int fd)
{
  return positions[fd] > 0 && spread_is_common_input (fd);
}

/* Prepares the open files for a second run.  If that is impossible, the process ends as it does
   without `spread -r'.  */
static void
restore_positions (void)
{
  for (int fd = 0; fd < FD_MAX; fd++)
    if (may_have_other_reader (fd) && sys_lseek (fd, 0, SEEK_CUR) != positions[fd])
      signal_die (SIGPWR); /* the Hurd's SIGLOST */
  for (int fd = 0; fd < FD_MAX; fd++)
    if (positions[fd] >= 0 && !may_have_other_reader (fd))
      sys_lseek (fd, positions[fd], SEEK_SET);
}

/* The exec may have succeeded although its answer was lost with the node.  So wait until this task
   has the process again.  */
void
repeat_cancel (bool may_have_run)
{
  fork_forbid ();
  proc_keep_task (posix_process.proc, false);
  await_return ();
  signal_thread_announce ();
  if (may_have_run)
    restore_positions ();
}

void
repeat_await (void)
{
  /* The new program ends the locks of these files.  A late close here would end its own.  */
  for (int fd = 0; fd < FD_MAX; fd++)
    if (fd_close_on_exec (fd, -1) > 0)
      fd_drop (fd);
  await_return ();
  signal_thread_exec_failed ();
  signal_thread_announce ();
  restore_positions ();
}
