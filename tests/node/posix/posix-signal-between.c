/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A signal can come between any two requests of one call.  The call must neither lose the signal
   nor misread a request that it gives up.  Each test tries all places.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <hurd_abi.h>
#include <mach/mig_errors.h>
#include <mqueue.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/sem.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include "check.h"
#include "silent.h"

enum { RIGHT, WRONG, NO_SUCH_PLACE }; /* exit codes of one try */
enum {
  FILE_IDS_BEGIN = 20000,
  DIR_LOOKUP = 20018,
  IO_READ = 21001,
  IO_STAT = 21013,
  GRACE_MS = 500
};
enum { LOOK_NS = 300000000 };

#define QUEUE "/signal-between"

static int place;            /* the signal comes after so many answers of servers */
static __thread int answers; /* since the call began; only counted while IS_TRIED */
static __thread bool is_tried;
static volatile bool is_sent, is_handled;
static __thread volatile bool is_waiting; /* a server has ended a request with EINTR */
static int *late_answers;                 /* of all tries together */
static bool is_slow; /* while the signal is pending, questions need more than their grace */

static void
handle (int number)
{
  is_handled = true;
}

typeof (mach_msg_trap) __real_mach_msg_trap, __wrap_mach_msg_trap;

mach_msg_return_t
__wrap_mach_msg_trap (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t size,
                      mach_msg_size_t room, mach_port_t reply, mach_msg_timeout_t limit_ms,
                      mach_port_t notify)
{
  int id = is_tried && option & MACH_SEND_MSG && option & MACH_RCV_MSG ? message->msgh_id : 0;

  if (is_slow && limit_ms == GRACE_MS && (id == DIR_LOOKUP || id == IO_STAT))
    {
      ++*late_answers;
      return MACH_RCV_TIMED_OUT;
    }
  int result = __real_mach_msg_trap (message, option, size, room, reply, limit_ms, notify);
  if (result == 0 && is_tried && option & MACH_RCV_MSG)
    is_waiting |= ((mig_reply_header_t *)message)->RetCode == HURD_EINTR;
  if (result == 0 && id >= FILE_IDS_BEGIN && ++answers == place)
    is_sent = raise (SIGALRM) == 0;
  return result;
}

/* Evaluates CALL, with the signal at its place.  */
#define TRIED(call)        \
  ({                       \
    is_tried = true;       \
    long result_ = (call); \
    is_tried = false;      \
    result_;               \
  })

/* Ends a call that waits before the signal's place.  */
static void
end_wait (int number)
{
  if (is_sent || !is_waiting)
    return;
  is_tried = false;
  _exit (NO_SUCH_PLACE);
}

static bool
is_interrupted (long result)
{
  return result == -1 && errno == EINTR;
}

static void
expect_wait (void)
{
  struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1 };
  timer_t timer;

  signal (SIGUSR1, end_wait);
  timer_create (CLOCK_MONOTONIC, &event, &timer);
  timer_settime (timer, 0, &(struct itimerspec){ { 0, LOOK_NS }, { 0, LOOK_NS } }, NULL);
}

static bool
wait_for_range (void)
{
  int fd = open ("locked", O_RDWR);

  return is_interrupted (TRIED (lockf (fd, F_LOCK, 0)));
}

static bool
wait_for_file (void)
{
  int fd = open ("flocked", O_RDWR);

  return is_interrupted (TRIED (flock (fd, LOCK_EX)));
}

static bool
wait_for_writer (void)
{
  return is_interrupted (TRIED (open ("pipe", O_RDONLY)));
}

static bool
wait_for_room (void)
{
  static char block[1 << 16];
  int ends[2], fd = open ("/bin/sh", O_RDONLY);

  pipe2 (ends, O_NONBLOCK);
  while (write (ends[1], block, sizeof block) > 0)
    continue;
  fcntl (ends[1], F_SETFL, 0);
  return is_interrupted (TRIED (sendfile (ends[1], fd, NULL, 100)));
}

static bool
lock_free_file (void)
{
  int fd = open (".", O_RDWR | O_TMPFILE, 0600);

  return TRIED (lockf (fd, F_LOCK, 0)) == 0;
}

static bool
make_counter (void)
{
  eventfd_t count;

  return eventfd_read (TRIED (eventfd (5, EFD_NONBLOCK)), &count) == 0 && count == 5;
}

static bool
make_queue (void)
{
  mqd_t queue = TRIED (mq_open (QUEUE, O_RDWR | O_CREAT | O_EXCL, 0600, NULL));

  return mq_unlink (QUEUE) == 0 && mq_send (queue, "", 1, 0) == 0;
}

static bool
map_zeroes (void)
{
  int fd = open ("/dev/zero", O_RDWR);

  return TRIED (mmap (NULL, 1, PROT_WRITE, MAP_SHARED, fd, 0) != MAP_FAILED);
}

