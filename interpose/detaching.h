/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A task that is getting its own rights back.  detach.c and recall_rights.c share this.  */
#ifndef INTERPOSE_DETACHING_H
#define INTERPOSE_DETACHING_H

#include "core/wire/wire.h"
#include "interpose/exchange_name.h"
#include "interpose/move_receive.h"

/* A right that was taken from the task.  All rights are taken before any is given back, because
   only the owner of a port can find out that a send-once right leads to it.  */
struct taken
{
  mach_port_t name; /* the task's name for it */
  mach_port_type_t type;
  mach_port_t port; /* our name for it */
  struct name_state state;
  struct change_of_home *change; /* of a receive right: its messages; NULL: another right */
  struct known_port *known;      /* of a receive right: the port, if others know it by us */
  bool shared;                   /* the outside can send to the port that returns to the task */
};

/* A send-once right to one of the task's own ports.  It is made when that port has returned.  */
struct own_send_once
{
  struct own_send_once *next;
  const struct taken *likely, *leads_to; /* where it may lead, and where it does */
  mach_port_t *right;                    /* its place; if NULL, it is in the body of a message: */
  uint8_t *body;
  struct wire_item item;
  uint32_t index;
  bool is_taken; /* RIGHT is in a struct taken, so it stays until the messages are back */
};

struct detaching
{
  struct interposer *interposer;
  struct holder *holder;
  mach_port_t task;
  int patience_ms; /* time left to wait for probes that have not come back */
  struct taken *taken;
  size_t count, room;
  size_t last_found; /* the index of the taken right that the last probe came to */
  struct own_send_once *own;
  /* The receive rights in the task's messages.  A probe would not come back from these ports.  */
  struct map carried;
};

/* Receives the messages that came to TAKEN, a receive right, since it was taken.  Returns whether
   there was a probe.  */
bool detaching_fetch (struct detaching *detaching, const struct taken *taken);

/* Replaces the send-once rights that were taken, and those in messages that the task sent to
   itself, by rights that do not lead through us.  Rights to the task's own ports stay null until
   recall_make_own.  Releases the lock meanwhile.  */
void recall_rights (struct detaching *detaching);

/* Makes the send-once rights to the task's own ports, which have returned.  */
void recall_make_own (struct detaching *detaching);

/* Looks for missing probes in the ports that the outside's messages in QUEUE carry.  A
   port-destroyed notification can bring the task one of its ports back while it leaves.  */
void recall_from_late_ports (struct detaching *detaching, const struct message_queue *queue);

#endif
