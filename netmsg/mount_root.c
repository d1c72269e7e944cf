/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mount_root.h"

#include "find.h"
#include "held_port.h"
#include "hurd_numbers.h"
#include "mount_circle.h"
#include "netmsg/limits.h"
#include "netmsg_user.h"

#include "mach/bridge.h"

#include <hurd/fs.h>
#include <mach.h>
#include <mach/mig_errors.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define USER_CHECKS_MAX 4  /* threads that may wait for an ordinary user's directory */
#define ROOT_CHECKS_MAX 16 /* ... and for an administrator's */

/* A request for the root that is under way.  */
struct root_lookup
{
  struct root_lookup *next;
  mach_port_t dotdot;
};

/* Returns the entrance for DOTDOT, or NULL.  The caller holds the lock.  */
static struct entrance *
entrance_find (struct mount_root *self, mach_port_t dotdot)
{
  if (dotdot == self->direct.dotdot && is_alive (self->direct.rooted))
    return &self->direct;
  return dotdot == self->indirect.dotdot && is_alive (self->indirect.rooted) ? &self->indirect
                                                                             : NULL;
}

/* Asks for the root that HOST serves.  This may take as long as a peer may be silent.  One thread
   at a time calls this, without the lock.  */
static mach_port_t
ask_for_root (struct mount_root *self, struct complaint *complaint)
{
  mach_port_t root = MACH_PORT_NULL;
  netmsg_text_t why;
  kern_return_t result;
  int good;

  if (!is_alive (self->server))
    {
      drop (&self->server);
      self->server = find_or_start_server (self->options, complaint);
      if (self->server == MACH_PORT_NULL)
        return MACH_PORT_NULL;
    }
  result = netmsg_mount (self->server, self->options->argument, &good, why, &root);
  if (result == KERN_SUCCESS && good)
    {
      complain (complaint, "%s: the session ended; try again",
                self->options->argument); /* used only if it does end */
      return root;
    }
  if (result == WIRE_EPERM)
    complain (complaint, "%s: only root may have another machine's root from this node's netmsg",
              self->options->argument);
  else if (result != KERN_SUCCESS)
    complain (complaint, "%s: this node's netmsg does not answer: %s", self->options->argument,
              wire_error_text (result));
  else
    complain (complaint, "%s", why);
  return MACH_PORT_NULL;
}

static bool
is_of_this_machine (struct mount_root *self, mach_port_t port)
{
  netmsg_text_t peer;
  int programs, trusted;

  return MACH_PORT_VALID (port)
         && netmsg_peer (self->server, port, MACH_MSG_TYPE_COPY_SEND, peer, &programs, &trusted)
                == KERN_SUCCESS
         && peer[0] == '\0';
}

/* Makes sure that the root is alive.  The caller holds the lock, which is released meanwhile.  Only
   one thread asks the host; the others wait for its answer.  A dead host costs one timeout, not one
   for each caller.  */
static bool
have_root (struct mount_root *self, struct complaint *complaint)
{
  mach_port_t root;

  if (is_alive (self->root))
    return true;
  if (!self->asking
      && (self->refused_us == 0 || bridge_now () >= self->refused_us + REFUSED_PAUSE_US))
    {
      self->asking = true;
      drop (&self->root);
      entrance_drop (&self->direct);
      entrance_drop (&self->indirect);
      pthread_mutex_unlock (&self->lock);
      root = ask_for_root (self, complaint);
      pthread_mutex_lock (&self->lock);
      self->root = root;
      self->knows_access = false;
      self->is_local = is_of_this_machine (self, root);
      self->complaint = *complaint;
      self->has_complained = false;
      self->asking = false;
      self->refused_us = root == MACH_PORT_NULL ? bridge_now () : 0;
      pthread_cond_broadcast (&self->answered);
    }
  while (self->asking)
    pthread_cond_wait (&self->answered, &self->lock);
  *complaint = self->complaint;
  return is_alive (self->root);
}

/* Lets netmsg answer for FILE from memory.  The caller holds the lock.  */
static void
allow_cache (struct mount_root *self, const struct entrance *entrance, mach_port_t file)
{
  if (self->options->cache && !entrance->hidden)
    netmsg_cache (self->server, self->root, MACH_MSG_TYPE_COPY_SEND, file, MACH_MSG_TYPE_COPY_SEND,
                  self->life, MACH_MSG_TYPE_MAKE_SEND);
}

/* Tells whether DOTDOT is another port for the parent of `direct`, and the same directories lie
   above it.  A Hurd's file server makes a port for each lookup.  The caller holds the lock, which
   is released meanwhile: the server of DOTDOT may be anybody's, and need not answer.  */
