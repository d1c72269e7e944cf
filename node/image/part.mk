# SPDX-License-Identifier: GPL-2.0-or-later
# base.tar: the first ramdisk, with the files that all nodes share. tests.tar: the programs below
# /tests, which only nodes under test get.
#
# A part adds a program by  node_root_files += $(B)/node/root/PATH  and a rule that makes this file.
# PATH is the program's path on the node. Plain files lie below node/image/ under their path on the
# node. busybox's commands are symbolic links.

.SECONDEXPANSION:
image_plain := $(shell cd node/image && find etc proc -type f)
# proc/mounts, which df reads, is the only real file in /proc; node/posix/proc_files.c has others.
# init starts these servers from the archive.
node_root_files += $(B)/node/root/hurd/proc $(B)/node/root/hurd/exec $(B)/node/root/hurd/terminal

image_directories := bin sbin etc hurd dev/pts dev/shm dev/mqueue tmp root home mnt servers servers/socket usr/bin var var/empty var/tmp run

.SECONDEXPANSION:
$(B)/node/base.tar $(B)/node/tests.tar &: node/image/part.mk node/image/assemble $(image_plain:%=node/image/%) $$(sort $$(node_root_files)) $(B)/node/busybox/applets.txt
	node/image/assemble $(B)/node/base.tar $(B)/node/tests.tar $(B)/node/busybox/applets.txt "$(image_directories)" "$(image_plain)" "$(patsubst $(B)/node/root/%,%,$(sort $(node_root_files)))"

# devel.tar: the ramdisk of nodes that compile programs. It has GNU make, tcc, ar, the C library and
# its headers, and makes booting a little slower.
devel_dir := $(B)/node/devel
devel_libraries := crt1.o crti.o crtn.o libc.a libm.a libpthread.a librt.a libdl.a libutil.a

$(B)/node/devel.tar: $(addprefix $(B)/node/root/bin/,ar make tcc) $(B)/node/tcc/libtcc1.a node/image/part.mk $$(NODE_LIBC) \
		node/ports/tcc-sections.ld
	rm -rf $(devel_dir)
	mkdir -p $(devel_dir)/bin $(devel_dir)/usr/lib
	for program in ar make tcc; do strip -o $(devel_dir)/bin/$$program $(B)/node/root/bin/$$program || exit 1; done
	ln -s tcc $(devel_dir)/bin/cc
	ln -s ar $(devel_dir)/bin/ranlib
	cp -r $(B)/node/sysroot/include $(devel_dir)/usr/
	cp $(devel_libraries:%=$(B)/node/sysroot/lib/%) $(B)/node/tcc/libtcc1.a $(devel_dir)/usr/lib/
	ld -r -T node/ports/tcc-sections.ld -o $(devel_dir)/posix.o $(B)/node/posix.o
	ar rs $(devel_dir)/usr/lib/libc.a $(devel_dir)/posix.o
	chmod -R u=rwX,go=rX $(devel_dir)
	tar --format=ustar --sort=name --owner=0 --group=0 --numeric-owner --mtime=@1700000000 -C $(devel_dir) -cf $@ bin usr

node: $(B)/node/base.tar $(B)/node/tests.tar $(B)/node/devel.tar
