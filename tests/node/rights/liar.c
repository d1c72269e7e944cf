/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A hostile peer with valid keys. It takes this node's place towards the netmsg of HOST, gets that
   node's root as any peer can, and then sends what no netmsg would send.

     liar HOST LIE [COUNT]

   This node's own netmsg must not run. Prints "up" if the session still exists at the end.
   Otherwise prints "down" and the number of the reason (enum link_down).  */
#include "liar_link.h"

#include "core/base/heap.h"
#include "core/rights/frames.h"
#include "core/wire/wire.h"
#include "core/wire/zeros.h"

#include <arpa/inet.h>
#include <mach/message.h>
#include <netinet/udp.h>
#include <sodium.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define AFTERWARDS_US 2000000 /* for the peer to detect the lie */
#define ID_OF_NOTHING 4711
#define BODY_WORDS_MAX 12
#define REGION_BYTES_MAX 100000
#define RIGHTS_MAX 5000
#define UNCREDITED_MAX 1024 /* messages to one port; more would be a fault (doc/protocol.md) */
#define ID_DIR_LOOKUP 20018
#define ID_DIR_UNLINK 20022
#define ID_IO_READ 21001
#define ID_EXEC 30000 /* netmsg refuses it itself, so no queue gets full */
#define BURST_PORTS_MAX 16
#define DOOMED "doomed"
#define NOISE_DATAGRAMS 12
#define LARGE_FILE "large"
#define LARGE_BYTES 1000000
#define READS_OF_PORT 6   /* the server drops further answers, and netmsg waits 2 s for those */
#define ANSWERS_AT_ONCE 4 /* the server drops an answer that finds five in the queue */
#define ANSWERS_OF_FULL_PORT 24 /* more than its window and its queue take */
#define UNFINISHED_BYTES 15000
#define HEARD_US 50000
#define NO_CREDIT_US 25000000 /* longer than a peer can take nothing */

static uint64_t root;                       /* the peer's handle for its root; 0 if not known */
static uint64_t file;                       /* the same for a file that it has opened */
static uint64_t reply = UINT64_C (1) << 40; /* our handle for the next reply right */
static uint64_t root_error;                 /* of the latest answer to a request for the root */
static unsigned credited;                   /* messages that the peer has delivered */
static uint64_t heard_us;                   /* when the peer's latest message came */

/* Finds the right in an answer that contains one.  */
static void
read_answer (const struct dr_buf *message)
{
  struct dr_in in = dr_in (message->data, message->bytes);
  struct message_head head;
  struct desc reply_right, right;

  if (message_head_read (&in, &head) && head.rights == 1 && desc_read (&in, &reply_right)
      && desc_read (&in, &right))
    file = right.handle;
}

void
heard (struct link_event *event)
{
  struct frame frame;

  if (event->kind == LINK_DOWN)
    down = event->down;
  if (event->kind != LINK_MESSAGE || zeros_unpack (&dr_heap, &event->message) != DR_OK)
    return;
  heard_us = now ();
  bool is_control = frame_read (event->message->data, event->message->bytes, &frame);
  if (is_control && frame.type == FRAME_ROOT)
    {
      root = frame.desc.handle;
      root_error = frame.error;
    }
  else if (is_control && frame.type == FRAME_CREDIT)
    for (unsigned i = 0; i < frame.credits_count; i++)
      credited += frame.credits[i].messages;
  else
    read_answer (event->message);
  dr_buf_drop (event->message);
}

/* --- lies in messages ------------------------------------------------------------------------ */

static void
say_frame (const struct frame *frame)
{
  struct dr_buf *buffer = dr_buf_new (&dr_heap, FRAME_CONTROL_BYTES_MAX);

  say (frame->type < FRAME_CREDIT ? frame->handle : 0, buffer, frame_write (frame, buffer->data));
}

static void
ask_for_root (uint64_t request)
{
  say_frame (&(struct frame){ .type = FRAME_GET_ROOT, .id = request });
}

/* Writes descriptors for the rights in BODY, all of them NULL or dead, and the sizes of its
   out-of-line memory.  */
