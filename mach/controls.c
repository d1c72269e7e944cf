/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/controls.h"

#include "mach/kernel_object.h"

#include <stdlib.h>

/* Of memory_object.defs.  Both messages bring the control port and then the name port.  */
enum { ID_INIT = 2200, ID_TERMINATE = 2201 };
enum { CONTROL_RIGHT, NAME_RIGHT, RIGHTS };

/* A record owns a send right to the control port, and one to the name port.  */
struct control
{
  mach_port_t name;
  uint32_t proxy; /* number of the memory object's proxy */
  /* The kernel has no page in this range.  A pager that reads ahead fills it from below.  */
  uint64_t gap_from, gap_to;
  bool has_refusals; /* false: no page is refused */
};

static void
forget (struct controls *controls, mach_port_t port)
{
  struct control *control = map_get (&controls->records, port);

  if (control == NULL)
    return;
  map_remove (&controls->records, port);
  mach_port_deallocate (mach_task_self (), port);
  mach_port_deallocate (mach_task_self (), control->name);
  free (control);
}

/* Ends the records of PROXY: all, or those whose objects have ended.  */
static void
forget_of_proxy (struct controls *controls, uint32_t proxy, bool all)
{
  const struct map *records = &controls->records;

  for (size_t i = 0; i < records->slots;)
    {
      const struct control *control = records->keys[i] != 0 ? records->values[i] : NULL;

      if (control != NULL && control->proxy == proxy
          && (all || kernel_object_kind (records->keys[i]) != KERNEL_OBJECT_CONTROL))
        forget (controls, records->keys[i]); /* another record may move to this slot */
      else
        i++;
    }
}

void
controls_proxy_ends (struct controls *controls, uint32_t proxy)
{
  forget_of_proxy (controls, proxy, true);
}

static bool
add_reference (mach_port_t port)
{
  return mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS;
}

/* Any task can send memory_object_init, and a relay sends the ports of another kernel.  */
static void
begin (struct controls *controls, uint32_t proxy, mach_port_t port, mach_port_t name)
{
  struct control *control;

  forget_of_proxy (controls, proxy, false);
  if (map_get (&controls->records, port) != NULL
      || kernel_object_kind (port) != KERNEL_OBJECT_CONTROL
      || kernel_object_kind (name) != KERNEL_OBJECT_NAME || !add_reference (port))
    return;
  control = malloc (sizeof *control);
  if (control == NULL || !map_put (&controls->records, port, control))
    {
      free (control);
      mach_port_deallocate (mach_task_self (), port);
      return;
    }
  *control = (struct control){ .name = add_reference (name) ? name : MACH_PORT_NULL,
                               .proxy = proxy,
                               .gap_to = UINT64_MAX };
}

void
controls_see_off (struct controls *controls, uint32_t proxy, const struct wire_message *message)
{
  const struct wire_right *rights = message->rights;

  if (message->rights_count != RIGHTS || rights[CONTROL_RIGHT].reference != WIRE_LOCAL)
    return;
  if (message->id == ID_INIT && rights[NAME_RIGHT].reference == WIRE_LOCAL)
    begin (controls, proxy, rights[CONTROL_RIGHT].name, rights[NAME_RIGHT].name);
  else if (message->id == ID_TERMINATE && rights[CONTROL_RIGHT].disposition == WIRE_RECEIVE)
    forget (controls, rights[CONTROL_RIGHT].name);
}

void
controls_answered (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to,
                   bool refused)
{
  struct control *control = map_get (&controls->records, port);

  if (control == NULL)
    return;
  control->has_refusals |= refused;
  if (from < control->gap_to && to > control->gap_from)
    control->gap_from = to < control->gap_to ? to : control->gap_to;
}

/* A page that is busy and has no data only holds a place: it is requested, or on its way out.  */
static bool
is_present (const vm_page_info_t *page)
{
  return !(page->vpi_state & VPI_STATE_BUSY
           && page->vpi_state & (VPI_STATE_ABSENT | VPI_STATE_FICTITIOUS));
}

/* Asks the kernel, and brings CONTROL up to date: the gap begins at FROM.  Returns the offset of the
   first refused page from FROM on, or UINT64_MAX.

   The kernel cannot list more than some 800 MiB of pages.  The pager is believed then, because an
   honest one must be able to go on.  */
static uint64_t
look (struct control *control, uint64_t from)
{
  vm_page_info_t *pages = NULL;
  mach_msg_type_number_t count = 0;
  uint64_t refused = UINT64_MAX;

  if (mach_vm_object_pages (control->name, &pages, &count) != KERN_SUCCESS)
    count = 0;
  control->gap_from = from;
  control->gap_to = UINT64_MAX;
  control->has_refusals = false;
  for (const vm_page_info_t *page = pages; page < pages + count; page++)
    {
      bool is_refused = page->vpi_state & VPI_STATE_ERROR;

      control->has_refusals |= is_refused;
      if (page->vpi_offset < from)
        continue;
      if (is_present (page) && page->vpi_offset < control->gap_to)
        control->gap_to = page->vpi_offset;
      if (is_refused && page->vpi_offset < refused)
        refused = page->vpi_offset;
    }
  if (count > 0)
    vm_deallocate (mach_task_self (), (vm_address_t)pages, count * sizeof *pages);
  return refused;
}

bool
controls_lacks_pages (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to)
{
  struct control *control = map_get (&controls->records, port);

  if (control == NULL)
    return false;
  if (from < control->gap_from || to > control->gap_to)
    look (control, from);
  return to <= control->gap_to;
}

bool
controls_may_lock (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to)
{
  struct control *control = map_get (&controls->records, port);

  return control != NULL && (!control->has_refusals || look (control, from) >= to);
}
