/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Shared by the files of the file cache: file_cache.c has the caches and what the server sends
   to them, file_requests.c the programs' requests.  */
#ifndef NETMSG_FILE_CACHE_INTERNAL_H
#define NETMSG_FILE_CACHE_INTERNAL_H

#include "core/cache/answers.h"
#include "file_answers.h"
#include "file_messages.h"
#include "mach/map.h"
#include "mach/receive.h"
#include "netmsg/limits.h"

/* The cache of one mount, or of one directory that another machine's programs use here.  */
struct file_cache
{
  struct file_cache *next;
  uint32_t number;        /* in the notes of its proxies; never used again */
  mach_port_t root;       /* a send right, through which the server hears from us */
  struct rights_key home; /* the machine of ROOT */
  mach_port_t mount;      /* a send right, or null for programs; the cache ends when it dies */
  mach_port_t recalls;    /* receives the server's recalls */
  struct answers *answers;
  uint64_t holder;   /* the server's number for this cache; 0: it makes no promises */
  uint64_t used_at;  /* when a program last came with this directory */
  uint64_t ended_at; /* not 0: it answers nothing, and is freed later */
  uint64_t begin_at; /* not asked again before this time */
  /* A promise that is forgotten, and not yet returned, because too many messages wait for the
     server.  Until then no other recall is received.  */
  bool owes;
  uint64_t owed_node, owed_stamp;
  size_t contents_bytes;  /* memory that it may use for long files */
  uint64_t renew_at;      /* the lease is not renewed before this time */
  uint64_t awaited_until; /* lookups wait for the answer to promise_begin until this time */
  /* The server tells of changes only afterwards, and not of all.  So no contents are kept.  */
  bool by_notices;
  bool ending;       /* it ends as soon as it has no borrowed file */
  unsigned borrowed; /* number of files */
  unsigned pending;  /* number of its questions that have no answer yet */
  /* Send rights to the latest current directories of programs, or null.  They keep the proxies, so
     the next program finds their notes.  */
  mach_port_t directories[FILE_CACHE_DIRECTORIES_MAX];
  unsigned directory_turn;
  uint64_t gathered; /* writes, since the start */
};

enum pending_kind {
  PENDING_BEGIN,
  PENDING_LOOKUP,
  PENDING_ORDINARY,
  PENDING_CONTENTS,
  PENDING_CHANGE, /* a program's own request; netmsg only looks at the answer */
  PENDING_LOAN,
};

/* A question that the server has not answered yet.  */
struct pending
{
  enum pending_kind kind;
  mach_port_t port; /* for the answer */
  struct asker asker;
  uint32_t cache, proxy; /* proxy: number of the file that was asked */
  mach_port_t file;      /* its name, which may mean another port now */
  int flags;
  uint64_t view, node;
  uint64_t holder; /* of the cache, when it asked */
  struct answers_begun begun;
  struct file_question question;
  struct rights_key home; /* of PENDING_CHANGE: the machine of the file */
  /* Of PENDING_CONTENTS: what the program wants to read, and what the server is asked for.  Without
     an asker it is a fetch ahead.  */
  int64_t offset;
  uint64_t amount, from, bytes;
  uint64_t room;     /* id of the room to fill; 0: none */
  mach_port_t reply; /* name of the right that was sent; null: the answer is in the room */
  struct pending *next_fetch;
};

struct file_caches
{
  struct service *service;
  struct file_cache *first, *ended;
  uint32_t last_number;
  mach_port_t set;
  /* Receives the dead-name notifications for all roots and mounts.  Each brings a user reference,
     and can come after its cache has ended.  Only the kernel has rights to this port.  */
  mach_port_t deaths;
  mach_port_t host_priv; /* for uncleared_allocate; null if netmsg is not root's */
  struct map pending;    /* by port */
  mach_port_t spare[FILE_REPLIES_SPARE_MAX];
  unsigned spares;
  struct receiver receiver;
  unsigned owing;            /* caches that owe a promise */
  struct pending *fetches;   /* of contents */
  uint64_t last_room;        /* the number of the newest room in all caches */
  uint64_t looked_at;        /* see FILE_LOOK_MS */
  uint64_t last_view;        /* of the caches that live by notices */
  struct borrowed *borrowed; /* files whose writes are gathered */
  uint64_t writes_lost_at;   /* when gathered writes were last lost */
  pthread_cond_t answered;   /* a cache has begun, or a loan has begun or ended */
};

