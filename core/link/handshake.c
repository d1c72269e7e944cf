/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Handshakes: our initiations, and the responses to those of peers.

   If both ends initiate a session at the same time, only one lasts.  The end with the smaller
   public key goes on and ignores the other's initiation.  The other end responds, and stops its own
   initiation.  After LINK_YIELD_TRIES attempts each end responds to everything, because datagrams
   may pass in one direction only.  If both handshakes then complete, the one that the end with the
   smaller key began replaces the other.

   An initiation does not change the live session.  It gets a half-open slot.  Only a datagram under
   the keys agreed on makes it count, and a replay cannot produce one.  */
#include "core/link/endpoint.h"

#include <string.h>

static void
fill (const struct link *link, void *out, size_t bytes)
{
  link->config.random (link->config.random_ctx, out, bytes);
}

static uint64_t
least (uint64_t a, uint64_t b)
{
  return a < b ? a : b;
}

static uint32_t
our_offers (const struct link *link)
{
  return link->config.aes.seal ? OFFER_AES : 0;
}

/* Returns whether there is a cookie whose maker surely still has the secret.  */
static bool
has_cookie (const struct link_peer *p)
{
  return p->cookie_time && p->link->now - p->cookie_time < LINK_COOKIE_SECRET_US;
}

/* Returns how long the line needs for an answer, as far as we know.  A late answer is not
   authenticated, so it can claim only half of the time that the handshake has.  */
static uint64_t
answer_delay (const struct link_peer *p)
{
  const struct link_config *c = &p->link->config;
  uint64_t most = (p->session ? c->rekey_us : c->connect_us) / 2;
  uint64_t rtt = p->session ? p->session->recovery.rtt : 0;
  return least (LINK_RETRY_ROUND_TRIPS * greater (rtt, p->attempt.round_trip), most);
}

static uint64_t
retry_delay (struct link_peer *p)
{
  uint64_t delay = LINK_RETRY_US;
  uint8_t jitter;
  for (unsigned i = 1; i < p->attempt.tries && delay < LINK_RETRY_MAX_US; i++)
    delay *= 2;
  delay = greater (delay, answer_delay (p));
  fill (p->link, &jitter, 1);
  return delay + delay / 4 * jitter / 256;
}

/* Repeats the initiation shortly before the attempt fails, unless the line is known to be slow.
   Otherwise a peer that came back seconds ago would count as silent.  */
static void
plan_last_try (struct link_peer *p)
{
  struct attempt *a = &p->attempt;
  if (p->wanted && !a->round_trip && a->started + 2 * LINK_RETRY_US <= p->give_up_time)
    a->retry_time = least (a->retry_time, p->give_up_time - LINK_RETRY_US);
}

/* --- Initiator ---------------------------------------------------------- */

static void
write_initiation (struct link_peer *p, uint32_t offers)
{
  struct link *link = p->link;
  struct attempt *a = &p->attempt;
  struct initiation_payload payload = { link->config.epoch,
                                        ++p->counter,
                                        a->session,
                                        link->config.assembly_bytes_max,
                                        (uint32_t)link->config.message_bytes_max,
                                        offers };
  uint8_t bytes[PACKET_INITIATION_PAYLOAD_BYTES], ephemeral[NOISE_KEY_BYTES];

  initiation_payload_write (&payload, bytes);
  packet_head (a->datagram, PACKET_INITIATION);
  packet_put32 (a->datagram + INITIATION_SENDER, a->local);
  noise_begin (&a->noise, LINK_PROLOGUE, sizeof LINK_PROLOGUE - 1, p->key);
  fill (link, ephemeral, sizeof ephemeral);
  bool good = noise_write_first (&a->noise, link->public_key, p->key, p->shared, ephemeral, bytes,
                                 sizeof bytes, a->datagram + INITIATION_NOISE);
  dr_assert (good); /* link_peer_add refused low-order keys */
  noise_wipe (ephemeral, sizeof ephemeral);
  guard_mac (a->datagram + INITIATION_MAC1, p->mac1_key, a->datagram, INITIATION_MAC1);
  if (has_cookie (p))
    guard_mac (a->datagram + INITIATION_MAC2, p->cookie, a->datagram, INITIATION_MAC2);
  else
    memset (a->datagram + INITIATION_MAC2, 0, PACKET_MAC_BYTES);
}

