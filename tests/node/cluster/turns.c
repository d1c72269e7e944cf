/* SPDX-License-Identifier: GPL-2.0-or-later */
/* turns keep GROUP | turns ask GROUP

   `keep' makes one token of each kind in GROUP, which is `sysv', `queues' or `locks'.  Two threads
   pass it between them until the pipe is closed.  `ask' takes each token a few times.
   It prints the kinds for which it waits in vain.  */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/msg.h>
#include <sys/select.h>
#include <sys/sem.h>
#include <unistd.h>

enum { FIRST_KEY = 0x7475726e, HOLD_US = 30000, ROUNDS = 2, LIMIT_S = 30 };
enum { PIECE_NS = 400000000, NS_PER_S = 1000000000 };

struct token
{
  const char *name;
  int (*open) (const char *name, key_t key);
  bool (*take) (int id), (*give) (int id);
  bool is_there; /* a new object has the token already */
  int id;
  pthread_t thread;
};

static int
open_set (const char *name, key_t key)
{
  return semget (key, 1, IPC_CREAT | 0600);
}

static bool
lower_value (int id)
{
  return semop (id, &(struct sembuf){ .sem_op = -1 }, 1) == 0;
}

static bool
raise_value (int id)
{
  return semop (id, &(struct sembuf){ .sem_op = 1 }, 1) == 0;
}

/* Both kinds of queue have room for one message.  */
static int
open_sysv (const char *name, key_t key)
{
  int id = msgget (key, IPC_CREAT | 0600);

  return msgctl (id, IPC_SET, &(struct msqid_ds){ .msg_qbytes = 1 }) ? -1 : id;
}

static bool
send_sysv (int id)
{
  return msgsnd (id, &(struct msgbuf){ .mtype = 1 }, 1, 0) == 0;
}

static bool
receive_sysv (int id)
{
  return msgrcv (id, &(struct msgbuf){}, 1, 1, 0) == 1;
}

static int
open_posix (const char *name, key_t key)
{
  return mq_open (name, O_RDWR | O_CREAT, 0600,
                  &(struct mq_attr){ .mq_maxmsg = 1, .mq_msgsize = 1 });
}

static bool
send_posix (int id)
{
  return mq_send (id, "", 1, 0) == 0;
}

static bool
receive_posix (int id)
{
  return mq_receive (id, &(char){ 0 }, 1, NULL) == 1;
}

/* Each of these tokens has a mapped file of its own.  Its id is the descriptor.  */
static struct locks
{
  sem_t semaphore;
  pthread_mutex_t mutex, inheriting;
  pthread_rwlock_t rwlock;
} *mapped[FD_SETSIZE];

static bool keeps;

static int
open_locks (const char *name, key_t key)
{
  int id = shm_open (name, O_RDWR | O_CREAT, 0600);
  pthread_mutexattr_t of_mutex;
  pthread_rwlockattr_t of_rwlock;

  if (id < 0 || (keeps && ftruncate (id, sizeof (struct locks))))
    return -1;
  mapped[id] = mmap (NULL, sizeof (struct locks), PROT_READ | PROT_WRITE, MAP_SHARED, id, 0);
  if (mapped[id] == MAP_FAILED)
    return -1;
  if (!keeps)
    return id;
  sem_init (&mapped[id]->semaphore, true, 1);
  pthread_mutexattr_init (&of_mutex);
  pthread_mutexattr_setpshared (&of_mutex, PTHREAD_PROCESS_SHARED);
  pthread_mutex_init (&mapped[id]->mutex, &of_mutex);
  pthread_mutexattr_setrobust (&of_mutex, PTHREAD_MUTEX_ROBUST);
  pthread_mutexattr_setprotocol (&of_mutex, PTHREAD_PRIO_INHERIT);
  pthread_mutex_init (&mapped[id]->inheriting, &of_mutex);
  pthread_rwlockattr_init (&of_rwlock);
  pthread_rwlockattr_setpshared (&of_rwlock, PTHREAD_PROCESS_SHARED);
  pthread_rwlock_init (&mapped[id]->rwlock, &of_rwlock);
  return id;
}

