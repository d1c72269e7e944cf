/* SPDX-License-Identifier: GPL-2.0-or-later */
/* execve: asks the exec server for a new task that takes the place of this one.  */
#define _GNU_SOURCE
#include "carried.h"
#include "process.h"
#include "files.h"
#include "guard.h"
#include "proc_files.h"
#include "prototypes.h"
#include "robust.h"
#include "signals.h"
#include "spread.h"
#include "sysv.h"
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <hurd/exec.h>
#include <hurd/identity.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <hurd/process_request.h>
#include <mach/task_special_ports.h>

#define EXEC_SERVER "/servers/exec"
#define SCRIPT_LINE_MAX_BYTES 256 /* of the line "#! INTERPRETER ARGUMENT" */
#define STALE_SLOTS_MAX 3  /* that were taken back before the program came; then it runs here */
#define PATH_LIMIT_MS 2000 /* for each question about the current directory's path */

/* Strings that each end with a zero byte, in memory from vm_allocate.  */
struct strings
{
  char *bytes;
  size_t size, used;
};

static bool
append (struct strings *strings, const char *string)
{
  size_t length = strlen (string) + 1;

  if (length > strings->size - strings->used)
    return false;
  memcpy (strings->bytes + strings->used, string, length);
  strings->used += length;
  return true;
}

/* Tells whether the kernel has put A or B where the program believes to have SIZE bytes.  */
static bool
is_in_hole (const void *address, size_t size, const struct strings *a, const struct strings *b)
{
  return posix_has_hole (address, size, a->bytes, a->size)
         || posix_has_hole (address, size, b->bytes, b->size);
}

/* Appends all strings of VECTOR.  VECTOR and its strings are the program's memory and may be
   missing: HURD_EFAULT.  OTHER is the call's other new memory.  */
static int
append_all (struct strings *strings, const struct strings *other, char *const *vector)
{
  char *string;

  for (; vector; vector++)
    {
      if (is_in_hole (vector, sizeof string, strings, other)
          || posix_guarded_copy (&string, vector, sizeof string) != 0)
        return HURD_EFAULT;
      if (!string)
        break;
      if (!posix_guarded_string (string, strings->size)
          || is_in_hole (string, strnlen (string, strings->size - 1) + 1, strings, other))
        return HURD_EFAULT;
      if (!append (strings, string))
        return HURD_E2BIG;
    }
  return 0;
}

static bool
allocate (struct strings *strings)
{
  vm_address_t memory = 0;

  if (vm_allocate (mach_task_self (), &memory, EXEC_STRINGS_MAX_BYTES, TRUE) != KERN_SUCCESS)
    return false;
  *strings = (struct strings){ (char *)memory, EXEC_STRINGS_MAX_BYTES, 0 };
  return true;
}

static void
release (struct strings *strings)
{
  if (strings->bytes)
    vm_deallocate (mach_task_self (), (vm_address_t)strings->bytes, strings->size);
}

struct script
{
  char interpreter[SCRIPT_LINE_MAX_BYTES];
  char *argument;
};

/* If FILE is a script, reads the interpreter and its argument from the first line.  */
static int
read_script (mach_port_t file, struct script *script)
{
  char line[SCRIPT_LINE_MAX_BYTES + 1], *data = line, *at, *end;
  mach_msg_type_number_t got = SCRIPT_LINE_MAX_BYTES;
  int error = PERSISTENT (io_read (file, &data, &got, 0, SCRIPT_LINE_MAX_BYTES));

  if (error)
    return error;
  if (!posix_take_answer (line, SCRIPT_LINE_MAX_BYTES, data, &got))
    return HURD_EIO;
  line[got] = '\0';
  end = line + strcspn (line, "\n");
  if (line[0] != '#' || line[1] != '!' || end == line + SCRIPT_LINE_MAX_BYTES)
    return HURD_ENOEXEC;
  while (end > line && (end[-1] == ' ' || end[-1] == '\t' || end[-1] == '\r'))
    end--;
  *end = '\0';
  at = line + 2 + strspn (line + 2, " \t");
  if (*at == '\0')
    return HURD_ENOEXEC;
  strcpy (script->interpreter, at);
  at = script->interpreter + strcspn (script->interpreter, " \t");
  script->argument = NULL;
  if (*at)
    {
      *at++ = '\0';
      script->argument = at + strspn (at, " \t");
    }
  return 0;
}

/* A read from a pipe or a terminal would wait, and take the input of other programs.  */
static bool
is_regular (mach_port_t file)
{
  io_statbuf_t status;

  return PERSISTENT (io_stat (file, &status)) == 0 && S_ISREG (status.st_mode);
}

