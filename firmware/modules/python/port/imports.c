// Runs the top level of an imported module without a C frame: see calls.h.
#include "py/objfun.h"

#include "calls.h"

static const nlr_buf_t *importer; // the handler of the VM that is executing an import
static mp_obj_t deferred_function;
static mp_obj_t unlisted_name; // of a module that has removed itself from sys.modules

static void run_or_defer(mp_obj_t function) {
    if (importer != MP_STATE_THREAD(nlr_top)) {
        mp_call_function_0(function);
        return;
    }
    deferred_function = function;
    nlr_pop_jump_callback(true);  // restores the importer's globals
    nlr_pop_jump_callback(false); // would remove the module from sys.modules
    nlr_jump(IMPORT_DEFERRED);
}

#define mp_call_function_0 run_or_defer
#include "py/builtinimport.c"
#undef mp_call_function_0

static mp_map_elem_t *listed_module(mp_obj_t name, mp_map_lookup_kind_t kind) {
    return mp_map_lookup(&MP_STATE_VM(mp_loaded_modules_dict).map, name, kind);
}

void begin_importing(void) {
    importer = MP_STATE_THREAD(nlr_top);
}

mp_obj_t end_importing(mp_obj_t result) {
    importer = NULL;
    if (unlisted_name && result) {
        listed_module(unlisted_name, MP_MAP_LOOKUP_REMOVE_IF_FOUND);
        unlisted_name = MP_OBJ_NULL;
    }
    return result;
}

void start_import(void) {
    const mp_obj_fun_bc_t *function = MP_OBJ_TO_PTR(deferred_function);
    mp_obj_dict_t *globals = function->context->module.globals;
    const mp_obj_t name = mp_obj_dict_get(MP_OBJ_FROM_PTR(globals), MP_OBJ_NEW_QSTR(MP_QSTR___name__));
    // The module must not stay listed if the stack has no space for its frame.
    const mp_obj_t module = listed_module(name, MP_MAP_LOOKUP_REMOVE_IF_FOUND)->value;
    Call *call = mp_pystack_alloc(sizeof(Call));
    call->detail = MP_OBJ_FROM_PTR(mp_locals_get());
    push_call(call, CALL_IMPORT, name, frame_for(deferred_function, MP_OBJ_NULL, 0, 0, NULL));
    listed_module(name, MP_MAP_LOOKUP_ADD_IF_NOT_FOUND)->value = module;
    mp_locals_set(globals);
}

void finish_import(const Call *call, bool has_failed) {
    mp_locals_set(MP_OBJ_TO_PTR(call->detail));
    if (has_failed) {
        listed_module(call->subject, MP_MAP_LOOKUP_REMOVE_IF_FOUND);
        return;
    }
    const mp_obj_t module = MP_OBJ_FROM_PTR(call->frame->fun_bc->context);
    mp_map_elem_t *entry = listed_module(call->subject, MP_MAP_LOOKUP_ADD_IF_NOT_FOUND);
    if (!entry->value) { // the repeated instruction must find it
        entry->value = module;
        unlisted_name = call->subject;
    }
    const char *name = mp_obj_str_get_str(call->subject);
    size_t dot = strlen(name);
    while (dot && name[dot] != '.') {
        dot--;
    }
    const mp_map_elem_t *package = listed_module(MP_OBJ_NEW_QSTR(qstr_from_strn(name, dot)), MP_MAP_LOOKUP);
    if (package) {
        mp_store_attr(package->value, qstr_from_str(name + dot + 1), module);
    }
}
