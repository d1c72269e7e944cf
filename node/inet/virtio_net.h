/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A driver for QEMU's legacy virtio network card.  Only one thread may use it.

   The caller's loop waits for messages at the interrupt port.  Whenever it runs, it calls nic_poll,
   which passes each received frame to the sink.  After a number of nic_send calls it calls nic_kick
   once.  Before it sleeps, it calls nic_interrupts_on.  From an interrupt until then the card's
   line is masked, so a busy card causes no interrupts.

   A card without a driver would write to free memory, and its interrupts would stop the machine.
   So a keeper (keeper.h) shares the card's memory, and resets the card when the program has ended.
   Until then no other driver takes the card.  */
#ifndef INET_VIRTIO_NET_H
#define INET_VIRTIO_NET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "mach_calls.h"

enum {
  nic_frame_bytes_max = 4482, /* Ethernet header and 4468 bytes: a page and its headers */
  nic_buffer_bytes = 4608,
  nic_spare_receive_buffers = 512, /* besides those in the ring */
  nic_block_buffers = 256, /* one allocation, because the kernel gives at most 4 MiB at once */
  nic_blocks_max = 16,
  nic_poll_bytes_max = 60 << 10, /* one receive of a program can take so much */
  nic_transmit_wait_ms = 20,     /* longest wait for room in the ring */
  nic_look_again_ms = 10,        /* while another driver has the card */
};

struct nic;

struct nic_counters
{
  uint64_t received, sent, interrupts, notifications;
  uint64_t dropped_no_buffer; /* received, but no buffer was spare */
  uint64_t dropped_ring_full; /* not sent, because the ring stayed full */
};

/* A received frame.  The sink owns its buffer until nic_give_back.  */
struct nic_frame
{
  void *data;
  size_t length;
  uint32_t buffer;
};
typedef void nic_sink (void *context, const struct nic_frame *frame);

/* Finds the card, resets it, and lets its interrupts come to INTERRUPT_PORT, a receive right that
   stays the caller's.  On failure *PROBLEM has the reason, in a few words.  nic_in_use: another
   driver still has the card after WAIT_MS.  */
enum { nic_in_use = KERN_NO_ACCESS };
kern_return_t nic_open (mach_port_t host_priv, mach_port_t device_master,
                        mach_port_t interrupt_port, unsigned wait_ms, struct nic **nic,
                        const char **problem);

const uint8_t *nic_address (const struct nic *nic); /* 6 bytes */
const struct nic_counters *nic_counters (const struct nic *nic);

/* Passes received frames to the sink: at most LIMIT, and none after nic_poll_bytes_max.  Returns
   their number.  Each frame takes a spare buffer; if there is none, the frame is dropped.  */
unsigned nic_poll (struct nic *nic, unsigned limit, nic_sink *sink, void *context);
void nic_give_back (struct nic *nic, uint32_t buffer);
/* Returns how many spare buffers are left.  If there are few, the sink should copy frames.  */
unsigned nic_spare_buffers (const struct nic *nic);
/* Returns the number of receive buffers.  `buffer` in a nic_frame is less than that.  */
unsigned nic_buffer_count (const struct nic *nic);

/* Returns room for one frame, or NULL if the ring stays full.  Write the frame, then call nic_send
   with its length.  The card may not send it before nic_kick.  */
void *nic_send_buffer (struct nic *nic);
void nic_send (struct nic *nic, size_t length);
void nic_kick (struct nic *nic);

/* Notes that an interrupt message came.  */
void nic_interrupted (struct nic *nic);
/* Returns whether interrupts are masked: after an interrupt, until nic_interrupts_on.  */
bool nic_interrupts_off (const struct nic *nic);
/* Unmasks interrupts.  True: a frame has come meanwhile, so call nic_poll instead of sleeping.  */
bool nic_interrupts_on (struct nic *nic);

#endif
