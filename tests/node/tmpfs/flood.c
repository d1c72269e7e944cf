/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lets two users send many long requests at once, and asks as root behind them.  */
#include "check.h"

#include <string.h>
#include <mach.h>

#include "tests/node/clock.h"

/* The users' lead lets some 15 requests go first, and more on a faster machine.  */
enum { REQUESTS = 64, PIECE_BYTES = 1 << 20, PIECES = 16, ANSWER_MS = 30000, FLOODS_MS = 1500 };
enum { PIECES_MIN = 4, FILL_MS = 300 };
enum { STAT_ID = 21013, STAT_ANSWER_ID = STAT_ID + 100 };

/* Destroys the answers at REPLY as they come, so that the server's copies end.  Returns how many
   came before root's, or -1 if one did not come or nearly all were errors.  Some can be
   HURD_ENOMEM, because a copy counts for its user until its pager has ended.  */
static int
take_answers (mach_port_t reply)
{
  int before_root = -1, mapped = 0;
  for (int i = 0; i < REQUESTS + 1; i++)
    {
      struct
      {
        mach_msg_header_t header;
        char rest[512];
      } answer;
      if (mach_msg (&answer.header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof answer, reply,
                    ANSWER_MS, MACH_PORT_NULL))
        return -1;
      if (answer.header.msgh_id == STAT_ANSWER_ID)
        before_root = i;
      mapped += (answer.header.msgh_bits & MACH_MSGH_BITS_COMPLEX) != 0;
      mach_msg_destroy (&answer.header);
    }
  return mapped >= REQUESTS / 4 ? before_root : -1;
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

/* Maps "long" as a program by many requests, and asks as root behind them.  Returns as take_answers
   does.  The server is stopped until all are queued, so the answers show its own order.  */
static int
run_flood (file_t as_other)
{
  file_t opens[REQUESTS];
  mach_port_t reply = mach_reply_port ();

  for (int i = 0; i < REQUESTS; i++)
    opens[i] = file_open (i % 2 ? as_user : as_other, "long", HURD_O_READ | HURD_O_EXEC, 0);
  bool was_stopped = task_suspend (server_task) == KERN_SUCCESS;
  for (int i = 0; i < REQUESTS; i++)
    send_map_request (opens[i], reply);
  send_empty_request (as_root, STAT_ID, reply);
  task_resume (server_task);
  int before_root = take_answers (reply);
  for (int i = 0; i < REQUESTS; i++)
    file_close (opens[i]);
  mach_port_mod_refs (mach_task_self (), reply, MACH_PORT_RIGHT_RECEIVE, -1);
  return was_stopped ? before_root : -1;
}

/* The server copies a file with a writable mapping for each reader who maps it as a program.  */
void
test_flood (void)
{
  long pages = server_count ("pages");
  file_t file = file_open (as_root, "long", HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT, 0755);
  mach_port_t readable = MACH_PORT_NULL, writable = MACH_PORT_NULL;
  file_t as_other = MACH_PORT_NULL;
  unsigned other = 2000;
  int before_root;

  io_restrict_auth (as_root, &as_other, &other, 1, &other, 1);
  CHECK_OK ("a long file is mapped", fill (file) ?: io_map (file, &readable, &writable));
  /* A fast machine needs several floods to use up the users' lead.  */
  long end_ms = now_ms () + FLOODS_MS;
  do
    before_root = run_flood (as_other);
  while (before_root >= 0 && now_ms () < end_ms);
  CHECK ("... and two users' many long requests get their answers", before_root >= 0);
  CHECK ("... and root's request passes them", before_root >= 0 && before_root < REQUESTS * 3 / 4);
  file_close (as_other);
  file_close (readable);
  file_close (writable);
  file_close (file);
  dir_unlink (as_root, "long");
  /* The pagers end a moment later.  The next tests need their room.  */
  end_ms = now_ms () + ANSWER_MS;
  long left;
  while ((left = server_count_settled ("pages", pages)) > pages && now_ms () < end_ms)
    continue;
  CHECK ("... and the copies end", pages >= 0 && left >= 0 && left <= pages);
}
