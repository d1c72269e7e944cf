/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests which caches a mount gets, whatever ports its host returns, and which answers they touch.
   The test stands in for the kernel and the bridge.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "netmsg/file_cache.c"
#include "netmsg/file_roots.c"

/* The ports from ROOT on are proxies.  Only FOREIGN leads to another machine than the host.  */
enum { MOUNT = 1, OTHER_MOUNT, RECALLS, ROOT, ROOTS = 100, FOREIGN = ROOT + ROOTS, PORTS };

static struct file_caches caches;
static struct service service = { .file_caches = &caches };
static struct proxy_note notes[PORTS];
static int references[PORTS];
static uint64_t now = 1;
static uint64_t answer_bytes; /* the out-of-line memory of any message */
static bool was_touched;
vm_size_t vm_page_size = 4096;

/* --- The surroundings --- */

uint64_t
bridge_now (void)
{
  return now;
}

struct proxy_note *
bridge_note (struct bridge *bridge, mach_port_t port, uint32_t *number)
{
  *number = port;
  return port >= ROOT ? &notes[port] : NULL;
}

bool
bridge_home (struct bridge *bridge, mach_port_t port, struct rights_key *home)
{
  memset (home, port == FOREIGN, sizeof *home);
  return port >= ROOT;
}

void
bridge_pass_on (struct bridge *bridge, uint32_t number, mach_msg_header_t *message)
{
}

void
file_writes_recall (struct file_caches *all, const struct file_cache *cache, uint64_t node)
{
}

void
bridge_enter (struct bridge *bridge)
{
}

void
bridge_leave (struct bridge *bridge)
{
}

struct member *
sessions_by_port (struct service *all, mach_port_t port)
{
  static struct member host;

  return &host;
}

void
workers_submit_for (struct workers *workers, struct job_owner *owner, struct job *job)
{
  job->run (job);
}

uint64_t
refuse_count_rights (const mach_msg_header_t *message)
{
  return 0;
}

void
refuse_body (mach_msg_header_t *message)
{
  fail_msg ("an answer without rights has lost its memory");
}

uint64_t
resident_bytes (const mach_msg_header_t *message)
{
  return answer_bytes;
}

bool
resident_needed (const mach_msg_header_t *message)
{
  return answer_bytes > 0;
}

struct pager_waits *
bridge_pager_waits (struct bridge *bridge)
{
  return NULL;
}

bool
pager_waits_touch (const struct pager_waiter *waiter, const mach_msg_header_t *message)
{
  return was_touched = true;
}

void
file_cache_finish (struct file_caches *all, struct pending *pending, mach_msg_header_t *message,
                   bool resident)
{
  assert_int_equal (resident, was_touched);
}

mach_port_t (mach_task_self) (void) { return MACH_PORT_NULL; }

kern_return_t
mach_port_allocate (mach_port_t task, mach_port_right_t right, mach_port_t *name)
{
  *name = RECALLS;
  return KERN_SUCCESS;
}

kern_return_t
mach_port_move_member (mach_port_t task, mach_port_t name, mach_port_t set)
{
  return KERN_SUCCESS;
}

kern_return_t
mach_port_mod_refs (mach_port_t task, mach_port_t name, mach_port_right_t right,
                    mach_port_delta_t delta)
{
  references[name] += delta;
  return KERN_SUCCESS;
}

kern_return_t
mach_port_deallocate (mach_port_t task, mach_port_t name)
{
  return mach_port_mod_refs (task, name, MACH_PORT_RIGHT_SEND, -1);
}

kern_return_t
mach_port_request_notification (mach_port_t task, mach_port_t name, mach_msg_id_t id,
                                mach_port_mscount_t sync, mach_port_t notify,
                                mach_msg_type_name_t type, mach_port_t *previous)
{
  *previous = MACH_PORT_NULL;
  return KERN_SUCCESS;
}

/* This fails, so no cache asks for promises.  */
kern_return_t
mach_port_insert_right (mach_port_t task, mach_port_t name, mach_port_t right,
                        mach_msg_type_name_t type)
{
  return KERN_FAILURE;
}

kern_return_t
mach_port_extract_right (mach_port_t task, mach_port_t name, mach_msg_type_name_t wanted,
                         mach_port_t *right, mach_msg_type_name_t *type)
{
  *right = name;
  return KERN_SUCCESS;
}

static void *
get_memory (void *context, size_t bytes)
{
  return malloc (bytes);
}

static void
free_memory (void *context, void *memory, size_t bytes)
{
  free (memory);
}

/* --- Steps --- */

static bool
gets_cache (mach_port_t root, mach_port_t file, mach_port_t mount)
{
  file_cache_serve (&service, root, file, mount);
  return file_cache_find (&caches, notes[file].cache) != NULL;
}

