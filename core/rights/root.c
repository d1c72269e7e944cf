/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/root.h"

#include "core/rights/deliver.h"
#include "core/rights/descriptors.h"
#include "core/rights/proxy.h"

void
root_free (struct rights *r, struct root_request *root)
{
  work_end (&root->work);
  list_remove (&root->node);
  if (root->answer)
    message_doom (r, root->answer);
  FREE (r, root);
}

static struct root_request *
root_new (struct rights *r, uint64_t session, uint64_t request)
{
  struct root_request *root = NEW (r, struct root_request);
  if (!root)
    return NULL;
  root->session = session;
  root->request = request;
  root->work.kind = WORK_ROOT;
  list_append (&r->roots, &root->node);
  return root;
}

enum dr_status
root_get (struct rights *r, uint64_t session, uint64_t *request)
{
  struct session *s = session_find (r, session);
  struct frame f = { .type = FRAME_GET_ROOT, .id = r->last_id + 1 };

  if (!s)
    return DR_SESSION_OVER;
  struct note *note = note_new (r, session, 0, &f);
  if (!note || !root_new (r, session, f.id))
    {
      note_drop (r, note);
      return DR_NO_MEMORY;
    }
  r->last_id++;
  note_post (r, note);
  *request = f.id;
  return DR_OK;
}

/* Finds or makes the port of the right.  */
static enum dr_status
root_port (struct rights *r, const struct wire_right *right, struct port **out)
{
  bool is_proxy = right->reference == WIRE_PROXY;
  struct port *port = is_proxy ? port_by_proxy (r, right->proxy) : port_by_name (r, right->name);
  if (port ? port->once || port->is_remnant || port->state == STATE_DEAD : is_proxy)
    return DR_INVALID;
  if (!port && (port = port_make (r, NULL, STATE_HOME, false)))
    port_set_name (r, port, right->name);
  *out = port;
  return port ? DR_OK : DR_NO_MEMORY;
}

/* Posts the answer.  Its bytes are written when nothing can fail any more.  */
static enum dr_status
post_root (struct rights *r, struct session *s, struct frame *f, struct message *m)
{
  uint8_t bytes[FRAME_CONTROL_BYTES_MAX];
  struct offer offer = {};
  struct note *note = note_new (r, s->id, 0, &(struct frame){ .type = FRAME_GET_ROOT });
  struct dr_buf *buf = dr_buf_new (&r->alloc, FRAME_CONTROL_BYTES_MAX);
  enum dr_status st = note && buf ? DR_OK : DR_NO_MEMORY;
  /* If the port is on another node, we are the relay.  That node may be the peer itself.  */
  if (st == DR_OK && m->ports[0])
    st = export_ensure (r, m->ports[0], s, &offer.export);
  if (st)
    {
      offer_undo (r, &offer);
      note_drop (r, note);
      dr_buf_drop (buf);
      return st;
    }
  offer_commit (r, s, m, 0, &offer, &f->desc);
  note->bytes = frame_write (f, bytes);
  memcpy (buf->data, bytes, note->bytes);
  dr_buf_drop (note->buf);
  note->buf = buf;
  note_post (r, note);
  return DR_OK;
}

