/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests the semaphores and message queues of System V.  Processes are killed while they use
   them.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/io.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ipc.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <sys/shm.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "check.h"
#include "kill_and_wait.h"
#include "status_of.h"

#define MSG_COPY 040000 /* Linux has it */

enum { KEY = 0x5376, BYTES = 10000, KILLS = 20, TOKENS = 5, MESSAGES = 300 };

struct letter
{
  long type;
  char text[200];
};

static void
ignore (int signal)
{
}

/* ---- semaphores */

static int
operate (int id, int number, int change, int flags)
{
  struct sembuf operation = { number, change, flags };

  return semop (id, &operation, 1);
}

static void
test_operations (void)
{
  int id = semget (KEY, 3, IPC_CREAT | IPC_EXCL | 0600);
  struct sembuf both[] = { { 0, 2, 0 }, { 1, -1, IPC_NOWAIT } };
  struct timespec soon = { 0, 50000000 };
  unsigned short values[3] = { 1, 2, 3 }, got[3] = {};

  check (id >= 0 && semget (KEY, 4, 0) < 0 && errno == EINVAL, "semget", "errno %d", errno);
  check (semctl (id, 0, SETALL, values) == 0 && semctl (id, 0, GETALL, got) == 0
             && memcmp (values, got, sizeof got) == 0 && semctl (id, 2, GETVAL) == 3,
         "SETALL-and-GETALL", "%d %d %d", got[0], got[1], got[2]);
  check (semop (id, both, 2) == 0 && semop (id, both, 2) == 0 && semop (id, both, 2) < 0
             && errno == EAGAIN && semctl (id, 0, GETVAL) == 5 && semctl (id, 1, GETVAL) == 0,
         "all-operations-or-none", "%d %d", semctl (id, 0, GETVAL), semctl (id, 1, GETVAL));
  check (operate (id, 2, 32767, 0) < 0 && errno == ERANGE, "a-value-that-is-too-large", "errno %d",
         errno);
  check (operate (id, 3, 1, 0) < 0 && errno == EFBIG, "no-such-semaphore", "errno %d", errno);
  check (semtimedop (id, &(struct sembuf){ 1, -1, 0 }, 1, &soon) < 0 && errno == EAGAIN,
         "semtimedop", "errno %d", errno);
  check (operate (id, 1, 0, 0) == 0 && semctl (id, 1, GETPID) == getpid (), "waiting-for-zero",
         "errno %d", errno);
  semctl (id, 0, IPC_RMID);
  check (operate (id, 0, 1, 0) < 0 && errno == EINVAL, "a-removed-set", "errno %d", errno);
}

/* Starts a child that waits for semaphore 0.  It exits with semop's errno.  */
static pid_t
start_waiter (int id, int flags)
{
  pid_t pid = fork ();

  if (pid == 0)
    {
      signal (SIGUSR1, ignore);
      _exit (operate (id, 0, -1, flags) == 0 ? 0 : errno);
    }
  for (int i = 0; i < 500 && semctl (id, 0, GETNCNT) == 0; i++)
    usleep (10000);
  return pid;
}

static void
test_waiting (void)
{
  int id = semget (IPC_PRIVATE, 1, 0600), status;
  pid_t pid = start_waiter (id, 0);

  check (semctl (id, 0, GETNCNT) == 1 && semctl (id, 0, GETZCNT) == 0, "GETNCNT", "%d",
         semctl (id, 0, GETNCNT));
  operate (id, 0, 1, 0);
  status = status_of (pid);
  check (status == 0 && semctl (id, 0, GETVAL) == 0 && semctl (id, 0, GETNCNT) == 0,
         "semop-wakes-a-process", "status 0x%x", status);
  pid = start_waiter (id, 0);
  kill (pid, SIGUSR1);
  status = status_of (pid);
  check (WEXITSTATUS (status) == EINTR, "a-signal-ends-semop", "status 0x%x", status);
  kill_and_wait (start_waiter (id, 0));
  check (semctl (id, 0, GETNCNT) == 0, "a-killed-process-does-not-wait", "%d",
         semctl (id, 0, GETNCNT));
  pid = start_waiter (id, 0);
  semctl (id, 0, IPC_RMID);
  status = status_of (pid);
  check (WEXITSTATUS (status) == EIDRM, "removing-a-set-ends-semop", "status 0x%x", status);
}

