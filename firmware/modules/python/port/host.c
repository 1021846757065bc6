// The module _k32: the pod ABI for the library in ../lib. Programs use the library instead.
#include <string.h>

#include "py/mphal.h"
#include "py/objstr.h"
#include "py/smallint.h"

#include "drivers/pin_levels.h"
#include "port.h"

MP_REGISTER_ROOT_POINTER(mp_obj_t hooks[9]);
_Static_assert(HOOK_COUNT == 9, "the root pointer's size is a literal");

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
enum { LAST_I2C_ADDRESS = 0x7F };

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

void raise_host_error(int32_t result, qstr grant, size_t count, const mp_obj_t *arguments) {
    if (result == K32_ERR_PERM && grant != MP_QSTR_) {
        const mp_obj_t errors =
            mp_import_name(MP_QSTR__at_sign_denied, mp_const_none, MP_OBJ_NEW_SMALL_INT(0));
        nlr_raise(mp_call_function_2(mp_load_attr(errors, MP_QSTR_error), MP_OBJ_NEW_QSTR(grant),
                                     mp_obj_new_tuple(count, arguments)));
    }
    mp_raise_OSError(-result);
}

static NORETURN void raise_long_transfer(void) {
    const mp_obj_t text =
        mp_obj_exception_get_value(mp_obj_new_exception_msg_varg(&mp_type_OSError, I2C_TOO_LONG));
    nlr_raise(
        mp_call_function_2(MP_OBJ_FROM_PTR(&mp_type_OSError), MP_OBJ_NEW_SMALL_INT(-K32_ERR_INVAL), text));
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
    may_have_blocked = true;
    if (function->grant != MP_QSTR_) { // such a call may take long
        request_check();
    }
    has_interacted |=
        result >= 0 && (function->grant == MP_QSTR_display || function->grant == MP_QSTR_keyboard);
    if (function->number == NUMBER_uart_write) { // an RS-485 driver must release its bus next
        extend_slice();
    }
    const bool is_i2c_transfer =
        function->number >= NUMBER_i2c_write && function->number <= NUMBER_i2c_transfer;
    if (result == K32_ERR_INVAL && is_i2c_transfer && words[1] <= LAST_I2C_ADDRESS) {
        raise_long_transfer();
    }
    if (result < 0 && result != K32_ERR_AGAIN) {
        raise_host_error(result, function->grant, count, arguments);
    }
    return result < 0 ? mp_const_none : mp_obj_new_int(result);
}

static MP_DEFINE_CONST_OBJ_TYPE(host_function_type, MP_QSTR_function, MP_TYPE_FLAG_BUILTIN_FUN, call,
                                call_host);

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
    int64_t us;
    return MP_OBJ_NEW_SMALL_INT((take_replayed_time(&us) ? us / 1000 : k32_time_ms()) & TICKS_MASK);
}
static MP_DEFINE_CONST_FUN_OBJ_0(ticks_ms_obj, ticks_ms);

static mp_obj_t ticks_us(void) {
    int64_t us;
    return MP_OBJ_NEW_SMALL_INT((take_replayed_time(&us) ? us : esp32_get_time_us()) & TICKS_MASK);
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
    end_replay();
    pod_sleep(mp_obj_get_int(ms), mp_obj_is_true(is_wakeable));
    return mp_const_false;
}
static MP_DEFINE_CONST_FUN_OBJ_2(sleep_ms_obj, sleep_ms);

// hook() tells whether there is any. hook(number, function) sets one, once for each route or subscription.
static mp_obj_t hook(size_t count, const mp_obj_t *arguments) {
    mp_obj_t *hooks = MP_STATE_VM(hooks);
    if (count) {
        const mp_uint_t number = (mp_uint_t)mp_obj_get_int(arguments[0]) % HOOK_COUNT;
        hooks[number] = arguments[count - 1];
        if (number < DECLARED_HOOKS && undeclared[number]) {
            undeclared[number]--;
        }
    }
    return mp_obj_new_bool(hooks[HOOK_REQUEST] || hooks[HOOK_EVENT] || has_callbacks());
}
static MP_DEFINE_CONST_FUN_OBJ_VAR_BETWEEN(hook_obj, 0, 2, hook);

