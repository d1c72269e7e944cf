/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A server puts a request aside if its memory comes late.  No data gets lost by that.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/io.h>
#include <string.h>
#include <sys/mman.h>
#include "core/pages/many.h"
#include "mach/farewell.h"
#include "../write_request.h"
#include "check.h"
#include "false_kernel.h"

enum { PAGE = 4096, PUT_ASIDE_MS = 200, ANSWER_MS = 10000 };

static int
new_file (off_t bytes)
{
  int fd = open ("/tmp", O_TMPFILE | O_RDWR, 0600);

  ftruncate (fd, bytes);
  return fd;
}

/* ---- A kernel's page comes late, and another message follows it.  */

struct late_return
{
  int fd;
  mach_port_t object, control; /* of the file, and of the false kernel */
  mach_port_t page_control;    /* supplies the returned page */
};

/* Sends the first COUNT of ITEMS to OBJECT.  The first item is a right.  */
static void
tell (mach_port_t object, mach_msg_id_t id, mach_port_t reply, const struct item *items, int count)
{
  struct
  {
    mach_msg_header_t head;
    struct item items[5];
  } message = { { .msgh_bits = (count > 0 ? MACH_MSGH_BITS_COMPLEX : 0)
                               | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND,
                                                 reply ? MACH_MSG_TYPE_MAKE_SEND_ONCE : 0),
                  .msgh_remote_port = object,
                  .msgh_local_port = reply,
                  .msgh_id = id } };

  for (int i = 0; i < count; i++)
    message.items[i] = items[i];
  mach_msg (&message.head, MACH_SEND_MSG, sizeof message.head + count * sizeof *items, 0, 0, 0, 0);
}

static void
return_page (mach_port_t object, mach_port_t control, const char *page, mach_port_t reply)
{
  struct item items[] = {
    item (MACH_MSG_TYPE_COPY_SEND, control),
    item (MACH_MSG_TYPE_INTEGER_64, 0),
    { { .msgt_name = MACH_MSG_TYPE_BYTE, .msgt_size = 8, .msgt_number = PAGE, .msgt_longform = 1 },
      (uintptr_t)page },
    item (MACH_MSG_TYPE_BOOLEAN, TRUE),  /* dirty */
    item (MACH_MSG_TYPE_BOOLEAN, FALSE), /* the kernel keeps no copy */
  };

  tell (object, ID_MEMORY_OBJECT_DATA_RETURN, reply, items, sizeof items / sizeof *items);
}

/* A false kernel returns zeroes for a page that begins with 'f'.  They have a silent pager.  */
static struct late_return
return_late (void)
{
  struct late_return late = { .fd = new_file (PAGE) };

  pwrite (late.fd, "f", 1, 0);
  io_map (getdport (late.fd), &late.object, &late.object);
  late.control = take_first_page (late.object, VM_PROT_DEFAULT);
  return_page (late.object, late.control, map_silent (silent_port (), &late.page_control),
               MACH_PORT_NULL);
  return late;
}

/* After a late page, the server puts all requests with memory aside for a while.  */
static void
test_end_of_mapping (void)
{
  enum { ROUNDS = 10, BYTES = 20 * PAGE };
  static char wanted[BYTES], got[BYTES];
  mach_port_t reply = silent_port (), control;
  int target = new_file (0), kept = 0;
  struct message answer;

  memset (wanted, 'x', BYTES);
  ask_write (getdport (target), map_silent (silent_port (), &control), PAGE, reply);
  struct late_return late = return_late ();
  bool waits = !receive (reply, &answer, PUT_ASIDE_MS);
  for (int round = 0; round < ROUNDS; round++)
    {
      int fd = new_file (BYTES);

      munmap (memcpy (mmap (NULL, BYTES, PROT_WRITE, MAP_SHARED, fd, 0), wanted, BYTES), BYTES);
      kept += pread (fd, got, BYTES, 0) == BYTES && memcmp (got, wanted, BYTES) == 0;
      close (fd);
    }
  check (waits && kept == ROUNDS, "munmap keeps the changes beside a slow write", "%d of %d times",
         kept, ROUNDS);
  supply_zeroes (control);
  supply_zeroes (late.page_control);
}

/* Sends the message ID behind a late page.  It has COUNT rights: the kernel's control port, and
   another port.  */
static void
test_follower (mach_msg_id_t id, int count, mach_msg_type_name_t disposition, const char *name)
{
  struct late_return late = return_late ();
  struct item rights[] = { item (disposition, late.control), item (disposition, silent_port ()) };
  mach_port_t reply = silent_port ();
  struct message answer;
  char byte = 'f';

  tell (late.object, id, reply, rights, count);
  bool waits = !receive (reply, &answer, PUT_ASIDE_MS);
  supply_zeroes (late.page_control);
  bool is_answered = waits && receive (reply, &answer, ANSWER_MS)
                     && ((mig_reply_header_t *)&answer)->RetCode == KERN_SUCCESS;
  check (is_answered && pread (late.fd, &byte, 1, 0) == 1 && byte == 0, name,
         "waits %d, is answered %d, byte %d", waits, is_answered, byte);
}

