#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# Checks that an old compiler is refused in one line, that initializers clear unions, and that
# the engines suit programs in C11. Prints TAP.
cd "$(dirname "$0")/../.." || exit 1
folder=$(mktemp -d) || exit 1
trap 'rm -rf "$folder"' EXIT
count=0 failed=0

result() # TEXT; after the command that decides
{
	if [ $? = 0 ]; then
		echo "ok $((++count)) - $1"
	else
		echo "not ok $((++count)) - $1"
		sed 's/^/# /' "$folder/log"
		failed=1
	fi
}

refuses_old_gcc() # COMMAND...
{
	! PATH=$folder:$PATH timeout 60 "$@" >"$folder/log" 2>&1 && [ "$(wc -l <"$folder/log")" = 1 ] &&
		grep -q 'needs GCC 16 or later, but gcc is 12.2.0' "$folder/log"
}

echo 1..4
printf '#!/bin/sh\necho 12.2.0\n' >"$folder/gcc" && chmod +x "$folder/gcc"
refuses_old_gcc make --no-print-directory help
result 'make names the compiler that it needs'
refuses_old_gcc ./drove sim --worlds 1
result '... and so does ./drove'

cat >"$folder/union.c" <<'END'
union item { char first; char all[64]; };
[[gnu::noipa]] static void soil (void) { volatile char old[256]; for (int i = 0; i < 256; i++) old[i] = 1; }
[[gnu::noipa]] static int middle (const union item *item) { return item->all[32]; }
[[gnu::noipa]] static int fill (char c) { union item item = { .first = c }; return middle (&item); }
int main (void) { soil (); return fill (1); }
END
# shellcheck disable=SC2016 # make expands it
make -s --eval 'union: ; $(CC) $(STD) -o $(folder)/union $(folder)/union.c && $(folder)/union' \
	folder="$folder" union >"$folder/log" 2>&1
result 'an initializer leaves no old bytes in a union'

gcc -std=gnu11 -fsyntax-only -I. core/*/*.c netmsg/{keys,peers}.c >"$folder/log" 2>&1
result 'the engines also compile as GNU C11'
exit $failed
