/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Stands between tasks and the ports that they use.

   An interposer replaces every right of a task by a right to a port of its own, and passes each
   message on.  Neither the task nor the tasks that it talks to can see a difference.  A watcher
   gets every message.  Later the task gets its own rights back.

   Each port, and each send-once right, has a key: a number that is never used again.  All tasks and
   the outside (all tasks that are not interposed) share these keys.

   Any thread may call the functions below, which take the interposer's lock.  The watcher's
   functions are called with that lock held, so they must not call them.  */
#ifndef INTERPOSE_INTERPOSE_H
#define INTERPOSE_INTERPOSE_H

#include <mach.h>
#include <stdbool.h>
#include <stdint.h>

/* The key of a right that was dead when it was sent.  0 is the key of no right.  */
#define INTERPOSE_KEY_DEAD UINT64_MAX

struct interposer;
struct known_port;

/* A message that is passed on.  All of it belongs to the interposer, and is valid during the
   call.  */
struct interpose_message
{
  const mach_msg_header_t *header; /* the whole message; its rights are the interposer's names */
  uint64_t target;                 /* the port or send-once right that it was sent to */
  uint64_t reply;                  /* the reply right */
  const uint64_t *rights;          /* the rights in its body, in order */
  uint32_t rights_count;
  uint32_t from, to; /* the watcher's numbers of the two tasks; 0: the outside */
};

/* The watcher's functions.  They must not wait for anything that an interposed task does.  */
struct interpose_watcher
{
  void *ctx;
  /* Tells that the task with the kernel port KEY is interposed from now on, or that its PID has
     become known; PID 0: it is not.  Returns the watcher's number for the task, which must not be
     0.  */
  uint32_t (*task) (void *ctx, uint64_t key, int32_t pid);
  /* Tells that the task ran before it was interposed.  */
  void (*task_attached) (void *ctx, uint32_t task);
  /* Tells that the task has its own rights back.  */
  void (*task_detached) (void *ctx, uint32_t task);
  void (*task_ended) (void *ctx, uint32_t task);
  void (*message) (void *ctx, const struct interpose_message *message);
  /* Tells that KEY leads nowhere any more.  */
  void (*right_died) (void *ctx, uint64_t key);
  /* Returns whether the watcher writes to PORT, which an interposed task serves.  The watcher does
     not get such messages, because each one would cause another one.  */
  bool (*writes_to) (void *ctx, mach_port_t port);
};

enum interpose_result {
  INTERPOSE_OK,
  INTERPOSE_WE_ARE_INTERPOSED, /* another interposer stands between us and the kernel */
  INTERPOSE_IS_KERNEL,         /* the task is the kernel's own */
  /* The task is on another machine.  netmsg delivers one message at a time to its port, so a
     gsync_wait through us would hold up the wake-up and all other calls.  */
  INTERPOSE_ELSEWHERE,
  INTERPOSE_CANNOT_STOP, /* a thread of the task never returns from the kernel */
  INTERPOSE_CLAIMED,     /* another interposer is attaching to the task, or died while it did */
  INTERPOSE_ALREADY,     /* the task is interposed */
  INTERPOSE_NO_RIGHT,    /* the task does not have the right that is to be replaced */
};

/* Creates an interposer without tasks, which lives as long as the process.  WATCHER is copied.
   FOLLOW: the tasks that an interposed task creates are interposed too.  NULL: there are no ports
   or threads left.  */
struct interposer *interpose_new (const struct interpose_watcher *watcher, bool follow);

/* Interposes TASK, which runs.  The task is stopped while its rights are replaced.  With the result
   INTERPOSE_OK the interposer owns TASK, a send right.  Otherwise the caller still owns it.  */
enum interpose_result interpose_attach (struct interposer *interposer, mach_port_t task,
                                        int32_t pid);

/* Interposes the program that TASK executes next, from its first instruction.  PROCESS is the
   process server's port for TASK.  The interposer owns both send rights from now on.  TASK must not
   run meanwhile.  Fails with INTERPOSE_NO_RIGHT.  */
enum interpose_result interpose_next_program (struct interposer *interposer, mach_port_t task,
                                              mach_port_t process, int32_t pid);

/* Gives all tasks their own rights back.  If a task cannot be stopped, waits until it can.  */
void interpose_detach_all (struct interposer *interposer);

/* Returns whether messages still pass through the interposer after interpose_detach_all: answers to
   earlier requests of the tasks.  The process must not end before.  */
bool interpose_is_needed (struct interposer *interposer);

/* Waits until ENOUGH returns true.  ENOUGH gets the number of interposed tasks that live,
   without those whose creator has ended before it started them.  It is called again when that
   number falls, and after interpose_wake.  Only the tasks of PID count, unless PID is 0.  */
void interpose_wait (struct interposer *interposer, int32_t pid,
                     bool (*enough) (void *ctx, unsigned tasks), void *ctx);
void interpose_wake (struct interposer *interposer);

/* Runs CALL while none of the watcher's functions runs.  */
void interpose_exclude (struct interposer *interposer, void (*call) (void *ctx), void *ctx);

/* Makes the port behind RIGHT, a send right, keep the key *KEY until interpose_forget_port.  The
   interposer owns RIGHT from now on.  */
struct known_port *interpose_keep_port (struct interposer *interposer, mach_port_t right,
                                        uint64_t *key);
void interpose_forget_port (struct interposer *interposer, struct known_port *port);

#endif
