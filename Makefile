# SPDX-License-Identifier: GPL-2.0-or-later
# Drove's build. Each part has its rules in a part.mk of its own. All output goes to build/. `make
# help` lists the goals.

SHELL := /bin/bash
.SHELLFLAGS := -o pipefail -c
MAKEFLAGS += --no-builtin-rules
.DELETE_ON_ERROR:
.SECONDARY:

top := $(abspath $(dir $(lastword $(MAKEFILE_LIST))))
B := build
CC := gcc
# Without the second option, an initializer can leave old bytes in a union, which a message would leak.
STD := -std=gnu23 -fzero-init-padding-bits=all
# For Debian's sources that predate C23.  They may rely on an initializer to clear a whole union.
OLD_STD := -std=gnu17 -fzero-init-padding-bits=unions

gcc_complaint := $(shell tools/check-gcc 2>&1)
$(if $(gcc_complaint),$(error $(gcc_complaint)))

# Rules that run tools/mig depend on these: the generator and the kernel's interfaces.
MIG_READY := tools/mig tools/mig.awk $(B)/deb/.mig-x86-64-gnu $(B)/deb/.gnumach-dev

WARN := -Wall -Wextra -Wshadow -Wstrict-prototypes -Wmissing-prototypes -Wpointer-arith \
	-Wno-unused-parameter -Wno-missing-field-initializers -Werror

# All tests for the host are built with sanitizers: SAN, or TSAN for threads.
# tests/testbed/test-sanitized.sh checks that.
SAN := -g -fno-omit-frame-pointer -fsanitize=address,undefined -fno-sanitize-recover=all
TSAN := -g -fno-omit-frame-pointer -fsanitize=thread

# Versions of clang-format differ in some lines. This one is in Debian 12 and 13 and Ubuntu 24.04.
CLANG_FORMAT := clang-format-19
C_FILES = find . -path ./$(B) -prune -o -name '*.[ch]' -print0

# Tests that take long to build or to run. With DROVE_QUICK set, `host-tests` leaves them out.
slow_host_tests :=

.PHONY: all help format check-format pictures slow-host-tests
all:
help:
	@echo 'make host-tests   build all tests and tools for this machine'
	@echo 'make node         build the bare node: boot images in build/node/'
	@echo 'make all          both'
	@echo 'make format       lay out every C file as .clang-format says'
	@echo 'make check-format name the lines that make format would change'
	@echo 'make pictures     draw the documents'"'"' pictures from their sources'

format:
	$(C_FILES) | xargs -0 $(CLANG_FORMAT) -i

check-format:
	@$(C_FILES) | xargs -0 $(CLANG_FORMAT) --dry-run -Werror

pictures: $(patsubst %.dot,%.svg,$(wildcard doc/pictures/*.dot)) $(patsubst %.msc,%.svg,$(wildcard doc/pictures/*.msc))
doc/pictures/%.svg: doc/pictures/%.dot tools/draw
	tools/draw $< >$@.new && mv $@.new $@
doc/pictures/%.svg: doc/pictures/%.msc tools/draw
	tools/draw $< >$@.new && mv $@.new $@

include $(sort $(wildcard */part.mk */*/part.mk))

host-tests: $(if $(DROVE_QUICK),,$(slow_host_tests))

slow-host-tests:
	@echo $(notdir $(slow_host_tests))
