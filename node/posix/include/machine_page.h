/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The beginning of the page that all processes of a machine share.  init offers the page as the
   writable part of /dev/time.  Any process can write it, so no reader may trust a value.  */
#ifndef MACHINE_PAGE_H
#define MACHINE_PAGE_H

/* Both times are monotonic.  */
struct machine_page
{
  long latest_ns; /* the latest time that any process has told */
  long culled_ns; /* when init last ended one of many small programs for memory; 0: never */
  unsigned mark;  /* random; 0 until a process needs it (posix_machine_mark) */
};

#endif
