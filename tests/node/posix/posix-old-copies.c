/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A server forks for each client, and always has a child.  The old copies of its pages do not
   pile up.  */
#define _GNU_SOURCE
#include <mach.h>
#include <mach_debug/mach_debug.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>
#include "check.h"

enum {
  PAGE_BYTES = 4096,
  PAGES = 128,
  FORKS = 48,
  WRITES = FORKS * PAGES / 2, /* to each of the two ranges */
  SPARSE_BYTES = 64 << 20,
};

static char data[(PAGES + 1) * PAGE_BYTES] = { 1 }; /* a private mapping of the program's file */

/* Returns the pages that the kernel keeps for the mapping at ADDRESS, without those of files.  */
static int
kept_pages (void *address)
{
  mach_port_t object = MACH_PORT_NULL, copy;
  vm_region_info_t region;
  vm_object_info_t info;
  int pages = 0;

  mach_vm_region_info (mach_task_self (), (vm_address_t)address, &region, &object);
  while (object != MACH_PORT_NULL && mach_vm_object_info (object, &info, &object, &copy) == 0)
    if (info.voi_state & VOI_STATE_INTERNAL)
      pages += info.voi_resident_page_count;
  return pages;
}

/* Each ROUND changes every second page.  */
static void
change (char *pages, int round)
{
  for (int i = round % 2; i < PAGES; i += 2)
    pages[i * PAGE_BYTES]++;
}

static bool
is_after (const char *pages, int round)
{
  for (int i = 0; i < PAGES; i++)
    if (pages[i * PAGE_BYTES] != (round + 2 - i % 2) / 2)
      return false;
  return true;
}

/* Lets the oldest child end by closing its pipe FD.  Returns whether its pages were right.  */
static bool
dismiss (int fd)
{
  int status = -1;

  close (fd);
  wait (&status);
  return status == 0;
}

int
main (void)
{
  char *sparse = mmap (NULL, SPARSE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANON, -1, 0);
  char *heap = sparse + SPARSE_BYTES / 2, *file = data + PAGE_BYTES, byte;
  int ends[2], older = -1, right = 0;

  for (int round = 0; round < FORKS && pipe (ends) == 0; round++)
    {
      change (heap, round), change (file, round);
      if (fork () == 0)
        {
          close (older), close (ends[1]);
          _exit (read (ends[0], &byte, 1) || !is_after (heap, round) || !is_after (file, round));
        }
      close (ends[0]);
      right += older >= 0 && dismiss (older);
      older = ends[1];
    }
  int of_heap = kept_pages (heap), of_file = kept_pages (file);
  check (of_heap >= PAGES && of_heap < WRITES / 2, "old copies are freed", "%d pages", of_heap);
  check (of_file >= PAGES && of_file < WRITES / 2, "... also of a file", "%d pages", of_file);
  right += dismiss (older);
  check (right == FORKS, "each child keeps the pages of its fork", "%d children", right);
  return check_result ("posix-old-copies");
}
