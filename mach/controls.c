/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "mach/controls.h"

#include "mach/flush.h"
#include "mach/kernel_object.h"
#include "mach/limits.h"
#include "mach/memory_ids.h"
#include "mach/timed_wait.h"

#include <stdlib.h>

/* memory_object_init and memory_object_terminate bring these rights.  */
enum { CONTROL_RIGHT, NAME_RIGHT, RIGHTS };

enum { NO_PROXY = 0 }; /* the object's receive right is on this machine */

/* A record owns a send right to the name port, and one to its key.  The key is the control port, or
   the name port until controls_recognize gets the control port.  */
struct control
{
  mach_port_t name;
  vm_offset_t address; /* of the object in the kernel */
  uint32_t proxy;      /* number of the memory object's proxy */
  /* The kernel has no page in this range.  A pager that reads ahead fills it from below.  */
  uint64_t gap_from, gap_to;
  struct page_history history;
  uint64_t dirty_bytes;    /* upper bound of the bytes in dirty pages that are not wired */
  uint64_t stuck_until_us; /* these could not be returned, and netmsg does not try before */
};

static void
forget (struct controls *controls, mach_port_t port)
{
  struct control *control = map_get (&controls->records, port);

  if (control == NULL)
    return;
  controls->dirty_bytes -= control->dirty_bytes;
  map_remove (&controls->records, port);
  mach_port_deallocate (mach_task_self (), port);
  mach_port_deallocate (mach_task_self (), control->name);
  free (control);
}

static bool
has_ended (const struct control *control)
{
  return kernel_object_kind (control->name) != KERNEL_OBJECT_NAME;
}

