/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rpctrace/lines.h"

#include "core/base/heap.h"
#include "core/trace/builtin.h"
#include "core/trace/tracer.h"
#include "core/wire/wire.h"
#include "rpctrace/exit_status.h"
#include "rpctrace/fail.h"
#include "rpctrace/limits.h"
#include "rpctrace/output.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <mach.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define PATH_BYTES 1024
#define NOTE_BYTES 80

struct lines
{
  struct output *output;
  mach_port_t output_port; /* only a name: a reference would keep the file open after close */
  struct trace_defs *defs;
  struct trace_filter *filter;
  struct trace_names *names;
  struct tracer *tracer;
  uint64_t process;    /* the key of the program's process port, or TRACE_KEY_NULL */
  int reported_status; /* what that process has reported there; -1: nothing */
};

static uint64_t
now_us (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

static void
write_line (void *ctx, const char *text, size_t bytes)
{
  struct lines *lines = ctx;

  output_put (lines->output, text, bytes);
}

/* --- lists of interfaces --- */

static bool
parse (struct lines *lines, const char *file, const char *text, size_t bytes)
{
  struct trace_list_error error;
  enum dr_status status = trace_defs_parse (lines->defs, text, bytes, &error);

  if (status == DR_OK)
    return true;
  if (status == DR_NO_MEMORY)
    return fail ("%s: out of memory", file);
  return error.line == 0 ? fail ("%s: %s", file, error.what)
                         : fail ("%s:%u: %s", file, error.line, error.what);
}

static bool
read_file (struct lines *lines, const char *file, off_t bytes)
{
  char *text = bytes <= LIST_BYTES_MAX ? malloc (bytes + 1) : NULL;
  FILE *stream = fopen (file, "r");
  bool good = false;

  if (stream == NULL)
    fail ("%s: %s", file, strerror (errno));
  else if (text == NULL)
    fail ("%s: too large for a list of interfaces", file);
  else if (fread (text, 1, bytes, stream) != (size_t)bytes)
    fail ("%s: cannot be read", file);
  else
    good = parse (lines, file, text, bytes);
  if (stream != NULL)
    fclose (stream);
  free (text);
  return good;
}

/* Reads the files in the order of their names.  A later list may use structures of an earlier one,
   and its routines replace earlier ones.  */
static bool
read_directory (struct lines *lines, const char *directory)
{
  struct dirent **entries;
  struct stat status;
  bool good = true;
  int count = scandir (directory, &entries, NULL, alphasort);

  if (count < 0)
    return fail ("%s: %s", directory, strerror (errno));
  for (int i = 0; i < count; i++)
    {
      char file[PATH_BYTES];

      if (good && entries[i]->d_name[0] != '.'
          && snprintf (file, sizeof file, "%s/%s", directory, entries[i]->d_name) < (int)sizeof file
          && stat (file, &status) == 0 && S_ISREG (status.st_mode))
        good = read_file (lines, file, status.st_size);
      free (entries[i]);
    }
  free (entries);
  return good;
}

static bool
read_lists (struct lines *lines, const struct options *options)
{
  struct stat status;

  if (!parse (lines, "the built-in list", trace_builtin_list, trace_builtin_list_bytes))
    return false;
  for (unsigned i = 0; i < options->lists_count; i++)
    {
      const char *path = options->lists[i];

      if (stat (path, &status) != 0)
        return fail ("%s: %s", path, strerror (errno));
      if (!(S_ISDIR (status.st_mode) ? read_directory (lines, path)
                                     : read_file (lines, path, status.st_size)))
        return false;
    }
  return true;
}

static bool
add_expressions (struct lines *lines, const struct options *options)
{
  char error[256];

  for (unsigned i = 0; i < options->expressions_count; i++)
    switch (trace_filter_add (lines->filter, options->expressions[i], error, sizeof error))
      {
      case DR_OK:
        break;
      case DR_NO_MEMORY:
        return fail ("-e %s: out of memory", options->expressions[i]);
      default:
        return fail ("-e %s: %s", options->expressions[i], error);
      }
  return true;
}

/* --- opening and closing --- */

static bool
make (struct lines *lines, const struct options *options, int fd)
{
  struct trace_options settings = {
    .style = { options->json, options->string_bytes, ARRAY_ELEMENTS_SHOWN },
    .times = options->times,
    .summary = options->summary,
    .write = write_line,
    .ctx = lines,
  };

  lines->reported_status = -1;
  lines->defs = trace_defs_new (&dr_heap);
  if (lines->defs == NULL)
    return fail ("out of memory");
  if (!read_lists (lines, options))
    return false;
  lines->filter = trace_filter_new (&dr_heap, lines->defs);
  lines->names = trace_names_new (&dr_heap, TRACE_NAMES_MAX);
  lines->output = output_new (fd, options->output);
  if (lines->filter == NULL || lines->names == NULL || lines->output == NULL)
    return fail ("out of memory");
  if (!add_expressions (lines, options))
    return false;
  lines->tracer
      = tracer_new (&dr_heap, &settings, lines->defs, lines->filter, lines->names, now_us ());
  lines->output_port = getdport (fd);
  mach_port_deallocate (mach_task_self (), lines->output_port);
  return lines->tracer != NULL || fail ("out of memory");
}

void
lines_tell_loss (struct lines *lines, void (*lost) (void *ctx, int error), void *ctx)
{
  output_tell_loss (lines->output, lost, ctx);
}

/* Notes dropped lines where they are missing.  */
static void
say_missing (struct lines *lines)
{
  unsigned long missing = output_missing (lines->output);
  char text[NOTE_BYTES];

  if (missing == 0)
    return;
  snprintf (text, sizeof text, "%lu lines are missing: what reads them was too slow", missing);
  tracer_note (lines->tracer, 0, text, now_us ());
}

static void
say_status (struct lines *lines, int status)
{
  char text[NOTE_BYTES];

  if (WIFSIGNALED (status))
    snprintf (text, sizeof text, "killed by signal %d (%s)", WTERMSIG (status),
              strsignal (WTERMSIG (status)));
  else
    snprintf (text, sizeof text, "exited with %d", WEXITSTATUS (status));
  tracer_note (lines->tracer, 0, text, now_us ());
}

void
lines_end (struct lines *lines, int status)
{
  say_missing (lines);
  tracer_end (lines->tracer, now_us ());
  if (status == -1)
    status = lines->reported_status;
  if (status != -1)
    say_status (lines, status);
}

void
lines_flush (struct lines *lines)
{
  output_flush (lines->output);
}

void
lines_name_file (struct lines *lines, uint64_t key, const char *path)
{
  trace_names_set (lines->names, key, TRACE_THING_FILE, path, strlen (path), true);
}

void
lines_watch_exit (struct lines *lines, uint64_t key)
{
  lines->process = key;
}

/* --- the watcher --- */

static uint32_t
see_task (void *ctx, uint64_t key, int32_t pid)
{
  struct lines *lines = ctx;

  return tracer_task (lines->tracer, key, pid);
}

static void
see_attached (void *ctx, uint32_t task)
{
  struct lines *lines = ctx;

  tracer_note (lines->tracer, task, "attached", now_us ());
}

static void
see_detached (void *ctx, uint32_t task)
{
  struct lines *lines = ctx;

  tracer_note (lines->tracer, task, "detached", now_us ());
}

static void
see_ended (void *ctx, uint32_t task)
{
  struct lines *lines = ctx;

  say_missing (lines);
  tracer_task_ended (lines->tracer, task, now_us ());
}

static void
see_message (void *ctx, const struct interpose_message *seen)
{
  struct lines *lines = ctx;
  const mach_msg_header_t *header = seen->header;
  struct trace_message message = {
    .from = seen->from,
    .to = seen->to,
    .target = seen->target,
    .reply = seen->reply,
    .view = {
      .id = header->msgh_id,
      .complex = header->msgh_bits & MACH_MSGH_BITS_COMPLEX,
      .body = (const uint8_t *)header + WIRE_HEADER_BYTES,
      .body_bytes = header->msgh_size - WIRE_HEADER_BYTES,
      .rights = seen->rights,
      .rights_count = seen->rights_count,
    },
  };

  /* The first report counts, as in the process server.  */
  if (seen->target == lines->process && lines->reported_status == -1)
    lines->reported_status = exit_status_in (header);
  say_missing (lines);
  if (message.from != 0 || message.to != 0)
    tracer_message (lines->tracer, &message, now_us ());
}

static void
see_right_died (void *ctx, uint64_t key)
{
  struct lines *lines = ctx;

  tracer_right_died (lines->tracer, key, now_us ());
}

static bool
writes_to (void *ctx, mach_port_t port)
{
  struct lines *lines = ctx;

  if (port != lines->output_port)
    return false;
  output_never_wait (lines->output);
  return true;
}

static_assert (INTERPOSE_KEY_DEAD == TRACE_KEY_DEAD, "both have the same keys");

/* After a failure nothing is freed: the program ends.  */
struct lines *
lines_open (const struct options *options, struct interpose_watcher *watcher)
{
  struct lines *lines = calloc (1, sizeof *lines);

  *watcher = (struct interpose_watcher){
    .ctx = lines,
    .task = see_task,
    .task_attached = see_attached,
    .task_detached = see_detached,
    .task_ended = see_ended,
    .message = see_message,
    .right_died = see_right_died,
    .writes_to = writes_to,
  };
  if (lines == NULL)
    fail ("out of memory");
  else if (make (lines, options, options->output_fd))
    return lines;
  return NULL;
}
