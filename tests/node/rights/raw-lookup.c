/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends directory requests that no library would send, as a hostile peer can.

   raw-lookup VERB DIRECTORY ARGUMENT, where VERB and ARGUMENT are:

     look NAME      send one dir_lookup with NAME unchanged
     escape NAME    the same from an open directory that was moved upwards
     users COUNT    ask the translator there for its root, as so many users
     parents ABOVE  ask it twice for its root as it appears in the directory ABOVE, and then as it
                    appears after chroot to ABOVE; print whether the second and the third answer
                    are the first port
     crowd ABOVE    ask it for its root with many ports for ABOVE, and keep the first answers;
                    print how many it got, and wait for a signal
     smuggle PID    rename "moving" there into each send right that process PID has; print how
                    often that was done, and forbidden.  With DEPUTY=SERVER, try `deputy` on each
                    forbidden right.  With RO=1, EROFS counts as forbidden too
     deputy SERVER  have a named pipe of the socket server SERVER pass on a request to remove
                    "victim" there.  With RELAYED=PATH, first call DIRECTORY the parent of PATH
     bounce NAME    send requests to that file with plain send rights as reply ports; print the
                    ids of the replies, and the position
     echo ID,ID...  have the server there send a reply with each ID; print the ids that arrive
     move ID        have the box there send request ID to a port that answers nothing, and
                    then move that port to the box; print "moved" or "stuck"
     invent PATH    call PATH the parent of DIRECTORY, or its memory object if it has one; print
                    the result, and wait for a signal
     silent NAME    give DIRECTORY a parent that never answers, and look NAME up many times at
                    once; print a result, and wait for a signal
     map NAME       map that file, and print its start
     watch NAME     order notices about DIRECTORY, and then about that file; print the ids of the
                    first ones
     pose NAME      lock that file and claim a new terminal of the machine at DIRECTORY, in the
                    name of a socket there, and then of this process; print the four results.  With
                    SOCKETS=SERVER, that server makes the socket

   DIRECTORY is first made a root of its own, as netmsg does for a peer. Prints "text TEXT" (the
   start of the file found), "directory", "elsewhere NAME" (to be looked up in the caller's own
   tree) or "error N".  */
#include "box.h"
#include "message.h"
#include "netmsg/file_messages.h"
#include "node/posix/include/hurd_abi.h"
#include "tests/node/new_port.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>
#include <hurd/socket.h>
#include <hurd/term.h>
#include <hurd/terminal.h>
#include <mach.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#define WIRE_READ 1 /* O_READ, as messages carry it */
#define TEXT_BYTES_MAX 60
#define CROWD_ROOTS 600
#define CROWD_ROOTS_KEPT 4
#define SILENT_LOOKUPS 100 /* more than tmpfs lets wait for one translator */
#define BOX_WAIT_MS 10000
#define ERROR_NUMBER(result) ((result) & 0x3fff)

static int
say_error (kern_return_t result)
{
  printf ("error %d\n", ERROR_NUMBER (result));
  return 0;
}

static kern_return_t
find (file_t start, const char *name, int flags, retry_type *retry, char *rest, mach_port_t *port)
{
  string_t path = "";

  strncpy (path, name, sizeof path - 1);
  return dir_lookup (start, path, flags, 0, retry, rest, port);
}

static int
look (file_t start, const char *name)
{
  string_t rest;
  retry_type retry;
  mach_port_t port;
  char text[TEXT_BYTES_MAX + 1] = "", *data = text;
  mach_msg_type_number_t bytes = TEXT_BYTES_MAX;
  kern_return_t result = find (start, name, WIRE_READ, &retry, rest, &port);

  if (result != KERN_SUCCESS)
    return say_error (result);
  if (retry != FS_RETRY_NORMAL || rest[0] != 0)
    {
      printf ("elsewhere %s\n", rest);
      return 0;
    }
  result = io_read (port, &data, &bytes, 0, TEXT_BYTES_MAX);
  if (result != KERN_SUCCESS)
    puts ("directory");
  else
    printf ("text %.*s\n", (int)strcspn (data, "\n"), data);
  return 0;
}

