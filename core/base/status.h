/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The results of calls into an engine. Three kinds of failure are never mixed. A fault of the
   caller or the peer is returned. A session that is over is returned as DR_SESSION_OVER. A bug of
   ours stops the program in dr_assert, in release builds too.  */
#ifndef DR_STATUS_H
#define DR_STATUS_H

enum dr_status {
  DR_OK = 0,
  DR_NO_MEMORY,    /* the allocator failed; nothing has changed */
  DR_LIMIT,        /* over a limit that the caller has set; try later */
  DR_AGAIN,        /* not now; the header says which event ends the wait */
  DR_PEER_FAULT,   /* the peer broke the protocol: close its session */
  DR_SESSION_OVER, /* there is no such session, or it has ended */
  DR_INVALID,      /* the caller's arguments make no sense here */
  DR_STATUS_COUNT
};

/* Returns a short English phrase for STATUS, never NULL.  */
const char *dr_status_text (enum dr_status status);

/* Reports that the condition WHAT was false, and does not return. A program may define its own; the
   default traps and writes nothing.  */
[[noreturn]] void dr_assert_failed (const char *what, const char *file, int line);

#define dr_assert(condition) \
  ((condition) ? (void)0 : dr_assert_failed (#condition, __FILE__, __LINE__))

#endif
