/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits and times of netmsg.  The end of a name is the unit.  */
#ifndef NETMSG_LIMITS_H
#define NETMSG_LIMITS_H

/* The configuration.  Sizes of texts include the final NUL.  */
#define PEERS_MAX 1024
#define PEER_NAME_BYTES 64
#define PEER_ADDRESS_BYTES 128
#define PEER_USER_BYTES 64
#define PEER_GROUPS_MAX 64 /* of that user; a peer gets no further ones */
#define PEER_PATH_BYTES 256
#define PEER_LINE_BYTES 1024
#define PEER_PROGRAMS_MAX 10000 /* that run= can allow */
#define PEERS_FILE_BYTES_MAX (PEERS_MAX * PEER_LINE_BYTES)
#define KEY_FILE_BYTES_MAX 4096
#define SILENCE_SECONDS_MAX 3600 /* the greatest value of --timeout */

#define DEFAULT_SILENCE_SECONDS 10 /* a peer that is silent for so long is dead; --timeout */
#define REQUEST_THREADS_MAX 1024   /* of each mount, and of /servers/netmsg */
#define MOUNT_REPORT_MS 200        /* a mount waits so long for room in its standard error */

/* A mount waits only so long for a host that has been silent for that time already, or has ended
   its session.  The network server may need 1 s of it to find the host's card again.  */
#define SILENT_HOST_SECONDS 2

/* Hand-offs wait so long for a connection to their home node, all of them together.  Then they use
   a relay, while the attempt goes on.  The second time holds if hand-offs have just waited for that
   node in vain.  It lets one handshake find a node that is back.  */
#define RELAY_AFTER_US 5000000
#define RELAY_AGAIN_AFTER_US 400000
#define RELAY_REMEMBERED_US 60000000 /* from the end of the failed attempt */

/* Limits of one peer: the memory that this machine keeps for it, in shares.  A share is 1/16 of the
   machine's memory, but at least 16 MiB and at most 64 MiB.  The number of ports is in
   core/rights/limits.h, that of threads in mach/workers.h.  */
#define BUDGET_SHARES 16
#define BUDGET_SHARE_BYTES_MIN (UINT64_C (16) << 20)
#define BUDGET_SHARE_BYTES_MAX (UINT64_C (64) << 20)
#define BUDGET_SHORT_QUEUE_PART 4 /* of a share, for the link's queue while memory is short */
#define BUDGET_WAITING_SHARES 4   /* its messages that wait for their ports, in shares */
/* Answers that the peer has not taken, in shares.  The first limit holds for a peer that has taken
   nothing for BUDGET_UNSENT_US, the second always.  */
#define BUDGET_UNSENT_SHARES 2
#define BUDGET_UNSENT_US 10000000
#define BUDGET_UNSENT_MOST_SHARES 4
/* Dirty pages of all peers' memory objects get a third of BUDGET_UNSENT_MOST_SHARES.  Returned
   pages wait like answers, and the end of a mapping may return them again just after a sync.  */
#define BUDGET_DIRTY_PART 3
#define BUDGET_DIRTY_RETURNS 2        /* so many times can an honest pager's pages wait at once */
#define BUDGET_MESSAGE_PART 4         /* the longest message is a quarter of the machine's memory */
#define BUDGET_CHECK_US 100000        /* time between two checks of the budgets */
#define BUDGET_CHECK_BYTES (2u << 20) /* unpacked between two checks at most */
#define BUDGET_DIRECTORY_BYTES (1 << 20) /* reserved for a dir_readdir that sets no limit */

/* Datagrams that are received.  For a buffer longer than DATAGRAM_BYTES_INLINE, a GNU/Hurd's
   network server maps memory, even if the datagram is short.  So where the system cannot join
   datagrams, longer ones are accepted only if they are announced (link_peer_raise).  A peer that
   tries others finds that they do not arrive.  */
#define DATAGRAM_BYTES_MAX 65536
#define DATAGRAM_BYTES_INLINE 2048

/* Datagrams that are sent.  They begin short and grow to what the route allows.  They outgrow an
   Ethernet's frame only if the system promises not to cut them into fragments.  Between
   two netmsg on one machine no fragment gets lost, so they are long there, too.  Four of those fit
   into the buffer that a GNU/Hurd's network server keeps for a socket.  */
