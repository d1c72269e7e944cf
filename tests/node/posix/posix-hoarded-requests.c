/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A server counts the data and the rights of the requests that wait in it.  */
#define _GNU_SOURCE
#include <hurd_abi.h>
#include "check.h"
#include "hoard.h"

enum { MEGABYTE = 1 << 20, LONG_BYTES = 20 * MEGABYTE, MOST = 70, BOTH_WAIT = -1 };

static char data[MEGABYTE];

static void *
exec_with_rights (void *context)
{
  static const string_t path = "silent";
  struct hoard *hoard = context;
  mach_port_t fds[1500], port = silent_port ();

  for (size_t i = 0; i < sizeof fds / sizeof *fds; i++)
    fds[i] = port;
  hoard->refusal = exec_exec_paths (
      file_name_lookup ("/servers/exec", 0, 0), hoard->silent, MACH_MSG_TYPE_COPY_SEND,
      mach_task_self (), EXEC_NEWTASK, path, path, "", 0, "", 0, fds, MACH_MSG_TYPE_COPY_SEND,
      sizeof fds / sizeof *fds, NULL, MACH_MSG_TYPE_COPY_SEND, 0, NULL, 0, NULL, 0, NULL, 0);
  return NULL;
}

static void *
exec_with_names (void *context)
{
  struct hoard *hoard = context;

  hoard->refusal = ask_exec (hoard->silent, data, sizeof data);
  return NULL;
}

static void *
replace_as_user (void *context)
{
  struct hoard *hoard = context;

  hoard->refusal = replace_translator (1000, hoard->silent, data, sizeof data);
  return NULL;
}

/* Only the first request is longer than the user's room.  */
static void *
replace_behind_long_one (void *context)
{
  static char long_data[LONG_BYTES];
  static _Atomic int calls;
  struct hoard *hoard = context;
  int call = calls++;

  if (call == 2)
    hoard->refusal = BOTH_WAIT;
  else
    hoard->refusal
        = replace_translator (1001, hoard->silent, long_data, call ? MEGABYTE : LONG_BYTES);
  return NULL;
}

/* Sends the process server a request whose short regions each lie on two pages.  Returns the error
   of the answer.  */
static int
ask_with_short_regions (void)
{
  enum { REGIONS = 9000, UNKNOWN_ID = 999 };
  static struct
  {
    mach_msg_header_t head;
    struct
    {
      mach_msg_type_t type;
      vm_address_t address;
    } items[REGIONS];
  } request;
  mig_reply_header_t reply = {};

  for (int i = 0; i < REGIONS; i++)
    {
      request.items[i].type
          = (mach_msg_type_t){ .msgt_name = MACH_MSG_TYPE_CHAR, .msgt_size = 8, .msgt_number = 2 };
      request.items[i].address = round_page ((vm_address_t)data + 1) - 1;
    }
  request.head = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS_COMPLEX
                 | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_remote_port = getproc (),
    .msgh_local_port = mach_reply_port (),
    .msgh_id = UNKNOWN_ID,
  };
  mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  mach_msg (&reply.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof reply,
            request.head.msgh_local_port, SILENT_LIMIT_MS, MACH_PORT_NULL);
  return reply.RetCode;
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  check (hoard_is_refused (exec_with_rights, MOST, HURD_ENOMEM),
         "exec counts the rights of waiting requests", "it does not");
  check (hoard_is_refused (exec_with_names, MOST, HURD_ENOMEM), "... and their arrays of names",
         "it does not");
  check (hoard_is_refused (replace_as_user, MOST, HURD_EUSERS),
         "tmpfs counts the data of a user's waiting requests", "it does not");
  check (hoard_is_refused (replace_behind_long_one, MOST, BOTH_WAIT),
         "... and one long request apart", "one of two was refused");
  int error = ask_with_short_regions ();
  check (error == KERN_RESOURCE_SHORTAGE, "short regions count as their whole pages", "%d", error);
  return check_result ("posix-hoarded-requests");
}
