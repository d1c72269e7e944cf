/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The coherence engine of the multi-kernel libpager: it knows which kernel has which page of one
   memory object, and may do what with it.

   One `struct pages` is one memory object.  The engine does no I/O and never calls Mach.  The
   driver tells it what happened, with the time, by the functions below. pages_next returns what is
   to be done, one action at a time.  A *client* is one kernel's use of the object: it begins with a
   memory_object_init (one control port) and ends when the kernel terminates it, dies or is dropped.
   A client's number is not used for another one as long as the client exists.  The *store* is what
   pager_read_page, pager_write_page and pager_unlock_page reach.

   Order.  Everything rests on it.  Actions for one client (READY, SUPPLY, REFUSE, LOCK, ATTRIBUTES)
   must reach its kernel in the order in which they came out.  One client's messages must come to
   the engine in the order in which its kernel sent them.  Mach keeps both orders for one port and
   one sender.  So request lock_completed and supply_completed on the memory object itself, not on
   another reply port.  There is no order between clients and the store.  Actions of the store may
   run on any number of threads, since a page has only one of them at a time.

   Ownership.  The driver keeps the references of a slice that it passes in; the engine takes its
   own.  Each slice in an action carries one reference of its buffer.  The driver drops it when the
   message is sent or the page written.  Nobody may change the bytes of a buffer that was passed in
   or came out.

   Failures.  A call that returns DR_NO_MEMORY has changed nothing: repeat it before any later event
   of the same client.  On DR_INVALID, and on DR_SESSION_OVER (there is no such client), drop the
   message.  Functions without a result cannot fail.  If they lack memory for an action, the action
   comes out later; see pages_deadline.

   The engine is not thread-safe: use one lock for each.  All times are microseconds of one
   monotonic clock.  Offsets and lengths are bytes, and whole pages.  Errors are the Hurd's numbers
   (EIO, ENOSPC, ...), and 0 if there is none.  */
#ifndef DR_PAGES_H
#define DR_PAGES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/base/alloc.h"
#include "core/base/buf.h"
#include "core/base/status.h"
#include "core/pages/budget.h"

/* The number of clients that can have pages at one time, limited by sets of 64 bits.  Any number of
   clients can exist: they take turns.  A test build has fewer places.  */
#ifndef PAGES_PLACES
#define PAGES_PLACES 64u
#endif
#define PAGES_KEPT_PLACES ((PAGES_PLACES + 3) / 4) /* the first ones; no crowd gets them */
#define PAGES_LIMITS_OF_WRITER 60u                 /* see limit_us */
#define PAGES_RUN_MAX 64u /* pages in one action, except calls' LOCKs and STORE_READs */
#define PAGES_LOCK_MAX (UINT64_C (1) << 20) /* pages in one LOCK of a call */
#define PAGES_AHEAD_MAX 1024u               /* pages in one STORE_READ */
#define PAGES_REQUEST_PAGES_MAX 1024u       /* pages in one request, unlock or return */
#define PAGES_WAITING_MAX 16384u /* a client that waits for so many pages may ask for no more */
/* While the store reads or unlocks so many pages, further ones wait in the engine.  The engine
   forgets those when their client leaves; an action cannot be taken back.  A test build has
   fewer.  */
#ifndef PAGES_AT_STORE_MAX
#define PAGES_AT_STORE_MAX 16384u
#endif
#define PAGES_FAR_REFUSALS_KEPT 16u /* refusals far behind all supplied pages that the map keeps */
/* When the pages are in so many different states, the engine forgets which pages it has refused to
   whom.  Those clients then get shorter LOCKs, and nothing ahead.  A test build has fewer.  */
#ifndef PAGES_EXACT_STATES_MAX
#define PAGES_EXACT_STATES_MAX 256u
#endif
#define PAGES_DEBT_FALL 3u /* a debt falls so many times as fast as it grows (debts.c) */
#define PAGES_NEVER UINT64_MAX

/* Mach's numbers.  */
enum { PAGES_READ = 1, PAGES_WRITE = 2 }; /* access rights, and lock values */
enum { PAGES_PROT_NONE = 0, PAGES_PROT_NO_CHANGE = 8 };
enum pages_return { PAGES_RETURN_NONE = 0, PAGES_RETURN_DIRTY = 1, PAGES_RETURN_ALL = 2 };

struct pages;

struct pages_config
{
  uint32_t page_bytes;
  uint64_t extent; /* size of the object in pages; see pages_set_extent */
  bool may_cache;
  int32_t copy_strategy;
  bool notify_on_evict; /* report evicted pages by NOTIFY_EVICT; all data is then precious */

