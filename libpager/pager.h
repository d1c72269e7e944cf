/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A pager is a memory object that a server provides, such as the contents of a file.  Any number of
   kernels, on this machine and on others, can map it at the same time and see the same memory.
   Only one kernel at a time can write a page, and then no other has it.  A read sees the last
   write.

   This is the Hurd's <hurd/pager.h>, with the same calls and callbacks. <hurd/pager_extra.h> has
   more.

   Units: offsets and lengths are bytes, and a page is vm_page_size.  A range that is not made of
   whole pages means all pages that it touches.

   References: a pager begins with a struct port_info, so it has libports' references, send rights
   and iterators.  When it has no reference and no send right left, pager_clear_user_data is called
   and the pager is freed.

   Threads: any thread may call these functions.  A callback may call only those that do not wait.
   The library calls callbacks from its own threads, without a lock, and many at a time.  But of
   read, write, unlock and the notice of eviction, only one runs at a time for a page.  */
#ifndef _HURD_PAGER_
#define _HURD_PAGER_

#include <hurd/ports.h>

struct pager;
struct pager_requests;
struct user_pager_info; /* the user defines it */

/* --- Service ------------------------------------------------------------------- */

/* Starts the threads that serve BUCKET's pagers: one receives, others call the user and the
   kernels.  They run for ever.  The bucket may have other ports too: libports answers their
   messages.  Stores in *REQUESTS a handle for the two calls below, or NULL after an error.  Returns
   ENOMEM or an error of pthread_create.  */
error_t pager_start_workers (struct port_bucket *bucket, struct pager_requests **requests);

/* Waits until all received messages are handled.  Then no callback runs, and none begins until
   pager_resume_workers.  Later messages wait, and so do calls below that wait for kernels.  Always
   returns 0.  */
error_t pager_inhibit_workers (struct pager_requests *requests);
void pager_resume_workers (struct pager_requests *requests);

/* --- Pagers ---------------------------------------------------------------------- */

/* Creates a pager with a port in BUCKET.  The caller owns its one reference.  UPI is passed to the
   callbacks.  Each kernel that maps the object is told MAY_CACHE and COPY_STRATEGY.  For other
   machines, netmsg changes the strategy to MEMORY_OBJECT_COPY_DELAY.
   NOTIFY_ON_EVICT: pager_notify_evict is called.  Returns NULL after an error, with errno ENOMEM or
   an error of Mach.  */
struct pager *pager_create (struct user_pager_info *upi, struct port_bucket *bucket,
                            boolean_t may_cache, memory_object_copy_strategy_t copy_strategy,
                            boolean_t notify_on_evict);

/* The same, but the pager has UPI_BYTES of its own memory as the user_pager_info.  The memory is
   not initialised, and is freed with the pager, after pager_clear_user_data.  */
struct pager *pager_create_alloc (size_t upi_bytes, struct port_bucket *bucket, boolean_t may_cache,
                                  memory_object_copy_strategy_t copy_strategy,
                                  boolean_t notify_on_evict);

struct user_pager_info *pager_get_upi (struct pager *pager);

/* Returns the name of the memory object's receive right, or MACH_PORT_NULL after shutdown.  The
   caller must make a send right from it (MACH_MSG_TYPE_MAKE_SEND), once for each call.  */
mach_port_t pager_get_port (struct pager *pager);

/* Returns a send right to a second memory object with the same contents.  The caller owns the
   right.  Any kernel may map the object for reading and executing.  Writing to it fails with EROFS,
   whatever the mapping allowed, and data that such a kernel returns is ignored.  The pager exists
   as long as the right.  After an error returns MACH_PORT_NULL, with errno ENOMEM, or EIO after
   shutdown.  The caller must have a reference to PAGER.  */
mach_port_t pager_create_ro_port (struct pager *pager);

/* Writes what kernels have changed, takes the object from all kernels, and destroys the receive
   rights.  Waits for all reads, writes and unlocks, and for each kernel at most for the time limit
   (pager_extra.h).  The references stay.  */
void pager_shutdown (struct pager *pager);

/* --- What kernels have --------------------------------------------------------- */

/* Each call is for the whole object, or in its _some form for LENGTH bytes from START.  With WAIT
   it returns when it has taken effect.  A kernel that does not answer within the time limit is
   dropped, and the call waits no longer for it.

     - sync: earlier changes are written.  Kernels keep their pages.
     - return: earlier changes are written, and kernels have given up their pages.
     - flush: kernels have given up their pages.  Changes that they had not returned are lost.
       Earlier writes have ended, and their errors are forgotten.  Faults in the range wait
       meanwhile.  */
