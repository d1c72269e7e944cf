/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A writer closes its file or dies while the server waits for the memory of the write.  */
#include "tests/node/posix/silent.h"
#include "tests/node/write_request.h"

#include "check.h"

enum { MAPPED_FILES = 4, ANSWER_MS = 5000 };

static file_t
open_nameless (void)
{
  file_t file = file_open (as_root, "late", HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT, 0600);
  dir_unlink (as_root, "late");
  return file;
}

/* Returns the server's count of opens, when those of earlier tests have ended.  */
static long
steady_opens (void)
{
  long before, opens = server_count ("opens");
  do
    {
      before = opens;
      usleep (SILENT_LOOK_MS * 1000);
      opens = server_count ("opens");
    }
  while (opens != before);
  return opens;
}

/* If the open ended meanwhile, a new memory object would get its name, and then the write.  The
   server must have several threads, as it has after test_shrinking.  */
void
test_late_memory (void)
{
  mach_port_t pager = silent_port (), reply = mach_reply_port (), kernel;
  mach_port_t objects[MAPPED_FILES][2] = {};
  file_t written = open_nameless (), spare = open_nameless (), mapped[MAPPED_FILES];
  union
  {
    struct message any;
    mig_reply_header_t reply;
  } message;

  for (int i = 0; i < MAPPED_FILES; i++)
    mapped[i] = open_nameless ();
  long opens = steady_opens ();
  ask_write (written, map_silent (pager, &kernel), vm_page_size, reply);
  CHECK ("the server asks for the memory of a write", receive (pager, &message.any, ANSWER_MS));
  file_close (written);
  file_close (spare); /* leaves its name to the reply rights of the next requests */
  for (int i = 0; i < MAPPED_FILES; i++)
    io_map (mapped[i], &objects[i][0], &objects[i][1]);
  CHECK ("... and waits for it after a close", !receive (reply, &message.any, SILENT_LOOK_MS));
  check_equal ("... and keeps that open", server_count_settled ("opens", opens - 1), opens - 1);
  supply_zeroes (kernel);
  CHECK ("... and then answers", receive (reply, &message.any, ANSWER_MS)
                                     && message.any.head.msgh_id != MACH_NOTIFY_SEND_ONCE);
  /* Another thread of the server can end the open just before the write.  */
  CHECK ("... for that open", !message.reply.RetCode || message.reply.RetCode == HURD_EOPNOTSUPP);
  for (int i = 0; i < MAPPED_FILES; i++)
    {
      file_close (objects[i][0]);
      file_close (objects[i][1]);
      file_close (mapped[i]);
    }
}

static unsigned
server_dead_names (void)
{
  mach_port_t *names = NULL;
  mach_port_type_t *types = NULL;
  unsigned count = 0, type_count = 0, dead = 0;

  mach_port_names (server_task, &names, &count, &types, &type_count);
  for (unsigned i = 0; i < type_count; i++)
    dead += (types[i] & MACH_PORT_TYPE_DEAD_NAME) != 0;
  return dead;
}

/* The server keeps the dead reply right until it is done with the write.  */
void
test_dead_writer (void)
{
  mach_port_t pager = silent_port (), reply = mach_reply_port (), kernel;
  file_t file = open_nameless ();
  struct message request;

  ask_write (file, map_silent (pager, &kernel), vm_page_size, reply);
  CHECK ("another write waits for its memory", receive (pager, &request, ANSWER_MS));
  unsigned dead = server_dead_names ();
  mach_port_mod_refs (mach_task_self (), reply, MACH_PORT_RIGHT_RECEIVE, -1);
  check_equal ("... also after its writer's end", server_dead_names (), dead + 1);
  supply_zeroes (kernel);
  for (int ms = 0; server_dead_names () > dead && ms < ANSWER_MS; ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  check_equal ("... and ends when the memory comes", server_dead_names (), dead);
  check_equal ("... without an effect", file_stat (file).st_size, 0);
  file_close (file);
}
