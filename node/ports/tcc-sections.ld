/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Joins the sections of an object.  tcc drops no unused ones, and it compares each section's name
   with all others.  */
SECTIONS
{
  .text : { *(.text .text.*) }
  .rodata : { *(.rodata .rodata.*) }
  .data : { *(.data .data.*) }
  .bss : { *(.bss .bss.*) }
}
