/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Memory with a pager that belongs to the test, and that fails or does not answer.  */
#ifndef PAGED_H
#define PAGED_H

#include <mach.h>
#include <stdbool.h>

enum paged_kind {
  PAGED_FAILS,  /* answers each request with an error */
  PAGED_SILENT, /* answers no request before paged_answer or paged_give_up */
  PAGED_COPIES, /* is the pager of each copy too (MEMORY_OBJECT_COPY_CALL), and never answers */
};

struct paged;

/* Maps BYTES of such memory and stores its place in *ADDRESS. Returns NULL on failure.  */
struct paged *paged_new (enum paged_kind kind, vm_size_t bytes, vm_address_t *address);

/* Waits until a page is requested. Returns false after the timeout.  */
bool paged_was_asked (struct paged *paged, unsigned timeout_ms);

/* From now on a silent pager answers all requests, earlier ones included, with pages of zeros.  */
void paged_answer (struct paged *paged);

/* A silent pager tells the kernel that it will never answer.  */
void paged_give_up (struct paged *paged);

/* A silent pager destroys its memory object.  The kernel still waits for the requested pages.  */
void paged_destroy (struct paged *paged);

/* Unmaps the memory, and frees PAGED when the kernel no longer uses it. Returns false if the
   timeout ends before that.  */
bool paged_end (struct paged *paged, unsigned timeout_ms);

#endif
