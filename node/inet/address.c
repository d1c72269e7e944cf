/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "address.h"
#include <stdlib.h>

enum { bucket_count = 256 };

static struct
{
  struct address *buckets[bucket_count];
  struct list by_use; /* the address that was used last comes last */
  unsigned count;
  unsigned until_sweep; /* after so many new addresses, look for unused ones */
} cache = { .by_use = { &cache.by_use, &cache.by_use }, .until_sweep = addresses_kept };

static struct address **
bucket_of (uint32_t ip, uint16_t port)
{
  uint32_t mixed = (ip ^ (uint32_t)port << 16 ^ port) * 2654435761u;
  return &cache.buckets[mixed >> 24];
}

static void
drop_own_references (struct address *address)
{
  if (address->own_references)
    mach_port_mod_refs (mach_task_self (), address->object.port, MACH_PORT_RIGHT_SEND,
                        -(int)address->own_references);
  address->own_references = 0;
}

/* Returns whether another task has a right to the address port.  Asks the kernel, because a
   no-senders notification for each address could cost one message for each datagram.  */
static bool
held_by_somebody (struct address *address)
{
  drop_own_references (address);
  mach_port_status_t status;
  if (mach_port_get_receive_status (mach_task_self (), address->object.port, &status))
    return true;
  return status.mps_srights || status.mps_msgcount;
}

static void
note_use (struct address *address)
{
  list_remove (&address->by_use);
  list_append (&cache.by_use, &address->by_use);
}

static void
drop (struct address *address)
{
  struct address **link = bucket_of (address->ip, address->port);
  while (*link != address)
    link = &(*link)->next_in_bucket;
  *link = address->next_in_bucket;
  list_remove (&address->by_use);
  drop_own_references (address);
  object_close (&address->object);
  free (address);
  cache.count--;
}

unsigned
addresses_sweep (void)
{
  for (unsigned i = 0; i < bucket_count; i++)
    for (struct address *address = cache.buckets[i], *next; address; address = next)
      {
        next = address->next_in_bucket;
        if (!held_by_somebody (address))
          drop (address);
      }
  cache.until_sweep = cache.count > addresses_kept / 2 ? cache.count : addresses_kept - cache.count;
  return cache.count;
}

void
addresses_trim (void)
{
  if (cache.until_sweep == 0)
    addresses_sweep ();
}

struct address *
address_of (uint32_t ip, uint16_t port)
{
  struct address **bucket = bucket_of (ip, port);
  for (struct address *address = *bucket; address; address = address->next_in_bucket)
    if (address->ip == ip && address->port == port)
      {
        note_use (address);
        return address;
      }
  /* Programs keep addresses only for a moment, or use them often.  So the one that has rested
     longest is probably of a program that collects them.  */
  if (cache.count >= addresses_max)
    drop (CONTAINER (cache.by_use.next, struct address, by_use));
  struct address *address = calloc (1, sizeof *address);
  if (!address)
    return NULL;
  if (object_open (&address->object, object_address))
    {
      free (address);
      return NULL;
    }
  address->ip = ip;
  address->port = port;
  address->next_in_bucket = *bucket;
  *bucket = address;
  note_use (address);
  cache.count++;
  cache.until_sweep -= cache.until_sweep > 0;
  return address;
}

void
address_arrived (struct address *address)
{
  note_use (address);
  if (++address->own_references >= address_own_references_max)
    drop_own_references (address);
}
