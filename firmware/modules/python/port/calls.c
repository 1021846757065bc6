// Starts closures, bound methods, constructors, callable instances and getters without a C frame: see
// calls.h. These files are included for their private types and functions.
#include "py/objboundmeth.c"
#include "py/objclosure.c"
#include "py/objtype.c"

#include "calls.h"
#include "fast_paths.h"

Call *current_call;

void push_call(Call *call, CallKind kind, mp_obj_t subject, mp_code_state_t *frame) {
    call->outer = current_call;
    call->frame = frame;
    call->subject = subject;
    call->kind = kind;
    call->slice = slice_number;
    if (kind >= CALL_IMPORT) {
        call->seen_ms = 0;
    }
    current_call = call;
}

mp_code_state_t *frame_for(mp_obj_t callee, mp_obj_t self, size_t count, size_t keywords,
                           const mp_obj_t *arguments) {
    if (!self && mp_obj_is_exact_type(callee, &mp_type_bound_meth)) {
        const mp_obj_bound_meth_t *bound = MP_OBJ_TO_PTR(callee);
        self = bound->self;
        callee = bound->meth;
    }
    const mp_obj_closure_t *closure = MP_OBJ_TO_PTR(callee);
    size_t leading = 0;
    if (mp_obj_is_exact_type(callee, &mp_type_closure)) {
        leading = closure->n_closed;
        callee = closure->fun;
    }
    if (!mp_obj_is_exact_type(callee, &mp_type_fun_bc)) {
        return NULL;
    }
    if (leading || self) {
        const size_t given = count + 2 * keywords;
        mp_obj_t *all = push_bytes((leading + 1 + given) * sizeof(mp_obj_t));
        memcpy(all, closure->closed, leading * sizeof(mp_obj_t));
        if (self) {
            all[leading++] = self;
        }
        memcpy(all + leading, arguments, given * sizeof(mp_obj_t));
        arguments = all;
    }
    mp_code_state_t *frame = new_frame(callee, leading + count, keywords, arguments);
    frame->prev = NULL;
    return frame;
}

static void find_method(const mp_obj_type_t *type, mp_obj_t instance, qstr name, mp_obj_t *method) {
    struct class_lookup_data lookup = {.obj = MP_OBJ_TO_PTR(instance), .attr = name, .dest = method};
    method[0] = method[1] = MP_OBJ_NULL;
    mp_obj_class_lookup(&lookup, type);
}

// Checks what __init__ has returned, and constructs a native base if __init__ has not done so.
static mp_obj_t constructed(const Call *call, mp_obj_t result) {
    mp_obj_instance_t *instance = MP_OBJ_TO_PTR(call->subject);
    const mp_obj_type_t *native = MP_OBJ_TO_PTR(call->detail);
    if (result != mp_const_none) {
        mp_raise_msg_varg(&mp_type_TypeError, MP_ERROR_TEXT("__init__() should return None, not '%s'"),
                          mp_obj_get_type_str(result));
    }
    if (native && instance->subobj[0] == MP_OBJ_FROM_PTR(&native_base_init_wrapper_obj)) {
        instance->subobj[0] =
            MP_OBJ_TYPE_GET_SLOT(native, make_new)(native, call->count, call->keywords, call->arguments);
    }
    return call->subject;
}

// Returns the instance, or MP_OBJ_NULL if its __init__ has been started.
static mp_obj_t construct(Call *call, const mp_obj_type_t *type, size_t count, size_t keywords,
                          const mp_obj_t *arguments) {
    const mp_obj_type_t *native = NULL;
    mp_obj_t method[2];
    find_method(type, MP_OBJ_NULL, MP_QSTR___new__, method);
    call->subject =
        method[0] ? mp_call_method_self_n_kw(method[0], MP_OBJ_FROM_PTR(type), count, keywords, arguments)
                  : MP_OBJ_FROM_PTR(mp_obj_new_instance(type, &native));
    if (type_of(call->subject) != type) {
        return call->subject;
    }
    call->detail = MP_OBJ_FROM_PTR(native);
    if (native) {
        const size_t bytes = (count + 2 * keywords) * sizeof(mp_obj_t);
        memcpy(push_bytes(bytes), arguments, bytes);
        call->count = count;
        call->keywords = keywords;
    }
    find_method(type, call->subject, MP_QSTR___init__, method);
    if (!method[0]) {
        return constructed(call, mp_const_none);
    }
    mp_code_state_t *frame = frame_for(method[0], method[1], count, keywords, arguments);
    if (frame) {
        push_call(call, CALL_CONSTRUCTOR, call->subject, frame);
        return MP_OBJ_NULL;
    }
    const mp_obj_t initializer = method[1] ? mp_obj_new_bound_meth(method[0], method[1]) : method[0];
    return constructed(call, mp_call_function_n_kw(initializer, count, keywords, arguments));
}

