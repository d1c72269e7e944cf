/* SPDX-License-Identifier: GPL-2.0-or-later */
/* false-name DIRECTORY NAME: serves DIRECTORY, lists NAME in it, and prints a line when ready.
   false-name DIRECTORY: prints the first name in DIRECTORY, without the C library's checks.  */
#include "tests/node/posix/false_server.h"
#include "tests/node/posix/silent.h"

#include <fcntl.h>
#include <hurd/fs.h>
#include <stdio.h>

enum { DIR_READDIR = 20019, ENTRY_BYTES = 64, ERRNO_MASK = 0xffff };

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

/* Answers REQUEST with one entry.  Its name is NAME, or it is the end if NAME is NULL.  */
static void
reply_entry (const mach_msg_header_t *request, const char *name)
{
  static long memory[ENTRY_BYTES / sizeof (long)];
  struct hurd_dirent *entry = (struct hurd_dirent *)memory;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t data_type;
    void *data;
    mach_msg_type_t count_type;
    long count;
  } reply = { .data_type = { .msgt_name = MACH_MSG_TYPE_CHAR,
                             .msgt_size = 8,
                             .msgt_number = name ? ENTRY_BYTES : 0,
                             .msgt_longform = TRUE },
              .data = memory,
              .count_type = ITEM (MACH_MSG_TYPE_INTEGER_32, 32, 1),
              .count = name != NULL };

  *entry = (struct hurd_dirent){ .d_ino = 1, .d_reclen = ENTRY_BYTES };
  if (name)
    entry->d_namlen = strlen (strcpy (entry->d_name, name));
  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
  reply.head.RetCode = 0;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

int
main (int argc, char **argv)
{
  enum { IO_STAT = 21013 };
  mach_port_t own = silent_port (), real = file_name_lookup ("/etc", O_RDONLY, 0);
  struct message request[4];

  if (argc < 3)
    return print_first_name (argv[1]);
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
        reply_entry (&request->head, request->right.name == 0 ? argv[2] : NULL);
        break;
      case IO_STAT:
        forward (&request->head, real);
        break;
      default:
        reply_error (&request->head, MIG_BAD_ID);
      }
  return 1;
}
