/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A program that collects inet's address ports keeps no other program from the network.  */
#include <errno.h>
#include <hurd.h>
#include <hurd/socket.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>
#include "check.h"

enum { ADDRESSES = 16384 + 1, SENDS = 40 }; /* more addresses than inet keeps */

struct hurd_address
{
  uint8_t bytes, family;
  uint16_t port;
  uint32_t ip;
  char zeroes[8];
};

/* Tells whether inet's hash function puts ADDRESS into the first eighth of its table.  */
static bool
is_in_few_buckets (const struct hurd_address *address)
{
  return (address->ip ^ (uint32_t)address->port << 16 ^ address->port) * 2654435761u >> 29 == 0;
}

/* Returns how many ports it got.  */
static int
collect_addresses (void)
{
  mach_port_t inet = file_name_lookup ("/servers/socket/2", 0, 0), port;
  struct hurd_address address = { sizeof address, AF_INET, 1 };
  int count = 0;

  for (; count < ADDRESSES; address.ip++)
    if (is_in_few_buckets (&address))
      {
        if (socket_create_address (inet, AF_INET, (char *)&address, sizeof address, &port))
          break;
        count++;
      }
  return count;
}

int
main (void)
{
  int fd = socket (AF_INET, SOCK_DGRAM, 0), count = collect_addresses (), sent = 0;

  for (int i = 0; i < SENDS; i++)
    {
      struct sockaddr_in to = { AF_INET, htons (600 + i), { htonl (INADDR_LOOPBACK) } };
      sent += sendto (fd, "x", 1, 0, (struct sockaddr *)&to, sizeof to) == 1;
    }
  check (count == ADDRESSES && sent == SENDS, "new addresses work beside a full table",
         "%d addresses, %d datagrams, errno %d", count, sent, errno);
  return check_result ("posix-addresses");
}
