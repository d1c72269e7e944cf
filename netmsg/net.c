/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Datagrams and time.  One thread blocks in a receive, another sleeps until something is due.  Each
   thread that leaves the bridge sends the datagrams that are ready.  */
#include "service.h"

#include "mach/datagram_records.h"
#include "mach/drop_port.h"
#include "mach/timed_wait.h"
#include "netmsg/limits.h"
#include "system.h"

#include <arpa/inet.h>
#include <errno.h>
#include <hurd.h>
#include <hurd/socket.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Some systems can cut one buffer into many datagrams.  Elsewhere one call sends one.  */
#define BATCH_BYTES 63888
#ifndef UDP_SEGMENT
#define UDP_SEGMENT 103
#endif

/* The Hurd's headers lack SO_NO_CHECK, but its network server knows it, and so does inet.  */
enum { WIRE_SOL_SOCKET = 0xffff, WIRE_SO_NO_CHECK = 11 };

/* glibc asks the network server for an address with each call.  */
#define LIBRARY_ASKS ON_HURD

/* A link address: version, port and IPv4 address, in network byte order.  */
#define ADDRESS_VERSION 4
#define ADDRESS_BYTES 7

static void
address_pack (const struct sockaddr_in *from, struct link_address *to)
{
  *to = (struct link_address){ .bytes = ADDRESS_BYTES };
  to->data[0] = ADDRESS_VERSION;
  memcpy (to->data + 1, &from->sin_port, 2);
  memcpy (to->data + NET_ADDRESS_HOST_OFFSET, &from->sin_addr, 4);
}

static bool
address_unpack (const struct link_address *from, struct sockaddr_in *to)
{
  if (from->bytes != ADDRESS_BYTES || from->data[0] != ADDRESS_VERSION)
    return false;
  *to = (struct sockaddr_in){ .sin_family = AF_INET };
  memcpy (&to->sin_port, from->data + 1, 2);
  memcpy (&to->sin_addr, from->data + NET_ADDRESS_HOST_OFFSET, 4);
  return true;
}

void
net_address_text (const struct link_address *address, char *text, size_t bytes)
{
  struct sockaddr_in socket_address;
  char host[INET_ADDRSTRLEN];

  if (address_unpack (address, &socket_address)
      && inet_ntop (AF_INET, &socket_address.sin_addr, host, sizeof host) != NULL)
    snprintf (text, bytes, "%s:%u", host, ntohs (socket_address.sin_port));
  else
    snprintf (text, bytes, "-");
}

bool
net_resolve (const struct peer *peer, unsigned short port, struct link_address *address,
             struct complaint *complaint)
{
  const char *host = peer->address[0] != 0 ? peer->address : peer->name;
  struct addrinfo hints = { .ai_family = AF_INET, .ai_socktype = SOCK_DGRAM };
  struct addrinfo *found = NULL;
  struct sockaddr_in socket_address;
  int result = getaddrinfo (host, NULL, &hints, &found);

  if (result != 0 || found == NULL)
    return complain (complaint,
                     "%s: unknown host: %s; write its address behind its name in the list of peers",
                     host, gai_strerror (result));
  memcpy (&socket_address, found->ai_addr, sizeof socket_address);
  freeaddrinfo (found);
  socket_address.sin_port = htons (peer->port != 0 ? peer->port : port);
  address_pack (&socket_address, address);
  return true;
}

/* Forbids fragments of datagrams.  Returns whether the system can do that.  */
static bool
forbid_fragments (const struct service *service)
{
  int how = IP_PMTUDISC_DO;

#ifndef IP_MTU_DISCOVER
  /* The Hurd's headers give this number another meaning.  Only inet, which alone takes batches
     there, reads it as Linux does.  */
  enum { IP_MTU_DISCOVER = 10 };

  if (!service->batches)
    return false;
#endif
  return setsockopt (service->socket, IPPROTO_IP, IP_MTU_DISCOVER, &how, sizeof how) == 0;
}

