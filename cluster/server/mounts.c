/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Finds the spread servers of the nodes that are mounted below /n.  */
#define _GNU_SOURCE
#include "peer.h"

#include <dirent.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <request_limit.h>
#include <string.h>

enum { REFUSAL_MAX_US = 1000000 }; /* a mount that fails later has waited for its host */

enum node_state { NODE_IDLE, NODE_CONNECTING, NODE_OURS };

struct node
{
  char name[NODE_NAME_BYTES]; /* empty: the entry is free */
  enum node_state state;
  uint64_t tried_at;
  bool listed;    /* /n had the name at the last look */
  bool is_silent; /* its mount has waited for the host in vain, and has not worked since */
  struct peer *peer;
  mach_port_t translator; /* send right to the mount's control port, or null */
  string_t host;          /* that the translator has mounted; empty: there is none */
};

static struct node nodes[PEERS_MAX];
static unsigned node_count;

/* Returns the peer for which NODE's mount speaks, or NULL.  A mounted host can answer a lookup with
   another node's ports, or leave its own there for a while.  So all three must be the host's, and a
   mount with that peer's name goes first.  */
static struct peer *
peer_of_mount (const struct node *node, mach_port_t root, mach_port_t exec, mach_port_t door)
{
  struct peer *peer = peer_of_port (door);

  if (peer == NULL || peer_of_port (root) != peer || peer_of_port (exec) != peer)
    return NULL;
  if (!peer_is_host (peer, node->host))
    return NULL;
  for (const struct node *other = nodes; other < nodes + node_count; other++)
    if (other != node && strcmp (other->name, peer->name) == 0)
      return NULL;
  return peer;
}

/* The peer of a removed or failed mount gets no more jobs, but may still use our slots.  */
static void
forget_mount (struct node *node)
{
  if (node->peer != NULL && strcmp (node->peer->mount, node->name) == 0)
    peer_drop_rights (node->peer);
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
      peer_take_rights (peer, root, exec, door);
      root = exec = door = MACH_PORT_NULL;
      peer_greet (peer);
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
  string_t host = "";
  uint64_t begun_at = now_us ();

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
  fsys_get_source (translator, host);
  pthread_mutex_lock (&server.lock);
  forget_mount (node);
  node->is_silent
      = root == MACH_PORT_NULL && (node->is_silent || now_us () > begun_at + REFUSAL_MAX_US);
  node->translator = translator;
  memcpy (node->host, host, sizeof host - 1);
  found (node, root, exec, door);
  run_actions ();
  pthread_mutex_unlock (&server.lock);
  return NULL;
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
mounts_connect (void)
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
mounts_count (unsigned *slots, unsigned *unknown)
{
  uint64_t now = now_us ();

  *slots = *unknown = 0;
  for (unsigned i = 0; i < node_count; i++)
    /* The answer to a greeting can come while the next attempt is under way.  */
    if (!is_connected (&nodes[i])
        && (nodes[i].state == NODE_CONNECTING || nodes[i].is_silent
            || (nodes[i].peer != NULL && now < nodes[i].peer->greeted_at + GREETING_US)))
      ++*unknown;
    else if (nodes[i].peer != NULL && nodes[i].peer->channel.out != MACH_PORT_NULL)
      *slots += nodes[i].peer->slots;
}
