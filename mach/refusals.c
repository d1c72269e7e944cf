/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/refusals.h"

#include "mach/kernel_object.h"
#include "mach/limits.h"
#include "mach/name_port.h"

#include <stdlib.h>
#include <unistd.h>

/* The hold's mapping has one reference to the object, and the call that asks has another.  */
enum { OWN_REFERENCES = 2 };

struct hold
{
  struct hold *next;
  mach_port_t object, name; /* send rights that the hold owns */
  vm_address_t anchor;      /* the mapped page, which is never touched */
  uint64_t begun, ended;    /* refusals */
  unsigned quiet_looks;     /* since the last refusal */
  bool shrunk;              /* shrinking takes long, so it happens once */
};

static bool
is_mapping_of (vm_address_t address, mach_port_t name)
{
  mach_port_t found;
  vm_size_t bytes;
  vm_prot_t protection, most;
  vm_inherit_t inheritance;
  boolean_t shared;
  vm_offset_t offset;

  if (vm_region (mach_task_self (), &address, &bytes, &protection, &most, &inheritance, &shared,
                 &found, &offset)
      != KERN_SUCCESS)
    return false;
  mach_port_deallocate (mach_task_self (), found);
  return found == name;
}

/* Fails if the object has ended.  vm_map would then begin another one, with another name port.  */
static bool
map_page (const struct hold *hold, vm_offset_t offset, vm_prot_t access, vm_address_t *address)
{
  *address = 0;
  if (kernel_object_kind (hold->name) != KERNEL_OBJECT_NAME
      || vm_map (mach_task_self (), address, vm_page_size, 0, TRUE, hold->object, offset, FALSE,
                 access, access, VM_INHERIT_NONE)
             != KERN_SUCCESS)
    return false;
  if (is_mapping_of (*address, hold->name))
    return true;
  vm_deallocate (mach_task_self (), *address, vm_page_size);
  return false;
}

static void
free_hold (struct hold *hold)
{
  vm_deallocate (mach_task_self (), hold->anchor, vm_page_size);
  mach_port_deallocate (mach_task_self (), hold->object);
  mach_port_deallocate (mach_task_self (), hold->name);
  free (hold);
}

/* --- the thread --- */

/* The fault fails, and frees the refused page.  False: it could not be tried.  */
static bool
consume (struct refusals *refusals, const struct hold *hold, vm_offset_t offset)
{
  vm_address_t window;

  if (!map_page (hold, offset, VM_PROT_READ, &window))
    return false;
  refusals->touch ((const void *)window);
  vm_deallocate (mach_task_self (), window, vm_page_size);
  return true;
}

/* Returns whether no page of the object is refused.  ALONE: no program maps it, so no thread waits
   for the refusals, and they are consumed here.  OLD: a waiting thread has had time to take its
   refusal, so they are consumed too.  A slower thread only asks the pager again.  */
static bool
clear_pages (struct refusals *refusals, struct hold *hold, bool alone, bool old)
{
  vm_page_info_t *pages = NULL;
  mach_msg_type_number_t count = 0;
  bool clear = true;

  if (name_port_pages (hold->name, &pages, &count) != KERN_SUCCESS)
    {
      if (alone && !hold->shrunk)
        refusals->shrink (refusals, hold->object, hold->name);
      hold->shrunk |= alone;
      return false;
    }
  for (mach_msg_type_number_t i = 0; clear && i < count; i++)
    if (pages[i].vpi_state & VPI_STATE_ERROR)
      clear = (alone || old) && consume (refusals, hold, pages[i].vpi_offset);
  if (count > 0)
    vm_deallocate (mach_task_self (), (vm_address_t)pages, count * sizeof *pages);
  return clear;
}

/* An object that has lost its pager has no name port either, and ends without harm.  */
static bool
may_end (struct refusals *refusals, struct hold *hold, bool old)
{
  vm_object_info_t info;

  if (kernel_object_kind (hold->name) != KERNEL_OBJECT_NAME)
    return true;
  if (name_port_info (hold->name, &info, NULL) != KERN_SUCCESS)
    return false;
  bool alone = info.voi_ref_count <= OWN_REFERENCES;
  return (alone || info.voi_resident_page_count <= REFUSALS_LISTED_PAGES_MAX)
         && clear_pages (refusals, hold, alone, old);
}

/* Looks at each hold once, and returns those that have ended.  The caller has the lock.  Other
   threads only append to the list.  */
static struct hold *
take_ended (struct refusals *refusals)
{
  struct hold **link = &refusals->holds, *hold, *taken = NULL;

  while ((hold = *link) != NULL)
    {
      uint64_t seen = hold->ended;
      bool old = hold->begun == seen && hold->quiet_looks++ > refusals->extra_looks;

      pthread_mutex_unlock (&refusals->lock);
      bool ends = may_end (refusals, hold, old);
      pthread_mutex_lock (&refusals->lock);
      if (ends && hold->begun == seen)
        {
          *link = hold->next;
          hold->next = taken;
          taken = hold;
        }
      else
        link = &hold->next;
    }
  return taken;
}

static void *
watch_holds (void *argument)
{
  struct refusals *refusals = argument;

  for (bool more = true; more;)
    {
      usleep (REFUSALS_LOOK_MS * 1000);
      pthread_mutex_lock (&refusals->lock);
      struct hold *taken = take_ended (refusals), *hold;
      more = refusals->watched = refusals->holds != NULL;
      pthread_mutex_unlock (&refusals->lock);
      while ((hold = taken) != NULL)
        {
          taken = hold->next;
          free_hold (hold);
        }
    }
  return NULL;
}

/* --- refusals --- */

static bool
start_watching (struct refusals *refusals)
{
  pthread_t thread;

  if (!refusals->watched && pthread_create (&thread, NULL, watch_holds, refusals) == 0)
    {
      pthread_detach (thread);
      refusals->watched = true;
    }
  return refusals->watched;
}

/* MACH_PORT_NULL: the port has died.  */
static mach_port_t
copy_right (mach_port_t port)
{
  return mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS
             ? port
             : MACH_PORT_NULL;
}

static struct hold *
new_hold (mach_port_t object, mach_port_t name)
{
  struct hold hold = { .object = object, .name = name }, *made = malloc (sizeof *made);

  if (made == NULL || !map_page (&hold, 0, VM_PROT_NONE, &hold.anchor))
    {
      free (made);
      return NULL;
    }
  hold.object = copy_right (object);
  hold.name = copy_right (name);
  *made = hold;
  return made;
}

struct hold *
refusals_begin (struct refusals *refusals, mach_port_t object, mach_port_t name)
{
  struct hold **link = &refusals->holds, *hold;

  pthread_mutex_lock (&refusals->lock);
  while (*link != NULL && (*link)->name != name)
    link = &(*link)->next;
  if (*link == NULL && start_watching (refusals))
    *link = new_hold (object, name);
  hold = *link;
  if (hold != NULL)
    hold->begun++;
  pthread_mutex_unlock (&refusals->lock);
  return hold;
}

void
refusals_end (struct refusals *refusals, struct hold *hold)
{
  pthread_mutex_lock (&refusals->lock);
  hold->ended++;
  hold->quiet_looks = 0;
  pthread_mutex_unlock (&refusals->lock);
}