static void
describe (struct dr_out *out, const uint8_t *body, size_t bytes, bool complex)
{
  struct wire_walk walk;
  struct wire_item item;

  wire_walk (&walk, body, complex ? bytes : 0);
  while (wire_next (&walk, &item))
    for (uint32_t i = 0; item.ports && i < item.number; i++)
      desc_write (out, &(struct desc){ .kind = i % 2 ? DESC_DEAD : DESC_NULL,
                                       .disposition = item.disposition });
  wire_walk (&walk, body, complex ? bytes : 0);
  while (wire_next (&walk, &item))
    if (!item.ports && !item.is_inline)
      dr_out_u64 (out, item.bytes);
}

/* Returns the id of a message that netmsg treats specially: requests between kernels and pagers,
   and notifications.  */
static int32_t
some_id (void)
{
  static const struct
  {
    int32_t first, count;
  } ids[] = { { ID_OF_NOTHING, 1 }, { 2200, 10 }, { 64, 9 }, { 2039, 1 }, { 2090, 4 } };
  unsigned which = randombytes_uniform (sizeof ids / sizeof ids[0]);

  return ids[which].first + randombytes_uniform (ids[which].count);
}

/* Sends a message to the port TO with BODY, and as much out-of-line memory as BODY describes.  */
static void
send_body (uint64_t to, int32_t id, const uint8_t *body, size_t bytes, bool complex,
           const struct wire_needs *needs)
{
  struct message_head head = { .id = id,
                               .handle = to,
                               .complex = complex,
                               .body_bytes = bytes,
                               .rights = needs->rights,
                               .regions = needs->regions };
  struct dr_buf *buffer
      = dr_buf_new (&dr_heap, MESSAGE_HEAD_BYTES_MAX + (1 + needs->rights) * DESC_BYTES_MAX
                                  + needs->regions * 8 + 8 + bytes + needs->region_bytes);
  struct dr_out out = dr_out (buffer->data, buffer->bytes);

  memset (buffer->data, 0, buffer->bytes);
  message_head_write (&out, &head);
  desc_write (&out, &(struct desc){ .kind = DESC_NULL });
  describe (&out, body, bytes, complex);
  while ((out.at - buffer->data) % 8 != 0)
    dr_out_u8 (&out, 0);
  memcpy (out.at, body, bytes);
  say (to, buffer, out.at - buffer->data + bytes + needs->region_bytes);
}

static void
odd_size (unsigned count)
{
  send_body (root, some_id (), (const uint8_t *)"12345", 5, false, &(struct wire_needs){});
}

/* Sends random bodies of all kinds that netmsg accepts as messages. The peer's kernel must accept
   them, too.  */
static void
all_bodies (unsigned count)
{
  static const uint16_t bits[] = { 0, 1, 7, 8, 16, 32, 64, 72, 65535 };
  static const uint32_t numbers[] = { 0, 1, 2, 3, 13, 100, 1000, 4096, UINT32_MAX };
  uint64_t body[BODY_WORDS_MAX];
  struct wire_needs needs;

  for (unsigned sent = 0; sent < count && !down;)
    {
      size_t words = randombytes_uniform (BODY_WORDS_MAX + 1);

      memset (body, 0, sizeof body);
      for (size_t at = 0; at < words; at += 1 + randombytes_uniform (4))
        body[at] = randombytes_uniform (32) | (uint64_t)bits[randombytes_uniform (9)] << 8
                   | (uint64_t)randombytes_uniform (8) << 29
                   | (uint64_t)numbers[randombytes_uniform (9)] << 32;
      if (wire_measure (body, words * 8, true, &needs) != DR_OK
          || needs.region_bytes > REGION_BYTES_MAX || needs.rights > RIGHTS_MAX)
        continue;
      send_body (root, some_id (), (const uint8_t *)body, words * 8, true, &needs);
      sent++;
      while (sent - credited >= UNCREDITED_MAX && !down)
        go_on (NULL, STEP_MS * 1000);
    }
}

