/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/update.h"

#include "core/rights/arrival.h"
#include "core/rights/carriers.h"
#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/proxy.h"
#include "core/rights/remnant.h"

#define SURPLUS_REFS 256u /* user references kept before the rest is given back */

/* Gives back user references of the port's name, all but KEEP.  It must not run while a DELIVER
   that uses the name is under way: the name could mean another port by then.  */
static void
give_name_back (struct rights *r, struct port *port, uint32_t keep)
{
  if (port->urefs <= keep || port->drop)
    return;
  port->drop = port->urefs - keep;
  port->drop_name = port->name;
  port->urefs = keep;
  /* An adopted proxy keeps its name as long as it lives.  */
  if (keep == 0 && !(port->created && port->adopted))
    port_forget_name (r, port);
  work_add (r, &port->work, PORT_DROP);
}

static void
release_imports (struct rights *r, struct port *port)
{
  LIST_EACH (i, &port->imports, struct import, in_port)
    if (import_releasable (i))
      work_add (r, &i->work, IMPORT_GIVE_BACK);
}

/* Frees records that a failed call made and did not count.  */
static void
free_unused_exports (struct rights *r, struct port *port)
{
  LIST_EACH (e, &port->exports, struct export, in_port)
    if (e->count == 0 && !e->told_dead)
      export_free (r, e);
}

static void
port_update (struct rights *r, struct port *port)
{
  bool free_name = port->refs == 0 && !port->delivering;

  free_unused_exports (r, port);
  switch ((enum port_state)port->state)
    {
    case STATE_HOME:
      release_imports (r, port);
      if (port->urefs > SURPLUS_REFS)
        give_name_back (r, port, 1);
      if (port_quiet (port) && list_empty (&port->exports) && list_empty (&port->imports)
          && !port->arriving && !carrier_is_known (port) && port->drop == 0)
        {
          port_end (r, port);
          return; /* it comes back as PLACE_DEAD */
        }
      break;

    case STATE_PROXY:
      if (port->arriving)
        {
          arrival_step (r, port);
          break;
        }
      if (port->once && port->refs == 0 && !port->given && !port->used)
        {
          /* The port was named to us, but its right never reached a task.  */
          port_once_unused (r, port);
          return;
        }
      if (port->is_remnant)
        remnant_update (r, port);
      release_imports (r, port);
      if (free_name)
        give_name_back (r, port, 0);
      if (port->created && port->paused != proxy_should_pause (r, port))
        work_add (r, &port->work, PORT_PAUSE);
      if (proxy_retirable (r, port))
        work_add (r, &port->work, PORT_RETIRE);
      break;

    case STATE_DEAD:
      release_imports (r, port);
      if (free_name)
        give_name_back (r, port, 0);
      if (port->created && !port->closing)
        work_add (r, &port->work, PORT_DESTROY);
      if (free_name && !port->created && port->drop == 0 && port->urefs == 0
          && list_empty (&port->exports) && list_empty (&port->imports) && port_quiet (port))
        port_free (r, port);
      break;
    }
}

void
engine_clean_up (struct rights *r)
{
  for (;;)
    {
      if (!list_empty (&r->doomed))
        {
          struct message *m = CONTAINER (r->doomed.next, struct message, node);
          list_remove (&m->node);
          message_release_slots (r, m);
          message_free (r, m);
        }
      else if (!list_empty (&r->touched))
        {
          struct port *port = CONTAINER (r->touched.next, struct port, touched);
          list_remove (&port->touched);
          port_update (r, port);
        }
      else
        return;
    }
}
