/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The system calls for files, processes, signals and sockets.  calls.h includes this.  */

/* fd.c, fcntl.c */
CALL1 (close, int)
CALL1 (dup, int)
CALL2 (dup2, int, int)
CALL3 (dup3, int, int, int)
CALL3 (fcntl, int, int, long)
CALL2 (flock, int, int)
CALL3 (close_range, unsigned, unsigned, int)

/* places.c */
CALL1 (umask, int)

/* open.c */
CALL3 (open, const char *, int, unsigned)
CALL4 (openat, int, const char *, int, unsigned)
CALL2 (creat, const char *, unsigned)
CALL2 (memfd_create, const char *, unsigned)

/* io.c */
CALL3 (read, int, void *, size_t)
CALL3 (write, int, const void *, size_t)
CALL4 (pread64, int, void *, size_t, long)
CALL4 (pwrite64, int, const void *, size_t, long)
CALL3 (readv, int, const struct iovec *, int)
CALL3 (writev, int, const struct iovec *, int)
CALL4 (preadv, int, const struct iovec *, int, long)
CALL4 (pwritev, int, const struct iovec *, int, long)
CALL6 (preadv2, int, const struct iovec *, int, long, long, int)
CALL6 (pwritev2, int, const struct iovec *, int, long, long, int)

/* seek.c, sync.c */
CALL3 (lseek, int, long, int)
CALL2 (truncate, const char *, long)
CALL2 (ftruncate, int, long)
CALL1 (fsync, int)
CALL1 (fdatasync, int)
CALL0 (sync)
CALL1 (syncfs, int)

/* allocate.c, sendfile.c */
CALL4 (fallocate, int, int, long, long)
CALL4 (fadvise64, int, long, long, int)
CALL4 (sendfile, int, int, long *, size_t)
CALL6 (copy_file_range, int, long *, int, long *, size_t, unsigned)

/* stat.c */
CALL2 (stat, const char *, struct stat *)
CALL2 (lstat, const char *, struct stat *)
CALL2 (fstat, int, struct stat *)
CALL4 (newfstatat, int, const char *, struct stat *, int)
CALL2 (statfs, const char *, struct statfs *)
CALL2 (fstatfs, int, struct statfs *)
CALL2 (access, const char *, int)
CALL3 (faccessat, int, const char *, int)
CALL4 (faccessat2, int, const char *, int, int)

/* attributes.c */
CALL2 (chmod, const char *, unsigned)
CALL2 (fchmod, int, unsigned)
CALL3 (fchmodat, int, const char *, unsigned)
CALL3 (chown, const char *, unsigned, unsigned)
CALL3 (lchown, const char *, unsigned, unsigned)
CALL3 (fchown, int, unsigned, unsigned)
CALL5 (fchownat, int, const char *, unsigned, unsigned, int)
CALL4 (utimensat, int, const char *, const struct timespec *, int)

/* names.c */
CALL2 (mkdir, const char *, unsigned)
CALL3 (mkdirat, int, const char *, unsigned)
CALL1 (rmdir, const char *)
CALL1 (unlink, const char *)
CALL3 (unlinkat, int, const char *, int)
CALL2 (rename, const char *, const char *)
CALL4 (renameat, int, const char *, int, const char *)
CALL5 (renameat2, int, const char *, int, const char *, unsigned)
CALL2 (link, const char *, const char *)
CALL5 (linkat, int, const char *, int, const char *, int)
CALL2 (symlink, const char *, const char *)
CALL3 (symlinkat, const char *, int, const char *)
CALL3 (readlink, const char *, char *, size_t)
CALL4 (readlinkat, int, const char *, char *, size_t)
CALL3 (mknod, const char *, unsigned, unsigned long)
CALL4 (mknodat, int, const char *, unsigned, unsigned long)

/* directory.c, listing.c */
CALL3 (getdents64, int, void *, size_t)
CALL1 (chdir, const char *)
CALL1 (fchdir, int)
CALL1 (chroot, const char *)
CALL2 (getcwd, char *, size_t)

/* terminal.c */
CALL3 (ioctl, int, unsigned, void *)

/* process.c, fork.c, exec.c */
CALL1 (exit_group, int)
CALL0 (getpid)
CALL0 (getppid)
CALL1 (getpgid, int)
CALL0 (getpgrp)
CALL2 (setpgid, int, int)
CALL1 (getsid, int)
CALL0 (setsid)
CALL4 (wait4, int, int *, int, struct rusage *)
CALL5 (waitid, int, int, siginfo_t *, int, struct rusage *)
CALL0 (fork)
CALL0 (vfork)
CALL3 (execve, const char *, char *const *, char *const *)

