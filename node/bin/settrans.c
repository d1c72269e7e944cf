/* SPDX-License-Identifier: GPL-2.0-or-later */
/* settrans: puts a translator on a node, or removes it.  */
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/io.h>
#include <hurd_abi.h>
#include <request_limit.h>

#include "mount_table.h"
#include "node_path.h"
#include "start_translator.h"

enum { TIMEOUT_SECONDS = 60, ARGUMENT_BYTES_MAX = 16384, BUSY_TRIES = 5, CLOSING_US = 50000 };
enum { CROWDED_US = 100000 };
enum { TIMEOUT_SECONDS_MAX = 40000 }; /* the kernel ends a wait of over 11.9 hours early */

static const char help[]
    = "usage: settrans [OPTION...] NODE [PROGRAM ARGUMENT...]\n"
      "Put a translator on NODE. Without PROGRAM, end and remove the translator.\n"
      "PROGRAM ends the active translator too, unless that is a disk with files.\n"
      "If NODE is a symbolic link, its target is meant.\n"
      "  -a           start PROGRAM now (active)\n"
      "  -p           remember PROGRAM in the node: the first access starts it, in the\n"
      "               directory / (passive; the default)\n"
      "  -c           create NODE if it is missing\n"
      "  -x           fail if that would replace a translator\n"
      "  -g           ask an active translator to go away; a passive one is still\n"
      "               remembered, unless -p or PROGRAM is given\n"
      "  -f           with -g: even if it is in use, or does not answer\n"
      "  -k           without -a: keep the active translator on NODE\n"
      "  -o           take the old active translator off NODE, but leave it running\n"
      "  -t SECONDS   wait so long for PROGRAM to start, and with -f for the old translator\n"
      "               to end (default 60; 0: for ever)\n"
      "Exit status: 0 success, 1 failure, 2 wrong usage.\n";

static struct
{
  bool active, passive, create, exclusive, goaway, force, keep, orphan;
  unsigned timeout_s;
  const char *node;
  char **program; /* NULL if none is given */
} wish = { .timeout_s = TIMEOUT_SECONDS };

static int
usage (const char *problem)
{
  fprintf (stderr, "settrans: %s; see --help\n", problem);
  return 2;
}

static file_t
open_node (int flags)
{
  return file_name_lookup (wish.node, flags | O_NOTRANS | (wish.create ? O_CREAT : 0), 0666);
}

/* Opens the node below the translator, as the translator asks.  */
static mach_port_t
underlying (int hurd_flags, void *context)
{
  int flags = 0;
  if ((hurd_flags & HURD_O_READ) && (hurd_flags & HURD_O_WRITE))
    flags = O_RDWR;
  else if (hurd_flags & HURD_O_WRITE)
    flags = O_WRONLY;
  return open_node (flags);
}

static size_t
join (char **words, char *to)
{
  size_t used = 0;
  for (; words && *words; words++)
    {
      size_t length = strlen (*words) + 1;
      if (used + length > ARGUMENT_BYTES_MAX)
        return SIZE_MAX;
      memcpy (to + used, *words, length);
      used += length;
    }
  return used;
}

/* The exec server keeps programs' files open for the next start.  That must not keep their file
   system from going away.  The file server learns a little later that they are closed.  */
static void
forget_programs (void)
{
  file_t server = file_name_lookup ("/servers/exec", 0, 0);

  if (!MACH_PORT_VALID (server))
    return;
  file_syncfs (server, 1, 0);
  mach_port_deallocate (mach_task_self (), server);
  usleep (CLOSING_US);
}

static int
flags_for_goaway (void)
{
  /* A set-up script that runs twice must not wipe out a disk.  */
  int spare = wish.program && !wish.goaway ? HURD_FSYS_GOAWAY_SPARE_FILES : 0;

  return spare | (wish.force ? FSYS_GOAWAY_FORCE : 0);
}

