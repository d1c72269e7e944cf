/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Priorities of GNU Mach's scheduler.  The smaller number goes first.  */
#ifndef DR_MACH_PRIORITY_H
#define DR_MACH_PRIORITY_H

enum { USUAL_PRIORITY = 25 }; /* of nice value 0: BASEPRI_USER in the kernel's kern/sched.h */
enum { NICEST_PRIORITY = USUAL_PRIORITY + 19 };

#endif
