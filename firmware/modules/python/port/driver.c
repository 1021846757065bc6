// The module _k32driver, which gives kube32.driver a timer and the output logic of the drivers in C.
#include <string.h>

#include "py/gc.h"
#include "py/objlist.h"
#include "py/objstr.h"
#include "py/objtuple.h"

#include "port.h"

#define MOST_GUARD_BYTES 1984

#define ROOM_BYTES 0
#define NOINLINE __attribute__((noinline, unused))
#define IS_DIMMABLE 1
#define USAGE "send toggle, or set with valid members"
#define PUBLISH_COLLECTED publish_writes
static void publish_writes(void);
#include "drivers/output_command.h"

#include "drivers/expiry.h"

// Where output_words.h writes.
enum { WORDS_BYTES = 144 };
static char *words_end;

NOINLINE static void put(const char *text) {
    while (*text) {
        *words_end++ = *text++;
    }
}
#define PUT_LITERAL put
#include "drivers/output_words.h"

// The functions of the library.
enum { CALL_TICK, CALL_WRITE, CALL_CLAIM, CALL_COLLECT, CALL_PUBLISH };
MP_REGISTER_ROOT_POINTER(mp_obj_t driver_calls[5]);
#define CALLS MP_STATE_VM(driver_calls)

// `owner` is its object in the library. `older` links the outputs on the heap, for the garbage collector.
typedef struct {
    OutputPart part;
    mp_obj_t owner;
    void *older;
    uint8_t level;
} PythonOutput;
MP_REGISTER_ROOT_POINTER(void *newest_output);

// It is on the heap, so that a program without one does not pay for it.
MP_REGISTER_ROOT_POINTER(void *main_output);
static int64_t library_due_ms;
static uint32_t write_count;
// A hash of DEVICE_GUARDS that is never 0, or 0 before the first check.
static uint32_t guards_key;
// `must_check_guards`: the node may have woken the pod for a change that concerns an output.
static bool must_check_guards, has_unpublished_write;

NOINLINE void replace_heap_keeping_output(void (*replace)(void)) {
    PythonOutput kept;
    const PythonOutput *old = MP_STATE_VM(main_output);
    if (old) {
        kept = *old;
    }
    replace();
    if (old) {
        MP_STATE_VM(main_output) = memcpy(m_new(PythonOutput, 1), &kept, sizeof kept);
    }
}

// The outputs that have started. After a reload, the list is invalid until the library binds its functions.
static OutputPart *started_parts(void) {
    return CALLS[CALL_WRITE] ? first_part : NULL;
}

static mp_obj_t owner_of(const OutputPart *part) {
    return ((const PythonOutput *)part)->owner;
}

// None stands for the main output. The result is NULL if the output has not started.
NOINLINE static OutputPart *find_part(mp_obj_t owner) {
    OutputPart *part = started_parts();
    while (part && (owner == mp_const_none ? part != MP_STATE_VM(main_output) : owner_of(part) != owner)) {
        part = part->next;
    }
    return part;
}

// An output that has not started is off.
NOINLINE static OutputPart *part_of(mp_obj_t owner) {
    OutputPart *part = find_part(owner);
    if (part) {
        return part;
    }
    PythonOutput *output = m_new0(PythonOutput, 1);
    output->owner = owner;
    return &output->part;
}

// Calls `write` or `claim`. A timer or a pin's handler must not enter the output logic from a sleep in there.
NOINLINE static mp_obj_t call_library(uint32_t function, const mp_obj_t arguments[3]) {
    const bool was_in_callback = is_in_callback;
    is_in_callback = true;
    const mp_obj_t result = mp_call_function_n_kw(CALLS[function], 3, 0, arguments);
    is_in_callback = was_in_callback;
    return result;
}

// A part that has ignored an "off" gets it again. That is a repetition, so its reading stays valid.
static uint32_t write_level(OutputPart *part, uint32_t percent) {
    PythonOutput *output = (PythonOutput *)part;
    const mp_obj_t arguments[] = {output->owner, MP_OBJ_NEW_SMALL_INT(percent),
                                  mp_obj_new_bool(percent == output->level)};
    output->level = percent;
    write_count++;
    has_unpublished_write = true;
    return mp_obj_get_int(call_library(CALL_WRITE, arguments));
}

