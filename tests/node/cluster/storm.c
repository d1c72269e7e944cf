/* SPDX-License-Identifier: GPL-2.0-or-later */
/* storm DIRECTORY SECONDS SEED: several threads send random requests to a few files in DIRECTORY.

   The threads share their open files, and close them at any moment.  They give up some requests,
   and wait for others not at all.  Any answer will do: the storm looks for servers that crash, hang
   or keep something.  It prints how many requests have succeeded, and how many got no answer.
   With the further word "killed", the program kills itself in the middle of the storm.

   storm DIRECTORY: removes the files that storms have left, without starting their translators.  */
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/ifsock.h>
#include <hurd/io.h>
#include <hurd_abi.h>
#include <mach.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define COUNT(array) (sizeof (array) / sizeof *(array))

enum {
  THREADS = 8,
  OPENS = 10,
  SUCCESSES_MIN = 200, /* a storm lasts longer on a slow machine */
  MAPPED_BYTES = 16384,
  DATA_BYTES_MAX = 70000, /* more than a pipe holds */
  INLINE_BYTES = 2048,
  PATIENCE_MS = 60000,
  SHORT_PATIENCE_MS = 100, /* for a request that may wait for ever, as for a lock or a pipe */
  FIRST_FILE_ID = 20000,   /* of the requests of fs.defs and io.defs */
  LAST_FILE_ID = 21999,
  INTERRUPT_ID = 33000,
  NO_SENDERS_ID = 70,
  USER = 1000,
};

static const string_t names[] = { "a", "b", "c", "d" };
static const string_t paths[] = { "d/a", "a/b", "d/d" };

struct storm
{
  file_t top;
  mach_port_t drain; /* gets the answers for which no thread waits */
  pthread_mutex_t lock;
  file_t opens[OPENS]; /* under the lock */
  atomic_bool is_over;
  atomic_uint succeeded, unanswered;
};

struct worker
{
  struct storm *storm;
  pthread_t thread;
  unsigned seed;
  unsigned patience_ms;   /* for the current step */
  file_t file, directory; /* of the current step; either can be null, or of the other type */
  vm_address_t mapping;   /* or 0 */
  mach_port_t own_port;   /* owns record locks, and gets notices that nobody reads */
};

/* For the wrapper of mach_msg; null in threads that are no workers.  The C library's own threads
   have no such variables, so the wrapper reads this one only for a request to a file.  */
static __thread struct worker *volatile this_worker;

static unsigned
below (struct worker *w, unsigned limit)
{
  return (rand_r (&w->seed) >> 4) % limit;
}

static bool
one_in (struct worker *w, unsigned count)
{
  return below (w, count) == 0;
}

static const char *
any_name (struct worker *w)
{
  return names[below (w, COUNT (names))];
}

static loff_t
any_offset (struct worker *w)
{
  return one_in (w, 3) ? -1 : (loff_t)below (w, MAPPED_BYTES);
}

static unsigned
any_length (struct worker *w)
{
  return below (w, one_in (w, 3) ? DATA_BYTES_MAX : 100);
}

/* ---- requests that are given up */

typeof (mach_msg) __real_mach_msg, __wrap_mach_msg;

mach_msg_return_t
__wrap_mach_msg (mach_msg_header_t *message, mach_msg_option_t option, mach_msg_size_t bytes,
                 mach_msg_size_t room, mach_port_t reply, mach_msg_timeout_t limit_ms,
                 mach_port_t notify)
{
  mach_msg_id_t id = option == (MACH_SEND_MSG | MACH_RCV_MSG) ? message->msgh_id : 0;
  struct worker *w = id >= FIRST_FILE_ID && id <= LAST_FILE_ID ? this_worker : NULL;

  if (!w)
    return __real_mach_msg (message, option, bytes, room, reply, limit_ms, notify);
  if (one_in (w, 6))
    {
      message->msgh_local_port = w->storm->drain;
      __real_mach_msg (message, MACH_SEND_MSG, bytes, 0, MACH_PORT_NULL, 0, notify);
      return MACH_RCV_TIMED_OUT;
    }
  limit_ms = one_in (w, 10) ? below (w, 2) : w->patience_ms;
  mach_msg_return_t result
      = __real_mach_msg (message, option | MACH_RCV_TIMEOUT, bytes, room, reply, limit_ms, notify);
  if (result == MACH_RCV_TIMED_OUT && limit_ms == PATIENCE_MS)
    {
      this_worker = NULL; /* printing is a request, too */
      printf ("request %d got no answer\n", id);
      this_worker = w;
      w->storm->unanswered++;
    }
  return result;
}

