/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The objects behind this server's ports, and the server's lock.

   The lock guards everything here and in the store.  A request takes it before it looks up the
   object of its port, and releases it when the reply is ready.  A routine that must wait for
   another task releases it meanwhile, by server_wait_begin.  */
#ifndef TMPFS_OBJECTS_H
#define TMPFS_OBJECTS_H

#include <pthread.h>
#include <stdbool.h>
#include <mach.h>
#include <hurd/hurd_types.h>

#include "access.h"
#include "limits.h"
#include "mach/ending_ports.h"
#include "mach/refer_port.h"
#include "store.h"

enum object_kind { OBJECT_OPEN, OBJECT_CONTROL, OBJECT_NOTIFY, OBJECT_IDENTITY, OBJECT_START };

/* An object with a receive right.  A message contains the port's protected payload: the port's name
   and a serial number that is never used again.  So if the port is destroyed after a message was
   received, the message cannot reach a new object under the same name.  */
struct object
{
  enum object_kind kind;
  mach_port_t port;
  uint32_t serial;
  struct object *next; /* in the same chain of the table */
};

/* The directories above what an open file can see.  They decide where ".." leads.  Counted.  */
struct surroundings
{
  uint32_t references;
  struct node *shadow_root;  /* the root that file_reparent has made, one reference; or NULL */
  mach_port_t shadow_parent; /* where its ".." leads, a send right; null means to itself */
  mach_port_t root_parent;   /* the directory above the file system's root, a send right; or null */
  /* The surroundings of the directory that was reparented: one reference, or NULL.  They still
     confine a directory that is moved out of this root.  */
  struct surroundings *outer;
  uint32_t depth;          /* the number of outer ones */
  struct account *account; /* of the user who called file_reparent, or NULL */
};

/* The state that io_duplicate and io_restrict_auth share between two ports.  */
struct description
{
  uint32_t references;
  struct node *node; /* the node that was opened */
  struct surroundings *around;
  int flags; /* HURD_O_READ, HURD_O_WRITE, HURD_O_APPEND and others */
  int64_t offset;
  bool is_writing; /* a write at OFFSET waits for kernels, and will move OFFSET */
  bool was_listed; /* its user may keep the numbers of entries, as for seekdir */
  pid_t owner;
  uint32_t losses;     /* filemap_losses at the open, or at the last file_sync */
  uint64_t lent_stamp; /* of the last loan, until its bytes are in the file; then 0 */
  uint64_t lent_us;    /* when that loan began */
  bool lacks_writes;   /* the bytes of an earlier loan were missing when a later one began */
};

/* The state of an open that comes from identity_writer.  All zero for other opens.  */
struct writer
{
  bool is_writer;
  bool lost_lock; /* its changes fail with EIO */
  uint64_t owner; /* the serial number of the process that last locked through it; 0: none */
};

/* A port of an open file, with the rights of one user.  */
struct open
{
  struct object object;
  uint32_t references; /* one for the port, and one for each request that is being served */
  struct description *description;
  struct ids *ids;
  struct account *account; /* of the user who made it, or NULL */
  uint32_t charged_bytes;  /* to that account */
  struct writer writer;
  uint64_t view;          /* equal for opens with the same rights and surroundings; 0: not known */
  uint64_t loan_bytes;    /* memory that is kept free for the writes that a cache gathers */
  uint64_t conch_used_us; /* while it has the conch: the time of its last request */
  int64_t reserved_end;   /* ... the end of the write that it has announced, or 0 */
  bool conch_moves;       /* ... and whether it has written at its position, or announced that */
  bool lost_conch;        /* its changes fail with ENOLCK, until it asks for the conch again */
  bool told_translator;   /* the translator got it from translator_parent */
};
typedef struct open *open_t;
typedef struct object *control_t;

/* The kinds of memory that a user's account counts (accounts.c).  */
enum charge_kind {
  CHARGE_OPEN,  /* opens, and roots that file_reparent has made */
  CHARGE_PAGER, /* mapped files, and copies of programs */
  CHARGE_PORT,  /* watchers and identities */
  CHARGE_KINDS
};

