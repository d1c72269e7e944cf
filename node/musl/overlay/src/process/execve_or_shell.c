/* SPDX-License-Identifier: GPL-2.0-or-later */
/* execvp gives a script without "#!" to the shell, as POSIX asks.  A program for another machine
   still fails with ENOEXEC.  */
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

static bool
is_text (const char *path)
{
  char start[64];
  int fd = open (path, O_RDONLY | O_CLOEXEC);

  if (fd < 0)
    return false;
  ssize_t got = read (fd, start, sizeof start);
  close (fd);
  return got >= 0 && !memchr (start, '\0', got);
}

/* The arguments are on the stack, because a child of vfork may not call malloc.  */
static int
execute_shell (const char *path, char *const argv[], char *const envp[])
{
  char *const *rest = argv[0] ? argv + 1 : argv;
  size_t count = 1;

  while (rest[count - 1])
    count++;
  const char *all[3 + count];
  all[0] = "sh";
  all[1] = "--";
  all[2] = path;
  memcpy (all + 3, rest, count * sizeof *rest);
  return execve ("/bin/sh", (char *const *)all, envp);
}

int
__execve_or_shell (const char *path, char *const argv[], char *const envp[])
{
  execve (path, argv, envp);
  if (errno != ENOEXEC)
    return -1;
  if (is_text (path))
    return execute_shell (path, argv, envp);
  errno = ENOEXEC;
  return -1;
}
