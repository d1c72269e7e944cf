/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Chooses between two builds of libsodium's plain ChaCha20.  With BMI2 a rotation sets no flags.
   An emulator then needs a quarter less time for a datagram.  */
#include "crypto_stream/chacha20/ref/chacha20_ref.h"

extern struct crypto_stream_chacha20_implementation chacha20_with_bmi2;

static void __attribute__ ((constructor))
choose (void)
{
  __builtin_cpu_init ();
  if (__builtin_cpu_supports ("bmi2"))
    crypto_stream_chacha20_ref_implementation = chacha20_with_bmi2;
}
