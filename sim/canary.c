/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses the deliberate fault of the rights engine, by its number in the variable CANARY.  */
#include "core/rights/canary.h"

#include <stdlib.h>

enum canary rights_canary;

static void __attribute__ ((constructor))
choose (void)
{
  const char *number = getenv ("CANARY");
  rights_canary = number != NULL ? atoi (number) : 0;
}
