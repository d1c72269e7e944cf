/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Limits of tracing.  Longer or larger things are cut or refused, and the trace says so.  */
#ifndef DR_TRACE_LIMITS_H
#define DR_TRACE_LIMITS_H

#define TRACE_LIST_BYTES_MAX (4u << 20) /* one list */
#define TRACE_LIST_LINE_BYTES_MAX 8192u
#define TRACE_NAME_BYTES_MAX 64u  /* of any name in a list */
#define TRACE_FIELDS_MAX 64u      /* arguments, or members */
#define TRACE_ROUTINES_MAX 16384u /* all lists together */
#define TRACE_STRUCTS_MAX 1024u
#define TRACE_STRUCT_BYTES_MAX 65536u
#define TRACE_STRUCT_DEPTH_MAX 8u /* structures in structures */
#define TRACE_ELEMENTS_MAX 65536u /* the greatest N in KIND[N] */

#define TRACE_ARGS_MAX 128u /* arguments of one message that are decoded */

#define TRACE_FILTER_BYTES_MAX 4096u /* of one expression */

#define TRACE_CALLS_MAX 65536u /* waiting at a time */
/* Of them, for one reply right.  Each message to the right looks at all of these.  */
#define TRACE_CALLS_PER_REPLY_MAX 256u

#define TRACE_NAMES_MAX 1048576u /* rights known at a time */
/* Of a longer name of a right only the end is kept, after "...".  */
#define TRACE_PATH_BYTES_MAX 1024u

/* Ids without a routine.  Further ones are counted together.  */
#define TRACE_SUMMARY_UNKNOWN_MAX 1024u

#define TRACE_LINE_BYTES_MAX 16384u /* longer lines are cut, and say so */
#define TRACE_TASKS_MAX 4096u

#endif
