/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which requests may leave with a program's rights.  The test stands in for the sessions.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "netmsg/border.h"
#include "netmsg/file_answers.h"
#include "netmsg/hurd_numbers.h"

/* A peer can cause UNROUTED: it announces a move of its port, and then ends its session.  */
enum { LOCAL = 1, ROUTED, UNROUTED };

static struct member member;
static int refusal;

struct member *
sessions_by_port (struct service *service, mach_port_t port)
{
  return port == ROUTED ? &member : NULL;
}

struct asker
asker_of (mach_msg_header_t *message)
{
  return (struct asker){};
}

void
answer_error (const struct asker *asker, int error)
{
  refusal = error;
}

void
mach_msg_destroy (mach_msg_header_t *message)
{
}

/* Returns the error for the request ID to the proxy TO, whose items are RIGHT.  0: it leaves.  */
static int
refusal_of (mach_msg_id_t id, mach_port_t to, mach_port_t right)
{
  const mach_msg_type_t type = {
    .msgt_name = MACH_MSG_TYPE_PORT_SEND, .msgt_size = 64, .msgt_number = 1, .msgt_inline = TRUE
  };
  struct
  {
    mach_msg_header_t header;
    struct
    {
      mach_msg_type_t type;
      uint64_t name;
    } items[2];
  } request = { { .msgh_bits = MACH_MSGH_BITS_COMPLEX,
                  .msgh_size = sizeof request,
                  .msgh_local_port = to,
                  .msgh_id = id },
                { { type, right }, { type, right } } };

  return border_take (NULL, &request.header) ? refusal : 0;
}

static void
a_rename_stays_on_its_machine (void **state)
{
  assert_int_equal (refusal_of (DIR_RENAME, ROUTED, ROUTED), 0);
  assert_int_equal (refusal_of (DIR_RENAME, ROUTED, LOCAL), WIRE_EXDEV);
  assert_int_equal (refusal_of (DIR_RENAME, ROUTED, UNROUTED), WIRE_EXDEV);
}

static void
a_port_without_a_route_gets_no_rights (void **state)
{
  assert_int_equal (refusal_of (DIR_RENAME, UNROUTED, LOCAL), WIRE_EIO);
  assert_int_equal (refusal_of (DIR_LINK, UNROUTED, LOCAL), WIRE_EIO);
  assert_int_equal (refusal_of (FILE_REPARENT, UNROUTED, LOCAL), WIRE_EIO);
  assert_int_equal (refusal_of (EXEC_EXEC_PATHS, UNROUTED, LOCAL), WIRE_EIO);
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_rename_stays_on_its_machine),
    cmocka_unit_test (a_port_without_a_route_gets_no_rights),
  };
  return cmocka_run_group_tests_name ("netmsg: border", tests, NULL, NULL);
}
