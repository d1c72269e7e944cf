/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Another thread acts in the middle of an exec, a fork or another call.  The kernel gives a freed
   port name to the next port at once.  */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mach/thread_switch.h>
#include <netinet/in.h>
#include <semaphore.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/membarrier.h>
#include <sys/resource.h>
#include <sys/shm.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include "check.h"
#include "silent.h"

enum { FD = 9, PAUSE_US = 50000, LIMIT_S = 10, DISCARD_PORT = 9, EXEC_EXEC_PATHS = 30004 };
enum { NEW_PORTS = 16, ROUNDS = 5, FORKS = 12, GSYNC_WAKE = 4205, DIR_LOOKUP = 20018 };
enum { MOVES = 7 }; /* getcwd walks to the root eight times at most */

static const char *program;
static sem_t asked, done;
static void (*in_exec) (void);
static __thread bool pauses, ends_at_unlock, ends_at_reference;
static bool gives_way; /* a thread that frees a lock lets the waiter take it */
static int moves_left; /* one follows each lookup */
static mach_port_t new_ports[NEW_PORTS];

/* If *WANTED, lets the thread in end_when_asked end.  New ports then take its names.  */
static void
end_found_thread (bool *wanted)
{
  if (!*wanted)
    return;
  *wanted = false;
  sem_post (&asked);
  thread_switch (MACH_PORT_NULL, SWITCH_OPTION_WAIT, PAUSE_US / 1000);
  for (int i = 0; i < NEW_PORTS; i++)
    {
      mach_port_t port = new_ports[i] = mach_reply_port ();

      mach_port_insert_right (mach_task_self (), port, port, MACH_MSG_TYPE_MAKE_SEND);
    }
}

static void
move_directory (void)
{
  int left = moves_left - 1;

  moves_left = 0; /* rename makes lookups too */
  if (rename ("/tmp/moving/a/here", "/tmp/moving/b/here") != 0)
    rename ("/tmp/moving/b/here", "/tmp/moving/a/here");
  moves_left = left;
}

typeof (mach_msg) __real_mach_msg, __wrap_mach_msg;
typeof (mach_port_mod_refs) __real_mach_port_mod_refs, __wrap_mach_port_mod_refs;

mach_msg_return_t
__wrap_mach_msg (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t send_size,
                 mach_msg_size_t rcv_size, mach_port_t rcv_name, mach_msg_timeout_t timeout,
                 mach_port_t notify)
{
  if (in_exec && option & MACH_SEND_MSG && message->msgh_id == EXEC_EXEC_PATHS)
    {
      sem_post (&asked);
      sem_wait (&done);
    }
  bool looks_up = option & MACH_SEND_MSG && message->msgh_id == DIR_LOOKUP;
  bool wakes = option & MACH_SEND_MSG && message->msgh_id == GSYNC_WAKE;
  mach_msg_return_t result
      = __real_mach_msg (message, option, send_size, rcv_size, rcv_name, timeout, notify);
  if (wakes && gives_way)
    thread_switch (MACH_PORT_NULL, SWITCH_OPTION_WAIT, 1);
  if (looks_up && moves_left > 0)
    move_directory ();
  return result;
}

static void
pause_if_asked (void)
{
  if (!pauses)
    return;
  pauses = false;
  sem_post (&asked);
  /* usleep may need the locks that fork holds.  */
  thread_switch (MACH_PORT_NULL, SWITCH_OPTION_WAIT, PAUSE_US / 1000);
}

/* sendto calls this while it has locked the addresses that it knows.  */
kern_return_t
__wrap_mach_port_mod_refs (task_t task, mach_port_t name, mach_port_right_t right,
                           mach_port_delta_t delta)
{
  end_found_thread (&ends_at_reference);
  pause_if_asked ();
  return __real_mach_port_mod_refs (task, name, right, delta);
}

static void
check_child (int (*work) (void), const char *name)
{
  pid_t child = fork ();
  int status = -1;

  if (child == 0)
    {
      alarm (LIMIT_S);
      _exit (work ());
    }
  waitpid (child, &status, 0);
  check (status == 0, name, "status %#x", status);
}

/* ---- exec */

static void *
act_in_exec (void *unused)
{
  sem_wait (&asked);
  in_exec ();
  sem_post (&done);
  return NULL;
}

/* The new program fails if FD is a directory.  */
static int
exec_beside (void (*action) (void))
{
  int file = open (program, O_RDONLY);

  dup2 (file, FD);
  close (file);
  in_exec = action;
  start_thread (act_in_exec, NULL);
  execl (program, program, "new", NULL);
  return errno;
}

static void
close_file (void)
{
  close (FD);
}

static void
open_private_directory (void)
{
  close (FD);
  open ("/", O_RDONLY | O_CLOEXEC);
}

static int terminal;

static void
leave_terminal (void)
{
  if (ioctl (terminal, TIOCNOTTY) != 0)
    abort ();
}

static int
exec_beside_close (void)
{
  return exec_beside (close_file);
}

static int
exec_beside_open (void)
{
  return exec_beside (open_private_directory);
}

