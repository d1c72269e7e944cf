/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a pager that lies to the kernel of the box's node, and one that needs a stand-in.  */
#include "core/pages/many.h"
#include "mach/kernel_object.h"

#include "hand_pager.h"
#include "paged.h"

#include <device/device.h>
#include <hurd.h>
#include <mach/gnumach.h>
#include <mach/mig_errors.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define ENDLESS_BYTES (UINT64_C (1) << 62)

static bool
a_supply_must_have_whole_pages (void)
{
  CHECK (begin_object ());
  CHECK (supply (0, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (supply (0, 0, false) == MIG_BAD_ARGUMENTS);
  CHECK (supply (1, PAGE_BYTES, false) == MIG_BAD_ARGUMENTS);
  CHECK (supply (0, PAGE_BYTES - 1, false) == MIG_BAD_ARGUMENTS);
  return end_object ();
}

/* The kernel keeps a reference to the object when it refuses one of these.  */
static bool
an_object_ends_after_wrong_answers (void)
{
  CHECK (begin_object ());
  CHECK (lack (PAGE_BYTES, 1) != KERN_SUCCESS && refuse (PAGE_BYTES, 1) != KERN_SUCCESS);
  CHECK (lock_as (0, PAGE_BYTES, MEMORY_OBJECT_RETURN_NONE, true, -1) != KERN_SUCCESS);
  CHECK (clear (box) && kernel_sends (TERMINATE, WAIT_MS));
  mach_msg_destroy (&message.header);
  return end_object ();
}

/* Repeated copies would fill the kernel's memory.  */
static bool
a_precious_page_comes_back_only_with_a_flush (void)
{
  CHECK (begin_object ());
  CHECK (supply_as (0, PAGE_BYTES, false, VM_PROT_WRITE, true) == KERN_SUCCESS);
  CHECK (lock_as (0, PAGE_BYTES, MEMORY_OBJECT_RETURN_ALL, false, VM_PROT_NO_CHANGE)
         == KERN_SUCCESS);
  CHECK (message_receive (&message, object, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (message.header.msgh_id == LOCK_COMPLETED);
  mach_msg_destroy (&message.header);
  CHECK (lock_as (0, PAGE_BYTES, MEMORY_OBJECT_RETURN_ALL, true, VM_PROT_NO_CHANGE)
         == KERN_SUCCESS);
  CHECK (kernel_sends (DATA_RETURN, WAIT_MS));
  mach_msg_destroy (&message.header);
  return end_object ();
}

static bool
a_supply_with_a_reply_must_bring_new_pages (void)
{
  CHECK (begin_object ());
  CHECK (supply (2 * PAGE_BYTES, PAGE_BYTES, true) == KERN_SUCCESS);
  CHECK (supply (2 * PAGE_BYTES, PAGE_BYTES, true) == MIG_BAD_ARGUMENTS);
  CHECK (supply (0, 3 * PAGE_BYTES, true) == MIG_BAD_ARGUMENTS);
  CHECK (supply (0, 2 * PAGE_BYTES, true) == KERN_SUCCESS);
  CHECK (flush (0, 3 * PAGE_BYTES) == KERN_SUCCESS);
  CHECK (supply (0, 3 * PAGE_BYTES, true) == KERN_SUCCESS);
  return end_object ();
}

/* The kernel would stop at page 2, and lose the memory of two pages for ever.  */
static bool
a_supply_goes_on_behind_a_present_page (void)
{
  CHECK (begin_object () && supply (2 * PAGE_BYTES, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (supply (0, 4 * PAGE_BYTES, false) == KERN_SUCCESS);
  for (int page = 0; page < 4; page++)
    CHECK (supply (page * PAGE_BYTES, PAGE_BYTES, false) == KERN_MEMORY_PRESENT);
  return end_object ();
}

static bool
a_refused_page_cannot_be_locked (void)
{
  CHECK (begin_object () && leave_refusal (1));
  CHECK (flush (0, 2 * PAGE_BYTES) == MIG_BAD_ARGUMENTS);
  CHECK (flush (0, PAGE_BYTES) == KERN_SUCCESS);
  CHECK (flush (2 * PAGE_BYTES, PAGE_BYTES) == KERN_SUCCESS);
  CHECK (vm_object_sync (name, PAGE_BYTES, PAGE_BYTES, TRUE, FALSE, FALSE) == MIG_BAD_ARGUMENTS);
  return end_object ();
}

/* The kernel panics if it ends an object that has a refused page.  */
static bool
an_object_ends_after_refusals (void)
{
  CHECK (begin_object () && leave_refusal (1) && leave_refusal (3));
  CHECK (clear (box));
  CHECK (kernel_sends (TERMINATE, WAIT_MS));
  mach_msg_destroy (&message.header);
  return end_object ();
}

/* Only the kernel's cache keeps the object when the refusal comes.  */
static bool
a_cached_object_ends_after_a_refusal (void)
{
  CHECK (begin_object () && change (control, true, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS);
  CHECK (leave_request (1) && clear (box));
  CHECK (refuse (PAGE_BYTES, PAGE_BYTES) == KERN_SUCCESS);
  CHECK (change (control, false, MEMORY_OBJECT_COPY_DELAY) != BOX_NOTHING);
  CHECK (kernel_sends (TERMINATE, WAIT_MS));
  mach_msg_destroy (&message.header);
  return end_object ();
}

/* Page 0 is wired, so it stays.  */
static bool
a_lost_object_becomes_an_error (void)
{
  int32_t signal;

  CHECK (begin_object () && leave_refusal (1));
  CHECK (supply (0, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (supply (2 * PAGE_BYTES, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (ask_ints (box, BOX_WIRE, 0, NULL, 1, 0));
  CHECK (ask_ints (box, BOX_PROBE, 1, &signal, 1, 2) && signal == 0);
  destroy_receive (object);
  CHECK (becomes_an_error (2));
  drop (control);
  drop (name);
  return clear (box);
}

/* Page 0 is busy while its copy waits for page 1.  */
static bool
a_busy_page_does_not_keep_a_lost_object (void)
{
  CHECK (begin_object () && supply (0, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (supply (2 * PAGE_BYTES, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (ask_ints (box, BOX_TOUCH, 0, NULL, 2, 0, BOX_COPIES_TO_NEXT));
  CHECK (kernel_sends (DATA_REQUEST, WAIT_MS));
  mach_msg_destroy (&message.header);
  destroy_receive (object);
  CHECK (becomes_an_error (2) && becomes_an_error (0));
  drop (control);
  drop (name);
  return clear (box);
}

/* netmsg's stand-ins are such pagers.  */
static bool
a_pager_need_not_keep_the_control_port (void)
{
  mach_msg_type_name_t disposition;

  CHECK (begin_object ());
  drop (control);
  usleep (SHORT_MS * 1000);
  CHECK (ask_ints (box, BOX_TOUCH, 0, NULL, 2, 0, BOX_READS));
  CHECK (kernel_sends (DATA_REQUEST, WAIT_MS));
  CHECK (message_next_right (&message, &control, &disposition));
  CHECK (supply (0, PAGE_BYTES, true) == KERN_SUCCESS);
  CHECK (flush (0, PAGE_BYTES) == KERN_SUCCESS);
  return end_object ();
}

/* Has the box pose as a kernel, with the object at PLACE.  CODE answers netmsg's question whether
   this pager serves many kernels.  */
static bool
pose_as_kernel (int32_t place, kern_return_t code)
{
  mach_port_t reply;

  CHECK (ask_ints (box, BOX_SEND, 0, NULL, 4, place, INIT, 0, 1));
  CHECK (kernel_sends (PAGES_ARE_FOR_MANY, WAIT_MS));
  reply = message.header.msgh_remote_port;
  message_begin (&message, PAGES_ARE_FOR_MANY + 100);
  message_add_int (&message, code);
  CHECK (message_send_disposed (&message, reply, MACH_MSG_TYPE_MOVE_SEND_ONCE, MACH_PORT_NULL, 0)
         == MACH_MSG_SUCCESS);
  return true;
}

/* This pager serves one kernel only, so netmsg maps the object.  */
static bool
begin_with_stand_in (void)
{
  int32_t place;

  object = new_port ();
  CHECK (keep (box, object, MACH_MSG_TYPE_MAKE_SEND, &place));
  return pose_as_kernel (place, MIG_BAD_ID) && answer_init ();
}

/* When the peer releases the object, netmsg has another right to it, in a message that is lost.  */
static bool
a_stand_in_ends_with_the_last_peers_right (void)
{
  vm_address_t address;
  struct paged *paged = paged_new (PAGED_SILENT, PAGE_BYTES, &address);
  mach_msg_type_name_t disposition;
  mach_port_t right;
  int32_t place;

  CHECK (paged != NULL && begin_with_stand_in ());
  CHECK (ask_ints (box, BOX_NEW, 1, &place, 0));
  CHECK (message_next_right (&message, &right, &disposition));
  message_begin (&message, ID_PLAIN);
  message_add_right (&message, object, MACH_MSG_TYPE_MAKE_SEND);
  message_add_memory (&message, (void *)address, PAGE_BYTES, false);
  CHECK (message_send (&message, right, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (paged_was_asked (paged, WAIT_MS));
  CHECK (clear (box));
  usleep (SHORT_MS * 1000);
  paged_give_up (paged);
  CHECK (paged_end (paged, WAIT_MS));
  drop (right);
  CHECK (kernel_sends (TERMINATE, WAIT_MS));
  mach_msg_destroy (&message.header);
  return end_object ();
}

static bool
an_endless_range_is_refused (void)
{
  CHECK (begin_object ());
  CHECK (flush (0, ENDLESS_BYTES) == MIG_BAD_ARGUMENTS);
  CHECK (supply (ENDLESS_BYTES, PAGE_BYTES, false) == MIG_BAD_ARGUMENTS);
  CHECK (refuse (0, ENDLESS_BYTES) == MIG_BAD_ARGUMENTS);
  CHECK (lack (PAGE_BYTES, ENDLESS_BYTES) == MIG_BAD_ARGUMENTS);
  return end_object ();
}

static bool
a_change_that_would_fail_is_refused (void)
{
  CHECK (begin_object ());
  CHECK (change (control, false, MEMORY_OBJECT_COPY_DELAY) == KERN_SUCCESS);
  CHECK (change (control, false, -1) == MIG_BAD_ARGUMENTS);
  CHECK (change (name, false, MEMORY_OBJECT_COPY_DELAY) == MIG_BAD_ARGUMENTS);
  return end_object ();
}

/* The kernel would panic at the first copy, and wait for its page at the second.  */
static bool
a_peer_cannot_choose_how_copies_are_made (void)
{
  CHECK (begin_object ());
  CHECK (change (control, false, MEMORY_OBJECT_COPY_TEMPORARY) == KERN_SUCCESS);
  CHECK (ask_ints (box, BOX_COPY, 0, NULL, 1, 0));
  CHECK (change (control, false, MEMORY_OBJECT_COPY_NONE) == KERN_SUCCESS);
  CHECK (ask_ints (box, BOX_COPY, 0, NULL, 1, 0));
  return end_object ();
}

static bool
a_reply_port_must_take_messages (void)
{
  int refused = 0;

  CHECK (begin_object ());
  for (reply_to_lie = REPLY_TO_RECEIVE; reply_to_lie != REPLY_TO_HONEST; reply_to_lie--)
    {
      refused += flush (0, PAGE_BYTES) == MIG_BAD_ARGUMENTS;
      refused += supply (0, PAGE_BYTES, true) == MIG_BAD_ARGUMENTS;
      refused += change (control, false, MEMORY_OBJECT_COPY_DELAY) == MIG_BAD_ARGUMENTS;
    }
  CHECK (refused == 6);
  return end_object ();
}

/* The box stands for a pager of that node, whose answers nobody would check.  */
static bool
a_peer_cannot_speak_for_the_kernel (void)
{
  CHECK (begin_object ());
  for (int i = 0; i < 2; i++)
    {
      message_begin (&message, DATA_REQUEST);
      message_add_right (&message, i == 0 ? control : name, MACH_MSG_TYPE_COPY_SEND);
      CHECK (result_of (box) == MIG_BAD_ARGUMENTS);
    }
  return end_object ();
}

/* Such a client would last as long as the box's port, and keep its pager after the session.  */
static bool
a_peer_cannot_make_a_local_port_a_client (void)
{
  message_begin (&message, INIT);
  message_add_right (&message, box, MACH_MSG_TYPE_COPY_SEND);
  CHECK (result_of (box) == MIG_BAD_ARGUMENTS);
  return true;
}

/* The peer's next client would count for another machine.  */
static bool
a_peer_cannot_name_its_machine (void)
{
  message_begin (&message, PAGES_ARE_FOR_MANY);
  message_add (&message, MACH_MSG_TYPE_INTEGER_64, 64, 1, &(uint64_t){ 1 });
  CHECK (result_of (box) == MIG_BAD_ARGUMENTS);
  return true;
}

/* The object's port visits the box's node, with a second memory_object_init in its queue.  The last
   supply would stop the kernel.  */
static bool
a_peer_cannot_begin_an_object_again (void)
{
  int32_t place;

  CHECK (begin_object () && supply (0, PAGE_BYTES, false) == KERN_SUCCESS);
  message_begin (&message, INIT);
  message_add_right (&message, control, MACH_MSG_TYPE_COPY_SEND);
  message_add_right (&message, name, MACH_MSG_TYPE_COPY_SEND);
  CHECK (message_send_disposed (&message, object, MACH_MSG_TYPE_MAKE_SEND, MACH_PORT_NULL, 0)
         == MACH_MSG_SUCCESS);
  CHECK (keep (box, object, MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (give (box, place, MACH_MSG_TYPE_MOVE_RECEIVE, &object));
  CHECK (!kernel_sends (INIT, SHORT_MS));
  CHECK (supply (0, PAGE_BYTES, true) == MIG_BAD_ARGUMENTS);
  return end_object ();
}

static bool
an_objects_ports_take_no_other_calls (void)
{
  CHECK (begin_object ());
  message_begin (&message, IO_PERM_MODIFY);
  message_add_right (&message, control, MACH_MSG_TYPE_COPY_SEND);
  add_boolean (FALSE);
  CHECK (result_of (control) == MIG_BAD_ARGUMENTS);
  message_begin (&message, ID_PLAIN);
  CHECK (result_of (name) == MIG_BAD_ARGUMENTS);
  return end_object ();
}

/* The kernel's replies ignore a queue's limit, so they must count in the pager's budget.  */
static bool
replies_go_to_the_pagers_machine_only (void)
{
  CHECK (begin_object ());
  begin_range (LOCK_REQUEST, 0, PAGE_BYTES);
  message_add_int (&message, MEMORY_OBJECT_RETURN_NONE);
  add_boolean (TRUE);
  message_add_int (&message, VM_PROT_NO_CHANGE);
  message_add_right (&message, box, MACH_MSG_TYPE_COPY_SEND);
  CHECK (result_of (control) == MIG_BAD_ARGUMENTS);
  return end_object ();
}

/* A stand-in would let peers write the kernel's clock, and leave a record there for each page.  */
static bool
a_device_cannot_be_mapped (void)
{
  mach_port_t master, device, pager;
  dev_name_t clock = "time";
  vm_address_t page = 0;
  int32_t place;

  CHECK (get_privileged_ports (NULL, &master) == 0);
  CHECK (device_open (master, D_READ, clock, &device) == KERN_SUCCESS);
  CHECK (device_map (device, VM_PROT_READ, 0, PAGE_BYTES, &pager, 0) == KERN_SUCCESS);
  CHECK (vm_map (mach_task_self (), &page, PAGE_BYTES, 0, TRUE, pager, 0, FALSE, VM_PROT_READ,
                 VM_PROT_READ, VM_INHERIT_NONE)
         == KERN_SUCCESS);
  CHECK (keep (box, pager, MACH_MSG_TYPE_MOVE_SEND, &place));
  CHECK (ask_ints (box, BOX_MAP, 0, NULL, 1, place) && becomes_an_error (0));
  vm_deallocate (mach_task_self (), page, PAGE_BYTES);
  drop (device);
  drop (master);
  return clear (box);
}

/* --- objects that are ending.  memory_object_destroy waits as long as a fault does. ----------- */

static void *
destroy_object (void *unused)
{
  memory_object_destroy (control, KERN_FAILURE);
  return NULL;
}

static bool
a_pager_is_reached_while_its_own_kernel_ends_the_object (void)
{
  vm_address_t page = 0;
  pthread_t destroyer;
  int32_t place;
  pid_t reader;

  object = new_pair ();
  CHECK (vm_map (mach_task_self (), &page, PAGE_BYTES, 0, TRUE, object, 0, FALSE, VM_PROT_READ,
                 VM_PROT_READ, VM_INHERIT_SHARE)
         == KERN_SUCCESS);
  CHECK (answer_init () && (reader = fork ()) >= 0);
  if (reader == 0)
    _exit (*(volatile char *)page);
  CHECK (kernel_sends (DATA_REQUEST, WAIT_MS));
  mach_msg_destroy (&message.header);
  CHECK (pthread_create (&destroyer, NULL, destroy_object, NULL) == 0);
  for (int ms = 0; kernel_object_kind (object) != KERNEL_OBJECT_MEMORY_ENDING; ms++)
    CHECK (ms < WAIT_MS && usleep (1000) == 0);
  CHECK (keep (box, object, MACH_MSG_TYPE_MOVE_SEND, &place));
  CHECK (ask_ints (box, BOX_SEND, 0, NULL, 4, place, DATA_RETURN, 0, 1));
  CHECK (kernel_sends (DATA_RETURN, WAIT_MS));
  CHECK (ask_ints (box, BOX_SEND, 0, NULL, 4, place, DATA_ERROR, 0, 1));
  CHECK (kernel_sends (DATA_ERROR, WAIT_MS));
  CHECK (pose_as_kernel (place, KERN_SUCCESS) && kernel_sends (INIT, WAIT_MS));
  CHECK (kill (reader, SIGKILL) == 0 && waitpid (reader, NULL, 0) == reader);
  CHECK (kernel_sends (TERMINATE, WAIT_MS) && pthread_join (destroyer, NULL) == 0);
  mach_msg_destroy (&message.header);
  vm_deallocate (mach_task_self (), page, PAGE_BYTES);
  return end_object ();
}

/* Afterwards the box's kernel still receives from the name port, but the port has no kind.  */
static bool
begin_ending (void)
{
  int32_t kind = KERNEL_OBJECT_MEMORY, place;

  CHECK (begin_object () && ask_ints (box, BOX_TOUCH, 0, NULL, 2, 0, BOX_READS));
  CHECK (kernel_sends (DATA_REQUEST, WAIT_MS));
  mach_msg_destroy (&message.header);
  CHECK (keep (box, control, MACH_MSG_TYPE_COPY_SEND, &place));
  CHECK (ask_ints (box, BOX_END_OBJECT, 0, NULL, 1, place));
  for (int ms = 0; kind != KERNEL_OBJECT_MEMORY_ENDING; ms++)
    CHECK (ms < WAIT_MS && usleep (1000) == 0 && ask_ints (box, BOX_KIND, 1, &kind, 1, 0));
  return true;
}

static bool
finish_ending (void)
{
  CHECK (ask_ints (box, BOX_END_TOUCHES, 0, NULL, 0) && kernel_sends (TERMINATE, WAIT_MS));
  mach_msg_destroy (&message.header);
  return end_object ();
}

/* Each of the three messages would stop the kernel.  */
static bool
an_ending_name_port_is_no_pager (void)
{
  CHECK (begin_ending ());
  message_begin (&message, LOCK_COMPLETED);
  message_add_right (&message, object, MACH_MSG_TYPE_MAKE_SEND);
  add_word (0);
  add_word (PAGE_BYTES);
  CHECK (message_send (&message, name, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  message_begin (&message, INIT);
  CHECK (message_send (&message, name, MACH_PORT_NULL, WAIT_MS) == MACH_MSG_SUCCESS);
  CHECK (change (name, false, MEMORY_OBJECT_COPY_DELAY) == MIG_BAD_ARGUMENTS);
  return finish_ending ();
}

/* PROOF is a second argument, or MACH_PORT_NULL.  */
static int32_t
destroy_by (mach_port_t port, mach_port_t proof)
{
  message_begin (&message, DESTROY);
  message_add_int (&message, KERN_FAILURE);
  if (proof != MACH_PORT_NULL)
    message_add_right (&message, proof, MACH_MSG_TYPE_COPY_SEND);
  return result_of (port);
}

/* The kernel's own call would wait for the fault, and keep page 1.  */
static bool
a_destroyed_object_is_lost_and_can_be_mapped_again (void)
{
  int32_t place;

  CHECK (begin_object () && supply (PAGE_BYTES, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (ask_ints (box, BOX_TOUCH, 0, NULL, 2, 0, BOX_READS));
  CHECK (kernel_sends (DATA_REQUEST, WAIT_MS));
  mach_msg_destroy (&message.header);
  CHECK (destroy_by (control, MACH_PORT_NULL) == KERN_SUCCESS && becomes_an_error (1)
         && becomes_an_error (0));
  drop (control);
  drop (name);
  CHECK (clear (box) && keep (box, object, MACH_MSG_TYPE_MAKE_SEND, &place));
  CHECK (ask_ints (box, BOX_MAP, 0, NULL, 1, place) && answer_init ());
  return end_object ();
}

/* The second supply stands for pages that the request has overtaken.  */
static bool
the_name_port_takes_a_destroy_too (void)
{
  CHECK (begin_object () && supply (0, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (destroy_by (name, control) == KERN_SUCCESS);
  supply (PAGE_BYTES, PAGE_BYTES, false);
  CHECK (becomes_an_error (0) && becomes_an_error (1));
  return end_object ();
}

/* Each program that maps the object has its name port, and can pose as a client with it.  */
static bool
a_name_port_alone_destroys_nothing (void)
{
  int32_t signal;

  CHECK (begin_object () && supply (0, PAGE_BYTES, false) == KERN_SUCCESS);
  CHECK (destroy_by (name, MACH_PORT_NULL) == MIG_BAD_ARGUMENTS);
  CHECK (destroy_by (name, name) == MIG_BAD_ARGUMENTS);
  CHECK (destroy_by (name, box) == MIG_BAD_ARGUMENTS);
  CHECK (ask_ints (box, BOX_PROBE, 1, &signal, 1, 0) && signal == 0);
  return end_object ();
}

/* Asks the port TO for a reply that has the form of memory_object_destroy.  */
static bool
ask_for_destroy (mach_port_t to, mach_msg_type_name_t disposition)
{
  message_begin (&message, BOX_ECHO_AS_DESTROY);
  message_add_int (&message, KERN_FAILURE);
  message.header.msgh_bits = MACH_MSGH_BITS (disposition, MACH_MSG_TYPE_COPY_SEND);
  message.header.msgh_remote_port = to;
  message.header.msgh_local_port = control;
  return mach_msg (&message.header, MACH_SEND_MSG, message.header.msgh_size, 0, 0, 0, 0) == 0;
}

static bool
a_servers_reply_cannot_destroy_an_object (void)
{
  int32_t kind, place, id;
  mach_port_t once;

  CHECK (begin_object () && ask_for_destroy (box, MACH_MSG_TYPE_COPY_SEND));
  CHECK (keep (box, new_port (), MACH_MSG_TYPE_MOVE_RECEIVE, &place));
  CHECK (give (box, place, MACH_MSG_TYPE_MAKE_SEND_ONCE, &once));
  CHECK (ask_for_destroy (once, MACH_MSG_TYPE_MOVE_SEND_ONCE));
  CHECK (ask_ints (box, BOX_RECEIVE, 1, &id, 2, place, WAIT_MS) && id == MACH_NOTIFY_SEND_ONCE);
  CHECK (ask_ints (box, BOX_KIND, 1, &kind, 1, 0) && kind == KERNEL_OBJECT_MEMORY);
  return end_object ();
}

const struct test pager_tests[] = {
  TEST_OF_NODES (a_supply_must_have_whole_pages),
  TEST_OF_NODES (an_object_ends_after_wrong_answers),
  TEST_OF_NODES (a_precious_page_comes_back_only_with_a_flush),
  TEST_OF_NODES (a_supply_with_a_reply_must_bring_new_pages),
  TEST_OF_NODES (a_supply_goes_on_behind_a_present_page),
  TEST_OF_NODES (a_refused_page_cannot_be_locked),
  TEST_OF_NODES (an_object_ends_after_refusals),
  TEST_OF_NODES (a_cached_object_ends_after_a_refusal),
  TEST_OF_NODES (a_lost_object_becomes_an_error),
  TEST_OF_NODES (a_busy_page_does_not_keep_a_lost_object),
  TEST_OF_NODES (a_pager_need_not_keep_the_control_port),
  TEST_OF_NODES (a_stand_in_ends_with_the_last_peers_right),
  TEST_OF_NODES (an_endless_range_is_refused),
  TEST_OF_NODES (a_change_that_would_fail_is_refused),
  TEST_OF_NODES (a_peer_cannot_choose_how_copies_are_made),
  TEST_OF_NODES (a_reply_port_must_take_messages),
  TEST_OF_NODES (a_peer_cannot_speak_for_the_kernel),
  TEST_OF_NODES (a_peer_cannot_make_a_local_port_a_client),
  TEST_OF_NODES (a_peer_cannot_name_its_machine),
  TEST_OF_NODES (a_peer_cannot_begin_an_object_again),
  TEST_OF_NODES (an_objects_ports_take_no_other_calls),
  TEST_OF_NODES (replies_go_to_the_pagers_machine_only),
  TEST_OF_NODES (a_device_cannot_be_mapped),
  TEST_OF_NODES (a_pager_is_reached_while_its_own_kernel_ends_the_object),
  TEST_OF_NODES (an_ending_name_port_is_no_pager),
  TEST_OF_NODES (a_destroyed_object_is_lost_and_can_be_mapped_again),
  TEST_OF_NODES (the_name_port_takes_a_destroy_too),
  TEST_OF_NODES (a_name_port_alone_destroys_nothing),
  TEST_OF_NODES (a_servers_reply_cannot_destroy_an_object),
  { NULL, NULL, false },
};
