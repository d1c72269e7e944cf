/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The terminal server.  One process of it serves the console, on the first serial line.  Another
   one serves all pseudo-terminals, below /dev/pts.  One thread serves all requests; a request that
   has to wait is parked and answered later.

   More threads exist.  One takes the console's input, because the server can be busy with output to
   a slow line.  Others send signals, because their receivers can be slow.  */
#ifndef TERMINAL_SERVER_H
#define TERMINAL_SERVER_H

#include <edges.h>
#include <mach.h>
#include <stdbool.h>
#include <sys/ioctl.h>
#include <hurd/hurd_types.h>
#include "limits.h"
#include "mach/ending_ports.h"
#include "line.h"

struct open;
struct parked;
struct pty;
struct session;

struct terminal
{
  struct terminal *next;
  const char *name; /* "/dev/console" or "/dev/pts/3" */
  struct line line;
  struct winsize size;
  struct edges programs_edges, master_edges;
  struct session *session; /* whose controlling terminal this is, or NULL */
  struct pty *pty;         /* NULL for the console */
  unsigned reopens;        /* opens with `is_reopen' */
  long held_until_ns;      /* see parked_hold; 0: nothing is held */
  struct                   /* requests that wait */
  {
    struct parked *first, **end;
    unsigned count, sweep_at; /* the count at which requests of callers that left are removed */
  } parked;
};

struct server
{
  mach_port_t port_set;
  struct ending_ports ending_ports; /* of that set */
  mach_port_t control;              /* the translator's control port */
  mach_port_t input_port;           /* the input thread reports here that there is input */
  bool has_ptys;                    /* this process serves /dev/pts, not the console */
  struct terminal *terminals;
  struct terminal *touched; /* the one that the current request is about, or NULL */
};
extern struct server server;

/* ---- main.c */
kern_return_t make_port (mach_port_t *port);
/* Tells whether RIGHT, which a client has sent, leads to a port of this server.  If the server kept
   it, that port would always have a sender.  */
bool is_own_port (mach_port_t right);
/* Prepares TERMINAL with the usual modes, and adds it to the server.  */
void terminal_begin (struct terminal *terminal);
/* Removes TERMINAL, which has no opens, from the server.  */
void terminal_end (struct terminal *terminal);

/* ---- device.c */
/* Takes over the serial line and starts the thread that reads its input.  */
kern_return_t device_prepare (mach_port_t device_master);
/* Gives new input to the console's line, if MESSAGE reports any.  Returns false for other
   messages.  */
bool device_demux (mach_msg_header_t *message);
void device_put (void *terminal, const char *bytes, size_t count);

/* ---- opens.c: the opens of terminals and of /dev/pts.  */
enum side {
  SIDE_PROGRAMS, /* of the console, or of a pseudo-terminal: its slave */
  SIDE_MASTER,
  SIDE_FOLDER, /* /dev/pts */
  SIDE_CLONE   /* /dev/pts/ptmx, opened only to look at it; or a pseudo-terminal that is gone */
};
/* The modes that can change after an open.  O_APPEND has no effect, but F_GETFL tells it.  */
#define CHANGEABLE_MODES (HURD_O_NONBLOCK | HURD_O_APPEND)
#define OPEN_MODES (HURD_O_READ | HURD_O_WRITE | CHANGEABLE_MODES)
/* The user of an open without ids.  Any client can drop its ids, so this user owns no terminal.  */
#define NO_USER (HURD_UID_READER - 1)
struct open
{
  struct open *next;
  mach_port_t port;
  enum side side;
  struct terminal *terminal; /* NULL for the last two sides */
  int modes;                 /* of OPEN_MODES */
  uid_t user;                /* who opened it; 0 for an administrator */
  bool is_dev_tty;           /* it was made with the session's port */
  bool is_reopen;            /* it was made with a right of root's to the terminal, not by name */
  mach_port_t parent;        /* of a folder: its "..", a send right, or null */
};
/* Makes an open like *WANTED, and stores the name of its receive right in *PORT.  Takes the right
   `parent' over on success.  Errors: ENFILE, if the user or the terminal has too many.  */
kern_return_t open_make (const struct open *wanted, mach_port_t *port);
/* Makes another open of the same object, with other modes and for another user.  */
kern_return_t open_again (const struct open *open, int modes, uid_t user, mach_port_t *port);
/* Returns the open of PORT, or NULL.  Its terminal's waiting requests are looked at after this
   request.  */
struct open *open_find (mach_port_t port);
/* Makes all opens of TERMINAL opens of SIDE_CLONE.  None of them may read or write.  */
void opens_detach (const struct terminal *terminal);
/* Frees an open that has no senders any more.  */
void open_drop (struct open *open);

/* ---- data.c: reading and writing, on both sides of a terminal.  */
/* Tell whether OPEN has input, or takes output.  */
bool open_is_readable (const struct open *open);
bool open_is_writable (const struct open *open);
/* Tells whether a read of ROOM bytes returns at once.  */
bool open_read_ends (const struct open *open, size_t room);
/* Returns the edges of the side of OPEN.  */
struct edges *open_edges (const struct open *open);
/* Returns HURD_SELECT_HANGUP and HURD_SELECT_ERROR, as they apply to OPEN.  */
int open_ends (const struct open *open);
/* Reads up to ROOM bytes of what is there.  *COUNT 0 means the end of the file.  */
kern_return_t open_read (const struct open *open, char *bytes, size_t room, size_t *count);
/* Begins or ends the packet mode of PTY.  Events from before its beginning are not told.  */
void pty_set_packet_mode (struct pty *pty, bool is_on);
/* Writes as much of the SIZE bytes as there is room for.  Call it only if OPEN is writable.  */
kern_return_t open_write (const struct open *open, const char *bytes, size_t size, size_t *written);