void
handshake_start (struct link_peer *p)
{
  struct attempt *a = &p->attempt;
  uint64_t session = p->session ? p->session->terms.id : 0;
  if (a->session != session)
    a->tries = 0;
  a->session = session;
  if (a->active)
    a->past[a->tries % LINK_PAST_TRIES] = (struct past_try){ a->local, a->started };
  a->active = false;
  a->local = peer_index (p);
  a->active = a->unsent = true;
  a->answers = 0;
  a->tries++;
  write_initiation (p, our_offers (p->link));
  a->started = p->link->now;
  a->retry_time = a->started + retry_delay (p);
  if (p->wanted && a->started < p->hurry_until)
    handshake_hurry (p);
  plan_last_try (p);
  peer_ready (p);
}

void
handshake_greet (struct link_peer *p)
{
  write_initiation (p, OFFER_GREETING);
  noise_wipe (&p->attempt.noise, sizeof p->attempt.noise);
  p->attempt.unsent = true;
  peer_ready (p);
}

void
handshake_hurry (struct link_peer *p)
{
  struct attempt *a = &p->attempt;
  if (a->active)
    a->retry_time = least (a->retry_time, a->started + greater (LINK_RETRY_US, answer_delay (p)));
}

void
handshake_stop (struct link_peer *p)
{
  noise_wipe (&p->attempt, sizeof p->attempt);
}

/* Lets the peer's handshake go first; ours goes on only if that one fails.  */
static void
yield (struct link_peer *p)
{
  uint8_t jitter;
  unsigned tries = p->attempt.tries;
  uint64_t session = p->attempt.session;
  uint64_t delay = greater (LINK_YIELD_US, answer_delay (p));
  handshake_stop (p);
  fill (p->link, &jitter, 1);
  p->attempt.tries = tries;
  p->attempt.session = session;
  p->attempt.retry_time = p->link->now + delay + delay / 4 * jitter / 256;
}

static void
set_terms (const struct link *link, struct session_terms *t, uint64_t id, uint64_t epoch,
           uint64_t assembly_bytes, uint64_t message_bytes)
{
  t->id = id;
  t->peer_epoch = epoch;
  t->assembly_bytes = least (link->config.assembly_bytes_max, assembly_bytes);
  t->message_bytes = least (link->config.message_bytes_max, message_bytes);
  fill (link, &t->salt, sizeof t->salt);
}

static struct known_epoch *
find_epoch (struct link_peer *p, uint64_t epoch)
{
  for (struct known_epoch *k = p->epoch; k < p->epoch + LINK_EPOCHS_MAX; k++)
    if (k->used && k->epoch == epoch)
      return k;
  return NULL;
}

/* Returns the entry of EPOCH.  A new entry replaces the oldest, but never the live session's.  */
static struct known_epoch *
remember_epoch (struct link_peer *p, uint64_t epoch)
{
  struct known_epoch *k = find_epoch (p, epoch);
  if (k)
    return k;
  do
    k = &p->epoch[p->next_epoch++ % LINK_EPOCHS_MAX];
  while (k->used && p->session && k->epoch == p->session->terms.peer_epoch);
  *k = (struct known_epoch){ .used = true, .epoch = epoch };
  return k;
}

static void
make_keys (struct keypair *key, const struct noise *noise, bool initiator, uint32_t local,
           uint32_t remote, uint64_t now)
{
  memset (key, 0, sizeof *key);
  key->valid = true;
  key->initiator = initiator;
  key->local = local;
  key->remote = remote;
  key->created = key->used = now;
  if (initiator)
    noise_split (noise, key->send, key->receive);
  else
    noise_split (noise, key->receive, key->send);
}

/* Forgets the peer's handshakes, because ours has completed with the peer's EPOCH.  One stays if
   the peer is preferred and our response followed our initiation.  That response makes the peer
   complete its own handshake and forget ours.  */
static void
forget_losers (struct link_peer *p, uint64_t epoch)
{
  for (struct half_open *h = p->half_open; h < p->half_open + LINK_HALF_OPEN_MAX; h++)
    if (p->preferred || h->epoch != epoch || h->sent_after != p->counter)
      noise_wipe (h, sizeof *h);
}

