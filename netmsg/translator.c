/* SPDX-License-Identifier: GPL-2.0-or-later */
/* `netmsg HOST`: a file system whose root is the root that HOST serves.

   This process answers only for the file system as a whole.  Each file below the root is a port
   that this node's netmsg imported, so reading and writing never go through this process.  If the
   session with HOST has ended, the next lookup asks for a new root.  */
#include "commands.h"

#include "filesystem.h"
#include "find.h"
#include "fsys_server.h"
#include "held_port.h"
#include "hurd_numbers.h"
#include "mount_circle.h"
#include "mount_entrance.h"
#include "netmsg/limits.h"
#include "netmsg_user.h"
#include "request_threads.h"

#include "mach/bridge.h"

#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/io.h>
#include <mach.h>
#include <mach/notify.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define THREADS_READY 16   /* started at once; more follow when all of them wait for the host */
#define USER_CHECKS_MAX 4  /* threads that may wait for an ordinary user's directory */
#define ROOT_CHECKS_MAX 16 /* ... and for an administrator's */
#define REQUEST_BYTES_MAX 16384

/* A request for the root that is under way.  */
struct root_lookup
{
  struct root_lookup *next;
  mach_port_t dotdot;
};

static struct translator
{
  const struct options *options;
  mach_port_t control;      /* control port for the parent file system */
  mach_port_t realnode;     /* the file below the mount, or the link of --link */
  mach_port_t server;       /* this node's netmsg; used by the asking thread only */
  pthread_mutex_t lock;     /* protects the rest */
  mach_port_t root;         /* the root that HOST serves, or MACH_PORT_NULL */
  bool is_local;            /* `root` is a port of this machine */
  bool knows_access;        /* `mount.access` belongs to this root */
  struct entrance direct;   /* for the last parent whose place is known; see root_below */
  struct entrance indirect; /* for the last other one, such as that of a peer's lookup */
  mach_port_t life;         /* a port that dies with this program */
  unsigned checks[2];       /* threads that look for a circle: for users, for administrators */
  struct root_lookup *lookups;
  bool asking;                /* a thread asks for the root */
  uint64_t refused_us;        /* time of the last failure; 0: there is a root */
  struct complaint complaint; /* the reason, or what to say when the root has died */
  bool has_complained;        /* about the last request for the root */
  pthread_cond_t answered;
} self = { .lock = PTHREAD_MUTEX_INITIALIZER, .answered = PTHREAD_COND_INITIALIZER };

static struct file_system mount;

/* Returns the entrance for DOTDOT, or NULL.  The caller holds the lock.  */
static struct entrance *
entrance_find (mach_port_t dotdot)
{
  if (dotdot == self.direct.dotdot && is_alive (self.direct.rooted))
    return &self.direct;
  return dotdot == self.indirect.dotdot && is_alive (self.indirect.rooted) ? &self.indirect : NULL;
}

/* Asks for the root that HOST serves.  This may take as long as a peer may be silent.  One thread
   at a time calls this, without the lock.  */
static mach_port_t
ask_for_root (struct complaint *complaint)
{
  mach_port_t root = MACH_PORT_NULL;
  netmsg_text_t why;
  kern_return_t result;
  int good;

  if (!is_alive (self.server))
    {
      drop (&self.server);
      self.server = find_or_start_server (self.options, complaint);
      if (self.server == MACH_PORT_NULL)
        return MACH_PORT_NULL;
    }
  result = netmsg_mount (self.server, self.options->argument, &good, why, &root);
  if (result == KERN_SUCCESS && good)
    {
      complain (complaint, "%s: the session ended; try again",
                self.options->argument); /* used only if it does end */
      return root;
    }
  if (result == WIRE_EPERM)
    complain (complaint, "%s: only root may have another machine's root from this node's netmsg",
              self.options->argument);
  else if (result != KERN_SUCCESS)
    complain (complaint, "%s: this node's netmsg does not answer: %s", self.options->argument,
              wire_error_text (result));
  else
    complain (complaint, "%s", why);
  return MACH_PORT_NULL;
}

static bool
is_of_this_machine (mach_port_t port)
{
  netmsg_text_t peer;
  int programs, trusted;

  return MACH_PORT_VALID (port)
         && netmsg_peer (self.server, port, MACH_MSG_TYPE_COPY_SEND, peer, &programs, &trusted)
                == KERN_SUCCESS
         && peer[0] == '\0';
}

/* Makes sure that the root is alive.  The caller holds the lock, which is released meanwhile.  Only
   one thread asks the host; the others wait for its answer.  A dead host costs one timeout, not one
   for each caller.  */
