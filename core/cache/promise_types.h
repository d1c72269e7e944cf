/* SPDX-License-Identifier: GPL-2.0-or-later */
/* C types of promise.defs.  */
#ifndef DR_PROMISE_TYPES_H
#define DR_PROMISE_TYPES_H

#include <stddef.h>
#include <stdint.h>

/* The numbers of the messages.  */
enum {
  PROMISE_BEGIN = 472000,
  PROMISE_LOOKUP = 472001,
  PROMISE_RETURNED = 472002,
  PROMISE_OWNS = 472003,
  PROMISE_BORROW = 472004,
  PROMISE_WRITE = 472005,
  PROMISE_RECALL = 472100,
};

#define PROMISE_EVERYTHING 0 /* in a recall or a return: all nodes */
#define PROMISE_NODES_MAX 32
#define PROMISE_NAME_BYTES 1024
#define PROMISE_CONTENTS_BYTES 24576

/* A flag of dir_lookup: a cache will keep the open, and can do without it.  tmpfs answers ENFILE
   while opens are scarce.  The Hurd's servers do not know the flag.  */
#define PROMISE_OPEN_FOR_CACHE 0x40000000

typedef char promise_name_t[PROMISE_NAME_BYTES];
typedef const char *const_promise_name_t;
typedef char promise_contents_t[PROMISE_CONTENTS_BYTES];
typedef const char *const_promise_contents_t;
typedef uint64_t promise_nodes_t[PROMISE_NODES_MAX];
typedef const uint64_t *const_promise_nodes_t;

/* Return the numbers of the two nodes that a lookup of NAME in DIRECTORY depends on.  The second
   one may stand for several names, which does no harm.  */
static inline uint64_t
promise_search_number (uint64_t directory)
{
  return directory | UINT64_C (1) << 62;
}
static inline uint64_t
promise_name_number (uint64_t directory, const char *name, size_t length)
{
  uint64_t hash = directory * UINT64_C (0x9e3779b97f4a7c15);
  for (size_t i = 0; i < length; i++)
    hash = (hash ^ (uint8_t)name[i]) * UINT64_C (0x100000001b3);
  return (hash ^ hash >> 32) | UINT64_C (1) << 63;
}

#endif
