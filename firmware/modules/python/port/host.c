// The module _k32: the pod ABI for the library in ../lib. Programs use the library instead.
#include <string.h>

#include "py/mphal.h"
#include "py/objstr.h"
#include "py/smallint.h"

#include "drivers/pin_levels.h"
#include "port.h"

MP_REGISTER_ROOT_POINTER(mp_obj_t hooks[4]);
_Static_assert(HOOK_COUNT == 4, "the root pointer's size is a literal");

// Generated from the contract: HOST_FUNCTIONS(X) has X(name, signature, grant, call) for each function. In a
// signature, i is an integer, r and w are a readable or writable buffer with its length, and R and W without.
#include "host_functions.h"

typedef struct {
    mp_obj_base_t base;
    const char *signature;
    uint16_t number, grant;
} HostFunction;

#define NUMBER(name, signature, grant, call) NUMBER_##name,
enum { HOST_FUNCTIONS(NUMBER) };

#define CASE(name, signature, grant, call)                                                                   \
    case NUMBER_##name:                                                                                      \
        return call;

static int32_t dispatch(uint32_t number, const uintptr_t *a) {
    switch (number) {
        HOST_FUNCTIONS(CASE)
    default:
        return K32_ERR_NOTSUP;
    }
}

// Returns None for K32_ERR_AGAIN, and raises OSError for the other errors.
static mp_obj_t call_host(mp_obj_t self, size_t count, size_t keywords, const mp_obj_t *arguments) {
    const HostFunction *function = MP_OBJ_TO_PTR(self);
    const size_t wanted = strlen(function->signature);
    mp_arg_check_num(count, keywords, wanted, wanted, false);
    uintptr_t words[12], *word = words;
    for (size_t i = 0; i < count; i++) {
        const char kind = function->signature[i];
        if (kind == 'i') {
            *word++ = mp_obj_get_int(arguments[i]);
            continue;
        }
        mp_buffer_info_t buffer;
        mp_get_buffer_raise(arguments[i], &buffer, (kind | ' ') == 'w' ? MP_BUFFER_WRITE : MP_BUFFER_READ);
        *word++ = (uintptr_t)buffer.buf;
        if (kind >= 'a') {
            *word++ = buffer.len;
        }
    }
    const int32_t result = dispatch(function->number, words);
    if (function->grant != MP_QSTR_) { // such a call may take long
        request_check();
    }
    if (result == K32_ERR_PERM && function->grant != MP_QSTR_) {
        const mp_obj_t errors = mp_import_name(MP_QSTR__denied, mp_const_none, MP_OBJ_NEW_SMALL_INT(0));
        nlr_raise(mp_call_function_2(mp_load_attr(errors, MP_QSTR_error), MP_OBJ_NEW_QSTR(function->grant),
                                     mp_obj_new_tuple(count, arguments)));
    }
    if (result < 0 && result != K32_ERR_AGAIN) {
        mp_raise_OSError(-result);
    }
    return result < 0 ? mp_const_none : mp_obj_new_int(result);
}

static MP_DEFINE_CONST_OBJ_TYPE(host_function_type, MP_QSTR_function, MP_TYPE_FLAG_NONE, call, call_host);