static bool
have_root (struct complaint *complaint)
{
  mach_port_t root;

  if (is_alive (self.root))
    return true;
  if (!self.asking && (self.refused_us == 0 || bridge_now () >= self.refused_us + REFUSED_PAUSE_US))
    {
      self.asking = true;
      drop (&self.root);
      entrance_drop (&self.direct);
      entrance_drop (&self.indirect);
      pthread_mutex_unlock (&self.lock);
      root = ask_for_root (complaint);
      pthread_mutex_lock (&self.lock);
      self.root = root;
      self.knows_access = false;
      self.is_local = is_of_this_machine (root);
      self.complaint = *complaint;
      self.has_complained = false;
      self.asking = false;
      self.refused_us = root == MACH_PORT_NULL ? bridge_now () : 0;
      pthread_cond_broadcast (&self.answered);
    }
  while (self.asking)
    pthread_cond_wait (&self.answered, &self.lock);
  *complaint = self.complaint;
  return is_alive (self.root);
}

/* Lets netmsg answer for FILE from memory.  The caller holds the lock.  */
static void
allow_cache (const struct entrance *entrance, mach_port_t file)
{
  if (self.options->cache && !entrance->hidden)
    netmsg_cache (self.server, self.root, MACH_MSG_TYPE_COPY_SEND, file, MACH_MSG_TYPE_COPY_SEND,
                  self.life, MACH_MSG_TYPE_MAKE_SEND);
}

/* Tells whether DOTDOT is another port for the parent of `direct`, and the same directories lie
   above it.  A Hurd's file server makes a port for each lookup.  The caller holds the lock, which
   is released meanwhile: the server of DOTDOT may be anybody's, and need not answer.  */
static bool
is_direct_parent (mach_port_t dotdot)
{
  unsigned depth = self.direct.place.depth;
  struct place place;
  bool result;

  if (self.direct.place.directory == MACH_PORT_NULL)
    return false;
  pthread_mutex_unlock (&self.lock);
  result = place_find (dotdot, depth, &place);
  pthread_mutex_lock (&self.lock);
  result = result && place.directory == self.direct.place.directory
           && place.top == self.direct.place.top;
  place_drop (&place);
  return result && is_alive (self.direct.rooted);
}

/* Tells whether PORT and the root belong to the same peer.  The caller holds the lock.  */
static bool
is_of_host (mach_port_t port)
{
  netmsg_text_t peer, host;
  int programs, trusted;

  return MACH_PORT_VALID (port) && !self.asking
         && netmsg_peer (self.server, port, MACH_MSG_TYPE_COPY_SEND, peer, &programs, &trusted)
                == KERN_SUCCESS
         && netmsg_peer (self.server, self.root, MACH_MSG_TYPE_COPY_SEND, host, &programs, &trusted)
                == KERN_SUCCESS
         && host[0] != '\0' && strcmp (peer, host) == 0;
}

/* Tells whether the path to DOTDOT leads through the root or through too many mounts, and finds the
   place of DOTDOT.  A host that serves only a part of its files does not answer for the directories
   above its mounts.  So such a barrier counts as its root.  The lock is released meanwhile,
   too.  */
