/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests data in messages, inline and out of line, and memory whose pager fails.  */
#include "steps.h"
#include "mach/limits.h"
#include "mach/memory_ids.h"
#include "paged.h"

#include <fcntl.h>
#include <hurd.h>
#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define BIG_BYTES (64u << 20)
#define PAGED_BYTES (16u << 10)
#define PAGED_VALUE 77

/* --- data ------------------------------------------------------------------------- */

static bool
every_inline_type_survives (void)
{
  static const struct
  {
    unsigned name, bits, number;
  } types[] = {
    { MACH_MSG_TYPE_BIT, 1, 13 },        { MACH_MSG_TYPE_INTEGER_16, 16, 3 },
    { MACH_MSG_TYPE_INTEGER_32, 32, 5 }, { MACH_MSG_TYPE_CHAR, 8, 7 },
    { MACH_MSG_TYPE_INTEGER_8, 8, 1 },   { MACH_MSG_TYPE_REAL, 32, 2 },
    { MACH_MSG_TYPE_INTEGER_64, 64, 3 }, { MACH_MSG_TYPE_STRING, 8, 11 },
    { MACH_MSG_TYPE_BYTE, 8, 0 },        { MACH_MSG_TYPE_BYTE, 8, 40000 },
    { MACH_MSG_TYPE_PORT_NAME, 32, 2 },
  };
  enum { COUNT = sizeof types / sizeof types[0] };
  static uint8_t data[40000];
  struct message_item item;

  for (size_t i = 0; i < sizeof data; i++)
    data[i] = i * 7 + i / 256;
  message_begin (&message, BOX_ECHO);
  for (int i = 0; i < COUNT; i++)
    message_add (&message, types[i].name, types[i].bits, types[i].number, data);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  for (int i = 0; i < COUNT; i++)
    {
      size_t bytes = ((size_t)types[i].bits * types[i].number + 7) / 8;

      CHECK (message_next (&message, &item));
      CHECK (item.name == types[i].name && item.element_bits == types[i].bits
             && item.number == types[i].number);
      CHECK (memcmp (item.data, data, bytes - (types[i].bits == 1)) == 0);
    }
  CHECK (!message_next (&message, &item));
  return true;
}

static uint32_t
word_at (size_t i)
{
  return (uint32_t)i * UINT32_C (2654435761);
}

/* An empty call follows the request.  Its answer tells that the memory is half-way.  */
static bool
echo_memory (size_t bytes, bool deallocate)
{
  enum { ONE_WAY_MS = 6 * WAIT_MS };
  mach_port_t reply = new_port ();
  struct message_item item;
  vm_address_t memory = 0;
  uint32_t *words, *echoed;
  bool same = true;

  CHECK (vm_allocate (mach_task_self (), &memory, bytes, TRUE) == KERN_SUCCESS);
  words = (uint32_t *)memory;
  for (size_t i = 0; i < bytes / sizeof *words; i++)
    words[i] = word_at (i);
  ((uint8_t *)memory)[bytes - 1] = 0x5a;
  message_begin (&message, BOX_ECHO);
  message_add_memory (&message, (void *)memory, bytes, deallocate);
  CHECK (message_send (&message, box, reply, WAIT_MS) == MACH_MSG_SUCCESS);
  message_begin (&message, BOX_ECHO);
  CHECK (message_call (&message, box, ONE_WAY_MS) == MACH_MSG_SUCCESS);
  CHECK (message_receive (&message, reply, ONE_WAY_MS) == MACH_MSG_SUCCESS);
  destroy_receive (reply);
  CHECK (message_next (&message, &item) && !item.is_inline && item.bytes == bytes);
  echoed = item.data;
  for (size_t i = 0; i + 1 < bytes / sizeof *words && same; i++)
    same = echoed[i] == word_at (i);
  CHECK (same && ((uint8_t *)item.data)[bytes - 1] == 0x5a);
  vm_deallocate (mach_task_self (), (vm_address_t)item.data, bytes);
  if (!deallocate)
    CHECK (vm_deallocate (mach_task_self (), memory, bytes) == KERN_SUCCESS);
  return true;
}

