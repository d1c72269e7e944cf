/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The pointers among the arguments of system calls: POINTERS (call, memory...).  dispatch.c checks
   that memory before the call begins, while no lock is taken, and returns EFAULT if some is
   missing.  A call that is not listed has no pointers, or checks them itself.

    PATH (n)            argument N is a string
    IN (n, type)        argument N points to a TYPE that the call reads
    OUT (n, type)       ... that the call writes
    IN_MANY (n, m, type), OUT_MANY
                        argument M is the number of elements
    MAY_...             the argument may also be NULL

   Only the first byte is checked of a long buffer, and of any buffer that receives bytes.  The call
   must touch the rest through guard.h.  */

/* memory.c, clock.c, threads.c, entropy.c, identity.c */
POINTERS (clock_gettime, OUT (1, struct timespec))
POINTERS (clock_getres, MAY_OUT (1, struct timespec))
POINTERS (clock_settime, IN (1, struct timespec))
POINTERS (clock_nanosleep, IN (2, struct timespec), MAY_OUT (3, struct timespec))
POINTERS (nanosleep, IN (0, struct timespec), MAY_OUT (1, struct timespec))
POINTERS (gettimeofday, MAY_OUT (0, struct timeval))
POINTERS (times, MAY_OUT (0, struct tms))
POINTERS (getrusage, OUT (1, struct rusage))
POINTERS (sched_getparam, OUT (1, struct sched_param))
POINTERS (sched_setparam, IN (1, struct sched_param))
POINTERS (sched_setscheduler, IN (2, struct sched_param))
POINTERS (sched_rr_get_interval, OUT (1, struct timespec))
POINTERS (get_robust_list, OUT (1, void *), OUT (2, size_t))
POINTERS (getrandom, OUT_MANY (0, 1, char))
POINTERS (uname, OUT (0, struct utsname))
POINTERS (sethostname, IN_MANY (0, 1, char))
POINTERS (sysinfo, OUT (0, struct sysinfo))
POINTERS (getrlimit, OUT (1, struct rlimit))
POINTERS (setrlimit, IN (1, struct rlimit))
POINTERS (prlimit64, MAY_IN (2, struct rlimit), MAY_OUT (3, struct rlimit))
POINTERS (setgroups, IN_MANY (1, 0, unsigned))
POINTERS (getresuid, OUT (0, unsigned), OUT (1, unsigned), OUT (2, unsigned))
POINTERS (getresgid, OUT (0, unsigned), OUT (1, unsigned), OUT (2, unsigned))
POINTERS (sched_setaffinity, IN_MANY (2, 1, char))
POINTERS (sched_getaffinity, OUT (2, long))
POINTERS (getcpu, MAY_OUT (0, unsigned), MAY_OUT (1, unsigned))
POINTERS (mincore, OUT (2, char))

/* io.c */
POINTERS (open, PATH (0))
POINTERS (openat, PATH (1))
POINTERS (creat, PATH (0))
POINTERS (memfd_create, PATH (0))
POINTERS (read, OUT_MANY (1, 2, char))
POINTERS (write, IN_MANY (1, 2, char))
POINTERS (pread64, OUT_MANY (1, 2, char))
POINTERS (pwrite64, IN_MANY (1, 2, char))
POINTERS (readv, IN_MANY (1, 2, struct iovec))
POINTERS (writev, IN_MANY (1, 2, struct iovec))
POINTERS (preadv, IN_MANY (1, 2, struct iovec))
POINTERS (pwritev, IN_MANY (1, 2, struct iovec))
POINTERS (preadv2, IN_MANY (1, 2, struct iovec))
POINTERS (pwritev2, IN_MANY (1, 2, struct iovec))
POINTERS (truncate, PATH (0))
POINTERS (sendfile, MAY_OUT (2, long))
POINTERS (copy_file_range, MAY_OUT (1, long), MAY_OUT (3, long))

/* stat.c, attributes.c */
POINTERS (stat, PATH (0), OUT (1, struct stat))
POINTERS (lstat, PATH (0), OUT (1, struct stat))
POINTERS (fstat, OUT (1, struct stat))
POINTERS (newfstatat, PATH (1), OUT (2, struct stat))
POINTERS (statfs, PATH (0), OUT (1, struct statfs))
POINTERS (fstatfs, OUT (1, struct statfs))
POINTERS (access, PATH (0))
POINTERS (faccessat, PATH (1))
POINTERS (faccessat2, PATH (1))
POINTERS (chmod, PATH (0))
POINTERS (fchmodat, PATH (1))
POINTERS (chown, PATH (0))
POINTERS (lchown, PATH (0))
POINTERS (fchownat, PATH (1))
POINTERS (utimensat, MAY_PATH (1), MAY_IN (2, struct timespec[2]))

/* names.c, directory.c, listing.c */
POINTERS (mkdir, PATH (0))
POINTERS (mkdirat, PATH (1))
POINTERS (rmdir, PATH (0))
POINTERS (unlink, PATH (0))
POINTERS (unlinkat, PATH (1))
POINTERS (rename, PATH (0), PATH (1))
POINTERS (renameat, PATH (1), PATH (3))
POINTERS (renameat2, PATH (1), PATH (3))
POINTERS (link, PATH (0), PATH (1))
POINTERS (linkat, PATH (1), PATH (3))
POINTERS (symlink, PATH (0), PATH (1))
POINTERS (symlinkat, PATH (0), PATH (2))
POINTERS (readlink, PATH (0), OUT_MANY (1, 2, char))
POINTERS (readlinkat, PATH (1), OUT_MANY (2, 3, char))
POINTERS (mknod, PATH (0))
POINTERS (mknodat, PATH (1))
POINTERS (getdents64, OUT_MANY (1, 2, char))
POINTERS (chdir, PATH (0))
POINTERS (chroot, PATH (0))
POINTERS (getcwd, OUT_MANY (0, 1, char))