#define DEFINE_CALL(name, call, member) \
  static bool name (int id) { return call (&mapped[id]->member) == 0; }

DEFINE_CALL (wait_semaphore, sem_wait, semaphore)
DEFINE_CALL (post_semaphore, sem_post, semaphore)
DEFINE_CALL (lock_mutex, pthread_mutex_lock, mutex)
DEFINE_CALL (unlock_mutex, pthread_mutex_unlock, mutex)
DEFINE_CALL (lock_inheriting, pthread_mutex_lock, inheriting)
DEFINE_CALL (unlock_inheriting, pthread_mutex_unlock, inheriting)
DEFINE_CALL (lock_rwlock, (keeps ? pthread_rwlock_wrlock : pthread_rwlock_rdlock), rwlock)
DEFINE_CALL (unlock_rwlock, pthread_rwlock_unlock, rwlock)

/* The asker's single calls are too short to earn a turn.  */
static bool
wait_in_pieces (int id)
{
  struct timespec until;

  if (keeps)
    return wait_semaphore (id);
  do
    {
      clock_gettime (CLOCK_REALTIME, &until);
      until.tv_sec += (until.tv_nsec + PIECE_NS) / NS_PER_S;
      until.tv_nsec = (until.tv_nsec + PIECE_NS) % NS_PER_S;
      if (sem_timedwait (&mapped[id]->semaphore, &until) == 0)
        return true;
    }
  while (errno == ETIMEDOUT);
  return false;
}

static void
use (const struct token *token)
{
  if (!token->take (token->id) || usleep (HOLD_US) || !token->give (token->id))
    err (1, "%s", token->name);
}

static void *
keep (void *token)
{
  for (;;)
    use (token);
  return NULL;
}

static void *
ask (void *token)
{
  for (int i = 0; i < ROUNDS; i++)
    {
      usleep (3 * HOLD_US); /* the token goes back to the others */
      use (token);
    }
  return NULL;
}

int
main (int argc, char **argv)
{
  static struct token sysv[] = {
    { "semop", open_set, lower_value, raise_value },
    { "msgrcv", open_sysv, receive_sysv, send_sysv },
    { "msgsnd", open_sysv, send_sysv, receive_sysv, true },
    { NULL },
  };
  static struct token queues[] = {
    { "mq_receive", open_posix, receive_posix, send_posix },
    { "mq_send", open_posix, send_posix, receive_posix, true },
    { NULL },
  };
  static struct token locks[] = {
    { "sem_wait", open_locks, wait_semaphore, post_semaphore, true },
    { "sem_timedwait", open_locks, wait_in_pieces, post_semaphore, true },
    { "mutex", open_locks, lock_mutex, unlock_mutex, true },
    { "inheriting_mutex", open_locks, lock_inheriting, unlock_inheriting, true },
    { "rwlock", open_locks, lock_rwlock, unlock_rwlock, true },
    { NULL },
  };

  if (argc != 3)
    errx (2, "usage: turns keep|ask GROUP");
  struct token *tokens = !strcmp (argv[2], "sysv")     ? sysv
                         : !strcmp (argv[2], "queues") ? queues
                                                       : locks;
  keeps = strcmp (argv[1], "keep") == 0;
  if (!keeps && getchar () == EOF)
    errx (1, "nobody keeps the tokens");
  for (struct token *token = tokens; token->name; token++)
    {
      token->id = token->open (token->name, FIRST_KEY + (token - tokens));
      if (token->id < 0 || (keeps && !token->is_there && !token->give (token->id)))
        err (1, "%s", token->name);
      for (int i = 0; i < (keeps ? 2 : 1); i++)
        if ((errno = pthread_create (&token->thread, NULL, keeps ? keep : ask, token)))
          err (1, "a thread");
    }
  if (keeps)
    return write (STDOUT_FILENO, "\n", 1) != 1
           || poll (&(struct pollfd){ STDOUT_FILENO }, 1, -1) != 1;

  struct timespec until = { .tv_sec = time (NULL) + LIMIT_S };
  for (struct token *token = tokens; token->name; token++)
    if (pthread_timedjoin_np (token->thread, NULL, &until))
      puts (token->name);
  return 0;
}
