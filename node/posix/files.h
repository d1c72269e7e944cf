/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Descriptors, directories, path names, and the servers of the machine.  */
#ifndef POSIX_FILES_H
#define POSIX_FILES_H

#include "posix.h"
#include "lock.h"
#include "mach/dead_port.h"
#include "mach/drop_port.h"
#include "mach/refer_port.h"
#include <hurd_abi.h>

#define FD_MAX 1024                 /* descriptors of one process */
#define EXEC_PORTS_MAX (2 * FD_MAX) /* in fd_table_for_exec's array */
#define OPEN_PORTS_SPARE 64 /* further entries, for ports that only running calls still use */
#define TRANSFER_MAX_BYTES (1ul << 20) /* of one io_read or io_write request */
/* Requests for one path; one more is ELOOP.  Each of 40 links into a mount takes two.  */
#define LOOKUP_HOPS_MAX 96
#define CLOSE_LIMIT_MS 1000 /* close waits so long for the answer to a question */

struct flock;
struct address_cache; /* socket_address.c */
struct socket_batch;  /* socket_batch.c */

/* The server of an open port, as far as poll knows it.  */
struct port_server
{
  enum { SERVER_UNKNOWN, SERVER_NEAR, SERVER_FAR } distance; /* NEAR: on this machine */
  int domain; /* the server is /servers/socket/DOMAIN; 0 if that is not known */
};

/* The last entry of a directory at the beginning of a listing.  The listing ends there, so that a
   program does not work on its own results for ever.  */
struct listing_end
{
  uint64_t hash; /* of its name and inode number; 0: the end is unknown */
  int index;     /* or more, if a server puts new names before it */
  bool is_reached;
};

/* The port that descriptors stand for; dup makes descriptors share it.  Each descriptor and each
   running call has one reference.  So a port stays usable in a call while another thread closes the
   descriptor.  */
struct open_port
{
  mach_port_t port;         /* a send right, dropped with the last reference */
  mach_port_t former;       /* the port before open_port_replace, or null */
  int references;           /* 0: this entry is free */
  unsigned serial;          /* different for each open port of this process */
  bool has_edges;           /* its server is known to serve HURD_SELECT_EDGE */
  bool was_watched;         /* an epoll may have it in its list */
  bool may_be_terminal;     /* nobody has asked yet whether it is the controlling terminal */
  bool is_controlling;      /* it is, and reads in the background stop */
  bool passes_credentials;  /* SO_PASSCRED */
  bool names_only;          /* O_PATH: it names a file, but does not open it */
  bool is_directory;        /* it has O_DIRECTORY, or getdents has read from it */
  bool lists_descriptors;   /* it is /dev/fd */
  bool was_read;            /* so it is open for reading, and is no directory */
  bool may_be_gathered;     /* netmsg may have gathered a write since this process's last fsync */
  bool was_mapped_to_write; /* by this process */
  uint8_t first_writes;     /* counted up to HURD_WRITES_UNGATHERED */
  bool refuses_claims;      /* its server does not serve HURD_SEEK_CLAIM for it */
  bool is_stream;           /* it is known to have no position */
  bool is_unshared;         /* this process has opened the file; no other has it, nor a mapping */
  bool has_flock;           /* this process has set a lock of the open file by flock */
  bool has_own_ranges;      /* the same by F_OFD_SETLK */
  bool has_write_flock;     /* its lock by flock is exclusive */
  bool has_write_lock;      /* on a range; only a request with start and length 0 clears this */
  int directory_entry;      /* index of the next entry for getdents */
  struct listing_end listing_end;
  uint64_t locked_inode;  /* of its file, if the process may have locked through it; or 0 */
  uint64_t filesystem;    /* st_fsid of its file, asked for before the first lock; or 0 */
  mach_port_t lock_owner; /* a send right: its server knows the process by it; null until needed */
  mach_port_t writer; /* see record_locks_writer; null: not asked for; dead: the server has none */
  long ask_at_ns;     /* from then on, poll asks the server directly; 0: no time is set */
  long late_until_ns; /* until then, poll waits only briefly for the server's answer */
  long answer_ns;     /* how long a far server took for its last direct answer, */
  long answer_until_ns; /* ... and until when poll relies on that */
  struct port_server server;
  struct address_cache *addresses;
  struct socket_batch *batch;
  struct queue *queue;           /* of a message queue */
  struct epoll *epoll;           /* of epoll_create */
  struct signal_reader *signals; /* of signalfd */
};

