/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests what becomes of gathered writes that the server refuses.  The test stands in for the
   kernel, the bridge and the server.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "netmsg/file_cache.h"

#include "netmsg/file_cache_internal.h"
#include "netmsg/items.h"
#include "netmsg/service.h"

enum { PROXY = 1, FILE_PORT, REPLY_PORT, PAUSE_US = FILE_RETURN_PAUSE_MS * 1000, PASSED_ON = -1 };

static const char text[8] = "gathered";
static struct service service;
static struct file_cache cache = { .holder = 1 };
static struct file_caches caches = { .service = &service };
static struct proxy_note note;
static struct pending pending;
static uint64_t now;
static unsigned sent; /* requests that brought TEXT */
static int result;    /* in the last answer to the program */

/* --- The surroundings --- */

uint64_t
bridge_now (void)
{
  return now;
}

struct proxy_note *
bridge_note (struct bridge *bridge, mach_port_t port, uint32_t *number)
{
  *number = PROXY;
  return &note;
}

mach_port_t
bridge_make_send (struct bridge *bridge, mach_port_t port)
{
  return port;
}

void
bridge_settle (struct bridge *bridge)
{
}

bool
bridge_sleep (struct bridge *bridge, pthread_cond_t *condition, uint64_t deadline_us)
{
  now = deadline_us;
  return false;
}

uint64_t
sessions_round_trip_us (struct service *all, mach_port_t port)
{
  return 0;
}

struct file_cache *
file_cache_find (const struct file_caches *all, uint32_t number)
{
  return &cache;
}

bool
file_cache_is_home (struct file_caches *all, const struct file_cache *one, mach_port_t file)
{
  return true;
}

struct pending *
file_cache_pending (struct file_caches *all, struct file_cache *one, enum pending_kind kind,
                    mach_port_t *reply)
{
  *reply = REPLY_PORT;
  return &pending;
}

void
file_cache_ask (struct file_caches *all, uint32_t proxy, mach_port_t file, mach_port_t reply,
                mach_msg_header_t *request, int id, size_t bytes, bool complex)
{
  sent += id == PROMISE_WRITE && !memcmp ((char *)request + bytes - sizeof text, text, sizeof text);
}

mach_msg_return_t
mach_msg (mach_msg_header_t *message, mach_msg_option_t options, mach_msg_size_t bytes,
          mach_msg_size_t room, mach_port_t port, mach_msg_timeout_t limit_ms, mach_port_t notify)
{
  result = ((mig_reply_header_t *)message)->RetCode;
  return MACH_MSG_SUCCESS;
}

void
mach_msg_destroy (mach_msg_header_t *message)
{
}

mach_port_t (mach_task_self) (void) { return MACH_PORT_NULL; }

kern_return_t
mach_port_deallocate (mach_port_t task, mach_port_t name)
{
  return KERN_SUCCESS;
}

/* --- Steps --- */

static mach_msg_header_t
header_of (int id, size_t bytes)
{
  return (mach_msg_header_t){ .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_PORT_SEND_ONCE, 0),
                              .msgh_size = bytes,
                              .msgh_remote_port = REPLY_PORT,
                              .msgh_local_port = FILE_PORT,
                              .msgh_id = id };
}

static void
server_answers (int error)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item result;
    struct number_item node, stamp, lease_us, room_bytes, end;
  } reply = { header_of (0, sizeof reply), int_item (error),  number_item (1),  number_item (1),
              number_item (UINT32_MAX),    number_item (100), number_item (100) };

  file_writes_finish (&caches, &pending, &reply.header);
}

/* Returns netmsg's own answer to the program's MESSAGE, or PASSED_ON.  */
static int
program_sends (mach_msg_header_t *message)
{
  return file_writes_take (&caches, PROXY, &note, message) ? result : PASSED_ON;
}

static int
program_calls (int id)
{
  mach_msg_header_t message = header_of (id, sizeof message);

  return program_sends (&message);
}

static int
program_closes (bool waits)
{
  struct
  {
    mach_msg_header_t header;
    struct int_item waits, scope;
  } sync = { header_of (FILE_SYNC, sizeof sync), int_item (waits), int_item (WIRE_SYNC_GATHERED) };

  assert_int_equal (file_writes_ready (&caches, PROXY, &note, &sync.header),
                    !waits || caches.borrowed == NULL);
  return program_sends (&sync.header);
}

static void
time_passes (uint64_t us)
{
  now += us;
  file_writes_tick (&caches);
}

