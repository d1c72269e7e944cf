/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets two users send many long requests at once, and asks as root behind them.  */
#include "check.h"

#include <pthread.h>
#include <string.h>
#include <sys/param.h>
#include <mach.h>

#include "tests/node/clock.h"

/* The users' lead lets some 15 requests go first, and more on a faster machine.  */
enum { REQUESTS = 64, PIECE_BYTES = 1 << 20, PIECES = 16, ANSWER_MS = 30000, FLOODS_MS = 1500 };
enum { PIECES_MIN = 4, FILL_MS = 300 };

struct flood
{
  mach_port_t reply;
  _Atomic int answered;
  int mapped; /* of the answers, those that bring an object */
  _Atomic bool is_over;
};

/* Counts and destroys the answers to the flood.  So the server's copies end at once.  */
static void *
take_answers (void *argument)
{
  struct flood *flood = argument;
  while (flood->answered < REQUESTS)
    {
      struct
      {
        mach_msg_header_t header;
        char rest[256];
      } answer;
      if (mach_msg (&answer.header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer, flood->reply,
                    ANSWER_MS, MACH_PORT_NULL))
        break;
      flood->answered++;
      flood->mapped += (answer.header.msgh_bits & MACH_MSGH_BITS_COMPLEX) != 0;
      mach_msg_destroy (&answer.header);
    }
  flood->is_over = true;
  return NULL;
}

/* Asks as root until FLOOD is over.  Returns the most of its answers that came during one
   request.  */
static int
most_awaited (const struct flood *flood)
{
  int most = 0;
  while (!flood->is_over)
    {
      int before = flood->answered;
      file_stat (as_root);
      most = MAX (most, flood->answered - before);
    }
  return most;
}

/* A slow machine gets a shorter file.  Its copy must still be most of a request's work, or the
   users stay below their part of the time and never rest.  */
static error_t
fill (file_t file)
{
  static char data[PIECE_BYTES];
  vm_size_t written;
  error_t error = 0;
  memset (data, 'x', sizeof data);
  long end_ms = now_ms () + FILL_MS;
  for (int i = 0; i < PIECES && !error && (i < PIECES_MIN || now_ms () < end_ms); i++)
    error = io_write (file, data, sizeof data, -1, &written);
  return error;
}

/* Maps "long" as a program, by many requests at once.  Returns the most of them that one request of
   root has waited for, or -1 if an answer did not come or nearly all were errors.  Some can be
   HURD_ENOMEM, because a copy counts for its user until its pager has ended.  */
static int
run_flood (file_t as_other)
{
  file_t opens[REQUESTS];
  struct flood flood = { .reply = mach_reply_port () };
  pthread_t taker;

  for (int i = 0; i < REQUESTS; i++)
    opens[i] = file_open (i % 2 ? as_user : as_other, "long", HURD_O_READ | HURD_O_EXEC, 0);
  pthread_create (&taker, NULL, take_answers, &flood);
  for (int i = 0; i < REQUESTS; i++)
    send_map_request (opens[i], flood.reply);
  int most = most_awaited (&flood);
  pthread_join (taker, NULL);
  for (int i = 0; i < REQUESTS; i++)
    file_close (opens[i]);
  mach_port_mod_refs (mach_task_self (), flood.reply, MACH_PORT_RIGHT_RECEIVE, -1);
  return flood.answered == REQUESTS && flood.mapped >= REQUESTS / 4 ? most : -1;
}

/* The server copies a file with a writable mapping for each reader who maps it as a program.  */
void
test_flood (void)
{
  file_t file = file_open (as_root, "long", HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT, 0755);
  mach_port_t readable = MACH_PORT_NULL, writable = MACH_PORT_NULL;
  file_t as_other = MACH_PORT_NULL;
  unsigned other = 2000;
  int most;

  io_restrict_auth (as_root, &as_other, &other, 1, &other, 1);
  CHECK_OK ("a long file is mapped", fill (file) ?: io_map (file, &readable, &writable));
  /* A fast machine needs several floods to use up the users' lead.  */
  long end_ms = now_ms () + FLOODS_MS;
  do
    most = run_flood (as_other);
  while (most >= 0 && now_ms () < end_ms);
  CHECK ("... and two users' many long requests get their answers", most >= 0);
  CHECK ("... and root's requests pass them", most < REQUESTS * 3 / 4);
  file_close (as_other);
  file_close (readable);
  file_close (writable);
  file_close (file);
  dir_unlink (as_root, "long");
}
