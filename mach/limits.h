/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits and times of the layer over mach_msg.  The end of a name is the unit.  */
#ifndef DR_MACH_LIMITS_H
#define DR_MACH_LIMITS_H

#define RECEIVE_BYTES_MAX (64u << 20) /* inline part of a message; a longer message is destroyed */
#define STOW_RIGHTS_MAX 100           /* in one message, which must fit twice into a page */
#define ROOM_SPARE_BYTES (128u << 10) /* the kernel rounds up what it allocates for a message */
#define NO_BUFFER_PAUSE_US 500000     /* between tries; the kernel prints a line for each failure */
#define NO_MEMORY_PAUSE_NS 10000000   /* pause before the next try after a lack of memory */
#define BRIDGE_CLOSE_TRIES_MAX 1000 /* markers that wait for a closing proxy's last notification */

/* A reading of the clock serves for so long at most.  */
#define CLOCK_EXACT_US 1000
#define CLOCK_ROUGH_US 20000
#define CLOCK_CYCLES_PER_US 500 /* of the slowest processor */

/* Threads.  */
#define WORKERS_IDLE_MAX 4     /* idle threads that a pool keeps */
#define BRIDGE_CALLERS_MAX 512 /* calls that may block in the kernel at once */

/* Messages for which their port or the kernel has no room.  Each has a thread that waits for room,
   up to a limit.  The others are tried again and again.  */
#define BRIDGE_SENDERS_MAX 256
#define BRIDGE_UNORDERED_MAX 256      /* requests of one peer that wait for a thread out of order */
#define BRIDGE_THREAD_RIGHTS_MAX 16   /* most rights in the body of a message that a thread sends */
#define BRIDGE_ASKING_RIGHTS_MAX 1500 /* ... except requests for the driver's consent, together */
#define BRIDGE_PEER_ASKING_RIGHTS_MAX \
  1100                              /* those of one peer: a process has up to 1024 descriptors */
#define BRIDGE_KEPT_RIGHTS_MAX 6000 /* in messages that the driver has taken */
#define BRIDGE_ROOM_US 20000        /* interval between tries */
#define BRIDGE_ROOM_TRIES_MAX 64    /* messages in one round of tries */
#define BRIDGE_ROOM_PART 4          /* one peer's tries in vain may take this part of the time */
#define BRIDGE_ROOM_PAUSE_US_MAX 2000000 /* one try delays the next by so long at most */

/* Messages that the driver sends on without the bridge.  One of them may have so many rights.  So
   may all together that wait for room.  */
#define FORWARDED_RIGHTS_MAX BRIDGE_PEER_ASKING_RIGHTS_MAX

/* Messages whose out-of-line memory may wait for a pager.  */
#define BRIDGE_TOUCHERS_MAX 512           /* threads that wait for such memory */
#define BRIDGE_PREPARERS_MAX 512          /* further ones, for messages that need no pager */
#define BRIDGE_TOUCHER_US 10000000        /* how long a toucher may hold up others */
#define BRIDGE_TOUCHER_LOOK_US 1000000    /* interval between looks for others, after that */
#define BRIDGE_MEMORY_US 500000           /* how long one may hold up a memory object */
#define BRIDGE_ANONYMOUS_LOOKS_MAX 3      /* further looks before anonymous memory is given up */
#define BRIDGE_TOUCHED_RIGHTS_FEW 16      /* an ordinary message has no more */
#define BRIDGE_TOUCHED_RIGHTS_SPARE 1024  /* of the next limit, for ordinary messages only */
#define BRIDGE_TOUCHED_RIGHTS_MAX 8192    /* most rights in all of these messages together */
#define BRIDGE_TOUCH_US 30000             /* how long the receive thread itself waits */
#define BRIDGE_LATE_US 5000               /* a pager that takes longer is slow */
#define BRIDGE_WARY_US 10000000           /* after a slow pager, touchers wait for all pagers */
#define BRIDGE_STRANDED_MAX 8             /* also while so many former receive threads wait */
#define RESIDENT_SHORT_BYTES (128u << 10) /* memory up to this size is always copied */
#define ANONYMOUS_LOOKS_MAX 16            /* regions and objects of anonymous memory */

/* The memory of all messages that have not left this machine yet.  */
#define BRIDGE_HELD_MESSAGES_MAX 2          /* in messages of the greatest length */
#define BRIDGE_HELD_BYTES_FEW (128u << 10)  /* always taken; a kernel returns no more at once */
#define BRIDGE_HELD_BYTES_SHORT (16u << 20) /* no more is taken while memory is short: */
#define BRIDGE_SHORTAGE_PART 6              /* less than this part of it is free */

/* A peer's message is long if it exceeds this part of the memory.  Its copy may not cause such a
   shortage.  */
#define BRIDGE_LONG_PART 32

/* Messages of peers that nobody may have received (unread.h).  */
#define UNREAD_SHORTAGE_PART 3    /* they count while less than this part of the memory is free */
#define UNREAD_MEMORY_PART 10     /* those of one peer may then use this part of the memory */
#define UNREAD_WAITING_PART 4     /* with less free, those that wait in the engine count too */
#define UNREAD_SEVERE_PART 5      /* with less free, their neighbours in the heap count too */
#define UNREAD_HEAP_NEIGHBOURS 31 /* musl's malloc frees up to 32 blocks only together */
#define UNREAD_LOOK_BYTES (1u << 20) /* of messages between two looks at the free memory */
#define UNREAD_PORT_BYTES 256        /* the kernel's record of a port */
#define UNREAD_PORTS_MAX 64          /* ports whose messages are counted apart, for each peer */
#define UNREAD_FADING_PART 32        /* each message takes this part off its port's count */
/* In a severe shortage, all peers share one UNREAD_MEMORY_PART.  Each may still use this part.  */
#define UNREAD_ASSURED_PART 64
/* In a severe shortage, a session's ports count too, beyond those of two full file caches.  */
#define UNREAD_PORTS_FEW 16384u
#define UNREAD_PORT_RECORD_BYTES 1024
/* In a shortage, so many bytes of waiting messages may outlive a peer's sessions.  */
#define UNREAD_LEFTOVER_BYTES (1u << 20)