/* The waiter is stopped, so it cannot see the zero itself.  */
static void
test_short_zero (void)
{
  int id = semget (IPC_PRIVATE, 1, 0600), status;
  pid_t pid;

  semctl (id, 0, SETVAL, 1);
  pid = fork ();
  if (pid == 0)
    {
      alarm (10);
      _exit (operate (id, 0, 0, 0) == 0 ? 0 : errno);
    }
  for (int i = 0; i < 500 && semctl (id, 0, GETZCNT) == 0; i++)
    usleep (10000);
  kill (pid, SIGSTOP);
  waitpid (pid, &status, WUNTRACED);
  operate (id, 0, -1, 0);
  operate (id, 0, 1, 0);
  kill (pid, SIGCONT);
  status = status_of (pid);
  check (status == 0, "a-zero-that-does-not-last", "status 0x%x", status);
  semctl (id, 0, IPC_RMID);
}

static void
test_undo (void)
{
  int id = semget (IPC_PRIVATE, 2, 0600), status;
  pid_t pid, waiter;

  semctl (id, 0, SETVAL, 1);
  pid = start_waiter (id, SEM_UNDO);
  status = status_of (pid);
  check (status == 0 && semctl (id, 0, GETVAL) == 1, "SEM_UNDO-at-exit", "status 0x%x, value %d",
         status, semctl (id, 0, GETVAL));
  pid = fork ();
  if (pid == 0)
    {
      operate (id, 0, -1, SEM_UNDO);
      operate (id, 1, 1, 0);
      for (;;)
        pause ();
    }
  operate (id, 1, -1, 0);
  waiter = start_waiter (id, 0);
  kill_and_wait (pid);
  status = status_of (waiter);
  check (status == 0 && semctl (id, 0, GETVAL) == 0, "SEM_UNDO-of-a-killed-process",
         "status 0x%x, value %d", status, semctl (id, 0, GETVAL));
  semctl (id, 0, IPC_RMID);
}

/* Processes move tokens between two semaphores, and are stopped and killed in the middle.  */
static void
test_killed_operations (void)
{
  int id = semget (IPC_PRIVATE, 2, 0600), sum;
  struct sembuf there[] = { { 0, -1, 0 }, { 1, 1, 0 } }, back[] = { { 1, -1, 0 }, { 0, 1, 0 } };

  semctl (id, 0, SETVAL, TOKENS);
  for (int i = 0; i < KILLS; i++)
    {
      pid_t pid = fork ();

      while (pid == 0)
        {
          semop (id, there, 2);
          semop (id, back, 2);
        }
      usleep (5000 + i * 300);
      kill (pid, SIGSTOP);
      waitpid (pid, NULL, WUNTRACED);
      semctl (id, 0, GETVAL); /* does not wait for the stopped process */
      kill (pid, SIGCONT);
      usleep (i * 100);
      kill_and_wait (pid);
    }
  sum = semctl (id, 0, GETVAL) + semctl (id, 1, GETVAL);
  check (sum == TOKENS, "semaphores-whose-users-were-stopped-and-killed", "%d tokens", sum);
  semctl (id, 0, IPC_RMID);
}

/* ---- message queues */

static int
send_text (int id, long type, const char *text, int flags)
{
  struct letter letter = { .type = type };

  strcpy (letter.text, text);
  return msgsnd (id, &letter, strlen (text) + 1, flags);
}

static const char *
receive_text (int id, long type, int flags)
{
  static struct letter letter;

  return msgrcv (id, &letter, sizeof letter.text, type, flags | IPC_NOWAIT) < 0 ? strerror (errno)
                                                                                : letter.text;
}

