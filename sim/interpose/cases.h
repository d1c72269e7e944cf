/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Worlds that are written by hand, for states that the random program does not reach.  */
#ifndef SIM_INTERPOSE_CASES_H
#define SIM_INTERPOSE_CASES_H

/* Runs the case NAME, prints the result and ends the process.  The exit status is 0 if the case
   held.  Returns only if there is no such case.  */
void cases_run (const char *name);

#endif
