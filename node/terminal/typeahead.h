/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Input of the console that its line has not taken yet.  It uses no devices and no messages.  */
#ifndef TERMINAL_TYPEAHEAD_H
#define TERMINAL_TYPEAHEAD_H

#include "limits.h"
#include "line.h"

/* A ring between two threads.  One calls typeahead_put, the other typeahead_give.  */
struct typeahead
{
  uint8_t bytes[CONSOLE_TYPEAHEAD_BYTES];
  volatile size_t written, taken; /* totals since the start */
  size_t searched;                /* no key before this total sends a signal */
  volatile bool overflows;        /* if set, bytes are dropped until the line has room again */
};

size_t typeahead_count (const struct typeahead *ahead);
/* Adds BYTE.  The ring must have room.  */
void typeahead_put (struct typeahead *ahead, uint8_t byte);
/* Gives LINE the bytes that it has room for.  A key such as ^C does not wait: LINE gets all bytes
   up to that key, and drops those without room.  */
void typeahead_give (struct typeahead *ahead, struct line *line);

#endif
