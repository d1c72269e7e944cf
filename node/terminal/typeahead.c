/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "typeahead.h"

size_t
typeahead_count (const struct typeahead *ahead)
{
  return ahead->written - ahead->taken;
}

void
typeahead_put (struct typeahead *ahead, uint8_t byte)
{
  ahead->bytes[ahead->written % CONSOLE_TYPEAHEAD_BYTES] = byte;
  __atomic_store_n (&ahead->written, ahead->written + 1, __ATOMIC_SEQ_CST);
}

/* Tells whether a waiting key sends a signal.  Each other key is looked at only once.  */
static bool
has_signal (struct typeahead *ahead, const struct line *line)
{
  if (ahead->searched < ahead->taken)
    ahead->searched = ahead->taken;
  for (; ahead->searched != __atomic_load_n (&ahead->written, __ATOMIC_SEQ_CST); ahead->searched++)
    if (line_signal_of (line, ahead->bytes[ahead->searched % CONSOLE_TYPEAHEAD_BYTES]))
      return true;
  return false;
}

void
typeahead_give (struct typeahead *ahead, struct line *line)
{
  while (ahead->taken != __atomic_load_n (&ahead->written, __ATOMIC_SEQ_CST))
    {
      if (line_has_room (line))
        ahead->overflows = false;
      else if (!ahead->overflows && !has_signal (ahead, line))
        return;
      line_input (line, ahead->bytes[ahead->taken % CONSOLE_TYPEAHEAD_BYTES]);
      __atomic_store_n (&ahead->taken, ahead->taken + 1, __ATOMIC_SEQ_CST);
    }
}
