/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The steps of which the tests of rights consist. A step that fails stores the reason and returns
   false.  */
#ifndef RIGHTS_STEPS_H
#define RIGHTS_STEPS_H

#include "box.h"
#include "message.h"

#include <stdbool.h>
#include <stdint.h>

#define WAIT_MS 10000
#define SHORT_MS 300 /* long enough to see that nothing happens */
#define ID_PLAIN 4711

struct test
{
  const char *name; /* NULL at the end of a list */
  bool (*run) (void);
  bool needs_nodes;  /* needs a third box, or netmsg between this node and the box */
  bool needs_memory; /* needs nodes with LARGE_NODE_BYTES */
};

#define LARGE_NODE_BYTES (1200L << 20)

#define TEST(name) { #name, name, false }
#define TEST_OF_NODES(name) { #name, name, true }
#define TEST_OF_LARGE_NODES(name) { #name, name, true, true }

extern const struct test memory_tests[], no_room_tests[], send_tests[], crowd_tests[], move_tests[],
    hindered_move_tests[], pager_tests[], random_lie_tests[], object_move_tests[], request_tests[],
    large_tests[];

/* Makes everything that later calls and threads keep. Call it once, before names are counted.  */
void warm_up (void);

/* The boxes of the second and the third node, the current message, and why the latest step
   failed.  */
extern mach_port_t box, third;
extern const char *box_path;
extern struct message message;
extern char why[256];

bool fail (const char *format, ...);

#define CHECK(condition)                                           \
  do                                                               \
    {                                                              \
      if (!(condition))                                            \
        return fail ("%s:%d: %s", __FILE__, __LINE__, #condition); \
    }                                                              \
  while (0)

mach_port_t new_port (void);

/* Returns a receive right that has a send right under the same name.  */
mach_port_t new_pair (void);
mach_port_t send_once_right (mach_port_t port);
void destroy_receive (mach_port_t port);
void drop (mach_port_t port);
unsigned refs (mach_port_t port, mach_port_right_t right);

/* Sends the current message to BOX_AT, and stores the first COUNT ints of the answer after its
   status.  */
bool ask (mach_port_t box_at, int count, int32_t *values);
bool ask_ints (mach_port_t box_at, enum box_request request, int count, int32_t *values,
               int arguments, ...);
bool keep (mach_port_t box_at, mach_port_t right, mach_msg_type_name_t disposition, int32_t *place);
bool clear (mach_port_t box_at);
bool give (mach_port_t box_at, int32_t place, mach_msg_type_name_t disposition, mach_port_t *right);

/* Waits for a message at PORT. Returns its id, or 0 after the timeout.  */
mach_msg_id_t arrived (mach_port_t port, unsigned timeout_ms, int32_t *value);
mach_msg_return_t send_value (mach_port_t to, int32_t value, unsigned timeout_ms);
void request_notice (mach_port_t name, mach_msg_id_t kind, mach_port_t to);

/* Returns the number of port names in this task.  */
int32_t names_here (void);

/* Returns how many milliseconds the box needs for some empty calls, or WAIT_MS if one fails.  */
long some_calls_ms (void);
/* Lets earlier messages arrive.  Then checks that those calls need not much more than USUAL_MS.  */
bool calls_stay_fast (long usual_ms);

/* A test, which others also use to check that the box answers while something waits.  */
bool an_empty_message_is_answered (void);

/* Returns a message with BYTES at ADDRESS out of line, and INLINE_BYTES of zeros, which may exceed
   `message`.  The caller frees it.  NULL: no memory.  */
struct message *long_message_new (vm_address_t address, size_t bytes, size_t inline_bytes);
/* Sends such a message.  */
bool send_bytes (mach_port_t to, mach_port_t reply, vm_address_t address, size_t bytes,
                 size_t inline_bytes);

#endif
