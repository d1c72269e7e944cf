/* SPDX-License-Identifier: GPL-2.0-or-later */
#include "sim/process/world.h"

enum { CODE = 3 };

static const struct operation worker[] = { { ANNOUNCE }, { EXIT, CODE } };
static const struct operation breaker[] = { { ANNOUNCE }, { BREAK } };
static const struct operation sleeper[] = { { ANNOUNCE }, { STAY } };
static const struct operation child[] = { { ANNOUNCE }, { EXIT, 4 } };
static const struct operation parent[]
    = { { ANNOUNCE }, { FORK, 2, child }, { WAIT }, { EXIT, CODE } };
static const struct operation orphaning[] = { { ANNOUNCE }, { FORK, 2, child }, { EXIT, CODE } };
static const struct operation sender[]
    = { { ANNOUNCE }, { FORK_AWAY, 2, breaker }, { WAIT }, { EXIT, CODE } };
static const struct operation assassin[] = { { ANNOUNCE }, { KILL, 1 }, { EXIT, 0 } };
static const struct operation victim[] = { { ANNOUNCE }, { FORK, 2, assassin }, { STAY } };
static const struct operation chain[]
    = { { ANNOUNCE }, { EXECUTE, 0, sleeper }, { EXIT, NOT_STARTED } };

static const struct operation driver[]
    = { { ANNOUNCE }, { VFORK, 2, child }, { WAIT }, { EXIT, CODE } };
static const struct operation patient[]
    = { { ANNOUNCE }, { VFORK, 2, sleeper }, { WAIT }, { EXIT, CODE } };

#define JOB(name, program)                                               \
  static const struct operation name[]                                   \
      = { { ANNOUNCE }, { SPREAD, 0, program }, { EXIT, NOT_STARTED } }; \
  static const struct operation name##_shell[]                           \
      = { { ANNOUNCE }, { FORK, 1, name }, { WAIT }, { WAIT }, { EXIT, 0 } }
JOB (work, worker);
JOB (sleep, sleeper);
JOB (fall, breaker);
JOB (family, parent);
JOB (send, sender);
JOB (leave, orphaning);
JOB (suicide, victim);
JOB (compile, driver);
JOB (nurse, patient);
JOB (chained, chain);

static const struct operation killer[] = { { ANNOUNCE }, { KILL, 1 }, { EXIT, 0 } };
static const struct operation child_killer[] = { { ANNOUNCE }, { KILL, 2 }, { EXIT, 0 } };
static const struct operation terminator[] = { { ANNOUNCE }, { TERMINATE, 1 }, { EXIT, 0 } };
static const struct operation poster[] = { { ANNOUNCE }, { POST, 1 }, { EXIT, 0 } };

const struct script scripts[] = {
  { "a program is killed there", .early = true, .actor = { suicide_shell }, .place = { 1 },
    .signal = SERVER_KILLED },
  { "it is killed from home", .early = true, .actor = { sleep_shell, killer }, .place = { 1 },
    .signal = SERVER_KILLED },
  { "it executes another one, and is killed", .actor = { chained_shell, killer }, .place = { 1 },
    .signal = SERVER_KILLED },
  { "it is killed, and its node may be lost", .early = true, .actor = { sleep_shell, killer },
    .place = { 1 }, .crashes = 1, .signal = SERVER_KILLED, .lost = true },
  { "it is killed, or runs again", .actor = { sleep_shell, killer }, .place = { 1, 0 },
    .repeats = true, .cuts = 1, .signal = SERVER_KILLED },
  { "it gets a signal", .early = true, .actor = { sleep_shell, terminator }, .place = { 1 },
    .signal = SERVER_TERMINATED },
  { "it executes another one, and gets a signal", .actor = { chained_shell, terminator },
    .place = { 1 }, .signal = SERVER_TERMINATED },
  { "it executes, and the server sends a signal", .actor = { chained_shell, poster },
    .place = { 1 }, .signal = SERVER_TERMINATED },
  { "it gets a signal, or runs again", .actor = { sleep_shell, terminator }, .place = { 1, 0 },
    .repeats = true, .cuts = 1, .signal = SERVER_TERMINATED },
  { "it forks at home, and is killed", .actor = { family_shell, killer }, .place = { HOME },
    .code = CODE, .signal = SERVER_KILLED },
  { "it uses vfork at home, and is killed", .actor = { compile_shell, killer }, .place = { HOME },
    .code = CODE, .signal = SERVER_KILLED },
  { "it forks there, and is killed", .large = true, .actor = { family_shell, killer },
    .place = { 1 }, .code = CODE, .signal = SERVER_KILLED },
  { "it uses vfork there", .actor = { compile_shell }, .place = { 1 }, .code = CODE },
  { "it uses vfork, and its node may be lost", .large = true, .actor = { compile_shell },
    .place = { 1 }, .cuts = 1, .code = CODE, .lost = true },
  { "it uses vfork there, and is killed", .large = true, .actor = { compile_shell, killer },
    .place = { 1 }, .code = CODE, .signal = SERVER_KILLED },
  { "it uses vfork there, and the child is killed", .actor = { nurse_shell, child_killer },
    .place = { 1 }, .code = CODE },
  { "it breaks, or runs again", .early = true, .actor = { fall_shell }, .place = { 1, 2, 0 },
    .repeats = true, .silences = 1, .signal = SERVER_KILLED },
  { "it runs again", .actor = { work_shell }, .place = { 1, 2, 0 }, .repeats = true, .crashes = 1,
    .cuts = 1, .code = CODE },
  { "it runs again, and so does its child", .large = true, .actor = { family_shell },
    .place = { 1, 0 }, .repeats = true, .cuts = 1, .code = CODE },
  { "it runs again, and has a child on a third node", .large = true, .actor = { send_shell },
    .place = { 1, 0 }, .repeats = true, .crashes = 1, .code = CODE },
  { "it ends, or its node is lost", .early = true, .actor = { work_shell }, .place = { 1 },
    .crashes = 1, .cuts = 1, .code = CODE, .lost = true },
  { "its node is lost, and denies the start", .denies = true, .actor = { work_shell },
    .place = { 1 }, .crashes = 1, .cuts = 1, .code = CODE, .lost = true },
  { "it has a child there", .actor = { family_shell }, .place = { 1 }, .cuts = 1, .code = CODE,
    .lost = true },
  { "it leaves a child there", .actor = { leave_shell }, .place = { 1 }, .cuts = 1, .code = CODE,
    .lost = true },
};
const unsigned scripts_count = sizeof scripts / sizeof scripts[0];
