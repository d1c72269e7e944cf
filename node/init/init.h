/* SPDX-License-Identifier: GPL-2.0-or-later */
/* init is the first task. It starts the servers and then the shell. After that it reaps orphans,
   starts passive translators, watches the free memory, and carries output to the
   kernel's console.  */
#ifndef INIT_H
#define INIT_H

#include <stdbool.h>
#include <stddef.h>
#include <mach.h>
#include <mach/thread_info.h>
#include <hurd/hurd_types.h>
#include <machine_page.h>
#include "archive.h"

#define RAMDISKS_MAX 16
#define SERVER_WAIT_SECONDS 60 /* for a server to report at boot; tmpfs first unpacks its files */

/* ---- report.c: prints one line, which begins with `init: ', on the kernel's console.  */
void report (const char *format, ...) __attribute__ ((format (printf, 1, 2)));
/* Prints the reason, waits a moment so that it can be read, and reboots.  */
[[noreturn]] void fail (const char *format, ...) __attribute__ ((format (printf, 1, 2)));

/* ---- ramdisk.c: the ramdisks, from which programs are read before there is a file server.  */
/* Reads the whole ramdisk NAME. ARCHIVE->bytes is new memory, which the caller frees.  */
kern_return_t archive_read (mach_port_t device_master, const char *name, struct archive *archive);
/* Returns the number of ramdisks: rd0, rd1, ...  */
int archive_count (mach_port_t device_master);

/* ---- servers.c: starts the first servers.  */
struct boot_ports
{
  mach_port_t host_priv, device_master;
  mach_port_t root;        /* the root directory; null until the file server runs */
  mach_port_t file_server; /* the file server's task; null once there is a process server */
  mach_port_t proc;        /* init's own process port */
  mach_port_t log;         /* an io object that prints on the kernel's console */
};
extern struct boot_ports boot;
/* Starts the thread that answers the servers' requests. Call it first, and once.  */
void servers_prepare (void);
/* Starts PROGRAM of ARCHIVE with the arguments WORDS, which end with NULL. WORDS[0] is the name
   that others see. Waits until the program sends its control port by fsys_startup, and returns that
   port. Returns MACH_PORT_NULL if the program does not start in time.  */
mach_port_t start_translator (const struct archive *archive, const char *program,
                              const char *const *words);
/* Starts the process server and waits until it sends startup_procinit.  */
void start_proc (const struct archive *archive);
/* Puts the translator with control port CONTROL on the node at PATH, relative to the root
   directory. Creates the node if needed. CONTROL is used up on success.  */
kern_return_t put_translator (const char *path, mach_port_t control);
/* Asks the file server for its root directory, through its control port. Fails for good if there is
   none.  */
mach_port_t control_root (mach_port_t control);

/* Returns a send right to a new port, which the answering thread receives from.  */
mach_port_t answering_port (void);

/* ---- log.c: serves io requests to the log and to /dev/time.  */
boolean_t log_demux (mach_msg_header_t *request, mach_msg_header_t *reply);

/* ---- clock.c: /dev/time, the kernel's page with the time.  */
void clock_prepare (void);
/* Tells all processes that init is just ending one of many small programs.  Uses errands.  */
void clock_note_cull (void);
/* Copies LOAD to the page that all processes share.  Uses errands.  */
void clock_tell_load (const struct machine_load *load);
boolean_t clock_demux (mach_msg_header_t *request, mach_msg_header_t *reply);
kern_return_t clock_map (mach_port_t object, mach_port_t *readable,
                         mach_msg_type_name_t *readable_type, mach_port_t *writable,
                         mach_msg_type_name_t *writable_type);

/* ---- translators.c: /servers/startup, which starts passive translators for file servers.  */
/* Creates /servers/startup.  Call it as soon as this task is a process.  */
void translators_prepare (void);
boolean_t translators_demux (mach_msg_header_t *request, mach_msg_header_t *reply);
/* Answers fsys_getroot for /servers/startup, if CONTROL belongs to it; otherwise returns false.
   USERS who are no administrators can only look at *FILE: a program that is started here has all
   rights of this machine.  */
bool translators_root (mach_port_t control, const_idarray_t users, mach_msg_type_number_t count,
                       mach_port_t *file);

/* ---- tasks.c */
/* Returns all tasks of the node.  The caller owns the array and a send right to each task.  On
   failure returns 0, and *TASKS is NULL.  */
mach_msg_type_number_t all_tasks (mach_port_t **tasks);
/* The same for all threads.  */
mach_msg_type_number_t all_threads (mach_port_t **threads);
/* Frees a result of all_tasks, all_threads or task_threads, and its rights.  */
void release_ports (mach_port_t *ports, mach_msg_type_number_t count);
/* Returns whether THREAD runs, or waits only for the processor.  The right stays the caller's.  */
bool thread_is_runnable (mach_port_t thread);
/* From now on the threads of all programs that run already go before those of later ones.  They are
   the node's servers, and a program that computes must not make each request wait for the end of
   its time slice.  Threads that the servers make later have the usual priority.  */
