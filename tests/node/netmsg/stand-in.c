/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A stand-in whose pager is silent, and then dies before netmsg has heard of that; and one for a
   proxy.  The main thread is netmsg and the other machine's kernel.  A second thread is the
   pager.  */
#include "core/pages/many.h"
#include "mach/memory_ids.h"
#include "mach/objects.h"
#include "mach/resident.h"
#include "tests/node/posix/check.h"
#include "tests/node/posix/silent.h"

#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <mach/mach4.h>
#include <mach/mig_errors.h>
#include <stdlib.h>

/* The control port, an offset, a length and the access.  */
struct request
{
  mach_msg_header_t head;
  struct
  {
    mach_msg_type_t type;
    uint64_t value;
  } items[4];
};

static mach_port_t object, far_control;
static struct pager_waits waits;
static struct job_owner peer;
static struct pager_waiter waiter = { .waits = &waits, .owner = &peer };

/* Receives from the object until the message ID comes.  */
static void
await (mach_msg_id_t id, struct message *request)
{
  while (receive (object, request, SILENT_LIMIT_MS) && request->head.msgh_id != id)
    mach_msg_destroy (&request->head);
}

/* Serves one kernel, and supplies the first page for which that kernel asks.  */
static void *
serve_one_page (void *unused)
{
  struct message request;

  await (PAGES_ARE_FOR_MANY, &request);
  mig_reply_header_t no = {
    .Head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND_ONCE, 0),
              .msgh_remote_port = request.head.msgh_remote_port,
              .msgh_id = PAGES_ARE_FOR_MANY + 100 },
    .RetCodeType = { MACH_MSG_TYPE_INTEGER_32, 32, .msgt_number = 1, .msgt_inline = TRUE },
    .RetCode = MIG_BAD_ID,
  };
  mach_msg (&no.Head, MACH_SEND_MSG, sizeof no, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  await (ID_MEMORY_OBJECT_INIT, &request);
  mach_port_t control = request.right.name;
  memory_object_ready (control, FALSE, MEMORY_OBJECT_COPY_DELAY);
  await (ID_MEMORY_OBJECT_DATA_REQUEST, &request);
  supply_zeroes (control);
  return NULL;
}

/* Gives the stand-in the other kernel's message ID for the page at OFFSET.  */
static void
ask (struct objects *objects, mach_msg_id_t id, uint64_t offset)
{
  const mach_msg_type_t number
      = { MACH_MSG_TYPE_INTEGER_64, 64, .msgt_number = 1, .msgt_inline = TRUE };
  struct request *request = malloc (sizeof *request); /* the stand-in frees it */

  *request = (struct request){
    { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND, 0),
      .msgh_size = sizeof *request,
      .msgh_remote_port = object,
      .msgh_id = id },
    { { { MACH_MSG_TYPE_MOVE_SEND, 64, .msgt_number = 1, .msgt_inline = TRUE }, far_control },
      { number, offset },
      { number, vm_page_size },
      { number, VM_PROT_READ } },
  };
  objects_take (objects, &(struct given){ .message = &request->head, .owned = true }, 1, true,
                &waiter);
}

/* Returns the id of the next answer to the other kernel, or 0 if none comes in LIMIT_MS.  */
static mach_msg_id_t
next_answer (unsigned limit_ms)
{
  struct message answer;

  return receive (far_control, &answer, limit_ms) ? answer.head.msgh_id : 0;
}

static mach_msg_id_t
answer_to (struct objects *objects, mach_msg_id_t id, uint64_t offset)
{
  ask (objects, id, offset);
  return next_answer (SILENT_LIMIT_MS);
}

struct page_job
{
  struct job job;
  struct objects *objects;
  uint64_t offset;
};

static void
ask_for_page (struct job *job)
{
  struct page_job *page = (struct page_job *)job;

  ask (page->objects, ID_MEMORY_OBJECT_DATA_REQUEST, page->offset);
}

