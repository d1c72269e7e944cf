/* SPDX-License-Identifier: GPL-2.0-or-later */
/* false-name DIRECTORY NAME [TRICK]: serves DIRECTORY, lists NAME in it, and prints a line when
   ready.  TRICK hides the name from a careless check: `id', `type' or `length'.  The trick
   `crowd' lists rights instead of a name, and prints another line once they have all ended.
   false-name DIRECTORY: prints the first name in DIRECTORY, without the C library's checks.  */
#include "tests/node/posix/false_server.h"
#include "tests/node/posix/silent.h"

#include <fcntl.h>
#include <hurd/fs.h>
#include <mach/notify.h>
#include <stdio.h>

enum { FILE_NOTICE_CHANGES = 20010, DIR_NOTICE_CHANGES = 20026 };
enum { DIR_READDIR = 20019, FILE_REPARENT = 20031 };
enum { IO_STAT = 21013, IO_RESTRICT_AUTH = 21015, IO_IDENTITY = 21029 };
enum { ENTRY_BYTES = 64, CROWD_RIGHTS = 16384, ERRNO_MASK = 0xffff };

static int
print_first_name (const char *path)
{
  data_t data = NULL;
  mach_msg_type_number_t bytes = 0;
  int count,
      error = dir_readdir (file_name_lookup (path, O_RDONLY, 0), &data, &bytes, 0, 1, 0, &count);

  if (error)
    printf ("error %d\n", error & ERRNO_MASK);
  else
    puts (((struct hurd_dirent *)data)->d_name);
  return 0;
}

/* Answers REQUEST with an entry for NAME, or with no entry if NAME is NULL.  */
static void
reply_entry (const mach_msg_header_t *request, const char *name, const char *trick)
{
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t data_type;
    long rest[ENTRY_BYTES / sizeof (long) + 2]; /* the entry, and the item that counts it */
  } reply = { .data_type = ITEM (MACH_MSG_TYPE_CHAR, 8, name ? ENTRY_BYTES : 0) };
  struct hurd_dirent *entry = (struct hurd_dirent *)reply.rest;
  long *count_item = reply.rest + reply.data_type.msgt_number / sizeof (long);

  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_id += strcmp (trick, "id") == 0;
  reply.head.RetCode = 0;
  reply.data_type.msgt_longform = TRUE;
  reply.data_type.msgt_deallocate = strcmp (trick, "type") == 0;
  if (name)
    {
      *entry = (struct hurd_dirent){ .d_ino = 1, .d_reclen = ENTRY_BYTES };
      entry->d_namlen = strlen (strcpy (entry->d_name, name));
      if (strcmp (trick, "length") == 0)
        entry->d_name[1] = '\0';
    }
  memcpy (count_item, &(mach_msg_type_t)ITEM (MACH_MSG_TYPE_INTEGER_32, 32, 1), sizeof (long));
  count_item[1] = name != NULL;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, (char *)(count_item + 2) - (char *)&reply, 0,
            MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static void
reply_port (const mach_msg_header_t *request, mach_port_t port)
{
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    long port;
  } reply = { .type = ITEM (MACH_MSG_TYPE_COPY_SEND, 64, 1), .port = port };

  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
  reply.head.RetCode = 0;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Answers REQUEST with many rights to a new port.  NOTIFY gets its no-senders notification.  */
static void
reply_crowd (const mach_msg_header_t *request, mach_port_t notify)
{
  static mach_port_t rights[CROWD_RIGHTS];
  mach_port_t port = mach_reply_port (), previous;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    mach_port_t *rights;
  } reply = { .type = ITEM (MACH_MSG_TYPE_MAKE_SEND, 32, CROWD_RIGHTS), .rights = rights };

  for (int i = 0; i < CROWD_RIGHTS; i++)
    rights[i] = port;
  mach_port_request_notification (mach_task_self (), port, MACH_NOTIFY_NO_SENDERS, 1, notify,
                                  MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
  reply.head.RetCode = 0;
  reply.type.msgt_inline = FALSE;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

int
main (int argc, char **argv)
{
  mach_port_t own = silent_port (), real = file_name_lookup ("/etc", O_RDONLY, 0);
  struct message request[4];

  if (argc < 3)
    return print_first_name (argv[1]);
  const char *trick = argv[3] ?: "";
  if (file_set_translator (file_name_lookup (argv[1], O_CREAT, 0666), 0, FS_TRANS_SET, 0, NULL, 0,
                           own, MACH_MSG_TYPE_COPY_SEND))
    return 1;
  dprintf (STDOUT_FILENO, "ready\n");
  while (mach_msg (&request->head, MACH_RCV_MSG, 0, sizeof request, own, 0, MACH_PORT_NULL) == 0)
    switch (request->head.msgh_id)
      {
      case FSYS_GETROOT:
      case DIR_LOOKUP:
        reply_lookup (&request->head, FS_RETRY_NORMAL, "", own);
        break;
      case DIR_READDIR: /* the first item is the number of the first entry */
        if (strcmp (trick, "crowd") == 0)
          reply_crowd (&request->head, own);
        else
          reply_entry (&request->head, request->right.name == 0 ? argv[2] : NULL, trick);
        break;
      case MACH_NOTIFY_NO_SENDERS:
        dprintf (STDOUT_FILENO, "ended\n");
        break;
      case FILE_REPARENT:
      case IO_RESTRICT_AUTH:
        reply_port (&request->head, own);
        break;
      case FILE_NOTICE_CHANGES: /* a mount caches only with these */
      case DIR_NOTICE_CHANGES:
      case IO_STAT:
      case IO_IDENTITY:
        forward (&request->head, real);
        break;
      default:
        reply_error (&request->head, MIG_BAD_ID);
      }
  return 1;
}