  /* Minimum hold: how long a kernel keeps a page before another one gets it.  0: none, and no
     long hold either (long_hold.h).  */
  uint64_t hold_us;
  uint64_t fence_us; /* a return that should come by itself is asked for after this time */
  /* A client that owes an answer for so long is dropped.  The time begins again when the client
     returns a page that it could write, up to PAGES_LIMITS_OF_WRITER times as long in all.  */
  uint64_t limit_us;
  /* A machine whose read-only clients have kept writers waiting for so long must pause (debts.c).
     0: no machine must.  */
  uint64_t debt_max_us;
  uint64_t retry_us; /* delay of the next try after a lack of memory */
  /* Most pages read for one request, up to PAGES_AHEAD_MAX; 1: no reading ahead.  A client gets
     fewer while it needs more than a tenth of limit_us to confirm them.  */
  uint32_t ahead_pages;
  struct pages_budget *budget; /* outlives the engine; NULL: no limit */
  uint32_t sure_states;        /* see budget.h */

  int32_t lost_error;      /* for a page whose only copy was lost with a kernel */
  int32_t extent_error;    /* for a request beyond the extent */
  int32_t read_only_error; /* for a write by a client of the read-only port */
  int32_t shutdown_error;  /* for a request that waits at shutdown */
};
/* Sets the defaults: pages of 4096 bytes, extent 0, no caching, copy strategy DELAY (2), no
   eviction notices, a fence of 20 ms, a retry after 10 ms, no budget, 64 sure states, and the
   Hurd's EIO, EIO, EROFS, EIO.  The caller must choose limit_us and ahead_pages, and may choose
   hold_us and debt_max_us; libpager's values are in libpager/pager_extra.h.  */
void pages_config_default (struct pages_config *config);
/* Creates the engine of one memory object, and stores it in *PAGES.  The caller frees it with
   pages_destroy.  DR_INVALID: page_bytes, ahead_pages or limit_us is 0.  DR_NO_MEMORY: nothing was
   created.  */
enum dr_status pages_create (const struct pages_config *config, const struct dr_alloc *alloc,
                             struct pages **pages);
/* Frees the engine.  Data that is not in the store is lost, and waiting calls are not woken.  PAGES
   may be NULL.  */
void pages_destroy (struct pages *pages);

/* Sets the object's size to EXTENT pages.  Requests beyond it are refused with extent_error.
   Kernels keep the pages that they have there, and may return them.  DR_LIMIT: EXTENT is too large.
   DR_NO_MEMORY: nothing has changed.  */
enum dr_status pages_set_extent (struct pages *pages, uint64_t extent);

/* --- Events from kernels ----------------------------------------------------------- */

/* The traits of a client, as bits.  */
enum {
  /* The client uses the read-only port.  It never gets write access, and nothing that it returns is
     used.  */
  PAGES_READ_ONLY = 1,
  /* The client is one of many from the same machine.  They may all be false and silent, so they
     leave PAGES_KEPT_PLACES to other clients.  */
  PAGES_IN_CROWD = 2
};

#define PAGES_OWN_KERNEL UINT32_MAX /* as a MACHINE: the server's kernel, which never pauses */

/* memory_object_init of a client with TRAITS.  MACHINE is any number that the clients of one
   machine share.  Stores the client's number in *CLIENT; READY follows.
   DR_SESSION_OVER: the object was shut down.  */
enum dr_status pages_init (struct pages *pages, uint64_t now, unsigned traits, uint32_t machine,
                           uint32_t *client);

/* memory_object_data_request for LENGTH bytes at OFFSET.  ACCESS is PAGES_READ or both bits.
   DR_INVALID: these are not whole pages, or too many, or the client has too many requests
   waiting.  */
enum dr_status pages_data_request (struct pages *pages, uint64_t now, uint32_t client,
                                   uint64_t offset, uint64_t length, unsigned access);
/* memory_object_data_unlock.  Only write access is ever locked, so ACCESS without PAGES_WRITE is
   DR_INVALID.  */
enum dr_status pages_data_unlock (struct pages *pages, uint64_t now, uint32_t client,
                                  uint64_t offset, uint64_t length, unsigned access);
/* memory_object_data_return of the whole pages in DATA.  Dirty data of a client that may not write
   is dropped.  DR_INVALID: these are too many pages; GNU Mach returns at most 32 at once.  */
enum dr_status pages_data_return (struct pages *pages, uint64_t now, uint32_t client,
                                  uint64_t offset, const struct dr_slice *data, bool dirty,
                                  bool kernel_copy);
/* Answers a LOCK with `reply`.  OFFSET and LENGTH are those of the LOCK.  */
enum dr_status pages_lock_completed (struct pages *pages, uint64_t now, uint32_t client,
                                     uint64_t offset, uint64_t length);
