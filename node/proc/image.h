/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A program's file in the exec server: mapped, if its server offers memory objects, and otherwise
   read as a whole.

   Tasks get virtual copies.  So all tasks that run a program share the physical pages of its text.
   (An emulator also translates the code only once.)  The pages of a mapped file are read when a
   task touches them, except that a short file of another machine is fetched as a whole.  Their
   pager may be slow or fail, so the exec server touches them only with mach_memory_copy.

   tmpfs never changes the memory object of a program.  The headers come from that object too, so a
   program starts from one version of its file.  */
#ifndef DROVE_IMAGE_H
#define DROVE_IMAGE_H

#include <stdbool.h>
#include <hurd/hurd_types.h>
#include "elf_load.h"

#define IMAGE_READ_MAX_BYTES (UINT64_C (4) << 20) /* a larger file is not read as a whole */
/* Of a longer file of another machine, only those pages come that are touched.  A program that its
   home has placed here will probably run often, so it may be longer.  */
#define IMAGE_FETCH_MAX_BYTES (512 << 10)
#define IMAGE_FETCH_PLACED_MAX_BYTES (1 << 20)

struct image;

/* Makes the image of FILE, which has SIZE bytes and stays the caller's.  NULL if there is no
   memory, or if the file can neither be mapped nor read as a whole.  Only a SETTLED file is
   read: one that has not changed for a while.  It needs room in the budget of load_budget.h.  */
struct image *image_make (mach_port_t file, uint64_t size, bool settled);
/* Gets all pages of a mapped image if its file is on another machine.  Waits for half a second at
   most.  */
void image_fetch (const struct image *image);
/* Tells whether a mapped image can still be used.  A file server may end a memory object without
   removing the file.  */
bool image_is_there (const struct image *image);
/* Asks for the present STATUS of a mapped file.  False if the file was read, or its server does not
   answer.  */
bool image_file_status (const struct image *image, io_statbuf_t *status);
/* Asks whether the disk of a large mapped file lacks room for another version.  The old
   version keeps its space as long as IMAGE lives.  False if the server does not answer.  */
bool image_crowds_disk (const struct image *image);
void image_free (struct image *image);
/* Returns a source that reads from IMAGE, and lives as long as IMAGE.  Several threads may use it
   at the same time.  */
struct elf_source image_source (struct image *image);
/* Returns how many bytes of this task's memory the image uses, without those that a pager can take
   back.  */
uint64_t image_bytes (const struct image *image);

#endif
