/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Translates the rights of a message from the names of one holder to those of another.  The message
   is changed in place.  Out-of-line memory is not touched.  */
#ifndef INTERPOSE_TRANSLATE_RIGHTS_H
#define INTERPOSE_TRANSLATE_RIGHTS_H

#include "core/wire/wire.h"
#include "interpose/relay.h"

/* This bit marks the key of a right of which we keep no record.  The watcher is told right after
   the message that the right is gone, because no death notice follows.  */
#define KEY_PASSING (UINT64_C (1) << 63)

struct translation
{
  struct interposer *interposer;
  mach_msg_header_t *header; /* as received; afterwards ready to be sent */
  struct holder *from, *to;
  struct holder *body_to;    /* the holder whose names the body gets; usually TO */
  struct holder *owner;      /* the owner of the rights that we do not know */
  struct holder *exec_task;  /* the task in which the message asks to execute a program, or NULL */
  struct known_port *target; /* the port that gets the request; NULL: it is an answer */
  bool recalled;             /* its send-once rights are passed on as they are */
  unsigned chases;           /* how often it may have moved its own destination */
  bool brings_port_back;     /* a port-destroyed notification for a port that has not left TO */
  bool returns_request;      /* the kernel gives TO one of its notification requests back */
  mach_port_t own_request;   /* a send-once right that stays as it is (circles.h), or null */
  /* Nobody will receive it, so its rights stay as they are.  translate sets this for a circle.  */
  bool is_doomed;

  /* Results.  */
  uint64_t *keys; /* of the rights in the body */
  uint32_t keys_count, keys_room;
  uint64_t reply_key;
  struct proxy *reply;        /* made for a send-once right in the reply field */
  struct known_port *about;   /* the first port in the body */
  struct known_port **pinned; /* ports that the message names */
  uint32_t pinned_count, pinned_room;
};

/* Sets all fields to zero but INTERPOSER and HEADER.  */
void translation_begin (struct translation *translation, struct interposer *interposer,
                        mach_msg_header_t *header);

/* Translates all rights, and sets DESTINATION as the message's port.  Waits for memory and ports;
   cannot fail.  */
void translate (struct translation *translation, mach_port_t destination,
                mach_msg_type_name_t disposition);

/* Frees the results, after the message was sent.  The ports that it names may be freed then.  */
void translation_end (struct translation *translation);

#endif
