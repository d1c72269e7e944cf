/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests calls with memory that cannot be read or written.  They return EFAULT, and the servers that
   were to use the memory go on.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <limits.h>
#include <mach.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <sys/utsname.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"

enum { PAGE = 4096, LARGE = 8 * PAGE, LATER_US = 100000 };

/* Memory that is not mapped, a read-only page, and pages after the end of a mapped file.  */
static char *nowhere, *constant, *cut_off;

static double
seconds (void)
{
  struct timespec now;
  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec + now.tv_nsec * 1e-9;
}

#define FAULTS(call)                                                                           \
  do                                                                                           \
    {                                                                                          \
      errno = 0;                                                                               \
      long result_ = (long)(call);                                                             \
      check (result_ == -1 && errno == EFAULT, #call, "result %ld, errno %d", result_, errno); \
    }                                                                                          \
  while (0)

static void
prepare (void)
{
  int file = open ("/tmp/faults", O_RDWR | O_CREAT | O_TRUNC, 0600);
  /* The hole lies far from other memory, so no thread's stack fills it later.  */
  nowhere = mmap ((void *)(1ul << 40), 4 * LARGE, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  munmap (nowhere, 4 * LARGE);
  nowhere += LARGE;
  constant = mmap (NULL, PAGE, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  ftruncate (file, LARGE);
  cut_off = mmap (NULL, LARGE, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  ftruncate (file, 0);
  close (file);
}

static void
test_paths (void)
{
  struct stat status;
  struct statfs system;
  char text[64];
  FAULTS (open (nowhere, O_RDONLY));
  FAULTS (open (NULL, O_RDONLY));
  FAULTS (openat (AT_FDCWD, cut_off, O_RDONLY));
  FAULTS (stat (nowhere, &status));
  FAULTS (lstat (nowhere, &status));
  FAULTS (statfs (nowhere, &system));
  FAULTS (access (nowhere, F_OK));
  FAULTS (chmod (nowhere, 0600));
  FAULTS (chown (nowhere, 0, 0));
  FAULTS (mkdir (nowhere, 0700));
  FAULTS (rmdir (nowhere));
  FAULTS (unlink (nowhere));
  FAULTS (rename ("/tmp/faults", nowhere));
  FAULTS (link (nowhere, "/tmp/faults-2"));
  FAULTS (symlink (nowhere, "/tmp/faults-2"));
  FAULTS (readlink (nowhere, text, sizeof text));
  FAULTS (chdir (nowhere));
  FAULTS (truncate (nowhere, 0));
  FAULTS (execve (nowhere, (char *[]){ NULL }, (char *[]){ NULL }));
  FAULTS (execve ("/bin/sh", (char **)nowhere, (char *[]){ NULL }));
  FAULTS (execve ("/bin/sh", (char *[]){ nowhere, NULL }, (char *[]){ NULL }));
}

static void
test_futexes (void)
{
  enum { WAIT = 0, CMP_REQUEUE = 4, LOCK_PI = 6, UNLOCK_PI = 7, TRYLOCK_PI = 8 };
  int word = 0;
  FAULTS (syscall (SYS_futex, nowhere, WAIT, 0, NULL));
  FAULTS (syscall (SYS_futex, &word, WAIT, 0, nowhere));
  FAULTS (syscall (SYS_futex, nowhere, CMP_REQUEUE, 1, 1, &word, 0));
  FAULTS (syscall (SYS_futex, constant, LOCK_PI, 0, NULL));
  FAULTS (syscall (SYS_futex, &word, LOCK_PI, 0, nowhere));
  FAULTS (syscall (SYS_futex, cut_off, TRYLOCK_PI, 0, NULL));
  FAULTS (syscall (SYS_futex, nowhere, UNLOCK_PI));
}

static void
test_data_of (int from, int to, const char *kind)
{
  struct iovec parts[2] = { { "fine", 4 }, { nowhere, 4 } };
  struct iovec large[2] = { { cut_off, LARGE }, { "fine", 4 } };
  char page[PAGE];
  printf ("# %s\n", kind);
  FAULTS (write (to, nowhere, 1));
  FAULTS (write (to, nowhere, LARGE));
  FAULTS (write (to, cut_off, 100));
  FAULTS (write (to, cut_off + PAGE, LARGE - PAGE));
  FAULTS (writev (to, parts, 2));
  FAULTS (writev (to, large, 2));
  FAULTS (writev (to, (struct iovec *)nowhere, 2));
  check (write (to, "there", 5) == 5, "write-after-faults", "errno %d", errno);
  if (lseek (from, 0, SEEK_SET) < 0 && errno != ESPIPE)
    printf ("# cannot seek: errno %d\n", errno);
  FAULTS (read (from, nowhere, 5));
  FAULTS (read (from, constant, 5));
  FAULTS (readv (from, parts + 1, 1));
  ssize_t got = read (from, page, sizeof page);
  check (got == 5 && !memcmp (page, "there", 5), "read-after-faults", "%zd, errno %d", got, errno);
}

static void
test_data (void)
{
  int pair[2], file = open ("/tmp/faults-data", O_RDWR | O_CREAT | O_TRUNC, 0600);
  test_data_of (file, file, "a file");
  close (file);
  check (pipe (pair) == 0, "pipe", "errno %d", errno);
  test_data_of (pair[0], pair[1], "a pipe");
  close (pair[0]);
  close (pair[1]);
  check (socketpair (AF_UNIX, SOCK_STREAM, 0, pair) == 0, "socketpair", "errno %d", errno);
  test_data_of (pair[0], pair[1], "a local socket");
  struct msghdr message = { .msg_iov = &(struct iovec){ nowhere, 8 }, .msg_iovlen = 1 };
  struct msghdr long_message = { .msg_iov = &(struct iovec){ cut_off, LARGE }, .msg_iovlen = 1 };
  FAULTS (send (pair[0], nowhere, 1, 0));
  FAULTS (send (pair[0], cut_off, LARGE, 0));
  FAULTS (sendmsg (pair[0], &message, 0));
  FAULTS (sendmsg (pair[0], &long_message, 0));
  write (pair[1], "x", 1);
  FAULTS (recvmsg (pair[0], &message, 0));
  close (pair[0]);
  close (pair[1]);
}

static void
test_others (void)
{
  struct timespec short_time = { 0, 1000 };
  int status, child = fork ();
  if (child == 0)
    _exit (3);
  FAULTS (waitpid (child, (int *)nowhere, 0));
  check (waitpid (child, &status, 0) == child && WEXITSTATUS (status) == 3, "wait-after-a-fault",
         "errno %d", errno);
  FAULTS (pipe ((int *)nowhere));
  FAULTS (poll ((struct pollfd *)nowhere, 1, 0));
  FAULTS (select (1, (fd_set *)nowhere, NULL, NULL, NULL));
  FAULTS (nanosleep ((struct timespec *)nowhere, NULL));
  FAULTS (clock_gettime (CLOCK_MONOTONIC_RAW, (struct timespec *)nowhere));
  FAULTS (uname ((struct utsname *)nowhere));
  FAULTS (setitimer (ITIMER_REAL, (struct itimerval *)nowhere, NULL));
  check (nanosleep (&short_time, NULL) == 0, "sleep-after-faults", "errno %d", errno);
}

/* ---- requests that the library would not send */

enum { STUCK = 100, ANSWER_S = 10 };

static struct
{
  mach_port_t server;
  char *memory;
  int answered, refused;
} stuck;

static void *
write_stuck (void *unused)
{
  vm_size_t amount;
  kern_return_t error = io_write (stuck.server, stuck.memory, LARGE, -1, &amount);
  __atomic_add_fetch (&stuck.refused, error != 0, __ATOMIC_SEQ_CST);
  __atomic_add_fetch (&stuck.answered, 1, __ATOMIC_SEQ_CST);
  return NULL;
}

/* Returns whether the server of FD still takes data.  */
static bool
takes_data (int fd)
{
  static char large[LARGE];
  return write (fd, "x", 1) == 1 && write (fd, large, sizeof large) == sizeof large;
}

/* Many requests contain memory that never comes.  Other requests still work.  When the pager gives
   up, all of the first ones are refused.  */
static void
test_silent_pager (const char *name, int fd, int other)
{
  mach_port_t pager;
  vm_address_t memory = 0;
  pthread_t threads[STUCK];
  char label[64];
  stuck.answered = stuck.refused = 0;
  mach_port_allocate (mach_task_self (), MACH_PORT_RIGHT_RECEIVE, &pager);
  mach_port_insert_right (mach_task_self (), pager, pager, MACH_MSG_TYPE_MAKE_SEND);
  kern_return_t error = vm_map (mach_task_self (), &memory, LARGE, 0, TRUE, pager, 0, FALSE,
                                VM_PROT_READ, VM_PROT_READ, VM_INHERIT_NONE);
  stuck.memory = (char *)memory;
  stuck.server = getdport (fd);
  for (int i = 0; i < STUCK; i++)
    pthread_create (&threads[i], NULL, write_stuck, NULL);
  sleep (1);
  double start = seconds ();
  bool good = takes_data (other);
  snprintf (label, sizeof label, "%s-beside-a-silent-pager", name);
  check (!error && good && seconds () - start < ANSWER_S, label, "error %#x, errno %d, %.1f s",
         error, errno, seconds () - start);
  mach_port_mod_refs (mach_task_self (), pager, MACH_PORT_RIGHT_RECEIVE, -1);
  while (stuck.answered < STUCK && seconds () - start < ANSWER_S)
    usleep (10000);
  snprintf (label, sizeof label, "%s-refuses-memory-that-fails", name);
  check (stuck.answered == STUCK && stuck.refused == STUCK, label, "%d answered, %d refused",
         stuck.answered, stuck.refused);
  for (int i = 0; i < STUCK && stuck.answered == STUCK; i++)
    pthread_join (threads[i], NULL);
  vm_deallocate (mach_task_self (), memory, LARGE);
  mach_port_deallocate (mach_task_self (), pager);
  mach_port_deallocate (mach_task_self (), stuck.server);
}

/* Writes data from a mapped file, whose pager answers.  The server handles such data in another
   way.  */
static void
test_mapped_data (int file, int from, int to)
{
  char written[2 * PAGE], got[2 * PAGE];
  for (int i = 0; i < (int)sizeof written; i++)
    written[i] = (char)(i * 7 + i / 256);
  pwrite (file, written, sizeof written, 0);
  char *mapped = mmap (NULL, sizeof written, PROT_READ, MAP_SHARED, file, 0);
  ssize_t sent = write (to, mapped, sizeof written), have = 0, more;
  while (have < (ssize_t)sizeof got && (more = read (from, got + have, sizeof got - have)) > 0)
    have += more;
  check (sent == sizeof written && !memcmp (written, got, sizeof got), "mapped-file-into-a-pipe",
         "%zd sent, %zd read, errno %d", sent, have, errno);
  munmap (mapped, sizeof written);
}

/* The kernel returns the changed pages of a file, and then ends its use of the memory object.  The
   file server has just met a silent pager, so it lets threads wait for all memory that it gets.  It
   must still take the kernel's messages in their order, and keep the object when the next mapping
   begins at the same moment.  */
static void
test_changed_pages (int file)
{
  enum { ROUNDS = CHAR_MAX };
  static char got[LARGE];
  int lost = 0;
  for (int round = 1; round <= ROUNDS; round++)
    {
      ftruncate (file, 0);
      ftruncate (file, LARGE);
      char *mapped = mmap (NULL, LARGE, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
      memset (mapped, round, LARGE);
      munmap (mapped, LARGE);
      usleep (1000);
      lost += pread (file, got, LARGE, 0) != LARGE || got[0] != round || got[LARGE - 1] != round;
    }
  check (!lost, "changed-pages-beside-a-silent-pager", "%d of %d times they were lost", lost,
         ROUNDS);
}

static void
test_servers (void)
{
  int pair[2], idle[2];
  int file = open ("/tmp/faults-data", O_RDWR | O_CREAT | O_TRUNC, 0600);
  test_silent_pager ("file", file, file);
  test_changed_pages (file);
  if (pipe (pair) == 0 && pipe (idle) == 0)
    {
      test_mapped_data (file, pair[0], pair[1]);
      test_silent_pager ("pipe", idle[1], pair[1]);
    }
  int console = open ("/dev/console", O_RDWR);
  test_silent_pager ("console", console, file);
  check (write (console, "", 0) == 0, "console-lives", "errno %d", errno);
}

/* Sends SERVER a message whose memory fits into no address space.  The sender has reserved it once,
   and the message names it several times.  */
static void
send_too_much (mach_port_t server, vm_address_t memory)
{
  enum { ITEMS = 8 };
  struct
  {
    mach_msg_header_t header;
    struct
    {
      mach_msg_type_t type;
      vm_address_t memory;
    } item[ITEMS];
  } message = { .header = { .msgh_bits
                            = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
                            .msgh_size = sizeof message,
                            .msgh_remote_port = server,
                            .msgh_id = 1 } };
  for (int i = 0; i < ITEMS; i++)
    {
      message.item[i].type = (mach_msg_type_t){ .msgt_name = MACH_MSG_TYPE_INTEGER_32,
                                                .msgt_size = 32768,
                                                .msgt_number = UINT32_MAX };
      message.item[i].memory = memory;
    }
  mach_msg (&message.header, MACH_SEND_MSG | MACH_SEND_TIMEOUT, sizeof message, 0, MACH_PORT_NULL,
            1000, MACH_PORT_NULL);
}

static void
test_too_much (void)
{
  vm_address_t memory = 0;
  int pair[2], status = -1, file = open ("/tmp/faults-data", O_RDWR),
               console = open ("/dev/console", O_RDWR);
  kern_return_t error = vm_allocate (mach_task_self (), &memory, UINT32_MAX * 4096ul, TRUE);
  pipe (pair);
  mach_port_t servers[] = { getproc (), getdport (file), getdport (pair[1]), getdport (console) };
  for (int i = 0; !error && i < 2 * (int)(sizeof servers / sizeof *servers); i++)
    send_too_much (servers[i / 2], memory);
  vm_deallocate (mach_task_self (), memory, UINT32_MAX * 4096ul);
  pid_t pid = fork ();
  if (pid == 0)
    _exit (write (file, "x", 1) == 1 && write (pair[1], "x", 1) == 1 && write (console, "", 0) == 0
               ? 5
               : 1);
  waitpid (pid, &status, 0);
  check (!error && WIFEXITED (status) && WEXITSTATUS (status) == 5,
         "servers-survive-messages-that-do-not-fit", "error %#x, status %#x", error, status);
}

static mach_port_t faulting;

static void *
fault_later (void *good)
{
  faulting = mach_thread_self ();
  usleep (LATER_US);
  *(bool *)good = write (1, nowhere, 1) == -1 && errno == EFAULT;
  return NULL;
}

/* thread_abort ends a thread's wait for the answer to its exception.  The thread faults once more
   at the same place, so two exceptions come for one fault.  The thread that serves them is
   suspended until both have come.  */
static void
test_aborted (void)
{
  thread_array_t others;
  mach_msg_type_number_t count;
  pthread_t thread;
  bool good = false;
  task_threads (mach_task_self (), &others, &count);
  pthread_create (&thread, NULL, fault_later, &good);
  usleep (LATER_US / 2);
  for (unsigned i = 0; i < count; i++)
    if (others[i] != mach_thread_self ())
      thread_suspend (others[i]);
  usleep (LATER_US);
  thread_abort (faulting);
  usleep (LATER_US);
  for (unsigned i = 0; i < count; i++)
    if (others[i] != mach_thread_self ())
      thread_resume (others[i]);
  pthread_join (thread, NULL);
  check (good, "two-exceptions-for-one-fault", "errno is not EFAULT");
}

/* Returns the status of a child that runs END.  A child that hangs is killed.  */
static int
status_after (void (*end) (void))
{
  pid_t child = fork ();
  int status = -1;

  if (child == 0)
    {
      end ();
      _exit (1);
    }
  for (int tries = 50; waitpid (child, &status, WNOHANG) == 0; usleep (LATER_US))
    if (--tries == 0)
      kill (child, SIGKILL);
  return status;
}

static void
unmap_code (void)
{
  extern char __executable_start[], etext[];

  munmap (__executable_start, etext - __executable_start);
}

static bool loses_code_at_start;

kern_return_t __real_task_set_special_port (mach_port_t task, int which, mach_port_t port);
kern_return_t __wrap_task_set_special_port (mach_port_t task, int which, mach_port_t port);

/* The code goes just when a new process has begun to serve its own exceptions.  */
kern_return_t
__wrap_task_set_special_port (mach_port_t task, int which, mach_port_t port)
{
  kern_return_t result = __real_task_set_special_port (task, which, port);

  if (loses_code_at_start && task == mach_task_self () && which == TASK_EXCEPTION_PORT)
    unmap_code ();
  return result;
}

static void
end_thread (void)
{
  syscall (SYS_exit, 7);
}

static void
test_ends_without_library (void)
{
  int status = status_after (unmap_code);

  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGSEGV, "a-process-without-code-ends",
         "status %#x", status);
  loses_code_at_start = true;
  status = status_after (end_thread);
  loses_code_at_start = false;
  check (WIFSIGNALED (status) && WTERMSIG (status) == SIGSEGV,
         "a-process-that-loses-its-code-at-the-start-ends", "status %#x", status);
  status = status_after (end_thread);
  check (WIFEXITED (status) && WEXITSTATUS (status) == 7, "a-process-ends-with-its-last-thread",
         "status %#x", status);
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  prepare ();
  test_paths ();
  test_futexes ();
  test_data ();
  test_others ();
  test_servers ();
  test_too_much ();
  test_aborted ();
  test_ends_without_library ();
  return check_result ("posix-faults");
}
