/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ioctl: FIONREAD, and terminals by the Hurd's tioctl calls.  Terminal modes travel as the Hurd's
   bits, which are BSD's.  */
#define _GNU_SOURCE
#include "files.h"
#include "guard.h"
#include "process.h"
#include "prototypes.h"
#include "signals.h"
#include "sockets.h"
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <fcntl.h>
#include <limits.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd/tioctl.h>
#include <hurd/term.h>
#include <hurd/terminal.h>

struct hurd_termios
{
  modes_t modes;
  ccs_t characters;
  speeds_t speeds;
};

static const struct bit_pair
{
  unsigned musl, hurd;
} input_bits[] = { { IGNBRK, HURD_IGNBRK },   { BRKINT, HURD_BRKINT },
                   { IGNPAR, HURD_IGNPAR },   { PARMRK, HURD_PARMRK },
                   { INPCK, HURD_INPCK },     { ISTRIP, HURD_ISTRIP },
                   { INLCR, HURD_INLCR },     { IGNCR, HURD_IGNCR },
                   { ICRNL, HURD_ICRNL },     { IXON, HURD_IXON },
                   { IXOFF, HURD_IXOFF },     { IXANY, HURD_IXANY },
                   { IMAXBEL, HURD_IMAXBEL }, { 0, 0 } },
  output_bits[] = { { OPOST, HURD_OPOST },
                    { ONLCR, HURD_ONLCR },
                    { OCRNL, HURD_OCRNL },
                    { ONOCR, HURD_ONOCR },
                    { ONLRET, HURD_ONLRET },
                    { XTABS, HURD_OXTABS },
                    { 0, 0 } },
  control_bits[] = { { CSTOPB, HURD_CSTOPB },
                     { CREAD, HURD_CREAD },
                     { PARENB, HURD_PARENB },
                     { PARODD, HURD_PARODD },
                     { HUPCL, HURD_HUPCL },
                     { CLOCAL, HURD_CLOCAL },
                     { 0, 0 } },
  local_bits[] = { { ECHOKE, HURD_ECHOKE }, { ECHOE, HURD_ECHOE },   { ECHOK, HURD_ECHOK },
                   { ECHO, HURD_ECHO },     { ECHONL, HURD_ECHONL }, { ECHOCTL, HURD_ECHOCTL },
                   { ISIG, HURD_ISIG },     { ICANON, HURD_ICANON }, { IEXTEN, HURD_IEXTEN },
                   { TOSTOP, HURD_TOSTOP }, { NOFLSH, HURD_NOFLSH }, { 0, 0 } };

static const struct
{
  unsigned char musl, hurd;
} characters[] = {
  { VEOF, HURD_VEOF },         { VEOL, HURD_VEOL },         { VEOL2, HURD_VEOL2 },
  { VERASE, HURD_VERASE },     { VWERASE, HURD_VWERASE },   { VKILL, HURD_VKILL },
  { VREPRINT, HURD_VREPRINT }, { VINTR, HURD_VINTR },       { VQUIT, HURD_VQUIT },
  { VSUSP, HURD_VSUSP },       { VSTART, HURD_VSTART },     { VSTOP, HURD_VSTOP },
  { VLNEXT, HURD_VLNEXT },     { VDISCARD, HURD_VDISCARD }, { VMIN, HURD_VMIN },
  { VTIME, HURD_VTIME },
};
enum { CHARACTERS = sizeof characters / sizeof *characters };

static const struct
{
  unsigned musl;
  int rate;
} speeds[] = {
  { B0, 0 },
  { B50, 50 },
  { B75, 75 },
  { B110, 110 },
  { B134, 134 },
  { B150, 150 },
  { B200, 200 },
  { B300, 300 },
  { B600, 600 },
  { B1200, 1200 },
  { B1800, 1800 },
  { B2400, 2400 },
  { B4800, 4800 },
  { B9600, 9600 },
  { B19200, 19200 },
  { B38400, 38400 },
  { B57600, 57600 },
  { B115200, 115200 },
  { B230400, 230400 },
  { B460800, 460800 },
  { B500000, 500000 },
  { B576000, 576000 },
  { B921600, 921600 },
  { B1000000, 1000000 },
  { B1152000, 1152000 },
  { B1500000, 1500000 },
  { B2000000, 2000000 },
  { B2500000, 2500000 },
  { B3000000, 3000000 },
  { B3500000, 3500000 },
  { B4000000, 4000000 },
};
enum { SPEEDS = sizeof speeds / sizeof *speeds };

