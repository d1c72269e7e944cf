/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The life of a pager, from its creation to its end.  */
#include <errno.h>
#include <string.h>
#include <time.h>

#include "libpager/internal.h"

#define NO_MEMORY_PAUSE_NS 10000000

struct port_class *libpager_class, *libpager_side_class;
mach_msg_timeout_t libpager_answer_ms = PAGER_KERNEL_ANSWER_MS;
struct pages_budget libpager_budget = { .max_bytes = UINT64_MAX };
static uint64_t hold_us = PAGER_HOLD_US;
static uint32_t ahead_pages = PAGER_AHEAD_PAGES;

void
pager_set_defaults (uint64_t hold, unsigned limit_ms, unsigned ahead)
{
  hold_us = hold;
  libpager_answer_ms = limit_ms ? limit_ms : 1;
  ahead_pages = ahead ? ahead : 1;
}

void
pager_set_budget (uint64_t bytes)
{
  libpager_budget.max_bytes = bytes;
}

static void *
engine_alloc (void *ctx, size_t bytes)
{
  return malloc (bytes);
}

static void
engine_free (void *ctx, void *at, size_t bytes)
{
  free (at);
}

/* Frees a pager that nobody can reach.  It has no clients, since each of them has a reference.  */
static void
clean (void *object)
{
  struct pager *pager = object;
  pager->unreferenced = true;
  if (pager->read_only)
    side_port_end (pager->read_only);
  if (pager->complete)
    pager_clear_user_data (pager->upi);
  lingering_end (pager);
  pages_destroy (pager->pages);
  pthread_cond_destroy (&pager->woken);
  pthread_mutex_destroy (&pager->lock);
}

static void
dropweak (void *object)
{
  struct pager *pager = object;
  if (pager->complete)
    pager_dropweak (pager->upi);
}

static void __attribute__ ((constructor))
make_classes (void)
{
  libpager_class = ports_create_class (clean, dropweak);
  libpager_side_class = ports_create_class (NULL, NULL);
}

static enum dr_status
create_engine (struct pager *pager, bool may_cache, int copy_strategy, bool notify)
{
  struct pages_config config;
  static const struct dr_alloc alloc = { engine_alloc, engine_free, NULL };
  pages_config_default (&config);
  config.page_bytes = vm_page_size;
  config.may_cache = may_cache;
  config.copy_strategy = copy_strategy;
  config.notify_on_evict = notify;
  config.hold_us = hold_us;
  config.budget = &libpager_budget;
  config.limit_us = (uint64_t)libpager_answer_ms * 1000;
  config.debt_max_us = config.limit_us / PAGER_DEBT_PART;
  /* With eviction notices the user changes the meaning of pages, so no page may come
     unrequested.  */
  config.ahead_pages = notify ? 1 : ahead_pages;
  config.lost_error = config.extent_error = config.shutdown_error = EIO;
  config.read_only_error = EROFS;
  return pages_create (&config, &alloc, &pager->pages);
}

/* Creates a pager with UPI, or with MORE bytes of its own for a user_pager_info.  */
static struct pager *
create (struct user_pager_info *upi, size_t more, struct port_bucket *bucket, bool may_cache,
        int copy_strategy, bool notify)
{
  struct pager *pager;
  struct pager_requests *requests = requests_of (bucket);
  error_t error = requests ? ports_create_port_noinstall (libpager_class, bucket,
                                                          sizeof *pager + more, &pager)
                           : ENOMEM;
  if (error)
    {
      errno = error;
      return NULL;
    }
  memset ((char *)pager + sizeof pager->port, 0, sizeof *pager - sizeof pager->port);
  pager->upi = more ? (struct user_pager_info *)(pager + 1) : upi;
  pager->requests = requests;
  /* The Hurd's isofs crashes if it is asked about its disk.  Only the strategy tells a disk.  */
  pager->tells_extent = pager_read_pages || copy_strategy != MEMORY_OBJECT_COPY_NONE;
  pager->to_submit_end = &pager->to_submit;
  pthread_mutex_init (&pager->lock, NULL);
  pthread_cond_init (&pager->woken, NULL);
  pager->complete
      = create_engine (pager, may_cache, copy_strategy, notify) == DR_OK
        && !mach_port_move_member (mach_task_self (), pager->port.port_right, bucket->portset);
  if (pager->complete)
    return pager;
  ports_port_deref (pager);
  errno = ENOMEM;
  return NULL;
}