/* ---- fd.c.  These functions lock the table themselves.  */
/* Returns FD's open port with a reference, which the caller gives back with open_port_put.  NULL if
   FD is not open, or only names a file (EBADF).  */
struct open_port *fd_get (int fd);
/* Like fd_get, for calls that only need to know which file it is.  */
struct open_port *fd_get_named (int fd);
/* Tells whether FD still stands for OPEN_PORT, of which the caller has a reference.  */
bool fd_stands_for (int fd, const struct open_port *open_port);
void open_port_put (struct open_port *open_port);
/* Makes OPEN_PORT stand for PORT, and takes PORT over.  Running calls may still use the old port,
   which is dropped with the last reference.  */
void open_port_replace (struct open_port *open_port, mach_port_t port);
/* Keeps a descriptor free for this thread's next fd_install, which chooses the number.  False if
   none is free.  A call reserves before a request that it cannot take back.  */
bool fd_reserve (void);
/* Gives back this thread's reservation, unless fd_install has used it.  */
void fd_end_reservation (void);
/* Makes the lowest free descriptor from LOWEST on stand for PORT, a send right.  Takes PORT over,
   also on failure.  Returns the descriptor or -EMFILE.  */
long fd_install (mach_port_t port, bool close_on_exec, int lowest);
/* The same for a file that this process has just opened.  */
long fd_install_opened (mach_port_t port, bool close_on_exec);
/* The same for a socket of SERVER.  */
long fd_install_socket (mach_port_t port, bool close_on_exec, struct port_server server);
/* Returns a new send right to FD's port, which the caller may give to another process.  Null if FD
   is not open.  */
mach_port_t fd_share (int fd);
/* Serves F_DUPFD: returns the lowest free descriptor from LOWEST on, now a duplicate of FD, or
   -errno.  */
long fd_duplicate_from (int fd, int lowest, bool close_on_exec);
/* Sets the close-on-exec flag to SET (0 or 1); a negative SET changes nothing.  Returns the flag or
   -EBADF.  */
long fd_close_on_exec (int fd, int set);
/* The next read of FD asks whether it is the controlling terminal.  */
void fd_suspect_terminal (int fd);
/* The process has another controlling terminal now, or none.  */
void fd_forget_terminals (void);
/* Closes FD, if it is open, but leaves the process's record locks and mq_notify alone.  */
void fd_drop (int fd);
/* The same for all descriptors, before the process ends.  */
void fd_drop_all (void);

/* ---- fd_inherit.c */
/* For fork: between these calls no other thread changes the table.  All files count as shared from
   then on.  */
void fd_table_lock (void);
void fd_table_unlock (void);
/* Counts the references again in the child of a fork, where the calls of the parent's other threads
   do not go on.  The caller has locked the table.  */
void fd_after_fork (void);
/* For vfork: save the table, and restore it.  The second call closes what the child has opened.  */
void fd_table_keep (void);
void fd_table_return (void);
/* Returns the ports of all descriptors that stay open over an exec, indexed by descriptor; *COUNT
   is the array's length.  If the process may have record locks, the files that exec closes follow
   from FD_MAX on.  The caller owns the rights if REFERS, and borrows them otherwise.  It frees the
   array, which has room for EXEC_PORTS_MAX ports, with vm_deallocate.  NULL: no memory.  */
