/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A program cannot make a server keep memory, ports or references without a limit.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/ifsock.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd/socket.h>
#include <hurd_abi.h>
#include <netinet/in.h>
#include <pty.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include "core/place/place.h"
#include "check.h"
#include "select_request.h"
#include "silent.h"
#include "tasks.h"

enum {
  MEGABYTE = 1 << 20,
  ROUNDS = 16,
  FILES = 50,
  REFERENCES = 20000, /* more than a server keeps to one right */
  RIGHTS_OF_MESSAGE = 64,
  CONNECTIONS = 140, /* more than the longest backlog */
  PIPE_BYTES = 1 << 16,
  IO_READ = 21001,
  IO_DUPLICATE = 21016,
  SOCKET_ACCEPT = 26002,
  SPREAD_SLOT = 480000,
  SPREAD_GREETING = 481000,
};

static char data[MEGABYTE];
static mach_port_t rights[REFERENCES];

/* Returns the bytes of the address space of task_of (NAME).  */
static long
bytes_of (const char *name)
{
  struct task_basic_info info = {};

  task_info (task_of (name), TASK_BASIC_INFO, (task_info_t)&info,
             &(unsigned){ TASK_BASIC_INFO_COUNT });
  return info.virtual_size;
}

static void
check_growth (const char *name, const char *server, long before, long most)
{
  long now = bytes_of (server);

  check (before > 0 && now - before < most, name, "%ld bytes became %ld", before, now);
}

static void *
write_much (void *fd)
{
  write ((long)fd, data, sizeof data);
  return NULL;
}

static void
test_terminal (void)
{
  int master, slave;

  openpty (&master, &slave, NULL, NULL, NULL);
  long before = bytes_of ("terminal");
  start_thread (write_much, (void *)(long)slave);
  for (int i = 0; i < ROUNDS; i++)
    {
      usleep (10000);
      read (master, data, sizeof data);
    }
  check_growth ("writes to a slow terminal leave no memory", "terminal", before, 2 * MEGABYTE);
}

static void
test_startup (void)
{
  mach_port_t server = file_name_lookup ("/servers/startup", 0, 0);
  long before = bytes_of ("init");
  int error = 0;

  memset (data, 'x', sizeof data - 1);
  strcpy (data, "/missing");
  for (int i = 0; i < 6; i++)
    error = fsys_forward (server, silent_port (), MACH_MSG_TYPE_COPY_SEND, data, sizeof data);
  check (error == HURD_ENOENT, "init looks for a translator", "error %#x", error);
  check_growth ("... and frees its arguments", "init", before, 4 * MEGABYTE);
}

static mach_port_t
full_port (void)
{
  mach_port_t port = silent_port ();

  mach_port_set_qlimit (mach_task_self (), port, 0);
  return port;
}

