/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tmpfs: a file system in memory. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <hurd.h>
#include <hurd/fsys.h>
#include <hurd/io.h>
#include <hurd_abi.h>
#include <request_limit.h>

#include "caches.h"
#include "disk.h"
#include "filemap.h"
#include "fsys_options.h"
#include "limits.h"
#include "mach/uncleared.h"
#include "objects.h"

static const char help[]
    = "usage: settrans -ac NODE /hurd/tmpfs [[--max-bytes=]N[k|m|g]] [--no-promises] [--debug]\n"
      "A file system in memory.  Its top directory gets the owner and the mode of NODE.\n"
      "  --max-bytes=N   hold at most so many bytes of file data (default: half of the\n"
      "                  machine's memory); less if a quarter would not stay free.\n"
      "                  N is at least 64k, and fsysopts cannot lower it below the contents\n"
      "  --no-promises   let no change wait for the caches of other machines; see netmsg(8)\n"
      "  --debug         let fsys_get_options tell counts of opens, nodes, ports and paging\n"
      "As the first file system of a machine, started by its init:\n"
      "  --host-priv-port=N\n"
      "                  N is the name of a right to the privileged host port; long reads are "
      "faster\n"
      "  --device-master-port=N RAMDISK...\n"
      "                  N is the name of a right to the device master port in this task;\n"
      "                  the archives on the ramdisks (rd0 rd1 ...) are unpacked in order\n";

static struct
{
  mach_port_t port;         /* serves disk.defs; null if there is none */
  struct disk_usage others; /* its last answer */
  uint64_t next_us;         /* after a silence, init is not asked before this time */
} init;

static void *
take_memory (void *context, size_t bytes)
{
  vm_address_t memory = 0;
  /* The mask makes the kernel choose an address that is a multiple of BYTES, with a gap
     behind the memory.  GNU Mach would join neighbours into one object, and keep all its pages
     until the last of them is given back.  */
  if (vm_map (mach_task_self (), &memory, bytes, 2 * bytes - 1, TRUE, MACH_PORT_NULL, 0, FALSE,
              VM_PROT_DEFAULT, VM_PROT_ALL, VM_INHERIT_NONE))
    return NULL;
  return (void *)memory;
}

static void
give_memory (void *context, void *memory, size_t bytes)
{
  vm_deallocate (mach_task_self (), (vm_address_t)memory, bytes);
}

static struct timespec
now (void)
{
  struct timespec time;
  clock_gettime (CLOCK_REALTIME, &time);
  return time;
}

static void
node_dying (struct store *store, struct node *node)
{
  mach_port_t task = mach_task_self ();
  cache_forget (node);
  watchers_end (node);
  if (node->translator)
    translator_set (node, MACH_PORT_NULL);
  if (node->identity)
    {
      mach_port_mod_refs (task, node->identity, MACH_PORT_RIGHT_RECEIVE, -1);
      heap_release (TMPFS_PORT_BYTES);
      account_release (node->identity_account, CHARGE_PORT, TMPFS_PORT_BYTES);
    }
  address_clear (node);
}

/* Returns the default of --max-bytes: half of the memory, or less if that is not spare.  */
static uint64_t
default_bytes_max (void)
{
  uint64_t memory = server.size.memory_bytes, most = heap_spare_bytes ();
  if (!memory)
    return TMPFS_BYTES_MAX_UNKNOWN;
  return most < memory / 2 ? most : memory / 2;
}

void *
server_uncleared (size_t bytes)
{
  return uncleared_allocate (server.host_priv, bytes);
}

struct disk_usage
server_report_usage (void)
{
  struct disk_usage others;
  if (!MACH_PORT_VALID (init.port) || server_now_us () < init.next_us)
    return init.others;
  posix_limit_requests (TMPFS_INIT_MS);
  if (disk_report (init.port, mach_task_self (), size_held_bytes () + TMPFS_SERVER_BYTES,
                   server.size.promised_bytes + TMPFS_SERVER_BYTES, &others.bytes,
                   &others.promised_bytes))
    init.next_us = server_now_us () + TMPFS_INIT_PAUSE_US;
  else
    init.others = others;
  posix_limit_requests (0);
  return init.others;
}

/* init is the parent of the first file system, which has no files of another one.  */
static void
find_init (void)
{
  if (server.is_first)
    task_get_bootstrap_port (mach_task_self (), &init.port);
  else
    {
      file_t machine = getmachine ();
      init.port = file_name_lookup_under (machine, "servers/startup", 0, 0);
      mach_port_deallocate (mach_task_self (), machine);
    }
}

