/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starts a program, from its first instruction to libc's start.

   A task with a bootstrap port asks it for the arguments and ports, by the Hurd's exec_startup
   protocol.  A task without one was started by the kernel's boot script and finds its arguments on
   the stack.  In both cases libc gets the vector that it expects: argc, argv, envp and an auxiliary
   vector.  */
#define _GNU_SOURCE
#include <elf.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <mach/task_special_ports.h>
#include <hurd/exec_startup.h>
#include <hurd/hurd_types.h>
#include <hurd_abi.h>
#include "posix.h"

enum {
  BOOT_ARGUMENTS_MAX = 64,
  AUX_WORDS = 2 * 8,
};

mach_port_t mach_task_self_;
mach_port_t posix_boot_host_priv, posix_boot_device_master;
struct posix_startup posix_startup;
char **posix_argv;

extern const Elf64_Ehdr __ehdr_start __attribute__ ((visibility ("hidden")));
int __libc_start_main (int (*) (int, char **, char **), int, char **, void (*) (void),
                       void (*) (void), void (*) (void));

void
posix_debug (const char *format, ...)
{
  char line[256];
  va_list arguments;
  va_start (arguments, format);
  vsnprintf (line, sizeof line, format, arguments);
  va_end (arguments);
  mach_print (line);
}

/* Writes the auxiliary vector to SLOT.  */
static void
put_auxv (unsigned long *slot)
{
  static unsigned long random_bytes[2];
  posix_random (random_bytes, sizeof random_bytes);
  const unsigned long pairs[AUX_WORDS] = {
    AT_PAGESZ, POSIX_PAGE_SIZE,
    AT_PHDR,   (unsigned long)&__ehdr_start + __ehdr_start.e_phoff,
    AT_PHNUM,  __ehdr_start.e_phnum,
    AT_PHENT,  __ehdr_start.e_phentsize,
    AT_RANDOM, (unsigned long)random_bytes,
    AT_ENTRY,  __ehdr_start.e_entry,
    AT_NULL,   0,
  };
  memcpy (slot, pairs, sizeof pairs);
}

static void *
pages (size_t size)
{
  vm_offset_t address = 0;
  if (syscall_vm_allocate (mach_task_self_, &address, POSIX_PAGE_ROUND (size), TRUE))
    {
      mach_print ("start: no memory for the arguments\n");
      for (;;)
        task_terminate (mach_task_self_);
    }
  return (void *)address;
}

/* Returns room for a vector of ARGC arguments and ENVC variables.  The copy of argv lies behind
   it, so that both mostly share one page.  */
static unsigned long *
new_vector (size_t argc, size_t envc)
{
  size_t words = 1 + (argc + 1) + (envc + 1) + AUX_WORDS;
  unsigned long *vector = pages ((words + argc + 1) * sizeof *vector);

  vector[0] = argc;
  posix_argv = (char **)(vector + words);
  return vector;
}

/* Makes the vector of a task that the boot script started.  Its command line is NAME HOST-PRIV
   DEVICE-MASTER WORD...  The second and third word are names of ports, in decimal; main does not
   see them.  */
static unsigned long *
boot_vector (unsigned long *stack)
{
  long argc = stack[0];
  char **argv = (char **)(stack + 1);
  int hidden = 0;

  if (argc > 2 && argc < BOOT_ARGUMENTS_MAX)
    {
      posix_boot_host_priv = strtoul (argv[1], NULL, 10);
      posix_boot_device_master = strtoul (argv[2], NULL, 10);
      hidden = 2;
    }
  unsigned long *vector = new_vector (argc - hidden, 0), *slot = vector + 1;
  for (long i = 0; i < argc; i++)
    if (i == 0 || i > hidden)
      *slot++ = (unsigned long)argv[i];
  *slot++ = 0; /* ends argv; envp is empty */
  *slot++ = 0;
  put_auxv (slot);
  return vector;
}

static size_t
count_strings (const char *block, size_t size)
{
  size_t count = 0;
  for (const char *at = block; at < block + size; at += strnlen (at, block + size - at) + 1)
    count++;
  return count;
}

