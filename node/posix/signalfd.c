/* SPDX-License-Identifier: GPL-2.0-or-later */
/* signalfd.  The descriptor stands for a counter of the local socket server, as eventfd's does.
   The process counts it up when it gets a signal of the set, which wakes poll and epoll.
   A read first takes the number, and then the pending signals.  */
#define _GNU_SOURCE
#include "signalfd.h"
#include "guard.h"
#include "process.h"
#include "signals.h"
#include "sockets.h"
#include <fcntl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <hurd/io.h>

enum { READERS_MAX = 16, TELL_MS = 1000 };

/* signal_state.lock guards the table.  */
static struct signal_reader
{
  volatile unsigned long set; /* 0: the entry is free */
  struct open_port *open_port;
  mach_port_t counter; /* the open port's right, which lasts until signalfd_free */
} readers[READERS_MAX];
static volatile bool is_used; /* so that other programs never touch the table's memory */

/* Another file can get the struct open_port before signalfd_free is called.  In the child of a
   fork, that call may never come.  */
static bool
is_open (const struct signal_reader *reader)
{
  return reader->set && reader->open_port->signals == reader;
}

static void
count_up (mach_port_t counter)
{
  uint64_t one = 1;
  vm_size_t written;

  posix_self ()->request_limit_ms = TELL_MS; /* the signal thread must not hang */
  io_write (counter, (char *)&one, sizeof one, -1, &written);
  posix_self ()->request_limit_ms = 0;
}

void
signalfd_tell (unsigned long signals, unsigned long of_others)
{
  mach_port_t counters[READERS_MAX];
  int count = 0;

  if (!is_used || posix_process.vforked != MACH_PORT_NULL) /* a child of vfork has none */
    return;
  posix_lock (&signal_state.lock);
  signals &= signal_state.pending | posix_self ()->pending_signals | of_others;
  for (int i = 0; i < READERS_MAX; i++)
    if (readers[i].set & signals && is_open (&readers[i]))
      {
        counters[count] = readers[i].counter;
        refer_port (counters[count++]);
      }
  posix_unlock (&signal_state.lock);
  while (count > 0)
    {
      count_up (counters[--count]);
      drop_port (counters[count]);
    }
}

bool
signalfd_is_empty (const struct open_port *open_port)
{
  return open_port->signals && !signal_pending_next (posix_self (), open_port->signals->set);
}

void
signalfd_free (struct signal_reader *reader)
{
  posix_lock (&signal_state.lock);
  reader->set = 0;
  posix_unlock (&signal_state.lock);
}

/* Gives OPEN_PORT a place in the table.  False if there is none.  */
static bool
begin (struct open_port *open_port, unsigned long set)
{
  posix_lock (&signal_state.lock);
  for (int i = 0; i < READERS_MAX && !open_port->signals; i++)
    if (readers[i].set == 0)
      {
        readers[i] = (struct signal_reader){ set, open_port, open_port->port };
        open_port->signals = &readers[i];
        is_used = true;
      }
  posix_unlock (&signal_state.lock);
  return open_port->signals;
}

long
sys_signalfd4 (int fd, const unsigned long *set, size_t size, int flags)
{
  /* An empty set is kept as a signal that never is pending.  */
  unsigned long wanted = (*set & ~SIGNALS_UNBLOCKABLE) | SIGNAL_BIT (SIGKILL);
  bool is_new = fd == -1;
  struct open_port *open_port;
  long result;

  if (size != sizeof *set || flags & ~(SFD_CLOEXEC | SFD_NONBLOCK))
    return -EINVAL;
  if (fd < -1)
    return -EBADF;
  result = is_new ? sys_socket (AF_UNIX, HURD_SOCK_COUNTER | flags, HURD_COUNTER_PLAIN) : fd;
  open_port = result >= 0 ? fd_get (result) : NULL;
  if (!open_port)
    return result < 0 ? result : -EBADF;
  if (is_new && !begin (open_port, wanted))
    {
      sys_close (result);
      result = -EMFILE;
    }
  else if (open_port->signals)
    {
      open_port->signals->set = wanted;
      signalfd_tell (wanted, 0); /* they may be pending already */
    }
  else
    {
      result = -EINVAL;
    }
  open_port_put (open_port);
  return result;
}

static struct signalfd_siginfo
convert (const siginfo_t *info)
{
  struct signalfd_siginfo to = { .ssi_signo = info->si_signo, .ssi_code = info->si_code };

  if (info->si_code == SI_TIMER)
    {
      to.ssi_tid = info->si_timerid;
      to.ssi_overrun = info->si_overrun;
    }
  else
    {
      to.ssi_pid = info->si_pid;
      to.ssi_uid = info->si_uid;
    }
  if (info->si_signo == SIGCHLD)
    {
      to.ssi_status = info->si_status;
      to.ssi_utime = info->si_utime;
      to.ssi_stime = info->si_stime;
    }
  else
    {
      to.ssi_int = info->si_int;
      to.ssi_ptr = (unsigned long)info->si_ptr;
    }
  return to;
}

long
signalfd_take (struct signal_reader *reader, char *buffer, size_t size)
{
  size_t done = 0;

  for (; size - done >= sizeof (struct signalfd_siginfo); done += sizeof (struct signalfd_siginfo))
    {
      siginfo_t info;

      posix_lock (&signal_state.lock);
      int signal = signal_pending_take (reader->set, &info);
      posix_unlock (&signal_state.lock);
      if (signal == 0)
        return done;
      struct signalfd_siginfo converted = convert (&info);
      if (posix_guarded_copy (buffer + done, &converted, sizeof converted) != 0)
        return -EFAULT;
    }
  signalfd_tell (reader->set, 0); /* more may be left */
  return done;
}

void
signalfd_after_fork (void)
{
  for (int i = 0; is_used && i < READERS_MAX; i++)
    {
      mach_port_t counter;
      int modes;

      if (!is_open (&readers[i]))
        readers[i].set = 0;
      if (!readers[i].set
          || PATIENTLY (socket_make (AF_UNIX, HURD_SOCK_COUNTER, HURD_COUNTER_PLAIN, &counter)))
        continue;
      if (io_get_openmodes (readers[i].counter, &modes) == 0 && modes & HURD_O_NONBLOCK)
        io_set_some_openmodes (counter, HURD_O_NONBLOCK);
      readers[i].counter = counter;
      open_port_replace (readers[i].open_port, counter);
    }
  signalfd_tell (-1ul, 0); /* the parent's counters have heard of the signals so far */
}
