/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A pager whose messages a test writes by hand.  The box maps its one object.  */
#ifndef RIGHTS_HAND_PAGER_H
#define RIGHTS_HAND_PAGER_H

#include "steps.h"

#define PAGE_BYTES 4096

enum {
  NO_ID = 0,
  DATA_UNAVAILABLE = 2039,
  LOCK_REQUEST = 2044,
  DATA_ERROR = 2090,
  DESTROY = 2092,
  DATA_SUPPLY = 2093,
  CHANGE_ATTRIBUTES = 2095,
  INIT = 2200,
  TERMINATE = 2201,
  DATA_REQUEST = 2203,
  LOCK_COMPLETED = 2206,
  DATA_RETURN = 2208,
  IO_PERM_MODIFY = 3806,
};

/* The object's receive right, and the kernel's two ports for it.  */
extern mach_port_t object, control, name;

/* The last argument of the requests that can ask for a reply.  */
extern enum reply_to_lie { REPLY_TO_HONEST, REPLY_TO_NUMBER, REPLY_TO_RECEIVE } reply_to_lie;

/* Makes the object and has the box map it.  The second undoes that.  */
bool begin_object (void);
bool end_object (void);
/* Waits for a message of the kernel with this ID, and leaves it in `message`.  Destroys others.  */
bool kernel_sends (mach_msg_id_t id, unsigned timeout_ms);
/* Takes netmsg's question whether the pager serves many kernels, and does not answer.  */
bool take_question (void);
/* Take the kernel's memory_object_init, and keep its two rights.  The second answers it.  */
bool take_init (void);
bool answer_init (void);

/* Makes the kernel wait for PAGE, although the thread that asked is gone.  */
bool leave_request (int page);
/* Also refuses PAGE.  The refusal stays in the kernel, because no thread takes it.  */
bool leave_refusal (int page);
/* Waits until a reader of PAGE gets SIGBUS.  */
bool becomes_an_error (int page);

/* These write `message`.  */
void begin_range (mach_msg_id_t id, uint64_t offset, uint64_t bytes);
void add_word (uint64_t value);
void add_boolean (boolean_t value);
/* Sends `message`, and returns the code of its answer, or BOX_NOTHING.  */
int32_t result_of (mach_port_t to);

/* Each of these sends one request to the kernel, and returns as result_of does.  */
int32_t supply_as (uint64_t offset, size_t bytes, bool reply, vm_prot_t locked, bool precious);
int32_t supply (uint64_t offset, size_t bytes, bool reply);
int32_t refuse (uint64_t offset, uint64_t bytes);
int32_t lack (uint64_t offset, uint64_t bytes);
int32_t lock_as (uint64_t offset, uint64_t bytes, int returned, bool flush, vm_prot_t locked);
int32_t flush (uint64_t offset, uint64_t bytes);
int32_t change (mach_port_t to, bool may_cache, int32_t strategy);

#endif