struct read_request
{
  mach_msg_header_t header;
  struct number_item offset, amount;
};

/* The answer to a lookup that opens a file for reading: which file it is.  An answer with a port,
   or with an error, has only the error.  */
struct found_file
{
  int32_t error, pad;
  uint64_t node;
};

/* --- file_opens.c --- */

/* Keeps what REPLY, the answer to PENDING, tells about a file that was opened for reading.  */
void file_open_begin (struct file_caches *caches, struct file_cache *cache,
                      const struct pending *pending, const struct lookup_reply *reply);
/* Returns a send right to NODE, which was opened with FLAGS for VIEW and is not used any more.  The
   right stays the cache's.  MACH_PORT_NULL: there is none.  */
mach_port_t file_open_reuse (struct file_caches *caches, struct file_cache *cache, uint64_t view,
                             uint64_t node, int flags);
/* Answers MESSAGE to the file of NOTE, whose `since` is not 0 and whose proxy is number PROXY.
   CACHE may be NULL.  */
enum bridge_passing file_open_take (struct file_caches *caches, struct file_cache *cache,
                                    uint32_t proxy, struct proxy_note *note,
                                    mach_msg_header_t *message);
/* False: MESSAGE carries files to another machine, and file_opens_prepare must come first.  */
bool file_opens_may_leave (struct service *service, const mach_msg_header_t *message);
/* Tells the servers of all files that MESSAGE, of proxy NUMBER, is about or carries away, the
   positions of these files.  The bridge is left meanwhile.  False: a server does not answer.  */
bool file_opens_prepare (struct service *service, uint32_t number,
                         const mach_msg_header_t *message);

/* --- file_writes.c.  MESSAGE is a program's request to the file of proxy number PROXY.  --- */

/* Lets the cache with the number CACHE gather writes to FILE, if that is a proxy port.  */
void file_writes_allow (struct service *service, uint32_t cache, mach_port_t file);
/* False: file_writes_prepare must come first.  */
bool file_writes_ready (struct file_caches *caches, uint32_t proxy, const struct proxy_note *note,
                        const mach_msg_header_t *message);
/* Borrows a file or gives files back, as MESSAGE needs.  Leaves the bridge, at most until the time
   DEADLINE.  */
void file_writes_prepare (struct file_caches *caches, uint32_t proxy,
                          const mach_msg_header_t *message, uint64_t deadline);
/* Answers MESSAGE, whose memory is resident, and consumes it.  False: it must be passed on.  */
bool file_writes_take (struct file_caches *caches, uint32_t proxy, struct proxy_note *note,
                       mach_msg_header_t *message);
/* No program has the borrowed FILE any more.  True: the send right is consumed.  */
bool file_writes_close (struct file_caches *caches, mach_port_t file);
/* The next file_writes_tick gives NODE back, which may be PROMISE_EVERYTHING.  */
void file_writes_recall (struct file_caches *caches, const struct file_cache *cache, uint64_t node);
/* Gives back the files that are due, and repeats the requests that a crowded server refused.  */
void file_writes_tick (struct file_caches *caches);
/* Consumes MESSAGE, the answer to PENDING or a notice that none will come.  */
void file_writes_finish (struct file_caches *caches, const struct pending *pending,
                         mach_msg_header_t *message);

/* --- file_changes.c --- */

/* Returns the promises that MESSAGE, a request to the file of NOTE, would make the server
   recall.  */
void file_changes_announce (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
                            const struct proxy_note *note, const mach_msg_header_t *message);
/* Looks at MESSAGE, the answer to PENDING, and sends it on to the program.  */
void file_changes_finish (struct file_caches *caches, const struct pending *pending,
                          mach_msg_header_t *message);
/* HOME's caches that live by notices forget everything, because a notice may be under way.  */
void file_caches_doubt (struct file_caches *caches, const struct rights_key *home);

/* --- file_contents.c --- */

/* Returns whether a lookup need not bring the contents, because they are here.  */
bool file_contents_known (struct file_cache *cache, uint64_t view, uint64_t node);
/* Keeps the contents in REPLY, if they are those of the whole file, or else its length.  */
void file_contents_keep (struct file_caches *caches, struct file_cache *cache,
                         const struct answers_begun *begun, const struct lookup_reply *reply);
