/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of core/pages.

   The map has a 32-bit word for each page.  It is the index of an interned `state` (sets.c).  While
   something happens to the page, it is the index of an active record, `struct page` (map.c).
   Events (events.c, store.c, calls.c) only change records and put them on the run list.  When the
   driver asks for the next action, decide.c chooses it from the record alone, and changes nothing.
   commit.c carries it out, for as many neighbouring pages as need the same.  So a lack of memory
   loses nothing: the same decision is made again later.

   The order of messages (see pages.h) makes these true:
     - A client that is no holder (reader or writer) has no data of the page.  Only its requests can
       be under way.
     - A holder may have the page.  Kernels drop clean pages without notice.
     - The latest version that a kernel returned is `unsaved`, else `saving`, else `fresh`, else in
       the store.  No kernel has a newer one, unless a client other than the requesting one is the
       writer.  */
#ifndef DR_PAGES_INTERNAL_H
#define DR_PAGES_INTERNAL_H

#include "core/pages/long_hold.h"
#include "core/pages/pages.h"

/* Deliberate faults, one at a time, by -DPAGES_CANARY=N.  The simulator must catch each of
   them.  */
#ifndef PAGES_CANARY
#define PAGES_CANARY 0
#endif
enum {
  CANARY_TWO_WRITERS = 1, /* other kernels keep the page when one may write */
  CANARY_STALE_READ,      /* data that was written back once is served for ever */
  CANARY_LOST_REPLY,      /* the second of two readers is forgotten */
  CANARY_SERVED_TWICE,    /* a waiter is still queued after its supply */
  CANARY_EARLY_SYNC,      /* sync does not wait for the store */
  CANARY_OLD_DATA,        /* the page of a dead writer is read from the store */
  CANARY_OLD_WRITE,       /* the first of two returns during a write is kept */
  CANARY_STALE_UNLOCK,    /* an unlock that crosses a LOCK is granted */
  CANARY_NO_FENCE,        /* a silent client is never dropped */
  CANARY_LOCK_REFUSED,    /* a LOCK covers pages that the client was refused */
  CANARY_PLACE_IN_USE,    /* a client loses its place while it has pages */
  CANARY_COUNT
};
#define CANARY(n) (PAGES_CANARY == (n))

/* The first client number.  A test build begins just before the numbers wrap.  */
#ifdef PAGES_LATE
#define FIRST_CLIENT (UINT32_MAX - 2)
#else
#define FIRST_CLIENT 0u
#endif

enum {
  CHUNK_PAGES = 1024, /* words of the map in one allocation */
  BLOCK_CHUNKS = 64,  /* pointers to chunks in one allocation */
  BLOCK_PAGES = BLOCK_CHUNKS * CHUNK_PAGES,
};
#define ACTIVE_BIT 0x80000000u
#define NO_INDEX UINT32_MAX
enum { NOBODY = 0 }; /* in `writer`, `lowering` and `ahead`, which otherwise hold the place + 1 */

/* Values of `certain`.  */
enum {
  CERTAIN_NOT,      /* the kernel may have the page clean, or have dropped it */
  CERTAIN_DIRTY,    /* the kernel got write access and had time to write */
  CERTAIN_PRECIOUS, /* the page was supplied precious, so it always comes back */
};

/* The part of a page's record that lasts.  All zero: no kernel has the page, and the store's copy
   is valid.  */
struct state
{
  uint64_t readers; /* bits of places, without the writer's */
  /* Clients that were refused the page and have not asked again; no LOCK may cover it
     (calls.c).  */
  uint64_t failed;
  int32_t error; /* of the last refusal, for pager_get_error */
  int32_t bad;   /* why the store's copy is not valid; 0: it is */
  uint8_t writer;
  uint8_t certain; /* whether the writer will surely return the page after a LOCK */
  uint8_t locked;  /* the page needs a STORE_UNLOCK before a write */
  uint8_t lost;    /* the newest version was lost with a kernel */
  uint32_t unused; /* 0; states are compared byte by byte */
};

struct set
{
  struct state state;
  uint32_t refs;
  uint32_t next;  /* next in its bucket, or in the free list */
  uint32_t moved; /* the set that its pages go to, while all sets change */
};

/* A part of the map.  It exists only while one of its words is not 0.  */
struct chunk
{
  uint32_t used; /* words that are not 0 */
  uint32_t words[CHUNK_PAGES];
};

