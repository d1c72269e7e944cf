/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The kernel counts only 65,534 references to a right.  A client that sends more cannot make a
   server lose its own.  */
#include <fcntl.h>
#include "check.h"
#include "silent.h"
#include "tasks.h"

enum { COUNTED = 65534, RIGHTS_OF_REQUEST = 2000, REQUESTS = 40, OPENS = 50 };

struct request
{
  mach_msg_header_t head;
  mach_msg_type_t rights_type;
  mach_port_t *rights;
  mach_msg_type_t page_type;
  char *page;
};

/* Sends SERVER COUNT references to RIGHT, and PAGE unless it is null.  */
static void
send_references (mach_port_t server, mach_port_t reply, mach_port_t right, int count, char *page)
{
  static mach_port_t rights[COUNTED];
  struct request request = {
    { .msgh_bits = MACH_MSGH_BITS_COMPLEX
                   | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
      .msgh_remote_port = server,
      .msgh_local_port = reply },
    { .msgt_name = MACH_MSG_TYPE_COPY_SEND, .msgt_size = 32, .msgt_number = count },
    rights,
    { .msgt_name = MACH_MSG_TYPE_CHAR, .msgt_size = 8, .msgt_number = page ? vm_page_size : 0 },
    page,
  };

  for (int i = 0; i < count; i++)
    rights[i] = right;
  mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static void
check_refusal (const char *name, int requests, int count)
{
  mach_port_t pager = silent_port (), reply = silent_port (), right = silent_port (), control;
  char *page = map_silent (pager, &control);
  struct message answer;

  for (int i = 0; i < requests; i++)
    send_references (getcrdir (), reply, right, count, page);
  check (receive (reply, &answer, SILENT_LIMIT_MS), name, "no answer");
  supply_zeroes (control);
}

/* This task is the server.  It has two references of its own, and drops one while it has the
   message.  */
static void
check_destruction (const char *name, bool dies)
{
  mach_port_t task = mach_task_self (), server = silent_port (), right = silent_port ();
  mach_port_urefs_t left = 0;
  struct message request;

  mach_port_mod_refs (task, right, MACH_PORT_RIGHT_SEND, 1);
  send_references (server, silent_port (), right, COUNTED - 1, NULL);
  bool came = receive (server, &request, SILENT_LIMIT_MS);
  mach_port_deallocate (task, right);
  if (dies)
    mach_port_mod_refs (task, right, MACH_PORT_RIGHT_RECEIVE, -1);
  if (came)
    mach_msg_destroy (&request.head);
  mach_port_get_refs (task, right, dies ? MACH_PORT_RIGHT_DEAD_NAME : MACH_PORT_RIGHT_SEND, &left);
  check (came && left > 0, name, "it is gone");
}

static void
test_parent_of_terminals (void)
{
  int opens[OPENS];

  for (int i = 0; i < OPENS; i++)
    opens[i] = i % 2 ? openat (opens[0], ".", O_RDONLY) : open ("/dev/pts", O_RDONLY);
  unsigned most = most_references (task_of ("terminal"));
  check (most > 0 && most < OPENS / 2, "opens of /dev/pts share a reference", "%u", most);
  for (int i = 1; i < OPENS; i++)
    close (opens[i]);
  check (faccessat (opens[0], "../null", F_OK, 0) == 0, "... which the last one keeps", "%m");
}

int
main (void)
{
  check_refusal ("a request with very many rights does not wait for a pager", 1, COUNTED / 2);
  check_refusal ("... nor do all requests that have so many together", REQUESTS, RIGHTS_OF_REQUEST);
  check_destruction ("a message with uncounted references leaves the receiver's own", false);
  check_destruction ("... also of a dead name", true);
  test_parent_of_terminals ();
  return check_result ("posix-references");
}
