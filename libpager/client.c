/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Clients.  A client is one kernel's use of one memory object.  */
#include "libpager/internal.h"

#include "mach/newcomer.h"

/* The extra clients of each machine (core/pages/budget.h), for all pagers.  Atomic.  */
static uint32_t extras[MACHINES];

/* --- New clients, and finding them -------------------------------------------------------- */

/* Has the kernel tell the client's death port when the control port dies.  Only the kernel has a
   right to the death port, a send-once right, so exactly one message comes: MACH_NOTIFY_DEAD_NAME,
   or MACH_NOTIFY_SEND_ONCE after the request was taken back.  Mach keeps one request for each name,
   so other code of this program can take it back, too.  No kernel's control port gets there, so
   that client is dropped.  */
static void
ask_for_death (struct client *client)
{
  mach_port_t old = MACH_PORT_NULL;
  mach_port_request_notification (mach_task_self (), client->control, MACH_NOTIFY_DEAD_NAME, 1,
                                  client->death->port.port_right, MACH_MSG_TYPE_MAKE_SEND_ONCE,
                                  &old);
  if (MACH_PORT_VALID (old))
    mach_port_deallocate (mach_task_self (), old);
}

struct pages_census
client_census (const struct pager *pager, uint32_t machine)
{
  struct pages_census census
      = { .clients = pager->statistics.clients,
          .machine_extras = __atomic_load_n (&extras[machine % MACHINES], __ATOMIC_RELAXED) };
  for (const struct client *client = pager->clients; client; client = client->next)
    census.own_clients += client->machine == machine;
  return census;
}

void
client_add (struct pager *pager, struct port_info *object, uint32_t number, uint32_t machine,
            mach_port_t control, mach_port_t name, struct side_port *death)
{
  struct client *client = sure_alloc (sizeof *client);
  client->pager = pager;
  ports_port_ref (pager);
  client->number = number;
  client->object = object;
  client->control = control;
  client->name = name;
  client->own_kernel = machine == PAGES_OWN_KERNEL;
  client->machine = client->own_kernel ? NEWCOMER_LOCAL : machine;
  client->extra = pager->clients != NULL;
  client->read_only = object != &pager->port;
  client->death = death;
  death->client = number;
  client->line.job.run = line_run;
  client->next = pager->clients;
  pager->clients = client;
  pages_budget_join (&libpager_budget, pager->statistics.clients++);
  __atomic_add_fetch (&extras[client->machine % MACHINES], client->extra, __ATOMIC_RELAXED);
  ask_for_death (client);
}

struct client *
client_by_control (struct pager *pager, mach_port_t control)
{
  struct client *client = pager->clients;
  while (client && client->control != control)
    client = client->next;
  return client;
}

struct client *
client_by_number (struct pager *pager, uint32_t number)
{
  struct client *client = pager->clients;
  while (client && client->number != number)
    client = client->next;
  return client;
}

/* --- The end --------------------------------------------------------------------------- */

void
client_death (struct side_port *death, struct pager *pager)
{
  if (pager)
    {
      engine_enter (pager);
      struct client *client = client_by_number (pager, death->client);
      if (client)
        {
          client->death = NULL;
          client->gone = true;
          pages_client_dead (pager->pages, now_us (), client->number);
        }
      engine_leave (pager);
    }
  side_port_end (death);
}

/* A kernel has a send right to its object until its last message.  Anybody can forge the
   notification, so only the port's status counts.  */
void
clients_no_senders (struct pager *pager, struct port_info *object)
{
  mach_port_status_t status;
  engine_enter (pager);
  if (!mach_port_get_receive_status (mach_task_self (), object->port_right, &status)
      && !status.mps_srights && !status.mps_msgcount)
    for (struct client *client = pager->clients; client; client = client->next)
      if (client->object == object && !client->gone)
        {
          client->gone = true;
          pages_client_dead (pager->pages, now_us (), client->number);
        }
  engine_leave (pager);
}

/* Takes the request for the notification back, unless its message has come.  The caller holds the
   pager's lock.  */
static void
forget_death (struct client *client)
{
  mach_port_t old = MACH_PORT_NULL;
  if (!client->death)
    return;
  side_port_leave (client->death);
  mach_port_request_notification (mach_task_self (), client->control, MACH_NOTIFY_DEAD_NAME, 0,
                                  MACH_PORT_NULL, MACH_MSG_TYPE_MAKE_SEND_ONCE, &old);
  if (MACH_PORT_VALID (old))
    mach_port_deallocate (mach_task_self (), old);
}

void
client_end (struct client *client)
{
  struct pager *pager = client->pager;
  struct client **at = &pager->clients;
  pthread_mutex_lock (&pager->lock);
  while (*at != client)
    at = &(*at)->next;
  *at = client->next;
  pages_budget_leave (&libpager_budget, --pager->statistics.clients);
  __atomic_sub_fetch (&extras[client->machine % MACHINES], client->extra, __ATOMIC_RELAXED);
  forget_death (client);
  mach_port_deallocate (mach_task_self (), client->control);
  if (MACH_PORT_VALID (client->name))
    mach_port_deallocate (mach_task_self (), client->name);
  pthread_mutex_unlock (&pager->lock);
  if (client->changes)
    side_port_end (client->changes);
  free (client);
  ports_port_deref (pager);
}
