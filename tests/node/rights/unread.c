/* SPDX-License-Identifier: GPL-2.0-or-later */
/* unread BOX MIB: sends receive rights to a port that the box never reads.  Then sends MIB
   mebibytes to their ports, one to each.  Prints whether the session outlived that.

   With a word in place of MIB, others are to fill such a port:
     replies  the box sends 128 replies to it
     pages    it is a memory object with 256 KiB of precious pages, and gets as many again
     pager    a pager is asked to send a page to it; prints whether netmsg refused that
     third    the same with the standard input as that port, a file of a third node
     notices  a file server is asked to send notices to it, and to 8 ports that then move to the
              box; prints whether netmsg refused the first, and whether the last got a notice
     waiting  256 messages of the box wait for a full reply port, which then moves to the box
     spares   it has 128 send-once rights, each of which could leave a notification in it
     parked   it is full, and a short message with many out-of-line items waits for it
     long     it is full, and a message of 8 MiB waits for it
     giant    the same with 64 MiB; fails unless that ends the session
     backlog  31 ports are full, and a mebibyte waits behind a short message for each; fails unless
              that ends the session
     behind   it is the port of "long", and 16 MiB wait behind that message
     short    8 ports are full, and 15 messages of 12 KiB wait for each
     records  24 ports are full, and a message with many null rights waits for each; fails unless
              that ends the session
   The word "pinch" runs on the box's node.  It leaves less than a fifth of the memory free, until
   it is killed.  The word "press" leaves less than a third free.
   The word "squeeze" runs on the box's node.  It takes so much memory that netmsg cannot copy those
   16 MiB, and makes room in their port.  It fails unless netmsg frees them.
   The word "blocks" sends nothing.  It checks that mach/memory.c keeps its blocks apart.  */
#include "hand_pager.h"

#include "core/wire/wire.h"
#include "mach/memory.h"
#include "netmsg/hurd_numbers.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <mach/gnumach.h>
#include <mach/mig_errors.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { PORTS = 512, MEBIBYTE = 1 << 20, REPLIES = 128, SUPPLIES = 8, WAITING = 256 };
enum { WATCHERS = 8, ONCES = 128, LONG_MIB = 8, BEHIND_MIB = 16, GIANT_MIB = 64 };
enum { LONG_PLACE = 0, PAUSE_MS = 50 };

