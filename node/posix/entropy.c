/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Random numbers: ChaCha20 (RFC 8439) with fast key erasure.

   The key is mixed from
    - RDRAND, if the processor has it (QEMU: -cpu max): 64 words, four times what is needed;
    - the time, the cycle counter, and the task's addresses and ports.  They make processes
      differ, but do not count as entropy.

   Without RDRAND the numbers are distinct but not secret.  getrandom then fails with EAGAIN,
   so that no program makes keys from them.  A fork's child mixes its key anew.  */
#define _GNU_SOURCE
#include <cpuid.h>
#include <string.h>
#include <sys/syscall.h>
#include <x86intrin.h>
#include "guard.h"
#include "chacha.h"
#include "files.h"

enum { WORDS = CHACHA_WORDS, KEY_WORDS = CHACHA_KEY_WORDS, RDRAND_WORDS = 64, RDRAND_TRIES = 32 };

static struct
{
  volatile int lock;
  uint32_t key[KEY_WORDS];
  uint64_t blocks;
  bool mixed, strong;
} pool;

/* Mixes DATA into the key.  Each 32 bytes are added to the key, and ChaCha20's block function is
   applied, which cannot be run backwards.  */
static void
mix (const void *data, size_t size)
{
  for (size_t done = 0; done < size; done += sizeof pool.key)
    {
      unsigned char part[sizeof pool.key] = {};
      uint32_t words[KEY_WORDS], block[WORDS];
      size_t n = size - done < sizeof part ? size - done : sizeof part;
      memcpy (part, (const char *)data + done, n);
      memcpy (words, part, sizeof words);
      for (int i = 0; i < KEY_WORDS; i++)
        pool.key[i] ^= words[i];
      chacha_block (pool.key, pool.blocks++, size, block);
      memcpy (pool.key, block, sizeof pool.key);
    }
}

static bool
has_rdrand (void)
{
  unsigned a, b, c = 0, d;
  return __get_cpuid (1, &a, &b, &c, &d) && c & bit_RDRND;
}

__attribute__ ((target ("rdrnd"))) static bool
mix_rdrand (void)
{
  unsigned long long words[RDRAND_WORDS];
  int got = 0;
  for (int i = 0; i < RDRAND_WORDS; i++)
    for (int try = 0; try < RDRAND_TRIES; try++)
      if (_rdrand64_step (&words[i]))
        {
          got++;
          break;
        }
  if (got < RDRAND_WORDS)
    return false;
  mix (words, sizeof words);
  return true;
}

static void
mix_circumstances (void)
{
  struct
  {
    uint64_t tsc;
    time_value64_t time;
    const void *stack;
    mach_port_t host, reply;
  } here = {};
  mach_port_t host = mach_host_self ();
  here.tsc = __rdtsc ();
  here.host = host;
  here.reply = posix_self ()->thread;
  here.stack = &here;
  host_get_time64 (host, &here.time);
  mach_port_deallocate (mach_task_self (), host);
  mix (&here, sizeof here);
}

static void
prepare (void)
{
  if (!pool.mixed)
    {
      pool.mixed = true;
      pool.strong |= has_rdrand () && mix_rdrand ();
      mix_circumstances ();
    }
}

static void
lock (void)
{
  while (__atomic_exchange_n (&pool.lock, 1, __ATOMIC_ACQUIRE))
    swtch_pri (0);
}

static void
unlock (void)
{
  __atomic_store_n (&pool.lock, 0, __ATOMIC_RELEASE);
}

/* Fills OUT.  The first block of each request gives the next key, so this memory never tells which
   numbers were given out before.  */
static bool
generate (unsigned char *out, size_t size)
{
  uint32_t key[KEY_WORDS], block[WORDS];

  lock ();
  prepare ();
  memcpy (key, pool.key, sizeof key);
  chacha_block (key, 0, 0, block);
  memcpy (pool.key, block, sizeof pool.key);
  bool strong = pool.strong;
  unlock ();

  for (uint64_t counter = 1; size > 0; counter++)
    {
      chacha_block (key, counter, 0, block);
      size_t n = size < sizeof block ? size : sizeof block;
      memcpy (out, block, n);
      out += n;
      size -= n;
    }
  return strong;
}

void
posix_random (void *buffer, size_t size)
{
  generate (buffer, size);
}

void
posix_entropy_after_fork (void)
{
  pool.lock = 0;
  pool.mixed = false; /* the old key stays, as one more input */
}

enum {
  FLAGS_KNOWN = 7,           /* they change nothing: the node always has random numbers */
  CALL_MAX_BYTES = 32 << 20, /* signal handlers wait for the end of the call */
};

long
sys_getrandom (void *buffer, size_t size, unsigned flags)
{
  if (flags & ~FLAGS_KNOWN)
    return -EINVAL;
  if (size > CALL_MAX_BYTES)
    size = CALL_MAX_BYTES;
  if (!posix_guarded_write_all (buffer, size))
    return -EFAULT;
  return generate (buffer, size) ? (long)size : -EAGAIN;
}
