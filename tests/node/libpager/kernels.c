/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests programs that pretend to be kernels.  Any program that may map a file can send its memory
   object the messages of a kernel.  */
#include "mach/kernel_message.h"
#include "mach/memory_ids.h"
#include "mach/newcomer.h"
#include "memory_object_user.h"
#include "world.h"

#include <stdlib.h>
#include <time.h>

/* Waits until PAGER has handled COUNT memory_object_init.  */
static struct pager_statistics
after_inits (struct pager *pager, uint64_t count)
{
  AWAIT (statistics_of (pager).inits >= count);
  return statistics_of (pager);
}

/* One control port for three objects.  If they shared its name, the first to end would free it
   while others still use it.  */
static void
shared_control (void)
{
  struct world w[3];
  mach_port_t control = mach_reply_port (), name = mach_reply_port ();
  mach_port_type_t type;
  unsigned clients = 0;
  for (unsigned i = 0; i < 3; i++)
    {
      world_begin (&w[i], 4, false);
      after_inits (w[i].pager, 1);
      memory_object_init (w[i].object, control, name, vm_page_size);
      clients += after_inits (w[i].pager, 2).clients;
    }
  check (clients == 3 + 1, "only one object takes a control port", "%u clients", clients);
  /* This message uses up a send right to the object.  */
  memory_object_terminate (world_object (w[0].pager), control, name);
  AWAIT (mach_port_type (mach_task_self (), control, &type) == KERN_INVALID_NAME);
  check (mach_port_type (mach_task_self (), control, &type) == KERN_INVALID_NAME,
         "the port's name is free after the end", "%#x", type);
  for (unsigned i = 0; i < 3; i++)
    check (byte_at (w[i].at) == 'a' && world_end (&w[i]), "the object serves on, and ends",
           "object %u", i);
}

