/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Objects that are known by a port: the part of the Hurd's <hurd/ports.h> that the node needs.
   Names and behaviour are the same, so a library that uses these calls compiles unchanged on a
   GNU/Hurd. Interrupting and inhibiting RPCs is missing.

   An object begins with a struct port_info. Each function that returns an object adds a reference;
   ports_port_deref drops it. All send rights together count as one more reference, which ends with
   the no-senders notification. When no reference is left, hard or weak, the class's clean routine
   is called and the object is freed.

   Errors are Mach's codes or errno values.  */
#ifndef _HURD_PORTS_
#define _HURD_PORTS_

#include <mach.h>
#include <mach/notify.h>
#include <hurd.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>

struct port_class;
struct port_bucket;

struct port_info
{
  struct port_class *class;
  struct port_bucket *bucket;
  mach_port_t port_right; /* the receive right; MACH_PORT_DEAD when destroyed */
  uintptr_t payload;      /* in each message to the port; see mach_port_new_serial */
  mach_port_mscount_t mscount;
  int flags;
  unsigned hard, weak; /* references */
  struct rpc_info *current_rpcs;
  struct port_info *next_by_name, *next, **prevp;
};
typedef struct port_info *port_info_t;

/* Flag of a port: send rights exist, or ports_get_right has promised one.  */
#define PORT_HAS_SENDRIGHTS 0x0001

struct port_bucket
{
  mach_port_t portset;
  int rpcs, flags, count;
  struct port_info *ports;
  /* Receives the notifications that were requested for objects of this bucket.  */
  struct port_info *notify_port;
};

struct port_class
{
  int rpcs, flags, count;
  void (*clean_routine) (void *);
  void (*dropweak_routine) (void *);
};

/* An RPC that is being served.  */
struct rpc_info
{
  struct rpc_info *next, **prevp;
};

typedef int (*ports_demuxer_type) (mach_msg_header_t *inp, mach_msg_header_t *outp);

/* Returns a new bucket, or NULL with errno set. Buckets and classes are never freed.  */
struct port_bucket *ports_create_bucket (void);
/* Returns a new class, or NULL. CLEAN is called once for each object before it is freed. DROPWEAK
   is called when only weak references are left, to drop them. Either may be NULL.  */
struct port_class *ports_create_class (void (*clean) (void *), void (*dropweak) (void *));

/* Makes an object of SIZE bytes with a new receive right in BUCKET's port set, and stores it in
   *(void **) RESULT with one reference. SIZE is at least that of struct port_info; the rest belongs
   to the caller and is not initialised.  */
error_t ports_create_port (struct port_class *port_class, struct port_bucket *bucket, size_t size,
                           void *result);
/* The same, but the receive right is in no port set yet.  */
error_t ports_create_port_noinstall (struct port_class *port_class, struct port_bucket *bucket,
                                     size_t size, void *result);
/* The same for an existing receive right PORT, which belongs to the object on success. Existing
   send rights count as a reference.  */
error_t ports_import_port (struct port_class *port_class, struct port_bucket *bucket,
                           mach_port_t port, size_t size, void *result);

/* Destroys the receive right. The object stays. Always returns 0.  */
error_t ports_destroy_right (void *port);
/* Takes the receive right from the object and from the port set, and gives it to the caller.
   MACH_PORT_NULL if the object has none.  */
mach_port_t ports_claim_right (void *port);
/* Returns the receive right's name. The caller must make exactly one send right from it for each
   call.  */
mach_port_t ports_get_right (void *port);
/* Returns a new send right, or MACH_PORT_NULL if the receive right is gone.  */
mach_port_t ports_get_send_right (void *port);

/* Finds the object of receive right PORT and adds a reference. Returns NULL if there is none, or if
   it is not in BUCKET or not of PORT_CLASS. Either may be NULL, which means any.  */
void *ports_lookup_port (struct port_bucket *bucket, mach_port_t port,
                         struct port_class *port_class);
/* The same by a message's protected payload. A later port of the same name does not match. Unlike
   on the Hurd, the payload is not the object's address.  */
void *ports_lookup_payload (struct port_bucket *bucket, uintptr_t payload,
                            struct port_class *port_class);
mach_port_t ports_payload_get_name (uintptr_t payload);

void ports_port_ref (void *port);
void ports_port_ref_weak (void *port);
void ports_port_deref (void *port);
void ports_port_deref_weak (void *port);

#define ports_port_notify_right(port) \
  (((struct port_info *)(port))->bucket->notify_port->port_right)
#define ports_port_is_notify(port) \
  ((port) && ((struct port_info *)(port))->bucket->notify_port == (struct port_info *)(port))

/* Asks Mach to notify the bucket of OBJECT when NAME dies; OBJECT NULL cancels the request. The
   send-once right of an earlier request goes to *PREVIOUS, or is dropped if PREVIOUS is NULL.  */
error_t ports_request_dead_name_notification (void *object, mach_port_t name,
                                              mach_port_t *previous);
/* Handles a no-senders notification for PORT with make-send count MSCOUNT.  */
void ports_no_senders (void *port, mach_port_mscount_t mscount);
/* Called by ports_notify_server when NAME is dead. The default does nothing; a program can define
   its own. The caller drops the reference that came with the notification.  */
void ports_dead_name (void *notify, mach_port_t name);

/* Return the number of objects, and block the creation of new ones until the matching enable
   function is called.  */
int ports_count_class (struct port_class *port_class);
int ports_count_bucket (struct port_bucket *bucket);
void ports_enable_class (struct port_class *port_class);
void ports_enable_bucket (struct port_bucket *bucket);

/* Call FUN with each object and stop at the first error, which they return. A reference is held
   during each call.  */
error_t ports_bucket_iterate (struct port_bucket *bucket, error_t (*fun) (void *port));
error_t ports_class_iterate (struct port_class *port_class, error_t (*fun) (void *port));

/* Enclose the service of one message to PORT. EOPNOTSUPP if PORT's receive right is gone.  */
error_t ports_begin_rpc (void *port, mach_msg_id_t id, struct rpc_info *info);
void ports_end_rpc (void *port, struct rpc_info *info);

/* Receives messages for BUCKET in this thread and calls DEMUXER with each. OUTP already holds an
   error reply. Never returns: TIMEOUT is ignored, as on the Hurd, because a message could arrive
   while the server ends.  */
void ports_manage_port_operations_one_thread (struct port_bucket *bucket,
                                              ports_demuxer_type demuxer, int timeout);
/* The same with up to PORTS_THREADS_MAX threads. When all are busy, messages wait in their queues.
   A thread that was idle for THREAD_TIMEOUT milliseconds ends; 0 means never. HOOK, unless NULL, is
   called in each thread at its start.  */
#define PORTS_THREADS_MAX 256
void ports_manage_port_operations_multithread (struct port_bucket *bucket,
                                               ports_demuxer_type demuxer, int thread_timeout,
                                               int global_timeout, void (*hook) (void));

/* A demuxer for Mach's notifications.  */
int ports_notify_server (mach_msg_header_t *inp, mach_msg_header_t *outp);

#endif
