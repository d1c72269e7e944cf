/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Copies to and from a mapping of a pager's object.  If a page fails, only the copying ends, not
   the program.  While a thread copies, the library handles SIGSEGV and SIGBUS.  Faults elsewhere go
   to the previous handler.

   The kernel never gives write access to a page that another program has wired.  So the timer ends
   a copy that makes no progress.  */
#include <errno.h>
#include <setjmp.h>
#include <signal.h>
#include <string.h>

#include "libpager/internal.h"

enum { WINDOW_PAGES = 32 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static unsigned users;
static struct sigaction before_segv, before_bus;
static __thread sigjmp_buf *volatile guard; /* where to go on if this thread's copying fails */

static void
pass_on (const struct sigaction *before, int number, siginfo_t *info, void *context)
{
  if (before->sa_flags & SA_SIGINFO)
    before->sa_sigaction (number, info, context);
  else if (before->sa_handler != SIG_DFL && before->sa_handler != SIG_IGN)
    before->sa_handler (number);
  else
    signal (number, SIG_DFL); /* the same fault happens again, and ends the program */
}

static void
fault (int number, siginfo_t *info, void *context)
{
  if (guard)
    siglongjmp (*guard, 1);
  pass_on (number == SIGBUS ? &before_bus : &before_segv, number, info, context);
}

static void
guards_up (void)
{
  struct sigaction action = { .sa_sigaction = fault, .sa_flags = SA_SIGINFO };
  sigemptyset (&action.sa_mask);
  pthread_mutex_lock (&lock);
  if (users++ == 0)
    {
      sigaction (SIGBUS, &action, &before_bus);
      sigaction (SIGSEGV, &action, &before_segv);
    }
  pthread_mutex_unlock (&lock);
}

static void
guards_down (void)
{
  pthread_mutex_lock (&lock);
  if (--users == 0)
    {
      sigaction (SIGBUS, &before_bus, NULL);
      sigaction (SIGSEGV, &before_segv, NULL);
    }
  pthread_mutex_unlock (&lock);
}

/* Copies page by page, so that *DONE tells where it failed.  If TO is FROM, each page is only
   written to, which makes it this task's own.  */
static void __attribute__ ((noinline))
copy_pages (char *to, const char *from, size_t bytes, size_t first, volatile size_t *done)
{
  for (size_t step = first; *done < bytes; step = vm_page_size)
    {
      if (step > bytes - *done)
        step = bytes - *done;
      if (to == from)
        *(volatile char *)(to + *done) = from[*done];
      else
        memcpy (to + *done, from + *done, step);
      *done += step;
    }
}

static bool
copy_guarded (char *to, const char *from, size_t bytes, size_t first, volatile size_t *done)
{
  sigjmp_buf here;
  if (sigsetjmp (here, 1) != 0)
    {
      guard = NULL;
      return false;
    }
  guard = &here;
  copy_pages (to, from, bytes, first, done);
  guard = NULL;
  return true;
}

/* --- The time limit ---------------------------------------------------------------------- */

struct copying
{
  struct copying *next, **at;
  mach_port_t thread;
  vm_address_t window;
  vm_size_t size;
  const volatile size_t *done;
  size_t seen;    /* *DONE when UNTIL was set */
  uint64_t until; /* PAGES_NEVER: the copy was ended */
};

/* Returns how long a page may take.  A silent kernel that has it is dropped sooner.  */
static uint64_t
patience_us (void)
{
  return 2 * (uint64_t)libpager_answer_ms * 1000;
}

static void
begin (struct pager_requests *requests, struct copying *copying)
{
  copying->thread = mach_thread_self ();
  copying->until = now_us () + patience_us ();
  pthread_mutex_lock (&requests->lock);
  copying->next = requests->copies;
  copying->at = &requests->copies;
  if (copying->next)
    copying->next->at = &copying->next;
  requests->copies = copying;
  if (!requests->watched)
    timer_wake (requests);
  requests->called = requests->watched = true;
  pthread_mutex_unlock (&requests->lock);
}

static void
end (struct pager_requests *requests, struct copying *copying)
{
  pthread_mutex_lock (&requests->lock);
  *copying->at = copying->next;
  if (copying->next)
    copying->next->at = copying->at;
  pthread_mutex_unlock (&requests->lock);
  mach_port_deallocate (mach_task_self (), copying->thread);
}

void
copies_tick (struct pager_requests *requests, uint64_t now)
{
  for (struct copying *c = requests->copies; c; c = c->next)
    if (c->until <= now && *c->done != c->seen)
      {
        c->seen = *c->done;
        c->until = now + patience_us ();
      }
    else if (c->until <= now)
      {
        /* The thread wakes up in the kernel, tries again, and finds memory that may not be
           touched.  */
        vm_protect (mach_task_self (), c->window, c->size, FALSE, VM_PROT_NONE);
        thread_abort (c->thread);
        c->until = PAGES_NEVER;
      }
}

uint64_t
copies_deadline (const struct pager_requests *requests)
{
  uint64_t at = PAGES_NEVER;
  for (const struct copying *c = requests->copies; c; c = c->next)
    if (c->until < at)
      at = c->until;
  return at;
}

/* Copies through one mapping of at most WINDOW_PAGES.  */
static error_t
copy_some (struct pager *pager, mach_port_t object, vm_offset_t offset, char *other, size_t bytes,
           vm_prot_t prot, volatile size_t *done)
{
  vm_offset_t start = trunc_page (offset);
  vm_size_t size = round_page (offset + bytes) - start;
  vm_address_t window = 0;
  size_t in_page = offset - start;
  bool write = prot & VM_PROT_WRITE;
  error_t error = vm_map (mach_task_self (), &window, size, 0, TRUE, object, start, FALSE,
                          write ? VM_PROT_READ | VM_PROT_WRITE : VM_PROT_READ,
                          write ? VM_PROT_READ | VM_PROT_WRITE : VM_PROT_READ, VM_INHERIT_NONE);
  if (error)
    return error;
  char *mapped = (char *)window + in_page;
  struct copying copying = { .window = window, .size = size, .done = done };
  if (pager)
    begin (pager->requests, &copying);
  bool good = copy_guarded (write ? mapped : other, write ? other : mapped, bytes,
                            vm_page_size - in_page, done);
  if (pager)
    end (pager->requests, &copying);
  if (!good)
    {
      error = pager ? pager_get_error (pager, offset + *done) : 0;
      if (!error)
        error = EIO; /* another kernel got the page since */
    }
  vm_deallocate (mach_task_self (), window, size);
  return error;
}

bool
memory_claim (struct pager_requests *requests, vm_address_t address, vm_size_t bytes)
{
  volatile size_t done = 0;
  struct copying copying = { .window = address, .size = bytes, .done = &done };
  guards_up ();
  begin (requests, &copying);
  bool good = copy_guarded ((char *)address, (char *)address, bytes,
                            vm_page_size - address % vm_page_size, &done);
  end (requests, &copying);
  guards_down ();
  return good && copying.until != PAGES_NEVER;
}

void
memory_touch (const void *address)
{
  volatile size_t done = 0;
  char byte;
  guards_up ();
  copy_guarded (&byte, address, sizeof byte, sizeof byte, &done);
  guards_down ();
}

error_t
pager_memcpy (struct pager *pager, memory_object_t memobj, vm_offset_t offset, void *other,
              size_t *size, vm_prot_t prot)
{
  size_t done = 0;
  error_t error = 0;
  guards_up ();
  while (!error && done < *size)
    {
      size_t most = WINDOW_PAGES * vm_page_size - offset % vm_page_size;
      volatile size_t copied = 0;
      error = copy_some (pager, memobj, offset, (char *)other + done,
                         *size - done < most ? *size - done : most, prot, &copied);
      done += copied;
      offset += copied;
    }
  guards_down ();
  *size = done;
  return error;
}
