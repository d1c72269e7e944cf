/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Takes an object's pages away from the local kernel after one of our messages has blocked there.

   GNU Mach does not change the access to a wired page, but waits until it is wired no more.  Later
   messages would wait, too.  So the kernel is asked which pages are wired, and the others are
   discarded one by one.  A wired page itself stays as it is for the programs that map it.  */
#include <errno.h>

#include "libpager/internal.h"
#include "mach/kernel_object.h"
#include "mach/name_port.h"

struct expelled
{
  mach_port_t control, name;
};

static void
expel_page (mach_port_t control, const vm_page_info_t *page, bool wired)
{
  struct kernel_message m;
  if (page->vpi_state & VPI_STATE_ABSENT)
    message_error (&m, control, page->vpi_offset, vm_page_size, EIO);
  /* A LOCK for a page with an error would stop the kernel.  */
  else if (page->vpi_state & (VPI_STATE_FICTITIOUS | VPI_STATE_ERROR)
           || (page->vpi_wire_count && !wired))
    return;
  else
    message_lock (&m, control, page->vpi_offset, vm_page_size, PAGES_RETURN_NONE, true,
                  PAGES_PROT_NO_CHANGE, MACH_PORT_NULL);
  message_try (&m);
}

/* A client can call any port its name port.  */
static void
expel (mach_port_t control, mach_port_t name, bool wired)
{
  vm_page_info_t *pages = NULL;
  mach_msg_type_number_t count = 0;
  if (kernel_object_kind (name) != KERNEL_OBJECT_NAME || name_port_pages (name, &pages, &count))
    return;
  for (mach_msg_type_number_t i = 0; i < count; i++)
    expel_page (control, &pages[i], wired);
  if (count)
    vm_deallocate (mach_task_self (), (vm_address_t)pages, count * sizeof *pages);
}

void
expel_all (mach_port_t control, mach_port_t name)
{
  expel (control, name, true);
}

static void *
run (void *argument)
{
  struct expelled *e = argument;
  expel (e->control, e->name, false);
  mach_port_deallocate (mach_task_self (), e->control);
  mach_port_deallocate (mach_task_self (), e->name);
  free (e);
  return NULL;
}

static bool
refer (mach_port_t right)
{
  return !mach_port_mod_refs (mach_task_self (), right, MACH_PORT_RIGHT_SEND, 1);
}

void
expel_others (mach_port_t control, mach_port_t name)
{
  struct expelled *e = malloc (sizeof *e);
  if (!e || !refer (control))
    {
      free (e);
      return;
    }
  *e = (struct expelled){ control, name };
  if (refer (name))
    {
      if (!requests_thread (run, e))
        return;
      mach_port_deallocate (mach_task_self (), name);
    }
  mach_port_deallocate (mach_task_self (), control);
  free (e);
}
