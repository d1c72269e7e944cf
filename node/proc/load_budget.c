/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "load_budget.h"

static size_t claimed_bytes;

bool
load_budget_claim (size_t bytes)
{
  if (bytes <= LOAD_SHORT_BYTES
      || __atomic_add_fetch (&claimed_bytes, bytes, __ATOMIC_RELAXED) <= LOAD_BUDGET_BYTES)
    return true;
  load_budget_release (bytes);
  return false;
}

void
load_budget_release (size_t bytes)
{
  if (bytes > LOAD_SHORT_BYTES)
    __atomic_sub_fetch (&claimed_bytes, bytes, __ATOMIC_RELAXED);
}
