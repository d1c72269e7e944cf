/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files in /proc that common programs read.  No server has them: the C library writes such a
   file when the program opens it.  So each tells about the process that reads it, and about the
   machine where that runs.  Only /proc/PID/stat also tells about other processes.  The folder does
   not list these files.  */
#define _GNU_SOURCE
#include "proc_files.h"
#include "machine_page.h"
#include "process.h"
#include "prototypes.h"
#include "shared.h"
#include <cpuid.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysinfo.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <hurd/fs.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd/process_identity.h>

#define FOLDER "/proc/"

enum { TEXT_BYTES_MAX = 256 << 10, KIB = 1024, LINKS_MAX = 8 };
enum { STAT_FIELDS = 52, STAT_FIELDS_KNOWN = 24 };
enum { TASK_LIMIT_MS = 1000 }; /* for all answers of a task, which may be on a silent machine */

struct text
{
  char *bytes;
  size_t used;
};

/* Adds a line, unless the text is full.  */
static void __attribute__ ((format (printf, 2, 3)))
put (struct text *text, const char *format, ...)
{
  size_t room = TEXT_BYTES_MAX - text->used;
  va_list arguments;

  va_start (arguments, format);
  int length = vsnprintf (text->bytes + text->used, room, format, arguments);
  va_end (arguments);
  if (length > 0 && (size_t)length < room)
    text->used += length;
}

/* ---- about the machine */

/* Bare nodes use one processor.  */
static void
write_cpuinfo (struct text *text)
{
  static const struct
  {
    const char *name;
    unsigned bit;
  } features[] = { { "ssse3", bit_SSSE3 },   { "cx16", bit_CMPXCHG16B }, { "sse4_1", bit_SSE4_1 },
                   { "sse4_2", bit_SSE4_2 }, { "popcnt", bit_POPCNT },   { "aes", bit_AES } };
  unsigned name[12] = {}, a = 0, b, c = 0, d, vendor[3] = {};

  __get_cpuid (0, &a, &vendor[0], &vendor[2], &vendor[1]);
  for (unsigned i = 0; i < 3; i++)
    __get_cpuid (0x80000002 + i, &name[4 * i], &name[4 * i + 1], &name[4 * i + 2],
                 &name[4 * i + 3]);
  __get_cpuid (1, &a, &b, &c, &d);
  put (text, "processor\t: 0\nvendor_id\t: %.12s\nmodel name\t: %.48s\n", (char *)vendor,
       (char *)name);
  put (text, "cpu cores\t: 1\nflags\t\t: fpu tsc cx8 cmov mmx fxsr sse sse2 lm");
  for (size_t i = 0; i < sizeof features / sizeof *features; i++)
    if (c & features[i].bit)
      put (text, " %s", features[i].name);
  put (text, "\n\n");
}

static void
write_meminfo (struct text *text)
{
  struct sysinfo info;

  sys_sysinfo (&info);
  put (text, "MemTotal:       %8lu kB\nMemFree:        %8lu kB\nMemAvailable:   %8lu kB\n",
       info.totalram / KIB, info.freeram / KIB, info.freeram / KIB);
  put (text, "Buffers:               0 kB\nCached:                0 kB\n"
             "SwapTotal:             0 kB\nSwapFree:              0 kB\n");
}

/* The numbers of threads and the last pid are not known.  */
static void
write_loadavg (struct text *text)
{
  struct sysinfo info;

  sys_sysinfo (&info);
  for (int i = 0; i < 3; i++)
    {
      unsigned long hundredths = info.loads[i] * 100 >> SI_LOAD_SHIFT;

      put (text, "%lu.%02lu ", hundredths / 100, hundredths % 100);
    }
  put (text, "0/0 0\n");
}

/* The second number is the time without work.  */
static void
write_uptime (struct text *text)
{
  long hundredths = posix_uptime_ns () / (NS_PER_SECOND / 100);
  struct machine_load load;

  posix_machine_load (&load);
  long idle = load.idle_ns / (NS_PER_SECOND / 100);
  put (text, "%ld.%02ld %ld.%02ld\n", hundredths / 100, hundredths % 100, idle / 100, idle % 100);
}

static void
write_version (struct text *text)
{
  struct utsname name;

  sys_uname (&name);
  put (text, "%s version %s %s\n", name.sysname, name.release, name.version);
}

