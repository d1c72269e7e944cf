/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The node /servers/netmsg, by which other netmsg programs of this node find the running one.

   It is an active translator whose root is a control port.  An administrator gets the port that
   allows everything, any other user gets the port that allows only the status.  */
#include "service.h"

#include "border.h"
#include "file_cache.h"
#include "filesystem.h"
#include "find.h"
#include "fsys_server.h"
#include "hurd_numbers.h"
#include "netmsg/limits.h"
#include "netmsg_server.h"
#include "programs.h"
#include "root.h"

#include "mach/refuse.h"
#include "mach/unsent.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <mach.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define CONTROL_THREADS 8 /* started at once; more follow while mounts wait for their hosts */
#define SYNCS_MAX 4       /* threads that may wait for pagers */
#define REQUEST_BYTES_MAX 16384
#define REQUEST_RIGHTS_MAX 8
#define ID_NETMSG_STOP 470004

/* The running service.  MIG's routines get only a port as argument.  */
static struct service *running;
static mach_port_t requests; /* port set of the three control ports */

static bool
may_control (mach_port_t port)
{
  return port == running->control;
}

static kern_return_t
tell (bool good, const struct complaint *complaint, int *result, netmsg_text_t why)
{
  *result = good;
  snprintf (why, NETMSG_TEXT_BYTES, "%s", good ? "" : complaint->text);
  return KERN_SUCCESS;
}

kern_return_t
S_netmsg_settings (mach_port_t control, int *port, int *silence_seconds, netmsg_text_t key_file,
                   netmsg_text_t peers_file)
{
  if (__atomic_load_n (&running->stopping, __ATOMIC_SEQ_CST))
    return WIRE_ESHUTDOWN;
  *port = running->options->port;
  *silence_seconds = running->options->silence_seconds;
  snprintf (key_file, NETMSG_TEXT_BYTES, "%s", running->options->key_file);
  snprintf (peers_file, NETMSG_TEXT_BYTES, "%s", running->options->peers_file);
  return KERN_SUCCESS;
}

/* Only the end of its session takes a peer's rights to the old directory.  */
static void
take_back_served (void)
{
  for (size_t i = 0; i < running->peers.count; i++)
    if (running->members[i].session != 0 && running->members[i].peer->path[0] == 0)
      sessions_end (running, &running->members[i], false);
  sessions_handle_events (running);
}

kern_return_t
S_netmsg_serve (mach_port_t control, const_netmsg_text_t path, int *good, netmsg_text_t why)
{
  struct complaint complaint;
  mach_port_t file;

  if (!may_control (control))
    return WIRE_EPERM;
  file = root_open (path);
  if (file == MACH_PORT_NULL)
    {
      complain (&complaint, "cannot serve %s: %s; name another directory with -s", path,
                strerror (errno));
      return tell (false, &complaint, good, why);
    }
  mach_port_deallocate (mach_task_self (), file);
  bridge_enter (running->bridge);
  bool narrows
      = running->served[0] != 0 && strcmp (path, running->served) != 0 && strcmp (path, "/") != 0;
  snprintf (running->served, sizeof running->served, "%s", path);
  if (narrows)
    take_back_served ();
  for (size_t i = 0; i < running->peers.count; i++)
    border_renew_trust (running, &running->members[i]);
  bridge_leave (running->bridge);
  return tell (true, NULL, good, why);
}

kern_return_t
S_netmsg_mount (mach_port_t control, const_netmsg_text_t host, int *good, netmsg_text_t why,
                mach_port_t *root)
{
  struct complaint complaint;

  if (!may_control (control))
    return WIRE_EPERM;
  *root = MACH_PORT_NULL;
  if (!request_threads_begin_wait (&running->control_threads))
    {
      complain (&complaint, "%s: too many mounts wait for their hosts; try again", host);
      return tell (false, &complaint, good, why);
    }
  bool mounted = mount_host (running, host, root, &complaint);
  request_threads_end_wait (&running->control_threads);
  return tell (mounted, &complaint, good, why);
}

