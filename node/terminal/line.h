/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The line discipline of a terminal: the meaning of keys, the echo, and when a read returns. It
   uses no devices and no messages.  */
#ifndef TERMINAL_LINE_H
#define TERMINAL_LINE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <hurd_abi.h>

#define LINE_EDIT_MAX 4096 /* of the line that is being edited */
#define LINE_ECHO_MAX 2048

struct line
{
  uint32_t modes[HURD_TERM_MODES];
  uint8_t ccs[HURD_NCCS];
  uint32_t speeds[HURD_TERM_SPEEDS];

  /* Input that can be read. An entry is a byte or an end of file, with a flag if it ends a
     line. The owner provides the memory, for READY_MAX entries.  */
  uint16_t *ready;
  size_t ready_max;
  size_t ready_start, ready_count;
  size_t ends; /* number of entries that end a line */

  uint8_t edit[LINE_EDIT_MAX];
  uint8_t widths[LINE_EDIT_MAX]; /* of the echo of each byte, in columns */
  size_t edit_count;
  bool next_is_literal; /* after ^V: the next key is only a byte of the line */

  /* Echo is collected, because single bytes are slow to write.  */
  char echoed[LINE_ECHO_MAX];
  size_t echoed_count;
  size_t column; /* of the cursor, after all output and echo */

  size_t work; /* keys taken and bytes shown again, since the owner has set this to 0 */

  bool stopped;    /* by ^S or tcflow: programs wait with their output */
  uint8_t flushes; /* HURD_TIOCPKT_FLUSH*, since the owner has set this to 0 */

  /* The owner sets both functions, and their first argument. PUT writes processed output. SIGNAL
     sends a signal, by the Hurd's number, to the foreground process group.  */
  void (*put) (void *owner, const char *bytes, size_t count);
  void (*signal) (void *owner, int signal);
  void *owner;
};

/* Sets the usual modes: canonical, echo, signals. Keeps what the owner has set.  */
void line_reset (struct line *line);
/* Takes a byte from the keyboard.  */
void line_input (struct line *line, uint8_t byte);
/* Returns the signal that the key BYTE sends, by the Hurd's number; or 0.  */
int line_signal_of (const struct line *line, uint8_t byte);
/* Returns whether there is room for another byte, and for the line that it may end. Without room,
   input is dropped.  */
bool line_has_room (const struct line *line);
/* Writes the collected echo.  */
void line_flush_echo (struct line *line);
/* Returns how many bytes one byte of output can become.  */
size_t line_output_growth (const struct line *line);
/* Writes a program's output.  */
void line_output (struct line *line, const char *bytes, size_t count);
/* Returns whether there is input, as poll reports it.  */
bool line_readable (const struct line *line);
/* Returns whether a read of ROOM bytes returns at once. In raw mode that depends on VMIN.  */
bool line_read_ends (const struct line *line, size_t room);
/* Returns how long a read waits for the next byte, in milliseconds (VTIME). 0: without a limit. If
   VMIN is not 0, the time begins with the first byte.  */
long line_pause_ms (const struct line *line);
/* Returns how many bytes reads can get now.  */
size_t line_readable_count (const struct line *line);
/* Reads up to ROOM bytes of what is there; 0 means end of file.  */
size_t line_read (struct line *line, char *bytes, size_t room);
/* Tells the line that its modes have changed. In raw mode, the text that was being edited can be
   read.  */
void line_modes_changed (struct line *line);
/* Returns the state of flow control, as two of the bits HURD_TIOCPKT_*.  */
uint8_t line_flow (const struct line *line);
/* Drops all typed input.  */
void line_flush (struct line *line);

#endif
