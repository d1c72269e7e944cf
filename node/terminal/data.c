/* SPDX-License-Identifier: GPL-2.0-or-later */
#include <string.h>
#include <hurd_abi.h>
#include "server.h"

/* A slave's output waits until this much of the ring is free, and not for each byte.  */
#define PTY_OUTPUT_ROOM (PTY_OUTPUT_BYTES / 4)

/* Tells whether no program uses the terminal any more.  Before the first one, the master waits.  */
static bool
is_left (const struct pty *pty)
{
  return pty->was_opened && pty->programs == 0;
}

static bool
is_hung_up (const struct open *open)
{
  return open->side == SIDE_PROGRAMS && open->terminal->pty && open->terminal->pty->is_hung_up;
}

static bool
is_held (const struct open *open)
{
  return open->side == SIDE_PROGRAMS && open->terminal->held_until_ns != 0;
}

/* Returns the bits HURD_TIOCPKT_* that the master has not read yet.  */
static uint8_t
untold_events (const struct pty *pty)
{
  const struct line *line = &pty->terminal.line;
  return pty->has_packets ? line->flushes | (line_flow (line) & ~pty->told_flow) : 0;
}

static void
forget_events (struct pty *pty)
{
  pty->terminal.line.flushes = 0;
  pty->told_flow = line_flow (&pty->terminal.line);
}

void
pty_set_packet_mode (struct pty *pty, bool is_on)
{
  if (!pty->has_packets)
    forget_events (pty);
  pty->has_packets = is_on;
}

bool
open_is_readable (const struct open *open)
{
  const struct pty *pty = open->terminal->pty;
  if (open->side == SIDE_MASTER)
    return pty->output_count > 0 || untold_events (pty) || is_left (pty);
  return !is_held (open) && (is_hung_up (open) || line_readable (&open->terminal->line));
}

bool
open_read_ends (const struct open *open, size_t room)
{
  return open->side == SIDE_MASTER || is_hung_up (open) || is_held (open)
             ? open_is_readable (open)
             : line_read_ends (&open->terminal->line, room);
}

bool
open_is_writable (const struct open *open)
{
  const struct pty *pty = open->terminal->pty;
  if (open->side == SIDE_MASTER)
    return line_has_room (&open->terminal->line);
  if (is_hung_up (open))
    return true;
  return !open->terminal->line.stopped
         && (!pty || PTY_OUTPUT_BYTES - pty->output_count >= PTY_OUTPUT_ROOM);
}

struct edges *
open_edges (const struct open *open)
{
  return open->side == SIDE_MASTER ? &open->terminal->master_edges
                                   : &open->terminal->programs_edges;
}

int
open_ends (const struct open *open)
{
  if (open->side == SIDE_MASTER)
    return is_left (open->terminal->pty) ? HURD_SELECT_HANGUP : 0;
  return is_hung_up (open) && !is_held (open) ? HURD_SELECT_HANGUP | HURD_SELECT_ERROR : 0;
}

static size_t
take_output (struct pty *pty, char *bytes, size_t room)
{
  size_t count = pty->output_count < room ? pty->output_count : room;
  size_t first = PTY_OUTPUT_BYTES - pty->output_start;
  if (first > count)
    first = count;
  memcpy (bytes, pty->output + pty->output_start, first);
  memcpy (bytes + first, pty->output, count - first);
  pty->output_start = (pty->output_start + count) % PTY_OUTPUT_BYTES;
  pty->output_count -= count;
  return count;
}

/* A packet has either events, or a zero and output.  */
static size_t
take_packet (struct pty *pty, char *bytes, size_t room)
{
  if (room == 0)
    return 0;
  bytes[0] = (char)untold_events (pty);
  forget_events (pty);
  return 1 + (bytes[0] ? 0 : take_output (pty, bytes + 1, room - 1));
}

kern_return_t
open_read (const struct open *open, char *bytes, size_t room, size_t *count)
{
  struct pty *pty = open->terminal->pty;
  *count = 0;
  if (is_hung_up (open))
    return 0;
  if (open->side == SIDE_PROGRAMS)
    *count = room > 0 ? line_read (&open->terminal->line, bytes, room) : 0;
  else if (pty->output_count == 0 && !untold_events (pty))
    return HURD_EIO;
  else
    *count = pty->has_packets ? take_packet (pty, bytes, room) : take_output (pty, bytes, room);
  if (*count > 0 || !open_is_readable (open))
    edges_renew (open_edges (open), HURD_SELECT_READ);
  return 0;
}

/* The master is a keyboard that waits when it is too fast.  Some keys need no room but much time,
   so the work is limited too.  The writer sends the rest again.  */
static size_t
type (struct line *line, const char *bytes, size_t size)
{
  size_t typed = 0;
  line->work = 0;
  while (typed < size && line_has_room (line) && line->work < PTY_WORK_MAX)
    line_input (line, (uint8_t)bytes[typed++]);
  line_flush_echo (line);
  return typed;
}

kern_return_t
open_write (const struct open *open, const char *bytes, size_t size, size_t *written)
{
  struct terminal *terminal = open->terminal;
  size_t room = terminal->pty ? (PTY_OUTPUT_BYTES - terminal->pty->output_count)
                                    / line_output_growth (&terminal->line)
                              : CONSOLE_OUTPUT_PART;
  if (is_hung_up (open))
    return HURD_EIO;
  edges_renew (open->side == SIDE_MASTER ? &terminal->programs_edges : &terminal->master_edges,
               HURD_SELECT_READ);
  if (open->side == SIDE_MASTER)
    {
      *written = type (&terminal->line, bytes, size);
      return 0;
    }
  *written = size < room ? size : room;
  line_output (&terminal->line, bytes, *written);
  return 0;
}
