/* SPDX-License-Identifier: GPL-2.0-or-later */
/* tmpfs-conformance: starts a tmpfs of its own, and tests it with plain RPCs.  */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <hurd.h>
#include <hurd/process.h>
#include <mach.h>

#include "check.h"
#include "start_translator.h"

static error_t
get_roots (void)
{
  uid_t root[] = { 0 }, user[] = { 1000 };
  retry_type retry;
  string_t name;
  error_t error = fsys_getroot (control, MACH_PORT_NULL, MACH_MSG_TYPE_COPY_SEND, root, 1, root, 1,
                                HURD_O_READ, &retry, name, &as_root);
  if (!error)
    error = io_restrict_auth (as_root, &as_user, user, 1, user, 1);
  return error;
}

int
main (int argc, char **argv)
{
  char *arguments[] = { argc > 1 ? argv[1] : "/hurd/tmpfs", "--debug", NULL };
  struct translator_start start = { .arguments = arguments, .timeout_ms = 10000 };
  setvbuf (stdout, NULL, _IOLBF, 0);
  const char *problem = translator_start (&start);
  if (problem)
    {
      fprintf (stderr, "tmpfs-conformance: %s: %s\n", arguments[0], problem);
      return 1;
    }
  control = start.control;
  proc_pid2task (getproc (), start.pid, &server_task);
  error_t error = get_roots ();
  if (error)
    {
      fprintf (stderr, "tmpfs-conformance: cannot open the root: error %#x\n", error);
      return 1;
    }
  lost_cache_prepare (arguments[0]);
  test_lookup ();
  test_data ();
  test_names ();
  test_readdir ();
  test_attributes ();
  test_permissions ();
  test_translators ();
  test_locks ();
  test_own_ports ();
  test_reused_names ();
  test_false_notifications ();
  test_false_descriptors ();
  test_ending_pagers ();
  test_shrinking ();
  test_late_memory ();
  test_dead_writer ();
  test_idle_conch (); /* before the crowd, whose requests keep the threads busy for a while */
  test_crowd ();
  test_greedy_user ();
  test_flood ();
  test_limits ();
  test_leaks ();
  test_lost_cache ();
  fsys_goaway (control, HURD_FSYS_GOAWAY_FORCE);
  return check_summary ("tmpfs-conformance");
}