/* The peer has one thread, which waits for the third page.  The first page is in memory.  */
static void
test_silent_pager (struct objects *objects)
{
  static struct page_job silent, present;
  struct message request;
  uint64_t now = 0;
  mach_msg_id_t id;

  silent = (struct page_job){ { .run = ask_for_page }, objects, 2 * vm_page_size };
  present = (struct page_job){ { .run = ask_for_page }, objects, 0 };
  workers_submit_for (waiter.workers, &peer, &silent.job);
  await (ID_MEMORY_OBJECT_DATA_REQUEST, &request);
  for (int i = 0; i < 2 * PAGER_WAIT_LOOKS; i++)
    pager_waits_tick (&waits, now += PAGER_WAIT_LOOK_US);
  id = next_answer (SILENT_LOOK_MS);
  check (id == 0, "the stand-in waits for a silent pager", "answer %d", id);
  workers_submit_for (waiter.workers, &peer, &present.job);
  pager_waits_tick (&waits, now + PAGER_WAIT_LOOK_US);
  id = next_answer (SILENT_LIMIT_MS);
  check (id == ID_MEMORY_OBJECT_DATA_ERROR, "... until its peer needs the thread", "answer %d", id);
  id = next_answer (SILENT_LIMIT_MS);
  check (id == ID_MEMORY_OBJECT_DATA_SUPPLY, "... which then serves the peer", "answer %d", id);
}

/* Each message owns a reference to both ports.  */
static void
add_references (void)
{
  enum { MESSAGES = 5 };

  mach_port_mod_refs (mach_task_self (), object, MACH_PORT_RIGHT_SEND, MESSAGES);
  mach_port_mod_refs (mach_task_self (), far_control, MACH_PORT_RIGHT_SEND, MESSAGES);
}

/* The proxy shows only the ninth page of a file.  */
static void
test_range_of_proxy (struct objects *objects)
{
  vm_offset_t zero = 0, start = 8 * vm_page_size, bytes = vm_page_size;
  mach_port_t whole, writable;
  mach_msg_id_t id;

  io_map (file_name_lookup ("/bin/sh", O_RDONLY, 0), &whole, &writable);
  memory_object_create_proxy (mach_task_self (), VM_PROT_READ, &whole, MACH_MSG_TYPE_COPY_SEND, 1,
                              &zero, 1, &start, 1, &bytes, 1, &object);
  add_references ();
  answer_to (objects, ID_MEMORY_OBJECT_INIT, 0);
  id = answer_to (objects, ID_MEMORY_OBJECT_DATA_REQUEST, 0);
  check (id == ID_MEMORY_OBJECT_DATA_SUPPLY, "a proxy's stand-in supplies its page", "answer %d",
         id);
  id = answer_to (objects, ID_MEMORY_OBJECT_DATA_REQUEST, -start);
  check (id == ID_MEMORY_OBJECT_DATA_ERROR, "... and no page before it", "answer %d", id);
}

int
main (void)
{
  struct objects objects;
  mach_msg_id_t id;

  object = silent_port ();
  far_control = silent_port ();
  add_references ();
  objects_init (&objects);
  pager_waits_init (&waits);
  waiter.workers = workers_create (1);
  resident_prepare ();
  start_thread (serve_one_page, NULL);
  id = answer_to (&objects, ID_MEMORY_OBJECT_INIT, 0);
  check (id == ID_MEMORY_OBJECT_READY, "a pager for one kernel gets a stand-in", "answer %d", id);
  id = answer_to (&objects, ID_MEMORY_OBJECT_DATA_REQUEST, 0);
  check (id == ID_MEMORY_OBJECT_DATA_SUPPLY, "the stand-in supplies a page", "answer %d", id);
  test_silent_pager (&objects);
  mach_port_mod_refs (mach_task_self (), object, MACH_PORT_RIGHT_RECEIVE, -1);
  id = answer_to (&objects, ID_MEMORY_OBJECT_DATA_REQUEST, vm_page_size);
  check (id == ID_MEMORY_OBJECT_DATA_ERROR, "the stand-in refuses a page when the pager is dead",
         "answer %d", id);
  test_range_of_proxy (&objects);
  return check_result ("netmsg-stand-in");
}
