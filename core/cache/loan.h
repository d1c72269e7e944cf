/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides which writes a cache may gather, and when it must send them.

   A file server can lend an open file to one cache (promises_lend).  The server then lets nobody
   look at the file until the loan has come back.  So the cache may answer small writes itself, and
   send their bytes together.  The request that brings the bytes also ends the loan.

   The engine counts the bytes, and the caller keeps them.  It has no clock, no memory of its own,
   and does no I/O.  Times are microseconds of one monotonic clock.  */
#ifndef DR_LOAN_H
#define DR_LOAN_H

#include <stdbool.h>
#include <stdint.h>

#define LOAN_AT_POSITION (-1) /* an offset: the open file's position, as in io_write */

/* The server's answer to a request for a loan.  */
struct loan_terms
{
  uint64_t node;
  uint64_t stamp; /* 0: the file is not lent */
  uint64_t lease_us;
  uint64_t room_bytes; /* the server has space for so many, */
  uint64_t end;        /* ... before this offset */
};

/* All zero at first.  */
struct loan
{
  enum {
    LOAN_NONE,
    LOAN_ASKED, /* a request is under way, which borrows the file, gives it back, or does both */
    LOAN_HELD,  /* writes are gathered */
  } state;
  bool ending; /* the file must go back as soon as it is held */
  struct loan_terms terms;
  uint64_t asked_at, until;
  int64_t offset; /* of the gathered bytes */
  uint32_t bytes;
};

/* The caller sends a request to the server, with all gathered bytes.  None may be under way.  */
void loan_ask (struct loan *loan, uint64_t now);
/* The server has answered with TERMS.  The loan lasts for HOLD_US at most.  */
void loan_answered (struct loan *loan, uint64_t now, const struct loan_terms *terms,
                    uint64_t hold_us);

/* Tells whether a write of BYTES at OFFSET may join the gathered bytes.  */
bool loan_fits (const struct loan *loan, uint64_t now, int64_t offset, uint32_t bytes);
/* Counts a write that fits.  Returns its place among the gathered bytes.  */
uint32_t loan_gather (struct loan *loan, int64_t offset, uint32_t bytes);

/* The file must go back: the server recalls it, or a program needs the server.  */
void loan_end (struct loan *loan);
/* Returns when the caller must give the file back.  UINT64_MAX: it is not held.  */
uint64_t loan_deadline (const struct loan *loan);

#endif
