/* SPDX-License-Identifier: GPL-2.0-or-later */
/* /dev/pts: opening `ptmx' makes a pseudo-terminal, and returns its master.  The slave has a number
   as its name until the master is closed.  */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <hurd_abi.h>
#include "server.h"
#include "fs_server.h"

enum { USES = HURD_O_READ | HURD_O_WRITE, FIRST_PTY_ENTRY = 3, ENTRY_ROOM = 32 };

static struct pty *numbers[PTYS_MAX];

/* ---- pseudo-terminals */

static void
put (void *terminal, const char *bytes, size_t count)
{
  struct pty *pty = ((struct terminal *)terminal)->pty;
  for (size_t i = 0; i < count && pty->output_count < PTY_OUTPUT_BYTES; i++)
    pty->output[(pty->output_start + pty->output_count++) % PTY_OUTPUT_BYTES] = bytes[i];
}

/* Returns a free number, or -1 if CREATOR may have no further one.  */
static int
free_number (uid_t creator)
{
  int number = -1, count = 0, of_users = 0;
  for (int i = PTYS_MAX - 1; i >= 0; i--)
    if (!numbers[i])
      number = i;
    else
      {
        count += numbers[i]->creator == creator;
        of_users += numbers[i]->creator != 0;
      }
  return creator == 0 || (count < PTYS_OF_USER_MAX && of_users < PTYS_OF_USERS_MAX) ? number : -1;
}

static void
free_pty (struct pty *pty)
{
  numbers[pty->number] = NULL;
  terminal_end (&pty->terminal);
  free (pty);
}

static kern_return_t
make_pty (const struct open *folder, int flags, mach_port_t *master)
{
  int number = free_number (folder->user);
  struct pty *pty = number < 0 ? NULL : calloc (1, sizeof *pty);
  if (!pty)
    return number < 0 ? HURD_ENOSPC : HURD_ENOMEM;
  pty->number = number;
  pty->creator = folder->user;
  pty->owner = folder->user == NO_USER ? HURD_UID_NOBODY : folder->user;
  pty->mode = 0620;
  snprintf (pty->name, sizeof pty->name, "/dev/pts/%d", number);
  pty->terminal = (struct terminal){
    .name = pty->name,
    .pty = pty,
    .line = { .ready = pty->ready, .ready_max = PTY_INPUT_MAX, .put = put },
  };
  terminal_begin (&pty->terminal);
  numbers[number] = pty;
  kern_return_t error = open_make (&(struct open){ .side = SIDE_MASTER,
                                                   .terminal = &pty->terminal,
                                                   .modes = flags & OPEN_MODES,
                                                   .user = folder->user },
                                   master);
  if (error)
    free_pty (pty);
  return error;
}

void
pty_opened (const struct open *open)
{
  struct pty *pty = open->terminal->pty;
  pty->masters += open->side == SIDE_MASTER;
  if (open->side == SIDE_PROGRAMS && open->modes & USES)
    {
      pty->programs++;
      pty->was_opened = true;
      edges_renew (&pty->terminal.master_edges, HURD_SELECT_HANGUP);
    }
}

void
pty_closed (const struct open *open)
{
  struct pty *pty = open->terminal->pty;
  pty->programs -= open->side == SIDE_PROGRAMS && open->modes & USES;
  if (open->side == SIDE_MASTER && --pty->masters == 0)
    {
      pty->is_hung_up = true;
      session_end (&pty->terminal, true);
    }
  if (pty->is_hung_up && pty->programs == 0)
    {
      opens_detach (&pty->terminal);
      free_pty (pty);
    }
}

/* ---- the folder */

static size_t
put_entry (char *at, uint64_t inode, unsigned char type, const char *name)
{
  struct hurd_dirent *entry = (struct hurd_dirent *)at;
  size_t length = strlen (name);
  memset (at, 0, HURD_DIRENT_SIZE (length));
  entry->d_ino = inode;
  entry->d_reclen = (uint16_t)HURD_DIRENT_SIZE (length);
  entry->d_type = type;
  entry->d_namlen = (uint8_t)length;
  memcpy (entry->d_name, name, length);
  return entry->d_reclen;
}

/* Writes entry INDEX to AT, which has ENTRY_ROOM bytes.  An unused number has the inode number 0,
   which readers skip.  */
static size_t
put_index (int index, char *at)
{
  static const char *const first[] = { ".", "..", "ptmx" };
  char name[16] = "";
  if (index < FIRST_PTY_ENTRY)
    return put_entry (at, index == 2 ? INODE_CLONE : INODE_FOLDER, index == 2 ? DT_CHR : DT_DIR,
                      first[index]);
  const struct pty *pty = numbers[index - FIRST_PTY_ENTRY];
  if (!pty || pty->is_hung_up)
    return put_entry (at, 0, DT_UNKNOWN, "");
  snprintf (name, sizeof name, "%d", pty->number);
  return put_entry (at, INODE_FIRST_PTY + (uint64_t)pty->number, DT_CHR, name);
}

