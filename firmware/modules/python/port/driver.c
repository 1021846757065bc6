// The module _k32driver, which gives kube32.driver a timer and the output logic of the drivers in C.
#include <string.h>

#include "py/objtuple.h"

#include "port.h"

static bool is_dimmable;

#define ROOM_BYTES 0
#define NOINLINE __attribute__((noinline, unused))
#define IS_DIMMABLE is_dimmable
#define USAGE "send toggle, or set with valid members"
#include "include/answer.h"
#include "include/request.h"

#include "drivers/expiry.h"
#include "drivers/output_part.h"

// The functions of the library. Those of the output are set when it starts.
enum { CALL_TICK, CALL_WRITE, CALL_CLAIM, CALL_PUBLISH };
MP_REGISTER_ROOT_POINTER(mp_obj_t driver_calls[4]);
#define CALLS MP_STATE_VM(driver_calls)

static int64_t library_due_ms;

static uint32_t write_level(uint32_t percent) {
    return mp_obj_get_int(mp_call_function_1(CALLS[CALL_WRITE], MP_OBJ_NEW_SMALL_INT(percent)));
}

static int claim_bus(int is_repetition) {
    const mp_obj_t is_on_pins = mp_obj_new_bool((part.idle_low | part.idle_high) != 0);
    return mp_obj_is_true(mp_call_function_2(CALLS[CALL_CLAIM], mp_obj_new_bool(is_repetition), is_on_pins));
}

static int publish_output(void) {
    mp_call_function_0(CALLS[CALL_PUBLISH]);
    return 0;
}

static char *state_buffer(uint32_t bytes) {
    return m_new(char, bytes);
}

// A program that has exited under `dev` has no hooks, but its output's time limit still ends.
static int64_t library_due(void) {
    return CALLS[CALL_TICK] && MP_STATE_VM(hooks)[HOOK_REQUEST] ? library_due_ms : NEVER;
}

int64_t driver_due_ms(void) {
    if (!CALLS[CALL_WRITE]) {
        return library_due();
    }
    const int64_t output_due_ms = off_at_ms ? MIN(off_at_ms, update_at_ms) : update_at_ms;
    return MIN(library_due(), output_due_ms);
}

void tick_driver(const void *unused) {
    (void)unused;
    if (CALLS[CALL_WRITE]) {
        tick_output();
    }
    const int64_t now_ms = k32_time_ms();
    if (now_ms >= library_due()) {
        library_due_ms = now_ms + FAILURE_RETRY_MS; // in case that it raises an exception
        mp_call_function_0(CALLS[CALL_TICK]);
    }
}

static Text text_of(mp_obj_t text) {
    size_t length = 0;
    const char *at = text == mp_const_none ? NULL : mp_obj_str_get_data(text, &length);
    return (Text){at, length};
}

// set_timer(function, ms) also works while a reading keeps the program's timers waiting.
static mp_obj_t set_library_timer(mp_obj_t function, mp_obj_t ms) {
    CALLS[CALL_TICK] = function;
    library_due_ms = k32_time_ms() + mp_obj_get_int(ms);
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_2(set_library_timer_obj, set_library_timer);

// max_age(unit, interval_ms) is the default for a reading, in ms, or 0.
static mp_obj_t max_age(mp_obj_t unit, mp_obj_t interval_ms) {
    const uint32_t ms = is_physical_unit(text_of(unit)) ? default_max_age_ms(mp_obj_get_int(interval_ms)) : 0;
    return MP_OBJ_NEW_SMALL_INT(ms);
}
static MP_DEFINE_CONST_FUN_OBJ_2(max_age_obj, max_age);

// start(write, claim, publish, brightness or None, initial, restore, max_on_s, keeps_level) returns whether
// max_on_s is valid. With `keeps_level`, the first reading tells the level.
static mp_obj_t start_output(size_t count, const mp_obj_t *arguments) {
    (void)count;
    is_dimmable = arguments[3] != mp_const_none;
    brightness = is_dimmable ? mp_obj_get_int(arguments[3]) : 0;
    is_on = mp_obj_is_true(arguments[4]) && control != BY_BLOCK; // a block outlasts a reload
    restores = mp_obj_is_true(arguments[5]);
    off_at_ms = 0;
    tick_ms = TICK_MS;
    if (!start_state(text_of(arguments[6]))) {
        return mp_const_false;
    }
    start_part();
    if (mp_obj_is_true(arguments[7])) {
        part.written = 0;
        part.is_confirmed = 1;
    }
    memcpy(&CALLS[CALL_WRITE], arguments, 3 * sizeof *arguments);
    update();
    return mp_const_true;
}
static MP_DEFINE_CONST_FUN_OBJ_VAR(start_output_obj, 8, start_output);

// send(*members) takes each as JSON or None. It returns why the command is refused, or the result of the
// write.
static mp_obj_t send_command(size_t count, const mp_obj_t *arguments) {
    (void)count;
    Text members[MEMBER_COUNT];
    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        members[i] = text_of(arguments[i]);
    }
    const char *refusal = command_part(members);
    return refusal ? mp_obj_new_str_from_cstr(refusal) : MP_OBJ_NEW_SMALL_INT(part.result);
}
static MP_DEFINE_CONST_FUN_OBJ_VAR(send_command_obj, MEMBER_COUNT, send_command);

static mp_obj_t observe(mp_obj_t is_seen_on) {
    observe_output(mp_obj_is_true(is_seen_on));
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_1(observe_obj, observe);

// state() is (is_on, brightness, ms until the limit or 0, manual_at, control, rule, cannot_save).
static mp_obj_t output_state(void) {
    const uint64_t now_ms = k32_time_ms();
    const int32_t left_ms = off_at_ms - now_ms;
    const mp_obj_t fields[] = {
        mp_obj_new_bool(is_on),
        MP_OBJ_NEW_SMALL_INT(brightness),
        MP_OBJ_NEW_SMALL_INT(off_at_ms ? MAX(left_ms, 1) : 0),
        mp_obj_new_int_from_ll(manual_at_ms),
        MP_OBJ_NEW_SMALL_INT(control == BY_COMMAND || now_ms < control_until_ms ? control : BY_NO_RULE),
        mp_obj_new_str_from_cstr(block_refusal + NAME_AT),
        mp_obj_new_bool(part.cannot_save),
    };
    return mp_obj_new_tuple(MP_ARRAY_SIZE(fields), fields);
}
static MP_DEFINE_CONST_FUN_OBJ_0(output_state_obj, output_state);

static const mp_rom_map_elem_t driver_members[] = {
    {MP_ROM_QSTR(MP_QSTR_set_timer), MP_ROM_PTR(&set_library_timer_obj)},
    {MP_ROM_QSTR(MP_QSTR_max_age), MP_ROM_PTR(&max_age_obj)},
    {MP_ROM_QSTR(MP_QSTR_start), MP_ROM_PTR(&start_output_obj)},
    {MP_ROM_QSTR(MP_QSTR_send), MP_ROM_PTR(&send_command_obj)},
    {MP_ROM_QSTR(MP_QSTR_observe), MP_ROM_PTR(&observe_obj)},
    {MP_ROM_QSTR(MP_QSTR_state), MP_ROM_PTR(&output_state_obj)},
};
static MP_DEFINE_CONST_DICT(driver_dict, driver_members);

const mp_obj_module_t driver_module = {.base = {&mp_type_module}, .globals = (mp_obj_dict_t *)&driver_dict};
MP_REGISTER_MODULE(MP_QSTR__k32driver, driver_module);