enum dr_status
root_give (struct rights *r, uint64_t session, uint64_t request, const struct wire_right *right,
           uint32_t error)
{
  struct session *s = session_find (r, session);
  struct frame f = { .type = FRAME_ROOT, .id = request, .error = error };
  bool given = right->reference == WIRE_LOCAL || right->reference == WIRE_PROXY;
  struct port *port = NULL;
  enum dr_status st;

  if (!s)
    return DR_SESSION_OVER;
  if (given ? error != 0 || right->disposition != WIRE_SEND
            : right->reference != WIRE_NULL || error == 0 || error == RIGHTS_ROOT_GONE)
    return DR_INVALID;
  struct message *m = message_new (r, 0, 0, 0);
  if (!m)
    return DR_NO_MEMORY;
  st = given ? root_port (r, right, &port) : DR_OK;
  if (st == DR_OK)
    {
      m->wire.reply = *right;
      message_set (m, 0, port);
      st = post_root (r, s, &f, m);
    }
  if (st == DR_OK && right->reference == WIRE_LOCAL)
    {
      if (port->urefs == 0 && port->state == STATE_HOME)
        work_add (r, &port->work, PORT_WATCH);
      port->urefs++;
    }
  if (st == DR_OK && s->roots)
    s->roots--;
  if (m->ports[0])
    {
      m->ports[0]->refs--;
      m->ports[0] = NULL;
    }
  message_free (r, m);
  if (port)
    port_touch (r, port);
  return st;
}

enum emitted
root_emit (struct rights *r, struct root_request *root, struct rights_action *a)
{
  a->session = root->session;
  a->request = root->request;
  if (root->work.bits & ROOT_ASK)
    {
      a->kind = RIGHTS_ROOT_WANTED;
      root_free (r, root);
      return EMITTED;
    }
  if (root->answer)
    {
      struct port *unknown = deliver_unknown (root->answer);
      if (unknown)
        {
          proxy_create (r, unknown, a);
          work_add (r, &root->work, 0);
          return EMITTED;
        }
      deliver_fill (r, root->answer);
      deliver_ticket (r, root->answer, NULL);
      a->ticket = root->answer->ticket;
      a->to = root->answer->wire.reply;
      root->answer = NULL;
    }
  a->kind = RIGHTS_ROOT;
  a->error = root->error;
  root_free (r, root);
  return EMITTED;
}

static enum dr_status
take_root (struct rights *r, struct session *s, const struct frame *f)
{
  struct root_request *root = NULL;
  struct resolved v;

  LIST_EACH (each, &r->roots, struct root_request, node)
    if (each->session == s->id && each->request == f->id && !each->answered
        && !(each->work.bits & ROOT_ASK))
      root = each;
  if (!root || f->desc.kind == DESC_OTHER
      || (f->desc.kind == DESC_NULL ? f->error == 0 || f->error == RIGHTS_ROOT_GONE
                                    : f->error != 0 || f->desc.disposition != WIRE_SEND))
    return DR_PEER_FAULT;
  struct message *m = message_new (r, 0, 0, 0);
  if (!m)
    return DR_NO_MEMORY;
  enum dr_status st = desc_resolve (r, s, &f->desc, &v);
  if (st)
    {
      resolved_undo (r, &v);
      message_free (r, m);
      return st;
    }
  m->wire.reply.disposition = f->desc.disposition;
  m->wire.reply.reference = v.dead ? WIRE_DEAD : WIRE_NULL;
  message_set (m, 0, v.port);
  resolved_commit (r, s, &f->desc, &v);
  root->answered = true;
  root->error = f->error;
  root->answer = m;
  work_add (r, &root->work, ROOT_TELL);
  return DR_OK;
}

enum dr_status
root_frame (struct rights *r, struct session *s, const struct frame *f)
{
  if (f->type == FRAME_ROOT)
    return take_root (r, s, f);
  if (s->roots == RIGHTS_ROOTS_MAX)
    return DR_PEER_FAULT;
  struct root_request *root = root_new (r, s->id, f->id);
  if (!root)
    return DR_NO_MEMORY;
  s->roots++;
  work_add (r, &root->work, ROOT_ASK);
  return DR_OK;
}

void
root_session_down (struct rights *r, struct session *s)
{
  LIST_EACH (root, &r->roots, struct root_request, node)
    {
      if (root->session != s->id || root->answered)
        continue;
      if (root->work.bits & ROOT_ASK)
        {
          root_free (r, root);
          continue;
        }
      root->answered = true;
      root->error = RIGHTS_ROOT_GONE;
      work_add (r, &root->work, ROOT_TELL);
    }
}
