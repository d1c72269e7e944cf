/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The system calls that node/posix serves, one line each: CALLn (name, argument types), where n is
   the number of arguments.  A file that includes this defines CALL0 to CALL6 first.  */

/* memory.c */
CALL6 (mmap, void *, size_t, int, int, int, long)
CALL2 (munmap, void *, size_t)
CALL3 (mprotect, void *, size_t, int)
CALL5 (mremap, void *, size_t, size_t, int, void *)
CALL3 (madvise, void *, size_t, int)
CALL3 (msync, void *, size_t, int)
CALL3 (mincore, void *, size_t, unsigned char *)
CALL1 (brk, void *)
CALL2 (mlock, const void *, size_t)
CALL2 (munlock, const void *, size_t)
CALL1 (mlockall, int)
CALL0 (munlockall)

/* clock.c */
CALL2 (clock_gettime, int, struct timespec *)
CALL2 (clock_getres, int, struct timespec *)
CALL2 (clock_settime, int, const struct timespec *)
CALL4 (clock_nanosleep, int, int, const struct timespec *, struct timespec *)
CALL2 (nanosleep, const struct timespec *, struct timespec *)
CALL2 (gettimeofday, struct timeval *, void *)

/* usage.c and priority.c */
CALL1 (times, struct tms *)
CALL2 (getrusage, int, struct rusage *)
CALL2 (getpriority, int, int)
CALL3 (setpriority, int, int, int)
CALL2 (sched_getparam, int, struct sched_param *)
CALL2 (sched_setparam, int, const struct sched_param *)
CALL1 (sched_getscheduler, int)
CALL3 (sched_setscheduler, int, int, const struct sched_param *)
CALL1 (sched_get_priority_max, int)
CALL1 (sched_get_priority_min, int)
CALL2 (sched_rr_get_interval, int, struct timespec *)

/* threads.c and futex.c */
CALL6 (futex, volatile int *, int, int, const struct timespec *, volatile int *, int)
CALL1 (set_tid_address, volatile int *)
CALL0 (gettid)
CALL5 (prctl, int, unsigned long, unsigned long, unsigned long, unsigned long)
CALL1 (exit, int)
CALL0 (sched_yield)
CALL2 (membarrier, int, int)
CALL2 (getcpu, unsigned *, unsigned *)
CALL3 (sched_getaffinity, int, size_t, void *)
CALL3 (sched_setaffinity, int, size_t, const void *)

/* robust.c */
CALL2 (set_robust_list, void *, size_t)
CALL3 (get_robust_list, int, void **, size_t *)

/* entropy.c */
CALL3 (getrandom, void *, size_t, unsigned)

/* identity.c */
CALL1 (uname, struct utsname *)
CALL2 (sethostname, const char *, size_t)
CALL1 (sysinfo, struct sysinfo *)

/* resources.c */
CALL2 (getrlimit, int, struct rlimit *)
CALL2 (setrlimit, int, const struct rlimit *)
CALL4 (prlimit64, int, int, const struct rlimit *, struct rlimit *)

/* identity.c */
CALL0 (getuid)
CALL0 (geteuid)
CALL0 (getgid)
CALL0 (getegid)
CALL2 (getgroups, int, unsigned *)
CALL1 (setuid, unsigned)
CALL1 (setgid, unsigned)
CALL2 (setreuid, unsigned, unsigned)
CALL2 (setregid, unsigned, unsigned)
CALL3 (setresuid, unsigned, unsigned, unsigned)
CALL3 (setresgid, unsigned, unsigned, unsigned)
CALL3 (getresuid, unsigned *, unsigned *, unsigned *)
CALL3 (getresgid, unsigned *, unsigned *, unsigned *)
CALL2 (setgroups, size_t, const unsigned *)

/* files, processes, signals, sockets, poll */
#include "calls_files.h"