void pager_sync (struct pager *pager, int wait);
void pager_sync_some (struct pager *pager, vm_address_t start, vm_size_t length, int wait);
void pager_return (struct pager *pager, int wait);
void pager_return_some (struct pager *pager, vm_address_t start, vm_size_t length, int wait);
void pager_flush (struct pager *pager, int wait);
void pager_flush_some (struct pager *pager, vm_address_t start, vm_size_t length, int wait);

/* Changes the attributes for all kernels, those that have the object and later ones.  WAIT: returns
   when all have confirmed.  */
void pager_change_attributes (struct pager *pager, boolean_t may_cache,
                              memory_object_copy_strategy_t copy_strategy, int wait);

/* Offers one page at offset PAGE, with a copy of the data at BUF.  Nothing happens if a kernel has
   the page or waits for it.  PRECIOUS: the data is newer than the store's, and is written there.
   Otherwise a kernel that has mapped the object gets it.  WRITE_LOCK: the kernel must ask before it
   writes the page.  */
void pager_offer_page (struct pager *pager, int precious, int write_lock, vm_offset_t page,
                       vm_address_t buf);

/* Returns why the page at ADDRESS was last refused (EIO, EDQUOT, ENOSPC, or EROFS on a read-only
   port), or 0 if it was supplied since.  A server whose own access to the object has faulted learns
   the reason in this way, since the kernel does not tell it.  Only 16 refusals are kept for pages
   that are over 4 MiB behind all supplied ones.  Further such pages share the last error, until a
   page near them is supplied.  */
error_t pager_get_error (struct pager *pager, vm_address_t address);

/* Copies *SIZE bytes between OTHER and OFFSET of the memory object MEMOBJ, which is PAGER's.  PROT
   is VM_PROT_READ to copy from the object; with VM_PROT_WRITE the copy goes to the object.  OTHER
   must be accessible.  Returns 0 if all bytes were copied.  If a page of the object faults, returns
   its error (see pager_get_error), and *SIZE is the number of bytes copied before.  Other errors
   are vm_map's.  PAGER is NULL if the object is another server's, as with the Hurd's tmpfs.  Then a
   fault is EIO, and the copy has no time limit.  */
error_t pager_memcpy (struct pager *pager, memory_object_t memobj, vm_offset_t offset, void *other,
                      size_t *size, vm_prot_t prot);

/* --- Callbacks: the user defines these ------------------------------------------- */

/* Reads the page at PAGE.  Set *BUF to the address of memory from vm_allocate or mmap, which the
   library takes over.  Set *WRITE_LOCK if pager_unlock_page must be called before the page is
   written.  After EIO, EDQUOT or ENOSPC, the threads that have caused the read fault.  */
error_t pager_read_page (struct user_pager_info *upi, vm_offset_t page, vm_address_t *buf,
                         int *write_lock);

/* Writes the page at BUF to PAGE, and returns when that is done.  The library keeps the memory.
   After an error the page cannot be read until it is written again or flushed.  */
error_t pager_write_page (struct user_pager_info *upi, vm_offset_t page, vm_address_t buf);

/* Optional.  Writes LENGTH bytes.  Set *WRITTEN to the number of bytes written, in whole pages from
   the beginning.  The library writes the rest with pager_write_page.  EOPNOTSUPP: nothing was
   written.  */
error_t pager_write_pages (struct user_pager_info *upi, vm_offset_t offset, vm_address_t data,
                           vm_size_t length, vm_size_t *written);

/* Makes room for a page that was read with *WRITE_LOCK and is about to be written.  */
error_t pager_unlock_page (struct user_pager_info *upi, vm_offset_t page);

/* Tells that no kernel has the page any more, if the pager was created with NOTIFY_ON_EVICT.  A
   page may also be evicted without a call.  For such a pager, only pages that a kernel requested
   are read.  pager_return waits for the calls that it causes.  */
void pager_notify_evict (struct user_pager_info *upi, vm_offset_t page);

/* Returns the object's first offset and its size at this moment.  Reading ahead stops at the
   largest size so far, or at the highest page that was requested.  A server without
   pager_read_pages is not asked about a pager that it created with MEMORY_OBJECT_COPY_NONE.  */
error_t pager_report_extent (struct user_pager_info *upi, vm_address_t *offset, vm_size_t *size);

/* Tells that the pager is about to be freed.  Nobody can reach it any more.  */
void pager_clear_user_data (struct user_pager_info *upi);

/* Asks the user to drop its weak references: only weak ones are left.  */
void pager_dropweak (struct user_pager_info *upi);

#endif
