/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/proxy.h"

#include "core/rights/canary.h"
#include "core/rights/ending.h"
#include "core/rights/exports.h"
#include "core/rights/imports.h"
#include "core/rights/remnant.h"
#include "core/rights/route.h"

bool
proxy_unknown (const struct port *port)
{
  return (port->state == STATE_PROXY && !port->created) || port->work.bits & PORT_ADOPT;
}

void
proxy_create (struct rights *r, struct port *port, struct rights_action *a)
{
  a->proxy = port->proxy;
  if (port->work.bits & PORT_ADOPT)
    {
      port->work.bits &= ~(uint32_t)PORT_ADOPT;
      a->kind = RIGHTS_PROXY_ADOPT;
      a->proxy = port->proxy;
      a->name = port->name;
      return;
    }
  port->proxy = port_proxy_number (r);
  port->created = true;
  port->paused = false;
  port->armed = true;
  dr_table_add (&r->proxies, &r->alloc, &port->by_proxy, dr_table_mix (port->proxy, 0));
  a->kind = RIGHTS_PROXY_CREATE;
  a->proxy = port->proxy;
  a->once = port->once;
  a->sync = port->once ? 0 : 1;
  /* The no-senders request is for the first send right.  The port stays idle until one is made,
     because the message that needs the proxy may be destroyed.  */
}

bool
proxy_retirable (const struct rights *r, const struct port *port)
{
  if (port->state != STATE_PROXY || port->once || port->is_remnant || !port->idle || port->making
      || !port_quiet (port) || !list_empty (&port->exports) || port->leaving || port->arriving
      || port->next_route || port->by_token.linked || port->urefs || port->drop
      || (port->onces && port->route && !remnant_can_begin (r, port)))
    return false;
  LIST_EACH (i, &port->imports, struct import, in_port)
    if (i->pins || i->unacked)
      return false;
  return true;
}

static bool
window_full (const struct rights *r, const struct import *i)
{
  return i->unacked >= r->config.window_messages || i->unacked_bytes >= r->config.window_bytes;
}

bool
proxy_gets_answers (const struct port *port)
{
  return port->asker && (!port->route || port->route->session->id == port->asker);
}

bool
proxy_should_pause (const struct rights *r, const struct port *port)
{
  if (port->leaving)
    return true;
  if (port->arriving || port->out_count == 0 || proxy_gets_answers (port))
    return false;
  return port->out_count >= RIGHTS_PROXY_MESSAGES_MAX || !port->route || port->next_route
         || port->route->session->blocked || port->route->session->crowded
         || window_full (r, port->route);
}

static enum emitted
emit_retire (struct rights *r, struct port *port, struct rights_action *a)
{
  if (!proxy_retirable (r, port))
    {
      port->work.bits &= ~(uint32_t)PORT_RETIRE;
      return NOTHING;
    }
  /* A later right could lead straight to the home node, and its messages would pass ours.  */
  if (port->unflushed && port->route)
    {
      route_flush (r, port);
      return NOTHING;
    }
  if (port->onces && port->route)
    return remnant_emit (r, port, a);
  if (!list_empty (&port->imports))
    {
      struct import *i = CONTAINER (port->imports.next, struct import, in_port);
      struct frame f = { .type = FRAME_RELEASE, .handle = i->handle, .count = i->count };
      if (i->count && !emit_frame (r, a, i->session->id, i->handle, &f))
        return NO_MEMORY;
      import_free (r, i);
      if (!f.count)
        return emit_retire (r, port, a);
      a->lazy &= !port->end_awaited;
      if (list_empty (&port->imports))
        port_end (r, port);
      return EMITTED;
    }
  port->work.bits &= ~(uint32_t)PORT_RETIRE;
  port_end (r, port);
  return NOTHING;
}

static enum emitted
emit_destroy (struct rights *r, struct port *port, struct rights_action *a)
{
  if (port->state != STATE_DEAD || !port->created || port->closing)
    return NOTHING;
  a->kind = RIGHTS_PROXY_DESTROY;
  a->proxy = port->proxy;
  dr_table_remove (&r->proxies, &port->by_proxy);
  port->created = false;
  if (port->adopted && port->urefs == 0)
    port_forget_name (r, port);
  port->adopted = false;
  port_touch (r, port);
  return EMITTED;
}

enum emitted
proxy_emit (struct rights *r, struct port *port, struct rights_action *a, uint32_t bit)
{
  if (bit == PORT_RETIRE)
    return emit_retire (r, port, a);
  port->work.bits &= ~bit;
  if (bit == PORT_DESTROY)
    return emit_destroy (r, port, a);
  a->proxy = port->proxy;
  a->name = port->name;
  switch (bit)
    {
    case PORT_ADOPT:
      a->kind = RIGHTS_PROXY_ADOPT;
      a->sync = 0;
      break;
    case PORT_WATCH:
      if (!port->urefs)
        return NOTHING;
      a->kind = RIGHTS_LOCAL_WATCH;
      /* rights_watches denies a port that still arrives, and the driver asks only once.  */
      a->lazy = !port->end_awaited && port->state == STATE_HOME;
      break;
    case PORT_PAUSE:
      if (!port->created || port->state != STATE_PROXY || port->arriving > ARRIVING_CLOSE
          || port->paused == proxy_should_pause (r, port))
        return NOTHING;
      port->paused = !port->paused;
      a->kind = port->paused ? RIGHTS_PROXY_PAUSE : RIGHTS_PROXY_RESUME;
      break;
    case PORT_ARM:
      if (!port->created || port->state != STATE_PROXY || port->arriving > ARRIVING_FLUSH)
        return NOTHING;
      port->armed = true;
      a->kind = RIGHTS_PROXY_ARM;
      a->sync = port->makes;
      break;
    case PORT_DROP:
      if (!port->drop)
        return NOTHING;
      a->kind = RIGHTS_LOCAL_DROP;
      a->name = port->drop_name;
      a->count = port->drop;
      port->drop = 0;
      port_touch (r, port);
      break;
    default:
      dr_assert (!"known bit");
    }
  return EMITTED;
}

void
proxy_made (struct rights *r, struct port *port)
{
  port->makes++;
  port->idle = false;
  if (!port->armed)
    work_add (r, &port->work, PORT_ARM);
}

void
proxy_no_senders (struct rights *r, struct port *port, uint32_t make_send_count)
{
  if (port->once || port->state != STATE_PROXY || port->arriving > ARRIVING_FLUSH)
    return;
  port->armed = false;
  if ((port->making == 0 && make_send_count == port->makes) || CANARY (NO_SENDERS))
    {
      port->idle = true;
      port_touch (r, port);
    }
  /* During a delivery the kernel would answer each new request at once.  Its end asks again.  */
  else if (port->making == 0)
    work_add (r, &port->work, PORT_ARM);
}