static int
exec_beside_leaving (void)
{
  int master = posix_openpt (O_RDWR | O_NOCTTY);

  signal (SIGHUP, SIG_IGN);
  setsid ();
  unlockpt (master);
  terminal = open (ptsname (master), O_RDWR);
  return exec_beside (leave_terminal);
}

/* ---- fork */

static int datagrams, signals;

static int
send_datagram (void)
{
  struct sockaddr_in to = { AF_INET, htons (DISCARD_PORT), { htonl (INADDR_LOOPBACK) } };

  return sendto (datagrams, "", 1, 0, (struct sockaddr *)&to, sizeof to) != 1;
}

static void *
send_slowly (void *unused)
{
  pauses = true;
  send_datagram ();
  sem_post (&done);
  return NULL;
}

static void
test_fork_beside_send (void)
{
  datagrams = socket (AF_INET, SOCK_DGRAM, 0);
  send_datagram ();
  start_thread (send_slowly, NULL);
  sem_wait (&asked);
  check_child (send_datagram, "a child can use a socket that another thread used during the fork");
  sem_wait (&done);
}

static void *
detach_nothing (void *unused)
{
  for (;;)
    shmdt (&program);
  return NULL;
}

static int
fork_beside_shmdt (void)
{
  int status = 0;

  start_thread (detach_nothing, NULL);
  for (int i = 0; i < FORKS && status == 0; i++)
    {
      if (fork () == 0)
        {
          alarm (LIMIT_S);
          _exit (shmdt (&program) == 0);
        }
      if (wait (&status) < 0)
        return 1;
    }
  return status != 0;
}

static void *
read_signal (void *unused)
{
  struct signalfd_siginfo info;

  read (signals, &info, sizeof info);
  return NULL;
}

static int
bytes_written_by_signal (void)
{
  int file = fileno (tmpfile ());

  raise (SIGUSR1);
  return lseek (file, 0, SEEK_END);
}

static void
test_closed_signalfd (void)
{
  sigset_t set;

  sigemptyset (&set);
  sigaddset (&set, SIGUSR1);
  sigprocmask (SIG_BLOCK, &set, NULL);
  signals = signalfd (-1, &set, 0);
  start_thread (read_signal, NULL);
  usleep (PAUSE_US);
  close (signals);
  check_child (bytes_written_by_signal, "a closed signalfd does not write to a child's next file");
}

/* ---- a thread ends just after a call has found it by its id */

static clockid_t found_clock;
static pid_t found_id;

void __real___tl_unlock (void), __wrap___tl_unlock (void);

/* Unlocks the list of threads.  */
void
__wrap___tl_unlock (void)
{
  __real___tl_unlock ();
  end_found_thread (&ends_at_unlock);
}

static void *
end_when_asked (void *unused)
{
  pthread_getcpuclockid (pthread_self (), &found_clock);
  found_id = gettid ();
  sem_post (&done);
  sem_wait (&asked);
  return NULL;
}

static void
start_ending_thread (bool *moment)
{
  start_thread (end_when_asked, NULL);
  sem_wait (&done);
  *moment = true;
}

static int
make_timer_beside_end (void)
{
  mach_port_urefs_t references = 1;
  timer_t timer;

  start_ending_thread (&ends_at_reference);
  timer_create (found_clock, NULL, &timer);
  for (int i = 0; i < NEW_PORTS && references == 1; i++)
    mach_port_get_refs (mach_task_self (), new_ports[i], MACH_PORT_RIGHT_SEND, &references);
  return ends_at_reference || references != 1;
}

/* A request to one of the new ports would get no answer.  */
static int
ask_beside_end (void)
{
  start_ending_thread (&ends_at_unlock);
  clock_gettime (found_clock, &(struct timespec){});
  start_ending_thread (&ends_at_unlock);
  getpriority (PRIO_PROCESS, found_id);
  start_ending_thread (&ends_at_unlock);
  setpriority (PRIO_PROCESS, found_id, 1);
  return ends_at_unlock;
}

/* ---- musl's lock of the thread list, which each sender of a signal needs */

typeof (_Fork) __real__Fork, __wrap__Fork;

/* fork calls this while it has that lock.  */
pid_t
__wrap__Fork (void)
{
  pause_if_asked ();
  return __real__Fork ();
}

static void *
fork_slowly (void *unused)
{
  pauses = true;
  if (fork () == 0)
    _exit (0);
  return NULL;
}

static void
begin_fork (int signal)
{
  start_thread (fork_slowly, NULL);
  sem_wait (&asked);
}

static void
abort_beside_fork (void)
{
  signal (SIGABRT, begin_fork);
  abort ();
}

static void *
keep_signalling (void *unused)
{
  for (;;)
    pthread_kill (pthread_self (), 0);
  return NULL;
}

/* On Linux, musl can make every thread take part in these calls.  */
static void
setuid_beside_signals (void)
{
  start_thread (keep_signalling, NULL);
  for (int i = 0; i < ROUNDS; i++)
    if (usleep (1) || setuid (0) || membarrier (MEMBARRIER_CMD_PRIVATE_EXPEDITED, 0))
      _exit (1);
  _exit (0);
}

