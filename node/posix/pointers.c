/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Checks the memory that a program passes to a system call, before the call begins.  During the
   call a fault would come too late: the call may hold a lock.  */
#define _GNU_SOURCE
#include "guard.h"
#include "posix.h"
#include "signals.h"
#include <limits.h>
#include <mqueue.h>
#include <sched.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <sys/time.h>
#include <sys/times.h>
#include <sys/uio.h>
#include <sys/utsname.h>

enum {
  POINTERS_MAX = 4,
  ARRAY_MAX_BYTES = IOV_MAX * sizeof (struct iovec), /* the longest array that a call reads */
  ONE = 15 /* ONE: the pointer leads to one object, no argument counts them */
};

struct pointer
{
  enum { NONE, STRING, READ, WRITE } kind : 3;
  bool may_be_null : 1;
  unsigned argument : 4, count : 4, size : 16; /* SIZE of one object, in bytes */
};

#define PATH(n) { STRING, false, n, ONE, 1 }
#define MAY_PATH(n) { STRING, true, n, ONE, 1 }
#define IN(n, type) { READ, false, n, ONE, sizeof (type) }
#define MAY_IN(n, type) { READ, true, n, ONE, sizeof (type) }
#define OUT(n, type) { WRITE, false, n, ONE, sizeof (type) }
#define MAY_OUT(n, type) { WRITE, true, n, ONE, sizeof (type) }
#define IN_MANY(n, m, type) { READ, false, n, m, sizeof (type) }
#define MAY_IN_MANY(n, m, type) { READ, true, n, m, sizeof (type) }
#define OUT_MANY(n, m, type) { WRITE, false, n, m, sizeof (type) }

enum place {
  NOT_LISTED,
#define POINTERS(call, ...) PLACE_##call,
#include "pointers.h"
#undef POINTERS
};

static const unsigned char place_of_call[] = {
#define POINTERS(call, ...) [SYS_##call] = PLACE_##call,
#include "pointers.h"
#undef POINTERS
};

static const struct pointer lists[][POINTERS_MAX] = {
#define POINTERS(call, ...) [PLACE_##call] = { __VA_ARGS__ },
#include "pointers.h"
#undef POINTERS
};

/* Returns how many bytes of COUNT objects at POINTER must exist.  A program may pass a length that
   is too large, and still never receive that much.  So the calls themselves guard the bytes that
   they return, and long data that they send.  */
static size_t
needed_bytes (const struct pointer *pointer, unsigned long count)
{
  if (pointer->size > 1)
    return count <= ARRAY_MAX_BYTES / pointer->size ? count * pointer->size : 1;
  return pointer->kind == READ && count <= POSIX_PAGE_SIZE ? count : 1;
}

static bool
is_there (const struct pointer *pointer, const long a[6])
{
  char *address = (char *)a[pointer->argument];
  unsigned long count = pointer->count == ONE ? 1 : (unsigned long)a[pointer->count];

  if (count == 0 || (pointer->may_be_null && !address))
    return true;
  switch (pointer->kind)
    {
    case STRING:
      return posix_guarded_string (address, PATH_MAX);
    case READ:
      return posix_guarded_read_all (address, needed_bytes (pointer, count));
    case WRITE:
      return posix_guarded_write_all (address, needed_bytes (pointer, count));
    default:
      return true;
    }
}

bool
posix_pointers_are_good (long number, const long a[6])
{
  const struct pointer *list;

  if ((unsigned long)number >= sizeof place_of_call || !place_of_call[number])
    return true;
  list = lists[place_of_call[number]];
  for (int i = 0; i < POINTERS_MAX && list[i].kind != NONE; i++)
    if (!is_there (&list[i], a))
      return false;
  return true;
}

bool
posix_parts_are_there (const struct iovec *parts, int count, bool written)
{
  for (int i = 0; i < count; i++)
    {
      char *start = parts[i].iov_base;

      if (parts[i].iov_len == 0)
        continue;
      if (!(written ? posix_guarded_write (start) : posix_guarded_read (start)))
        return false;
      /* MIG's stubs copy short data into the message without a guard.  */
      if (!written && parts[i].iov_len <= POSIX_PAGE_SIZE
          && !posix_guarded_read (start + parts[i].iov_len - 1))
        return false;
    }
  return true;
}
