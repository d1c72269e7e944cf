/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lines.  Messages to a client wait in its line, and only one worker at a time sends them, so they
   keep the engine's order.

   A kernel may take no messages for a while, and a program may only pretend to be a kernel.  Then
   the worker leaves the line, and the timer has it tried again later.  So clients that do not
   receive keep no workers.  */
#include <errno.h>
#include <string.h>

#include "libpager/line.h"
#include "mach/kernel_object.h"
#include "mach/newcomer.h"

enum {
  WAIT_MS = 100, /* how long a worker waits for room in a control port's queue */
  RETRY_FIRST_US = 5000,
  RETRY_LAST_US = 1000000,
};

struct outgoing
{
  struct outgoing *next;
  struct pages_action action;
  size_t bytes;
  struct dr_slice slices[];
};

static void
note (struct pager_statistics *s, const struct pages_action *action)
{
  switch (action->kind)
    {
    case PAGES_READY:
      s->readies++;
      break;
    case PAGES_SUPPLY:
      s->supplies++;
      s->pages_supplied += action->length / vm_page_size;
      break;
    case PAGES_REFUSE:
      s->refusals++;
      break;
    case PAGES_LOCK:
      s->locks++;
      break;
    case PAGES_ATTRIBUTES:
      s->changes++;
      break;
    case PAGES_DROP:
      s->destroys += action->reason == PAGES_SILENT || action->reason == PAGES_SHUT;
      s->lost_clients += action->reason == PAGES_SILENT || action->reason == PAGES_DEAD;
      break;
    default:
      break;
    }
}

/* --- The queue -------------------------------------------------------------------------- */

static void
append (struct line *line, struct outgoing *o)
{
  o->next = NULL;
  *(line->last ? &line->last->next : &line->first) = o;
  line->last = o;
}

static struct outgoing *
pop (struct line *line)
{
  struct outgoing *o = line->first;
  if (o)
    line->first = o->next;
  if (!line->first)
    line->last = NULL;
  return o;
}

static void
drop_slices (struct outgoing *o)
{
  for (uint32_t i = 0; i < o->action.slices_count; i++)
    dr_buf_drop (o->slices[i].buf);
  o->action.slices_count = 0;
}

/* Counts BYTES more in the line.  Returns whether it is too long, and all lines together are.  */
static bool
count (struct client *client, int64_t bytes)
{
  struct pager_requests *requests = client->pager->requests;
  pthread_mutex_lock (&requests->lock);
  client->line.bytes += bytes;
  requests->bytes += bytes;
  if (bytes > 0 && requests->bytes > BYTES_MAX)
    timer_wake (requests);
  bool overflows = requests->bytes > BYTES_MOST && client->line.bytes > LINE_BYTES_MAX;
  pthread_mutex_unlock (&requests->lock);
  return overflows;
}

/* Makes the supply O an error for the same pages.  */
static void
refuse (struct client *client, struct outgoing *o)
{
  drop_slices (o);
  count (client, (int64_t)(sizeof *o - o->bytes));
  o->bytes = sizeof *o;
  o->action.kind = PAGES_REFUSE;
  o->action.error = EIO;
}

/* A lost client gets no more pages, but an error for each that it waits for.  These errors come
   after the LOCKs, which may not cover a refused page.  */
static void
refuse_supplies (struct client *client)
{
  struct line *line = &client->line, old = *line;
  struct outgoing *o, *refused = NULL;
  line->first = line->last = NULL;
  while ((o = pop (&old)))
    if (o->action.kind != PAGES_SUPPLY)
      append (line, o);
    else
      {
        refuse (client, o);
        o->next = refused;
        refused = o;
      }
  while ((o = refused))
    {
      refused = o->next;
      append (line, o);
    }
}

/* The timer watches the lines that are linked.  */
static void
link_line (struct client *client)
{
  struct line *line = &client->line;
  struct pager_requests *requests = client->pager->requests;
  pthread_mutex_lock (&requests->lock);
  line->next = requests->lines;
  line->at = &requests->lines;
  if (line->next)
    line->next->line.at = &line->next;
  requests->lines = client;
  pthread_mutex_unlock (&requests->lock);
}