/* Answers a SUPPLY with `reply`.  PLACED is the number of bytes before the first page that was
   already present, or LENGTH.  */
enum dr_status pages_supply_completed (struct pages *pages, uint64_t now, uint32_t client,
                                       uint64_t offset, uint64_t length, uint64_t placed);
/* Answers ATTRIBUTES.  The message does not name the control port, so use a reply port that tells
   the client.  */
enum dr_status pages_change_completed (struct pages *pages, uint64_t now, uint32_t client);
/* memory_object_terminate: the kernel has returned what it had.  DROP follows.  */
void pages_terminate (struct pages *pages, uint64_t now, uint32_t client);
/* The control port is a dead name.  Pages of which only this client had the newest version are
   lost.  Requests for them get lost_error until pages_flush, or until no client is left (but see
   pages_keep_losses).  DROP follows.  */
void pages_client_dead (struct pages *pages, uint64_t now, uint32_t client);
/* The kernel lives, but takes no messages.  The same happens when it owes an answer for longer than
   limit_us.  Its changes that nobody else has are lost, as with a dead client.  The kernel may come
   back, so LOCKs take away all pages that it may have, and its requests are refused.  DROP
   follows.  */
void pages_client_silent (struct pages *pages, uint64_t now, uint32_t client);
/* While KEEPS, lost pages stay lost also when no client is left.  Cannot fail.  */
void pages_keep_losses (struct pages *pages, bool keeps);

/* --- Events from the store ---------------------------------------------------------- */

/* Answer STORE_READ, STORE_WRITE and STORE_UNLOCK, at once or in any pieces of whole pages.  ERROR
   is nonzero if the piece failed; DATA is then ignored.  WRITE_LOCKED: the pages need a
   STORE_UNLOCK before a write.  */
void pages_read_done (struct pages *pages, uint64_t now, uint64_t offset, uint64_t length,
                      const struct dr_slice *data, bool write_locked, int32_t error);
void pages_write_done (struct pages *pages, uint64_t now, uint64_t offset, uint64_t length,
                       int32_t error);
void pages_unlock_done (struct pages *pages, uint64_t now, uint64_t offset, uint64_t length,
                        int32_t error);
/* Answers NOTIFY_EVICT.  The store gets no other action for these pages until then.  */
void pages_notify_done (struct pages *pages, uint64_t now, uint64_t offset, uint64_t length);

/* --- The library's calls ---------------------------------------------------------- */

/* Does CALL for LENGTH bytes at OFFSET, or for the whole object if LENGTH is 0.  One WAKE with
   COOKIE follows when the call has taken effect.  COOKIE 0: no WAKE.  During a SYNC or a RETURN,
   kernels may get pages of the range again.
     - SYNC: data that was dirty at the time of the call is in the store.
     - RETURN: the same, and kernels have given up the pages that they had at that time.  Each
       eviction is reported, unless a kernel has asked for the page again.
     - FLUSH: kernels have given up the pages that they had at that time.  Changes that they had not
       returned are lost.  The store's copy is valid again, even where data was lost or a write
       failed.  Kernels get these pages only from a later read of the store.  The writes of
       earlier returns have ended.

   WAKE's error is the first one that the store reported for the range during the call.  */
enum pages_call { PAGES_CALL_SYNC, PAGES_CALL_RETURN, PAGES_CALL_FLUSH };
enum dr_status pages_call (struct pages *pages, uint64_t now, enum pages_call call, uint64_t offset,
                           uint64_t length, uint64_t cookie);
/* Changes the object's attributes and tells all clients.  One WAKE with COOKIE follows.  */
enum dr_status pages_change_attributes (struct pages *pages, uint64_t now, bool may_cache,
                                        int32_t copy_strategy, uint64_t cookie);
/* Shuts the object down.  Kernels get no more pages, and all data is returned and written.  Waiting
   requests are refused, and all clients are dropped.  One WAKE with COOKIE follows when the store
   has answered.  Later events of kernels return DR_SESSION_OVER.  */
enum dr_status pages_shutdown (struct pages *pages, uint64_t now, uint64_t cookie);

/* pager_offer_page.  If PRECIOUS is set, DATA is newer than the store's copy and is written to the
   store.  Otherwise it is offered to CLIENT.  If a kernel may have the page, or waits for it, DATA
   is ignored and the result is DR_OK.  */
enum dr_status pages_offer (struct pages *pages, uint64_t now, uint32_t client, uint64_t offset,
                            const struct dr_slice *data, bool precious, bool write_locked);

/* pager_get_error: returns the error with which the page was last refused, or 0 if it was supplied
   since.  After PAGES_FAR_REFUSALS_KEPT refusals far behind all supplied pages, such pages share
   the last error.  */
int32_t pages_get_error (const struct pages *pages, uint64_t offset);

