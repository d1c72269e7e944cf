/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Touching memory that others provide, and the watch over the threads that do so.  */
#include "mach/machine_bytes.h"
#include "mach/memory.h"
#include "request_contents.h"
#include <time.h>
#include <mach/gnumach.h>
#include "guard.h"
#include "posix_thread.h"
#include "vm_traps.h"

enum {
  WARY_TICKS = 200,
  IDLE_TICKS = 2, /* without a touch, after which the watch sleeps */
  STACK_BYTES = 32768,
  PIECE_BYTES = 1 << 20, /* are touched between two looks at the free memory */
};

struct posix_watch posix_watch
    = { .lock = PTHREAD_MUTEX_INITIALIZER, .wanted = PTHREAD_COND_INITIALIZER };

/* Finds the next out-of-line data after *AT, and moves *AT behind it. Skips arrays of rights, which
   come from the kernel.  */
bool
posix_touch_next (const mach_msg_header_t *message, const char **at, struct memory *memory)
{
  const char *end = (const char *)message + message->msgh_size;

  while (*at + sizeof (mach_msg_type_t) <= end)
    {
      const mach_msg_type_t *type = (const mach_msg_type_t *)(const void *)*at;
      vm_size_t bytes = ((vm_size_t)type->msgt_number * type->msgt_size + 7) / 8;

      *at += sizeof *type;
      if (type->msgt_inline)
        {
          *at += (bytes + 7) & ~(vm_size_t)7;
          continue;
        }
      *memory = (struct memory){ *(char *const *)(const void *)*at, bytes };
      *at += sizeof (char *);
      if (bytes > 0 && !MACH_MSG_TYPE_PORT_ANY (type->msgt_name))
        return true;
    }
  return false;
}

static void
protect (const struct touch *touch, vm_prot_t protection)
{
  struct memory memory = touch->alone;
  const char *at = touch->request ? posix_touch_body (touch->request) : NULL;

  if (!touch->request)
    vm_protect (mach_task_self (), (vm_address_t)memory.address, memory.bytes, FALSE, protection);
  else
    while (posix_touch_next (touch->request, &at, &memory))
      vm_protect (mach_task_self (), (vm_address_t)memory.address, memory.bytes, FALSE, protection);
}

bool
posix_touch_may_call_back (const struct touch *touch)
{
  struct thread_basic_info info;
  mach_msg_type_number_t count = THREAD_BASIC_INFO_COUNT;

  if (touch->called_back)
    return false;
  bool waits = thread_info (touch->thread, THREAD_BASIC_INFO, (thread_info_t)&info, &count)
               || info.run_state != TH_STATE_RUNNING;
  return waits && !touch->has_ended;
}

/* Makes a thread return that waits in the kernel for a page. It is woken, touches the page again,
   and finds it protected. The lock is held.  */
void
posix_touch_call_back (struct touch *touch)
{
  touch->called_back = true;
  protect (touch, VM_PROT_NONE);
  thread_abort (touch->thread);
}

static void *
keep_watch (void *unused)
{
  const struct timespec tick = { 0, WATCH_TICK_MS * 1000000 };

  pthread_mutex_lock (&posix_watch.lock);
  for (;;)
    {
      posix_watch.asleep = posix_watch.idle_ticks++ >= IDLE_TICKS && !posix_watch.touches
                           && !posix_watch.requests && !posix_watch.wary_ticks;
      if (posix_watch.asleep)
        pthread_cond_wait (&posix_watch.wanted, &posix_watch.lock);
      pthread_mutex_unlock (&posix_watch.lock);
      nanosleep (&tick, NULL);
      pthread_mutex_lock (&posix_watch.lock);
      posix_watch.wary_ticks -= posix_watch.wary_ticks > 0;
      posix_watch.wary_of_kernels_ticks -= posix_watch.wary_of_kernels_ticks > 0;
      for (struct touch *each = posix_watch.touches; each; each = each->next)
        if (each->maps)
          {
            /* At each tick: an abort does nothing before the thread waits.  */
            each->called_back = ++each->ticks >= 2 + each->more_ticks;
            if (each->called_back)
              thread_abort (each->thread);
          }
        else if (++each->ticks >= 2 + each->more_ticks && !each->may_wait
                 && posix_touch_may_call_back (each))
          {
            posix_watch.wary_ticks = WARY_TICKS;
            if (each->request && is_for_pager (each->request))
              posix_watch.wary_of_kernels_ticks = WARY_TICKS;
            posix_touch_call_back (each);
          }
      posix_requests_serve ();
    }
  return NULL;
}

bool
posix_touch_thread (void *(*function) (void *), void *argument)
{
  pthread_attr_t attributes;
  pthread_t thread;
  bool started;

  pthread_attr_init (&attributes);
  pthread_attr_setstacksize (&attributes, STACK_BYTES);
  pthread_attr_setdetachstate (&attributes, PTHREAD_CREATE_DETACHED);
  started = pthread_create (&thread, &attributes, function, argument) == 0;
  pthread_attr_destroy (&attributes);
  return started;
}

/* The lock is held.  */
void
posix_touch_wake (void)
{
  posix_watch.idle_ticks = 0;
  if (!posix_watch.started)
    posix_watch.started = posix_touch_thread (keep_watch, NULL);
  else if (posix_watch.asleep)
    pthread_cond_signal (&posix_watch.wanted);
  posix_watch.asleep = false;
}

