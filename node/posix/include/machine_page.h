/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The beginning of the page that all processes of a machine share.  init offers the page as the
   writable part of /dev/time.  Any process can write it, so no reader may trust a value.  */
#ifndef MACHINE_PAGE_H
#define MACHINE_PAGE_H

enum { MACHINE_LOAD_SCALE = 1000000 };

struct machine_load
{
  long averages[3]; /* over 1, 5 and 15 minutes; MACHINE_LOAD_SCALE stands for one thread */
  long idle_ns;     /* the processor's time without work */
};

/* Both times are monotonic.  */
struct machine_page
{
  struct machine_load load; /* init writes it about once a second */
  long latest_ns;           /* the latest time that any process has told */
  long culled_ns; /* when init last ended one of many small programs for memory; 0: never */
  unsigned mark;  /* random; 0 until a process needs it (posix_machine_mark) */
};

#endif