/* DIRECTORY was opened below a root of its own, and then moved out of that root. It must not lead
   out of it.  */
static int
escape (file_t root, const char *name)
{
  file_t outer, inner, own;
  string_t rest, from = "inner", to = "moved";
  retry_type retry;
  kern_return_t result;

  dir_mkdir (root, "outer", 0777);
  result = find (root, "outer", WIRE_READ, &retry, rest, &outer);
  if (result != KERN_SUCCESS)
    return say_error (result);
  dir_mkdir (outer, "inner", 0777);
  result = file_reparent (outer, MACH_PORT_NULL, &own);
  if (result == KERN_SUCCESS)
    result = find (own, "inner", WIRE_READ, &retry, rest, &inner);
  if (result == KERN_SUCCESS)
    result = dir_rename (outer, from, root, to, 0);
  return result == KERN_SUCCESS ? look (inner, name) : say_error (result);
}

/* More than 512 numbers travel out of line.  */
static int
ask_as_users (const char *path, unsigned count)
{
  file_t below = file_name_lookup (path, O_NOTRANS, 0);
  unsigned *users = calloc (count, sizeof *users);
  mach_port_t control, root;
  string_t rest;
  retry_type retry;
  kern_return_t result = file_get_translator_cntl (below, &control);

  if (result == KERN_SUCCESS)
    result = fsys_getroot (control, getcrdir (), MACH_MSG_TYPE_COPY_SEND, users, count, users, 1,
                           WIRE_READ, &retry, rest, &root);
  if (result != KERN_SUCCESS)
    return say_error (result);
  puts ("directory");
  return 0;
}

static mach_port_t
root_in (const char *mount, file_t above)
{
  mach_port_t control, root;
  unsigned administrator = 0;
  string_t rest;
  retry_type retry;

  if (file_get_translator_cntl (file_name_lookup (mount, O_NOTRANS, 0), &control) != KERN_SUCCESS
      || fsys_getroot (control, above, MACH_MSG_TYPE_COPY_SEND, &administrator, 1, &administrator,
                       1, 0, &retry, rest, &root)
             != KERN_SUCCESS)
    return MACH_PORT_NULL;
  return root;
}

static int
compare_parents (const char *mount, const char *above)
{
  file_t narrow = MACH_PORT_NULL, again = file_name_lookup (above, O_RDONLY, 0);
  mach_port_t first = root_in (mount, file_name_lookup (above, O_RDONLY, 0)), second, third;

  file_reparent (again, MACH_PORT_NULL, &narrow);
  second = root_in (mount, again);
  third = root_in (mount, narrow);
  if (first == MACH_PORT_NULL || second == MACH_PORT_NULL || third == MACH_PORT_NULL)
    puts ("error");
  else
    printf ("%s %s\n", second == first ? "same" : "other", third == first ? "same" : "other");
  return 0;
}

/* Every second parent is a root of its own, so the translator tells each one to its host.  */
static int
crowd (const char *mount, const char *above)
{
  unsigned roots = 0;

  for (unsigned i = 0; i < CROWD_ROOTS; i++)
    {
      file_t plain = file_name_lookup (above, O_RDONLY, 0), narrow = MACH_PORT_NULL, root;

      file_reparent (plain, MACH_PORT_NULL, &narrow);
      root = root_in (mount, i % 2 == 0 ? plain : narrow);
      roots += root != MACH_PORT_NULL;
      mach_port_deallocate (mach_task_self (), plain);
      mach_port_deallocate (mach_task_self (), narrow);
      if (i >= CROWD_ROOTS_KEPT)
        mach_port_deallocate (mach_task_self (), root);
    }
  printf ("%u\n", roots);
  fflush (stdout);
  return pause ();
}