static int claim_bus(OutputPart *part, int is_repetition) {
    const mp_obj_t is_on_pins = mp_obj_new_bool((part->idle_low | part->idle_high) != 0);
    const mp_obj_t arguments[] = {owner_of(part), mp_obj_new_bool(is_repetition), is_on_pins};
    return mp_obj_is_true(call_library(CALL_CLAIM, arguments));
}

// It only marks the report as new. One event then covers all outputs of a command, and delays none of them.
static int publish_output(OutputPart *part) {
    mp_call_function_1(CALLS[CALL_COLLECT], owner_of(part));
    return 0;
}

NOINLINE static void publish_writes(void) {
    if (has_unpublished_write) {
        has_unpublished_write = false;
        mp_call_function_1(CALLS[CALL_PUBLISH], owner_of(first_part));
    }
}

static char *state_buffer(uint32_t bytes) {
    return m_new(char, bytes);
}

// A program that has exited under `dev` has no hooks, but its output's time limit still ends.
static int64_t library_due(void) {
    return CALLS[CALL_TICK] && MP_STATE_VM(hooks)[HOOK_REQUEST] ? library_due_ms : NEVER;
}

// Returns 0 if the heap has no space for the text.
static uint32_t hash_guards(void) {
    static const char name[] = "DEVICE_GUARDS";
    char first;
    const int32_t length = k32_env_get(name, sizeof name - 1, &first, 0);
    if (length <= 0 || length > MOST_GUARD_BYTES) {
        return length << 1 | 1;
    }
    char *text = gc_alloc(length, 0);
    if (!text) {
        return 0;
    }
    k32_env_get(name, sizeof name - 1, text, length);
    const uint32_t key = key_of_name(&(OutputName){text, length});
    gc_free(text);
    return key ? key : 1;
}

void look_for_new_guards(void) {
    if (!started_parts()) {
        return;
    }
    const uint32_t key = hash_guards();
    const uint16_t overdue_ms = k32_time_ms() - GUARDS_MS;
    for (OutputPart *part = first_part; part; part = part->next) {
        if (!key || key != guards_key || is_contested(&part->state)) {
            part->state.guards_read_at_ms = overdue_ms; // so that tick_output reads them
            must_check_guards = true;
        }
    }
    guards_key = key;
}

int32_t expiry_left_ms;

int64_t driver_due_ms(void) {
    expiry_left_ms = LONGEST_REST_MS;
    int64_t due_ms = library_due();
    if (!started_parts()) {
        return due_ms;
    }
    const uint32_t now_ms = k32_time_ms();
    for (const OutputPart *part = first_part; part; part = part->next) {
        due_ms = MIN(due_ms, (int64_t)part->state.update_at_ms);
        if (part->state.wish.off_at_ms) {
            due_ms = MIN(due_ms, (int64_t)part->state.wish.off_at_ms);
        }
        limit_to_expiries(&expiry_left_ms, &part->state, now_ms);
    }
    // The usual ticks are precise enough for an expiry, so it asks for no early tick.
    return must_check_guards || expiry_left_ms <= 0 ? 0 : due_ms;
}

bool has_missed_limit(void) {
    for (const OutputPart *part = started_parts(); part; part = part->next) {
        const uint64_t off_at_ms = part->state.wish.off_at_ms;
        if (off_at_ms && pins_of(part) && (uint64_t)k32_time_ms() >= off_at_ms) {
            return true;
        }
    }
    return false;
}

NOINLINE void tick_outputs(const void *unused) {
    (void)unused;
    must_check_guards = false;
    if (started_parts()) {
        tick_parts(TICK_MS);
        publish_writes();
    }
}

void tick_driver(const void *unused) {
    tick_outputs(unused);
    const int64_t now_ms = k32_time_ms();
    if (now_ms >= library_due()) {
        library_due_ms = now_ms + FAILURE_RETRY_MS; // in case that it raises an exception
        mp_call_function_0(CALLS[CALL_TICK]);
    }
}

