/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ioctls that tell about network interfaces, as in Linux's netdevice(7).  if_nametoindex,
   getifaddrs and the like are built on them.  */
#define _GNU_SOURCE
#include "guard.h"
#include "sockets.h"
#include <net/if.h>
#include <net/if_arp.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/ioctl.h>

struct interfaces
{
  unsigned count;
  struct hurd_interface all[HURD_INTERFACES_MAX];
};

/* The program's own socket may be a local one, so this asks through a new one.  */
static int
ask_server (struct interfaces *found)
{
  size_t size = sizeof found->all;
  mach_port_t socket;
  int error = socket_make (AF_INET, SOCK_DGRAM, 0, &socket);

  if (error)
    return error;
  error = socket_get_option (socket, HURD_SO_INTERFACES, found->all, &size);
  drop_port (socket);
  found->count = size / sizeof *found->all;
  return error;
}

static void
put_name (struct ifreq *to, const struct hurd_interface *interface)
{
  memset (to->ifr_name, 0, sizeof to->ifr_name);
  memcpy (to->ifr_name, interface->name, sizeof interface->name);
}

static void
put_address (struct ifreq *to, uint32_t address)
{
  struct sockaddr_in name = { .sin_family = AF_INET, .sin_addr.s_addr = address };

  memcpy (&to->ifr_addr, &name, sizeof name);
}

/* Without a buffer, tells only how long one must be.  */
static int
list (const struct interfaces *interfaces, struct ifconf *to)
{
  unsigned count = 0, room = to->ifc_len < 0 ? 0 : to->ifc_len / sizeof (struct ifreq);

  for (; count < interfaces->count && (!to->ifc_req || count < room); count++)
    {
      struct ifreq entry = {};

      put_name (&entry, &interfaces->all[count]);
      put_address (&entry, interfaces->all[count].address);
      if (to->ifc_req && posix_guarded_copy (to->ifc_req + count, &entry, sizeof entry) != 0)
        return HURD_EFAULT;
    }
  to->ifc_len = count * sizeof (struct ifreq);
  return 0;
}

static void
describe (const struct hurd_interface *interface, unsigned request, struct ifreq *to)
{
  switch (request)
    {
    case SIOCGIFNAME:
      put_name (to, interface);
      break;
    case SIOCGIFINDEX:
      to->ifr_ifindex = interface->index;
      break;
    case SIOCGIFFLAGS:
      to->ifr_flags
          = IFF_UP | IFF_RUNNING | (interface->is_loopback ? IFF_LOOPBACK : IFF_BROADCAST);
      break;
    case SIOCGIFMTU:
      to->ifr_mtu = interface->mtu_bytes;
      break;
    case SIOCGIFADDR:
      put_address (to, interface->address);
      break;
    case SIOCGIFNETMASK:
      put_address (to, interface->netmask);
      break;
    case SIOCGIFBRDADDR:
      put_address (to, interface->is_loopback ? 0 : interface->address | ~interface->netmask);
      break;
    case SIOCGIFHWADDR:
      to->ifr_hwaddr = (struct sockaddr){ interface->is_loopback ? ARPHRD_LOOPBACK : ARPHRD_ETHER };
      memcpy (to->ifr_hwaddr.sa_data, interface->hardware_address,
              sizeof interface->hardware_address);
      break;
    }
}

bool
interfaces_serve (unsigned request)
{
  return request == SIOCGIFCONF || request == SIOCGIFNAME || request == SIOCGIFINDEX
         || request == SIOCGIFFLAGS || request == SIOCGIFMTU || request == SIOCGIFADDR
         || request == SIOCGIFNETMASK || request == SIOCGIFBRDADDR || request == SIOCGIFHWADDR;
}

int
interfaces_control (mach_port_t socket, unsigned request, void *argument)
{
  struct interfaces interfaces;
  struct ifreq *wanted = argument;
  int type;

  if (socket_get_option (socket, HURD_SO_TYPE, &type, &(size_t){ sizeof type }))
    return HURD_ENOTTY;
  if (!posix_guarded_write_all (argument,
                                request == SIOCGIFCONF ? sizeof (struct ifconf) : sizeof *wanted))
    return HURD_EFAULT;
  int error = ask_server (&interfaces);
  if (error)
    return error;
  if (request == SIOCGIFCONF)
    return list (&interfaces, argument);
  for (const struct hurd_interface *each = interfaces.all; each < interfaces.all + interfaces.count;
       each++)
    if (request == SIOCGIFNAME ? each->index == (unsigned)wanted->ifr_ifindex
                               : strncmp (each->name, wanted->ifr_name, sizeof each->name) == 0)
      {
        describe (each, request, wanted);
        return 0;
      }
  return HURD_ENODEV;
}
