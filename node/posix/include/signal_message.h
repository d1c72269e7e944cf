/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The message that sends a signal to another process, with its siginfo.

   The receiver's signal thread serves it, and also the Hurd's msg_sig_post, which has only the
   signal's number.  If the message has a reply port, a reply comes when the signal is posted,
   or when the receiver has left it with the process server.

   The process server wants no reply.  It numbers its messages to each process instead, from 1, and
   puts that serial number in si_errno.  Before an exec, the receiver tells the last number that it
   has seen (proc_took_signals).  */
#ifndef SIGNAL_MESSAGE_H
#define SIGNAL_MESSAGE_H

#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <mach.h>
#include <hurd_abi.h>

enum { SIGNAL_MESSAGE_ID = 23900 };
enum { SIGNAL_STANDARD_END = 32 }; /* signals from this number on are queued */

struct signal_message
{
  mach_msg_header_t head;
  mach_msg_type_t info_type;
  siginfo_t info; /* in musl's layout, as all nodes use musl */
  mach_msg_type_t task_type;
  mach_port_name_inlined_t
      task; /* the receiver's task port, which proves that the sender may send signals */
};

static inline mach_msg_type_t
signal_message_info_type (void)
{
  return (mach_msg_type_t){ .msgt_name = MACH_MSG_TYPE_CHAR,
                            .msgt_size = 8,
                            .msgt_number = sizeof (siginfo_t),
                            .msgt_inline = TRUE };
}

/* Tells whether the process server can keep INFO's signal: it has neither a value nor a queue.  */
static inline bool
signal_can_be_kept (const siginfo_t *info)
{
  return info->si_signo < SIGNAL_STANDARD_END && info->si_code >= 0;
}

/* A stamp tells one signal to a group from all others.  It lies in the unused end of the siginfo.
   SIGCONT to another process has a stamp too, and other signals have 0 there.

   A group's stop reaches the members one by one, so a later SIGCONT can overtake it.  Stamps grow
   with time, and a process drops a stop whose stamp is less than that of its last SIGCONT.

   A process can also leave the group before the stop arrives, and the group's SIGCONT would miss
   it then.  So the stamp of a group's stop names that group, and only members obey it.  The name
   is added to a multiple of SIGNAL_STAMP_STEP.  */
enum { SIGNAL_STAMP_STEP = HURD_PIDS_OF_NODE };

/* Returns the name of the group in STAMP: its id without the home node.  0: there is none.  */
static inline int
signal_stamp_group (uint64_t stamp)
{
  return stamp % SIGNAL_STAMP_STEP;
}

static inline void
signal_set_stamp (siginfo_t *info, uint64_t stamp)
{
  memcpy ((char *)(info + 1) - sizeof stamp, &stamp, sizeof stamp);
}

static inline uint64_t
signal_stamp (const siginfo_t *info)
{
  uint64_t stamp;

  memcpy (&stamp, (const char *)(info + 1) - sizeof stamp, sizeof stamp);
  return info->si_code >= 0 ? stamp : 0; /* with a negative code, a program wrote the siginfo */
}

/* Tells whether the stop in INFO is older than the SIGCONT with CONTINUE_STAMP.  */
static inline bool
signal_is_overtaken (const siginfo_t *info, uint64_t continue_stamp)
{
  return signal_stamp (info) != 0 && signal_stamp (info) < continue_stamp;
}

/* Returns the message that sends INFO to PORT, the message port of TASK.  Both rights stay the
   caller's.  */
static inline struct signal_message
signal_message_make (mach_port_t port, mach_port_t task, const siginfo_t *info)
{
  return (struct signal_message){
    .head = { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
              .msgh_size = sizeof (struct signal_message),
              .msgh_remote_port = port,
              .msgh_id = SIGNAL_MESSAGE_ID },
    .info_type = signal_message_info_type (),
    .info = *info,
    .task_type = { .msgt_name = MACH_MSG_TYPE_COPY_SEND,
                   .msgt_size = 64,
                   .msgt_number = 1,
                   .msgt_inline = TRUE },
    .task = { .name = task },
  };
}

/* (node/posix/abi_files.c) Fills in INFO as SIGCHLD and waitid do for the process CHILD.  STATUS is
   its wait status in musl's numbers.  */
void hurd_child_info (int child, int status, siginfo_t *info);

#endif