kern_return_t
S_netmsg_status (mach_port_t control, int counters, netmsg_report_t *report,
                 mach_msg_type_number_t *report_bytes)
{
  vm_address_t memory;
  size_t bytes;
  char *text;

  if (counters && !may_control (control)) /* all traffic waits while the ports are counted */
    return WIRE_EPERM;
  text = status_report (running, counters != 0, &bytes);
  if (text == NULL || vm_allocate (mach_task_self (), &memory, bytes, TRUE) != KERN_SUCCESS)
    {
      free (text);
      return KERN_RESOURCE_SHORTAGE;
    }
  memcpy ((void *)memory, text, bytes);
  free (text);
  *report = (netmsg_report_t)memory;
  *report_bytes = bytes;
  return KERN_SUCCESS;
}

static void
end_caches (void)
{
  uint64_t latest = bridge_now () + GOODBYE_MAX_US;

  bridge_enter (running->bridge);
  while (!file_cache_stop (running) && bridge_now () < latest)
    {
      bridge_leave (running->bridge);
      usleep (GOODBYE_US);
      bridge_enter (running->bridge);
    }
  bridge_leave (running->bridge);
}

/* Sends gathered writes and changed pages to their files.  Returns whether all have arrived.  */
static bool
save_changes (void)
{
  uint64_t began = bridge_now ();

  end_caches ();
  bool saved = bridge_leave_pagers (running->bridge, SAVE_PAGES_US);
  bridge_enter (running->bridge);
  saved &= file_writes_await (running, began, began + SAVE_PAGES_US);
  bridge_leave (running->bridge);
  return saved;
}

static void
close_sessions (void)
{
  bridge_enter (running->bridge);
  for (size_t i = 0; i < running->peers.count; i++)
    if (running->members[i].link != NULL)
      link_close (running->link, running->members[i].link, false, bridge_now ());
  sessions_handle_events (running);
  bridge_leave (running->bridge);
}

/* Closes all sessions, so that the peers need not wait for our silence, and ends their programs
   here.  A peer can begin a new session meanwhile.  */
static void
say_goodbye (void)
{
  uint64_t latest;

  programs_close (running->programs);
  running->changes_saved = save_changes ();
  latest = bridge_now () + GOODBYE_MAX_US;
  do
    {
      close_sessions ();
      usleep (GOODBYE_US);
    }
  while ((programs_count (running->programs) > 0 || bridge_discards_memory (running->bridge))
         && bridge_now () < latest);
}

/* Ends netmsg.  REPLY is sent just before that, and may be NULL.  Several threads can come here at
   once.  All tell the same result, and the last one exits.  */
[[noreturn]] static void
stop (mig_reply_header_t *reply)
{
  __atomic_store_n (&running->stopping, true, __ATOMIC_SEQ_CST);
  __atomic_add_fetch (&running->stops, 1, __ATOMIC_SEQ_CST);
  pthread_once (&running->goodbye, say_goodbye);
  if (reply != NULL)
    {
      if (!running->changes_saved && reply->Head.msgh_id == ID_NETMSG_STOP + REPLY_OFFSET)
        reply->RetCode = WIRE_EIO;
      mach_msg (&reply->Head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, reply->Head.msgh_size, 0,
                MACH_PORT_NULL, 0, MACH_PORT_NULL);
    }
  if (__atomic_sub_fetch (&running->stops, 1, __ATOMIC_SEQ_CST) == 0)
    _exit (0);
  for (;;)
    pause ();
}

kern_return_t
S_netmsg_stop (mach_port_t control)
{
  return may_control (control) ? KERN_SUCCESS : WIRE_EPERM; /* demultiplex ends the program */
}

