/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Mach for the fuzzed sources, on a machine without it: the kernel's types, and its calls. The fuzz
   target or fuzz/machine answers these calls.  */
#ifndef FUZZ_MACH_H
#define FUZZ_MACH_H

#include <stdint.h>

#include <mach/mach_types.h>
#include <mach/message.h>
#include <mach/mig_errors.h>
#include <mach/mig_support.h>
#include <mach/notify.h>
#include <mach/port.h>
#include <mach/vm_inherit.h>
#include <mach/vm_prot.h>

extern vm_size_t vm_page_size;
#undef trunc_page
#undef round_page
#define trunc_page(x) ((vm_offset_t)(x) & ~(vm_page_size - 1))
#define round_page(x) trunc_page ((vm_offset_t)(x) + vm_page_size - 1)

mach_port_t mach_task_self (void);
mach_msg_return_t mach_msg (mach_msg_header_t *message, mach_msg_option_t option,
                            mach_msg_size_t send_size, mach_msg_size_t receive_size,
                            mach_port_t receive_name, mach_msg_timeout_t timeout,
                            mach_port_t notify);
void mach_msg_destroy (mach_msg_header_t *message);
void mach_msg_destroy_memory (mach_msg_header_t *message);
void mach_drop_send_rights (mach_port_t *names, vm_size_t count);
boolean_t mach_msg_floods_a_right (mach_msg_header_t *message);
int mach_msg_request_is_sound (const mach_msg_header_t *request);
int mach_msg_arrived_broken (mach_msg_return_t result, mach_msg_header_t *message);
typedef mach_port_t (*mach_port_holder_t) (const mach_msg_header_t *request);
int mach_msg_request_is_here (mach_msg_header_t *request, mach_port_holder_t hold);
kern_return_t mach_memory_claim (void *address, vm_size_t bytes);
kern_return_t mach_memory_copy (void *to, const void *from, vm_size_t bytes);
kern_return_t mach_memory_map (mach_port_t task, vm_address_t address, vm_size_t bytes,
                               mach_port_t object, vm_offset_t offset, vm_prot_t protection);
int mach_port_has_no_senders (mach_port_t port);
uint32_t mach_port_new_serial (void);
mach_msg_return_t mach_msg_server (boolean_t (*demux) (mach_msg_header_t *request,
                                                       mach_msg_header_t *reply),
                                   mach_msg_size_t max_size, mach_port_t receive_name);
mach_msg_return_t mach_msg_server_timeout (boolean_t (*demux) (mach_msg_header_t *request,
                                                               mach_msg_header_t *reply),
                                           mach_msg_size_t max_size, mach_port_t receive_name,
                                           mach_msg_option_t option, mach_msg_timeout_t timeout_ms);

void mig_reply_setup (const mach_msg_header_t *request, mach_msg_header_t *reply);
vm_size_t mig_strncpy (char *to, const char *from, vm_size_t size);
int mach_print (const char *text);
int hurd_to_errno (int error);

kern_return_t mach_port_allocate (mach_port_t task, mach_port_right_t right, mach_port_t *name);
kern_return_t mach_port_deallocate (mach_port_t task, mach_port_t name);
kern_return_t mach_port_extract_right (mach_port_t task, mach_port_t name,
                                       mach_msg_type_name_t disposition, mach_port_t *right,
                                       mach_msg_type_name_t *type);
kern_return_t mach_port_get_receive_status (mach_port_t task, mach_port_t name,
                                            mach_port_status_t *status);
kern_return_t mach_port_get_refs (mach_port_t task, mach_port_t name, mach_port_right_t right,
                                  mach_port_urefs_t *references);
kern_return_t mach_port_insert_right (mach_port_t task, mach_port_t name, mach_port_t right,
                                      mach_msg_type_name_t disposition);
kern_return_t mach_port_mod_refs (mach_port_t task, mach_port_t name, mach_port_right_t right,
                                  int delta);
kern_return_t mach_port_move_member (mach_port_t task, mach_port_t member, mach_port_t after);
kern_return_t mach_port_names (mach_port_t task, mach_port_array_t *names,
                               mach_msg_type_number_t *names_count, mach_port_type_array_t *types,
                               mach_msg_type_number_t *types_count);
kern_return_t mach_port_set_protected_payload (mach_port_t task, mach_port_t name,
                                               uintptr_t payload);
kern_return_t mach_port_clear_protected_payload (mach_port_t task, mach_port_t name);
kern_return_t mach_port_request_notification (mach_port_t task, mach_port_t name, mach_msg_id_t id,
                                              mach_port_mscount_t sync, mach_port_t notify,
                                              mach_msg_type_name_t disposition,
                                              mach_port_t *previous);
kern_return_t mach_port_set_qlimit (mach_port_t task, mach_port_t name, mach_port_msgcount_t limit);
kern_return_t mach_port_type (mach_port_t task, mach_port_t name, mach_port_type_t *type);

kern_return_t task_get_special_port (mach_port_t task, int which, mach_port_t *port);
kern_return_t task_set_special_port (mach_port_t task, int which, mach_port_t port);
kern_return_t task_terminate (mach_port_t task);
kern_return_t mach_ports_lookup (mach_port_t task, mach_port_t **ports,
                                 mach_msg_type_number_t *count);
kern_return_t mach_ports_register (mach_port_t task, mach_port_t *ports,
                                   mach_msg_type_number_t count);
kern_return_t thread_set_special_port (mach_port_t thread, int which, mach_port_t port);
kern_return_t thread_get_state (mach_port_t thread, int flavor, thread_state_t state,
                                mach_msg_type_number_t *count);

kern_return_t vm_allocate (mach_port_t task, vm_address_t *address, vm_size_t bytes,
                           boolean_t anywhere);
kern_return_t syscall_vm_deallocate (mach_port_t task, vm_address_t address, vm_size_t bytes);
kern_return_t vm_deallocate (mach_port_t task, vm_address_t address, vm_size_t bytes);
kern_return_t vm_map (mach_port_t task, vm_address_t *address, vm_size_t bytes, vm_address_t mask,
                      boolean_t anywhere, mach_port_t object, vm_offset_t offset, boolean_t copy,
                      vm_prot_t current, vm_prot_t most, vm_inherit_t inheritance);
kern_return_t vm_protect (mach_port_t task, vm_address_t address, vm_size_t bytes,
                          boolean_t maximum, vm_prot_t protection);
kern_return_t vm_read (mach_port_t task, vm_address_t address, vm_size_t bytes, vm_offset_t *data,
                       mach_msg_type_number_t *count);
kern_return_t vm_write (mach_port_t task, vm_address_t address, vm_offset_t data, vm_size_t bytes);

#endif
