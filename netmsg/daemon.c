/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "daemon.h"

#include "aes.h"
#include "budget.h"
#include "file_cache.h"
#include "hurd_numbers.h"
#include "notices.h"
#include "page_guard.h"
#include "programs.h"
#include "reauth.h"
#include "root.h"
#include "service.h"

#include "mach/memory.h"
#include "mach/objects.h"
#include "mach/pager_answers.h"

#include <errno.h>
#include <fcntl.h>
#include <hurd.h>
#include <hurd/process.h>
#include <mach.h>
#include <sodium.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define US_PER_SECOND UINT64_C (1000000)

void
service_log (void *argument, const char *format, ...)
{
  struct service *service = argument;
  va_list arguments;
  uint64_t now;

  if (service->options->debug == 0)
    return;
  now = bridge_now ();
  fprintf (stderr, "netmsg %llu.%06llu: ", (unsigned long long)(now / US_PER_SECOND),
           (unsigned long long)(now % US_PER_SECOND));
  va_start (arguments, format);
  vfprintf (stderr, format, arguments);
  va_end (arguments);
  fputc ('\n', stderr);
}

static void
random_bytes (void *ctx, void *out, size_t bytes)
{
  randombytes_buf (out, bytes);
}

/* Allocates the buffer of a message.  A large message gets pages of its own, which are reused.  */
static struct dr_buf *
message_buffer (void *argument, size_t bytes)
{
  struct service *service = argument;

  if (bytes > budget_message_bytes () + RIGHTS_HEAD_BYTES_MAX)
    return NULL;
  return bytes >= PAGES_FROM_BYTES ? memory_new (bytes) : dr_buf_new (&service->alloc, bytes);
}

static bool
create_link (struct service *service, uint64_t epoch, struct complaint *complaint)
{
  struct link_config config;
  enum dr_status status;

  link_config_default (&config);
  memcpy (config.secret_key, service->keys.secret, sizeof config.secret_key);
  config.epoch = epoch;
  config.address_host_offset = NET_ADDRESS_HOST_OFFSET;
  budget_of_link (&config);
  config.message_bytes_max += RIGHTS_HEAD_BYTES_MAX;
  config.datagram_bytes = NET_DATAGRAM_BYTES_FIRST;
  config.datagram_bytes_most = service->unfragmented ? NET_DATAGRAM_BYTES_MOST : NET_DATAGRAM_BYTES;
  aes_prepare (&config.aes); /* never under emulation: see keys.c */
  config.random = random_bytes;
  config.new_buffer = message_buffer;
  config.new_buffer_ctx = service;
  config.connect_us = config.dead_us = service->options->silence_seconds * US_PER_SECOND;
  if (config.peers_max < service->peers.count)
    config.peers_max = service->peers.count;
  status = link_create (&config, &service->alloc, bridge_now (), &service->link);
  sodium_memzero (config.secret_key, sizeof config.secret_key);
  service->output = malloc (DATAGRAM_BYTES_MAX + NET_DATAGRAM_BYTES_MOST);
  return (status == DR_OK && service->output != NULL)
         || complain (complaint,
                      "cannot set up the connections: %s; end some programs and try again",
                      dr_status_text (status));
}

static void
hash (const struct rights_secret *key, const void *data, size_t bytes, struct rights_secret *out)
{
  crypto_generichash (out->bytes, sizeof out->bytes, data, bytes, key->bytes, sizeof key->bytes);
}

/* A lock can end with the last right to its open file, or with the port that stands for its
   process.  The next owner must not wait for netmsg's housekeeping.

   A port that is read or written may be an end of a named pipe.  If that end outlasts its close,
   the next open of the other side does not wait, and its data is lost.  */
static bool
makes_end_awaited (int32_t id)
{
  return id == FILE_LOCK || id == FILE_RECORD_LOCK || id == PROC_LOCK_OWNER + REPLY_OFFSET
         || id == IO_READ || id == IO_WRITE;
}

/* A kernel's reply must not overtake its pages.  And the kernel must lose its pages whenever the
   pager loses the kernel.  The next node answers a read only to the peer that has sent it.  */
static bool
needs_one_route (int32_t id)
{
  return objects_is_about_memory (id) || pager_is_answer (id) || budget_is_read (id);
}

static bool
is_parent (void *parents, uint32_t name)
{
  return parents_marks (parents, name) & PARENT_OF_MOUNT;
}

