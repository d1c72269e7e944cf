# SPDX-License-Identifier: GPL-2.0-or-later
# inet: the network driver, lwIP and the socket server. Makes /hurd/inet and /tests/inet-loopback.

inet_lwip := $(B)/src/lwip/src
inet_lwip_names := core/def core/inet_chksum core/init core/ip core/mem core/memp core/netif core/pbuf core/raw \
	core/stats core/sys core/tcp core/tcp_in core/tcp_out core/timeouts core/udp \
	core/ipv4/etharp core/ipv4/icmp core/ipv4/ip4 core/ipv4/ip4_addr core/ipv4/ip4_frag netif/ethernet
inet_lwip_objects := $(inet_lwip_names:%=$(B)/node/inet/lwip/%.o)
inet_objects := $(patsubst node/inet/%.c,$(B)/node/inet/%.o,$(wildcard node/inet/*.c node/inet/lwip/*.c))
inet_headers := $(wildcard node/inet/*.h node/inet/lwip/*.h node/inet/lwip/arch/*.h node/posix/include/hurd_abi.h node/posix/include/edges.h node/heap/heap.h mach/ending_ports.h)
inet_flags = $(STD) $(NODE_FEW_CALLS) -flto -mgeneral-regs-only -fno-strict-aliasing -ffunction-sections -fdata-sections \
	-iquote . -Inode/inet -Inode/inet/lwip -I$(inet_lwip)/include -Inode/posix/include

# One package holds all of lwIP's sources.
$(inet_lwip_names:%=$(inet_lwip)/%.c): $(B)/src/.lwip ;

# lwIP is compiled unmodified, with our own options.
inet_options_core/tcp := -Dtcp_split_unsent_seg=port_split_segment
.SECONDEXPANSION:
$(inet_lwip_objects): $(B)/node/inet/lwip/%.o: $(B)/src/.lwip $(inet_headers) $$(NODE_HEADERS) node/inet/part.mk
	@mkdir -p $(@D)
	$(B)/node/cc $(inet_flags) $(inet_options_$*) -w -c -o $@ $(inet_lwip)/$*.c

$(inet_objects): $(B)/node/inet/%.o: node/inet/%.c $(B)/src/.lwip $(inet_headers) $$(NODE_HEADERS) $$(NODE_HURD_HEADERS) node/inet/part.mk
	@mkdir -p $(@D)
	$(B)/node/cc $(inet_flags) $(WARN) -c -o $@ $<

$(B)/node/root/hurd/inet: $(inet_objects) $(inet_lwip_objects) $$(NODE_HEAP) $(B)/node/sysroot/lib/libc.a
	@mkdir -p $(@D)
	$(B)/node/cc $(inet_flags) -flto-partition=one -o $@ $(inet_objects) $(inet_lwip_objects) $(NODE_HEAP)

inet_loopback := $(addprefix tests/node/inet/,inet-loopback.c datagrams.c streams.c)
$(B)/node/root/tests/inet-loopback: $(inet_loopback) tests/node/inet/inet-loopback.h $(B)/node/sysroot/lib/libc.a
	@mkdir -p $(@D)
	$(B)/node/cc $(STD) -O2 -I. $(WARN) -o $@ $(inet_loopback)

node_root_files += $(B)/node/root/hurd/inet $(B)/node/root/tests/inet-loopback

# ---- tests on the host, with the same lwIP, for the parts that need no Mach
inet_host_flags := $(STD) -O2 $(SAN) -fno-strict-aliasing -iquote . -Inode/inet -Inode/inet/lwip -I$(inet_lwip)/include
inet_host_lwip := $(inet_lwip_names:%=$(B)/host/inet/lwip/%.o)

$(inet_host_lwip): $(B)/host/inet/lwip/%.o: $(B)/src/.lwip $(inet_headers) node/inet/part.mk
	@mkdir -p $(@D)
	$(CC) $(inet_host_flags) $(inet_options_$*) -w -c -o $@ $(inet_lwip)/$*.c

inet_host_sources := tests/node/inet/test_inet.c node/heap/heap.c $(addprefix node/inet/,configure.c packet_queue.c lwip/port.c)
$(B)/host/tests/test-inet: $(inet_host_sources) $(inet_host_lwip) $(inet_headers) node/inet/part.mk
	@mkdir -p $(@D)
	$(CC) $(inet_host_flags) $(WARN) -o $@ $(inet_host_sources) $(inet_host_lwip) -lcmocka

# The linker drops the functions that would need Mach.
inet_socket_sources := tests/node/inet/no_requests.c node/heap/heap.c \
	$(addprefix node/inet/,datagram.c ethernet.c loopback.c packet_queue.c socket.c stream.c lwip/port.c)
inet_socket_tests := $(addprefix $(B)/host/tests/test-inet-,limits frames users)
$(inet_socket_tests): $(B)/host/tests/test-inet-%: tests/node/inet/test_%.c $(inet_socket_sources) \
		$(inet_host_lwip) $(inet_headers) $(MIG_READY) node/inet/part.mk
	@mkdir -p $(@D)
	$(CC) $(inet_host_flags) -I. $(fuzz_mach_flags) -Inode/posix/include -ffunction-sections -Wl,--gc-sections \
		-o $@ $< $(inet_socket_sources) $(inet_host_lwip) -lcmocka

inet_hostile_sources := tests/node/inet/test_hostile.c tests/node/inet/no_requests.c node/heap/heap.c \
	$(addprefix node/inet/,datagram.c packet_queue.c socket.c stream.c lwip/port.c)
$(B)/host/tests/test-inet-hostile: $(inet_hostile_sources) $(inet_host_lwip) $(inet_headers) $(MIG_READY) node/inet/part.mk
	@mkdir -p $(@D)
	$(CC) $(inet_host_flags) -I. $(fuzz_mach_flags) -Inode/posix/include -ffunction-sections -Wl,--gc-sections \
		-Wl,--wrap=port_malloc,--wrap=port_free,--wrap=port_memory_used -o $@ $(inet_hostile_sources) $(inet_host_lwip)

# The same tests with the host's own sockets, to check the expectations themselves.
$(B)/host/tests/inet-loopback: $(inet_loopback) tests/node/inet/inet-loopback.h node/inet/part.mk
	@mkdir -p $(@D)
	$(CC) $(STD) -O2 -I. $(TSAN) $(WARN) -o $@ $(inet_loopback) -lpthread

host-tests: $(B)/host/tests/test-inet $(inet_socket_tests) $(B)/host/tests/test-inet-hostile \
	$(B)/host/tests/inet-loopback
