/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Programs that never start cannot make the exec server use memory without a limit.  A program
   whose file changes during the exec starts as a whole, or not at all.  */
#include <address_space.h>
#include <elf.h>
#include <fcntl.h>
#include <hurd/fs.h>
#include <hurd_abi.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include "check.h"
#include "silent.h"
#include "tasks.h"

enum {
  MEGABYTE = 1 << 20,
  PROGRAMS = 600,     /* more than wait for their arguments at a time */
  LONG_PROGRAMS = 40, /* the same, with a megabyte of arguments each */
  LOADS = 64,         /* that stall at the same time */
  LOAD_BYTES = 4 * MEGABYTE,
  FLOOD_REFERENCES = 1000, /* more than PROGRAMS can leave in the exec server */
  TASK_CREATE = 2007,
  VM_ALLOCATE = 2021,
  VM_WRITE = 2027,
  PORTS_LOOKUP = 2034,
  THREAD_CREATE = 2061,
  VM_MAP = 2089,
  IO_READ = 21001,
  IO_MAP = 21018,
};

#define PROGRAM "/tmp/posix-unstarted"

static char data[MEGABYTE];

/* Answers REQUEST as a task whose children and threads are all PORT.  */
static void
answer_as_task (mach_msg_header_t *request, mach_port_t port)
{
  mach_msg_id_t id = request->msgh_id;
  bool creates = id == TASK_CREATE || id == THREAD_CREATE;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    long result;
  } reply = { .type = { .msgt_name = creates ? MACH_MSG_TYPE_COPY_SEND : MACH_MSG_TYPE_INTEGER_64,
                        .msgt_size = 64,
                        .msgt_number = 1,
                        .msgt_inline = TRUE },
              .result = port };

  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_bits |= creates ? MACH_MSGH_BITS_COMPLEX : 0;
  reply.head.RetCode = 0;
  mach_msg (&reply.head.Head, MACH_SEND_MSG,
            creates || id == VM_ALLOCATE || id == VM_MAP ? sizeof reply : sizeof reply.head, 0,
            MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Answers mach_ports_lookup with many references to PORT.  Many such answers would overflow the
   count.  */
static void
answer_with_flood (mach_msg_header_t *request, mach_port_t port)
{
  static mach_port_t ports[FLOOD_REFERENCES];
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    mach_port_t *ports;
  } reply = { .type = { .msgt_name = MACH_MSG_TYPE_COPY_SEND,
                        .msgt_size = 32,
                        .msgt_number = FLOOD_REFERENCES,
                        .msgt_longform = TRUE },
              .ports = ports };

  for (int i = 0; i < FLOOD_REFERENCES; i++)
    ports[i] = port;
  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
  reply.head.RetCode = 0;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Serves PORT as a task whose children never run.  It keeps their bootstrap ports.  */
static void *
pose_as_task (void *port)
{
  struct message request;

  while (receive ((long)port, &request, SILENT_LIMIT_MS))
    (request.head.msgh_id == PORTS_LOOKUP ? answer_with_flood : answer_as_task) (&request.head,
                                                                                 (long)port);
  return NULL;
}

/* Starts a program in place of TASK, with BYTES of ARGUMENTS and FD as its only descriptor.  */
static int
exec_in (mach_port_t task, const char *arguments, size_t bytes, mach_port_t fd)
{
  static const string_t path = "/bin/true";
  static mach_port_t server, file;

  if (!server)
    {
      server = file_name_lookup ("/servers/exec", 0, 0);
      file = file_name_lookup (path, O_READ, 0);
    }
  return exec_exec_paths (server, file, MACH_MSG_TYPE_COPY_SEND, task, EXEC_NEWTASK, path, path,
                          arguments, bytes, "", 0, &fd, MACH_MSG_TYPE_COPY_SEND, 1, NULL,
                          MACH_MSG_TYPE_COPY_SEND, 0, NULL, 0, NULL, 0, NULL, 0);
}

/* Returns how many writable mappings of TASK have BYTES.  */
static unsigned
count_mappings (task_t task, vm_size_t bytes)
{
  unsigned count = 0;
  vm_size_t size;
  vm_prot_t protection, most;
  vm_inherit_t inheritance;
  boolean_t shared;
  mach_port_t name;
  vm_offset_t offset;

  for (vm_address_t at = 0;
       !vm_region (task, &at, &size, &protection, &most, &inheritance, &shared, &name, &offset);
       at += size)
    count += protection & VM_PROT_WRITE && size == bytes;
  return count;
}

static void
test_waiting_programs (void)
{
  static char too_long[4 * MEGABYTE];
  mach_port_t task = silent_port (), fd = silent_port ();
  int error = 0;

  start_thread (pose_as_task, (void *)(long)task);
  for (int i = 0; i < PROGRAMS && !error; i++)
    error = exec_in (task, "", 0, fd);
  unsigned most = most_references (task_of ("/hurd/exec"));
  check (!error && most > 0 && most < PROGRAMS, "exec keeps the descriptors of few programs",
         "error %#x, %u references", error, most);
  error = exec_in (task, too_long, sizeof too_long, MACH_PORT_NULL);
  check (error == HURD_E2BIG, "exec limits the arguments of one program", "error %#x", error);
  for (int i = 0; i < LONG_PROGRAMS; i++)
    exec_in (task, data, sizeof data - vm_page_size, MACH_PORT_NULL);
  /* The kernel frees no page of joined blocks before the last block is unmapped.  */
  unsigned apart = count_mappings (task_of ("/hurd/exec"), sizeof data - vm_page_size);
  check (apart >= LONG_PROGRAMS / 4, "... and can free the arguments of each program alone",
         "%u lie apart", apart);
  for (int ms = 0; (error = exec_in (task, data, sizeof data, MACH_PORT_NULL)) == HURD_ENOMEM
                   && ms < SILENT_LIMIT_MS / 2;
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
  check (!error, "... and drops old arguments for new ones", "error %#x", error);
}

static void
test_registered_flood (void)
{
  static const string_t path = "/bin/true";
  mach_port_t task = silent_port (), ports[] = { [HURD_INIT_PORT_SLOT] = silent_port () };

  start_thread (pose_as_task, (void *)(long)task);
  int error = exec_exec_paths (file_name_lookup ("/servers/exec", 0, 0),
                               file_name_lookup (path, O_READ, 0), MACH_MSG_TYPE_COPY_SEND, task,
                               EXEC_NEWTASK, path, path, "", 0, "", 0, NULL,
                               MACH_MSG_TYPE_COPY_SEND, 0, ports, MACH_MSG_TYPE_COPY_SEND,
                               HURD_INIT_PORT_SLOT + 1, NULL, 0, NULL, 0, NULL, 0);
  check (error == HURD_EINVAL, "exec refuses a task with a flood of registered ports", "error %#x",
         error);
  unsigned most = most_references (task_of ("/hurd/exec"));
  check (most > 0 && most < FLOOD_REFERENCES, "... and keeps none of them", "%u references", most);
}

/* Returns a new file without a name, which has the contents of /bin/true.  */
static mach_port_t
copy_of_true (void)
{
  system ("cp /bin/true " PROGRAM);
  mach_port_t file = file_name_lookup (PROGRAM, O_READ, 0);

  unlink (PROGRAM);
  return file;
}

/* Serves PORT as a program's file without a memory object.  Answers a read with very much untouched
   memory.  */
static void *
read_too_much (void *port)
{
  mach_port_t real = copy_of_true ();
  struct message request;
  struct
  {
    mig_reply_header_t head;
    mach_msg_type_t type;
    vm_address_t data;
  } reply = { .type = { .msgt_name = MACH_MSG_TYPE_CHAR,
                        .msgt_size = 8,
                        .msgt_number = 64 * MEGABYTE,
                        .msgt_longform = TRUE,
                        .msgt_deallocate = TRUE } };

  while (receive ((long)port, &request, SILENT_LIMIT_MS))
    if (request.head.msgh_id == IO_MAP)
      mach_msg_destroy (&request.head);
    else if (request.head.msgh_id != IO_READ)
      forward (&request.head, real);
    else
      {
        vm_allocate (mach_task_self (), &reply.data, reply.type.msgt_number, TRUE);
        mig_reply_setup (&request.head, &reply.head.Head);
        reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
        reply.head.RetCode = 0;
        mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0,
                  MACH_PORT_NULL);
      }
  return NULL;
}

static void
test_long_answer (void)
{
  mach_port_t file = silent_port ();
  struct vm_statistics before, after;

  vm_statistics (mach_task_self (), &before);
  start_thread (read_too_much, (void *)(long)file);
  int error = ask_exec (file, NULL, 0);
  vm_statistics (mach_task_self (), &after);
  long bytes = (long)(after.zero_fill_count - before.zero_fill_count) * vm_page_size;
  check (error == HURD_ENOEXEC && bytes > 0 && bytes < 16 * MEGABYTE,
         "exec touches only the bytes that it has asked for", "error %#x, %ld bytes", error, bytes);
}

/* Returns the header of a program whose table of SEGMENTS follows at once.  */
static Elf64_Ehdr
elf_header (int segments)
{
  return (Elf64_Ehdr){ .e_ident = { ELFMAG0, ELFMAG1, ELFMAG2, ELFMAG3, ELFCLASS64, ELFDATA2LSB },
                       .e_type = ET_EXEC,
                       .e_machine = EM_X86_64,
                       .e_phoff = sizeof (Elf64_Ehdr),
                       .e_phentsize = sizeof (Elf64_Phdr),
                       .e_phnum = segments };
}

/* Returns a program without a name, whose only segment has LOAD_BYTES.  The exec server reads an
   OLD file as a whole.  */
static mach_port_t
long_program (bool old)
{
  struct
  {
    Elf64_Ehdr header;
    Elf64_Phdr segment;
  } start = { elf_header (1),
              { PT_LOAD, .p_vaddr = MEGABYTE, .p_filesz = LOAD_BYTES, .p_memsz = LOAD_BYTES } };
  int fd = fileno (tmpfile ());

  write (fd, &start, sizeof start);
  ftruncate (fd, LOAD_BYTES + !old); /* one more byte is too long, however slow this test is */
  if (old)
    futimens (fd, (struct timespec[]){ { 1 }, { 1 } });
  return getdport (fd);
}

static void
test_vast_program (void)
{
  struct
  {
    Elf64_Ehdr header;
    Elf64_Phdr segment;
  } program = { elf_header (1),
                { PT_LOAD, .p_vaddr = MEGABYTE, .p_memsz = 2 * ADDRESS_SPACE_BYTES_MAX } };
  int fd = fileno (tmpfile ());

  write (fd, &program, sizeof program);
  int error = ask_exec (getdport (fd), NULL, 0);
  check (error == HURD_ENOMEM, "exec refuses a program that exceeds the address space", "error %#x",
         error);
}

/* Serves PORT as a task, and as the file REAL without a memory object.  Returns the reply right of
   the first request with the number LAST.  */
static mach_port_t
serve_until (mach_port_t port, mach_port_t real, mach_msg_id_t last)
{
  struct message request;

  while (receive (port, &request, SILENT_LIMIT_MS))
    if (request.head.msgh_id == last)
      {
        mach_msg_destroy_memory (&request.head);
        return request.head.msgh_remote_port;
      }
    else if (request.head.msgh_id == IO_MAP)
      mach_msg_destroy (&request.head);
    else if (request.head.msgh_id <= VM_MAP)
      answer_as_task (&request.head, port);
    else
      forward (&request.head, real);
  return MACH_PORT_NULL;
}

/* Starts FILE in place of TASK, whose process is PROCESS.  */
static int
exec_file (mach_port_t file, mach_port_t task, mach_port_t process)
{
  static const string_t path = "true";
  mach_port_t ports[INIT_PORT_PROC + 1] = { [INIT_PORT_PROC] = process };

  return exec_exec_paths (file_name_lookup ("/servers/exec", 0, 0), file, MACH_MSG_TYPE_COPY_SEND,
                          task, EXEC_NEWTASK, path, path, "true", sizeof "true", "", 0, NULL,
                          MACH_MSG_TYPE_COPY_SEND, 0, ports, MACH_MSG_TYPE_COPY_SEND,
                          INIT_PORT_PROC + 1, NULL, 0, NULL, 0, NULL, 0);
}

static void *
load (void *port)
{
  exec_file ((long)port, (long)port, MACH_PORT_NULL);
  return NULL;
}

static void *
pose_as_unmapped (void *port)
{
  serve_until ((long)port, copy_of_true (), 0);
  return NULL;
}

static int
run_unmapped_program (void)
{
  pid_t pid = fork ();

  if (pid == 0)
    {
      mach_port_t file = silent_port ();

      start_thread (pose_as_unmapped, (void *)(long)file);
      _exit (exec_file (file, mach_task_self (), getproc ()) ? 1 : 2);
    }
  return status_in_time (pid);
}

static long
virtual_bytes (task_t task)
{
  struct task_basic_info info = {};

  task_info (task, TASK_BASIC_INFO, (task_info_t)&info, &(unsigned){ TASK_BASIC_INFO_COUNT });
  return info.virtual_size;
}

/* Each load of REAL gets no answer to its first request with the number LAST.  */
static void
test_stalled_loads (const char *name, mach_port_t real, mach_msg_id_t last)
{
  mach_port_t port = silent_port (), replies[LOADS];
  task_t server = task_of ("/hurd/exec");
  long before = virtual_bytes (server);
  int stalled = 0;

  while (stalled < LOADS)
    {
      start_thread (load, (void *)(long)port);
      if (!(replies[stalled] = serve_until (port, real, last)))
        break;
      stalled++;
    }
  long grown = virtual_bytes (server) - before;
  check (stalled == LOADS && grown > LOAD_BYTES && grown < 48 * MEGABYTE, name,
         "%d loads, %ld bytes", stalled, grown);
  int status = run_unmapped_program ();
  check (status == 0, "... and a program that cannot be mapped still runs", "status %#x", status);
  mach_port_mod_refs (mach_task_self (), port, MACH_PORT_RIGHT_RECEIVE, -1);
  while (stalled > 0)
    mach_port_deallocate (mach_task_self (), replies[--stalled]);
  for (int ms = 0; ms < SILENT_LIMIT_MS && virtual_bytes (server) > before + grown / 2;
       ms += SILENT_LOOK_MS)
    usleep (SILENT_LOOK_MS * 1000);
}

/* ---- a memory object that dies during the exec */

/* Serves PAGER as a program of one page.  Only its second segment is mapped from the file.  */
static void *
supply_program (void *pager)
{
  struct
  {
    Elf64_Ehdr header;
    Elf64_Phdr segments[2];
  } *page = mmap (NULL, vm_page_size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  struct message request;

  page->header = elf_header (2);
  page->segments[0] = (Elf64_Phdr){ PT_LOAD, .p_vaddr = MEGABYTE, .p_memsz = 1 };
  page->segments[1] = (Elf64_Phdr){ PT_LOAD, .p_vaddr = 2 * MEGABYTE, .p_filesz = 1, .p_memsz = 1 };
  receive ((long)pager, &request, SILENT_LIMIT_MS);
  memory_object_ready (request.right.name, FALSE, MEMORY_OBJECT_COPY_DELAY);
  receive ((long)pager, &request, SILENT_LIMIT_MS);
  memory_object_data_supply (request.right.name, 0, (vm_address_t)page, vm_page_size, FALSE,
                             VM_PROT_NONE, FALSE, MACH_PORT_NULL);
  return NULL;
}

static void
answer_map (mach_msg_header_t *request, mach_port_t object)
{
  const mach_msg_type_t type = {
    .msgt_name = MACH_MSG_TYPE_COPY_SEND, .msgt_size = 64, .msgt_number = 1, .msgt_inline = TRUE
  };
  struct
  {
    mig_reply_header_t head;
    struct
    {
      mach_msg_type_t type;
      long port;
    } objects[2];
  } reply = { .objects = { { type, object }, { type, MACH_PORT_NULL } } };

  mig_reply_setup (request, &reply.head.Head);
  reply.head.Head.msgh_bits |= MACH_MSGH_BITS_COMPLEX;
  reply.head.RetCode = 0;
  mach_msg (&reply.head.Head, MACH_SEND_MSG, sizeof reply, 0, MACH_PORT_NULL, 0, MACH_PORT_NULL);
}

/* Serves PORT as a task, and as a file whose memory object dies at the first segment.  */
static void *
pose_as_dying (void *port)
{
  mach_port_t pager = silent_port ();
  int fd = fileno (tmpfile ());
  struct message request;

  ftruncate (fd, vm_page_size);
  start_thread (supply_program, (void *)(long)pager);
  while (receive ((long)port, &request, SILENT_LIMIT_MS))
    {
      if (request.head.msgh_id == VM_ALLOCATE)
        mach_port_mod_refs (mach_task_self (), pager, MACH_PORT_RIGHT_RECEIVE, -1);
      if (request.head.msgh_id == IO_MAP)
        answer_map (&request.head, pager);
      else if (request.head.msgh_id <= VM_MAP)
        answer_as_task (&request.head, (long)port);
      else
        forward (&request.head, getdport (fd));
    }
  return NULL;
}

/* The kernel maps zeroes for a dead name.  */
static void
test_dying_object (void)
{
  mach_port_t port = silent_port ();

  start_thread (pose_as_dying, (void *)(long)port);
  int error = exec_file (port, port, MACH_PORT_NULL);
  check (error == HURD_EIO, "a program whose memory object dies does not start", "error %#x",
         error);
}

/* ---- a file that changes during its exec */

enum { REFUSED = 100, BREAKPOINT = 0xcc };

static struct change
{
  bool shortens, refuses_map;
  int requests_before; /* negative after the change */
} *change;

static void
change_program (void)
{
  int fd = open (PROGRAM, O_WRONLY);
  off_t size = lseek (fd, 0, SEEK_END);

  if (change->shortens)
    ftruncate (fd, size / 2);
  else
    pwrite (fd, memset (malloc (size), BREAKPOINT, size), size, 0);
}

static void *
pose_as_changing (void *port)
{
  struct message request;
  mach_port_t real;
  retry_type retry;
  string_t name = PROGRAM;

  dir_lookup (getcrdir (), name, HURD_O_READ | HURD_O_EXEC, 0, &retry, name, &real);
  while (receive ((long)port, &request, SILENT_LIMIT_MS))
    {
      if (change->requests_before-- == 0)
        change_program ();
      if (request.head.msgh_id == IO_MAP && change->refuses_map)
        mach_msg_destroy (&request.head);
      else
        forward (&request.head, real);
    }
  return NULL;
}

/* Runs a copy of this program, whose BYTES are in `data'.  Returns its status.  */
static int
run_changing_program (size_t bytes)
{
  int fd = open (PROGRAM, O_WRONLY | O_CREAT | O_EXCL, 0755), status = -1;

  write (fd, data, bytes);
  futimens (fd, (struct timespec[]){ { 0, UTIME_OMIT }, { time (NULL) - 1 } });
  close (fd);
  pid_t pid = fork ();
  if (pid == 0)
    {
      mach_port_t file = silent_port ();

      start_thread (pose_as_changing, (void *)(long)file);
      int error = exec_file (file, mach_task_self (), getproc ());
      while (!error)
        pause ();
      _exit (error == HURD_ENOEXEC || error == HURD_ETXTBSY ? REFUSED : 1);
    }
  waitpid (pid, &status, 0);
  unlink (PROGRAM);
  return status;
}

/* Changes the file before each of the exec server's requests in turn.  The last run has no
   change.  */
static void
test_changing_file (const char *name, struct change how)
{
  size_t bytes = fread (data, 1, sizeof data, fopen ("/tests/posix-unstarted", "r"));
  int moment = 0, status;

  change = mmap (NULL, sizeof *change, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  do
    {
      *change = how;
      change->requests_before = moment++;
      status = run_changing_program (bytes);
    }
  while (change->requests_before < 0 && (status == 0 || WEXITSTATUS (status) == REFUSED));
  check (status == 0 && moment > 2, name, "status %#x at request %d", status, moment);
}

int
main (int argc, char **argv)
{
  static volatile int last_data = 1; /* lies in a page that the exec server reads */

  if (strcmp (argv[0], "true") == 0)
    return last_data != 1;
  alarm (60);
  test_changing_file ("a program that is overwritten starts whole or not at all",
                      (struct change){});
  test_changing_file ("... or shortened", (struct change){ .shortens = true });
  test_changing_file ("... or overwritten without a memory object",
                      (struct change){ .refuses_map = true });
  test_dying_object ();
  test_long_answer ();
  test_stalled_loads ("files that stall share a limit in exec", long_program (true), IO_READ);
  test_stalled_loads ("so do tasks that stall", long_program (false), VM_WRITE);
  test_waiting_programs ();
  test_registered_flood ();
  test_vast_program ();
  return check_result ("posix-unstarted");
}
