/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "rpctrace/output.h"

#include "mach/timed_wait.h"
#include "rpctrace/limits.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define BATCH_BYTES 16384      /* for each write */
#define SMALL_BATCH_BYTES 4096 /* for each write to a slow reader, whose progress is watched */

struct output
{
  pthread_mutex_t lock;
  pthread_cond_t filled, emptied;
  int fd;
  const char *name;                    /* of the file; NULL: standard error */
  int error;                           /* of the write that has failed, or 0 */
  void (*lost) (void *ctx, int error); /* called once then, if not NULL */
  void *lost_ctx;
  bool writing;
  bool flushing;
  bool never_wait;
  bool keeps_pace; /* the file is a terminal, and has never stalled */
  char *ring;
  size_t first, count;   /* bytes that are not written yet */
  bool in_line;          /* a line has begun and not ended, */
  bool skips_line;       /* and is being dropped */
  bool drops;            /* all new lines, until there is room again */
  unsigned long missing; /* dropped lines that the trace does not mention yet */
};

/* Called without the lock: the server of standard error may be traced.  */
static void
say_broken (const struct output *output, int error)
{
  if (output->name != NULL)
    fprintf (stderr, "rpctrace: %s: %s: the rest of the trace is missing\n", output->name,
             strerror (error));
}

/* The lock is held, and there is something to write.  */
static void
write_some (struct output *output)
{
  size_t bytes = output->count, batch = output->name != NULL ? BATCH_BYTES : SMALL_BATCH_BYTES;
  char *from = output->ring + output->first;
  ssize_t done;
  int error;

  if (bytes > OUTPUT_BYTES_MAX - output->first)
    bytes = OUTPUT_BYTES_MAX - output->first;
  if (bytes > batch)
    bytes = batch;
  output->writing = true;
  pthread_mutex_unlock (&output->lock);
  done = write (output->fd, from, bytes);
  if (done < 0 && errno == EAGAIN)
    {
      poll (&(struct pollfd){ .fd = output->fd, .events = POLLOUT }, 1, -1);
      done = 0;
    }
  else if (done < 0 && errno == EINTR)
    done = 0;
  error = done < 0 ? errno : 0;
  if (error != 0 && output->error == 0)
    say_broken (output, error);
  pthread_mutex_lock (&output->lock);
  output->writing = false;
  if (output->error == 0)
    output->error = error;
  if (output->error != 0)
    done = bytes;
  if (done == 0)
    return;
  output->first = (output->first + done) % OUTPUT_BYTES_MAX;
  output->count -= done;
  pthread_cond_broadcast (&output->emptied);
}

/* The lock is held.  */
static void
wait_for_more (struct output *output)
{
  struct timespec until = time_in_ms (OUTPUT_DELAY_MS);

  while (output->count < BATCH_BYTES && !output->flushing
         && pthread_cond_timedwait (&output->filled, &output->lock, &until) == 0)
    ;
}

static void *
write_all (void *argument)
{
  struct output *output = argument;

  pthread_mutex_lock (&output->lock);
  for (;;)
    {
      while (output->count == 0)
        pthread_cond_wait (&output->filled, &output->lock);
      if (output->name != NULL)
        wait_for_more (output);
      write_some (output);
      if (output->error != 0 && output->lost != NULL)
        {
          void (*lost) (void *ctx, int error) = output->lost;

          output->lost = NULL;
          pthread_mutex_unlock (&output->lock);
          lost (output->lost_ctx, output->error);
          pthread_mutex_lock (&output->lock);
        }
    }
  return NULL;
}

void
output_tell_loss (struct output *output, void (*lost) (void *ctx, int error), void *ctx)
{
  pthread_mutex_lock (&output->lock);
  output->lost = lost;
  output->lost_ctx = ctx;
  pthread_mutex_unlock (&output->lock);
}

struct output *
output_new (int fd, const char *name)
{
  struct output *output = calloc (1, sizeof *output);
  pthread_t thread;

  if (output == NULL || (output->ring = malloc (OUTPUT_BYTES_MAX)) == NULL)
    return NULL;
  output->fd = fd;
  output->name = name;
  output->keeps_pace = isatty (fd);
  pthread_mutex_init (&output->lock, NULL);
  timed_condition_init (&output->filled);
  timed_condition_init (&output->emptied);
  if (pthread_create (&thread, NULL, write_all, output) != 0)
    return NULL;
  pthread_detach (thread);
  return output;
}

static size_t
room (const struct output *output)
{
  return OUTPUT_BYTES_MAX - output->count;
}

/* Waits until the file takes some bytes.  False: it has stalled, or we may not wait.  The lock is
   held.  */
static bool
wait_for_progress (struct output *output)
{
  struct timespec until = time_in_ms (OUTPUT_STALL_MS);

  return !output->never_wait
         && pthread_cond_timedwait (&output->emptied, &output->lock, &until) != ETIMEDOUT;
}

/* Waits for room for a new line.  The lock is held.  */
static bool
has_room (struct output *output)
{
  /* A terminal would go on showing a full ring long after ^C.  After one stall it gets the whole
     ring, because its reader may depend on a traced task.  */
  while (output->keeps_pace && output->count > OUTPUT_TERMINAL_BYTES)
    output->keeps_pace = wait_for_progress (output);
  if (output->drops)
    output->drops = room (output) < OUTPUT_BYTES_MAX / 2;
  while (!output->drops && room (output) < OUTPUT_LINE_BYTES_MAX)
    output->drops = !wait_for_progress (output);
  return !output->drops;
}

static void
append (struct output *output, const char *text, size_t bytes)
{
  while (bytes > 0)
    {
      size_t at = (output->first + output->count) % OUTPUT_BYTES_MAX;
      size_t some = OUTPUT_BYTES_MAX - at < bytes ? OUTPUT_BYTES_MAX - at : bytes;

      memcpy (output->ring + at, text, some);
      if (output->count == 0
          || (output->count < BATCH_BYTES && output->count + some >= BATCH_BYTES))
        pthread_cond_signal (&output->filled);
      output->count += some;
      text += some;
      bytes -= some;
    }
}

void
output_put (struct output *output, const char *text, size_t bytes)
{
  if (bytes == 0)
    return;
  pthread_mutex_lock (&output->lock);
  if (!output->in_line)
    {
      output->skips_line = !has_room (output);
      output->missing += output->skips_line;
    }
  output->in_line = text[bytes - 1] != '\n';
  if (!output->skips_line && bytes <= room (output))
    append (output, text, bytes);
  pthread_mutex_unlock (&output->lock);
}

void
output_never_wait (struct output *output)
{
  pthread_mutex_lock (&output->lock);
  output->never_wait = true;
  pthread_mutex_unlock (&output->lock);
}

unsigned long
output_missing (struct output *output)
{
  unsigned long missing = 0;

  pthread_mutex_lock (&output->lock);
  if (output->missing > 0 && room (output) >= OUTPUT_BYTES_MAX / 2)
    {
      missing = output->missing;
      output->missing = 0;
    }
  pthread_mutex_unlock (&output->lock);
  return missing;
}

void
output_flush (struct output *output)
{
  pthread_mutex_lock (&output->lock);
  output->flushing = true;
  pthread_cond_signal (&output->filled);
  while (output->count > 0 || output->writing)
    pthread_cond_wait (&output->emptied, &output->lock);
  output->flushing = false;
  pthread_mutex_unlock (&output->lock);
}