static unsigned
to_hurd (const struct bit_pair *pairs, unsigned musl)
{
  unsigned hurd = 0;

  for (; pairs->musl; pairs++)
    if ((musl & pairs->musl) == pairs->musl)
      hurd |= pairs->hurd;
  return hurd;
}

static unsigned
to_musl (const struct bit_pair *pairs, unsigned hurd)
{
  unsigned musl = 0;

  for (; pairs->musl; pairs++)
    if (hurd & pairs->hurd)
      musl |= pairs->musl;
  return musl;
}

static unsigned
speed_to_musl (int rate)
{
  for (int i = 0; i < SPEEDS; i++)
    if (speeds[i].rate == rate)
      return speeds[i].musl;
  return B38400;
}

static int
speed_to_hurd (unsigned musl)
{
  for (int i = 0; i < SPEEDS; i++)
    if (speeds[i].musl == musl)
      return speeds[i].rate;
  return 38400;
}

/* CSIZE is not a flag but a number from 0 to 3, in the same order in both.  */
static bool
is_number (int index)
{
  return index == VMIN || index == VTIME;
}

static void
convert_to_musl (const struct hurd_termios *from, struct termios *to)
{
  memset (to, 0, sizeof *to);
  to->c_iflag = to_musl (input_bits, from->modes[HURD_IFLAG]);
  to->c_oflag = to_musl (output_bits, from->modes[HURD_OFLAG]);
  to->c_cflag = to_musl (control_bits, from->modes[HURD_CFLAG])
                | (from->modes[HURD_CFLAG] & HURD_CSIZE) / HURD_CS6 * CS6
                | (speed_to_musl (from->speeds[HURD_OSPEED]) & CBAUD);
  to->c_lflag = to_musl (local_bits, from->modes[HURD_LFLAG]);
  for (int i = 0; i < CHARACTERS; i++)
    {
      unsigned char c = from->characters[characters[i].hurd];

      /* 0xff: no character has this function.  */
      to->c_cc[characters[i].musl] = c == 0xff && !is_number (characters[i].musl) ? 0 : c;
    }
  to->__c_ispeed = speed_to_musl (from->speeds[HURD_ISPEED]);
  to->__c_ospeed = speed_to_musl (from->speeds[HURD_OSPEED]);
}

static void
convert_to_hurd (const struct termios *from, struct hurd_termios *to)
{
  to->modes[HURD_IFLAG] = to_hurd (input_bits, from->c_iflag);
  to->modes[HURD_OFLAG] = to_hurd (output_bits, from->c_oflag);
  to->modes[HURD_CFLAG]
      = to_hurd (control_bits, from->c_cflag) | (from->c_cflag & CSIZE) / CS6 * HURD_CS6;
  to->modes[HURD_LFLAG] = to_hurd (local_bits, from->c_lflag);
  memset (to->characters, 0xff, sizeof to->characters);
  for (int i = 0; i < CHARACTERS; i++)
    {
      unsigned char c = from->c_cc[characters[i].musl];

      to->characters[characters[i].hurd] = c == 0 && !is_number (characters[i].musl) ? 0xff : c;
    }
  to->speeds[HURD_ISPEED] = to->speeds[HURD_OSPEED] = speed_to_hurd (from->c_cflag & CBAUD);
}

static int
set_modes (mach_port_t port, unsigned long request, struct hurd_termios *t)
{
  switch (request)
    {
    case TCSETS:
      return tioctl_tiocseta (port, t->modes, t->characters, t->speeds);
    case TCSETSW:
      return INTERRUPTIBLE (tioctl_tiocsetaw (port, t->modes, t->characters, t->speeds));
    default:
      return INTERRUPTIBLE (tioctl_tiocsetaf (port, t->modes, t->characters, t->speeds));
    }
}

/* An object that does not know TIOCGETA is no terminal.  */
static int
terminal_error (int error)
{
  return error == MIG_BAD_ID || error == HURD_EOPNOTSUPP ? HURD_ENOTTY : error;
}

