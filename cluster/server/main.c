/* SPDX-License-Identifier: GPL-2.0-or-later */
/* spread: the server that finds slots for programs on all nodes of the cluster.  */
#define _GNU_SOURCE
#include "server.h"

#include "control_server.h"
#include "node_io_server.h"
#include "spread_server.h"
#include "status_server.h"

#include <errno.h>
#include <hurd/fsys.h>
#include <hurd_abi.h>
#include <mach/mig_errors.h>
#include <mach/notify.h>
#include <mach/task_special_ports.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

boolean_t control_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t node_io_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t spread_server (mach_msg_header_t *request, mach_msg_header_t *reply);
boolean_t node_status_server (mach_msg_header_t *request, mach_msg_header_t *reply);

enum {
  MESSAGE_BYTES = 8192,
  SLOTS_BESIDE_PROCESSORS = 1, /* while one program waits for its files, another one computes */
};

struct server server = { PTHREAD_MUTEX_INITIALIZER };
static mach_port_t control;

uint64_t
now_us (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000000 + now.tv_nsec / 1000;
}

mach_port_t
make_port (void)
{
  mach_port_t port;

  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &port) != KERN_SUCCESS)
    return MACH_PORT_NULL;
  if (mach_port_move_member (mach_task_self (), port, server.set) == KERN_SUCCESS)
    return port;
  destroy_port (port);
  return MACH_PORT_NULL;
}

void
destroy_port (mach_port_t port)
{
  if (MACH_PORT_VALID (port))
    mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
}

/* --- the engine's actions --------------------------------------------------------- */

static void
start_job (const struct place_action *action)
{
  mach_port_t slot = action->peer == PLACE_HERE ? slots_make (action->grant, PLACE_HERE)
                                                : offers_take (action->peer, action->grant);

  jobs_start (action->job, action->peer, slot);
}

static void
run (const struct place_action *action)
{
  mach_port_t slot = MACH_PORT_NULL;

  switch (action->kind)
    {
    case PLACE_SEND:
      if (place_is_offer (&action->message))
        slot = slots_make (action->message.grant, action->peer);
      peers_send (action->peer, &action->message, slot);
      break;
    case PLACE_START:
      start_job (action);
      break;
    case PLACE_LOST: /* the process server tells the parent */
    case PLACE_END:  /* netmsg ends the programs of a lost peer */
      break;
    }
}

void
run_actions (void)
{
  struct place_action action;

  do
    while (place_next (server.place, &action))
      run (&action);
  while (jobs_forget () || slots_free_one () || peers_drop_stuck () || peers_tell_usable ());
}

/* --- requests --------------------------------------------------------------------- */

kern_return_t
S_spread_slot (mach_port_t door, mach_port_t reply, mach_msg_type_name_t reply_type, string_t node,
               mach_port_t *machine, mach_msg_type_name_t *machine_type, mach_port_t *exec,
               mach_msg_type_name_t *exec_type, mach_port_t *slot, mach_msg_type_name_t *slot_type)
{
  /* The reply has a right to a node's root directory, with root's access.  */
  return door == server.door ? jobs_add (reply, reply_type) : HURD_EPERM;
}

kern_return_t
S_spread_count (mach_port_t door, int *slots, int *unknown)
{
  unsigned count, missing;

  mounts_connect ();
  mounts_count (&count, &missing);
  *slots = server.slots + count;
  *unknown = missing;
  return 0;
}

kern_return_t
S_node_status (mach_port_t door, int *slots, int *used, int *load)
{
  struct place_counts counts;
  double average = 0;

  getloadavg (&average, 1);
  place_count (server.place, now_us (), &counts);
  *slots = counts.slow ? 0 : counts.slots;
  *used = counts.slots_busy;
  *load = MIN (average * 1000, INT_MAX);
  return 0;
}

