/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A second server, whose standard error has no reader, loses a cache and reports that.  A client
   leaves while its change waits for that cache.  Other caches end while they have borrowed a
   file.  A cache that only reads asks a small file system for all that it can get.  Two new
   translators of one node wait for the same cache.  A cache's clock runs at another pace.  */
#include "check.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <mach.h>

#include "core/cache/promise_types.h"
#include "start_translator.h"

enum { WAIT_MS = 10000, PAUSE_MS = 20 };
enum { ITEMS_MAX = 8, ANSWER_BYTES = 32 << 10, DIR_MKDIR = 20020 };
enum { ITEM_PORT = 1, ITEM_GRANTED = 7 }; /* in the answer to promise_lookup */
enum { READER_OPENS = 300, READER_NAMES = 1000 };

struct item
{
  mach_msg_type_t type;
  uint64_t value;
};

static struct
{
  mach_msg_header_t header;
  struct item items[ITEMS_MAX];
  char rest[ANSWER_BYTES];
} message;

static fsys_t second_control;
static file_t second_root;
static mach_port_t cache;
static error_t prepared;

static struct item
item (unsigned name, unsigned bits, unsigned count, uint64_t value)
{
  return (struct item){
    { .msgt_name = name, .msgt_size = bits, .msgt_number = count, .msgt_inline = TRUE }, value
  };
}

/* Sends the first COUNT items of MESSAGE to FILE.  MESSAGE gets the answer.  */
static error_t
call (file_t file, mach_msg_id_t id, mach_msg_bits_t complex, unsigned count)
{
  message.header = (mach_msg_header_t){
    .msgh_bits = complex | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_remote_port = file,
    .msgh_local_port = mig_get_reply_port (),
    .msgh_id = id,
  };
  return mach_msg (&message.header, MACH_SEND_MSG | MACH_RCV_MSG | MACH_RCV_TIMEOUT,
                   sizeof message.header + count * sizeof (struct item), sizeof message,
                   mig_get_reply_port (), WAIT_MS, MACH_PORT_NULL)
             ?: (error_t)message.items[0].value;
}

/* MESSAGE gets the next message of PORT.  */
static error_t
receive (mach_port_t port)
{
  return mach_msg (&message.header, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof message, port,
                   WAIT_MS, MACH_PORT_NULL);
}

/* Poses as a cache of MACHINE that never answers.  Item 1 of MESSAGE gets the cache's number.  */
static error_t
begin_cache (uint64_t machine)
{
  cache = mach_reply_port ();
  message.items[0] = item (MACH_MSG_TYPE_MAKE_SEND, 64, 1, cache);
  message.items[1] = item (MACH_MSG_TYPE_INTEGER_64, 64, 1, machine);
  return call (second_root, PROMISE_BEGIN, MACH_MSGH_BITS_COMPLEX, 2);
}

/* Looks up NAME, of at most 7 bytes, for the cache NUMBER.  */
static error_t
ask_for (struct item number, const char *name)
{
  message.items[0] = number;
  message.items[1] = item (MACH_MSG_TYPE_INTEGER_32, 32, 1, HURD_O_READ);
  message.items[2] = item (MACH_MSG_TYPE_INTEGER_32, 32, 1, 0);
  message.items[3] = item (MACH_MSG_TYPE_STRING_C, 8, strlen (name) + 1, 0);
  strcpy ((char *)&message.items[3].value, name);
  return call (second_root, PROMISE_LOOKUP, 0, 4);
}

/* Gets the promise that there is no file "f".  */
static error_t
take_promise (void)
{
  return begin_cache (1) ?: ask_for (message.items[1], "f");
}

/* Asks for a directory "f", and destroys the reply port as the end of a process does.  The recall
   shows that the request waits.  */