static void *
drain_answers (void *argument)
{
  const struct storm *storm = argument;
  union
  {
    mach_msg_header_t head;
    char bytes[2 * INLINE_BYTES];
  } answer;

  for (;;)
    if (mach_msg (&answer.head, MACH_RCV_MSG, 0, sizeof answer, storm->drain, 0, MACH_PORT_NULL)
        == MACH_MSG_SUCCESS)
      mach_msg_destroy (&answer.head);
  return NULL;
}

/* ---- the open files */

static void
drop (mach_port_t right)
{
  if (MACH_PORT_VALID (right))
    mach_port_deallocate (mach_task_self (), right);
}

/* Returns a new reference to RIGHT, or null if its port has died.  */
static mach_port_t
copy_of (mach_port_t right)
{
  if (!MACH_PORT_VALID (right)
      || mach_port_mod_refs (mach_task_self (), right, MACH_PORT_RIGHT_SEND, 1))
    return MACH_PORT_NULL;
  return right;
}

/* Returns a reference to any open file, or null.  Sometimes that is the last reference.  */
static file_t
take_open (struct worker *w)
{
  pthread_mutex_lock (&w->storm->lock);
  file_t *place = &w->storm->opens[below (w, OPENS)], file = *place;
  if (one_in (w, 30))
    *place = MACH_PORT_NULL;
  else
    file = copy_of (file);
  pthread_mutex_unlock (&w->storm->lock);
  return file;
}

/* Takes over FILE, and closes any other file for it.  */
static void
keep_open (struct worker *w, file_t file)
{
  pthread_mutex_lock (&w->storm->lock);
  file_t *place = &w->storm->opens[below (w, OPENS)], old = *place;
  *place = file;
  pthread_mutex_unlock (&w->storm->lock);
  drop (old);
}

/* ---- the steps; each returns the result of its last request */

static kern_return_t
look_up (struct worker *w, file_t start, const char *path, int flags)
{
  retry_type retry;
  string_t rest;
  file_t found;

  if (one_in (w, 8))
    w->patience_ms = SHORT_PATIENCE_MS;
  else
    flags |= HURD_O_NONBLOCK;
  kern_return_t error = dir_lookup (start, path, flags, 0777, &retry, rest, &found);
  if (!error && rest[0] == '\0')
    keep_open (w, found);
  else if (!error)
    drop (found);
  return error;
}

/* A mount's cache answers these.  */
static kern_return_t
open_for_reading (struct worker *w)
{
  const char *path = one_in (w, 6) ? paths[below (w, COUNT (paths))] : any_name (w);

  return look_up (w, w->directory, path, one_in (w, 4) ? 0 : HURD_O_READ);
}

static kern_return_t
open_for_writing (struct worker *w)
{
  int flags = HURD_O_WRITE;

  flags |= one_in (w, 5) ? 0 : HURD_O_READ;
  flags |= one_in (w, 2) ? HURD_O_CREAT : 0;
  flags |= one_in (w, 6) ? HURD_O_TRUNC : 0;
  flags |= one_in (w, 5) ? HURD_O_APPEND : 0;
  flags |= one_in (w, 5) ? HURD_O_NOTRANS : 0;
  return look_up (w, w->directory, any_name (w), flags);
}

