#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Tests rpctrace on one machine: what it prints, what a traced program sees, and what is left when
# one of the two is killed.
. "$(dirname "$0")/../../testbed/scenario.sh"
boot 1
t=/tests/cluster

# Checks that rpctrace prints one line with an error and exits with status 125.
refuses() # TEXT PATTERN OPTIONS
{
	local out
	out=$(on 1 "rpctrace $3 2>&1; echo \$?" 2>&1)
	contains "$1" "^rpctrace: $2.* 125\$" "$(xargs -d '\n' <<<"$out")"
}

# Whether all processes of rpctrace have ended.
no_tracers() { [ "$(on 1 'ps >/tmp/ps; grep -c "[r]pctrace " /tmp/ps' 2>&1)" = 0 ]; }

# This check comes first, because tracers that attach can make it ten times slower. They free pages
# whose code QEMU has translated. If the kernel reuses such a page, QEMU checks each write to it.
equal "waiting messages keep more references than the kernel counts" 'references: 48 intact, none left' \
	"$(on 1 60 "rpctrace -o /tmp/o $t/rpctrace-references" 2>&1)"

# --- output
on 1 "printf 'greetings 987000 greet 654 987654 0 (count: i32, text: char[], pair: i64[2], far: char[], file: port, none: port)\n' >/tmp/greetings"
out=$(on 1 "rpctrace -s 32 -i /tmp/greetings -e '!mach_port_deallocate,mach_port_mod_refs' -o /tmp/o $t/rpctrace-steps; echo status \$?
	sed -n '/name: 471100)/,/name: 471198)/p' /tmp/o" 2>&1)
contains "the exit status is the program's" '^status 3$' "$out"
# Numbers of processes, ports and names depend on earlier events. Replace them by numbers in order
# of appearance.
grep -v '^status' <<<"$out" | sed -E 's/task 1 \(pid [0-9]+\)/T/' | awk '
	function anew(text, what, kind, seen, n,   out, word) {
		out = ""
		while (match(text, what " [0-9]+")) {
			word = substr(text, RSTART, RLENGTH)
			if (word !~ /4711/ && !(word in seen)) seen[word] = what " " kind (++seen["count"])
			out = out substr(text, 1, RSTART - 1) (word in seen ? seen[word] : word)
			text = substr(text, RSTART + RLENGTH)
		}
		return out text
	}
	{ print anew(anew($0, "port", "P", ports), "name:", "N", names) }' >"$scratch/steps"
if diff tests/cluster/data/rpctrace-steps.txt "$scratch/steps" >"$scratch/diff"; then
	result ok "every line of a known program"
else
	result not "every line of a known program" "$scratch/diff"
fi
out=$(on 1 "rpctrace -e gsync_wait,gsync_wake,mach_port_type -o /tmp/o $t/rpctrace-steps; cut -d : -f 2- /tmp/o | grep -A 9 471198" 2>&1)
contains "a call that waits is unfinished, and resumed" 'gsync_wait .addr: (0x[0-9a-f]*), .*<unfinished .*mach_port_type .name: 471150.*gsync_wake .addr: \1, .*<... gsync_wait resumed> = 0' "$(tr '\n' ' ' <<<"$out")"
out=$(on 1 "rpctrace -t -o /tmp/o $t/rpctrace-steps; grep 471100 /tmp/o" 2>&1)
contains "-t: when, and how long" '^[0-9]+\.[0-9]{6} task 1 .*KERN_INVALID_NAME \(15\) <[0-9]+\.[0-9]{6}>$' "$out"
out=$(on 1 "rpctrace -c -o /tmp/o $t/rpctrace-steps; cat /tmp/o" 2>&1)
contains "-c: calls and errors" ' 4 +4 +0 +0 mach_port_type$' "$out"
contains "-c: messages without an answer" ' 0 +0 +3 +0 gsync_wake$' "$out"
contains "-c: the sum" ' total$' "$out"
equal "-c: only the calls that -e selects" 'mach_port_type total' \
	"$(on 1 "rpctrace -c -e mach_port_type -o /tmp/o $t/rpctrace-steps; sed -n 's/^ *[0-9].* //p' /tmp/o" 2>&1 | xargs)"
out=$(on 1 "rpctrace -e io -e '!io_seek' -s 5 -o /tmp/o $t/rpctrace-steps; cut -d '>' -f 2- /tmp/o" 2>&1)
equal "-e: an interface without one routine, -s" 'io_read (offset: -1, amount: 300) = 0 (data: "root:"..., 27 bytes)
io_write (data: "xxxxx"..., 300 bytes, offset: -1) = 0 (amount: 300)
io_read (offset: -1, amount: 20) = 0 (data: "xxxxx"..., 20 bytes)
io_map () = 0 (memobjrd: memory object "/dev/time", memobjwt: memory object "/dev/time")' "$(grep -v '^+++' <<<"$out")"
on 1 "rpctrace --json -o /tmp/o $t/rpctrace-steps; cat /tmp/o" >"$scratch/json" 2>&1
equal "--json: every line is an object" "$(wc -l <"$scratch/json") objects, 4 questions, 4 errors" "$(python3 -c '
import json, sys
lines = [json.loads(line) for line in sys.stdin]
asked = [line for line in lines if line.get("rpc") == "mach_port_type"]
print(len(lines), "objects,", len(asked), "questions,", sum(line["result"]["code"] == 15 for line in asked), "errors")' \
	<"$scratch/json" 2>&1)"

# --- children
out=$(on 1 "rpctrace -e proc_mark_exit,io_write -o /tmp/o sh -c 'echo one | cat; (exit 5); sh -c \"exit 6\"'; echo status \$?; cat /tmp/o" 2>&1)
contains "children, and what they exec, are followed" '^status 6$' "$out"
equal "the last line tells the program's status" '+++ exited with 6 +++' "$(tail -n 1 <<<"$out")"
equal "each child has a number of its own" '1 2 3 4 5 6' "$(sed -n 's/^+++ task \([0-9]*\) .*/\1/p' <<<"$out" | sort -n | head -n 6 | xargs)"
contains "the child's message" '^task [2-9].*io_write \(data: "one.n"' "$out"
out=$(on 1 "rpctrace --no-follow -e proc_mark_exit,io_write -o /tmp/o sh -c 'echo one | cat; echo two'; grep -c '^task [^1]' /tmp/o; cat /tmp/o" 2>&1)
contains "--no-follow" '^0$' "$out"
contains "and the program itself is traced" '^task 1 .*io_write \(data: "two.n"' "$out"
equal "a program cannot ask to start before the tracer has seen it" 'flags 0x10001 flags 0x1' \
	"$(on 1 "$t/rpctrace-early; rpctrace -o /tmp/o $t/rpctrace-early" 2>&1 | xargs)"

# --- mistakes
fails_with "nothing to trace" 1 'rpctrace: nothing to trace' 'rpctrace'
fails_with "an unknown option" 1 "^rpctrace: '-x' is no option; see rpctrace --help" 'rpctrace -t -x true'
fails_with "an option without its argument" 1 "^rpctrace: '-p' needs an argument; see rpctrace --help" 'rpctrace -p'
fails_with "two processes" 1 '^rpctrace: -p can be given once' 'rpctrace -p 1 -p 2'
refuses "a process that does not exist" 'there is no process 9999' '-p 9999'
refuses "an unknown name of a routine" '-e no_such_call: ' '-e no_such_call true'
refuses "a file that is not a list" '/etc/passwd:1: ' '-i /etc/passwd true'
refuses "a file that cannot be written" '/nowhere/o: ' '-o /nowhere/o true'
fails_with "a flag with an argument" 1 "^rpctrace: '--follow=3' is no option; see rpctrace --help" 'rpctrace --follow=3 true'
equal "a full disk is reported once, and the program continues" \
	'/ rpctrace: /dev/full: No space left on device: the rest of the trace is missing 0' \
	"$(on 1 'rpctrace -o /dev/full ls -d / 2>/tmp/err; s=$?; cat /tmp/err; echo $s' 2>&1 | xargs)"
out=$(on 1 'mkdir /tmp/lists; echo "greetings 987000 greet 1 987001 987101 (who: {who}) ()" >/tmp/lists/b; echo "struct who 4 (x: i32)" >/tmp/lists/a
	rpctrace -i /tmp/lists -e greet -o /tmp/o true; echo $?' 2>&1)
equal "the lists of a directory are read in the order of their names" 0 "$(xargs <<<"$out")"
out=$(on 1 'rpctrace -o /tmp/o no-such-program; echo $?' 2>&1)
equal "a program that does not exist" 'rpctrace: no-such-program: No such file or directory 127' "$(xargs <<<"$out")"
out=$(on 1 "rpctrace -o /tmp/o sh -c 'rpctrace -o /tmp/o2 sh -c \"echo two; exit 3\"; echo \$?; rpctrace -p 1; echo \$?'" 2>&1)
equal "in a traced shell rpctrace can run programs, but not attach" \
	'two 3 rpctrace: this rpctrace is traced itself: start it where nothing is traced 125' "$(xargs <<<"$out")"

# --- the traced program must notice nothing
out=$(on 1 100 "cd /tests/scenarios && rpctrace -o /tmp/o /tests/conformance \$(ls *.scn | grep -v messages) >/tmp/out 2>&1; echo; cat /tmp/out" 2>&1)
scripts=$(($(ls sim/scenarios/*.scn | wc -l) - 1))
equal "$scripts scripts of what Mach's ports do, traced" "$scripts passed" "$(grep -c '^PASS' <<<"$out") passed$(grep -E '^FAIL|[.]scn:' <<<"$out")"
on 1 "$t/box /tmp/box >/tmp/box.log 2>&1 & echo \$! >/tmp/box.pid; await-text ready /tmp/box.log" || bail_out "the server runs"
all_rights=''
traced_rights() # LABEL COMMAND
{
	local name out all=''
	for name in message_is name right array dead sender once home queue; do
		out=$(on 1 30 "$2 $t/rights-test /tmp/box - $name" 2>&1)
		grep -q '^rights:' <<<"$out" || out+=$'\n'"$name: hangs"
		all+=$out$'\n'
	done
	out="$(awk '/^rights:/ { good += $2; bad += $4 } END { print good " passed, " bad " failed" }' <<<"$all")$(grep -E '^not ok|: hangs$' <<<"$all")"
	: "${all_rights:=$out}"
	equal "$1 ($out)" "$all_rights" "$out"
}
traced_rights "rights are sent to a server and come back" ''
contains "and all are correct" '^[1-9][0-9]* passed, 0 failed$' "$all_rights"
traced_rights "the same, traced" 'rpctrace -o /tmp/o'
on 1 "rm -f /tmp/o2; rpctrace -o /tmp/o2 -p \$(cat /tmp/box.pid) >/tmp/box.trace 2>&1 & await-text attached /tmp/o2" ||
	bail_out "rpctrace attaches to the server"
traced_rights "the same, with a tracer on each side" 'rpctrace -o /tmp/o'
on 1 'kill $(ps | sed -n "s/^ *\([0-9]*\) .*[r]pctrace -o .tmp.o2 .*/\1/p" | head -n 1)'
passes "the server's tracer ends" within 10 no_tracers
contains "and it has seen the server's calls" '^[1-9][0-9]+ 1$' "$(on 1 'grep -c "^task 1 " /tmp/o2; grep -c detached /tmp/o2' | xargs)"
traced_rights "the same, after the trace" ''
out=$(on 1 60 "rpctrace -o /tmp/o sh -c '$t/box /tmp/box2 >/tmp/box2.log 2>&1 & await-text ready /tmp/box2.log; $t/rights-test /tmp/box2 - name; kill \$!' 2>&1; grep -c '^task' /tmp/o" 2>&1)
contains "the same, with one tracer for both sides" '^rights: [1-9][0-9]* passed, 0 failed$' "$out"
for follow in '' --no-follow; do
	equal "a task gets the receive right of a port that it sends to, behind a full queue ${follow:+(from an untraced task)}" 'moving: 30 rounds, 0 wrong' \
		"$(on 1 60 "rpctrace $follow -o /tmp/o $t/rpctrace-moving 30" 2>&1)"
done
# Some threads wait in the kernel for ever, and cannot be stopped.
out=$(on 1 60 "rpctrace -o /tmp/o $t/rpctrace-waits; sed -n 's/.*<\.\.\. \([a-z_]*\) resumed> = ? <reply right destroyed>\$/\1/p' /tmp/o | sort -u | xargs" 2>&1)
contains "threads that wait for ever in gsync_wait, vm_map and for a pager do not stop the others" '^waits: 300 calls, 0 wrong, 0 waits over$' "$out"
# The trace shows which calls wait. On a slow machine, others can wait for locks at the end, too.
contains "nor the end of the program" '(^| )gsync_wait vm_map vm_write( |$)' "$out"
out=$(on 1 60 ": >/tmp/out; $t/rpctrace-waits /tmp/enough >/tmp/out & await-text begun /tmp/out; rpctrace -p \$!; echo status \$?
	: >/tmp/enough; wait \$! && cat /tmp/out" 2>&1)
contains "rpctrace does not attach to a task that cannot be stopped" '^rpctrace: process [0-9]+ cannot be stopped: .* status 125 ' "$(xargs <<<"$out")"
contains "and the task continues to its end" '^waits: [1-9][0-9]* calls, 0 wrong, 0 waits over$' "$out"
equal "a killed task's call that waits for a pager does not stop the others" 'silent: goes on' \
	"$(on 1 "rpctrace -o /tmp/o $t/rpctrace-silent write" 2>&1)"
equal "memory whose pager makes its copies does not stop the tracer" 'silent: goes on' \
	"$(on 1 "rpctrace -o /tmp/o $t/rpctrace-silent copy" 2>&1)"
out=$(on 1 ": >/tmp/out; $t/rpctrace-silent send >/tmp/out & await-text waits /tmp/out; rpctrace -p \$!
	kill -USR1 \$!; wait \$!; cat /tmp/out" 2>&1)
contains "a task whose message waits for a pager is refused, and continues" 'cannot be stopped: .* goes on$' "$(xargs <<<"$out")"
equal "waits that have lined up in the tracer do not keep their wake-up out" 'queued: 20 rounds, 40 woken' \
	"$(on 1 60 "rpctrace -o /tmp/o $t/rpctrace-queued" 2>&1)"
out=$(on 1 60 "mkfifo /tmp/crowd; rpctrace -o /tmp/o sh -c '$t/rpctrace-crowd; echo >/tmp/crowd; read _ </tmp/crowd' & read _ </tmp/crowd
	portinfo \$(ps | sed -n \"s/^ *\([0-9]*\) *\$! .*[r]pctrace -o .*/\1/p\" | tail -n 1) | tail -n 1; echo >/tmp/crowd; wait \$!" 2>&1)
# Ports of the program that has just ended can still be there.
contains "the tracer keeps no names of its threads that have ended" ' 2 port-set [0-9] dead-name$' "$out"
equal "a close has taken effect when it returns" 'closes: 30 of 30 writes refused' \
	"$(on 1 "rpctrace -o /tmp/o $t/rpctrace-closes" 2>&1)"
equal "a pager knows the kernel's ports by one name each" 'pager: 2 of 2 names agree' \
	"$(on 1 "rpctrace -o /tmp/o $t/rpctrace-pager" 2>&1)"
equal "a message that carries its own destination ends at once" 'circles: at once, at once' \
	"$(on 1 "rpctrace -o /tmp/o $t/rpctrace-circles" 2>&1)"
[ "${DROVE_MEMORY_MB:-0}" -lt 1400 ] ||
	contains "a long message ends even if the kernel has no room for it" 'no-room: the reply right has ended' \
		"$(on 1 60 "rpctrace -e mach_port_destroy -o /tmp/o $t/rpctrace-no-room" 2>&1)"
[ "${DROVE_MEMORY_MB:-0}" -lt 1400 ] ||
	contains "... and so does one that the kernel takes in part" 'no-room: 3 rights have ended' \
		"$(on 1 60 "rpctrace -e mach_port_destroy -o /tmp/o $t/rpctrace-no-room array" 2>&1)"

# --- one of the two ends
out=$(on 1 "rpctrace -o /tmp/o sh -c 'kill -9 \$\$'; echo \$?; tail -n 2 /tmp/o" 2>&1)
contains "a traced program kills itself, and rpctrace ends in the same way" '^137$' "$out"
contains "and the trace says so" '^\+\+\+ task 1 .pid [0-9]*. ended \+\+\+$' "$out"
equal "... and its last line names the signal" '+++ killed by signal 9 (Killed) +++' "$(tail -n 1 <<<"$out")"
# A program that cannot start reports its status from the shell's task, as a child of vfork.
equal "with -p, the last line tells the status too, and not that of a child" \
	'+++ exited with 3 +++ +++ killed by signal 10 (User defined signal 1) +++' \
	"$(on 1 'mkfifo /tmp/last; for end in "exit 3" "kill -USR1 \$\$"; do
		rm /tmp/o; sh -c "read _ </tmp/last; /etc/passwd; $end" 2>/dev/null & rpctrace -o /tmp/o -p $! &
		await-text attached /tmp/o; echo >/tmp/last; wait $!; tail -n 1 /tmp/o; done' 2>&1 | grep '^+++' | xargs)"
equal "... and so it does if rpctrace ends before it has waited for the program" '+++ exited with 3 +++' \
	"$(on 1 'rm /tmp/o; rpctrace -o /tmp/o sh -c "kill -STOP \$PPID; exit 3" & await-text "ended +++" /tmp/o
		kill -9 $!; timeout 5 await-text exited /tmp/o; tail -n 1 /tmp/o' 2>&1 | tail -n 1)"
out=$(on 1 10 "rpctrace -o /tmp/o $t/rpctrace-abandon; echo status \$?" 2>&1)
contains "rpctrace does not wait for tasks that a killed program has not started" '^status 137$' "$out"
out=$(on 1 ": >/tmp/work; rpctrace -o /tmp/o $t/rpctrace-work until 2 >/tmp/work & await-text begun /tmp/work
	kill -9 \$(ps | grep -v 'rpctrace -o' | sed -n 's/^ *\([0-9]*\) .*rpctrace-work until 2\$/\1/p'); wait \$!; echo \$?" 2>&1)
contains "a traced program is killed in the middle" '^137$' "$out"

# Prints the pid of the process that the user started. Its child, which does the tracing, looks the
# same in ps.
front() { echo "ps | sed -n 's/^ *\([0-9]*\) .*[r]pctrace -o .tmp.o .*/\1/p' | head -n 1"; }
work_pid='pidof rpctrace-work' # on a busy machine, ps can leave out the arguments
await_work='await-text begun /tmp/work; sleep 1'
work_result='until grep "^work: .* rounds" /tmp/work; do sleep 0.1; done'
for signal in TERM KILL; do
	out=$(on 1 40 ": >/tmp/work; rpctrace -o /tmp/o $t/rpctrace-work until 3 >/tmp/work 2>&1 & $await_work; kill -$signal \$($(front)); wait \$!; echo status \$?
		until tail -n 40 /tmp/o | grep -q detached; do sleep 0.1; done
		sleep 1; wc -l </tmp/o; sleep 1; wc -l </tmp/o; tail -n 40 /tmp/o | grep -c detached; kill \$($work_pid); $work_result" 2>&1)
	contains "rpctrace gets SIG$signal: the program goes on and all its rights are right" \
		'^work: [0-9]+ rounds, 0 wrong, names ([0-9]+) -> \1$' "$out"
	# A child of the program can be traced at that moment. Then it is detached, too.
	contains "and is not traced any more" 'status [0-9]+ ([0-9]+) \1 [12] work' "$(xargs <<<"$out")"
done
passes "and nothing of rpctrace is left" within 10 no_tracers

# The program ends and leaves another one running. Now ^C ends the tracing, and before it does not.
leaves() # SHELL COMMAND of the program's, SHELL COMMAND with its tracer $r
{
	on 1 40 ": >/tmp/work; rpctrace -o /tmp/o sh -c '$t/rpctrace-work until 3 >/tmp/work 2>&1 & $1' & r=\$!; $await_work
		$2; wait \$r; echo status \$?; w=\$($work_pid); kill \$w; $work_result; grep -c 'detached' /tmp/o" 2>&1 | xargs
}
goes_on='work: [1-9][0-9]* rounds, 0 wrong, names ([0-9]+) -> \1 [12]$' # a child of the remaining program can be traced, too
contains "when only the program's child is left, ^C ends the tracing, and rpctrace by that signal" \
	"^status 130 $goes_on" "$(leaves 'exit 3' 'kill -INT $r')"
contains "a SIGINT ends no tracing while the program runs; a later SIGQUIT does, with the program's status" \
	"^traced yet status 4 $goes_on" "$(leaves 'mkfifo /tmp/fin; read _ </tmp/fin; exit 4' 'until [ -p /tmp/fin ]; do sleep 0.1; done
		kill -INT $r; sleep 1; kill -0 $r && echo traced yet; echo >/tmp/fin; sleep 2; kill -QUIT $r')"
equal "a program that handles a SIGINT to its group stays traced, and gives its status" '4 0' \
	"$(on 1 "setsid rpctrace -o /tmp/o sh -c 'trap : INT; kill -INT 0; sleep 1; exit 4'; echo \$?; grep -c detached /tmp/o" 2>&1 | xargs)"
# typed PROGRAM: rpctrace runs it on a terminal, which gets a ^C.  Prints rpctrace's status and the detachments.
typed()
{
	on 1 40 "rm -f /tmp/o /tmp/status; : >/tmp/work; (await-text begun /tmp/work; printf '\003'; await-text status /tmp/status) |
		script -q -c \"trap : INT; rpctrace -o /tmp/o $1; echo status \\\$? >/tmp/status\" /dev/null >/dev/null
		cat /tmp/status; grep -c detached /tmp/o" 2>&1 | xargs
}
equal "while the program runs, ^C does not end the tracing" 'status 4 0' \
	"$(typed "sh -c 'trap \\\"sleep 1; exit 4\\\" INT; echo begun >/tmp/work; while :; do sleep 0.2; done'")"
contains "^C ends the tracing of a program that has left the job, and so would never get it" "^status 130 [12] work: [1-9][0-9]* rounds, 0 wrong, names ([0-9]+) -> \1\$" \
	"$(typed "setsid $t/rpctrace-work until 3 >/tmp/work 2>&1") $(on 1 "kill \$($work_pid); $work_result" 2>&1 | xargs)"
# A terminal gets a real ^C. It hangs up when rpctrace has ended.
on 1 40 ": >/tmp/work; ($await_work; until ps | grep -q '[0-9]  *sleep 77'; do sleep 0.1; done; printf '\003'; sleep 1) |
	script -q -c \"rpctrace -o /tmp/o sh -c 'nohup $t/rpctrace-work until 3 >/tmp/work 2>&1 & exec sleep 77'\" /dev/null" >/dev/null 2>&1
contains "when ^C ends the program, the tracing ends too" "^0 $goes_on" "$(on 1 "i=0; while ps | grep -q '[r]pctrace -o' && [ \$i -lt 30 ]; do
	sleep 0.2; i=\$((i + 1)); done; ps | grep -c '[r]pctrace -o'; kill \$($work_pid); $work_result; grep -c detached /tmp/o" 2>&1 | xargs)"
passes "and nothing of rpctrace is left then" within 10 no_tracers

# A terminal sends ^Z, ^C and other signals to both processes of rpctrace. They must not end or stop
# the traced program.
out=$(on 1 40 "rm -f /tmp/o /tmp/work; $t/rpctrace-work until 3 >/tmp/work 2>&1 & w=\$!; await-text begun /tmp/work
	(await-text attached /tmp/o
		engine=\$(ps | sed -n 's/^ *\([0-9]*\) .*[r]pctrace -o .tmp.o .*/\1/p' | tail -n 1)
		for s in TSTP TTIN TTOU INT QUIT; do kill -\$s \$engine; done; sleep 1; kill -QUIT \$($(front))) &
	rpctrace -o /tmp/o -p \$w; echo status \$?; sleep 1; kill \$w; $work_result" 2>&1)
contains "a terminal's signals do not reach a process that was attached to" '^status 0 work: [1-9][0-9]* rounds, 0 wrong, names ([0-9]+) -> \1$' "$(xargs <<<"$out")"
out=$(on 1 "rm -f /tmp/o; sleep 100 & s=\$!; setsid rpctrace -o /tmp/o -p \$s & r=\$!
	await-text attached /tmp/o; kill -STOP -\$r; kill -KILL -\$r
	for i in \$(seq 50); do grep detached /tmp/o && break; sleep 0.1; done; kill \$s; wait \$s; echo status \$?" 2>&1)
contains "nor do SIGSTOP and SIGKILL to the group of rpctrace" 'detached .* status 143$' "$(xargs <<<"$out")"
out=$(on 1 "rm -f /tmp/o; sleep 100 & s=\$!; rpctrace -o /tmp/o -p \$s &
	await-text attached /tmp/o; killall -9 rpctrace
	for i in \$(seq 50); do grep detached /tmp/o && break; sleep 0.1; done; kill \$s; wait \$s; echo status \$?" 2>&1)
contains "nor does killall -9 rpctrace" 'detached .* status 143$' "$(xargs <<<"$out")"
out=$(on 1 "script -q -c 'stty tostop; rpctrace -e proc_mark_exit true' /dev/null" 2>&1)
contains "a terminal that stops writers in the background shows the trace" 'proc_mark_exit' "$out"
# ls fails with 2 if its output is closed. rpctrace's own failure would be 125.
equal "rpctrace without standard input, and without any standard file" '/ 0 2' \
	"$(on 1 'rpctrace -o /tmp/o ls -d / <&-; echo $?; rpctrace ls -d / <&- >&- 2>&-; echo $?' 2>&1 | xargs)"

# When tracing ends, messages with rights and requests for notifications wait in ports of each kind.
detached() # WHEN: never, first (attach before they wait) or later (attach while they wait)
{
	on 1 90 "rm -f /tmp/traced /tmp/free /tmp/o /tmp/out; $t/rpctrace-detached /tmp/traced /tmp/free >/tmp/out & d=\$!
		attach() { rpctrace -o /tmp/o -p \$d & r=\$!; await-text attached /tmp/o; }
		await-text ready /tmp/out
		[ $1 != first ] || attach
		>/tmp/traced; await-text waits /tmp/out; sleep 0.2
		[ $1 != later ] || attach
		[ $1 = never ] || { kill \$r; wait \$r; i=0; while ps | grep -q '[r]pctrace -o' && [ \$i -lt 20 ]; do sleep 0.1; i=\$((i + 1)); done
			[ \$i != 20 ] || echo the tracer stays; }
		>/tmp/free; wait \$d; cat /tmp/out" 2>&1
}
for when in never first later; do
	out=$(detached $when)
	contains "messages and requests that wait in ports (attached: $when)" \
		'^detached: [1-9][0-9]* right, 0 wrong, names ([0-9]+) -> \1$' "$out"
	equal "and rpctrace does not wait with them" '' "$(grep stays <<<"$out")"
done
out=$(on 1 "rm -f /tmp/traced /tmp/free /tmp/o; : >/tmp/out; $t/rpctrace-host /tmp/traced /tmp/free >/tmp/out & d=\$!
	await-text ready /tmp/out; rpctrace -o /tmp/o -p \$d & r=\$!; await-text attached /tmp/o
	>/tmp/traced; await-text waits /tmp/out; kill \$r; wait \$r; >/tmp/free; wait \$d; tail -n 1 /tmp/out" 2>&1)
equal "the host port keeps its one name" 'host: one name, 2 work' "$out"

equal "a task's messages keep their order when it leaves, and a second name for a port lives on" \
	'leaving: 0 out of order, 2 names work, the pipe has ended' "$(on 1 60 "$t/rpctrace-leaving" 2>&1)"

# The program lifts its own limit, and works until the tracing process has used 1.5 s.
equal "a limit on processor time does not end the tracing process" 'beyond 0' "$(on 1 60 '
	(ulimit -t 1; exec rpctrace -o /dev/null sh -c "ulimit -t unlimited
		until [ -s /tmp/beyond ]; do dd if=/dev/zero of=/dev/null count=200 2>/dev/null; done") & front=$!
	while ps $front >/dev/null && [ ! -s /tmp/beyond ]; do
		sleep 0.5
		ps | grep -qE "^ *[0-9]+ +$front .* (1\.[5-9].|[2-9]\...) node1 +rpctrace " && echo beyond >/tmp/beyond
	done
	wait $front; status=$?; echo $(cat /tmp/beyond) $status' 2>&1)"
equal "SIGTERM ends the wait for a reader of the trace" 143 \
	"$(on 1 'mkfifo /tmp/unread; timeout 1 rpctrace -o /tmp/unread true; echo $?' | tail -n 1)"

# If the process that holds the rights is killed, nothing can give them back.
out=$(on 1 40 ": >/tmp/work; rpctrace -o /tmp/o $t/rpctrace-work until 1 >/tmp/work 2>&1 & f=\$!; await-text begun /tmp/work
	kill -9 \$(ps | sed -n \"s/^ *\([0-9]*\) *\$f .*[r]pctrace -o .*/\1/p\"); wait \$f; echo status \$?; cat /tmp/work" 2>&1)
contains "when the process that traces is killed, one line says so" '^rpctrace: the process that traces was killed: what was traced has lost its rights$' "$out"
contains "and the status tells it" '^status 125$' "$out"
equal "the machine goes on" alive "$(on 1 'echo alive')"
finish