bool
net_open (struct service *service, struct complaint *complaint)
{
  struct sockaddr_in any = { .sin_family = AF_INET, .sin_port = htons (service->options->port) };
  int bytes = SOCKET_BUFFER_BYTES, on = 1;

  service->socket = socket (AF_INET, SOCK_DGRAM, 0);
  if (service->socket < 0)
    return complain (complaint, "cannot make a UDP socket: %s; is the network server running?",
                     strerror (errno));
  service->socket_port = getdport (service->socket);
  /* larger buffers help, but are not necessary */
  setsockopt (service->socket, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes);
  setsockopt (service->socket, SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes);
  service->segment = NET_DATAGRAM_BYTES;
  service->batches = setsockopt (service->socket, IPPROTO_UDP, UDP_SEGMENT, &service->segment,
                                 sizeof service->segment)
                     == 0;
  /* The link detects damaged datagrams itself.  */
  socket_setopt (service->socket_port, WIRE_SOL_SOCKET, WIRE_SO_NO_CHECK, (char *)&on, sizeof on);
  service->unfragmented = forbid_fragments (service);
  service->joins = setsockopt (service->socket, IPPROTO_UDP, UDP_RECORDS, &on, sizeof on) == 0;
  service->receive_bytes = DATAGRAM_BYTES_INLINE;
  if (bind (service->socket, (struct sockaddr *)&any, sizeof any) == 0)
    return true;
  if (errno == EADDRINUSE)
    return complain (complaint, "UDP port %u is in use; choose another one with -p",
                     service->options->port);
  return complain (complaint, "UDP port %u: %s", service->options->port, strerror (errno));
}

void
net_session_up (struct service *service, struct link_peer *peer, const struct link_address *address)
{
  struct sockaddr_in socket_address;

  if (service->unfragmented || !address_unpack (address, &socket_address)
      || ntohl (socket_address.sin_addr.s_addr) >> IN_CLASSA_NSHIFT != IN_LOOPBACKNET)
    return;
  link_peer_raise (peer, NET_DATAGRAM_BYTES_LOCAL);
}

static uint64_t
earliest_deadline (const struct service *service)
{
  uint64_t by_link = link_deadline (service->link);
  uint64_t by_bridge = bridge_deadline (service->bridge);
  uint64_t earliest = by_link < by_bridge ? by_link : by_bridge;

  if (service->parents.check_at != 0 && service->parents.check_at < earliest)
    earliest = service->parents.check_at;
  return service->relays_at != 0 && service->relays_at < earliest ? service->relays_at : earliest;
}

struct batch
{
  struct link_address to;
  size_t bytes, segment;
};

/* Fills service->output with datagrams for one address, all of one length except the last.  A
   datagram that does not fit is kept for the next call.  Short datagrams are sent alone.  */
static bool
collect_batch (struct service *service, struct batch *batch)
{
  size_t bytes = service->kept_bytes;

  if (bytes > 0)
    {
      memcpy (service->output, service->kept, bytes);
      batch->to = service->kept_to;
      service->kept_bytes = 0;
    }
  else
    bytes = link_output (service->link, bridge_now (), service->output, DATAGRAM_BYTES_MAX,
                         &batch->to);
  batch->bytes = batch->segment = bytes;
  while (service->batches && bytes >= NET_DATAGRAM_BYTES_FIRST && bytes == batch->segment
         && batch->bytes + bytes <= BATCH_BYTES)
    {
      uint8_t *next = service->output + batch->bytes;

      bytes = link_output (service->link, bridge_now (), next, NET_DATAGRAM_BYTES_MOST,
                           &service->kept_to);
      if (bytes == 0)
        break;
      if (bytes > batch->segment || memcmp (&service->kept_to, &batch->to, sizeof batch->to) != 0)
        {
          memcpy (service->kept, next, bytes);
          service->kept_bytes = bytes;
          break;
        }
      batch->bytes += bytes;
    }
  return batch->bytes > 0;
}

/* Returns the network server's port for ADDRESS. sendto makes a new port for each datagram, which
   costs more than sending it.  */
static mach_port_t
destination_port (struct service *service, const struct sockaddr_in *address)
{
  struct destination *destination
      = &service->destinations[ntohl (address->sin_addr.s_addr) % DESTINATIONS_KEPT];

  if (destination->port != MACH_PORT_NULL
      && memcmp (&destination->address, address, sizeof *address) == 0)
    return destination->port;
  if (destination->port != MACH_PORT_NULL)
    mach_port_deallocate (mach_task_self (), destination->port);
  destination->address = *address;
  if (socket_create_address (service->socket_port, AF_INET, (const char *)address, sizeof *address,
                             &destination->port)
      != 0)
    destination->port = MACH_PORT_NULL;
  return destination->port;
}