bool
script_interpreter (mach_port_t file, char *path)
{
  struct script script;

  if (!is_regular (file) || read_script (file, &script) != 0)
    return false;
  strcpy (path, script.interpreter);
  return true;
}

/* Tells the process server the program that follows.  /proc/PID/exe needs its full path.  The
   program starts without that path if a directory above the current one is silent.  */
static void
tell_program (const char *path)
{
  const unsigned before_ms = posix_self ()->request_limit_ms;
  char full[HURD_NAME_SIZE];
  long used;

  path += strncmp (path, "./", 2) == 0 ? 2 : 0;
  posix_self ()->request_limit_ms = PATH_LIMIT_MS;
  used = path[0] == '/' ? 0 : PATIENTLY (sys_getcwd (full, sizeof full - 1));
  posix_self ()->request_limit_ms = before_ms;

  if (used > 0 && strlen (path) < sizeof full - used)
    {
      used -= strcmp (full, "/") == 0;
      full[used - 1] = '/';
      strcpy (full + used, path);
      path = full;
    }
  else if (PATIENTLY (proc_program_path (path, full)) == 0)
    {
      path = full;
    }
  proc_tell_exe (posix_process.proc, (char *)path);
}

static int
mask_to_hurd (unsigned long mask)
{
  unsigned hurd_mask = 0;

  for (int i = 1; i <= SIGNAL_MAX; i++)
    if (mask & SIGNAL_BIT (i) && hurd_signal (i) > 0 && hurd_signal (i) <= 32)
      hurd_mask |= 1u << (hurd_signal (i) - 1);
  return hurd_mask;
}

/* Tells an exec server of another machine the version of FILE, so that it need not ask.  The caller
   owns the right in PORTS.  */
static void
tell_version (mach_port_t file, mach_port_t *ports, int *version)
{
  io_statbuf_t status;

  if (!machine_is_elsewhere () || identity_status (file, &ports[HURD_INIT_PORT_FILE], &status) != 0)
    return;
  memcpy (version,
          &(struct hurd_file_version){ status.st_size, status.st_mtim.tv_sec, status.st_ctim.tv_sec,
                                       status.st_mtim.tv_nsec, status.st_ctim.tv_nsec },
          sizeof (struct hurd_file_version));
}

/* Returns whether SEAT is on another node.  `on' can also name this node, but only netmsg takes an
   exec request at a root directory.  */
static bool
is_away (const struct seat *seat)
{
  return machine_is_elsewhere () && (seat->exec == machine_root () || MACH_PORT_VALID (seat->slot));
}

/* Sends the request with the descriptors.  No other thread may fork meanwhile: its child would get
   this function's references, and could not close these files.  */
static int
send_request (const struct seat *seat, mach_port_t file, const char *path,
              struct strings *arguments, struct strings *environment, mach_port_t *ports, int *ints,
              unsigned int_count)
{
  const bool holds_fds = !signal_is_only_thread (); /* another thread could close them */
  const int flags = EXEC_NEWTASK | (is_away (seat) ? HURD_EXEC_AWAY : 0);
  unsigned fd_count;
  mach_port_t *fds = fd_table_for_exec (&fd_count, holds_fds);
  int error;

  if (!fds)
    return HURD_ENOMEM;
#define EXECUTE()                                                                                 \
  exec_exec_paths (seat->exec, file, MACH_MSG_TYPE_COPY_SEND, process_task (), flags, path, path, \
                   arguments->bytes, arguments->used, environment->bytes, environment->used, fds, \
                   MACH_MSG_TYPE_COPY_SEND, fd_count, ports, MACH_MSG_TYPE_COPY_SEND,             \
                   HURD_INIT_PORT_FILE + 1, ints, int_count, NULL, 0, NULL, 0)
  /* A signal that ends this process must not wait for the exec server.  The signal thread cannot
     end a child of vfork, so the request itself is given up.  Nothing else interrupts it.  */
  if (posix_process.vforked != MACH_PORT_NULL)
    {
      mach_port_t usual = vfork_exec_begins ();

      posix_forsaking_begin ();
      error = posix_forsaking_end (signal_ending_vforked () ? HURD_EINTR : EXECUTE ());
      error = vfork_exec_ends (usual, error);
    }
  else
    error = EXECUTE ();
  for (unsigned i = 0; holds_fds && i < fd_count; i++)
    drop_port (fds[i]);
  vm_deallocate (mach_task_self (), (vm_address_t)fds, EXEC_PORTS_MAX * sizeof *fds);
  return error;
}