/* Each message contains rights to new ports, none of which exists.  */
static void
many_rights (unsigned count)
{
  static uint64_t handle = 1;
  uint64_t body[2] = { WIRE_SEND | 32 << 8 | (uint64_t)RIGHTS_MAX << 32 };
  struct message_head head = { .id = ID_OF_NOTHING,
                               .handle = root,
                               .complex = true,
                               .body_bytes = sizeof body,
                               .rights = RIGHTS_MAX };

  for (; count > 0 && !down; count--)
    {
      struct dr_buf *buffer
          = dr_buf_new (&dr_heap, MESSAGE_HEAD_BYTES_MAX + (1 + RIGHTS_MAX) * DESC_BYTES_MAX);
      struct dr_out out = dr_out (buffer->data, buffer->bytes);

      message_head_write (&out, &head);
      desc_write (&out, &(struct desc){ .kind = DESC_NULL });
      for (int i = 0; i < RIGHTS_MAX; i++)
        desc_write (&out, &(struct desc){
                              .kind = DESC_MINE, .disposition = WIRE_SEND, .handle = handle++ });
      while ((out.at - buffer->data) % 8 != 0)
        dr_out_u8 (&out, 0);
      memcpy (out.at, body, sizeof body);
      say (root, buffer, out.at - buffer->data + sizeof body);
    }
}

/* --- requests to files ---------------------------------------------------------------------- */

struct number
{
  mach_msg_type_t type;
  uint64_t value;
};

static struct number
number (unsigned bits, uint64_t value)
{
  return (struct number){ { .msgt_name
                            = bits == 32 ? MACH_MSG_TYPE_INTEGER_32 : MACH_MSG_TYPE_INTEGER_64,
                            .msgt_size = bits,
                            .msgt_number = 1,
                            .msgt_inline = 1 },
                          value };
}

struct named
{
  mach_msg_type_t type;
  char name[1024];
  struct number flags, mode; /* arguments of dir_lookup */
};

static struct named
named (const char *name)
{
  struct named body = { .type = { .msgt_name = MACH_MSG_TYPE_STRING_C,
                                  .msgt_size = 8,
                                  .msgt_number = sizeof body.name,
                                  .msgt_inline = 1 },
                        .flags = number (32, 1),
                        .mode = number (32, 0) };

  strncpy (body.name, name, sizeof body.name - 1);
  return body;
}

/* Sends a request, with a reply right of the disposition ANSWER; 0: without one.  */
static void
request (uint64_t to, int32_t id, const void *body, size_t bytes, uint8_t answer)
{
  struct message_head head = { .id = id, .handle = to, .body_bytes = bytes };
  struct dr_buf *buffer
      = dr_buf_new (&dr_heap, MESSAGE_HEAD_BYTES_MAX + DESC_BYTES_MAX + 8 + bytes);
  struct dr_out out = dr_out (buffer->data, buffer->bytes);

  memset (buffer->data, 0, buffer->bytes);
  message_head_write (&out, &head);
  desc_write (&out,
              answer ? &(struct desc){ .kind = DESC_MINE, .disposition = answer, .handle = reply }
                     : &(struct desc){ .kind = DESC_NULL });
  while ((out.at - buffer->data) % 8 != 0)
    dr_out_u8 (&out, 0);
  memcpy (out.at, body, bytes);
  reply += answer == WIRE_SEND_ONCE;
  say (to, buffer, out.at - buffer->data + bytes);
}

static void
ask_to_unlink (void)
{
  struct named body = named (DOOMED);

  request (root, ID_DIR_UNLINK, &body, offsetof (struct named, flags), 0);
}

static void
unlink_it (unsigned count)
{
  ask_to_unlink ();
}

/* The peer gets the request and the end of the session at the same moment, while it is busy with
   something else.  */