/* ---- about the process */

static void
write_cmdline (struct text *text)
{
  for (char **argument = posix_argv; *argument; argument++)
    put (text, "%s%c", *argument, 0);
}

static void
write_environ (struct text *text)
{
  for (char **variable = environ; variable && *variable; variable++)
    put (text, "%s%c", *variable, 0);
}

static void
write_maps (struct text *text)
{
  vm_address_t at = 0;
  vm_size_t size;
  vm_prot_t allowed, most;
  vm_inherit_t inheritance;
  boolean_t shared;
  mach_port_t object;
  vm_offset_t offset;

  for (; vm_region (mach_task_self (), &at, &size, &allowed, &most, &inheritance, &shared, &object,
                    &offset)
         == KERN_SUCCESS;
       at += size)
    {
      struct range_source source;
      unsigned long end = at + size;

      drop_port (object);
      if (shared_source (at, &end, &source)) /* the kernel tells a copy's offset in its shadow */
        {
          offset = source.offset_base + at;
          drop_port (source.port);
        }
      put (text, "%08lx-%08lx %c%c%c%c %08lx 00:00 0\n", at, at + size,
           allowed & VM_PROT_READ ? 'r' : '-', allowed & VM_PROT_WRITE ? 'w' : '-',
           allowed & VM_PROT_EXECUTE ? 'x' : '-', inheritance == VM_INHERIT_SHARE ? 's' : 'p',
           offset);
    }
}

static struct task_basic_info
memory_in_use (void)
{
  struct task_basic_info info = {};
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;

  task_info (mach_task_self (), TASK_BASIC_INFO, (task_info_t)&info, &count);
  return info;
}

static void
write_statm (struct text *text)
{
  struct task_basic_info info = memory_in_use ();

  put (text, "%lu %lu 0 0 0 0 0\n", info.virtual_size / POSIX_PAGE_SIZE,
       info.resident_size / POSIX_PAGE_SIZE);
}

static void
write_status (struct text *text)
{
  struct task_basic_info info = memory_in_use ();
  const char *slash = strrchr (posix_argv[0], '/');

  put (text, "Name:\t%s\nState:\tR (running)\nPid:\t%ld\nPPid:\t%ld\n",
       slash ? slash + 1 : posix_argv[0], sys_getpid (), sys_getppid ());
  put (text, "Uid:\t0\t0\t0\t0\nGid:\t0\t0\t0\t0\nVmSize:\t%8lu kB\nVmRSS:\t%8lu kB\n",
       info.virtual_size / KIB, info.resident_size / KIB);
}

static void
write_mounts (struct text *text)
{
  proc_mounts_read (text->bytes, TEXT_BYTES_MAX, &text->used);
}

static const struct
{
  const char *name;
  void (*write) (struct text *text);
} of_machine[] = { { "cpuinfo", write_cpuinfo },
                   { "loadavg", write_loadavg },
                   { "meminfo", write_meminfo },
                   { "uptime", write_uptime },
                   { "version", write_version } },
  of_process[]
  = { { "cmdline", write_cmdline }, { "environ", write_environ }, { "maps", write_maps },
      { "mounts", write_mounts },   { "statm", write_statm },     { "status", write_status } };

/* ---- about any process */

/* Returns S if all threads of TASK wait, D if TASK does not answer, and R otherwise.  */
static int
state_of_threads (mach_port_t task)
{
  thread_array_t threads;
  mach_msg_type_number_t count;

  if (task_threads (task, &threads, &count) != KERN_SUCCESS)
    return 'D';
  int state = count > 0 ? 'S' : 'R';
  for (unsigned i = 0; i < count; i++)
    {
      struct thread_basic_info info = {};
      mach_msg_type_number_t size = THREAD_BASIC_INFO_COUNT;

      if (state == 'S'
          && (thread_info (threads[i], THREAD_BASIC_INFO, (thread_info_t)&info, &size)
              || info.run_state != TH_STATE_WAITING))
        state = 'R';
      drop_port (threads[i]);
    }
  vm_deallocate (mach_task_self (), (vm_address_t)threads, count * sizeof *threads);
  return state;
}

