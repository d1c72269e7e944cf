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
#include "server.h"

#include "netmsg_user.h"

#include <dirent.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <limits.h>
#include <request_limit.h>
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

struct secret
{
  uint8_t bytes[7];
};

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
_Static_assert (sizeof (struct introduction) <= PLACE_MESSAGE_BYTES, "a note has too little room");

struct channel
{
  mach_port_t in;  /* receive right */
  mach_port_t out; /* send right */
};

struct peer
{
  char name[NODE_NAME_BYTES];  /* as authorized_peers has it */
  char mount[NODE_NAME_BYTES]; /* below /n; empty: not found yet */
  mach_port_t root, exec, door;
  struct secret secret;   /* ours; only its server learns it */
  struct secret echo;     /* from the last greeting in its name */
  struct channel greeted; /* with `out` null: it has not answered yet */
  struct channel claimed; /* it has greeted us, and READY has not come */
  struct channel channel; /* `out` null: the peer is down */
  bool by_door;           /* we have greeted its door, so the channel leads to its server */
  bool stuck;             /* it takes no messages */
  uint64_t greeted_at, claimed_at;
  uint32_t allowed; /* programs that it may run here */
  uint32_t slots;   /* that it offers */
};

enum node_state { NODE_IDLE, NODE_CONNECTING, NODE_OURS };

struct node
{
  char name[NODE_NAME_BYTES]; /* empty: the entry is free */
  enum node_state state;
  uint64_t tried_at;
  bool listed; /* /n had the name at the last look */
  struct peer *peer;
  mach_port_t translator; /* send right to the mount's control port, or null */
};

static struct peer peers[PEERS_MAX];
static struct node nodes[PEERS_MAX];
static unsigned peer_count, node_count;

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

static void
peer_up (struct peer *peer, struct channel *channel, uint32_t slots)
{
  mach_port_t previous = MACH_PORT_NULL;

  peer_down (peer);
  run_actions ();
  peer->channel = *channel;
  *channel = (struct channel){ MACH_PORT_NULL, MACH_PORT_NULL };
  close_channel (&peer->greeted);
  close_channel (&peer->claimed);
  peer->slots = slots < SLOTS_MAX ? slots : SLOTS_MAX;
  mach_port_request_notification (mach_task_self (), peer->channel.out, MACH_NOTIFY_DEAD_NAME, 1,
                                  server.notices, MACH_MSG_TYPE_MAKE_SEND_ONCE, &previous);
  drop_port (previous);
  place_peer_up (server.place, now_us (), peer - peers, peer->allowed);
}

void
peers_dead (mach_port_t right)
{
  for (unsigned i = 0; i < peer_count; i++)
    if (peers[i].channel.out == right)
      peer_down (&peers[i]);
}

/* Returns the record of the peer that receives from PORT, with what it may run here.  NULL: there
   is no such peer, or it must not get the rights of our programs.  */
static struct peer *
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

/* --- connecting to all nodes ------------------------------------------------------ */

static bool
waits_for_welcome (const struct peer *peer)
{
  return peer->greeted.in != MACH_PORT_NULL && now_us () < peer->greeted_at + GREETING_US;
}

/* A greeting that is repeated has the same port, so it cannot spoil the first one.  */
static void
greet (struct peer *peer)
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

/* Returns the peer for which NODE's mount speaks, or NULL.  A mounted host can answer a lookup with
   another node's ports.  So all three must be one peer's, and a mount with that peer's name goes
   first.  */
static struct peer *
peer_of_mount (const struct node *node, mach_port_t root, mach_port_t exec, mach_port_t door)
{
  struct peer *peer = peer_of_port (door);

  if (peer == NULL || peer_of_port (root) != peer || peer_of_port (exec) != peer)
    return NULL;
  for (const struct node *other = nodes; other < nodes + node_count; other++)
    if (other != node && strcmp (other->name, peer->name) == 0)
      return NULL;
  return peer;
}

static void
drop_rights (struct peer *peer)
{
  drop_port (peer->root);
  drop_port (peer->exec);
  drop_port (peer->door);
  peer->root = peer->exec = peer->door = MACH_PORT_NULL;
}

/* The peer of a removed mount gets no more jobs, but may still use our slots.  */
static void
forget_mount (struct node *node)
{
  if (node->peer != NULL && strcmp (node->peer->mount, node->name) == 0)
    drop_rights (node->peer);
  drop_port (node->translator);
  node->translator = MACH_PORT_NULL;
  node->peer = NULL;
}

