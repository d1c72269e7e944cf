/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The state of a mapped file.  filemap.c keeps it, and pager.c has the functions that libpager
   calls to read and write the file's pages.  */
#ifndef TMPFS_PAGER_H
#define TMPFS_PAGER_H

#include <hurd/pager.h>

#include "limits.h"
#include "objects.h"

/* The state that libpager keeps for a pager.  NODE points to it as long as the pager lives:
   libpager calls pager_clear_user_data, which clears that pointer, before it frees the pager.  */
struct user_pager_info
{
  struct node *node; /* one reference */
  /* For a running program: the file, with one reference.  NODE is its copy, and has no pages of its
     own until the file changes.  */
  struct node *source;
  struct pager *pager;
  uint64_t claimed;        /* bytes of memory that the pager may need, as heap.h counts them */
  uint64_t reserve_bytes;  /* those of them that came from the reserve */
  struct account *account; /* of the user who has mapped the file first, or NULL */
  uint64_t charged;        /* bytes in that account */
  uint64_t unawaited_us;   /* the earliest time for the next sync for which nobody waits */
  uint64_t supplied_bytes; /* sent to kernels since cached_pages.c took all pages back */
  bool writable;           /* kernels may have changed pages */
  bool keeps_losses;       /* with a reference to the pager; see filemap_follow_locks */
  bool changing;           /* a request is changing the file, see filemap_begin_change */
  /* While that request changes bytes at the end of the file, readers get only this size.  */
  uint64_t readable_size;
  bool hides_end;
  unsigned waiting;                     /* requests that wait for kernels, or for another request */
  struct user_pager_info *next, **link; /* links all of them */
};

static inline uint64_t
page_end (uint64_t offset)
{
  return (offset + TMPFS_PAGE_BYTES - 1) & ~(uint64_t)(TMPFS_PAGE_BYTES - 1);
}

/* The caller of the following functions has the server's lock.  */

/* ---- cached_pages.c */
/* Call this when kernels have got pages of MAP, or may write them from now on.  */
void cached_pages_watch (const struct user_pager_info *map);

/* ---- filemap.c */
/* Returns the first of all mapped files, or NULL.  */
struct user_pager_info *filemap_first (void);
/* Returns MAP's pager with a reference, so that it lives while the lock is released.  NULL if there
   is none, or if it is about to end: then no kernel has changed pages.  */
struct pager *filemap_ref_pager (const struct user_pager_info *map);
/* Drops that reference, perhaps the last one.  */
void filemap_drop_pager (struct pager *pager);
/* Counts the memory that MAP may need for a file of SIZE bytes.  False: there is no more.  */
bool filemap_claim (struct user_pager_info *map, uint64_t size);
/* Returns a new send right to the memory object; null if MAP is null, or its pager is about to end.
   After a failure MAP may be gone.  */
mach_port_t filemap_send_right (struct user_pager_info *map, bool writable);
/* Gives running programs the old contents, before NODE's data or size changes.  If EMPTIED, NODE
   loses all its pages anyway, so they are moved and not copied.  They count for the user who has
   mapped the program.  That user's quota must not stop the writer, so it binds only later maps.  */
error_t filemap_leave_text (struct node *node, bool emptied);

#endif
