/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "output.h"

#include <err.h>
#include <stdio.h>

int
output_finish (int status)
{
  if (fflush (stdout) == 0 && !ferror (stdout))
    return status;
  warn ("cannot write the output");
  return 1;
}