static kern_return_t
open_again (struct worker *w)
{
  static const string_t itself;

  return look_up (w, w->file, itself, 1 + below (w, HURD_O_READ | HURD_O_WRITE | HURD_O_EXEC));
}

static kern_return_t
open_without_name (struct worker *w)
{
  uid_t id = USER + below (w, 2);
  kern_return_t error;
  file_t file;

  if (one_in (w, 5))
    error = dir_mkfile (w->directory, HURD_O_READ | HURD_O_WRITE, 0777, &file);
  else if (one_in (w, 2))
    error = io_duplicate (w->file, &file);
  else
    error = io_restrict_auth (w->file, &file, &id, 1, &id, 1);
  if (!error)
    keep_open (w, file);
  return error;
}

/* A mount gathers writes that follow each other.  */
static kern_return_t
write_data (struct worker *w)
{
  static const char data[DATA_BYTES_MAX] = "data";
  loff_t offset = any_offset (w);
  kern_return_t error = 0;
  vm_size_t written;

  for (int left = one_in (w, 3) ? 6 : 1; left > 0; left--)
    error = io_write (w->file, data, any_length (w), offset, &written);
  return error;
}

/* The server is the pager of this request's memory.  */
static kern_return_t
write_mapping (struct worker *w)
{
  vm_size_t written, bytes = round_page (1 + below (w, MAPPED_BYTES));

  if (!w->mapping)
    return KERN_INVALID_ADDRESS;
  return io_write (w->file, (char *)w->mapping, bytes, any_offset (w), &written);
}

static kern_return_t
read_data (struct worker *w)
{
  char buffer[INLINE_BYTES], *data = buffer;
  mach_msg_type_number_t bytes = sizeof buffer;
  int entries;
  kern_return_t error = one_in (w, 4)
                            ? dir_readdir (w->directory, &data, &bytes, 0, -1, 0, &entries)
                            : io_read (w->file, &data, &bytes, any_offset (w), any_length (w));

  if (!error && data != buffer)
    vm_deallocate (mach_task_self (), (vm_address_t)data, bytes);
  return error;
}

static kern_return_t
set_size (struct worker *w)
{
  return file_set_size (w->file, MAPPED_BYTES / 2 + below (w, 2 * MAPPED_BYTES));
}

static kern_return_t
map_file (struct worker *w)
{
  mach_port_t readable, writable;
  kern_return_t error = io_map (w->file, &readable, &writable);

  if (error)
    return error;
  vm_prot_t protection = VM_PROT_READ | (writable ? VM_PROT_WRITE : 0);
  if (w->mapping)
    vm_deallocate (mach_task_self (), w->mapping, MAPPED_BYTES);
  if (one_in (w, 4)
      || vm_map (mach_task_self (), &w->mapping, MAPPED_BYTES, 0, TRUE,
                 writable ? writable : readable, 0, one_in (w, 5), protection, protection,
                 VM_INHERIT_NONE))
    w->mapping = 0;
  drop (readable);
  drop (writable);
  return 0;
}

static kern_return_t
touch_mapping (struct worker *w)
{
  char byte = 1, *place = (char *)(w->mapping + below (w, MAPPED_BYTES));

  if (!w->mapping)
    return KERN_INVALID_ADDRESS;
  return one_in (w, 2) ? mach_memory_copy (place, &byte, 1) : mach_memory_copy (&byte, place, 1);
}

static kern_return_t
change_name (struct worker *w)
{
  const char *name = any_name (w);

  switch (below (w, 4))
    {
    case 0:
      return dir_unlink (w->directory, name);
    case 1:
      return one_in (w, 4) ? dir_mkdir (w->directory, name, 0777) : dir_rmdir (w->directory, name);
    case 2:
      return dir_link (w->directory, w->file, name, one_in (w, 2));
    default:
      return dir_rename (w->directory, name, one_in (w, 2) ? w->storm->top : w->file, any_name (w),
                         one_in (w, 2));
    }
}

