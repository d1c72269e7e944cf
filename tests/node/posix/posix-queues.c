/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests message queues: order, limits, waiting, other processes, and mq_notify.  */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <hurd/identity.h>
#include <hurd/io.h>
#include <mqueue.h>
#include <poll.h>
#include <semaphore.h>
#include <signal.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "node/posix/queue_file.h"
#include "silent.h"

enum { ROOM = 4, BYTES = 32, MESSAGES = 200, KILLS = 20, ROUNDS = 100, TICK_MS = 10 };

static const char name[] = "/posix-queues", other_name[] = "/posix-queues-other";
static struct mq_attr size = { .mq_maxmsg = ROOM, .mq_msgsize = BYTES };

static struct timespec
soon (long ms)
{
  struct timespec time;

  clock_gettime (CLOCK_REALTIME, &time);
  time.tv_nsec += ms * 1000000;
  time.tv_sec += time.tv_nsec / 1000000000;
  time.tv_nsec %= 1000000000;
  return time;
}

static void
test_names (void)
{
  mqd_t queue, again;
  struct mq_attr now;

  mq_unlink (name);
  check (mq_open (name, O_RDWR) < 0 && errno == ENOENT, "no-such-queue", "errno %d", errno);
  queue = mq_open (name, O_CREAT | O_EXCL | O_RDWR, 0600, &size);
  check (queue >= 0, "mq_open", "errno %d", errno);
  check (mq_open (name, O_CREAT | O_EXCL | O_RDWR, 0600, &size) < 0 && errno == EEXIST,
         "O_EXCL-of-a-queue", "errno %d", errno);
  again = mq_open (name, O_CREAT | O_WRONLY, 0600, NULL);
  mq_send (again, "one", 3, 0);
  check (mq_getattr (queue, &now) == 0 && now.mq_maxmsg == ROOM && now.mq_msgsize == BYTES
             && now.mq_curmsgs == 1,
         "mq_getattr", "%ld messages", now.mq_curmsgs);
  check (mq_unlink (name) == 0 && mq_open (name, O_RDWR) < 0, "mq_unlink", "errno %d", errno);
  mq_close (again);
  mq_close (queue);
}

static void
test_order (void)
{
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR | O_NONBLOCK, 0600, &size);
  char got[ROOM + 1][BYTES] = { "" }, small[BYTES - 1];
  unsigned priority = 9;
  struct timespec time;

  mq_send (queue, "b", 2, 1);
  mq_send (queue, "a", 2, 7);
  mq_send (queue, "c", 2, 1);
  mq_send (queue, "d", 2, 0);
  check (mq_send (queue, "e", 2, 0) < 0 && errno == EAGAIN, "a-full-queue", "errno %d", errno);
  check (mq_receive (queue, small, sizeof small, NULL) < 0 && errno == EMSGSIZE, "a-small-buffer",
         "errno %d", errno);
  for (int i = 0; i < ROOM; i++)
    mq_receive (queue, got[i], BYTES, &priority);
  check (
      got[0][0] == 'a' && got[1][0] == 'b' && got[2][0] == 'c' && got[3][0] == 'd' && priority == 0,
      "order-by-priority", "%s%s%s%s, last priority %u", got[0], got[1], got[2], got[3], priority);
  check (mq_receive (queue, got[0], BYTES, NULL) < 0 && errno == EAGAIN, "an-empty-queue",
         "errno %d", errno);
  mq_setattr (queue, &(struct mq_attr){}, NULL);
  time = soon (50);
  check (mq_timedreceive (queue, got[0], BYTES, NULL, &time) < 0 && errno == ETIMEDOUT,
         "mq_timedreceive", "errno %d", errno);
  mq_close (queue);
  mq_unlink (name);
}

/* Two processes exchange more messages than the queue holds.  Killing one user does not disturb the
   others.  */
