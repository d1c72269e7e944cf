/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The spread servers of other nodes.

   Two servers that work together have a port for each direction:

     A                                  B
       GREET, with port a     ------>   netmsg says that A receives from port a
                              <------   WELCOME, with port b, to port a
       READY                  ------>   to port b

   So each server knows that messages on the port which it made for the other one come from there:
   only that node has the port. A node that claims another's port as its own gets no READY.

   Any user of any node can send GREET to the port for visitors, and so does a server that is not
   root here.  Therefore each GREET brings a secret, and goes only to the server below /n.  A
   visitor's GREET counts only if it repeats the receiver's secret.  Otherwise the receiver greets
   that node's server, and repeats the visitor's secret.  */
#define _GNU_SOURCE
#include "peer.h"

#include "netmsg_user.h"

#include <hurd.h>
#include <limits.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#define NETMSG "/servers/netmsg"

/* PATIENT is a PLACE that netmsg may delay.  So a TAKE travels with the request to execute, and a
   SPARE with the exit status.  NUDGE means nothing, but takes a delayed note along.  */
enum { NOTE_GREET = 481000, NOTE_WELCOME, NOTE_READY, NOTE_PLACE, NOTE_PATIENT, NOTE_NUDGE };
enum { SEND_LIMIT_MS = 20 }; /* a server that takes no messages for so long is as good as dead */

struct note
{
  mach_msg_header_t head;
  mach_msg_type_t port_type;
  mach_port_name_inlined_t port;
  mach_msg_type_t data_type;
  union
  {
    uint8_t bytes[PLACE_MESSAGE_BYTES]; /* PLACE */
    struct introduction
    {
      uint16_t slots;             /* that the receiver may use on the sender's node */
      struct secret secret, echo; /* only GREET: the sender's secret, and the receiver's */
    } introduction;
  } data;
};
static_assert (sizeof (struct introduction) <= PLACE_MESSAGE_BYTES, "a note has too little room");

static struct peer peers[PEERS_MAX];
static unsigned peer_count;

/* --- messages ------------------------------------------------------------------- */

static mach_msg_type_t
type_of (mach_msg_type_name_t name, unsigned bits, unsigned count)
{
  return (mach_msg_type_t){
    .msgt_name = name, .msgt_size = bits, .msgt_number = count, .msgt_inline = TRUE
  };
}

/* Sends NOTE with the right PORT of kind DISPOSITION.  A send right to move is gone in any
   case.  */
static bool
send (mach_port_t to, int id, mach_port_t port, mach_msg_type_name_t disposition, struct note *note)
{
  note->head = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
    .msgh_size = sizeof *note,
    .msgh_remote_port = to,
    .msgh_id = id,
  };
  note->port_type = type_of (disposition, 64, 1);
  note->port = (mach_port_name_inlined_t){ .name = port };
  note->data_type = type_of (MACH_MSG_TYPE_CHAR, 8, PLACE_MESSAGE_BYTES);
  mach_msg_return_t result = mach_msg (&note->head, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof *note,
                                       0, MACH_PORT_NULL, SEND_LIMIT_MS, MACH_PORT_NULL);
  if (result == MACH_MSG_SUCCESS)
    return true;
  if (result == MACH_SEND_TIMED_OUT)
    mach_msg_destroy (&note->head); /* the kernel has returned all rights, also the copies */
  else if (disposition == MACH_MSG_TYPE_MOVE_SEND)
    drop_port (port);
  return false;
}

/* Sends an introduction to PEER's port TO.  */
static bool
introduce (const struct peer *peer, mach_port_t to, int id, mach_port_t port,
           mach_msg_type_name_t disposition)
{
  struct note note = {
    .data.introduction.slots = server.slots < peer->allowed ? server.slots : peer->allowed,
  };

  if (id == NOTE_GREET)
    {
      note.data.introduction.secret = peer->secret;
      note.data.introduction.echo = peer->echo;
    }
  return send (to, id, port, disposition, &note);
}

/* --- channels ------------------------------------------------------------------- */

static void
close_channel (struct channel *channel)
{
  destroy_port (channel->in);
  drop_port (channel->out);
  *channel = (struct channel){ MACH_PORT_NULL, MACH_PORT_NULL };
}

static void
peer_down (struct peer *peer)
{
  if (peer->channel.out == MACH_PORT_NULL)
    return;
  close_channel (&peer->channel);
  peer->stuck = false;
  peer->slots = 0;
  place_peer_down (server.place, now_us (), peer - peers);
}

