/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "options.h"

#include <getopt.h>
#include <string.h>

#include "core/base/number.h"

const char options_help[]
    = "Usage: netmsg -s [PATH]          serve PATH (default /) to the authorized peers\n"
      "  or:  settrans -a MNT netmsg HOST   use HOST's files, processes and memory below MNT\n"
      "  or:  netmsg keygen [FILE]      make this node's key and print its public half\n"
      "  or:  netmsg check              check the key and the authorized peers\n"
      "  or:  netmsg status             show the peers and their connections\n"
      "  or:  netmsg stop               end this node's netmsg and all of its sessions\n"
      "\n"
      "  -s, --serve[=PATH]        serve PATH\n"
      "  -p, --port=PORT           UDP port (default 2345)\n"
      "  -k, --key=FILE            this node's key (default /etc/netmsg/key)\n"
      "  -a, --authorized=FILE     who may connect (default /etc/netmsg/authorized_peers)\n"
      "  -t, --timeout=SECONDS     a peer silent for so long is dead (default 10)\n"
      "  -f, --foreground          do not go into the background\n"
      "  -l, --lazy                as translator: connect to HOST when MNT is first used\n"
      "      --nesting=N           as translator: look empty behind more than N other mounts\n"
      "      --link=PATH           as translator: be a link to PATH instead of looking empty\n"
      "      --no-cache            as translator: ask HOST each time, and keep no answer\n"
      "  -d, --debug               log to standard error; with status: also show all counters\n"
      "      --help                show this help\n"
      "      --version             show the version\n";

enum {
  OPTION_HELP = 256,
  OPTION_VERSION,
  OPTION_CACHE,
  OPTION_NO_CACHE,
  OPTION_NESTING,
  OPTION_LINK
};

static const struct option long_options[] = {
  { "serve", optional_argument, NULL, 's' },
  { "port", required_argument, NULL, 'p' },
  { "key", required_argument, NULL, 'k' },
  { "authorized", required_argument, NULL, 'a' },
  { "timeout", required_argument, NULL, 't' },
  { "foreground", no_argument, NULL, 'f' },
  { "lazy", no_argument, NULL, 'l' },
  { "nesting", required_argument, NULL, OPTION_NESTING },
  { "link", required_argument, NULL, OPTION_LINK },
  { "cache", no_argument, NULL, OPTION_CACHE },
  { "no-cache", no_argument, NULL, OPTION_NO_CACHE },
  { "debug", no_argument, NULL, 'd' },
  { "help", no_argument, NULL, OPTION_HELP },
  { "version", no_argument, NULL, OPTION_VERSION },
  { 0 },
};

static bool
take_option (int option, struct options *options, struct complaint *complaint)
{
  uint64_t number;

  switch (option)
    {
    case 's':
      options->verb = VERB_SERVE;
      options->argument = optarg;
      return true;
    case 'p':
      if (!dr_number (optarg, 1, 65535, &number))
        return complain (complaint, "'%s' is not a UDP port (1 to 65535)", optarg);
      options->port = number;
      options->given.port = true;
      return true;
    case 't':
      if (!dr_number (optarg, 1, SILENCE_SECONDS_MAX, &number))
        return complain (complaint, "'%s' is not a time (1 to %d seconds)", optarg,
                         SILENCE_SECONDS_MAX);
      options->silence_seconds = number;
      options->given.silence_seconds = true;
      return true;
    case OPTION_NESTING:
      if (!dr_number (optarg, 0, PATH_DEPTH_MAX, &number))
        return complain (complaint, "'%s' is not a number of mounts (0 to %d)", optarg,
                         PATH_DEPTH_MAX);
      options->nesting = number;
      return true;
    case OPTION_LINK:
      options->link = optarg;
      return (optarg[0] == '/' && strlen (optarg) < LINK_TARGET_BYTES)
             || complain (complaint, "'%s': a link must start with /, and have less than %d bytes",
                          optarg, LINK_TARGET_BYTES);
    case 'k':
      options->key_file = optarg;
      options->given.key_file = true;
      return true;
    case 'a':
      options->peers_file = optarg;
      options->given.peers_file = true;
      return true;
    case 'f':
      options->foreground = true;
      return true;
    case 'l':
      options->lazy = true;
      return true;
    case 'd':
      options->debug++;
      return true;
    case OPTION_CACHE:
    case OPTION_NO_CACHE:
      options->cache = option == OPTION_CACHE;
      return true;
    case OPTION_HELP:
      options->verb = VERB_HELP;
      return true;
    case OPTION_VERSION:
      options->verb = VERB_VERSION;
      return true;
    default:
      return complain (complaint, "unknown or incomplete option; try: netmsg --help");
    }
}

/* Parses the words that are no options: a command, the PATH of -s, or a host.  */
static bool
take_words (int count, char **words, bool serve, struct options *options,
            struct complaint *complaint)
{
  static const struct
  {
    const char *word;
    enum verb verb;
    int arguments_max;
  } verbs[] = {
    { "keygen", VERB_KEYGEN, 1 },
    { "check", VERB_CHECK, 0 },
    { "status", VERB_STATUS, 0 },
    { "stop", VERB_STOP, 0 },
  };

  if (serve)
    {
      if (count > 1 || (count == 1 && options->argument != NULL))
        return complain (complaint,
                         "-s serves one PATH; for several, serve a directory above them");
      if (count == 1)
        options->argument = words[0];
      if (options->argument == NULL)
        options->argument = DEFAULT_SERVED_PATH;
      return options->argument[0] == '/'
             || complain (complaint, "'%s': the path to serve must start with /",
                          options->argument);
    }
  if (count == 0)
    return complain (complaint, "nothing to do; try: netmsg --help");
  for (size_t i = 0; i < sizeof verbs / sizeof verbs[0]; i++)
    if (strcmp (words[0], verbs[i].word) == 0)
      {
        if (count - 1 > verbs[i].arguments_max)
          return complain (complaint, "%s: too many arguments; try: netmsg --help", words[0]);
        options->verb = verbs[i].verb;
        options->argument = words[1];
        return true;
      }
  if (count > 1)
    return complain (complaint, "one HOST only, not also '%s'; set a translator for each",
                     words[1]);
  options->verb = VERB_TRANSLATE;
  options->argument = words[0];
  return true;
}

bool
options_parse (int argc, char **argv, struct options *options, struct complaint *complaint)
{
  bool serve = false;
  int option;

  *options = (struct options){ .verb = VERB_TRANSLATE,
                               .key_file = DEFAULT_KEY_FILE,
                               .peers_file = DEFAULT_PEERS_FILE,
                               .port = DEFAULT_PORT,
                               .silence_seconds = DEFAULT_SILENCE_SECONDS,
                               .nesting = PATH_DEPTH_MAX,
                               .cache = true };
  optind = 0; /* start afresh: with 1 both C libraries would go on within a word of the last list */
  opterr = 0;
  while ((option = getopt_long (argc, argv, "sp:k:a:t:fld", long_options, NULL)) != -1)
    {
      if (!take_option (option, options, complaint))
        return false;
      serve = serve || option == 's';
      if (options->verb == VERB_HELP || options->verb == VERB_VERSION)
        return true;
    }
  return take_words (argc - optind, argv + optind, serve, options, complaint);
}
