// Compiles asyncio's tasks, and lets a handler cancel one that is suspended in the middle of a step.
#include "port.h"

extern mp_obj_t mp_asyncio_context;

// Only a task's own code cannot cancel it. For a handler, ../lib/select.py does so when the step has ended.
__attribute__((always_inline)) static mp_obj_t
refuse_or_defer(const char *function, mp_obj_t task, const mp_obj_type_t *type, mp_rom_error_text_t message) {
    if (__builtin_strcmp(function, "task_cancel") || is_in_main()) {
        mp_raise_msg(type, message);
    }
    mp_obj_dict_store(mp_asyncio_context, MP_OBJ_NEW_QSTR(MP_QSTR_cancel), task);
    return mp_const_true;
}

#define mp_raise_msg(type, message) return refuse_or_defer(__func__, self_in, type, message)
#include "extmod/modasyncio.c"
#undef mp_raise_msg
