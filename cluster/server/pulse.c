/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A thread with almost the priority of the slots sends the server a pulse after each pause.  It
   goes before the programs in slots, and behind all other work.  The thread can starve at any
   moment, so it waits for no lock and holds none that others wait for.  */
#include "server.h"

#include "mach/priority.h"

#include <mach/mach_host.h>
#include <mach/thread_switch.h>

enum {
  PULSE_PRIORITY = NICEST_PRIORITY - 2,
  QUICK_US = 2000, /* the server takes a message in less time */
  ID_TRY = 1,      /* only measures; the server ignores it */
  ID_PULSE,
};

/* Returns how long it took until this thread had the processor again.  */
static uint64_t
tell_server (mach_msg_id_t id)
{
  mach_msg_header_t message = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND, 0),
                                .msgh_remote_port = server.pulses,
                                .msgh_id = id };
  uint64_t start = now_us ();

  mach_msg (&message, MACH_SEND_MSG, sizeof message, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return now_us () - start;
}

/* The kernel gives even a starving thread a moment now and then.  That moment ends with the
   thread's next request.  So the thread tries until it has the processor back at once.  */
static void *
beat (void *unused)
{
  thread_priority (mach_thread_self (), PULSE_PRIORITY, FALSE);
  for (;;)
    if (tell_server (ID_TRY) < QUICK_US)
      {
        tell_server (ID_PULSE);
        thread_switch (MACH_PORT_NULL, SWITCH_OPTION_WAIT,
                       __atomic_load_n (&server.slow, __ATOMIC_RELAXED) ? PULSE_SLOW_MS : PULSE_MS);
      }
  return NULL;
}

bool
pulse_start (void)
{
  pthread_t thread;

  place_pulse (server.place, now_us ());
  server.pulses = make_port ();
  return server.pulses != MACH_PORT_NULL && pthread_create (&thread, NULL, beat, NULL) == 0;
}

static void
note_pulse (void)
{
  struct place_counts counts;
  uint64_t now = now_us ();

  place_pulse (server.place, now);
  place_count (server.place, now, &counts);
  __atomic_store_n (&server.slow, counts.slow, __ATOMIC_RELAXED);
}

bool
pulse_take (mach_msg_header_t *request)
{
  if (request->msgh_local_port != server.pulses)
    return false;
  if (request->msgh_id == ID_PULSE)
    note_pulse ();
  mach_msg_destroy (request);
  return true;
}
