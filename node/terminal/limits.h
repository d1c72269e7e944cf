/* SPDX-License-Identifier: GPL-2.0-or-later */
/* All limits of the terminal server.  */
#ifndef TERMINAL_LIMITS_H
#define TERMINAL_LIMITS_H

#define CONSOLE_INPUT_MAX (256 * 1024) /* bytes that wait to be read */
#define CONSOLE_OUTPUT_PART 4096       /* of one request; keys are looked at between two of them */
/* Further input that waits for room in the console's line.  */
#define CONSOLE_TYPEAHEAD_BYTES (256 * 1024)
/* The sender of still more input waits this long for a reader.  Then input is dropped, because a ^C
   may follow it.  */
#define CONSOLE_STALL_MS 10000
#define PTYS_MAX 256
#define PTYS_OF_USER_MAX 64   /* an administrator may have all */
#define PTYS_OF_USERS_MAX 192 /* all other users together */
/* Sessions that are over and still send signals, each in a thread.  They count for the owner of the
   terminal.  The limits leave room for closing all terminals at once.  */
#define ENDED_SESSIONS_OF_USER_MAX PTYS_OF_USER_MAX
#define ENDED_SESSIONS_OF_ROOT_MAX PTYS_MAX
/* Groups and processes of one session whose signals wait.  One more drops those of the oldest.  */
#define SIGNAL_TARGETS_MAX 16
/* Input and a hangup wait at most so long for the signals before them.  */
#define SIGNAL_HOLD_MS 1000
#define SIGNAL_LOOK_MS 5   /* between two looks whether those are sent */
#define PTY_INPUT_MAX 8192 /* bytes that wait to be read; more than one line */
#define PTY_WORK_MAX 16384 /* keys and reprinted bytes of one write to a master */
#define PTY_OUTPUT_BYTES 16384
/* Opens that are made from root's opens of one terminal, or from its session's port.  Any user can
   inherit these rights.  */
#define REOPENS_OF_TERMINAL_MAX 1024
#define OPENS_OF_USER_MAX 4096  /* of all terminals together; an administrator has no limit */
#define PARKED_MAX 256          /* requests that wait for one terminal */
#define PARKED_WRITE_BYTES 1024 /* copied from a write that waits */
#define READ_BYTES_MAX 65536    /* of one answer */
/* PARKED_FEW replaces PARKED_MAX while all waiting requests take PARKED_PLENTY_BYTES.  Root's
   requests and those of other users count apart.  */
#define PARKED_PLENTY_BYTES (2 << 20)
#define PARKED_FEW 8

#endif
