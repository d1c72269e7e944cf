# SPDX-License-Identifier: GPL-2.0-or-later
# Builds netmsg, on, libpager and rpctrace on a GNU/Hurd (amd64), with the system's own headers and
# libraries.  The compiler must be GCC 16 or later.
#
#   apt install gcc make mig libsodium-dev libgcrypt20-dev  (libc's packages bring hurd-dev and gnumach-dev)
#   make -f hurd.mk                 builds them in build/hurd/bin and build/hurd/lib
#   make -f hurd.mk install         into $(DESTDIR)$(prefix); libraries into $(libdir)
#   make -f hurd.mk netmsg          one part alone; also on, libpager, rpctrace
#   make -f hurd.mk deb             makes a Debian package of each in build/hurd
#
# To cross-compile, set CC, LD, AR, OBJCOPY, MIGCOM and SYSTEM_CPPFLAGS.

B := build/hurd
PREFIX ?= /usr/local
prefix ?= $(PREFIX)
libdir ?= $(prefix)/lib
CFLAGS ?= -O2 -g
# As in Makefile.
STD := -std=gnu23 -fzero-init-padding-bits=all
MIG ?= mig
OBJCOPY ?= objcopy
comma := ,
# MIG's compiler reads preprocessed definitions from its standard input.
MIGCOM ?= $(MIG) -cc cat - /dev/null
SYSTEM_CPPFLAGS ?=