static void
unlink_and_leave (unsigned count)
{
  static uint8_t train[DATAGRAM_BYTES];
  struct link_address to;
  size_t bytes, first, total;

  ask_to_unlink ();
  first = link_output (link_end, now (), train, sizeof train, &to);
  for (total = first; total < NOISE_DATAGRAMS * first; total += first)
    memcpy (train + total, train, first);
  randombytes_buf (train, total - first);
  link_close (link_end, peer, false, now ());
  bytes = link_output (link_end, now (), train + total, sizeof train - total, &to);
  setsockopt (net, IPPROTO_UDP, UDP_SEGMENT, &(int){ first }, sizeof (int));
  sendto (net, train, total + bytes, 0, (struct sockaddr *)there.data, sizeof (struct sockaddr_in));
}

/* Asks COUNT times for a large file, with reply rights of the disposition ANSWER.  */
static void
ask_for_much (unsigned count, uint8_t answer)
{
  struct named body = named (LARGE_FILE);
  struct number where[] = { number (64, 0), number (64, LARGE_BYTES) };

  request (root, ID_DIR_LOOKUP, &body, sizeof body, WIRE_SEND_ONCE);
  go_on (&file, WAIT_US);
  if (file == 0)
    {
      puts ("the file is not opened");
      exit (1);
    }
  for (; count > 0; count--)
    {
      request (file, ID_IO_READ, where, sizeof where, answer);
      reply += count % READS_OF_PORT == 0;
    }
}

/* Receives datagrams, but gives its reply ports no credit.  The first answers need none, and the
   peer is patient while they come.  */
static void
no_credit (unsigned count)
{
  ask_for_much (count, WIRE_SEND);
  while (!down && now () < heard_us + NO_CREDIT_US)
    go_on (NULL, HEARD_US);
}

/* The same, for as long as the peer allows.  */
static void
hoard (unsigned count)
{
  no_credit (count);
  go_on (NULL, PATIENCE_US);
}

/* Does not receive the answers, until it is killed.  It is never silent: the link repeats the last
   request, because it hears no acknowledgement.  */
static void
greedy (unsigned count)
{
  ask_for_much (count, WIRE_SEND_ONCE);
  go_on (NULL, HEARD_US);
  deaf = true;
  request (root, ID_OF_NOTHING, "", 0, 0);
  go_on (NULL, PATIENCE_US);
}

/* Fills the queues of COUNT reply ports, which get no credit.  The requests have a number that no
   server of files knows, so their answers are short errors.  */
static void
full_queues (unsigned count)
{
  struct named body = named (LARGE_FILE);

  for (; count > 0 && !down; count--)
    {
      uint64_t port = reply++;

      for (int sent = 0; sent < ANSWERS_OF_FULL_PORT; sent += ANSWERS_AT_ONCE)
        {
          uint64_t next = reply;

          reply = port;
          for (int i = 0; i < ANSWERS_AT_ONCE; i++)
            request (root, ID_OF_NOTHING, "", 0, WIRE_SEND);
          /* The lookup's answer tells that the server has taken them.  */
          reply = next;
          file = 0;
          request (root, ID_DIR_LOOKUP, &body, sizeof body, WIRE_SEND_ONCE);
          go_on (&file, WAIT_US);
        }
    }
  go_on (NULL, WAIT_US);
}

/* Lets a window of costly messages for each of COUNT files arrive at once, behind a lookup.  Prints
   a complaint if the lookup's answer has waited for most of them, or if some never arrive.  */