static bool
one_byte_out_of_line (void)
{
  return echo_memory (1, false);
}
static bool
a_page_less_one_byte_out_of_line (void)
{
  return echo_memory (vm_page_size - 1, false);
}
static bool
a_page_out_of_line_deallocated (void)
{
  return echo_memory (vm_page_size, true);
}
static bool
three_pages_and_a_bit_out_of_line (void)
{
  return echo_memory (3 * vm_page_size + 17, true);
}
static bool
sixty_four_megabytes_out_of_line (void)
{
  return echo_memory (BIG_BYTES, true);
}

/* --- memory whose pager fails ------------------------------------------------------ */

void
warm_up (void)
{
  vm_address_t address;
  struct paged *paged = paged_new (PAGED_SILENT, PAGED_BYTES, &address);

  an_empty_message_is_answered ();
  if (paged == NULL || !paged_end (paged, WAIT_MS))
    fprintf (stderr, "rights-test: no paged memory\n");
}

/* Builds a request to the box with a moved send right to RIGHT, and the paged memory at
   ADDRESS.  */
static void
write_paged (mach_msg_id_t id, mach_port_t right, vm_address_t address)
{
  message_begin (&message, id);
  message_add_int (&message, PAGED_VALUE);
  if (right != MACH_PORT_NULL)
    message_add_right (&message, right, MACH_MSG_TYPE_MOVE_SEND);
  message_add_memory (&message, (void *)address, PAGED_BYTES, false);
}

static bool
a_failing_pager_loses_its_message_only (void)
{
  mach_port_t port = new_pair (), notices = new_port ();
  struct paged *paged;
  vm_address_t address;
  int32_t value;

  request_notice (port, MACH_NOTIFY_NO_SENDERS, notices);
  paged = paged_new (PAGED_FAILS, PAGED_BYTES, &address);
  CHECK (paged != NULL);
  write_paged (BOX_ECHO, port, address);
  CHECK (message_call (&message, box, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message.header.msgh_id == MACH_NOTIFY_SEND_ONCE);
  CHECK (arrived (notices, WAIT_MS, &value) == MACH_NOTIFY_NO_SENDERS);
  CHECK (an_empty_message_is_answered ());
  CHECK (paged_end (paged, WAIT_MS));
  destroy_receive (notices);
  destroy_receive (port);
  return true;
}

/* Such a pager could take back a page that netmsg has touched.  */
static bool
a_pager_of_copies_loses_its_message (void)
{
  vm_address_t address;
  struct paged *paged = paged_new (PAGED_COPIES, PAGED_BYTES, &address);

  CHECK (paged != NULL);
  write_paged (BOX_ECHO, MACH_PORT_NULL, address);
  CHECK (message_call (&message, box, WAIT_MS / 2) == MACH_MSG_SUCCESS);
  CHECK (message.header.msgh_id == MACH_NOTIFY_SEND_ONCE);
  return paged_end (paged, WAIT_MS);
}

static bool
a_failing_pager_in_an_answer_is_reported (void)
{
  struct paged *paged;
  vm_address_t address;
  mach_msg_type_name_t disposition;
  mach_port_t once;
  int32_t place, id;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &once, &disposition));
  drop (once);
  CHECK (give (box, place, MACH_MSG_TYPE_MAKE_SEND_ONCE, &once));
  paged = paged_new (PAGED_FAILS, PAGED_BYTES, &address);
  CHECK (paged != NULL);
  write_paged (ID_PLAIN, MACH_PORT_NULL, address);
  CHECK (
      message_send_disposed (&message, once, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, WAIT_MS)
      == 0);
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == MACH_NOTIFY_SEND_ONCE);
  CHECK (paged_end (paged, WAIT_MS));
  return clear (box);
}

