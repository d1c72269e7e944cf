/* SPDX-License-Identifier: GPL-2.0-or-later */
/* turns keep | turns ask

   `keep' makes one token of each kind below.  Two threads pass it between them until the pipe is
   closed.  `ask' takes each token a few times.  It prints the kinds for which it waits in vain.  */
#define _GNU_SOURCE
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/msg.h>
#include <sys/sem.h>
#include <unistd.h>

enum { FIRST_KEY = 0x7475726e, HOLD_US = 30000, ROUNDS = 2, LIMIT_S = 30 };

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
  return msgrcv (id, &(struct msgbuf){ 0 }, 1, 1, 0) == 1;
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
  static struct token tokens[] = {
    { "semop", open_set, lower_value, raise_value },
    { "msgrcv", open_sysv, receive_sysv, send_sysv },
    { "msgsnd", open_sysv, send_sysv, receive_sysv, true },
    { "mq_receive", open_posix, receive_posix, send_posix },
    { "mq_send", open_posix, send_posix, receive_posix, true },
    { NULL },
  };
  bool keeps = argc == 2 && strcmp (argv[1], "keep") == 0;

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
