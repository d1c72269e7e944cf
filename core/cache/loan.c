/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "core/cache/loan.h"

#include "core/base/status.h"
#include "core/cache/canary.h"

void
loan_ask (struct loan *loan, uint64_t now)
{
  dr_assert (loan->state != LOAN_ASKED);
  loan->state = LOAN_ASKED;
  loan->asked_at = now;
  loan->bytes = 0;
}

void
loan_answered (struct loan *loan, uint64_t now, const struct loan_terms *terms, uint64_t hold_us)
{
  dr_assert (loan->state == LOAN_ASKED);
  if (!terms->stamp)
    {
      *loan = (struct loan){ LOAN_NONE };
      return;
    }
  /* The answer may have been long under way.  */
  uint64_t lease_end = (CANARY (LATE_LOAN) ? now : loan->asked_at) + terms->lease_us;
  loan->state = LOAN_HELD;
  loan->terms = *terms;
  loan->until = now + hold_us < lease_end ? now + hold_us : lease_end;
}

bool
loan_fits (const struct loan *loan, uint64_t now, int64_t offset, uint32_t bytes)
{
  if (loan->state != LOAN_HELD || now >= loan_deadline (loan)
      || bytes > loan->terms.room_bytes - loan->bytes)
    return false;
  if (offset == LOAN_AT_POSITION)
    return loan->bytes == 0 || loan->offset == LOAN_AT_POSITION;
  return offset >= 0 && (uint64_t)offset + bytes <= loan->terms.end
         && (loan->bytes == 0 || (loan->offset >= 0 && offset - loan->offset == loan->bytes));
}

uint32_t
loan_gather (struct loan *loan, int64_t offset, uint32_t bytes)
{
  uint32_t place = loan->bytes;
  if (place == 0)
    loan->offset = offset;
  loan->bytes += bytes;
  return place;
}

void
loan_end (struct loan *loan)
{
  loan->ending = loan->state != LOAN_NONE;
}

uint64_t
loan_deadline (const struct loan *loan)
{
  return loan->state != LOAN_HELD ? UINT64_MAX : loan->ending ? 0 : loan->until;
}
