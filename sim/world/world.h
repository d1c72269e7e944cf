/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A simulated world: nodes, a network between them, tasks that act at random, and faults.  The
   seed decides everything.  First the world runs with faults.  Then the faults end, and the
   world must come to rest with every invariant true.  At last all tasks end, and no node may
   keep anything.  */
#ifndef DR_SIM_WORLD_H
#define DR_SIM_WORLD_H

#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#define WORLD_NODES_MAX 4u

struct turns;

struct world_options
{
  uint64_t seed;
  unsigned nodes;             /* 1 to WORLD_NODES_MAX */
  unsigned steps;             /* steps with faults */
  bool cuts, crashes, memory; /* sessions end, nodes crash, allocations fail */
  bool moves;                 /* receive rights move between nodes */
  bool link;                  /* real links over datagrams instead of whole frames */
  bool slow;                  /* tasks and nodes that receive nothing for a while */
  bool wide;                  /* also rarer operations on names */
  bool confined;              /* node 0 confines peers, node 1 distrusts some; not on real links */
  bool returns;               /* receive rights go to another port when they are destroyed */
  bool far;                   /* some data is out of line */
  bool relaying;              /* each message needs one route; see rights.h */
  bool awaited;               /* each message makes its ports' ends awaited; see rights.h */
  bool rests;                 /* nodes let a peer rest after a few of its messages */
  bool narrow;                /* sessions are blocked at times; real links do that themselves */
  /* A node asks only the next one for its root port, so that other sessions exist only where rights
     need them.  */
  bool sparse;
  /* Few tasks pass few ports around, mostly to other nodes.  So hand-offs and moves of one port
     cross each other, which is rare otherwise.  */
  bool dense;
  bool mounts;         /* a node can serve any port that it holds, as from a mount */
  bool onces;          /* ports have many send-once rights, and few send rights */
  bool rings;          /* tasks send receive rights to each other's ports at the same time */
  bool reserves;       /* each message needs room for a long answer, and there is little room */
  bool abandons;       /* nodes give up proxy ports, as for lost memory objects */
  bool scarce;         /* a node makes only two spare rights for each peer */
  bool sealed;         /* identities of ports cannot be guessed, as on a real node */
  bool hostile;        /* the last node breaks the protocol */
  bool mute;           /* the hostile node answers nothing */
  struct turns *turns; /* to record, or to replay in part (turns.h); or NULL */
  FILE *trace;         /* gets every event; or NULL */
  /* Write the state of every engine to the trace when an invariant breaks.  */
  bool dump;
  /* Gets the frames from node 0 to node 1, in the format of fuzz/fuzz_rights.c; or NULL.  */
  FILE *frames;
};

struct world_result
{
  char violated[8]; /* the invariant, such as "R1"; "" if all held */
  char what[160];
  uint64_t steps;    /* all steps, including those until the world is at rest */
  uint64_t events;   /* calls into the engines, and actions out of them */
  uint64_t messages; /* received by tasks from tasks */
  uint64_t hostile_frames, hostile_closed;
  /* A ring stays behind a full port, as doc/limits.md allows.  Nothing was checked after that.  */
  bool ring_stays;
  unsigned memory_percent; /* the highest part of the stated bound that an engine used */
};

/* Runs one world to its end and fills in the result.  Returns true if no invariant was
   violated.  */
bool world_run (const struct world_options *, struct world_result *);

#endif
