/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lwIP includes this file where it calls the hooks in lwipopts.h.  */
#ifndef INET_PORT_HOOKS_H
#define INET_PORT_HOOKS_H

#include <stdbool.h>
#include <arch/cc.h>
#include <lwip/priv/tcp_priv.h>
#include "port.h"

/* Returns whether lwIP must ignore the segment with HEADER and DATA, which has come for TCP.

   lwIP answers each empty segment at or beyond the end of its window with an empty segment.  Two
   ends that have used up each other's windows would answer each other for ever.  So such a segment
   passes only if it acknowledges more, opens the window, or is the first in this tick of the timer.
   The first one may be a keepalive, or the answer to a window probe.  So while our own window is
   closed, most duplicate acknowledgements are ignored, and the timer repairs a loss.  */
static inline bool
port_segment_is_needless (const struct tcp_pcb *tcp, const struct tcp_hdr *header,
                          const struct pbuf *data)
{
  if (data->tot_len || TCPH_FLAGS (header) & (TCP_SYN | TCP_FIN | TCP_RST)
      || tcp->state < ESTABLISHED || TCP_SEQ_LT (header->seqno, tcp->rcv_nxt + tcp->rcv_wnd))
    return false;
  if ((TCP_SEQ_GT (header->ackno, tcp->lastack) && TCP_SEQ_LEQ (header->ackno, tcp->snd_nxt))
      || (tcpwnd_size_t)SND_WND_SCALE (tcp, header->wnd) > tcp->snd_wnd)
    return false;
  /* lwIP notes the tick of the last segment only until the program closes the socket.  */
  return tcp->tmr == tcp_ticks || tcp->flags & TF_RXCLOSED;
}

/* Returns whether the segment is out of order and ends beyond the window.  lwIP would keep it
   whole, and fail an assertion when the gap is filled.  An honest peer sends it again.  */
static inline bool
port_segment_overruns_window (const struct tcp_pcb *tcp, const struct tcp_hdr *header,
                              const struct pbuf *data)
{
  u32_t length = data->tot_len + (TCPH_FLAGS (header) & TCP_FIN ? 1 : 0);
  u32_t edge = tcp->rcv_nxt + tcp->rcv_wnd;
  /* lwIP first offers refused data again, which can move the edge.  */
  bool may_be_kept = length && (TCP_SEQ_LT (header->seqno, edge) || tcp->refused_data);
  return may_be_kept && TCP_SEQ_GT (header->seqno, tcp->rcv_nxt)
         && TCP_SEQ_GT (header->seqno + length, edge);
}

/* Returns whether the segment has data beyond a FIN that came out of order.  lwIP would move
   the FIN behind that data, where the window may have ended.  */
static inline bool
port_segment_overruns_fin (const struct tcp_pcb *tcp, const struct tcp_hdr *header,
                           const struct pbuf *data)
{
  const struct tcp_seg *last = tcp->ooseq;
  if (!last || !data->tot_len)
    return false;
  while (last->next)
    last = last->next;
  return TCPH_FLAGS (last->tcphdr) & TCP_FIN
         && TCP_SEQ_GT (header->seqno + data->tot_len, last->tcphdr->seqno + last->len);
}

/* Returns whether the segment is out of order, and all connections together keep too much such
   data.  Its senders may never fill the gaps.  Buffers are counted, because lwIP cuts their data
   without freeing memory.  A filled gap brings all that data past the socket's limits, so none of
   it gets reserved memory.  */
static inline bool
port_segment_lacks_room (const struct tcp_pcb *tcp, const struct tcp_hdr *header,
                         const struct pbuf *data)
{
  unsigned buffers = 0;
  if (!data->tot_len || TCP_SEQ_LEQ (header->seqno, tcp->rcv_nxt))
    return false;
  for (const struct tcp_pcb *each = tcp_active_pcbs; each; each = each->next)
    for (const struct tcp_seg *segment = each->ooseq; segment; segment = segment->next)
      buffers += pbuf_clen (segment->p);
  return buffers >= port_out_of_order_buffers_max || port_memory_is_reserved ();
}

/* The peer may acknowledge the byte in a window probe.  If that was the last one, lwIP's next probe
   would fail an assertion.  tcp_output starts the probes again if data still waits.  */
static inline void
port_stop_answered_probes (struct tcp_pcb *tcp, const struct tcp_hdr *header)
{
  if (TCP_SEQ_GT (header->ackno, tcp->lastack) && TCP_SEQ_LEQ (header->ackno, tcp->snd_nxt))
    tcp->persist_backoff = 0;
}

/* lwIP silently drops the data for a full socket, and the sender ends the connection after some
   retransmissions.  So the receiver answers, and a sender that gets answers goes on.  */