mach_port_t *fd_table_for_exec (unsigned *count, bool refers);
/* Fills the table at the start of a program.  PORTS is indexed by descriptor; takes the rights
   over.  */
void fd_table_start (const mach_port_t *ports, unsigned count);
/* A bit for each descriptor.  */
struct fd_bits
{
  uint8_t bytes[FD_MAX / CHAR_BIT];
};
/* Returns the descriptors that have O_PATH.  Their servers do not know that.  */
struct fd_bits fd_naming_only (void);
/* Gives O_PATH to the open ones among FDS, after fd_table_start.  */
void fd_set_naming_only (const struct fd_bits *fds);
/* Releases the record locks on the files that exec has closed.  The new program calls it
   with fd_table_for_exec's array, because a failed exec must leave the locks alone.  Takes these
   files' rights over.  From then on, all inherited files count as locked, if exec has handed on an
   owner port.  */
void fd_end_closed_locks (const mach_port_t *ports, unsigned count);

/* ---- sync.c */
/* Notes a successful write to OPEN_PORT, for sync_gathered_writes.  */
void sync_note_write (struct open_port *open_port);
/* Notes that FD's file is mapped for writing.  So its close tells if the file's server is lost.  */
void sync_note_mapping (int fd);
/* Waits for the writes to the file of CLOSED that netmsg has gathered.  Returns 0, their error as
   -errno, or -EIO if the file's server is lost.  The caller has a reference, and gives it back
   next.  A handler that jumps out of the wait does that in its place.  */
long sync_gathered_writes (struct open_port *closed);

/* ---- poll.c */
/* Serves ppoll.  TIMEOUT and MASK may be null.  UNASKED: SELECT_* to ask for besides the wanted
   events.  */
long poll_with_mask (struct pollfd *fds, unsigned long count, const struct timespec *timeout,
                     const unsigned long *mask, int unasked);
/* Like ppoll without a mask, but FDS[0] stands for FIRST, which stays the caller's.  FIRST need not
   have a descriptor any more.  EDGES has a number for each of FDS: 0, or HURD_SELECT_EDGE with a
   stamp.  An answer replaces it with the new stamp, or with 0.  */
long poll_with_port (struct open_port *first, struct pollfd *fds, int *edges, unsigned count,
                     const struct timespec *timeout);
/* Sets the signal mask for a wait, unless MASK is null.  Returns the mask BEFORE.  */
unsigned long poll_mask_begin (const unsigned long *mask);
/* Runs the handlers that MASK allows, and restores BEFORE.  Returns the wait's RESULT, or -EINTR in
   place of 0 if a signal came.  */
long poll_mask_end (const unsigned long *mask, unsigned long before, long result);

/* ---- terminal.c */
/* Tells whether this process may read from PORT now: 0, or a Hurd error code.  A process in the
   background of its terminal may not, and is stopped by SIGTTIN.  */
int terminal_may_read (struct open_port *port);
/* The same for a write to PORT, which its terminal has put off: it has TOSTOP.  */
int terminal_may_write (mach_port_t port);
/* Tells whether our process group has no parent in our session, which could continue it.  */
bool terminal_group_is_orphaned (void);
/* Tells whether TERMINAL says that another process group has its foreground.  */
bool terminal_is_in_background (mach_port_t terminal);

/* ---- fcntl.c.  The record locks of the process.  */
/* The position of the owner port in exec's array of ports, behind those that the Hurd defines.  */
#define INIT_PORT_LOCK_OWNER INIT_PORT_MAX
/* An inode number that stands for any file.  */
#define INODE_UNKNOWN UINT64_MAX
/* Serves fcntl's COMMAND for record locks, such as F_SETLK.  Returns 0 or -errno.  */
long record_lock (struct open_port *open_port, int command, struct flock *lock);
/* Releases all record locks of the process on the file of CLOSED.  POSIX wants that whenever any
   descriptor of the file is closed.  */