void servers_go_first (void);
/* Lets the calling thread use the kernel's last pages.  A thread that waits for a page table keeps
   init's address space locked, so init could end no program.  */
void caller_gets_last_pages (void);
/* Gives the calling thread the kernel's last pages, and the servers' priority, fixed.  The
   priority of an ordinary thread falls while it works, so hundreds of programs can keep it waiting
   for seconds.  */
void caller_goes_first (void);
/* Gives THREAD that priority alone.  The right stays the caller's.  One thread only may call these
   two functions.  */
void thread_goes_first (mach_port_t thread);
/* Gives THREAD the usual priority again.  The right stays the caller's.  */
void thread_gives_way (mach_port_t thread);

/* ---- errands.c.  One thread only may use these.  */
void errands_prepare (void);
/* Has another thread run CALL with TASK, and returns its result.  Returns 0 if the kernel lets that
   thread wait; the call goes on then.  Also 0 if TASK has ended, or too many calls wait.  The right
   stays the caller's.  */
vm_size_t errand_run (vm_size_t (*call) (mach_port_t task), mach_port_t task);
/* The same without a result.  Waits only briefly, even if the thread keeps running.  */
void errand_run_briefly (vm_size_t (*call) (mach_port_t task), mach_port_t task);
/* Returns whether such a call about TASK still goes on.  */
bool errand_waits_for (mach_port_t task);

/* ---- ending.c */
/* Ends TASK by errands.  If the kernel lets them wait, TASK ends later, but usually loses its
   memory at once.  The right stays the caller's.  */
void end_task (mach_port_t task);

/* ---- abandoned.c */
/* Ends each task that has no thread and no right, and whose parent has ended.  Uses errands.  */
void end_abandoned_tasks (void);

/* ---- load.c */
struct load
{
  struct machine_load told;
  long counted_ns;        /* the uptime at the last count */
  long counted_date_s;    /* the time of day then */
  long runnable, idle_ns; /* found by the present count */
};
/* Adds THREAD to the present count.  */
void load_count_thread (struct load *load, const struct thread_basic_info *thread);
/* Ends a count of all threads at the uptime NOW_NS, and tells all processes the new averages.  Uses
   errands.  */
void load_end_count (struct load *load, long now_ns);

/* ---- turns.c */
struct turns
{
  struct load load;    /* counted along with the aging */
  bool probe_has_run;  /* since the last step */
  long next_ns;        /* no turn is given before this uptime */
  long next_aging_ns;  /* the same for the aging of threads */
  unsigned task_index; /* among all tasks: the last one that had a turn */
  unsigned seed;
};
/* Starts a thread that notices when nice programs starve.  It uses TURNS for ever.  */
void turns_prepare (struct turns *turns);
/* Lets one starving program run for a tick, or has waiting threads age, if that is due.  The caller
   must go first.  Uses errands.  */
void turns_step (struct turns *turns);

/* ---- disks.c */
/* Returns whether TASK is a file system that keeps its files in memory.  The right stays the
   caller's.  */
bool is_disk (mach_port_t task);
boolean_t disk_server (mach_msg_header_t *request, mach_msg_header_t *reply);

/* ---- kernel_caches.c */
/* From now on the kernel gives large idle caches back.  MEMORY_BYTES is the machine's memory.  */
void kernel_caches_prepare (vm_size_t memory_bytes);
/* Returns the memory in the page tables of all tasks, as of a moment ago.  Never waits.  It can be
   0 while half of the memory is free, or the kernel uses little.  */
vm_size_t page_table_bytes (void);

/* ---- spared.c */
/* Protects the tasks that run already.  They are the node's servers.  */
void protect_present_tasks (void);
/* Returns whether init never ends TASK: a server, a disk, or a task for which errand_run still
   waits.  The right stays the caller's.  */
bool is_protected (mach_port_t task);
/* From now on other programs are ended before TASK, while they have more memory together.  True:
   the right is used up.  False: TASK is important already, or too many others are.  */
bool mark_important (mach_port_t task);
/* Returns whether TASK has that mark.  The right stays the caller's.  */
bool is_important (mach_port_t task);

/* ---- shortage.c */
/* From now on programs are ended when little memory is left.  The programs that run already
   are spared: they are the node's servers.  So are disks.  */
void shortage_prepare (void);

/* ---- session.c */
extern char *const session_environment[]; /* of the first shell and of translators */
/* Makes this task a POSIX process with the ports in BOOT. Before that open, fork and the like do
   not work.  */
void become_process (void);
/* Runs /etc/rc, and then one shell after the other on the console.  */
[[noreturn]] void run_sessions (void);

#endif