struct pager *
pager_create (struct user_pager_info *upi, struct port_bucket *bucket, boolean_t may_cache,
              memory_object_copy_strategy_t copy_strategy, boolean_t notify_on_evict)
{
  return create (upi, 0, bucket, may_cache, copy_strategy, notify_on_evict);
}

struct pager *
pager_create_alloc (size_t upi_bytes, struct port_bucket *bucket, boolean_t may_cache,
                    memory_object_copy_strategy_t copy_strategy, boolean_t notify_on_evict)
{
  return create (NULL, upi_bytes, bucket, may_cache, copy_strategy, notify_on_evict);
}

struct user_pager_info *
pager_get_upi (struct pager *pager)
{
  return pager->upi;
}

mach_port_t
pager_get_port (struct pager *pager)
{
  mach_port_t right = ports_get_right (pager);
  return MACH_PORT_VALID (right) ? right : MACH_PORT_NULL;
}

/* --- The engine ---------------------------------------------------------------------- */

void
engine_enter (struct pager *pager)
{
  pthread_mutex_lock (&pager->lock);
}

bool
engine_act (struct pager *pager)
{
  struct pages_action action;
  while (pages_next (pager->pages, &action))
    switch (action.kind)
      {
      case PAGES_STORE_READ:
      case PAGES_STORE_WRITE:
      case PAGES_STORE_UNLOCK:
      case PAGES_NOTIFY_EVICT:
        store_submit (pager, &action);
        break;
      case PAGES_WAKE:
        calls_wake (pager, action.cookie, action.error);
        break;
      default:
        client_send (pager, &action);
        break;
      }
  return timer_arm (pager, pages_deadline (pager->pages));
}

void
engine_submit (struct pager *pager, struct job *job)
{
  job->next = NULL;
  *pager->to_submit_end = job;
  pager->to_submit_end = &job->next;
}

static struct job *
take_jobs (struct pager *pager)
{
  struct job *first = pager->to_submit;
  pager->to_submit = NULL;
  pager->to_submit_end = &pager->to_submit;
  return first;
}

static void
submit (struct pager_requests *requests, struct job *job)
{
  for (struct job *next; job; job = next)
    {
      next = job->next; /* the job may run, and be freed, at once */
      requests_submit (requests, job);
    }
}

void
engine_start (struct pager *pager)
{
  submit (pager->requests, take_jobs (pager));
}

void
engine_unlock (struct pager *pager, bool deref)
{
  struct job *jobs = take_jobs (pager);
  struct pager_requests *requests = pager->requests;
  pthread_mutex_unlock (&pager->lock);
  submit (requests, jobs);
  if (deref)
    ports_port_deref (pager);
}

void
engine_leave (struct pager *pager)
{
  engine_unlock (pager, engine_act (pager));
}

void
engine_pause (struct pager *pager)
{
  struct timespec pause = { 0, NO_MEMORY_PAUSE_NS };
  pthread_mutex_unlock (&pager->lock);
  nanosleep (&pause, NULL);
  pthread_mutex_lock (&pager->lock);
}

bool
libpager_extent (struct pager *pager, uint64_t *pages)
{
  vm_address_t start = 0;
  vm_size_t size = 0;
  if (!pager->tells_extent || pager_report_extent (pager->upi, &start, &size))
    return false;
  *pages = round_page (start + size) / vm_page_size;
  return true;
}

bool
engine_extend (struct pager *pager, uint64_t pages)
{
  if (pages <= pager->extent_pages)
    return true;
  if (pages_set_extent (pager->pages, pages) != DR_OK)
    return false;
  pager->extent_pages = pages;
  return true;
}
