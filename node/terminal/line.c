/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "line.h"
#include <string.h>

/* Flag of an entry: it ends a line. That is decided when the key is typed, not when it is read.  */
#define LINE_ENDS 0x100
#define LINE_END_OF_FILE (0x200 | LINE_ENDS) /* ends the input, and is not a byte itself */
#define DISABLED 0xff                        /* a control character that is switched off */
#define CONTROL(letter) ((letter) & 0x1f)
#define RUBOUT 0x7f
#define TAB_COLUMNS 8
#define LINE_OUTPUT_PART 1024
#define SIGNAL_WORK 256 /* a signal needs messages, so it counts as this many keys */

static bool
has (const struct line *line, int word, uint32_t bit)
{
  return line->modes[word] & bit;
}

static bool
is_key (const struct line *line, int which, uint8_t byte)
{
  return line->ccs[which] != DISABLED && line->ccs[which] == byte;
}

/* Like is_key, for the keys that POSIX does not know.  */
static bool
is_extended_key (const struct line *line, int which, uint8_t byte)
{
  return has (line, HURD_LFLAG, HURD_IEXTEN) && is_key (line, which, byte);
}

void
line_reset (struct line *line)
{
  static const uint8_t keys[HURD_NCCS] = {
    [HURD_VEOF] = CONTROL ('D'),
    [HURD_VEOL] = DISABLED,
    [HURD_VEOL2] = DISABLED,
    [HURD_VERASE] = RUBOUT,
    [HURD_VWERASE] = CONTROL ('W'),
    [HURD_VKILL] = CONTROL ('U'),
    [HURD_VREPRINT] = CONTROL ('R'),
    [7] = DISABLED,
    [HURD_VINTR] = CONTROL ('C'),
    [HURD_VQUIT] = CONTROL ('\\'),
    [HURD_VSUSP] = CONTROL ('Z'),
    [HURD_VDSUSP] = DISABLED,
    [HURD_VSTART] = CONTROL ('Q'),
    [HURD_VSTOP] = CONTROL ('S'),
    [HURD_VLNEXT] = CONTROL ('V'),
    [HURD_VDISCARD] = DISABLED,
    [HURD_VMIN] = 1,
    [HURD_VTIME] = 0,
    [HURD_VSTATUS] = DISABLED,
    [19] = DISABLED,
  };
  line->modes[HURD_IFLAG] = HURD_ICRNL | HURD_BRKINT | HURD_IMAXBEL | HURD_IXON;
  line->modes[HURD_OFLAG] = HURD_OPOST | HURD_ONLCR;
  line->modes[HURD_CFLAG] = HURD_CS8 | HURD_CREAD | HURD_CLOCAL;
  line->modes[HURD_LFLAG] = HURD_ICANON | HURD_ISIG | HURD_IEXTEN | HURD_ECHO | HURD_ECHOE
                            | HURD_ECHOK | HURD_ECHOKE | HURD_ECHOCTL;
  line->speeds[HURD_ISPEED] = line->speeds[HURD_OSPEED] = 115200;
  memcpy (line->ccs, keys, sizeof keys);
  line_flush (line);
}

void
line_flush (struct line *line)
{
  line->ready_start = line->ready_count = line->ends = line->edit_count = 0;
  line->next_is_literal = false;
  line->flushes |= HURD_TIOCPKT_FLUSHREAD;
}

uint8_t
line_flow (const struct line *line)
{
  bool has_usual_keys = has (line, HURD_IFLAG, HURD_IXON)
                        && is_key (line, HURD_VSTOP, CONTROL ('S'))
                        && is_key (line, HURD_VSTART, CONTROL ('Q'));
  return (line->stopped ? HURD_TIOCPKT_STOP : HURD_TIOCPKT_START)
         | (has_usual_keys ? HURD_TIOCPKT_DOSTOP : HURD_TIOCPKT_NOSTOP);
}

/* ---- output */

static bool
is_control (uint8_t byte)
{
  return (byte < ' ' && byte != '\n' && byte != '\t') || byte == RUBOUT;
}

/* In UTF-8, bytes 0x80 to 0xbf continue a character.  */
static bool
continues_character (uint8_t byte)
{
  return (byte & 0xc0) == 0x80;
}

