// The module _k32pins: the methods of machine.Pin that must be fast, and the calls of edge handlers.
//
// A handler runs after its edge, so the time and the input levels of that edge are replayed to it.
#include "py/objtuple.h"
#include "py/smallint.h"

#include "drivers/pin_levels.h"
#include "fast_paths.h"

enum { MODE_IN = 1, MODE_OPEN_DRAIN = 7 }; // as in machine/_pin.py
// A handler that reads more often is waiting for a change.
enum { REPLAYED_READINGS = 16 };

typedef struct __attribute__((packed)) {
    uint32_t time_us;
    uint64_t pin_and_levels;
} Edge;

// A set of pins or levels has one bit for each GPIO.
static struct {
    uint64_t inputs; // that the program has read or given a pull resistor
    uint64_t at_edge;
    // After the handler's first write: the inputs that had already changed since the edge.
    uint64_t changed;
    uint32_t edge_us, written_us;
    uint8_t readings_left;
    bool has_written;
} pins;

void reset_pins(void) {
    memset(&pins, 0, sizeof pins);
}

void end_replay(void) {
    pins.readings_left = 0;
}

bool take_replayed_time(int64_t *us) {
    if (!pins.readings_left || pins.has_written) {
        return false;
    }
    pins.readings_left--;
    const int64_t now = esp32_get_time_us();
    *us = now - ((now - pins.edge_us) & MP_SMALL_INT_POSITIVE_MASK);
    return true;
}

INLINE mp_obj_t member(mp_obj_t pin, qstr name) {
    const mp_map_elem_t *entry = cached_entry(&((mp_obj_instance_t *)pin)->members, name);
    return entry ? entry->value : mp_load_attr(pin, name);
}

__attribute__((noinline)) NORETURN static void raise_pin_error(int32_t result, uint32_t number) {
    const mp_obj_t argument = MP_OBJ_NEW_SMALL_INT(number);
    raise_host_error(result, MP_QSTR_gpio, 1, &argument);
}

// Inputs may respond to an output. One write, as for an LED, hides only the changes that came before it. A
// second one is part of a protocol.
__attribute__((noinline)) static void note_write_in_replay(void) {
    if (pins.has_written) {
        end_replay();
        return;
    }
    pins.has_written = true;
    pins.changed = 0;
    for (uint64_t rest = pins.inputs; rest; rest &= rest - 1) {
        const uint32_t number = __builtin_ctzll(rest);
        const uint64_t has_changed = esp32_gpio_read(number) == !(pins.at_edge >> number & 1);
        pins.changed |= has_changed << number;
    }
}

INLINE int32_t read_pin(uint32_t number, mp_int_t mode) {
    const uint64_t bit = 1ull << number % 64;
    if (mode <= MODE_IN) {
        pins.inputs |= bit;
        if (pins.readings_left) {
            pins.readings_left--;
            if (!pins.has_written || pins.changed & bit) {
                return (pins.at_edge & bit) != 0;
            }
        }
    }
    return esp32_gpio_read(number);
}

INLINE int32_t write_pin(mp_obj_t pin, uint32_t number, mp_int_t mode, bool is_high) {
    if (pins.readings_left) {
        note_write_in_replay();
    }
    if (MP_STATE_VM(hooks)[HOOK_EDGE_SOURCE]) {
        pins.written_us = esp32_get_time_us();
    }
    const bool is_open_drain = mode == MODE_OPEN_DRAIN;
    const int32_t result = esp32_gpio_write(number, is_high && !is_open_drain);
    if (!is_open_drain || result < 0) {
        return result;
    }
    const mp_int_t input_mode = MP_OBJ_SMALL_INT_VALUE(mp_load_attr(pin, MP_QSTR__input_mode));
    return esp32_gpio_set_mode(number, is_high ? input_mode : K32_GPIO_OUTPUT);
}

__attribute__((noinline)) mp_obj_t pin_value(mp_obj_t pin, mp_obj_t level) {
    const uint32_t number = MP_OBJ_SMALL_INT_VALUE(member(pin, MP_QSTR__number));
    const mp_int_t mode = MP_OBJ_SMALL_INT_VALUE(member(pin, MP_QSTR__mode));
    int32_t result;
    if (level) {
        const bool is_high = mp_obj_is_small_int(level) ? level != MP_OBJ_NEW_SMALL_INT(0) : is_true(level);
        result = write_pin(pin, number, mode, is_high);
    } else {
        result = read_pin(number, mode);
    }
    if (result < 0) {
        raise_pin_error(result, number);
    }
    return level ? mp_const_none : MP_OBJ_NEW_SMALL_INT(result);
}

// A subclass may override `value`.
__attribute__((noinline)) static mp_obj_t switch_pin(mp_obj_t pin, mp_obj_t level) {
    mp_obj_t method[3];
    load_method(pin, MP_QSTR_value, method);
    if (method[0] == &pin_methods[PIN_VALUE]) {
        return pin_value(pin, level);
    }
    method[2] = level;
    mp_call_method_n_kw(1, 0, method);
    return mp_const_none;
}

