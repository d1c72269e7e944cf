/* SPDX-License-Identifier: GPL-2.0-or-later */
/* ar and ranlib: keep object files in a library, in the format of GNU ar.

   The node's other sources have no usable ar.  tcc's drops the members that it is not given, and
   busybox's writes no index and cannot read tcc's libraries.  */
#define _GNU_SOURCE
#include <ar.h>
#include <ctype.h>
#include <elf.h>
#include <endian.h>
#include <err.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "output.h"

static const char help[]
    = "usage: ar [-]OPERATION[csuv] LIBRARY [FILE...]\n"
      "  or:  ranlib LIBRARY...\n"
      "Keep object files in a library. Each change also writes the index of symbols.\n"
      "  r   add FILEs, or replace the members of their names\n"
      "  q   add FILEs\n"
      "  d   delete members\n"
      "  t   list members\n"
      "  x   copy members to files\n"
      "  s   write the index, as ranlib does\n"
      "v names each member; c and u change nothing.\n"
      "Exit status: 0 success, 1 failure, 2 wrong usage.\n";

#define TIME_MAX 999999999999LL /* the head of a member has room for 12 digits */

struct member
{
  struct member *next;
  const char *name;
  char *bytes; /* from malloc, so aligned for ELF's records */
  size_t size;
  long long time;
  bool chosen; /* by the command line */
};

static struct member *members;

static void *
allocated (void *memory)
{
  if (!memory)
    err (1, NULL);
  return memory;
}

static const char *
last_name (const char *path)
{
  const char *slash = strrchr (path, '/');

  return slash ? slash + 1 : path;
}

/* Reads SIZE bytes of FILE, which is called PATH, into new memory.  A zero byte follows them.  */
static char *
read_bytes (FILE *file, const char *path, size_t size)
{
  char *bytes = allocated (calloc (1, size + 1));

  if (fread (bytes, 1, size, file) != size)
    errx (1, "%s: %s", path, ferror (file) ? strerror (errno) : "the file is cut short");
  return bytes;
}

/* Returns the link to the first member called NAME that is not chosen yet, or the list's end.  */
static struct member **
find (const char *name)
{
  struct member **link = &members;

  while (*link && ((*link)->chosen || !name || strcmp ((*link)->name, name) != 0))
    link = &(*link)->next;
  return link;
}

/* Returns the name in TEXT, in new memory.  It ends at a slash, or else before the last blanks.  */
static char *
copy_name (const char *text)
{
  size_t length = strcspn (text, "/");

  if (text[length] != '/')
    while (length > 0 && text[length - 1] == ' ')
      length--;
  return allocated (strndup (text, length));
}

static _Noreturn void
fail_damaged (const char *path)
{
  errx (1, "%s: the library is damaged; remove it", path);
}

/* A member is called "NAME/", or "/OFFSET" if its name is in the member "//".  Other names that
   begin with a slash belong to the index.  */
static void
read_library (const char *path, bool may_be_missing)
{
  FILE *file = fopen (path, "r");
  const char *long_names = "";
  struct ar_hdr head;
  size_t got;

  if (!file && errno == ENOENT && may_be_missing)
    return;
  if (!file)
    err (1, "%s", path);
  if ((got = fread (&head, 1, SARMAG, file)) > 0 && (got < SARMAG || memcmp (&head, ARMAG, got)))
    errx (1, "%s: it is no library", path);
  while ((got = fread (&head, 1, sizeof head, file)) > 0)
    {
      if (got < sizeof head || memcmp (head.ar_fmag, ARFMAG, 2) != 0 || atol (head.ar_size) < 0)
        fail_damaged (path);
      struct member member = { .size = atol (head.ar_size), .time = atoll (head.ar_date) };
      const char *name = allocated (strndup (head.ar_name, sizeof head.ar_name));

      member.bytes = read_bytes (file, path, member.size);
      if (member.size % 2)
        getc (file);
      if (name[0] == '/' && name[1] == '/')
        long_names = member.bytes;
      else if (name[0] == '/' && isdigit ((unsigned char)name[1]))
        {
          size_t offset = atol (name + 1);

          if (offset >= strlen (long_names))
            fail_damaged (path);
          name = long_names + offset;
        }
      member.name = copy_name (name);
      if (member.name[0])
        *(*find (NULL) = allocated (malloc (sizeof member))) = member;
    }
  if (ferror (file))
    err (1, "%s", path);
  fclose (file);
}