/* Stores in *INFO what the task of PID tells, and returns the state of its threads.  */
static int
ask_task (int pid, struct task_basic_info *info)
{
  long before_ns = posix_self ()->requests_until_ns;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;
  mach_port_t task;
  int state = 'D';

  if (proc_pid2task (posix_process.proc, pid, &task) != 0)
    return state;
  posix_self ()->requests_until_ns = posix_monotonic_ns () + TASK_LIMIT_MS * NS_PER_MS;
  if (task_info (task, TASK_BASIC_INFO, (task_info_t)info, &count) == KERN_SUCCESS)
    state = pid == sys_getpid () ? 'R' : state_of_threads (task);
  posix_self ()->requests_until_ns = before_ns;
  drop_port (task);
  return state;
}

/* The fields are those of Linux's proc(5); unknown ones are 0.  False: PID does not exist.  */
static bool
write_stat (struct text *text, int pid)
{
  struct task_basic_info info = {};
  char program[HURD_NAME_SIZE];
  int state, parent, group, session;
  loff_t user, system;

  if (proc_describe (posix_process.proc, pid, program, &state, &parent, &group, &session, &user,
                     &system))
    return false;
  int task_state = ask_task (pid, &info);
  const char *slash = strrchr (program, '/');
  put (text, "%d (%.15s) %c %d %d %d", pid, slash ? slash + 1 : program, state ? state : task_state,
       parent, group, session);
  put (text, " 0 0 0 0 0 0 0 %ld %ld 0 0 0 0 0 0 0 %lu %lu", user, system, info.virtual_size,
       info.resident_size / POSIX_PAGE_SIZE);
  for (int i = STAT_FIELDS_KNOWN; i < STAT_FIELDS; i++)
    put (text, " 0");
  put (text, "\n");
  return true;
}

/* ---- */

/* If PATH is "/proc/PID/NAME", returns NAME and stores the pid.  NAME is empty for the folder
   itself.  Otherwise returns NULL.  */
static const char *
name_of_process (const char *path, int *pid)
{
  char *end = (char *)path + strlen (FOLDER);

  if (strncmp (path, FOLDER, strlen (FOLDER)) != 0)
    return NULL;
  long number = strncmp (end, "self", 4) == 0 ? (end += 4, sys_getpid ()) : strtol (end, &end, 10);
  *pid = number;
  return number > 0 && number == *pid && (*end == '/' || *end == '\0') ? end + strspn (end, "/")
                                                                       : NULL;
}

bool
proc_is_process_folder (const char *path)
{
  int pid, group;
  const char *name = name_of_process (path, &pid);

  return name && name[0] == '\0' && proc_getpgrp (posix_process.proc, pid, &group) == 0;
}

const char *
proc_below_cwd (const char *path)
{
  int pid;
  const char *name = name_of_process (path, &pid);

  if (!name || strncmp (name, "cwd", 3) != 0 || pid != sys_getpid ())
    return NULL;
  return name[3] == '/' || name[3] == '\0' ? name + 3 : NULL;
}

/* Makes a file without a name.  Its right is the caller's.  */
static int
make_empty_file (unsigned mode, mach_port_t *file)
{
  mach_port_t folder;
  int error = machine_lookup ("/tmp", &folder);

  if (error)
    return error;
  error = PERSISTENT (dir_mkfile (folder, HURD_O_WRITE, mode, file));
  drop_port (folder);
  return error;
}

/* The same, with TEXT in it.  */
static int
make_file (const struct text *text, mach_port_t *file)
{
  vm_size_t written = 0;
  int error = make_empty_file (0444, file);

  if (error)
    return error;
  error = PERSISTENT (io_write (*file, text->bytes, text->used, 0, &written));
  if (error == 0 && written == text->used)
    return 0;
  drop_port (*file);
  return error ? error : HURD_ENOSPC;
}

/* Replaces PATH, a symbolic link or a script, by what it leads to.  Returns false if it is
   neither.  */
static bool
follow (char *path)
{
  char target[HURD_NAME_SIZE] = "";
  mach_port_t file;
  long length;
  bool found = read_link (AT_FDCWD, path, target, sizeof target - 1, &length) == 0;

  if (!found && path_lookup (AT_FDCWD, path, HURD_O_READ | HURD_O_EXEC, 0, &file) == 0)
    {
      found = script_interpreter (file, target);
      drop_port (file);
    }
  char *name = target[0] == '/' ? path : strrchr (path, '/') + 1;
  if (!found || strlen (target) >= (size_t)(path + HURD_NAME_SIZE - name))
    return false;
  strcpy (name, target);
  return true;
}