static kern_return_t
use_attributes (struct worker *w)
{
  io_statbuf_t status;
  loff_t position;

  switch (below (w, 5))
    {
    case 0:
      return file_chmod (w->file, one_in (w, 5) ? 0500 : 0777);
    case 1:
      return io_seek (w->file, below (w, 100), below (w, SEEK_END + 1), &position);
    case 2:
      return io_set_some_openmodes (w->file, HURD_O_APPEND);
    default:
      return io_stat (w->file, &status);
    }
}

static kern_return_t
sync_file (struct worker *w)
{
  return (one_in (w, 4) ? file_syncfs : file_sync) (w->file, one_in (w, 2), FALSE);
}

static kern_return_t
lock_file (struct worker *w)
{
  static const int kinds[]
      = { HURD_LOCK_SH, HURD_LOCK_EX, HURD_LOCK_EX | HURD_LOCK_NB, HURD_LOCK_UN };

  if (one_in (w, 2))
    return file_lock (w->file, kinds[below (w, COUNT (kinds))]);
  if (one_in (w, 2))
    io_get_conch (w->file);
  return io_release_conch (w->file);
}

static kern_return_t
lock_range (struct worker *w)
{
  static const int commands[] = { HURD_F_GETLK64, HURD_F_SETLK64, HURD_F_SETLKW64 };
  static const int types[] = { HURD_F_RDLCK, HURD_F_WRLCK, HURD_F_UNLCK };
  flock_t lock = { .l_type = types[below (w, COUNT (types))],
                   .l_start = below (w, 4),
                   .l_len = below (w, 3) };

  if (one_in (w, 5))
    {
      mach_port_destroy (mach_task_self (), w->own_port);
      w->own_port = mach_reply_port ();
    }
  return file_record_lock (w->file, commands[below (w, COUNT (commands))], &lock,
                           one_in (w, 3) ? MACH_PORT_NULL : w->own_port, MACH_MSG_TYPE_MAKE_SEND);
}

static kern_return_t
watch_changes (struct worker *w)
{
  return one_in (w, 2) ? file_notice_changes (w->file, w->own_port, MACH_MSG_TYPE_MAKE_SEND)
                       : dir_notice_changes (w->directory, w->own_port, MACH_MSG_TYPE_MAKE_SEND);
}

static kern_return_t
get_other_ports (struct worker *w)
{
  mach_port_t first = MACH_PORT_NULL, second = MACH_PORT_NULL;
  ino64_t number;
  kern_return_t error = one_in (w, 2)   ? io_identity (w->file, &first, &second, &number)
                        : one_in (w, 2) ? file_getlinknode (w->file, &first)
                                        : ifsock_getsockaddr (w->file, &first);

  drop (first);
  drop (second);
  return error;
}

static kern_return_t
set_translator (struct worker *w)
{
#define WORDS(text) { text, sizeof text }
  static const struct
  {
    const char *words;
    size_t bytes;
  } translators[] = { { "", 0 },
                      WORDS ("/hurd/symlink\0b"),
                      WORDS ("/hurd/fifo"),
                      WORDS ("/hurd/ifsock"),
                      WORDS ("/bin/false") };
  unsigned i = one_in (w, 4) ? below (w, COUNT (translators)) : 0;

  return file_set_translator (w->file, FS_TRANS_SET, one_in (w, 2) ? FS_TRANS_SET : 0, 0,
                              translators[i].words, translators[i].bytes, MACH_PORT_NULL,
                              MACH_MSG_TYPE_COPY_SEND);
}