/* Sends DATA, and returns whether the network server took it.  The C library sends it if that is as
   fast, or if the server does not understand our addresses.  */
static bool
send_bytes (struct service *service, const uint8_t *data, size_t bytes,
            const struct sockaddr_in *to)
{
  mach_port_t destination
      = service->batches && !LIBRARY_ASKS ? MACH_PORT_NULL : destination_port (service, to);
  vm_size_t sent;

  if (destination == MACH_PORT_NULL)
    return sendto (service->socket, data, bytes, MSG_NOSIGNAL, (const struct sockaddr *)to,
                   sizeof *to)
           >= 0;
  return socket_send (service->socket_port, destination, 0, (const char *)data, bytes, NULL,
                      MACH_MSG_TYPE_COPY_SEND, 0, NULL, 0, &sent)
         == KERN_SUCCESS;
}

/* Sends the datagrams.  If that fails, they count as lost.  */
static void
send_batch (struct service *service, const struct batch *batch)
{
  struct sockaddr_in to;
  size_t rest = batch->bytes % batch->segment;
  bool cut = batch->bytes > batch->segment || batch->bytes > (size_t)service->segment;

  if (!address_unpack (&batch->to, &to))
    return;
  if (service->batches && cut && (int)batch->segment != service->segment)
    {
      service->segment = batch->segment;
      setsockopt (service->socket, IPPROTO_UDP, UDP_SEGMENT, &service->segment,
                  sizeof service->segment);
    }
  /* The link tries sizes that the server refuses.  A shorter datagram behind one must still go.  */
  if (!send_bytes (service, service->output, batch->bytes, &to) && rest > 0)
    send_bytes (service, service->output + batch->bytes - rest, rest, &to);
}

/* The driver's `flush`.  One thread sends at a time, also the datagrams that others make ready
   meanwhile.  A long stream must not hold the timer thread: its next turn sends the rest.  */
void
net_flush (void *argument)
{
  struct service *service = argument;
  struct batch batch;

  sessions_retry_held (service);
  if (!service->sending)
    {
      service->sending = true;
      while (collect_batch (service, &batch))
        {
          bridge_unlock (service->bridge);
          send_batch (service, &batch);
          bridge_lock (service->bridge);
          service->unsent = service->turn_ends != 0 && bridge_now () >= service->turn_ends;
          if (service->unsent)
            break;
        }
      service->sending = false;
    }
  parents_check_soon (&service->parents);
  if (earliest_deadline (service) + TIMER_SLACK_US < service->timer_deadline)
    pthread_cond_signal (&service->timer);
}

/* The result of one receive: a datagram, or many with their records if the socket joins them.  */
struct arrival
{
  struct link_address from; /* of a single datagram, if the link needs it */
  size_t bytes;
};

/* The memory with which a thread receives.  A GNU/Hurd's network server makes a port for the
   address of each datagram's sender.  It gets a message when the port is dropped, so many are
   dropped at a time.  */
struct inbox
{
  mach_port_t senders[SENDERS_KEPT];
  unsigned sender_count;
  uint8_t buffer[DATAGRAM_BYTES_MAX];
};
static_assert (DATAGRAM_BYTES_MAX >= UDP_RECORDS_BYTES, "inet refuses a smaller buffer");

static void
drop_sender (struct inbox *inbox, mach_port_t sender)
{
  if (MACH_PORT_VALID (sender))
    inbox->senders[inbox->sender_count++] = sender;
  if (inbox->sender_count == SENDERS_KEPT)
    while (inbox->sender_count > 0)
      mach_port_deallocate (mach_task_self (), inbox->senders[--inbox->sender_count]);
}

/* Moves memory that came in a message to its place.  */
static void
move_memory (void *to, size_t room, data_t from, mach_msg_type_number_t bytes)
{
  if (from == to)
    return;
  memcpy (to, from, bytes < room ? bytes : room);
  vm_deallocate (mach_task_self (), (vm_address_t)from, bytes);
}

