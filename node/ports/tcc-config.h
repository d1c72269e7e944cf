/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Settings of tcc for the bare node.  The compiler and the C library share one directory of
   headers, so that each header is found by the first look.  */
/* tcc-main.c has these functions.  */
#define fdopen tcc_fdopen
#define fclose tcc_fclose
#define read tcc_read
#define unlink tcc_unlink
#define TCC_VERSION "0.9.27"
#define TCC_TARGET_X86_64 1
#define TCC_MUSL 1
#define CONFIG_TCC_STATIC 1
#define CONFIG_TCCBOOT 1
#define CONFIG_TCCDIR "/usr/lib"
#define CONFIG_TCC_SYSINCLUDEPATHS "/usr/include"
#define CONFIG_TCC_LIBPATHS "/usr/lib"
