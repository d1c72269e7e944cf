/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Lends open files to caches, and takes their gathered writes: promise_borrow, promise_write.  */
#include "caches.h"

#include <sys/param.h>
#include <hurd_abi.h>

#include "core/cache/promises.h"
#include "io_S.h"
#include "limits.h"
#include "promise_S.h"

#define NS_PER_SECOND UINT64_C (1000000000)
#define TICK_US 10000 /* of the kernel's clock */

static bool
can_be_lent (open_t file)
{
  return S_ISREG (open_node (file)->mode)
         && (file->description->flags & (HURD_O_WRITE | HURD_O_FSYNC)) == HURD_O_WRITE;
}

void
loan_release_room (open_t open)
{
  heap_release (open->loan_bytes);
  server.size.promised_bytes -= open->loan_bytes;
  open->loan_bytes = 0;
}

/* Lends FILE to the cache HOLDER, if a write cannot fail then.  HOLDER 0: to nobody.  The other
   parameters are the results of promise_borrow.  */
static void
lend (open_t file, uint64_t holder, uint64_t *number, uint64_t *stamp, uint64_t *lease_us,
      uint64_t *room_bytes, uint64_t *end)
{
  struct description *description = file->description;
  struct node *node = open_node (file);
  *number = node->number;
  *stamp = 0;
  *lease_us = TMPFS_CACHE_LEASE_MS * 1000;
  *room_bytes = PROMISE_CONTENTS_BYTES;
  *end = node->size + *room_bytes;
  uint64_t bytes = *room_bytes + TMPFS_LOAN_SPARE_BYTES + *end / TMPFS_INDEX_PART,
           now = server_now_us ();
  if (!holder || !can_be_lent (file) || !cache_is_steady (node) || node->text || node->conch
      || file->loan_bytes || *end > TMPFS_FILE_BYTES_MAX
      || (uint64_t)description->offset > node->size || !heap_claim (bytes))
    return;
  file->loan_bytes = bytes;
  server.size.promised_bytes += bytes;
  *stamp = promises_lend (caches.promises, now, holder, node->number);
  if (*stamp)
    {
      description->lacks_writes |= description->lent_stamp != 0;
      description->lent_us = now;
      description->lent_stamp = *stamp;
      node->promised = true;
    }
  else
    loan_release_room (file);
  cache_carry_out (now);
}

kern_return_t
S_promise_borrow (open_t root, mach_port_t reply, mach_msg_type_name_t reply_type, uint64_t number,
                  open_t file, uint64_t *node, uint64_t *stamp, uint64_t *lease_us,
                  uint64_t *room_bytes, uint64_t *end)
{
  error_t error
      = file && !can_be_lent (file) ? HURD_EINVAL : S_promise_owns (root, reply, reply_type, file);
  if (!error)
    lend (file, cache_number_of (number), node, stamp, lease_us, room_bytes, end);
  return error;
}

/* Returns how old the last write of DESCRIPTION's loan is at least; see promise_write.  make would
   miss a write that got too early a time.  */
static uint64_t
certain_age_us (const struct description *description, uint64_t age_us, uint64_t after_us)
{
  uint64_t loan_us = server_now_us () - description->lent_us;

  age_us = MIN (age_us, loan_us - MIN (loan_us, after_us));
  /* Our clock may show only the start of a tick, so a part of one cannot be taken from it.  */
  return age_us - age_us % TICK_US;
}

/* Dates the write that has just ended NODE's loan back by AGE_US.  Nobody has seen the file during
   the loan, so nobody sees its times go backwards.  */
static void
date_back (struct node *node, uint64_t age_us)
{
  uint64_t ns = node->modified.tv_sec * NS_PER_SECOND + node->modified.tv_nsec - age_us * 1000;
  node->modified = node->changed = (struct timespec){ ns / NS_PER_SECOND, ns % NS_PER_SECOND };
}

kern_return_t
S_promise_write (open_t file, mach_port_t reply, mach_msg_type_name_t reply_type, uint64_t number,
                 uint64_t old_stamp, loff_t offset, uint64_t again, uint64_t age_us,
                 uint64_t after_us, const promise_contents_t data, mach_msg_type_number_t bytes,
                 uint64_t *node, uint64_t *stamp, uint64_t *lease_us, uint64_t *room_bytes,
                 uint64_t *end)
{
  vm_size_t written = 0;
  if (!file || !caches.promises)
    return HURD_EOPNOTSUPP;
  struct description *description = file->description;
  bool was_lent = promises_loan_back (caches.promises, cache_number_of (number),
                                      open_node (file)->number, old_stamp);
  /* Opens may have used the heap's reserve meanwhile.  The loan still gets what was kept for
     it.  */
  uint64_t excess = was_lent && heap_counted () > heap.max ? heap_counted () - heap.max : 0;
  if (!promises_lent (caches.promises, open_node (file)->number))
    loan_release_room (file);
  pthread_cond_broadcast (&caches.changed);
  heap.max += excess;
  age_us = was_lent && description->lent_stamp == old_stamp
               ? certain_age_us (description, age_us, after_us)
               : 0;
  error_t error = bytes ? S_io_write (file, reply, reply_type, data, bytes, offset, &written) : 0;
  heap.max -= excess;
  if (written)
    date_back (open_node (file), age_us);
  /* A loan has its room, so its short write to a mapped file has met a lost page.  */
  if (!error && written < bytes)
    error = was_lent && open_node (file)->filemap ? HURD_EIO : HURD_ENOSPC;
  if (error)
    return error;
  if (description->lent_stamp == old_stamp)
    description->lent_stamp = 0;
  lend (file, again ? cache_number_of (number) : 0, node, stamp, lease_us, room_bytes, end);
  return 0;
}
