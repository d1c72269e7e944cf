/* SPDX-License-Identifier: GPL-2.0-or-later */
/* core/link, configured as in netmsg.  */
#include <assert.h>
#include <malloc.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/heap.h"
#include "core/link/link.h"
#include "netmsg/aes.h"
#include "netmsg/limits.h"
#include "testbed/bench/transports/transport.h"

static_assert (NET_DATAGRAM_BYTES_MOST == DATAGRAM_BYTES, "the other transports send as long ones");

struct end
{
  struct datagram_end datagrams; /* must come first */
  struct link *link;
  struct link_peer *peer;
  struct dr_buf *message; /* to send; NULL: we receive */
  bool up;
};

static const struct link_address address = { .bytes = 1 };

static uint64_t
now_us (void)
{
  return now_ns () / 1000;
}

static void
input (struct datagram_end *datagrams, uint8_t *datagram, size_t bytes)
{
  struct end *e = (struct end *)datagrams;
  link_input (e->link, now_us (), &address, datagram, bytes);
}

static size_t
output (struct datagram_end *datagrams, uint8_t *datagram)
{
  struct end *e = (struct end *)datagrams;
  struct link_address to;
  return link_output (e->link, now_us (), datagram, DATAGRAM_BYTES, &to);
}

static void
take_events (struct end *e)
{
  struct link_event event;
  while (link_event (e->link, &event))
    if (event.kind == LINK_UP)
      e->up = true;
    else if (event.kind == LINK_MESSAGE)
      {
        e->datagrams.left -= event.message->bytes;
        dr_buf_drop (event.message);
      }
    else if (event.kind != LINK_WRITABLE)
      fail ("the link's session ended");
}

static void
turn (struct datagram_end *datagrams)
{
  struct end *e = (struct end *)datagrams;
  struct dr_slice slice = { e->message, 0, MESSAGE_BYTES };

  link_tick (e->link, now_us ());
  take_events (e);
  while (e->message && e->up && e->datagrams.left
         && link_send (e->link, e->peer, 1, &slice, 1, now_us ()) == DR_OK)
    e->datagrams.left -= MESSAGE_BYTES;
}

static uint64_t
deadline (struct datagram_end *datagrams)
{
  return link_deadline (((struct end *)datagrams)->link) * 1000;
}

static void
fill (void *ctx, void *out, size_t bytes)
{
  randombytes_buf (out, bytes);
}

static void
run_link (int socket, bool sender, uint64_t bytes, void (*prepare) (struct link_aes *aes))
{
  struct end e = { .datagrams = { input, output, turn, deadline, bytes } };
  struct link_config config;
  uint8_t secret[LINK_KEY_BYTES] = { 0, sender ? 2 : 1 }, key[LINK_KEY_BYTES];

  if (sodium_init () < 0)
    fail ("libsodium does not start");
  /* Freed messages stay with malloc, or the kernel would clear their pages for each one.  */
  mallopt (M_MMAP_THRESHOLD, 1 << 30);
  mallopt (M_TRIM_THRESHOLD, 1 << 30);
  link_config_default (&config);
  config.datagram_bytes = NET_DATAGRAM_BYTES_FIRST;
  config.datagram_bytes_most = NET_DATAGRAM_BYTES_MOST;
  config.secret_key[1] = sender ? 1 : 2;
  if (prepare)
    prepare (&config.aes);
  config.random = fill;
  crypto_scalarmult_base (key, secret);
  if (link_create (&config, &dr_heap, now_us (), &e.link) != DR_OK
      || link_peer_add (e.link, key, &address, NULL, &e.peer) != DR_OK
      || (sender && !(e.message = dr_buf_new (&dr_heap, MESSAGE_BYTES))))
    fail ("cannot make an endpoint");
  if (sender)
    {
      memset (e.message->data, 'x', MESSAGE_BYTES);
      link_connect (e.link, e.peer, now_us ());
    }
  run_datagrams (socket, sender, &e.datagrams);
}

/* aes_prepare of netmsg/aes/sodium.c; the build renames it.  */
void aes_prepare_sodium (struct link_aes *aes);

static void
run_chacha (int socket, bool sender, uint64_t bytes)
{
  run_link (socket, sender, bytes, NULL);
}

static void
run_aes (int socket, bool sender, uint64_t bytes)
{
  run_link (socket, sender, bytes, aes_prepare);
}

static void
run_aes_of_bare_node (int socket, bool sender, uint64_t bytes)
{
  run_link (socket, sender, bytes, aes_prepare_sodium);
}

const struct transport by_link = { "link", "core/link with ChaCha20", SOCK_DGRAM, run_chacha };
const struct transport by_link_aes
    = { "link_aes", "core/link with AES, as on the Hurd", SOCK_DGRAM, run_aes };
const struct transport by_link_aes_sodium
    = { "link_aes_sodium", "core/link with AES, as on a bare node", SOCK_DGRAM,
        run_aes_of_bare_node };