/* Exists only while it has a chunk.  */
struct block
{
  uint32_t used; /* chunks that exist */
  struct chunk *chunks[BLOCK_CHUNKS];
};

struct waiter
{
  struct waiter *next;
  int32_t error; /* refuse the request with this; 0: serve it */
  uint8_t place;
  uint8_t access;
  bool has_page : 1; /* the request was a data_unlock */
  bool ahead : 1;    /* there was no request: the client will probably write soon */
  bool late : 1;     /* the request came during the current read or unlock of the store */
#if PAGES_CANARY == 4
  bool served : 1;
#endif
};

enum page_list {
  LIST_RUN,      /* pages that the engine must look at */
  LIST_HOLD,     /* pages that a client keeps for a while, sorted by hold_until */
  LIST_DEFERRED, /* pages that wait for room at the store */
  PAGE_LISTS
};

struct page
{
  struct
  {
    struct page *next, *prev;
  } in[PAGE_LISTS];
  bool listed[PAGE_LISTS];
  uint32_t number, index; /* of the page; of this record in `active` */
  struct state s;

  uint64_t flushing;   /* clients that were asked to give the page up, and have not answered */
  uint64_t offered;    /* clients that were supplied the page unasked, and have not confirmed */
  uint64_t held;       /* clients that got the page recently, and keep it until hold_until */
  uint64_t hold_until; /* 0: no hold */
  uint8_t lowering;    /* the writer that was asked to become a reader */
  uint8_t ahead;       /* the client for which the page is read ahead; see page_set_ahead */
  bool ahead_locked;   /* the library offered the page write-locked */
  bool evicted;        /* the last holder has returned the page */

  bool reading, read_stale, unlocking, writing, notifying;
  struct waiter *first, *last;
  uint64_t served;    /* clients that had their turn while others went on waiting */
  uint64_t obstacles; /* clients that keep a writer from the page */

  struct dr_slice unsaved; /* to be written to the store */
  struct dr_slice saving;  /* being written to the store */
  struct dr_slice fresh;   /* equal to the store's copy */
  uint64_t unsaved_stamp, saving_stamp, evicted_stamp;
};

enum ask_kind { ASK_FLUSH, ASK_LOWER, ASK_CALL, ASK_ATTRIBUTES, ASK_OFFER };

/* A request by a client that has no place.  */
struct request
{
  struct request *next;
  uint64_t offset, length;
  unsigned access;
};

/* An answer that a client owes us.  */
struct ask
{
  struct ask *next;
  enum ask_kind kind;
  uint32_t first;
  uint64_t count;
  uint64_t pending;     /* for FLUSH, LOWER and OFFER: the open pages, as bits from `first` */
  bool reply;           /* the kernel will send a reply; otherwise the data itself is the answer */
  bool split;           /* for CALL: a refused or spared page keeps the LOCK from covering more */
  bool fence;           /* the LOCK is yet to be sent again, with a reply */
  uint64_t began, sent; /* a fence renews only `sent` */
  struct call *call;    /* for CALL and ATTRIBUTES */
};

struct client
{
  uint32_t number; /* 0: the place is free */
  uint32_t machine;
  bool read_only, in_crowd, ready;
  enum pages_drop leaving; /* nonzero: the client is gone, and DROP is yet to be sent */
  uint64_t taken; /* if it leaves because it is silent: its pages before this one are locked */
  uint32_t refused_records;         /* and it waits for none of the first so many in `active` */
  struct ask *first_ask, *last_ask; /* in the order in which they were sent */
  uint32_t asks_without_reply, split_asks;
  uint64_t expected; /* the page after the last run that was read for the client */
  uint32_t window;
  uint32_t pages_ahead; /* pages whose `ahead` is this client */
  bool read_on;         /* the client nears the end of what was read ahead for it */
  bool slow;            /* its latest confirmation of an offer took long */
  uint64_t
      unlocked; /* the page after the last run for which the client got write access; 0: none */
  uint32_t unlocks_ahead;
  /* The client was refused pages in this range, and no record tells which.  They were beyond the
     extent or far (map_is_far), or the client had another place then, or there were too many
     sets.  */
  uint64_t beyond, beyond_end;
  bool refused;        /* the client was refused a page, at any time */
  uint64_t heard;      /* the time of its last request */
  uint64_t wrote_back; /* when it last returned a page that it could write */
  struct request *first_request, *last_request; /* requests that wait for a place */
  uint32_t requests;
  uint32_t waiters; /* pages for which the client waits */
  bool yields;      /* the client gives back its pages, and then its place to another one */
  struct losses losses;
};

