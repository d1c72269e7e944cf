/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Decides what a user may do with a node.  User 0 may do everything.  It calls nothing of Mach's,
   so that it can be tested on the host.  */
#ifndef TMPFS_ACCESS_H
#define TMPFS_ACCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "store.h"

/* The user and group ids of an open file.  Counted, and never changed.  */
struct ids
{
  uint32_t references;
  uint32_t payer; /* requests with these ids count for that user's time and threads */
  uint32_t user_count, group_count;
  uint32_t *users; /* both arrays are in the same memory as this struct */
  uint32_t *groups;
};

enum { MAY_EXECUTE = 1, MAY_WRITE = 2, MAY_READ = 4 };

/* Makes a set of ids; the caller owns the reference.  NULL if there is no memory, or if there are
   more than TMPFS_IDS_MAX.  */
struct ids *ids_make (const uint32_t *users, uint32_t user_count, const uint32_t *groups,
                      uint32_t group_count);
/* Like ids_make, but keeps only those of the wanted ids that HELD has.  User 0 may have any.
   IDS_READER stays if HELD has it.  A user who asks for it and for user 0 keeps all of HELD.
   IDS_READERS stays too, and anybody may ask for it.  The payer stays, unless no quota binds
   HELD.  */
struct ids *ids_restrict (struct ids *held, const uint32_t *users, uint32_t user_count,
                          const uint32_t *groups, uint32_t group_count);
struct ids *ids_ref (struct ids *ids);
void ids_drop (struct ids *ids);

bool ids_have_user (const struct ids *ids, uint32_t user);
bool ids_have_group (const struct ids *ids, uint32_t group);
bool ids_are_root (const struct ids *ids);

/* HURD_UID_READER.  It is the first user, so all that has it counts for one user's quotas.  */
#define IDS_READER 0xffffffffu
/* HURD_GID_READERS.  Ids with this group own no file, and may write only to character devices.  */
#define IDS_READERS 0xffffffffu
bool ids_only_read (const struct ids *ids);
/* Tells whether IDS are root's, without these two marks.  No quota binds them.  */
bool ids_are_unlimited (const struct ids *ids);

/* The payer for ports that translators have for "..".  All users send requests to these.  */
#define IDS_PARENTS 0xfffffffeu
enum { IDS_NOBODY = 65534 };
/* Returns the first user of IDS.  IDS_NOBODY: IDS is NULL, or has no user.  */
uint32_t ids_user (const struct ids *ids);

/* The use of a table that all users share.  */
struct share
{
  unsigned own, all; /* entries of one user, and of all users */
};
/* Tells whether IDS may add an entry to a table that has room for MOST.  Half of it is for
   administrators.  Another user leaves a quarter of the free rest to the next one.  */
bool ids_may_add (const struct ids *ids, struct share share, unsigned most);

/* Returns the MAY_* bits that IDS have on NODE.  */
unsigned access_allowed (const struct node *node, const struct ids *ids);
int access_check (const struct node *node, const struct ids *ids,
                  unsigned wanted);                                      /* 0 or EACCES */
int access_check_owner (const struct node *node, const struct ids *ids); /* 0 or EPERM */
/* Tells whether IDS may give NODE a further name.  Returns 0 or EPERM.  A name in another directory
   can bring NODE into the reach of other ids.  So IDS must own NODE, unless it is a regular file
   that they may read and write.  Linux's protected_hardlinks is similar.  */
int access_check_link (const struct node *node, const struct ids *ids);
/* Tells whether IDS may remove the name of NODE from DIRECTORY.  Returns 0, EACCES, or EPERM if the
   directory is sticky.  */
int access_check_remove (const struct node *directory, const struct node *node,
                         const struct ids *ids);

#endif
