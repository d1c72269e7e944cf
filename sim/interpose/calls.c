/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The calls that an interposer makes, answered by the model kernel.  The calling thread's process
   is a task of the machine.  Between two calls other threads and tasks may run.  */
#include <mach.h>
#include <mach/task_special_ports.h>
#include <mach_debug/mach_debug.h>

#include "core/base/status.h"
#include "interpose/claim_task.h"
#include "mach/sendable.h"
#include "sim/interpose/coroutines.h"
#include "sim/interpose/machine.h"
#include "sim/interpose/messages.h"
#include "sim/kernel/internal.h"
#include "sim/interpose/posix_threads.h"

enum { PAGE_BYTES = 4096 };
vm_size_t vm_page_size = PAGE_BYTES;

static struct machine_task *
caller (void)
{
  return coroutine_process ();
}

mach_port_t
mach_task_self (void)
{
  return PROCESS_SELF;
}

mach_port_t
mach_thread_self (void)
{
  mach_port_t name;

  /* Threads are only compared, and deallocated.  */
  dr_assert (mk_allocate (caller ()->space, MK_DEAD_NAME, &name) == MK_SUCCESS);
  return name;
}

/* Returns the task that the caller knows by NAME, or NULL if it has ended.  */
static struct machine_task *
task_at (mach_port_t name)
{
  struct machine_task *me = caller ();

  coroutine_yield ();
  return name == PROCESS_SELF ? me : machine_task_at (me->machine, me->space, name);
}

/* Returns TASK's names, or NULL if it has ended.  */
static struct mk_task *
space_at (mach_port_t task)
{
  struct machine_task *found = task_at (task);

  return found != NULL ? found->space : NULL;
}

static kern_return_t
served (kern_return_t result)
{
  machine_serve (caller ()->machine);
  return result;
}

/* --- rights ----------------------------------------------------------------------------------- */

#define SPACE(task)                        \
  struct mk_task *space = space_at (task); \
  if (space == NULL)                       \
  return MACH_SEND_INVALID_DEST

kern_return_t
mach_port_allocate (mach_port_t task, mach_port_right_t right, mach_port_t *name)
{
  SPACE (task);
  return mk_allocate (space, (enum mk_right)right, name);
}

kern_return_t
mach_port_allocate_name (mach_port_t task, mach_port_right_t right, mach_port_t name)
{
  SPACE (task);
  return mk_allocate_name (space, (enum mk_right)right, name);
}

kern_return_t
mach_port_deallocate (mach_port_t task, mach_port_t name)
{
  SPACE (task);
  return served (mk_deallocate (space, name));
}

kern_return_t
mach_port_get_refs (mach_port_t task, mach_port_t name, mach_port_right_t right,
                    mach_port_urefs_t *references)
{
  SPACE (task);
  return mk_get_refs (space, name, (enum mk_right)right, references);
}

kern_return_t
mach_port_mod_refs (mach_port_t task, mach_port_t name, mach_port_right_t right, int delta)
{
  SPACE (task);
  return served (mk_mod_refs (space, name, (enum mk_right)right, delta));
}

kern_return_t
mach_port_type (mach_port_t task, mach_port_t name, mach_port_type_t *type)
{
  SPACE (task);
  return mk_type (space, name, type);
}

kern_return_t
mach_port_move_member (mach_port_t task, mach_port_t member, mach_port_t after)
{
  SPACE (task);
  return mk_move_member (space, member, after);
}

kern_return_t
mach_port_set_mscount (mach_port_t task, mach_port_t name, mach_port_mscount_t count)
{
  SPACE (task);
  return mk_set_mscount (space, name, count);
}

kern_return_t
mach_port_set_qlimit (mach_port_t task, mach_port_t name, mach_port_msgcount_t limit)
{
  SPACE (task);
  return mk_set_qlimit (space, name, limit);
}

kern_return_t
mach_port_set_seqno (mach_port_t task, mach_port_t name, mach_port_seqno_t seqno)
{
  SPACE (task);
  return mk_set_seqno (space, name, seqno);
}

