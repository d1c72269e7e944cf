/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests a file system that is full of names, link targets, opens or mapped files.  */
#include <mach.h>
#include <mach/mig_errors.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "check.h"

enum { LINKS_MAX = 20000, OPENS_MAX = 20000, MAPS_MAX = 500, TARGET_BYTES = 900 };

static error_t
limit (const char *option)
{
  return fsys_set_options (control, (char *)option, strlen (option) + 1, 0);
}

static long
free_blocks (void)
{
  fsys_statfsbuf_t room = {};
  file_statfs (as_root, &room);
  return room.f_bfree;
}

/* Returns a name of 200 bytes that contains NUMBER.  */
static const char *
name_of (int number)
{
  static string_t name;
  snprintf (name, sizeof (name), "%0200d", number);
  return name;
}

static void
test_names_without_end (void)
{
  char target[TARGET_BYTES + 1];
  fsys_statfsbuf_t before, after;
  int made = 0;
  error_t error = 0;
  memset (target, 'x', TARGET_BYTES);
  target[TARGET_BYTES] = 0;
  file_statfs (as_root, &before);
  while (!error && made < LINKS_MAX)
    {
      error = make_symlink (as_root, name_of (made), target);
      made += !error;
    }
  check_equal ("links without end", error, HURD_ENOSPC);
  CHECK ("... many of them", made > 100);
  file_statfs (as_root, &after);
  CHECK ("... statfs knows",
         after.f_ffree < before.f_ffree / 8 && after.f_bfree < before.f_bfree / 8);
  check_equal ("no file has room", make_file (as_root, "more", "x"), HURD_ENOSPC);
  file_t file = file_open (as_root, name_of (0), HURD_O_READ | HURD_O_NOLINK, 0);
  CHECK ("what there is can be read", file != MACH_PORT_NULL);
  file_close (file);
  while (made > 0 && dir_unlink (as_root, (char *)name_of (made - 1)) == 0)
    made--;
  check_equal ("... and removed", made, 0);
  CHECK_OK ("then there is room", make_file (as_root, "more", "x"));
  CHECK_OK ("unlink", dir_unlink (as_root, "more"));
}

/* Opens the root again and again from START.  Returns the error that ended this.  */
static error_t
open_without_end (file_t start, file_t *opens, int *made)
{
  error_t error = 0;
  while (!error && *made < OPENS_MAX)
    {
      error = io_duplicate (start, &opens[*made]);
      *made += !error;
    }
  return error;
}

static void
test_opens_without_end (void)
{
  static file_t opens[OPENS_MAX];
  int made = 0;
  server_count_settled ("opens", 2); /* a removed file keeps its space until its close arrives */
  long empty = free_blocks ();
  check_equal ("a user's opens without end", open_without_end (as_user, opens, &made), HURD_ENFILE);
  CHECK ("... neither take space nor give any", labs (free_blocks () - empty) <= 1);
  CHECK_OK ("... leave some to the administrator", open_error (as_root, ".", HURD_O_READ));
  check_equal ("opens without end", open_without_end (as_root, opens, &made), HURD_ENFILE);
  while (made > 0)
    file_close (opens[--made]);
  server_count_settled ("opens", 2);
  CHECK_OK ("... and then again", io_duplicate (as_root, &opens[0]));
  file_close (opens[0]);
}

/* Maps further files, which DIRECTORY opens with FLAGS.  Returns the error that ended this.  */
static error_t
map_without_end (file_t directory, int flags, mach_port_t (*maps)[2], int *made)
{
  error_t error = 0;
  while (!error && *made < MAPS_MAX)
    {
      file_t file = file_open (directory, name_of (*made), flags, 0);
      error = io_map (file, &maps[*made][0], &maps[*made][1]);
      file_close (file);
      *made += !error;
    }
  return error;
}

/* Maps FILE as a program until that fails, and returns the error.  Each map keeps a copy of the
   file: because WRITER, if it is a right, changes the file, or because kernels may change it.  */
static error_t
run_without_end (file_t file, file_t writer, mach_port_t *texts, int *made)
{
  mach_port_t none;
  vm_size_t written;
  error_t error = 0;
  while (!error && *made < MAPS_MAX && !(error = io_map (file, &texts[*made], &none)))
    {
      ++*made;
      error = writer ? io_write (writer, "x", 1, 0, &written) : 0;
    }
  return error;
}