#define OBJECT(name, signature, grant, call)                                                                 \
    {{&host_function_type}, signature, NUMBER_##name, MP_QSTR_##grant},
static const HostFunction host_functions[] = {HOST_FUNCTIONS(OBJECT)};

uint32_t pod_random(void) {
    return k32_random();
}

mp_uint_t mp_hal_ticks_ms(void) {
    return k32_time_ms();
}

enum { TICKS_MASK = MP_SMALL_INT_POSITIVE_MASK, HALF_TICKS = TICKS_MASK / 2 + 1 };

static mp_obj_t ticks_ms(void) {
    return MP_OBJ_NEW_SMALL_INT(k32_time_ms() & TICKS_MASK);
}
static MP_DEFINE_CONST_FUN_OBJ_0(ticks_ms_obj, ticks_ms);

static mp_obj_t ticks_us(void) {
    return MP_OBJ_NEW_SMALL_INT(esp32_get_time_us() & TICKS_MASK);
}
static MP_DEFINE_CONST_FUN_OBJ_0(ticks_us_obj, ticks_us);

static mp_obj_t ticks_add(mp_obj_t ticks, mp_obj_t delta) {
    const mp_int_t step = mp_obj_get_int(delta);
    if (step <= -HALF_TICKS || step >= HALF_TICKS) {
        mp_raise_msg(&mp_type_OverflowError, MP_ERROR_TEXT("ticks interval overflow"));
    }
    return MP_OBJ_NEW_SMALL_INT(((mp_uint_t)mp_obj_get_int(ticks) + step) & TICKS_MASK);
}
static MP_DEFINE_CONST_FUN_OBJ_2(ticks_add_obj, ticks_add);

static mp_obj_t ticks_diff(mp_obj_t end, mp_obj_t start) {
    const mp_uint_t difference = (mp_uint_t)mp_obj_get_int(end) - mp_obj_get_int(start);
    return MP_OBJ_NEW_SMALL_INT((mp_int_t)((difference + HALF_TICKS) & TICKS_MASK) - HALF_TICKS);
}
static MP_DEFINE_CONST_FUN_OBJ_2(ticks_diff_obj, ticks_diff);

static mp_obj_t uptime_ms(void) {
    const int64_t now = k32_time_ms();
    return now <= MP_SMALL_INT_MAX ? MP_OBJ_NEW_SMALL_INT(now) : mp_obj_new_int_from_ll(now);
}
static MP_DEFINE_CONST_FUN_OBJ_0(uptime_ms_obj, uptime_ms);

static mp_obj_t unix_time_ms(void) {
    const int64_t now = k32_unix_time_ms();
    return now ? mp_obj_new_int_from_ll(now) : MP_OBJ_NEW_SMALL_INT(0);
}
static MP_DEFINE_CONST_FUN_OBJ_0(unix_time_ms_obj, unix_time_ms);

static mp_obj_t random_byte(void) {
    return MP_OBJ_NEW_SMALL_INT(k32_random() & 0xff);
}
static MP_DEFINE_CONST_FUN_OBJ_0(random_byte_obj, random_byte);

static mp_obj_t get_variable(size_t count, const mp_obj_t *arguments) {
    const char *name = mp_obj_str_get_str(arguments[0]);
    const int32_t length = k32_env_get(name, strlen(name), NULL, 0);
    if (length < 0) {
        return count > 1 ? arguments[1] : mp_const_none;
    }
    vstr_t value;
    vstr_init_len(&value, length);
    k32_env_get(name, strlen(name), value.buf, length);
    return mp_obj_new_str_from_vstr(&value);
}
static MP_DEFINE_CONST_FUN_OBJ_VAR_BETWEEN(get_variable_obj, 1, 2, get_variable);

// The VM suspends at the next branch, so the caller tests the result.
static mp_obj_t sleep_ms(mp_obj_t ms, mp_obj_t is_wakeable) {
    pod_sleep(mp_obj_get_int(ms), mp_obj_is_true(is_wakeable));
    return mp_const_false;
}
static MP_DEFINE_CONST_FUN_OBJ_2(sleep_ms_obj, sleep_ms);

// hook() tells whether there is any. hook(number, function) sets one.
static mp_obj_t hook(size_t count, const mp_obj_t *arguments) {
    mp_obj_t *hooks = MP_STATE_VM(hooks);
    if (count) {
        hooks[(mp_uint_t)mp_obj_get_int(arguments[0]) % HOOK_COUNT] = arguments[count - 1];
    }
    return mp_obj_new_bool(hooks[HOOK_REQUEST] || hooks[HOOK_EVENT] || hooks[HOOK_TIMER]);
}
static MP_DEFINE_CONST_FUN_OBJ_VAR_BETWEEN(hook_obj, 0, 2, hook);

static mp_obj_t set_timer(mp_obj_t ms) {
    timer_due_ms = k32_time_ms() + mp_obj_get_int(ms);
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_1(set_timer_obj, set_timer);

#define ENTRY(name, signature, grant, call)                                                                  \
    {MP_ROM_QSTR(MP_QSTR_##name), MP_ROM_PTR(&host_functions[NUMBER_##name])},

static const mp_rom_map_elem_t members[] = {
    {MP_ROM_QSTR(MP_QSTR___name__), MP_ROM_QSTR(MP_QSTR__k32)},
    {MP_ROM_QSTR(MP_QSTR_ticks_ms), MP_ROM_PTR(&ticks_ms_obj)},
    {MP_ROM_QSTR(MP_QSTR_ticks_us), MP_ROM_PTR(&ticks_us_obj)},
    {MP_ROM_QSTR(MP_QSTR_ticks_add), MP_ROM_PTR(&ticks_add_obj)},
    {MP_ROM_QSTR(MP_QSTR_ticks_diff), MP_ROM_PTR(&ticks_diff_obj)},
    {MP_ROM_QSTR(MP_QSTR_uptime_ms), MP_ROM_PTR(&uptime_ms_obj)},
    {MP_ROM_QSTR(MP_QSTR_unix_time_ms), MP_ROM_PTR(&unix_time_ms_obj)},
    {MP_ROM_QSTR(MP_QSTR_random_byte), MP_ROM_PTR(&random_byte_obj)},
    {MP_ROM_QSTR(MP_QSTR_getenv), MP_ROM_PTR(&get_variable_obj)},
    {MP_ROM_QSTR(MP_QSTR_sleep), MP_ROM_PTR(&sleep_ms_obj)},
    {MP_ROM_QSTR(MP_QSTR_hook), MP_ROM_PTR(&hook_obj)},
    {MP_ROM_QSTR(MP_QSTR_set_timer), MP_ROM_PTR(&set_timer_obj)},
    HOST_FUNCTIONS(ENTRY)};
static MP_DEFINE_CONST_DICT(members_dict, members);

const mp_obj_module_t host_module = {.base = {&mp_type_module}, .globals = (mp_obj_dict_t *)&members_dict};
MP_REGISTER_MODULE(MP_QSTR__k32, host_module);
