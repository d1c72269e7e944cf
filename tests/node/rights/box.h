/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A box is a server that keeps rights and uses them on request. So a test on another node can
   control both ends of a right. Each answer starts with an int, which is 0 on success. Kept rights
   have a number, their place.

   The comments list the arguments, and after "returns" what follows in the answer.  */
#ifndef BOX_H
#define BOX_H

enum box_request {
  BOX_FIRST = 471000,
  BOX_ECHO = BOX_FIRST, /* any items; returns them, with rights moved, without a leading int */
  BOX_KEEP,             /* rights; keeps them all; returns the place of the first */
  BOX_GIVE,             /* place, disposition; returns the right */
  BOX_SAME,             /* right; returns the place of a kept right with the same name, or -1 */
  BOX_NEW,              /* makes a receive right; returns its place and a new send right */
  BOX_DESTROY,          /* place; destroys a receive right, deallocates any other right */
  BOX_CLEAR,            /* frees all kept rights */
  BOX_WATCH,            /* place, notification; requests it; BOX_EVENT reports it */
  BOX_EVENT,            /* timeout in ms; returns the id of the next notification, or 0 */
  BOX_RECEIVE, /* place, timeout in ms; returns the id of a message there, and its first int */
  BOX_SEND,    /* place, id, value, count; sends simple messages with value, value + 1 and so on */
  BOX_NAMES,   /* returns the number of port names in its task */
  BOX_LIMIT,   /* place, queue limit */
  BOX_PASS, /* place, place of another box's port, disposition; BOX_KEEP there; returns its place */
  BOX_MAP,  /* place; maps BOX_MAPPED_PAGES of that memory object, until BOX_CLEAR */
  BOX_TOUCH,       /* page, enum box_touch; starts a child that does so, and does not wait for it */
  BOX_END_TOUCHES, /* kills these children */
  BOX_PROBE,       /* page; a child reads it; returns the signal that has ended the child, or 0 */
  BOX_WIRE,        /* page; wires it, until BOX_CLEAR */
  BOX_FILL_KERNEL, /* place; sends long messages to that port until the kernel has no room */
  BOX_KIND,        /* place; returns its kernel_object_kind */
  BOX_END_OBJECT,  /* place of a control port; a thread calls memory_object_destroy */
  BOX_TAKE_RIGHT,  /* place; receives a message there; returns its first right */
  BOX_COPY,        /* page; the box itself makes a virtual copy of it, and frees that */
  BOX_LAST
};

/* Like BOX_ECHO, but the answer has the id of memory_object_destroy.  */
enum { BOX_ECHO_AS_DESTROY = 1992 };

/* Like BOX_ECHO, but the answer has the id of io_seek, and a send right as its reply port.  */
enum { BOX_ECHO_AS_SEEK = 20902 };

enum box_touch {
  BOX_READS,
  BOX_WRITES,
  BOX_WRITES_COPY,
  BOX_TOUCHES,        /* the number of those that keep no page busy */
  BOX_COPIES_TO_NEXT, /* by vm_copy */
};

#define BOX_MAPPED_PAGES 8
#define BOX_NOTHING (-1)
#define BOX_KEPT_MAX 4096

#endif