/* Takes the response to our initiation.  False: no memory for the session.  */
static bool
complete (struct link_peer *p, const struct link_address *from, const struct keypair *key,
          const struct response_payload *r)
{
  struct link *link = p->link;
  struct session_terms terms;
  struct session *s = p->session;

  if (p->attempt.session && s && s->terms.id == r->session && s->terms.id == p->attempt.session
      && s->terms.peer_epoch == r->epoch)
    {
      session_rekey (s, key);
      s->ping = true; /* confirms the keys to the responder */
      handshake_stop (p);
      forget_losers (p, r->epoch);
      return true;
    }
  /* The response renews the keys of a session that has ended.  */
  if (p->attempt.session && p->attempt.session == r->session)
    return false;
  set_terms (link, &terms, r->session, r->epoch, r->assembly_bytes, r->message_bytes);
  s = session_new (&link->config, &link->alloc, &terms, key, from, link->now);
  if (!s)
    return false;
  s->ping = true;
  remember_epoch (p, r->epoch)->had_session = true;
  peer_install (p, s);
  forget_losers (p, r->epoch);
  return true;
}

/* Measures the round trip by a response to an earlier initiation, so that the latest one waits long
   enough for its own.  */
static void
note_late_response (struct link_peer *p, const uint8_t *datagram)
{
  struct attempt *a = &p->attempt;
  for (struct past_try *t = a->past; t < a->past + LINK_PAST_TRIES; t++)
    if (t->time && t->local == packet_get32 (datagram + RESPONSE_RECEIVER)
        && guard_mac_good (datagram + RESPONSE_MAC1, p->link->guard.mac1_key, datagram,
                           RESPONSE_MAC1))
      {
        a->round_trip = p->link->now - t->time;
        a->retry_time = a->started + retry_delay (p);
        t->time = 0;
      }
}

void
handshake_response (struct link *link, const struct link_address *from, const uint8_t *datagram)
{
  uint32_t local = packet_get32 (datagram + RESPONSE_RECEIVER);
  struct link_peer *p = endpoint_peer_of (link, local);
  uint8_t payload[PACKET_RESPONSE_PAYLOAD_BYTES];
  struct response_payload response;
  struct keypair key;

  if (!p || !p->attempt.active || p->attempt.local != local)
    {
      if (p)
        note_late_response (p, datagram);
      link->counters.dropped_late++;
      return;
    }
  if (!guard_mac_good (datagram + RESPONSE_MAC1, link->guard.mac1_key, datagram, RESPONSE_MAC1)
      || p->attempt.answers++ >= LINK_RESPONSES_PER_TRY)
    {
      link->counters.dropped_forged++;
      return;
    }
  struct noise noise = p->attempt.noise;
  bool good = noise_read_second (&noise, link->config.secret_key, datagram + RESPONSE_NOISE,
                                 payload, sizeof payload);
  if (good)
    {
      response_payload_read (&response, payload);
      make_keys (&key, &noise, true, local, packet_get32 (datagram + RESPONSE_SENDER), link->now);
      key.aes = our_offers (link) & response.offers & OFFER_AES;
    }
  noise_wipe (&noise, sizeof noise);
  if (!good || response.session == 0 || response.assembly_bytes < LINK_ASSEMBLY_BYTES_MIN)
    link->counters.dropped_forged++;
  else if (!complete (p, from, &key, &response))
    link->counters.dropped_memory++;
  keypair_wipe (&key);
  peer_ready (p);
}

void
handshake_cookie (struct link *link, const uint8_t *datagram)
{
  uint32_t local = packet_get32 (datagram + COOKIE_RECEIVER);
  struct link_peer *p = endpoint_peer_of (link, local);

  if (!p || !p->attempt.active || p->attempt.local != local)
    {
      link->counters.dropped_late++;
      return;
    }
  uint8_t cookie[GUARD_COOKIE_BYTES];
  if (!guard_open_reply (p->cookie_key, p->attempt.datagram + INITIATION_MAC1, datagram, cookie))
    {
      link->counters.dropped_forged++;
      return;
    }
  /* The first cookie makes us repeat the initiation soon.  Later cookies do not.  */
  if (!has_cookie (p))
    p->attempt.retry_time = least (p->attempt.retry_time, link->now + LINK_COOKIE_RETRY_US);
  memset (p->cookie, 0, sizeof p->cookie);
  memcpy (p->cookie, cookie, sizeof cookie);
  p->cookie_time = link->now;
}

/* --- Responder ---------------------------------------------------------- */