void record_locks_close (const struct open_port *closed);
/* Releases all record locks of a process that exits, and waits at most 1 s for that.  Another
   machine would hear of the end later than the parent does.  No other thread may run.  */
void record_locks_exit (void);
/* Ends the locks that belong to the open file of CLOSED, if it is unshared.
   Waits at most 1 s for each kind of lock.  The server would hear of the file's end only later, and
   could refuse the next lock meanwhile.  */
void open_file_locks_end (const struct open_port *closed);
/* Returns the port for this process's changes to the file, which stays OPEN_PORT's.  After the
   first write lock that is a port of identity_writer, so the changes cannot outlast a lost
   lock.  */
mach_port_t record_locks_writer (const struct open_port *open_port);
/* (fd.c) Tells whether the process may have record locks on a file with the number INODE.  */
bool fd_may_have_locked (uint64_t inode);
/* Returns the common owner port of this process (see fcntl.c).  Null if the process has no locks.
   The right is borrowed.  */
mach_port_t record_locks_owner (void);
/* Sets the owner port, and takes the right over.  A new program gets the one that exec handed on; a
   fork's child starts with null.  */
void record_locks_start (mach_port_t owner);

/* ---- places.c.  Between these two calls, which surround a fork, no other thread changes the
   tables of files and directories.  */
void posix_files_fork_prepare (void);
void posix_files_fork_done (void);
/* For vfork: save descriptors, directories and umask, and restore them.  */
void posix_files_keep (void);
void posix_files_return (void);
/* Drops what posix_files_keep has saved.  A fork's child calls it, if its parent was a child of
   vfork.  */
void posix_files_forget_kept (void);

/* Each call returns a new reference.  */
mach_port_t current_directory (void);
mach_port_t root_directory (void);
/* Each takes PORT over and drops the old directory.  */
void set_current_directory (mach_port_t port);
void set_root_directory (mach_port_t port);
/* Returns the mode bits that new files do not get.  */
unsigned current_umask (void);

/* ---- lookup.c */
/* A flag for lookups, besides dir_lookup's: the caller will send the port to a file server.  The
   lookup then follows no link to /dev/fd/N, the terminal, or a file that proc_files.c writes.  A
   hostile server could steal those rights.  */
#define LOOKUP_TO_SEND (1 << 30)

/* The functions below return Hurd error codes, 0 for success.  */
/* Looks up PATH, which begins at DIRFD or, for AT_FDCWD, at the current directory.  HURD_FLAGS and
   MODE are dir_lookup's.  On success *PORT is a new right of the caller's.  */
int path_lookup (int dirfd, const char *path, int hurd_flags, unsigned mode, mach_port_t *port);
/* The same for a call that creates nothing.  It obeys AT_EMPTY_PATH and AT_SYMLINK_NOFOLLOW in
   AT_FLAGS.  */
int path_lookup_at (int dirfd, const char *path, int at_flags, int hurd_flags, mach_port_t *port);
/* A path's last name and its directory, for calls that make, move or remove names.  */
struct last_name
{
  mach_port_t directory;     /* contains the name; a send right of the caller's */
  char name[HURD_NAME_SIZE]; /* empty if the path is the root */
  bool slash;                /* the path ends with a slash, so it can only name a directory */
};
/* Looks up the directory of PATH's last name, in order to change it (see lost_locks.h).  After an
   error *LAST has no right.  */
int path_lookup_last (int dirfd, const char *path, struct last_name *last);
/* (names.c) Like path_lookup_last, for a new name of anything but a directory.  Returns EEXIST if
   the name exists, and ENOENT if PATH ends with a slash.  */
int path_lookup_new (int dirfd, const char *path, struct last_name *last);
/* (directory.c) Writes the path of the current directory to PATH, which has PATH_MAX bytes.  */
int current_directory_path (char *path);
/* (names.c) Reads where the symbolic link PATH leads to.  EINVAL if it is none.  *LENGTH is the
   number of bytes, at most SIZE.  */
