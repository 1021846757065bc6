// The fast paths that are too large to inline: see fast_paths.h.
#include "fast_paths.h"

enum { ALIGNMENT_MASK = MICROPY_PYSTACK_ALIGN - 1 };

typedef struct {
    mp_obj_base_t base;
    mp_float_t value;
} Float;

INLINE bool as_float(mp_obj_t object, mp_float_t *out) {
    if (mp_obj_is_small_int(object)) {
        *out = (mp_float_t)MP_OBJ_SMALL_INT_VALUE(object);
    } else if (mp_obj_is_float(object)) {
        *out = ((const Float *)MP_OBJ_TO_PTR(object))->value;
    } else {
        return false;
    }
    return true;
}

// For a map whose keys are all interned. Such a table is small and nearly full, so a miss probes most of it
// anyway.
INLINE bool has_name(const mp_map_t *map, qstr name) {
    for (const mp_map_elem_t *entry = map->table, *end = entry + map->alloc; entry != end; entry++) {
        if (entry->key == MP_OBJ_NEW_QSTR(name)) {
            return true;
        }
    }
    return false;
}

__attribute__((noinline)) mp_obj_t other_binary_op(mp_binary_op_t op, mp_obj_t left, mp_obj_t right) {
    mp_float_t a, b;
    if (!((uintptr_t)left & (uintptr_t)right & 1) && as_float(left, &a) && as_float(right, &b)) {
        switch (op) {
        case MP_BINARY_OP_LESS:
            return mp_obj_new_bool(a < b);
        case MP_BINARY_OP_MORE:
            return mp_obj_new_bool(a > b);
        case MP_BINARY_OP_ADD:
        case MP_BINARY_OP_INPLACE_ADD:
            return mp_obj_new_float(a + b);
        case MP_BINARY_OP_SUBTRACT:
        case MP_BINARY_OP_INPLACE_SUBTRACT:
            return mp_obj_new_float(a - b);
        case MP_BINARY_OP_MULTIPLY:
        case MP_BINARY_OP_INPLACE_MULTIPLY:
            return mp_obj_new_float(a * b);
        case MP_BINARY_OP_TRUE_DIVIDE:
        case MP_BINARY_OP_INPLACE_TRUE_DIVIDE:
            if (b != 0) {
                return mp_obj_new_float(a / b);
            }
            break;
        default:
            break;
        }
    }
    fuel -= FUEL_OF_C_CALL / 2;
    __attribute__((noinline)) return mp_binary_op(op, left, right);
}

// Handles a module's member, a method of a built-in type, and a function of an instance's own class.
__attribute__((noinline)) void load_method(mp_obj_t object, qstr name, mp_obj_t *method) {
    const mp_obj_type_t *type = type_of(object);
    const mp_map_elem_t *entry;
    if (type == &mp_type_module) {
        if ((entry = cached_entry(&((mp_obj_module_t *)object)->globals->map, name))) {
            method[0] = entry->value;
            method[1] = MP_OBJ_NULL;
            return;
        }
    } else if (MP_OBJ_TYPE_HAS_SLOT(type, locals_dict) &&
               (entry = cached_entry(&MP_OBJ_TYPE_GET_SLOT(type, locals_dict)->map, name))) {
        const mp_obj_type_t *kind = type_of(entry->value);
        const bool is_bound =
            mp_obj_is_instance_type(type)
                ? (kind == &mp_type_fun_bc || kind == &pin_method_type) &&
                      !has_name(&((mp_obj_instance_t *)object)->members, name)
                : kind->flags & MP_TYPE_FLAG_BINDS_SELF && !MP_OBJ_TYPE_HAS_SLOT(type, attr);
        if (is_bound) {
            method[0] = entry->value;
            method[1] = object;
            return;
        }
    }
    __attribute__((noinline)) mp_load_method(object, name, method);
}

// Handles a call with exactly the positional arguments, of a function whose prelude is short and has no
// cells. py/bc.h describes the prelude.
__attribute__((noinline)) mp_code_state_t *new_frame(mp_obj_t callee, size_t count, size_t keywords,
                                                     const mp_obj_t *arguments) {
    mp_obj_fun_bc_t *function = MP_OBJ_TO_PTR(callee);
    const byte *code = function->bytecode;
    const size_t signature = code[0], sizes = code[1];
    const size_t slots = (signature >> 3) + 1, handlers = signature >> 2 & 1;
    const size_t bytes = (sizeof(mp_code_state_t) + slots * sizeof(mp_obj_t) +
                          handlers * sizeof(mp_exc_stack_t) + ALIGNMENT_MASK) &
                         ~ALIGNMENT_MASK;
    mp_code_state_t *frame = (mp_code_state_t *)MP_STATE_THREAD(pystack_cur);
    if ((signature & 0x83) != count || count > 3 || keywords || sizes & 0x81 ||
        (uint8_t *)frame + bytes > MP_STATE_THREAD(pystack_end)) {
        __attribute__((noinline)) return mp_obj_fun_bc_prepare_codestate(callee, count, keywords, arguments);
    }
    MP_STATE_THREAD(pystack_cur) += bytes;
    frame->fun_bc = function;
    frame->ip = code + 2 + (sizes >> 1);
    frame->sp = frame->state - 1;
    frame->n_state = slots;
    frame->exc_sp_idx = 0;
    frame->old_globals = mp_globals_get();
    memset(frame->state, 0, slots * sizeof(mp_obj_t));
    for (size_t i = 0; i < count; i++) {
        frame->state[slots - 1 - i] = arguments[i];
    }
    mp_globals_set(function->context->module.globals);
    return frame;
}