/* A program writes TEXT, and netmsg sends it when the loan ends.  */
static int
gather_and_send (void **state)
{
  struct
  {
    mach_msg_header_t header;
    mach_msg_type_t type;
    char data[sizeof text];
    struct number_item offset;
  } write = { .header = header_of (IO_WRITE, sizeof write),
              .type = ITEM_TYPE (MACH_MSG_TYPE_CHAR, 8, sizeof text),
              .offset = number_item (0) };

  memcpy (write.data, text, sizeof text);
  note = (struct proxy_note){ .lender = 1 };
  caches.borrowed = NULL;
  sent = 0;
  file_writes_prepare (&caches, PROXY, &write.header, now);
  server_answers (0);
  assert_int_equal (program_sends (&write.header), 0);
  time_passes (FILE_GATHER_US);
  assert_int_equal (sent, 1);
  return 0;
}

/* --- Tests --- */

static void
a_crowded_server_gets_the_bytes_again (void **state)
{
  server_answers (WIRE_EUSERS);
  time_passes (0);
  assert_int_equal (sent, 1);
  time_passes (PAUSE_US);
  time_passes (PAUSE_US);
  assert_int_equal (sent, 2);
  server_answers (0);
  assert_null (caches.borrowed);
  assert_int_equal (program_calls (FILE_SYNC), PASSED_ON);
}

static void
fsync_hears_of_a_server_that_stays_crowded (void **state)
{
  uint64_t fsync_leaves = now + FILE_PREPARE_US;

  while (caches.borrowed != NULL && now < fsync_leaves)
    {
      server_answers (WIRE_EUSERS);
      time_passes (PAUSE_US);
    }
  assert_int_equal (program_calls (FILE_SYNC), WIRE_EIO);
}

static void
the_bytes_never_follow_a_later_request (void **state)
{
  assert_int_equal (program_calls (IO_SEEK), PASSED_ON);
  server_answers (WIRE_EUSERS);
  time_passes (PAUSE_US);
  assert_int_equal (sent, 1);
  assert_int_equal (program_calls (FILE_SYNC), WIRE_EIO);
}

static void
a_loss_never_asks_for_another_try (void **state)
{
  static const int errors[][2]
      = { { WIRE_EINTR, WIRE_EIO }, { WIRE_EAGAIN, WIRE_EIO }, { WIRE_EROFS, WIRE_EROFS } };

  for (unsigned i = 0; i < sizeof errors / sizeof *errors; i++)
    {
      gather_and_send (state);
      server_answers (errors[i][0]);
      assert_int_equal (program_calls (FILE_SYNC), errors[i][1]);
    }
}

static void
close_needs_no_request_of_its_own (void **state)
{
  assert_int_equal (program_closes (false), WIRE_EINPROGRESS);
  server_answers (0);
  assert_int_equal (program_closes (true), 0);
  assert_int_equal (program_closes (false), 0);
}

static void
close_hears_of_refused_bytes (void **state)
{
  assert_int_equal (program_closes (true), PASSED_ON);
  server_answers (WIRE_EROFS);
  assert_int_equal (program_closes (false), WIRE_EINPROGRESS);
  assert_int_equal (program_closes (true), WIRE_EROFS);
}

static void
a_stop_waits_for_the_bytes_and_hears_of_their_loss (void **state)
{
  uint64_t began = now, deadline = now + PAUSE_US;

  service.file_caches = &caches;
  assert_false (file_writes_await (&service, began, deadline));
  assert_int_equal (now, deadline);
  server_answers (0);
  assert_true (file_writes_await (&service, began, deadline));
  gather_and_send (state);
  server_answers (WIRE_EROFS);
  assert_false (file_writes_await (&service, began, deadline));
  assert_true (file_writes_await (&service, ++now, deadline));
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test_setup (a_crowded_server_gets_the_bytes_again, gather_and_send),
    cmocka_unit_test_setup (fsync_hears_of_a_server_that_stays_crowded, gather_and_send),
    cmocka_unit_test_setup (the_bytes_never_follow_a_later_request, gather_and_send),
    cmocka_unit_test (a_loss_never_asks_for_another_try),
    cmocka_unit_test_setup (close_needs_no_request_of_its_own, gather_and_send),
    cmocka_unit_test_setup (close_hears_of_refused_bytes, gather_and_send),
    cmocka_unit_test_setup (a_stop_waits_for_the_bytes_and_hears_of_their_loss, gather_and_send),
  };

  return cmocka_run_group_tests (tests, NULL, NULL);
}