static const char *
reason_for (error_t error)
{
  if (error == HURD_ENOTEMPTY)
    return "its disk has files, which would be lost; -g ends it anyway";
  if (error != HURD_EBUSY)
    return strerror (hurd_to_errno (error));
  if (wish.exclusive)
    return "it already has a translator";
  if (wish.keep)
    return "it is in use";
  return wish.force ? "its translator refuses to end"
                    : "its translator is in use; -f ends it anyway";
}

static int
set (file_t node, fsys_t control)
{
  static char arguments[ARGUMENT_BYTES_MAX];
  size_t bytes = wish.passive ? join (wish.program, arguments) : 0;
  if (bytes == SIZE_MAX)
    return usage ("the arguments are too long");
  int exclusive = wish.exclusive ? FS_TRANS_EXCL : 0;
  int passive_flags = wish.passive ? FS_TRANS_SET | exclusive : 0;
  /* Without -a the old translator ends too, so that the next access meets the new one. */
  int active_flags = wish.keep ? 0 : FS_TRANS_SET | exclusive | (wish.orphan ? FS_TRANS_ORPHAN : 0);
  error_t error;

  for (int try = 0; try < BUSY_TRIES; try++)
    {
      bool may_detach = wish.force && !(active_flags & FS_TRANS_ORPHAN);

      posix_limit_requests (may_detach ? wish.timeout_s * 1000 : 0);
      while ((error = file_set_translator (node, passive_flags, active_flags, flags_for_goaway (),
                                           arguments, bytes, control, MACH_MSG_TYPE_COPY_SEND))
             == HURD_EUSERS)
        usleep (CROWDED_US); /* the server has done nothing */
      posix_limit_requests (0);
      if (error == MACH_RCV_TIMED_OUT)
        {
          fprintf (stderr,
                   "settrans: %s: its translator does not answer, and runs until you kill it\n",
                   wish.node);
          active_flags |= FS_TRANS_ORPHAN;
        }
      else if (error != HURD_EBUSY || wish.exclusive || try == BUSY_TRIES - 1)
        break;
      else
        forget_programs ();
    }
  if (!error)
    return 0;
  fprintf (stderr, "settrans: %s: %s\n", wish.node, reason_for (error));
  return 1;
}

/* Tells whether PROGRAM serves a file system even on a plain file, such as -c makes.  */
static bool
is_file_system (char **program)
{
  const char *name = program ? strrchr (program[0], '/') : NULL;

  return name && (strcmp (name, "/netmsg") == 0 || strcmp (name, "/tmpfs") == 0);
}

/* Returns the passive translator of NODE with its arguments, or NULL.  The memory is never
   freed.  */
static char **
passive_program (file_t node)
{
  char *text = NULL, **words;
  mach_msg_type_number_t bytes = 0, count = 0;

  if (file_get_translator (node, &text, &bytes) || bytes == 0 || text[bytes - 1] != '\0'
      || !(words = calloc (bytes + 1, sizeof *words)))
    return NULL;
  for (char *word = text; word < text + bytes; word += strlen (word) + 1)
    words[count++] = word;
  return words;
}

static int
start_and_set (void)
{
  struct translator_start start = { .arguments = wish.program,
                                    .timeout_ms = wish.timeout_s * 1000,
                                    .underlying = underlying };
  bool starts = wish.active && wish.program;
  file_t node = open_node (0);
  if (!MACH_PORT_VALID (node))
    {
      fprintf (stderr, "settrans: %s: %s\n", wish.node, strerror (errno));
      return 1;
    }
  const char *problem = starts ? translator_start (&start) : NULL;
  if (problem)
    {
      fprintf (stderr, "settrans: cannot start %s: %s\n", wish.program[0], problem);
      return 1;
    }
  io_statbuf_t below;
  if (io_stat (node, &below))
    below.st_mode = 0;
  /* The next access starts a passive translator again, so its mount stays.  */
  bool stays = below.st_mode & HURD_S_IPTRANS && !wish.passive && !starts;
  char **serving = stays ? passive_program (node) : wish.program;
  bool mounts = S_ISDIR (below.st_mode) || is_file_system (serving);
  int result = set (node, starts ? start.control : MACH_PORT_NULL);
  if (result && starts && fsys_goaway (start.control, FSYS_GOAWAY_FORCE))
    {
      kill (start.pid, SIGKILL); /* some translators always refuse */
      waitpid (start.pid, NULL, 0);
    }
  if (!result && !(wish.keep && below.st_mode & HURD_S_IATRANS))
    mount_table_set (wish.node, mounts ? serving : NULL, starts && mounts);
  return result;
}