static bool
contains (const struct member *member, size_t offset, size_t size)
{
  return offset <= member->size && size <= member->size - offset;
}

/* Writes the names of the symbols that MEMBER defines to NAMES.  Returns their number.  */
static unsigned
list_symbols (const struct member *member, FILE *names)
{
  const Elf64_Ehdr *head = (void *)member->bytes;
  unsigned count = 0;

  if (!contains (member, 0, sizeof *head) || memcmp (head->e_ident, ELFMAG, SELFMAG) != 0
      || !contains (member, head->e_shoff, head->e_shnum * sizeof (Elf64_Shdr)))
    return 0;
  const Elf64_Shdr *sections = (void *)(member->bytes + head->e_shoff);
  for (const Elf64_Shdr *table = sections; table < sections + head->e_shnum; table++)
    {
      if (table->sh_type != SHT_SYMTAB || table->sh_link >= head->e_shnum
          || !contains (member, table->sh_offset, table->sh_size))
        continue;
      const Elf64_Sym *symbols = (void *)(member->bytes + table->sh_offset);
      size_t strings = sections[table->sh_link].sh_offset;

      for (size_t i = 0; i < table->sh_size / sizeof *symbols; i++)
        if (symbols[i].st_shndx != SHN_UNDEF && ELF64_ST_BIND (symbols[i].st_info) != STB_LOCAL
            && contains (member, strings, symbols[i].st_name))
          {
            fprintf (names, "%s%c", member->bytes + strings + symbols[i].st_name, '\0');
            count++;
          }
    }
  return count;
}

static bool
has_long_name (const struct member *member)
{
  return strlen (member->name) >= sizeof ((struct ar_hdr *)NULL)->ar_name;
}

/* Returns the room that a member of SIZE bytes takes in the library.  */
static size_t
room (size_t size)
{
  return sizeof (struct ar_hdr) + size + size % 2;
}

static void
write_member (FILE *file, const char *name, long long time, const char *bytes, size_t size)
{
  if (time < 0 || time > TIME_MAX)
    time = 0;
  fprintf (file, "%-16s%-12lld%-6d%-6d%-8o%-10zu" ARFMAG, name, time, 0, 0, 0644, size);
  fwrite (bytes, 1, size, file);
  if (size % 2)
    putc ('\n', file);
}

/* The index has the number of symbols, the offset of each one's member, and their names.  BETWEEN
   is the number of bytes between the index and the first member.  */
static void
write_index (FILE *file, size_t between)
{
  char *names;
  size_t names_size, offset = 0;
  FILE *text = allocated (open_memstream (&names, &names_size));
  uint32_t count = 0, *index = allocated (malloc (sizeof *index));

  for (const struct member *member = members; member; member = member->next)
    {
      unsigned more = list_symbols (member, text);

      index = allocated (realloc (index, (1 + count + more) * sizeof *index));
      while (more--)
        index[++count] = offset;
      offset += room (member->size);
    }
  if (ferror (text) || fclose (text))
    err (1, NULL);
  size_t size = (1 + count) * sizeof *index + names_size;
  index = allocated (realloc (index, size));
  index[0] = htobe32 (count);
  for (uint32_t i = 1; i <= count; i++)
    index[i] = htobe32 (SARMAG + room (size) + between + index[i]);
  memcpy (index + 1 + count, names, names_size);
  write_member (file, "/", 0, (char *)index, size);
}

static void
write_members (FILE *file)
{
  char *long_names, name[sizeof "/18446744073709551615"];
  size_t long_size, offset = 0;
  FILE *text = allocated (open_memstream (&long_names, &long_size));

  for (const struct member *member = members; member; member = member->next)
    if (has_long_name (member))
      fprintf (text, "%s/\n", member->name);
  if (ferror (text) || fclose (text))
    err (1, NULL);
  fputs (ARMAG, file);
  write_index (file, long_size ? room (long_size) : 0);
  if (long_size)
    write_member (file, "//", 0, long_names, long_size);
  for (const struct member *member = members; member; member = member->next)
    {
      if (has_long_name (member))
        {
          snprintf (name, sizeof name, "/%zu", offset);
          offset += strlen (member->name) + strlen ("/\n");
        }
      else
        snprintf (name, sizeof name, "%s/", member->name);
      write_member (file, name, member->time, member->bytes, member->size);
    }
}