/* A client without a place.  It has no data of any page (places.c).  */
struct placeless
{
  struct placeless *next;
  struct client client;
};
struct placeless_list
{
  struct placeless *first, *last;
};

enum call_kind { CALL_SYNC, CALL_RETURN, CALL_FLUSH, CALL_ATTRIBUTES };
/* A shutdown begins like a RETURN and then has two more stages.  */
enum shutdown_stage { SHUTDOWN_NOT, SHUTDOWN_RETURN, SHUTDOWN_REFUSE, SHUTDOWN_DROP };

struct call
{
  struct call *next;
  enum call_kind kind;
  uint64_t first, count;
  uint64_t cookie;
  uint64_t todo;               /* clients that are yet to be asked */
  uint64_t from[PAGES_PLACES]; /* the first page that each of them is yet to be asked about */
  uint64_t paced;              /* clients whose LOCKs had to wait for their earlier answers */
  uint64_t began;
  uint64_t holds_back; /* for a thinning: the clients that have not answered all of it */
  bool thins;
  uint32_t owed; /* asks without an answer */
  bool marked;
  uint64_t mark; /* all data with stamps up to this must be in the store */
  int32_t error;
  uint8_t stage; /* enum shutdown_stage */
};

/* A refusal of a request that did not wait.  */
struct refusal
{
  struct refusal *next;
  uint8_t place;
  uint64_t offset, length;
  int32_t error;
};

/* The time for which a machine's read-only clients have kept writers waiting (debts.c).  */
struct debt
{
  struct debt *next;
  uint32_t machine;
  uint64_t us; /* at the time debts_at */
  bool grows, paused;
};

struct pages
{
  struct pages_config config;
  struct dr_alloc alloc;
  uint64_t bytes, record_bytes; /* all that is allocated; the part that is not the map */
  uint64_t now;
  uint64_t stamp; /* number of the last dirty return or eviction */
  uint64_t faults, lost_writers;
  bool closing; /* a shutdown has begun, and kernels get no more pages */
  bool ended;   /* everything was returned after that */
  bool hungry;  /* memory was short for some action */

  struct block **blocks; /* NULL where all words are 0 */
  uint32_t blocks_count, chunks_count;
  uint64_t supplied_end; /* the page after the highest one that was ever supplied */
  uint64_t far_refusals; /* see map_is_far */
  int32_t far_error;     /* of the last one that the map did not keep */

  struct set *sets;
  uint32_t sets_size, sets_used, sets_free;
  uint32_t sets_live; /* those with pages, without set 0 */
  uint32_t sets_kept; /* sets_live just after sets_limit last forgot refusals */
  uint64_t sets_made; /* by page_settle, since the last thinning began */
  uint32_t *buckets;
  uint32_t buckets_mask;

  struct page **active;
  uint32_t active_size, active_free_hint, active_count;
  struct page *first[PAGE_LISTS], *last[PAGE_LISTS];
  uint32_t at_store; /* pages that are `reading` or `unlocking` */

  struct client clients[PAGES_PLACES];
  /* The clients without a place: those to be told that they are ready or gone, those that wait for
     a place, and the rest.  */
  struct placeless_list untold, line, quiet;
  bool yielding;                 /* some client with a place has `yields` set */
  uint64_t heard, excused_until; /* see pages_excuse */
  uint64_t yield_at;             /* when the next client is asked to yield */
  uint32_t last_client;
  uint32_t clients_count;
  bool keeps_losses; /* see pages_keep_losses */

  struct call *first_call, *last_call;
  uint64_t held_back; /* clients that owe a thinning an answer */
  struct refusal *first_refusal, *last_refusal;
  uint64_t waiters;
  struct long_hold long_hold;
  struct debt *debts;
  uint64_t debts_at;
  uint32_t blocked_pages[PAGES_PLACES]; /* number of pages with each place in `obstacles` */

  struct dr_slice run[PAGES_RUN_MAX]; /* of the last action */
};

/* --- memory (budget.c) ----------------------------------------------------- */

