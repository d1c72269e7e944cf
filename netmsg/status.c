/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The text of `netmsg status`: a table of the peers and, on request, counters for developers.  */
#include "budget.h"
#include "file_cache.h"
#include "programs.h"
#include "service.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* --- The table of peers ---------------------------------------------------------------- */

enum column { PEER, ADDRESS, STATE, USER, ROUND_TRIP, SENT, RECEIVED, LOST, COLUMNS };
enum { CELL_BYTES = 80 }; /* longer than any name, address or user */

struct row
{
  char cells[COLUMNS][CELL_BYTES];
};

static const struct row headings
    = { { "PEER", "ADDRESS", "STATE", "USER", "ROUND TRIP", "SENT", "RECEIVED", "LOST" } };

/* Writes the number VALUE / PART with one decimal.  */
static void
print_number (char *cell, uint64_t value, uint64_t part, const char *unit)
{
  snprintf (cell, CELL_BYTES, "%" PRIu64 ".%" PRIu64 " %s", value / part, value % part * 10 / part,
            unit);
}

static void
print_size (char *cell, uint64_t bytes)
{
  static const char *const units[] = { "KiB", "MiB", "GiB", "TiB" };
  unsigned unit = 0;

  for (; bytes >= 1024 * 1024 && unit < sizeof units / sizeof units[0] - 1; unit++)
    bytes /= 1024;
  print_number (cell, bytes, 1024, units[unit]);
}

static struct row
row_of (const struct member *member)
{
  const struct peer *peer = member->peer;
  struct link_status status;
  struct row row = {};

  snprintf (row.cells[PEER], CELL_BYTES, "%s", peer->name);
  if (member->link == NULL)
    {
      strcpy (row.cells[ADDRESS], "this machine");
      return row;
    }
  link_peer_status (member->link, &status);
  net_address_text (&status.address, row.cells[ADDRESS], CELL_BYTES);
  strcpy (row.cells[STATE], status.state == LINK_CONNECTED    ? "connected"
                            : status.state == LINK_CONNECTING ? "connecting"
                                                              : "not connected");
  snprintf (row.cells[USER], CELL_BYTES, "%s%s", peer->user, peer->read_only ? " (read-only)" : "");
  if (status.state != LINK_CONNECTED)
    return row;
  print_number (row.cells[ROUND_TRIP], status.rtt_us, 1000, "ms");
  print_size (row.cells[SENT], status.bytes_sent);
  print_size (row.cells[RECEIVED], status.bytes_received);
  print_number (row.cells[LOST], 100 * status.datagrams_lost,
                status.datagrams_sent ? status.datagrams_sent : 1, "%");
  return row;
}

static void
widen (int *widths, const struct row *row)
{
  for (int i = 0; i < COLUMNS; i++)
    if (widths[i] < (int)strlen (row->cells[i]))
      widths[i] = (int)strlen (row->cells[i]);
}

static void
print_row (FILE *out, const int *widths, const struct row *row)
{
  int last = COLUMNS - 1;

  while (row->cells[last][0] == 0)
    last--;
  for (int i = 0; i < last; i++)
    fprintf (out, "%-*s  ", widths[i], row->cells[i]);
  fprintf (out, "%s\n", row->cells[last]);
}

static void
print_peers (FILE *out, const struct service *service)
{
  int widths[COLUMNS] = {};
  struct row row;

  widen (widths, &headings);
  for (size_t i = 0; i < service->peers.count; i++)
    {
      row = row_of (&service->members[i]);
      widen (widths, &row);
    }
  print_row (out, widths, &headings);
  for (size_t i = 0; i < service->peers.count; i++)
    {
      row = row_of (&service->members[i]);
      print_row (out, widths, &row);
    }
}

/* --- Counters for developers: one fact in each line ------------------------------------- */