static void
unlink_line (struct client *client)
{
  struct line *line = &client->line;
  struct pager_requests *requests = client->pager->requests;
  pthread_mutex_lock (&requests->lock);
  *line->at = line->next;
  if (line->next)
    line->next->line.at = line->at;
  requests->stuck -= line->replaced;
  line->replaced = false;
  pthread_mutex_unlock (&requests->lock);
}

/* Tells a silent client's machine of the drop.  Messages to its control port can wait behind
   megabytes of pages, and its programs would read old data meanwhile.  */
static void
destroy_at_once (const struct client *client)
{
  struct kernel_message m;
  /* A false client's name port can be a port of this kernel, where the call could block.  */
  if (!kernel_object_may_be_a_tasks (kernel_object_kind (client->name)))
    return;
  message_destroy_by_name (&m, client->name, client->control);
  message_try (&m);
}

void
client_send (struct pager *pager, const struct pages_action *action)
{
  struct client *client = client_by_number (pager, action->client);
  struct outgoing *o = sure_alloc (sizeof *o + action->slices_count * sizeof *action->slices);
  dr_assert (client);
  struct line *line = &client->line;
  o->action = *action;
  o->bytes = sizeof *o + (action->kind == PAGES_SUPPLY ? action->length : 0);
  if (action->slices_count)
    memcpy (o->slices, action->slices, action->slices_count * sizeof *action->slices);
  note (&pager->statistics, action);
  if (action->kind == PAGES_DROP)
    {
      line->lost |= action->reason == PAGES_SILENT;
      line->skips |= action->reason == PAGES_TERMINATED || action->reason == PAGES_DEAD;
      if (line->lost)
        refuse_supplies (client);
      if (line->lost && client->machine != NEWCOMER_LOCAL)
        destroy_at_once (client);
      if (action->lost_writer && client->machine != NEWCOMER_LOCAL)
        lingering_add (pager, client->control);
    }
  append (line, o);
  /* The engine can make millions of LOCKs for one client before the timer looks at its line.  */
  if (count (client, (int64_t)o->bytes) && action->kind == PAGES_LOCK)
    {
      line->skips = true;
      pages_client_dead (pager->pages, now_us (), client->number);
    }
  if (line->busy)
    return;
  line->busy = true;
  link_line (client);
  engine_submit (pager, &line->job);
}

bool
client_refuse_before_drop (struct client *client, uint64_t offset, uint64_t length)
{
  struct line *line = &client->line;
  if (!line->lost || !line->last || line->stuck)
    return false;
  struct outgoing *drop = sure_alloc (sizeof *drop);
  *drop = *line->last;
  line->last->action = (struct pages_action){
    .kind = PAGES_REFUSE, .client = client->number, .offset = offset, .length = length, .error = EIO
  };
  append (line, drop);
  count (client, (int64_t)drop->bytes);
  return true;
}

/* --- Sending ------------------------------------------------------------------------------ */

/* Sends the line's message.  */
static mach_msg_return_t
call_kernel (struct client *client)
{
  struct line *line = &client->line;
  struct pager_requests *requests = client->pager->requests;
  mach_msg_return_t result;
  pthread_mutex_lock (&requests->lock);
  /* If many workers wait already, the others stay free for those clients that do receive.  */
  bool waits = !line->message.returned && requests->waiting < WORKERS_MAX / 2;
  line->waits = waits;
  requests->waiting += waits;
  line->called_at = now_us ();
  requests->called = true;
  if (!requests->watched)
    timer_wake (requests);
  requests->watched = true;
  pthread_mutex_unlock (&requests->lock);
  result = message_send (&line->message, waits ? WAIT_MS : 0);
  pthread_mutex_lock (&requests->lock);
  requests->waiting -= line->waits;
  line->waits = false;
  line->called_at = 0;
  not_slow (requests, line);
  pthread_mutex_unlock (&requests->lock);
  return result;
}