bool
terminal_group_is_orphaned (void)
{
  int pid, parent, orphaned;

  return proc_getpids (posix_process.proc, &pid, &parent, &orphaned) != 0 || orphaned;
}

bool
terminal_is_in_background (mach_port_t terminal)
{
  int foreground;

  return tioctl_tiocgpgrp (terminal, &foreground) == 0 && foreground != sys_getpgrp ();
}

/* Returns 0 if this process may use TERMINAL, its controlling terminal.  Otherwise sends SIGNAL to
   the process's group and returns EINTR, so that the call begins again later.  Returns IF_BLOCKED
   if SIGNAL is ignored or blocked; EIO if nobody could continue the group.  */
static int
ask_foreground (mach_port_t terminal, int signal, int if_blocked)
{
  if (!terminal_is_in_background (terminal) || !controlling_is (terminal)) /* a session can end */
    return 0;
  if ((signals_ignored () | posix_self ()->blocked_signals) & SIGNAL_BIT (signal))
    return if_blocked;
  if (terminal_group_is_orphaned ())
    return HURD_EIO;
  return process_stop_background (signal, terminal) ? HURD_EINTR : 0;
}

int
terminal_may_read (struct open_port *port)
{
  if (port->may_be_terminal)
    port->is_controlling = controlling_is (port->port);
  port->may_be_terminal = false;
  return port->is_controlling ? ask_foreground (port->port, SIGTTIN, HURD_EIO) : 0;
}

int
terminal_may_write (mach_port_t port)
{
  return controlling_is (port) ? ask_foreground (port, SIGTTOU, 0) : 0;
}

static int
readable (mach_port_t port, int *count)
{
  vm_size_t amount = 0;
  int error = PERSISTENT (io_readable (port, &amount));

  *count = amount < INT_MAX ? amount : INT_MAX;
  return error;
}

/* Stores the number of the slave whose master PORT is.  */
static int
slave_number (mach_port_t port, int *number)
{
  string_t name;
  const char *slash;
  int error = term_get_peername (port, name);

  if (error)
    return error;
  name[sizeof name - 1] = '\0';
  slash = strrchr (name, '/');
  *number = slash ? atoi (slash + 1) : 0;
  return 0;
}

/* Tells whether GROUP belongs to another session.  A shell may name a job that has just ended, or
   whose leader has, so an unknown number passes.  */
static bool
is_foreign_group (int group)
{
  long session = sys_getsid (group);

  return session > 0 && session != sys_getsid (0);
}

static int
control_flow (mach_port_t port, int action)
{
  struct hurd_termios t;
  vm_size_t amount;

  if (action == TCOOFF || action == TCOON)
    return action == TCOON ? tioctl_tiocstart (port) : tioctl_tiocstop (port);
  if (action != TCIOFF && action != TCION)
    return HURD_EINVAL;
  int error = tioctl_tiocgeta (port, t.modes, t.characters, t.speeds);
  char *key = (char *)&t.characters[action == TCION ? HURD_VSTART : HURD_VSTOP];
  return error || *key == (char)0xff ? error : INTERRUPTIBLE (io_write (port, key, 1, 0, &amount));
}