static void
test_processes (void)
{
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR, 0600, &size);
  char text[BYTES];
  int wrong = 0, status;
  pid_t pid = fork ();

  if (pid == 0)
    {
      queue = mq_open (name, O_WRONLY);
      for (int i = 0; i < MESSAGES; i++)
        {
          memcpy (text, &i, sizeof i);
          mq_send (queue, text, sizeof i, 3);
        }
      _exit (0);
    }
  for (int i = 0; i < MESSAGES; i++)
    wrong += mq_receive (queue, text, BYTES, NULL) != sizeof i || memcmp (text, &i, sizeof i) != 0;
  waitpid (pid, &status, 0);
  check (wrong == 0 && status == 0, "messages-between-processes", "%d wrong", wrong);
  for (int i = 0; i < KILLS; i++)
    {
      pid = fork ();
      while (pid == 0)
        {
          mq_send (queue, text, 1, 0);
          mq_receive (queue, text, BYTES, NULL);
        }
      usleep (5000 + i * 300);
      kill (pid, SIGKILL);
      waitpid (pid, NULL, 0);
    }
  mq_setattr (queue, &(struct mq_attr){ .mq_flags = O_NONBLOCK }, NULL);
  while (mq_receive (queue, text, BYTES, NULL) >= 0)
    ;
  check (mq_send (queue, "x", 1, 0) == 0 && mq_receive (queue, text, BYTES, NULL) == 1,
         "a-queue-whose-users-were-killed", "errno %d", errno);
  mq_close (queue);
  mq_unlink (name);
}

/* Two processes answer each other.  Each of them sleeps until the other one wakes it, which must
   not take until the next tick of the clock.  */
static void
test_answers (void)
{
  mqd_t there = mq_open (name, O_CREAT | O_RDWR, 0600, &size),
        back = mq_open ("/posix-answers", O_CREAT | O_RDWR, 0600, &size);
  char text[BYTES];
  struct timespec begin, end;
  long ms;
  pid_t pid = fork ();

  clock_gettime (CLOCK_MONOTONIC, &begin);
  for (int i = 0; i < ROUNDS; i++)
    if (pid == 0)
      {
        mq_receive (there, text, BYTES, NULL);
        mq_send (back, "x", 1, 0);
      }
    else
      {
        mq_send (there, "x", 1, 0);
        mq_receive (back, text, BYTES, NULL);
      }
  if (pid == 0)
    _exit (0);
  clock_gettime (CLOCK_MONOTONIC, &end);
  waitpid (pid, NULL, 0);
  ms = (end.tv_sec - begin.tv_sec) * 1000 + (end.tv_nsec - begin.tv_nsec) / 1000000;
  check (ms < ROUNDS * TICK_MS / 2, "a-message-wakes-its-receiver-at-once",
         "%d answers took %ld ms", ROUNDS, ms);
  mq_close (there);
  mq_close (back);
  mq_unlink (name);
  mq_unlink ("/posix-answers");
}

static struct queue_file *
map_queue (void)
{
  return mmap (NULL, sizeof (struct queue_file), PROT_READ | PROT_WRITE, MAP_SHARED,
               open ("/dev/mqueue/posix-queues", O_RDWR), 0);
}

enum { SLOW_BYTES = 2 * POSIX_PAGE_SIZE };

static mqd_t slow_queue;

static void *
receive_slowly (void *buffer)
{
  return (void *)mq_receive (slow_queue, buffer, SLOW_BYTES, NULL);
}

/* A thread on a slow line waits for pages while it has the queue's lock.  Here these are the pages
   of its buffer.  The test takes the lock away as a process does whose patience has ended.  */
static void
test_slow_owner (void)
{
  static char text[SLOW_BYTES];
  char *buffer = mmap (NULL, SLOW_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANON, -1, 0);
  mach_port_t pagers[2] = { silent_port (), silent_port () }, controls[2];
  struct queue_file *file;
  struct message request;
  pthread_t thread;
  long words[2], taken;
  void *bytes;

  slow_queue = mq_open (name, O_CREAT | O_RDWR | O_NONBLOCK, 0600,
                        &(struct mq_attr){ .mq_maxmsg = ROOM, .mq_msgsize = SLOW_BYTES });
  file = map_queue ();
  mq_send (slow_queue, text, SLOW_BYTES, 0);
  mq_send (slow_queue, text, 1, 0);
  file->lock.owner = (long)getpid () << 32; /* the thread touches its buffer before it waits */
  pthread_create (&thread, NULL, receive_slowly, buffer);
  for (int ms = 0; ms < SILENT_LIMIT_MS && file->lock.waiters == 0; ms += TICK_MS)
    usleep (TICK_MS * 1000);
  munmap (buffer, SLOW_BYTES);
  for (int i = 0; i < 2; i++)
    {
      vm_map (mach_task_self (), &(vm_address_t){ (vm_address_t)buffer + i * vm_page_size },
              vm_page_size, 0, FALSE, pagers[i], 0, FALSE, VM_PROT_DEFAULT, VM_PROT_ALL,
              VM_INHERIT_NONE);
      receive (pagers[i], &request, SILENT_LIMIT_MS);
      controls[i] = request.right.name;
      memory_object_ready (controls[i], FALSE, MEMORY_OBJECT_COPY_DELAY);
    }
  file->lock.owner = 0;
  receive (pagers[0], &request, SILENT_LIMIT_MS);
  words[0] = file->lock.owner;
  supply_zeroes (controls[0]);
  receive (pagers[1], &request, SILENT_LIMIT_MS);
  words[1] = file->lock.owner;
  check (words[0] != words[1] && words[1] >> 32 == getpid (), "a-slow-owner-renews-the-lock",
         "%#lx, then %#lx", words[0], words[1]);
  file->lock.owner = (unsigned)words[1] + 1;
  taken = mq_receive (slow_queue, text, SLOW_BYTES, NULL);
  supply_zeroes (controls[1]);
  pthread_join (thread, &bytes);
  check (taken == SLOW_BYTES && (long)bytes == 1, "... and-doubles-no-message-if-it-loses-it",
         "%ld and %ld bytes", taken, (long)bytes);
  mq_close (slow_queue);
  mq_unlink (name);
}