static void
test_copies_without_end (bool mapped)
{
  static char contents[256 << 10];
  static mach_port_t texts[MAPS_MAX];
  mach_port_t objects[2] = { MACH_PORT_NULL, MACH_PORT_NULL };
  vm_size_t written;
  int made = 0;
  file_t writer = file_open (as_root, "program", HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT, 0755),
         file = file_open (as_user, "program", HURD_O_READ | HURD_O_EXEC, 0);
  CHECK_OK ("a program", io_write (writer, contents, sizeof (contents), 0, &written));
  if (mapped)
    CHECK_OK ("... is mapped", io_map (writer, &objects[0], &objects[1]));
  long empty = free_blocks ();
  check_equal ("a user's copies of it without end",
               run_without_end (file, mapped ? MACH_PORT_NULL : writer, texts, &made), HURD_ENOMEM);
  CHECK ("... take most of the space", free_blocks () < empty / 2);
  CHECK ("... but leave some to files", free_blocks () > empty / 8);
  while (made > 0)
    file_close (texts[--made]);
  file_close (objects[0]);
  file_close (objects[1]);
  file_close (file);
  file_close (writer);
  dir_unlink (as_root, "program");
  server_count_settled ("maps", 0);
}

/* Has the server find several requests to map FILE at once.  Returns whether all fail.  */
static bool
all_maps_fail (file_t file)
{
  enum { IO_MAP = 21018, REQUESTS = 4, ANSWER_MS = 20000 };
  mach_port_t reply = mach_reply_port ();
  int refused = 0;
  task_suspend (server_task);
  for (int i = 0; i < REQUESTS; i++)
    {
      mach_msg_header_t request
          = { .msgh_bits = MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
              .msgh_remote_port = file,
              .msgh_local_port = reply,
              .msgh_id = IO_MAP };
      mach_msg (&request, MACH_SEND_MSG, sizeof (request), 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
    }
  task_resume (server_task);
  for (int i = 0; i < REQUESTS; i++)
    {
      mig_reply_header_t answer; /* too short for a success, which the kernel then destroys */
      refused += !mach_msg (&answer.Head, MACH_RCV_MSG | MACH_RCV_TIMEOUT, 0, sizeof (answer),
                            reply, ANSWER_MS, MACH_PORT_NULL)
                 && answer.RetCode != 0;
    }
  mach_port_destroy (mach_task_self (), reply);
  return refused == REQUESTS;
}

/* Kernels may change the program, and the disk has no room for a copy.  */
static void
test_program_without_copy (void)
{
  enum { PRIORITY_LOWEST = 63 };
  static char contents[1200 << 10];
  struct task_basic_info before;
  mach_msg_type_number_t count = TASK_BASIC_INFO_COUNT;
  mach_port_t objects[2] = { MACH_PORT_NULL, MACH_PORT_NULL };
  vm_size_t written;
  file_t writer = file_open (as_root, "program", HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT, 0755),
         file = file_open (as_root, "program", HURD_O_READ | HURD_O_EXEC, 0);
  CHECK_OK ("a long program", io_write (writer, contents, sizeof (contents), 0, &written));
  CHECK_OK ("... is mapped", io_map (writer, &objects[0], &objects[1]));
  bool refused = true;
  task_info (server_task, TASK_BASIC_INFO, (task_info_t)&before, &count);
  /* Now no thread of the server goes first, so a refused pager ends after the next request.  */
  CHECK_OK ("... the server is nice", task_priority (server_task, PRIORITY_LOWEST, TRUE));
  for (int i = 0; i < 10 && refused; i++)
    refused = all_maps_fail (file);
  task_priority (server_task, before.base_priority, TRUE);
  CHECK ("... and cannot run, even for requests that come at once", refused);
  file_close (objects[0]);
  file_close (objects[1]);
  file_close (file);
  file_close (writer);
  dir_unlink (as_root, "program");
  server_count_settled ("maps", 0);
}

static void
test_maps_without_end (void)
{
  static mach_port_t maps[MAPS_MAX][2];
  int made = 0;
  for (int i = 0; i < MAPS_MAX; i++)
    make_file (as_root, name_of (i), "");
  long empty = free_blocks ();
  check_equal ("a user's maps without end", map_without_end (as_user, HURD_O_READ, maps, &made),
               HURD_ENOMEM);
  CHECK ("... take most of the space", free_blocks () < empty / 2);
  CHECK ("... but leave some to files", free_blocks () > empty / 5);
  check_equal ("maps without end",
               map_without_end (as_root, HURD_O_READ | HURD_O_WRITE, maps, &made), HURD_ENOMEM);
  while (made-- > 0)
    {
      file_close (maps[made][0]);
      file_close (maps[made][1]);
    }
  for (int i = 0; i < MAPS_MAX; i++)
    dir_unlink (as_root, (char *)name_of (i));
  server_count_settled ("maps", 0);
}

/* Lets the user watch, identify and lock the file NUMBER as far as the server allows.  Returns the
   open file, which keeps the locks.  */
static file_t
take_records (int number, mach_port_t watcher)
{
  enum { RECORDS_PER_FILE = 8 };
  mach_port_t identity, system;
  ino64_t serial;
  file_t file = file_open (as_user, name_of (number), HURD_O_READ, 0);
  if (!io_identity (file, &identity, &system, &serial))
    {
      file_close (identity);
      file_close (system);
    }
  for (int i = 0; i < RECORDS_PER_FILE; i++)
    {
      flock_t lock = { .l_type = HURD_F_RDLCK, .l_start = 2 * i, .l_len = 1 };
      file_notice_changes (file, watcher, MACH_MSG_TYPE_MAKE_SEND);
      file_record_lock (file, HURD_F_SETLK64, &lock, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND);
    }
  return file;
}

/* A reader takes all that it can get, of a disk that has LEFT free blocks.  */
static void
test_reader_of_nearly_full_disk (long left)
{
  enum { FILES = 150 };
  static const char page[4096];
  static mach_port_t maps[MAPS_MAX][2];
  static file_t opens[OPENS_MAX];
  mach_port_t watcher = mach_reply_port ();
  int mapped = 0, opened = 0, pages = 0;
  vm_size_t written;
  file_t filler;
  for (int i = 0; i < FILES; i++)
    make_file (as_root, name_of (i), "");
  dir_mkfile (as_root, HURD_O_WRITE, 0600, &filler);
  while (free_blocks () > left && !io_write (filler, page, sizeof page, -1, &written))
    continue;
  map_without_end (as_user, HURD_O_READ, maps, &mapped);
  for (; opened < FILES; opened++)
    opens[opened] = take_records (opened, watcher);
  open_without_end (as_user, opens, &opened);
  CHECK ("a user maps and opens files of a nearly full disk", mapped > 0 && opened > FILES);
  while (!io_write (filler, page, sizeof page, -1, &written))
    pages++;
  CHECK ("... and leaves room to writers", pages >= left / 8);
  while (opened > 0)
    file_close (opens[--opened]);
  while (mapped > 0)
    file_close (maps[--mapped][0]);
  mach_port_destroy (mach_task_self (), watcher);
  file_close (filler);
  for (int i = 0; i < FILES; i++)
    dir_unlink (as_root, (char *)name_of (i));
  server_count_settled ("maps", 0);
  server_count_settled ("opens", 2);
}

/* An identity is a port that lasts as long as its file.  */
static void
test_identities_without_end (void)
{
  fsys_statfsbuf_t before, after;
  int made = 0;
  error_t error = 0;
  file_statfs (as_root, &before);
  static const string_t name = "many";
  dir_mkdir (as_root, name, 0700);
  file_t folder = file_open (as_root, name, 0, 0);
  while (made < LINKS_MAX && make_file (folder, name_of (made), "") == 0)
    made++;
  for (int i = 0; i < made && !error; i++)
    {
      file_t file = file_open (folder, name_of (i), 0, 0);
      mach_port_t identity = MACH_PORT_NULL, system = MACH_PORT_NULL;
      ino64_t number;
      error = io_identity (file, &identity, &system, &number);
      file_close (identity);
      file_close (system);
      file_close (file);
    }
  check_equal ("identities without end", error, HURD_ENFILE);
  CHECK_OK ("... leave room for opens", open_error (as_user, ".", HURD_O_READ));
  while (made > 0)
    dir_unlink (folder, (char *)name_of (--made));
  file_close (folder);
  dir_rmdir (as_root, name);
  server_count_settled ("opens", 2);
  file_statfs (as_root, &after);
  CHECK ("... and end with their files", after.f_bfree + 8 >= before.f_bfree);
}

static void
test_mapped_hole (void)
{
  enum { PAGE = 4096 };
  static const char page[PAGE];
  const int flags = HURD_O_READ | HURD_O_WRITE | HURD_O_CREAT;
  file_t sparse = file_open (as_root, "sparse", flags, 0600),
         filler = file_open (as_root, "filler", flags, 0600);
  mach_port_t readable = MACH_PORT_NULL, writable = MACH_PORT_NULL;
  error_t error = file_set_size (sparse, 2 * PAGE) ?: io_map (sparse, &readable, &writable);
  vm_size_t written;

  while (!error)
    error = io_write (filler, page, PAGE, -1, &written);
  CHECK_OK ("a mapped file shrinks into a hole in a full file system",
            error != HURD_ENOSPC ? error : file_set_size (sparse, PAGE + 1));
  CHECK_OK ("... and grows there",
            file_set_size (sparse, PAGE + 2) ?: file_set_size (sparse, 3 * PAGE));
  file_close (readable);
  file_close (writable);
  file_close (sparse);
  file_set_size (filler, 0);
  file_close (filler);
  dir_unlink (as_root, "sparse");
  dir_unlink (as_root, "filler");
}

/* Gives FILE a long passive translator, or removes it.  Returns whether that failed.  */
static bool
set_record (file_t file, bool present)
{
  static const char record[16000] = "/hurd/none";
  return file_set_translator (file, HURD_FS_TRANS_SET, 0, 0, record, present ? sizeof record : 0,
                              MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND);
}

static void
test_holes (void)
{
  enum { FILES = 220, KEPT_PART = 6 };
  static const char page[4096];
  file_t files[FILES], filler;
  vm_size_t written;

  for (int i = 0; i < FILES; i++)
    dir_mkfile (as_root, 0, 0600, &files[i]);
  dir_mkfile (as_root, HURD_O_WRITE, 0600, &filler);
  long empty = free_blocks (), failed = 0;
  for (int i = 0; i < FILES; i++)
    failed += set_record (files[i], true);
  for (int i = 0; i < FILES; i++)
    failed += i % KEPT_PART && set_record (files[i], false);
  CHECK ("holes between records are no room for contents", !failed && free_blocks () < empty / 2);
  while (io_write (filler, page, sizeof page, -1, &written) == 0)
    continue;
  for (int i = 1; i < FILES; i += KEPT_PART)
    failed += set_record (files[i], true);
  check_equal ("... but for new records", failed, 0);
  file_set_size (filler, 0);
  for (int i = 0; i < FILES; i++)
    set_record (files[i], false);
  CHECK ("... and end with their neighbours", free_blocks () >= empty);
  file_close (filler);
  for (int i = 0; i < FILES; i++)
    file_close (files[i]);
  server_count_settled ("opens", 2);
}

/* Each open is the parent of the next one, so the user needs only one right for all of them.  */
static void
test_chain_of_opens (void)
{
  enum { IDS = 256 };
  uid_t same[IDS], other = 2000;
  file_t last = MACH_PORT_NULL, plain, next = MACH_PORT_NULL;
  long empty = free_blocks ();
  error_t error = 0;

  for (int i = 0; i < IDS; i++)
    same[i] = 1000;
  while (!error && !(error = io_restrict_auth (as_user, &plain, same, IDS, same, IDS)))
    {
      error = file_reparent (plain, last, &next);
      file_close (plain);
      file_close (error ? MACH_PORT_NULL : last);
      last = error ? last : next;
    }
  check_equal ("a user's chain of opens ends", error, HURD_ENFILE);
  CHECK ("... and leaves the space to files", free_blocks () > empty / 16 * 15);
  error = io_restrict_auth (as_root, &next, &other, 1, &other, 1);
  CHECK_OK ("... and opens to the next user", error);
  file_close (error ? MACH_PORT_NULL : next);
  file_close (last);
  server_count_settled ("opens", 2);
  CHECK_OK ("... and then the user can begin again", open_error (as_user, ".", HURD_O_READ));
}

void
test_limits (void)
{
  CHECK_OK ("--max-bytes=4m", limit ("--max-bytes=4m"));
  server_count_settled ("opens", 2);
  test_holes ();
  test_chain_of_opens ();
  CHECK_OK ("--max-bytes=512k", limit ("--max-bytes=512k"));
  test_identities_without_end ();
  test_mapped_hole ();
  CHECK_OK ("--max-bytes=2m", limit ("--max-bytes=2m"));
  test_names_without_end ();
  test_opens_without_end ();
  test_maps_without_end ();
  test_program_without_copy ();
  CHECK_OK ("--max-bytes=4m", limit ("--max-bytes=4m"));
  test_copies_without_end (false);
  test_copies_without_end (true);
  test_reader_of_nearly_full_disk (120);
  test_reader_of_nearly_full_disk (16);
  CHECK_OK ("--max-bytes=64m", limit ("--max-bytes=64m"));
}