struct server
{
  struct store store;
  mach_port_t receive_set;
  struct ending_ports ending_ports; /* of that set */
  mach_port_t notify_port;
  struct object *control;
  mach_port_t identity;  /* identifies the file system; null until somebody asks */
  mach_port_t host_priv; /* null, unless this is the root file system */
  uint64_t opens;
  uint64_t objects;
  uint64_t bytes_max;
  struct
  {
    uint64_t memory_bytes;   /* of the machine */
    uint64_t withheld_bytes; /* of bytes_max; heap.max is the rest */
    uint64_t promised_bytes; /* of heap.used, for loans and mapped files; they may be untouched */
    uint64_t reported_promised_bytes; /* promised_bytes at the last size_adjust */
    uint64_t reported_bytes;          /* size_held_bytes at the last size_adjust */
    uint64_t step_bytes;              /* a larger change needs another one */
  } size;
  uint32_t filesystem_id;
  bool debug, no_promises;
  bool is_first;             /* it is the root file system of the machine */
  bool watches_cached_pages; /* the thread of cached_pages.c runs */
  struct
  {
    struct lock_owner *first;
    unsigned count;
    uint64_t last_serial;
  } lock_owners;
  struct
  {
    struct account *first;
    uint64_t bytes[CHARGE_KINDS]; /* of all together */
    uint64_t allowance;           /* the part of heap.allowance for pagers and ports */
  } accounts;
  struct
  {
    struct rest_group
    {
      uint64_t paid_us;   /* the moment at which these users have earned their time */
      struct rest *first; /* of their resting requests */
    } groups[TMPFS_REST_GROUPS];
    uint64_t paid_us; /* the same moment for all groups together */
  } rests;
};
extern struct server server;

/* (main.c) Returns memory of uncleared_allocate, or NULL.  The caller must fill all of it.  */
void *server_uncleared (size_t bytes);

struct disk_usage
{
  uint64_t bytes;          /* of memory */
  uint64_t promised_bytes; /* the part of these that may still look free */
};
/* (main.c) Tells init the usage of this disk, which promises TMPFS_SERVER_BYTES to its server.
   Returns that of the other disks together.  If init does not answer in time, its last answer
   counts.  */
struct disk_usage server_report_usage (void);

/* ---- size.c.  The caller has the lock, and keeps it.  */

/* Returns how much memory this disk takes.  That includes the holes and idle pages that its own
   limit leaves out.  */
uint64_t size_held_bytes (void);
/* Tells whether the machine has room for this server beside the other disks.  */
bool size_allows_server (void);
/* Sets heap.max to the part of --max-bytes that the machine has room for, and the reserve.  */
void size_adjust (void);
/* These call size_adjust if its last result may be too wrong.  */
void size_before_request (void);
void size_before_growth (size_t bytes);
void size_after_change (void);

/* ---- objects.c: ports and their objects.  Errors are the Hurd's.  */

enum { SERIAL_OF_IDENTITIES = 0 }; /* no object has it */
/* Gives the receive right PORT a payload with SERIAL, and receives from it from now on.  */
error_t port_serve (mach_port_t port, uint32_t serial);
/* Makes a port for OBJECT, in the caller's memory.  NO_SENDERS requests a notification for when the
   last send right is gone.  */
error_t object_make (struct object *object, enum object_kind kind, bool no_senders);
void object_destroy (struct object *object); /* destroys the port; the memory stays the caller's */
/* Counts TMPFS_PORT_BYTES for a port that lasts as long as its file: an identity or an address.  A
   full file system still has some, but they leave room for opens.  False: there is no room.  */
bool node_port_claim (void);
/* Tells whether PORT is one of this server's, such as a memory object, or the kernel's proxy of any
   memory object.  The server must not keep a client's send right to such a port.  That could keep a
   removed file for ever.  */
bool port_may_keep_file (mach_port_t port);
struct object *object_of_port (mach_port_t port);
struct object *object_of_payload (uintptr_t payload);
void objects_for_each (void (*visit) (struct object *object, void *context), void *context);

/* MIG's stubs call these.  NULL if the port belongs to another kind of object.  */
open_t open_of_port (mach_port_t port);
open_t open_of_payload (uintptr_t payload);
void open_release (open_t open);
control_t control_of_port (mach_port_t port);
control_t control_of_payload (uintptr_t payload);
/* Sets the access time of OPEN's file, unless OPEN has O_NOATIME or belongs to an `ro' peer.  */
void open_note_access (open_t open);
/* Handles a no-senders notification.  Closes OBJECT if it really has no senders.  */
void object_no_senders (struct object *object);
/* Ends the server when no client can reach it any more: it is no node's translator, and no file is
   open or mapped.  */
void server_end_if_forgotten (void);

/* ---- kept_rights.c: send rights that many objects may keep.  Null and dead ones are allowed.  */

/* Takes over one reference to RIGHT.  False: there is no memory, and it stays the caller's.  */
bool right_keep (mach_port_t right);
/* Undoes one right_keep, and drops its reference.  */
void right_release (mach_port_t right);

/* ---- accounts.c */

/* Tells whether the user with IDS may take BYTES more of KIND.  */
bool account_fits (const struct ids *ids, enum charge_kind kind, uint64_t bytes);
/* Counts BYTES of KIND for IDS, and stores their account in *CHARGED.  That is NULL for root, and
   after a failure.  False: they do not fit.  This claims no memory from the heap.  */
