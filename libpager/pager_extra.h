/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Additions of this libpager to the Hurd's <hurd/pager.h>.  */
#ifndef _HURD_PAGER_EXTRA_
#define _HURD_PAGER_EXTRA_

#include <stdint.h>
#include <hurd/pager.h>

#define PAGER_HOLD_US 2000 /* how long a kernel keeps a page at least */
/* A kernel that owes an answer for longer is dropped, unless it is returning changed pages.  The
   time in which the server's machine is out of memory does not count, up to 12 such limits.  */
#define PAGER_KERNEL_ANSWER_MS 10000
/* A machine that may only read must pause when it has kept writers waiting for this part of that
   time, in all.  It returns the object's pages, and gets none for a third of their wait.  */
#define PAGER_DEBT_PART 10
#define PAGER_OWN_BYTES (64u << 10) /* see pager_set_budget */
#define PAGER_AHEAD_PAGES 256       /* most pages that are read at once */
#define PAGER_RUN_PAGES 64          /* most pages that pager_read_pages is asked for */

/* Changes these values for pagers that are created later.  HOLD_US 0: no minimum.  AHEAD_PAGES 1:
   no reading ahead.  Call it before the first pager is created.  */
void pager_set_defaults (uint64_t hold_us, unsigned limit_ms, unsigned ahead_pages);

/* Limits the memory for the records of all pagers to about BYTES; by default there is no limit.
   The server must count the rest itself: PAGER_OWN_BYTES for each pager, and 4 bytes for each page
   of its object.  When half of BYTES is used, nothing is read ahead, and a client that waits for
   more pages than a true kernel does is dropped.  Further kernels of objects that have one share
   BYTES, also if that half is in use.  The local kernel is never refused, and may exceed BYTES by
   32 KiB for each object.  Call it while no pager is in use.  */
void pager_set_budget (uint64_t bytes);

/* Optional callback.  Reads LENGTH bytes at OFFSET, of which at least the first page was requested.
   Set *BUF to the address of memory from vm_allocate, which the library takes over.  Set *READ to
   the number of bytes read, in whole pages from the beginning.  The library reads the rest with
   pager_read_page.  *WRITE_LOCK is for all pages.  EOPNOTSUPP: nothing was read.  */
error_t pager_read_pages (struct user_pager_info *upi, vm_offset_t offset, vm_size_t length,
                          vm_address_t *buf, vm_size_t *read, int *write_lock);

/* Handles INP if it is a message to a memory object, or a notification to a pager.  Otherwise
   returns 0.  For a server that receives for the bucket itself, without pager_start_workers.  It
   does not wait.  */
int pager_demuxer (mach_msg_header_t *inp, mach_msg_header_t *outp);

/* Tells whether a page within LENGTH bytes at OFFSET was lost with a kernel.  The store has only an
   old version of such a page.  */
int pager_has_lost (struct pager *pager, vm_offset_t offset, vm_size_t length);

/* While KEEPS, lost pages stay errors even if no kernel uses the object.  A program that has seen
   the lost data may still rely on it, as the holder of a lock does.  The caller needs a reference
   to PAGER meanwhile, because the losses end with it.  */
void pager_keep_losses (struct pager *pager, int keeps);

/* Numbers since the pager was created.  */
struct pager_statistics
{
  /* messages from kernels */
  uint64_t inits, terminates, requests, unlocks, returns, locks_completed, supplies_completed,
      changes_completed;
  /* messages to kernels */
  uint64_t readies, supplies, refusals, locks, changes, destroys;
  uint64_t pages_supplied, pages_returned;
  uint64_t pages_read, pages_written, pages_unlocked; /* by callbacks */
  uint64_t reads, writes;                             /* as runs of pages */
  uint64_t record_bytes;  /* the memory that the pager's records take now */
  uint64_t lost_clients;  /* kernels that died, or did not answer in time */
  uint64_t lost_writers;  /* those of them that could write a page, and may have changed it */
  uint64_t faults;        /* messages that broke the protocol */
  uint32_t clients;       /* at this moment */
  uint32_t local_clients; /* those of them that netmsg has not announced as remote */
  /* Lost writers on other machines that have not heard of it yet.  Their changes are lost, too.  */
  uint32_t lingering_writers;
};
/* Stores the numbers of PAGER in *STATISTICS.  pager_clear_user_data may still call this.  */
void pager_get_statistics (struct pager *pager, struct pager_statistics *statistics);

/* Returns the number of messages between the pager and kernels in both directions, without those
   that begin or end a mapping (init, ready, terminate, destroy).  */
uint64_t pager_messages (const struct pager_statistics *statistics);

#endif