static mp_obj_t call_pin_method(mp_obj_t self, size_t count, size_t keywords, const mp_obj_t *arguments) {
    const size_t method = (const mp_obj_base_t *)self - pin_methods;
    const size_t most = method == PIN_VALUE ? 2 : 1;
    const bool names_level = keywords == 1 && count == 1 && arguments[1] == MP_OBJ_NEW_QSTR(MP_QSTR_level);
    if (count + keywords - 1 >= most || (keywords && !names_level)) {
        mp_arg_check_num(count, keywords, 1, most, false);
    }
    if (!mp_obj_is_instance_type(type_of(arguments[0]))) {
        mp_raise_TypeError(NULL);
    }
    if (method != PIN_VALUE) {
        return switch_pin(arguments[0], MP_OBJ_NEW_SMALL_INT(method));
    }
    return pin_value(arguments[0], count + keywords == 2 ? arguments[1 + keywords] : MP_OBJ_NULL);
}

// Unlike a built-in function, it is bound to an instance of a class that is written in Python.
MP_DEFINE_CONST_OBJ_TYPE(pin_method_type, MP_QSTR_function, MP_TYPE_FLAG_BINDS_SELF, call, call_pin_method);
const mp_obj_base_t pin_methods[PIN_METHODS] = {{&pin_method_type}, {&pin_method_type}, {&pin_method_type}};

static bool take_edge(Edge *edge) {
    const mp_obj_t source = MP_STATE_VM(hooks)[HOOK_EDGE_SOURCE];
    if (!source) { // the node logs an overflow, which it reports after the last edge
        return k32_edges_read(edge, sizeof *edge, 0) > 0;
    }
    mp_buffer_info_t record;
    if (!mp_get_buffer(mp_call_function_0(source), &record, MP_BUFFER_READ)) {
        return false;
    }
    memcpy(edge, record.buf, sizeof *edge);
    return true;
}

bool handle_edge(void) {
    mp_obj_dict_t *handlers = MP_OBJ_TO_PTR(MP_STATE_VM(hooks)[HOOK_PIN_HANDLERS]);
    Edge edge;
    if (!handlers || !take_edge(&edge)) {
        return false;
    }
    const mp_obj_t number = MP_OBJ_NEW_SMALL_INT((uint8_t)edge.pin_and_levels);
    const mp_map_elem_t *entry = mp_map_lookup(&handlers->map, number, MP_MAP_LOOKUP);
    if (!entry) {
        return true;
    }
    pins.at_edge = edge.pin_and_levels >> 8;
    pins.edge_us = edge.time_us;
    pins.readings_left = REPLAYED_READINGS;
    pins.has_written = false;
    wake_threads();
    const mp_obj_tuple_t *call = MP_OBJ_TO_PTR(entry->value);
    const mp_obj_t result = mp_call_function_n_kw(call->items[0], 1, 0, &call->items[1]);
    end_replay();
    if (mp_obj_is_exact_type(result, &mp_type_gen_instance)) {
        mp_call_function_1(MP_STATE_VM(hooks)[HOOK_PIN_RESULT], result);
    }
    return true;
}

static mp_obj_t add_input(mp_obj_t number) {
    pins.inputs |= 1ull << (uint32_t)mp_obj_get_int(number) % 64;
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_1(add_input_obj, add_input);

// history() ends the replay. It returns the ticks_us of the replayed edge or else of the last write, and a
// number that changes whenever the running code has slept.
static mp_obj_t history(void) {
    const uint32_t trigger_us = pins.readings_left && !pins.has_written ? pins.edge_us : pins.written_us;
    const mp_obj_t fields[] = {
        MP_OBJ_NEW_SMALL_INT(trigger_us & MP_SMALL_INT_POSITIVE_MASK),
        MP_OBJ_NEW_SMALL_INT(protected_until_ms & MP_SMALL_INT_POSITIVE_MASK),
    };
    end_replay();
    return mp_obj_new_tuple(MP_ARRAY_SIZE(fields), fields);
}
static MP_DEFINE_CONST_FUN_OBJ_0(history_obj, history);

static const mp_rom_map_elem_t pin_members[] = {
    {MP_ROM_QSTR(MP_QSTR_off), MP_ROM_PTR(&pin_methods[PIN_OFF])},
    {MP_ROM_QSTR(MP_QSTR_on), MP_ROM_PTR(&pin_methods[PIN_ON])},
    {MP_ROM_QSTR(MP_QSTR_value), MP_ROM_PTR(&pin_methods[PIN_VALUE])},
    {MP_ROM_QSTR(MP_QSTR_add_input), MP_ROM_PTR(&add_input_obj)},
    {MP_ROM_QSTR(MP_QSTR_history), MP_ROM_PTR(&history_obj)},
};
static MP_DEFINE_CONST_DICT(pin_dict, pin_members);

const mp_obj_module_t pin_module = {.base = {&mp_type_module}, .globals = (mp_obj_dict_t *)&pin_dict};
MP_REGISTER_MODULE(MP_QSTR__k32pins, pin_module);