/* The message waits for its memory. Later messages to the same port wait behind it.  */
static bool
wait_for_pager (struct paged *paged, vm_address_t address, mach_port_t right, int32_t place)
{
  int32_t answer[2];

  write_paged (ID_PLAIN, MACH_PORT_NULL, address);
  CHECK (message_send (&message, right, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (send_value (right, PAGED_VALUE + 1, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (paged_was_asked (paged, WAIT_MS));
  for (int i = 0; i < 20; i++)
    CHECK (an_empty_message_is_answered ());
  CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, SHORT_MS) && answer[0] == 0);
  return true;
}

static bool
a_silent_pager (bool answers_at_last)
{
  int32_t place, answer[2];
  mach_port_t right;
  mach_msg_type_name_t disposition;
  struct paged *paged;
  vm_address_t address;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  paged = paged_new (PAGED_SILENT, PAGED_BYTES, &address);
  CHECK (paged != NULL && wait_for_pager (paged, address, right, place));
  if (answers_at_last)
    {
      paged_answer (paged);
      CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, WAIT_MS));
      CHECK (answer[0] == ID_PLAIN && answer[1] == PAGED_VALUE);
    }
  else
    paged_give_up (paged);
  CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, WAIT_MS));
  CHECK (answer[0] == ID_PLAIN && answer[1] == PAGED_VALUE + 1);
  CHECK (paged_end (paged, WAIT_MS));
  drop (right);
  return clear (box);
}

static bool
a_slow_pager_makes_only_its_port_wait (void)
{
  return a_silent_pager (true);
}
static bool
a_pager_that_gives_up_loses_its_message_only (void)
{
  return a_silent_pager (false);
}

/* There are more silent pagers than the receiving thread tolerates.  */
static bool
many_silent_pagers_make_only_their_ports_wait (void)
{
  enum { PAGERS = 12 };
  struct paged *paged[PAGERS];
  vm_address_t address[PAGERS];
  mach_port_t right[PAGERS];
  mach_msg_type_name_t disposition;
  int32_t place[PAGERS], answer[2];

  for (int i = 0; i < PAGERS; i++)
    {
      CHECK (ask_ints (box, BOX_NEW, 1, &place[i], 0));
      CHECK (message_next_right (&message, &right[i], &disposition));
      paged[i] = paged_new (PAGED_SILENT, PAGED_BYTES, &address[i]);
      CHECK (paged[i] != NULL && wait_for_pager (paged[i], address[i], right[i], place[i]));
    }
  for (int i = 0; i < PAGERS; i++)
    {
      paged_answer (paged[i]);
      for (int k = 0; k < 2; k++)
        {
          CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place[i], WAIT_MS));
          CHECK (answer[0] == ID_PLAIN && answer[1] == PAGED_VALUE + k);
        }
      CHECK (paged_end (paged[i], WAIT_MS));
      drop (right[i]);
    }
  return clear (box);
}

/* Sends the box an open file of its own machine.  netmsg needs a thread for that, which first tells
   the server the file's position.  */
static bool
a_cached_file_leaves (void)
{
  char path[PATH_MAX], byte;
  int fd;

  snprintf (path, sizeof path, "%s.file", box_path);
  CHECK ((fd = creat (path, 0644)) >= 0 && write (fd, "ab", 2) == 2 && close (fd) == 0);
  CHECK ((fd = open (path, O_RDONLY)) >= 0 && read (fd, &byte, 1) == 1);
  message_begin (&message, BOX_KEEP);
  message_add_right (&message, getdport (fd), MACH_MSG_TYPE_MOVE_SEND);
  CHECK (message_call (&message, box, WAIT_MS / 2) == MACH_MSG_SUCCESS);
  CHECK (close (fd) == 0 && unlink (path) == 0);
  return true;
}

/* Memory that never comes must not delay messages of others, however many messages wait for such
   memory.  */
