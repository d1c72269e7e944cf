/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Keeps the images of programs that were run lately.

   A file is identified by its identity port, its size and its times.  An image is not kept if the
   file was changed less than IMAGE_SETTLED_SECONDS ago, because its times may not show another
   change.  The same holds while the file is mapped for writing.  An image is dropped soon after
   its file was removed or changed.  Several threads may use this at the same time.  */
#ifndef DROVE_IMAGE_CACHE_H
#define DROVE_IMAGE_CACHE_H

#include "image.h"
#include <hurd_abi.h>

#define IMAGES_KEPT 24
#define IMAGES_KEPT_BYTES (UINT64_C (12) << 20) /* images that were read as a whole, together */
/* tmpfs refuses to change a longer file while it has an image, so such an image is not kept.  */
#define IMAGE_KEPT_FILE_MAX_BYTES (64 << 20)
#define IMAGE_SETTLED_SECONDS 2

/* A file's version as the program says that wants to execute it.  */
struct claimed_version
{
  mach_port_t identity; /* MACH_PORT_NULL: it says nothing */
  struct hurd_file_version version;
  bool placed; /* the program's home is another machine, or it runs under chroot */
};

/* Returns a source for FILE, which stays the caller's.  After the last use of the source the
   caller passes *USED to image_cache_done; it may be NULL.  The source gives one version of the
   file.  If it cannot, because the file is being written, its reads fail with HURD_ETXTBSY.

   FILE is not asked if a kept image has the CLAIMED version, and everybody may read it.  So a
   program that claims something false gets nothing that it could not read before.  Any other
   kept image is used only if the file's server confirms that FILE is open for reading.  */
struct kept_image;
struct elf_source image_cache_source (mach_port_t *file, const struct claimed_version *claimed,
                                      struct kept_image **used);
void image_cache_done (struct kept_image *used);
/* Drops all images that no program is being loaded from.  */
void image_cache_forget (void);

#endif
