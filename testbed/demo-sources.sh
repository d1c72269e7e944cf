#!/bin/bash
# SPDX-License-Identifier: GPL-2.0-or-later
# demo-sources.sh BUILD: packs the sources that the demo's nodes compile into BUILD/demo/sources.tar.
# Each program has a folder below /srv with exactly its C files.
set -eu
src=$1/src root=$1/demo/sources
srv=$root/srv

rm -rf "$root"
mkdir -p "$srv"/{lua,zlib,sqlite3,make}
cp testbed/demo-build/{Makefile,compile} "$srv"
for folder in "$srv"/*/; do
	cp testbed/demo-build/program.mk "$folder/Makefile"
done

cp "$src"/lua5.4/src/*.[ch] "$srv/lua"
rm "$srv/lua/luac.c"
echo '#define DEB_HOST_MULTIARCH "lib"' >"$srv/lua/lua5.4-deb-multiarch.h"

cp "$src"/zlib/{*.[ch],test/minigzip.c} "$srv/zlib"

cp "$1"/node/sqlite3/{sqlite3.[ch],shell.c} "$srv/sqlite3"

cp "$src"/make/src/*.[ch] "$src"/make/lib/{*.h,fnmatch.c,glob.c} "$srv/make"
rm "$srv"/make/{amiga.c,vms*,remote-cstms.c}
mv "$srv"/make/{fnmatch.in.h,fnmatch.h}
mv "$srv"/make/{glob.in.h,glob.h}
cp node/ports/make-config.h "$srv/make/config.h"

chmod -R u=rwX,go=rX "$root"
tar -C "$root" --format=ustar --owner=0 --group=0 --numeric-owner --sort=name -cf "$root.tar" srv