/* Rounds (bridge_rounds.c).  So many proxies end or close between two rounds.  A round closes as
   many.  */
#define PROXIES_DEPARTURES_MAX 128
#define PROXIES_DOOMED_MAX (1u << 17) /* with more doomed ports, the oldest ends without a round */
#define BRIDGE_ROUND_US 20000         /* a round ends doomed ports for this long */
#define BRIDGE_HURRY_US 1000000       /* between two rounds, for the end of ports that tasks hold */

/* Memory objects.  */
#define BRIDGE_LOST_OBJECTS_MAX 4 /* objects whose lost memory is discarded at once */
#define PAGER_ANSWER_MS 2000  /* how long a pager may take to say whether it serves many kernels */
#define STAND_IN_WAIT_MS 5000 /* in all, for a pager that may be none, or a third node's port */
#define STAND_IN_LOOK_MS 100  /* between a stand-in's looks at them */

#define PAGER_WAIT_LOOK_US 1000000 /* between two looks at the touches of pager_waits.h */
#define PAGER_WAIT_LOOKS 10        /* after which a touch is late */
#define PAGER_WAIT_READ_LOOKS 2    /* the same for a vm_read */
#define PAGER_WAIT_WRITE_LOOKS 60  /* the same for returned pages, whose changes are then lost */

/* The range that a remote pager may name in one message.  The kernel looks at each of its pages,
   and runs nothing else meanwhile.  */
#define PAGER_LOCK_BYTES_MAX (4ull << 30)
#define PAGER_ANSWER_BYTES_MAX (16ull << 20)

/* Long lock requests of one peer (walks.h).  */
#define WALKS_FEW_PAGES 4096 /* a request for no more is not long */
#define WALKS_PART 4         /* they may take this part of the time */
#define WALKS_PAGE_NS 150    /* that a slow machine needs for one page */
#define WALKS_LOOK_US 100000 /* a waiting request looks so often whether the last one was faster */

/* Supplied pages lie below this offset.  Pages share a hash chain of the kernel if their distance
   is a multiple of the machine's memory, and freeing a chain takes quadratic time.  */
#define PAGER_OFFSET_BYTES_MAX (1ull << 40)

/* Work after which a peer's further messages rest, so that netmsg serves the others.  */
#define REST_AFTER_ITEMS 2048  /* messages, regions, rights and new proxies in one bridge_run */
#define REST_AFTER_PAGES 32768 /* listed by the checks of pagers' messages */
#define REST_US 10000

/* The kernel returns this many bytes at once when other machines' objects have too many dirty
   pages.  */
#define DIRTY_RETURN_BYTES (8u << 20)
#define DIRTY_STUCK_US 1000000       /* between tries, if an object's pages cannot be returned */
#define DIRTY_SPARE_BYTES (1u << 20) /* the other objects may then keep so many in any case */

/* Pages that netmsg takes out of memory.  */
#define FLUSHERS_MAX 64                   /* threads for that; each may wait for a wired page */
#define FLUSHES_PENDING_MAX 4             /* of these threads for one object */
#define FLUSH_WAIT_MS 100                 /* for one of these threads */
#define SAVE_TRIES 10                     /* for each object at a sync, FLUSH_WAIT_MS apart */
#define RETURN_RUN_BYTES_MAX (128u << 10) /* of dirty pages in one call */
#define SHRINK_PIECE_BYTES (16u << 20)    /* in one call, if the kernel cannot list the pages */
#define SHRINK_BYTES_MAX (64ull << 30)    /* in all of these calls for one list */
#define SHRINK_PAGES_MIN 64               /* a call that takes out fewer has wasted its time */
#define SHRINK_WASTE_US 500000            /* one object may waste so much at once, */
#define SHRINK_WASTE_PART 10              /* and this part of all time in the long run */

/* The history of an object's pages.  */
#define RANGES_MAX 64                  /* of answered pages, and of refused ones */
#define REFUSED_BYTES_MAX (256u << 20) /* then netmsg asks the kernel which are still refused */

/* Objects that may have a refused page.  */
#define REFUSALS_LOOK_MS 100           /* between looks at them */
#define REFUSALS_LISTED_PAGES_MAX 4096 /* a larger one is listed only after its last mapping */
/* netmsg leaves a refused page to the programs for so many more looks.  If a program takes the page
   just before netmsg does, netmsg must wait for a peer's pager.  */
#define REFUSALS_PEER_LOOKS 50

/* Things that are kept for reuse.  */
#define PROXIES_SPARE_MAX 64 /* ports of finished send-once proxies */
/* A block of 100 pages or more can take the kernel below its minimum of free pages without waking
   the pageout daemon.  All allocations would then wait for ever.  */
#define UNCLEARED_BYTES_MIN (128u << 10) /* of uncleared_allocate */
#define UNCLEARED_BYTES_MAX (256u << 10)
#define MEMORY_SPARES_MAX 12                     /* buffers of memory_new, */
#define MEMORY_SPARE_BYTES_MAX (1048576 + 65536) /* none longer than this */

/* Dead-name requests.  A request is delayed, so a death is noticed later by that time.  */
#define WATCHES_MAX 1024u /* names that wait for their request */
#define WATCH_AFTER_US 40000

#endif
