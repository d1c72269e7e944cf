#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that `make format` would change no C file. Prints TAP.
cd "$(dirname "$0")/../.." || exit 1
folder=$(mktemp -d) || exit 1
trap 'rm -rf "$folder"' EXIT

echo 1..3
printf 'int  x ;\n' >"$folder/wrong.c"
if make -s check-format C_FILES="printf %s '$folder/wrong.c'" >"$folder/log" 2>&1 || ! grep -q 'wrong.c:1:4' "$folder/log"; then
	echo 'not ok 1 - a file that deviates is found'
	sed 's/^/# /' "$folder/log"
	exit 1
fi
echo 'ok 1 - a file that deviates is found'
if ! make -s check-format >"$folder/log" 2>&1; then
	echo 'not ok 2 - no file deviates; if one does, run: make format'
	head -n 20 "$folder/log" | sed 's/^/# /'
	exit 1
fi
echo 'ok 2 - no file deviates'
# clang-format leaves comments alone, and gives up on nested initializers that end with a comma.
grep -rnP --include='*.[ch]' --exclude-dir=build '^(\t|.{101})' . >"$folder/log"
if [ $? != 1 ]; then
	echo 'not ok 3 - no line begins with a tab, or has more than 100 columns'
	head -n 20 "$folder/log" | sed 's/^/# /'
	exit 1
fi
echo 'ok 3 - no line begins with a tab, or has more than 100 columns'
