/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "identity.h"

#include "message.h"

enum { USERS, AVAILABLE_USERS, GROUPS, AVAILABLE_GROUPS, ID_KINDS };

/* Gives PROXY to the remote side.  Returns a send right to an auth port with its ids, or
   MACH_PORT_NULL.  */
static auth_t
meet_remote (mach_port_t rendezvous, mach_port_t proxy)
{
  auth_t own = getauth (), result = MACH_PORT_NULL;
  idarray_t ids[ID_KINDS] = { NULL };
  mach_msg_type_number_t counts[ID_KINDS] = {};

  if (auth_server_authenticate (own, rendezvous, MACH_MSG_TYPE_COPY_SEND, proxy,
                                MACH_MSG_TYPE_MAKE_SEND, &ids[USERS], &counts[USERS],
                                &ids[AVAILABLE_USERS], &counts[AVAILABLE_USERS], &ids[GROUPS],
                                &counts[GROUPS], &ids[AVAILABLE_GROUPS], &counts[AVAILABLE_GROUPS])
      == 0)
    auth_makeauth (own, NULL, MACH_MSG_TYPE_COPY_SEND, 0, ids[USERS], counts[USERS],
                   ids[AVAILABLE_USERS], counts[AVAILABLE_USERS], ids[GROUPS], counts[GROUPS],
                   ids[AVAILABLE_GROUPS], counts[AVAILABLE_GROUPS], &result);
  for (int kind = 0; kind < ID_KINDS; kind++)
    vm_deallocate (mach_task_self (), (vm_address_t)ids[kind], counts[kind] * sizeof (uid_t));
  right_drop (own);
  return result;
}

/* Proves the ids of AUTH to the process server.  */
static void
meet_process_server (struct stand_in *stand_in, auth_t auth)
{
  mach_port_t rendezvous = mach_reply_port ();
  process_t process;

  if (proc_reauthenticate (stand_in->process, rendezvous, MACH_MSG_TYPE_MAKE_SEND) == 0
      && auth_user_authenticate (auth, rendezvous, MACH_MSG_TYPE_MAKE_SEND, &process) == 0)
    {
      proc_reauthenticate_complete (process);
      right_drop (stand_in->process);
      stand_in->process = process;
    }
  mach_port_destroy (mach_task_self (), rendezvous);
}

void
identity_change (struct stand_in *stand_in, mach_port_t rendezvous)
{
  auth_t auth = meet_remote (rendezvous, stand_in ? stand_in->process_proxy : MACH_PORT_NULL);

  if (stand_in != NULL && auth != MACH_PORT_NULL)
    meet_process_server (stand_in, auth);
  right_drop (auth);
}
