/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Sends memory to the port by which netmsg knows a peer's program.  Prints "freed" once the machine
   has that memory back.  */
#include <err.h>
#include <mach.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/sysinfo.h>
#include <unistd.h>

enum { MESSAGES = 4, MESSAGE_BYTES = 8 << 20, SEND_MS = 5000, LOOKS = 50, LOOK_US = 100000 };

static unsigned long
free_bytes (void)
{
  struct sysinfo now;

  sysinfo (&now);
  return now.freeram;
}

static mach_msg_return_t
send_memory (mach_port_t port)
{
  struct
  {
    mach_msg_header_t header;
    mach_msg_type_t type;
    vm_address_t data;
  } message = { .header = { .msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSG_TYPE_COPY_SEND,
                            .msgh_remote_port = port },
                .type = { .msgt_name = MACH_MSG_TYPE_CHAR,
                          .msgt_size = 8,
                          .msgt_number = MESSAGE_BYTES,
                          .msgt_deallocate = TRUE } };

  /* The kernel could join vm_allocate's memory with a neighbour, which would keep the pages.  */
  void *data
      = mmap (NULL, MESSAGE_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  message.data = (vm_address_t)memset (data, 1, MESSAGE_BYTES);
  return mach_msg (&message.header, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof message, 0,
                   MACH_PORT_NULL, SEND_MS, MACH_PORT_NULL);
}

int
main (void)
{
  unsigned long before = free_bytes ();
  mach_msg_type_number_t count = 0;
  mach_port_t *ports;

  if (mach_ports_lookup (mach_task_self (), &ports, &count) != KERN_SUCCESS)
    errx (1, "no registered port");
  for (int i = 0; i < MESSAGES; i++)
    if (send_memory (ports[0]) != MACH_MSG_SUCCESS)
      errx (1, "message %d is not sent", i);
  for (int i = 0; i < LOOKS; i++, usleep (LOOK_US))
    if (free_bytes () + MESSAGE_BYTES > before)
      return puts ("freed") < 0;
  errx (1, "%lu KiB are still in use", (before - free_bytes ()) >> 10);
}