void save_driver_levels(const void *unused) {
    (void)unused;
    if (CALLS[CALL_WRITE]) {
        save_parts();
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

// bind(write, claim, collect, publish) also forgets the outputs of the program before a reload.
static mp_obj_t bind_outputs(size_t count, const mp_obj_t *arguments) {
    memcpy(&CALLS[CALL_WRITE], arguments, count * sizeof *arguments);
    first_part = NULL;
    write_count = 0;
    has_unpublished_write = false;
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_VAR_BETWEEN(bind_outputs_obj, 4, 4, bind_outputs);

// The arguments of `start`. The brightness is None for a switch. With KEEPS_LEVEL, the first reading tells
// the level, unless one is restored.
enum { OWNER, NAME, KEEPS_LEVEL, BRIGHTNESS, INITIAL, RESTORE, MAX_ON_S, IS_MOMENTARY, START_ARGUMENTS };

// Raises ValueError for an invalid setting.
static mp_obj_t start_output(size_t count, const mp_obj_t *arguments) {
    (void)count;
    Text name = text_of(arguments[NAME]);
    const bool is_main = text_is(name, "on");
    PythonOutput *created = is_main ? MP_STATE_VM(main_output) : NULL;
    if (!created) {
        created = m_new0(PythonOutput, 1);
    }
    if (is_main) {
        name.length = 0;
        MP_STATE_VM(main_output) = created;
    } else {
        created->older = MP_STATE_VM(newest_output);
        MP_STATE_VM(newest_output) = created;
    }
    created->owner = arguments[OWNER];
    OutputState *output = &created->part.state;
    const bool is_dimmable = arguments[BRIGHTNESS] != mp_const_none;
    const mp_uint_t brightness = is_dimmable ? mp_obj_get_int(arguments[BRIGHTNESS]) : 0;
    if (brightness > 100) {
        mp_raise_ValueError(MP_ERROR_TEXT("brightness-pct must be from 0 to 100"));
    }
    output->wish.brightness = brightness;
    output->is_momentary = mp_obj_is_true(arguments[IS_MOMENTARY]);
    output->restores = mp_obj_is_true(arguments[RESTORE]);
    if (!start_state(output, is_dimmable, mp_obj_is_true(arguments[INITIAL]), text_of(arguments[MAX_ON_S]))) {
        mp_raise_ValueError(MP_ERROR_TEXT("max-on-s must be from 0.001 to 604800, with initial false"));
    }
    if (!start_part(&created->part, name) && mp_obj_is_true(arguments[KEEPS_LEVEL])) {
        keep_level(&created->part);
    }
    guards_key = 0;
    update(output);
    has_unpublished_write = false; // the first level is published with the first reading
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_VAR(start_output_obj, START_ARGUMENTS, start_output);

// Converts the members in a dict to JSON. Each text is a block of the heap, which its address keeps alive.
static void read_members(mp_obj_dict_t *dict, Text *members) {
    static const qstr_short_t keys[MEMBER_COUNT] = {MP_QSTR_action,        MP_QSTR_for_s, MP_QSTR_rule,
                                                    MP_QSTR_file,          MP_QSTR_seen,  MP_QSTR_on,
                                                    MP_QSTR_brightness_pct};
    for (size_t i = 0; i < MEMBER_COUNT; i++) {
        const mp_map_elem_t *found = mp_map_lookup(&dict->map, MP_OBJ_NEW_QSTR(keys[i]), MP_MAP_LOOKUP);
        vstr_t text = {0};
        if (found) {
            mp_print_ext_t print = {.item_separator = ",", .key_separator = ":"};
            vstr_init_print(&text, 8, &print.base);
            mp_obj_print_helper(&print.base, found->value, PRINT_JSON);
        }
        members[i] = (Text){text.buf, text.len};
    }
}

// A later write gets `for_s` from the output's state.
static int has_own_members(const OutputPart *part) {
    const mp_obj_t others = mp_load_attr(owner_of(part), MP_QSTR_others);
    if (!mp_obj_is_dict_or_ordereddict(others)) {
        return others != mp_const_none;
    }
    mp_map_t *members = mp_obj_dict_get_map(others);
    return members->used > (mp_map_lookup(members, MP_OBJ_NEW_QSTR(MP_QSTR_for_s), MP_MAP_LOOKUP) != NULL);
}

// One of the texts of output_words.h.
enum { WORDS_REASON, WORDS_AUTHOR, WORDS_REFUSAL };

NOINLINE static mp_obj_t words_of(uint32_t kind, const OutputState *output, uint32_t code) {
    char words[WORDS_BYTES];
    words_end = words;
    if (kind == WORDS_REASON) {
        put_reason(code);
    } else if (kind == WORDS_AUTHOR) {
        put_author(output, code);
    } else {
        put_refusal(output, code);
    }
    return mp_obj_new_str(words, words_end - words);
}

static void drop_other_members(OutputPart *part) {
    mp_store_attr(owner_of(part), MP_QSTR_others, mp_const_none);
}

// send(entries, refusal) carries out a command. `entries` is a list of tuples, each with an output, a dict of
// its members, and its turn. Only `on` and the brightness differ. `refusal` is a message or None.
// The result is the status, and either the refusal, or the output whose write has failed, or None.
static mp_obj_t send_command(mp_obj_t entries, mp_obj_t refusal) {
    const mp_obj_list_t *given = MP_OBJ_TO_PTR(entries);
    CommandList list = {.count = given->len, .refusal = text_of(refusal).at, .tick_ms = TICK_MS};
    list.entries = m_new0(CommandEntry, list.count);
    for (size_t i = 0; i < list.count; i++) {
        const mp_obj_tuple_t *fields = MP_OBJ_TO_PTR(given->items[i]);
        read_members(MP_OBJ_TO_PTR(fields->items[1]), list.members);
        CommandEntry *entry = &list.entries[i];
        entry->level = list.members[MEMBER_ON];
        entry->brightness = list.members[MEMBER_BRIGHTNESS];
        entry->turn = MP_OBJ_SMALL_INT_VALUE(fields->items[2]);
        entry->part = part_of(fields->items[0]);
        read_guards(&entry->part->state);
    }
    check_command(&list);
    mp_obj_t result[] = {MP_OBJ_NEW_SMALL_INT(write_command(&list)), mp_const_none};
    publish_writes();
    if (list.refusal == refused_by_state) {
        result[1] = words_of(WORDS_REFUSAL, list.refuser, list.code);
    } else if (list.refusal) {
        result[1] = mp_obj_new_str_from_cstr(list.refusal);
    } else if (list.culprit) {
        result[1] = owner_of(list.culprit);
    }
    return mp_obj_new_tuple(2, result);
}
static MP_DEFINE_CONST_FUN_OBJ_2(send_command_obj, send_command);

static mp_obj_t observe(mp_obj_t owner, mp_obj_t is_seen_on) {
    PythonOutput *output = (PythonOutput *)part_of(owner);
    observe_part(&output->part, mp_obj_is_true(is_seen_on));
    if (output->part.state.is_on) {
        output->level = wanted_level(&output->part);
    }
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_2(observe_obj, observe);

// The name of the rule that decides an output, or None.
NOINLINE static mp_obj_t rule_of(const OutputState *output) {
    return control_of(output) ? words_of(WORDS_AUTHOR, output, control_of(output)) : mp_const_none;
}

// Until the time limit, or 0 without one.
NOINLINE static int32_t left_ms_of(const OutputState *output) {
    const int32_t left_ms = output->wish.off_at_ms - k32_time_ms();
    return output->wish.off_at_ms ? MAX(left_ms, 1) : 0;
}

// state(output) is (is_on, brightness, ms until the limit or 0, rule or None, cannot_save).
static mp_obj_t output_state(mp_obj_t owner) {
    const OutputPart *part = part_of(owner);
    const OutputState *output = &part->state;
    const mp_obj_t fields[] = {
        mp_obj_new_bool(output->is_on),           MP_OBJ_NEW_SMALL_INT(output->wish.brightness),
        MP_OBJ_NEW_SMALL_INT(left_ms_of(output)), rule_of(output),
        mp_obj_new_bool(part->cannot_save),
    };
    return mp_obj_new_tuple(MP_ARRAY_SIZE(fields), fields);
}
static MP_DEFINE_CONST_FUN_OBJ_1(output_state_obj, output_state);

NOINLINE static void store_number(mp_obj_t report, qstr key, int64_t number) {
    const mp_obj_t value =
        number <= UINT16_MAX ? MP_OBJ_NEW_SMALL_INT((mp_int_t)number) : mp_obj_new_int_from_ll(number);
    mp_obj_dict_store(report, MP_OBJ_NEW_QSTR(key), value);
}

// add_control(output, report) stores who decides the output, and the driver's clock.
static mp_obj_t add_control(mp_obj_t owner, mp_obj_t report) {
    const OutputPart *part = find_part(owner);
    store_number(report, MP_QSTR_uptime_ms, k32_time_ms());
    if (!part) {
        return mp_const_none;
    }
    const OutputState *output = &part->state;
    store_number(report, MP_QSTR_protocol, OUTPUT_PROTOCOL);
    store_number(report, MP_QSTR_manual_at, output->wish.manual_at_ms);
    store_number(report, MP_QSTR_on_at, output->wish.on_at_ms);
    store_number(report, MP_QSTR_serial, output->serial);
    if (output->has_stopped) {
        store_number(report, MP_QSTR_stop_serial, output->stop_serial);
    }
    if (output->wish.off_at_ms) {
        store_number(report, MP_QSTR_off_at, output->wish.off_at_ms);
    }
    if (output->wish.is_wanted && is_output_blocked(output)) {
        mp_obj_dict_store(report, MP_OBJ_NEW_QSTR(MP_QSTR_resumes), mp_const_true);
    }
    mp_obj_dict_store(report, MP_OBJ_NEW_QSTR(MP_QSTR_reason),
                      words_of(WORDS_REASON, output, output->reason));
    if (has_author(output->reason)) {
        mp_obj_dict_store(report, MP_OBJ_NEW_QSTR(MP_QSTR_by),
                          words_of(WORDS_AUTHOR, output, output->reason));
    }
    const uint32_t control = control_of(output);
    if (control) {
        const qstr key = control == REASON_RULE   ? MP_QSTR_set_by
                         : control == REASON_HELD ? MP_QSTR_held_by
                                                  : MP_QSTR_blocked_by;
        mp_obj_dict_store(report, MP_OBJ_NEW_QSTR(key), rule_of(output));
    }
    return mp_const_none;
}
static MP_DEFINE_CONST_FUN_OBJ_2(add_control_obj, add_control);

// wait_ms(most) is how long a request may block without delaying the end of a time limit, which needs a tick.
static mp_obj_t longest_wait(mp_obj_t most) {
    enum { MARGIN_MS = 150 };
    mp_int_t ms = mp_obj_get_int(most);
    for (const OutputPart *part = started_parts(); part; part = part->next) {
        const int32_t left_ms = left_ms_of(&part->state);
        if (left_ms) {
            ms = MIN(ms, left_ms - MARGIN_MS);
        }
    }
    return MP_OBJ_NEW_SMALL_INT(MAX(ms, 0));
}
static MP_DEFINE_CONST_FUN_OBJ_1(longest_wait_obj, longest_wait);

// writes() counts those of all outputs. A reading during which it has changed may show an old level.
static mp_obj_t count_writes(void) {
    return MP_OBJ_NEW_SMALL_INT(write_count);
}
static MP_DEFINE_CONST_FUN_OBJ_0(count_writes_obj, count_writes);

// A text takes no heap here.
static const MP_DEFINE_STR_OBJ(no_output_obj,
                               "max-on-s limits nothing, because the driver declares no output");

static const mp_rom_map_elem_t driver_members[] = {
    {MP_ROM_QSTR(MP_QSTR_NO_OUTPUT), MP_ROM_PTR(&no_output_obj)},
    {MP_ROM_QSTR(MP_QSTR_set_timer), MP_ROM_PTR(&set_library_timer_obj)},
    {MP_ROM_QSTR(MP_QSTR_max_age), MP_ROM_PTR(&max_age_obj)},
    {MP_ROM_QSTR(MP_QSTR_bind), MP_ROM_PTR(&bind_outputs_obj)},
    {MP_ROM_QSTR(MP_QSTR_start), MP_ROM_PTR(&start_output_obj)},
    {MP_ROM_QSTR(MP_QSTR_add_control), MP_ROM_PTR(&add_control_obj)},
    {MP_ROM_QSTR(MP_QSTR_wait_ms), MP_ROM_PTR(&longest_wait_obj)},
    {MP_ROM_QSTR(MP_QSTR_writes), MP_ROM_PTR(&count_writes_obj)},
    {MP_ROM_QSTR(MP_QSTR_send), MP_ROM_PTR(&send_command_obj)},
    {MP_ROM_QSTR(MP_QSTR_observe), MP_ROM_PTR(&observe_obj)},
    {MP_ROM_QSTR(MP_QSTR_state), MP_ROM_PTR(&output_state_obj)},
};
static MP_DEFINE_CONST_DICT(driver_dict, driver_members);

const mp_obj_module_t driver_module = {.base = {&mp_type_module}, .globals = (mp_obj_dict_t *)&driver_dict};
MP_REGISTER_MODULE(MP_QSTR__k32driver, driver_module);
