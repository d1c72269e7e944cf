/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mach messages of the 64-bit layout as values.  This code walks and checks them; it does not send
   or receive them.

   A message consists of its identifier, its body as the kernel lays it out, one right for each port
   slot, and the contents of its out-of-line memory.  Names and addresses in the body mean something
   in one task only.  Between nodes they are zero, and the rights and contents travel beside the
   body.

   The layout is little-endian.  A message begins with a header of 32 bytes (bits u32, size u32,
   remote port 8 bytes, local port 8 bytes, sequence u32, id u32).  If the COMPLEX bit is set, items
   follow:

     type  u32   bits 0-7 name, 8-23 size of an element in bits, 24-28 zero,
                 29 inline, 30 long form (same 8 bytes), 31 deallocate
     number u32  elements
     data        inline: (number * size + 7) / 8 bytes; else an address, 8 bytes
     padding     to a multiple of 8

   Names 16 to 21 are port rights.  Inline they take 8 bytes each (size 64, the name in the low 4).
   Out of line they are an array of 4-byte names (size 32).  Without the COMPLEX bit the body is
   plain bytes.  */
#ifndef DR_WIRE_H
#define DR_WIRE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/base/alloc.h"
#include "core/base/buf.h"
#include "core/base/status.h"

#define WIRE_HEADER_BYTES 32u /* of a Mach message */
#define WIRE_ITEM_BYTES 8u    /* of a type descriptor */
#define WIRE_INLINE_PORT_BYTES 8u
#define WIRE_ARRAY_PORT_BYTES 4u
#define WIRE_SIZE_UNIT 8u /* the kernel accepts only multiples of this size */

/* Limits for messages, from a task or from a peer.  */
#define WIRE_BODY_BYTES_MAX (4u << 20) /* inline part of one message */
#define WIRE_RIGHTS_MAX 16384u         /* port slots in one message */
#define WIRE_REGIONS_MAX 64u           /* out-of-line items; even the shortest takes a page */
#define WIRE_REGION_BYTES_MAX (UINT64_C (1) << 40)
#define WIRE_RECEIVES_MAX 1024u /* receive rights in one message */
/* GNU Mach panics when it destroys a region whose size is a multiple of this.  */
#define WIRE_FATAL_REGION_BYTES (512u << 20)

#define WIRE_NAME_NULL 0u         /* MACH_PORT_NULL */
#define WIRE_NAME_DEAD UINT32_MAX /* MACH_PORT_DEAD */

/* The kinds of rights, by the kernel's numbers in received messages (MACH_MSG_TYPE_PORT_RECEIVE and
   so on).  */
enum wire_disposition {
  WIRE_NO_RIGHT = 0,
  WIRE_RECEIVE = 16,
  WIRE_SEND = 17,
  WIRE_SEND_ONCE = 18,
};

/* The port that a right refers to.  */
enum wire_reference {
  WIRE_NULL = 0, /* MACH_PORT_NULL */
  WIRE_DEAD,     /* MACH_PORT_DEAD: the port was destroyed */
  WIRE_LOCAL,    /* a port that has a name in netmsg's task */
  WIRE_PROXY,    /* a port of another node, by netmsg's proxy port */
  WIRE_ITSELF,   /* in a request: the port whose receive right moves with it */
};

struct wire_right
{
  uint8_t reference;   /* enum wire_reference */
  uint8_t disposition; /* enum wire_disposition, also if there is no port */
  uint32_t name;       /* LOCAL: the port's name; ITSELF: that of the registered right, or 0 */
  uint32_t proxy;      /* PROXY: the proxy's number */
  uint32_t receive;    /* RECEIVE, not NULL or DEAD: index in `receives` */
};

/* The state that moves with a receive right.  Its sequence number, its make-send count and its port
   set do not move, as on one machine.  */
struct wire_receive
{
  uint32_t queue_limit;
  /* The port has send rights, queued messages, or other send-once rights than ITSELF below.  */
  bool senders;
  /* The number of send-once rights to the port (mps_sorights).  It includes the rights that queued
     messages were sent with, and ITSELF below.  All of them stay with the port on the node that it
     leaves.  */
  uint32_t send_onces;
  struct wire_right no_senders;     /* its notification requests: */
  struct wire_right port_destroyed; /* send-once rights, ITSELF or NULL */
};

/* Returns how many of a port's notification requests go to the port itself.  */
static inline uint32_t
wire_requests_to_itself (const struct wire_receive *state)
{
  return (state->no_senders.reference == WIRE_ITSELF)
         + (state->port_destroyed.reference == WIRE_ITSELF);
}

