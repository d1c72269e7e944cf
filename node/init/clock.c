/* SPDX-License-Identifier: GPL-2.0-or-later */
/* /dev/time: the page in which the kernel keeps the time, as a file to map for reading.  To map for
   writing there is a page that all processes of the node share.  node/posix keeps the latest time
   there that any of them has told (clock_page.c), and who waits for a lock (sleepers.c).
   machine_page.h describes its beginning.  The translator is this task.  */
#include <time.h>
#include <device/device.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <mach/mach4.h>
#include <mach/mach_host.h>
#include <hurd_abi.h>
#include "init.h"
#include "control_server.h"
#include "date_server.h"

boolean_t control_server (mach_msg_header_t *request, mach_msg_header_t *reply);

enum { CLOCK_BYTES = 4096 };

static struct
{
  mach_port_t control, file;
  mach_port_t page, shared;    /* proxies of the kernel's page, and of the page of zeroes */
  struct machine_page *mapped; /* the second of these, or null */
  struct machine_load load;    /* for write_load */
} clock_node;

/* Makes a memory object that leads to OBJECT's page, and allows at most PROTECTION.  */
static kern_return_t
make_proxy (mach_port_t object, vm_prot_t protection, mach_port_t *proxy)
{
  vm_offset_t start = 0;
  vm_size_t bytes = CLOCK_BYTES;
  return memory_object_create_proxy (mach_task_self (), protection, &object,
                                     MACH_MSG_TYPE_COPY_SEND, 1, &start, 1, &start, 1, &bytes, 1,
                                     proxy);
}

/* A file without a name has the page, since a node has no other pager for memory that is shared
   between tasks.  One mapping stays, so that the kernel keeps the page.  Programs get a proxy of
   the memory object, which they can only map.  With the object itself, any of them could pose as
   another kernel, take the page and end: then it would be lost for all.  */
static void
make_shared_page (void)
{
  mach_port_t file, readable = MACH_PORT_NULL, object = MACH_PORT_NULL;
  vm_address_t kept = 0;
  kern_return_t error = dir_mkfile (boot.root, HURD_O_READ | HURD_O_WRITE, 0600, &file);

  if (!error)
    error = file_set_size (file, CLOCK_BYTES);
  if (!error)
    error = io_map (file, &readable, &object);
  if (!error)
    error = vm_map (mach_task_self (), &kept, CLOCK_BYTES, 0, TRUE, object, 0, FALSE,
                    VM_PROT_READ | VM_PROT_WRITE, VM_PROT_READ | VM_PROT_WRITE, VM_INHERIT_NONE);
  /* When memory is short, the file server cannot bring the page back.  Every reader of the clock
     would wait.  */
  if (!error)
    error = vm_wire (boot.host_priv, mach_task_self (), kept, CLOCK_BYTES,
                     VM_PROT_READ | VM_PROT_WRITE);
  if (!error)
    error = make_proxy (object, VM_PROT_READ | VM_PROT_WRITE, &clock_node.shared);
  if (error)
    report ("clocks of two processes can differ by a tick: error 0x%x", error);
  else
    clock_node.mapped = (struct machine_page *)kept;
}

static vm_size_t
write_cull_time (mach_port_t self)
{
  struct timespec now;

  if (clock_gettime (CLOCK_MONOTONIC, &now) == 0)
    __atomic_store_n (&clock_node.mapped->culled_ns, now.tv_sec * 1000000000l + now.tv_nsec,
                      __ATOMIC_RELAXED);
  return 0;
}

static vm_size_t
write_load (mach_port_t self)
{
  clock_node.mapped->load = clock_node.load;
  return 0;
}

/* A write can wait although the page is wired.  Another task keeps the page busy while it waits for
   a page table.  */
static void
change_page (vm_size_t (*write) (mach_port_t self))
{
  if (clock_node.mapped && !errand_waits_for (mach_task_self ()))
    errand_run_briefly (write, mach_task_self ());
}

void
clock_note_cull (void)
{
  change_page (write_cull_time);
}

void
clock_tell_load (const struct machine_load *load)
{
  clock_node.load = *load;
  change_page (write_load);
}

void
clock_prepare (void)
{
  mach_port_t device, pager;
  dev_name_t name = "time";
  /* The device's pager lets any holder write, whatever device_map was told.  */
  if (device_open (boot.device_master, D_READ, name, &device)
      || device_map (device, VM_PROT_READ, 0, CLOCK_BYTES, &pager, 0)
      || make_proxy (pager, VM_PROT_READ, &clock_node.page))
    {
      report ("the kernel has no mapped time; reading the clock will be slower");
      return;
    }
  /* Keep one mapping for ever. When the last mapping ends while a new one begins, the kernel's
     device pager may see the new one first, and the kernel panics.  */
  vm_address_t kept = 0;
  vm_map (mach_task_self (), &kept, CLOCK_BYTES, 0, TRUE, pager, 0, FALSE, VM_PROT_READ,
          VM_PROT_READ, VM_INHERIT_NONE);
  make_shared_page ();
  clock_node.control = answering_port ();
  clock_node.file = answering_port ();
  mach_port_mod_refs (mach_task_self (), clock_node.control, MACH_PORT_RIGHT_SEND, 1);
  kern_return_t error = put_translator ("dev/time", clock_node.control);
  if (error)
    report ("cannot create /dev/time: error 0x%x", error);
}

kern_return_t
clock_map (mach_port_t object, mach_port_t *readable, mach_msg_type_name_t *readable_type,
           mach_port_t *writable, mach_msg_type_name_t *writable_type)
{
  if (object != clock_node.file)
    return HURD_EOPNOTSUPP;
  *readable = clock_node.page;
  *writable = clock_node.shared;
  *readable_type = *writable_type = MACH_MSG_TYPE_COPY_SEND;
  return 0;
}

kern_return_t
S_date_set (mach_port_t server, time_value64_t time)
{
  return host_set_time64 (boot.host_priv, time);
}

kern_return_t
S_fsys_getroot (mach_port_t control, mach_port_t dotdot, const_idarray_t uids,
                mach_msg_type_number_t uid_count, const_idarray_t gids,
                mach_msg_type_number_t gid_count, int flags, retry_type *retry, string_t name,
                mach_port_t *file, mach_msg_type_name_t *type)
{
  if (!translators_root (control, uids, uid_count, file))
    *file = clock_node.file;
  if (MACH_PORT_VALID (dotdot))
    mach_port_deallocate (mach_task_self (), dotdot);
  *retry = FS_RETRY_NORMAL;
  name[0] = '\0';
  *type = MACH_MSG_TYPE_COPY_SEND;
  return 0;
}

kern_return_t
S_fsys_goaway (mach_port_t control, int flags)
{
  return HURD_EBUSY;
}

boolean_t
clock_demux (mach_msg_header_t *request, mach_msg_header_t *reply)
{
  return request->msgh_local_port == clock_node.control && control_server (request, reply);
}
