/* SPDX-License-Identifier: GPL-2.0-or-later */
/* getifaddrs by ioctls, because the node has no netlink sockets.  */
#define _GNU_SOURCE
#include <ifaddrs.h>
#include <net/if.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

/* The whole list is one block of memory.  */
struct entry
{
  struct ifaddrs told;
  struct ifreq address, netmask, broadcast;
};

static bool
fill (int fd, struct entry *entry, const struct ifreq *address)
{
  struct ifreq flags = *address;

  entry->address = entry->netmask = entry->broadcast = *address;
  if (ioctl (fd, SIOCGIFFLAGS, &flags) || ioctl (fd, SIOCGIFNETMASK, &entry->netmask)
      || ioctl (fd, SIOCGIFBRDADDR, &entry->broadcast))
    return false;
  entry->told = (struct ifaddrs){
    .ifa_name = entry->address.ifr_name,
    .ifa_flags = (unsigned short)flags.ifr_flags,
    .ifa_addr = &entry->address.ifr_addr,
    .ifa_netmask = &entry->netmask.ifr_addr,
    .ifa_broadaddr = flags.ifr_flags & IFF_BROADCAST ? &entry->broadcast.ifr_addr : NULL,
  };
  return true;
}

int
getifaddrs (struct ifaddrs **first)
{
  struct ifreq found[16];
  struct ifconf list = { .ifc_len = sizeof found, .ifc_req = found };
  int fd = socket (AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

  if (fd < 0)
    return -1;
  bool good = ioctl (fd, SIOCGIFCONF, &list) == 0;
  size_t count = good ? list.ifc_len / sizeof *found : 0;
  struct entry *entries = count ? calloc (count, sizeof *entries) : NULL;
  for (size_t i = 0; good && i < count; i++)
    {
      good = entries && fill (fd, &entries[i], &found[i]);
      if (good && i > 0)
        entries[i - 1].told.ifa_next = &entries[i].told;
    }
  close (fd);
  if (!good)
    {
      free (entries);
      return -1;
    }
  *first = entries ? &entries->told : NULL;
  return 0;
}

void
freeifaddrs (struct ifaddrs *first)
{
  free (first);
}