struct wire_message
{
  int32_t id;   /* msgh_id */
  bool complex; /* MACH_MSGH_BITS_COMPLEX */
  bool patient; /* nobody waits for it, so it may travel with a later one */
  /* The kind of right that the message was sent with: WIRE_SEND or WIRE_SEND_ONCE.  */
  uint8_t used;
  struct dr_slice body;    /* everything after the header */
  struct wire_right reply; /* the reply port; NULL when there is none */
  /* One right for each port slot of the body, in order.  The rights of an out-of-line array stand
     at the array's place.  */
  struct wire_right *rights;
  uint32_t rights_count;
  /* The contents of each out-of-line item except arrays of rights, in order.  Empty items count
     too.  */
  struct dr_slice *regions;
  uint32_t regions_count;
  struct wire_receive *receives;
  uint32_t receives_count;
};

/* One item of a body.  */
struct wire_item
{
  size_t offset;      /* of the type descriptor, from the body's start */
  size_t data_offset; /* of inline data, or of the address */
  uint8_t name;       /* msgt_name */
  uint16_t element_bits;
  uint32_t number;
  uint64_t bytes; /* of the data, inline or not */
  bool is_inline, long_form, deallocate;
  bool ports;          /* holds rights, not data */
  uint8_t disposition; /* of rights: as the receiver gets them (COPY_SEND: WIRE_SEND) */
};

struct wire_walk
{
  const uint8_t *body;
  size_t bytes;
  size_t at;
  bool bad;
};

/* Walk the items of a COMPLEX body.  wire_next stores the next item and returns true.  It returns
   false at the end and at the first malformed item, which also sets WALK->bad.  It reads only
   BODY[0..BYTES), and no out-of-line contents.  */
void wire_walk (struct wire_walk *walk, const void *body, size_t bytes);
bool wire_next (struct wire_walk *walk, struct wire_item *item);

/* The arrays that a message with some body needs.  */
struct wire_needs
{
  uint32_t rights;
  uint32_t regions;
  uint32_t receives; /* of the rights, those that are receive rights */
  uint64_t region_bytes;
};

/* Checks the whole body and counts its rights and regions.  A body that is not COMPLEX has none.
   Returns DR_INVALID if the body is malformed or exceeds a limit above.  */
enum dr_status wire_measure (const void *body, size_t bytes, bool complex,
                             struct wire_needs *needs);

/* The header of a received message, WIRE_HEADER_BYTES long.  */
struct wire_header
{
  bool complex;
  uint8_t remote_disposition, local_disposition;
  uint32_t size;
  uint32_t remote_name, local_name;
  int32_t id;
};
void wire_header_read (const void *header, struct wire_header *out);
/* Writes zero for the sequence number and the unused bits.  */
void wire_header_write (void *header, const struct wire_header *in);

/* Read and rebuild a message in one walk.  For an item with rights, wire_set_item sets msgt_name.
   wire_set_port sets its inline slots; rights out of line are in an array of 4-byte names.  For an
   out-of-line item, wire_set_address sets the address.  BODY is the start of the body.  ITEM came
   from a walk over it.  INDEX counts the rights of this item from 0.  */
void wire_set_item (void *body, const struct wire_item *item, uint8_t name, bool deallocate);
void wire_set_port (void *body, const struct wire_item *item, uint32_t index, uint32_t name);
uint32_t wire_get_port (const void *body, const struct wire_item *item, uint32_t index);
void wire_set_address (void *body, const struct wire_item *item, uint64_t address);
uint64_t wire_get_address (const void *body, const struct wire_item *item);
/* Makes the out-of-line ITEM one without elements.  Its memory stays the caller's.  */
void wire_set_empty (void *body, const struct wire_item *item);

/* Returns the name of right number INDEX of ITEM.  If ITEM is out of line, its address must be
   valid in this task, as in a message from the kernel.  */
static inline uint32_t
wire_get_name (const void *body, const struct wire_item *item, uint32_t index)
{
  return item->is_inline ? wire_get_port (body, item, index)
                         : ((const uint32_t *)(uintptr_t)wire_get_address (body, item))[index];
}

/* Removes from the body everything that depends on the sender's task.  Port slots, addresses,
   padding and the deallocate bit become zero, and msgt_name of rights becomes the kind that the
   receiver gets.  BODY must have passed wire_measure.  Its size does not change.  */
void wire_neutral (void *body, size_t bytes, bool complex);

/* Checks that the parts of a message fit together: the counts are those that the body needs, each
   right has the disposition of its slot, and each region lies in its buffer and has its item's
   size. Receive rights that are not NULL or DEAD must have the states 0, 1, 2... in order.  Returns
   DR_OK or DR_INVALID.  */
enum dr_status wire_check (const struct wire_message *message);

#endif
