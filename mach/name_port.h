/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Calls to the name port of a memory object that can end at any moment.

   The kernel sends the receive right of an ended object's name port to the pager.  MIG's stubs
   would then wait for that pager, or for ever if the caller itself must pass the right on.  These
   functions fail with KERN_INVALID_ARGUMENT instead.  OBJECT is a send right to the name port, and
   stays the caller's.

   A mapping does not keep the name port, because the pager can destroy the object.  */
#ifndef DR_MACH_NAME_PORT_H
#define DR_MACH_NAME_PORT_H

#include <mach.h>
#include <mach_debug/mach_debug.h>
#include <stdbool.h>
#include <stdint.h>

/* Calls mach_vm_object_info.  SHADOW may be NULL.  Otherwise the caller owns *SHADOW on success: a
   send right to the name port of the object that OBJECT shadows, or null.  */
kern_return_t name_port_info (mach_port_t object, vm_object_info_t *info, mach_port_t *shadow);

/* Calls mach_vm_object_pages.  The caller frees *PAGES with vm_deallocate, unless *COUNT is 0, as
   after an error.  */
kern_return_t name_port_pages (mach_port_t object, vm_page_info_t **pages,
                               mach_msg_type_number_t *count);

/* Calls vm_object_sync to flush the bytes from offset FROM up to TO.  That waits while a page is
   wired.  RETURNS: the pager gets the pages that are changed or precious.  */
kern_return_t name_port_flush (mach_port_t object, uint64_t from, uint64_t to, bool returns);

#endif
