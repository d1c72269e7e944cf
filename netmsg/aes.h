/* SPDX-License-Identifier: GPL-2.0-or-later */
/* AES-256-GCM for the link.  A program links one file of netmsg/aes/.  */
#ifndef NETMSG_AES_H
#define NETMSG_AES_H

#include "core/link/link.h"

/* Fills in *AES, which then serves one link until the program ends.  Leaves *AES alone if the
   processor has no instructions for AES, if sodium_init was not called, or if memory is short.  */
void aes_prepare (struct link_aes *aes);

#endif
