/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The io, terminal and translator calls.  */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>
#include "mach/timed_wait.h"
#include "server.h"
#include "control_server.h"
#include "fs_server.h"
#include "interrupt_server.h"
#include "io_server.h"
#include "select_server.h"
#include "term_server.h"
#include "tioctl_server.h"
#include "terminal_server.h"
#include "tioctl_high_server.h"

enum {
  NS_PER_SECOND = 1000000000,
  BLOCK_BYTES = 1024,
};
enum { FLUSH_INPUT = 1, FLUSH_OUTPUT = 2 };
/* As Linux numbers them.  */
enum { CLONE_MAJOR = 5, CLONE_MINOR = 2, PTY_MAJOR = 136 };

/* Returns the user that counts for limits and permissions.  */
static uid_t
user_of (const_idarray_t uids, mach_msg_type_number_t count)
{
  return hurd_ids_are_root (uids, count) ? 0 : count > 0 ? uids[0] : NO_USER;
}

/* Returns the open of PORT, which leads to a terminal, if its program may do all of MODES.  Anybody
   may open a terminal without permissions, to ask about it.  */
static kern_return_t
find_for (io_t port, int modes, struct open **open)
{
  *open = open_find (port);
  if (!*open || !(*open)->terminal)
    return HURD_EOPNOTSUPP;
  return ((*open)->modes & modes) == modes ? 0 : HURD_EBADF;
}

/* Like find_for, for a program that may read or write.  Other programs must not change the
   terminal, fill its queue of waiting requests, or count the keys that are typed.  */
static kern_return_t
find_permitted (io_t port, struct open **open)
{
  kern_return_t error = find_for (port, 0, open);
  return error || (*open)->modes & (HURD_O_READ | HURD_O_WRITE) ? error : HURD_EBADF;
}

/* Returns the terminal of PORT.  If CHANGES, the program that has PORT must be allowed to change
   the terminal.  */
static kern_return_t
find_terminal (io_t port, bool changes, struct terminal **terminal)
{
  struct open *open;
  kern_return_t error = changes ? find_permitted (port, &open) : find_for (port, 0, &open);
  if (!error)
    *terminal = open->terminal;
  return error;
}

/* Only the owner and root may take part in job control, because the session's port opens the
   terminal as its owner.  */
static bool
is_of_owner (const struct open *open)
{
  return open->user == 0 || (open->terminal->pty && open->user == open->terminal->pty->owner);
}

/* ---- io */

kern_return_t
S_io_write (io_t port, mach_port_t reply, mach_msg_type_name_t reply_type, const_data_t data,
            mach_msg_type_number_t size, loff_t offset, vm_size_t *amount)
{
  struct open *open;
  kern_return_t error = find_for (port, HURD_O_WRITE, &open);
  size_t written = 0;
  if (error)
    return error;
  /* Only the writer knows its process group.  It writes again, at an offset, if it may.  */
  if (open->side == SIDE_PROGRAMS && offset < 0 && open->terminal->session
      && open->terminal->line.modes[HURD_LFLAG] & HURD_TOSTOP)
    return HURD_EBACKGROUND;
  if (size > 0 && !open_is_writable (open))
    return park_write (open, reply, reply_type, data, size);
  error = open_write (open, data, size, &written);
  *amount = written;
  return error;
}

kern_return_t
S_io_read (io_t port, mach_port_t reply, mach_msg_type_name_t reply_type, data_t *data,
           mach_msg_type_number_t *size, loff_t offset, vm_size_t amount)
{
  struct open *open;
  kern_return_t error = find_for (port, HURD_O_READ, &open);
  *size = 0;
  if (!error && offset != -1)
    return HURD_ESPIPE;
  return error || amount == 0 ? error : park_read (open, reply, reply_type, amount);
}

kern_return_t
S_io_seek (io_t port, loff_t offset, int whence, loff_t *position)
{
  return HURD_ESPIPE;
}