static void
burst (unsigned count)
{
  struct named lookup = named (LARGE_FILE);
  uint64_t files[BURST_PORTS_MAX], body[WIRE_REGIONS_MAX][2] = {};
  struct wire_needs needs;

  if (count > BURST_PORTS_MAX)
    {
      printf ("a burst has at most %d files\n", BURST_PORTS_MAX);
      return;
    }
  for (unsigned i = 0; i < WIRE_REGIONS_MAX; i++)
    body[i][0] = MACH_MSG_TYPE_BYTE | 8 << 8 | UINT64_C (1) << 32; /* one byte, out of line */
  wire_measure (body, sizeof body, true, &needs);
  for (unsigned i = 0; i < count; i++, file = 0)
    {
      ask_for_much (0, 0);
      files[i] = file;
    }
  dam_begin ();
  for (unsigned i = 0; i < count * UNCREDITED_MAX; i++)
    send_body (files[i % count], ID_EXEC, (const uint8_t *)body, sizeof body, true, &needs);
  dam_end ();
  request (root, ID_DIR_LOOKUP, &lookup, sizeof lookup, WIRE_SEND_ONCE);
  go_on (&file, PATIENCE_US);
  if (file == 0 || credited > count * UNCREDITED_MAX / 2)
    printf ("the lookup has waited for %u messages\n", credited);
  for (uint64_t end = now () + PATIENCE_US;
       credited < count * UNCREDITED_MAX && !down && now () < end;)
    go_on (NULL, HEARD_US);
  if (credited < count * UNCREDITED_MAX)
    printf ("only %u messages of the burst were delivered\n", credited);
}

static void
many_roots (unsigned count)
{
  for (unsigned i = 0; i < count && !down; i++)
    ask_for_root (2 + i);
}

/* Asks for the root as often as one session may, and once more in the next session.  Returns
   whether the peer refuses that.  Its file server must be silent.  */
static bool
roots_in_two_sessions (void)
{
  many_roots (RIGHTS_ROOTS_MAX);
  say_out ();
  go_on (NULL, HEARD_US);
  link_close (link_end, peer, false, now ());
  go_on (NULL, WAIT_US);
  if (root_error != 0 || !begin_session ())
    return false;
  ask_for_root (1);
  go_on (&root_error, WAIT_US);
  return root_error != 0;
}

/* The peer keeps a tombstone for each port, until the session ends.  */
static void
many_deaths (unsigned count)
{
  for (; count > 0 && !down; count--)
    say_frame (&(struct frame){ .type = FRAME_DEAD, .handle = count });
  go_on (NULL, PATIENCE_US);
}

/* Acknowledges none of the markers' answers, until it is killed.  */
static void
many_markers (unsigned count)
{
  acknowledges = false;
  for (; count > 0 && !down; count--)
    say_frame (&(struct frame){ .type = FRAME_FLUSH, .handle = root });
  go_on (NULL, PATIENCE_US);
}

/* Begins COUNT short messages, and finishes none.  */
static void
unfinished (unsigned count)
{
  static const uint8_t body[UNFINISHED_BYTES];

  overstates = true;
  for (; count > 0 && !down; count--)
    request (root, ID_OF_NOTHING, body, sizeof body, 0);
  go_on (NULL, PATIENCE_US);
}

static const struct
{
  const char *name;
  void (*tell) (unsigned count);
} lies[] = {
  { "odd-size", odd_size },
  { "all-bodies", all_bodies },
  { "many-rights", many_rights },
  { "many-roots", many_roots },
  { "unlink", unlink_it },
  { "unlink-and-leave", unlink_and_leave },
  { "greedy", greedy },
  { "no-credit", no_credit },
  { "hoard", hoard },
  { "full-queues", full_queues },
  { "burst", burst },
  { "many-deaths", many_deaths },
  { "many-markers", many_markers },
  { "unfinished", unfinished },
};

int
main (int argc, char **argv)
{
  if (argc < 3 || sodium_init () < 0 || !connect_to (argv[1]))
    {
      fprintf (stderr, "liar: no session\n");
      return 1;
    }
  if (strcmp (argv[2], "old-roots") == 0)
    {
      puts (roots_in_two_sessions () ? "refused" : "not refused");
      return 0;
    }
  ask_for_root (1);
  go_on (&root, WAIT_US);
  if (root == 0)
    {
      fprintf (stderr, "liar: no root\n");
      return 1;
    }
  for (size_t i = 0; i < sizeof lies / sizeof lies[0]; i++)
    if (strcmp (argv[2], lies[i].name) == 0)
      lies[i].tell (argc > 3 ? strtoul (argv[3], NULL, 10) : 1);
  say_out ();
  go_on (NULL, AFTERWARDS_US);
  if (down)
    printf ("down %d\n", down);
  else
    puts ("up");
  return 0;
}
