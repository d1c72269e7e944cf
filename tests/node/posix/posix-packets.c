/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the packet mode of a pseudo-terminal's master (TIOCPKT).  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>
#include "check.h"

enum { WAIT_MS = 10000, PACKET_BYTES = 64 };

static int master, slave;

static int
set_packet_mode (int fd, int is_on)
{
  return ioctl (fd, TIOCPKT, &is_on);
}

/* Checks that the master's next read gives the byte FIRST, and then TEXT.  */
static void
check_packet (const char *name, char first, const char *text)
{
  char packet[PACKET_BYTES] = {};
  int ready = poll (&(struct pollfd){ .fd = master, .events = POLLIN }, 1, WAIT_MS);
  ssize_t got = read (master, packet, sizeof packet - 1);

  check (ready == 1 && got == 1 + (ssize_t)strlen (text) && packet[0] == first
             && !strcmp (packet + 1, text),
         name, "%zd bytes, the first is %#x", got, packet[0]);
}

static void
check_silence (const char *name)
{
  char byte = 0;

  check (read (master, &byte, 1) < 0 && errno == EAGAIN, name, "byte %#x", byte);
}

static void
test_data (void)
{
  char byte = 1;

  check (tcflush (slave, TCIOFLUSH + 1) < 0 && errno == EINVAL, "tcflush refuses an unknown queue",
         "errno %d", errno);
  tcflush (slave, TCIOFLUSH);
  check (set_packet_mode (slave, true) < 0 && errno == ENOTTY, "a slave has no packet mode",
         "errno %d", errno);
  check (ioctl (master, TIOCPKT, NULL) < 0 && errno == EFAULT, "a bad pointer", "errno %d", errno);
  check (set_packet_mode (master, true) == 0, "a master has it", "errno %d", errno);
  check_silence ("earlier events are not told");
  write (slave, "said", 4);
  check (read (master, &byte, 1) == 1 && byte == TIOCPKT_DATA, "a read of one byte gets no data",
         "byte %#x", byte);
  check_packet ("data follow a zero", TIOCPKT_DATA, "said");
}

static void
test_events (void)
{
  struct termios modes;

  write (slave, "later", 5);
  tcflush (slave, TCIFLUSH);
  check_packet ("an event comes alone", TIOCPKT_FLUSHREAD, "");
  check_packet ("... and before the data", TIOCPKT_DATA, "later");
  tcflush (slave, TCOFLUSH);
  tcflow (slave, TCOOFF);
  check_packet ("events add up", TIOCPKT_FLUSHWRITE | TIOCPKT_STOP, "");
  tcflow (slave, TCOON);
  check_packet ("a start is told", TIOCPKT_START, "");
  write (master, "\023", 1);
  check_packet ("^S is told", TIOCPKT_STOP, "");
  write (master, "\021", 1);
  check_packet ("^Q is told", TIOCPKT_START, "");
  tcgetattr (slave, &modes);
  modes.c_iflag &= ~IXON;
  tcsetattr (slave, TCSANOW, &modes);
  check_packet ("the end of IXON is told", TIOCPKT_NOSTOP, "");
  modes.c_iflag |= IXON;
  tcsetattr (slave, TCSANOW, &modes);
  check_packet ("its return is told", TIOCPKT_DOSTOP, "");
  check_silence ("each event is told once");
}

static void
test_edges (void)
{
  struct epoll_event event = { .events = EPOLLIN | EPOLLET };
  int list = epoll_create1 (0);

  epoll_ctl (list, EPOLL_CTL_ADD, master, &event);
  for (int i = 0; i < 2; i++)
    {
      tcflush (slave, TCIFLUSH);
      check (epoll_wait (list, &event, 1, WAIT_MS) == 1, "an event is an edge", "round %d", i);
      check_packet ("... and can be read", TIOCPKT_FLUSHREAD, "");
    }
  close (list);
}

static void
test_ends (void)
{
  char byte;

  tcflush (slave, TCIFLUSH);
  set_packet_mode (master, false);
  write (slave, "plain", 5);
  check_packet ("the mode can be left", 'p', "lain");
  set_packet_mode (master, true);
  close (slave);
  poll (&(struct pollfd){ .fd = master, .events = POLLIN }, 1, WAIT_MS);
  check (read (master, &byte, 1) < 0 && errno == EIO, "the slave's end is no packet", "errno %d",
         errno);
}

int
main (void)
{
  openpty (&master, &slave, NULL, NULL, NULL);
  fcntl (master, F_SETFL, O_NONBLOCK);
  test_data ();
  test_events ();
  test_edges ();
  test_ends ();
  return check_result ("posix-packets");
}
