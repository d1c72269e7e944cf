/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the line discipline without a device.  */
#include <string.h>
#include "../posix/check.h"
#include "typeahead.h"

enum { READY_MAX = 16384 };

static struct line line;
static uint16_t ready[READY_MAX];
static char shown[4096];
static size_t shown_count;
static int signalled;

static void
show (void *owner, const char *bytes, size_t count)
{
  memcpy (shown + shown_count, bytes, count);
  shown_count += count;
}

static void
note_signal (void *owner, int signal)
{
  signalled = signal;
}

static void
restart (void)
{
  line_reset (&line);
  shown_count = 0;
  signalled = 0;
}

static void
type (const char *keys)
{
  while (*keys)
    line_input (&line, (uint8_t)*keys++);
  line_flush_echo (&line);
}

static bool
reads (const char *expected)
{
  char got[8192];
  size_t count = line_readable (&line) ? line_read (&line, got, sizeof got) : (size_t)-1;
  return count == strlen (expected) && !memcmp (got, expected, count);
}

static bool
showed (const char *expected)
{
  return shown_count == strlen (expected) && !memcmp (shown, expected, shown_count);
}

static void
test_canonical (void)
{
  restart ();
  type ("abc");
  check (!line_readable (&line), "nothing-before-the-newline", "readable");
  type ("d\rsecond\n");
  check (reads ("abcd\n") && reads ("second\n") && !line_readable (&line), "one-line-each-read",
         "other lines");
  check (showed ("abcd\r\nsecond\r\n"), "echo", "%.*s", (int)shown_count, shown);
  restart ();
  type ("ab\177x\xc3\xa4\177\n");
  check (reads ("ax\n"), "erase", "a whole character each");
  type ("one two\027three\n");
  check (reads ("one three\n"), "erase-word", "not");
  type ("one\ttwo\t\027three\n");
  check (reads ("one\tthree\n"), "a-tab-ends-a-word", "not");
  type ("gone\025kept\n");
  check (reads ("kept\n"), "erase-line", "not");
}

static void
test_end_of_file (void)
{
  restart ();
  type ("part\004");
  check (line_readable_count (&line) == 4, "end-of-file-is-no-byte", "it counts");
  check (reads ("part"), "end-of-file-after-text", "ends the line only");
  type ("\004");
  check (line_readable (&line) && reads (""), "end-of-file", "no empty read");
  char four[4];
  type ("four\004");
  check (line_read (&line, four, 4) == 4 && !line_readable (&line),
         "end-of-file-behind-a-full-read", "one more end");
  type ("one\n\004");
  check (line_read (&line, four, 4) == 4 && reads (""), "end-of-file-behind-a-full-line", "lost");
}

/* The keys that are set while a line is typed decide where it ends.  Later changes have no
   effect.  */
static void
test_other_end (void)
{
  restart ();
  line.ccs[HURD_VEOL] = ';';
  type ("one;two");
  line.ccs[HURD_VEOL] = 't';
  check (reads ("one;") && !line_readable (&line), "end-by-a-key-that-is-another-now", "not");
  type ("\n");
  check (reads ("two\n") && !line_readable (&line), "no-end-by-a-key-that-was-another", "not");
}

static void
test_signals (void)
{
  restart ();
  type ("typed\003");
  check (signalled == HURD_SIGINT && showed ("typed^C"), "interrupt", "signal %d", signalled);
  type ("\n");
  check (reads ("\n"), "interrupt-flushes", "old input is left");
  line.modes[HURD_LFLAG] &= ~(uint32_t)HURD_ISIG;
  signalled = 0;
  type ("\003\n");
  check (signalled == 0 && reads ("\003\n"), "no-interrupt-without-isig", "signal %d", signalled);
}

static void
test_extensions (void)
{
  restart ();
  type ("a\026\003\026\177\026\r\026\n\026\023\026\026b\n");
  check (signalled == 0 && !line.stopped && reads ("a\003\177\r\n\023\026b\n"), "literal-next",
         "signal %d", signalled);
  restart ();
  type ("\026\003\003");
  check (signalled == HURD_SIGINT && showed ("^\b^C^C"), "literal-next-is-for-one-key", "%.*s",
         (int)shown_count, shown);
  restart ();
  line.ccs[HURD_VEOL2] = ';';
  type ("ab\bc;");
  check (reads ("ac;"), "backspace-and-second-end", "not");
  line.modes[HURD_LFLAG] &= ~(uint32_t)HURD_IEXTEN;
  type ("a\bb\027c\022;\026\n");
  check (reads ("a\bb\027c\022;\026\n"), "no-extensions-without-iexten", "bytes are missing");
  restart ();
  line.ccs[HURD_VERASE] = '#';
  type ("a\bb#\n");
  check (reads ("a\b\n"), "no-backspace-with-another-erase-key", "not");
}

static void
test_raw (void)
{
  restart ();
  type ("typed");
  line.modes[HURD_LFLAG] &= ~(uint32_t)(HURD_ICANON | HURD_ECHO | HURD_ISIG);
  line_modes_changed (&line);
  check (reads ("typed"), "raw-gets-what-was-edited", "not");
  check (!line_readable (&line), "raw-waits", "readable");
  type ("\003\004x");
  check (reads ("\003\004x"), "raw-gets-all", "not");
  line.ccs[HURD_VMIN] = 0;
  check (!line_readable (&line) && line_read_ends (&line, 9), "raw-with-min-0", "waits");
  line.ccs[HURD_VMIN] = 3;
  type ("ab");
  check (line_read_ends (&line, 2) && !line_read_ends (&line, 9) && !reads ("ab"), "raw-with-min-3",
         "not");
}