/* ---- parked.c: requests that wait.  They return MIG_NO_REPLY when they have taken the reply right
   REPLY.  After any other result the right is still the caller's.  */
kern_return_t park_read (struct open *open, mach_port_t reply, mach_msg_type_name_t reply_type,
                         vm_size_t amount);
/* Copies the data, or its first part.  */
kern_return_t park_write (struct open *open, mach_port_t reply, mach_msg_type_name_t reply_type,
                          const char *data, size_t size);
/* The request waits for WAIT_NS at most; LONG_MAX means without a limit.  */
kern_return_t park_select (struct open *open, mach_port_t reply, mach_msg_type_name_t reply_type,
                           int types, long wait_ns);
/* Answers all requests of TERMINAL that can be answered now, in order.  */
void parked_serve (struct terminal *terminal);
/* Lets the programs of TERMINAL see no input and no hangup until its signals are sent, or for
   SIGNAL_HOLD_MS.  A script must not take a hangup for the end of a line, and go on.  */
void parked_hold (struct terminal *terminal);
/* Ends OPEN's requests with error CODE.  */
void parked_cancel (const struct open *open, kern_return_t code);
/* Ends all reads of TERMINAL's programs with EBACKGROUND, because the foreground group changes.
   The readers ask again when they are in the foreground.  */
void parked_ask_again (struct terminal *terminal);
/* Answers requests whose time is over.  Returns the milliseconds until the next one is due, or
   -1.  */
long parked_expire (void);

/* ---- session.c: the session that a terminal controls.  Its processes have a right to `ctty'.
   That right opens the terminal as /dev/tty.  */
struct session
{
  struct session *next;      /* in the list of session.c; when it is over, in that of signals.c */
  mach_port_t ctty;          /* receive right */
  mach_port_t leader;        /* send right; dies with the session's leader */
  struct terminal *terminal; /* NULL when the session is over */
  const void *identity;      /* the terminal's address, also afterwards; only for comparing */
  pid_t leader_pid;
  bool has_true_leader; /* see signals_leader_is_true */
  uid_t owner;          /* of the terminal */
  int foreground;       /* process group */
  struct wanted_signals /* for signals.c: signals that are to be sent, as bits */
  {
    int target; /* a pid, or a process group as a negative number */
    unsigned signals;
  } wanted[SIGNAL_TARGETS_MAX];
  unsigned wanted_count;
  bool is_sending, is_over;
};
/* Makes OPEN's terminal the controlling terminal of the session that process PID leads.  LEADER
   dies with that process, and is taken over on success.  EPERM: it is another session's.
   EAGAIN: too many ended sessions of the terminal's owner still send signals.  */
kern_return_t session_claim (const struct open *open, mach_port_t leader, pid_t pid,
                             mach_port_t *ctty);
/* Returns the session that CTTY belongs to, or NULL.  */
struct session *session_of (mach_port_t ctty);
/* Sends a signal to the foreground process group of TERMINAL.  Never waits.  */
void session_signal (void *terminal, int hurd_signal);
/* Ends the session of TERMINAL, if there is one.  Its foreground group gets SIGHUP.  If HANGS_UP,
   its leader gets that, too, and both get SIGCONT.  */
void session_end (struct terminal *terminal, bool hangs_up);
/* Ends the sessions of LEADER, a dead name.  */
void sessions_leader_died (mach_port_t leader);
/* Frees SESSION when its last signal is sent.  */
void session_free (struct session *session);

/* ---- signals.c */
/* Asks the process server whether LEADER is the identity of process PID.  A peer can name any pid,
   and a process of another home node is unknown here.  LEADER stays the caller's.  */
bool signals_leader_is_true (mach_port_t leader, pid_t pid);
/* Sends the signal to TARGET, a pid or a negated process group.  Only members of SESSION get it,
   and only if its leader is true.  Never waits.  */
void signals_send (struct session *session, int target, int hurd_signal);
/* Calls session_free, now or when the last signal is sent.  */
void signals_finish (struct session *session);
/* Returns whether the session of TERMINAL, or an earlier one, still sends signals.  */
bool signals_are_under_way (const struct terminal *terminal);
/* Returns how many sessions of OWNER are over and still send signals.  */
unsigned signals_count_ended (uid_t owner);

/* ---- pts.c: pseudo-terminals, and the folder that contains them.  */
enum { INODE_FOLDER = 1, INODE_CLONE = 2, INODE_FIRST_PTY = 3 };
struct pty
{
  struct terminal terminal;
  int number;
  uid_t creator; /* for limits */
  uid_t owner;
  gid_t group; /* gives no permissions, because opens do not know their groups */
  mode_t mode;
  unsigned masters, programs; /* the latter are opened to read or write */
  bool was_opened;            /* programs have used it */
  bool is_hung_up;            /* the master is gone */
  bool has_packets;           /* TIOCPKT: each read of the master begins with a byte of events */
  uint8_t told_flow;          /* the line_flow that the master knows */
  char name[24];
  uint16_t ready[PTY_INPUT_MAX];
  char output[PTY_OUTPUT_BYTES]; /* a ring */
  size_t output_start, output_count;
};
/* Returns which of HURD_O_READ and HURD_O_WRITE the mode of PTY allows USER.  */
int pty_allows (const struct pty *pty, uid_t user);
/* Count the opens.  The terminal is freed with the last one that may read or write.  Other opens
   must not keep it, because any user can make them.  */
void pty_opened (const struct open *open);
void pty_closed (const struct open *open);

#endif
