/* SPDX-License-Identifier: GPL-2.0-or-later */
#define _GNU_SOURCE
#include "mount_table.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <mntent.h>
#include <request_limit.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define FOLDER "/proc"
#define TABLE FOLDER "/mounts"
#define LOCK_TRIES 200
#define LOCK_PAUSE_US 10000
#define HOST_LIMIT_MS 10000 /* netmsg waits as long for a silent host */
#define NEW_TABLE_BYTES 64
#define BLANKS " \t\n\\" /* the table has these characters as octal escapes */

static void
write_field (FILE *to, const char *text)
{
  for (; *text != '\0'; text++)
    fprintf (to, strchr (BLANKS, *text) != NULL ? "\\%03o" : "%c", *text);
  putc (' ', to);
}

/* musl's getmntent reads escapes, but its addmntent writes none.  */
static void
write_entry (FILE *to, const struct mntent *entry)
{
  write_field (to, entry->mnt_fsname);
  write_field (to, entry->mnt_dir);
  write_field (to, entry->mnt_type);
  fprintf (to, "%s 0 0\n", entry->mnt_opts);
}

static void
copy_others (FILE *from, FILE *to, const char *directory)
{
  const struct mntent *entry;

  while ((entry = getmntent (from)) != NULL)
    if (strcmp (entry->mnt_dir, directory) != 0)
      write_entry (to, entry);
}

/* Tells whether PROGRAM is a netmsg that connects when it starts: it has neither -l nor --lazy.  */
static bool
connects_at_once (char **program)
{
  for (char **word = program + 1; *word != NULL; word++)
    if (fnmatch ("-l*", *word, 0) == 0 || fnmatch ("-[!-]*l*", *word, 0) == 0
        || fnmatch ("--la*", *word, 0) == 0)
      return false;
  return fnmatch ("*/netmsg", program[0], 0) == 0;
}

/* The mount's host decides that.  */
static bool
is_read_only (const char *node)
{
  struct statvfs status;

  posix_limit_all_requests (HOST_LIMIT_MS);
  bool read_only = statvfs (node, &status) == 0 && status.f_flag & ST_RDONLY;
  posix_limit_all_requests (0);
  return read_only;
}

/* Tells whether WORD is a number, perhaps with a unit.  */
static bool
is_size (const char *word)
{
  size_t digits = strspn (word, "0123456789");

  return digits > 0 && strlen (word) <= digits + 1;
}

static void
add (FILE *to, char *directory, char **program, bool read_only)
{
  char *type = strrchr (program[0], '/'), *source = program[0];

  for (char **word = program; *word != NULL; word++)
    if (**word != '-' && !is_size (*word))
      source = *word;
  write_entry (to, &(struct mntent){ .mnt_fsname = source[0] == '\0' ? "none" : source,
                                     .mnt_dir = directory,
                                     .mnt_type = type != NULL ? type + 1 : program[0],
                                     .mnt_opts = read_only ? "ro" : "rw" });
}

/* Returns the whole path of NODE, or NULL.  Its last name is not looked up: that would start the
   translator there, which may wait for another machine.  */
static char *
path_of (const char *node)
{
  size_t end = strlen (node), begin;
  char *folder, *parent, *path = NULL;

  for (begin = end; begin > 0 && node[begin - 1] != '/'; begin--)
    ;
  if (end == begin || (end - begin <= 2 && strspn (node + begin, ".") >= end - begin))
    return realpath (node, NULL); /* "/", "." or ".." */
  folder = begin > 0 ? strndup (node, begin) : strdup (".");
  parent = folder != NULL ? realpath (folder, NULL) : NULL;
  if (parent != NULL
      && asprintf (&path, "%s%s%s", parent, strcmp (parent, "/") ? "/" : "", node + begin) < 0)
    path = NULL;
  free (folder);
  free (parent);
  return path;
}

/* Keeps other writers of the table out.  Any reader can lock FOLDER too, so the wait is
   limited.  */
static void
lock (int folder)
{
  for (int i = 0; i < LOCK_TRIES && flock (folder, LOCK_EX | LOCK_NB) != 0 && errno == EAGAIN; i++)
    usleep (LOCK_PAUSE_US);
}

void
mount_table_set (const char *node, char **program, bool started)
{
  bool read_only = started && connects_at_once (program) && is_read_only (node);
  char *directory = path_of (node), name[NEW_TABLE_BYTES];
  int folder = open (FOLDER, O_RDONLY | O_CLOEXEC);
  FILE *old, *new = NULL;

  /* The table belongs to the machine, so the user's `ulimit -f' must not cut it short.  */
  setrlimit (RLIMIT_FSIZE, &(struct rlimit){ RLIM_INFINITY, RLIM_INFINITY });
  lock (folder);
  /* By its plain path the table would lack mounts that were renamed, and may come back.  */
  old = setmntent (FOLDER "/./mounts", "r");
  snprintf (name, sizeof name, TABLE ".%d", (int)getpid ());
  if (directory != NULL && old != NULL)
    new = setmntent (name, "w");
  if (new != NULL)
    {
      copy_others (old, new, directory);
      if (program != NULL)
        add (new, directory, program, read_only);
      bool good = fflush (new) == 0 && !ferror (new);
      endmntent (new);
      if (!good || rename (name, TABLE) != 0)
        unlink (name); /* the disk is full */
    }
  if (old != NULL)
    endmntent (old);
  close (folder);
  free (directory);
}
