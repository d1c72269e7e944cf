/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A mapped file gives its true contents, or an error.  */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd/identity.h>
#include <hurd/io.h>
#include <hurd/process.h>
#include <mach_debug/mach_debug.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include "check.h"
#include "false_kernel.h"

enum { PAGE = 4096, READ_WRITE = PROT_READ | PROT_WRITE, ARRIVAL_US = 200000 };

/* Returns a file without a name.  Both of its pages begin with 'f'.  */
static int
new_file (void)
{
  int fd = fileno (tmpfile ());

  pwrite (fd, "f", 1, 0);
  pwrite (fd, "f", 1, PAGE);
  return fd;
}

/* The oldest copy finds its second page in the middle copy, which ends.  New memory beside the
   oldest copy makes the kernel join the two.  */
static void
test_copy_behind_first_mapping (int prot)
{
  int fd = new_file ();

  mmap (NULL, PAGE, prot, MAP_PRIVATE, fd, 0);
  volatile char *oldest = mmap (NULL, 3 * PAGE, prot, MAP_PRIVATE, fd, 0);
  bool good = oldest[0] == 'f' && oldest[PAGE] == 'f';
  pwrite (fd, "n", 1, 0);
  char *middle = mmap (NULL, 2 * PAGE, prot, MAP_PRIVATE, fd, 0);
  pwrite (fd, "n", 1, PAGE);
  mmap (NULL, 2 * PAGE, prot, MAP_PRIVATE, fd, 0);
  munmap (middle, 2 * PAGE);

  char before = oldest[PAGE];
  mmap ((char *)oldest + 2 * PAGE, PAGE, prot, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  char *other = mmap (NULL, 256 * PAGE, READ_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  memset (other, 'o', 256 * PAGE);
  check (good && oldest[PAGE] == before, "a copy keeps the pages behind its file's first mapping",
         "protection %d: %d, then %d", prot, before, oldest[PAGE]);
  munmap (other, 256 * PAGE);
}

static void
test_forget_and_grow (void)
{
  static char data[PAGE] __attribute__ ((aligned (PAGE))) = "d";
  int fd = new_file ();
  char *at = mmap (NULL, 3 * PAGE, READ_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  char *copy = mmap (NULL, PAGE, READ_WRITE, MAP_PRIVATE, fd, 0);

  mmap (at + PAGE, PAGE, READ_WRITE, MAP_SHARED | MAP_FIXED, fd, 0);
  for (int first = 0; first < 2; first++)
    {
      at[2 * PAGE] = 1;
      madvise (at + first * PAGE, (3 - first) * PAGE, MADV_DONTNEED);
      check (at[PAGE] == 'f' && at[2 * PAGE] == 0, "MADV_DONTNEED clears only private parts",
             "from page %d", first);
    }
  check (madvise (at, PAGE, MADV_WIPEONFORK) < 0 && errno == EINVAL,
         "advice that would change data is refused, not ignored", "errno %d", errno);
  madvise (copy, PAGE, MADV_DONTNEED);
  madvise (data, PAGE, MADV_DONTNEED);
  check (*copy == 'f' && *data == 'd', "copies of files do not become zeroes", "%d, %d", *copy,
         *data);
  copy = mremap (copy, PAGE, 2 * PAGE, MREMAP_MAYMOVE);
  check (copy != MAP_FAILED && copy[PAGE] == 'f', "a copy does not grow by zeroes", "errno %d",
         errno);
  mmap (copy, PAGE, READ_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
  check (madvise (copy, PAGE, MADV_DONTNEED) == 0, "a replaced copy is forgotten", "errno %d",
         errno);
}

/* Maps a closed file whose pages begin with 'a', 'b' and so on.  Its last page lies behind the
   end.  */
static char *
map_letters (int pages, int prot, int flags)
{
  int fd = open ("/tmp", O_TMPFILE | O_RDWR, 0600);

  for (int i = 0; i < pages - 1; i++)
    pwrite (fd, &(char){ 'a' + i }, 1, i * PAGE);
  char *at = mmap (NULL, pages * PAGE, prot, flags, fd, 0);
  close (fd);
  return at;
}

/* The second page of a mapping moves away, and then grows where it is.  */
static void
test_growth (int flags, const char *name)
{
  char *all = map_letters (5, READ_WRITE, flags);

  all[PAGE] = 'B';
  bool stays = mremap (all + PAGE, PAGE, 2 * PAGE, 0) == MAP_FAILED && errno == ENOMEM;
  char *at = mremap (all + PAGE, PAGE, 4 * PAGE, MREMAP_MAYMOVE);
  check (stays && at != MAP_FAILED && at[0] == 'B' && at[PAGE] == 'c', name, "errno %d", errno);
  if (at == MAP_FAILED)
    return;
  at[PAGE] = 'C';
  check (all[2 * PAGE] == (flags == MAP_SHARED ? 'C' : 'c') && msync (at, 3 * PAGE, MS_SYNC) == 0
             && msync (all + PAGE, PAGE, MS_SYNC) < 0,
         "... and keeps its kind", "%c", all[2 * PAGE]);
  munmap (at + PAGE, 3 * PAGE);
  check (mremap (at, PAGE, 2 * PAGE, 0) == at && mremap (at, 2 * PAGE, 4 * PAGE, 0) == at
             && at[0] == 'B' && at[2 * PAGE] == 'd',
         "... also twice in place", "errno %d", errno);
  munmap (at, 4 * PAGE);
  munmap (all, 5 * PAGE);
}

static void
test_growth_without_access (int flags, const char *name)
{
  char *all = map_letters (3, READ_WRITE, flags);

  all[0] = 'A';
  mprotect (all, 3 * PAGE, PROT_NONE);
  char *at = mremap (all, PAGE, 2 * PAGE, MREMAP_MAYMOVE);
  check (at != MAP_FAILED && write (STDOUT_FILENO, at, 1) < 0 && mprotect (at, PAGE, PROT_READ) == 0
             && at[0] == 'A',
         name, "errno %d", errno);
  munmap (at, 2 * PAGE);
  munmap (all + PAGE, 2 * PAGE);
}

static void
test_forgotten_changes (void)
{
  char *at = map_letters (4, READ_WRITE, MAP_PRIVATE);

  at[0] = at[PAGE] = at[2 * PAGE] = 'x';
  mprotect (at + PAGE, PAGE, PROT_READ);
  check (madvise (at + PAGE, 3 * PAGE, MADV_DONTNEED) == 0 && at[0] == 'x' && at[PAGE] == 'b'
             && at[2 * PAGE] == 'c',
         "MADV_DONTNEED shows a copy's file again", "errno %d", errno);
  check (getentropy (at + PAGE, 1) < 0 && getentropy (at + 2 * PAGE, 1) == 0,
         "... with the same protection", "errno %d", errno);
  munmap (at, 4 * PAGE);
}

/* Returns whether a read leaves the times of FD alone, in a later tick of the clock.  */
static bool
read_keeps_times (int fd)
{
  struct stat before, after;
  struct timespec now;
  char byte;

  fstat (fd, &before);
  do
    clock_gettime (CLOCK_REALTIME, &now);
  while (now.tv_sec == before.st_ctim.tv_sec && now.tv_nsec == before.st_ctim.tv_nsec);
  return pread (fd, &byte, 1, 0) == 1 && fstat (fd, &after) == 0
         && !memcmp (&before.st_mtim, &after.st_mtim, sizeof now)
         && !memcmp (&before.st_ctim, &after.st_ctim, sizeof now);
}

static void
test_times_stay (void)
{
  int fd = new_file ();
  char *at = mmap (NULL, PAGE, PROT_READ, MAP_SHARED, fd, 0);

  check (pwrite (fd, "g", 1, 0) == 1 && *at == 'g' && read_keeps_times (fd),
         "a read after a write to a mapped file changes no time", "it does");
  check (ftruncate (fd, 1) == 0 && read_keeps_times (fd), "... nor after a truncation", "it does");
  munmap (at, PAGE);
}

/* The exec server knows a kept program by its times, and `cp -p' restores the older of them.  */
static void
test_confirmed_times (void)
{
  enum { CHANGES = 100 };
  int fd = new_file (), unseen = 0, error;
  mach_port_t identity;
  io_statbuf_t status;
  struct stat before, after;

  error = identity_status (getdport (fd), &identity, &status)
          || identity_confirm (identity, getdport (fd), MACH_MSG_TYPE_COPY_SEND);
  for (int i = 0; i < CHANGES; i++)
    {
      fstat (fd, &before);
      pwrite (fd, &i, sizeof i, 0);
      futimens (fd, (struct timespec[]){ before.st_atim, before.st_mtim });
      fstat (fd, &after);
      unseen += !memcmp (&before.st_ctim, &after.st_ctim, sizeof after.st_ctim);
    }
  check (!error && unseen == 0, "each change of a kept program gives it another change time",
         "%d do not", unseen);
}

static void
test_lost_page (void)
{
  int fd = new_file ();
  char byte, *at = mmap (NULL, 2 * PAGE, READ_WRITE, MAP_SHARED, fd, 0);
  mach_port_t object;

  check (at[PAGE] == 'f', "the real kernel uses the file", "byte %d", at[PAGE]);
  io_map (getdport (fd), &object, &object);
  mach_port_destroy (mach_task_self (), take_first_page (object, VM_PROT_DEFAULT));
  check (pread (fd, &byte, 1, 0) < 0 && errno == EIO, "a lost page cannot be read", "errno %d",
         errno);
  check (fsync (fd) < 0 && msync (at, PAGE, MS_SYNC) < 0 && errno == EIO,
         "fsync and msync report the loss", "errno %d", errno);
  check (pread (fd, &byte, 1, PAGE) == 1 && futimens (fd, NULL) == 0, "the rest of the file works",
         "errno %d", errno);
}

static void
test_write_up_to_lost_page (void)
{
  static char data[3 * PAGE];
  int fd = new_file ();
  char *at = mmap (NULL, 2 * PAGE, READ_WRITE, MAP_SHARED, fd, 0);
  off_t size = lseek (fd, 0, SEEK_END);
  mach_port_t object;

  at[0] = 'm';
  io_map (getdport (fd), &object, &object);
  mach_port_destroy (mach_task_self (), take_page (object, PAGE, VM_PROT_DEFAULT));
  ssize_t written = pwrite (fd, memset (data, 'w', sizeof data), sizeof data, 0);
  check (written == PAGE && at[0] == 'w' && lseek (fd, 0, SEEK_END) == size,
         "a write that meets a lost page counts the bytes before it", "%zd written, byte %d",
         written, at[0]);
}

/* Poses as the server of FILE.  It answers io_map, and is lost at the next request.  */
static void *
serve_until_lost (void *file)
{
  mach_port_t port = *(mach_port_t *)file, object = silent_port ();
  struct message request;
  struct
  {
    mach_msg_header_t head;
    struct item items[3];
  } reply = { .items = { item (MACH_MSG_TYPE_INTEGER_32, 0), item (MACH_MSG_TYPE_COPY_SEND, object),
                         item (MACH_MSG_TYPE_COPY_SEND, object) } };

  receive (port, &request, SILENT_LIMIT_MS);
  reply.head.msgh_bits = MACH_MSGH_BITS_COMPLEX | MACH_MSGH_BITS (MACH_MSG_TYPE_MOVE_SEND_ONCE, 0);
  reply.head.msgh_remote_port = request.head.msgh_remote_port;
  reply.head.msgh_id = request.head.msgh_id + 100;
  mach_msg (&reply.head, MACH_SEND_MSG, sizeof reply, 0, 0, 0, 0);
  receive (port, &request, SILENT_LIMIT_MS);
  mach_port_mod_refs (mach_task_self (), object, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  mach_msg_destroy (&request.head);
  return NULL;
}

static void
test_loss_during_mmap (void)
{
  mach_port_t file = silent_port ();

  start_thread (serve_until_lost, &file);
  void *at = mmap (NULL, PAGE, READ_WRITE, MAP_SHARED, openport (file, 0), 0);
  check (at == MAP_FAILED && errno == EIO, "mmap fails if the file's server is lost meanwhile",
         "address %p, errno %d", at, errno);
}

/* The append waits for a kernel that does not return the page.  */
static void
test_size_follows_data (void)
{
  int fd = new_file ();
  mach_port_t object, control;
  struct message recall;
  struct stat status;

  ftruncate (fd, 1);
  io_map (getdport (fd), &object, &object);
  control = take_first_page (object, VM_PROT_DEFAULT);
  if (fork () == 0)
    _exit (pwrite (fd, "g", 1, 1));
  bool waits = receive (control, &recall, SILENT_LIMIT_MS);
  fstat (fd, &status);
  check (waits && status.st_size == 1 && lseek (fd, 0, SEEK_END) == 1,
         "an append shows no size before its data", "size %ld", status.st_size);
  mach_port_destroy (mach_task_self (), control);
  wait (NULL);
}

/* Starts a child that appends 'g' to the first byte of FD.  The append waits until the returned
   port is destroyed.  */
static mach_port_t
begin_slow_append (int fd)
{
  mach_port_t object, control;
  struct message recall;

  ftruncate (fd, 1);
  io_map (getdport (fd), &object, &object);
  control = take_first_page (object, VM_PROT_READ);
  if (fork () == 0)
    _exit (pwrite (fd, "g", 1, 1));
  receive (control, &recall, SILENT_LIMIT_MS);
  return control;
}

static void
test_allocation_during_append (void)
{
  int fd = new_file ();
  mach_port_t control = begin_slow_append (fd);
  char data[3] = "";

  if (fork () == 0)
    _exit (posix_fallocate (fd, 0, sizeof data));
  usleep (ARRIVAL_US);
  mach_port_destroy (mach_task_self (), control);
  wait (NULL);
  wait (NULL);
  check (pread (fd, data, sizeof data, 0) == sizeof data && data[1] == 'g',
         "posix_fallocate keeps the data of an append that waits", "byte %d", data[1]);
}

static void
test_notice_follows_append (void)
{
  int fd = new_file ();
  mach_port_t control = begin_slow_append (fd), watcher = silent_port ();
  bool told = false;
  union
  {
    struct message message;
    struct
    {
      mach_msg_header_t head;
      struct item tick, kind;
    };
  } notice;

  file_notice_changes (getdport (fd), watcher, MACH_MSG_TYPE_COPY_SEND);
  mach_port_destroy (mach_task_self (), control);
  wait (NULL);
  while (receive (watcher, &notice.message, 0))
    told |= (int)notice.kind.value == FILE_CHANGED_EXTEND;
  check (told, "a watcher learns when an append shows its size", "no notice");
}

#define DISK "/tmp/posix-mapped-disk"

static task_t
start_disk (void)
{
  FILE *shell = popen ("settrans -ac " DISK " /bin/sh -c 'echo $$ >" DISK ".pid; exec /hurd/tmpfs'"
                       " && cat " DISK ".pid",
                       "r");
  task_t task = MACH_PORT_NULL;
  pid_t pid;

  if (fscanf (shell, "%d", &pid) == 1)
    proc_pid2task (getproc (), pid, &task);
  pclose (shell);
  return task;
}

/* A child touches AT, and is killed before SERVER can refuse the page.  */
static void
leave_refusal (task_t server, volatile char *at)
{
  task_suspend (server);
  pid_t pid = fork ();
  if (pid == 0)
    _exit (*at);
  usleep (ARRIVAL_US);
  kill (pid, SIGKILL);
  waitpid (pid, NULL, 0);
  task_resume (server);
}

/* Waits until the kernel's object at AT has COUNT pages.  Refused pages count too.  */
static void
await_pages (char *at, unsigned count)
{
  vm_region_info_t region;
  vm_object_info_t info;
  mach_port_t name, shadow, copy;

  mach_vm_region_info (mach_task_self (), (vm_address_t)at, &region, &name);
  for (int ms = 0; ms < SILENT_LIMIT_MS && mach_vm_object_info (name, &info, &shadow, &copy) == 0
                   && info.voi_resident_page_count != count;
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
}

static void
test_refusals_of_killed_program (void)
{
  task_t server = start_disk ();
  int fd = open (DISK, O_TMPFILE | O_RDWR, 0600);

  pwrite (fd, "f", 1, 0);
  char *at = mmap (NULL, 3 * PAGE, READ_WRITE, MAP_SHARED, fd, 0);
  check (server != MACH_PORT_NULL && *at == 'f', "a file of a second disk is mapped", "no server");
  leave_refusal (server, at + PAGE);
  usleep (SILENT_LOOK_MS * 1000);
  check (pwrite (fd, "g", 1, PAGE) == 1,
         "a page that was refused to a killed program can be written", "it cannot");
  leave_refusal (server, at + 2 * PAGE);
  await_pages (at, 2);
  check (ftruncate (fd, 3 * PAGE) == 0 && getentropy (at + 2 * PAGE, 1) == 0,
         "... also through a mapping", "it cannot");
  munmap (at, 3 * PAGE);
  close (fd);
  system ("settrans -fg " DISK "; rm " DISK " " DISK ".pid");
}

/* A write waits for a kernel's page.  Meanwhile another process moves the position by a page.  */
static void
test_position_during_write (bool by_read, const char *name)
{
  static char page[PAGE];
  int fd = new_file ();
  mach_port_t object, control;
  struct message recall;

  ftruncate (fd, 3 * PAGE);
  io_map (getdport (fd), &object, &object);
  control = take_first_page (object, VM_PROT_READ);
  if (fork () == 0)
    _exit (write (fd, "g", 1));
  bool waits = receive (control, &recall, SILENT_LIMIT_MS);
  if (fork () == 0)
    _exit (by_read ? read (fd, page, PAGE) : lseek (fd, PAGE, SEEK_CUR));
  usleep (ARRIVAL_US);
  mach_port_destroy (mach_task_self (), control);
  wait (NULL);
  wait (NULL);
  off_t position = lseek (fd, 0, SEEK_CUR);
  check (waits && position == PAGE + 1, name, "position %ld", position);
}

/* A kernel's messages wait behind its first one, whose memory never comes.  */
static void
test_waiting_messages_are_limited (void)
{
  enum { UNKNOWN_TO_PAGERS = 2299, INLINE_BYTES = 128 << 10, MESSAGES = 1100 };
  static struct
  {
    mach_msg_header_t head;
    struct item kernel, data;
    char more[INLINE_BYTES - sizeof (uint64_t)];
  } request;
  mach_port_t object, control, reply = mach_reply_port ();
  struct message answer;

  io_map (getdport (new_file ()), &object, &object);
  request.head = (mach_msg_header_t){
    .msgh_bits = MACH_MSGH_BITS_COMPLEX
                 | MACH_MSGH_BITS (MACH_MSG_TYPE_COPY_SEND, MACH_MSG_TYPE_MAKE_SEND_ONCE),
    .msgh_remote_port = object,
    .msgh_local_port = reply,
    .msgh_id = UNKNOWN_TO_PAGERS,
  };
  request.kernel = item (MACH_MSG_TYPE_COPY_SEND, silent_port ());
  request.data = item (MACH_MSG_TYPE_INTEGER_64, (uintptr_t)map_silent (silent_port (), &control));
  request.data.type.msgt_inline = FALSE;
  mach_msg (&request.head, MACH_SEND_MSG, sizeof request - sizeof request.more, 0, 0, 0, 0);
  request.head.msgh_bits &= ~MACH_MSGH_BITS_LOCAL_MASK;
  request.head.msgh_local_port = MACH_PORT_NULL;
  request.data.type.msgt_inline = TRUE;
  request.data.type.msgt_number = INLINE_BYTES / sizeof (uint64_t);
  for (int i = 0; i < MESSAGES; i++)
    {
      mach_msg (&request.head, MACH_SEND_MSG, sizeof request, 0, 0, 0, 0);
      if (i % 16 == 0)
        usleep (20000); /* or the server's limit of threads is reached first */
    }
  check (receive (reply, &answer, SILENT_LIMIT_MS),
         "a request that holds up much inline data is given up", "no answer");
  supply_zeroes (control);
}

int
main (int argc, char **argv)
{
  test_copy_behind_first_mapping (PROT_READ);
  test_copy_behind_first_mapping (READ_WRITE);
  test_forget_and_grow ();
  test_growth (MAP_SHARED, "a shared mapping of a file grows");
  test_growth (MAP_PRIVATE, "a private mapping of a file grows");
  test_growth_without_access (MAP_PRIVATE, "a copy with PROT_NONE moves");
  test_growth_without_access (MAP_PRIVATE | MAP_ANONYMOUS, "anonymous memory with PROT_NONE moves");
  test_forgotten_changes ();
  test_times_stay ();
  test_confirmed_times ();
  test_lost_page ();
  test_write_up_to_lost_page ();
  test_loss_during_mmap ();
  test_size_follows_data ();
  test_allocation_during_append ();
  test_notice_follows_append ();
  test_refusals_of_killed_program ();
  test_position_during_write (false, "a write that waits does not undo a seek");
  test_position_during_write (true, "... or a read");
  test_waiting_messages_are_limited ();
  return check_result ("posix-mapped-data");
}