static inline void
port_outlast_full_socket (struct tcp_pcb *tcp, const struct tcp_hdr *header,
                          const struct pbuf *data)
{
  enum { answered_retransmissions_max = 4 }; /* this also limits the pause between them */
  if (tcp->refused_data && tcp->rcv_ann_wnd > 0 && (data->tot_len || TCPH_FLAGS (header) & TCP_FIN))
    tcp_send_empty_ack (tcp);
  if (header->ackno == tcp->lastack && tcp->nrtx > answered_retransmissions_max)
    tcp->nrtx = answered_retransmissions_max;
}

/* tcp_write cuts segments to half of the peer's largest window, and asserts that this size never
   shrinks.  A peer that opens with no window gets full segments.  So its window counts as large,
   and the size cannot shrink later.  */
static inline void
port_keep_segment_size (struct tcp_pcb *tcp)
{
  if (tcp->snd_wnd_max < 2)
    tcp->snd_wnd_max = 2 * TCP_MSS;
}

/* lwIP splits a segment that does not fit the peer's window, even if the peer has acknowledged more
   than the first piece.  Such a piece would never leave, and a later split would fail an
   assertion.  */
static inline void
port_free_acknowledged_pieces (struct tcp_pcb *tcp)
{
  struct tcp_seg *piece;
  while ((piece = tcp->unsent)
         && TCP_SEQ_LT (lwip_ntohl (piece->tcphdr->seqno) + TCP_TCPLEN (piece), tcp->lastack))
    {
      tcp->unsent = piece->next;
      tcp->snd_queuelen -= pbuf_clen (piece->p);
      tcp->snd_buf += piece->len;
      tcp_seg_free (piece);
    }
}

/* The options of a segment, which can lie in two buffers.  */
struct port_options
{
  u8_t *first, *rest;
  unsigned bytes, first_bytes;
};

static inline u8_t *
port_option_byte (struct port_options options, unsigned at)
{
  return at < options.first_bytes ? options.first + at : options.rest + (at - options.first_bytes);
}

/* Ends the list of options before one that would harm lwIP.  lwIP needs options only from the SYN
   that opens a connection.  It would obey a later segment size, and fail an assertion for the data
   that waits.  It would also read the length of an option that begins in the last byte.  */
static inline void
port_cut_options (const struct tcp_pcb *tcp, const struct tcp_hdr *header,
                  struct port_options options)
{
  bool opens = TCPH_FLAGS (header) & TCP_SYN && tcp->state <= SYN_SENT;
  unsigned at = 0;
  while (opens && at + 1 < options.bytes)
    {
      bool is_padding = *port_option_byte (options, at) == LWIP_TCP_OPT_NOP;
      at += is_padding ? 1 : LWIP_MAX (*port_option_byte (options, at + 1), 2);
    }
  if (at < options.bytes)
    *port_option_byte (options, at) = LWIP_TCP_OPT_EOL;
}

/* Prepares TCP for the segment with HEADER, OPTIONS and DATA.  An error makes lwIP drop it.  */
static inline err_t
port_segment_arrives (struct tcp_pcb *tcp, const struct tcp_hdr *header,
                      struct port_options options, const struct pbuf *data)
{
  port_cut_options (tcp, header, options);
  /* A listener has only the first fields of a connection.  */
  if (tcp->state <= SYN_SENT)
    return ERR_OK;
  port_outlast_full_socket (tcp, header, data);
  if (port_segment_is_needless (tcp, header, data))
    return ERR_VAL;
  if (port_segment_overruns_window (tcp, header, data))
    return ERR_VAL;
  if (port_segment_overruns_fin (tcp, header, data))
    return ERR_VAL;
  if (port_segment_lacks_room (tcp, header, data))
    return ERR_VAL;
  port_stop_answered_probes (tcp, header);
  port_keep_segment_size (tcp);
  port_free_acknowledged_pieces (tcp);
  return ERR_OK;
}

/* Call this after each packet that lwIP gets.  A fast retransmission that could not leave waits
   among the new data.  lwIP would append the next write or the FIN to it, or queue later segments
   before it.  So it goes back to the sent data, and the timer repeats it.  */
static inline void
port_packet_has_arrived (void)
{
  struct tcp_pcb *tcp = tcp_active_pcbs; /* lwIP moves a segment's connection to the front */
  if (!tcp || !tcp->unsent || !tcp->unacked)
    return;
  struct tcp_seg *first = tcp->unsent;
  if (TCP_SEQ_LT (lwip_ntohl (first->tcphdr->seqno), lwip_ntohl (tcp->unacked->tcphdr->seqno)))
    {
      tcp->unsent = first->next;
      first->next = tcp->unacked;
      tcp->unacked = first;
    }
}

#endif
