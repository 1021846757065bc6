// Compiles MicroPython's py/vm.c with four changes, all made by macros: exceptions are caught outside of its
// loop, it can be suspended after a branch, most calls need no C frame, and common operations are inlined.
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "py/bc0.h"
#include "py/builtin.h"
#include "py/emitglue.h"
#include "py/objfun.h"
#include "py/objtype.h"
#include "py/profile.h"

#include "bytecodes.h"
#include "calls.h"
#include "fast_paths.h"

// A function that calls setjmp saves its variables around each call, which is too slow for the VM's loop.
typedef struct {
    nlr_buf_t handler;
    mp_code_state_t *frame;
    mp_exc_stack_t *volatile *exception_top; // set while the loop runs
    void *caught;
    mp_obj_t injected;
} Activation;

__attribute__((noinline)) mp_vm_return_kind_t run_bytecode(mp_code_state_t *code_state,
                                                           volatile mp_obj_t inject_exc, Activation *vm);

INLINE void enter_call(Activation *vm) {
    Call *call = current_call;
    call->caller = vm->frame;
    call->stack_mark = vm->handler.pystack;
    vm->frame = call->frame;
    vm->injected = call->kind > CALL_IMPORT ? call->detail : MP_OBJ_NULL;
}

// Runs the loop once for each frame that a Call enters or returns to.
__attribute__((noinline)) static mp_vm_return_kind_t run_calls(Activation *vm, const Call *base) {
    if (vm->caught == IMPORT_DEFERRED) {
        vm->caught = NULL;
        start_import();
        enter_call(vm);
    }
    for (;;) {
        const unsigned ending = run_bytecode(vm->frame, vm->injected, vm);
        vm->exception_top = NULL;
        if (ending == VM_STARTS_CALL) {
            enter_call(vm);
            continue;
        }
        vm->injected = MP_OBJ_NULL;
        if (is_slice_over) { // this frame could not be suspended, but its caller may be
            request_check();
        }
        do {
            if (current_call == base || ending == VM_SUSPENDED) {
                return ending;
            }
            vm->frame = current_call->caller;
            vm->handler.pystack = current_call->stack_mark;
            vm->caught = finish_call(ending);
        } while (vm->caught == MP_OBJ_SENTINEL);
    }
}

mp_vm_return_kind_t run_vm(mp_code_state_t *frame, mp_obj_t injected, const Call *base) {
    Activation vm;
    vm.frame = frame;
    vm.caught = NULL;
    vm.injected = injected;
    if (nlr_push(&vm.handler)) {
        if (vm.exception_top) { // the loop's C frame has just been left, but nothing has overwritten it yet
            mp_exc_stack_t *bottom = (mp_exc_stack_t *)(vm.frame->state + vm.frame->n_state);
            vm.frame->exc_sp_idx = MP_CODE_STATE_EXC_SP_IDX_FROM_PTR(bottom, *vm.exception_top);
        }
        vm.exception_top = NULL;
        vm.caught = vm.handler.ret_val;
        vm.injected = MP_OBJ_NULL;
        nlr_push_tail(&vm.handler);
        end_importing(MP_OBJ_NULL);
    }
    const mp_vm_return_kind_t ending = run_calls(&vm, base);
    MP_STATE_THREAD(nlr_top) = vm.handler.prev;
    return ending;
}

