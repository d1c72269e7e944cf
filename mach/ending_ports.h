/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Destroys the ports of a server's port set, a few at a time.

   The kernel searches all messages of a set for each port that leaves it.  That takes minutes if
   50,000 open files end together, because their notifications wait there.  So only a few ports end
   in one round, and the others wait.  The next round begins with a marker, a message that has
   waited behind all others in the set.

   One thread at a time may use a struct ending_ports.  */
#ifndef DR_MACH_ENDING_PORTS_H
#define DR_MACH_ENDING_PORTS_H

#include <mach.h>
#include <stdbool.h>

enum {
  ENDING_PORTS_PER_ROUND = 64,
  ENDING_PORTS_MANY = 65536, /* waiting ports; one keeps some 170 bytes in the kernel */
  ENDING_PORTS_PER_PAGE = 1020,
  ENDING_PORTS_MARKER_ID = 4700,
};

/* The server's heap may be full, so the names lie in pages of their own.  */
struct ending_page
{
  struct ending_page *next;
  unsigned count; /* at least 1 */
  mach_port_t names[ENDING_PORTS_PER_PAGE];
};

/* All zero at first.  */
struct ending_ports
{
  unsigned ended;            /* in this round */
  mach_port_t marked;        /* the port to which the marker is under way, or null */
  struct ending_page *pages; /* the other ports that wait; none without a marker */
  unsigned count;            /* of the ports in PAGES */
};

static inline void
ending_ports_end_now (mach_port_t port)
{
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
}

/* Removes a waiting port from the pages, and returns it.  There must be one.  */
static inline mach_port_t
ending_ports_pop (struct ending_ports *ending)
{
  struct ending_page *page = ending->pages;
  mach_port_t port = page->names[--page->count];

  ending->count--;
  if (page->count == 0)
    {
      ending->pages = page->next;
      vm_deallocate (mach_task_self (), (vm_address_t)page, sizeof *page);
    }
  return port;
}

/* Returns false if there is no memory.  */
static inline bool
ending_ports_push (struct ending_ports *ending, mach_port_t port)
{
  if (ending->pages == NULL || ending->pages->count == ENDING_PORTS_PER_PAGE)
    {
      vm_address_t page = 0;

      if (vm_allocate (mach_task_self (), &page, sizeof *ending->pages, TRUE) != KERN_SUCCESS)
        return false;
      ((struct ending_page *)page)->next = ending->pages;
      ending->pages = (struct ending_page *)page;
    }
  ending->pages->names[ending->pages->count++] = port;
  ending->count++;
  return true;
}

/* Sends the marker to PORT.  Returns false if that fails.  */
static inline bool
ending_ports_mark (struct ending_ports *ending, mach_port_t port)
{
  mach_msg_header_t marker = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MAKE_SEND_ONCE, 0),
                               .msgh_size = sizeof marker,
                               .msgh_remote_port = port,
                               .msgh_id = ENDING_PORTS_MARKER_ID };

  mach_port_clear_protected_payload (mach_task_self (), port);
  if (mach_msg (&marker, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof marker, 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL))
    return false;
  ending->marked = port;
  return true;
}

/* Takes over the receive right PORT, a member of the set, and destroys it.  A port with senders
   ends at once, because they would notice a delay.  */
static inline void
ending_ports_add (struct ending_ports *ending, mach_port_t port)
{
  if (ending->ended < ENDING_PORTS_PER_ROUND)
    ending->ended++;
  else if (mach_port_has_no_senders (port)
           && (ending->marked != MACH_PORT_NULL ? ending_ports_push (ending, port)
                                                : ending_ports_mark (ending, port)))
    return;
  ending_ports_end_now (port);
}

/* Call this for each new port of the set.  It ends a waiting one if there are many, so that a
   client cannot make them pile up by keeping the set full.  */
static inline void
ending_ports_make_room (struct ending_ports *ending)
{
  if (ending->count > ENDING_PORTS_MANY)
    ending_ports_end_now (ending_ports_pop (ending));
}

/* Begins a round if the received MESSAGE is the marker, and returns whether it is.  The marker has
   no rights and no memory.  */
static inline bool
ending_ports_take (struct ending_ports *ending, const mach_msg_header_t *message)
{
  if (message->msgh_id != ENDING_PORTS_MARKER_ID || message->msgh_local_port != ending->marked
      || MACH_MSGH_BITS_LOCAL (message->msgh_bits) != MACH_MSG_TYPE_PORT_SEND_ONCE)
    return false;
  ending_ports_end_now (ending->marked);
  ending->marked = MACH_PORT_NULL;
  ending->ended = 0;
  while (ending->pages != NULL && ending->marked == MACH_PORT_NULL)
    ending_ports_add (ending, ending_ports_pop (ending));
  return true;
}

#endif
