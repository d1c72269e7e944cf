/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All limits and times of interposing.  */
#ifndef INTERPOSE_LIMITS_H
#define INTERPOSE_LIMITS_H

#define TICK_MS 10            /* between two runs of the watching thread */
#define STUCK_TICKS 2         /* a send into the kernel that lasts longer gets a second leader */
#define YOUNG_TICKS 2         /* an unused send-once right that is older is watched for its death */
#define ADOPTED_ASK_TICKS 64  /* between two questions whether an adopted port still has senders */
#define SPARE_PROXIES_MAX 256 /* used ports that an idle tracer keeps for the next proxies */
#define IDLE_LEADERS_MAX 8    /* threads that are kept for the next send that lasts long */
#define SENDERS_MAX 512       /* threads that wait for room in a port, each with one message */
#define ABORTERS_MAX 4        /* threads that interrupt calls in the kernel */
#define WAITING_PAUSE 2  /* messages that wait for one port before its senders have to wait too */
#define WAITING_RESUME 0 /* messages that wait when its senders may go on */
#define UREFS_KEPT_MAX 1000     /* user references of one right; the kernel counts up to 65534 */
#define UREFS_COUNTED_MAX 60000 /* the kernel may not have counted more in one message */
#define CHASES_MAX 8            /* moves of a port ahead of the message that carries it */
#define HOPS_MAX 8              /* proxies in a row at which a message keeps ahead of a call */
#define INTRUDERS_MAX 256       /* new messages that are sorted behind the waiting ones of a port */
#define DRAIN_UNCOUNTED 64      /* messages taken out of a port before we ask how many are left */
#define STOP_S 2                /* until a task counts as one that cannot be stopped */
#define STOP_LOOK_MS 100        /* between two looks whether such a task has ended */
#define CLAIM_LOOK_MS 10        /* between two attempts to claim a task */
#define CLAIM_PATIENCE_MS 10000
#define RECALL_LOOK_MS 5 /* between two looks for a probe that another interposer passes on */
#define RECALL_PATIENCE_MS 5000  /* for all probes together, while a task gets its rights back */
#define BACKLOG_PATIENCE_MS 2000 /* for room for the messages of a task that is about to leave */
#define GIVE_WAY_NS 1000000      /* the lock is released for so long, so that others can take it */
#define RESOURCES_NS 10000000    /* between two attempts when the kernel is short of something */

/* Most threads in gsync_wait, and most in other kernel calls.  One task may use half of what the
   others leave.  */
#define KERNEL_CALLS_MAX 2048

/* Most threads that pass on what waited for something else than room.  Each call that stays in the
   kernel may keep one of them, and 16 are left then.  */
#define PASSERS_MAX (2 * KERNEL_CALLS_MAX + 16)

/* The queue limit of a port while we put its waiting messages in.  */
#define PORT_ROOM MACH_PORT_QLIMIT_MAX

#endif