kern_return_t
mach_port_get_receive_status (mach_port_t task, mach_port_t name, mach_port_status_t *status)
{
  struct mk_receive_status s;
  kern_return_t result;

  SPACE (task);
  result = mk_get_receive_status (space, name, &s);
  if (result == KERN_SUCCESS)
    *status = (mach_port_status_t){
      .mps_pset = s.set,
      .mps_seqno = s.seqno,
      .mps_mscount = s.mscount,
      .mps_qlimit = s.qlimit,
      .mps_msgcount = s.msgcount,
      .mps_sorights = s.sorights,
      .mps_srights = s.srights,
      .mps_pdrequest = s.pdrequest,
      .mps_nsrequest = s.nsrequest,
    };
  return result;
}

kern_return_t
mach_port_names (mach_port_t task, mach_port_array_t *names, mach_msg_type_number_t *names_count,
                 mach_port_type_array_t *types, mach_msg_type_number_t *types_count)
{
  size_t count;

  SPACE (task);
  count = mk_names (space, NULL, 0);
  *names = sim_malloc (count * sizeof **names);
  *types = sim_malloc (count * sizeof **types);
  *names_count = *types_count = (mach_msg_type_number_t)count;
  mk_names (space, *names, count);
  for (size_t i = 0; i < count; i++)
    dr_assert (mk_type (space, (*names)[i], &(*types)[i]) == MK_SUCCESS);
  return KERN_SUCCESS;
}

kern_return_t
mach_port_insert_right (mach_port_t task, mach_port_t name, mach_port_t right,
                        mach_msg_type_name_t disposition)
{
  SPACE (task);
  return served (
      mk_insert_right (space, name, caller ()->space, right, (enum mk_disposition)disposition));
}

kern_return_t
mach_port_extract_right (mach_port_t task, mach_port_t name, mach_msg_type_name_t disposition,
                         mach_port_t *right, mach_msg_type_name_t *type)
{
  SPACE (task);
  return served (
      mk_extract_right (space, name, (enum mk_disposition)disposition, caller ()->space, right));
}

kern_return_t
mach_port_request_notification (mach_port_t task, mach_port_t name, mach_msg_id_t id,
                                mach_port_mscount_t sync, mach_port_t notify,
                                mach_msg_type_name_t disposition, mach_port_t *previous)
{
  struct machine_task *target = task_at (task);
  struct machine_call call = { name, id, (int32_t)sync };
  enum mk_disposition how = (enum mk_disposition)disposition;
  kern_return_t result;

  if (target == NULL)
    return MACH_SEND_INVALID_DEST;
  result
      = machine_call (target, MACHINE_REQUEST_NOTIFICATION, &call, caller ()->space, &notify, &how);
  if (result == KERN_SUCCESS)
    *previous = notify;
  return served (result);
}

kern_return_t
mach_port_kernel_object (mach_port_t task, mach_port_t name, unsigned *type, vm_offset_t *address)
{
  *address = 0;
  *type
      = name == PROCESS_SELF || machine_is_kernel_port (caller ()->machine, caller ()->space, name);
  return KERN_SUCCESS;
}

kern_return_t
mach_port_dnrequest_info (mach_port_t task, mach_port_t name, unsigned *room, unsigned *used)
{
  const struct mk_entry *entry;

  SPACE (task);
  entry = mk_lookup (space, name);
  if (entry == NULL || !(entry->type & MK_TYPE_RECEIVE))
    return KERN_INVALID_RIGHT;
  *used = 0;
  for (const struct mk_dnrequest *each = entry->port->dnrequests; each != NULL; each = each->next)
    ++*used;
  *room = *used;
  return KERN_SUCCESS;
}

/* --- tasks and threads ------------------------------------------------------------------------ */

/* Each task has one thread.  */

static struct machine_task *
thread_at (mach_port_t name)
{
  return machine_thread_at (caller ()->machine, caller ()->space, name);
}

kern_return_t
task_get_special_port (mach_port_t task, int which, mach_port_t *port)
{
  struct machine_task *target = task_at (task);

  if (target == NULL)
    return MACH_SEND_INVALID_DEST;
  dr_assert (which == TASK_KERNEL_PORT);
  return mk_extract_right (target->machine->own, target->self, MK_COPY_SEND, caller ()->space,
                           port);
}