kern_return_t
S_io_readable (io_t port, vm_size_t *amount)
{
  struct open *open;
  kern_return_t error = find_permitted (port, &open);
  if (!error)
    *amount = open->side == SIDE_MASTER ? open->terminal->pty->output_count
                                        : line_readable_count (&open->terminal->line);
  return error;
}

static kern_return_t
set_modes (io_t port, int set, int clear)
{
  struct open *open = open_find (port);
  if (!open)
    return HURD_EOPNOTSUPP;
  open->modes = (open->modes & ~(clear & CHANGEABLE_MODES)) | (set & CHANGEABLE_MODES);
  return 0;
}

kern_return_t
S_io_set_all_openmodes (io_t port, int bits)
{
  return set_modes (port, bits, ~bits);
}

kern_return_t
S_io_set_some_openmodes (io_t port, int bits)
{
  return set_modes (port, bits, 0);
}

kern_return_t
S_io_clear_some_openmodes (io_t port, int bits)
{
  return set_modes (port, 0, bits);
}

kern_return_t
S_io_get_openmodes (io_t port, int *bits)
{
  struct open *open = open_find (port);
  *bits = open ? open->modes : 0;
  return open ? 0 : HURD_EOPNOTSUPP;
}

kern_return_t
S_io_select (io_t port, mach_port_t reply, mach_msg_type_name_t reply_type, int *types)
{
  struct open *open;
  kern_return_t error = find_permitted (port, &open);
  return error ? error : park_select (open, reply, reply_type, *types, LONG_MAX);
}

kern_return_t
S_io_select_timeout (io_t port, mach_port_t reply, mach_msg_type_name_t reply_type,
                     timespec_t until, int *types)
{
  struct open *open;
  kern_return_t error = find_permitted (port, &open);
  if (until.tv_sec < 0 || until.tv_nsec < 0 || until.tv_nsec >= NS_PER_SECOND)
    return HURD_EINVAL;
  return error ? error : park_select (open, reply, reply_type, *types, ns_until (until));
}

kern_return_t
S_io_stat (io_t port, io_statbuf_t *stat)
{
  const struct open *open = open_find (port);
  const struct pty *pty = open && open->terminal ? open->terminal->pty : NULL;
  if (!open)
    return HURD_EOPNOTSUPP;
  memset (stat, 0, sizeof *stat);
  stat->st_fstype = HURD_FSTYPE_TERM;
  stat->st_nlink = 1;
  stat->st_blksize = BLOCK_BYTES;
  stat->st_fsid = getpid ();
  if (open->side == SIDE_FOLDER)
    {
      stat->st_ino = INODE_FOLDER;
      stat->st_mode = S_IFDIR | 0755;
      stat->st_nlink = 2;
      return 0;
    }
  stat->st_mode = S_IFCHR | 0666;
  stat->st_ino = INODE_CLONE;
  stat->st_rdev = makedev (CLONE_MAJOR, CLONE_MINOR);
  if (open->side != SIDE_PROGRAMS)
    return 0;
  stat->st_ino = pty ? INODE_FIRST_PTY + pty->number : 1;
  stat->st_rdev = pty ? makedev (PTY_MAJOR, pty->number) : 1;
  if (pty)
    {
      stat->st_mode = S_IFCHR | pty->mode;
      stat->st_gid = pty->group;
      stat->st_uid = pty->owner;
    }
  return 0;
}

kern_return_t
S_file_check_access (io_t port, int *allowed)
{
  const struct open *open = open_find (port);
  if (!open)
    return HURD_EOPNOTSUPP;
  *allowed = HURD_O_READ | (open->side == SIDE_FOLDER ? HURD_O_EXEC : HURD_O_WRITE);
  if (open->side == SIDE_PROGRAMS && open->user != 0)
    *allowed = open->terminal->pty ? pty_allows (open->terminal->pty, open->user) : 0;
  return 0;
}

/* Returns the open of PORT, if that leads to a pseudo-terminal whose mode its user may change.  */
static kern_return_t
find_own_pty (io_t port, struct open **open)
{
  if (find_for (port, 0, open) || (*open)->side != SIDE_PROGRAMS || !(*open)->terminal->pty)
    return HURD_EOPNOTSUPP;
  return (*open)->user == 0 || (*open)->user == (*open)->terminal->pty->owner ? 0 : HURD_EPERM;
}

