/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The files in /proc that the C library writes.  Errors are Hurd error codes: ENOENT if PATH is no
   such file.  */
#ifndef POSIX_PROC_FILES_H
#define POSIX_PROC_FILES_H

#include "files.h"

/* Makes the file of PATH, such as /proc/meminfo.  *FILE is a new right of the caller's.  */
int proc_file_make (const char *path, mach_port_t *file);
/* The same for the symbolic links /proc/PID/exe and /proc/self/cwd.  Further errors: getcwd's.  */
int proc_link_make (const char *path, mach_port_t *link);
/* Returns the text behind /proc/self/cwd in PATH: empty, or a slash and more.  NULL if PATH lies
   elsewhere.  */
const char *proc_below_cwd (const char *path);
/* If PATH is /proc/PID/exe, writes the path of that process's program to PROGRAM, which has
   HURD_NAME_SIZE bytes.  Errors: ENOENT for other paths; EINTR if a signal has ended a lookup.  */
int proc_program_path (const char *path, char *program);
/* Tells whether PATH is /proc/self/exe, and the program still has its own file.  Then *FILE is a
   new right of the caller's, even if the file has lost its name.  */
bool proc_own_program (const char *path, mach_port_t *file);
/* Tells whether PATH is /proc/self, or /proc/PID for a process or zombie of our home node.  */
bool proc_is_process_folder (const char *path);

#define PROC_MOUNTS "/proc/mounts"
/* (proc_mounts.c) Writes the present mounts to TEXT, which has ROOM bytes of zeroes.  Stores their
   length in *USED.  Returns whether they differ from the file PROC_MOUNTS.  */
bool proc_mounts_read (char *text, size_t room, size_t *used);

#endif