static kern_return_t
send_header (struct worker *w)
{
  mach_msg_header_t head = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, 0),
                             .msgh_remote_port = w->file,
                             .msgh_id = one_in (w, 3) ? NO_SENDERS_ID : INTERRUPT_ID };

  return mach_msg (&head, MACH_SEND_MSG, sizeof head, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

enum { WEIGHT_MAX = 4 };

static const struct step
{
  kern_return_t (*run) (struct worker *w);
  unsigned weight, patience_ms;
} steps[] = {
  { open_for_reading, 3, PATIENCE_MS }, { open_for_writing, 4, PATIENCE_MS },
  { open_again, 1, PATIENCE_MS },       { open_without_name, 2, PATIENCE_MS },
  { write_data, 3, SHORT_PATIENCE_MS }, { write_mapping, 2, SHORT_PATIENCE_MS },
  { read_data, 4, SHORT_PATIENCE_MS },  { set_size, 1, PATIENCE_MS },
  { map_file, 3, PATIENCE_MS },         { touch_mapping, 3, PATIENCE_MS },
  { change_name, 4, PATIENCE_MS },      { use_attributes, 3, PATIENCE_MS },
  { sync_file, 1, PATIENCE_MS },        { lock_file, 2, SHORT_PATIENCE_MS },
  { lock_range, 2, SHORT_PATIENCE_MS }, { watch_changes, 1, PATIENCE_MS },
  { get_other_ports, 2, PATIENCE_MS },  { set_translator, 1, PATIENCE_MS },
  { send_header, 1, PATIENCE_MS },
};

static void *
work (void *argument)
{
  struct worker *w = this_worker = argument;

  while (!w->storm->is_over)
    {
      const struct step *step = &steps[below (w, COUNT (steps))];

      if (below (w, WEIGHT_MAX) >= step->weight)
        continue;
      w->patience_ms = step->patience_ms;
      w->file = take_open (w);
      w->directory = one_in (w, 4) ? take_open (w) : copy_of (w->storm->top);
      w->storm->succeeded += step->run (w) == KERN_SUCCESS;
      drop (w->file);
      drop (w->directory);
    }
  return NULL;
}

static void
run_storm (struct storm *storm, unsigned seconds, unsigned seed, bool is_killed)
{
  struct worker workers[THREADS];
  pthread_t drainer;

  if (pthread_create (&drainer, NULL, drain_answers, storm))
    abort ();
  for (int i = 0; i < THREADS; i++)
    {
      workers[i] = (struct worker){ .storm = storm,
                                    .seed = rand_r (&seed),
                                    .own_port = mach_reply_port () };
      if (pthread_create (&workers[i].thread, NULL, work, &workers[i]))
        abort ();
    }
  sleep (seconds);
  while (storm->succeeded < SUCCESSES_MIN && !storm->unanswered)
    usleep (SHORT_PATIENCE_MS * 1000);
  if (is_killed)
    raise (SIGKILL);
  storm->is_over = true;
  for (int i = 0; i < THREADS; i++)
    pthread_join (workers[i].thread, NULL);
  printf ("%u succeeded, %u unanswered\n", storm->succeeded, storm->unanswered);
}

static void
remove_files (file_t directory)
{
  retry_type retry;
  string_t rest;
  file_t inner;

  for (size_t i = 0; i < COUNT (names); i++)
    if (dir_unlink (directory, names[i])
        && !dir_lookup (directory, names[i], HURD_O_NOTRANS, 0, &retry, rest, &inner))
      {
        remove_files (inner);
        drop (inner);
        dir_rmdir (directory, names[i]);
      }
}

int
main (int argc, char **argv)
{
  static struct storm storm = { .lock = PTHREAD_MUTEX_INITIALIZER };

  if (argc != 2 && argc != 4 && argc != 5)
    return 2;
  storm.top = file_name_lookup (argv[1], 0, 0);
  storm.drain = mach_reply_port ();
  if (storm.top == MACH_PORT_NULL)
    {
      perror (argv[1]);
      return 1;
    }
  if (argc == 2)
    remove_files (storm.top);
  else
    run_storm (&storm, atoi (argv[2]), strtoul (argv[3], NULL, 10), argc == 5);
  return storm.unanswered > 0;
}
