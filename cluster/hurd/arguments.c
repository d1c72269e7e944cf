/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "arguments.h"

#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

enum {
  PAGE_BYTES = 4096,
  /* Where the page is in each stand-in.  No real vector is there: the exec server protects the
     first page of a task.  */
  PAGE_ADDRESS = 0,
  WORDS_MAX = 64,
  NODE_BYTES = 80,
  TEXT_BYTES = 3072,
};

struct command_line
{
  vm_address_t environment;           /* an empty vector */
  vm_address_t vector[WORDS_MAX + 2]; /* the words, the node and a null pointer */
  char node[NODE_BYTES];
  char text[TEXT_BYTES + 1];
} __attribute__ ((aligned (PAGE_BYTES)));

#define ADDRESS_OF(member) (PAGE_ADDRESS + offsetof (struct command_line, member))

/* Copies up to BYTES from ADDRESS in TASK, as far as there is memory.  */
static void
read_memory (task_t task, vm_address_t address, void *to, size_t bytes)
{
  size_t offset = address % PAGE_BYTES;
  mach_msg_type_number_t got;
  vm_offset_t data;

  if (vm_read (task, address - offset, roundup (offset + bytes, PAGE_BYTES), &data, &got) != 0
      && vm_read (task, address - offset, PAGE_BYTES, &data, &got) != 0)
    return;
  if (got > offset)
    memcpy (to, (char *)data + offset, MIN (bytes, got - offset));
  vm_deallocate (mach_task_self (), data, got);
}

static void
copy_command_line (const struct stand_in *stand_in, const char *node, vm_address_t vector)
{
  struct command_line line;
  vm_address_t words[WORDS_MAX] = {}, page = PAGE_ADDRESS;
  unsigned count;

  memset (&line, 0, sizeof line);
  read_memory (stand_in->remote, vector, words, sizeof words);
  /* The words of a new program follow each other.  */
  read_memory (stand_in->remote, words[0], line.text, TEXT_BYTES);
  for (count = 0; count < WORDS_MAX && words[count] != 0 && words[count] - words[0] < TEXT_BYTES;
       count++)
    line.vector[count] = ADDRESS_OF (text) + (words[count] - words[0]);
  snprintf (line.node, sizeof line.node, "(on %s)", node);
  line.vector[count] = ADDRESS_OF (node);
  vm_allocate (stand_in->local, &page, sizeof line, FALSE); /* it may be there already */
  vm_write (stand_in->local, PAGE_ADDRESS, (vm_offset_t)&line, sizeof line);
}

void
arguments_show (const struct stand_in *stand_in, const char *node, vm_address_t vector)
{
  /* fork passes on the address that it got for the parent, whose page the child has inherited.  */
  if (vector != ADDRESS_OF (vector))
    copy_command_line (stand_in, node, vector);
  proc_set_arg_locations (stand_in->process, ADDRESS_OF (vector), ADDRESS_OF (environment));
}