/* signal_state.c, signal_stack.c, signal_timers.c, kill.c */
CALL4 (rt_sigaction, int, const struct kernel_sigaction *, struct kernel_sigaction *, size_t)
CALL4 (rt_sigprocmask, int, const unsigned long *, unsigned long *, size_t)
CALL2 (rt_sigpending, unsigned long *, size_t)
CALL2 (rt_sigsuspend, const unsigned long *, size_t)
CALL4 (rt_sigtimedwait, const unsigned long *, siginfo_t *, const struct timespec *, size_t)
CALL2 (sigaltstack, const stack_t *, stack_t *)
CALL0 (pause)
CALL2 (kill, int, int)
CALL2 (tkill, int, int)
CALL3 (tgkill, int, int, int)
CALL3 (rt_sigqueueinfo, int, int, const siginfo_t *)
CALL3 (timer_create, int, const struct kernel_sigevent *, int *)
CALL4 (timer_settime, int, int, const struct itimerspec *, struct itimerspec *)
CALL2 (timer_gettime, int, struct itimerspec *)
CALL1 (timer_getoverrun, int)
CALL1 (timer_delete, int)
CALL2 (getitimer, int, struct itimerval *)
CALL3 (setitimer, int, const struct itimerval *, struct itimerval *)
CALL1 (alarm, unsigned)

/* queues.c */
CALL4 (mq_open, const char *, int, unsigned, const struct mq_attr *)
CALL1 (mq_unlink, const char *)
CALL5 (mq_timedsend, int, const char *, size_t, unsigned, const struct timespec *)
CALL5 (mq_timedreceive, int, char *, size_t, unsigned *, const struct timespec *)
CALL3 (mq_getsetattr, int, const struct mq_attr *, struct mq_attr *)
CALL2 (mq_notify, int, const struct kernel_sigevent *)

/* sysv_memory.c, sysv_sets.c, sysv_queues.c */
CALL3 (shmget, key_t, size_t, int)
CALL3 (shmat, int, const void *, int)
CALL1 (shmdt, const void *)
CALL3 (shmctl, int, int, void *)
CALL3 (semget, key_t, int, int)
CALL3 (semop, int, struct sembuf *, size_t)
CALL4 (semtimedop, int, struct sembuf *, size_t, const struct timespec *)
CALL4 (semctl, int, int, int, unsigned long)
CALL2 (msgget, key_t, int)
CALL4 (msgsnd, int, const long *, size_t, int)
CALL5 (msgrcv, int, long *, size_t, long, int)
CALL3 (msgctl, int, int, void *)

/* poll.c, select.c */
CALL3 (poll, struct pollfd *, unsigned long, int)
CALL5 (ppoll, struct pollfd *, unsigned long, const struct timespec *, const unsigned long *,
       size_t)
CALL5 (select, int, fd_set *, fd_set *, fd_set *, struct timeval *)
CALL6 (pselect6, int, fd_set *, fd_set *, fd_set *, const struct timespec *,
       const struct mask_argument *)

/* epoll.c */
CALL1 (epoll_create, int)
CALL1 (epoll_create1, int)
CALL4 (epoll_ctl, int, int, int, struct epoll_event *)
CALL4 (epoll_wait, int, struct epoll_event *, int, int)
CALL6 (epoll_pwait, int, struct epoll_event *, int, int, const unsigned long *, size_t)

/* counters.c */
CALL1 (eventfd, unsigned)
CALL2 (eventfd2, unsigned, int)
CALL2 (timerfd_create, int, int)
CALL4 (timerfd_settime, int, int, const struct itimerspec *, struct itimerspec *)
CALL2 (timerfd_gettime, int, struct itimerspec *)

/* signalfd.c */
CALL4 (signalfd4, int, const unsigned long *, size_t, int)

/* sockets.c, socket_data.c, socket_options.c */
CALL3 (socket, int, int, int)
CALL4 (socketpair, int, int, int, int *)
CALL1 (pipe, int *)
CALL2 (pipe2, int *, int)
CALL3 (bind, int, const struct sockaddr *, socklen_t)
CALL3 (connect, int, const struct sockaddr *, socklen_t)
CALL2 (listen, int, int)
CALL3 (accept, int, struct sockaddr *, socklen_t *)
CALL4 (accept4, int, struct sockaddr *, socklen_t *, int)
CALL3 (getsockname, int, struct sockaddr *, socklen_t *)
CALL3 (getpeername, int, struct sockaddr *, socklen_t *)
CALL2 (shutdown, int, int)
CALL6 (sendto, int, const void *, size_t, int, const struct sockaddr *, socklen_t)
CALL6 (recvfrom, int, void *, size_t, int, struct sockaddr *, socklen_t *)
CALL3 (sendmsg, int, const struct msghdr *, int)
CALL3 (recvmsg, int, struct msghdr *, int)
CALL5 (recvmmsg, int, struct mmsghdr *, unsigned, int, struct timespec *)
CALL5 (setsockopt, int, int, int, const void *, socklen_t)
CALL5 (getsockopt, int, int, int, void *, socklen_t *)