/* The old library stays whole if the disk is full, or if this program is killed.  */
static void
write_library (const char *path)
{
  const char *target = realpath (path, NULL) ?: path;
  struct stat old;
  bool exists = stat (target, &old) == 0;
  char *new;
  FILE *file;

  if (exists && !S_ISREG (old.st_mode))
    errx (1, "%s: it is no regular file", path);
  if (asprintf (&new, "%s.%d", target, (int)getpid ()) < 0 || !(file = fopen (new, "w")))
    err (1, "%s", path);
  if (exists)
    fchmod (fileno (file), old.st_mode & 0777);
  write_members (file);
  if (ferror (file) || fclose (file) || rename (new, target))
    {
      warn ("%s", path);
      unlink (new);
      exit (1);
    }
}

static void
add (const char *path, bool replaces, bool verbose)
{
  struct member **link = find (replaces ? last_name (path) : NULL);
  FILE *file = fopen (path, "r");
  struct stat status;

  if (!file || fstat (fileno (file), &status))
    err (1, "%s", path);
  if (verbose)
    printf ("%c - %s\n", *link ? 'r' : 'a', path);
  if (!*link)
    *link = allocated (calloc (1, sizeof **link));
  **link = (struct member){ .next = (*link)->next,
                            .name = last_name (path),
                            .bytes = read_bytes (file, path, status.st_size),
                            .size = status.st_size,
                            .time = status.st_mtime,
                            .chosen = true };
  fclose (file);
}

static void
extract (const struct member *member)
{
  FILE *file = fopen (member->name, "w");

  if (!file || fwrite (member->bytes, 1, member->size, file) != member->size || fclose (file))
    err (1, "%s", member->name);
}

/* Carries out the OPERATION d, t or x for the members called NAMES.  Without names, t and x take
   all members.  */
static void
use_members (char operation, char **names, bool verbose)
{
  for (char **name = names; *name; name++)
    if (*find (last_name (*name)))
      (*find (last_name (*name)))->chosen = true;
    else if (operation != 'd')
      errx (1, "%s: the library has no such member", *name);
  for (struct member **link = &members, *member; (member = *link);)
    {
      bool wanted = member->chosen || (!names[0] && operation != 'd');

      if (wanted && operation == 't')
        puts (member->name);
      else if (wanted && verbose)
        printf ("%c - %s\n", operation, member->name);
      if (wanted && operation == 'x')
        extract (member);
      if (wanted && operation == 'd')
        *link = member->next;
      else
        link = &member->next;
    }
}

static int
usage (const char *word)
{
  bool asked = word && strcmp (word, "--help") == 0;

  fputs (help, asked ? stdout : stderr);
  return asked ? 0 : 2;
}

static int
ranlib (char **paths)
{
  if (!paths[0] || paths[0][0] == '-')
    return usage (paths[0]);
  for (; *paths; paths++)
    {
      members = NULL;
      read_library (*paths, false);
      write_library (*paths);
    }
  return 0;
}

int
main (int argc, char **argv)
{
  char operation = '\0', **word = argv + 1;
  bool verbose = false, indexes = false;

  if (strcmp (last_name (argv[0]), "ranlib") == 0)
    return ranlib (word);
  for (; *word && (word == argv + 1 || **word == '-'); word++)
    for (const char *letter = *word + (**word == '-'); *letter; letter++)
      if (strchr ("dqrtx", *letter) && !operation)
        operation = *letter;
      else if (*letter == 's')
        indexes = true;
      else if (*letter == 'v')
        verbose = true;
      else if (!strchr ("cu", *letter))
        return usage (*word);
  if (!*word || (!operation && !indexes))
    return usage (NULL);
  if (!operation)
    return ranlib (word);
  read_library (*word, strchr ("qr", operation));
  if (strchr ("qr", operation))
    for (char **path = word + 1; *path; path++)
      add (*path, operation == 'r', verbose);
  else
    use_members (operation, word + 1, verbose);
  if (strchr ("dqr", operation))
    write_library (*word);
  return output_finish (0);
}