static bool
is_direct_parent (struct mount_root *self, mach_port_t dotdot)
{
  unsigned depth = self->direct.place.depth;
  struct place place;
  bool result;

  if (self->direct.place.directory == MACH_PORT_NULL)
    return false;
  pthread_mutex_unlock (&self->lock);
  result = place_find (dotdot, depth, &place);
  pthread_mutex_lock (&self->lock);
  result = result && place.directory == self->direct.place.directory
           && place.top == self->direct.place.top;
  place_drop (&place);
  return result && is_alive (self->direct.rooted);
}

/* Tells whether PORT and the root belong to the same peer.  The caller holds the lock.  */
static bool
is_of_host (struct mount_root *self, mach_port_t port)
{
  netmsg_text_t peer, host;
  int programs, trusted;

  return MACH_PORT_VALID (port) && !self->asking
         && netmsg_peer (self->server, port, MACH_MSG_TYPE_COPY_SEND, peer, &programs, &trusted)
                == KERN_SUCCESS
         && netmsg_peer (self->server, self->root, MACH_MSG_TYPE_COPY_SEND, host, &programs,
                         &trusted)
                == KERN_SUCCESS
         && host[0] != '\0' && strcmp (peer, host) == 0;
}

/* Tells whether the path to DOTDOT leads through the root or through too many mounts, and finds the
   place of DOTDOT.  A host that serves only a part of its files does not answer for the directories
   above its mounts.  So such a barrier counts as its root.  The lock is released meanwhile,
   too.  */