static void
test_order (void)
{
  int id = msgget (KEY, IPC_CREAT | 0600);
  struct msqid_ds status;
  struct letter letter;
  char all[20] = "";

  send_text (id, 3, "a", 0);
  send_text (id, 1, "b", 0);
  send_text (id, 2, "c", 0);
  send_text (id, 1, "d", 0);
  send_text (id, 5, "long", 0);
  check (msgctl (id, IPC_STAT, &status) == 0 && status.msg_qnum == 5 && status.__msg_cbytes == 13
             && status.msg_lspid == getpid (),
         "msgctl-IPC_STAT", "%lu messages", status.msg_qnum);
  strcat (all, receive_text (id, 3, MSG_COPY));
  strcat (all, receive_text (id, 2, 0));
  strcat (all, receive_text (id, -3, 0));
  strcat (all, receive_text (id, 3, MSG_EXCEPT));
  strcat (all, receive_text (id, 0, 0));
  check (strcmp (all, "dcbda") == 0, "messages-by-type", "%s", all);
  check (msgrcv (id, &letter, 2, 0, 0) < 0 && errno == E2BIG, "a-message-that-is-too-long",
         "errno %d", errno);
  check (msgrcv (id, &letter, 2, 0, MSG_NOERROR) == 2 && memcmp (letter.text, "lo", 2) == 0,
         "MSG_NOERROR", "errno %d", errno);
  check (msgrcv (id, &letter, 2, 0, IPC_NOWAIT) < 0 && errno == ENOMSG, "an-empty-queue",
         "errno %d", errno);
  check (send_text (id, 0, "x", 0) < 0 && errno == EINVAL, "a-message-without-a-type", "errno %d",
         errno);
  msgctl (id, IPC_RMID, NULL);
  check (send_text (id, 1, "x", 0) < 0 && errno == EINVAL, "a-removed-queue", "errno %d", errno);
}

/* More messages than the queue holds go to another process, which waits for some and lets the
   sender wait for others.  */
static void
test_messages (void)
{
  int id = msgget (IPC_PRIVATE, 0600), wrong = 0, held = 0, status;
  struct letter letter;
  pid_t pid;

  while (send_text (id, 1, "full", IPC_NOWAIT) == 0)
    held++;
  check (errno == EAGAIN && held >= 1000, "a-full-queue", "%d messages, errno %d", held, errno);
  while (strcmp (receive_text (id, 0, 0), "full") == 0)
    held--;
  check (held == 0, "the-same-messages-come", "%d are missing", held);
  pid = fork ();
  if (pid == 0)
    {
      for (int i = 0; i < MESSAGES; i++)
        {
          memset (&letter, i, sizeof letter);
          letter.type = 1 + i % 2;
          msgsnd (id, &letter, i % sizeof letter.text, 0);
        }
      _exit (0);
    }
  for (int i = 0; i < MESSAGES; i++)
    {
      ssize_t bytes = msgrcv (id, &letter, sizeof letter.text, 1 + i % 2, 0);

      wrong += bytes != (ssize_t)(i % sizeof letter.text)
               || (bytes > 0 && letter.text[bytes - 1] != (char)i);
    }
  status = status_of (pid);
  check (wrong == 0 && status == 0, "messages-between-processes", "%d wrong, status 0x%x", wrong,
         status);
  for (int i = 0; i < KILLS; i++)
    {
      pid = fork ();
      while (pid == 0)
        {
          send_text (id, 1, "whole", 0);
          msgrcv (id, &letter, sizeof letter.text, 0, 0);
        }
      usleep (5000 + i * 300);
      kill_and_wait (pid);
    }
  while (strcmp (receive_text (id, 0, 0), "whole") == 0)
    ;
  check (errno == ENOMSG && send_text (id, 1, "x", 0) == 0
             && strcmp (receive_text (id, 0, 0), "x") == 0,
         "a-queue-whose-users-were-killed", "errno %d", errno);
  msgctl (id, IPC_RMID, NULL);
}

/* ---- files that another program has changed */

enum {
  SIZE_AT = 16,
  LOCK_AT = 80,
  QUEUE_END_AT = 96
}; /* offsets in the files: node/posix/sysv.h, sysv_queues.c */

static void
forge (const char *kind, int id, off_t at, const void *bytes, size_t size)
{
  char path[64];
  int fd;

  snprintf (path, sizeof path, "/dev/sysv/%s-%d", kind, id % 1024);
  fd = open (path, O_WRONLY);
  pwrite (fd, bytes, size, at);
  close (fd);
}

