/* SPDX-License-Identifier: GPL-2.0-or-later */
#ifndef NODE_PATH_H
#define NODE_PATH_H

/* Returns a path by which O_NOTRANS opens the node that the user means by PATH.  That path has no
   slash at its end, and its last name is no symbolic link.  The node's translator is not asked, and
   the node may be missing.  The caller frees the result.  Returns NULL and sets errno on
   failure.  */
char *node_path (const char *path);

#endif
