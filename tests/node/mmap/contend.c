/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Carries out an instruction that needs two pages, while a rival on another node takes them away.
     contend FILE OTHER USE rival   repeat the instruction until the other program is done
     contend FILE OTHER USE         wait for the rival, and carry the instruction out once
   The pages are the first of FILE and the second of OTHER, which may be the same file.  FILE has
   three pages.  USE is a name in `uses'.  */
#include <string.h>
#include "map.h"

enum { PAUSE_US = 10000 };

struct contended
{
  char pages[2 * MAP_PAGE];
  volatile bool rival_runs;
};

static void
add_across (char *pages)
{
  __asm__ volatile ("incw %0" : "+m"(*(short *)(pages + MAP_PAGE - 1)));
}

/* memcpy uses this instruction.  */
static void
copy (char *to, const char *from)
{
  __asm__ volatile ("movsb" : "+D"(to), "+S"(from) : : "memory");
}

static void
copy_up (char *pages)
{
  copy (pages + MAP_PAGE, pages);
}

static void
copy_down (char *pages)
{
  copy (pages, pages + MAP_PAGE);
}

static const struct use
{
  const char *name;
  void (*run) (char *pages);
} uses[] = { { "add-across", add_across }, { "copy-up", copy_up }, { "copy-down", copy_down } };

static struct contended *
map_both (const char *file, const char *other)
{
  struct contended *shared = map_file (file, sizeof *shared, true, &(int){ 0 });

  if (mmap (shared->pages + MAP_PAGE, MAP_PAGE, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_FIXED,
            open (other, O_RDWR), MAP_PAGE)
      == MAP_FAILED)
    die (other);
  return shared;
}

static void
be_rival (const struct use *use, struct contended *shared)
{
  use->run (shared->pages);
  for (shared->rival_runs = true; shared->rival_runs;)
    use->run (shared->pages);
}

static void
run_once (const struct use *use, struct contended *shared)
{
  while (!shared->rival_runs)
    usleep (PAUSE_US);
  use->run (shared->pages);
  shared->rival_runs = false;
}

int
main (int argc, char **argv)
{
  for (size_t i = 0; argc > 3 && i < sizeof uses / sizeof *uses; i++)
    if (!strcmp (argv[3], uses[i].name))
      {
        (argc > 4 ? be_rival : run_once) (&uses[i], map_both (argv[1], argv[2]));
        return 0;
      }
  fputs ("usage: contend FILE OTHER USE [rival]\n", stderr);
  return 2;
}
