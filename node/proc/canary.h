/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Deliberate faults.  -DPROC_CANARY=N compiles one of them in.  The worlds of sim/process must
   catch each of them.  */
#ifndef DROVE_PROC_CANARY_H
#define DROVE_PROC_CANARY_H

#ifndef PROC_CANARY
#define PROC_CANARY 0
#endif
enum canary {
  CANARY_KILLED = 1, /* a killed process gets a new task */
  CANARY_OLD_TASK,   /* the old task goes on after an exec */
  CANARY_SPARE,      /* a task that has its process back does not hear of it */
  CANARY_STALE,      /* the old task changes the process of the new one */
  CANARY_TWICE,      /* a parent hears of one end twice */
  CANARY_RIGHT,      /* each exec leaves a right behind */
  CANARY_UNBORN,     /* a child that has not begun outlives its killed parent */
  CANARY_MISSED,     /* a signal is lost with the job's node */
  CANARY_EARLY,      /* a job runs again before its child on another node has ended */
  CANARY_UNDER_WAY   /* an exec loses a signal that the server has just sent */
};
#define CANARY(which) (PROC_CANARY == CANARY_##which)

#endif