static void
print_member (FILE *out, struct service *service, const struct member *member)
{
  struct link_status status;
  char address[64];

  if (member->link == NULL)
    {
      fprintf (out, "peer %s this node\n", member->peer->name);
      return;
    }
  link_peer_status (member->link, &status);
  net_address_text (&status.address, address, sizeof address);
  fprintf (out, "peer %s %s %s user %s%s", member->peer->name, address,
           status.state == LINK_CONNECTED    ? "up"
           : status.state == LINK_CONNECTING ? "connecting"
                                             : "down",
           member->peer->user, member->peer->read_only ? " read-only" : "");
  if (status.state == LINK_CONNECTED)
    fprintf (
        out,
        " session %" PRIx64 " rtt %" PRIu64 ".%03" PRIu64 " ms window %" PRIu64 " flight %" PRIu64
        " queued %" PRIu64 " messages %" PRIu64 "/%" PRIu64 " bytes %" PRIu64 "/%" PRIu64
        " datagrams %" PRIu64 "/%" PRIu64 " lost %" PRIu64 " of %" PRIu32 " bytes",
        status.session, status.rtt_us / 1000, status.rtt_us % 1000, status.window_bytes,
        status.flight_bytes, status.queue_messages, status.messages_sent, status.messages_received,
        status.bytes_sent, status.bytes_received, status.datagrams_sent, status.datagrams_received,
        status.datagrams_lost, status.datagram_bytes);
  if (status.state == LINK_CONNECTED)
    {
      fprintf (out, " cipher %s", status.aes ? "AES-256-GCM" : "ChaCha20-Poly1305");
      budget_print (out, service, member);
    }
  if (bridge_unread_bytes (&member->at_bridge) != 0)
    fprintf (out, ", %" PRIu64 " KiB unread", bridge_unread_bytes (&member->at_bridge) / 1024);
  if (member->at_bridge.flooding_session != 0)
    fputs (", has lost a session for unread messages, unsent answers or too many ports", out);
  fputc ('\n', out);
}

static void
print_relay (void *argument, const struct rights_queue_status *port)
{
  if (port->state == RIGHTS_RELAYED)
    fprintf (argument, "relayed port %" PRIu64 " proxy %u\n", port->serial, port->proxy);
}

static void
print_port (void *argument, const struct rights_queue_status *port)
{
  static const char *const states[]
      = { "home", "imported", "claiming", "flushing", "relayed", "leaving", "arriving", "dead" };

  fprintf (argument,
           "port %02x%02x/%" PRIu64 " %s%s name %u proxy %u holders %u references %" PRIu64
           " received %" PRIu64 " waiting %u window %u pins %u\n",
           port->origin.bytes[0], port->origin.bytes[1], port->serial, states[port->state],
           port->once ? " once" : "", port->name, port->proxy, port->holders, port->references,
           port->received, port->waiting, port->in_window, port->pins);
}

static void
print_counts (FILE *out, struct service *service)
{
  struct link_counters link;
  struct rights_counts rights;
  struct workers_status workers;

  rights_count (bridge_rights (service->bridge), &rights);
  link_counters (service->link, &link);
  bridge_worker_status (service->bridge, &workers);
  fprintf (out,
           "rights: sessions %" PRIu64 " ports %" PRIu64 " exports %" PRIu64 " imports %" PRIu64
           " proxies %" PRIu64 " locals %" PRIu64 " handoffs %" PRIu64 " messages %" PRIu64
           " bytes %" PRIu64 "\n",
           rights.sessions, rights.queues, rights.exports, rights.imports, rights.proxies,
           rights.locals, rights.handoffs, rights.messages, rights.message_bytes);
  fprintf (out,
           "link: in %" PRIu64 " out %" PRIu64 " garbage %" PRIu64 " forged %" PRIu64
           " unknown %" PRIu64 " replayed %" PRIu64 " index %" PRIu64 " load %" PRIu64
           " memory %" PRIu64 " late %" PRIu64 " cookies %" PRIu64 "\n",
           link.datagrams_in, link.datagrams_out, link.dropped_garbage, link.dropped_forged,
           link.dropped_unknown, link.dropped_replay, link.dropped_index, link.dropped_load,
           link.dropped_memory, link.dropped_late, link.cookies_sent);
  fprintf (out, "spare ports: %u\n", bridge_spare_ports (service->bridge));
  fprintf (out, "programs of peers: %u\n", programs_count (service->programs));
  fprintf (out, "workers: threads %u idle %u waiting %zu\n", workers.threads, workers.idle,
           workers.waiting);
}

char *
status_report (struct service *service, bool counters, size_t *bytes)
{
  char key[KEY_TEXT_BYTES];
  char *text = NULL;
  FILE *out = open_memstream (&text, bytes);

  if (out == NULL)
    return NULL;
  key_to_text (service->keys.public, key);
  bridge_enter (service->bridge);
  fprintf (out, "key      %s\nport     %u (UDP)\nserving  %s\n", key, service->options->port,
           service->served[0] != 0 ? service->served : "nothing");
  if (service->peers.count > 0)
    {
      fputc ('\n', out);
      print_peers (out, service);
    }
  file_cache_print (service, out);
  if (counters)
    {
      fputc ('\n', out);
      for (size_t i = 0; i < service->peers.count; i++)
        print_member (out, service, &service->members[i]);
      print_counts (out, service);
      rights_each_queue (bridge_rights (service->bridge),
                         service->options->debug ? print_port : print_relay, out);
    }
  bridge_leave (service->bridge);
  if (fclose (out) == 0)
    return text;
  free (text);
  return NULL;
}