/* Programs that never receive keep no worker: others get their pages at once.  */
static void
full_queues (void)
{
  enum { KERNELS = 150 };
  struct world w, other;
  mach_port_t control[KERNELS], name = mach_reply_port ();
  world_begin (&w, 4, false);
  world_begin (&other, 4, false);
  for (unsigned i = 0; i < KERNELS; i++)
    {
      control[i] = mach_reply_port ();
      mach_port_set_qlimit (mach_task_self (), control[i], 0);
      memory_object_init (w.object, control[i], name, vm_page_size);
    }
  after_inits (w.pager, KERNELS);
  struct timespec before, after;
  clock_gettime (CLOCK_MONOTONIC, &before);
  char byte = byte_at (other.at);
  clock_gettime (CLOCK_MONOTONIC, &after);
  long took_ms = (after.tv_sec - before.tv_sec) * 1000 + (after.tv_nsec - before.tv_nsec) / 1000000;
  /* A tracer needs seconds for the messages of so many programs.  */
  check (byte == 'a' && took_ms < (getenv ("TRACED") ? PAGER_KERNEL_ANSWER_MS - 2000 : 2000),
         "others do not wait for kernels that take no messages", "%c, after %ld ms", byte, took_ms);
  for (unsigned i = 0; i < KERNELS; i++)
    mach_port_mod_refs (mach_task_self (), control[i], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (world_end (&w) && world_end (&other), "the pagers end after them",
         "a pager is still there");
}

/* Under a tracer, the true kernel looks like the client that nobody announces.  */
static void
local_and_remote (void)
{
  struct world w;
  mach_port_t control[2] = { mach_reply_port (), mach_reply_port () }, name = mach_reply_port ();
  world_begin (&w, 1, false);
  after_inits (w.pager, 1);
  memory_object_init (w.object, control[0], name, vm_page_size);
  after_inits (w.pager, 2);
  world_announce (w.object, NEWCOMER_LOCAL + 1);
  memory_object_init (w.object, control[1], name, vm_page_size);
  struct pager_statistics s = after_inits (w.pager, 3);
  check (s.clients == 3 && s.local_clients == 2, "only an announced client is remote",
         "%u of %u are local", s.local_clients, s.clients);
  for (unsigned i = 0; i < 2; i++)
    mach_port_mod_refs (mach_task_self (), control[i], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  world_end (&w);
}

/* More false kernels than places ask for a page, and never give it back.  */
static void
silent_crowd (void)
{
  enum { KERNELS = 70 };
  struct world w;
  mach_port_t control[KERNELS], name = mach_reply_port ();
  world_begin (&w, 4, false);
  after_inits (w.pager, 1);
  for (unsigned i = 0; i < KERNELS; i++)
    {
      control[i] = mach_reply_port ();
      memory_object_init (w.object, control[i], name, vm_page_size);
      memory_object_data_request (w.object, control[i], 0, vm_page_size, VM_PROT_READ);
    }
  AWAIT (statistics_of (w.pager).requests >= KERNELS);
  struct pager_statistics s = statistics_of (w.pager);
  check (s.clients == KERNELS + 1 && s.requests >= KERNELS, "a crowd has asked for a page",
         "%u clients, %u requests", s.clients, (unsigned)s.requests);
  char byte = byte_at (w.at + vm_page_size);
  unsigned lost = (unsigned)statistics_of (w.pager).lost_clients;
  check (byte == 'b' && lost == 0, "a true kernel need not wait until a silent crowd is dropped",
         "%c, %u dropped", byte, lost);
  for (unsigned i = 0; i < KERNELS; i++)
    mach_port_mod_refs (mach_task_self (), control[i], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (world_end (&w), "the pager ends after the crowd", "the pager is still there");
}

/* Each of some silent readers has one page of a write.  The writer waits for all of them at once,
   so they are all gone when the first page is written.  */
static void
silent_readers (void)
{
  enum { KERNELS = 4, LIMIT_MS = 1000 };
  struct world w;
  mach_port_t control[KERNELS], name = mach_reply_port ();
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, 1);
  world_begin (&w, KERNELS, false);
  mach_port_t read_only = pager_create_ro_port (w.pager);
  for (unsigned i = 0; i < KERNELS; i++)
    {
      memory_object_init (read_only, control[i] = mach_reply_port (), name, vm_page_size);
      memory_object_data_request (read_only, control[i], i * vm_page_size, vm_page_size,
                                  VM_PROT_READ);
    }
  AWAIT (statistics_of (w.pager).supplies == KERNELS);
  bool wrote = poke (w.at, 'X');
  AWAIT (statistics_of (w.pager).lost_clients == KERNELS);
  unsigned lost = (unsigned)statistics_of (w.pager).lost_clients;
  check (wrote && lost == KERNELS, "a machine's silent readers delay a writer only once",
         "%u dropped", lost);
  for (unsigned i = 0; i < KERNELS; i++)
    mach_port_mod_refs (mach_task_self (), control[i], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_deallocate (mach_task_self (), read_only);
  check (world_end (&w), "the pager ends after their pause", "the pager is still there");
  pager_set_defaults (PAGER_HOLD_US, PAGER_KERNEL_ANSWER_MS, PAGER_AHEAD_PAGES);
}

/* A program that asks for pages and does not take them can use only so much memory.  */
static void
unread_pages (void)
{
  enum { TIMES = 1000 };
  struct world w;
  mach_port_t control = mach_reply_port (), name = mach_reply_port ();
  world_begin (&w, STORE_PAGES, false);
  memory_object_init (w.object, control, name, vm_page_size);
  after_inits (w.pager, 2);
  for (unsigned i = 0; i < TIMES && !statistics_of (w.pager).lost_clients; i++)
    {
      memory_object_data_request (w.object, control, 0, STORE_PAGES * vm_page_size, VM_PROT_READ);
      sleep_ms (10);
    }
  check (statistics_of (w.pager).lost_clients == 1, "a client that takes no pages is dropped",
         "%u MB were supplied",
         (unsigned)(statistics_of (w.pager).pages_supplied * vm_page_size >> 20));
  check (byte_at (w.at + vm_page_size) == 'b', "the true kernel is not", "%c",
         byte_at (w.at + vm_page_size));
  mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (world_end (&w), "the pager ends after it", "the pager is still there");
}

/* A false kernel can name a control port that outlives it, such as a third machine's.  */
static void
client_without_object (void)
{
  struct world w;
  mach_port_t control[2] = { mach_reply_port (), mach_reply_port () }, name = mach_reply_port ();
  world_begin (&w, 1, false);
  mach_port_t read_only = pager_create_ro_port (w.pager);
  memory_object_init (w.object, control[0], name, vm_page_size);
  memory_object_init (read_only, control[1], name, vm_page_size);
  unsigned clients = after_inits (w.pager, 3).clients;
  mach_port_deallocate (mach_task_self (), read_only);
  check (world_end (&w) && clients == 3, "clients end when their object has no senders",
         "%u had joined", clients);
  for (unsigned i = 0; i < 2; i++)
    mach_port_mod_refs (mach_task_self (), control[i], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
}

static void *
touch (void *at)
{
  return *(volatile char *)at ? NULL : at;
}

/* The true kernel waits for the page, so it gets the returned data without the store.  */
static void
return_inside_a_page (void)
{
  struct world w;
  pthread_t reader;
  mach_port_t control = mach_reply_port (), name = mach_reply_port ();
  char *data = aligned_alloc (vm_page_size, 2 * vm_page_size);
  data[0] = '-';
  data[8] = 'X';
  world_begin (&w, 1, false);
  memory_object_init (w.object, control, name, vm_page_size);
  memory_object_data_request (w.object, control, 0, vm_page_size, READ_WRITE);
  AWAIT (statistics_of (w.pager).supplies == 1);
  pthread_create (&reader, NULL, touch, w.at);
  AWAIT (statistics_of (w.pager).requests == 2);
  memory_object_data_return (w.object, control, 0, (vm_offset_t)data + 8, vm_page_size, TRUE,
                             FALSE);
  pthread_join (reader, NULL);
  check (byte_at (w.at) == 'X', "returned data may begin inside a page", "%d", byte_at (w.at));
  free (data);
  mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (world_end (&w), "the pager ends after that return", "the pager is still there");
}

/* The budget lasts for one false kernel.  The true one has a page fault for each of many
   threads.  */
static void
short_budget (void)
{
  enum { THREADS = 120, BUDGET_BYTES = 1024 };
  struct world w;
  pthread_t threads[THREADS];
  mach_port_t control[2] = { mach_reply_port (), mach_reply_port () }, name = mach_reply_port ();
  unsigned good = 0;
  pager_set_budget (BUDGET_BYTES);
  world_begin (&w, STORE_PAGES, false);
  after_inits (w.pager, 1);
  for (unsigned i = 0; i < 2; i++)
    memory_object_init (w.object, control[i], name, vm_page_size);
  unsigned clients = after_inits (w.pager, 3).clients;
  check (clients == 2, "a client beyond the budget is refused", "%u clients", clients);
  memory_object_data_request (w.object, control[0], 0, STORE_PAGES * vm_page_size, VM_PROT_READ);
  AWAIT (statistics_of (w.pager).lost_clients);
  w.store.read_delay_ms = 100;
  for (unsigned i = 0; i < THREADS; i++)
    pthread_create (&threads[i], NULL, touch, w.at + 2 * i * vm_page_size);
  for (unsigned i = 0; i < THREADS; i++)
    {
      void *bad;
      good += !pthread_join (threads[i], &bad) && !bad;
    }
  unsigned lost = (unsigned)statistics_of (w.pager).lost_clients;
  check (lost == 1 && good == THREADS, "a greedy client is dropped, the true kernel is not",
         "%u dropped, %u pages", lost, good);
  for (unsigned i = 0; i < 2; i++)
    mach_port_mod_refs (mach_task_self (), control[i], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (world_end (&w), "the pager ends after them", "the pager is still there");
  pager_set_budget (UINT64_MAX);
}

/* Maps PORT, and sends the kernel's memory_object_init on to OBJECT.  Returns the mapping.  */
static char *
pass_init_on (mach_port_t port, mach_port_t object)
{
  mach_msg_header_t message[8] = {};
  mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
  char *at = world_map (port, 1, VM_PROT_READ);
  mach_msg (message, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message, port, 1000,
            MACH_PORT_NULL);
  message->msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0);
  message->msgh_remote_port = object;
  message->msgh_local_port = MACH_PORT_NULL;
  mach_msg (message, MACH_SEND_MSG, message->msgh_size, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return at;
}

/* There is no budget, and a false kernel is the object's first client.  */
static void
local_kernel_needs_no_budget (void)
{
  struct world w = { .pages = 4 };
  size_t bytes = 1;
  /* The kernel maps a port of rpctrace's instead of the object.  */
  if (getenv ("TRACED"))
    return;
  mach_port_t control = mach_reply_port (), name = mach_reply_port (), own = mach_reply_port ();
  pager_set_budget (0);
  store_init (&w.store, w.pages);
  w.pager = pager_create (&w.store, bucket, FALSE, MEMORY_OBJECT_COPY_DELAY, false);
  w.object = world_object (w.pager);
  memory_object_init (w.object, control, name, vm_page_size);
  w.at = world_map (w.object, w.pages, READ_WRITE);
  error_t error = pager_memcpy (w.pager, w.object, 0, "X", &bytes, READ_WRITE);
  check (!error && byte_at (w.at) == 'X', "the local kernel needs no budget", "%d", error);
  mach_port_t right = pager_create_ro_port (w.pager);
  char *reader = world_map (right, w.pages, VM_PROT_READ);
  check (byte_at (reader) == 'X', "nor for the read-only object", "%c", byte_at (reader));
  char *other = pass_init_on (own, w.object);
  struct pager_statistics s = after_inits (w.pager, 4);
  check (s.inits == 4 && s.clients == 3, "its control port for another object is refused",
         "%u of %u", s.clients, (unsigned)s.inits);
  world_unmap (other, 1);
  world_unmap (reader, w.pages);
  mach_port_deallocate (mach_task_self (), right);
  mach_port_destroy (mach_task_self (), own);
  mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (world_end (&w), "the pager ends without a budget", "the pager is still there");
  pager_set_budget (UINT64_MAX);
}

/* Another machine's writer takes no messages, as behind a slow link.  */
static void
far_writer_is_dropped (void)
{
  enum { MACHINE = 7, LIMIT_MS = 500 };
  struct world w;
  mach_port_t control = mach_reply_port (), name = mach_reply_port ();
  struct kernel_message news = {};
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, 1);
  world_begin (&w, 1, false);
  after_inits (w.pager, 1);
  mach_port_set_qlimit (mach_task_self (), control, 1);
  world_announce (w.object, MACHINE);
  memory_object_init (w.object, control, name, vm_page_size);
  memory_object_data_request (w.object, control, 0, vm_page_size, READ_WRITE);
  mach_msg (&news.head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof news, name,
            PAGER_KERNEL_ANSWER_MS, MACH_PORT_NULL);
  check (news.head.msgh_id == ID_MEMORY_OBJECT_DESTROY,
         "the news of a drop passes a full control port", "message %d", news.head.msgh_id);
  mach_msg_destroy (&news.head);
  check (statistics_of (w.pager).lingering_writers == 1, "the writer lingers", "it does not");
  mach_port_mod_refs (mach_task_self (), control, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (statistics_of (w.pager).lingering_writers == 0 && world_end (&w),
         "... until its control port dies", "it stays");
  pager_set_defaults (PAGER_HOLD_US, PAGER_KERNEL_ANSWER_MS, PAGER_AHEAD_PAGES);
}

/* A machine has used up its share.  Local messages come between netmsg's question and that
   machine's next client.  */
static void
client_keeps_its_machine (void)
{
  enum { MACHINE = 7, INITS = 12, BUDGET_BYTES = 512 << 10 };
  struct world w = { .pages = 1 };
  mach_port_t control[INITS], name = mach_reply_port ();
  unsigned clients = 0;
  /* The kernel maps a port of rpctrace's instead of the object.  */
  if (getenv ("TRACED"))
    return;
  pager_set_budget (BUDGET_BYTES);
  store_init (&w.store, w.pages);
  w.pager = pager_create (&w.store, bucket, FALSE, MEMORY_OBJECT_COPY_DELAY, false);
  w.object = world_object (w.pager);
  for (unsigned i = 0; i < INITS; i++)
    {
      world_announce (w.object, MACHINE);
      if (i == INITS - 2)
        {
          clients = after_inits (w.pager, i).clients;
          w.at = world_map (w.object, w.pages, READ_WRITE);
        }
      else if (i == INITS - 1)
        world_announce (w.object, NEWCOMER_LOCAL);
      memory_object_init (w.object, control[i] = mach_reply_port (), name, vm_page_size);
    }
  unsigned more = after_inits (w.pager, INITS + 1).clients - clients;
  check (more == 1, "local messages do not change a client's machine", "%u more clients", more);
  for (unsigned i = 0; i < INITS; i++)
    mach_port_mod_refs (mach_task_self (), control[i], MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), name, MACH_PORT_RIGHT_RECEIVE, -1);
  check (world_end (&w), "the pager ends after that machine", "the pager is still there");
  pager_set_budget (UINT64_MAX);
}

/* The server receives nothing from the object for three times the limit.  */
static void
busy_server (void)
{
  enum { LIMIT_MS = 500 };
  struct world w;
  mach_port_status_t status;
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, PAGER_AHEAD_PAGES);
  world_begin (&w, 4, false);
  poke (w.at, 'X');
  mach_port_get_receive_status (mach_task_self (), w.object, &status);
  mach_port_move_member (mach_task_self (), w.object, MACH_PORT_NULL);
  pager_sync (w.pager, 0);
  sleep_ms (3 * LIMIT_MS);
  mach_port_move_member (mach_task_self (), w.object, status.mps_pset);
  pager_sync (w.pager, 1);
  check (!statistics_of (w.pager).lost_clients && w.store.data[0] == 'X',
         "a kernel whose answer waits for the server is not dropped", "%c", w.store.data[0]);
  check (world_end (&w), "the pager ends after that", "the pager is still there");
  pager_set_defaults (PAGER_HOLD_US, PAGER_KERNEL_ANSWER_MS, PAGER_AHEAD_PAGES);
}

union message
{
  mach_msg_header_t head;
  char bytes[256];
};

static bool
receive (mach_port_t port, union message *message)
{
  return !mach_msg (&message->head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof *message, port,
                    PAGER_KERNEL_ANSWER_MS, MACH_PORT_NULL);
}

/* The server receives a page and the answer to a sync, and handles them after twice the limit.  */
static void
slow_receiver (void)
{
  enum { LIMIT_MS = 500 };
  struct world w;
  union message page, answer, reply;
  pager_set_defaults (PAGER_HOLD_US, LIMIT_MS, PAGER_AHEAD_PAGES);
  world_begin (&w, 1, false);
  poke (w.at, 'X');
  pager_sync (w.pager, 1); /* no earlier answer is under way after this */
  poke (w.at, 'Y');
  mach_port_move_member (mach_task_self (), w.object, MACH_PORT_NULL);
  pager_sync (w.pager, 0);
  bool came = receive (w.object, &page) && receive (w.object, &answer);
  sleep_ms (2 * LIMIT_MS);
  came = came && pager_demuxer (&page.head, &reply.head)
         && pager_demuxer (&answer.head, &reply.head);
  mach_port_move_member (mach_task_self (), w.object, bucket->portset);
  pager_sync (w.pager, 1);
  check (came && !statistics_of (w.pager).lost_clients && w.store.data[0] == 'Y',
         "a kernel whose answer is received but not handled is not dropped", "%d %c", came,
         w.store.data[0]);

  poke (w.at, 'Z');
  mach_port_move_member (mach_task_self (), w.object, MACH_PORT_NULL);
  pager_sync (w.pager, 0);
  came = receive (w.object, &page) && receive (w.object, &answer);
  mach_port_move_member (mach_task_self (), w.object, bucket->portset);
  AWAIT (statistics_of (w.pager).lost_clients);
  check (came && statistics_of (w.pager).lost_clients,
         "a message that is never handled keeps no kernel", "%d", came);
  if (came)
    {
      mach_msg_destroy (&page.head);
      mach_msg_destroy (&answer.head);
    }
  check (world_end (&w), "the slow receiver's pager ends", "the pager is still there");
  pager_set_defaults (PAGER_HOLD_US, PAGER_KERNEL_ANSWER_MS, PAGER_AHEAD_PAGES);
}

/* GNU Mach does not take a wired page away, nor give write access to it.  Its messages block.  */
static void
wired_page (void)
{
  struct world w;
  size_t bytes = 1;
  /* rpctrace gives a program another port for its task, but not for the host.  So vm_wire
     fails.  */
  if (getenv ("TRACED"))
    return;
  pager_set_defaults (PAGER_HOLD_US, 500, PAGER_AHEAD_PAGES);
  world_begin (&w, 4, false);
  char *reader = world_map (w.object, 4, VM_PROT_READ);
  for (unsigned i = 0; i < 4; i++)
    byte_at (reader + i * vm_page_size);
  kern_return_t result = vm_wire (mach_host_self (), mach_task_self (), (vm_address_t)reader,
                                  vm_page_size, VM_PROT_READ);
  check (!result, "any program may wire a page", "%#x", result);
  error_t error = pager_memcpy (w.pager, w.object, 0, "X", &bytes, READ_WRITE);
  check (error && bytes == 0, "a write to it fails in time", "%d", error);
  w.store.data[vm_page_size] = 'N';
  pager_flush (w.pager, 1);
  char byte = byte_at (w.at + vm_page_size);
  check (byte == '!', "the kernel's other pages are errors, not old", "%c", byte);
  vm_wire (mach_host_self (), mach_task_self (), (vm_address_t)reader, vm_page_size, VM_PROT_NONE);
  world_unmap (reader, 4);
  char *again = NULL;
  for (unsigned i = 0; i < 100 && !(again && byte_at (again + vm_page_size) == 'N'); i++)
    {
      if (again)
        world_unmap (again, 4);
      sleep_ms (20);
      again = world_map (w.object, 4, VM_PROT_READ);
    }
  check (byte_at (again + vm_page_size) == 'N', "a new mapping has the new page", "%c",
         byte_at (again + vm_page_size));
  world_unmap (again, 4);
  check (world_end (&w), "the pager ends after it", "the pager is still there");
  pager_set_defaults (PAGER_HOLD_US, PAGER_KERNEL_ANSWER_MS, PAGER_AHEAD_PAGES);
}

/* The same for more objects than there are workers.  A task may wire few pages, so there are
   several tasks.  */
static void
many_wired_pages (void)
{
  enum { OBJECTS = 110, TASK_OBJECTS = 11, TASKS = OBJECTS / TASK_OBJECTS };
  static struct world w[OBJECTS];
  struct world other;
  mach_port_t tasks[TASKS];
  unsigned wired = 0, ended = 0;
  if (getenv ("TRACED"))
    return;
  world_begin (&other, 4, false);
  for (unsigned i = 0; i < OBJECTS; i++)
    {
      mach_port_t *task = &tasks[i / TASK_OBJECTS];
      vm_address_t at = 0;
      if (i % TASK_OBJECTS == 0)
        task_create (mach_task_self (), FALSE, task);
      world_begin (&w[i], 1, false);
      vm_map (*task, &at, vm_page_size, 0, TRUE, w[i].object, 0, FALSE, VM_PROT_READ, VM_PROT_READ,
              VM_INHERIT_NONE);
      wired += !vm_wire (mach_host_self (), *task, at, vm_page_size, VM_PROT_READ);
    }
  check (wired == OBJECTS, "many pages are wired", "%u", wired);
  for (unsigned i = 0; i < OBJECTS; i++)
    pager_flush (w[i].pager, 0);
  struct timespec before, after;
  clock_gettime (CLOCK_MONOTONIC, &before);
  char byte = byte_at (other.at);
  clock_gettime (CLOCK_MONOTONIC, &after);
  check (byte == 'a' && after.tv_sec - before.tv_sec < PAGER_KERNEL_ANSWER_MS / 2000,
         "others do not wait for them", "%c, after %u s", byte,
         (unsigned)(after.tv_sec - before.tv_sec));
  for (unsigned i = 0; i < TASKS; i++)
    {
      task_terminate (tasks[i]);
      mach_port_deallocate (mach_task_self (), tasks[i]);
    }
  for (unsigned i = 0; i < OBJECTS; i++)
    ended += world_end (&w[i]);
  check (ended == OBJECTS && world_end (&other), "the pagers end", "%u", ended);
}

void
test_control_ports (void)
{
  shared_control ();
  return_inside_a_page ();
  full_queues ();
}

void
test_silent_kernels (void)
{
  local_and_remote ();
  silent_crowd ();
  silent_readers ();
  client_without_object ();
  unread_pages ();
}

void
test_kernels (void)
{
  short_budget ();
  local_kernel_needs_no_budget ();
  client_keeps_its_machine ();
  far_writer_is_dropped ();
  busy_server ();
  slow_receiver ();
  wired_page ();
  many_wired_pages ();
}