// set_timer(kind, ms) has the hook of that TimerKind called after that time at the latest.
static mp_obj_t set_timer(mp_obj_t kind, mp_obj_t ms) {
    int64_t *due = &timer_due_ms[mp_obj_is_true(kind)];
    const int64_t wanted = k32_time_ms() + mp_obj_get_int(ms);
    timer_needs_tick |= !mp_obj_is_true(kind) && !mp_obj_is_true(ms);
    *due = MIN(*due, wanted);
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_2(set_timer_obj, set_timer);

// Returns the previous state.
static mp_obj_t disable_irq(mp_obj_t state) {
    const bool before = is_irq_disabled;
    is_irq_disabled = mp_obj_is_true(state);
    return mp_obj_new_bool(before);
}
static MP_DEFINE_CONST_FUN_OBJ_1(disable_irq_obj, disable_irq);

// A node sleeps only in milliseconds, so this polls the clock for the rest. It gives up on a clock that has
// been paused.
static mp_obj_t spin(mp_obj_t us) {
    enum { MOST_EQUAL_READINGS = 200 };
    end_replay();
    const mp_int_t total_us = mp_obj_get_int(us);
    if (total_us >= 1000) {
        block_without_callbacks(total_us / 1000);
    }
    int64_t now = esp32_get_time_us();
    const int64_t end = now + total_us % 1000;
    for (unsigned equal = 0; now < end && equal < MOST_EQUAL_READINGS;) {
        const int64_t before = now;
        now = esp32_get_time_us();
        equal = now == before ? equal + 1 : 0;
    }
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_1(spin_obj, spin);

// Ends the program with SystemExit, past all its `except` and `finally` clauses.
static mp_obj_t exit_now(mp_obj_t code) {
    drop_handlers();
    mp_raise_type_arg(&mp_type_SystemExit, code);
}
static MP_DEFINE_CONST_FUN_OBJ_1(exit_now_obj, exit_now);

static mp_obj_t failed(mp_obj_t exception) {
    note_failure(mp_make_raise_obj(exception));
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_1(failed_obj, failed);

static mp_obj_t set_archive(mp_obj_t offset) {
    repl_archive_at = mp_obj_get_int(offset);
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_1(set_archive_obj, set_archive);

static mp_obj_t job_spawn(mp_obj_t function, mp_obj_t is_exclusive) {
    return mp_obj_new_bool(spawn(function, mp_obj_is_true(is_exclusive)));
}
static MP_DEFINE_CONST_FUN_OBJ_2(job_spawn_obj, job_spawn);

static mp_obj_t job_join(mp_obj_t ms) {
    return mp_obj_new_bool(join_job(mp_obj_get_int(ms)));
}
static MP_DEFINE_CONST_FUN_OBJ_1(job_join_obj, job_join);

static mp_obj_t job_cancel(void) {
    cancel_job();
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_0(job_cancel_obj, job_cancel);

static mp_obj_t thread(void) {
    return MP_OBJ_NEW_SMALL_INT(describe_caller());
}
static MP_DEFINE_CONST_FUN_OBJ_0(thread_obj, thread);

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
    {MP_ROM_QSTR(MP_QSTR_disable_irq), MP_ROM_PTR(&disable_irq_obj)},
    {MP_ROM_QSTR(MP_QSTR_spin), MP_ROM_PTR(&spin_obj)},
    {MP_ROM_QSTR(MP_QSTR_exit), MP_ROM_PTR(&exit_now_obj)},
    {MP_ROM_QSTR(MP_QSTR_failed), MP_ROM_PTR(&failed_obj)},
    {MP_ROM_QSTR(MP_QSTR_archive), MP_ROM_PTR(&set_archive_obj)},
    {MP_ROM_QSTR(MP_QSTR_spawn), MP_ROM_PTR(&job_spawn_obj)},
    {MP_ROM_QSTR(MP_QSTR_join), MP_ROM_PTR(&job_join_obj)},
    {MP_ROM_QSTR(MP_QSTR_cancel), MP_ROM_PTR(&job_cancel_obj)},
    {MP_ROM_QSTR(MP_QSTR_thread), MP_ROM_PTR(&thread_obj)},
    {MP_ROM_QSTR(MP_QSTR_net), MP_ROM_PTR(&net_obj)},
    {MP_ROM_QSTR(MP_QSTR_wait_ms), MP_ROM_PTR(&wait_for_device_obj)},
    {MP_ROM_QSTR(MP_QSTR_error), MP_ROM_PTR(&device_error_obj)},
    HOST_FUNCTIONS(ENTRY)};
static MP_DEFINE_CONST_DICT(members_dict, members);

const mp_obj_module_t host_module = {.base = {&mp_type_module}, .globals = (mp_obj_dict_t *)&members_dict};
MP_REGISTER_MODULE(MP_QSTR__k32, host_module);