kern_return_t
S_dir_readdir (mach_port_t port, data_t *data, mach_msg_type_number_t *size, int first, int wanted,
               vm_size_t room, int *amount)
{
  const struct open *open = open_find (port);
  vm_address_t memory = 0;
  const vm_size_t whole = (PTYS_MAX + FIRST_PTY_ENTRY) * ENTRY_ROOM;
  if (!open)
    return HURD_EOPNOTSUPP;
  if (open->side != SIDE_FOLDER)
    return HURD_ENOTDIR;
  if (first < 0)
    return HURD_EINVAL;
  if (vm_allocate (mach_task_self (), &memory, whole, TRUE))
    return HURD_ENOMEM;
  if (room == 0 || room > whole)
    room = whole;
  *data = (char *)memory;
  *size = 0;
  *amount = 0;
  for (int i = first; i < PTYS_MAX + FIRST_PTY_ENTRY && (wanted < 0 || *amount < wanted)
                      && *size + ENTRY_ROOM <= room;
       i++, ++*amount)
    *size += put_index (i, *data + *size);
  /* The kernel takes the pages that hold data.  Free the others.  */
  vm_size_t used = (*size + vm_page_size - 1) & -vm_page_size,
            end = (whole + vm_page_size - 1) & -vm_page_size;
  if (end > used)
    vm_deallocate (mach_task_self (), memory + used, end - used);
  return 0;
}

int
pty_allows (const struct pty *pty, uid_t user)
{
  mode_t bits = user == 0 ? 06 : user == pty->owner ? pty->mode >> 6 : pty->mode;
  return (bits & 04 ? HURD_O_READ : 0) | (bits & 02 ? HURD_O_WRITE : 0);
}

/* Opens the pseudo-terminal that is called NAME.  */
static kern_return_t
open_slave (const struct open *folder, const char *name, int flags, mach_port_t *port)
{
  char *end;
  unsigned long number = strtoul (name, &end, 10);
  struct pty *pty
      = *end == '\0' && *name >= '0' && *name <= '9' && number < PTYS_MAX ? numbers[number] : NULL;
  if (!pty || pty->is_hung_up)
    return HURD_ENOENT;
  if (flags & USES & ~pty_allows (pty, folder->user))
    return HURD_EACCES;
  return open_make (&(struct open){ .side = SIDE_PROGRAMS,
                                    .terminal = &pty->terminal,
                                    .modes = flags & OPEN_MODES,
                                    .user = folder->user },
                    port);
}

static kern_return_t
open_name (const struct open *folder, const char *name, int flags, mach_port_t *port)
{
  if (flags & HURD_O_EXCL && flags & HURD_O_CREAT)
    return HURD_EEXIST;
  if (strcmp (name, "ptmx") != 0)
    return open_slave (folder, name, flags, port);
  /* A peer that is listed `ro' can open for reading, also as root, but must make nothing.  */
  if ((flags & USES) == HURD_O_READ)
    return HURD_EACCES;
  if (flags & USES)
    return make_pty (folder, flags, port);
  return open_make (&(struct open){ .side = SIDE_CLONE, .user = folder->user }, port);
}

/* Opens FOLDER again, or the folder that contains it.  */
static kern_return_t
open_folder (const struct open *folder, const char *rest, bool parent, int flags, retry_type *retry,
             string_t retry_name, mach_port_t *port, mach_msg_type_name_t *type)
{
  if (parent && MACH_PORT_VALID (folder->parent))
    {
      *retry = FS_RETRY_REAUTH;
      strcpy (retry_name, rest);
      *port = folder->parent;
      *type = MACH_MSG_TYPE_COPY_SEND;
      return 0;
    }
  if (flags & HURD_O_WRITE)
    return HURD_EISDIR;
  return open_again (folder, flags, folder->user, port);
}

kern_return_t
S_dir_lookup (mach_port_t port, const_string_t path, int flags, mode_t mode, retry_type *retry,
              string_t retry_name, mach_port_t *result, mach_msg_type_name_t *type)
{
  const struct open *folder = open_find (port);
  const char *rest = path;
  char name[ENTRY_ROOM];
  size_t length;
  if (!folder || folder->side != SIDE_FOLDER)
    return HURD_EOPNOTSUPP;
  *retry = FS_RETRY_NORMAL;
  retry_name[0] = '\0';
  *type = MACH_MSG_TYPE_MAKE_SEND;
  do
    {
      rest += strspn (rest, "/");
      length = strcspn (rest, "/");
      snprintf (name, sizeof name, "%.*s", (int)length, rest);
      rest += length;
    }
  while (length > 0 && strcmp (name, ".") == 0);
  if (length == 0 || strcmp (name, "..") == 0)
    return open_folder (folder, rest + strspn (rest, "/"), length > 0, flags, retry, retry_name,
                        result, type);
  return length >= sizeof name ? HURD_ENOENT
         : *rest               ? HURD_ENOTDIR
                               : open_name (folder, name, flags, result);
}