static void
begin (struct touch *touch)
{
  pthread_mutex_lock (&posix_watch.lock);
  posix_touch_wake ();
  touch->next = posix_watch.touches;
  touch->link = &posix_watch.touches;
  if (touch->next)
    touch->next->link = &touch->next;
  posix_watch.touches = touch;
  pthread_mutex_unlock (&posix_watch.lock);
}

static void
end (struct touch *touch)
{
  touch->has_ended = true;
  pthread_mutex_lock (&posix_watch.lock);
  *touch->link = touch->next;
  if (touch->next)
    touch->next->link = touch->link;
  pthread_mutex_unlock (&posix_watch.lock);
}

static long
pages_of (unsigned percent)
{
  static vm_size_t memory_bytes;

  if (memory_bytes == 0)
    memory_bytes = machine_bytes ();
  return memory_bytes / 100 * percent / vm_page_size;
}

bool
posix_touch_is_free (unsigned percent)
{
  struct vm_statistics now;

  return vm_statistics (mach_task_self (), &now) == 0 && now.free_count >= pages_of (percent);
}

bool
posix_touch_is_available (unsigned percent, vm_size_t bytes)
{
  long pages = pages_of (percent) + bytes / vm_page_size;
  struct vm_statistics now;
  struct vm_cache_statistics files;

  return vm_statistics (mach_task_self (), &now) || now.free_count >= pages
         || vm_cache_statistics (mach_task_self (), &files)
         || now.free_count + files.cache_count >= pages;
}

/* Returns whether the machine can spare twice BYTES.  Half is for shorter requests.  */
static bool
has_room (vm_size_t bytes)
{
  return posix_touch_is_available (KEPT_PERCENT, 2 * bytes);
}

static bool
make_own (char *address, vm_size_t bytes)
{
  return posix_writes_are_private (address, bytes) && posix_guarded_write_all (address, bytes);
}

/* Touches the memory of a request.  Untouched pages cost the sender nothing, so it can bring more
   than the machine has.  */
static bool
touch_request (struct touch *touch)
{
  struct memory rest;
  vm_size_t done = 0, allowed = SHORT_BYTES;

  for (const char *at = posix_touch_body (touch->request);
       posix_touch_next (touch->request, &at, &rest);)
    while (rest.bytes > 0)
      {
        vm_size_t piece = rest.bytes < PIECE_BYTES ? rest.bytes : PIECE_BYTES;

        if (done + piece > allowed)
          {
            touch->no_room = !has_room (rest.bytes);
            allowed = done + PIECE_BYTES;
          }
        if (touch->no_room || !make_own (rest.address, piece))
          return false;
        done += memory_page_bytes ((vm_address_t)rest.address, piece);
        rest = (struct memory){ rest.address + piece, rest.bytes - piece };
      }
  return true;
}

/* Returns whether all the memory is this task's own now.  */
bool
posix_touch_run (struct touch *touch)
{
  bool good;

  touch->thread = posix_self ()->thread;
  begin (touch);
  good = touch->request ? touch_request (touch)
                        : make_own (touch->alone.address, touch->alone.bytes);
  end (touch);
  if (touch->called_back)
    protect (touch, VM_PROT_READ | VM_PROT_WRITE);
  return good; /* also if the thread was called back after its last page */
}

kern_return_t
mach_memory_copy (void *to, const void *from, vm_size_t bytes)
{
  unsigned limit_ms = posix_request_limit_ms ();
  struct touch touch = { .thread = posix_self ()->thread,
                         .alone = { (char *)from, bytes },
                         .more_ticks = limit_ms / WATCH_TICK_MS };
  bool good;

  if (limit_ms)
    begin (&touch);
  good = posix_guarded_copy (to, from, bytes) == 0;
  if (limit_ms)
    end (&touch);
  return good && !touch.called_back ? KERN_SUCCESS : KERN_MEMORY_ERROR;
}

kern_return_t
mach_memory_map (mach_port_t task, vm_address_t address, vm_size_t bytes, mach_port_t object,
                 vm_offset_t offset, vm_prot_t protection)
{
  unsigned limit_ms = posix_request_limit_ms ();
  struct touch touch
      = { .thread = posix_self ()->thread, .maps = true, .more_ticks = limit_ms / WATCH_TICK_MS };
  kern_return_t error;

  if (limit_ms)
    begin (&touch);
  error = trap_vm_map (task, &address, bytes, 0, FALSE, object, offset, TRUE, protection,
                       VM_PROT_ALL, VM_INHERIT_COPY);
  if (limit_ms)
    end (&touch);
  if (error != MACH_SEND_INTERRUPTED)
    return error;
  if (touch.called_back)
    return KERN_MEMORY_ERROR;
  /* TASK is a proxy port.  The message has its own time limit, which an abort would renew.  */
  return vm_map (task, &address, bytes, 0, FALSE, object, offset, TRUE, protection, VM_PROT_ALL,
                 VM_INHERIT_COPY);
}

kern_return_t
mach_memory_claim (void *address, vm_size_t bytes)
{
  struct touch touch = { .alone = { address, bytes } };

  if (bytes > SHORT_BYTES && !has_room (bytes))
    return KERN_RESOURCE_SHORTAGE;
  return posix_touch_run (&touch) ? KERN_SUCCESS : KERN_MEMORY_ERROR;
}
