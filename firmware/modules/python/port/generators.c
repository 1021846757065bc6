// Resumes generators and coroutines without a C frame: see calls.h.
#include "py/objexcept.h"

// A program can assign its __traceback__, which would trap in the constant segment.
extern const mp_obj_exception_t mp_const_GeneratorExit_obj __attribute__((section(".data.generator_exit")));

#include "py/objgenerator.c"

#include "py/builtin.h"

#include "calls.h"
#include "fast_paths.h"

bool start_generator(CallKind kind, mp_obj_t object, mp_obj_t sent, mp_obj_t thrown) {
    if (!mp_obj_is_exact_type(object, &mp_type_gen_instance)) {
        return false;
    }
    mp_obj_gen_instance_t *generator = MP_OBJ_TO_PTR(object);
    mp_code_state_t *frame = &generator->code_state;
    const bool is_waiting = frame->ip && generator->pend_exc == mp_const_none;
    const bool has_started = frame->sp >= frame->state;
    if (!is_waiting || (!has_started && sent != mp_const_none) ||
        (thrown && mp_obj_exception_match(thrown, MP_OBJ_FROM_PTR(&mp_type_GeneratorExit)))) {
        return false;
    }
    Call *call = push_bytes(sizeof(Call));
    call->detail = thrown;
    push_call(call, kind, object, frame);
    if (has_started) {
        *frame->sp = sent;
    }
    generator->pend_exc = MP_OBJ_NULL; // marks it as running
    frame->old_globals = mp_globals_get();
    mp_globals_set(frame->fun_bc->context->module.globals);
    return true;
}

bool start_generator_method(mp_obj_t method, size_t count, const mp_obj_t *arguments) {
    mp_obj_t sent = mp_const_none, thrown = MP_OBJ_NULL;
    if (count == 2 && method == MP_OBJ_FROM_PTR(&gen_instance_send_obj)) {
        sent = arguments[1];
    } else if (count == 2 && method == MP_OBJ_FROM_PTR(&gen_instance_throw_obj)) {
        thrown = arguments[1];
    } else if (count != 1 || method != MP_OBJ_FROM_PTR(&mp_builtin_next_obj)) {
        return false;
    }
    return start_generator(CALL_SEND, arguments[0], sent, thrown);
}

mp_obj_t finish_generator(const Call *call, mp_vm_return_kind_t ending) {
    mp_obj_gen_instance_t *generator = MP_OBJ_TO_PTR(call->subject);
    mp_code_state_t *frame = call->frame, *caller = call->caller;
    generator->pend_exc = mp_const_none;
    if (ending == MP_VM_RETURN_YIELD) {
        caller->sp += call->kind != CALL_SEND;
        *caller->sp = *frame->sp;
        *frame->sp = mp_const_none;
        if (call->kind == CALL_YIELD_FROM) {
            return MP_OBJ_SENTINEL;
        }
        caller->ip = call->next_ip;
        return MP_OBJ_NULL;
    }
    frame->ip = NULL; // a `for` repeats its instruction, and then finds the generator exhausted
    const mp_obj_t result = ending == MP_VM_RETURN_EXCEPTION ? frame->state[0] : *frame->sp;
    // asyncio's queue keeps stale links to finished tasks, whose variables would hold their sockets open.
    __builtin_memset(frame->state, 0, frame->n_state * sizeof(mp_obj_t));
    if (ending == MP_VM_RETURN_EXCEPTION) {
        if (mp_obj_exception_match(result, MP_OBJ_FROM_PTR(&mp_type_StopIteration))) {
            mp_raise_msg(&mp_type_RuntimeError, MP_ERROR_TEXT("generator raised StopIteration"));
        }
        return result;
    }
    if (call->kind == CALL_SEND) {
        mp_raise_StopIteration(result == mp_const_none ? MP_OBJ_NULL : result);
    }
    if (call->kind == CALL_YIELD_FROM) {
        *caller->sp = result;
        caller->ip = call->next_ip;
    }
    return MP_OBJ_NULL;
}