static bool
silent_pagers_of_all_threads_hold_up_nobody (void)
{
  enum { MESSAGES = 600 };
  static mach_port_t right[MESSAGES];
  mach_msg_type_name_t disposition;
  struct paged *paged;
  vm_address_t address;
  int32_t place;

  paged = paged_new (PAGED_SILENT, PAGED_BYTES, &address);
  CHECK (paged != NULL);
  for (int i = 0; i < MESSAGES; i++)
    {
      CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
      CHECK (message_next_right (&message, &right[i], &disposition));
      write_paged (ID_PLAIN, MACH_PORT_NULL, address);
      CHECK (message_send (&message, right[i], MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
    }
  CHECK (echo_memory (vm_page_size, true) && a_cached_file_leaves ());
  paged_answer (paged);
  CHECK (paged_end (paged, WAIT_MS));
  for (int i = 0; i < MESSAGES; i++)
    drop (right[i]);
  return clear (box);
}

/* Together the messages take more than half of the room for memory that waits to leave.  */
static bool
silent_pagers_do_not_keep_the_room_of_others (void)
{
  enum { MESSAGES = 3 };
  const size_t bytes = sysconf (_SC_PHYS_PAGES) / 10 * vm_page_size;
  mach_port_t right[MESSAGES], reply = new_port ();
  mach_msg_type_name_t disposition;
  vm_address_t address;
  struct paged *paged = paged_new (PAGED_SILENT, bytes, &address);
  int32_t place;

  CHECK (paged != NULL);
  for (int i = 0; i < MESSAGES; i++)
    {
      CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
      CHECK (message_next_right (&message, &right[i], &disposition));
      CHECK (send_bytes (right[i], reply, address, bytes, 0));
    }
  CHECK (arrived (reply, BRIDGE_TOUCHER_US / 1000 + WAIT_MS, &place) == MACH_NOTIFY_SEND_ONCE);
  /* The kernel would panic if the pager refused a page for which nobody waits any more.  */
  CHECK (clear (box));
  for (int i = 1; i < MESSAGES; i++)
    CHECK (arrived (reply, WAIT_MS, &place) == MACH_NOTIFY_SEND_ONCE);
  paged_answer (paged);
  CHECK (paged_end (paged, WAIT_MS));
  for (int i = 0; i < MESSAGES; i++)
    drop (right[i]);
  destroy_receive (reply);
  return true;
}

/* All programs of a machine share the proxy port of a memory object.  Memory that never comes must
   not hold up their page faults.  */
static bool
a_pager_does_not_hold_up_a_memory_object (bool destroys)
{
  int32_t place, answer[2];
  mach_port_t right;
  mach_msg_type_name_t disposition;
  struct paged *paged;
  vm_address_t address;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  paged = paged_new (PAGED_SILENT, PAGED_BYTES, &address);
  CHECK (paged != NULL);
  write_paged (ID_MEMORY_OBJECT_DATA_RETURN, MACH_PORT_NULL, address);
  CHECK (message_send (&message, right, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (send_value (right, PAGED_VALUE, WAIT_MS) == MACH_MSG_SUCCESS);
  if (destroys && paged_was_asked (paged, SHORT_MS))
    paged_destroy (paged);
  CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, WAIT_MS));
  CHECK (answer[0] == ID_PLAIN && answer[1] == PAGED_VALUE);
  CHECK (paged_end (paged, WAIT_MS));
  drop (right);
  return clear (box);
}

static bool
a_silent_pager_does_not_hold_up_a_memory_object (void)
{
  return a_pager_does_not_hold_up_a_memory_object (false);
}

/* The destroyed object has no name, and its page is still awaited.  */
static bool
nor_does_a_pager_that_destroys_its_object (void)
{
  return a_pager_does_not_hold_up_a_memory_object (true);
}

struct copy
{
  vm_address_t from, to;
};

static void *
copy_page (void *argument)
{
  const struct copy *copy = argument;

  vm_copy (mach_task_self (), copy->from, vm_page_size, copy->to);
  return NULL;
}

/* The kernel keeps the source of a copy busy while it waits for the target.  */
static bool
nor_does_a_busy_anonymous_page (void)
{
  static struct copy copy;
  struct paged *paged = paged_new (PAGED_SILENT, PAGED_BYTES, &copy.to);
  mach_msg_type_name_t disposition;
  int32_t place, answer[2];
  mach_port_t right;
  pthread_t thread;

  CHECK (paged != NULL && vm_allocate (mach_task_self (), &copy.from, PAGED_BYTES, TRUE) == 0);
  *(volatile char *)copy.from = 1;
  CHECK (pthread_create (&thread, NULL, copy_page, &copy) == 0 && paged_was_asked (paged, WAIT_MS));
  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  message_begin (&message, ID_MEMORY_OBJECT_DATA_RETURN);
  message_add_right (&message, box, MACH_MSG_TYPE_COPY_SEND); /* in the control port's place */
  message_add_memory (&message, (void *)copy.from, PAGED_BYTES, false);
  CHECK (message_send (&message, right, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (send_value (right, PAGED_VALUE, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (ask_ints (box, BOX_RECEIVE, 2, answer, 2, place, WAIT_MS));
  CHECK (answer[0] == ID_PLAIN && answer[1] == PAGED_VALUE);
  paged_answer (paged);
  CHECK (pthread_join (thread, NULL) == 0 && paged_end (paged, WAIT_MS));
  vm_deallocate (mach_task_self (), copy.from, PAGED_BYTES);
  drop (right);
  return clear (box);
}

/* The port dies while a message to it waits for its memory.  */
static bool
a_port_dies_while_its_message_waits (void)
{
  int32_t place;
  mach_port_t right, port = new_pair (), notices = new_port ();
  mach_msg_type_name_t disposition;
  struct paged *paged;
  vm_address_t address;

  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  request_notice (port, MACH_NOTIFY_NO_SENDERS, notices);
  request_notice (right, MACH_NOTIFY_DEAD_NAME, notices);
  paged = paged_new (PAGED_SILENT, PAGED_BYTES, &address);
  CHECK (paged != NULL);
  write_paged (ID_PLAIN, port, address);
  CHECK (message_send (&message, right, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (paged_was_asked (paged, WAIT_MS));
  CHECK (ask_ints (box, BOX_DESTROY, 0, NULL, 1, place));
  CHECK (arrived (notices, WAIT_MS, &place) == MACH_NOTIFY_DEAD_NAME);
  paged_answer (paged);
  CHECK (arrived (notices, WAIT_MS, &place) == MACH_NOTIFY_NO_SENDERS);
  CHECK (paged_end (paged, WAIT_MS));
  drop (right);
  drop (right); /* the reference that came with the notification */
  destroy_receive (notices);
  destroy_receive (port);
  return clear (box);
}

/* The next message is longer than netmsg's buffer only if no long one has come before.  */
static bool
an_overlong_message_is_lost_alone (void)
{
  return send_bytes (box, MACH_PORT_NULL, 0, 0, RECEIVE_BYTES_MAX) && every_inline_type_survives ();
}

const struct test memory_tests[] = {
  TEST (an_empty_message_is_answered),
  TEST_OF_NODES (an_overlong_message_is_lost_alone),
  TEST (every_inline_type_survives),
  TEST (one_byte_out_of_line),
  TEST (a_page_less_one_byte_out_of_line),
  TEST (a_page_out_of_line_deallocated),
  TEST (three_pages_and_a_bit_out_of_line),
  TEST (sixty_four_megabytes_out_of_line),
  TEST (a_failing_pager_loses_its_message_only),
  TEST (a_slow_pager_makes_only_its_port_wait),
  TEST_OF_NODES (a_pager_of_copies_loses_its_message),
  TEST (a_failing_pager_in_an_answer_is_reported),
  TEST (a_pager_that_gives_up_loses_its_message_only),
  TEST (many_silent_pagers_make_only_their_ports_wait),
  TEST (silent_pagers_of_all_threads_hold_up_nobody),
  TEST_OF_NODES (silent_pagers_do_not_keep_the_room_of_others),
  TEST (a_silent_pager_does_not_hold_up_a_memory_object),
  TEST (nor_does_a_pager_that_destroys_its_object),
  TEST (nor_does_a_busy_anonymous_page),
  TEST (a_port_dies_while_its_message_waits),
  { NULL, NULL, false },
};
