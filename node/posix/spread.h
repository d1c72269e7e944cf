/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Places the next program of this process on a node of the cluster.  */
#ifndef POSIX_SPREAD_H
#define POSIX_SPREAD_H

#include <mach.h>
#include <stdbool.h>
#include <stddef.h>

/* A place for a program. The ports are send rights.  */
struct seat
{
  mach_port_t exec;    /* the exec server; null: that of this machine */
  mach_port_t slot;    /* the exec server keeps it for the program; see <hurd/spread.defs> */
  bool hands_out_work; /* it stays here, and its own children are placed */
};

/* Called at the start of a program.  SERVER is the right that the program got, or null.  */
void spread_start (mach_port_t server);
/* Returns whether the open descriptor FD is the standard input that this program began with.  */
bool spread_is_common_input (int fd);
/* Returns whether the open descriptor FD is the standard output or error that this program began
   with.  All programs that it places may write there at the same time.  */
bool spread_is_common_output (int fd);
/* Returns the right that the program in SEAT gets, or null.  The right stays ours.  */
mach_port_t spread_to_hand_on (const struct seat *seat);
/* Returns whether the program PATH is a make, or a command by which one make starts another.
   ENVIRONMENT has BYTES of strings, one after the other.  */
bool spread_hands_out_work (const char *path, const char *environment, size_t bytes);
/* Returns whether the next program needs a seat.  It needs none if `on' has chosen its node.  */
bool spread_is_wanted (void);
/* Waits for a seat, at most a minute, and sets the machine to that of the seat. False: there
   is none, and SEAT is empty.  */
bool spread_take_seat (struct seat *seat);
void spread_leave_seat (struct seat *seat);

/* Whether a program is run again if its node is lost, which the next program inherits.  */
extern bool spread_repeats;

/* --- repeat.c: running a program again --- */

/* Called before this process executes a program on another node. False: the process does not
   survive a success of exec.  */
bool repeat_prepare (void);
/* The exec has failed.  MAY_HAVE_RUN: the exec server's answer is missing, so the program may have
   moved the positions of open files.  The process can then end as in repeat_await.  */
void repeat_cancel (bool may_have_run);
/* Called after the success of exec. Returns when the program's node is lost. This process then is
   what it was before the exec, except that its close-on-exec descriptors are closed.  It ends by
   SIGPWR instead if the common input was partly read before the exec, and has moved since.  */
void repeat_await (void);

/* A program in a slot gets a nice value that is higher by this.  So the program that hands out the
   work, such as make, runs at once when a job ends, and other nodes do not wait for it.  */
enum { SPREAD_NICE = 19 };

#endif
