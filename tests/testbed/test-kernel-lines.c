/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Tests how the kernel's lines are told from the terminal's.  */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "testbed/kernel_lines.h"

enum { TEXT_BYTES = 4 * KERNEL_LINE_BYTES };

struct parted
{
  char kernel[TEXT_BYTES], terminal[TEXT_BYTES];
};

static void
to_kernel (void *context, const char *bytes, size_t count)
{
  struct parted *p = context;
  strcat (strncat (p->kernel, bytes, count), "|");
}

static void
to_terminal (void *context, const char *bytes, size_t count)
{
  struct parted *p = context;
  strncat (p->terminal, bytes, count);
}

static void
check (const char *input, const char *terminal, const char *kernel)
{
  struct parted p = {};
  struct kernel_lines k = { .kernel = to_kernel, .terminal = to_terminal, .context = &p };
  kernel_lines_feed (&k, input, strlen (input));
  kernel_lines_end (&k);
  assert_string_equal (p.terminal, terminal);
  assert_string_equal (p.kernel, kernel);
}

static void
a_kernel_line_can_come_anywhere (void **state)
{
  static const char text[] = "ok 1 - it inits\r\n\r\n@0123@E0\r\n# ";
  for (int at = 0; text[at]; at++)
    {
      char input[TEXT_BYTES];
      if (text[at] == '\n') /* There it looks like a line of the terminal.  */
        continue;
      snprintf (input, sizeof input, "%.*sinit: ended\r\n\r%s", at, text, text + at);
      check (input, text, "init: ended|");
    }
}

static void
kernel_lines_follow_each_other (void **state)
{
  check ("ainit: one\r\n\rtmpfs: two\r\n\r\r\n", "a\r\n", "init: one|tmpfs: two|");
  check ("nno more room in map\r\n\rinit: asked\r\n\rode", "node",
         "no more room in map|init: asked|");
}

static void
an_interrupt_leaves_no_trace (void **state)
{
  static const char text[] = "tmpfs: no size\r\nok 1\r\n\r\n@";
  for (int at = 0; text[at]; at++)
    {
      char input[TEXT_BYTES];
      snprintf (input, sizeof input, "%.*sintnull(15)\r\n\r%s", at, text, text + at);
      check (input, text, "");
    }
  check ("init: enintnull(15)\r\n\rded\r\n\r#", "#", "init: ended|");
}

static void
a_program_may_begin_a_line_as_the_kernel_does (void **state)
{
  static const char *const texts[] = {
    "tmpfs: no size\r\nnext\r\n",
    "tmpfs: no size\r\n\r\n@",
    "init: raw\n\rnext",
    "init: cut",
    "ini",
  };
  for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
    check (texts[i], texts[i], "");
}

static void
a_long_line_is_not_held (void **state)
{
  for (int length = KERNEL_LINE_BYTES - 10; length < KERNEL_LINE_BYTES + 10; length++)
    {
      char input[TEXT_BYTES];
      snprintf (input, sizeof input, "init: %*s\r\n\r\n@", length - 6, "");
      check (input, input, "");
    }
}

int
main (void)
{
  const struct CMUnitTest tests[] = {
    cmocka_unit_test (a_kernel_line_can_come_anywhere),
    cmocka_unit_test (kernel_lines_follow_each_other),
    cmocka_unit_test (an_interrupt_leaves_no_trace),
    cmocka_unit_test (a_program_may_begin_a_line_as_the_kernel_does),
    cmocka_unit_test (a_long_line_is_not_held),
  };
  return cmocka_run_group_tests_name ("kernel lines", tests, NULL, NULL);
}