/* The process server knows the path that was executed.  For a script that is its own, and for
   busybox the command's.  */
int
proc_program_path (const char *path, char *program)
{
  int pid;
  const char *name = name_of_process (path, &pid);

  if (!name || strcmp (name, "exe") != 0 || !posix_process.proc
      || proc_get_exe (posix_process.proc, pid, program) != 0 || program[0] != '/')
    return HURD_ENOENT;
  for (int i = 0; i < LINKS_MAX && follow (program); i++)
    ;
  return posix_self ()->has_forsaken && posix_signal_came () ? HURD_EINTR : 0;
}

bool
proc_own_program (const char *path, mach_port_t *file)
{
  int pid;
  const char *name = name_of_process (path, &pid);

  if (!name || strcmp (name, "exe") != 0 || pid != sys_getpid ()
      || posix_startup.port_count <= HURD_INIT_PORT_FILE)
    return false;
  *file = posix_startup.ports[HURD_INIT_PORT_FILE];
  if (!MACH_PORT_VALID (*file) || port_is_dead (*file))
    return false;
  refer_port (*file);
  return true;
}

/* TRANSLATOR holds the program for symbolic links and the target, in SIZE bytes.  */
static int
make_link (const char *translator, size_t size, mach_port_t *link)
{
  int error = make_empty_file (0777, link);

  if (error)
    return error;
  error = PERSISTENT (file_set_translator (*link, FS_TRANS_SET, 0, 0, translator, size,
                                           MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND));
  if (error)
    drop_port (*link);
  return error;
}

int
proc_link_make (const char *path, mach_port_t *link)
{
  enum { PROGRAM_BYTES = sizeof HURD_SYMLINK_TRANSLATOR, BYTES = PROGRAM_BYTES + PATH_MAX };
  const char *rest = proc_below_cwd (path);
  vm_address_t memory = 0; /* a signal handler's stack may be too small */

  if (vm_allocate (mach_task_self (), &memory, BYTES, TRUE) != KERN_SUCCESS)
    return HURD_ENOMEM;
  char *translator = strcpy ((char *)memory, HURD_SYMLINK_TRANSLATOR);
  char *target = translator + PROGRAM_BYTES;
  int error = rest && rest[0] == '\0' ? current_directory_path (target)
                                      : proc_program_path (path, target);
  if (error == 0)
    error = make_link (translator, PROGRAM_BYTES + strlen (target) + 1, link);
  vm_deallocate (mach_task_self (), memory, BYTES);
  return error;
}

int
proc_file_make (const char *path, mach_port_t *file)
{
  void (*write) (struct text *) = NULL;
  struct text text = {};
  vm_address_t memory = 0;
  int pid, error;
  const char *name = name_of_process (path, &pid);
  bool is_mounts = strcmp (path, PROC_MOUNTS) == 0;

  if (name && pid == sys_getpid ())
    {
      for (size_t i = 0; i < sizeof of_process / sizeof *of_process; i++)
        if (strcmp (name, of_process[i].name) == 0)
          write = of_process[i].write;
    }
  else if (!name && strncmp (path, FOLDER, strlen (FOLDER)) == 0)
    {
      for (size_t i = 0; i < sizeof of_machine / sizeof *of_machine; i++)
        if (strcmp (path + strlen (FOLDER), of_machine[i].name) == 0)
          write = of_machine[i].write;
    }
  if (!write && !is_mounts && !(name && strcmp (name, "stat") == 0))
    return HURD_ENOENT;
  if (vm_allocate (mach_task_self (), &memory, TEXT_BYTES_MAX, TRUE) != KERN_SUCCESS)
    return HURD_ENOMEM;
  text.bytes = (char *)memory;
  if (write)
    write (&text);
  if (is_mounts) /* after ENOENT the caller opens the table itself, as on a full disk */
    error
        = proc_mounts_read (text.bytes, TEXT_BYTES_MAX, &text.used) && make_file (&text, file) == 0
              ? 0
              : HURD_ENOENT;
  else
    error = write || write_stat (&text, pid) ? make_file (&text, file) : HURD_ENOENT;
  vm_deallocate (mach_task_self (), memory, TEXT_BYTES_MAX);
  return error;
}