/* The test poses as owners that follow each other without a gap.  */
static void
test_busy_lock (void)
{
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR | O_NONBLOCK, 0600, &size);
  struct queue_file *file = map_queue ();
  char text[BYTES];
  pid_t child;

  file->lock.owner = (long)getpid () << 32;
  child = fork ();
  if (child < 0)
    err (1, "fork");
  if (child == 0)
    _exit (mq_send (queue, "x", 1, 0));
  for (int ms = 0; ms < SILENT_LIMIT_MS && !file->lock.reservation; ms += TICK_MS)
    {
      file->lock.owner++;
      usleep (TICK_MS * 1000);
    }
  check (file->lock.reservation, "a-waiter-reserves-a-busy-lock", "no reservation");
  kill (child, SIGKILL);
  waitpid (child, NULL, 0);
  file->lock.owner = 0;
  mq_receive (queue, text, sizeof text, NULL);
  check (!file->lock.reservation, "... and-loses-it-when-killed", "%#x", file->lock.reservation);
  mq_close (queue);
  mq_unlink (name);
}

static volatile sig_atomic_t told;

static void
note (int signal, siginfo_t *info, void *context)
{
  told = info->si_code == SI_MESGQ ? info->si_value.sival_int : -1;
}

static void
test_notices (void)
{
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR, 0600, &size);
  struct sigaction action = { .sa_sigaction = note, .sa_flags = SA_SIGINFO | SA_RESTART };
  struct sigevent event
      = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1, .sigev_value.sival_int = 42 };
  int status;

  sigaction (SIGUSR1, &action, NULL);
  check (mq_notify (queue, &event) == 0, "mq_notify", "errno %d", errno);
  if (fork () == 0)
    _exit (mq_notify (queue, &event) < 0 && errno == EBUSY && mq_send (queue, "x", 1, 0) == 0 ? 0
                                                                                              : 1);
  wait (&status);
  check (status == 0 && told == 42, "a-notice-of-the-first-message", "status 0x%x, value %d",
         status, told);
  told = 0;
  mq_send (queue, "y", 1, 0);
  check (told == 0, "one-notice-only", "value %d", told);
  mq_close (queue);
  mq_unlink (name);
}

/* The receiver is stopped, so the first message is still there when the second one comes.  */
static void
test_notice_beside_a_receiver (void)
{
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR, 0600, &size);
  struct sigevent event
      = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1, .sigev_value.sival_int = 43 };
  char text[BUFSIZ];
  pid_t pid = fork ();

  if (pid == 0)
    _exit (mq_receive (queue, text, sizeof text, NULL) != 1);
  usleep (200000);
  kill (pid, SIGSTOP);
  waitpid (pid, NULL, WUNTRACED);
  mq_notify (queue, &event);
  mq_send (queue, "x", 1, 0);
  mq_send (queue, "y", 1, 0);
  check (told == 43, "a-notice-of-the-message-that-nobody-waits-for", "value %d", told);
  kill (pid, SIGKILL);
  waitpid (pid, NULL, 0);
  mq_close (queue);
  mq_unlink (name);
}

static volatile int called;

static void
note_call (union sigval value)
{
  __atomic_add_fetch (&called, value.sival_int, __ATOMIC_SEQ_CST);
}

