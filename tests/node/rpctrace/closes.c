/* SPDX-License-Identifier: GPL-2.0-or-later */
/* closes: closes one socket of a new pair, and writes to the other one at once.  The right to one
   of the two has just been in a message.  Prints how many of the writes were refused.  */
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

enum { ROUNDS = 30 };

int
main (void)
{
  int pair[2], refused = 0;

  for (int i = 0; i < ROUNDS && socketpair (AF_UNIX, SOCK_STREAM, 0, pair) == 0; i++)
    {
      close (pair[i % 2]);
      refused += send (pair[1 - i % 2], "x", 1, MSG_NOSIGNAL) < 0;
      close (pair[1 - i % 2]);
    }
  printf ("closes: %d of %d writes refused\n", refused, ROUNDS);
  return 0;
}