mp_vm_return_kind_t mp_execute_bytecode(mp_code_state_t *frame, volatile mp_obj_t injected) {
    return run_vm(frame, injected, current_call);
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

#define LEAVE_LOOP(ending)                                                                                   \
    do {                                                                                                     \
        code_state->sp = sp;                                                                                 \
        code_state->exc_sp_idx = MP_CODE_STATE_EXC_SP_IDX_FROM_PTR(exc_stack, exc_sp);                       \
        return (mp_vm_return_kind_t)(ending);                                                                \
    } while (0)

#undef MICROPY_VM_HOOK_LOOP
#define MICROPY_VM_HOOK_LOOP                                                                                 \
    if (--fuel >= 0 || !suspend_if_due(code_state)) {                                                        \
        DISPATCH();                                                                                          \
    }                                                                                                        \
    code_state->ip = ip;                                                                                     \
    LEAVE_LOOP(VM_SUSPENDED);                                                                                \
    call_started:                                                                                            \
    current_call->next_ip = ip;                                                                              \
    LEAVE_LOOP(VM_STARTS_CALL);

#define RESULT_OF(start)                                                                                     \
    ({                                                                                                       \
        const mp_obj_t result = (start);                                                                     \
        if (result == MP_OBJ_NULL) {                                                                         \
            goto call_started;                                                                               \
        }                                                                                                    \
        result;                                                                                              \
    })

// `top` is the stack pointer with which the instruction can be repeated.
#define IMPORTING(top, import) (code_state->sp = (top), begin_importing(), end_importing(import))
#define mp_import_name(name, names, level) IMPORTING(sp + 1, mp_import_name(name, names, level))
#define mp_import_from(module, name) IMPORTING(sp, mp_import_from(module, name))

#define mp_call_function_n_kw(callee, count, keywords, arguments)                                            \
    ((callee) == &mp_builtin___import___obj                                                                  \
         ? IMPORTING(sp + (count), mp_call_function_n_kw(callee, count, keywords, arguments))                \
         : RESULT_OF(start_call(callee, count, keywords, arguments)))
// The instructions of `with` also use this function, with constant counts, and need its result at once.
#define mp_call_method_n_kw(count, keywords, method)                                                         \
    (__builtin_choose_expr(__builtin_constant_p(count), mp_call_method_n_kw(count, keywords, method),        \
                           RESULT_OF(start_call(sp[0], (count) + !!sp[1], keywords, sp + 1 + !sp[1]))))
#define mp_load_attr(object, name)                                                                           \
    (type_of(object)->flags & MP_TYPE_FLAG_HAS_SPECIAL_ACCESSORS ? RESULT_OF(start_getter(object, name))     \
                                                                 : mp_load_attr(object, name))
#define mp_call_method_n_kw_var(has_self, counts, operands)                                                  \
    RESULT_OF(start_starred_call(has_self, counts, operands))
// MicroPython would keep the unpacked arguments until the caller returns, which a main loop never does.
#define mp_call_prepare_args_n_kw_var(has_self, counts, operands, unpacked)                                  \
    start_starred_call(has_self, counts, operands);                                                          \
    goto call_started

#define mp_iternext_allow_raise(iterator)                                                                    \
    ({                                                                                                       \
        if (type_of(iterator) == &mp_type_gen_instance &&                                                    \
            start_generator(CALL_FOR, iterator, mp_const_none, MP_OBJ_NULL)) {                               \
            goto call_started;                                                                               \
        }                                                                                                    \
        next_item(iterator);                                                                                 \
    })
#define mp_resume(generator, sent, thrown, result)                                                           \
    ({                                                                                                       \
        if (start_generator(CALL_YIELD_FROM, generator, sent, thrown)) {                                     \
            goto call_started;                                                                               \
        }                                                                                                    \
        mp_resume(generator, sent, thrown, result);                                                          \
    })

enum { LOAD_CONST_FALSE = MP_BC_LOAD_CONST_FALSE };
#undef MP_BC_LOAD_CONST_FALSE
#define MP_BC_LOAD_CONST_FALSE ADDED_CASES LOAD_CONST_FALSE

#define mp_binary_op other_binary_op
#define mp_load_method load_method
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

// Many cases start with a loop that decodes an operand. Without a statement before each, LLVM would
// initialize the variables of all these loops ahead of the switch, for every bytecode.
// clang-format off
#define do if (({ __asm__ volatile(""); false; })) {} else do
// clang-format on

#include "py/vm.c"
