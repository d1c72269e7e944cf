/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Files as memory objects.

   The first io_map of a file makes its pager (libpager), which ends when no kernel has the file
   mapped any more.  A lock can keep it longer (filemap_follow_locks).  The store has all data of
   the file, and kernels have copies of pages.  While there is a pager:

    - Before a client reads the file, the pages that kernels have changed are written to the store.
    - A client's write goes through a mapping of the server's own.  So the pager takes the old page
      away from all kernels.  The store has the new page before the write returns.

   Both may have to wait for kernels on other machines.  The server's lock is released meanwhile,
   and only one request at a time changes a mapped file.  The pager's threads take the lock only
   while they copy pages.

   The caller has the server's lock in all these functions.  Those marked WAITS release it for a
   while; the caller keeps its reference to NODE.  */
#ifndef TMPFS_FILEMAP_H
#define TMPFS_FILEMAP_H

#include "objects.h"

/* Starts the threads that serve the kernels' requests.  */
error_t filemap_start (void);

/* Gets a memory object for the regular file NODE.  *RIGHT is a new send right of the caller's.  If
   WRITABLE, mappings of the object can be written.  A new pager counts for the user with IDS.  */
error_t filemap_right (struct node *node, const struct ids *ids, bool writable, mach_port_t *right);

/* Gets a memory object for running NODE as a program.  *RIGHT is a new send right of the caller's.
   The object's contents never change: before NODE changes, the object gets a copy of the old
   contents.  If there is no room for that, the change fails with HURD_ETXTBSY.  */
error_t filemap_text (struct node *node, const struct ids *ids, mach_port_t *right);

/* Notes that a client may keep NODE's contents as long as NODE's times stay the same.  Kernels
   write to a mapped file without a request, so from now on each writable memory object sets the
   change time.  HURD_EBUSY if NODE has such an object now.  */
error_t filemap_confirm (struct node *node);

/* Writes the pages in this range that kernels have changed to the store.  WAITS.  HURD_EUSERS if
   too many requests wait; HURD_EIO if a page was lost with a kernel.  */
error_t filemap_sync (struct node *node, uint64_t offset, uint64_t bytes);
/* The same for the whole file.  It also serves clients that do not ask to wait.  Their syncs
   could otherwise make a kernel send pages faster than its link takes them.  */
error_t filemap_sync_all (struct node *node);
/* Tells whether IDS may sync NODE without having it open.  A sync delays the file's writers, so
   only the owner may, and users who may write.  */
bool filemap_may_sync (const struct node *node, const struct ids *ids);
/* Calls filemap_sync_all for each file that IDS may sync; NULL may sync all.  Leaves out files
   without a name, whose data ends with their last user.  One of them is the clock's wired page,
   which the kernel would never return.
   Returns the first error; HURD_ETIMEDOUT if files were left after TMPFS_SYNCFS_US.  Their kernels
   are still asked, at most once in TMPFS_SYNC_AGAIN_US.  */
error_t filemap_sync_everything (const struct ids *ids);
/* Returns a number that grows whenever a kernel is lost that may have changed NODE.  A kernel
   counts only when it has heard of its loss.  Until then its programs can lose further changes, and
   *GO_ON is true.  GO_ON may be NULL.  */
uint32_t filemap_losses (const struct node *node, bool *go_on);

/* Call this when NODE may have got its first lock, or lost its last one.  As long as a file
   has some lock, its lost pages stay errors even if no kernel maps it.  A dropped kernel's
   programs can keep their locks.  SQLite takes such a lock as proof that the shared pages are
   valid, and would overwrite committed transactions.  */
void filemap_follow_locks (struct node *node);

/* Between these two calls no other request changes the size or the data of NODE.
   filemap_begin_change WAITS, and has the errors of cache_break.  Without a pager
   both do nothing, and *MAP is NULL.  */
error_t filemap_begin_change (struct node *node, struct user_pager_info **map);
void filemap_end_change (struct user_pager_info *map);
/* Like node_write and node_set_size, but with the Hurd's errors.  MAP comes from
   filemap_begin_change.  WAITS, unless MAP is NULL.  After HURD_EUSERS the file is unchanged.  */
error_t filemap_write (struct user_pager_info *map, struct node *node, uint64_t offset,
                       const void *data, size_t bytes, size_t *written);
error_t filemap_set_size (struct user_pager_info *map, struct node *node, uint64_t size);
/* Returns the size of NODE for requests that read.  While a request writes behind the end, its data
   does not count yet.  While a request shortens NODE, the new size counts already.  */
uint64_t filemap_size (const struct node *node);

/* Counts since the server's start.  */
struct filemap_counts
{
  uint64_t maps;                /* files that have a pager now */
  uint64_t pages_out, pages_in; /* sent to kernels, and returned by them with changes */
};
extern struct filemap_counts filemap_counts;

#endif
