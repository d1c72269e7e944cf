/* SPDX-License-Identifier: GPL-2.0-or-later */
/* showtrans: prints the passive translator of files.  */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <hurd.h>
#include <hurd/fs.h>
#include <hurd_abi.h>

#include "node_path.h"
#include "output.h"

static const char help[]
    = "usage: showtrans [OPTION...] FILE...\n"
      "Print the passive translator of each FILE: the program that the first access starts.\n"
      "  -p   print `FILE: ' before each (the default for several files)\n"
      "  -P   do not print that\n"
      "  -s   print nothing, only set the exit code\n"
      "  -t   say nothing of files that have none\n"
      "Exit code: 0 every FILE has one, 1 one has none or cannot be opened, 2 wrong usage.\n";

static struct
{
  bool prefix, silent, translated_only;
} wish;

/* Prints WORD so that a shell reads it as one word. */
static void
print_word (const char *word)
{
  bool plain = *word;
  for (const char *at = word; *at; at++)
    plain = plain && (isalnum ((unsigned char)*at) || strchr ("/._-=+:,@%", *at));
  if (plain)
    {
      fputs (word, stdout);
      return;
    }
  putchar ('\'');
  for (; *word; word++)
    if (*word == '\'')
      fputs ("'\\''", stdout);
    else
      putchar (*word);
  putchar ('\'');
}

/* Prints the SIZE bytes of TEXT, whose last one is zero.  */
static void
print_words (const char *text, size_t size)
{
  for (const char *at = text; at < text + size; at += strlen (at) + 1)
    {
      if (at > text)
        putchar (' ');
      print_word (at);
    }
  putchar ('\n');
}

static bool
show (const char *path)
{
  char own[2048];
  data_t text = own;
  mach_msg_type_number_t size = sizeof own;
  /* A symbolic link shows its own translator, unless a slash follows it.  */
  char *node = *path && path[strlen (path) - 1] == '/' ? node_path (path) : strdup (path);
  file_t file = node ? file_name_lookup (node, O_NOTRANS | O_NOLINK, 0) : MACH_PORT_NULL;
  free (node);
  if (!MACH_PORT_VALID (file))
    {
      fprintf (stderr, "showtrans: %s: %s\n", path, strerror (errno));
      return false;
    }
  error_t error = file_get_translator (file, &text, &size);
  mach_port_deallocate (mach_task_self (), file);
  if (error || !size || text[size - 1])
    {
      if (error && error != HURD_EINVAL)
        fprintf (stderr, "showtrans: %s: %s\n", path, strerror (hurd_to_errno (error)));
      else if (!wish.silent && !wish.translated_only && wish.prefix)
        printf ("%s: no translator\n", path);
      return false;
    }
  if (!wish.silent && wish.prefix)
    printf ("%s: ", path);
  if (!wish.silent)
    print_words (text, size);
  if (text != own)
    vm_deallocate (mach_task_self (), (vm_address_t)text, size);
  return true;
}

int
main (int argc, char **argv)
{
  int option, result = 0;
  bool never = false;
  if (argc > 1 && !strcmp (argv[1], "--help"))
    {
      fputs (help, stdout);
      return 0;
    }
  while ((option = getopt (argc, argv, "pPst")) != -1)
    switch (option)
      {
      case 'p':
        wish.prefix = true;
        break;
      case 'P':
        never = true;
        break;
      case 's':
        wish.silent = true;
        break;
      case 't':
        wish.translated_only = true;
        break;
      default:
        fprintf (stderr, "showtrans: wrong option; see --help\n");
        return 2;
      }
  if (optind == argc)
    {
      fprintf (stderr, "showtrans: which FILE? see --help\n");
      return 2;
    }
  wish.prefix = !never && (wish.prefix || argc - optind > 1);
  for (; optind < argc; optind++)
    if (!show (argv[optind]))
      result = 1;
  return output_finish (result);
}
