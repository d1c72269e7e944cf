/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All limits of the memory file server.  */
#ifndef TMPFS_LIMITS_H
#define TMPFS_LIMITS_H

#define TMPFS_PAGE_BYTES 4096u
#define TMPFS_ARENA_PAGES 64u /* requested from the kernel at once */
/* A free page stays in memory until its whole arena is free.  Such pages count as used, except for
   one arena's worth and this part of --max-bytes.  */
#define TMPFS_IDLE_PAGES_PART 16u
#define TMPFS_BYTES_MIN (64u << 10) /* of --max-bytes; a far smaller disk could open nothing */
/* --max-bytes can give this part of the machine's memory even while none is spare.  */
#define TMPFS_SMALL_PART 32u
/* A disk asks init for room whenever it has grown or shrunk by a step.  A disk can always hold one
   step.  All disks can step at once, so a step is a part of the disk's contents.  The other two
   numbers give its least size, and its largest part of the memory.  */
#define TMPFS_SIZE_STEP_HELD_PART 32u
#define TMPFS_SIZE_STEP_BYTES_MIN (64u << 10)
#define TMPFS_SIZE_STEP_PART 512u
/* The other disks leave this much for each server, and for its copy of one write.  */
#define TMPFS_SERVER_BYTES (2u << 20)
#define TMPFS_INIT_MS 200u           /* for init's answer */
#define TMPFS_INIT_PAUSE_US 1000000u /* until the next question, if no answer came */
/* Files, and all that the server stores about them and its clients, are limited by --max-bytes.
   main.c chooses its default, or this if the memory is unknown.  */
#define TMPFS_BYTES_MAX_UNKNOWN (256ull << 20)
#define TMPFS_RESERVE_PART 8u       /* of the present size, in addition, for opens and locks */
#define TMPFS_PORT_BYTES 512u       /* roughly the kernel's record of a port */
#define TMPFS_NODE_PORTS_PART 4u    /* of the reserve, for ports that last as long as their files */
#define TMPFS_PAGER_EIGHTHS 2u      /* of the reserve, for one mapped file */
#define TMPFS_ALL_PAGERS_EIGHTHS 3u /* ... and for all */
#define TMPFS_RENAMES_PART 8u       /* of the reserve, for renames in a full file system */
#define TMPFS_PAGER_PAGE_BYTES 4u   /* libpager's record of a page of a mapped file */
/* libpager's records of waiting pages and of further kernels get this part of the machine's memory,
   in addition to --max-bytes.  */
#define TMPFS_PAGERS_PART 8u
#define TMPFS_NODE_BYTES \
  1024u /* roughly a small file; statfs uses it to tell how many more files fit */
#define TMPFS_FILE_BYTES_MAX \
  (64ll << 30) /* a longer file is EFBIG; this limits the index of a sparse file */
#define TMPFS_NAME_BYTES_MAX 255u    /* of one name in a directory */
#define TMPFS_PATH_BYTES_MAX 1023u   /* the length of a string_t */
#define TMPFS_TARGET_BYTES_MAX 4095u /* of a symbolic link */
#define TMPFS_TEXT_COPY_PAGES_MAX \
  16384u /* a longer program that runs cannot be changed, only emptied */
#define TMPFS_CLIMB_STEPS_MAX 1000000u /* of one lookup, to prove that ".." stays below its root */
#define TMPFS_DEPTH_MAX 10000u         /* no directory is moved into a deeper one */
#define TMPFS_LINKS_MAX 0x7fffffffu
#define TMPFS_SYMLINKS_MAX 40u       /* followed in one lookup */
#define TMPFS_LOOKUP_NAMES_MAX 3072u /* in one lookup with its links, for which all others wait */
#define TMPFS_READ_BYTES_MAX (4u << 20)    /* in one reply; longer reads are short */
#define TMPFS_RANDOM_FEW_BYTES (64u << 10) /* a longer read of a random device releases the lock */
#define TMPFS_READDIR_BYTES_MAX (1u << 20) /* in one reply */
#define TMPFS_PASSIVE_BYTES_MAX 16384u     /* of a passive translator's arguments */
#define TMPFS_REPARENTED_DEPTH_MAX 64u     /* roots within roots, which file_reparent makes */
#define TMPFS_IDS_MAX 256u                 /* user or group ids of one open */
#define TMPFS_IDS_FEW 16u /* user and group ids together; more make an open large */
/* The opens of all users other than root get this part of the space in addition; one more is
   ENFILE.  A root that file_reparent has made counts as another open.  */
#define TMPFS_USER_OPENS_PART 16u
#define TMPFS_USER_OPENS_MIN 256u    /* in a small file system */
#define TMPFS_OPEN_BYTES 1024u       /* roughly, with its port */
#define TMPFS_LARGE_OPEN_BYTES 8192u /* with many ids, and the hole that they can leave */
#define TMPFS_USER_PAGERS_PART 32u   /* in addition, for these users' first mapped files */
#define TMPFS_USER_PORTS_PART 64u    /* in addition, for their first watchers and identities */
#define TMPFS_USER_LOCKS_MIN 64u     /* for each of them, even in a full file system */
#define TMPFS_LOCK_BYTES 192u        /* roughly, of a file's first lock or of one that waits */
/* One more is ENOLCK.  An unlock compares all that wait for a file with all locks on it.  Users
   other than root get only a part of the locks and of the watchers: see ids_may_add.  */