bool account_charge (const struct ids *ids, enum charge_kind kind, uint64_t bytes,
                     struct account **charged);
/* Counts BYTES more, even if they do not fit.  ACCOUNT may be NULL.  */
void account_grow (struct account *account, enum charge_kind kind, uint64_t bytes);
/* Gives BYTES back, and frees ACCOUNT with its last ones.  ACCOUNT may be NULL.  */
void account_release (struct account *account, enum charge_kind kind, uint64_t bytes);
/* Tells whether users have more than half of the opens that they may have together.  */
bool accounts_are_scarce (void);
/* Tells whether the disk has room for another lock of IDS, who have RECORDS already.  The same
   holds for owners of locks.  No account counts these, because locks split and merge.  */
bool locks_leave_room (const struct ids *ids, unsigned records);

/* ---- rests.c.  USER is not root.  The caller has the lock.  */

/* Notes that USER has had USED_US of the server's time, from BEGAN_US on.  */
void rest_charge (uint32_t user, uint64_t began_us, uint64_t used_us);
/* Tells whether a request of USER must rest now.  */
bool rest_is_due (uint32_t user);
/* Waits until USER has earned the time that it has had, and its earlier resting requests have gone
   on.  LOCK is the server's lock, and is free meanwhile.  */
void rest_wait (uint32_t user, pthread_mutex_t *lock);

/* ---- opens.c */

/* Makes surroundings with one reference.  Consumes SHADOW_PARENT and ROOT_PARENT, also on
   failure.  */
struct surroundings *surroundings_make (struct node *shadow_root, mach_port_t shadow_parent,
                                        mach_port_t root_parent);
/* Makes OUTER the surroundings of AROUND, which is new.  False if they would be nested too
   deeply.  */
bool surroundings_within (struct surroundings *around, struct surroundings *outer);
/* Counts AROUND as an open of IDS.  HURD_ENFILE: the user has too many.  */
error_t surroundings_charge (struct surroundings *around, const struct ids *ids);
void surroundings_drop (struct surroundings *around);
/* Opens NODE.  The new open takes references of its own to NODE, AROUND and IDS.  */
error_t open_make (struct node *node, int flags, struct surroundings *around, struct ids *ids,
                   open_t *made);
/* Makes another port for the open file DESCRIPTION.  */
error_t open_share (struct description *description, struct ids *ids, open_t *made);
/* Returns 0, EIO if OPEN has lost its record lock, or ENOLCK if it has lost the conch.  */
error_t open_may_change (open_t open);
/* Frees OPEN, whose port is gone or is destroyed now.  */
void open_close (open_t open);
struct node *open_node (open_t open);

/* ---- server.c */

/* Notes that this thread serves a request of a user with IDS.  NULL: not known.  */
void server_asked_by (const struct ids *ids);
/* Counts US of work without the lock in the time of this request's user.  */
void server_will_work (uint64_t us);
/* Between these two calls the lock is free, and other threads serve requests.  HURD_EUSERS if too
   many requests wait, or too much data; then the lock was not released.  */
error_t server_wait_begin (void);
void server_wait_end (void);
/* The same for a request that must not be refused between two waits.  The lock stays held.  Between
   these two calls, the request waits only by server_unlock and server_lock.  */
error_t server_waits_reserve (void);
void server_waits_release (void);
/* Frees the lock while this request's user has had too much of the server's time.  The request must
   count as waiting, and must hold neither an answer nor anything that other requests await.  */
void server_rest (void);
/* Reads the monotonic clock.  */
uint64_t server_now_us (void);
/* Returns how many more requests may wait.  */
unsigned server_waits_left (void);
/* Waits for CHANGED.  The lock is free meanwhile.  */
error_t server_wait_on (pthread_cond_t *changed);
/* The same for at most MS milliseconds; then HURD_ETIMEDOUT.  */
error_t server_wait_for (pthread_cond_t *changed, unsigned ms);
/* Tells whether CLIENT, the reply port of a request or null, has died.  */
bool client_has_left (mach_port_t client);
/* Returns 0 if the request may go on to its change after a wait with the result WAITED.  Otherwise
   returns that error, or HURD_EINTR if the client has left.  A killed process must change nothing
   after its locks have ended, or after its parent has seen its end.  */
error_t server_may_go_on (error_t waited);
/* For threads that do not serve requests.  */
void server_lock (void);
void server_unlock (void);
/* Runs FUNCTION (NULL) in a detached thread with a small stack.  False: there is no thread.  */
bool server_start_thread (void *(*function) (void *));
/* Serves requests, and never returns.  */
void server_run (void);
/* Writes a line to standard error.  Only for the start: that write can block, or raise SIGPIPE.
   While it serves, the server prints on the kernel's console.  */
