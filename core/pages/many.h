/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The request by which a memory object says that it serves any number of kernels.  */
#ifndef DR_PAGES_MANY_H
#define DR_PAGES_MANY_H

/* The message's id.  The message is a header with a send-once right for the answer, which is a MIG
   reply with the code 0.  Other pagers do not know the request: they answer with another code, or
   not at all.  mach/newcomer.h has a longer form of the request.  */
#define PAGES_ARE_FOR_MANY 470960

#endif