/* WORK ends a child.  No alarm could end that child while it hangs with the lock.  */
static void
check_end (void (*work) (void), int wanted, const char *name)
{
  pid_t child = fork ();

  if (child == 0)
    work ();
  int status = status_in_time (child);
  if (status == -1)
    kill (child, SIGKILL);
  check (status == wanted, name, "status %#x", status);
}

/* ---- a signal while the signal thread leads a thread out of a bad pointer's fault */

static volatile enum { FAULT_NONE, FAULT_COMES, FAULT_IS_SERVED } fault;
static volatile bool is_handled;

typeof (thread_set_state) __real_thread_set_state, __wrap_thread_set_state;

kern_return_t
__wrap_thread_set_state (thread_t thread, int flavor, thread_state_t state,
                         mach_msg_type_number_t count)
{
  if (fault == FAULT_COMES)
    {
      fault = FAULT_IS_SERVED;
      thread_switch (MACH_PORT_NULL, SWITCH_OPTION_WAIT, 2 * PAUSE_US / 1000);
    }
  return __real_thread_set_state (thread, flavor, state, count);
}

static void
note_signal (int signal)
{
  is_handled = true;
}

static void *
signal_in_fault (void *thread)
{
  while (fault != FAULT_IS_SERVED)
    usleep (1);
  pthread_kill (thread, SIGUSR2);
  sem_post (&done);
  return NULL;
}

static int
signal_beside_bad_pointer (void)
{
  signal (SIGUSR2, note_signal);
  start_thread (signal_in_fault, pthread_self ());
  fault = FAULT_COMES;
  int error = chdir ((char *)vm_page_size) ? errno : 0;
  sem_wait (&done);
  usleep (1);
  return error != EFAULT || !is_handled;
}

/* The children live until their parent ends.  */
static void *
fork_workers (void *unused)
{
  int ends[2];

  pipe2 (ends, O_CLOEXEC);
  for (int i = 0; i < FORKS; i++)
    if (fork () == 0)
      {
        close (ends[1]);
        _exit (read (ends[0], &(char){ 0 }, 1));
      }
  sem_post (&done);
  return NULL;
}

static void
spawn_beside_fork (void)
{
  gives_way = true;
  start_thread (fork_workers, NULL);
  while (sem_trywait (&done) != 0)
    if (system (":") != 0)
      _exit (1);
  _exit (0);
}

static void
add_name (DIR *folder, int number)
{
  char name[NAME_MAX];

  sprintf (name, "%0100d", number);
  symlinkat ("nothing", dirfd (folder), name);
}

/* Makes a new name for each one that a listing shows, as `find -exec cp' does.  */
static void
test_growing_listing (int names)
{
  int first = 0, second = 0;

  mkdir ("/tmp/growing", 0700);
  DIR *folder = opendir ("/tmp/growing");
  for (int i = 2; i < names; i++)
    add_name (folder, i);
  while (first <= names && readdir (folder))
    add_name (folder, names + first++);
  for (rewinddir (folder); readdir (folder);)
    second++;
  check (first == names && second == 2 * names,
         "a listing ends before the names that came meanwhile", "%d of %d, then %d", first, names,
         second);
  closedir (folder);
  system ("rm -r /tmp/growing");
}

/* The directory leaves its parent each time that getcwd has looked that parent up.  */
static int
getcwd_beside_rename (void)
{
  char path[32];

  if (system ("mkdir -p /tmp/moving/a/here /tmp/moving/b") || chdir ("/tmp/moving/a/here"))
    return 1;
  moves_left = MOVES;
  return !getcwd (path, sizeof path) || moves_left > 0 || strcmp (path, "/tmp/moving/b/here");
}

int
main (int argc, char **argv)
{
  struct stat status;

  if (argc > 1)
    return fstat (FD, &status) == 0 && S_ISDIR (status.st_mode);
  program = argv[0];
  setlinebuf (stdout);
  sem_init (&asked, 0, 0);
  sem_init (&done, 0, 0);
  check_child (exec_beside_close, "exec succeeds while another thread closes a file");
  check_child (exec_beside_open, "... and hands on no file that has O_CLOEXEC");
  check_child (exec_beside_leaving, "exec succeeds while another thread gives up the terminal");
  test_fork_beside_send ();
  check_child (fork_beside_shmdt, "a child can call shmdt after a fork beside a failing one");
  check_child (make_timer_beside_end, "a timer for a thread that ends keeps no other port");
  check_child (ask_beside_end, "requests for a thread that ends reach no other port");
  check_end (spawn_beside_fork, 0, "posix_spawn waits for no child of another thread");
  test_growing_listing (3);
  test_growing_listing (150);
  test_closed_signalfd ();
  check_end (abort_beside_fork, SIGABRT, "abort ends a process while another thread forks");
  check_end (setuid_beside_signals, 0, "setuid and membarrier return beside pthread_kill");
  check_child (signal_beside_bad_pointer, "a thread takes a signal that comes during an EFAULT");
  check_child (getcwd_beside_rename, "getcwd finds a directory that is being moved");
  return check_result ("posix-meanwhile");
}