static unsigned long *
put_strings (unsigned long *slot, const char *block, size_t size)
{
  for (const char *at = block; at < block + size; at += strnlen (at, block + size - at) + 1)
    *slot++ = (unsigned long)at;
  *slot++ = 0;
  return slot;
}

/* Makes the vector from BOOTSTRAP's answer.  */
static unsigned long *
exec_vector (mach_port_t bootstrap)
{
  vm_address_t entry, phdr;
  vm_size_t phdr_size;
  int flags;
  char *argv = NULL, *envp = NULL;
  mach_msg_type_number_t argv_size = 0, envp_size = 0;
  struct posix_startup *s = &posix_startup;

  kern_return_t error
      = exec_startup_get_info (bootstrap, &entry, &phdr, &phdr_size, &s->stack_base, &s->stack_size,
                               &flags, &argv, &argv_size, &envp, &envp_size, &s->fds, &s->fd_count,
                               &s->ports, &s->port_count, &s->ints, &s->int_count);
  /* The exec server has dropped the arguments.  Without them the program could seem to succeed.  */
  while (error == HURD_ESTALE || error == MIG_SERVER_DIED)
    task_terminate (mach_task_self_);
  if (error)
    {
      argv_size = envp_size = 0;
      *s = (struct posix_startup){};
    }
  /* The task's bootstrap port becomes the one that the program's parent passed.  A translator sends
     its fsys_startup there.  */
  task_set_bootstrap_port (mach_task_self_, s->port_count > INIT_PORT_BOOTSTRAP
                                                ? s->ports[INIT_PORT_BOOTSTRAP]
                                                : MACH_PORT_NULL);
  /* Each block must end with a zero byte, whatever the sender put there.  */
  if (argv_size)
    argv[argv_size - 1] = '\0';
  if (envp_size)
    envp[envp_size - 1] = '\0';

  unsigned long *vector
      = new_vector (count_strings (argv, argv_size), count_strings (envp, envp_size));
  unsigned long *slot = put_strings (vector + 1, argv, argv_size);
  put_auxv (put_strings (slot, envp, envp_size));
  return vector;
}

void
posix_keep_dead_file (mach_port_t *port)
{
  if (*port == MACH_PORT_DEAD)
    mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_DEAD_NAME, port);
}

/* Runs after libc has set up the thread pointer, and before all constructors: it is called from
   _init, whose parts every linker joins. Not every linker orders constructors by priority.  */
__asm__ (".pushsection .init, \"ax\", @progbits\n\tcall start_subjects\n\t.popsection");
static __attribute__ ((used)) void
start_subjects (void)
{
  for (unsigned fd = 0; fd < posix_startup.fd_count; fd++)
    posix_keep_dead_file (&posix_startup.fds[fd]);
  for (unsigned i = 0; i < posix_startup.port_count; i++)
    if (i == INIT_PORT_CWDIR || i == INIT_PORT_CRDIR)
      posix_keep_dead_file (&posix_startup.ports[i]);
  if (posix_files_start)
    posix_files_start (&posix_startup);
  if (posix_process_start)
    posix_process_start (&posix_startup);
}

void posix_start (unsigned long *stack, int (*entry) (int, char **, char **));
void posix_stand_in_thread (void);

void
posix_start (unsigned long *stack, int (*entry) (int, char **, char **))
{
  mach_port_t bootstrap = MACH_PORT_NULL;
  mach_task_self_ = (mach_task_self)();
  posix_stand_in_thread ();
  task_get_bootstrap_port (mach_task_self_, &bootstrap);

  unsigned long *vector
      = MACH_PORT_VALID (bootstrap) ? exec_vector (bootstrap) : boot_vector (stack);
  if (MACH_PORT_VALID (bootstrap))
    mach_port_deallocate (mach_task_self_, bootstrap);
  memcpy (posix_argv, vector + 1, vector[0] * sizeof *vector);
  __libc_start_main (entry, vector[0], (char **)(vector + 1), NULL, NULL, NULL);
}