static kern_return_t
use_deputy (file_t directory, const char *server)
{
  mach_port_t address, end;
  retry_type retry;
  string_t rest;
  kern_return_t result
      = socket_fabricate_address (file_name_lookup (server, 0, 0), AF_UNIX, &address);

  if (result == KERN_SUCCESS)
    result = fsys_getroot (address, directory, MACH_MSG_TYPE_COPY_SEND, NULL, 0, NULL, 0, WIRE_READ,
                           &retry, rest, &end);
  return result != KERN_SUCCESS ? result : dir_unlink (end, "victim");
}

static bool
is_forbidden (kern_return_t result)
{
  return ERROR_NUMBER (result) == EPERM
         || (getenv ("RO") != NULL && ERROR_NUMBER (result) == EROFS);
}

/* A file server has the directories in which other machines have mounted it.  */
static int
smuggle (file_t directory, pid_t server)
{
  mach_port_t task = MACH_PORT_NULL, *names = NULL, right;
  mach_port_type_t *types = NULL;
  mach_msg_type_name_t type;
  unsigned count = 0, type_count = 0, done = 0, forbidden = 0;

  proc_pid2task (getproc (), server, &task);
  mach_port_names (task, &names, &count, &types, &type_count);
  for (unsigned i = 0; i < count; i++)
    if (mach_port_extract_right (task, names[i], MACH_MSG_TYPE_COPY_SEND, &right, &type) == 0)
      {
        kern_return_t result = dir_rename (directory, "moving", right, "moved", 0);

        if (is_forbidden (result) && getenv ("DEPUTY") != NULL)
          result = use_deputy (right, getenv ("DEPUTY"));
        done += result == KERN_SUCCESS;
        forbidden += is_forbidden (result);
      }
  printf ("done %u, forbidden %u\n", done, forbidden);
  return 0;
}

/* Sends request ID with the arguments of an io_seek that moves on by one byte.  */
static void
send_seek (file_t file, int id, mach_port_t reply)
{
  struct
  {
    mach_msg_header_t header;
    struct number_item offset;
    struct int_item whence;
  } request = { { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_COPY_SEND),
                  .msgh_remote_port = file,
                  .msgh_local_port = reply,
                  .msgh_id = id },
                number_item (1),
                int_item (SEEK_CUR) };

  mach_msg (&request.header, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static int
bounce (const char *name)
{
  enum { SHUTDOWN = 40000, FIRST_MS = 3000, LATER_MS = 300 };
  int fd = open (name, O_RDONLY | O_CREAT, 0600); /* O_CREAT keeps the mount's cache out */
  mach_port_t file = getdport (fd), own = new_port ();
  mach_msg_header_t reply[4];

  send_seek (file, SHUTDOWN - REPLY_OFFSET, own);
  send_seek (file, IO_SEEK, file);
  send_seek (file, IO_SEEK, own);
  printf ("replies");
  for (int ms = FIRST_MS;
       mach_msg (reply, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof reply, own, ms, 0) == 0;
       ms = LATER_MS)
    printf (" %d", reply->msgh_id);
  printf (", position %ld\n", (long)lseek (fd, 0, SEEK_CUR));
  return 0;
}

static int
echo (file_t file, char *ids)
{
  enum { LIMIT_MS = 5000 };

  printf ("replies");
  for (char *id; (id = strsep (&ids, ",")) != NULL;)
    {
      mach_port_t reply = mach_reply_port ();
      mig_reply_header_t message = { .Head = {
                                         .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND,
                                                                      MACH_MSG_TYPE_MAKE_SEND_ONCE),
                                         .msgh_remote_port = file,
                                         .msgh_local_port = reply,
                                         .msgh_id = atoi (id) - REPLY_OFFSET,
                                     } };

      if (mach_msg (&message.Head, MACH_SEND_MSG | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
                    sizeof message.Head, sizeof message, reply, LIMIT_MS, MACH_PORT_NULL)
          == MACH_MSG_SUCCESS)
        printf (" %d", message.Head.msgh_id);
    }
  putchar ('\n');
  return 0;
}