static bool
find_program (void)
{
  char path[64] = "";

  TRIED (readlink ("/proc/self/exe", path, sizeof path - 1));
  return strcmp (path, "/tests/posix-signal-between") == 0;
}

static bool
look_up_program (void)
{
  return TRIED (file_name_lookup ("/proc/self/exe", O_RDONLY, 0)) != MACH_PORT_NULL;
}

static bool
copy_range (void)
{
  int from = open ("/bin/sh", O_RDONLY), to = open (".", O_RDWR | O_TMPFILE, 0600);

  return TRIED (copy_file_range (from, NULL, to, NULL, 1, 0)) == 1;
}

static bool
use_semaphore (void)
{
  int set = semget (IPC_PRIVATE, 1, 0600);
  bool is_raised = TRIED (semop (set, &(struct sembuf){ .sem_op = 1 }, 1)) == 0;

  return semctl (set, 0, IPC_RMID) == 0 && is_raised;
}

static int
count_ipc_files (void)
{
  glob_t files;

  return glob ("/dev/sysv/*", 0, NULL, &files) == 0 ? files.gl_pathc : 0;
}

static bool
remove_semaphore (void)
{
  int set = semget (IPC_PRIVATE, 1, 0600), before = count_ipc_files ();

  return TRIED (semctl (set, 0, IPC_RMID)) == 0 && count_ipc_files () == before - 1;
}

static void
try_places (const char *name, bool (*call) (void), bool waits)
{
  int status = 0;

  for (place = 0; status == 0;)
    {
      place++;
      pid_t child = fork ();
      if (child == 0)
        {
          if (waits)
            expect_wait ();
          _exit (!call () || is_sent != is_handled ? WRONG : is_sent ? RIGHT : NO_SUCH_PLACE);
        }
      status = status_in_time (child);
    }
  check (place > 1 && status == NO_SUCH_PLACE << 8, name, "status %#x after %d answers", status,
         place);
}

static pthread_t reader;

/* Serves the port at ARGUMENT as /bin/sh, but answers a read only after the reader's handler.  */
static void *
serve_late (void *argument)
{
  mach_port_t file = file_name_lookup ("/bin/sh", O_RDONLY, 0);
  struct message request;

  while (receive (*(mach_port_t *)argument, &request, SILENT_LIMIT_MS))
    {
      if (request.head.msgh_id == IO_READ && !is_handled)
        pthread_kill (reader, SIGALRM);
      while (request.head.msgh_id == IO_READ && !is_handled)
        usleep (SILENT_LOOK_MS * 1000);
      forward (&request.head, file);
    }
  return NULL;
}

static void
test_late_read (void)
{
  static mach_port_t server;
  int ends[2];

  pipe (ends);
  reader = pthread_self ();
  server = silent_port ();
  start_thread (serve_late, &server);
  long sent = sendfile (ends[1], openport (server, O_RDONLY), &(off_t){}, 100);
  check (is_handled && sent == 100, "sendfile writes the data of a late read", "%ld, errno %d",
         sent, errno);
}

int
main (int argc, char **argv)
{
  if (argc == 1) /* find_program needs a link to follow */
    return system ("mkdir /tmp/between && cd /tmp/between && mkfifo pipe"
                   " && ln -s /tests/posix-signal-between link && ./link again;"
                   " status=$?; rm -r /tmp/between; exit $status")
           != 0;
  setlinebuf (stdout);
  sigaction (SIGALRM, &(struct sigaction){ .sa_handler = handle }, NULL);
  if (lockf (creat ("locked", 0600), F_LOCK, 0) || flock (creat ("flocked", 0600), LOCK_EX))
    return 1;
  try_places ("an alarm ends the wait for a record lock", wait_for_range, true);
  try_places ("... and for flock", wait_for_file, true);
  try_places ("... and for a named pipe", wait_for_writer, true);
  try_places ("... and for room in sendfile", wait_for_room, true);
  try_places ("... but a free lock is granted", lock_free_file, false);
  try_places ("eventfd keeps its first value", make_counter, false);
  late_answers = mmap (NULL, 1, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  is_slow = true;
  try_places ("with a slow server, mq_open makes its queue once", make_queue, false);
  try_places ("... mmap knows /dev/zero", map_zeroes, false);
  try_places ("... /proc/self/exe names the program", find_program, false);
  try_places ("... also for the Hurd's functions", look_up_program, false);
  try_places ("... copy_file_range does not fail", copy_range, false);
  try_places ("... the first semop does not fail", use_semaphore, false);
  try_places ("... IPC_RMID frees its memory", remove_semaphore, false);
  check (*late_answers > 0, "some answers were late", "none");
  is_slow = false;
  test_late_read ();
  return check_result ("posix-signal-between");
}
