/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The command line.  */
#ifndef NETMSG_OPTIONS_H
#define NETMSG_OPTIONS_H

#include "complaint.h"
#include "netmsg/limits.h"

#define DEFAULT_PORT 2345
#define DEFAULT_KEY_FILE "/etc/netmsg/key"
#define DEFAULT_PEERS_FILE "/etc/netmsg/authorized_peers"
#define DEFAULT_SERVED_PATH "/"
#define LINK_TARGET_BYTES 256 /* of --link, with the final zero */

enum verb {
  VERB_SERVE,     /* netmsg -s [PATH] */
  VERB_TRANSLATE, /* netmsg HOST */
  VERB_KEYGEN,
  VERB_CHECK,
  VERB_STATUS,
  VERB_STOP,
  VERB_HELP,
  VERB_VERSION,
};

struct options
{
  enum verb verb;
  const char *argument; /* PATH, HOST or FILE; NULL when none is needed */
  const char *key_file;
  const char *peers_file;
  unsigned short port;
  unsigned silence_seconds; /* a peer that is silent for so long is dead */
  unsigned debug;           /* number of -d options */
  bool foreground;
  bool cache;       /* a translator lets netmsg answer from memory */
  unsigned nesting; /* a translator hides from paths that have crossed more mounts */
  const char *link; /* a hidden translator is a symbolic link to this path; or NULL */
  bool lazy;        /* a translator asks for its root only when somebody wants it */
  struct
  {
    bool key_file, peers_file, port, silence_seconds;
  } given; /* on the command line, even if with its default value */
};

/* Parses the command line into OPTIONS, whose strings point into ARGV.  False: COMPLAINT has the
   reason.  */
bool options_parse (int argc, char **argv, struct options *options, struct complaint *complaint);

extern const char options_help[];

#endif