/* Returns the place at which BOX keeps RIGHT, or BOX_NOTHING.  */
static int32_t
give_to_box (mach_port_t box, mach_port_t right, mach_msg_type_name_t disposition)
{
  static struct message message;
  int32_t status, place = BOX_NOTHING;

  message_begin (&message, BOX_KEEP);
  message_add_right (&message, right, disposition);
  if (message_call (&message, box, BOX_WAIT_MS) == MACH_MSG_SUCCESS
      && message_next_int (&message, &status))
    message_next_int (&message, &place);
  return place;
}

/* netmsg asks the port's server about request ID.  That question stays unanswered.  */
static bool
move_asked_port (mach_port_t box, int id)
{
  static struct message message;
  mach_port_t port = new_port ();

  message_begin (&message, BOX_SEND);
  message_add_int (&message, give_to_box (box, port, MACH_MSG_TYPE_MOVE_SEND));
  message_add_int (&message, id);
  message_add_int (&message, 0);
  message_add_int (&message, 1);
  return message_call (&message, box, BOX_WAIT_MS) == MACH_MSG_SUCCESS
         && message_receive (&message, port, BOX_WAIT_MS) == MACH_MSG_SUCCESS
         && give_to_box (box, port, MACH_MSG_TYPE_MOVE_RECEIVE) != BOX_NOTHING;
}

static int
invent (file_t directory, const char *path)
{
  file_t file = file_name_lookup (path, O_RDONLY, 0), root;
  mach_port_t readable, writable;

  say_error (file_reparent (
      directory, io_map (file, &readable, &writable) == KERN_SUCCESS ? readable : file, &root));
  fflush (stdout);
  return pause ();
}

static int
look_below_silence (file_t directory, const char *name)
{
  mach_port_t silent = new_port (), reply = mach_reply_port (), root = MACH_PORT_NULL;
  io_statbuf_t status;

  file_reparent (directory, silent, &root);
  for (int i = 0; i < SILENT_LOOKUPS; i++)
    {
      struct
      {
        mach_msg_header_t header;
        mach_msg_type_t name_type;
        string_t name;
        struct int_item flags, mode;
      } request = {
        .header
        = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
            .msgh_remote_port = root,
            .msgh_local_port = reply,
            .msgh_id = DIR_LOOKUP },
        .name_type = ITEM_TYPE (MACH_MSG_TYPE_STRING_C, 8, sizeof (string_t)),
        .flags = int_item (0),
        .mode = int_item (0),
      };

      strncpy (request.name, name, sizeof request.name - 1);
      mach_msg (&request.header, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL);
    }
  say_error (io_stat (root, &status));
  fflush (stdout);
  return pause ();
}

static int
map (const char *name)
{
  const char *text = mmap (NULL, TEXT_BYTES_MAX, PROT_READ, MAP_SHARED, open (name, O_RDONLY), 0);

  if (text == MAP_FAILED)
    return say_error (errno);
  printf ("text %.*s\n", (int)strcspn (text, "\n"), text);
  return 0;
}

static int
first_notice (kern_return_t (*order) (file_t, mach_port_t, mach_msg_type_name_t), file_t file)
{
  enum { LIMIT_MS = 5000 };
  static struct message message;
  mach_port_t watcher = new_port ();

  order (file, watcher, MACH_MSG_TYPE_COPY_SEND);
  return message_receive (&message, watcher, LIMIT_MS) == 0 ? message.header.msgh_id : 0;
}

static int
watch (file_t directory, const char *name)
{
  printf ("notices %d", first_notice (dir_notice_changes, directory));
  printf (" %d\n",
          first_notice (file_notice_changes, file_name_lookup_under (directory, name, 0, 0)));
  return 0;
}

