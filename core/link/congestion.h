/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides how many bytes may be in flight.

   The window doubles each round trip until it reaches one of two limits.  One is the measured rate
   times the shortest round trip plus LINK_QUEUE_TARGET_US.  The other is a loss of more than
   LINK_LOSS_CUT_PERCENT.  From then on the window follows these limits.

   The shortest round trip is that of the last seconds, so in a long copy it includes our own queue.
   It therefore counts only up to LINK_QUEUE_MAX_US above the round trip of the empty line.

   A few per cent of losses do not prove congestion.  So the window sometimes shrinks a little on
   trial.  If most losses end then, our datagrams have caused them.

   Acknowledgements clock the sending.  There is no timer.  */
#ifndef DR_LINK_CONGESTION_H
#define DR_LINK_CONGESTION_H

#include <stdbool.h>
#include <stdint.h>

#include "core/link/limits.h"

struct congestion
{
  uint32_t datagram, base; /* bytes of one: now; at first */
  uint64_t window, window_max;
  uint64_t knee; /* window that was too large; 0: none */
  uint64_t knee_time;
  bool startup;
  bool limited;                  /* the window held data back in this round */
  uint64_t rtt_min[2], rtt_time; /* newer bucket first; 0: empty */
  uint64_t rtt_empty;            /* the least since nothing was in flight; 0: none */
  uint64_t rate[2], rate_time;   /* bytes per second */
  uint64_t round_end;            /* number that ends the round */
  uint64_t round_time, round_bytes;
  uint32_t sample_acked, sample_lost;
  unsigned loss_percent;
  uint64_t cut_end;               /* no second cut before this number */
  uint32_t long_acked, long_lost; /* the longer sample, for trials */
  uint32_t trial_loss;            /* per mille before the trial; 0: none under way */
  uint64_t trial_window;          /* before it */
  uint64_t trial_from;            /* numbers from here on went under it */
  unsigned trial_rest;            /* samples until the next one */
  uint64_t sent_time;
};

struct congestion_ack
{
  uint64_t bytes;                 /* newly acknowledged */
  uint32_t acked, lost, spurious; /* datagrams */
  uint64_t rtt;                   /* sample; 0: none */
  uint64_t largest;               /* greatest number acknowledged */
  uint64_t next;                  /* the next number to be sent */
};

void congestion_init (struct congestion *c, uint32_t datagram_bytes, uint64_t window_max,
                      uint64_t now);
/* Sets the size of datagrams from now on.  */
void congestion_datagram (struct congestion *c, uint32_t bytes);
void congestion_acked (struct congestion *c, uint64_t now, const struct congestion_ack *a);
/* Call this before sending a datagram with contents.  FLIGHT_BYTES are in flight already.  */
void congestion_sending (struct congestion *c, uint64_t now, uint64_t flight_bytes);
/* Reacts to COUNT probes in a row without an answer.  */
void congestion_probe (struct congestion *c, unsigned count);

#endif