static size_t
column_after (const struct line *line, size_t column, uint8_t byte)
{
  if (byte == '\r' || (byte == '\n' && has (line, HURD_OFLAG, HURD_ONLRET)))
    return 0;
  if (byte == '\t')
    return column + TAB_COLUMNS - column % TAB_COLUMNS;
  if (byte == '\b')
    return column - (column > 0);
  return column + (byte >= ' ' && byte != RUBOUT && !continues_character (byte));
}

static char *
emit (struct line *line, char *to, char byte)
{
  line->column = column_after (line, line->column, (uint8_t)byte);
  *to = byte;
  return to + 1;
}

size_t
line_output_growth (const struct line *line)
{
  return has (line, HURD_OFLAG, HURD_OXTABS) ? TAB_COLUMNS : 2;
}

/* Copies BYTES to TO, changed as the output modes say.  TO has room for their line_output_growth.
   Returns the number of bytes written.  */
static size_t
process_output (struct line *line, const char *bytes, size_t count, char *to)
{
  uint32_t modes = has (line, HURD_OFLAG, HURD_OPOST) ? line->modes[HURD_OFLAG] : 0;
  char *at = to;
  for (size_t i = 0; i < count; i++)
    if (bytes[i] == '\n' && modes & HURD_ONLCR)
      at = emit (line, emit (line, at, '\r'), '\n');
    else if (bytes[i] == '\t' && modes & HURD_OXTABS)
      for (size_t left = TAB_COLUMNS - line->column % TAB_COLUMNS; left > 0; left--)
        at = emit (line, at, ' ');
    else if (bytes[i] != '\r')
      at = emit (line, at, bytes[i]);
    else if (line->column > 0 || !(modes & HURD_ONOCR))
      at = emit (line, at, modes & HURD_OCRNL ? '\n' : '\r');
  return (size_t)(at - to);
}

void
line_output (struct line *line, const char *bytes, size_t count)
{
  char out[TAB_COLUMNS * LINE_OUTPUT_PART];
  line_flush_echo (line);
  while (count > 0)
    {
      size_t part = count < LINE_OUTPUT_PART ? count : LINE_OUTPUT_PART;
      line->put (line->owner, out, process_output (line, bytes, part, out));
      bytes += part;
      count -= part;
    }
}

void
line_flush_echo (struct line *line)
{
  if (line->echoed_count > 0)
    line->put (line->owner, line->echoed, line->echoed_count);
  line->echoed_count = 0;
}

static void
echo_text (struct line *line, const char *text)
{
  size_t count = strlen (text);
  if (line->echoed_count + TAB_COLUMNS * count > LINE_ECHO_MAX)
    line_flush_echo (line);
  line->echoed_count += process_output (line, text, count, line->echoed + line->echoed_count);
}

static void
echo (struct line *line, uint8_t byte)
{
  if (byte == '\n' && has (line, HURD_LFLAG, HURD_ECHONL) && has (line, HURD_LFLAG, HURD_ICANON))
    {
      echo_text (line, "\n");
    }
  else if (has (line, HURD_LFLAG, HURD_ECHO))
    {
      char shown[3] = { (char)byte };
      if (is_control (byte) && has (line, HURD_LFLAG, HURD_ECHOCTL))
        {
          shown[0] = '^';
          shown[1] = (char)(byte ^ 0x40);
        }
      echo_text (line, shown);
    }
}

/* Echoes the byte at PLACE of the line that is being edited.  */
static void
echo_edit (struct line *line, size_t place)
{
  size_t before = line->column;
  echo (line, line->edit[place]);
  line->widths[place] = line->column > before ? (uint8_t)(line->column - before) : 0;
}

/* Takes the last character's echo, which was WIDTH columns wide, off the screen.  */
static void
rub_out (struct line *line, uint8_t byte, unsigned width)
{
  while (width-- > 0)
    echo_text (line, byte == '\t' ? "\b" : "\b \b");
}

/* ---- input */

static void
make_ready (struct line *line, uint16_t entry)
{
  if (line->ready_count == line->ready_max)
    return; /* the buffer is full; drop the byte */
  line->ready[(line->ready_start + line->ready_count++) % line->ready_max] = entry;
  if (entry & LINE_ENDS)
    line->ends++;
}

