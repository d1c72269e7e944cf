/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Opens nodes, for dir_lookup and fsys_getroot.  */
#ifndef TMPFS_LOOKUP_H
#define TMPFS_LOOKUP_H

#include "core/cache/promise_types.h"
#include "objects.h"

enum {
  LOOKUP_LEFT = -1,  /* the result tells the client where to continue */
  LOOKUP_AGAIN = -2, /* the translator was dead or has changed: look up the name again */
  LOOKUP_TRIES_MAX = 8,
  /* The open flags that stay with an open file.  */
  LOOKUP_KEPT_FLAGS = 1 | 2 | 4 | 8 | 0x100 | 0x200 | 0x400 | 0x800,
};

struct lookup_result
{
  retry_type retry;
  char *name; /* a string_t that the caller provides */
  mach_port_t port;
  mach_msg_type_name_t port_type;
};

/* The start of a lookup, and the nodes on which its result depends: each directory, name and
   symbolic link on the way, and the node that was found.  A node can be there twice.  */
struct lookup_trace
{
  struct node *nodes[PROMISE_NODES_MAX]; /* without references */
  uint64_t numbers[PROMISE_NODES_MAX];   /* as in promise.defs */
  unsigned count;                        /* more than PROMISE_NODES_MAX: the rest is missing */
};

/* Looks up PATH from START, as dir_lookup does.  PATH has at most TMPFS_PATH_BYTES_MAX bytes.
   CLIENT is the reply port of the request: the lookup may end when it dies.  TRACE may be NULL.  */
error_t lookup_path (open_t start, const char *path, int flags, mode_t mode, mach_port_t client,
                     struct lookup_result *result, struct lookup_trace *trace);

/* (waits.c) A lookup that waits for a translator.  It lies on the stack of its thread.  */
struct lookup_wait
{
  struct lookup_wait *next;
  mach_port_t client;          /* its reply port, or null */
  const void *translator;      /* identifies what it waits for */
  struct posix_thread *thread; /* makes a request to the translator; or */
  pthread_cond_t *changed;     /* waits for this condition */
  bool ended;                  /* its client no longer waits, and nor must it */
};
/* Begins the wait of WAIT, whose client and thread or condition are set.  HURD_EUSERS: too many
   lookups wait for TRANSLATOR.  */
error_t lookup_wait_begin (struct lookup_wait *wait, const void *translator);
void lookup_wait_end (struct lookup_wait *wait);
/* Begin and end a request to another server, which WHOSE identifies and which may never answer.
   The lock is released meanwhile.  WAIT->client is set.  lookup_call_end takes the request's RESULT
   and returns it, or HURD_EINTR if the client no longer waits.  */
error_t lookup_call_begin (struct lookup_wait *wait, const void *whose);
error_t lookup_call_end (struct lookup_wait *wait, error_t result);
/* Ends the waits whose clients have died, or have given up.  */
void lookup_waits_end_idle (void);
/* Ends the wait that began first and has not been ended.  So waits that never end leave room for
   those that do.  */
void lookup_waits_end_oldest (void);

/* (passive.c) Starts the program of NODE's passive translator, and waits until it is the active
   translator.  CLIENT is the reply port of the lookup, or null.  The lock is released meanwhile.
   HURD_EIO if the program has ended, HURD_ETIMEDOUT if it does not report.  */
error_t passive_start (struct node *node, mach_port_t client);

/* Checks whether IDS may open NODE with FLAGS.  */
error_t lookup_check_open (const struct node *node, const struct ids *ids, int flags);
/* Opens NODE.  MADE means that this request has made the node, so its mode does not restrict this
   open.  */
error_t lookup_open (struct node *node, struct surroundings *around, struct ids *ids, int flags,
                     bool made, struct lookup_result *result);
/* (sockets.c) Opens the named pipe NODE.  The result is a port of the local socket server.  */
error_t fifo_open (struct node *node, struct surroundings *around, struct ids *ids, int flags,
                   struct lookup_result *result);
/* (sockets.c) If NODE is a named pipe, gives it the times of its last read and write, which only
   the local socket server sees.  The lock is released meanwhile.  CLIENT is the request's reply
   port, or null.  Returns 0, HURD_EINTR or HURD_EUSERS.  */
error_t fifo_update_times (struct node *node, mach_port_t client);
/* Return the owner and the group of a new node in DIRECTORY.  */
uint32_t lookup_new_uid (const struct ids *ids);
uint32_t lookup_new_gid (const struct ids *ids, const struct node *directory);

#endif
