/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Deliberate faults.  The simulator and the explorer must catch each of them. -DRIGHTS_CANARIES
   compiles them in, and sim/canary.c chooses one at the start; no product has any.  */
#ifndef DR_RIGHTS_CANARY_H
#define DR_RIGHTS_CANARY_H

enum canary {
  CANARY_RELEASE = 1, /* a release gives all references back, whatever it counts */
  CANARY_PIN,         /* a hand-off does not pin the import that it hands off */
  CANARY_FLUSH,       /* a new route is used without waiting for the old one */
  CANARY_SERIAL,      /* a dead port's handle is used again */
  CANARY_NO_SENDERS,  /* a stale no-senders notification is believed */
  CANARY_SEND_ONCE,   /* a send-once right is lost when its holder's node dies */
  CANARY_SEAL,        /* all nodes know a port by one identity, so each can pose as its home node */
  CANARY_WAIT,        /* a message overtakes one that waits for a third node's answer */
  CANARY_CRASH,       /* a release of three or more references ends the process */
  CANARY_NAME,        /* a known port gets a second proxy when another node names it */
  CANARY_SPARES,      /* a send-once right from before a move keeps its node as a sender */
  CANARY_DEATH,       /* the holders of a port are not told of its death */
  CANARY_LEAK,        /* the record of a grant is never freed */
  CANARY_SENDER,      /* a message that outlives its session is delivered in nobody's name */
  CANARY_LINE,        /* one peer's waiting receive right delays the messages of other peers */
  CANARY_RING         /* nobody looks for rings of receive rights between nodes */
};
#ifdef RIGHTS_CANARIES
extern enum canary rights_canary;
#define CANARY(which) (rights_canary == CANARY_##which)
#else
#define CANARY(which) 0
#endif

#endif