/* process.c, exec.c */
POINTERS (wait4, MAY_OUT (1, int), MAY_OUT (3, struct rusage))
POINTERS (waitid, MAY_OUT (2, siginfo_t), MAY_OUT (4, struct rusage))
POINTERS (execve, PATH (0))

/* Signals */
POINTERS (rt_sigaction, MAY_IN (1, struct kernel_sigaction), MAY_OUT (2, struct kernel_sigaction))
POINTERS (rt_sigprocmask, MAY_IN (1, unsigned long), MAY_OUT (2, unsigned long))
POINTERS (rt_sigpending, OUT (0, unsigned long))
POINTERS (rt_sigsuspend, IN (0, unsigned long))
POINTERS (rt_sigtimedwait, IN (0, unsigned long), MAY_OUT (1, siginfo_t),
          MAY_IN (2, struct timespec))
POINTERS (rt_sigqueueinfo, IN (2, siginfo_t))
POINTERS (timer_create, MAY_IN (1, struct kernel_sigevent), OUT (2, int))
POINTERS (timer_settime, IN (2, struct itimerspec), MAY_OUT (3, struct itimerspec))
POINTERS (timer_gettime, OUT (1, struct itimerspec))
POINTERS (sigaltstack, MAY_IN (0, stack_t), MAY_OUT (1, stack_t))
POINTERS (getitimer, OUT (1, struct itimerval))
POINTERS (setitimer, IN (1, struct itimerval), MAY_OUT (2, struct itimerval))

/* queues.c */
POINTERS (mq_open, PATH (0), MAY_IN (3, struct mq_attr))
POINTERS (mq_unlink, PATH (0))
POINTERS (mq_timedsend, IN_MANY (1, 2, char), MAY_IN (4, struct timespec))
POINTERS (mq_timedreceive, OUT_MANY (1, 2, char), MAY_OUT (3, unsigned),
          MAY_IN (4, struct timespec))
POINTERS (mq_getsetattr, MAY_IN (1, struct mq_attr), MAY_OUT (2, struct mq_attr))
POINTERS (mq_notify, MAY_IN (1, struct kernel_sigevent))

/* sysv_queues.c.  The other calls for System V objects check their pointers themselves.  */
POINTERS (semtimedop, MAY_IN (3, struct timespec))
POINTERS (msgsnd, IN (1, long))
POINTERS (msgrcv, OUT (1, long))

/* epoll.c, counters.c, signalfd.c */
POINTERS (signalfd4, IN (1, unsigned long))
POINTERS (epoll_ctl, MAY_IN (3, struct epoll_event))
POINTERS (epoll_wait, OUT_MANY (1, 2, struct epoll_event))
POINTERS (epoll_pwait, OUT_MANY (1, 2, struct epoll_event), MAY_IN (4, unsigned long))
POINTERS (timerfd_settime, IN (2, struct itimerspec), MAY_OUT (3, struct itimerspec))
POINTERS (timerfd_gettime, OUT (1, struct itimerspec))

/* poll.c, select.c */
POINTERS (poll, OUT_MANY (0, 1, struct pollfd))
POINTERS (ppoll, OUT_MANY (0, 1, struct pollfd), MAY_IN (2, struct timespec),
          MAY_IN (3, unsigned long))
POINTERS (select, MAY_IN (4, struct timeval))
POINTERS (pselect6, MAY_IN (4, struct timespec), MAY_IN (5, long[2]))

/* sockets.c, socket_data.c, socket_options.c */
POINTERS (socketpair, OUT (3, int[2]))
POINTERS (pipe, OUT (0, int[2]))
POINTERS (pipe2, OUT (0, int[2]))
POINTERS (bind, IN_MANY (1, 2, char))
POINTERS (connect, IN_MANY (1, 2, char))
POINTERS (accept, MAY_OUT (1, sa_family_t), MAY_OUT (2, socklen_t))
POINTERS (accept4, MAY_OUT (1, sa_family_t), MAY_OUT (2, socklen_t))
POINTERS (getsockname, OUT (1, sa_family_t), OUT (2, socklen_t))
POINTERS (getpeername, OUT (1, sa_family_t), OUT (2, socklen_t))
POINTERS (sendto, IN_MANY (1, 2, char), MAY_IN_MANY (4, 5, char))
POINTERS (recvfrom, OUT_MANY (1, 2, char), MAY_OUT (4, sa_family_t), MAY_OUT (5, socklen_t))
POINTERS (sendmsg, IN (1, struct msghdr))
POINTERS (recvmsg, OUT (1, struct msghdr))
POINTERS (recvmmsg, MAY_OUT (4, struct timespec))
POINTERS (setsockopt, IN_MANY (3, 4, char))
POINTERS (getsockopt, OUT (3, char), OUT (4, socklen_t))
