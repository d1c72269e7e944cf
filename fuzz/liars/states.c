/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shows libFuzzer the states of the engine's records.  A rare combination of states often runs no
   new code, so libFuzzer would drop the input that leads to it.  */
#include "fuzz/liars/liars.h"

#include "core/rights/exports.h"
#include "core/rights/imports.h"

static uint8_t seen[1 << 14] __attribute__ ((used, section ("__libfuzzer_extra_counters")));

/* PORT may be NULL.  */
static void
show (const struct port *port, const uint32_t *facts, size_t bytes)
{
  uint64_t hash = port ? 1 + port->state + 4 * port->leaving + 8 * port->arriving : 0;
  for (size_t i = 0; i < bytes / sizeof *facts; i++)
    hash = dr_table_mix (hash, facts[i]);
  seen[hash % sizeof seen] = 1;
}

static void
show_export (const struct export *e)
{
  const uint32_t facts[]
      = { e->work.bits,  e->count > 0,       e->told_dead, e->giving, !list_empty (&e->deferred),
          e->port->once, e->port->back_early };
  show (e->port, facts, sizeof facts);
}

static void
show_import (const struct import *i)
{
  const uint32_t facts[] = { i->work.bits,
                             i->count > 0,
                             i->pins > 0,
                             i->once,
                             i->tombstone,
                             i->is_spare,
                             i->twin != NULL,
                             i->remnant != NULL,
                             i->port && i->port->route == i,
                             i->port && i->port->next_route == i };
  show (i->port, facts, sizeof facts);
}

static void
show_port (const struct port *port)
{
  const uint32_t facts[] = { port->is_remnant,
                             port->adopted,
                             port->in_count > 0,
                             port->out_count > 0,
                             port->delivering != NULL,
                             port->spare != NULL,
                             !list_empty (&port->passed),
                             !list_empty (&port->claims) };
  show (port, facts, sizeof facts);
}

void
states_show (void)
{
  LIST_EACH (port, &scene.engine->ports, struct port, node)
    show_port (port);
  LIST_EACH (s, &scene.engine->sessions, struct session, node)
    {
      LIST_EACH (e, &s->exports, struct export, in_session)
        show_export (e);
      LIST_EACH (i, &s->imports, struct import, in_session)
        show_import (i);
    }
}
