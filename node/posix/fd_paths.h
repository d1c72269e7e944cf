/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The paths that name descriptors of this process, such as /dev/fd/3.  No server knows them.  */
#ifndef POSIX_FD_PATHS_H
#define POSIX_FD_PATHS_H

#include "files.h"
#include <limits.h>

/* A descriptor of /dev/fd has the port of this empty directory.  It lies below the process's own
   root, or its ".." would lead out of a changed root.  */
#define FD_FOLDER_STAND_IN "/var/empty"

/* In a path, /proc/self/cwd works like a descriptor with this number.  */
#define FD_OF_CWD INT_MAX

/* Returns the number that is the first name in NAMES, or -1.  *REST is the text behind a number:
   empty, or a slash and more.  */
int fd_of_name (const char *names, const char **rest);
/* The same for the descriptor that PATH names or leads through.  PATH begins at DIRFD.  */
int fd_of_path (int dirfd, const char *path, const char **rest);
/* Tells whether PATH, which begins at DIRFD, names the folder of all descriptors.  */
bool path_is_fd_folder (int dirfd, const char *path);
/* Serves getdents64 for FOLDER, which has lists_descriptors.  Returns the bytes in BUFFER,
   -EFAULT, or -EINVAL if SIZE has no room for an entry.  */
long fd_folder_read (struct open_port *folder, char *buffer, size_t size);

#endif