static bool
sender_address (mach_port_t sender, struct link_address *address)
{
  struct sockaddr_in socket_address = {};
  data_t data = (data_t)&socket_address;
  mach_msg_type_number_t bytes = sizeof socket_address;
  int family;

  if (socket_whatis_address (sender, &family, &data, &bytes) != KERN_SUCCESS)
    return false;
  move_memory (&socket_address, sizeof socket_address, data, bytes);
  address_pack (&socket_address, address);
  return family == AF_INET;
}

/* Receives from the network server.  glibc asks the server each time for the sender's address,
   which is seldom needed and takes as long as receiving.  */
static bool
receive_directly (struct service *service, struct inbox *inbox, int flags, struct arrival *arrival)
{
  size_t room = service->joins ? sizeof inbox->buffer
                               : __atomic_load_n (&service->receive_bytes, __ATOMIC_RELAXED);
  data_t data = (data_t)inbox->buffer, control = NULL;
  mach_msg_type_number_t bytes = room, port_count = 0, control_bytes = 0;
  portarray_t ports = NULL;
  mach_port_t sender;
  bool good;

  if (socket_recv (service->socket_port, &sender, flags, &data, &bytes, &ports, &port_count,
                   &control, &control_bytes, &flags, room)
      != KERN_SUCCESS)
    return false;
  move_memory (inbox->buffer, room, data, bytes);
  *arrival = (struct arrival){ .bytes = bytes < room ? bytes : room };
  if (control_bytes > 0)
    vm_deallocate (mach_task_self (), (vm_address_t)control, control_bytes);
  good = service->joins || !link_needs_address (inbox->buffer, arrival->bytes)
         || sender_address (sender, &arrival->from);
  drop_sender (inbox, sender);
  return good;
}

/* Receives through the C library, which needs no map of memory for many joined datagrams.  */
static bool
receive_by_library (struct service *service, struct inbox *inbox, int flags,
                    struct arrival *arrival)
{
  ssize_t bytes = recv (service->socket, inbox->buffer, sizeof inbox->buffer, flags);

  arrival->bytes = bytes;
  return bytes >= 0;
}

static bool
receive (struct service *service, struct inbox *inbox, int flags, struct arrival *arrival)
{
  return (service->joins && !LIBRARY_ASKS ? receive_by_library : receive_directly) (service, inbox,
                                                                                    flags, arrival);
}

static void
take_in_records (struct service *service, uint8_t *at, const uint8_t *end)
{
  uint64_t now = bridge_now ();
  struct datagram_record record;
  struct link_address from;

  for (; at < end; at += record.bytes)
    {
      memcpy (&record, at, sizeof record);
      at += sizeof record;
      address_pack (&(struct sockaddr_in){ .sin_port = record.port, .sin_addr = { record.ip } },
                    &from);
      link_input (service->link, now, &from, at, record.bytes);
    }
}

/* Passes received datagrams to the link.  The bridge must be entered.  */
static void
take_in (struct service *service, const struct arrival *arrival, uint8_t *buffer)
{
  if (service->joins)
    {
      take_in_records (service, buffer, buffer + arrival->bytes);
      return;
    }
  link_input (service->link, bridge_now (), &arrival->from, buffer, arrival->bytes);
  __atomic_store_n (&service->receive_bytes,
                    link_announced (service->link) ? NET_DATAGRAM_BYTES_LOCAL
                                                   : DATAGRAM_BYTES_INLINE,
                    __ATOMIC_RELAXED);
}

static void
close_socket (struct service *service)
{
  for (size_t i = 0; i < DESTINATIONS_KEPT; i++)
    {
      drop_port (service->destinations[i].port);
      service->destinations[i].port = MACH_PORT_NULL;
    }
  drop_port (service->socket_port);
  service->socket_port = MACH_PORT_NULL;
  close (service->socket);
  service->socket = -1;
}