/* Takes over the rights, which may be null.  */
static void
found (struct node *node, mach_port_t root, mach_port_t exec, mach_port_t door)
{
  struct peer *peer = NULL;

  node->state = NODE_IDLE;
  node->tried_at = now_us ();
  if (door == server.door)
    node->state = NODE_OURS;
  else if (root != MACH_PORT_NULL && exec != MACH_PORT_NULL && door != MACH_PORT_NULL)
    peer = peer_of_mount (node, root, exec, door);
  node->peer = peer;
  if (peer != NULL)
    {
      strcpy (peer->mount, node->name);
      drop_rights (peer);
      peer->root = root;
      peer->exec = exec;
      peer->door = door;
      root = exec = door = MACH_PORT_NULL;
      greet (peer);
    }
  drop_port (root);
  drop_port (exec);
  drop_port (door);
}

static void *
connect_node (void *argument)
{
  struct node *node = argument;
  char path[sizeof NODES "/" + NODE_NAME_BYTES];
  mach_port_t root, exec = MACH_PORT_NULL, door = MACH_PORT_NULL;
  mach_port_t below, translator = MACH_PORT_NULL;

  strcat (strcpy (path, NODES "/"), node->name);
  posix_limit_requests (SILENCE_MS);
  root = file_name_lookup (path, 0, 0);
  if (root != MACH_PORT_NULL)
    {
      exec = file_name_lookup_under (root, "servers/exec", 0, 0);
      door = file_name_lookup_under (root, "servers/spread", 0, 0);
    }
  below = file_name_lookup (path, O_NOTRANS, 0);
  file_get_translator_cntl (below, &translator);
  drop_port (below);
  pthread_mutex_lock (&server.lock);
  drop_port (node->translator);
  node->translator = translator;
  found (node, root, exec, door);
  pthread_mutex_unlock (&server.lock);
  return NULL;
}

static bool
is_alive (mach_port_t right)
{
  mach_port_type_t type;

  return mach_port_type (mach_task_self (), right, &type) == KERN_SUCCESS
         && type & MACH_PORT_TYPE_SEND;
}

static bool
is_connected (const struct node *node)
{
  return node->state == NODE_OURS
         || (node->peer != NULL && node->peer->channel.out != MACH_PORT_NULL
             && is_alive (node->peer->root) && is_alive (node->peer->exec));
}

static struct node *
find_node (const char *name)
{
  for (struct node *node = nodes; node < nodes + node_count; node++)
    if (strcmp (node->name, name) == 0)
      return node;
  return NULL;
}

static void
connect_by_name (const char *name)
{
  struct node *node = find_node (name);
  pthread_t thread;

  if (node == NULL)
    node = find_node ("");
  if ((node == NULL && node_count == PEERS_MAX) || strlen (name) >= sizeof node->name)
    return;
  if (node == NULL)
    node = &nodes[node_count++];
  if (node->name[0] == '\0')
    strcpy (node->name, name);
  node->listed = true;
  if (node->translator != MACH_PORT_NULL && !is_alive (node->translator))
    forget_mount (node);
  if (node->state == NODE_CONNECTING || is_connected (node)
      || (node->peer == NULL && now_us () < node->tried_at + RETRY_US))
    return;
  if (pthread_create (&thread, NULL, connect_node, node) != 0)
    return;
  pthread_detach (thread);
  node->state = NODE_CONNECTING;
}

void
peers_connect (void)
{
  DIR *directory = opendir (NODES);
  const struct dirent *entry;

  if (directory == NULL)
    return;
  for (struct node *node = nodes; node < nodes + node_count; node++)
    node->listed = false;
  while ((entry = readdir (directory)) != NULL)
    if (entry->d_name[0] != '.')
      connect_by_name (entry->d_name);
  closedir (directory);
  /* The name of a removed mount would block the peer's other mounts.  */
  for (struct node *node = nodes; node < nodes + node_count; node++)
    if (!node->listed && node->state != NODE_CONNECTING)
      {
        forget_mount (node);
        *node = (struct node){ .state = NODE_IDLE };
      }
}

void
peers_count (unsigned *slots, unsigned *unknown)
{
  uint64_t now = now_us ();

  *slots = *unknown = 0;
  for (unsigned i = 0; i < node_count; i++)
    if (nodes[i].state == NODE_CONNECTING
        || (!is_connected (&nodes[i]) && nodes[i].peer != NULL
            && now < nodes[i].peer->greeted_at + GREETING_US))
      ++*unknown;
    else if (nodes[i].peer != NULL && nodes[i].peer->channel.out != MACH_PORT_NULL)
      *slots += nodes[i].peer->slots;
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
        greet (peer);
      else
        peers_connect ();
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
    send (peer->channel.out, NOTE_NUDGE, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND,
          &(struct note){ 0 });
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
