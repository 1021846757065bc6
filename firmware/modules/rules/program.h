// The compiled form of a rules file, and its validation. host/kube32/rules/program.py writes it, with the
// values of host/kube32/rules/format.py, which examples/build.py passes as macros.
#ifndef PROGRAM_H
#define PROGRAM_H

#include <stdint.h>

// The tables follow the header in this order. NUL-terminated texts come last, and are referred to by number.
typedef struct {
    uint32_t magic, id;
    uint8_t rules, terms, actions, devices, readings, changes;
    int8_t offset; // from UTC before the first change, in quarter hours
    uint8_t uses_clock;
} Header;

// `when`, `until` and `condition` are the first term of a condition, or NONE. `action` is the first action.
// The keys identify the whole rule, and its actions, in another version of the file.
typedef struct {
    uint32_t key, for_ms;
    uint16_t actions_key;
    uint8_t name, flags, when, until, condition, action;
} Rule;

// A comparison is `left OP right + value`, in thousandths. For a time, `value` is `start << 16 | length` in
// minutes, and bit 0 of `days` is Monday. With the sun, `left` has the anchors, and `value` the signed
// minutes from them to the start and the end. The first term's `value` is then the latitude and the
// longitude, in hundredths of a degree.
typedef struct {
    uint8_t op, left, right, days;
    int32_t value;
} Term;

// `argument` is a brightness, the text to send, the reading to add to, the name of the sequence to stop, or
// OFF_ENDS_OWN. `value` is a duration in milliseconds, a number in thousandths, or a SEND_ constant. With
// ACTION_FADES, the text after `text` has the seconds of the fade.
typedef struct {
    uint8_t kind, device, argument, text;
    int32_t value;
} Action;

// `interlocks` has a bit for each group. `lease_s` is the time limit of a hold, or 0.
typedef struct {
    uint8_t name, interlocks, lease_s;
} Device;

// With READING_RUNNING, `name` is that of a sequence, and `device` is NONE. The level of an output has the
// kind READING_LEVEL plus the number of that output's entry.
typedef struct {
    uint8_t name, device, kind;
} Reading;

// A change of the UTC offset. Both numbers are in quarter hours, the first since the previous change.
typedef struct {
    uint8_t after[2];
    int8_t offset;
} Change;

typedef struct {
    Header header;
    const Rule *rules;
    const Term *terms;
    const Action *actions;
    const Device *devices;
    const Reading *readings;
    const Change *changes;
    const char *texts, *end;
} Program;

static uint32_t kind_of(const Action *action) {
    return action->kind & DO_STOP ? DO_STOP : action->kind & ACTION_KIND;
}

// A bit for each alternative of a condition that has TERM_EVENT. Those after the eighth share one.
__attribute__((noinline)) static uint32_t event_alternatives(const Program *program, uint32_t first) {
    uint32_t found = 0, bit = 1;
    for (uint32_t i = first; i != NONE; i = program->terms[i].op & TERM_LAST ? NONE : i + 1) {
        found |= program->terms[i].op & TERM_EVENT ? bit : 0;
        bit <<= program->terms[i].op & TERM_OR && bit < 0x80;
    }
    return found;
}

// Requires `bytes` to be aligned. Returns 0 if the tables do not fit.
static int locate_tables(Program *program, const char *bytes, uint32_t length) {
    if (length <= sizeof(Header) || length > MAX_PROGRAM_BYTES || bytes[length - 1])
        return 0;
    const Header h = program->header = *(const Header *)bytes;
    if ((h.magic != MAGIC && h.magic != MAGIC_2 && h.magic != MAGIC_3) || h.rules > MAX_RULES ||
        h.devices > MAX_DEVICES || h.readings > MAX_READINGS ||
        sizeof h + h.rules * sizeof(Rule) + h.terms * sizeof(Term) + h.actions * sizeof(Action) +
                h.devices * sizeof(Device) + h.readings * sizeof(Reading) + h.changes * sizeof(Change) >=
            length)
        return 0;
    program->rules = (const Rule *)(bytes + sizeof h);
    program->terms = (const Term *)(program->rules + h.rules);
    program->actions = (const Action *)(program->terms + h.terms);
    program->devices = (const Device *)(program->actions + h.actions);
    program->readings = (const Reading *)(program->devices + h.devices);
    program->changes = (const Change *)(program->readings + h.readings);
    program->texts = (const char *)(program->changes + h.changes);
    program->end = bytes + length;
    return 1;
}

// An unknown number gives the empty text.
static const char *text_in(const Program *program, uint32_t number) {
    const char *at = program->texts;
    while (number && at < program->end - 1)
        number -= !*at++;
    return at;
}

// A name is DEVICE or DEVICE.OUTPUT. It becomes part of a URL, so it must not be able to name an outside
// host.
static int is_device_name(const char *name) {
    uint32_t length = 0, is_output = 0;
    for (char c; (c = *name++);) {
        const int is_in_label = c == '-' || (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z');
        const int is_valid = is_in_label || (is_output && (c == '_' || (c >= 'A' && c <= 'Z')));
        if (c == '.' && length && !is_output) {
            is_output = 1;
            length = 0;
        } else if (!is_valid || ++length > (is_output ? MAX_OUTPUT_NAME : 63)) {
            return 0;
        }
    }
    return length != 0;
}

// Checks every index, so that no other code has to.
static int read_program(Program *program, const char *bytes, uint32_t length) {
    if (!locate_tables(program, bytes, length))
        return 0;
    const Header h = program->header;
    int is_valid = (!h.terms || program->terms[h.terms - 1].op & TERM_LAST) &&
                   (!h.actions || program->actions[h.actions - 1].kind & ACTION_LAST);
    for (const Rule *rule = program->rules; rule < program->rules + h.rules; rule++)
        is_valid &= (rule->when == NONE || rule->when < h.terms) &&
                    (rule->until == NONE || rule->until < h.terms) &&
                    (rule->condition == NONE || rule->condition < h.terms) && rule->action < h.actions;
    for (const Term *term = program->terms; term < program->terms + h.terms; term++) {
        uint32_t op = term->op & TERM_OP;
        is_valid &= (op >= OP_BETWEEN || term->left < h.readings) &&
                    (term->right == NONE || term->right < h.readings);
    }
    for (const Action *action = program->actions; action < program->actions + h.actions; action++) {
        const uint32_t kind = kind_of(action);
        is_valid &=
            (kind == DO_WAIT || kind == DO_OVERRIDE || kind == DO_STOP || action->device < h.devices) &&
            (kind == DO_ADD ? action->argument < h.readings : action->value >= 0);
    }
    for (uint32_t i = 0; i < h.devices; i++)
        is_valid &= is_device_name(text_in(program, program->devices[i].name));
    for (const Reading *reading = program->readings; reading < program->readings + h.readings; reading++)
        is_valid &= reading->kind == READING_RUNNING ? reading->device == NONE : reading->device < h.devices;
    return is_valid;
}

#endif
