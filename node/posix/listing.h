/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes a server's answer to dir_readdir apart.  */
#ifndef POSIX_LISTING_H
#define POSIX_LISTING_H

#include "files.h"

#define READDIR_BYTES 8192 /* for one request */
#define ALL_ENTRIES (-1)

/* Makes the SIZE bytes of a server's answer this task's own.  The caller frees them.  False: their
   pager has failed, and they are freed already.  */
bool listing_own (data_t data, size_t size);
/* Sets *ENTRY to the entry at the offset *AT in the SIZE bytes of DATA, and moves *AT behind it.
   False at the end, or if the entry or its name is malformed.  */
bool listing_next (const char *data, size_t size, size_t *at, const struct hurd_dirent **entry);

#endif