kern_return_t
S_file_chmod (io_t port, mode_t mode)
{
  struct open *open;
  kern_return_t error = find_own_pty (port, &open);
  if (!error)
    open->terminal->pty->mode = mode & 0777;
  return error;
}

kern_return_t
S_file_chown (io_t port, uid_t owner, gid_t group)
{
  struct open *open;
  kern_return_t error = find_own_pty (port, &open);
  if (error)
    return error;
  struct pty *pty = open->terminal->pty;
  owner = owner == (uid_t)-1 ? pty->owner : owner;
  group = group == (gid_t)-1 ? pty->group : group;
  if (open->user != 0 && (owner != pty->owner || group != pty->group))
    return HURD_EPERM;
  pty->owner = owner;
  pty->group = group;
  return 0;
}

/* Returns an open for one of UIDS.  An open of an administrator can become anybody's.  */
kern_return_t
S_io_restrict_auth (io_t port, mach_port_t *new, mach_msg_type_name_t *type, const_idarray_t uids,
                    mach_msg_type_number_t uid_count, const_idarray_t gids,
                    mach_msg_type_number_t gid_count)
{
  const struct open *open = open_find (port);
  uid_t user = NO_USER;
  if (!open)
    return HURD_EOPNOTSUPP;
  if (open->user == 0)
    user = user_of (uids, uid_count);
  else
    for (mach_msg_type_number_t i = 0; i < uid_count; i++)
      if (uids[i] == open->user)
        user = open->user;
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return open_again (open, open->modes, user, new);
}