#define NET_DATAGRAM_BYTES 1452
#define NET_DATAGRAM_BYTES_FIRST 1200
#define NET_DATAGRAM_BYTES_MOST 8952
#define NET_DATAGRAM_BYTES_LOCAL 65000
#define DESTINATIONS_KEPT 16
#define SENDERS_KEPT 32 /* ports of senders' addresses, until they are dropped together */
#define SOCKET_BUFFER_BYTES (2 << 20)
#define RECEIVE_ERROR_PAUSE_US 10000
#define SOCKET_RENEW_US 500000 /* between two looks for a new network server */

/* The timer.  Waking it for each datagram would cost more than all other work for the datagram.  */
#define TIMER_SLACK_US 5000   /* how late it may be, to save a wake-up */
#define TIMER_PAUSE_US 5000   /* shortest time between two runs */
#define TIMER_BUSY_US 20000   /* longest time between two runs while datagrams come and go */
#define TIMER_YIELD_MS 90     /* longest time for which it lets programs run first */
#define TIMER_TURN_US 10000   /* longest time for which one run sends datagrams */
#define TIMER_LATE_US 1000000 /* if it is so late, it first handles the datagrams that waited */

#define CATCH_UP_BYTES_MAX (2 * SOCKET_BUFFER_BYTES) /* handled at once after that */
#define CATCH_UP_RECEIVE_BYTES 1024 /* counted for each receive, besides its data */

/* Serving and mounting.  */
#define SERVED_PATH_BYTES 1024
#define ROOT_WORKERS_MAX 64     /* lookups of served paths at the same time */
#define ROOT_TRIES_MAX 50       /* of such a lookup at a crowded server */
#define ROOT_PAUSE_US 100000    /* between these tries */
#define PATH_DEPTH_MAX 1000     /* most directories on a path */
#define PARENTS_CHECK_US 50000  /* from any work of netmsg until it forgets unused parents */
#define PARENTS_EACH_US 2000    /* ... and so much more for each parent, to limit the cost */
#define PARENTS_SPARE 64        /* new parents of mounts before the unused ones are forgotten */
#define REFUSED_PAUSE_US 500000 /* after a failure the host is not asked again for so long */
#define EXEC_WORKERS_MAX 64     /* files of other machines that are being executed */
#define REAUTH_WORKERS_MAX 64   /* reauthentications at the same time */
#define REAUTH_WAITING_MAX 256  /* more that wait, for one peer's files */
#define REAUTH_USER_MS 5000     /* how long to wait for the program; it comes at once or never */
#define FORWARD_SENDERS_MAX 64  /* full ports with a waiting thread */

/* A program of `spread' runs at its home if the exec server has made no task for it in this
   time.  */
#define PLACED_START_MS 2000

/* netmsg waits so long for a server's name, and for its answer to an interrupt (interrupts.h).  */
#define INTERRUPT_ANSWER_MS 2000

/* Local sockets in mounted directories (socket_names.h).  bind links its file only after it has got
   the address.  So a name's first check must come later than that.  */
#define SOCKET_NAMES_MAX 4096         /* for each peer */
#define SOCKET_NAME_CHECK_US 30000000 /* the least time before each check */
#define KEPT_PORT_ANSWER_MS 10000     /* how long a peer's request waits, see kept_ports.h */
#define SOCKET_NAME_ANSWER_MS 5000    /* how long a check waits for the file's server */

/* Each file cache.  */
#define FILE_CACHE_BYTES (16u << 20)
#define FILE_CACHE_BYTES_SURE (1u << 20) /* more comes from one share for all caches */
#define FILE_CACHES_OF_PEER_MAX 4u       /* for the programs of one machine */
#define FILE_CACHE_DIRECTORIES_MAX 4u    /* current directories of those programs that stay known */
#define FILE_CACHES_ENDED_MAX 32u /* of one machine, each with half a MiB until it is freed */
/* The contents of longer files.  All file caches together may use these shares of memory for
   them.  */