__attribute__((noinline)) static mp_obj_t start_other_call(mp_obj_t callee, size_t count, size_t keywords,
                                                           const mp_obj_t *arguments) {
    Call *call = push_bytes(sizeof(Call));
    const mp_obj_type_t *type = type_of(callee), *class = MP_OBJ_TO_PTR(callee);
    if (type == &mp_type_type && (count | keywords) <= UINT8_MAX) {
        const mp_obj_t instance = construct(call, class, count, keywords, arguments);
        if (instance) {
            mp_pystack_free(call);
        }
        return instance;
    }
    mp_obj_t method[2] = {callee, MP_OBJ_NULL};
    if (mp_obj_is_instance_type(type)) {
        find_method(type, callee, MP_QSTR___call__, method);
    }
    mp_code_state_t *frame = method[0] ? frame_for(method[0], method[1], count, keywords, arguments) : NULL;
    if (frame) {
        push_call(call, CALL_PLAIN, callee, frame);
        return MP_OBJ_NULL;
    }
    mp_pystack_free(call);
    return mp_call_function_n_kw(callee, count, keywords, arguments);
}

// False also if the lookup cache does not know.
INLINE bool is_pin_class(const mp_obj_type_t *type) {
    if (!mp_obj_is_instance_type(type)) {
        return false;
    }
    const mp_map_elem_t *entry =
        cached_entry(&MP_OBJ_TYPE_GET_SLOT(type, locals_dict)->map, MP_QSTR___call__);
    return entry && entry->value == &pin_methods[PIN_VALUE];
}

mp_obj_t start_call(mp_obj_t callee, size_t count, size_t keywords, const mp_obj_t *arguments) {
    const mp_obj_type_t *type = type_of(callee);
    fuel -= FUEL_OF_C_CALL;
    if (type->flags & MP_TYPE_FLAG_BUILTIN_FUN) {
        const bool is_for_generator = count && mp_obj_is_exact_type(arguments[0], &mp_type_gen_instance);
        if (is_for_generator && !keywords && start_generator_method(callee, count, arguments)) {
            return MP_OBJ_NULL;
        }
    } else if (type == &mp_type_type ? mp_obj_is_instance_type((const mp_obj_type_t *)callee)
                                     : type != &pin_method_type) {
        if (is_pin_class(type) && count <= 1 && !keywords) {
            return pin_value(callee, count ? arguments[0] : MP_OBJ_NULL);
        }
        return start_other_call(callee, count, keywords, arguments);
    }
    return MP_OBJ_TYPE_GET_SLOT(type, call)(callee, count, keywords, arguments);
}

__attribute__((noinline)) mp_obj_t start_getter(mp_obj_t object, qstr name) {
    mp_obj_t member[2];
    find_method(type_of(object), object, name, member);
    if (member[0] && type_of(member[0]) == &mp_type_property) {
        const mp_obj_t getter = mp_obj_property_get(member[0])[0];
        if (getter != mp_const_none) {
            return start_other_call(getter, 1, 0, &object);
        }
    }
    return mp_load_attr(object, name);
}

mp_obj_t start_starred_call(bool has_self, size_t counts, const mp_obj_t *operands) {
    mp_call_args_t unpacked;
    mp_call_prepare_args_n_kw_var(has_self, counts, operands, &unpacked);
    const mp_obj_t result = start_call(unpacked.fun, unpacked.n_args, unpacked.n_kw, unpacked.args);
    if (result) {
        mp_pystack_free(unpacked.args);
    }
    return result;
}

mp_obj_t finish_call(mp_vm_return_kind_t ending) {
    const Call *call = current_call;
    const mp_code_state_t *frame = call->frame;
    mp_obj_t outcome = ending == MP_VM_RETURN_EXCEPTION ? frame->state[0] : MP_OBJ_NULL;
    current_call = call->outer;
    mp_globals_set(frame->old_globals);
    if (call->kind > CALL_IMPORT) {
        outcome = finish_generator(call, ending);
    } else if (call->kind == CALL_IMPORT) {
        finish_import(call, outcome != MP_OBJ_NULL);
    } else if (!outcome) {
        *call->caller->sp = call->kind == CALL_CONSTRUCTOR ? constructed(call, *frame->sp) : *frame->sp;
        call->caller->ip = call->next_ip;
    }
    mp_pystack_free(call->stack_mark);
    return outcome;
}
