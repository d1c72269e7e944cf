/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Default limits and times of the rights engine.  The end of a name is the unit.  A driver can set
   others in struct rights_config.  */
#ifndef DR_RIGHTS_LIMITS_H
#define DR_RIGHTS_LIMITS_H

/* Messages to one port of another node that are sent and not yet delivered.  */
#define DEFAULT_WINDOW_MESSAGES 16
#define DEFAULT_WINDOW_BYTES (1 << 20)

#define DEFAULT_CREDIT_US 100000 /* credits and releases wait so long for a packet to travel with */
#define DEFAULT_CONNECT_US 5000000      /* for a connection to a third node */
#define DEFAULT_MESSAGE_BYTES (1 << 30) /* the longest message */

/* One peer's budget.  A peer that exceeds a limit on what it sends loses its session.  */
#define DEFAULT_PORTS_NAMED (1 << 17) /* ports that it names to us */
/* Ports that we name to it.  It still counts those that we have released, until it gets the
   release.  */
#define DEFAULT_PORTS_HELD (DEFAULT_PORTS_NAMED / 4 * 3)
/* Ports of one third node that we hold by its word.  They also count among those that their home
   node names to us, so one peer may use only a part of that limit.  */
#define DEFAULT_PORTS_PASSED (DEFAULT_PORTS_HELD / 4)
#define DEFAULT_SPARES 4096 /* spare send-once rights for the ports that it has sent here */
#define DEFAULT_WAITING_MESSAGES 65536 /* its messages that wait here, */
#define DEFAULT_WAITING_BYTES \
  (UINT64_C (256) << 20) /* and their length; netmsg sets BUDGET_WAITING_SHARES instead */
/* A message is long if it exceeds this part of the limit on waiting bytes.  */
#define WAITING_LONG_PART 4
#define DEFAULT_RESERVED_BYTES (UINT64_C (64) << 20) /* for answers, in each of three reserves */

/* A port that leaves inside another moving port keeps its proxy so long.  The two may form a ring.
   Only that proxy lets this node notice the ring, which would otherwise move for ever.  */
#define REMNANT_DELAY_US 5000000

/* A route through so many nodes that only pass messages on counts as a loop (loops.h).  All nodes
   must use the same number.  */
#define LOOP_HOPS 64

/* HOPS passes from ports to those inside them in steps.  Most moves end before the first step.
   A step is followed by a pause for each port that it has visited, because one frame of a peer
   can concern any number of ports.  */
#define RING_STEP_US 10000
#define RING_PORT_US 50

/* Reservations for answers (reservations.h).  */
#define RESERVATION_US 2000000 /* until one lapses */
#define ANSWER_BYTES_MIN 4096u /* a shorter answer counts as this long */
#define ANSWER_SHORT_BYTES (64u << 10)
#define ANSWER_MEDIUM_BYTES (1u << 20)

#endif