static bool
touches_answer (struct pending question, uint64_t bytes)
{
  mach_msg_header_t answer = { .msgh_size = sizeof answer };

  answer_bytes = bytes;
  was_touched = false;
  take_answer (&caches, &question, &answer);
  return was_touched;
}

static unsigned
length_of (const struct file_cache *list)
{
  return list != NULL ? 1 + length_of (list->next) : 0;
}

static int
end_all (void **state)
{
  file_cache_stop (&service);
  now += FILE_CACHE_PAUSE_US;
  free_ended (&caches);
  return references[MOUNT];
}

/* --- Tests --- */

static void
a_new_root_ends_the_cache_of_its_mount_only (void **state)
{
  assert_true (gets_cache (ROOT, ROOT, OTHER_MOUNT));
  assert_true (gets_cache (ROOT + 1, ROOT + 1, MOUNT));
  assert_true (gets_cache (ROOT + 2, ROOT + 2, MOUNT));
  assert_null (find_root (&caches, ROOT + 1));
  assert_non_null (find_root (&caches, ROOT));
}

static void
many_new_roots_use_bounded_memory (void **state)
{
  for (mach_port_t root = ROOT; root < ROOT + ROOTS; root++)
    gets_cache (root, root, MOUNT);
  assert_in_range (length_of (caches.first) + length_of (caches.ended), 1, FILE_CACHES_ENDED_MAX);
  now += FILE_CACHE_PAUSE_US;
  assert_true (gets_cache (ROOT, ROOT, MOUNT));
}

static void
a_host_that_keeps_a_loan_open_gets_no_second_cache (void **state)
{
  assert_true (gets_cache (ROOT, ROOT, MOUNT));
  caches.first->borrowed = 1;
  assert_false (gets_cache (ROOT + 1, ROOT + 1, MOUNT));
  assert_non_null (find_root (&caches, ROOT));
  caches.first->borrowed = 0;
  end_due (&caches);
  assert_null (caches.first);
}

static void
a_file_of_another_machine_never_joins (void **state)
{
  assert_true (gets_cache (ROOT, ROOT + 1, MOUNT));
  assert_false (gets_cache (ROOT, FOREIGN, MOUNT));
}

static void
unanswered_questions_are_limited_for_each_cache (void **state)
{
  struct pending *asked[FILE_CACHE_PENDING_MAX + 1];
  mach_port_t reply;

  assert_true (gets_cache (ROOT, ROOT, OTHER_MOUNT) && gets_cache (ROOT + 1, ROOT + 1, MOUNT));
  struct file_cache *silent = caches.first, *other = silent->next;
  for (unsigned i = 0; i <= FILE_CACHE_PENDING_MAX; i++)
    {
      give_port_back (&caches, PORTS + i); /* each question needs a port of its own */
      asked[i] = file_cache_pending (&caches, i < FILE_CACHE_PENDING_MAX ? silent : other,
                                     PENDING_LOOKUP, &reply);
      assert_non_null (asked[i]);
    }
  assert_null (file_cache_pending (&caches, silent, PENDING_LOOKUP, &reply));
  for (unsigned i = 0; i <= FILE_CACHE_PENDING_MAX; i++)
    {
      unlist_pending (&caches, asked[i]);
      free (asked[i]);
    }
  assert_int_equal (silent->pending, 0);
}

static void
an_answer_that_is_too_long_is_not_touched (void **state)
{
  struct pending fetch = { .kind = PENDING_CONTENTS, .bytes = 2 * FILE_FETCH_BYTES_MAX };
  struct pending listing = { .kind = PENDING_ORDINARY };

  assert_true (touches_answer (fetch, fetch.bytes + vm_page_size));
  assert_false (touches_answer (fetch, 2 * fetch.bytes));
  assert_true (touches_answer (listing, FILE_MEMORY_KEPT_MAX + vm_page_size));
  assert_false (touches_answer (listing, 2 * FILE_MEMORY_KEPT_MAX));
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test_teardown (a_new_root_ends_the_cache_of_its_mount_only, end_all),
    cmocka_unit_test_teardown (many_new_roots_use_bounded_memory, end_all),
    cmocka_unit_test_teardown (a_host_that_keeps_a_loan_open_gets_no_second_cache, end_all),
    cmocka_unit_test_teardown (a_file_of_another_machine_never_joins, end_all),
    cmocka_unit_test_teardown (unanswered_questions_are_limited_for_each_cache, end_all),
    cmocka_unit_test (an_answer_that_is_too_long_is_not_touched),
  };

  caches.service = &service;
  service.alloc = (struct dr_alloc){ get_memory, free_memory, NULL };
  return cmocka_run_group_tests (tests, NULL, NULL);
}
