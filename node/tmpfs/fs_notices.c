/* SPDX-License-Identifier: GPL-2.0-or-later */
/* dir_notice_changes and file_notice_changes: tell programs of changes that have been made.  */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <hurd/fs_notify.h>
#include <hurd_abi.h>

#include "fs_S.h"
#include "limits.h"
#include "mach/dead_port.h"
#include "objects.h"

struct watcher
{
  struct watcher *next;
  struct node *node;
  unsigned index;   /* in `all` */
  mach_port_t port; /* a send right */
  natural_t tick;   /* of the last notice */
  uint32_t user;
  bool of_names; /* it gets dir_changed, not file_changed */
  struct account *account;
};
enum { CHARGED_BYTES = TMPFS_WATCHER_BYTES + sizeof (struct watcher) };

/* The watchers of all nodes.  */
static struct
{
  struct watcher *list[TMPFS_WATCHERS_ALL_MAX];
  unsigned count, turn;
} all;

static void
remove_watcher (struct watcher **link)
{
  struct watcher *watcher = *link;
  *link = watcher->next;
  all.list[watcher->index] = all.list[--all.count];
  all.list[watcher->index]->index = watcher->index;
  mach_port_deallocate (mach_task_self (), watcher->port);
  heap_release (TMPFS_WATCHER_BYTES);
  account_release (watcher->account, CHARGE_PORT, CHARGED_BYTES);
  free (watcher);
}

/* KIND is a dir_changed_type_t or a file_changed_type_t.  */
static void
tell (struct watcher *watcher, int kind, const struct change *change)
{
  string_t name = "";
  if (change->name)
    memcpy (name, change->name, change->length);
  error_t error = watcher->of_names ? dir_changed (watcher->port, ++watcher->tick, kind, name)
                                    : file_changed (watcher->port, ++watcher->tick, kind,
                                                    change->start, change->end);
  if (error == MACH_SEND_TIMED_OUT) /* the kernel has given the message's right back */
    mach_port_deallocate (mach_task_self (), watcher->port);
}

void
watchers_tell (struct node *node, const struct change *change)
{
  static const int kinds[] = {
    [CHANGE_NEW_NAME] = DIR_CHANGED_NEW,           [CHANGE_NAME_REMOVED] = DIR_CHANGED_UNLINK,
    [CHANGE_NAME_REPLACED] = DIR_CHANGED_RENUMBER, [CHANGE_WRITTEN] = FILE_CHANGED_WRITE,
    [CHANGE_LONGER] = FILE_CHANGED_EXTEND,         [CHANGE_SHORTER] = FILE_CHANGED_TRUNCATE,
    [CHANGE_ATTRIBUTES] = FILE_CHANGED_META,
  };
  for (struct watcher *watcher = node->watchers; watcher; watcher = watcher->next)
    if (watcher->of_names == (change->name != NULL))
      tell (watcher, kinds[change->kind], change);
}

void
watchers_end (struct node *node)
{
  while (node->watchers)
    remove_watcher (&node->watchers);
}

/* Removes the watchers of NODE whose ports have died, and returns how many are left.  */
static unsigned
count_living (struct node *node)
{
  unsigned count = 0;
  for (struct watcher **link = &node->watchers; *link;)
    if (port_is_dead ((*link)->port))
      remove_watcher (link);
    else
      {
        link = &(*link)->next;
        count++;
      }
  return count;
}

/* Tells whether IDS may watch NODE.  Each call removes the dead watchers of NODE and of
   another node first.  */
static bool
has_room (struct node *node, const struct ids *ids)
{
  if (all.count)
    count_living (all.list[all.turn++ % all.count]->node);
  struct share here = { 0, count_living (node) }, anywhere = { 0, all.count };
  uint32_t user = ids_user (ids);
  for (unsigned i = 0; user != 0 && i < all.count; i++)
    if (all.list[i]->user == user)
      {
        anywhere.own++;
        here.own += all.list[i]->node == node;
      }
  unsigned most
      = MIN (TMPFS_WATCHERS_ALL_MAX, heap.max / TMPFS_WATCHERS_PART / TMPFS_WATCHER_BYTES);
  return ids_may_add (ids, here, TMPFS_WATCHERS_MAX) && ids_may_add (ids, anywhere, most);
}

/* On success the watcher owns PORT.  */
static error_t
add_watcher (open_t open, mach_port_t port, bool of_names)
{
  struct node *node = open_node (open);
  if (!MACH_PORT_VALID (port) || port_may_keep_file (port))
    return HURD_EINVAL;
  if (!has_room (node, open->ids) || !heap_claim (TMPFS_WATCHER_BYTES))
    return HURD_ENOSPC;
  struct watcher *watcher = malloc (sizeof (*watcher));
  struct account *account;
  if (!watcher || !account_charge (open->ids, CHARGE_PORT, CHARGED_BYTES, &account))
    {
      free (watcher);
      heap_release (TMPFS_WATCHER_BYTES);
      return HURD_ENOSPC;
    }
  *watcher = (struct watcher){ node->watchers,       node,     all.count, port, 0,
                               ids_user (open->ids), of_names, account };
  all.list[all.count++] = watcher;
  node->watchers = watcher;
  tell (watcher, of_names ? (int)DIR_CHANGED_NULL : (int)FILE_CHANGED_NULL, &(struct change){});
  return 0;
}

/* The notices tell where the file is written, so the user must be allowed to read it.  */
kern_return_t
S_file_notice_changes (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                       mach_port_t port)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  error_t error = hurd_from_errno (access_check (open_node (open), open->ids, MAY_READ));
  return error ? error : add_watcher (open, port, false);
}

/* The notices contain names, so the user must be allowed to read the directory.  */
kern_return_t
S_dir_notice_changes (open_t open, mach_port_t reply, mach_msg_type_name_t reply_type,
                      mach_port_t port)
{
  if (!open)
    return HURD_EOPNOTSUPP;
  if (!S_ISDIR (open_node (open)->mode))
    return HURD_ENOTDIR;
  error_t error = hurd_from_errno (access_check (open_node (open), open->ids, MAY_READ));
  return error ? error : add_watcher (open, port, true);
}