/* Makes a new socket if the network server has ended.  Sessions outlast a quick restart of it.  */
static void
renew_socket (struct service *service)
{
  struct complaint complaint;
  mach_port_type_t type;

  if (mach_port_type (mach_task_self (), service->socket_port, &type) == KERN_SUCCESS
      && type & MACH_PORT_TYPE_SEND)
    return;
  usleep (SOCKET_RENEW_US);
  bridge_enter (service->bridge);
  if (!service->sending)
    {
      close_socket (service);
      if (!net_open (service, &complaint))
        close_socket (service);
    }
  bridge_leave (service->bridge);
}

static void *
receive_thread (void *argument)
{
  struct service *service = argument;
  struct inbox *inbox = calloc (1, sizeof *inbox);
  struct arrival arrival;

  dr_assert (inbox != NULL);
  for (;;)
    {
      if (!receive (service, inbox, 0, &arrival))
        {
          /* Mostly the error of an earlier datagram; the pause avoids a busy loop.  */
          usleep (RECEIVE_ERROR_PAUSE_US);
          renew_socket (service);
          continue;
        }
      bridge_enter (service->bridge);
      service->busy = true;
      take_in (service, &arrival, inbox->buffer);
      sessions_handle_events (service);
      bridge_leave (service->bridge);
    }
  return NULL;
}

/* Handles the datagrams that have waited, after this machine stood still.  Otherwise its own pause
   would look like the peers' silence.  */
static void
catch_up (struct service *service, struct inbox *inbox)
{
  struct arrival arrival;

  for (size_t bytes = 0;
       bytes < CATCH_UP_BYTES_MAX && receive (service, inbox, MSG_DONTWAIT, &arrival);
       bytes += CATCH_UP_RECEIVE_BYTES + arrival.bytes)
    take_in (service, &arrival, inbox->buffer);
}

/* Returns when the timer must run again.  Its last run has ended at NOW.  */
static uint64_t
next_turn (struct service *service, uint64_t now, bool busy)
{
  uint64_t at = earliest_deadline (service);

  if (busy && at > now + TIMER_BUSY_US)
    at = now + TIMER_BUSY_US;
  /* something may be due that only the sending thread can do */
  return at > now + TIMER_PAUSE_US ? at : now + TIMER_PAUSE_US;
}

/* While datagrams come and go, the timer first lets programs use the processor.  Its
   acknowledgements and releases then mostly travel with their messages.  */
static void
await_turn (struct service *service)
{
  uint64_t ended = bridge_now ();
  bool busy = service->busy;

  service->busy = false;
  if (busy)
    bridge_yield (service->bridge, TIMER_YIELD_MS);
  service->timer_deadline = next_turn (service, ended, busy);
  if (bridge_now () < service->timer_deadline)
    bridge_sleep (service->bridge, &service->timer, service->timer_deadline);
}

static void *
timer_thread (void *argument)
{
  struct service *service = argument;
  struct inbox *inbox = calloc (1, sizeof *inbox);

  dr_assert (inbox != NULL);
  bridge_enter (service->bridge);
  for (;;)
    {
      uint64_t now = bridge_now ();

      if (now > service->timer_deadline && now - service->timer_deadline > TIMER_LATE_US)
        catch_up (service, inbox);
      service->turn_ends = bridge_now () + TIMER_TURN_US;
      link_tick (service->link, now);
      bridge_tick (service->bridge);
      sessions_check_budgets (service);
      sessions_handle_events (service);
      sessions_check_relays (service);
      /* bridge_settle may bring the next deadline nearer, which must not signal this thread */
      service->timer_deadline = 0;
      bridge_settle (service->bridge);
      /* after bridge_settle, which would ask for the next check at once */
      parents_tick (&service->parents, service->bridge);
      if (service->unsent)
        {
          service->unsent = false;
          service->timer_deadline = service->turn_ends;
          continue;
        }
      service->turn_ends = 0;
      await_turn (service);
    }
  return NULL;
}

static bool
start_thread (void *(*body) (void *), struct service *service)
{
  pthread_t thread;

  return pthread_create (&thread, NULL, body, service) == 0 && pthread_detach (thread) == 0;
}

bool
net_start (struct service *service)
{
#ifdef SIGLOST /* glibc raises it when the network server has ended */
  signal (SIGLOST, SIG_IGN);
#endif
  timed_condition_init (&service->timer);
  return start_thread (receive_thread, service) && start_thread (timer_thread, service);
}