static bool
must_hide (mach_port_t dotdot, struct place *place)
{
  mach_port_t root = self.root;
  struct ascent ascent;
  bool is_local = self.is_local, result;

  *place = (struct place){ 0 };
  if (mach_port_mod_refs (mach_task_self (), root, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return false;
  pthread_mutex_unlock (&self.lock);
  ascent = ascend (root, is_local, dotdot);
  pthread_mutex_lock (&self.lock);
  *place = ascent.place;
  result
      = ascent.has_root || ascent.crossings > self.options->nesting || is_of_host (ascent.barrier);
  drop (&ascent.barrier);
  mach_port_deallocate (mach_task_self (), root);
  return result;
}

/* Makes ENTRANCE anew, with DOTDOT as its parent.  HIDDEN: it shows the file below the mount.
   PLACE is the place of DOTDOT, and its rights are consumed.  The caller holds the lock.  */
static kern_return_t
reparent (struct entrance *entrance, mach_port_t dotdot, bool hidden, struct place *place)
{
  mach_port_t rooted;
  kern_return_t result;

  entrance_drop (entrance);
  result = hidden ? entrance_below (self.realnode, dotdot, &rooted)
                  : file_reparent (self.root, dotdot, &rooted);
  if (result != KERN_SUCCESS)
    {
      place_drop (place);
      if (result != WIRE_EPERM || hidden)
        return result;
      drop (&self.root); /* the served path names another directory now: see root_consent */
      return MIG_SERVER_DIED;
    }
  *entrance = (struct entrance){ .rooted = rooted, .place = *place, .hidden = hidden };
  if (!self.asking)
    netmsg_mount_parent (self.server, dotdot, MACH_MSG_TYPE_COPY_SEND, place->is_public);
  if (!hidden && !self.knows_access)
    mount.access = entrance_access (self.root);
  self.knows_access |= !hidden && mount.access != NULL;
  allow_cache (entrance, rooted);
  entrance_set_parent (entrance, dotdot);
  return KERN_SUCCESS;
}

/* Any user can make a parent that never answers, and so can a peer.  So only a few threads check
   parents at the same time.  Other requests get the root unchecked.  */
static bool
may_check (bool administrator)
{
  return self.checks[administrator] < (administrator ? ROOT_CHECKS_MAX : USER_CHECKS_MAX);
}

/* Returns a hidden entrance for DOTDOT if that needs no answer from the host, or else NULL.  The
   caller holds the lock, which is released meanwhile.  */
static struct entrance *
hide_without_host (mach_port_t dotdot, bool administrator)
{
  struct entrance *known;
  bool too_deep;

  if (self.options->nesting == PATH_DEPTH_MAX)
    return NULL;
  if ((known = entrance_find (dotdot)) != NULL)
    return known->hidden ? known : NULL;
  if (!may_check (administrator))
    return NULL;
  self.checks[administrator]++;
  pthread_mutex_unlock (&self.lock);
  too_deep = ascent_exceeds (dotdot, self.options->nesting);
  pthread_mutex_lock (&self.lock);
  self.checks[administrator]--;
  if (!too_deep || reparent (&self.indirect, dotdot, true, &(struct place){ 0 }) != KERN_SUCCESS)
    return NULL;
  return &self.indirect;
}

/* Returns in *ENTRANCE the root with DOTDOT as its parent, so that ".." leads back out of the
   mount.  If the path to DOTDOT already leads through the root (see mount_circle.h), the file below
   the mount is shown instead.  The caller holds the lock.

   tmpfs gives a requester that only reads a parent that only reads.  So such a requester never
   shares `direct`, whose parent stands for all ports to its directory.  */
static kern_return_t
root_below (mach_port_t dotdot, const struct requester *requester, struct entrance **entrance)
{
  bool administrator = requester->administrator, shares = !requester->only_reads;
  bool looks = may_check (administrator), same, hidden;
  struct place place = { 0 };
  kern_return_t result;

  *entrance = entrance_find (dotdot);
  if (*entrance != NULL && !((*entrance)->unchecked && looks))
    return KERN_SUCCESS;
  self.checks[administrator] += looks;
  same = looks && shares && is_direct_parent (dotdot);
  hidden = looks && !same && must_hide (dotdot, &place);
  self.checks[administrator] -= looks;
  *entrance = entrance_find (dotdot);
  if (*entrance != NULL && !(*entrance)->unchecked) /* another thread has made it meanwhile */
    {
      place_drop (&place);
      return KERN_SUCCESS;
    }
  *entrance = same || (shares && place.directory != MACH_PORT_NULL) ? &self.direct : &self.indirect;
  if (same)
    {
      entrance_set_parent (*entrance, dotdot);
      return KERN_SUCCESS;
    }
  result = reparent (*entrance, dotdot, hidden, &place);
  (*entrance)->unchecked = !looks;
  return result;
}

/* Returns in *FILE the requester's root at ENTRANCE.  The caller owns the right, and holds the
   lock.  */
static kern_return_t
requesters_root (struct entrance *entrance, const struct requester *requester, mach_port_t *file)
{
  bool is_new;
  kern_return_t result = entrance_root (entrance, requester, file, &is_new);

  if (is_new)
    allow_cache (entrance, *file);
  return result != KERN_SUCCESS
             ? result
             : mach_port_mod_refs (mach_task_self (), *file, MACH_PORT_RIGHT_SEND, 1);
}

static bool
is_gone (kern_return_t result)
{
  return result == MIG_SERVER_DIED || result == MACH_SEND_INVALID_DEST;
}

/* Checks FILE, which another machine's root has given as itself.  A port of this machine may be a
   parent.  netmsg would forget its marks (parents.h) while the mount passes it on to a peer.  */
static kern_return_t
check_far_root (mach_port_t file)
{
  pthread_mutex_lock (&self.lock);
  kern_return_t result = self.asking ? MIG_SERVER_DIED : is_of_this_machine (file) ? WIRE_EIO : 0;
  pthread_mutex_unlock (&self.lock);
  return result;
}

/* Opens *FILE again as the requester wants it.  Its server decides whether the requester may, and
   what the file is then.  Flags that would create the file are removed, since it exists.
   IS_FAR: another machine serves it.  After a failure the caller owns no right in *FILE.  */
static kern_return_t
reopen (mach_port_t *file, int flags, bool is_far, struct opened *opened)
{
  mach_port_t closed = *file;
  string_t no_name = "";
  kern_return_t result = KERN_SUCCESS;

  flags &= ~(WIRE_O_CREAT | WIRE_O_EXCL);
  if ((flags & ~(WIRE_O_NOLINK | WIRE_O_NOTRANS)) == 0)
    return KERN_SUCCESS;
  result = dir_lookup (closed, no_name, flags, 0, &opened->retry, opened->name, file);
  drop (&closed);
  if (result == KERN_SUCCESS && is_far && (result = check_far_root (*file)) != KERN_SUCCESS)
    drop (file);
  return result;
}

static void
forget_lookup (const struct root_lookup *lookup)
{
  struct root_lookup **link = &self.lookups;

  while (*link != lookup)
    link = &(*link)->next;
  *link = lookup->next;
}

static kern_return_t
open_root (mach_port_t dotdot, const struct requester *requester, struct opened *opened)
{
  struct complaint complaint;
  kern_return_t result = KERN_SUCCESS;
  int flags = requester->flags;
  struct entrance *entrance;

  pthread_mutex_lock (&self.lock);
  struct root_lookup lookup = { self.lookups, dotdot };
  self.lookups = &lookup;
  entrance = hide_without_host (dotdot, requester->administrator);
  bool reached = entrance != NULL || have_root (&complaint);
  if (entrance == NULL)
    result = reached ? root_below (dotdot, requester, &entrance) : WIRE_EHOSTDOWN;
  if (result == KERN_SUCCESS)
    {
      result = requesters_root (entrance, requester, &opened->file);
      flags |= entrance->hidden ? WIRE_O_NOTRANS : 0;
    }
  bool is_far = result == KERN_SUCCESS && !entrance->hidden && !self.is_local;
  bool follows = result == KERN_SUCCESS && entrance->hidden && self.options->link != NULL
                 && !(flags & WIRE_O_NOLINK);
  bool complains = !reached && !self.has_complained;
  self.has_complained |= complains;
  forget_lookup (&lookup);
  pthread_mutex_unlock (&self.lock);
  /* Standard error may be a pipe that nobody empties.  */
  if (complains && poll (&(struct pollfd){ STDERR_FILENO, POLLOUT }, 1, MOUNT_REPORT_MS) > 0)
    fprintf (stderr, "netmsg: %s\n", complaint.text);
  if (follows)
    return entrance_follow_link (self.options->link, opened);
  if (result == KERN_SUCCESS)
    result = reopen (&opened->file, flags, is_far, opened);
  return result;
}

/* Returns the host's RESULT as our own.  With MIG_NO_REPLY the caller would wait for ever.  */
static kern_return_t
hosts_error (kern_return_t result)
{
  return result == MIG_NO_REPLY ? WIRE_EIO : result;
}

/* Opens the root for a lookup.  If the other node dies during the call, a new session is tried
   once.  The caller must never hear that a server is gone: it would think of this mount's server,
   and forget the mount.  */
static kern_return_t
give_root (mach_port_t dotdot, const struct requester *requester, struct opened *opened)
{
  kern_return_t result = open_root (dotdot, requester, opened);

  if (is_gone (result))
    result = open_root (dotdot, requester, opened);
  if (result == KERN_SUCCESS)
    drop (&dotdot);
  return is_gone (result) ? WIRE_EHOSTDOWN : hosts_error (result);
}

/* Writes the host's file system to its disk.  The host's own translators are not asked: one of them
   may show our files, and may be the one that asks us.  */
static kern_return_t
sync_root (int wait)
{
  mach_port_t root = MACH_PORT_NULL;
  kern_return_t result;

  pthread_mutex_lock (&self.lock);
  if (is_alive (self.root)
      && mach_port_mod_refs (mach_task_self (), self.root, MACH_PORT_RIGHT_SEND, 1) == 0)
    root = self.root;
  pthread_mutex_unlock (&self.lock);
  if (root == MACH_PORT_NULL)
    return KERN_SUCCESS; /* everything that was written through this mount is written */
  result = file_syncfs (root, wait, 0);
  drop (&root);
  return hosts_error (result);
}

/* Ends the program after fsys_goaway.  So the reply must be sent here.  */
static boolean_t
demultiplex (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  if (request->msgh_id == MACH_NOTIFY_NO_SENDERS)
    exit (0); /* nobody can ask for the root any more */
  request_begin (request, reply);
  if (!request_is_sound (request) || !fsys_server (request, reply))
    return FALSE;
  if (request->msgh_id == FSYS_GOAWAY)
    {
      mach_msg (reply, MACH_SEND_MSG | MACH_SEND_TIMEOUT, reply->msgh_size, 0, MACH_PORT_NULL, 0,
                MACH_PORT_NULL);
      exit (0);
    }
  return TRUE;
}

static void *
serve (void *argument)
{
  for (;;)
    mach_msg_server (demultiplex, REQUEST_BYTES_MAX, self.control);
  return NULL;
}

static bool
start_up (mach_port_t bootstrap, struct complaint *complaint)
{
  mach_port_t previous;
  kern_return_t result;

  result = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &self.control);
  if (result == KERN_SUCCESS)
    result = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &self.life);
  if (result == KERN_SUCCESS)
    result = fsys_startup (bootstrap, WIRE_O_READ, self.control, MACH_MSG_TYPE_MAKE_SEND,
                           &self.realnode);
  if (result == KERN_SUCCESS && self.options->link != NULL)
    result = entrance_make_link (&self.realnode, self.options->link);
  if (result == KERN_SUCCESS)
    result
        = mach_port_request_notification (mach_task_self (), self.control, MACH_NOTIFY_NO_SENDERS,
                                          1, self.control, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  drop (&bootstrap);
  return result == KERN_SUCCESS
         || complain (complaint, "cannot become a translator: %s", wire_error_text (result));
}

/* One thread never waits for the host, so the mount can be removed.  */
static struct request_threads threads = { .serve = serve, .reserved = 1 };

static kern_return_t
answer_root (mach_port_t control, mach_port_t dotdot, const struct requester *requester,
             struct opened *opened)
{
  kern_return_t result = WIRE_EUSERS;

  if (request_threads_begin_wait (&threads))
    {
      result = give_root (dotdot, requester, opened);
      request_threads_end_wait (&threads);
    }
  return result;
}

static kern_return_t
answer_sync (int wait, int children)
{
  kern_return_t result = WIRE_EUSERS;

  if (request_threads_begin_wait (&threads))
    {
      result = sync_root (wait);
      request_threads_end_wait (&threads);
    }
  return result;
}

static void
before_fork (void)
{
  pthread_mutex_lock (&self.lock);
}

static void
after_fork (void)
{
  pthread_mutex_unlock (&self.lock);
}

/* A server that this mount starts outlives it, and must not keep the file system below it busy.  */
static void
after_fork_in_server (void)
{
  for (; self.lookups != NULL; self.lookups = self.lookups->next)
    drop (&self.lookups->dotdot);
  entrance_drop (&self.direct);
  entrance_drop (&self.indirect);
  drop (&self.realnode);
  self.lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER; /* the server forks, too */
}

bool
run_translator (const struct options *options, struct complaint *complaint)
{
  mach_port_t bootstrap = MACH_PORT_NULL;
  bool good;

  task_get_bootstrap_port (mach_task_self (), &bootstrap);
  if (bootstrap == MACH_PORT_NULL)
    return complain (complaint, "must be started as a translator: settrans -a DIRECTORY netmsg %s",
                     options->argument);
  /* A mount outlives the command that gave it its standard error.  */
  signal (SIGPIPE, SIG_IGN);
  signal (SIGTTOU, SIG_IGN);
  /* All users depend on the mount, and on a server that it starts.  A nice one could starve.  */
  if (getpriority (PRIO_PROCESS, 0) > 0)
    setpriority (PRIO_PROCESS, 0, 0);
  pthread_atfork (before_fork, after_fork, after_fork_in_server);
  self.options = options;
  mount = (struct file_system){ answer_root, answer_sync, options->argument };
  file_system = &mount;
  pthread_mutex_lock (&self.lock);
  good = options->lazy || have_root (complaint);
  pthread_mutex_unlock (&self.lock);
  if (!good || !start_up (bootstrap, complaint))
    return false;
  request_threads_run (&threads, THREADS_READY);
  return true;
}