/* Returns the absolute path of FOLDER/NAME in new memory if that is a program; otherwise NULL.  An
   empty FOLDER is the working directory.  */
static char *
program_in (const char *folder, int folder_length, const char *name)
{
  char here[PATH_MAX] = "", path[PATH_MAX];
  if (folder[0] != '/' && !getcwd (here, sizeof (here)))
    return NULL;
  if ((size_t)snprintf (path, sizeof (path), "%s%s%.*s/%s", here,
                        here[0] && folder_length ? "/" : "", folder_length, folder, name)
          >= sizeof (path)
      || access (path, X_OK))
    return NULL;
  return strdup (path);
}

/* Returns an absolute path for the program NAME, in new memory. Without a slash in NAME, looks in
   PATH and then in /hurd. Keeps symbolic links, because some programs choose their task by the
   name.  */
static char *
program_path (const char *name)
{
  char *found = NULL;
  const char *folders = getenv ("PATH");
  if (name[0] == '/')
    return strdup (name); /* a passive translator's program can be installed later */
  if (strchr (name, '/'))
    found = program_in ("", 0, name);
  else
    {
      for (const char *at = folders ? folders : "/bin:/sbin"; !found && *at;)
        {
          size_t length = strcspn (at, ":");
          found = program_in (at, (int)length, name);
          at += length + (at[length] == ':');
        }
      if (!found)
        found = program_in ("/hurd", 5, name);
    }
  if (!found)
    fprintf (stderr, "settrans: %s: no such program\n", name);
  return found;
}

int
main (int argc, char **argv)
{
  int option;
  if (argc > 1 && !strcmp (argv[1], "--help"))
    {
      fputs (help, stdout);
      return 0;
    }
  while ((option = getopt (argc, argv, "+apcxgfkot:")) != -1)
    {
      switch (option)
        {
        case 'a':
          wish.active = true;
          break;
        case 'p':
          wish.passive = true;
          break;
        case 'c':
          wish.create = true;
          break;
        case 'x':
          wish.exclusive = true;
          break;
        case 'g':
          wish.goaway = true;
          break;
        case 'f':
          wish.force = true;
          break;
        case 'k':
          wish.keep = true;
          break;
        case 'o':
          wish.orphan = true;
          break;
        case 't':
          {
            char *end;
            unsigned long seconds = strtoul (optarg, &end, 10);
            if (*end || !*optarg || seconds > TIMEOUT_SECONDS_MAX)
              return usage ("-t needs a number of seconds up to 40000, or 0 for no limit");
            wish.timeout_s = seconds;
            break;
          }
        default:
          return usage ("unknown option");
        }
    }
  if (optind == argc)
    return usage ("NODE is missing");
  if (wish.keep && (wish.active || wish.goaway || wish.orphan))
    return usage ("-k does not go with -a, -g or -o");
  if (!(wish.node = node_path (argv[optind])))
    {
      fprintf (stderr, "settrans: %s: %s\n", argv[optind], strerror (errno));
      return 1;
    }
  wish.program = optind + 1 < argc ? argv + optind + 1 : NULL;
  /* The file system starts passive translators, and has no PATH. It needs the absolute path.  */
  if (wish.program && !(wish.program[0] = program_path (wish.program[0])))
    return 1;
  if (!wish.active && (wish.program || !wish.goaway))
    wish.passive = true;
  return start_and_set ();
}
