// Compiles MicroPython's py/vm.c with three changes, all made by macros: exceptions are caught outside of its
// loop, it can be suspended after a branch, and common operations are inlined.
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "py/bc0.h"
#include "py/emitglue.h"
#include "py/objfun.h"
#include "py/objtype.h"
#include "py/profile.h"

#include "fast_paths.h"
#include "port.h"

// A function that calls setjmp saves its variables around each call, which is too slow for the VM's loop.
typedef struct {
    nlr_buf_t handler;
    mp_code_state_t *frame;
    mp_exc_stack_t *volatile *exception_top;
    void *caught;
    mp_obj_t injected;
} Activation;

__attribute__((noinline)) mp_vm_return_kind_t run_bytecode(mp_code_state_t *code_state,
                                                           volatile mp_obj_t inject_exc, Activation *vm);

mp_vm_return_kind_t mp_execute_bytecode(mp_code_state_t *frame, volatile mp_obj_t injected) {
    Activation vm;
    vm.frame = frame;
    vm.caught = NULL;
    vm.injected = injected;
    if (nlr_push(&vm.handler)) {
        // The VM's C frame has just been left, but nothing has overwritten it yet.
        mp_exc_stack_t *bottom = (mp_exc_stack_t *)(vm.frame->state + vm.frame->n_state);
        vm.frame->exc_sp_idx = MP_CODE_STATE_EXC_SP_IDX_FROM_PTR(bottom, *vm.exception_top);
        vm.caught = vm.handler.ret_val;
        vm.injected = MP_OBJ_NULL;
        nlr_push_tail(&vm.handler);
    }
    const mp_vm_return_kind_t kind = run_bytecode(vm.frame, vm.injected, &vm);
    MP_STATE_THREAD(nlr_top) = vm.handler.prev;
    if (is_slice_over) { // this activation could not suspend, but the caller's may
        request_check();
    }
    return kind;
}

#undef MICROPY_WRAP_MP_EXECUTE_BYTECODE
#define MICROPY_WRAP_MP_EXECUTE_BYTECODE(name) WITH_ACTIVATION
#define WITH_ACTIVATION(frame, injected) run_bytecode(frame, injected, Activation *vm)

// Tells the wrapper where the VM is. After a catch, it makes the VM enter its own exception handler.
#undef nlr_push
#define nlr_push(buffer)                                                                                     \
    (vm->frame = code_state, vm->exception_top = &exc_sp, MP_NLR_SAVE_PYSTACK(&vm->handler),                 \
     vm->caught ? ((buffer)->ret_val = vm->caught, vm->caught = NULL, 1) : 0)
#define nlr_pop() ((void)0)

static int32_t branches_until_check;
#undef MICROPY_VM_HOOK_LOOP
#define MICROPY_VM_HOOK_LOOP                                                                                 \
    if (--branches_until_check < 0) {                                                                        \
        branches_until_check = 2048;                                                                         \
        request_check();                                                                                     \
    }

#define mp_handle_pending(raises)                                                                            \
    do {                                                                                                     \
        if (suspend_if_due(code_state)) {                                                                    \
            code_state->ip = ip;                                                                             \
            code_state->sp = sp;                                                                             \
            code_state->exc_sp_idx = MP_CODE_STATE_EXC_SP_IDX_FROM_PTR(exc_stack, exc_sp);                   \
            return MP_VM_RETURN_YIELD;                                                                       \
        }                                                                                                    \
    } while (0)

#define mp_binary_op binary_op
#define mp_load_global load_global
#define mp_load_name load_name
#define mp_map_lookup look_up
#define mp_obj_fun_bc_prepare_codestate new_frame
#define mp_obj_get_type type_of
#define mp_obj_is_true is_true
#define mp_obj_subscr subscript
#define mp_store_attr store_attribute
#define mp_store_global(name, value) store_in(mp_globals_get(), name, value)
#define mp_store_name(name, value) store_in(mp_locals_get(), name, value)

#include "py/vm.c"