/* The pid may be another process's at the next call, so the file must have the result before.  */
static void
test_undo_without_call (void)
{
  enum { VALUE = 23456 };
  int id = semget (IPC_PRIVATE, 1, 0600), status, fd;
  char path[64], bytes[BYTES] = {};
  pid_t pid = fork ();

  if (pid == 0)
    _exit (semop (id, (struct sembuf[]){ { 0, VALUE, 0 }, { 0, -1, SEM_UNDO } }, 2));
  status = status_of (pid);
  snprintf (path, sizeof path, "/dev/sysv/sem-%d", id % 1024);
  fd = open (path, O_RDONLY);
  read (fd, bytes, sizeof bytes);
  close (fd);
  check (status == 0 && memmem (bytes, sizeof bytes, (int[]){ VALUE, pid }, sizeof (int[2]))
             && semctl (id, 0, GETVAL) == VALUE,
         "an-exit-applies-SEM_UNDO-by-itself", "status 0x%x", status);
  semctl (id, 0, IPC_RMID);
}

/* Returns whether the lock of an object soon stays untouched for longer than SYSV_LOOK_MS.  */
static int
lock_rests (const char *kind, int id)
{
  long before = -1, word = 0;
  char path[64];
  int fd;

  snprintf (path, sizeof path, "/dev/sysv/%s-%d", kind, id % 1024);
  fd = open (path, O_RDONLY);
  for (int i = 0; i < 10 && word != before; i++)
    {
      before = word;
      usleep (i ? 250000 : 50000);
      pread (fd, &word, sizeof word, LOCK_AT);
    }
  close (fd);
  return word != 0 && word == before;
}

/* On another machine, each use of the lock would take its page away from the busy processes.  */
static void
test_idle_waiters (void)
{
  int set = semget (IPC_PRIVATE, 1, 0600), queue = msgget (IPC_PRIVATE, 0600);
  struct msqid_ds status = { .msg_qbytes = 1 };
  pid_t taker, sender;

  semop (set, (struct sembuf[]){ { 0, 1, 0 }, { 0, -1, SEM_UNDO } }, 2);
  msgctl (queue, IPC_SET, &status);
  if ((taker = fork ()) == 0)
    _exit (alarm (10) || semop (set, &(struct sembuf){ 0, -1, 0 }, 1));
  if ((sender = fork ()) == 0)
    _exit (alarm (10) || send_text (queue, 1, "long", 0));
  check (lock_rests ("sem", set) && lock_rests ("msg", queue), "idle-waiters-take-no-lock", "");
  status.msg_qbytes = 100;
  msgctl (queue, IPC_SET, &status);
  check (status_of (sender) == 0, "a-larger-queue-wakes-its-sender", "");
  semctl (set, 0, IPC_RMID);
  msgctl (queue, IPC_RMID, NULL);
  status_of (taker);
}

static void
test_forged_files (void)
{
  static unsigned short values[100000];
  int set = semget (IPC_PRIVATE, 1, 0600), queue = msgget (IPC_PRIVATE, 0600);
  size_t size = sizeof values / sizeof *values;
  char noise[30000];
  pid_t pid;

  forge ("sem", set, SIZE_AT, &size, sizeof size);
  check (semctl (set, 0, GETALL, values) < 0 && errno == EINVAL, "a-set-with-a-false-size",
         "errno %d", errno);
  memset (noise, 0xe8, sizeof noise);
  forge ("msg", queue, QUEUE_END_AT, noise, sizeof noise);
  pid = fork ();
  if (pid == 0)
    {
      alarm (5);
      for (int i = 0; i < 3; i++)
        {
          receive_text (queue, 0, 0);
          send_text (queue, 1, "x", IPC_NOWAIT);
        }
      _exit (0);
    }
  check (status_of (pid) == 0, "a-queue-of-noise", "");
  msgctl (queue, IPC_RMID, NULL);
}

/* A peer that acts as another user gets such a root directory.  */
static void
test_other_user (void)
{
  mach_port_t root = MACH_PORT_NULL;
  uid_t user[] = { 1000 };

  io_restrict_auth (getcrdir (), &root, user, 1, user, 1);
  check (file_name_lookup_under (root, "dev", O_READ, 0) != MACH_PORT_NULL
             && file_name_lookup_under (root, "dev/sysv/names", O_READ, 0) == MACH_PORT_NULL,
         "another-user-cannot-open-the-files", "");
}

int
main (void)
{
  setvbuf (stdout, NULL, _IOLBF, 0);
  test_operations ();
  test_waiting ();
  test_short_zero ();
  test_undo ();
  test_undo_without_call ();
  test_killed_operations ();
  test_order ();
  test_messages ();
  test_idle_waiters ();
  test_forged_files ();
  test_other_user ();
  return check_result ("posix-sysv");
}
