/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "liar_link.h"

#include "core/base/heap.h"
#include "core/link/acks.h"
#include "core/link/packet.h"
#include "netmsg/keys.h"
#include "netmsg/peers.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>

#define KEY_FILE "/etc/netmsg/key"
#define PEERS_FILE "/etc/netmsg/authorized_peers"
#define PORT 2345
#define SAYING_US 120000000 /* until the peer has received everything */

struct link *link_end;
struct link_peer *peer;
struct link_address there;
int net;
int down;
bool deaf;
bool acknowledges = true;
bool overstates;

/* Numbers of messages: the highest one that was sent, the first one behind the dam, and the one
   that opens the dam.  */
static uint64_t highest, dam_first, dam_last;

static void
random_bytes (void *ctx, void *out, size_t bytes)
{
  randombytes_buf (out, bytes);
}

uint64_t
now (void)
{
  struct timespec time;

  clock_gettime (CLOCK_MONOTONIC, &time);
  return (uint64_t)time.tv_sec * 1000000 + time.tv_nsec / 1000 + 1;
}

bool __real_acks_add (struct acks *acks, uint64_t number);
bool __wrap_acks_add (struct acks *acks, uint64_t number);

bool
__wrap_acks_add (struct acks *acks, uint64_t number)
{
  return acknowledges && __real_acks_add (acks, number);
}

uint8_t *__real_link_frame_write (struct dr_out *out, const struct frame *frame);
uint8_t *__wrap_link_frame_write (struct dr_out *out, const struct frame *frame);

uint8_t *
__wrap_link_frame_write (struct dr_out *out, const struct frame *frame)
{
  struct frame told = *frame;

  told.total += overstates && (told.kind == FRAME_FIRST || told.kind == FRAME_MORE);
  if (told.kind == FRAME_WHOLE || told.kind == FRAME_FIRST || told.kind == FRAME_MORE)
    {
      highest = told.number > highest ? told.number : highest;
      if (told.number == dam_last)
        {
          told.number = dam_first;
          told.previous = 0;
        }
      else if (told.number >= dam_first && told.number < dam_last)
        told.previous = told.number++;
    }
  return __real_link_frame_write (out, &told);
}

void
go_on (const uint64_t *what, uint64_t us)
{
  static uint8_t datagram[DATAGRAM_BYTES];
  uint64_t end = now () + us;
  struct link_event event;
  struct link_address to;
  size_t bytes;
  ssize_t came;

  while ((what == NULL || *what == 0) && !down && now () < end)
    {
      struct pollfd readable = { net, POLLIN, 0 };

      while ((bytes = link_output (link_end, now (), datagram, sizeof datagram, &to)) > 0)
        sendto (net, datagram, bytes, 0, (struct sockaddr *)to.data, sizeof (struct sockaddr_in));
      poll (&readable, 1, STEP_MS);
      while (!deaf && (came = recv (net, datagram, sizeof datagram, MSG_DONTWAIT)) > 0)
        link_input (link_end, now (), &there, datagram, came);
      link_tick (link_end, now ());
      while (link_event (link_end, &event))
        heard (&event);
    }
}

bool
begin_session (void)
{
  struct link_status status;

  down = 0;
  if (link_connect (link_end, peer, now ()) != DR_OK)
    return false;
  for (uint64_t end = now () + WAIT_US; now () < end; go_on (NULL, STEP_MS * 1000))
    {
      link_peer_status (peer, &status);
      if (status.state == LINK_CONNECTED)
        return true;
    }
  return false;
}

bool
connect_to (const char *host)
{
  struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons (PORT) }, own = address;
  struct link_config config;
  struct complaint complaint;
  struct key_pair keys;
  struct peers peers;
  const struct peer *listed;

  if (!keys_load (KEY_FILE, &keys, &complaint) || !peers_load (PEERS_FILE, &peers, &complaint)
      || (listed = peers_find_host (&peers, host)) == NULL
      || inet_pton (AF_INET, listed->address, &address.sin_addr) != 1)
    return false;
  there.bytes = sizeof address;
  memcpy (there.data, &address, sizeof address);
  link_config_default (&config);
  memcpy (config.secret_key, keys.secret, sizeof config.secret_key);
  config.random = random_bytes;
  config.dead_us = PATIENCE_US;
  randombytes_buf (&config.epoch, sizeof config.epoch);
  net = socket (AF_INET, SOCK_DGRAM, 0);
  if (bind (net, (struct sockaddr *)&own, sizeof own) != 0
      || link_create (&config, &dr_heap, now (), &link_end) != DR_OK
      || link_peer_add (link_end, listed->key, &there, NULL, &peer) != DR_OK)
    return false;
  return begin_session ();
}

void
say (uint64_t stream, struct dr_buf *buffer, size_t bytes)
{
  struct dr_slice slice = { buffer, 0, bytes };

  while (link_send (link_end, peer, stream, &slice, 1, now ()) == DR_LIMIT && !down)
    go_on (NULL, STEP_MS * 1000);
  dr_buf_drop (buffer);
}

void
say_out (void)
{
  struct link_status status;

  for (uint64_t end = now () + SAYING_US; now () < end && !down; go_on (NULL, STEP_MS * 1000))
    {
      link_peer_status (peer, &status);
      if (status.queue_messages == 0)
        return;
    }
}

void
dam_begin (void)
{
  say_out ();
  dam_first = highest + 1;
  dam_last = UINT64_MAX;
}

void
dam_end (void)
{
  say_out ();
  dam_last = highest + 1;
}
