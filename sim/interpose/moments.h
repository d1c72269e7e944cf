/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Cases (cases.h) in which something happens at a bad moment.  Each tries many moments, with a new
   world for each.  */
#ifndef SIM_INTERPOSE_MOMENTS_H
#define SIM_INTERPOSE_MOMENTS_H

/* Calls that wait for a fence must get their answers, although waits line up before them.  */
void moments_fence_behind_waits (void);

/* A task ends during the detach, while its call waits.  The interposer must end too.  */
void moments_end_during_detach (void);

#endif