int read_link (int dirfd, const char *path, char *buffer, size_t size, long *length);
/* The same for PORT, a link that is open for reading.  It stays the caller's.  */
int read_link_port (mach_port_t port, char *buffer, size_t size, long *length);
/* Returns whether a lookup with FLAGS must not follow a link that is the last name.  */
bool lookup_refuses_link (int flags);
/* (long_links.c) Like lookup_from after its ENAMETOOLONG.  NAMES has LENGTH bytes, less than
   PATH_MAX.  */
int lookup_by_names (mach_port_t from, const char *names, size_t length, int flags, unsigned mode,
                     mach_port_t *result);
/* (names.c) Makes a file with the passive translator TRANSLATOR (SIZE bytes of strings), and gives
   it the name PATH when it is complete.  ACTIVE is its active translator or, for a socket, its
   address port.  ACTIVE stays the caller's and may be null.  */
int path_make_translated (int dirfd, const char *path, unsigned mode, const char *translator,
                          size_t size, mach_port_t active);
/* Looks up PATH from DIRECTORY (borrowed; null means the root), and follows the Hurd's retries.  On
   success *PORT is a new right of the caller's.  */
int lookup_from (mach_port_t directory, const char *path, int hurd_flags, unsigned mode,
                 mach_port_t *port);

/* ---- machine.c.  The servers of the machine where the program runs, wherever its files are.  */
/* The position of the spread server in exec's array of ports, behind HURD_INIT_PORT_MACHINE.  */
#define INIT_PORT_SPREAD (INIT_PORT_MAX + 2)
/* Sets the machine's root directory, which exec has handed on, and takes the right over.  Null
   means the program's own root.  */
void machine_start (mach_port_t root);
/* Keeps the machine's root directory, because the program is about to get another root.  */
void machine_hold_root (void);
/* The same for the machine as posix_files_keep, posix_files_return and posix_files_forget_kept.  */
void machine_keep (void);
void machine_return (void);
void machine_forget_kept (void);
/* Returns the machine's root directory, borrowed.  Null if it is the program's own root.  */
mach_port_t machine_root (void);
/* Tells whether setmachine has chosen another machine for the next program.  */
bool machine_is_elsewhere (void);
/* The same, but a return to the home node counts, too.  */
bool machine_has_changed (void);
/* The next program runs on the machine of the process server, after all. */
void machine_return_home (void);
/* Looks up the server at PATH, which begins with a slash.  On success *PORT is a new right of the
   caller's.  Returns 0 or a Hurd error code.  */
int machine_lookup (const char *path, mach_port_t *port);
/* The same with FLAGS (HURD_O_*).  */
int machine_lookup_to (const char *path, int flags, mach_port_t *port);
/* Reads up to SIZE bytes from the start of the machine's file PATH.  Needs no descriptor, because
   the program may have none left.  Returns the count, or -errno.  */
long machine_read (const char *path, void *buffer, size_t size);
/* (io.c) The same for the regular file PORT, which stays the caller's.  */
long read_from_start (mach_port_t port, void *buffer, size_t size);

/* ---- helpers */

/* A server answers HURD_EUSERS if it has no thread for one more request that waits.  It has done
   nothing then.  This function pauses and returns HURD_EINTR, so the caller asks again.  A thread
   whose requests have a time limit gets HURD_EUSERS at once.  */
int posix_pause_for_server (void);

/* Returns the result ERROR of an RPC, after that pause if the server asks for it.  */
static inline int
pause_if_crowded (int error)
{
  return error == HURD_EUSERS ? posix_pause_for_server () : error;
}

/* Makes an RPC that no signal interrupts, and repeats it while the server is crowded.  A file
   server may refuse any request in this way.  */
#define PERSISTENT(rpc)                                                        \
  ({                                                                           \
    int answer_;                                                               \
    do                                                                         \
      answer_ = (rpc);                                                         \
    while (answer_ == HURD_EUSERS && posix_pause_for_server () == HURD_EINTR); \
    answer_;                                                                   \
  })