netmsg_sources := $(wildcard core/base/*.c core/cache/answers.c core/cache/loan.c core/wire/*.c core/rights/*.c core/link/*.c mach/*.c netmsg/*.c) \
	netmsg/aes/gcrypt.c
netmsg_stubs := netmsg_user netmsg_server fsys_server fs_user io_user mach_debug/mach_debug
netmsg_objects := $(netmsg_sources:%.c=$(B)/%.o) $(netmsg_stubs:%=$(B)/mig/%.o)
rpctrace_sources := $(wildcard core/base/*.c core/wire/*.c core/trace/*.c interpose/*.c rpctrace/*.c) mach/map.c mach/receive.c \
	mach/workers.c mach/name_port.c mach/sendable.c
rpctrace_objects := $(rpctrace_sources:%.c=$(B)/%.o) $(B)/trace/builtin.o $(B)/mig/mach_debug/mach_debug.o
on_sources := cluster/on.c $(wildcard cluster/hurd/*.c core/base/*.c core/wire/*.c) mach/receive.c \
	mach/name_port.c mach/sendable.c
on_objects := $(on_sources:%.c=$(B)/%.o) $(B)/mig/exec_user.o $(B)/mig/mach_debug/mach_debug.o

compile = $(CC) $(STD) $(CFLAGS) $(tuning) -fno-strict-aliasing -D_GNU_SOURCE $(SYSTEM_CPPFLAGS) -I. -I$(B)/mig -Wall

gcc_complaint := $(shell tools/check-gcc '$(CC)' 2>&1)
$(if $(gcc_complaint),$(error $(gcc_complaint)))

.PHONY: all netmsg on libpager rpctrace install clean
.DELETE_ON_ERROR:
all: netmsg on libpager rpctrace
netmsg: $(B)/bin/netmsg
on: $(B)/bin/on
rpctrace: $(B)/bin/rpctrace

# A thread that uses vector registers costs the kernel a trap after each switch to it.
$(netmsg_objects): tuning := -flto=auto -mgeneral-regs-only

$(B)/bin/netmsg: $(netmsg_objects)
	@mkdir -p $(@D)
	$(CC) $(LDFLAGS) -o $@ $^ -lsodium -lgcrypt -lhurduser -lmachuser -lpthread

$(B)/bin/on: $(on_objects)
	@mkdir -p $(@D)
	$(CC) $(LDFLAGS) -o $@ $^ -lhurduser -lmachuser

$(B)/bin/rpctrace: $(rpctrace_objects)
	@mkdir -p $(@D)
	$(CC) $(LDFLAGS) -o $@ $^ -lhurduser -lmachuser -lpthread

# The names and layouts of all calls come from the system's own definitions.
trace_kernel_defs := mach/mach.defs mach/mach_port.defs mach/mach_host.defs mach/gnumach.defs mach/mach4.defs \
	mach/memory_object.defs mach/memory_object_default.defs mach/exc.defs mach/notify.defs mach/task_notify.defs \
	mach/experimental.defs mach/machine/mach_i386.defs mach_debug/mach_debug.defs device/device.defs
# The Hurd's default pager serves <hurd/default_pager.defs>, which differs from
# <mach/default_pager.defs>.
trace_hurd_defs := hurd/acpi.defs hurd/auth.defs hurd/crash.defs hurd/default_pager.defs hurd/exec.defs \
	hurd/exec_startup.defs hurd/fs.defs hurd/fs_notify.defs hurd/fsys.defs hurd/ifsock.defs hurd/iioctl.defs \
	hurd/interrupt.defs hurd/io.defs hurd/kdioctl.defs hurd/login.defs hurd/msg.defs hurd/newterm.defs \
	hurd/password.defs hurd/pci.defs hurd/pfinet.defs hurd/pioctl.defs hurd/process.defs hurd/rioctl.defs \
	hurd/shutdown.defs hurd/socket.defs hurd/startup.defs hurd/startup_notify.defs hurd/term.defs hurd/tioctl.defs

$(B)/trace/builtin.msgids: tools/rpclist tools/rpclist.awk
	@mkdir -p $(@D)
	RPCLIST_CPP='$(CC) -E -P -x c $(SYSTEM_CPPFLAGS) -' RPCLIST_MIGCOM='$(MIGCOM)' tools/rpclist $(trace_kernel_defs) $(trace_hurd_defs) >$@.new
	mv $@.new $@

$(B)/trace/builtin.c: $(B)/trace/builtin.msgids
	{ echo '#include "core/trace/builtin.h"'; echo 'const char trace_builtin_list[] ='; \
	  sed 's/["\\]/\\&/g; s/.*/  "&\\n"/' $<; \
	  echo '  "";'; echo 'const size_t trace_builtin_list_bytes = sizeof trace_builtin_list - 1;'; } >$@

$(B)/trace/builtin.o: $(B)/trace/builtin.c
	$(compile) -c -o $@ $<

$(rpctrace_objects): $(B)/mig/mach_debug/mach_debug.h
$(netmsg_objects): $(netmsg_stubs:%=$(B)/mig/%.h)
$(on_objects): $(B)/mig/exec_user.h $(B)/mig/mach_debug/mach_debug.h

$(B)/%.o: %.c
	@mkdir -p $(@D)
	$(compile) -Wextra -Wno-unused-parameter -Wno-missing-field-initializers -MMD -MP -c -o $@ $<

# Mended stubs call mach_msg_destroy and whole_msg.
$(B)/mig/%.o: $(B)/mig/%.c
	$(compile) -include mach/whole.h -w -c -o $@ $<

# $(call make_stubs,DEFINITIONS,PREPROCESSOR-FLAGS) OUTPUTS... runs MIG. A pipe between the two
# programs would hide that the preprocessor does not find a header.
make_stubs = printf '\#include <%s>\n' $(1) | $(CC) -E -x c $(SYSTEM_CPPFLAGS) -I. $(2) - >$@.defs && \
	$(MIGCOM) <$@.defs -list /dev/null
# $(call mend_stubs,FILE) makes the stubs in FILE safe against a hostile client or server.
mend_stubs = awk -v transport=whole_msg -f tools/mig.awk $(1) >$(1).new && mv $(1).new $(1)

$(B)/mig/netmsg_user.c $(B)/mig/netmsg_user.h &: netmsg/netmsg.defs tools/mig.awk
	@mkdir -p $(@D)
	$(call make_stubs,netmsg/netmsg.defs) -server /dev/null \
		-user $(B)/mig/netmsg_user.c -header $(B)/mig/netmsg_user.h
	$(call mend_stubs,$(B)/mig/netmsg_user.c)

$(B)/mig/netmsg_server.c $(B)/mig/netmsg_server.h &: netmsg/netmsg.defs tools/mig.awk
	@mkdir -p $(@D)
	$(call make_stubs,netmsg/netmsg.defs,-DNETMSG_SERVER) -user /dev/null \
		-header /dev/null -server $(B)/mig/netmsg_server.c -sheader $(B)/mig/netmsg_server.h
	$(call mend_stubs,$(B)/mig/netmsg_server.c)

$(B)/mig/fsys_server.c $(B)/mig/fsys_server.h &: tools/mig.awk
	@mkdir -p $(@D)
	$(call make_stubs,hurd/fsys.defs,-DSERVERPREFIX=S_) -user /dev/null \
		-header /dev/null -server $(B)/mig/fsys_server.c -sheader $(B)/mig/fsys_server.h
	$(call mend_stubs,$(B)/mig/fsys_server.c)

# netmsg has its own stubs for file servers, because those of the C library keep the rights and the
# memory of a reply that they refuse. They also abort at a wrong reply with the code EINTR. Signals
# do not interrupt netmsg's stubs.
$(B)/mig/fs_user.o $(B)/mig/io_user.o: tuning += -fvisibility=hidden
$(B)/mig/%_user.c $(B)/mig/%_user.h: tools/mig.awk
	@mkdir -p $(@D)
	$(call make_stubs,hurd/$*.defs) -server /dev/null -user $(B)/mig/$*_user.c -header $(B)/mig/$*_user.h
	$(call mend_stubs,$(B)/mig/$*_user.c)

# Signals do not interrupt these stubs, unlike those of the C library.
$(B)/mig/exec_user.c $(B)/mig/exec_user.h &: tools/mig.awk
	@mkdir -p $(@D)
	$(call make_stubs,hurd/exec.defs,-DUSERPREFIX=plain_) -server /dev/null \
		-user $(B)/mig/exec_user.c -header $(B)/mig/exec_user.h
	$(call mend_stubs,$(B)/mig/exec_user.c)

# The C library has no stubs for these calls.
$(B)/mig/mach_debug/mach_debug.c $(B)/mig/mach_debug/mach_debug.h &:
	@mkdir -p $(@D)
	$(call make_stubs,mach_debug/mach_debug.defs) -server /dev/null \
		-user $(B)/mig/mach_debug/mach_debug.c -header $(B)/mig/mach_debug/mach_debug.h

# libpager: lets many kernels map the objects of a server. Link the server with this library, or
# start it with the library's folder in LD_LIBRARY_PATH. Set that with env, because settrans passes
# no environment on.
soname := libpager.so.0.3
pager_sources := $(wildcard libpager/*.c core/pages/*.c core/base/*.c) mach/kernel_message.c mach/name_port.c mach/refusals.c
pager_objects := $(pager_sources:%.c=$(B)/pic/%.o) $(B)/pic/memory_object.o $(B)/pic/mig/mach_debug/mach_debug.o
libpager: $(B)/lib/libpager.a $(B)/lib/$(soname)

$(B)/pic/memory_object.c $(B)/pic/memory_object_S.h &: libpager/mig-mutate.h
	@mkdir -p $(@D)
	$(call make_stubs,mach/memory_object.defs,-include libpager/mig-mutate.h) -prefix libpager_ \
		-user /dev/null -header /dev/null -server $(B)/pic/memory_object.c -sheader $(B)/pic/memory_object_S.h

# Our <hurd/pager.h> comes before the system's.
$(B)/pic/include/hurd/%.h: libpager/%.h
	@mkdir -p $(@D)
	cp $< $@

$(pager_objects): $(B)/pic/memory_object_S.h $(B)/pic/include/hurd/pager.h $(B)/pic/include/hurd/pager_extra.h $(B)/mig/mach_debug/mach_debug.h

$(B)/pic/memory_object.o: $(B)/pic/memory_object.c
	$(compile) -fPIC -w -c -o $@ $<

$(B)/pic/mig/%.o: $(B)/mig/%.c
	@mkdir -p $(@D)
	$(compile) -fPIC -w -c -o $@ $<

$(B)/pic/%.o: %.c
	@mkdir -p $(@D)
	$(compile) -I$(B)/pic/include -I$(B)/pic -fPIC -Wextra -Wno-unused-parameter -Wno-missing-field-initializers -MMD -MP -c -o $@ $<

# Only the functions of the interface are visible.
$(B)/lib/libpager.a: $(pager_objects)
	@mkdir -p $(@D)
	$(LD) -r -o $(B)/pic/libpager.o $^
	$(OBJCOPY) -w --keep-global-symbol='pager_*' $(B)/pic/libpager.o
	rm -f $@
	$(AR) rcs $@ $(B)/pic/libpager.o

$(B)/lib/$(soname): $(pager_objects)
	@mkdir -p $(@D)
	printf '{ global: pager_*; local: *; };\n' >$(B)/pic/exports
	$(CC) -shared $(LDFLAGS) -Wl,-soname,$(soname) -Wl,--version-script,$(B)/pic/exports -o $@ $^ -lports -lshouldbeinlibc -lmachuser -lpthread
	ln -sf $(soname) $(B)/lib/libpager.so

# The Hurd's translators lie in /hurd, and settrans needs their paths.
.PHONY: install-netmsg install-on install-rpctrace install-libpager deb
install: install-netmsg install-on install-rpctrace install-libpager

install-netmsg: netmsg
	install -D $(B)/bin/netmsg $(DESTDIR)/hurd/netmsg
	install -d $(DESTDIR)$(prefix)/sbin
	ln -sf /hurd/netmsg $(DESTDIR)$(prefix)/sbin/netmsg
	install -D -m 644 doc/netmsg.8 $(DESTDIR)$(prefix)/share/man/man8/netmsg.8

install-on: on
	install -D $(B)/bin/on $(DESTDIR)$(prefix)/bin/on
	install -D -m 644 doc/on.1 $(DESTDIR)$(prefix)/share/man/man1/on.1

install-rpctrace: rpctrace
	install -D $(B)/bin/rpctrace $(DESTDIR)$(prefix)/bin/rpctrace
	install -D -m 644 doc/rpctrace.1 $(DESTDIR)$(prefix)/share/man/man1/rpctrace.1

install-libpager: libpager
	install -D -m 644 -t $(DESTDIR)$(libdir) $(B)/lib/libpager.a $(B)/lib/$(soname)
	ln -sf $(soname) $(DESTDIR)$(libdir)/libpager.so
	install -D -m 644 -t $(DESTDIR)$(prefix)/include/hurd libpager/pager.h libpager/pager_extra.h

# Debian packages. They install below /usr/local, so that they replace no file of the Hurd's own packages.
version := 1
deb_netmsg := Mach messages, port rights and memory between machines
deb_on := runs a program on another machine, with the files and the terminal of this one
deb_rpctrace := traces the Mach messages of programs and of running servers
deb_libpager := memory objects that many kernels share, for servers of the Hurd

# Debian names libsodium's package after the soname, which differs between releases.
sodium_package = $(shell readelf -d $(B)/bin/netmsg | sed -n 's/.*\[libsodium\.so\.\([0-9]*\)\].*/libsodium\1/p')
deb_needs_netmsg = $(addprefix $(comma),$(sodium_package))$(comma) libgcrypt20
deb_needs_on := $(comma) drove-netmsg
deb_needs_libpager := $(comma) hurd-libs0.3

deb: $(patsubst %,$(B)/drove-%_$(version)_hurd-amd64.deb,netmsg on rpctrace libpager)

$(B)/drove-%_$(version)_hurd-amd64.deb: %
	rm -rf $(B)/deb/$*
	$(MAKE) -f hurd.mk install-$* DESTDIR=$(B)/deb/$* prefix=/usr/local
	mkdir $(B)/deb/$*/DEBIAN
	printf '%s\n' 'Package: drove-$*' 'Version: $(version)' 'Architecture: hurd-amd64' 'Section: admin' 'Priority: optional' \
		'Maintainer: Drove <drove@localhost>' 'Depends: libc0.3$(deb_needs_$*)' \
		'Description: $(deb_$*)' >$(B)/deb/$*/DEBIAN/control
	dpkg-deb --root-owner-group --build $(B)/deb/$* $@

clean:
	rm -rf $(B)

-include $(netmsg_objects:.o=.d) $(on_objects:.o=.d) $(pager_objects:.o=.d) $(rpctrace_objects:.o=.d)
