/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The tree of nodes: files, directories, symbolic links and devices.

   The store knows no ports, no locks and no users, so it can be tested on the host.  The caller has
   the lock that guards it.  Functions return 0 or an error of <errno.h>.  */
#ifndef TMPFS_STORE_H
#define TMPFS_STORE_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/stat.h>
#include <time.h>

#include "directory.h"
#include "pages.h"

struct record_locks;
struct user_pager_info;
struct store;

struct node
{
  uint64_t number; /* st_ino; never used for another node */
  uint32_t mode;   /* type and permissions */
  uint32_t uid, gid, author, flags;
  uint32_t links;      /* names (for a directory also "." and the ".." of children) */
  uint32_t references; /* all other reasons to keep the node, see node_ref */
  uint32_t opens;      /* references by opens; while there are some, a directory keeps its holes */
  struct node *parent; /* of a directory, one reference; NULL for the root */
  struct timespec accessed, modified, changed;
  uint64_t size;   /* in bytes; for a symbolic link the length of its target */
  uint64_t device; /* of a device, as makedev returns it */
  union
  {
    struct file_pages pages;
    struct directory names;
    char *target;
    struct
    {
      int64_t read_ns, written_ns;
    } pipe; /* the server's: the last times that fifo_update_times has taken over */
  };
  char *passive; /* the arguments of the passive translator; each ends with a zero byte */
  uint32_t passive_bytes;
  uint32_t translator; /* the server's: the control port of the active translator, or 0 */
  uint32_t identity;   /* the server's: the port that io_identity returns, or 0 */
  uint32_t address;    /* the server's: the address port of a local socket, or 0 */
  struct account *identity_account; /* the server's: counts that identity; or NULL */
  struct record_locks *locks;       /* the server's: locks of file_record_lock, or NULL */
  struct record_locks *flocks;      /* the server's: locks of file_lock, or NULL */
  struct user_pager_info *filemap;  /* the server's: the pager, if the file is mapped, or NULL */
  struct user_pager_info
      *text;                /* the server's: the pager for programs that run this file, or NULL */
  uint32_t losses;          /* the server's: filemap_losses of earlier pagers */
  bool promised;            /* the server's: a cache on another machine may know this node */
  bool confirmed;           /* each change needs a new change time; see filemap_confirm */
  struct open *conch;       /* the server's: the only port that may write now, or NULL */
  struct watcher *watchers; /* the server's: they get notices of changes; or NULL */
  /* The server's: the list of the directories whose entries a cache may know.  */
  struct node *next_listed, **listed_at;
};

/* A change of a node that has watchers.  */
struct change
{
  enum {
    CHANGE_NEW_NAME,
    CHANGE_NAME_REMOVED,
    CHANGE_NAME_REPLACED,
    CHANGE_WRITTEN,
    CHANGE_LONGER,
    CHANGE_SHORTER,
    CHANGE_ATTRIBUTES,
  } kind;
  const char *name; /* of the first three kinds, LENGTH bytes long; otherwise NULL */
  size_t length;
  uint64_t start, end; /* of the written bytes; or END is the new size */
};

struct store
{
  struct page_pool pool;
  struct node *root; /* the store has one reference */
  uint64_t next_number;
  uint64_t nodes;
  struct timespec (*now) (void);
  /* Called before a node is freed.  The server frees its own members of the node then.  */
  void (*dying) (struct store *store, struct node *node);
  void (*tell) (struct node *node, const struct change *change); /* the server sets it */
};

/* Makes the root.  DYING may be NULL.  Returns 0 or ENOMEM.  */
int store_init (struct store *store, const struct page_source *source, uint64_t bytes_max,
                struct timespec (*now) (void),
                void (*dying) (struct store *store, struct node *node));
/* Frees all nodes.  Nobody else may have a reference.  */
void store_free (struct store *store);

void node_ref (struct node *node);
/* Drops a reference.  A node without references and links is freed.  */
void node_drop (struct store *store, struct node *node);
void node_opened (struct node *node);                      /* takes a reference */
void node_closed (struct store *store, struct node *node); /* drops it */
/* Closes the holes among the entries of DIRECTORY, unless a cache knows it.  That renumbers the
   entries, so no open may have a position in the listing.  */
void node_compact (struct node *directory);

/* Makes a node without a name, with one reference for the caller.  MODE contains the type.  */
int node_make (struct store *store, uint32_t mode, uint32_t uid, uint32_t gid, struct node **made);
/* Returns ENAMETOOLONG or ENOSPC if a link's target of LENGTH has no room; otherwise 0.  */
int node_check_target (size_t length);
int node_set_target (struct node *node, const char *target, size_t length);
/* Returns E2BIG or ENOSPC if a passive translator of BYTES has no room; otherwise 0.  */
int node_check_passive (size_t bytes);
/* The caller has asked node_check_passive.  */
int node_set_passive (struct node *node, const char *arguments, size_t bytes);
/* Sets the size of a regular file.  A larger size makes a hole.  Returns 0 or EFBIG.  */
int node_set_size (struct store *store, struct node *node, uint64_t size);
/* Writes as much as there is room for.  *WRITTEN is less than BYTES after an error (ENOSPC, EFBIG),
   or if the write reached the largest size of a file.  */
int node_write (struct store *store, struct node *node, uint64_t offset, const void *data,
                size_t bytes, size_t *written);
/* Makes pages for these bytes, so that they can be written later, and makes the file longer if
   necessary.  *RESERVED and the errors are as in node_write.  */
int node_reserve (struct store *store, struct node *node, uint64_t offset, size_t bytes,
                  size_t *reserved);
/* Tells NODE's watchers of a write, and sets its times.  LONGER: the write has made NODE longer.
   node_write and node_reserve do this themselves.  */
void node_written (struct store *store, struct node *node, uint64_t offset, size_t bytes,
                   bool longer);
uint64_t node_blocks (const struct node *node); /* in blocks of 512 bytes, like st_blocks */

/* Names.  NAME has LENGTH bytes.  Functions that make or remove a name refuse "." and ".." with
   EINVAL.  A node that is returned has no reference for the caller.  */
struct node *store_find (const struct node *directory, const char *name, size_t length);
int store_make (struct store *store, struct node *directory, const char *name, size_t length,
                uint32_t mode, uint32_t uid, uint32_t gid,
                struct node **made); /* without a reference for the caller */
int store_link (struct store *store, struct node *directory, const char *name, size_t length,
                struct node *node);
int store_unlink (struct store *store, struct node *directory, const char *name, size_t length);
int store_rmdir (struct store *store, struct node *directory, const char *name, size_t length);
/* If EXCLUSIVE, an existing new name is EEXIST.  */
int store_rename (struct store *store, struct node *from, const char *old_name, size_t old_length,
                  struct node *to, const char *new_name, size_t new_length, bool exclusive);
/* Exchanges what two names lead to.  */
int store_exchange (struct store *store, struct node *one, const char *name, size_t length,
                    struct node *other, const char *other_name, size_t other_length);
void node_changed (struct store *store, struct node *node); /* sets the time of the last change */

#endif