/* Returns HURD_EINTR for a request that was not sent because a signal has come.  The request might
   not have waited at all.  So the system call begins again after the handlers, even without
   SA_RESTART, as if the signal had come just before it.  */
int posix_put_off (void);

/* Returns whether a request is sent although a signal has come, and then interrupted at once.  A
   system call that has begun again does so.  Under a periodic signal it might otherwise never get
   beyond its first requests.  So does a call that has made other requests first.  An alarm during
   those would otherwise be used up before the wait that it was meant to end.
   After a late answer, only a call that holds data still insists.  */
bool posix_insist (void);

/* Makes an RPC that a signal may interrupt.  The server may also return EINTR for another thread's
   sake.  Then no signal has come for this thread, and the RPC is repeated.  */
#define INTERRUPTIBLE(rpc)                                             \
  ({                                                                   \
    int error_ = 0;                                                    \
    do                                                                 \
      {                                                                \
        posix_interruptible_begin ();                                  \
        if (!posix_signal_came () || (error_ == 0 && posix_insist ())) \
          error_ = pause_if_crowded (rpc);                             \
        else if (error_ == 0)                                          \
          error_ = posix_put_off ();                                   \
        posix_interruptible_end ();                                    \
      }                                                                \
    while (error_ == HURD_EINTR && !posix_signal_came ());             \
    error_;                                                            \
  })

/* Makes an RPC to PORT that waits for something that other processes may want, too: data, a
   connection or a lock.  A stop asks the server to end the request, so use this inside of
   INTERRUPTIBLE.  That repeats the request only if the server has answered EINTR.  */
#define TAKING(port, rpc)                        \
  ({                                             \
    struct posix_thread *taker_ = posix_self (); \
    taker_->is_withdrawn = false;                \
    taker_->takes_from = (port);                 \
    int taken_ = (rpc);                          \
    taker_->takes_from = MACH_PORT_NULL;         \
    taken_;                                      \
  })

/* Like INTERRUPTIBLE, but if CONDITION holds after an interruption, the RPC is made again.  Both
   errors say that the server has done nothing.  Handlers run when the call ends or when its first
   answer is late, because they may jump out of it.  */
#define INTERRUPTIBLE_UNLESS(condition, rpc)                                           \
  ({                                                                                   \
    int result_ = INTERRUPTIBLE (rpc);                                                 \
    while ((result_ == HURD_EINTR || result_ == MACH_SEND_INTERRUPTED) && (condition)) \
      result_ = pause_if_crowded (rpc);                                                \
    result_;                                                                           \
  })

/* Like INTERRUPTIBLE, for an RPC that changes nothing, or whose caller finds out what it has done.
   If its server does not answer, a signal ends it all the same.  After a signal, the RPC still gets
   a moment: a system call that needs several of them would otherwise never end while signals
   come.  */
#define FORSAKABLE(rpc)                                                                   \
  ({                                                                                      \
    int error_;                                                                           \
    do                                                                                    \
      {                                                                                   \
        unsigned before_ = posix_question_begin ();                                       \
        error_ = posix_question_end (before_, (rpc));                                     \
      }                                                                                   \
    while (error_ == HURD_EINTR && (posix_self ()->is_patient || !posix_signal_came ())); \
    error_;                                                                               \
  })

/* Evaluates STEP, a part of a call that cannot begin again.  No signal gives up its FORSAKABLE
   requests, so handlers wait for the server.  */
#define PATIENTLY(step)          \
  ({                             \
    posix_self ()->is_patient++; \
    long outcome_ = (step);      \
    posix_self ()->is_patient--; \
    outcome_;                    \
  })

/* For FORSAKABLE.  The first returns the thread's time limit for requests, and the second restores
   it.  */
unsigned posix_question_begin (void);
int posix_question_end (unsigned limit_ms, int error);

#endif
