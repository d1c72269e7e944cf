/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Asks the kernel how much a task uses.  */
#include <sys/param.h>
#include <mach_debug/mach_debug.h>
#include "init.h"
#include "usage.h"
#include "mach/drop_port.h"
#include "mach/name_port.h"

enum {
  PORTS_SEEN_MAX = 5000,  /* in one task; the others have as many messages */
  MAPPINGS_MANY = 65536,  /* Linux allows no more */
  OBJECTS_SEEN_MAX = 256, /* an object is counted again if it was forgotten */
  PORT_BYTES = 170,
  PORTS_MANY = 20000, /* in one task; fewer do not matter */
  MAPPING_BYTES = 170,
  MAPPINGS_FEW = 1000,  /* any program may have so many */
  MESSAGES_MANY = 1000, /* waiting for one task; nobody can tell how long they are */
  THREADS_MANY = 5000,
};

vm_size_t
usage_resident_bytes (mach_port_t task)
{
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;

  return task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &count) == KERN_SUCCESS
             ? info.resident_size
             : 0;
}

/* All counts are 0 if TASK has ended.  */
static struct task_events_info
events_of (mach_port_t task)
{
  struct task_events_info events = {};
  mach_msg_type_number_t count = TASK_EVENTS_INFO_COUNT;

  task_info (task, TASK_EVENTS_INFO, (task_info_t)&events, &count);
  return events;
}

vm_size_t
usage_touched_bytes (mach_port_t task)
{
  struct task_events_info events = events_of (task);

  return (events.zero_fills + events.cow_faults) * vm_page_size;
}

int64_t
usage_faults (mach_port_t task)
{
  return events_of (task).faults;
}

vm_size_t
usage_possible_bytes (mach_port_t task)
{
  struct task_basic_info info;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;
  vm_size_t touched = usage_touched_bytes (task);

  if (task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &count) != KERN_SUCCESS)
    return 0;
  return MAX (info.resident_size, MIN (touched, info.virtual_size));
}

/* Returns the pages of OBJECT and of those that it shadows, without files and without the objects
   in SEEN.  The right to OBJECT is used up.  SEEN keeps rights.  */
static vm_size_t
count_pages (mach_port_t object, mach_port_t seen[OBJECTS_SEEN_MAX])
{
  mach_port_t shadow;
  vm_object_info_t info;
  vm_size_t pages = 0;

  while (MACH_PORT_VALID (object) && seen[object % OBJECTS_SEEN_MAX] != object
         && name_port_info (object, &info, &shadow) == KERN_SUCCESS)
    {
      if (info.voi_state & VOI_STATE_INTERNAL)
        pages += info.voi_resident_page_count;
      drop_port (seen[object % OBJECTS_SEEN_MAX]);
      seen[object % OBJECTS_SEEN_MAX] = object;
      object = shadow;
    }
  drop_port (object);
  return pages;
}

vm_size_t
usage_kept_bytes (mach_port_t task)
{
  mach_port_t seen[OBJECTS_SEEN_MAX] = { MACH_PORT_NULL }, object;
  vm_region_info_t region = { .vri_end = 0 };
  vm_size_t pages = 0;

  for (int i = 0; i < MAPPINGS_MANY
                  && mach_vm_region_info (task, region.vri_end, &region, &object) == KERN_SUCCESS;
       i++)
    pages += count_pages (object, seen);
  for (int i = 0; i < OBJECTS_SEEN_MAX; i++)
    drop_port (seen[i]);
  return pages * vm_page_size;
}

/* Returns USAGE_COUNTLESS for more mappings than Linux allows.  */
static vm_size_t
count_mappings (mach_port_t task)
{
  vm_address_t at = 0;
  vm_size_t size;
  vm_offset_t offset;
  vm_prot_t protection, most;
  vm_inherit_t inheritance;
  boolean_t shared;
  mach_port_t name;

  for (int i = 0; i < MAPPINGS_MANY; i++, at += size)
    {
      if (vm_region (task, &at, &size, &protection, &most, &inheritance, &shared, &name, &offset))
        return i;
      drop_port (name);
    }
  return USAGE_COUNTLESS;
}

unsigned
usage_threads (mach_port_t task)
{
  thread_array_t threads = NULL;
  mach_msg_type_number_t count = 0;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return 1;
  release_ports (threads, count);
  return count;
}

bool
usage_may_wait_for_page (mach_port_t task)
{
  thread_array_t threads = NULL;
  mach_msg_type_number_t count = 0;
  bool waits = false;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return false;
  for (mach_msg_type_number_t i = 0; i < count && !waits; i++)
    {
      struct thread_basic_info info;
      mach_msg_type_number_t size = THREAD_BASIC_INFO_COUNT;

      waits
          = thread_info (threads[i], THREAD_BASIC_INFO, (thread_info_t)&info, &size) == KERN_SUCCESS
            && info.run_state == TH_STATE_UNINTERRUPTIBLE;
    }
  release_ports (threads, count);
  return waits;
}

vm_size_t
usage_messages (mach_port_t task, vm_size_t *ports)
{
  mach_port_t *names = NULL;
  mach_port_type_t *types = NULL;
  mach_msg_type_number_t count = 0, type_count = 0;
  struct mach_port_status status;
  kern_return_t error = mach_port_names (task, &names, &count, &types, &type_count);
  vm_size_t messages = 0, step;

  /* There may be some millions, too many for one message.  */
  *ports = error == KERN_RESOURCE_SHORTAGE ? USAGE_COUNTLESS : count;
  if (error)
    return 0;
  step = count / PORTS_SEEN_MAX + 1;
  for (mach_msg_type_number_t i = 0; i < count; i += step)
    if (types[i] & MACH_PORT_TYPE_RECEIVE
        && mach_port_get_receive_status (task, names[i], &status) == KERN_SUCCESS)
      messages += status.mps_msgcount * step;
  vm_deallocate (mach_task_self (), (vm_address_t)names, count * sizeof *names);
  vm_deallocate (mach_task_self (), (vm_address_t)types, type_count * sizeof *types);
  return messages;
}

vm_size_t
usage_kernel_bytes (mach_port_t task)
{
  vm_size_t ports, messages = usage_messages (task, &ports);

  if (messages >= MESSAGES_MANY || ports == USAGE_COUNTLESS || usage_threads (task) >= THREADS_MANY)
    return USAGE_COUNTLESS;
  vm_size_t mappings = count_mappings (task);
  if (mappings == USAGE_COUNTLESS)
    return USAGE_COUNTLESS;
  return (ports < PORTS_MANY ? 0 : ports * PORT_BYTES)
         + (mappings < MAPPINGS_FEW ? 0 : mappings * MAPPING_BYTES);
}

int64_t
usage_kernel_us (mach_port_t task)
{
  struct task_thread_times_info times;
  mach_msg_type_number_t count = TASK_THREAD_TIMES_INFO_COUNT;

  return task_info (task, TASK_THREAD_TIMES_INFO, (task_info_t)&times, &count) == KERN_SUCCESS
             ? times.system_time.seconds * 1000000ll + times.system_time.microseconds
             : 0;
}