kern_return_t
S_netmsg_peer (mach_port_t control, mach_port_t port, netmsg_text_t name, int *programs,
               int *trusted)
{
  const struct member *member;
  uint32_t proxy;

  if (!may_control (control))
    return WIRE_EPERM;
  bridge_enter (running->bridge);
  member = sessions_by_port (running, port);
  bool is_unknown = member == NULL && bridge_note (running->bridge, port, &proxy) != NULL;
  memset (name, 0, NETMSG_TEXT_BYTES);
  if (member != NULL)
    snprintf (name, NETMSG_TEXT_BYTES, "%s", member->peer->name);
  *programs = member != NULL ? (int)member->peer->programs : 0;
  bool is_relayed = sessions_is_relayed (running, port);
  bridge_leave (running->bridge);
  if (is_unknown)
    return WIRE_EIO;
  *trusted = member != NULL && !is_relayed && !member->peer->read_only
             && (*programs > 0 || root_is_administrator (member->peer));
  mach_port_deallocate (mach_task_self (), port);
  return KERN_SUCCESS;
}

kern_return_t
S_netmsg_peer_of_host (mach_port_t control, const_netmsg_text_t host, netmsg_text_t name)
{
  if (!may_control (control))
    return WIRE_EPERM;
  const struct peer *peer = peers_find_host (&running->peers, host);
  memset (name, 0, NETMSG_TEXT_BYTES);
  if (peer != NULL)
    snprintf (name, NETMSG_TEXT_BYTES, "%s", peer->name);
  return KERN_SUCCESS;
}

kern_return_t
S_netmsg_cache (mach_port_t control, mach_port_t root, mach_port_t file, mach_port_t mount)
{
  if (!may_control (control))
    return WIRE_EPERM;
  bridge_enter (running->bridge);
  file_cache_serve (running, root, file, mount);
  bridge_leave (running->bridge);
  mach_port_deallocate (mach_task_self (), root);
  mach_port_deallocate (mach_task_self (), file);
  mach_port_deallocate (mach_task_self (), mount);
  return KERN_SUCCESS;
}

kern_return_t
S_netmsg_mount_parent (mach_port_t control, mach_port_t parent, int is_public)
{
  if (!may_control (control))
    return WIRE_EPERM;
  bridge_enter (running->bridge);
  parents_mark (&running->parents, parent, PARENT_OF_MOUNT | (is_public ? PARENT_PUBLIC : 0));
  bridge_leave (running->bridge);
  mach_port_deallocate (mach_task_self (), parent);
  return KERN_SUCCESS;
}

static kern_return_t
give_control (mach_port_t control, mach_port_t dotdot, const struct requester *requester,
              struct opened *opened)
{
  if (MACH_PORT_VALID (dotdot))
    mach_port_deallocate (mach_task_self (), dotdot);
  opened->file = requester->administrator ? running->control : running->visitor;
  opened->type = MACH_MSG_TYPE_MAKE_SEND;
  return KERN_SUCCESS;
}

/* Programs map files that no mount of this machine shows, for example under `on`.  On a GNU/Hurd
   any user can call sync, so some threads must stay free.  */
static kern_return_t
sync_pages (int wait, int children)
{
  kern_return_t result = KERN_SUCCESS;

  if (__atomic_add_fetch (&running->syncs, 1, __ATOMIC_RELAXED) > SYNCS_MAX)
    result = WIRE_EBUSY;
  else if (!bridge_save_pages (running->bridge, wait ? SAVE_PAGES_US : 0))
    result = WIRE_EIO;
  __atomic_sub_fetch (&running->syncs, 1, __ATOMIC_RELAXED);
  return result;
}

static const struct file_system control_file = { give_control, sync_pages, NULL };

/* Sends a stat request on to the file below our node.  */
static void
forward_to_underlying (mach_msg_header_t *request)
{
  mach_msg_return_t result;

  request->msgh_bits
      = (request->msgh_bits & MACH_MSGH_BITS_COMPLEX)
        | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSGH_BITS_REMOTE (request->msgh_bits));
  request->msgh_local_port = request->msgh_remote_port;
  request->msgh_remote_port = running->underlying;
  result
      = mach_msg (request, MACH_SEND_MSG, request->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  if (result != MACH_MSG_SUCCESS)
    unsent_destroy (request, result);
}