/* Returns another right to the same open, as dup(2) does.  */
kern_return_t
S_io_duplicate (io_t port, mach_port_t *new, mach_msg_type_name_t *type)
{
  *new = port;
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

kern_return_t
S_interrupt_operation (mach_port_t port, mach_port_seqno_t seqno)
{
  struct open *open = open_find (port);
  if (open && open->terminal)
    parked_cancel (open, HURD_EINTR);
  return 0;
}

/* ---- terminal modes, which a master and its slave share */

kern_return_t
S_tioctl_tiocflush (io_t port, int queue)
{
  struct terminal *terminal;
  kern_return_t error = find_terminal (port, true, &terminal);
  if (!error && (queue == 0 || queue & FLUSH_INPUT))
    line_flush (&terminal->line);
  if (!error && (queue == 0 || queue & FLUSH_OUTPUT))
    terminal->line.flushes |= HURD_TIOCPKT_FLUSHWRITE; /* only the master can drop its output */
  return error;
}

kern_return_t
S_tioctl_tiocpkt (io_t port, int is_on)
{
  struct open *open;
  kern_return_t error = find_permitted (port, &open);
  if (!error && open->side != SIDE_MASTER)
    error = HURD_ENOTTY;
  if (!error)
    pty_set_packet_mode (open->terminal->pty, is_on);
  return error;
}

static kern_return_t
set_stopped (io_t port, bool stopped)
{
  struct terminal *terminal;
  kern_return_t error = find_terminal (port, true, &terminal);
  if (!error)
    terminal->line.stopped = stopped;
  return error;
}

kern_return_t
S_tioctl_tiocstart (io_t port)
{
  return set_stopped (port, false);
}

kern_return_t
S_tioctl_tiocstop (io_t port)
{
  return set_stopped (port, true);
}

kern_return_t
S_tioctl_tiocgeta (io_t port, modes_t modes, ccs_t ccs, speeds_t speeds)
{
  struct terminal *terminal;
  kern_return_t error = find_terminal (port, false, &terminal);
  if (error)
    return error;
  memcpy (modes, terminal->line.modes, sizeof (modes_t));
  memcpy (ccs, terminal->line.ccs, sizeof (ccs_t));
  memcpy (speeds, terminal->line.speeds, sizeof (speeds_t));
  return 0;
}

kern_return_t
S_tioctl_tiocseta (io_t port, const modes_t modes, const ccs_t ccs, const speeds_t speeds)
{
  struct terminal *terminal;
  kern_return_t error = find_terminal (port, true, &terminal);
  if (error)
    return error;
  memcpy (terminal->line.modes, modes, sizeof (modes_t));
  memcpy (terminal->line.ccs, ccs, sizeof (ccs_t));
  memcpy (terminal->line.speeds, speeds, sizeof (speeds_t));
  line_modes_changed (&terminal->line);
  return 0;
}

/* A program that waits for its output to leave the terminal would wait for a master that does not
   read.  So nobody waits.  */
kern_return_t
S_tioctl_tiocsetaw (io_t port, const modes_t modes, const ccs_t ccs, const speeds_t speeds)
{
  return S_tioctl_tiocseta (port, modes, ccs, speeds);
}

kern_return_t
S_tioctl_tiocsetaf (io_t port, const modes_t modes, const ccs_t ccs, const speeds_t speeds)
{
  kern_return_t error = S_tioctl_tiocflush (port, FLUSH_INPUT);
  return error ? error : S_tioctl_tiocseta (port, modes, ccs, speeds);
}

kern_return_t
S_tioctl_tiocswinsz (io_t port, winsize_t size)
{
  struct terminal *terminal;
  kern_return_t error = find_terminal (port, true, &terminal);
  if (error || !memcmp (&terminal->size, &size, sizeof size))
    return error;
  terminal->size = size;
  session_signal (terminal, HURD_SIGWINCH);
  return 0;
}

kern_return_t
S_tioctl_tiocgwinsz (io_t port, winsize_t *size)
{
  struct terminal *terminal;
  kern_return_t error = find_terminal (port, false, &terminal);
  if (!error)
    *size = terminal->size;
  return error;
}

kern_return_t
S_tioctl_tiocoutq (io_t port, int *bytes)
{
  struct open *open;
  kern_return_t error = find_permitted (port, &open);
  if (!error)
    *bytes = open->terminal->pty ? (int)open->terminal->pty->output_count : 0;
  return error;
}

kern_return_t
S_tioctl_tiocspgrp (io_t port, int group)
{
  struct open *open;
  kern_return_t error = find_permitted (port, &open);
  if (error)
    return error;
  struct terminal *terminal = open->terminal;
  if (!terminal->session || !(is_of_owner (open) || open->is_dev_tty))
    return HURD_ENOTTY;
  if (group <= 0)
    return HURD_EINVAL;
  if (group != terminal->session->foreground)
    parked_ask_again (terminal);
  terminal->session->foreground = group;
  return 0;
}

kern_return_t
S_tioctl_tiocgpgrp (io_t port, int *group)
{
  struct terminal *terminal;
  kern_return_t error = find_terminal (port, false, &terminal);
  if (!error)
    *group = terminal->session ? terminal->session->foreground : 0;
  return error;
}

/* ---- names */

kern_return_t
S_term_get_nodename (io_t port, string_t name)
{
  struct open *open;
  kern_return_t error = find_for (port, 0, &open);
  if (!error)
    strcpy (name, open->side == SIDE_MASTER ? "/dev/ptmx" : open->terminal->name);
  return error;
}

/* Returns the name of a master's slave.  */
kern_return_t
S_term_get_peername (io_t port, string_t name)
{
  struct open *open;
  kern_return_t error = find_for (port, 0, &open);
  if (!error && open->side != SIDE_MASTER)
    error = HURD_ENOTTY;
  if (!error)
    strcpy (name, open->terminal->name);
  return error;
}

/* ---- controlling terminal */

/* Only an open for reading, by the owner or root, may claim a terminal: the session can read
   /dev/tty.  */
kern_return_t
S_terminal_claim (io_t port, mach_port_t leader, pid_t pid, mach_port_t *ctty,
                  mach_msg_type_name_t *type)
{
  struct terminal *terminal;
  const struct open *open = open_find (port);
  kern_return_t error = find_terminal (port, true, &terminal);
  if (!error && open->side != SIDE_PROGRAMS)
    error = HURD_ENOTTY;
  if (!error && !(open->modes & HURD_O_READ && is_of_owner (open)))
    error = HURD_EPERM;
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return error ? error : session_claim (open, leader, pid, ctty);
}

kern_return_t
S_terminal_release (mach_port_t ctty, mach_port_t leader)
{
  struct session *session = session_of (ctty);
  if (!session || session->leader != leader)
    return HURD_EPERM;
  session->foreground = 0;
  session_end (session->terminal, false);
  return mach_port_deallocate (mach_task_self (), leader);
}

kern_return_t
S_terminal_get_session (io_t port, pid_t *session)
{
  struct open *open;
  kern_return_t error = find_for (port, 0, &open);
  if (!error && (open->side != SIDE_MASTER || !open->terminal->session))
    error = HURD_ENOTTY;
  if (!error)
    *session = open->terminal->session->leader_pid;
  return error;
}

/* The session's port opens the terminal for reading, so it needs the same as a claim.  An open of
   /dev/tty was made with that port, and its job control needs the answer.  */
kern_return_t
S_term_getctty (io_t port, mach_port_t *ctty, mach_msg_type_name_t *type)
{
  struct terminal *terminal;
  const struct open *open = open_find (port);
  kern_return_t error = find_terminal (port, true, &terminal);
  if (!error && (open->side != SIDE_PROGRAMS || !terminal->session))
    error = HURD_ENOTTY;
  if (!error && !(open->modes & HURD_O_READ && is_of_owner (open)) && !open->is_dev_tty)
    error = HURD_EBADF;
  if (error)
    return error;
  *ctty = terminal->session->ctty;
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return 0;
}

/* Opens /dev/tty for a process of the session.  */
kern_return_t
S_termctty_open_terminal (mach_port_t port, int flags, mach_port_t *new, mach_msg_type_name_t *type)
{
  const struct session *session = session_of (port);
  if (!session)
    return HURD_ENXIO; /* it is over, and its last signals are being sent */
  *type = MACH_MSG_TYPE_MAKE_SEND;
  return open_make (&(struct open){ .side = SIDE_PROGRAMS,
                                    .terminal = session->terminal,
                                    .modes = flags & OPEN_MODES,
                                    .user = session->owner,
                                    .is_dev_tty = true,
                                    .is_reopen = session->owner == 0 },
                    new);
}

/* ---- the translator */

kern_return_t
S_fsys_getroot (mach_port_t port, mach_port_t dotdot, const_idarray_t uids,
                mach_msg_type_number_t uid_count, const_idarray_t gids,
                mach_msg_type_number_t gid_count, int flags, retry_type *retry, string_t name,
                mach_port_t *file, mach_msg_type_name_t *type)
{
  struct open wanted = { .modes = flags & OPEN_MODES, .user = user_of (uids, uid_count) };
  if (port != server.control)
    return HURD_EOPNOTSUPP;
  *retry = FS_RETRY_NORMAL;
  name[0] = '\0';
  *type = MACH_MSG_TYPE_MAKE_SEND;
  if (server.has_ptys)
    {
      if (is_own_port (dotdot))
        return HURD_EINVAL;
      wanted.side = SIDE_FOLDER;
      wanted.parent = dotdot;
      return flags & HURD_O_WRITE ? HURD_EISDIR : open_make (&wanted, file);
    }
  /* Programs of other users get the console from their parent, not by its name.  */
  if (flags & (HURD_O_READ | HURD_O_WRITE) && wanted.user != 0)
    return HURD_EACCES;
  wanted.terminal = server.terminals;
  kern_return_t error = open_make (&wanted, file);
  if (!error && MACH_PORT_VALID (dotdot))
    mach_port_deallocate (mach_task_self (), dotdot);
  return error;
}

kern_return_t
S_fsys_goaway (mach_port_t port, int flags)
{
  if (port != server.control)
    return HURD_EOPNOTSUPP;
  return HURD_EBUSY; /* terminals are always in use */
}
