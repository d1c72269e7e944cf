/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef RPCTRACE_OPTIONS_H
#define RPCTRACE_OPTIONS_H

#include "rpctrace/limits.h"

#include <stdbool.h>
#include <stddef.h>

enum verb { VERB_TRACE, VERB_HELP, VERB_VERSION };

struct options
{
  enum verb verb;
  int pid;        /* -p; 0: start PROGRAM */
  char **program; /* with its arguments */
  bool follow, times, summary, json;
  const char *output; /* -o; NULL: standard error */
  int output_fd;      /* the caller of options_parse opens it */
  size_t string_bytes;
  const char *lists[LISTS_MAX];
  unsigned lists_count;
  const char *expressions[EXPRESSIONS_MAX];
  unsigned expressions_count;
};

extern const char options_help[];

/* Returns false after it has said what is wrong.  */
bool options_parse (int argc, char **argv, struct options *options);

#endif
