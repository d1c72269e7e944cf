/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a pager that tells random lies to the kernel of the box's node.  */
#include "hand_pager.h"

#include <stdlib.h>

enum { OBJECTS = 4, LIES_PER_OBJECT = 100, LIES_PER_TOUCH = 3, LIES_PER_END = 12 };

static int
below (int limit)
{
  return random () % limit;
}

/* Returns the result of one request whose arguments are legal, but fit no state.  */
static int32_t
lie (void)
{
  uint64_t offset = below (BOX_MAPPED_PAGES) * PAGE_BYTES, bytes = (1 + below (3)) * PAGE_BYTES;

  switch (below (7))
    {
    case 0:
    case 1:
      return supply_as (offset, bytes, below (2), below (VM_PROT_ALL + 1), below (2));
    case 2:
      return refuse (offset, bytes);
    case 3:
      return lack (offset, bytes);
    case 4:
      return change (control, below (2), below (MEMORY_OBJECT_COPY_TEMPORARY + 1));
    default:
      return lock_as (offset, bytes, below (MEMORY_OBJECT_RETURN_ALL + 1), below (2),
                      below (VM_PROT_NO_CHANGE + 1));
    }
}

static bool
lie_about_one_object (void)
{
  CHECK (begin_object ());
  for (int told = 1; told <= LIES_PER_OBJECT; told++)
    {
      if (told % LIES_PER_TOUCH == 0)
        CHECK (
            ask_ints (box, BOX_TOUCH, 0, NULL, 2, below (BOX_MAPPED_PAGES), below (BOX_TOUCHES)));
      if (below (LIES_PER_END) == 0)
        CHECK (ask_ints (box, BOX_END_TOUCHES, 0, NULL, 0));
      CHECK (lie () != BOX_NOTHING);
      kernel_sends (NO_ID, 0);
    }
  return end_object ();
}

/* DROVE_OBJECTS is another number of objects, and the seed.  */
static bool
the_kernel_survives_random_lies (void)
{
  int objects = getenv ("DROVE_OBJECTS") ? atoi (getenv ("DROVE_OBJECTS")) : OBJECTS;

  srandom (objects);
  for (int i = 0; i < objects; i++)
    if (!lie_about_one_object ())
      return false;
  return true;
}

const struct test random_lie_tests[] = {
  TEST_OF_NODES (the_kernel_survives_random_lies),
  { NULL, NULL, false },
};
