/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The node's commands have the options that scripts expect (node/ports).  Without them, several
   commands do something else and give no error.  */
#include <fcntl.h>
#include <netdb.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "check.h"

/* Puts a disk on the node "disk", and stops its server, whose pid is then $old.  */
#define STOPPED_DISK                                                                    \
  "settrans -ac disk /bin/sh -c 'echo $$ >pid; exec /hurd/tmpfs' && old=$(cat pid) && " \
  "kill -STOP $old && "

/* Later cases use the files of earlier ones.  */
static const struct
{
  const char *name, *command;
} cases[] = {
  { "awk's system runs its command", "[ \"$(awk 'BEGIN { print system (\"exit 3\") }')\" = 3 ]" },
  { "ls prints a name in UTF-8 as it is", ": >\u00e9\u4e2d && [ -f \"$(ls)\" ]" },
  { "du counts in KiB, as df does",
    "size=$(du /bin/busybox) && [ \"${size:?}\" = \"$(du -k /bin/busybox)\" ]" },
  { "sync FILE asks that file", ": >a && sync a && ! sync missing 2>/dev/null" },
  { "diff compares directories", "mkdir b c && cp a b && cp a c && diff -r b c" },
  { "rm -v names its files", "rm -v b/a | grep -q b/a" },
  { "tr knows equivalence classes", "[ $(echo a= | tr -d '[=a=]') = = ]" },
  { "patch applies the output of diff",
    "seq 3 >old; seq 2 4 >new; diff -u old new >d; patch old <d >/dev/null && cmp old new" },
  { "install sets a mode", "install -D -m 750 a e/a && [ $(stat -c %a e/a) = 750 ]" },
  { "tar leaves out names", "[ $(tar -cf - --exclude=old old new | tar -tf -) = new ]" },
  { "find knows the links of a file", "ln new twin && [ $(find . -samefile new | wc -l) = 2 ]" },
  { "find knows times, inodes and patterns",
    "[ $(find . -amin -9 -cmin -9 -inum $(stat -c %i new) -regex '.*/tw.n') = ./twin ]" },
  { "... and stops at the first program",
    "[ $(find e/a /bin/ls -executable -print -quit) = e/a ]" },
  { "comm finds common lines", "[ $(seq 2 | comm -12 - new) = 2 ]" },
  { "base64 encodes and decodes",
    "[ $(echo a | base64) = YQo= ] && [ $(echo YQo= | base64 -d) = a ]" },
  { "expand and unexpand convert tabs",
    "[ \"$(printf '\\t\\ta' | expand -t 4 | unexpand)\" = \"$(printf '\\ta')\" ]" },
  { "fold breaks lines, and nl counts them",
    "[ \"$(echo abc | fold -w 2 | nl | xargs)\" = '1 ab 2 c' ]" },
  { "tsort orders pairs", "[ \"$(echo b c a b | tsort | xargs)\" = 'a b c' ]" },
  { "split takes a size in blocks", "head -c 513 /bin/ls | split -b 1b && [ $(wc -c <xab) = 1 ]" },
  { "df counts inodes", "df -i . | grep -q Inodes" },
  { "... and knows the terminals", "df /dev/pts /dev/ptmx >/dev/null" },
  { "commands fail if their output is lost",
    "exec 2>/dev/null >/dev/full; ! ls && ! grep 2 new && ! find . && ! awk 1 new" },
  { "... also if it goes to a file that they have opened",
    "! awk '{ print >\"/dev/full\" }' new 2>/dev/null" },
  { "... but not if only a warning is lost", "echo a | xargs -t true 2>/dev/full" },
  { "diff fails if its differences are lost", "diff new /dev/null >/dev/full 2>&1; [ $? = 2 ]" },
  { "netmsg fails if a new public key is lost", "! netmsg keygen key >/dev/full 2>/dev/null" },
  { "showtrans fails if its output is lost",
    "settrans -c idle /hurd/tmpfs && ! showtrans idle >/dev/full 2>&1 && settrans idle" },
  { "... and so does fsysopts", "! fsysopts / >/dev/full 2>&1" },
  { "... and portinfo", "! portinfo >/dev/full 2>&1" },
  { "... and spread -n", "! spread -n >/dev/full 2>&1" },
  { "settrans stores an absolute path for a relative entry of PATH",
    "ln -s /hurd/tmpfs own && PATH=.:$PATH settrans idle own && showtrans idle | grep -q "
    "'^/tmp/'" },
  { "another disk's /servers are not the machine's",
    "settrans -ac two /hurd/tmpfs 1M && mkdir -p two/servers/socket && "
    "settrans -ac two/servers/socket/1 /hurd/tmpfs 1M && mkfifo two/pipe && true <>two/pipe; "
    "status=$?; settrans -fg two/servers/socket/1; settrans -fg two; exit $status" },
  { "settrans -g with a program sets it",
    "settrans -cfg idle /hurd/tmpfs && showtrans idle | grep -q tmpfs && settrans idle" },
  { "a passive translator does not end a disk with files",
    "settrans -ac kept /hurd/tmpfs 1M && : >kept/file && "
    "settrans kept /hurd/tmpfs 2M 2>&1 | grep -q -e '-g ends it' && [ -e kept/file ]" },
  { "... nor does an active one, even with -f",
    "! settrans -fa kept /hurd/tmpfs 2M 2>/dev/null && [ -e kept/file ]" },
  { "-k sets a passive translator below that disk",
    "settrans -k kept /hurd/tmpfs 2M && [ -e kept/file ] && showtrans kept | grep -q 2M" },
  { "a disk outlives a settrans -g whose program is refused",
    "mkdir kept/in && settrans -a kept/in /hurd/tmpfs 1M && : >kept/in/file && "
    "! settrans -g kept/in /hurd/fifo 2>/dev/null && [ -e kept/in/file ]" },
  { "... or lacks an argument",
    "! settrans -g kept /hurd/symlink 2>/dev/null && [ -e kept/file ]" },
  { "... or finds no room",
    "exec 2>/dev/null; long=$(printf %01000d 0); cat /dev/zero >kept/file; i=0; "
    "while ln -s $long kept/$i; do i=$((i + 1)); done; "
    "! settrans -g kept/in /hurd/tmpfs $long $long $long && [ -e kept/in/file ]; "
    "status=$?; settrans -fg kept/in; settrans -fgp kept; exit $status" },
  { "fsysopts does not shrink a disk below its contents",
    "settrans -ac small /hurd/tmpfs 2M && head -c 600000 /dev/zero >small/file && "
    "fsysopts small --max-bytes=256k 2>&1 | grep -q 'holds more' && fsysopts small | grep -q "
    "=2097152" },
  { "... and changes nothing if one option is wrong",
    "! fsysopts small --max-bytes=1m --wrong 2>/dev/null && fsysopts small | grep -q =2097152" },
  { "... but shrinks it once the file is gone",
    "rm small/file && fsysopts small --max-bytes=512k && : >small/file && settrans -g small" },
  { "a size without its unit makes no disk",
    "! settrans -a small /hurd/tmpfs 64 2>said && grep -q 'no size of 64k' said && rm said" },
  { "a limit on the size of files keeps no mount out of the table",
    "(ulimit -f 0; settrans -ac limited /hurd/tmpfs 1M) && grep -q /limited /proc/mounts && "
    "settrans -fg limited" },
  { "a killed settrans does not remove a later translator",
    STOPPED_DISK "! timeout 1 settrans -g disk && settrans -oa disk /hurd/tmpfs && : >disk/a && "
                 "kill -9 $old && while [ -e /proc/$old ]; do sleep 0.1; done && "
                 "[ -e disk/a ] && settrans -fg disk" },
  { "settrans -f removes a silent translator",
    STOPPED_DISK "timeout 20 settrans -t 2 -fg disk 2>/dev/null && [ -f disk ]; "
                 "status=$?; kill -9 $old; exit $status" },
  { "settrans refuses a time that the kernel would cut short",
    "settrans -t 42950 -fg disk 2>/dev/null; [ $? = 2 ]" },
  { "settrans ends a translator that it could not set",
    "rm pid && "
    "! settrans -fga /dev/pts /bin/sh -c 'echo $$ >pid; exec /hurd/terminal pts' 2>/dev/null && "
    "new=$(cat pid) && [ ! -e /proc/$new ]" },
  { "a script finds its interpreter by env", "printf '#!/usr/bin/env sh\\necho runs' >script && "
                                             "chmod +x script && [ \"$(./script)\" = runs ]" },
  { "/proc has a folder for a process as long as it exists",
    "ended=$(sh -c 'echo $$') && [ -d /proc/$$ ] && [ -d /proc/self/ ] && [ ! -e /proc/$ended ]" },
  { "/proc/self/environ has the environment",
    "[ \"$(env -i A=1 B=2 /bin/cat /proc/self/environ | tr '\\0' ,)\" = A=1,B=2, ]" },
  { "/proc/self/mounts has the mounts", "cmp /proc/self/mounts /proc/mounts" },
  { "/etc/mtab has the mounts", "cmp /etc/mtab /proc/mounts" },
  { "/proc/self/cwd is a link to the current directory",
    "[ -L /proc/self/cwd ] && [ $(readlink /proc/self/cwd) = /tmp/commands ] && "
    "[ /proc/$$/cwd -ef . ] && [ $(realpath /proc/self/cwd/b) = /tmp/commands/b ]" },
  { "... and a path goes on below it", "ln -s /proc/self/cwd here && echo 1 >/proc/self/cwd/f && "
                                       "mv /proc/self/cwd/f g && cmp g here/g" },
  { "... even if the directory is removed",
    "mkdir gone && cd gone && rmdir ../gone && [ /proc/self/cwd -ef . ]" },
  { "/proc/self/exe is a link, too", "ls -l /proc/self/exe | grep -q ' -> /bin/busybox$'" },
  { "the names that the C library makes cannot be made again",
    "for name in /dev/fd /dev/fd/1 /dev/stdin /proc/self /proc/$$ /proc/self/fd /proc/version; do "
    "for make in mkdir mkfifo 'link a'; do "
    "$make $name 2>&1 | grep -q 'File exists' || exit; done; done" },
  { "... so mkdir -p goes through them",
    "mkdir -p /dev/fd/3/h/i /proc/self/cwd/h/j 3<. && rmdir h/i h/j" },
  { "commands leave the rest of a file to the next one",
    "seq 9 >lines && [ \"$( (head -n 2; head -c 2; grep -m 1 4; tac) <lines | xargs)\" = '1 2 3 4 "
    "9 8 7 6 5' ]" },
  { "the shell knows the C library's real-time signals",
    "trap 'exit 0' RTMIN; /bin/kill -s RTMIN $$; exit 1" },
  { "... and the same numbers for the others",
    "[ $(kill -l 36) = RTMIN+1 ] && [ $(kill -l 64) = RTMAX ]" },
  { "dd gets whole blocks of random bytes",
    "[ $(dd if=/dev/urandom bs=1500k count=2 2>/dev/null | wc -c) = 3072000 ]" },
  { "tty -s prints nothing", "[ -z \"$(tty -s 2>&1)\" ]" },
  { "uname names the system", "[ \"$(uname -o)\" = Drove ]" },
};

int
main (void)
{
  const struct timespec early[2] = { { 1, 1 }, { 1, 1 } }, late[2] = { { 1, 2 }, { 1, 2 } };

  if (mkdir ("/tmp/commands", 0700) || chdir ("/tmp/commands"))
    return 1;
  for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
    check (!system (cases[i].command), cases[i].name, "%s", cases[i].command);
  check (!utimensat (AT_FDCWD, "b", early, 0) && !utimensat (AT_FDCWD, "c", late, 0)
             && !system ("[ c -nt b ] && [ b -ot c ]"),
         "the shell compares times within one second", "it does not");
  const struct servent *service = getservbyname ("http", "tcp");
  check (service && service->s_port == htons (80), "common ports have names", "http has none");
  chdir ("/");
  system ("rm -r /tmp/commands");
  return check_result ("posix-commands");
}