/* Returns a send right for the reply, which done_with_reply drops.  */
static mach_port_t
reply_port (struct client *client, const struct pages_action *action)
{
  return action->reply ? ports_get_send_right (client->object) : MACH_PORT_NULL;
}

static void
done_with_reply (mach_port_t right)
{
  if (MACH_PORT_VALID (right))
    mach_port_deallocate (mach_task_self (), right);
}

static struct side_port *
changes_port (struct client *client)
{
  if (!client->changes)
    client->changes = side_port_new (client->pager, OBJECT_CHANGES, client->number);
  return client->changes;
}

static mach_msg_return_t
supply (struct client *client, struct outgoing *o)
{
  const struct pages_action *a = &o->action;
  struct memory memory;
  mach_msg_return_t result;
  mach_port_t reply = reply_port (client, a);
  memory_gather (&memory, o->slices, a->slices_count);
  message_supply (&client->line.message, client->control, a->offset, memory.address, memory.bytes,
                  memory.dealloc, (int)a->prot, a->precious, reply);
  result = call_kernel (client);
  memory_release (&memory);
  o->action.slices_count = 0;
  done_with_reply (reply);
  return result;
}

static mach_msg_return_t
attributes (struct client *client, const struct pages_action *a)
{
  struct side_port *side = changes_port (client);
  mach_port_t reply = side ? ports_get_send_right (side) : MACH_PORT_NULL;
  message_attributes (&client->line.message, client->control, a->may_cache, a->copy_strategy,
                      reply);
  mach_msg_return_t result = call_kernel (client);
  done_with_reply (reply);
  return result;
}

static mach_msg_return_t
lock (struct client *client, const struct pages_action *a)
{
  mach_port_t reply = reply_port (client, a);
  message_lock (&client->line.message, client->control, a->offset, a->length, a->should_return,
                a->flush, (int)a->prot, reply);
  mach_msg_return_t result = call_kernel (client);
  done_with_reply (reply);
  return result;
}

/* The refusal is sent even without a hold, because a thread waits for it.  */
static mach_msg_return_t
data_error (struct client *client, const struct pages_action *a)
{
  struct hold *hold = hold_begin (client);
  message_error (&client->line.message, client->control, a->offset, a->length, a->error);
  mach_msg_return_t result = call_kernel (client);
  hold_end (hold);
  return result;
}

static mach_msg_return_t
destroy (struct client *client)
{
  if (client->line.stuck)
    expel_all (client->control, client->name);
  message_destroy (&client->line.message, client->control);
  return call_kernel (client);
}

static mach_msg_return_t
tell (struct client *client, struct outgoing *o)
{
  const struct pages_action *a = &o->action;
  struct kernel_message *m = &client->line.message;
  switch (a->kind)
    {
    case PAGES_READY:
      message_ready (m, client->control, a->may_cache, a->copy_strategy);
      return call_kernel (client);
    case PAGES_SUPPLY:
      return supply (client, o);
    case PAGES_REFUSE:
      return data_error (client, a);
    case PAGES_LOCK:
      return lock (client, a);
    case PAGES_ATTRIBUTES:
      return attributes (client, a);
    case PAGES_DROP:
      return destroy (client);
    default:
      return MACH_MSG_SUCCESS;
    }
}

/* Returns whether O need not be sent.  After a call that blocked in the kernel, expel_all does what
   the messages before DROP should do.  */
static bool
is_void (const struct line *line, const struct outgoing *o)
{
  return line->skips || (line->stuck && o->action.kind != PAGES_DROP);
}

static mach_msg_return_t
send_or_skip (struct client *client, struct outgoing *o)
{
  struct line *line = &client->line;
  bool again = line->current == o;
  line->current = o;
  if (!again)
    {
      line->message.returned = false;
      line->since = now_us ();
    }
  if (!is_void (line, o))
    return again ? call_kernel (client) : tell (client, o);
  if (again)
    message_drop (&line->message);
  return MACH_MSG_SUCCESS;
}

