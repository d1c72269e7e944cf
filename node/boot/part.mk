# SPDX-License-Identifier: GPL-2.0-or-later
# Converts the kernel to the 32-bit ELF that QEMU can load.

$(B)/host/elf32: node/boot/elf32.c
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 $(WARN) -o $@ $<

$(B)/node/kernel: $(B)/host/elf32 $(B)/deb/.gnumach-image-1.8-amd64-up
	@mkdir -p $(@D)
	gzip -dc $(B)/deb/boot/gnumach-1.8-amd64-up.gz >$@.64
	$(B)/host/elf32 $@.64 $@
	rm -f $@.64

node: $(B)/node/kernel