void server_report (const char *format, ...) __attribute__ ((format (printf, 1, 2)));

/* ---- translators.c */

/* Sets the active translator of NODE.  Consumes CONTROL on success.  Null removes the
   translator.  */
error_t translator_set (struct node *node, mach_port_t control);
/* Returns whether half of all nodes that may have a translator have one.  The other half is for
   administrators.  */
bool translators_are_scarce (void);
/* Returns whether a directory or a regular file has an active translator.  */
bool translators_are_mounted (void);
void translator_died (mach_port_t control);
/* Asks the translator to end, by fsys_goaway.  The lock is released meanwhile.  CONTROL stays the
   caller's.  CLIENT is the reply port of the request that causes this: if it dies, the call ends
   with HURD_EINTR.  LIMIT_MS is as for posix_limit_requests.  */
error_t translator_goaway (mach_port_t control, int flags, unsigned limit_ms, mach_port_t client);
/* Sends fsys_syncfs to all translators, for at most TMPFS_SYNCFS_US.  Their own
   translators are not asked, because one of them may be this server.  Releases the lock.  */
void translators_sync (bool wait, mach_port_t client);
/* Returns a send right to DIRECTORY for the translator of NODE, which IDS looked up there.  The
   right is the caller's.  While somebody has the right of the last time, it is the same one, so
   that the translator can recognize it.  */
error_t translator_parent (struct node *node, struct node *directory, struct surroundings *around,
                           struct ids *ids, mach_port_t *right);
void translator_parent_closed (open_t parent);

/* Returns the control port of the translator at PATH in this file system, borrowed; or null.  PATH
   is an array of names that ends with NULL.  Only the first file system finds one: on another disk
   any user may own that path.  */
mach_port_t translator_at (const char *const *path);

/* ---- sockets.c */
/* Gives NODE, which has none, the socket's ADDRESS.  Consumes the right on success.  HURD_ENOSPC if
   there is no room.  */
error_t address_set (struct node *node, mach_port_t address);
/* Drops the address of NODE, if it has one.  */
void address_clear (struct node *node);

/* ---- passive.c */
/* Handles a no-senders notification of the bootstrap port OBJECT.  */
void passive_ended (struct object *object);
/* (passive.c) Gives up NODE's program that has not reported yet, if there is one.  Its bootstrap
   port dies.  Waiting calls of passive_start return 0, so their lookups examine NODE again.  */
void passive_cancel (const struct node *node);

/* ---- locks (fs_locks.c) */
/* Removes the locks of DESCRIPTION, whose last port is gone.  */
void record_locks_close (struct description *description);
/* Removes the locks of the process that was identified by OWNER.  */
void lock_owner_died (mach_port_t owner);
/* (io_misc.c) Returns the receive right that identifies this server, and makes it at the first
   call.  Null: there is no room.  */
mach_port_t server_identity (void);

/* ---- fs_notices.c */
/* Sends notices of CHANGE to the watchers of NODE, and never waits.  */
void watchers_tell (struct node *node, const struct change *change);
/* Frees the watchers of NODE, and their rights.  */
void watchers_end (struct node *node);

/* ---- io_data.c */
/* Reads all of OPEN's file into DATA, if it is a regular file that is open for reading, not mapped,
   and not longer than MAX.  False: nothing was read.  */
bool open_read_whole (open_t open, char *data, size_t max, mach_msg_type_number_t *bytes);
/* Waits until this request is the only one that can change NODE.  filemap_end_change (*MAP) ends
   that.  OPEN may have the conch, and may be null.  The wait ends when CLIENT dies.  */
struct user_pager_info;
error_t node_begin_write (struct node *node, open_t open, mach_port_t client,
                          struct user_pager_info **map);
/* Fills *INFO without releasing the lock.  The times of a named pipe may be old.  */
void node_status (const struct node *node, io_statbuf_t *info);
/* Gives back the conch of OPEN's file, if OPEN has it.  */
void conch_give_back (open_t open);

/* ---- device.c: the character devices that the server itself serves */
bool device_is_known (const struct node *node);
/* Tells whether NODE is /dev/tty, which stands for the caller's controlling terminal.  */
bool device_is_terminal (const struct node *node);
/* Returns how many bytes one read gets, at most WANTED.  character_device_read fills in so
   many.  It may release the lock meanwhile, and then fails as server_wait_begin does.  */
size_t character_device_readable (const struct node *node, size_t wanted);
error_t character_device_read (const struct node *node, char *data, size_t bytes);
error_t character_device_write (const struct node *node, size_t *bytes);
void devices_make (struct store *store);

/* ---- ramdisk.c */
/* Unpacks the archive NAME, a device of MASTER, into the store.  */
error_t ramdisk_unpack (mach_port_t master, const char *name);

#endif
