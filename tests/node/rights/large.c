/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests limits of the kernel that only a machine with much memory reaches.  */
#include "steps.h"

#include <unistd.h>

#define LONG_BYTES (MESSAGE_BYTES_MAX - 1024)
#define MANY_RIGHTS 12000
#define CROWDED_S 6

/* Returns the place of a new port of the box, and a send right to it.  */
static bool
new_port_there (int32_t *place, mach_port_t *right)
{
  mach_msg_type_name_t disposition;

  CHECK (ask_ints (box, BOX_NEW, 1, place, 0));
  CHECK (message_next_right (&message, right, &disposition));
  return true;
}

static bool
send_long (mach_port_t to, mach_port_t reply, int32_t value)
{
  static const char zeros[LONG_BYTES];

  message_begin (&message, ID_PLAIN);
  message_add_int (&message, value);
  message_add (&message, MACH_MSG_TYPE_BYTE, 8, sizeof zeros, zeros);
  CHECK (message_send (&message, to, reply, WAIT_MS) == MACH_MSG_SUCCESS);
  return true;
}

static bool
send_many_rights (mach_port_t to, mach_port_t reply, int32_t value)
{
  static mach_port_t rights[MANY_RIGHTS];

  for (int i = 0; i < MANY_RIGHTS; i++)
    rights[i] = i % 100 == 0 ? box : MACH_PORT_NULL;
  message_begin (&message, ID_PLAIN);
  message_add_int (&message, value);
  message_add_rights (&message, rights, MANY_RIGHTS, MACH_MSG_TYPE_COPY_SEND, false);
  CHECK (message_send (&message, to, reply, WAIT_MS) == MACH_MSG_SUCCESS);
  return true;
}

static bool
long_messages_wait_for_room_in_the_kernel (void)
{
  enum { INLINE, ARRAY, DOOMED, FILLED, PORTS };
  mach_port_t rights[PORTS], reply = new_port ();
  int32_t places[PORTS], got[2];

  for (int i = 0; i < PORTS; i++)
    CHECK (new_port_there (&places[i], &rights[i]));
  CHECK (ask_ints (box, BOX_FILL_KERNEL, 0, NULL, 1, places[FILLED]));
  CHECK (send_long (rights[INLINE], reply, INLINE));
  CHECK (send_many_rights (rights[ARRAY], reply, ARRAY));
  CHECK (send_long (rights[DOOMED], reply, DOOMED));
  CHECK (arrived (reply, CROWDED_S * 1000, got) == 0);
  for (int i = INLINE; i <= ARRAY; i++)
    CHECK (ask_ints (box, BOX_RECEIVE, 2, got, 2, places[i], 0) && got[0] == 0);
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, places[DOOMED]));
  CHECK (arrived (reply, WAIT_MS, got) == MACH_NOTIFY_SEND_ONCE);
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, places[FILLED]));
  for (int i = INLINE; i <= ARRAY; i++)
    {
      CHECK (ask_ints (box, BOX_RECEIVE, 2, got, 2, places[i], WAIT_MS / 2));
      CHECK (got[0] == ID_PLAIN && got[1] == i);
      CHECK (arrived (reply, WAIT_MS, got) == MACH_NOTIFY_SEND_ONCE);
    }
  CHECK (arrived (reply, SHORT_MS, got) == 0);
  for (int i = 0; i < PORTS; i++)
    drop (rights[i]);
  destroy_receive (reply);
  return clear (box);
}

const struct test large_tests[] = {
  TEST_OF_LARGE_NODES (long_messages_wait_for_room_in_the_kernel),
  { NULL, NULL, false },
};