/* Returns whether an initiation is a replay, or comes from an epoch that has lost the session to
   the present one.  Two running nodes with one key would otherwise take the session in turns.  */
static bool
is_outdated (struct link_peer *p, uint64_t epoch, uint64_t counter)
{
  const struct known_epoch *k = find_epoch (p, epoch);
  if (!k)
    return false;
  return counter <= k->counter
         || (k->had_session && p->session && p->session->terms.peer_epoch != epoch);
}

/* Returns whether our own initiation wins a tie.  It does so only in its first attempts.  */
static bool
ours_first (const struct link_peer *p)
{
  return p->attempt.active && p->preferred && p->attempt.tries <= LINK_YIELD_TRIES;
}

/* Returns whether to give up slot A before slot B: a free one first, then one that does not belong
   to the live session, then the older one.  */
static bool
worth_less (const struct half_open *a, const struct half_open *b)
{
  if (a->used != b->used)
    return !a->used;
  if (a->renews != b->renews)
    return !a->renews;
  return a->created < b->created;
}

/* Finds the slot for an initiation.  It is the slot with an older initiation of the same epoch, or
   else the one that is given up first.  */
static struct half_open *
choose_slot (struct link_peer *p, uint64_t epoch)
{
  struct half_open *best = &p->half_open[0];
  for (unsigned i = 0; i < LINK_HALF_OPEN_MAX; i++)
    {
      struct half_open *h = &p->half_open[i];
      if (h->used && h->epoch == epoch)
        return h;
      if (worth_less (h, best))
        best = h;
    }
  return best;
}

static bool
answer (struct link_peer *p, struct half_open *h, struct noise *noise, uint32_t remote)
{
  struct link *link = p->link;
  struct response_payload payload
      = { link->config.epoch, h->terms.id, link->config.assembly_bytes_max,
          (uint32_t)link->config.message_bytes_max, our_offers (link) };
  uint8_t bytes[PACKET_RESPONSE_PAYLOAD_BYTES], ephemeral[NOISE_KEY_BYTES];
  uint32_t local = peer_index (p);

  response_payload_write (&payload, bytes);
  packet_head (h->datagram, PACKET_RESPONSE);
  packet_put32 (h->datagram + RESPONSE_SENDER, local);
  packet_put32 (h->datagram + RESPONSE_RECEIVER, remote);
  fill (link, ephemeral, sizeof ephemeral);
  bool good = noise_write_second (noise, p->key, ephemeral, bytes, sizeof bytes,
                                  h->datagram + RESPONSE_NOISE);
  noise_wipe (ephemeral, sizeof ephemeral);
  if (!good)
    return false;
  guard_mac (h->datagram + RESPONSE_MAC1, p->mac1_key, h->datagram, RESPONSE_MAC1);
  make_keys (&h->key, noise, false, local, remote, link->now);
  return true;
}

/* Returns how long an answered initiation waits for its confirmation.  After a renewal the
   initiator sends only under the new keys, so they must outlast a full buffer or a cut.  */
static uint64_t
half_open_us (const struct link_config *c, bool renews)
{
  return greater (LINK_HALF_OPEN_US, renews ? c->rekey_us + c->dead_us : c->connect_us);
}

static void
accept_initiation (struct link_peer *p, const struct link_address *from, struct noise *noise,
                   uint32_t remote, const struct initiation_payload *i)
{
  struct link *link = p->link;
  struct session *s = p->session;
  struct half_open *h = choose_slot (p, i->epoch);
  uint64_t id = 0;

  noise_wipe (h, sizeof *h);
  h->renews = i->session && s && s->terms.id == i->session && s->terms.peer_epoch == i->epoch;
  if (h->renews)
    id = i->session;
  while (id == 0)
    fill (link, &id, sizeof id);
  set_terms (link, &h->terms, id, i->epoch, i->assembly_bytes, i->message_bytes);
  h->epoch = i->epoch;
  h->created = link->now;
  h->expires = link->now + half_open_us (&link->config, h->renews);
  h->address = *from;
  if (!answer (p, h, noise, remote))
    {
      noise_wipe (h, sizeof *h);
      link->counters.dropped_forged++;
      return;
    }
  h->key.aes = our_offers (link) & i->offers & OFFER_AES;
  remember_epoch (p, i->epoch)->counter = i->counter;
  h->used = h->unsent = true;
  if (p->attempt.active && p->attempt.tries <= LINK_YIELD_TRIES)
    yield (p);
  peer_ready (p);
}