/* Ends the records of PROXY: all, or those whose objects have ended.  */
static void
forget_of_proxy (struct controls *controls, uint32_t proxy, bool all)
{
  const struct map *records = &controls->records;

  for (size_t i = 0; i < records->slots;)
    {
      const struct control *control = records->keys[i] != 0 ? records->values[i] : NULL;

      if (control != NULL && control->proxy == proxy && (all || has_ended (control)))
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

static void
add_ranges (struct ranges *to, const struct ranges *from)
{
  for (unsigned i = 0; i < from->count; i++)
    ranges_add (to, from->at[i].from, from->at[i].to);
}

void
controls_history (const struct controls *controls, uint32_t proxy, struct page_history *history)
{
  const struct map *records = &controls->records;

  *history = (struct page_history){};
  for (size_t i = 0; i < records->slots; i++)
    {
      const struct control *control = records->keys[i] != 0 ? records->values[i] : NULL;

      if (control == NULL || control->proxy != proxy)
        continue;
      add_ranges (&history->answered, &control->history.answered);
      add_ranges (&history->refused, &control->history.refused);
    }
}

static void
narrow_gap (struct control *control, uint64_t from, uint64_t to)
{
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

static bool
can_be_returned (const vm_page_info_t *page)
{
  return page->vpi_wire_count == 0
         && (page->vpi_state & (VPI_STATE_PRECIOUS | VPI_STATE_DIRTY)
             || !(page->vpi_page_lock & VM_PROT_WRITE));
}

static struct object_pages
list_pages (struct controls *controls, struct control *control)
{
  struct object_pages list = object_pages_list (control->name, &control->history, true);

  controls->listed_pages += list.count;
  return list;
}

/* Replaces all that CONTROL knows about its pages by the kernel's list.  Without a list, any page
   may be present or refused.  */
static void
learn_pages (struct controls *controls, struct control *control)
{
  control->history = (struct page_history){};
  struct object_pages list = list_pages (controls, control);

  control->gap_from = control->stuck_until_us = 0;
  control->gap_to = list.too_many ? 0 : UINT64_MAX;
  if (list.too_many)
    {
      ranges_add (&control->history.answered, 0, UINT64_MAX);
      ranges_add (&control->history.refused, 0, UINT64_MAX);
      return;
    }
  for (const vm_page_info_t *page = list.pages; page < list.pages + list.count; page++)
    if (is_present (page))
      {
        uint64_t from = page->vpi_offset, to = from + vm_page_size;

        ranges_add (page->vpi_state & VPI_STATE_ERROR ? &control->history.refused
                                                      : &control->history.answered,
                    from, to);
        narrow_gap (control, from, to);
      }
  controls->dirty_bytes -= control->dirty_bytes;
  control->dirty_bytes = (uint64_t)object_pages_choose (&list, can_be_returned) * vm_page_size;
  controls->dirty_bytes += control->dirty_bytes;
  object_pages_free (&list);
}

static bool
add_reference (mach_port_t port)
{
  return mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_SEND, 1) == KERN_SUCCESS;
}

/* Makes PORT a key of CONTROL, with a new reference.  False: nothing has changed.  */
static bool
enter (struct controls *controls, mach_port_t port, struct control *control)
{
  if (!add_reference (port))
    return false;
  if (map_put (&controls->records, port, control))
    return true;
  mach_port_deallocate (mach_task_self (), port);
  return false;
}

/* Returns the key of the record whose object has PORT as its port of this KIND, or
   MACH_PORT_NULL.  */
static mach_port_t
key_of (const struct map *records, mach_port_t port, unsigned kind)
{
  vm_offset_t address = kernel_object_address (port, kind);

  for (size_t i = 0; address != 0 && i < records->slots; i++)
    {
      const struct control *control = records->keys[i] != 0 ? records->values[i] : NULL;

      if (control != NULL && control->address == address && !has_ended (control))
        return records->keys[i];
    }
  return MACH_PORT_NULL;
}

/* Returns the record of the object with the name port NAME.  A new one has no proxy.  NULL: NAME is
   no such port of this kernel, or there is no memory.  */
static struct control *
find_or_make (struct controls *controls, mach_port_t name)
{
  vm_offset_t address = kernel_object_address (name, KERNEL_OBJECT_NAME);
  mach_port_t key = key_of (&controls->records, name, KERNEL_OBJECT_NAME);
  struct control *control;

  if (key != MACH_PORT_NULL)
    return map_get (&controls->records, key);
  if (address == 0 || !add_reference (name))
    return NULL;
  control = malloc (sizeof *control);
  if (control == NULL || !enter (controls, name, control))
    {
      free (control);
      mach_port_deallocate (mach_task_self (), name);
      return NULL;
    }
  *control = (struct control){ .name = name, .address = address, .proxy = NO_PROXY };
  return control;
}

bool
controls_begin (struct controls *controls, uint32_t proxy, mach_port_t name)
{
  forget_of_proxy (controls, proxy, false);
  forget_of_proxy (controls, NO_PROXY, false);
  struct control *control = find_or_make (controls, name);

  if (control == NULL)
    return false;
  control->proxy = proxy;
  learn_pages (controls, control);
  return control->dirty_bytes > 0;
}

void
controls_recognize (struct controls *controls, mach_port_t port)
{
  if (map_get (&controls->records, port) != NULL)
    return;
  mach_port_t key = key_of (&controls->records, port, KERNEL_OBJECT_CONTROL);

  if (key == MACH_PORT_NULL || !enter (controls, port, map_get (&controls->records, key)))
    return;
  map_remove (&controls->records, key);
  mach_port_deallocate (mach_task_self (), key);
}

void
controls_see_off (struct controls *controls, uint32_t proxy, const struct wire_message *message)
{
  const struct wire_right *rights = message->rights;

  if (message->rights_count != RIGHTS || rights[CONTROL_RIGHT].reference != WIRE_LOCAL
      || rights[NAME_RIGHT].reference != WIRE_LOCAL)
    return;
  if (message->id == ID_MEMORY_OBJECT_INIT)
    {
      mach_port_t name = rights[NAME_RIGHT].name;

      /* Any task can send this message, so it changes no record.  */
      if (key_of (&controls->records, name, KERNEL_OBJECT_NAME) == MACH_PORT_NULL)
        controls_begin (controls, proxy, name);
      controls_recognize (controls, rights[CONTROL_RIGHT].name);
    }
  else if (message->id == ID_MEMORY_OBJECT_TERMINATE)
    for (unsigned i = 0; i < RIGHTS; i++)
      if (rights[i].disposition == WIRE_RECEIVE)
        forget (controls, rights[i].name);
}

void
controls_proxy_closes (struct controls *controls, uint32_t proxy)
{
  const struct map *records = &controls->records;

  forget_of_proxy (controls, proxy, false);
  for (size_t i = 0; i < records->slots; i++)
    {
      struct control *control = records->keys[i] != 0 ? records->values[i] : NULL;

      if (control == NULL || control->proxy != proxy)
        continue;
      control->proxy = NO_PROXY;
      control->history = (struct page_history){};
    }
}

void
controls_object_is_lost (struct controls *controls, mach_port_t object)
{
  forget (controls, key_of (&controls->records, object, KERNEL_OBJECT_MEMORY));
}

/* Returns PORT's record if netmsg sees all answers of its pager.  NULL otherwise.  */
static struct control *
watched (const struct controls *controls, mach_port_t port)
{
  struct control *control = map_get (&controls->records, port);

  return control != NULL && control->proxy != NO_PROXY ? control : NULL;
}

uint32_t
controls_proxy_of (const struct controls *controls, mach_port_t port)
{
  const struct control *control = map_get (&controls->records, port);

  return control != NULL ? control->proxy : 0;
}

mach_port_t
controls_name_of (const struct controls *controls, mach_port_t port)
{
  const struct control *control = map_get (&controls->records, port);

  return control->name;
}

void
controls_answered (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to)
{
  struct control *control = watched (controls, port);

  if (control == NULL)
    return;
  ranges_add (&control->history.answered, from, to);
  narrow_gap (control, from, to);
}

/* Asks the kernel, and brings CONTROL up to date: the gap begins at FROM.  Returns the offset of
   the first refused page from FROM on, or UINT64_MAX.  If the kernel cannot tell, the gap is empty
   and the result is FROM.  */
static uint64_t
look (struct controls *controls, struct control *control, uint64_t from)
{
  struct object_pages list = list_pages (controls, control);
  uint64_t refused = UINT64_MAX;

  control->gap_from = control->gap_to = from;
  if (list.too_many)
    return from;
  control->gap_to = UINT64_MAX;
  control->history.refused.count = 0;
  for (const vm_page_info_t *page = list.pages; page < list.pages + list.count; page++)
    {
      bool is_refused = page->vpi_state & VPI_STATE_ERROR;

      if (is_refused)
        ranges_add (&control->history.refused, page->vpi_offset, page->vpi_offset + vm_page_size);
      if (page->vpi_offset < from)
        continue;
      if (is_present (page) && page->vpi_offset < control->gap_to)
        control->gap_to = page->vpi_offset;
      if (is_refused && page->vpi_offset < refused)
        refused = page->vpi_offset;
    }
  object_pages_free (&list);
  return refused;
}

void
controls_shrink (struct controls *controls, mach_port_t name)
{
  const struct map *records = &controls->records;

  for (size_t i = 0; i < records->slots; i++)
    {
      struct control *control = records->keys[i] != 0 ? records->values[i] : NULL;

      if (control != NULL && control->name == name && control->proxy != NO_PROXY
          && !has_ended (control))
        look (controls, control, 0);
    }
}

bool
controls_lacks_pages (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to)
{
  struct control *control = watched (controls, port);

  if (control == NULL)
    return false;
  if (!ranges_overlap (&control->history.answered, from, to)
      && !ranges_overlap (&control->history.refused, from, to))
    return true;
  if (from < control->gap_from || to > control->gap_to)
    look (controls, control, from);
  return to <= control->gap_to;
}

bool
controls_may_lock (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to)
{
  struct control *control = watched (controls, port);

  return control != NULL
         && (!ranges_overlap (&control->history.refused, from, to)
             || look (controls, control, from) >= to);
}

/* A refusal usually ends at once, with the fault that has asked for the page.  Old ones must leave
   the history, because object_pages_list cannot remove pages in their ranges.  */
bool
controls_admit_refusal (struct controls *controls, mach_port_t port, uint64_t from, uint64_t to)
{
  struct control *control = watched (controls, port);

  if (control == NULL)
    return false;
  struct ranges *refused = &control->history.refused;
  if (refused->count == RANGES_MAX || ranges_size (refused) > REFUSED_BYTES_MAX)
    look (controls, control, from);
  if (flush_is_pending (control->name, from, to))
    return false;
  ranges_add (refused, from, to);
  narrow_gap (control, from, to);
  return true;
}

/* --- dirty pages --- */

/* Returns the record with most dirty pages that is not stuck, or NULL.  Stores in *STUCK_BYTES the
   dirty bytes of those that are.  */
static struct control *
dirtiest (const struct map *records, uint64_t now_us, uint64_t *stuck_bytes)
{
  struct control *most = NULL;

  *stuck_bytes = 0;
  for (size_t i = 0; i < records->slots; i++)
    {
      struct control *control = records->keys[i] != 0 ? records->values[i] : NULL;

      if (control != NULL && now_us < control->stuck_until_us)
        *stuck_bytes += control->dirty_bytes;
      else if (control != NULL && (most == NULL || control->dirty_bytes > most->dirty_bytes))
        most = control;
    }
  return most;
}

/* Counts the dirty pages of one object anew.  Has the kernel return some of them, until all objects
   together have at most GOAL_BYTES, or this one has none, or is stuck.  */
static void
return_dirty_pages (struct controls *controls, struct control *control, uint64_t goal_bytes)
{
  struct object_pages list = list_pages (controls, control);
  uint64_t others_bytes = controls->dirty_bytes - control->dirty_bytes;
  uint64_t kept = goal_bytes > others_bytes ? (goal_bytes - others_bytes) / vm_page_size : 0;
  unsigned count = object_pages_choose (&list, can_be_returned);

  if (kept > count)
    kept = count;
  unsigned left = count - object_pages_return (control->name, &list, count - kept);
  if (list.too_many || left > kept)
    control->stuck_until_us = monotonic_us () + DIRTY_STUCK_US;
  if (!list.too_many)
    control->dirty_bytes = (uint64_t)left * vm_page_size;
  controls->dirty_bytes = others_bytes + control->dirty_bytes;
  object_pages_free (&list);
}

/* Counts the dirty pages of an object without a proxy anew.  The kernel keeps them, because
   returned pages would wait in the object's port, where nobody counts them.  The count never grows
   here: the pages of a local pager are not the peers' concern.  */
static void
count_kept_pages (struct controls *controls, struct control *control)
{
  struct object_pages list = list_pages (controls, control);
  uint64_t bytes = (uint64_t)object_pages_choose (&list, can_be_returned) * vm_page_size;

  if (!list.too_many && bytes < control->dirty_bytes)
    {
      controls->dirty_bytes -= control->dirty_bytes - bytes;
      control->dirty_bytes = bytes;
    }
  control->stuck_until_us = monotonic_us () + DIRTY_STUCK_US;
  object_pages_free (&list);
}

/* Has dirty pages returned, so that BYTES more fit.  False: CONTROL is stuck, and they do not.  */
static bool
make_room (struct controls *controls, const struct control *control, uint64_t bytes)
{
  uint64_t most = controls->dirty_bytes_max, room = bytes + DIRTY_RETURN_BYTES;
  uint64_t goal = most > room ? most - room : 0, now_us = monotonic_us (), stuck_bytes;

  while (controls->dirty_bytes > goal)
    {
      struct control *next = dirtiest (&controls->records, now_us, &stuck_bytes);

      if (next == NULL
          || (stuck_bytes > 0 && controls->dirty_bytes - stuck_bytes <= DIRTY_SPARE_BYTES))
        break;
      if (next->proxy == NO_PROXY)
        count_kept_pages (controls, next);
      else
        return_dirty_pages (controls, next, goal);
    }
  return now_us >= control->stuck_until_us || controls->dirty_bytes + bytes <= most;
}

bool
controls_admit_dirty (struct controls *controls, mach_port_t port, uint64_t bytes)
{
  struct control *control = map_get (&controls->records, port);

  if (control == NULL
      || (controls->dirty_bytes + bytes > controls->dirty_bytes_max
          && !make_room (controls, control, bytes)))
    return false;
  control->dirty_bytes += bytes;
  controls->dirty_bytes += bytes;
  return true;
}

bool
controls_is_dirty (const struct controls *controls, mach_port_t port)
{
  const struct control *control = map_get (&controls->records, port);

  return control != NULL && control->dirty_bytes > 0;
}

bool
controls_has_moved_here (const struct controls *controls, mach_port_t port)
{
  const struct control *control = map_get (&controls->records, port);

  return control != NULL && control->proxy == NO_PROXY;
}

uint64_t
controls_dirty_bytes_of (const struct controls *controls, mach_port_t object)
{
  mach_port_t key = key_of (&controls->records, object, KERNEL_OBJECT_MEMORY);
  const struct control *control = key != MACH_PORT_NULL ? map_get (&controls->records, key) : NULL;

  return control != NULL ? control->dirty_bytes : 0;
}

mach_port_t *
controls_list (const struct controls *controls, size_t *count)
{
  const struct map *records = &controls->records;
  mach_port_t *ports = calloc (records->used + 1, sizeof *ports);

  *count = 0;
  for (size_t i = 0; ports != NULL && i < records->slots; i++)
    if (records->keys[i] != 0)
      ports[(*count)++] = records->keys[i];
  return ports;
}

static bool
is_any (const vm_page_info_t *page)
{
  return true;
}

static bool
is_not_wired (const vm_page_info_t *page)
{
  return page->vpi_wire_count == 0;
}

/* Takes all pages out of memory that are not wired.  False: some page is left.  */
static bool
return_all_pages (struct controls *controls, struct control *control)
{
  struct object_pages list = list_pages (controls, control);
  unsigned all = object_pages_choose (&list, is_any);
  unsigned gone
      = object_pages_return (control->name, &list, object_pages_choose (&list, is_not_wired));

  object_pages_free (&list);
  return !list.too_many && gone == all;
}

bool
controls_return_pages (struct controls *controls, mach_port_t port)
{
  struct control *control = map_get (&controls->records, port);

  /* The count can be 0 although a page is dirty, if it was taken while a grant was under way.  */
  return_dirty_pages (controls, control, 0);
  return (controls->closed ? return_all_pages (controls, control) : control->dirty_bytes == 0)
         && !flush_is_pending (control->name, 0, UINT64_MAX);
}