bool
control_would_refuse (const struct service *service, const mach_msg_header_t *request)
{
  mach_port_t to = request->msgh_remote_port;

  return (to == service->control || to == service->visitor || to == service->filesystem)
         && refuse_count_rights (request) > REQUEST_RIGHTS_MAX;
}

static boolean_t
demultiplex (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  bool ends = request->msgh_id == ID_NETMSG_STOP || request->msgh_id == FSYS_GOAWAY;

  refuse_crowd (request, REQUEST_RIGHTS_MAX);
  request_begin (request, reply);
  if (!request_is_sound (request))
    return FALSE;
  if (request->msgh_id == IO_STAT)
    {
      forward_to_underlying (request);
      ((mig_reply_header_t *)reply)->RetCode = MIG_NO_REPLY;
      return TRUE;
    }
  if (!netmsg_server (request, reply)
      && (request->msgh_local_port != running->filesystem || !fsys_server (request, reply)))
    return FALSE;
  if (ends && ((mig_reply_header_t *)reply)->RetCode == KERN_SUCCESS)
    stop ((mig_reply_header_t *)reply);
  return TRUE;
}

static bool
make_ports (struct service *service)
{
  mach_port_t *const ports[] = { &service->control, &service->visitor, &service->filesystem };
  mach_port_t self = mach_task_self ();

  if (mach_port_allocate (self, MACH_PORT_RIGHT_PORT_SET, &requests) != KERN_SUCCESS)
    return false;
  for (size_t i = 0; i < sizeof ports / sizeof ports[0]; i++)
    if (mach_port_allocate (self, MACH_PORT_RIGHT_RECEIVE, ports[i]) != KERN_SUCCESS
        || mach_port_move_member (self, *ports[i], requests) != KERN_SUCCESS)
      return false;
  return true;
}

bool
control_attach (struct service *service, struct complaint *complaint)
{
  kern_return_t result;

  running = service;
  service->goodbye = (pthread_once_t)PTHREAD_ONCE_INIT;
  file_system = &control_file;
  if (!make_ports (service))
    return complain (complaint, "there are no ports left; end some programs and try again");
  service->underlying = file_name_lookup (CONTROL_FILE, O_CREAT | O_NOTRANS, 0644);
  if (service->underlying == MACH_PORT_NULL)
    return complain (complaint, "%s: %s; netmsg must be started by root", CONTROL_FILE,
                     strerror (errno));
  result = file_set_translator (service->underlying, 0, FS_TRANS_SET | FS_TRANS_EXCL, 0, NULL, 0,
                                service->filesystem, MACH_MSG_TYPE_MAKE_SEND);
  if (result == WIRE_EBUSY)
    return complain (complaint, "this node's netmsg is running already (see netmsg status)");
  return result == KERN_SUCCESS
         || complain (complaint, "%s: %s", CONTROL_FILE, wire_error_text (result));
}

static void *
serve (void *argument)
{
  for (;;)
    mach_msg_server (demultiplex, REQUEST_BYTES_MAX, requests);
  return NULL;
}

/* Ends netmsg in order at one of SIGNALS.  Otherwise this kernel would keep old pages of peers.  */
static void *
stop_at_signal (void *signals)
{
  int number;

  while (sigwait (signals, &number) != 0)
    continue;
  stop (NULL);
}

void
control_serve (struct service *service)
{
  pthread_t thread;

  if (pthread_create (&thread, NULL, stop_at_signal, &service->stop_signals) != 0)
    pthread_sigmask (SIG_UNBLOCK, &service->stop_signals, NULL);
  service->control_threads = (struct request_threads){ .serve = serve, .reserved = SYNCS_MAX + 1 };
  request_threads_run (&service->control_threads, CONTROL_THREADS);
}