#define TMPFS_LOCKS_HELD_MAX 1024u       /* on one file */
#define TMPFS_LOCKS_ALL_MAX 16384u       /* on all files */
#define TMPFS_LOCKS_WAITING_MAX 512u     /* on all files; one more is EUSERS for root */
#define TMPFS_LOCK_OWNERS_MAX 4096u      /* processes that have asked for a lock */
#define TMPFS_LOCK_CYCLE_STEPS_MAX 4096u /* examined when looking for a deadlock */
#define TMPFS_LOCK_CYCLE_OWNERS_MAX 64u
#define TMPFS_CLOSING_US 5000u /* a lock of an open file may be about to end: see await_closing */
#define TMPFS_TRANSLATORS_MAX 4096u     /* active ones; one more is ENOSPC */
#define TMPFS_WATCHERS_MAX 64u          /* of one node; one more is ENOSPC */
#define TMPFS_WATCHERS_ALL_MAX 16384u   /* of all nodes */
#define TMPFS_WATCHERS_PART 32u         /* of the space for files, at most */
#define TMPFS_WATCHER_BYTES 256u        /* roughly the kernel's record of its right */
#define TMPFS_CACHES_MAX 64u            /* on other machines */
#define TMPFS_MACHINE_CACHES_MAX 16u    /* on one of them */
#define TMPFS_PROMISES_MAX 100000u      /* to all of them; one needs some 80 bytes */
#define TMPFS_PROMISE_SPACE_BYTES 2048u /* --max-bytes allows one promise for so many bytes */
#define TMPFS_CACHE_LEASE_MS 5000u      /* a cache answers for so long without asking */
#define TMPFS_CACHE_ANSWER_MS 1000u     /* a cache that needs longer gets no more promises */
#define TMPFS_CACHE_CALM_MS \
  1000u /* a file that a cache had to forget is not promised for so long */
#define TMPFS_CACHE_PAUSE_MS 30000u /* a machine that was lost gets no promises for so long */
#define TMPFS_CACHE_LOAN_MS 60000u  /* for the gathered writes of a cache that answers recalls */
#define TMPFS_CACHE_LOOK_MS 50u     /* a waiting change looks again after this time */
#define TMPFS_CACHE_WAITING_MAX 64u /* such changes of one file; the next get EUSERS */
/* A loan needs memory for its bytes, for the pages that they fill in part, and for the file's
   index, which may double.  The index takes less than this part of the file's size.  */
#define TMPFS_LOAN_SPARE_BYTES (3 * TMPFS_PAGE_BYTES)
#define TMPFS_INDEX_PART 16384u
#define TMPFS_START_MS 60000u        /* lookups wait so long for a passive translator */
#define TMPFS_UNLINK_GOAWAY_MS 2000u /* unlink waits so long for its file's translator to end */
#define TMPFS_CONCH_IDLE_MS 2000u /* a holder of the conch that does nothing for so long loses it */
#define TMPFS_CONCH_WAIT_MS 60000u /* a busy holder loses it when a request has waited so long */
#define TMPFS_THREADS_MAX 256u
#define TMPFS_THREADS_IDLE_MAX 4u
/* So many threads may wait for translators.  The others stay free for all other requests.  */
#define TMPFS_THREADS_BLOCKED_MAX (TMPFS_THREADS_MAX - 16u)
/* If fewer of them are left, the oldest waits end.  */
#define TMPFS_THREADS_SPARE 32u
/* The data of one user's waiting requests gets this part of the machine's memory, for each kind of
   wait.  */
#define TMPFS_WAITING_DATA_PART 32u
/* Users other than root get this part of the server's time together, and can be so far ahead of it.
   The recent ones divide it.  Users whose ids are equal modulo TMPFS_REST_GROUPS are one.  */
#define TMPFS_USER_TIME_PERCENT 75u
#define TMPFS_USER_LEAD_US 100000u
#define TMPFS_USER_RECENT_US 500000u
#define TMPFS_REST_GROUPS 251u
#define TMPFS_THREAD_STACK_BYTES (64u << 10)
#define TMPFS_REQUEST_BYTES_MAX \
  (32u << 10) /* without out-of-line data; the kernel refuses a longer request */
#define TMPFS_RAMDISK_PIECE_BYTES (256u << 10)
/* A sync leaves a file's pages mapped if they are few, or less than this part of the free
   memory.  */
#define TMPFS_SYNC_FEW_PAGES 256u
#define TMPFS_SYNC_FREE_PART 4u
/* The server takes the pages of writable mappings back while less than this is free.  init ends
   programs only below 16 %.  */
#define TMPFS_CACHED_SHORT_PERCENT 19u
/* When the last mapping ends, the kernel returns all pages at once.  Its messages need this part of
   their size, which must be free in addition.  */
#define TMPFS_CACHED_MESSAGES_PART 4u
#define TMPFS_CACHED_PART 64u /* of the memory may stay; the disks share it by their contents */
#define TMPFS_CACHED_FEW_BYTES (64u << 10) /* of one file; they stay */
#define TMPFS_CACHED_LOOK_US 50000u        /* between two looks at the free memory */
/* libpager needs at most about this time for its record of one page in a sync.  A sync of more than
   so many pages counts with that in its user's time.  */
#define TMPFS_SYNC_PAGE_NS 250u
#define TMPFS_SYNC_FREE_PAGES 4096u
#define TMPFS_SYNC_AGAIN_US 1000000u /* between two syncs of a file for which nobody waits */
/* A sync of everything waits so long for its files, and as long for its translators.  Each of them
   can be silent, and nobody shall have to wait for all to shut the machine down.  */
#define TMPFS_SYNCFS_US 60000000u
#define TMPFS_SYNCFS_FILE_US 1000u    /* count in its user's time, for each writably mapped file */
#define TMPFS_SYNCFS_PAUSE_US 100000u /* before a busy translator is asked again */

#endif
