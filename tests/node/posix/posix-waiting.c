/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Requests that wait for a silent pager cannot keep a server's memory for ever, or fill the
   machine.  */
#include <mach/gnumach.h>
#include <mach/mig_errors.h>
#include <mach/thread_switch.h>
#include <string.h>
#include "check.h"
#include "silent.h"

enum {
  AS_KERNEL = 2299, /* a request of this id keeps later ones with its first right behind it */
  FOLLOWER_BYTES = 124 << 10,
  PIECE_BYTES = 4 << 20,
  LEFT_PERCENT = 30,
  SHORT_PERCENT = 19, /* init ends no program yet */
  FOLLOWERS_PERCENT = 14,
  ANSWER_MS = 5000
};

/* Sends the process server RIGHT and BYTES at MEMORY.  */
static void
ask (mach_port_t reply, mach_port_t right, mach_msg_type_name_t disposition, void *memory,
     size_t bytes)
{
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t right_type;
    mach_port_name_inlined_t right;
    mach_msg_type_t memory_type;
    void *memory;
  } request = {
    { .msgh_bits
      = MACH_MSGH_BITS_COMPLEX
        | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, reply ? MACH_MSG_TYPE_MAKE_SEND_ONCE : 0),
      .msgh_remote_port = getproc (),
      .msgh_local_port = reply,
      .msgh_id = AS_KERNEL },
    { .msgt_name = disposition, .msgt_size = 64, .msgt_number = 1, .msgt_inline = TRUE },
    { .name = right },
    { .msgt_name = MACH_MSG_TYPE_CHAR,
      .msgt_size = 8,
      .msgt_number = bytes,
      .msgt_deallocate = TRUE },
    memory,
  };

  mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static void *
untouched (size_t bytes)
{
  vm_address_t address = 0;

  vm_allocate (mach_task_self (), &address, bytes, TRUE);
  return (void *)address;
}

/* The pager could never die, and its port could keep any amount of messages.  */
static void
test_own_pager (void)
{
  mach_port_t pager = silent_port (), reply = silent_port (), control;
  char *page = map_silent (pager, &control);
  struct message answer;

  ask (reply, pager, MACH_MSG_TYPE_MOVE_RECEIVE, page, vm_page_size);
  check (receive (reply, &answer, ANSWER_MS), "no request keeps waiting with a receive right",
         "no answer");
}

/* Such a pager is also the pager of the server's copy.  It could take back a page that the server
   has touched, and refuse it the next time.  */
static void
test_pager_of_copies (void)
{
  mach_port_t reply = silent_port (), control;
  char *page = map_shared (silent_port (), MEMORY_OBJECT_COPY_CALL, &control);
  struct message answer;

  ask (reply, silent_port (), MACH_MSG_TYPE_COPY_SEND, page, vm_page_size);
  check (receive (reply, &answer, ANSWER_MS)
             && ((mig_reply_header_t *)&answer)->RetCode == KERN_MEMORY_ERROR,
         "a server takes no memory that stays its pager's", "not refused");
}

/* The servers count the kernel's cache as available.  Its size depends on earlier tests.  */
static long
available_pages (void)
{
  struct vm_cache_statistics files = {};

  vm_cache_statistics (mach_task_self (), &files);
  return sysconf (_SC_AVPHYS_PAGES) + files.cache_count;
}

static void
leave_available (long percent)
{
  while (available_pages () > sysconf (_SC_PHYS_PAGES) * percent / 100)
    memset (untouched (PIECE_BYTES), 1, PIECE_BYTES);
}

static void
test_shortage (void)
{
  const long pages = sysconf (_SC_PHYS_PAGES);
  mach_port_t pager = silent_port (), reply = silent_port (), kernel = silent_port (), control;
  struct message answer;

  leave_available (LEFT_PERCENT);
  ask (reply, kernel, MACH_MSG_TYPE_COPY_SEND, map_silent (pager, &control), vm_page_size);
  check (!receive (reply, &answer, 10 * SILENT_LOOK_MS), "a request waits while there is memory",
         "it was answered");
  for (long left = pages * vm_page_size * FOLLOWERS_PERCENT / 100; left > 0; left -= FOLLOWER_BYTES)
    {
      ask (MACH_PORT_NULL, kernel, MACH_MSG_TYPE_COPY_SEND, untouched (FOLLOWER_BYTES),
           FOLLOWER_BYTES);
      thread_switch (MACH_PORT_NULL, SWITCH_OPTION_DEPRESS, 10);
    }
  check (receive (reply, &answer, ANSWER_MS), "... but not when those behind it make memory short",
         "no answer");
}

/* One page of a request keeps all pages of its memory object.  */
static void
test_short_request (void)
{
  mach_port_t reply = silent_port (), control;
  struct message answer;

  ask (reply, silent_port (), MACH_MSG_TYPE_COPY_SEND, map_silent (silent_port (), &control),
       vm_page_size);
  leave_available (SHORT_PERCENT);
  check (receive (reply, &answer, ANSWER_MS), "even a short request does not last in a shortage",
         "no answer");
}

int
main (void)
{
  test_own_pager ();
  test_pager_of_copies ();
  test_shortage ();
  test_short_request ();
  return check_result ("posix-waiting");
}
