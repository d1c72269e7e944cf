/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Messages of the model kernel in the layout that programs see.

   Data of 4 bytes is one number, and a struct machine_call is four.  Other data is bytes, but
   DATA_PLAIN of them are what an interposer sends to itself: they have no type.  */
#ifndef SIM_INTERPOSE_MESSAGES_H
#define SIM_INTERPOSE_MESSAGES_H

/* A process knows itself by this name, which no right has.  */
#define PROCESS_SELF 0x7fffffffu

enum {
  DATA_PLAIN = 17,      /* the last byte is not sent */
  DATA_PAIR = 63,       /* an interposer receives two numbers, both 0 */
  INLINE_ARRAYS = 0x80, /* arrays with such a number are in the message itself */
};

#endif