/* A greeting may be an old one that an attacker has kept, so it ends no session.  Only the response
   to our own initiation proves that the peer has restarted.  Greetings cause initiations no faster
   than silence does, because the peer can make each one cost many key exchanges.  */
static void
take_greeting (struct link_peer *p, const struct initiation_payload *i)
{
  remember_epoch (p, i->epoch)->counter = i->counter;
  p->greeted = true;
  if (p->attempt.retry_time)
    handshake_hurry (p);
  else if (p->session && p->session->terms.peer_epoch != i->epoch)
    {
      p->attempt.retry_time = greater (p->link->now, p->greeting_due);
      p->greeting_due = p->attempt.retry_time + LINK_RETRY_US;
    }
}

static struct link_peer *
admit_initiator (struct link *link, const struct link_address *from, const uint8_t *datagram,
                 struct noise *noise)
{
  uint8_t initiator[LINK_KEY_BYTES];
  struct note *note;

  switch (guard_admit (&link->guard, &link->config, link->now, from, datagram))
    {
    case GUARD_WORK:
      break;
    case GUARD_COOKIE:
      link->counters.dropped_load++;
      note = endpoint_note (link);
      if (!note)
        return NULL;
      guard_reply (&link->guard, &link->config, from, datagram, note->datagram);
      note->to = *from;
      note->bytes = COOKIE_BYTES;
      link->counters.cookies_sent++;
      return NULL;
    case GUARD_DROP:
      link->counters.dropped_load++;
      return NULL;
    }
  link->counters.handshakes_worked++;
  noise_begin (noise, LINK_PROLOGUE, sizeof LINK_PROLOGUE - 1, link->public_key);
  if (!noise_read_first_static (noise, link->config.secret_key, datagram + INITIATION_NOISE,
                                initiator))
    {
      link->counters.dropped_forged++;
      return NULL;
    }
  struct link_peer *p = link_peer_find (link, initiator);
  if (!p)
    link->counters.dropped_unknown++;
  return p;
}

void
handshake_initiation (struct link *link, const struct link_address *from, const uint8_t *datagram)
{
  struct noise noise;
  uint8_t payload[PACKET_INITIATION_PAYLOAD_BYTES];
  struct initiation_payload initiation;

  if (!guard_mac_good (datagram + INITIATION_MAC1, link->guard.mac1_key, datagram, INITIATION_MAC1))
    {
      link->counters.dropped_forged++;
      return;
    }
  struct link_peer *p = admit_initiator (link, from, datagram, &noise);
  if (!p)
    return;
  if (!noise_read_first_payload (&noise, p->shared, datagram + INITIATION_NOISE, payload,
                                 sizeof payload))
    {
      link->counters.dropped_forged++;
      return;
    }
  initiation_payload_read (&initiation, payload);
  if (initiation.assembly_bytes < LINK_ASSEMBLY_BYTES_MIN)
    link->counters.dropped_forged++;
  else if (is_outdated (p, initiation.epoch, initiation.counter))
    link->counters.dropped_replay++;
  else if (initiation.offers & OFFER_GREETING)
    take_greeting (p, &initiation);
  else if (ours_first (p))
    link->counters.dropped_late++;
  else
    accept_initiation (p, from, &noise, packet_get32 (datagram + INITIATION_SENDER), &initiation);
  noise_wipe (&noise, sizeof noise);
}

void
handshake_forget_half_open (struct link_peer *p)
{
  noise_wipe (p->half_open, sizeof p->half_open);
}

struct session *
handshake_confirm (struct link_peer *p, struct half_open *h)
{
  struct session *s = p->session;
  if (h->renews)
    {
      dr_assert (s && s->terms.id == h->terms.id); /* the caller has looked */
      session_rekey (s, &h->key);
    }
  else
    {
      s = session_new (&p->link->config, &p->link->alloc, &h->terms, &h->key, &h->address,
                       p->link->now);
      if (!s)
        {
          p->link->counters.dropped_memory++;
          return NULL;
        }
      remember_epoch (p, h->epoch)->had_session = true;
      peer_install (p, s);
    }
  handshake_stop (p);
  handshake_forget_half_open (p);
  return s;
}