void *get_bytes (struct pages *p, size_t bytes); /* zeroed; NULL: no memory */
void put_bytes (struct pages *p, void *at, size_t bytes);
/* The same for the map, which the budget does not count.  */
void *get_map_bytes (struct pages *p, size_t bytes);
void put_map_bytes (struct pages *p, void *at, size_t bytes);
bool memory_is_short (const struct pages *p);
/* Returns whether C must be dropped for the records that it needs.  */
bool client_is_greedy (const struct pages *p, const struct client *c);
/* Returns whether calls must wait for an answer of C before they send it another LOCK.  */
bool client_owes_enough (const struct pages *p, const struct client *c);
/* Asks all kernels to return their pages, if memory is short and there are too many sets.  */
void thinning_begin (struct pages *p);
/* Lets the clients be served again that have answered the thinning CALL, or are gone.  */
void thinning_release (struct pages *p, struct call *call);
void thinning_end (struct pages *p);

static inline uint64_t
bit_of (unsigned place)
{
  return (uint64_t)1 << place;
}

static inline uint64_t
sooner (uint64_t a, uint64_t b)
{
  return a < b ? a : b;
}

static inline uint64_t
later (uint64_t a, uint64_t b)
{
  return a > b ? a : b;
}

static inline uint64_t
writer_bit (const struct state *s)
{
  return s->writer ? bit_of (s->writer - 1u) : 0;
}

static inline bool
store_is_full (const struct pages *p)
{
  return p->at_store >= PAGES_AT_STORE_MAX || (p->at_store >= PAGES_RUN_MAX && memory_is_short (p));
}

/* --- sets.c ----------------------------------------------------------------- */

bool sets_init (struct pages *p);
void sets_done (struct pages *p);
/* Returns the index of S's set, and takes a reference.  NO_INDEX: no memory.  Set 0 is the zero
   state and is never freed.  */
uint32_t set_intern (struct pages *p, const struct state *s);
void set_drop (struct pages *p, uint32_t index, uint32_t refs);
/* Returns whether the client at PLACE may write a page that is not active.  */
bool sets_have_writer (const struct pages *p, unsigned place);
/* Removes PLACE from all sets.  LOST: its changes are lost.  Cannot fail.  */
void sets_forget_client (struct pages *p, unsigned place, bool lost);
/* Marks lost pages as valid, when no client is left that could have seen the lost data.  */
void sets_forgive (struct pages *p);
/* Forgets which pages were refused to whom, if there are too many sets.  Otherwise a few clients
   could give each page a set of its own, by requests that move no data.  */
void sets_limit (struct pages *p);
/* The same, however few sets there are.  */
void sets_forget_refusals (struct pages *p);
/* Makes a mostly empty table smaller, if there is memory.  The sets get other indexes.  */
void sets_shrink (struct pages *p);

/* --- map.c ------------------------------------------------------------------ */

bool map_init (struct pages *p);
bool map_resize (struct pages *p, uint64_t extent);
void map_done (struct pages *p);
static inline uint64_t
map_pages (const struct pages *p)
{
  return (uint64_t)p->chunks_count * CHUNK_PAGES;
}
/* Returns whether page NUMBER is far behind all pages that were supplied.  The map keeps only the
   first refusals of such pages.  Otherwise each request for a page that does not exist could cost a
   chunk.  */
static inline bool
map_is_far (const struct pages *p, uint64_t number)
{
  return number >= p->supplied_end + CHUNK_PAGES;
}
uint32_t map_word (const struct pages *p, uint64_t number);
/* Returns NUMBER, or the first page after it whose chunk exists.  A request decides how large the
   map is, so nothing may look at each page.  */
uint64_t map_next (const struct pages *p, uint64_t number);
/* Returns how many words are not 0 in the chunk of page NUMBER, which must exist.  */
uint32_t map_words_used (const struct pages *p, uint64_t number);
/* Only replaces one set by another.  Frees the chunk if all its words are 0 then.  */
void map_set_word (struct pages *p, uint64_t number, uint32_t word);
/* Returns the record of an active page, or NULL.  */
struct page *map_active (const struct pages *p, uint64_t number);
const struct state *map_state (const struct pages *p, uint64_t number);
/* Returns the page's record, and makes it if necessary.  NULL: no memory.  */
struct page *map_activate (struct pages *p, uint64_t number);
/* Put the page at the end of the run list, and take it out.  */
void page_poke (struct pages *p, struct page *page);
void page_unpoke (struct pages *p, struct page *page);
void map_poke_all (struct pages *p);
void page_hold (struct pages *p, struct page *page, uint64_t until);
void page_unhold (struct pages *p, struct page *page);
/* Put the page at the end of the line for the store, and take it out.  A page keeps its turn.  */
void page_defer (struct pages *p, struct page *page);
void page_undefer (struct pages *p, struct page *page);
/* Sets the page's `ahead`, and keeps the clients' counts right.  */
void page_set_ahead (struct pages *p, struct page *page, unsigned ahead);
/* Replaces the record of an inactive page by an interned state, if there is memory.  */
void page_settle (struct pages *p, struct page *page);
/* Calls VISIT for each active page of the range.  VISIT may not call page_settle.  */
void map_each_active (struct pages *p, uint64_t first, uint64_t count,
                      void (*visit) (struct pages *p, struct page *page, void *ctx), void *ctx);

