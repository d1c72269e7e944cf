/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One limit for the records of all memory objects of a server.  The engines of any number of
   threads may share it.

   The server itself counts what each object is sure to get: the engine, the map with 4 bytes for
   each page, the first client, and PAGES_OWN_BYTES of records.  The budget counts the rest.

   An engine cannot refuse a true kernel's message, so no allocation fails for the budget.  Instead
   memory is *short* when half of the budget is used, and then engines stop growing:
     - Nothing is read or unlocked ahead, and few pages are at the store.
     - A client that needs more than PAGES_SURE_RECORDS records at once is dropped as silent.
     - If refused pages split a call into many LOCKs, a client gets PAGES_SURE_LOCKS at a time.  Its
       time for all answers counts from the beginning of the call.
     - Each time an object's pages have got into sure_states new states, all kernels must return
       its pages.  That is a *thinning*.  A client's requests are held back until it has answered.
       Another client may pass such a request once, and keeps that page in further thinnings.
       Further thinnings do not ask the clients that are held back.

   A client that joins an object which has others is an *extra* one, and costs PAGES_CLIENT_BYTES.
   One machine's extra clients always leave room for those of other machines: they may use four
   fifths of what the others leave free.  A machine that has PAGES_FEW_CLIENTS at an object is a
   relay or a liar.  It gets further ones there only up to a third, so that memory is not short.
   Records do not count for these shares, or one machine's requests could use up the rest.  So
   earlier records and the clients together can exceed the budget by half.
   The driver also admits the local kernel beyond the budget, because the server needs that kernel
   for its own writes.  */
#ifndef DR_PAGES_BUDGET_H
#define DR_PAGES_BUDGET_H

#include <stdbool.h>
#include <stdint.h>

#define PAGES_SURE_RECORDS 96u /* GNU Mach requests some 50 pages of an object at once */
#define PAGES_SURE_LOCKS 24u
#define PAGES_CLIENT_BYTES (32u << 10) /* so many records, and the driver's own of a client */
#define PAGES_OWN_BYTES (16u << 10)
#define PAGES_FEW_CLIENTS 4u

struct pages_budget
{
  uint64_t used_bytes, max_bytes;
  uint64_t client_bytes; /* the part of used_bytes that extra clients cost */
};

/* The numbers that decide about a new client.  The driver counts the clients, because it may keep
   one long after DROP.  */
struct pages_census
{
  uint32_t clients;        /* of the object */
  uint32_t own_clients;    /* those of them that have the new client's machine */
  uint32_t machine_extras; /* that machine's extra clients, of all objects */
};

/* Returns whether an object may get another client.  */
bool pages_budget_admits (const struct pages_budget *budget, const struct pages_census *census);
/* Count a client that begins, and one that ends, while its object has OTHERS.  */
void pages_budget_join (struct pages_budget *budget, uint32_t others);
void pages_budget_leave (struct pages_budget *budget, uint32_t others);

#endif
