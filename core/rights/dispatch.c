/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/dispatch.h"

#include "core/rights/arrival.h"
#include "core/rights/canary.h"
#include "core/rights/flush.h"
#include "core/rights/grants.h"
#include "core/rights/handoff.h"
#include "core/rights/loops.h"
#include "core/rights/receive.h"
#include "core/rights/references.h"
#include "core/rights/remnant.h"
#include "core/rights/root.h"
#include "core/rights/spares.h"
#include "core/rights/update.h"

static enum dr_status
take_control (struct rights *r, struct session *s, uint64_t stream, const struct frame *f)
{
  if (stream != (f->type < FRAME_CREDIT ? f->handle : 0))
    return DR_PEER_FAULT;
  switch (f->type)
    {
    case FRAME_RELEASE:
    case FRAME_ONCE_GONE:
    case FRAME_CREDIT:
    case FRAME_DEAD:
    case FRAME_FORGET:
    case FRAME_TAKEN:
      return references_frame (r, s, f);
    case FRAME_FLUSH:
    case FRAME_FLUSHED:
      return flush_frame (r, s, f);
    case FRAME_HOPS:
      return loops_frame (r, s, f);
    case FRAME_ACCEPT:
      return arrival_accepted (r, s, f);
    case FRAME_ACCEPT_QUERY:
    case FRAME_ACCEPTS_SENT:
      return arrival_query_frame (r, s, f);
    case FRAME_SPARES_QUERY:
    case FRAME_SPARES_WANTED:
      return spares_frame (r, s, f);
    case FRAME_SPARES_OFFER:
    case FRAME_SPARE:
      return remnant_frame (r, s, f);
    case FRAME_GRANT:
    case FRAME_UNGRANT:
    case FRAME_CLAIM:
    case FRAME_UNCLAIM:
      return grants_frame (r, s, f);
    case FRAME_GET_ROOT:
    case FRAME_ROOT:
      return root_frame (r, s, f);
    default:
      return handoff_frame (r, s, f);
    }
}

/* Decodes a frame and acts on it.  DR_AGAIN: the frame has to wait for a third node.  */
static enum dr_status
dispatch (struct rights *r, struct session *s, uint64_t stream, struct dr_buf *buf)
{
  enum dr_status st;
  if (buf->bytes && buf->data[0] == FRAME_MESSAGE)
    {
      struct dr_in in = dr_in (buf->data, buf->bytes);
      struct message_head head;
      if (!message_head_read (&in, &head) || head.handle != stream)
        return DR_PEER_FAULT;
      st = receive_message (r, s, buf);
    }
  else
    {
      struct frame f;
      if (!frame_read (buf->data, buf->bytes, &f))
        return DR_PEER_FAULT;
      st = take_control (r, s, stream, &f);
    }
  return st == DR_LIMIT ? DR_PEER_FAULT : st;
}

static struct export *
export_of_stream (struct rights *r, struct session *s, uint64_t stream)
{
  struct port *port = port_by_handle (r, stream);
  return port ? export_find (port, s) : NULL;
}

/* Returns whether an earlier frame of the stream waits, so that this one must wait too.  GRANT and
   UNGRANT never wait: a third node may need them to give the answer that we wait for.  */
static bool
must_wait (struct rights *r, struct session *s, uint64_t stream, const struct dr_buf *frame)
{
  struct export *e = s->deferred && stream ? export_of_stream (r, s, stream) : NULL;
  return e && !list_empty (&e->deferred) && !CANARY (WAIT) && frame->bytes
         && frame->data[0] != FRAME_GRANT && frame->data[0] != FRAME_UNGRANT;
}

static enum dr_status
defer_frame (struct rights *r, struct session *s, uint64_t stream, struct dr_buf *frame)
{
  if (!session_has_room (r, s, frame->bytes))
    return DR_PEER_FAULT;
  return export_defer_frame (r, export_of_stream (r, s, stream), frame);
}

enum emitted
dispatch_held (struct rights *r, struct export *e)
{
  struct session *s = e->session;
  uint64_t stream = e->port->handle;
  struct deferred *h = CONTAINER (e->deferred.next, struct deferred, node);

  e->work.bits &= ~(uint32_t)EXPORT_DEFERRED;
  if (list_empty (&e->deferred))
    {
      if (e->work.bits)
        work_add (r, &e->work, 0);
      return NOTHING;
    }
  /* The budget is checked again, and the frame must not count against itself.  */
  deferred_count (r, s, h, false);
  enum dr_status st = s->at_fault ? DR_PEER_FAULT : dispatch (r, s, stream, h->frame);
  if (st == DR_NO_MEMORY || st == DR_AGAIN)
    deferred_count (r, s, h, true);
  if (st == DR_NO_MEMORY)
    {
      e->work.bits |= EXPORT_DEFERRED;
      return NO_MEMORY;
    }
  if (st != DR_AGAIN)
    {
      s->at_fault |= st != DR_OK;
      /* The frame may have ended the export, and freed H with it.  */
      if ((e = export_of_stream (r, s, stream)) != NULL)
        deferred_free (r, s, h);
    }
  if (e && e->work.bits)
    work_add (r, &e->work, 0);
  if (e && st != DR_AGAIN && !list_empty (&e->deferred))
    work_add (r, &e->work, EXPORT_DEFERRED);
  return NOTHING;
}

enum dr_status
rights_frame (struct rights *r, uint64_t now, uint64_t session, uint64_t stream, struct dr_buf *buf)
{
  struct session *s = session_find (r, session);
  enum dr_status st;

  r->now = now;
  if (!s)
    return DR_SESSION_OVER;
  if (s->at_fault)
    return DR_PEER_FAULT;
  st = must_wait (r, s, stream, buf) ? DR_AGAIN : dispatch (r, s, stream, buf);
  if (st == DR_AGAIN)
    st = defer_frame (r, s, stream, buf);
  engine_clean_up (r);
  if (st == DR_NO_MEMORY)
    r->retry_at = now + RETRY_US;
  return st;
}