void slice_set (struct dr_slice *to, const struct dr_slice *from, size_t offset,
                size_t bytes); /* takes a reference */
void slice_clear (struct dr_slice *slice);

/* --- client.c ---------------------------------------------------------------- */

/* Returns the client's place, or -1.  */
int client_place (const struct pages *p, uint32_t number);
enum dr_status client_check (struct pages *p, uint32_t number, int *place);
struct ask *ask_new (struct pages *p, unsigned place, enum ask_kind kind, uint64_t first,
                     uint64_t count, bool reply);
/* Makes the replies that C owes count from the time SENT at the latest.  An ask of that time may
   then follow them; pages_deadline needs the list in order.  */
void asks_backdate (struct client *c, uint64_t sent);
/* Removes and frees ASK, and counts it for its call.  */
void ask_end (struct pages *p, unsigned place, struct ask *ask);
/* Records that the client answered for page NUMBER by returning it.  */
void ask_answered (struct pages *p, unsigned place, uint64_t number);
/* Returns when client C must have answered A.  */
uint64_t ask_deadline (const struct pages *p, const struct client *c, const struct ask *a);
/* Returns how many pages that PLACE did not ask for are on their way to it.  */
uint32_t ask_offers (const struct pages *p, unsigned place);
/* Returns whether a call's LOCK that takes the page away is under way to PLACE.  */
bool ask_covers (const struct pages *p, unsigned place, uint64_t number);
/* Returns whether a sync's copy of the page may still come from PLACE.  The kernel collects such
   copies, and can wait for memory meanwhile.  Its pageout daemon can then take the page itself, so
   later messages about the page overtake the copy.  */
bool ask_copies (const struct pages *p, unsigned place, uint64_t number);
/* Returns whether PLACE owes any answer, or a call is yet to ask it.  */
bool client_is_asked (const struct pages *p, unsigned place);
void client_drop (struct pages *p, unsigned place, enum pages_drop reason);
/* Returns the next action for PLACE, which is leaving.  The last one is DROP.  */
void client_leave_next (struct pages *p, unsigned place, struct pages_action *action);
void client_free (struct pages *p, unsigned place);
/* Removes PLACE from all records of pages.  LOST: changes that it did not return are lost.  */
void client_forget (struct pages *p, unsigned place, bool lost);
/* Counts one client less.  After the last one, lost pages are valid again: no client can have seen
   the lost data.  `keeps_losses` puts that off.  */
void client_count_down (struct pages *p);
/* Adds the pages to C's refused range.  In that range LOCKs are shorter, nothing is read or
   unlocked ahead, and the library's offers are dropped.  */
void client_refused_beyond (struct client *c, uint64_t first, uint64_t count);
/* Returns whether PLACE may have been refused page NUMBER, and has not asked for it since.  */
bool client_was_refused (const struct pages *p, unsigned place, uint64_t number);

/* --- places.c ---------------------------------------------------------------- */

struct client *placeless_find (const struct pages *p, uint32_t number);
/* Adds a copy of the new CLIENT, without a place.  False: no memory.  */
bool placeless_add (struct pages *p, const struct client *client);
/* Ends a client without a place.  False: there is no such client.  */
bool placeless_drop (struct pages *p, uint32_t number, enum pages_drop reason);
void placeless_drop_all (struct pages *p, enum pages_drop reason);
/* Has READY sent again to all clients without a place, with the new attributes.  */
void placeless_tell_all (struct pages *p);
void placeless_free_all (struct pages *p);
/* Keeps a copy of the request until C has a place.  DR_INVALID: too many wait.  */
enum dr_status request_keep (struct pages *p, struct client *c, const struct request *request);
void requests_free (struct pages *p, struct client *c);
/* Returns one action for a client without a place, or gives free places to clients that wait.  */
bool places_next (struct pages *p, struct pages_action *action);

/* --- debts.c ----------------------------------------------------------------- */

