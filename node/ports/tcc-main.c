/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tcc's main program.  The node has static programs only, so -static is always on.  */
#define _GNU_SOURCE
#include "lost-input.h"
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static ssize_t
write_all (void *fd, const char *data, size_t bytes)
{
  size_t done = 0;
  while (done < bytes)
    {
      ssize_t more = write ((int)(intptr_t)fd, data + done, bytes - done);
      if (more <= 0)
        return -1;
      done += more;
    }
  return done;
}

static int
close_fd (void *fd)
{
  return close ((int)(intptr_t)fd);
}

/* Opens the file that tcc writes.  Each write is a request to a file server, which may be on
   another machine.  So a usual object file is written at once.  */
FILE *
tcc_fdopen (int fd, const char *mode)
{
  static char buffer[1 << 20];
  FILE *file = fopencookie ((void *)(intptr_t)fd, mode,
                            (cookie_io_functions_t){ .write = write_all, .close = close_fd });
  if (file)
    setvbuf (file, buffer, _IOFBF, sizeof buffer);
  return file;
}

/* The object file or program that tcc has begun last.  NULL: there is none, or it is a device.  */
static char *output;

/* tcc removes the old file PATH before it writes its output there.  /dev/null must stay.  */
int
tcc_unlink (const char *path)
{
  struct stat status;

  free (output);
  output = NULL;
  if (stat (path, &status) == 0 && !S_ISREG (status.st_mode))
    return 0;
  output = strdup (path);
  return unlink (path);
}

/* tcc checks no write, so this function ends it after an error.  It removes the output, which make
   would otherwise take for finished.  */
int
tcc_fclose (FILE *file)
{
  if (!ferror (file) && fclose (file) == 0)
    return 0;
  perror ("tcc: error: cannot write the output");
  if (output)
    unlink (output);
  exit (1);
}

/* tcc would take a read error for the end of the file, and write a valid but incomplete output.  */
ssize_t
tcc_read (int fd, void *bytes, size_t count)
{
  ssize_t done = read (fd, bytes, count);

  if (done >= 0 || !input_is_lost (fd))
    return done;
  perror ("tcc: error: cannot read the input");
  exit (1);
}

#define ONE_SOURCE 0
#include "tcc.h"

static TCCState *
new_static (void)
{
  TCCState *state = tcc_new ();
  state->static_link = 1;
  return state;
}

/* The program would get a second C library, which nothing has started.  */
static int
refuse_to_run (TCCState *state, int argc, char **argv)
{
  fputs ("tcc: -run does not work on this system; write the program to a file with -o\n", stderr);
  return 1;
}

#define tcc_new new_static
#define tcc_run refuse_to_run
#define main tcc_main
#include "tcc.c"
#undef main

int
main (int argc, char **argv)
{
  int status = tcc_main (argc, argv);

  if (fflush (stdout) == 0 && !ferror (stdout))
    return status;
  perror ("tcc: error: cannot write the output");
  return 1;
}
