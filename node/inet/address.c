/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "address.h"
#include <stdlib.h>

enum { bucket_count = 256 };

static struct
{
  struct address *buckets[bucket_count];
  unsigned count;
  unsigned sweep_at; /* number of addresses at which to look for unused ones */
} cache = { .sweep_at = addresses_kept };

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
drop (struct address **link)
{
  struct address *address = *link;
  *link = address->next_in_bucket;
  object_close (&address->object);
  free (address);
  cache.count--;
}

/* Programs keep addresses only for a moment.  So the oldest one is probably of a program that
   collects them.  */
static void
drop_oldest (struct address **link)
{
  while ((*link)->next_in_bucket)
    link = &(*link)->next_in_bucket;
  drop_own_references (*link);
  drop (link);
}

unsigned
addresses_sweep (void)
{
  for (unsigned i = 0; i < bucket_count; i++)
    for (struct address **link = &cache.buckets[i], *address; (address = *link);)
      {
        if (held_by_somebody (address))
          {
            link = &address->next_in_bucket;
            continue;
          }
        drop (link);
      }
  cache.sweep_at = 2 * cache.count > addresses_kept ? 2 * cache.count : addresses_kept;
  return cache.count;
}

void
addresses_trim (void)
{
  if (cache.count >= cache.sweep_at)
    addresses_sweep ();
}

struct address *
address_of (uint32_t ip, uint16_t port)
{
  struct address **bucket = bucket_of (ip, port);
  for (struct address *address = *bucket; address; address = address->next_in_bucket)
    if (address->ip == ip && address->port == port)
      return address;
  if (cache.count >= addresses_max && *bucket)
    drop_oldest (bucket);
  struct address *address = cache.count < addresses_max ? calloc (1, sizeof *address) : NULL;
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
  cache.count++;
  return address;
}

void
address_arrived (struct address *address)
{
  if (++address->own_references >= address_own_references_max)
    drop_own_references (address);
}