/* --- Time ------------------------------------------------------------------------- */

/* Tells the engine the time.  Call pages_next afterwards.  */
void pages_tick (struct pages *pages, uint64_t now);
/* Returns when to call pages_tick, and then pages_next, at the latest.  The time may have passed;
   PAGES_NEVER means that no call is needed.  P8 holds only if the driver keeps the engine until
   then, even without clients.  */
uint64_t pages_deadline (const struct pages *pages);
/* Returns whether changed pages may be on their way from CLIENT.  That is so while a client that
   may write owes an answer, and for limit_us after it has returned a page.  */
bool pages_awaits_client (const struct pages *pages, uint64_t now, uint32_t client);
/* Returns whether a pages_tick at NOW would drop a client as silent.  */
bool pages_finds_silence (const struct pages *pages, uint64_t now);
/* Tells that answers which came after HEARD may still wait for the driver.  A client whose time
   ends after HEARD is not dropped before UNTIL.  PAGES_LIMITS_OF_WRITER still limits each wait.  */
void pages_excuse (struct pages *pages, uint64_t heard, uint64_t until);

/* --- Actions ---------------------------------------------------------------------- */

enum pages_action_kind {
  /* memory_object_ready with may_cache and copy_strategy.  */
  PAGES_READY = 1,
  /* memory_object_data_supply of the data in `slices`, one after the other, `length` bytes
     together.  `prot` is the lock value.  `reply`: with a reply port.  */
  PAGES_SUPPLY,
  /* memory_object_data_error with offset, length and error.  */
  PAGES_REFUSE,
  /* memory_object_lock_request with offset, length, should_return, flush and prot.  `reply`: with a
     reply port.  */
  PAGES_LOCK,
  /* memory_object_change_attributes with may_cache and copy_strategy, and with a reply port.  */
  PAGES_ATTRIBUTES,
  /* The client's number is free.  Destroy its rights.  `reason` tells whether to tell its kernel
     too, by memory_object_destroy.  */
  PAGES_DROP,
  PAGES_STORE_READ,
  PAGES_STORE_WRITE, /* of the data in `slices` */
  PAGES_STORE_UNLOCK,
  /* pager_notify_evict for each page.  */
  PAGES_NOTIFY_EVICT,
  /* The call with `cookie` has ended with `error`.  */
  PAGES_WAKE,
};

enum pages_drop {
  PAGES_TERMINATED = 1, /* its kernel terminated it */
  PAGES_DEAD,           /* its control port is dead */
  PAGES_SILENT,         /* it exceeded the time limit or the budget: destroy it */
  PAGES_SHUT,           /* the object was shut down: destroy it */
};

struct pages_action
{
  enum pages_action_kind kind;
  uint32_t client;
  uint64_t offset, length;
  const struct dr_slice *slices; /* valid until the next pages_next */
  uint32_t slices_count;
  enum pages_return should_return;
  bool flush, reply, precious, may_cache;
  unsigned prot;
  int32_t copy_strategy, error;
  enum pages_drop reason;
  bool lost_writer; /* DROP of a silent client: it counts in `lost_writers` */
  uint64_t cookie;
};

/* Stores the next action in *ACTION and returns true.  Returns false if there is none now.  */
bool pages_next (struct pages *pages, struct pages_action *action);

/* --- Status, and the state for tests --------------------------------------------------- */

struct pages_counts
{
  uint64_t clients, sets, active, waiters, asks, calls;
  uint64_t debts, paused; /* machines that have kept writers waiting; those that must pause */
  uint64_t faults;        /* messages so far that broke the protocol */
  uint64_t lost_writers; /* clients so far that died or fell silent while they could write a page */
  uint64_t bytes;        /* allocated, without the data of pages */
};
void pages_count (const struct pages *pages, struct pages_counts *counts);

struct pages_page_status
{
  uint32_t writer;  /* the client that may write; 0: none */
  uint32_t readers; /* number of other clients that may have the page */
  uint32_t waiters;
  bool writing, reading, lost;
  int32_t bad; /* why the store's copy is not valid; 0: it is */
};
void pages_page (const struct pages *pages, uint64_t offset, struct pages_page_status *status);
/* Returns whether a page within LENGTH bytes at OFFSET was lost with a kernel.  Ranges that no
   kernel has used cost almost no time.  */
bool pages_has_lost (const struct pages *pages, uint64_t offset, uint64_t length);

/* Passes the engine's state to PUT, for explorers that must recognise a state.  The order does not
   depend on addresses or on the past, so engines with equal words behave alike.  Times are relative
   to the last event.  */
void pages_digest (const struct pages *pages, void (*put) (void *ctx, uint64_t word), void *ctx);

#endif