/* Sends the request ID with two numbers, or with none, whose answer finds no room.  */
static void
ask_in_vain (mach_port_t server, mach_msg_id_t id, const long *numbers)
{
  const mach_msg_type_t type = {
    .msgt_name = MACH_MSG_TYPE_INTEGER_64, .msgt_size = 64, .msgt_number = 1, .msgt_inline = TRUE
  };
  struct
  {
    mach_msg_header_t head;
    struct
    {
      mach_msg_type_t type;
      long number;
    } items[2];
  } request = { { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_COPY_SEND),
                  .msgh_remote_port = server,
                  .msgh_local_port = full_port (),
                  .msgh_id = id },
                { { type, numbers ? numbers[0] : 0 }, { type, numbers ? numbers[1] : 0 } } };

  mach_msg (&request.head, MACH_SEND_MSG, numbers ? sizeof request : sizeof request.head, 0,
            MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static void
test_untaken_data (void)
{
  int ends[2];

  pipe2 (ends, O_NONBLOCK);
  long before = bytes_of ("pflocal");
  for (int i = 0; i < FILES; i++)
    {
      write (ends[1], data, PIPE_BYTES);
      ask_in_vain (getdport (ends[0]), IO_READ, (const long[]){ -1, PIPE_BYTES });
    }
  check_growth ("data that a reader does not take leaves no memory", "pflocal", before, MEGABYTE);
}

static int
send_ports (mach_port_t socket, const mach_port_t *ports, int count)
{
  vm_size_t sent;

  return socket_send (socket, MACH_PORT_NULL, HURD_MSG_DONTWAIT, "x", 1, ports,
                      MACH_MSG_TYPE_COPY_SEND, count, "", 0, &sent);
}

static int
send_rights (int fd, int count)
{
  return send_ports (getdport (fd), rights, count);
}

static void
test_local_sockets (void)
{
  long before = bytes_of ("pflocal");
  int ends[2], error = HURD_EAGAIN;

  socketpair (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, ends);
  while (write (ends[0], "x", 1) == 1 && send_rights (ends[0], 1) == 0)
    continue;
  check_growth ("single bytes between rights need little memory", "pflocal", before, MEGABYTE / 4);
  for (int i = 0; i < ROUNDS && error == HURD_EAGAIN; i++)
    {
      socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
      while ((error = send_rights (ends[0], RIGHTS_OF_MESSAGE)) == 0)
        continue;
    }
  check (error == HURD_ETOOMANYREFS, "sockets limit the references to a right", "error %#x", error);
}

static void
test_exec (void)
{
  static const string_t path = "/bin/true";
  int error = exec_exec_paths (file_name_lookup ("/servers/exec", 0, 0),
                               file_name_lookup (path, O_READ, 0), MACH_MSG_TYPE_COPY_SEND,
                               mach_task_self (), EXEC_NEWTASK, path, path, "", 0, "", 0, rights,
                               MACH_MSG_TYPE_COPY_SEND, REFERENCES, NULL, MACH_MSG_TYPE_COPY_SEND,
                               0, NULL, 0, NULL, 0, NULL, 0);

  check (error == HURD_ETOOMANYREFS, "so does exec", "error %#x", error);
}

static void
test_files (void)
{
  system ("settrans -ac /tmp/hoards /hurd/tmpfs");
  mach_port_t folder = file_name_lookup ("/tmp/hoards", 0, 0), file;
  bool failed = false;

  for (int i = 0; i < FILES && !failed; i++)
    failed = file_reparent (folder, rights[0], &file)
             || dir_mkfile (folder, HURD_O_WRITE, 0600, &file)
             || file_set_translator (file, FS_TRANS_SET, FS_TRANS_SET, 0, HURD_IFSOCK_TRANSLATOR,
                                     sizeof HURD_IFSOCK_TRANSLATOR, rights[0],
                                     MACH_MSG_TYPE_COPY_SEND);
  unsigned most = most_references (task_of ("tmpfs"));
  check (!failed && most > 0 && most < FILES, "tmpfs counts its uses of a right itself",
         "%u references", most);
  system ("settrans -fg /tmp/hoards; rm /tmp/hoards");
}

static void
test_network (void)
{
  struct sockaddr_in place = { AF_INET, 0, { htonl (INADDR_LOOPBACK) } };
  int listener = socket (AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), count = 0;
  mach_port_t port = getdport (listener), copy = MACH_PORT_NULL;

  bind (listener, (struct sockaddr *)&place, sizeof place);
  getsockname (listener, (struct sockaddr *)&place, &(socklen_t){ sizeof place });
  listen (listener, CONNECTIONS);
  for (int i = 0; i < CONNECTIONS; i++)
    {
      int fd = socket (AF_INET, SOCK_STREAM, 0);

      setsockopt (fd, SOL_SOCKET, SO_LINGER, &(struct linger){ 1, 0 }, sizeof (struct linger));
      connect (fd, (struct sockaddr *)&place, sizeof place);
      close (fd);
      io_duplicate (port, &copy);
    }
  while (close (accept (listener, NULL, NULL)) == 0)
    count++;
  check (count > 0 && count < CONNECTIONS, "a listener keeps few reset connections", "%d", count);
  check (copy == port, "a network socket has few ports", "each duplicate has its own");
}

static void
test_network_opens (void)
{
  mach_port_t file = file_name_lookup ("/servers/socket/2", O_NOTRANS, 0), control, root;
  int error = file_get_translator_cntl (file, &control);
  uid_t user = 1000;
  retry_type retry;
  string_t name;

  for (int i = 0; i < REFERENCES && !error; i++)
    error = fsys_getroot (control, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, &user, 1, &user, 1, 0,
                          &retry, name, &root);
  check (error == HURD_ENOBUFS && file_name_lookup ("/servers/socket/2", 0, 0),
         "a user's opens of the network end, and leave some to root", "error %#x", error);
}

static int
names_of (const char *server)
{
  mach_port_t *names = NULL;
  mach_port_type_t *types = NULL;
  unsigned count = 0, type_count = 0;

  mach_port_names (task_of (server), &names, &count, &types, &type_count);
  return count;
}

static void
test_untaken_connections (void)
{
  const struct sockaddr_un place = { AF_UNIX, "/tmp/hoards.socket" };
  int listener = socket (AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0), connected = 0;

  bind (listener, (struct sockaddr *)&place, sizeof place);
  listen (listener, 1);
  int before = names_of ("pflocal");
  for (int i = 0; i < FILES; i++)
    {
      int fd = socket (AF_UNIX, SOCK_STREAM, 0);

      connected += connect (fd, (struct sockaddr *)&place, sizeof place) == 0;
      ask_in_vain (getdport (listener), SOCKET_ACCEPT, NULL);
      close (accept (listener, NULL, NULL));
      close (fd);
    }
  int now = names_of ("pflocal");
  check (connected == FILES && before > 0 && now - before < FILES,
         "connections that a listener does not take leave no rights",
         "%d connections, %d names became %d", connected, before, now);
  unlink (place.sun_path);
}

static void
test_untaken_duplicate (void)
{
  struct sockaddr_in place = { AF_INET, 0, { htonl (INADDR_LOOPBACK) } };
  int fd = socket (AF_INET, SOCK_DGRAM, 0), next = socket (AF_INET, SOCK_DGRAM, 0);
  mach_port_t port = getdport (fd), copies[ROUNDS] = {};

  bind (fd, (struct sockaddr *)&place, sizeof place);
  for (int i = 0; i < ROUNDS; i++)
    io_duplicate (port, &copies[i]);
  ask_in_vain (port, IO_DUPLICATE, NULL);
  getsockname (fd, (struct sockaddr *)&place, &(socklen_t){ sizeof place });
  for (int i = 0; i < ROUNDS; i++)
    mach_port_deallocate (mach_task_self (), copies[i]);
  mach_port_deallocate (mach_task_self (), port);
  close (fd);
  int result = bind (next, (struct sockaddr *)&place, sizeof place);
  check (copies[ROUNDS - 1] == port && place.sin_port && result == 0,
         "a duplicate that nobody takes keeps no network socket", "bind: %s", strerror (errno));
  close (next);
}

/* Each ^R shows the whole line again, in the terminal server's only thread.  */
static void
test_reprints (void)
{
  enum { LETTERS = 4096, KEYS = 64, REPRINT = 'R' & 0x1f };
  vm_size_t taken = 0;
  int master, slave;

  openpty (&master, &slave, NULL, NULL, NULL);
  write (master, memset (data, 'x', LETTERS), LETTERS);
  io_write (getdport (master), memset (data, REPRINT, KEYS), KEYS, -1, &taken);
  check (taken > 0 && taken < KEYS, "a terminal takes few costly keys at once", "%zu", taken);
  check (write (master, data, KEYS) == KEYS, "... and write brings it the rest", "a short count");
}

static int
get_root (mach_port_t control, uid_t user, mach_port_t *root)
{
  retry_type retry;
  string_t name;

  return fsys_getroot (control, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, &user, 1, &user, 1, 0,
                       &retry, name, root);
}

/* A user takes all the memory that pflocal has for users, and then tries to get more.  */
static void
test_half_for_root (void)
{
  static const char path[] = "/tmp/hoards.node";
  static mach_port_t held[REFERENCES];
  mach_port_t control, family, own = MACH_PORT_NULL, of_file = MACH_PORT_NULL, port;
  int count = 0, error = 0;

  file_get_translator_cntl (file_name_lookup ("/servers/socket/1", O_NOTRANS, 0), &control);
  get_root (control, 1000, &family);
  socket_fabricate_address (family, HURD_AF_LOCAL, &own);
  mknod (path, S_IFSOCK | 0600, 0);
  ifsock_getsockaddr (file_name_lookup (path, O_NOTRANS, 0), &of_file);
  unlink (path);
  while (count < REFERENCES / 2 && !socket_create (family, SOCK_STREAM, 0, &held[count]))
    count++;
  for (int i = 0; i < CONNECTIONS && !(error = io_duplicate (held[0], &held[count])); i++)
    count++;
  check (error == HURD_ENFILE, "a user's duplicates count as the user's", "error %#x", error);
  error = socket_name (held[0], &port);
  check (error == HURD_ENFILE, "... and so do addresses", "error %#x", error);
  error = get_root (own, 0, &port);
  check (error == HURD_ENOMEM, "a user's address does not believe in root", "error %#x", error);
  error = get_root (of_file, 0, &port);
  check (error == HURD_ENOMEM, "... nor does that of a socket's file", "error %#x", error);
  mkfifo (path, 0600);
  check (close (open (path, O_RDWR)) == 0, "root still opens a named pipe", "%s", strerror (errno));
  unlink (path);
  while (count > 0)
    mach_port_deallocate (mach_task_self (), held[--count]);
}

/* Sends rights through ever more sockets of a user, until the server refuses them.  Closes the
   sockets, and returns the number of rights, or 0 if there was no refusal.  */
static long
fill_with_rights (void)
{
  mach_port_t control, family, held[ROUNDS][2], ports[RIGHTS_OF_MESSAGE];
  int error = HURD_EAGAIN, pairs = 0, ends[2];
  long count = 0;

  file_get_translator_cntl (file_name_lookup ("/servers/socket/1", O_NOTRANS, 0), &control);
  get_root (control, 1000, &family);
  for (; pairs < ROUNDS && error == HURD_EAGAIN; pairs++)
    {
      for (int i = 0; i < RIGHTS_OF_MESSAGE; i++)
        ports[i] = i ? ports[0] : silent_port ();
      socket_create (family, SOCK_STREAM, 0, &held[pairs][0]);
      socket_create (family, SOCK_STREAM, 0, &held[pairs][1]);
      socket_connect2 (held[pairs][0], held[pairs][1]);
      while ((error = send_ports (held[pairs][0], ports, RIGHTS_OF_MESSAGE)) == 0)
        count += RIGHTS_OF_MESSAGE;
    }
  socketpair (AF_UNIX, SOCK_STREAM, 0, ends);
  check (send_ports (getdport (ends[0]), ports, RIGHTS_OF_MESSAGE) == 0,
         "root sends rights beside those of a user", "it cannot");
  for (int i = 0; i < 2 * pairs; i++)
    mach_port_deallocate (mach_task_self (), held[i / 2][i % 2]);
  return error == HURD_ETOOMANYREFS ? count : 0;
}

static void
test_unread_rights (void)
{
  long first = fill_with_rights (), second = fill_with_rights ();

  check (first > 0 && second == first, "sockets hold only so many rights, until they are closed",
         "%ld rights, then %ld", first, second);
}

/* A user leaves ever more requests waiting for ever more sockets.  */
static void
test_waiters_of_users (void)
{
  enum { SOCKETS = 10, SELECTS_OF_SOCKET = 250 };
  mach_port_t control, family, held[SOCKETS], lone = silent_port (), reply = silent_port ();
  struct message answer;

  file_get_translator_cntl (file_name_lookup ("/servers/socket/1", O_NOTRANS, 0), &control);
  get_root (control, 1000, &family);
  for (int i = 0; i < SOCKETS; i++)
    {
      socket_create (family, SOCK_DGRAM, 0, &held[i]);
      for (int asked = 0; asked < (i ? SELECTS_OF_SOCKET : 1); asked++)
        ask_select (held[i], i ? reply : lone, MACH_MSG_TYPE_MAKE_SEND);
    }
  check (receive (reply, &answer, 500), "only so many requests of users wait for sockets",
         "all do");
  check (!receive (lone, &answer, 0), "... and a socket's only one stays", "it was ended");
  for (int i = 0; i < SOCKETS; i++)
    mach_port_deallocate (mach_task_self (), held[i]);
}

/* Everybody who may connect to a socket gets its address port.  */
static void
test_name_of_closed_socket (void)
{
  struct sockaddr_un name = { AF_UNIX, "/tmp/hoards.closed" };
  int owner = socket (AF_UNIX, SOCK_STREAM, 0), thief = socket (AF_UNIX, SOCK_STREAM, 0);
  int nameless = socket (AF_UNIX, SOCK_DGRAM, 0), second_thief = socket (AF_UNIX, SOCK_DGRAM, 0);
  mach_port_t of_file = MACH_PORT_NULL, unnamed = MACH_PORT_NULL;

  bind (owner, (struct sockaddr *)&name, sizeof name);
  ifsock_getsockaddr (file_name_lookup (name.sun_path, O_NOTRANS, 0), &of_file);
  mach_port_t port = getdport (nameless);
  socket_name (port, &unnamed);
  mach_port_deallocate (mach_task_self (), port);
  close (owner);
  close (nameless);
  usleep (50000); /* close does not wait for the server */
  int error = socket_bind (getdport (thief), of_file);
  check (error == HURD_EADDRINUSE, "nobody gets the name of a closed socket", "error %#x", error);
  error = socket_bind (getdport (second_thief), unnamed);
  check (error == HURD_EADDRINUSE, "... nor the address of one without a name", "error %#x", error);
  unlink (name.sun_path);
}

/* The kernel tells when the server drops the reply right of a greeting.  */
static void
test_spread (void)
{
  system ("settrans -ac /tmp/hoards /hurd/spread");
  mach_port_t reply = silent_port ();
  struct message notice;
  struct
  {
    mach_msg_header_t head;
    mach_msg_type_t port_type;
    mach_port_name_inlined_t port;
    mach_msg_type_t data_type;
    char data[PLACE_MESSAGE_BYTES];
  } note = {
    .head = { .msgh_bits = MACH_MSGH_BITS_COMPLEX
                           | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
              .msgh_remote_port = file_name_lookup ("/tmp/hoards", 0, 0),
              .msgh_local_port = reply,
              .msgh_id = SPREAD_GREETING },
    .port_type = { .msgt_name = MACH_MSG_TYPE_COPY_SEND,
                   .msgt_size = 64,
                   .msgt_number = 1,
                   .msgt_inline = TRUE },
    .data_type = { .msgt_name = MACH_MSG_TYPE_CHAR,
                   .msgt_size = 8,
                   .msgt_number = sizeof note.data,
                   .msgt_inline = TRUE },
  };
  ask_in_vain (note.head.msgh_remote_port, SPREAD_SLOT, NULL);
  int error
      = mach_msg (&note.head, MACH_SEND_MSG, sizeof note, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);

  check (!error && receive (reply, &notice, SILENT_LIMIT_MS),
         "spread keeps no reply rights, and waits for no client", "error %#x", error);
  system ("settrans -fg /tmp/hoards; rm /tmp/hoards");
}

int
main (void)
{
  alarm (60);
  rights[0] = silent_port ();
  for (int i = 1; i < REFERENCES; i++)
    rights[i] = rights[0];
  test_terminal ();
  test_startup ();
  test_untaken_data ();
  test_local_sockets ();
  test_exec ();
  test_files ();
  test_spread ();
  test_untaken_connections ();
  test_untaken_duplicate ();
  test_reprints ();
  test_unread_rights ();
  test_half_for_root ();
  test_waiters_of_users ();
  test_name_of_closed_socket ();
  test_network ();
  test_network_opens ();
  return check_result ("posix-hoards");
}