static void
test_limits (void)
{
  size_t total = 0;
  char got[512];
  restart ();
  line.modes[HURD_LFLAG] &= ~(uint32_t)HURD_ECHO;
  for (int i = 0; i < LINE_EDIT_MAX + 100; i++)
    line_input (&line, 'a');
  line_input (&line, '\n');
  while (line_readable (&line))
    total += line_read (&line, got, sizeof got);
  check (total == LINE_EDIT_MAX + 1, "long-line-is-cut", "%zu bytes", total);
  for (int i = 0; i < READY_MAX + 1000; i++)
    line_input (&line, i % 64 == 63 ? '\n' : 'b');
  for (total = 0; line_readable (&line); total++)
    line_read (&line, got, sizeof got);
  check (total == READY_MAX / 64, "full-buffer-drops", "%zu lines", total);
  restart ();
  line.modes[HURD_LFLAG] &= ~(uint32_t)HURD_ECHO;
  size_t typed = 0;
  for (; line_has_room (&line); typed++)
    line_input (&line, typed % 100 == 99 ? '\n' : 'c');
  line_input (&line, '\n');
  for (total = 0; line_readable (&line);)
    total += line_read (&line, got, sizeof got);
  check (total == typed + 1 && typed > READY_MAX - 200, "nothing-is-dropped-while-there-is-room",
         "%zu of %zu bytes", total, typed + 1);
  restart ();
  line.modes[HURD_LFLAG] &= ~(uint32_t)(HURD_ECHO | HURD_ICANON);
  for (int i = 0; i < READY_MAX + 1000; i++)
    line_input (&line, 'b');
  line.modes[HURD_LFLAG] |= HURD_ICANON;
  line_input (&line, '\n');
  check (line_readable (&line) && line_read (&line, got, sizeof got) == sizeof got,
         "full-buffer-is-read", "never");
}

static struct typeahead ahead;

/* Pastes twice as much as the line holds, and then LAST.  */
static void
paste (uint8_t last)
{
  restart ();
  line.modes[HURD_LFLAG] &= ~(uint32_t)HURD_ECHO;
  for (int i = 0; i < 2 * READY_MAX; i++)
    typeahead_put (&ahead, i % 100 == 99 ? '\n' : 'd');
  typeahead_put (&ahead, last);
  typeahead_give (&ahead, &line);
}

static size_t
read_pasted (void)
{
  size_t total = 0;
  char got[512];
  for (; line_readable (&line); typeahead_give (&ahead, &line))
    total += line_read (&line, got, sizeof got);
  return total;
}

static void
test_typeahead (void)
{
  paste ('\n');
  size_t total = read_pasted ();
  check (total == 2 * READY_MAX + 1, "pasted-text-waits-for-room", "%zu bytes", total);
  paste ('\003');
  check (signalled == HURD_SIGINT && read_pasted () == 0, "interrupt-does-not-wait", "signal %d",
         signalled);
  paste ('\n');
  ahead.overflows = true;
  typeahead_give (&ahead, &line);
  check (typeahead_count (&ahead) == 0, "overflow-makes-room", "bytes are left");
  paste ('\n');
  total = read_pasted ();
  check (total == 2 * READY_MAX + 1, "overflow-ends-with-room", "%zu bytes", total);
}

static bool
prints (uint32_t modes, const char *text, const char *expected)
{
  restart ();
  line.modes[HURD_OFLAG] = HURD_OPOST | modes;
  line_output (&line, text, strlen (text));
  return showed (expected);
}

static void
test_columns (void)
{
  check (prints (HURD_OXTABS, "\r\xc3\xa4z\tc", "\r\xc3\xa4z      c"), "tabs-as-spaces", "not");
  check (prints (HURD_OCRNL, "a\r", "a\n"), "return-as-newline", "not");
  check (prints (HURD_ONOCR | HURD_ONLRET, "a\r\rb\n\r", "a\rb\n"), "no-needless-return", "not");
  restart ();
  line_output (&line, "\r$ ", 3);
  type ("abc\t\177");
  check (showed ("\r$ abc\t\b\b\b"), "erase-tab", "%zu bytes", shown_count);
}

static void
test_leaving_raw (void)
{
  restart ();
  line.modes[HURD_LFLAG] = HURD_ECHONL;
  type ("a\nyes");
  check (showed (""), "no-newline-echo-in-raw", "%zu bytes", shown_count);
  line.modes[HURD_LFLAG] = HURD_ICANON;
  line_modes_changed (&line);
  check (reads ("a\n") && reads ("yes"), "raw-input-stays-readable", "it waits");
}

int
main (void)
{
  line.ready = ready;
  line.ready_max = READY_MAX;
  line.put = show;
  line.signal = note_signal;
  test_canonical ();
  test_end_of_file ();
  test_other_end ();
  test_signals ();
  test_extensions ();
  test_raw ();
  test_columns ();
  test_leaving_raw ();
  test_limits ();
  test_typeahead ();
  return check_result ("terminal-line");
}
