/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "startup_table.h"
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

struct waiting
{
  struct waiting *next;
  mach_port_t boot_port;
  struct startup startup;
};

static struct
{
  pthread_mutex_t lock;
  struct waiting *first; /* the newest comes first */
  unsigned count;
} table = { .lock = PTHREAD_MUTEX_INITIALIZER };

enum {
  SHORT_BYTES = 16 << 10, /* need no claim, so that long arguments cannot keep them out */
  CLAIMED_BYTES_MAX = 32 << 20,
  CLAIM_SECONDS = 3 /* after so long in the table, a claim yields to a new one */
};

static size_t claimed_bytes;

/* Removes the entry at LINK and returns it.  The caller holds the lock.  */
static struct waiting *
unlink_entry (struct waiting **link)
{
  struct waiting *entry = *link;

  *link = entry->next;
  table.count--;
  return entry;
}

/* Frees the oldest entry that has claimed at least BYTES and has waited since UNTIL or longer.
   FALSE if there is none.  The boot port stays until it has no senders.  */
static boolean_t
drop_oldest (size_t bytes, int64_t until)
{
  struct waiting **oldest = NULL, *entry;

  pthread_mutex_lock (&table.lock);
  for (struct waiting **link = &table.first; *link; link = &(*link)->next)
    if ((*link)->startup.claimed >= bytes && (*link)->startup.waits_since <= until)
      oldest = link;
  entry = oldest ? unlink_entry (oldest) : NULL;
  pthread_mutex_unlock (&table.lock);
  if (!entry)
    return FALSE;
  startup_release (&entry->startup);
  free (entry);
  return TRUE;
}

boolean_t
startup_claim (size_t bytes, int64_t now)
{
  while (bytes > SHORT_BYTES
         && __atomic_add_fetch (&claimed_bytes, bytes, __ATOMIC_RELAXED) > CLAIMED_BYTES_MAX)
    {
      __atomic_sub_fetch (&claimed_bytes, bytes, __ATOMIC_RELAXED);
      if (!drop_oldest (SHORT_BYTES + 1, now - CLAIM_SECONDS))
        return FALSE;
    }
  return TRUE;
}

void
startup_unclaim (struct startup *startup)
{
  if (startup->claimed > SHORT_BYTES)
    __atomic_sub_fetch (&claimed_bytes, startup->claimed, __ATOMIC_RELAXED);
  startup->claimed = 0;
}

boolean_t
startup_table_add (mach_port_t boot_port, struct startup *startup)
{
  struct waiting *entry = malloc (sizeof *entry);
  boolean_t is_full;

  if (!entry)
    return FALSE;
  entry->boot_port = boot_port;
  entry->startup = *startup;
  memset (startup, 0, sizeof *startup);
  pthread_mutex_lock (&table.lock);
  entry->next = table.first;
  table.first = entry;
  is_full = ++table.count > STARTUP_TABLE_MAX;
  pthread_mutex_unlock (&table.lock);
  /* The age does not matter here.  A refusal would let one program keep all others from
     starting.  */
  if (is_full)
    drop_oldest (0, INT64_MAX);
  return TRUE;
}

boolean_t
startup_table_take (mach_port_t boot_port, struct startup *startup)
{
  struct waiting **link, *entry;

  pthread_mutex_lock (&table.lock);
  for (link = &table.first; *link && (*link)->boot_port != boot_port; link = &(*link)->next)
    ;
  entry = *link ? unlink_entry (link) : NULL;
  pthread_mutex_unlock (&table.lock);
  if (!entry)
    return FALSE;
  *startup = entry->startup;
  free (entry);
  return TRUE;
}