/* Asks the exec server of SEAT to execute FILE.  The message copies the rights, so they all stay
   the caller's.  */
static int
call_server (const struct seat *seat, mach_port_t file, const char *path, struct strings *arguments,
             struct strings *environment)
{
  mach_port_t bootstrap = MACH_PORT_NULL;
  struct posix_thread *self = posix_self ();
  int ints[CARRIED_INT_MAX + sizeof (struct hurd_file_version) / sizeof (int)] = {};
  mach_port_t lock_owner
      = fd_may_have_locked (INODE_UNKNOWN) ? record_locks_owner () : MACH_PORT_NULL;
  mach_port_t ports[HURD_INIT_PORT_FILE + 1]
      = { [INIT_PORT_PROC] = posix_process.proc,         [INIT_PORT_CTTYID] = posix_process.ctty,
          [INIT_PORT_LOCK_OWNER] = lock_owner,           [HURD_INIT_PORT_MACHINE] = machine_root (),
          [INIT_PORT_SPREAD] = spread_to_hand_on (seat), [HURD_INIT_PORT_SLOT] = seat->slot };
  int error;

  if (posix_process.proc)
    tell_program (path);
  signal_thread_exec_begins ();
  /* Messages from the next machine could overtake this task's, which the process server would then
     apply to the new program.  This answer shows that all have arrived.  */
  if (machine_has_changed ())
    proc_getpids (posix_process.proc, &(pid_t){ 0 }, &(pid_t){ 0 }, &(int){ 0 });
  ints[INIT_UMASK] = current_umask ();
  ints[INIT_SIGMASK] = mask_to_hurd (self->blocked_signals);
  ints[INIT_SIGIGN] = mask_to_hurd (signals_ignored ());
  ints[INIT_SIGPENDING] = mask_to_hurd (signal_state.pending | self->pending_signals);
  carried_put (ints, MACH_PORT_VALID (seat->slot) ? SPREAD_NICE : 0);
  task_get_special_port (mach_task_self (), TASK_BOOTSTRAP_PORT, &bootstrap);
  ports[INIT_PORT_CWDIR] = current_directory ();
  ports[INIT_PORT_CRDIR] = root_directory ();
  ports[INIT_PORT_BOOTSTRAP] = bootstrap;
  tell_version (file, ports, ints + CARRIED_INT_MAX);
  unsigned int_count = sizeof ints / sizeof *ints;
  int *all_ints = carried_add_signals (ints, &int_count);
  if (posix_process.vforked == MACH_PORT_NULL)
    fork_forbid ();
  error = send_request (seat, file, path, arguments, environment, ports, all_ints, int_count);
  if (error && posix_process.vforked == MACH_PORT_NULL)
    fork_allow ();
  drop_port (ports[INIT_PORT_CWDIR]);
  drop_port (ports[INIT_PORT_CRDIR]);
  drop_port (ports[HURD_INIT_PORT_FILE]);
  drop_port (bootstrap);
  if (all_ints != ints)
    vm_deallocate (mach_task_self (), (vm_address_t)all_ints, int_count * sizeof *ints);
  if (error)
    signal_thread_exec_failed ();
  return error;
}

/* Returns whether ERROR says that the node that should run the program is lost.  */
static bool
is_lost (int error)
{
  return error == MIG_SERVER_DIED || error == MACH_SEND_INVALID_DEST;
}

static int
start_here (struct seat *seat, mach_port_t file, const char *path, struct strings *arguments,
            struct strings *environment)
{
  int error = MIG_BAD_ID;

  /* The netmsg of another machine passes the request on to the exec server there.  */
  if (machine_is_elsewhere ())
    {
      seat->exec = machine_root ();
      error = call_server (seat, file, path, arguments, environment);
      seat->exec = MACH_PORT_NULL;
    }
  if (error == MIG_BAD_ID)
    {
      error = machine_lookup (EXEC_SERVER, &seat->exec);
      if (error && error != HURD_EINTR && !is_lost (error))
        error = HURD_ENOSYS;
      if (error == 0)
        error = call_server (seat, file, path, arguments, environment);
    }
  spread_leave_seat (seat);
  return is_lost (error) ? HURD_EHOSTDOWN : error;
}

/* Under `spread`, the program runs where a slot is free. If it cannot begin there, it runs
   here.  A process with other threads gets no slot: they would use the servers of the slot's node,
   and outlive the exec under `spread -r'.  */