/* Has the engine drop the client, after a message that could not be delivered.  It is unknown now
   what the client has.  A SILENT client still lives, so it must learn of its end.  */
static void
give_up (struct client *client, bool silent)
{
  struct pager *pager = client->pager;
  engine_enter (pager);
  if (silent)
    pages_client_silent (pager->pages, now_us (), client->number);
  else
    {
      client->line.skips = true;
      pages_client_dead (pager->pages, now_us (), client->number);
    }
  engine_leave (pager);
}

/* Returns whether CLIENT has taken no message for too long.  A kernel that has ended its object
   takes none, but its changed pages may still be coming.  */
static bool
is_deaf (struct client *client, uint64_t now)
{
  uint64_t waited = now - client->line.since;
  if (client->line.lost || waited < limit_us ())
    return false;
  pthread_mutex_lock (&client->pager->lock);
  bool is_awaited = (!client->read_only && backlog_exists (client->pager))
                    || pages_awaits_client (client->pager->pages, now, client->number);
  pthread_mutex_unlock (&client->pager->lock);
  return !is_awaited || waited >= PAGES_LIMITS_OF_WRITER * limit_us ();
}

/* The client has not taken its message yet.  Returns whether the timer tries again.  Otherwise the
   message is dropped.  */
static bool
try_later (struct client *client, struct outgoing *o)
{
  struct line *line = &client->line;
  struct pager_requests *requests = client->pager->requests;
  uint64_t now = now_us (), waited = now - line->since, delay = RETRY_FIRST_US + waited / 8;
  bool gives_up = is_deaf (client, now);
  if (gives_up)
    give_up (client, true);
  /* A lost client hears of its end whenever it receives again.  */
  if (line->lost ? o->action.kind == PAGES_SUPPLY : gives_up)
    {
      message_drop (&line->message);
      return false;
    }
  pthread_mutex_lock (&requests->lock);
  line->retry_at = now + (delay < RETRY_LAST_US ? delay : RETRY_LAST_US);
  timer_wake (requests);
  pthread_mutex_unlock (&requests->lock);
  return true;
}

/* Puts the refusal of a page that could not be supplied before DROP.  */
static void
refuse_instead (struct client *client, struct outgoing *o)
{
  struct line *line = &client->line;
  pthread_mutex_lock (&client->pager->lock);
  struct outgoing *drop = line->last, *before = line->first;
  refuse (client, o);
  while (before != drop && before->next != drop)
    before = before->next;
  o->next = drop;
  *(before == drop ? &line->first : &before->next) = o;
  pthread_mutex_unlock (&client->pager->lock);
}

/* Takes the next message.  NULL: there is none, and the line is not busy any more.  */
static struct outgoing *
take_next (struct client *client)
{
  struct pager *pager = client->pager;
  pthread_mutex_lock (&pager->lock);
  struct outgoing *o = pop (&client->line);
  if (!o)
    {
      client->line.busy = false;
      unlink_line (client);
    }
  pthread_mutex_unlock (&pager->lock);
  return o;
}

void
line_run (struct job *job)
{
  struct client *client = (struct client *)((char *)job - offsetof (struct client, line.job));
  struct line *line = &client->line;
  struct outgoing *o;
  while ((o = line->current ? line->current : take_next (client)))
    {
      mach_msg_return_t result = send_or_skip (client, o);
      bool ended = o->action.kind == PAGES_DROP;
      if (result == MACH_SEND_TIMED_OUT && try_later (client, o))
        return;
      line->current = NULL;
      if (result != MACH_MSG_SUCCESS && result != MACH_SEND_TIMED_OUT && !ended)
        give_up (client, result != MACH_SEND_INVALID_DEST);
      if (result != MACH_MSG_SUCCESS && line->lost && o->action.kind == PAGES_SUPPLY)
        {
          refuse_instead (client, o);
          continue;
        }
      drop_slices (o);
      count (client, -(int64_t)o->bytes);
      free (o);
      if (ended)
        {
          unlink_line (client);
          client_end (client);
          return;
        }
    }
}