/* Forgets long files if the machine's memory is short, and old answers if all caches together have
   too many.  */
void file_contents_yield (struct file_caches *caches);
/* Finds the length of a file that is promised.  CACHE may be NULL.  */
bool file_contents_length (struct file_cache *cache, const struct proxy_note *note,
                           uint64_t *length);
/* Answers MESSAGE, a program's read of NOTE's file, at once or later.  CACHE may be NULL.  False:
   MESSAGE still waits, and the server must answer it.  */
bool file_contents_read (struct file_caches *caches, struct file_cache *cache, uint32_t proxy,
                         struct proxy_note *note, mach_msg_header_t *message);
/* Handles MESSAGE, the answer to PENDING or a notice that none will come.  CACHE may be NULL.  */
void file_contents_finish (struct file_caches *caches, struct file_cache *cache,
                           const struct pending *pending, mach_msg_header_t *message,
                           bool resident);

/* --- file_requests.c --- */

/* Returns the node that the directory in NOTE has under NAME, if lstat has just asked for it;
   or 0.  */
uint64_t file_cache_node_named (struct file_caches *caches, struct file_cache *cache,
                                const struct proxy_note *note, const char *name);

/* A read sets the time of the last access, and the server recalls no promise for that.  So the
   cache forgets that time.  */
void file_cache_accessed (struct file_cache *cache, uint64_t view, uint64_t node);

/* Only lookups prolong the lease.  So this looks the file of READ up if the lease ends soon, or
   if the file is not promised.  */
void file_cache_renew (struct file_caches *caches, struct file_cache *cache,
                       const struct pending *read);

/* --- file_cache.c --- */

/* Returns the cache with this number, or NULL.  */
struct file_cache *file_cache_find (const struct file_caches *caches, uint32_t number);

/* Finds the ANSWER to QUESTION, as answers_find does.  CACHE may be NULL.  */
bool file_cache_knows (struct file_cache *cache, const struct answers_question *question,
                       struct answers_answer *answer);

/* Tells whether messages to FILE go to the machine of CACHE's server.  A server may answer a lookup
   with another machine's file, and must not speak for it.  */
bool file_cache_is_home (struct file_caches *caches, const struct file_cache *cache,
                         mach_port_t file);

/* Ends CACHE.  Its memory stays for a while, because another thread may be about to ask CACHE's
   server, and leaves the bridge for moments.  */
void file_cache_end (struct file_caches *caches, struct file_cache *cache);
/* Asks for a notice of the death of RIGHT, which stays the caller's.  False: that has failed.  */
bool file_cache_watch_death (struct file_caches *caches, mach_port_t right);
/* Lets CACHE end as soon as its borrowed files are back.  */
void file_cache_end_soon (struct file_caches *caches, struct file_cache *cache);
/* False: too many ended caches of the machine HOME still have their memory.  */
bool file_caches_have_room (struct file_caches *caches, const struct rights_key *home);

/* Tells whether CACHE has files of the machine HOME.  */
bool file_cache_is_of (const struct file_cache *cache, const struct rights_key *home);

/* Gives back the ports that the cache has forgotten.  */
void file_cache_release (struct file_cache *cache);

/* Asks the server for promises, unless it was asked a short time ago.  */
void file_cache_begin (struct file_caches *caches, struct file_cache *cache);

/* Makes a record of a question, and in *REPLY a send-once right for its answer.  CACHE may be NULL.
   NULL: no memory, no port, or CACHE has too many questions.  */
struct pending *file_cache_pending (struct file_caches *caches, struct file_cache *cache,
                                    enum pending_kind kind, mach_port_t *reply);

/* Sends REQUEST, which has everything but its header, to number PROXY, whose port is FILE, as
   if it had been received from there.  REPLY is a send-once right, which is consumed, or null.  */
void file_cache_ask (struct file_caches *caches, uint32_t proxy, mach_port_t file,
                     mach_port_t reply, mach_msg_header_t *request, int id, size_t bytes,
                     bool complex);

/* Handles MESSAGE, the answer to PENDING or a notice that none will come, and frees PENDING.
   RESIDENT: the message's memory has been touched, or there is none.  */
void file_cache_finish (struct file_caches *caches, struct pending *pending,
                        mach_msg_header_t *message, bool resident);

#endif