/* Asks for a call of peers_dead when RIGHT dies.  */
static void
watch (mach_port_t right)
{
  mach_port_t previous = MACH_PORT_NULL;

  mach_port_request_notification (mach_task_self (), right, MACH_NOTIFY_DEAD_NAME, 1,
                                  server.notices, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  drop_port (previous);
}

static void
peer_up (struct peer *peer, struct channel *channel, uint32_t slots)
{
  peer_down (peer);
  run_actions ();
  peer->channel = *channel;
  *channel = (struct channel){ MACH_PORT_NULL, MACH_PORT_NULL };
  close_channel (&peer->greeted);
  close_channel (&peer->claimed);
  peer->slots = slots < SLOTS_MAX ? slots : SLOTS_MAX;
  watch (peer->channel.out);
  place_peer_up (server.place, now_us (), peer - peers, peer->allowed);
}

void
peer_drop_rights (struct peer *peer)
{
  drop_port (peer->root);
  drop_port (peer->exec);
  drop_port (peer->door);
  peer->root = peer->exec = peer->door = MACH_PORT_NULL;
}

void
peer_take_rights (struct peer *peer, mach_port_t root, mach_port_t exec, mach_port_t door)
{
  peer_drop_rights (peer);
  peer->root = root;
  peer->exec = exec;
  peer->door = door;
  watch (root);
  watch (exec);
}

void
peers_dead (mach_port_t right)
{
  for (unsigned i = 0; i < peer_count; i++)
    {
      if (peers[i].channel.out == right)
        peer_down (&peers[i]);
      if (peers[i].root == right || peers[i].exec == right)
        peer_drop_rights (&peers[i]);
    }
}

struct peer *
peer_of_port (mach_port_t port)
{
  mach_port_t control = file_name_lookup (NETMSG, O_RDONLY, 0);
  netmsg_text_t name = "";
  int allowed = 0, trusted = false;
  kern_return_t result
      = netmsg_peer (control, port, MACH_MSG_TYPE_COPY_SEND, name, &allowed, &trusted);
  struct peer *peer = peers;

  drop_port (control);
  if (result != KERN_SUCCESS || !trusted || strlen (name) >= sizeof peer->name)
    return NULL;
  while (peer < peers + peer_count && strcmp (peer->name, name) != 0)
    peer++;
  if (peer == peers + PEERS_MAX)
    return NULL;
  if (peer == peers + peer_count)
    {
      if (getrandom (&peer->secret, sizeof peer->secret, 0) != sizeof peer->secret)
        return NULL;
      strcpy (peers[peer_count++].name, name);
    }
  peer->allowed = allowed < SLOTS_MAX ? allowed : SLOTS_MAX;
  return peer;
}

bool
peer_is_host (const struct peer *peer, const char *host)
{
  mach_port_t control = file_name_lookup (NETMSG, O_RDONLY, 0);
  netmsg_text_t asked = "", name = "";

  strncat (asked, host, sizeof asked - 1);
  kern_return_t result = netmsg_peer_of_host (control, asked, name);
  drop_port (control);
  return result == KERN_SUCCESS && strcmp (name, peer->name) == 0;
}

/* --- greetings -------------------------------------------------------------------- */

static bool
waits_for_welcome (const struct peer *peer)
{
  return peer->greeted.in != MACH_PORT_NULL && now_us () < peer->greeted_at + GREETING_US;
}

/* A greeting that is repeated has the same port, so it cannot spoil the first one.  */
void
peer_greet (struct peer *peer)
{
  if (peer->channel.out != MACH_PORT_NULL)
    return;
  if (waits_for_welcome (peer))
    {
      introduce (peer, peer->door, NOTE_GREET, peer->greeted.in, MACH_MSG_TYPE_MAKE_SEND);
      return;
    }
  peer->greeted_at = now_us ();
  if (peer->claimed.in != MACH_PORT_NULL && now_us () < peer->claimed_at + GREETING_US)
    return; /* it has greeted us, and READY is under way */
  close_channel (&peer->claimed);
  close_channel (&peer->greeted);
  peer->greeted.in = make_port ();
  introduce (peer, peer->door, NOTE_GREET, peer->greeted.in, MACH_MSG_TYPE_MAKE_SEND);
}

/* --- messages of peers ------------------------------------------------------------ */

static bool
is_sound (const struct note *note)
{
  return note->head.msgh_bits & MACH_MSGH_BITS_COMPLEX && note->head.msgh_size == sizeof *note
         && note->port_type.msgt_size == 64 && note->port_type.msgt_number == 1
         && note->port_type.msgt_inline && note->port_type.msgt_name == MACH_MSG_TYPE_PORT_SEND
         && note->data_type.msgt_inline && note->data_type.msgt_size == 8
         && note->data_type.msgt_number == PLACE_MESSAGE_BYTES;
}

static bool
is_from_server (const struct note *note, const struct peer *peer)
{
  return note->head.msgh_local_port == server.door
         || memcmp (&note->data.introduction.echo, &peer->secret, sizeof peer->secret) == 0;
}

/* Takes a GREET. Returns whether its right is used.  */
static bool
greeted_by (const struct note *note)
{
  mach_port_t out = note->port.name;
  struct peer *peer = peer_of_port (out);

  if (peer == NULL || (peer->by_door && is_alive (peer->channel.out)) || out == peer->claimed.out
      || out == peer->channel.out)
    return false;
  peer->echo = note->data.introduction.secret;
  /* If both greet at the same time, the greeting of the node with the lower name counts.  */
  if (!is_from_server (note, peer)
      || (waits_for_welcome (peer) && strcmp (server.name, peer->name) < 0))
    {
      if (is_alive (peer->door))
        peer_greet (peer);
      else
        mounts_connect ();
      return false;
    }
  close_channel (&peer->claimed);
  peer->claimed = (struct channel){ make_port (), out };
  peer->claimed_at = now_us ();
  introduce (peer, out, NOTE_WELCOME, peer->claimed.in, MACH_MSG_TYPE_MAKE_SEND);
  return true;
}

/* Takes a message for the engine.  Returns whether its right is used.  */
static bool
placed (struct peer *peer, const struct note *note)
{
  struct place_message message;
  struct place_counts before;

  place_count (server.place, now_us (), &before);
  if (!place_decode (note->data.bytes, &message)
      || place_message (server.place, now_us (), peer - peers, &message) != DR_OK)
    {
      peer_down (peer);
      return false;
    }
  /* The answer to this WANT may be a SPARE that has missed the exit status.  */
  if (message.kind == PLACE_WANT && message.want > 0 && before.slots_spare > 0)
    send (peer->channel.out, NOTE_NUDGE, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, &(struct note){});
  if (!place_is_offer (&message))
    return false;
  offers_add (peer - peers, message.grant, note->port.name);
  return true;
}

/* Returns whether the right in NOTE is used.  */
static bool
take (struct note *note)
{
  mach_port_t port = note->head.msgh_local_port;

  if (note->head.msgh_id <= NOTE_WELCOME && !MACH_PORT_VALID (note->port.name))
    return false; /* GREET and WELCOME must carry the port for the answer */
  if (port == server.door || port == server.visitors)
    return note->head.msgh_id == NOTE_GREET && greeted_by (note);
  for (struct peer *peer = peers; peer < peers + peer_count; peer++)
    if (port == peer->greeted.in && note->head.msgh_id == NOTE_WELCOME)
      {
        peer->greeted.out = note->port.name;
        introduce (peer, note->port.name, NOTE_READY, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND);
        peer_up (peer, &peer->greeted, note->data.introduction.slots);
        peer->by_door = true;
        return true;
      }
    else if (port == peer->claimed.in && note->head.msgh_id == NOTE_READY)
      {
        peer_up (peer, &peer->claimed, note->data.introduction.slots);
        peer->by_door = false;
      }
    else if (port == peer->channel.in
             && (note->head.msgh_id == NOTE_PLACE || note->head.msgh_id == NOTE_PATIENT))
      return placed (peer, note);
  return false;
}

bool
peers_take (mach_msg_header_t *request)
{
  struct note *note = (struct note *)request;

  if (request->msgh_id < NOTE_GREET || request->msgh_id > NOTE_NUDGE)
    return false;
  if (!is_sound (note) || request->msgh_remote_port != MACH_PORT_NULL) /* notes get no reply */
    mach_msg_destroy (request);
  else if (!take (note))
    drop_port (note->port.name);
  return true;
}

void
peers_send (uint32_t number, const struct place_message *message, mach_port_t slot)
{
  bool patient = message->kind == PLACE_TAKE || message->kind == PLACE_SPARE;
  struct note note;

  place_encode (message, note.data.bytes);
  if (!send (peers[number].channel.out, patient ? NOTE_PATIENT : NOTE_PLACE, slot,
             MACH_MSG_TYPE_MOVE_SEND, &note))
    peers[number].stuck = true;
}

bool
peers_drop_stuck (void)
{
  for (unsigned i = 0; i < peer_count; i++)
    if (peers[i].stuck)
      {
        peer_down (&peers[i]);
        peers[i].stuck = false;
        return true;
      }
  return false;
}

bool
peers_tell_usable (void)
{
  for (unsigned i = 0; i < peer_count; i++)
    if (place_peer_usable (server.place, now_us (), i, peers[i].root != MACH_PORT_NULL))
      return true;
  return false;
}

static mach_port_t
copy_right (mach_port_t right)
{
  if (mach_port_mod_refs (mach_task_self (), right, MACH_PORT_RIGHT_SEND, 1) != KERN_SUCCESS)
    return MACH_PORT_NULL;
  return right;
}

bool
peers_machine (uint32_t number, const char **name, mach_port_t *root, mach_port_t *exec)
{
  const struct peer *peer = &peers[number];

  *root = copy_right (peer->root);
  *exec = copy_right (peer->exec);
  *name = peer->mount;
  if (*root != MACH_PORT_NULL && *exec != MACH_PORT_NULL)
    return true;
  drop_port (*root);
  drop_port (*exec);
  return false;
}