static error_t
ask_and_leave (void)
{
  mach_port_t reply = mach_reply_port ();
  struct
  {
    mach_msg_header_t header;
    mach_msg_type_t name_type;
    string_t name;
    struct item mode;
  } request = {
    { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
      .msgh_remote_port = second_root,
      .msgh_local_port = reply,
      .msgh_id = DIR_MKDIR },
    item (MACH_MSG_TYPE_STRING_C, 8, sizeof (string_t), 0).type,
    "f",
    item (MACH_MSG_TYPE_INTEGER_32, 32, 1, 0755),
  };

  mach_msg (&request.header, MACH_SEND_MSG, sizeof request, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  error_t error = receive (cache);
  mach_port_destroy (mach_task_self (), reply);
  return error;
}

/* Returns the promise that the cache NUMBER has on NODE.  */
static error_t
give_back (struct item number, uint64_t node, uint64_t stamp)
{
  message.header = (mach_msg_header_t){ .msgh_bits = MACH_MSG_TYPE_COPY_SEND,
                                        .msgh_remote_port = second_root,
                                        .msgh_id = PROMISE_RETURNED };
  message.items[0] = number;
  message.items[1] = item (MACH_MSG_TYPE_INTEGER_64, 64, 1, node);
  message.items[2] = item (MACH_MSG_TYPE_INTEGER_64, 64, 1, stamp);
  return mach_msg (&message.header, MACH_SEND_MSG, sizeof message.header + 3 * sizeof (struct item),
                   0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

static error_t
end_cache (struct item number)
{
  return give_back (number, PROMISE_EVERYTHING, PROMISE_EVERYTHING);
}

/* Borrows FILE for a new cache of MACHINE, and stores the cache's *NUMBER.  Item 2 of MESSAGE gets
   the loan's stamp.  */
static error_t
borrow (file_t file, uint64_t machine, struct item *number)
{
  error_t error = begin_cache (machine);

  message.items[0] = *number = message.items[1];
  message.items[1] = item (MACH_MSG_TYPE_COPY_SEND, 64, 1, file);
  error = error ?: call (second_root, PROMISE_BORROW, MACH_MSGH_BITS_COMPLEX, 2);
  return error ?: message.items[2].value == 0 ? HURD_EBUSY : 0;
}

/* Borrows FILE for a new cache of MACHINE, which then ends without a promise_write.  */
static error_t
lose_loan (file_t file, uint64_t machine)
{
  struct item number;

  return borrow (file, machine, &number) ?: end_cache (number);
}

/* Returns 0 if the server does not tell.  */
static int64_t
modified_ns (file_t file)
{
  io_statbuf_t status = {};

  io_stat (file, &status);
  return status.st_mtim.tv_sec * 1000000000 + status.st_mtim.tv_nsec;
}

/* Another file changes during the loan of the new file NAME.  Returns whether a promise_write with
   AGE_US and AFTER_US gives NAME at least that time.  */
static bool
is_dated_after_other (const char *name, uint64_t age_us, uint64_t after_us)
{
  file_t file = file_open (second_root, name, HURD_O_WRITE | HURD_O_CREAT, 0600);
  file_t other = file_open (second_root, "stamp", HURD_O_WRITE | HURD_O_CREAT, 0600);
  struct item number;
  vm_size_t written;
  error_t error = borrow (file, 5, &number);
  uint64_t numbers[] = { number.value, message.items[2].value, 0, false, age_us, after_us };
  unsigned count = 0;

  for (; count < sizeof numbers / sizeof *numbers; count++)
    message.items[count] = item (MACH_MSG_TYPE_INTEGER_64, 64, 1, numbers[count]);
  message.items[count] = item (MACH_MSG_TYPE_CHAR, 8, 1, 'x');
  message.items[count++].type.msgt_longform = TRUE;
  usleep (PAUSE_MS * 1000);
  error = error ?: io_write (other, "x", 1, 0, &written) ?: call (file, PROMISE_WRITE, 0, count);
  end_cache (number);
  bool is_after = !error && modified_ns (other) > 0 && modified_ns (file) >= modified_ns (other);
  file_close (file);
  file_close (other);
  return is_after;
}

static void
test_time_of_write (void)
{
  enum { LONG_US = 60000000, PART_OF_TICK_US = 9999 };

  check_equal ("a gathered write is not too old if the server's clock has stood still",
               is_dated_after_other ("paused", LONG_US, LONG_US), true);
  check_equal ("... and is not dated back by a part of a tick",
               is_dated_after_other ("recent", PART_OF_TICK_US, 0), true);
}

static void
test_lost_loan (void)
{
  file_t file = MACH_PORT_NULL, duplicate = MACH_PORT_NULL, other = MACH_PORT_NULL;
  retry_type retry;
  string_t name;

  CHECK_OK ("a cache ends while it has borrowed a file",
            dir_lookup (second_root, "lent", HURD_O_WRITE | HURD_O_CREAT, 0600, &retry, name, &file)
                ?: dir_lookup (second_root, "lent", HURD_O_WRITE, 0, &retry, name, &other)
                ?: io_duplicate (file, &duplicate) ?: lose_loan (file, 2));
  CHECK_OK ("another open of that file has lost no write", file_sync (other, 1, 0));
  check_equal ("fsync of the lent open file tells of the loss", file_sync (duplicate, 1, 0),
               HURD_EIO);
  CHECK_OK ("... once", file_sync (file, 1, 0));
  mach_port_deallocate (mach_task_self (), file);
  mach_port_deallocate (mach_task_self (), duplicate);
  mach_port_deallocate (mach_task_self (), other);
}

static long
used_percent (void)
{
  fsys_statfsbuf_t disk = { .f_blocks = 1 };

  file_statfs (second_root, &disk);
  return 100 - disk.f_bfree * 100 / disk.f_blocks;
}

static bool
is_promised (struct item number, const char *name)
{
  ask_for (number, name);
  mach_port_deallocate (mach_task_self (), message.items[ITEM_PORT].value);
  return (int)message.items[ITEM_GRANTED].value;
}

/* Waits until the cache NUMBER gets a promise for NAME.  For a moment after a change, the server
   gives none.  */
static bool
await_promise (struct item number, const char *name)
{
  for (int ms = 0; ms < WAIT_MS; ms += PAUSE_MS)
    {
      if (is_promised (number, name))
        return true;
      usleep (PAUSE_MS * 1000);
    }
  return false;
}

static file_t translated;

static error_t
set_translator (mach_port_t translator)
{
  return file_set_translator (translated, 0, HURD_FS_TRANS_SET, 0, NULL, 0, translator,
                              MACH_MSG_TYPE_MAKE_SEND);
}

static void *
replace_translator (void *unused)
{
  return (void *)(long)set_translator (mach_reply_port ());
}

/* Gets a promise for the entries of the directory NAME.  Stores the cache's *NUMBER.  */
static error_t
cache_directory (const char *name, struct item *number)
{
  error_t error = begin_cache (4);
  file_t directory = file_open (second_root, name, HURD_O_READ, 0);
  data_t entries = message.rest;
  mach_msg_type_number_t bytes = sizeof message.rest;
  int count;

  *number = message.items[1];
  if (!error && !await_promise (*number, name))
    error = HURD_ETIMEDOUT;
  error = error ?: dir_readdir (directory, &entries, &bytes, 0, -1, 0, &count);
  file_close (directory);
  return error;
}

/* Two requests have asked the old translator to end.  Meanwhile a cache lists the directory, so
   both must wait again.  */
static void
test_two_translators (void)
{
  enum { REQUESTS = 2 };
  mach_port_t old = mach_reply_port ();
  mig_reply_header_t answers[REQUESTS];
  pthread_t threads[REQUESTS];
  struct item number = {};
  int successes = 0, refusals = 0;

  dir_mkdir (second_root, "listed", 0755);
  translated = file_open (second_root, "listed/node", HURD_O_CREAT, 0600);
  error_t error = set_translator (old);
  for (int i = 0; i < REQUESTS; i++)
    {
      pthread_create (&threads[i], NULL, replace_translator, NULL);
      error = error ?: receive (old);
      mig_reply_setup (&message.header, &answers[i].Head);
      answers[i].RetCode = 0;
    }
  error = error ?: cache_directory ("listed", &number);
  for (int i = 0; i < REQUESTS; i++)
    mach_msg (&answers[i].Head, MACH_SEND_MSG, sizeof answers[i], 0, MACH_PORT_NULL, 0,
              MACH_PORT_NULL);
  CHECK_OK ("two new translators wait for a cache", error ?: receive (cache) ?: end_cache (number));
  for (int i = 0; i < REQUESTS; i++)
    {
      void *result;
      pthread_join (threads[i], &result);
      successes += !result;
      refusals += (long)result == HURD_EBUSY;
    }
  CHECK ("... and the second does not replace the first", successes == 1 && refusals == 1);
  file_close (translated);
}

/* Renames a file, and then wakes the cache by a message with the id 0.  */
static void *
rename_file (void *unused)
{
  mach_msg_header_t done = { .msgh_bits = MACH_MSG_TYPE_MAKE_SEND, .msgh_remote_port = cache };

  if (dir_rename (second_root, "old", second_root, "new", 0) == 0)
    mach_msg (&done, MACH_SEND_MSG, sizeof done, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
  return NULL;
}

/* A cache answers each recall late, and asks for both names of a rename again.  */
static void
test_slow_cache (void)
{
  enum { LATE_US = 550000, RECALLS = 4 }; /* two names and two files */
  int recalls = 0;
  pthread_t thread;

  make_file (second_root, "old", "");
  make_file (second_root, "new", "");
  begin_cache (6);
  struct item number = message.items[1];
  await_promise (number, "old");
  await_promise (number, "new");
  pthread_create (&thread, NULL, rename_file, NULL);
  while (receive (cache) == 0 && message.header.msgh_id != 0 && ++recalls <= RECALLS)
    {
      uint64_t node = message.items[0].value, stamp = message.items[1].value;

      usleep (LATE_US);
      is_promised (number, "old");
      is_promised (number, "new");
      give_back (number, node, stamp);
    }
  CHECK ("a rename recalls no promise of a slow cache twice", recalls > 0 && recalls <= RECALLS);
  check_equal ("... and is carried out", open_error (second_root, "old", 0), HURD_ENOENT);
  end_cache (number);
  pthread_join (thread, NULL);
}

/* Like netmsg, the cache keeps a file open only if it is promised.  */
static void
test_reader (void)
{
  static const char size[] = "--max-bytes=256k";
  char name[sizeof (uint64_t)];
  file_t kept[READER_OPENS];
  int count = 0;

  CHECK_OK ("a small file system gets a cache",
            fsys_set_options (second_control, size, sizeof size, 0) ?: begin_cache (3));
  struct item number = message.items[1];
  CHECK ("... and gives it promises",
         await_promise (number, "empty") && await_promise (number, "none"));
  for (int i = 0; i < READER_OPENS && ask_for (number, "empty") == 0; i++)
    if ((int)message.items[ITEM_GRANTED].value)
      kept[count++] = message.items[ITEM_PORT].value;
    else
      file_close (message.items[ITEM_PORT].value);
  CHECK ("... whose opens leave the space to files", count > 0 && used_percent () < 33);
  for (int i = 0; i < READER_NAMES; i++)
    {
      snprintf (name, sizeof name, "%d", i);
      ask_for (number, name);
    }
  CHECK ("... and so do its promises", used_percent () < 40);
  while (count > 0)
    file_close (kept[--count]);
}

void
lost_cache_prepare (char *program)
{
  char *arguments[] = { program, NULL };
  struct translator_start start = { .arguments = arguments, .timeout_ms = WAIT_MS };
  int ends[2], errors = dup (STDERR_FILENO);
  uid_t root[] = { 0 };
  retry_type retry;
  string_t name;

  pipe (ends);
  close (ends[0]);
  dup2 (ends[1], STDERR_FILENO);
  translator_start (&start);
  dup2 (errors, STDERR_FILENO);
  close (errors);
  close (ends[1]);
  second_control = start.control;
  prepared = fsys_getroot (second_control, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, root, 1, root,
                           1, HURD_O_READ, &retry, name, &second_root)
                 ?: take_promise () ?: ask_and_leave ();
}

void
test_lost_cache (void)
{
  error_t error = prepared ?: dir_mkdir (second_root, "f", 0755);

  CHECK_OK ("a server whose standard error has no reader survives a lost cache",
            error == HURD_EEXIST ? 0 : error);
  CHECK_OK ("a change that waits ends with its client", error);
  test_lost_loan ();
  test_time_of_write ();
  test_two_translators ();
  test_slow_cache ();
  make_file (second_root, "empty", "");
  test_reader ();
  fsys_goaway (second_control, HURD_FSYS_GOAWAY_FORCE);
}
