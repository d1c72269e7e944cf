/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef OUTPUT_H
#define OUTPUT_H

/* Writes the rest of the standard output, and returns the exit status STATUS.  If output was lost,
   it tells the user and returns 1 instead.  */
int output_finish (int status);

#endif