/* A thread is told.  Closing the queue ends the registration, and the thread.  */
static void
test_threads (void)
{
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR, 0600, &size);
  struct sigevent event = { .sigev_notify = SIGEV_THREAD,
                            .sigev_notify_function = note_call,
                            .sigev_value.sival_int = 3 };
  char text[BYTES];

  check (mq_notify (queue, &event) == 0 && mq_notify (queue, &event) < 0 && errno == EBUSY,
         "mq_notify-for-a-thread", "errno %d", errno);
  mq_send (queue, "x", 1, 0);
  for (int waits = 0; waits < 1000 && called == 0; waits++)
    usleep (10000);
  mq_receive (queue, text, BYTES, NULL);
  check (called == 3 && mq_notify (queue, &event) == 0 && mq_notify (queue, NULL) == 0
             && mq_notify (queue, &event) == 0,
         "... is-called", "%d, errno %d", called, errno);
  mq_close (queue);
  queue = mq_open (name, O_RDWR);
  mq_send (queue, "x", 1, 0);
  usleep (100000);
  check (called == 3, "... not-after-mq_close", "%d", called);
  mq_close (queue);
  mq_unlink (name);
}

enum { PAUSE_US = 50000 };

static bool delays_thread;
static mqd_t closed_in_call = -1;

typeof (sem_post) __real_sem_post, __wrap_sem_post;
typeof (identity_of_server) __real_identity_of_server, __wrap_identity_of_server;

/* mq_notify's thread calls this when it has registered.  */
int
__wrap_sem_post (sem_t *semaphore)
{
  bool delays = delays_thread;

  delays_thread = false;
  __real_sem_post (semaphore);
  return delays ? usleep (PAUSE_US) : 0;
}

/* The first mq_notify of a descriptor calls this before it registers.  */
kern_return_t
__wrap_identity_of_server (mach_port_t file, mach_port_t *server)
{
  mqd_t queue = closed_in_call;

  closed_in_call = -1;
  if (queue >= 0)
    mq_close (queue);
  return __real_identity_of_server (file, server);
}

/* Returns an empty queue without a name.  */
static mqd_t
new_queue (void)
{
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR, 0600, &size);

  mq_unlink (name);
  return queue;
}

/* Sends a message to QUEUE and closes it.  Checks that note_call runs EXPECTED times.  */
static void
check_calls (mqd_t queue, int expected, const char *title)
{
  called = 0;
  bool sent = mq_send (queue, "x", 1, 0) == 0;
  mq_close (queue);
  usleep (2 * PAUSE_US);
  for (int waits = 0; waits < 100 && called < expected; waits++)
    usleep (PAUSE_US);
  check (sent && called == expected, title, "sent %d, %d calls", sent, called);
}

static void
test_close_beside_notice (void)
{
  struct sigevent event = { .sigev_notify = SIGEV_THREAD,
                            .sigev_notify_function = note_call,
                            .sigev_value.sival_int = 1 };
  mqd_t queue = new_queue (), copy = dup (queue);

  check (mq_notify (copy, &event) == 0, "a-duplicate-can-register", "errno %d", errno);
  usleep (PAUSE_US);
  mq_close (copy);
  check_calls (queue, 0, "any-close-ends-a-registration");

  queue = new_queue ();
  closed_in_call = dup (queue);
  check (mq_notify (closed_in_call, &event) < 0 && errno == EBADF,
         "a-closed-descriptor-gets-no-registration", "errno %d", errno);
  check (mq_notify (queue, &event) == 0, "... and-bars-no-other", "errno %d", errno);
  mq_close (queue);

  queue = new_queue ();
  delays_thread = true;
  mq_notify (queue, &event);
  check_calls (queue, 1, "a-notice-outlasts-mq_close");
}

/* Runs as a new program, whose process has registered for two queues before.  Returns 0 if no
   signal comes, and if it can register again.  */
static int
after_exec (void)
{
  struct sigevent event = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1 };
  mqd_t queue = mq_open (name, O_RDWR), other = mq_open (other_name, O_RDWR);

  return mq_send (queue, "x", 1, 0) || mq_notify (other, &event);
}

static void
test_exec (void)
{
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR, 0600, &size);
  mqd_t other = mq_open (other_name, O_CREAT | O_RDWR, 0600, &size);
  struct sigevent event
      = { .sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGUSR1, .sigev_value.sival_int = 44 };
  int status = -1;

  if (fork () == 0)
    _exit (mq_notify (queue, &event) || mq_notify (other, &event)
           || execl ("/tests/posix-queues", "posix-queues", "executed", NULL));
  wait (&status);
  check (status == 0, "exec-ends-a-registration", "status %#x", status);
  mq_notify (other, &event);
  execl ("/tmp", "folder", NULL);
  mq_send (other, "x", 1, 0);
  check (told == 44, "... unless-it-fails", "value %d", told);
  mq_close (queue);
  mq_close (other);
  mq_unlink (name);
  mq_unlink (other_name);
}