kern_return_t
task_set_special_port (mach_port_t task, int which, mach_port_t port)
{
  struct machine_task *target = task_at (task);

  if (target == NULL)
    return MACH_SEND_INVALID_DEST;
  machine_set_self (target, &target->self, caller ()->space, port);
  return served (KERN_SUCCESS);
}

kern_return_t
thread_set_special_port (mach_port_t thread, int which, mach_port_t port)
{
  struct machine_task *target = thread_at (thread);

  if (target == NULL)
    return MACH_SEND_INVALID_DEST;
  machine_set_self (target, &target->thread_self, caller ()->space, port);
  return served (KERN_SUCCESS);
}

kern_return_t
task_threads (mach_port_t task, thread_array_t *threads, mach_msg_type_number_t *count)
{
  struct machine_task *target = task_at (task);

  if (target == NULL)
    return MACH_SEND_INVALID_DEST;
  *threads = sim_malloc (sizeof **threads);
  *count = 1;
  (*threads)[0] = machine_give_thread (target, caller ()->space);
  return KERN_SUCCESS;
}

kern_return_t
thread_info (mach_port_t thread, int flavor, thread_info_t info, mach_msg_type_number_t *count)
{
  *(thread_basic_info_data_t *)info = (thread_basic_info_data_t){ 0 };
  return KERN_SUCCESS;
}

kern_return_t
thread_abort (mach_port_t thread)
{
  caller ()->machine->aborts++;
  return KERN_SUCCESS;
}

kern_return_t
thread_suspend (mach_port_t thread)
{
  return KERN_SUCCESS;
}

kern_return_t
task_suspend (mach_port_t task)
{
  struct machine_task *target = task_at (task);

  if (target == NULL)
    return MACH_SEND_INVALID_DEST;
  target->stopped++;
  return KERN_SUCCESS;
}

kern_return_t
task_resume (mach_port_t task)
{
  struct machine_task *target = task_at (task);

  if (target == NULL)
    return MACH_SEND_INVALID_DEST;
  dr_assert (target->stopped > 0);
  target->stopped--;
  return KERN_SUCCESS;
}

/* --- memory ----------------------------------------------------------------------------------- */

/* Another task's memory is the page at CLAIM_ADDRESS.  */

kern_return_t
vm_map (mach_port_t task, vm_address_t *address, vm_size_t bytes, vm_address_t mask,
        boolean_t anywhere, mach_port_t object, vm_offset_t offset, boolean_t copy,
        vm_prot_t current, vm_prot_t most, vm_inherit_t inheritance)
{
  struct machine_task *target = task_at (task);

  if (target == NULL)
    return MACH_SEND_INVALID_DEST;
  dr_assert (*address == CLAIM_ADDRESS);
  if (target->claimed)
    return KERN_NO_SPACE;
  target->claimed = true;
  return KERN_SUCCESS;
}

kern_return_t
vm_region (mach_port_t task, vm_address_t *address, vm_size_t *bytes, vm_prot_t *current,
           vm_prot_t *most, vm_inherit_t *inheritance, boolean_t *shared, mach_port_t *object,
           vm_offset_t *offset)
{
  struct machine_task *target = task_at (task);

  if (target == NULL || !target->claimed)
    return KERN_NO_SPACE;
  *bytes = PAGE_BYTES;
  *current = *most = VM_PROT_NONE;
  *inheritance = VM_INHERIT_NONE;
  *object = MACH_PORT_NULL;
  return KERN_SUCCESS;
}

/* The model has no pagers.  */
void
sendable_make (mach_msg_header_t *message)
{
}

kern_return_t
vm_deallocate (mach_port_t task, vm_address_t address, vm_size_t bytes)
{
  struct machine_task *target;

  if (task == PROCESS_SELF)
    sim_free ((void *)address);
  else if ((target = task_at (task)) != NULL)
    target->claimed = false;
  return KERN_SUCCESS;
}

kern_return_t
syscall_vm_deallocate (mach_port_t task, vm_address_t address, vm_size_t bytes)
{
  return vm_deallocate (task, address, bytes);
}
