/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One message as the tracer gives it to core/trace.  Nothing in it is trusted: if counts disagree,
   the valid part is shown.  The caller owns all memory, which is read during the call only.  */
#ifndef TRACE_VIEW_H
#define TRACE_VIEW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The tracer's key for a right: a number that is equal for equal rights, and different for others,
   as long as they live.  The tracer's own name for the right will do.  */
typedef uint64_t trace_key;
#define TRACE_KEY_NULL UINT64_C (0) /* MACH_PORT_NULL */
#define TRACE_KEY_DEAD UINT64_MAX   /* MACH_PORT_DEAD */

/* Contents of an out-of-line item that is not an array of rights.  */
struct trace_region
{
  const uint8_t *data; /* NULL if not available */
  size_t bytes;        /* available bytes; the item may have more */
};

struct trace_view
{
  int32_t id;          /* msgh_id */
  bool complex;        /* MACH_MSGH_BITS_COMPLEX; items of a body that is
                          not are typed all the same, and none is a right */
  const uint8_t *body; /* behind the header of 32 bytes, as the 64-bit
                          kernel lays it out (core/wire/wire.h) */
  size_t body_bytes;
  const trace_key *rights; /* one per port slot of the body, in order; those of an
                              out-of-line array where the array stands */
  uint32_t rights_count;
  const struct trace_region *regions; /* one per out-of-line item of data, in order */
  uint32_t regions_count;
};

#endif
