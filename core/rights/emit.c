/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/rights/emit.h"

/* Tells whether nobody waits for a frame.  The death of a port is news: a call to it that waits
   ends some milliseconds later.  */
static bool
is_patient (uint8_t type)
{
  return type == FRAME_RELEASE || type == FRAME_TAKEN || type == FRAME_DEAD || type == FRAME_FORGET
         || type == FRAME_UNGRANT;
}

void
emit_buf (struct rights *r, struct rights_action *a, uint64_t session, uint64_t stream,
          struct dr_buf *buf)
{
  dr_assert (r->slices_capacity >= 1);
  r->slices[0] = (struct dr_slice){ buf, 0, buf->bytes };
  a->kind = RIGHTS_SEND;
  a->session = session;
  a->stream = stream;
  a->slices = r->slices;
  a->slices_count = 1;
}

bool
emit_frame (struct rights *r, struct rights_action *a, uint64_t session, uint64_t stream,
            const struct frame *frame)
{
  uint8_t bytes[FRAME_CONTROL_BYTES_MAX];
  size_t size = frame_write (frame, bytes);
  struct dr_buf *buf = dr_buf_new (&r->alloc, size);
  if (!buf)
    return false;
  memcpy (buf->data, bytes, size);
  emit_buf (r, a, session, stream, buf);
  a->lazy = is_patient (frame->type);
  return true;
}

enum emitted
emit_note (struct rights *r, struct note *n, struct rights_action *a)
{
  emit_buf (r, a, n->session, n->stream, dr_buf_ref (n->buf));
  r->slices[0].bytes = n->bytes;
  a->lazy = is_patient (n->buf->data[0]);
  note_drop (r, n);
  return EMITTED;
}