/* Prints the results of a lock on NAME, and of a claim of a new terminal, by the port PROCESS.  */
static void
pose_as (mach_port_t process, const char *name)
{
  flock_t lock = { .l_type = HURD_F_RDLCK };
  string_t path = "/";
  mach_port_t ctty;

  kern_return_t locked = file_record_lock (file_name_lookup (name, O_RDONLY, 0), HURD_F_SETLK64,
                                           &lock, process, MACH_MSG_TYPE_COPY_SEND);
  term_get_peername (file_name_lookup ("dev/pts/ptmx", O_RDWR, 0), path);
  kern_return_t claimed = terminal_claim (file_name_lookup (path + 1, O_RDWR | O_NOCTTY, 0),
                                          process, MACH_MSG_TYPE_COPY_SEND, getpid (), &ctty);
  printf (" %d %d", ERROR_NUMBER (locked), ERROR_NUMBER (claimed));
}

static int
pose (const char *name)
{
  mach_port_t socket = MACH_PORT_NULL, identity = MACH_PORT_NULL;
  file_t server = file_name_lookup (getenv ("SOCKETS") ?: "servers/socket/1", 0, 0);
  kern_return_t result
      = socket_create (server, SOCK_STREAM, 0, &socket) ?: proc_identity (getproc (), &identity);

  if (result != KERN_SUCCESS)
    return say_error (result);
  fputs ("errors", stdout);
  pose_as (socket, name);
  pose_as (identity, name);
  return puts ("") < 0;
}

int
main (int argc, char **argv)
{
  file_t directory, root;
  kern_return_t result;

  if (argc != 4)
    {
      fprintf (stderr,
               "usage: raw-lookup look|escape|users|parents|crowd|smuggle|deputy|bounce|echo|"
               "move|invent|silent|map|watch|pose DIRECTORY NAME\n");
      return 2;
    }
  if (strcmp (argv[1], "users") == 0)
    return ask_as_users (argv[2], atoi (argv[3]));
  if (strcmp (argv[1], "parents") == 0)
    return compare_parents (argv[2], argv[3]);
  if (strcmp (argv[1], "crowd") == 0)
    return crowd (argv[2], argv[3]);
  directory = file_name_lookup (argv[2], O_RDONLY, 0);
  if (directory == MACH_PORT_NULL)
    {
      perror (argv[2]);
      return 1;
    }
  if (strcmp (argv[1], "bounce") == 0)
    return chdir (argv[2]) || bounce (argv[3]);
  if (strcmp (argv[1], "map") == 0)
    return chdir (argv[2]) || map (argv[3]);
  if (strcmp (argv[1], "pose") == 0)
    return chdir (argv[2]) || pose (argv[3]);
  if (strcmp (argv[1], "watch") == 0)
    return watch (directory, argv[3]);
  if (strcmp (argv[1], "invent") == 0)
    return invent (directory, argv[3]);
  if (strcmp (argv[1], "silent") == 0)
    return look_below_silence (directory, argv[3]);
  if (strcmp (argv[1], "echo") == 0)
    return echo (directory, argv[3]);
  if (strcmp (argv[1], "move") == 0)
    return puts (move_asked_port (directory, atoi (argv[3])) ? "moved" : "stuck") < 0;
  if (strcmp (argv[1], "deputy") == 0)
    {
      if (getenv ("RELAYED") != NULL)
        say_error (file_reparent (file_name_lookup (getenv ("RELAYED"), 0, 0), directory, &root));
      return say_error (use_deputy (directory, argv[3]));
    }
  if (strcmp (argv[1], "smuggle") == 0)
    return smuggle (directory, atoi (argv[3]));
  result = file_reparent (directory, MACH_PORT_NULL, &root);
  if (result != KERN_SUCCESS)
    return say_error (result);
  return strcmp (argv[1], "escape") == 0 ? escape (root, argv[3]) : look (root, argv[3]);
}