/* Stores send rights in PORTS.  */
static bool
hide_ports (mach_port_t *ports)
{
  mach_port_t unread = new_pair ();
  int32_t place;

  CHECK (keep (box, unread, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  for (int i = 0; i < PORTS; i++)
    ports[i] = new_pair ();
  message_begin (&message, ID_PLAIN);
  message_add_rights (&message, ports, PORTS, MACH_MSG_TYPE_MOVE_RECEIVE, true);
  CHECK (message_send (&message, unread, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  return true;
}

static bool
send_mebibyte (mach_port_t port)
{
  static alignas (4096) char pages[MEBIBYTE];

  message_begin (&message, ID_PLAIN);
  message_add_memory (&message, pages, MEBIBYTE, false);
  CHECK (message_send (&message, port, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  /* The port's window holds back further messages until this one is delivered.  So this program
     cannot hurry, which other limits would stop.  */
  for (unsigned i = 0; i < MACH_PORT_QLIMIT_DEFAULT + 2; i++)
    CHECK (send_value (port, i, WAIT_MS) == MACH_MSG_SUCCESS);
  return true;
}

/* Returns in *PORT a send right to a port of the box that nobody reads.  */
static bool
port_of_box (mach_port_t *port)
{
  mach_msg_type_name_t disposition;
  int32_t place;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  return message_next_right (&message, port, &disposition);
}

static bool
order_replies (void)
{
  mach_port_t port;

  CHECK (port_of_box (&port));
  for (int i = 0; i < REPLIES; i++)
    {
      mach_msg_header_t request = {
        .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_COPY_SEND),
        .msgh_remote_port = box,
        .msgh_local_port = port,
        .msgh_id = BOX_ECHO,
      };

      CHECK (
          mach_msg (&request, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
          == MACH_MSG_SUCCESS);
    }
  return an_empty_message_is_answered ();
}

static bool
supply_precious (int first)
{
  const size_t bytes = BOX_MAPPED_PAGES * PAGE_BYTES;

  for (int i = first; i < first + SUPPLIES; i++)
    CHECK (supply_as (i * bytes, bytes, false, VM_PROT_NONE, true) == KERN_SUCCESS);
  return true;
}

static bool
move_dirty_object (void)
{
  int32_t place;

  CHECK (begin_object () && supply_precious (0));
  CHECK (keep (box, object, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  return supply_precious (SUPPLIES);
}

/* The box stands for the pager.  Without a PORT for the page, the box makes one.  */
static bool
order_page (mach_port_t port)
{
  CHECK (port != MACH_PORT_NULL || port_of_box (&port));
  message_begin (&message, DATA_REQUEST);
  message_add_right (&message, port, MACH_MSG_TYPE_COPY_SEND);
  puts (result_of (box) == MIG_BAD_ARGUMENTS ? "refused" : "passed on");
  return true;
}

/* The standard input is a file of the box's node.  */
static bool
order_notices (void)
{
  mach_port_t file = getdport (0), port;
  int32_t place, id, value;

  CHECK (port_of_box (&port));
  bool refused = file_notice_changes (file, port, MACH_MSG_TYPE_COPY_SEND) == WIRE_EPERM;
  for (int i = 0; i < WATCHERS; i++)
    {
      mach_port_t own = new_pair ();

      CHECK (file_notice_changes (file, own, MACH_MSG_TYPE_COPY_SEND) == KERN_SUCCESS);
      CHECK (arrived (own, WAIT_MS, &value) != 0);
      CHECK (keep (box, own, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
    }
  CHECK (fchmod (0, 0600) == 0);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS));
  printf ("%s, %s\n", refused ? "refused" : "passed on", id == 0 ? "no notice" : "a notice");
  return true;
}

/* netmsg takes all messages for a port that was named as a server's reply port.  */
static bool
move_port_with_waiting_messages (void)
{
  mach_port_t own = new_pair ();
  mach_msg_header_t request = {
    .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_COPY_SEND),
    .msgh_remote_port = getdport (0),
    .msgh_local_port = own,
    .msgh_id = IO_READABLE,
  };
  int32_t place, value;

  CHECK (keep (box, own, MACH_MSG_TYPE_COPY_SEND, &place));
  CHECK (mach_msg (&request, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL)
         == MACH_MSG_SUCCESS);
  CHECK (arrived (own, WAIT_MS, &value) != 0);
  CHECK (ask_ints (box, BOX_SEND, 0, NULL, 4, place, ID_PLAIN, 0, WAITING));
  return keep (box, own, MACH_MSG_TYPE_MOVE_RECEIVE, &place);
}

/* The port dies before its rights do, so they bring no message that would count.  */
static bool
move_port_with_send_once_rights (void)
{
  mach_port_t own = new_pair (), notices = new_port ();
  int32_t place, value;

  for (int i = 0; i < ONCES; i++)
    CHECK (send_once_right (own) != MACH_PORT_NULL);
  request_notice (own, MACH_NOTIFY_DEAD_NAME, notices);
  CHECK (keep (box, own, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, place));
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_DEAD_NAME);
  return true;
}

static bool
full_port_of_box (mach_port_t *port)
{
  int32_t place;

  *port = new_pair ();
  mach_port_set_qlimit (mach_task_self (), *port, 0);
  return keep (box, *port, MACH_MSG_TYPE_MOVE_RECEIVE, &place);
}

/* Each array takes a page in netmsg.  */
static bool
park_short_arrays (void)
{
  mach_port_t own, none = MACH_PORT_NULL;

  CHECK (full_port_of_box (&own));
  message_begin (&message, ID_PLAIN);
  for (unsigned i = 0; i < WIRE_REGIONS_MAX; i++)
    message_add_rights (&message, &none, 1, MACH_MSG_TYPE_COPY_SEND, false);
  CHECK (message_send (&message, own, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  return an_empty_message_is_answered ();
}

static bool
send_zeros (mach_port_t port, size_t bytes)
{
  static char pages[GIANT_MIB * MEBIBYTE];

  message_begin (&message, ID_PLAIN);
  message_add_memory (&message, pages, bytes, false);
  return message_send (&message, port, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS;
}

static bool
park_long_message (size_t mib)
{
  mach_port_t port;

  return full_port_of_box (&port) && send_zeros (port, mib * MEBIBYTE);
}

static bool
send_behind_long_message (void)
{
  mach_port_t port;

  return give (box, LONG_PLACE, MACH_MSG_TYPE_MAKE_SEND, &port)
         && send_zeros (port, BEHIND_MIB * MEBIBYTE);
}

static size_t
free_bytes (void)
{
  struct vm_statistics now = {};
  struct vm_cache_statistics files = {};

  vm_statistics (mach_task_self (), &now);
  vm_cache_statistics (mach_task_self (), &files);
  return (now.free_count + files.cache_count) * vm_page_size;
}

static size_t
fifth_of_memory (void)
{
  return sysconf (_SC_PHYS_PAGES) * vm_page_size / 5;
}

static bool
leave_free (size_t bytes)
{
  vm_address_t block;

  while (free_bytes () > bytes)
    {
      CHECK (memory_allocate (&block, MEBIBYTE) == KERN_SUCCESS);
      memset ((void *)block, 1, MEBIBYTE);
    }
  return true;
}

static bool
pinch_memory (size_t free_limit)
{
  CHECK (leave_free (free_limit - 2 * MEBIBYTE));
  puts ("pinched");
  return fflush (stdout) == 0 && pause () == 0;
}

static bool
make_room_without_memory (void)
{
  const size_t fifth = fifth_of_memory ();

  /* Near a fifth, the joint limit could end the session before the copy is tried.  */
  CHECK (leave_free (fifth + 5 * MEBIBYTE));
  CHECK (ask_ints (box, BOX_LIMIT, 0, NULL, 2, LONG_PLACE, MACH_PORT_QLIMIT_DEFAULT));
  for (int ms = 0; free_bytes () < fifth + BEHIND_MIB * MEBIBYTE / 2; ms += PAUSE_MS)
    {
      CHECK (ms < WAIT_MS);
      usleep (PAUSE_MS * 1000);
    }
  return true;
}

static bool
session_ends (void)
{
  for (int ms = 0; refs (box, MACH_PORT_RIGHT_SEND) > 0; ms += PAUSE_MS)
    {
      CHECK (ms < WAIT_MS);
      usleep (PAUSE_MS * 1000);
    }
  return true;
}

/* All messages fit into the windows.  */
static bool
lose_session_by_backlog (void)
{
  enum { FULL_PORTS = 31 };
  mach_port_t ports[FULL_PORTS];

  for (int i = 0; i < FULL_PORTS; i++)
    CHECK (full_port_of_box (&ports[i]) && send_value (ports[i], 0, WAIT_MS) == MACH_MSG_SUCCESS);
  for (int i = 0; i < FULL_PORTS; i++)
    send_zeros (ports[i], MEBIBYTE - vm_page_size); /* fails when the session has ended */
  return session_ends ();
}

static bool
leave_short_messages (void)
{
  enum { FULL_PORTS = 8, MESSAGES = 15 };
  mach_port_t port;

  for (int i = 0; i < FULL_PORTS; i++)
    {
      CHECK (full_port_of_box (&port));
      for (int j = 0; j < MESSAGES; j++)
        CHECK (send_zeros (port, PAGES_FROM_BYTES - vm_page_size));
    }
  return true;
}

static bool
lose_session_by_records (void)
{
  enum { FULL_PORTS = 24, RIGHTS = 2048, PIECES = 16 };
  static mach_port_t none[RIGHTS];
  mach_port_t ports[FULL_PORTS];

  for (int i = 0; i < FULL_PORTS; i++)
    CHECK (full_port_of_box (&ports[i]));
  for (int i = 0; i < PIECES; i++) /* netmsg then knows of the shortage */
    CHECK (send_zeros (box, UNREAD_LOOK_BYTES / PIECES));
  CHECK (an_empty_message_is_answered ());
  for (int i = 0; i < FULL_PORTS; i++)
    {
      message_begin (&message, ID_PLAIN);
      message_add_rights (&message, none, RIGHTS, MACH_MSG_TYPE_COPY_SEND, false);
      message_send (&message, ports[i], MACH_PORT_NULL, WAIT_MS); /* the session may be over */
    }
  return session_ends ();
}

static bool
free_block_between_others (void)
{
  enum { BLOCKS = 3, BYTES = 4 * MEBIBYTE };
  struct vm_statistics before, after;
  vm_address_t blocks[BLOCKS];

  for (int i = 0; i < BLOCKS; i++)
    CHECK (memory_allocate (&blocks[i], BYTES) == KERN_SUCCESS);
  memset ((void *)blocks[1], 1, BYTES);
  CHECK (vm_statistics (mach_task_self (), &before) == KERN_SUCCESS);
  vm_deallocate (mach_task_self (), blocks[1], BYTES);
  CHECK (vm_statistics (mach_task_self (), &after) == KERN_SUCCESS);
  CHECK (after.free_count - before.free_count > (int)(BYTES / 2 / vm_page_size));
  return true;
}

static bool
free_buffers_beside_spare_ones (void)
{
  enum { FREED = 32, BUFFERS = FREED + MEMORY_SPARES_MAX, BYTES = 128 << 10 };
  struct dr_buf *buffers[BUFFERS];

  for (int i = 0; i < BUFFERS; i++)
    {
      CHECK ((buffers[i] = memory_new (BYTES)) != NULL);
      memset (buffers[i]->data, 1, BYTES);
    }
  size_t before = free_bytes ();
  for (int i = 0; i < BUFFERS; i++)
    dr_buf_drop (buffers[i]);
  CHECK (free_bytes () > before + FREED * BYTES / 2);
  return true;
}

static int
have_others_send (const char *word)
{
  if (strcmp (word, "replies") == 0   ? order_replies ()
      : strcmp (word, "pages") == 0   ? move_dirty_object ()
      : strcmp (word, "notices") == 0 ? order_notices ()
      : strcmp (word, "third") == 0   ? order_page (getdport (0))
      : strcmp (word, "waiting") == 0 ? move_port_with_waiting_messages ()
      : strcmp (word, "parked") == 0  ? park_short_arrays ()
      : strcmp (word, "long") == 0    ? park_long_message (LONG_MIB)
      : strcmp (word, "giant") == 0   ? park_long_message (GIANT_MIB) && session_ends ()
      : strcmp (word, "behind") == 0  ? send_behind_long_message ()
      : strcmp (word, "backlog") == 0 ? lose_session_by_backlog ()
      : strcmp (word, "short") == 0   ? leave_short_messages ()
      : strcmp (word, "records") == 0 ? lose_session_by_records ()
      : strcmp (word, "pinch") == 0   ? pinch_memory (fifth_of_memory ())
      : strcmp (word, "press") == 0   ? pinch_memory (fifth_of_memory () / 3 * 5)
      : strcmp (word, "squeeze") == 0 ? make_room_without_memory ()
      : strcmp (word, "blocks") == 0
          ? free_block_between_others () && free_buffers_beside_spare_ones ()
      : strcmp (word, "spares") == 0 ? move_port_with_send_once_rights ()
                                     : order_page (MACH_PORT_NULL))
    return 0;
  fprintf (stderr, "unread BOX %s: %s\n", word, why);
  return 2;
}

int
main (int argc, char **argv)
{
  mach_port_t ports[PORTS];
  mach_port_type_t type = 0;
  int mib = 0;

  box = argc == 3 ? file_name_lookup (argv[1], O_RDONLY, 0) : MACH_PORT_NULL;
  if (argc == 3 && atoi (argv[2]) == 0)
    return have_others_send (argv[2]);
  if (!hide_ports (ports))
    {
      fprintf (stderr, "unread BOX MIB: %s\n", why);
      return 2;
    }
  while (mib < atoi (argv[2]) && mib < PORTS && send_mebibyte (ports[mib]))
    mib++;
  an_empty_message_is_answered (); /* the box's proxy may end after the others */
  mach_port_type (mach_task_self (), box, &type);
  printf ("session %s after %d MiB\n", type & MACH_PORT_TYPE_DEAD_NAME ? "ended" : "lasts", mib);
  return 0;
}