static int
start_program (mach_port_t file, const char *path, struct strings *arguments,
               struct strings *environment)
{
  struct seat seat = { MACH_PORT_NULL, MACH_PORT_NULL };
  int stale_slots = 0;

  seat.hands_out_work
      = spread_is_wanted () && spread_hands_out_work (path, environment->bytes, environment->used);
  while (spread_is_wanted () && !seat.hands_out_work && signal_is_only_thread ()
         && spread_take_seat (&seat) && MACH_PORT_VALID (seat.exec))
    {
      bool survives = repeat_prepare ();
      int error = call_server (&seat, file, path, arguments, environment);

      spread_leave_seat (&seat); /* the program has it now */
      if (error == 0 && !survives)
        return 0;
      if (error == MIG_SERVER_DIED && !survives)
        {
          process_end_as_lost ();
          return 0;
        }
      if (error && signal_ending_vforked ())
        return error;
      if (error == 0)
        repeat_await ();
      else if (survives) /* netmsg says EIO if it cannot read the exec server's answer */
        repeat_cancel (is_lost (error) || error == HURD_EIO);
      machine_return_home ();
      if (error && (error != HURD_ESTALE || ++stale_slots == STALE_SLOTS_MAX))
        break;
    }
  return start_here (&seat, file, path, arguments, environment);
}

/* Replaces the first argument by the interpreter, its argument and PATH.  */
static int
prepend_interpreter (struct strings *arguments, const struct script *script, const char *path)
{
  struct strings old = *arguments;
  size_t first = old.used ? strlen (old.bytes) + 1 : 0;
  bool fits;

  if (!allocate (arguments))
    {
      *arguments = old;
      return HURD_ENOMEM;
    }
  fits = append (arguments, script->interpreter)
         && (!script->argument || append (arguments, script->argument)) && append (arguments, path)
         && old.used - first <= arguments->size - arguments->used;
  if (fits)
    {
      memcpy (arguments->bytes + arguments->used, old.bytes + first, old.used - first);
      arguments->used += old.used - first;
    }
  release (&old);
  return fits ? 0 : HURD_E2BIG;
}

/* Returns 0 if the new program runs.  */
static int
run (int dirfd, const char *path, struct strings *arguments, struct strings *environment)
{
  struct script script;
  char name[HURD_NAME_SIZE];
  const char *program = path; /* a script is known by its own name */
  mach_port_t file;
  bool is_script;
  int error;

  for (int level = 0;; level++)
    {
      error = level == SCRIPT_LEVELS_MAX
                  ? HURD_ELOOP
                  : path_lookup (dirfd, path, HURD_O_READ | HURD_O_EXEC, 0, &file);
      if (error)
        break;
      /* A script needs no slot, but its interpreter does. */
      error = spread_is_wanted () && is_regular (file) && read_script (file, &script) == 0
                  ? HURD_ENOEXEC
                  : start_program (file, program, arguments, environment);
      is_script = error == HURD_ENOEXEC && read_script (file, &script) == 0;
      drop_port (file);
      if (!is_script)
        break;
      error = prepend_interpreter (arguments, &script, path);
      if (error)
        break;
      strcpy (name, script.interpreter);
      path = name;
    }
  return error == HURD_EISDIR ? HURD_EACCES : error;
}

long
sys_execve (const char *path, char *const *argv, char *const *envp)
{
  struct strings arguments = {}, environment = {};
  int error = HURD_ENOMEM;

  if (allocate (&arguments) && allocate (&environment))
    {
      error = append_all (&arguments, &environment, argv);
      if (error == 0 && arguments.used == 0)
        append (&arguments, ""); /* programs rely on argv[0] */
      if (error == 0)
        error = append_all (&environment, &arguments, envp);
      if (error == 0 && arguments.used + environment.used > EXEC_STRINGS_MAX_BYTES)
        error = HURD_E2BIG;
      sysv_leave ();
      robust_program_ends ();
      if (error == 0)
        error = run (AT_FDCWD, path, &arguments, &environment);
      if (error)
        sysv_return ();
      if (error == 0 && posix_process.vforked == MACH_PORT_NULL)
        { /* the new task runs in place of this one */
          signal_hold_kicks ();
          process_end_executed_task ();
        }
    }
  release (&arguments);
  release (&environment);
  if (error == 0)
    vfork_executed ();
  if (posix_process.vforked != MACH_PORT_NULL && port_is_dead (posix_process.vforked))
    vfork_exit (0, SIGKILL);
  if (signal_ending_vforked ()) /* its request may be under way, so no handler may save it */
    vfork_exit (0, signal_ending_vforked ());
  return posix_error (error);
}