static void
commit_edit (struct line *line)
{
  for (size_t i = 0; i < line->edit_count; i++)
    make_ready (line, line->edit[i]);
  line->edit_count = 0;
}

static bool
erase_character (struct line *line)
{
  if (line->edit_count == 0)
    return false;
  while (line->edit_count > 1 && continues_character (line->edit[line->edit_count - 1]))
    line->edit_count--;
  line->edit_count--;
  rub_out (line, line->edit[line->edit_count], line->widths[line->edit_count]);
  return true;
}

static bool
is_blank (uint8_t byte)
{
  return byte == ' ' || byte == '\t';
}

static void
erase_word (struct line *line)
{
  while (line->edit_count && is_blank (line->edit[line->edit_count - 1]))
    erase_character (line);
  while (line->edit_count && !is_blank (line->edit[line->edit_count - 1]))
    erase_character (line);
}

int
line_signal_of (const struct line *line, uint8_t byte)
{
  return !has (line, HURD_LFLAG, HURD_ISIG) ? 0
         : is_key (line, HURD_VINTR, byte)  ? HURD_SIGINT
         : is_key (line, HURD_VQUIT, byte)  ? HURD_SIGQUIT
         : is_key (line, HURD_VSUSP, byte)  ? HURD_SIGTSTP
                                            : 0;
}

/* Handles ^C and the like. Returns whether BYTE was such a key.  */
static bool
input_signal (struct line *line, uint8_t byte)
{
  int signal = line_signal_of (line, byte);
  if (!signal)
    return false;
  line->stopped = false;
  echo (line, byte);
  if (!has (line, HURD_LFLAG, HURD_NOFLSH))
    line_flush (line);
  line_flush_echo (line);
  line->signal (line->owner, signal);
  line->work += SIGNAL_WORK;
  return true;
}

/* Handles ^S and ^Q. Returns whether BYTE was such a key.  */
static bool
input_flow (struct line *line, uint8_t byte)
{
  bool stops = is_key (line, HURD_VSTOP, byte), starts = is_key (line, HURD_VSTART, byte);
  if (!has (line, HURD_IFLAG, HURD_IXON))
    return false;
  if (stops || starts || has (line, HURD_IFLAG, HURD_IXANY))
    line->stopped = stops;
  return stops || starts;
}

static void
input_literal (struct line *line, uint8_t byte)
{
  line->next_is_literal = false;
  if (line->edit_count == LINE_EDIT_MAX)
    return;
  line->edit[line->edit_count] = byte;
  echo_edit (line, line->edit_count++);
}

static void
input_canonical (struct line *line, uint8_t byte)
{
  /* The backspace key of some terminals sends ^H.  It stands for the usual erase key only.  */
  if (is_key (line, HURD_VERASE, byte)
      || (byte == '\b' && is_extended_key (line, HURD_VERASE, RUBOUT)))
    {
      erase_character (line);
    }
  else if (is_extended_key (line, HURD_VWERASE, byte))
    {
      erase_word (line);
    }
  else if (is_key (line, HURD_VKILL, byte))
    {
      while (erase_character (line))
        ;
    }
  else if (is_extended_key (line, HURD_VLNEXT, byte))
    {
      line->next_is_literal = true;
      if (has (line, HURD_LFLAG, HURD_ECHO) && has (line, HURD_LFLAG, HURD_ECHOCTL))
        echo_text (line, "^\b");
    }
  else if (is_extended_key (line, HURD_VREPRINT, byte))
    {
      echo (line, byte);
      echo (line, '\n');
      for (size_t i = 0; i < line->edit_count; i++)
        echo_edit (line, i);
      line->work += line->edit_count;
    }
  else if (is_key (line, HURD_VEOF, byte))
    {
      /* ^D after some text ends the line without a newline. On an empty line it is the end of the
         file.  */
      commit_edit (line);
      make_ready (line, LINE_END_OF_FILE);
    }
  else if (byte == '\n' || is_key (line, HURD_VEOL, byte)
           || is_extended_key (line, HURD_VEOL2, byte))
    {
      echo (line, byte);
      commit_edit (line);
      make_ready (line, byte | LINE_ENDS);
    }
  else
    {
      input_literal (line, byte);
    }
}

