/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Passive translators: a node stores a program's name, and the first lookup starts the program.

   init starts the program, like all programs of the node's own.  The program then sends
   fsys_startup to its bootstrap port, which belongs to tmpfs.  If that port loses its senders
   first, the program has ended.

   Lookups fail while the program is late, and start no second one.  Otherwise each lookup could
   leave one more process behind.  */
#include <stdlib.h>
#include <string.h>
#include <hurd.h>
#include <hurd/fsys.h>
#include <hurd_abi.h>

#include "fsys_S.h"
#include "limits.h"
#include "lookup.h"
#include "mach/timed_wait.h"

/* A program that was started and has not reported yet.  */
struct start
{
  struct object object; /* the program's bootstrap port */
  struct node *node;    /* one reference */
  unsigned lookups;     /* how many wait for the program */
  uint64_t late_at_us;
  bool over;
  error_t error;
  struct start *next;
};

static struct start *starts;
static pthread_cond_t changed;

static void __attribute__ ((constructor))
prepare_wait (void)
{
  timed_condition_init (&changed);
}

static struct start *
find (const struct node *node)
{
  struct start *start = starts;
  while (start && start->node != node)
    start = start->next;
  return start;
}

static struct start *
start_make (struct node *node)
{
  struct start *start = calloc (1, sizeof (*start));
  if (!start)
    return NULL;
  if (object_make (&start->object, OBJECT_START, true))
    {
      free (start);
      return NULL;
    }
  start->node = node;
  start->late_at_us = server_now_us () + TMPFS_START_MS * 1000ull;
  node_ref (node);
  start->next = starts;
  starts = start;
  return start;
}

/* Frees START when it is over and no lookup uses it.  */
static void
free_unused (struct start *start)
{
  if (start->lookups || !start->over)
    return;
  node_drop (&server.store, start->node);
  free (start);
}

/* Wakes the lookups that wait.  */
static void
finish (struct start *start, error_t error)
{
  struct start **link = &starts;
  if (start->over)
    return;
  start->over = true;
  start->error = error;
  while (*link != start)
    link = &(*link)->next;
  *link = start->next;
  object_destroy (&start->object);
  pthread_cond_broadcast (&changed);
  free_unused (start);
}

static void
leave (struct start *start)
{
  start->lookups--;
  free_unused (start);
}

/* Asks init to start the program.  The lock is released meanwhile.  */
static error_t
ask (struct start *start)
{
  mach_port_t control = translator_at ((const char *const[]){ "servers", "startup", NULL });
  mach_port_t bootstrap = start->object.port, task = mach_task_self ();
  size_t bytes = start->node->passive_bytes;
  char *arguments = malloc (bytes);
  if (!arguments)
    return HURD_ENOMEM;
  memcpy (arguments, start->node->passive, bytes);
  if (mach_port_insert_right (task, bootstrap, bootstrap, MACH_MSG_TYPE_MAKE_SEND))
    {
      free (arguments);
      return HURD_ENOMEM;
    }
  if (MACH_PORT_VALID (control))
    refer_port (control);
  error_t error = server_wait_begin ();
  if (!error)
    {
      if (!MACH_PORT_VALID (control))
        control = file_name_lookup ("/servers/startup", 0, 0);
      error = MACH_PORT_VALID (control) ? fsys_forward (control, bootstrap, MACH_MSG_TYPE_COPY_SEND,
                                                        arguments, (mach_msg_type_number_t)bytes)
                                        : HURD_EOPNOTSUPP;
      server_wait_end ();
    }
  if (MACH_PORT_VALID (control))
    mach_port_deallocate (task, control);
  mach_port_deallocate (task, bootstrap);
  free (arguments);
  return error;
}

error_t
passive_start (struct node *node, mach_port_t client)
{
  struct lookup_wait wait = { .client = client, .changed = &changed };
  struct start *start = find (node);
  bool first = !start;
  if (first)
    start = start_make (node);
  if (!start)
    return HURD_ENOMEM;
  start->lookups++;
  error_t error = first ? ask (start) : 0;
  /* ENOENT for the program would tell the client that the file itself is absent.  */
  if (error)
    finish (start, error == HURD_ENOENT || error == HURD_ENOTDIR ? HURD_EIO : error);
  error = lookup_wait_begin (&wait, node);
  if (!error)
    {
      while (!start->over && !wait.ended && !error)
        {
          uint64_t now_us = server_now_us ();
          error = now_us < start->late_at_us
                      ? server_wait_for (&changed, (start->late_at_us - now_us) / 1000 + 1)
                      : HURD_ETIMEDOUT;
        }
      lookup_wait_end (&wait);
      error = start->over ? start->error : error ? error : HURD_EINTR;
    }
  leave (start);
  return error;
}

void
passive_cancel (const struct node *node)
{
  struct start *start = find (node);
  if (start)
    finish (start, 0);
}

void
passive_ended (struct object *object)
{
  if (mach_port_has_no_senders (object->port))
    finish ((struct start *)object, HURD_EIO);
}

/* Opens NODE for its translator.  The translator is an administrator, whoever caused its start.  */
static error_t
open_below (struct node *node, int flags, open_t *open)
{
  static const uint32_t root = 0;
  struct ids *ids = ids_make (&root, 1, &root, 1);
  struct surroundings *around = surroundings_make (NULL, MACH_PORT_NULL, MACH_PORT_NULL);
  int modes = flags & (HURD_O_READ | HURD_O_WRITE | HURD_O_EXEC);
  error_t error = HURD_ENOMEM;
  if (ids && around)
    error = lookup_check_open (node, ids, modes | HURD_O_NOTRANS);
  if (!error)
    error = open_make (node, modes, around, ids, open);
  if (ids)
    ids_drop (ids);
  surroundings_drop (around);
  return error;
}

kern_return_t
S_fsys_startup (mach_port_t bootstrap, mach_port_t reply, mach_msg_type_name_t reply_type,
                int flags, mach_port_t control, mach_port_t *below,
                mach_msg_type_name_t *below_type)
{
  struct object *object = object_of_port (bootstrap);
  struct start *start = object && object->kind == OBJECT_START ? (struct start *)object : NULL;
  open_t open;
  if (!start)
    return HURD_EOPNOTSUPP;
  if (!MACH_PORT_VALID (control) || port_may_keep_file (control))
    return HURD_EINVAL;
  if (start->node->translator) /* another translator was set meanwhile */
    return HURD_EBUSY;
  error_t error = open_below (start->node, flags, &open);
  if (error)
    return error;
  error = translator_set (start->node, control);
  if (error)
    {
      open_close (open);
      return error;
    }
  *below = open->object.port;
  *below_type = MACH_MSG_TYPE_MAKE_SEND;
  finish (start, 0);
  return 0;
}