/* The same, but the page never comes.  The file must not show its older version then.  */
static void
test_patience (mach_msg_id_t id, int count, mach_msg_type_name_t disposition, const char *name)
{
  struct late_return late = return_late ();
  struct item rights[] = { item (disposition, late.control), item (disposition, silent_port ()) };
  mach_port_t reply = silent_port ();
  struct message answer;

  tell (late.object, id, reply, rights, count);
  check (receive (reply, &answer, ANSWER_MS), name, "no answer");
  check (fsync (late.fd) == -1 && errno == EIO, "... and the loss of the page is reported",
         "errno %d", errno);
}

/* The returned page's pager has ended its object, so the server's first touch fails.  */
static void
test_faulting_return (void)
{
  int fd = new_file (PAGE);
  mach_port_t object, page_control;
  char *page = map_silent (silent_port (), &page_control);

  memory_object_destroy (page_control, KERN_MEMORY_ERROR);
  io_map (getdport (fd), &object, &object);
  mach_port_t control = take_first_page (object, VM_PROT_DEFAULT);
  struct item rights[] = { item (MACH_MSG_TYPE_MOVE_RECEIVE, control),
                           item (MACH_MSG_TYPE_MOVE_RECEIVE, silent_port ()) };
  mach_port_t reply = silent_port ();
  struct message answer;

  return_page (object, control, page, MACH_PORT_NULL);
  tell (object, ID_MEMORY_OBJECT_TERMINATE, reply, rights, 2);
  receive (reply, &answer, ANSWER_MS);
  check (fsync (fd) == -1 && errno == EIO, "a returned page that faults is reported as lost",
         "errno %d", errno);
}

/* ---- More requests wait for their memory than the server has threads.  */

enum { REQUESTS = 150, WRITE_BYTES = 2 * PAGE };

struct copy
{
  vm_address_t from, to;
};

static void *
copy_page (void *argument)
{
  struct copy *copy = argument;

  vm_copy (mach_task_self (), copy->from, PAGE, copy->to);
  return NULL;
}

/* vm_copy keeps its source busy while it waits for its target.  That page is anonymous, as a true
   kernel's is.  */