static error_t
prepare (void)
{
  static struct object notify, control;
  static const struct page_source source = { take_memory, give_memory, NULL };
  getrandom (&directory_seed, sizeof (directory_seed), 0);
  error_t error
      = mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_PORT_SET, &server.receive_set);
  if (!error)
    error = object_make (&notify, OBJECT_NOTIFY, false);
  if (!error)
    error = object_make (&control, OBJECT_CONTROL, true);
  server.size.memory_bytes = heap_machine_bytes ();
  server.bytes_max = heap.max = default_bytes_max ();
  heap.reserve = heap.max / TMPFS_RESERVE_PART;
  if (!error)
    error
        = hurd_from_errno (store_init (&server.store, &source, server.bytes_max, now, node_dying));
  if (!error)
    error = filemap_start ();
  if (!error && !server_identity ()) /* locks need it in a full file system, too */
    error = HURD_ENOMEM;
  server.notify_port = notify.port;
  server.control = &control;
  server.store.tell = watchers_tell;
  if (getrandom (&server.filesystem_id, sizeof (server.filesystem_id), 0) < 0)
    server.filesystem_id = (uint32_t)now ().tv_nsec;
  server.filesystem_id = (server.filesystem_id & INT32_MAX) | HURD_FSID_RANDOM;
  return error;
}

/* Gives the root the owner and the mode of BELOW, as the Hurd's tmpfs does.  If BELOW is no
   directory, its readers may also search the root.  */
static void
inherit_permissions (mach_port_t below)
{
  struct node *root = server.store.root;
  io_statbuf_t status;

  if (io_stat (below, &status))
    return;
  root->uid = status.st_uid;
  root->gid = status.st_gid;
  root->mode = S_IFDIR | (status.st_mode & 07777);
  if (!S_ISDIR (status.st_mode))
    root->mode |= (status.st_mode & 0444) >> 2;
}

/* Reports the control port to the parent, which answers with the node below this file system.  */
static error_t
start_up (void)
{
  mach_port_t bootstrap = MACH_PORT_NULL, below = MACH_PORT_NULL;
  error_t error = task_get_bootstrap_port (mach_task_self (), &bootstrap);
  if (error || !MACH_PORT_VALID (bootstrap))
    return HURD_ENOTCONN;
  error = fsys_startup (bootstrap, HURD_O_NOTRANS, server.control->port, MACH_MSG_TYPE_MAKE_SEND,
                        &below);
  mach_port_deallocate (mach_task_self (), bootstrap);
  if (error || !MACH_PORT_VALID (below))
    return error;
  inherit_permissions (below);
  return mach_port_deallocate (mach_task_self (), below);
}

static int
refuse_start (void)
{
  server_report ("too little memory is free for another disk; remove files, or end programs");
  return 1;
}

int
main (int argc, char **argv)
{
  static const char device_option[] = "--device-master-port=", host_option[] = "--host-priv-port=";
  mach_port_t device_master = MACH_PORT_NULL;
  error_t error = prepare ();
  if (error && !server.bytes_max)
    return refuse_start ();
  if (error)
    {
      server_report ("cannot start: error %#x; is memory out?", error);
      return 1;
    }
  for (int i = 1; i < argc; i++)
    {
      struct options options = {};
      if (!strcmp (argv[i], "--help"))
        {
          fputs (help, stdout);
          return 0;
        }
      if (!strncmp (argv[i], device_option, sizeof (device_option) - 1))
        {
          device_master = (mach_port_t)strtoul (argv[i] + sizeof (device_option) - 1, NULL, 0);
        }
      else if (!strncmp (argv[i], host_option, sizeof (host_option) - 1))
        {
          server.host_priv = (mach_port_t)strtoul (argv[i] + sizeof (host_option) - 1, NULL, 0);
        }
      else if (argv[i][0] == '-')
        {
          if (options_parse (&options, argv[i]) || options_apply (&options))
            {
              server_report ("bad option %s; see --help", argv[i]);
              return 2;
            }
        }
      else if (!MACH_PORT_VALID (device_master))
        {
          if (options_parse_size (&options, argv[i]) || options_apply (&options))
            {
              server_report ("%s is no size of 64k or more; write it like 64m", argv[i]);
              return 2;
            }
        }
      else
        {
          error = ramdisk_unpack (device_master, argv[i]);
          if (error)
            server_report ("cannot unpack ramdisk %s: error %#x; is it a tar archive?", argv[i],
                           error);
        }
    }
  if (MACH_PORT_VALID (device_master))
    {
      devices_make (&server.store);
      mach_port_deallocate (mach_task_self (), device_master);
    }
  server.is_first = MACH_PORT_VALID (device_master);
  find_init ();
  if (!server.is_first && !size_allows_server ())
    return refuse_start ();
  size_adjust ();
  heap.review = size_before_growth;
  error = start_up ();
  if (error)
    {
      server_report ("cannot reach who started it (error %#x); use settrans", error);
      return 1;
    }
  server_run ();
}