/* A peer that acts as another user gets such a root directory.  A queue's file names the process
   and the signal for mq_notify, so its writer could have a sender kill any process.  */
static void
test_other_user (void)
{
  mach_port_t root = MACH_PORT_NULL;
  uid_t user[] = { 1000 };

  io_restrict_auth (getcrdir (), &root, user, 1, user, 1);
  check (file_name_lookup_under (root, "dev", O_READ, 0) != MACH_PORT_NULL
             && file_name_lookup_under (root, "dev/mqueue/forged", O_CREAT, 0600) == MACH_PORT_NULL,
         "another-user-cannot-forge-a-queue", "");
}

static int
events_now (mqd_t queue)
{
  struct pollfd asked = { queue, POLLIN | POLLOUT };

  poll (&asked, 1, 0);
  return asked.revents;
}

static void
test_poll (void)
{
  struct epoll_event event = { .events = EPOLLIN };
  int epoll = epoll_create1 (0);
  char text[BYTES];

  mq_unlink (name);
  mqd_t queue = mq_open (name, O_CREAT | O_RDWR, 0600, &size);
  mq_unlink (name);
  check (events_now (queue) == POLLOUT && poll (&(struct pollfd){ queue, POLLIN }, 1, TICK_MS) == 0,
         "an-empty-queue-is-not-readable", "events %#x", events_now (queue));
  pid_t child = fork ();
  if (child == 0)
    {
      usleep (3 * TICK_MS * 1000);
      for (int i = 0; i < ROOM; i++)
        mq_send (queue, "", 0, 0);
      _exit (0);
    }
  check (epoll_ctl (epoll, EPOLL_CTL_ADD, queue, &event) == 0
             && epoll_wait (epoll, &event, 1, -1) == 1 && event.events == EPOLLIN,
         "epoll-waits-for-a-message", "errno %d", errno);
  waitpid (child, NULL, 0);
  check (events_now (queue) == POLLIN, "a-full-queue-is-not-writable", "events %#x",
         events_now (queue));
  mq_receive (queue, text, sizeof text, NULL);
  check (events_now (queue) == (POLLIN | POLLOUT), "a-queue-with-room-and-messages", "events %#x",
         events_now (queue));
  close (epoll);
  mq_close (queue);
}

static void
test_flags (void)
{
  mqd_t queue = mq_open (other_name, O_CREAT | O_RDONLY, 0600, &size);
  struct timespec end = soon (5000);
  char text[BYTES];

  mq_unlink (other_name);
  if (fork () == 0)
    _exit (mq_setattr (queue, &(struct mq_attr){ .mq_flags = O_NONBLOCK }, NULL));
  wait (NULL);
  check (mq_timedreceive (queue, text, sizeof text, NULL, &end) < 0 && errno == EAGAIN,
         "a child shares O_NONBLOCK of a queue", "errno %d", errno);
  check ((fcntl (queue, F_GETFL) & (O_ACCMODE | O_NONBLOCK)) == (O_RDONLY | O_NONBLOCK),
         "F_GETFL tells a queue's flags", "%#x", fcntl (queue, F_GETFL));
  fcntl (queue, F_SETFL, 0);
  end = soon (TICK_MS);
  check (mq_timedreceive (queue, text, sizeof text, NULL, &end) < 0 && errno == ETIMEDOUT,
         "F_SETFL changes them", "errno %d", errno);
  mq_close (queue);
  queue = mq_open (other_name, O_CREAT | O_RDWR, 0600, &size);
  mq_unlink (other_name);
  check (queue >= 0 && write (queue, "text", 4) < 0 && ftruncate (queue, 0) < 0
             && fallocate (queue, 0, 0, 1 << 20) < 0
             && mmap (NULL, 1, PROT_WRITE, MAP_SHARED, queue, 0) == MAP_FAILED,
         "the calls for files cannot damage a queue", "they can");
  mq_close (queue);
}

int
main (int argc, char **argv)
{
  if (argc > 1)
    return after_exec ();
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_names ();
  test_order ();
  test_processes ();
  test_answers ();
  test_notices ();
  test_notice_beside_a_receiver ();
  test_threads ();
  test_close_beside_notice ();
  test_exec ();
  test_slow_owner ();
  test_busy_lock ();
  test_other_user ();
  test_poll ();
  test_flags ();
  return check_result ("posix-queues");
}