static bool
must_hide (struct mount_root *self, mach_port_t dotdot, struct place *place)
{
  mach_port_t root = self->root;
  struct ascent ascent;
  bool is_local = self->is_local, result;

  *place = (struct place){};
  if (mach_port_mod_refs (mach_task_self (), root, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return false;
  pthread_mutex_unlock (&self->lock);
  ascent = ascend (root, is_local, dotdot);
  pthread_mutex_lock (&self->lock);
  *place = ascent.place;
  result = ascent.has_root || ascent.crossings > self->options->nesting
           || is_of_host (self, ascent.barrier);
  drop (&ascent.barrier);
  mach_port_deallocate (mach_task_self (), root);
  return result;
}

/* Returns in *ROOTED a new right to the host's root, with DOTDOT as its parent.  The caller holds
   the lock, which is released meanwhile.  */
static kern_return_t
ask_to_reparent (struct mount_root *self, mach_port_t dotdot, mach_port_t *rooted)
{
  mach_port_t root = self->root;
  bool knows_access = self->knows_access;
  const char *access = NULL;
  kern_return_t result;

  if (mach_port_mod_refs (mach_task_self (), root, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return MIG_SERVER_DIED;
  pthread_mutex_unlock (&self->lock);
  result = file_reparent (root, dotdot, rooted);
  if (result == KERN_SUCCESS && !knows_access)
    access = entrance_access (root);
  pthread_mutex_lock (&self->lock);
  if (result == WIRE_EPERM && root == self->root)
    drop (&self->root); /* the served path names another directory now: see root_consent */
  if (root != self->root)
    {
      if (result == KERN_SUCCESS)
        drop (rooted);
      result = MIG_SERVER_DIED;
    }
  else if (result == KERN_SUCCESS && !self->knows_access)
    {
      self->file_system.access = access;
      self->knows_access = access != NULL;
    }
  drop (&root);
  return result;
}

/* Replaces ENTRANCE by MADE, whose rights it consumes.  DOTDOT becomes its parent.  The caller
   holds the lock.  */
static void
renew (struct mount_root *self, struct entrance *entrance, const struct entrance *made,
       mach_port_t dotdot)
{
  entrance_drop (entrance);
  *entrance = *made;
  if (!self->asking)
    netmsg_mount_parent (self->server, dotdot, MACH_MSG_TYPE_COPY_SEND, made->place.is_public);
  allow_cache (self, entrance, made->rooted);
  entrance_set_parent (entrance, dotdot);
}

/* Any user can make a parent that never answers, and so can a peer.  So only a few threads check
   parents at the same time.  Other requests get the root unchecked.  */
static bool
may_check (struct mount_root *self, bool administrator)
{
  return self->checks[administrator] < (administrator ? ROOT_CHECKS_MAX : USER_CHECKS_MAX);
}

/* Returns a hidden entrance for DOTDOT if that needs no answer from the host, or else NULL.  The
   caller holds the lock, which is released meanwhile.  */
static struct entrance *
hide_without_host (struct mount_root *self, mach_port_t dotdot, bool administrator)
{
  struct entrance *known, made = { .hidden = true };
  bool too_deep;

  if (self->options->nesting == PATH_DEPTH_MAX)
    return NULL;
  if ((known = entrance_find (self, dotdot)) != NULL)
    return known->hidden ? known : NULL;
  if (!may_check (self, administrator))
    return NULL;
  self->checks[administrator]++;
  pthread_mutex_unlock (&self->lock);
  too_deep = ascent_exceeds (dotdot, self->options->nesting);
  pthread_mutex_lock (&self->lock);
  self->checks[administrator]--;
  if (!too_deep || entrance_below (self->realnode, dotdot, &made.rooted) != KERN_SUCCESS)
    return NULL;
  renew (self, &self->indirect, &made, dotdot);
  return &self->indirect;
}

/* Returns in *ENTRANCE the root with DOTDOT as its parent, so that ".." leads back out of the
   mount.  If the path to DOTDOT already leads through the root (see mount_circle.h), the file below
   the mount is shown instead.  The caller holds the lock, which is released meanwhile.

   tmpfs gives a requester that only reads a parent that only reads.  So such a requester never
   shares `direct`, whose parent stands for all ports to its directory.  */
static kern_return_t
root_below (struct mount_root *self, mach_port_t dotdot, const struct requester *requester,
            struct entrance **entrance)
{
  bool administrator = requester->administrator, shares = !requester->only_reads;
  bool looks = may_check (self, administrator), same;
  struct entrance made = { .unchecked = !looks };
  kern_return_t result;

  *entrance = entrance_find (self, dotdot);
  if (*entrance != NULL && !((*entrance)->unchecked && looks))
    return KERN_SUCCESS;
  self->checks[administrator] += looks;
  same = looks && shares && is_direct_parent (self, dotdot);
  made.hidden = looks && !same && must_hide (self, dotdot, &made.place);
  self->checks[administrator] -= looks;
  if (same)
    {
      *entrance = &self->direct;
      entrance_set_parent (*entrance, dotdot);
      return KERN_SUCCESS;
    }
  result = made.hidden ? entrance_below (self->realnode, dotdot, &made.rooted)
                       : ask_to_reparent (self, dotdot, &made.rooted);
  if (result != KERN_SUCCESS)
    {
      place_drop (&made.place);
      return result;
    }
  *entrance = entrance_find (self, dotdot);
  if (*entrance != NULL && !(*entrance)->unchecked) /* another thread has made it meanwhile */
    {
      entrance_drop (&made);
      return KERN_SUCCESS;
    }
  *entrance = shares && made.place.directory != MACH_PORT_NULL ? &self->direct : &self->indirect;
  renew (self, *entrance, &made, dotdot);
  return KERN_SUCCESS;
}

/* Returns in *FILE a new right to the requester's root at ENTRANCE.  The caller holds the lock.
   The lock is released while the host is asked.  Another thread may replace ENTRANCE then.  */
static kern_return_t
requesters_root (struct mount_root *self, struct entrance *entrance,
                 const struct requester *requester, mach_port_t *file)
{
  mach_port_t rooted = entrance->rooted;
  bool asks_host = !entrance->hidden;
  kern_return_t result;

  *file = entrance_known_root (entrance, requester);
  if (*file != MACH_PORT_NULL)
    return mach_port_mod_refs (mach_task_self (), *file, MACH_PORT_RIGHT_SEND, 1);
  if (mach_port_mod_refs (mach_task_self (), rooted, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return MIG_SERVER_DIED;
  if (asks_host)
    pthread_mutex_unlock (&self->lock);
  result = entrance_restrict (rooted, requester, file);
  if (asks_host)
    pthread_mutex_lock (&self->lock);
  if (result == KERN_SUCCESS && !MACH_PORT_VALID (*file))
    result = WIRE_EIO;
  if (result == KERN_SUCCESS && *file != rooted && entrance->rooted == rooted)
    {
      if (entrance_known_root (entrance, requester) == MACH_PORT_NULL)
        entrance_keep_root (entrance, requester, *file);
      allow_cache (self, entrance, *file);
    }
  drop (&rooted);
  return result;
}

static bool
is_gone (kern_return_t result)
{
  return result == MIG_SERVER_DIED || result == MACH_SEND_INVALID_DEST;
}

/* Checks FILE, which another machine's root has given as itself.  A port of this machine may be a
   parent.  netmsg would forget its marks (parents.h) while the mount passes it on to a peer.  */
static kern_return_t
check_far_root (struct mount_root *self, mach_port_t file)
{
  pthread_mutex_lock (&self->lock);
  kern_return_t result = self->asking                      ? MIG_SERVER_DIED
                         : is_of_this_machine (self, file) ? WIRE_EIO
                                                           : 0;
  pthread_mutex_unlock (&self->lock);
  return result;
}

/* Opens *FILE again as the requester wants it.  Its server decides whether the requester may, and
   what the file is then.  Flags that would create the file are removed, since it exists.
   IS_FAR: another machine serves it.  After a failure the caller owns no right in *FILE.  */
static kern_return_t
reopen (struct mount_root *self, mach_port_t *file, int flags, bool is_far, struct opened *opened)
{
  mach_port_t closed = *file;
  string_t no_name = "";
  kern_return_t result = KERN_SUCCESS;

  flags &= ~(WIRE_O_CREAT | WIRE_O_EXCL);
  if ((flags & ~(WIRE_O_NOLINK | WIRE_O_NOTRANS)) == 0)
    return KERN_SUCCESS;
  result = dir_lookup (closed, no_name, flags, 0, &opened->retry, opened->name, file);
  drop (&closed);
  if (result == KERN_SUCCESS && is_far && (result = check_far_root (self, *file)) != KERN_SUCCESS)
    drop (file);
  return result;
}

static void
forget_lookup (struct mount_root *self, const struct root_lookup *lookup)
{
  struct root_lookup **link = &self->lookups;

  while (*link != lookup)
    link = &(*link)->next;
  *link = lookup->next;
}

static kern_return_t
open_root (struct mount_root *self, mach_port_t dotdot, const struct requester *requester,
           struct opened *opened)
{
  struct complaint complaint;
  kern_return_t result = KERN_SUCCESS;
  int flags = requester->flags;
  struct entrance *entrance;

  pthread_mutex_lock (&self->lock);
  struct root_lookup lookup = { self->lookups, dotdot };
  self->lookups = &lookup;
  entrance = hide_without_host (self, dotdot, requester->administrator);
  bool reached = entrance != NULL || have_root (self, &complaint);
  if (entrance == NULL)
    result = reached ? root_below (self, dotdot, requester, &entrance) : WIRE_EHOSTDOWN;
  bool hidden = result == KERN_SUCCESS && entrance->hidden, is_far = !hidden && !self->is_local;
  if (result == KERN_SUCCESS)
    result = requesters_root (self, entrance, requester, &opened->file);
  bool follows
      = result == KERN_SUCCESS && hidden && self->options->link != NULL && !(flags & WIRE_O_NOLINK);
  bool complains = !reached && !self->has_complained;
  self->has_complained |= complains;
  forget_lookup (self, &lookup);
  pthread_mutex_unlock (&self->lock);
  /* Standard error may be a pipe that nobody empties.  */
  if (complains && poll (&(struct pollfd){ STDERR_FILENO, POLLOUT }, 1, MOUNT_REPORT_MS) > 0)
    fprintf (stderr, "netmsg: %s\n", complaint.text);
  if (follows)
    return entrance_follow_link (self->options->link, opened);
  if (result == KERN_SUCCESS)
    result = reopen (self, &opened->file, flags | (hidden ? WIRE_O_NOTRANS : 0), is_far, opened);
  return result;
}

/* Returns the host's RESULT as our own.  With MIG_NO_REPLY the caller would wait for ever.  */
static kern_return_t
hosts_error (kern_return_t result)
{
  return result == MIG_NO_REPLY ? WIRE_EIO : result;
}

/* The caller must never hear that a server is gone: it would think of this mount's server, and
   forget the mount.  */
kern_return_t
mount_root_open (struct mount_root *self, mach_port_t dotdot, const struct requester *requester,
                 struct opened *opened)
{
  kern_return_t result = open_root (self, dotdot, requester, opened);

  if (is_gone (result))
    result = open_root (self, dotdot, requester, opened);
  if (result == KERN_SUCCESS)
    drop (&dotdot);
  return is_gone (result) ? WIRE_EHOSTDOWN : hosts_error (result);
}

/* The host's own translators are not asked: one of them may show our files, and may be the one that
   asks us.  */
kern_return_t
mount_root_sync (struct mount_root *self, int wait)
{
  mach_port_t root = MACH_PORT_NULL;
  kern_return_t result;

  pthread_mutex_lock (&self->lock);
  if (is_alive (self->root)
      && mach_port_mod_refs (mach_task_self (), self->root, MACH_PORT_RIGHT_SEND, 1) == 0)
    root = self->root;
  pthread_mutex_unlock (&self->lock);
  if (root == MACH_PORT_NULL)
    return KERN_SUCCESS; /* everything that was written through this mount is written */
  result = file_syncfs (root, wait, 0);
  drop (&root);
  return hosts_error (result);
}

bool
mount_root_reach (struct mount_root *self, struct complaint *complaint)
{
  pthread_mutex_lock (&self->lock);
  bool reached = have_root (self, complaint);
  pthread_mutex_unlock (&self->lock);
  return reached;
}

void
mount_root_leave_in_child (struct mount_root *self)
{
  for (; self->lookups != NULL; self->lookups = self->lookups->next)
    drop (&self->lookups->dotdot);
  entrance_drop (&self->direct);
  entrance_drop (&self->indirect);
  drop (&self->realnode);
  self->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER; /* the server forks, too */
}