kern_return_t
S_fsys_getroot (mach_port_t port, mach_port_t dotdot, const_idarray_t uids,
                mach_msg_type_number_t uid_count, const_idarray_t gids,
                mach_msg_type_number_t gid_count, int flags, retry_type *retry, string_t retry_name,
                mach_port_t *file, mach_msg_type_name_t *file_type)
{
  drop_port (dotdot);
  *retry = FS_RETRY_NORMAL;
  retry_name[0] = '\0';
  *file = hurd_ids_are_root (uids, uid_count) ? server.door : server.visitors;
  *file_type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

kern_return_t
S_fsys_goaway (mach_port_t port, int flags)
{
  exit (0);
}

/* So that the directory it is in can be listed.  */
kern_return_t
S_io_stat (mach_port_t door, io_statbuf_t *status)
{
  *status = (io_statbuf_t){
    .st_fstype = FSTYPE_MISC,
    .st_mode = S_IFCHR | 0555,
    .st_nlink = 1,
    .st_ino = 1,
    .st_fsid = getpid (),
    .st_blksize = vm_page_size,
  };
  return 0;
}

static bool
take_notice (const mach_msg_header_t *request)
{
  /* The kernel's notification comes to a send-once right.  */
  if (request->msgh_id == MACH_NOTIFY_NO_SENDERS
      && MACH_MSGH_BITS_LOCAL (request->msgh_bits) == MACH_MSG_TYPE_PORT_SEND_ONCE)
    return slots_no_senders (request->msgh_local_port);
  if (request->msgh_local_port != server.notices)
    return false;
  if (request->msgh_id == MACH_NOTIFY_DEAD_NAME)
    {
      mach_port_t right = ((const mach_dead_name_notification_t *)request)->not_port;

      peers_dead (right);
      drop_port (right);
    }
  return true;
}

void
send_reply (mach_msg_header_t *request, mig_reply_header_t *reply)
{
  if (reply->RetCode == MIG_NO_REPLY)
    return;
  /* An unused right in a refused request would stay here.  */
  if (reply->RetCode != KERN_SUCCESS && request->msgh_bits & MACH_MSGH_BITS_COMPLEX)
    {
      request->msgh_remote_port = MACH_PORT_NULL;
      mach_msg_destroy (request);
    }
  if (!MACH_PORT_VALID (reply->Head.msgh_remote_port)
      || mach_msg (&reply->Head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, reply->Head.msgh_size, 0,
                   MACH_PORT_NULL, 0, MACH_PORT_NULL)
             != MACH_MSG_SUCCESS)
    mach_msg_destroy (&reply->Head);
}

static void
take_request (mach_msg_header_t *request, mig_reply_header_t *reply)
{
  bool known = request->msgh_local_port == control
                   ? control_server (request, &reply->Head)
                   : spread_server (request, &reply->Head)
                         || node_status_server (request, &reply->Head)
                         || node_io_server (request, &reply->Head);

  if (!known)
    reply->RetCode = MIG_BAD_ID;
  send_reply (request, reply);
}

/* Returns the milliseconds until something is due, at most a second.  */
static unsigned
patience_ms (void)
{
  uint64_t now = now_us (), due = place_deadline (server.place), jobs_due = jobs_deadline ();

  due = jobs_due < due ? jobs_due : due;
  if (due <= now)
    return 0;
  return due - now < 1000000 ? (due - now) / 1000 + 1 : 1000;
}

/* Tells whether the receive with RESULT has brought a REQUEST to serve.  If not, the caller has
   nothing to free.  */
static bool
can_be_served (mach_msg_return_t result, mach_msg_header_t *request)
{
  if (mach_msg_arrived_broken (result, request) || result != MACH_MSG_SUCCESS
      || !mach_msg_request_is_here (request, NULL))
    return false;
  if (mach_msg_request_is_sound (request))
    return true;
  mach_msg_destroy (request);
  return false;
}

static void
serve (void)
{
  union
  {
    mach_msg_header_t head;
    char room[MESSAGE_BYTES];
  } request;
  union
  {
    mig_reply_header_t head;
    char room[MESSAGE_BYTES];
  } reply;

  pthread_mutex_lock (&server.lock);
  for (;;)
    {
      unsigned patience = patience_ms ();
      mach_msg_return_t result;

      pthread_mutex_unlock (&server.lock);
      result = mach_msg (&request.head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof request,
                         server.set, patience, MACH_PORT_NULL);
      bool arrived = can_be_served (result, &request.head);
      pthread_mutex_lock (&server.lock);
      if (arrived && !pulse_take (&request.head) && !take_notice (&request.head)
          && !peers_take (&request.head) && !processes_take (&request.head))
        take_request (&request.head, &reply.head);
      place_tick (server.place, now_us ());
      run_actions ();
      jobs_expire ();
      run_actions ();
      offers_drop_unused ();
    }
}

/* --- the start -------------------------------------------------------------------- */

static unsigned
processors (void)
{
  struct host_basic_info info;
  mach_msg_type_number_t count = HOST_BASIC_INFO_COUNT;

  return host_info (mach_host_self (), HOST_BASIC_INFO, (host_info_t)&info, &count) == KERN_SUCCESS
                 && info.avail_cpus > 0
             ? info.avail_cpus
             : 1;
}

static void *
allocate (void *unused, size_t bytes)
{
  return malloc (bytes);
}

static void
release (void *unused, void *memory, size_t bytes)
{
  free (memory);
}

static bool
start_engine (void)
{
  const struct dr_alloc alloc = { allocate, release, NULL };
  struct place_config config = {
    .slots = server.slots,
    .peers_max = PEERS_MAX,
    .jobs_max = JOBS_MAX,
    .ask_all_us = ASK_ALL_US,
    .offer_us = OFFER_US,
    .spare_us = SPARE_US,
    .late_us = PULSE_LATE_US,
    .seed = now_us () ^ (uint64_t)getpid () << 40,
  };

  server.place = place_new (&config, &alloc);
  return server.place != NULL;
}

/* Tells the process that started the server where its control port is.  */
static int
announce (void)
{
  mach_port_t bootstrap = MACH_PORT_NULL, real_node = MACH_PORT_NULL;
  int error;

  task_get_special_port (mach_task_self (), TASK_BOOTSTRAP_PORT, &bootstrap);
  if (!MACH_PORT_VALID (bootstrap))
    return HURD_EOPNOTSUPP;
  mach_port_insert_right (mach_task_self (), control, control, MACH_MSG_TYPE_MAKE_SEND);
  error = fsys_startup (bootstrap, 0, control, MACH_MSG_TYPE_MOVE_SEND, &real_node);
  drop_port (bootstrap);
  drop_port (real_node);
  return error;
}

int
main (int argc, char **argv)
{
  char *end = "";

  server.slots = argc == 2 ? strtoul (argv[1], &end, 10) : processors () + SLOTS_BESIDE_PROCESSORS;
  if (argc > 2 || *end != '\0' || server.slots > SLOTS_MAX)
    {
      fprintf (stderr, "usage: settrans /servers/spread /hurd/spread [SLOTS]\n"
                       "Finds slots for programs on all nodes. This node runs SLOTS at once; by "
                       "default one more than\nit has processors. See spread(1).\n");
      return argc == 2 && strcmp (argv[1], "--help") == 0 ? 0 : 2;
    }
  gethostname (server.name, sizeof server.name - 1);
  if (mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &server.set)
      || (server.door = make_port ()) == MACH_PORT_NULL
      || (server.visitors = make_port ()) == MACH_PORT_NULL
      || (server.notices = make_port ()) == MACH_PORT_NULL
      || (control = make_port ()) == MACH_PORT_NULL || !start_engine () || !pulse_start ()
      || announce () != 0)
    {
      fprintf (stderr, "spread: cannot start; it has to be started as a translator\n");
      return 1;
    }
  serve ();
}