static bool
create_bridge (struct service *service, const struct wills *wills, struct complaint *complaint)
{
  struct rights_config config;
  struct bridge_driver driver;

  rights_config_default (&config);
  budget_of_rights (&config);
  memcpy (config.key.bytes, service->keys.public, sizeof config.key.bytes);
  randombytes_buf (config.secret.bytes, sizeof config.secret.bytes);
  config.hash = hash;
  config.makes_end_awaited = makes_end_awaited;
  config.needs_one_route = needs_one_route;
  config.is_guarded = is_parent;
  config.is_guarded_ctx = &service->parents;
  sessions_driver (service, &driver);
  inspect_driver (&driver);
  service->bridge
      = bridge_create (&config, budget_dirty_bytes (), wills->memory, &service->alloc, &driver);
  service->root_workers = workers_create (ROOT_WORKERS_MAX);
  service->exec_workers = workers_create (EXEC_WORKERS_MAX);
  service->programs = programs_create (wills->programs);
  service->notices = notices_create ();
  return (service->bridge != NULL && service->root_workers != NULL && service->exec_workers != NULL
          && service->programs != NULL && service->notices != NULL && reauth_init (service)
          && file_cache_init (service))
         || complain (complaint,
                      "there are no ports or threads left; end some programs and try again");
}

static bool
check_served (const char *path, struct complaint *complaint)
{
  mach_port_t file;

  if (path == NULL)
    return true;
  if (strlen (path) >= SERVED_PATH_BYTES)
    return complain (complaint,
                     "the path to serve is longer than %d characters; serve a directory above it",
                     SERVED_PATH_BYTES - 1);
  file = root_open (path);
  if (file == MACH_PORT_NULL)
    return complain (complaint, "cannot serve %s: %s; name another directory with -s", path,
                     strerror (errno));
  mach_port_deallocate (mach_task_self (), file);
  return true;
}

/* Reads this machine's key and its list of peers.  A machine that has neither can still mount
   itself, so its first server makes the key.  */
static bool
load_identity (struct service *service, struct complaint *complaint)
{
  const struct options *options = service->options;

  if (strcmp (options->key_file, DEFAULT_KEY_FILE) == 0 && access (DEFAULT_KEY_FILE, F_OK) != 0
      && errno == ENOENT)
    keys_generate (DEFAULT_KEY_FILE, &service->keys, complaint);
  return keys_load (options->key_file, &service->keys, complaint)
         && peers_load (options->peers_file, &service->peers, complaint);
}

/* Asks init to end other programs first, because all mounts and peers' programs depend on netmsg.
   A refusal is harmless.  */
static void
mark_important (void)
{
  process_t process = getproc ();

  proc_mark_important (process);
  mach_port_deallocate (mach_task_self (), process);
}

/* Blocks the signals that ask a program to end, unless they are ignored.  Stores them in SET.  */
static void
block_stop_signals (sigset_t *set)
{
  static const int numbers[] = { SIGTERM, SIGINT, SIGHUP };
  struct sigaction action;

  sigemptyset (set);
  for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++)
    if (sigaction (numbers[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
      sigaddset (set, numbers[i]);
  pthread_sigmask (SIG_BLOCK, set, NULL);
}

bool
daemon_run (const struct options *options, const char *served, void (*ready) (void),
            struct complaint *complaint)
{
  struct service *service = calloc (1, sizeof *service);
  struct wills wills;
  uint64_t epoch;

  if (service == NULL)
    return complain (complaint, "out of memory; end some programs and try again");
  service->options = options;
  service->alloc = pool_alloc (&service->pool);
  if (!check_served (served, complaint))
    return false;
  if (served != NULL)
    strcpy (service->served, served);
  block_stop_signals (&service->stop_signals);
  if (!page_guard_start (&wills))
    return complain (complaint, "cannot start a second process; end some programs and try again");
  randombytes_buf (&epoch, sizeof epoch);
  /* The key is read only now, so that the guard has no copy.  */
  if (!load_identity (service, complaint) || !net_open (service, complaint)
      || !create_link (service, epoch, complaint) || !sessions_init (service, complaint)
      || !create_bridge (service, &wills, complaint) || !control_attach (service, complaint))
    return false;
  if (!net_start (service))
    return complain (complaint, "cannot start threads; end some programs and try again");
  service_log (service, "up: UDP port %u, %zu peers, serving %s", options->port,
               service->peers.count, served != NULL ? served : "nothing");
  mark_important ();
  if (served != NULL)
    sessions_greet (service);
  if (ready != NULL)
    ready ();
  control_serve (service);
  return true;
}