#define FILE_CONTENTS_SHARES 4
#define FILE_FREE_MEMORY_PART 3     /* they give it back if less of the machine's memory is free */
#define FILE_READ_BYTES_INLINE 2048 /* MIG's stubs take longer data only out of line */
#define FILE_PIECE_BYTES (64u << 10)
#define FILE_PART_BYTES (12u << 20)         /* kept of a file that is too long for that memory */
#define FILE_FETCH_WHOLE_BYTES (256u << 10) /* a file up to this length is fetched at once */
#define FILE_FETCH_BYTES_MAX (4u << 20)     /* of one fetch */
#define FILE_LEASE_RENEW_US 2500000         /* before its end, while a long file is read */
#define FILE_AHEAD_FACTOR 8                 /* bytes fetched ahead for each byte read in order, */
#define FILE_AHEAD_BYTES_MAX (32u << 20)    /* ... up to so many, */
#define FILE_FETCH_AHEAD_BYTES (256u << 10) /* ... by fetches of this length, */
#define FILE_FETCHES_AHEAD_MAX 16           /* ... so many at a time */
#define FILE_FETCHES_TOGETHER 4 /* begin at once, because their requests then share a datagram */
#define FILE_OPENS_SPARE_MAX 4  /* opens of one file that are kept for the next readers */
#define FILE_CACHE_PENDING_MAX 1024u /* unanswered questions; further ones are not cached */
#define FILE_CACHE_PORTS 8192u       /* files that it keeps open on the other machine */
#define FILE_CACHE_PORT_BYTES 2048u  /* taken by each of them, in netmsg and the kernel */
#define FILE_ANSWER_RIGHTS_MAX 16    /* an answer with more loses its body */
#define FILE_MEMORY_KEPT_MAX 65536u  /* the longest answer of a directory */
#define FILE_CACHE_PAUSE_US \
  60000000                      /* a cache that the server has lost begins anew after this time */
#define FILE_RETURN_PAUSE_MS 20 /* a server that takes no messages is tried again after this time */
#define FILE_POSITION_MS 75000  /* for a server to take a file's position; a loan can last 60 s */
#define FILE_REPLIES_SPARE_MAX 64 /* ports for answers that are kept for reuse */
#define FILE_LOOK_MS 200 /* between two looks at the free memory, and for programs that have died */
#define FILE_PREPARE_US 8000000 /* a request waits so long for a cache to begin, or for a loan */

/* Gathered writes.  */
#define FILE_SMALL_WRITE_BYTES 8192
/* Small ones in a row; fewer are not worth the round trip.  The bare node's close relies on at
   least HURD_WRITES_UNGATHERED.  */
#define FILE_WRITES_BEFORE_LOAN 3
#define FILE_WRITES_AFTER_REFUSAL 64 /* so many more, if the server did not lend the file */
#define FILE_GATHER_US 100000        /* gathered bytes leave after this time at the latest */
/* A crowded server gets gathered bytes again for so long.  fsync waits longer, to see a loss.  */
#define FILE_REPEAT_US (FILE_PREPARE_US / 2)
#define FILE_BORROWED_MAX 64 /* files of one cache, each with 24 KiB */

/* The caches of peers, for a file server that only sends notices of changes.  */
#define NOTICES_CACHES_OF_PEER_MAX 8
#define NOTICES_WATCHES_MAX 4096    /* files of one cache; each is open, and has a port here */
#define NOTICES_LEASE_US 5000000    /* a cache answers for so long without asking */
#define NOTICES_REFRESH_US 29000000 /* a cache forgets everything after this time */
#define NOTICES_TEND_MS 1000        /* between two looks at these times */

#define SAVE_PAGES_US 30000000 /* for changes to reach their machines, at a sync or stop */
#define GOODBYE_US 50000       /* time for the last datagrams to leave */
#define GOODBYE_MAX_US 1000000 /* ... and for the peers' programs to end */
#define STOP_WAIT_US (2 * SAVE_PAGES_US) /* for the end of a server that stops */
#define COMMAND_ANSWER_SECONDS 20 /* for a running server to answer `netmsg status` and the like */
#define START_WAIT_MS 60000       /* for a new server to be ready */

#endif