/* Returns whether PLACE gets no pages, because of its machine's debt.  */
bool client_is_paused (const struct pages *p, unsigned place);
/* Sets PAGE's `obstacles`.  Call it before the page leaves the run list.  */
void debts_note_page (struct pages *p, struct page *page);
/* Decides which debts grow from now on.  Call it after debts_update, when no action is left.  */
void debts_find_obstacles (struct pages *p);
/* Begins and ends the pauses that are due.  debts_deadline tells when the next one is.  */
void debts_update (struct pages *p);
uint64_t debts_deadline (const struct pages *p);
void debts_free (struct pages *p);

/* --- events.c ------------------------------------------------------------------ */

struct waiter *waiter_of (const struct page *page, unsigned place);
void page_forget_holder (struct pages *p, struct page *page, unsigned place);
void waiters_remove (struct pages *p, struct page *page, unsigned place, bool with_page,
                     bool without);
void waiter_pop (struct pages *p, struct page *page);
/* The first waiter may be held back, or may not have answered an offer or a call's LOCK of the
   page.  Then this puts one before it that can be served, and has had no turn yet.  All pass a
   paused waiter.  */
void waiters_pass (const struct pages *p, struct page *page);
bool client_refuse (struct pages *p, unsigned place, uint64_t offset, uint64_t length,
                    int32_t error);
/* Returns the next refusal of a page for which PLACE waits.  False: it waits for none.  */
bool waiters_refuse_next (struct pages *p, unsigned place, struct pages_action *action);
/* Serves the requests that PLACE made before it had its place.  */
void requests_take_up (struct pages *p, unsigned place);

/* --- decide.c -------------------------------------------------------------------- */

enum want_kind {
  WANT_NOTHING,
  WANT_SAVE,
  WANT_LOAD,
  WANT_UNLOCK,
  WANT_FLUSH,
  WANT_LOWER,
  WANT_SUPPLY,
  WANT_OFFER,
  WANT_GRANT,
  WANT_DENY,
  WANT_REFUSE,
  WANT_EVICTED,
};

struct want
{
  enum want_kind kind;
  uint8_t place;
  bool write; /* SUPPLY: with write access; FLUSH: from a writer */
  bool reply;
  int32_t error;
};

struct want page_decide (const struct pages *p, const struct page *page);
/* Returns whether PLACE owes an answer that tells what it has of the page.  Anything new for PLACE
   must wait until then.  */
bool page_in_doubt (const struct pages *p, const struct page *page, unsigned place);
bool page_idle (const struct page *page);
/* Returns the newest version that a kernel returned.  NULL: the store has it.  */
const struct dr_slice *page_data (const struct page *page);

/* --- commit.c ---------------------------------------------------------------------- */

/* Carries out WANT for PAGE and its neighbours on both sides.  False: no memory, and nothing has
   changed.  */
bool page_commit (struct pages *p, struct page *page, struct want want,
                  struct pages_action *action);
/* Notes that PLACE has confirmed an offer after TOOK_US.  If that is long, its window is
   halved.  */
void window_note_confirmation (struct pages *p, unsigned place, uint64_t took_us);
/* Notes that PLACE asks for page NUMBER, and whether it nears the end of what was read ahead.  */
void read_on_note (struct pages *p, unsigned place, uint64_t number);
/* Returns the next STORE_READ ahead for PLACE, if it is time for it.  */
bool read_on_next (struct pages *p, unsigned place, struct pages_action *action);

/* --- calls.c ----------------------------------------------------------------------- */

/* Returns one action of a call, if there is any.  */
bool calls_next (struct pages *p, struct pages_action *action);
/* Returns whether PLACE is yet to be asked for CALL, or to answer.  */
bool call_waits_for (const struct pages *p, const struct call *call, unsigned place);
/* Returns whether a FLUSH covers the page.  */
bool calls_flush (const struct pages *p, uint64_t number);
void calls_note_error (struct pages *p, uint64_t number, int32_t error);
/* Records that PLACE has given up all its pages in the range.  */
void range_forget_holder (struct pages *p, uint64_t first, uint64_t count, unsigned place);
/* Asks the clients in the set PLACES to return all their pages.  False: no memory.  */
bool calls_return_all (struct pages *p, uint64_t places);
/* Returns the next LOCK that takes pages from PLACE, which is silent and leaves.  */
bool calls_take_next (struct pages *p, unsigned place, struct pages_action *action);

#endif
