# SPDX-License-Identifier: GPL-2.0-or-later
# Builds this libpager in the place of the Hurd's own, with the Hurd's configure and make:
#
#   cd hurd; mv libpager libpager.old; ln -s .../drove/libpager libpager
#   autoreconf -i; ./configure; make
#
# hurd.mk builds the library without the Hurd's sources, part.mk builds it for the bare node.

dir := libpager
makemode := library
libname = libpager
installhdrs = pager.h pager_extra.h
HURDLIBS = ports
LDLIBS += -lpthread

ifneq (,$(wildcard ../Makeconf))

VPATH = $(srcdir)
drove = $(srcdir)/..
own := $(patsubst $(srcdir)/%.c,%,$(wildcard $(srcdir)/*.c))
core := $(foreach part,pages base,$(patsubst $(drove)/core/$(part)/%.c,$(part)-%,$(wildcard $(drove)/core/$(part)/*.c)))
mach := mach-kernel_message mach-name_port mach-refusals
stubs := memory_objectServer mach_debugUser
parts := $(own) $(core) $(mach) $(stubs)
SRCS = $(own:=.c)
OBJS = pager.o

CPPFLAGS += -I$(drove)
MIGSFLAGS = -imacros $(srcdir)/mig-mutate.h
MIGCOMSFLAGS = -prefix libpager_

include ../Makeconf

# As in Drove's Makefile.  The compiler must be GCC 16 or later.
CFLAGS += -fzero-init-padding-bits=all

# Only the functions of the interface are visible to a server that is linked statically.
pager.o: $(parts:=.o)
pager_pic.o: $(parts:=_pic.o)
pager_p.o: $(parts:=_p.o)
pager.o pager_pic.o pager_p.o:
	$(LD) -r -o $@ $^
	$(OBJCOPY) -w --keep-global-symbol='pager_*' $@

$(filter pages-%,$(core:=.c)): pages-%.c:
	echo '#include "core/pages/$*.c"' >$@
$(filter base-%,$(core:=.c)): base-%.c:
	echo '#include "core/base/$*.c"' >$@
$(mach:=.c): mach-%.c:
	echo '#include "mach/$*.c"' >$@

# The C library has no stubs for these calls, and no header.
mach_debug/mach_debug.h: mach_debug_U.h
	mkdir -p $(@D)
	echo '#include "../$<"' >$@

$(parts:=.d): $(INSTALLED_LOCAL_HEADERS) mach_debug/mach_debug.h memory_object_S.h
ifneq ($(no_deps),t)
-include $(parts:=.d) memory_object.sdefs.d mach_debug.udefs.d
endif

else

# The Hurd was configured in its source tree. make comes here through the link, so ".." is not the
# Hurd. It builds in a folder of the Hurd's tree, and the Hurd's other makefiles find the libraries
# through links in this folder.
HURD ?= $(or $(patsubst %/Makeconf,%,$(firstword $(wildcard $(PWD)/Makeconf $(dir $(PWD))Makeconf))),\
	$(error There is no Hurd tree in $(PWD). Change to the top folder of the Hurd's sources and run \
	make, or name it: make HURD=/path/to/hurd))
objects = $(HURD)/pager-objects

define build
mkdir -p $(objects)
$(MAKE) -C $(objects) -f $(CURDIR)/Makefile srcdir=$(CURDIR) top_srcdir=.. $@
find -L . -maxdepth 1 -type l -delete
find $(objects) -name 'libpager[._]*' -exec ln -sf {} . ';'
endef

.PHONY: all clean directory-depend
all:
	$(build)
.DEFAULT:
	$(build)

# The Hurd's top makefile includes libpager.d. From then on it names its folder, also under make -C.
directory-depend:
	$(build)
	echo 'export HURD := $$(CURDIR)' >>$(HURD)/libpager.d

clean:
	rm -rf $(objects)
	find -L . -maxdepth 1 -type l -delete

endif
