/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/unread.h"

#include <stddef.h>

void
unread_begin (struct unread *unread, uint64_t shortage)
{
  if (unread->shortage != shortage)
    *unread = (struct unread){ .shortage = shortage };
}

/* Removes the record of PORT, and returns its bytes.  They still count.  */
static uint64_t
take_port (struct unread *unread, uint64_t port)
{
  for (size_t i = 0; i < UNREAD_PORTS_MAX; i++)
    if (unread->ports[i].port == port)
      {
        uint64_t bytes = unread->ports[i].bytes;

        unread->ports[i] = (struct unread_port){};
        return bytes;
      }
  return 0;
}

/* Each message takes a part off the earlier ones.  That needs no list of their lengths.  */
void
unread_add (struct unread *unread, uint64_t port, uint64_t bytes, bool queues)
{
  uint64_t earlier = take_port (unread, port), read = queues ? earlier / UNREAD_FADING_PART : 0;
  struct unread_port *oldest = unread->ports;

  unread->bytes += bytes - read;
  for (size_t i = 0; i < UNREAD_PORTS_MAX; i++)
    if (unread->ports[i].turn < oldest->turn)
      oldest = &unread->ports[i];
  *oldest = (struct unread_port){ port, earlier - read + bytes, ++unread->turn };
}

struct unread_request
unread_add_request (struct unread *unread, uint64_t port, uint64_t bytes, bool queues)
{
  unread->bytes += bytes;
  return (struct unread_request){ unread, unread->shortage,
                                  bytes + (queues ? take_port (unread, port) : 0) };
}

void
unread_answered (struct unread_request *request)
{
  if (request->of != NULL && request->of->shortage == request->shortage)
    request->of->bytes -= request->bytes;
  *request = (struct unread_request){};
}

void
unread_add_elsewhere (struct unread *unread, uint64_t bytes)
{
  unread->bytes += bytes;
}

void
unread_forget (struct unread *unread, uint64_t port)
{
  unread->bytes -= take_port (unread, port);
}