void
line_input (struct line *line, uint8_t byte)
{
  line->work++;
  if (has (line, HURD_IFLAG, HURD_ISTRIP))
    byte &= 0x7f;
  if (line->next_is_literal)
    {
      input_literal (line, byte);
      return;
    }
  if (byte == '\r')
    {
      if (has (line, HURD_IFLAG, HURD_IGNCR))
        return;
      if (has (line, HURD_IFLAG, HURD_ICRNL))
        byte = '\n';
    }
  else if (byte == '\n' && has (line, HURD_IFLAG, HURD_INLCR))
    {
      byte = '\r';
    }
  if (input_flow (line, byte) || input_signal (line, byte))
    return;
  if (has (line, HURD_LFLAG, HURD_ICANON))
    {
      input_canonical (line, byte);
    }
  else
    {
      make_ready (line, byte == '\n' ? byte | LINE_ENDS : byte);
      echo (line, byte);
    }
}

bool
line_has_room (const struct line *line)
{
  return line->ready_max - line->ready_count > line->edit_count + 1;
}

/* ---- reading */

bool
line_readable (const struct line *line)
{
  size_t least = line->ccs[HURD_VTIME] || !line->ccs[HURD_VMIN] ? 1 : line->ccs[HURD_VMIN];
  /* A full buffer has no room for the line's end. Give the reader what there is.  */
  return (has (line, HURD_LFLAG, HURD_ICANON) ? line->ends > 0 : line->ready_count >= least)
         || !line_has_room (line);
}

bool
line_read_ends (const struct line *line, size_t room)
{
  size_t least = line->ccs[HURD_VMIN] < room ? line->ccs[HURD_VMIN] : room;
  if (has (line, HURD_LFLAG, HURD_ICANON) || !line_has_room (line))
    return line_readable (line);
  return line->ready_count > 0 ? line->ready_count >= least : !least && !line->ccs[HURD_VTIME];
}

long
line_pause_ms (const struct line *line)
{
  enum { TENTH_MS = 100 };
  return has (line, HURD_LFLAG, HURD_ICANON) ? 0 : line->ccs[HURD_VTIME] * TENTH_MS;
}

size_t
line_readable_count (const struct line *line)
{
  size_t count = 0;

  if (has (line, HURD_LFLAG, HURD_ICANON) && !line_readable (line))
    return 0;
  for (size_t i = 0; i < line->ready_count; i++)
    count += line->ready[(line->ready_start + i) % line->ready_max] != LINE_END_OF_FILE;
  return count;
}

size_t
line_read (struct line *line, char *bytes, size_t room)
{
  bool canonical = has (line, HURD_LFLAG, HURD_ICANON), ends = false;
  size_t count = 0;

  while (count < room && line->ready_count > 0)
    {
      uint16_t entry = line->ready[line->ready_start];
      ends = entry & LINE_ENDS;
      line->ready_start = (line->ready_start + 1) % line->ready_max;
      line->ready_count--;
      line->ends -= ends;
      if (entry != LINE_END_OF_FILE)
        bytes[count++] = (char)entry;
      if (ends && canonical)
        break;
    }
  /* ^D can end a line that exactly filled the caller's room. Remove its entry, or the next read
     would report an end of file. After a line that has its own end, ^D is an end of file.  */
  if (count == room && !ends && canonical && line->ready_count > 0
      && line->ready[line->ready_start] == LINE_END_OF_FILE)
    {
      line->ready_start = (line->ready_start + 1) % line->ready_max;
      line->ready_count--;
      line->ends--;
    }
  return count;
}

void
line_modes_changed (struct line *line)
{
  if (!has (line, HURD_LFLAG, HURD_ICANON))
    {
      commit_edit (line);
      line->next_is_literal = false;
    }
  else if (line->ready_count > 0)
    { /* text from raw mode cannot be edited any more, so it is a line */
      uint16_t *last = &line->ready[(line->ready_start + line->ready_count - 1) % line->ready_max];
      line->ends += !(*last & LINE_ENDS);
      *last |= LINE_ENDS;
    }
  if (!has (line, HURD_IFLAG, HURD_IXON))
    line->stopped = false;
}
