/* SPDX-License-Identifier: GPL-2.0-or-later */
/* lwIP includes this file where it calls the hooks in lwipopts.h.  */
#ifndef INET_PORT_HOOKS_H
#define INET_PORT_HOOKS_H

#include <stdbool.h>
#include <arch/cc.h>
#include <lwip/priv/tcp_priv.h>

/* Returns whether lwIP must ignore the segment with HEADER and DATA, which has come for TCP.

   lwIP answers each empty segment at or beyond the end of its window with an empty segment.  Two
   ends that have used up each other's windows would answer each other for ever.  So such a segment
   passes only if it acknowledges more, opens the window, or is the first in this tick of the timer.
   The first one may be a keepalive, or the answer to a window probe.  */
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

#endif