static void
test_busy_page (void)
{
  mach_port_t pager = silent_port (), reply = silent_port (), kernel = silent_port ();
  char *page = mmap (NULL, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  struct copy copy = { .from = (vm_address_t)memset (page, 1, PAGE) };
  mach_port_t file = getdport (new_file (0)), control;
  struct message message;
  pthread_t thread;

  vm_map (mach_task_self (), &copy.to, PAGE, 0, TRUE, pager, 0, FALSE, VM_PROT_DEFAULT,
          VM_PROT_DEFAULT, VM_INHERIT_NONE);
  receive (pager, &message, ANSWER_MS);
  control = message.right.name;
  memory_object_ready (control, FALSE, MEMORY_OBJECT_COPY_DELAY);
  pthread_create (&thread, NULL, copy_page, &copy);
  receive (pager, &message, ANSWER_MS);
  return_page (file, kernel, page, reply);
  bool waits = !receive (reply, &message, PUT_ASIDE_MS);
  for (int i = 1; i < REQUESTS; i++)
    return_page (file, kernel, page, MACH_PORT_NULL);
  check (waits && receive (reply, &message, ANSWER_MS),
         "a false kernel's busy pages do not keep the server's threads", "waits %d", waits);
  supply_zeroes (control);
  pthread_join (thread, NULL);
}

struct slow_write
{
  int fd;
  char *buffer;
  mach_port_t control; /* supplies the second page */
  int error;
};

/* Only the second page of the buffer is silent, because write itself touches the first.  */
static void
map_buffer (struct slow_write *own)
{
  mach_port_t pager = silent_port ();
  vm_address_t second;

  map_shared (pager, MEMORY_OBJECT_COPY_DELAY, &own->control);
  own->buffer = mmap (NULL, WRITE_BYTES, PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  second = (vm_address_t)own->buffer + PAGE;
  vm_deallocate (mach_task_self (), second, PAGE);
  vm_map (mach_task_self (), &second, PAGE, 0, FALSE, pager, 0, TRUE, VM_PROT_READ, VM_PROT_ALL,
          VM_INHERIT_COPY);
}

static void *
write_buffer (void *argument)
{
  struct slow_write *own = argument;

  own->error = write (own->fd, own->buffer, WRITE_BYTES) == WRITE_BYTES ? 0 : errno;
  return NULL;
}

static void
test_many_writes (void)
{
  static struct slow_write writes[REQUESTS];
  pthread_t threads[REQUESTS];
  int fd = new_file (0), failed = 0, error = 0;

  for (int i = 0; i < REQUESTS; i++)
    {
      writes[i].fd = fd;
      map_buffer (&writes[i]);
    }
  for (int i = 0; i < REQUESTS; i++)
    pthread_create (&threads[i], NULL, write_buffer, &writes[i]);
  sleep (1);
  for (int i = 0; i < REQUESTS; i++)
    supply_zeroes (writes[i].control);
  for (int i = 0; i < REQUESTS; i++)
    {
      pthread_join (threads[i], NULL);
      failed += writes[i].error != 0;
      error = writes[i].error ?: error;
    }
  check (failed == 0 && lseek (fd, 0, SEEK_END) == REQUESTS * WRITE_BYTES,
         "each of many writes from slow memory happens once", "%d failed, errno %d", failed, error);
}

/* ---- Memory that is there at once costs no thread.  This program is the server here.  */

static __thread int threads_started, locks_before_pause;

typeof (pthread_create) __real_pthread_create, __wrap_pthread_create;
typeof (pthread_mutex_lock) __real_pthread_mutex_lock, __wrap_pthread_mutex_lock;

int
__wrap_pthread_create (pthread_t *thread, const pthread_attr_t *attributes, void *(*run) (void *),
                       void *argument)
{
  threads_started++;
  return __real_pthread_create (thread, attributes, run, argument);
}

/* The pause stands for other threads that have the lock.  */
int
__wrap_pthread_mutex_lock (pthread_mutex_t *mutex)
{
  if (locks_before_pause > 0 && --locks_before_pause == 0)
    usleep (PUT_ASIDE_MS * 1000);
  return __real_pthread_mutex_lock (mutex);
}

/* Returns how many threads a server starts for the next request to PORT.  */
static int
threads_for_request (mach_port_t port)
{
  struct message request;

  threads_started = 0;
  if (!receive (port, &request, ANSWER_MS))
    return -1;
  if (mach_msg_request_is_here (&request.head, NULL))
    mach_msg_destroy (&request.head);
  return threads_started;
}

static int
threads_for_write (const char *page)
{
  mach_port_t file = silent_port ();

  ask_write (file, page, PAGE, silent_port ());
  return threads_for_request (file);
}

static int
threads_for_return (const char *page)
{
  mach_port_t object = silent_port ();

  return_page (object, silent_port (), page, MACH_PORT_NULL);
  return threads_for_request (object);
}

static void
test_threads (void)
{
  char *page = mmap (NULL, PAGE, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  mach_port_t controls[2];

  /* The first touch starts the watch.  It can also be slow, because its code is not yet mapped.  */
  for (int ms = 0; ms < ANSWER_MS && threads_for_write (page) != 0; ms += PUT_ASIDE_MS)
    usleep (PUT_ASIDE_MS * 1000);
  locks_before_pause = 2; /* a touch takes the lock at its beginning and at its end */
  mach_memory_claim (page, PAGE);
  bool has_paused = locks_before_pause == 0;
  int writes = threads_for_write (page);
  check (has_paused && writes == 0,
         "a server that has only waited for its lock puts no request aside", "%d threads", writes);
  threads_for_write (map_silent (silent_port (), &controls[0]));
  writes = threads_for_write (page);
  int returns = threads_for_return (page);
  check (writes == 1 && returns == 0,
         "after a slow write, writes get threads, but returned pages do not", "%d and %d threads",
         writes, returns);
  threads_for_return (map_silent (silent_port (), &controls[1]));
  returns = threads_for_return (page);
  check (returns == 1, "after a slow returned page, those get threads too", "%d threads", returns);
  supply_zeroes (controls[0]);
  supply_zeroes (controls[1]);
}

int
main (void)
{
  test_faulting_return ();
  test_end_of_mapping ();
  test_follower (ID_MEMORY_OBJECT_TERMINATE, 2, MACH_MSG_TYPE_MOVE_RECEIVE,
                 "a kernel's end waits for its returned page");
  test_follower (FAREWELL_ID, 1, MACH_MSG_TYPE_COPY_SEND, "so does netmsg's farewell");
  test_follower (PAGES_ARE_FOR_MANY, 0, 0, "so does the question whether the pages have arrived");
  test_patience (ID_MEMORY_OBJECT_TERMINATE, 2, MACH_MSG_TYPE_MOVE_RECEIVE,
                 "receive rights do not wait for ever behind a silent page");
  test_patience (PAGES_ARE_FOR_MANY, 0, 0, "nor does that question");
  test_busy_page ();
  test_many_writes ();
  test_threads ();
  return check_result ("posix-late-memory");
}
