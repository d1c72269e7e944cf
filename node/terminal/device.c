/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Drives the serial line itself, instead of using the kernel's driver.

   Text that is pasted into a terminal arrives faster than it is read. The kernel's driver takes it
   all, keeps 4 KB and drops the rest. This driver takes a byte from the chip only when there is
   room for it. So the sender waits, and nothing is lost while a program reads. If none reads for
   CONSOLE_STALL_MS, further input is dropped. Otherwise a ^C behind it could never arrive.

   The chip's interrupt belongs to the kernel, so a thread looks for input at each clock tick, and
   goes on while bytes come. A key waits 10 ms at most. An idle line costs little.  */
#include <pthread.h>
#include <mach/machine/mach_i386.h>
#include "server.h"
#include "typeahead.h"

enum {
  PORT_FIRST = 0x3f8,
  PORT_LAST = 0x3ff,
  DATA = PORT_FIRST,
  INTERRUPT_ENABLE = PORT_FIRST + 1,
  FIFO_CONTROL = PORT_FIRST + 2,
  LINE_STATUS = PORT_FIRST + 5,
  HAS_INPUT = 0x01,
  CAN_SEND = 0x20,
  FIFO_OF_14 = 0xc7,

  BURST_BYTES = 512, /* taken before the server is told */
  /* A burst ends after some milliseconds without input.  The processor's counter measures them,
     because a pause takes thirty times as long in an emulator.  */
  IDLE_CYCLES = 10000000,
  /* Each look stops the emulator, which needs this time to fill the chip.  */
  PAUSES_BETWEEN_LOOKS = 200,
  BUSY_LOOKS
  = 2000, /* looks at a line that cannot send; after that, wait for a tick between looks */
  TICK_MS = 10,
  SWITCH_WAIT = 2,
  SWITCH_NONE = 0,
  INPUT_ARRIVED = 0x434f4e53, /* message id */
};

static struct typeahead input;
static int is_told; /* a message to the server is under way */

static uint8_t
in (uint16_t port)
{
  uint8_t value;
  __asm__ volatile ("inb %1, %0" : "=a"(value) : "Nd"(port));
  return value;
}

static void
out (uint16_t port, uint8_t value)
{
  __asm__ volatile ("outb %0, %1" : : "a"(value), "Nd"(port));
}

static void
pause_for (int option, int ms)
{
  thread_switch (MACH_PORT_NULL, option, ms);
}

static void
tell_server (void)
{
  mach_msg_header_t message = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND, 0),
    .msgh_size = sizeof message,
    .msgh_remote_port = server.input_port,
    .msgh_id = INPUT_ARRIVED,
  };
  if (!__atomic_exchange_n (&is_told, 1, __ATOMIC_SEQ_CST))
    mach_msg (&message, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Takes the chip's input, and what follows closely. Returns the number of bytes.  */
static size_t
take_burst (void)
{
  size_t count = 0;
  uint64_t last_input = 0;
  while (count < BURST_BYTES)
    {
      if (in (LINE_STATUS)&HAS_INPUT && typeahead_count (&input) < CONSOLE_TYPEAHEAD_BYTES)
        {
          typeahead_put (&input, in (DATA));
          count++;
          last_input = __builtin_ia32_rdtsc ();
        }
      else if (count == 0 || __builtin_ia32_rdtsc () - last_input > IDLE_CYCLES)
        {
          break;
        }
      else
        {
          for (int i = 0; i < PAUSES_BETWEEN_LOOKS; i++)
            __builtin_ia32_pause ();
        }
    }
  return count;
}

static void *
take_input (void *unused)
{
  int stalled_ms = 0;
  for (;;)
    {
      if (take_burst () > 0)
        {
          stalled_ms = 0;
          tell_server ();
          pause_for (SWITCH_NONE, 0); /* let other threads run */
        }
      else
        {
          bool sender_waits
              = typeahead_count (&input) == CONSOLE_TYPEAHEAD_BYTES && (in (LINE_STATUS)&HAS_INPUT);
          stalled_ms = sender_waits ? stalled_ms + TICK_MS : 0;
          if (stalled_ms >= CONSOLE_STALL_MS)
            input.overflows = true;
          if (typeahead_count (&input) > 0)
            tell_server (); /* a read may have made room */
          pause_for (SWITCH_WAIT, TICK_MS);
        }
    }
  return NULL;
}

kern_return_t
device_prepare (mach_port_t device_master)
{
  pthread_t reader;
  mach_port_t ports = MACH_PORT_NULL;
  kern_return_t error = i386_io_perm_create (device_master, PORT_FIRST, PORT_LAST, &ports);
  if (!error)
    error = i386_io_perm_modify (mach_task_self (), ports, TRUE);
  if (error)
    return error;
  out (INTERRUPT_ENABLE, 0);
  out (FIFO_CONTROL, FIFO_OF_14);
  return pthread_create (&reader, NULL, take_input, NULL) ? KERN_RESOURCE_SHORTAGE : KERN_SUCCESS;
}

bool
device_demux (mach_msg_header_t *message)
{
  if (message->msgh_local_port != server.input_port || message->msgh_id != INPUT_ARRIVED)
    return false;
  __atomic_store_n (&is_told, 0, __ATOMIC_SEQ_CST);
  typeahead_give (&input, &server.terminals->line);
  line_flush_echo (&server.terminals->line);
  edges_renew (&server.terminals->programs_edges, HURD_SELECT_READ);
  server.touched = server.terminals;
  return true;
}

void
device_put (void *terminal, const char *bytes, size_t count)
{
  for (size_t i = 0; i < count; i++)
    {
      for (int looks = 0; !(in (LINE_STATUS)&CAN_SEND); looks++)
        if (looks > BUSY_LOOKS)
          pause_for (SWITCH_WAIT, TICK_MS);
      out (DATA, (uint8_t)bytes[i]);
    }
}
