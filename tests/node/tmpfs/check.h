/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Counted checks, and short forms of RPCs, for tests of a file server.  */
#ifndef TESTS_TMPFS_CHECK_H
#define TESTS_TMPFS_CHECK_H

#include <stdbool.h>
#include <hurd/fs.h>
#include <hurd/fsys.h>
#include <hurd/io.h>
#include <hurd_abi.h>

/* Prints PASS, or FAIL with the expected value, and counts it.  */
void check_equal (const char *what, long got, long expected);
void check_text (const char *what, const char *got, const char *expected);
#define CHECK(what, condition) check_equal (what, !!(condition), 1)
#define CHECK_OK(what, result) check_equal (what, result, 0)
/* Prints "PREFIX: n passed, m failed". Returns the exit status: 0 only if some checks passed and
   none failed.  */
int check_summary (const char *prefix);

/* Ports to the file server's root, for user root and for user 1000 of group 1000, and its control
   port.  */
extern file_t as_root, as_user;
extern fsys_t control;
extern task_t server_task;

struct found
{
  error_t error;
  retry_type retry;
  string_t name;
  mach_port_t port;
};
struct found lookup (file_t start, const char *path, int flags, mode_t mode);
/* Looks up PATH. Returns null if that fails, or if the path leads to another server.  */
file_t file_open (file_t start, const char *path, int flags, mode_t mode);
error_t open_error (file_t start, const char *path, int flags);
void file_close (mach_port_t port);
error_t make_file (file_t start, const char *path, const char *text);
error_t make_symlink (file_t directory, const char *name, const char *target);
/* Reads at most SIZE - 1 bytes from OFFSET as a string. Returns "!" on an error.  */
const char *read_text (file_t file, loff_t offset, char *to, size_t size);
io_statbuf_t file_stat (file_t file);
/* Sends io_map to FILE, and does not wait.  The answer goes to REPLY, a receive right.  */
void send_map_request (file_t file, mach_port_t reply);
/* The same for any request ID that has no arguments.  */
void send_empty_request (file_t file, mach_msg_id_t id, mach_port_t reply);
/* Returns one of the server's counts: opens, nodes, ... The server runs with --debug.  */
long server_count (const char *what);
/* The same, but waits up to a second for EXPECTED, because the server learns of dropped rights a
   moment later.  */
long server_count_settled (const char *what, long expected);

void test_lookup (void);
void test_data (void);
void test_names (void);
void test_attributes (void);
void test_permissions (void);
void test_readdir (void);
void test_translators (void);
void test_locks (void);
void test_false_descriptors (void);
void test_own_ports (void);
void test_reused_names (void);
void test_false_notifications (void);
void test_crowd (void);
void test_greedy_user (void);
void test_flood (void);
void test_idle_conch (void);
void test_ending_pagers (void);
void test_shrinking (void);
void test_late_memory (void);
void test_dead_writer (void);
void test_limits (void);
void test_leaks (void);
/* The lease of a cache must run out between these two calls, so the other tests run meanwhile.  */
void lost_cache_prepare (char *program);
void test_lost_cache (void);

#endif
