/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The names that netmsg keeps for sockets in mounted directories, on a GNU/Hurd.  The files and the
   local addresses are real.  Plain ports stand for the remote addresses, which get no messages.  */
#include "netmsg/socket_names.h"

#include "netmsg/hurd_numbers.h"
#include "netmsg/limits.h"
#include "tests/node/new_port.h"
#include "tests/node/posix/check.h"

#include <fcntl.h>
#include <hurd.h>
#include <unistd.h>

enum { KEPT, REMOVED, LOST, NAMES };

static mach_port_urefs_t
references (mach_port_t port)
{
  mach_port_urefs_t count = 0;

  mach_port_get_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, &count);
  return count;
}

int
main (void)
{
  struct socket_names *names = socket_names_create (NAMES);
  mach_port_t files[NAMES] = { file_name_lookup ("/etc/passwd", 0, 0),
                               getdport (creat ("/tmp/socket-name", 0600)), new_port () };
  mach_port_t remote[NAMES], local[NAMES], again, back;
  int error = 0;

  unlink ("/tmp/socket-name");
  for (int i = 0; i < NAMES; i++)
    error |= socket_names_local (names, 0, files[i], remote[i] = new_port (), &local[i]);
  check (error == 0 && local[KEPT] != local[REMOVED], "each name has an address of its own", "%#x",
         error);

  socket_names_sweep (names, SOCKET_NAME_CHECK_US - 1);
  check (references (remote[REMOVED]) == 2, "a new file has time to be linked", "it is forgotten");
  error = socket_names_local (names, 0, files[KEPT], new_port (), &again);
  check (error == WIRE_ENOBUFS, "a full table takes no more names", "%#x", error);

  mach_port_mod_refs (mach_task_self (), files[LOST], MACH_PORT_RIGHT_RECEIVE, -1);
  socket_names_sweep (names, SOCKET_NAME_CHECK_US);
  socket_names_sweep (names, SOCKET_NAME_CHECK_US);
  for (int i = REMOVED; i <= LOST; i++)
    check (references (remote[i]) == 1 && references (local[i]) == 1,
           i == LOST ? "a lost file's name is forgotten" : "a removed file's name is forgotten",
           "%u and %u references", references (remote[i]), references (local[i]));
  error = socket_names_local (names, 0, files[KEPT], new_port (), &again);
  check (error == 0, "a forgotten name makes room", "%#x", error);

  error = socket_names_local (names, 0, files[KEPT], remote[KEPT], &again);
  check (error == 0 && again == local[KEPT], "a name keeps its address", "%#x", error);
  back = socket_names_remote (names, local[KEPT]);
  check (back == remote[KEPT] && references (back) == 3, "the local address leads back", "to %u",
         back);
  back = socket_names_remote (names, new_port ());
  check (back == MACH_PORT_NULL, "another address leads nowhere", "to %u", back);
  return check_result ("netmsg-sockets");
}
