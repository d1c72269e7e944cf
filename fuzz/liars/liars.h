/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of fuzz_liars.c: one node, its lying peers, and one task on the node.  */
#ifndef FUZZ_LIARS_H
#define FUZZ_LIARS_H

#include "core/base/table.h"
#include "sim/world/node.h"

/* The nodes below PEERS have sessions with SELF.  NOBODY's key is all zero.  */
enum { PEERS = 3, STRANGER = PEERS, SELF, NOBODY, NODES };
enum { SESSION_NUMBER = 9 };
/* Message ids; see struct rights_config.  */
enum { ID_PLAIN = 500, ID_END_AWAITED, ID_ONE_ROUTE };

struct scene
{
  uint64_t dice; /* decides the next choice */
  struct node *node;
  struct rights *engine;
  uint64_t now;
  uint64_t session[PEERS]; /* 0: there is none */
};
extern struct scene scene;

/* Returns a number below N.  */
static inline unsigned
choose (unsigned n)
{
  scene.dice = dr_table_mix (scene.dice, 1);
  return (uint32_t)(scene.dice >> 32) % n;
}

static inline bool
one_in (unsigned n)
{
  return choose (n) == n - 1;
}

#define CHOOSE(array) ((array)[choose (sizeof (array) / sizeof *(array))])

static inline int32_t
choose_message_id (void)
{
  return one_in (16) ? MK_NOTIFY_SEND_ONCE : ID_PLAIN + (int32_t)choose (3);
}

static inline struct rights_key
key_of (unsigned node)
{
  return (struct rights_key){ { (node + 1) % NODES } };
}

/* Prints a line if LIARS_TRACE is in the environment.  */
void scene_trace (const char *format, ...) __attribute__ ((format (printf, 1, 2)));
/* Gives the engine a frame of PEER, and ends the session after a fault.  No action runs.  */
void scene_give (unsigned peer, uint64_t stream, const uint8_t *data, size_t bytes);

/* peers.c.  PEER must have a session.  */
void peers_begin (void);
/* PEER forgets its older sessions, and asks for the root.  */
void peer_greet (unsigned peer);
/* PEER learns from a frame of the engine.  The caller keeps FRAME.  */
void peer_hear (unsigned peer, const struct dr_buf *frame);
/* Each of these sends at most one frame.  */
void peer_send_message (unsigned peer);
void peer_send_control (unsigned peer);
void peer_send_anything (unsigned peer);
void peer_answer (unsigned peer);

/* states.c */
void states_show (void);

/* task.c */
void task_begin (void);
void task_end (void);
/* As `root` and `root_came` in struct node_world.  */
mk_name task_give_root (void *ctx, struct node *node, uint64_t session);
void task_take_root (void *ctx, struct node *node, mk_name name);
/* Receives one message from each port, and keeps its rights.  Returns false if there was none.  */
bool task_receive (void);
void task_send (void);
/* Makes or destroys a right, or changes the state of a port.  */
void task_change_right (void);

#endif
