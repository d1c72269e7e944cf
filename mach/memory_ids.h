/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ids of the messages between kernels and pagers.  */
#ifndef DR_MACH_MEMORY_IDS_H
#define DR_MACH_MEMORY_IDS_H

/* A pager sends these to a control port (mach.defs).  */
enum {
  ID_MEMORY_OBJECT_DATA_UNAVAILABLE = 2039,
  ID_MEMORY_OBJECT_LOCK_REQUEST = 2044,
  ID_MEMORY_OBJECT_DATA_ERROR = 2090,
  ID_MEMORY_OBJECT_DESTROY = 2092,
  ID_MEMORY_OBJECT_DATA_SUPPLY = 2093,
  ID_MEMORY_OBJECT_READY = 2094,
  ID_MEMORY_OBJECT_CHANGE_ATTRIBUTES = 2095,
};

/* A pager sends this to a name port (gnumach.defs).  */
enum { ID_VM_OBJECT_SYNC = 4208 };

/* A kernel sends these to a memory object (memory_object.defs).  Kernels also use the numbers up to
   the last one among themselves.  */
enum {
  ID_MEMORY_OBJECT_FIRST = 2200,
  ID_MEMORY_OBJECT_INIT = ID_MEMORY_OBJECT_FIRST,
  ID_MEMORY_OBJECT_TERMINATE = 2201,
  ID_MEMORY_OBJECT_DATA_REQUEST = 2203,
  ID_MEMORY_OBJECT_DATA_UNLOCK = 2204,
  ID_MEMORY_OBJECT_LOCK_COMPLETED = 2206,
  ID_MEMORY_OBJECT_SUPPLY_COMPLETED = 2207,
  ID_MEMORY_OBJECT_DATA_RETURN = 2208,
  ID_MEMORY_OBJECT_CHANGE_COMPLETED = 2209,
  ID_MEMORY_OBJECT_LAST = 2299,
};

#endif