static int
control (mach_port_t port, unsigned long request, void *argument)
{
  struct hurd_termios t;
  struct termios musl;
  int value = (int)(long)argument, error;

  if (request == TIOCSPGRP || request == TCSETS || request == TCSETSW || request == TCSETSF
      || request == TCSBRK || request == TCXONC || request == TCFLSH)
    {
      bool ours = controlling_is (port);

      error = ours ? ask_foreground (port, SIGTTOU, 0) : request == TIOCSPGRP ? HURD_ENOTTY : 0;
      if (error)
        return error;
    }
  switch (request)
    {
    case TCGETS:
      error = tioctl_tiocgeta (port, t.modes, t.characters, t.speeds);
      if (error == 0)
        {
          convert_to_musl (&t, &musl);
          memcpy (argument, &musl, sizeof musl);
        }
      return error;
    case TCSETS:
    case TCSETSW:
    case TCSETSF:
      convert_to_hurd (argument, &t);
      return set_modes (port, request, &t);
    case TIOCOUTQ:
      return tioctl_tiocoutq (port, argument);
    case TIOCGWINSZ:
      return tioctl_tiocgwinsz (port, argument);
    case TIOCSWINSZ:
      return tioctl_tiocswinsz (port, *(struct winsize *)argument);
    case TIOCGPGRP:
      return controlling_is (port) || slave_number (port, &value) == 0
                 ? tioctl_tiocgpgrp (port, argument)
                 : HURD_ENOTTY;
    case TIOCSPGRP:
      value = *(int *)argument;
      return value > 0 && is_foreign_group (value) ? HURD_EPERM : tioctl_tiocspgrp (port, value);
    case TIOCGSID:
      *(int *)argument = sys_getsid (0);
      return controlling_is (port) ? 0 : terminal_get_session (port, argument);
    case TCSBRK:
      error = value ? INTERRUPTIBLE (tioctl_tiocdrain (port)) : 0;
      /* The console never keeps output, and does not know this request.  */
      return error == MIG_BAD_ID && tioctl_tiocgpgrp (port, &value) == 0 ? 0 : error;
    case TCFLSH: /* the Hurd's numbers: 1 is input, 2 is output, 0 is both */
      if (value != TCIFLUSH && value != TCOFLUSH && value != TCIOFLUSH)
        return HURD_EINVAL;
      return tioctl_tiocflush (port, value == TCIFLUSH ? 1 : value == TCOFLUSH ? 2 : 0);
    case TCXONC:
      return control_flow (port, value);
    case TIOCSCTTY:
      return controlling_is (port) ? 0 : controlling_claim (port);
    case TIOCNOTTY:
      if (!controlling_is (port))
        return HURD_ENOTTY;
      controlling_leave (port);
      return 0;
    case TIOCPKT:
      return tioctl_tiocpkt (port, *(int *)argument);
    case TIOCGPTN:
      return slave_number (port, argument);
    case TIOCSPTLCK: /* slaves are never locked */
      return slave_number (port, &value);
    default:
      return HURD_ENOTTY;
    }
}

/* Tells whether the memory exists that ARGUMENT of REQUEST points to.  */
static bool
argument_is_there (unsigned request, void *argument)
{
  size_t written = 0, read = 0;

  switch (request)
    {
    case FIONREAD:
    case TIOCOUTQ:
    case TIOCGPGRP:
    case TIOCGPTN:
    case TIOCGSID:
      written = sizeof (int);
      break;
    case TCGETS:
      written = sizeof (struct termios);
      break;
    case TIOCGWINSZ:
      written = sizeof (struct winsize);
      break;
    case FIONBIO:
    case TIOCPKT:
    case TIOCSPGRP:
      read = sizeof (int);
      break;
    case TIOCSWINSZ:
      read = sizeof (struct winsize);
      break;
    case TCSETS:
    case TCSETSW:
    case TCSETSF:
      read = sizeof (struct termios);
      break;
    }
  return (!written || posix_guarded_write_all (argument, written))
         && (!read
             || (posix_guarded_read (argument)
                 && posix_guarded_read ((char *)argument + read - 1)));
}

long
sys_ioctl (int fd, unsigned request, void *argument)
{
  struct open_port *open_port;
  int error, bits;

  switch (request)
    {
    case FIOCLEX:
      return sys_fcntl (fd, F_SETFD, FD_CLOEXEC);
    case FIONCLEX:
      return sys_fcntl (fd, F_SETFD, 0);
    }
  open_port = fd_get (fd);
  if (!open_port)
    return -EBADF;
  if (!argument_is_there (request, argument))
    {
      open_port_put (open_port);
      return -EFAULT;
    }
  switch (request)
    {
    case FIONREAD:
      error = readable (open_port->port, argument);
      break;
    case FIONBIO:
      bits = HURD_O_NONBLOCK;
      error = *(int *)argument ? PERSISTENT (io_set_some_openmodes (open_port->port, bits))
                               : PERSISTENT (io_clear_some_openmodes (open_port->port, bits));
      break;
    default:
      error = interfaces_serve (request)
                  ? interfaces_control (open_port->port, request, argument)
                  : terminal_error (control (open_port->port, request, argument));
    }
  open_port_put (open_port);
  return posix_error (error);
}
