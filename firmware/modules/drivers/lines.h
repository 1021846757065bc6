// The lines of a display: templates whose fields, such as {air.temperature_c:.1f}, show other Devices'
// readings. The field {time} has no Device.
#ifndef LINES_H
#define LINES_H

#include "json.h"
#include "local_time.h"

#define TEXT(literal) ((Text){literal, sizeof literal - 1})

enum {
    LINES = 8,
    COLUMNS = 21,
    FIELDS = 12,
    TEMPLATE_BYTES = 480,
    LONGEST_NAME = 57,
    CALL_TIMEOUT_MS = 3000
};

typedef struct {
    Text device, reading, format;
    char value[COLUMNS]; // as shown
    uint8_t length;
    uint8_t is_number;
    uint8_t is_fresh;   // set since this field's last turn in polling
    uint8_t is_unknown; // no such Device runs, or it is healthy and has no such reading
    uint8_t is_logged;
} Field;

static char templates[TEMPLATE_BYTES];
static Text lines[LINES];
static Field fields[FIELDS + 1]; // the last is for a message
static uint32_t template_bytes, field_count;

// The number of decimals in a format such as ".1f"; above 9 for any other.
NOINLINE static uint32_t decimals_of(Text format) {
    return format.length == 3 && format.at[0] == '.' && format.at[2] == 'f' ? format.at[1] - '0' : 10;
}

// Rounds the digits themselves, because 0.15 as a binary fraction would become 0.1. Returns 0 if the value is
// not a plain decimal.
static int round_into(Field *field, Text value, uint32_t decimals) {
    const uint32_t is_negative = value.at[0] == '-';
    const Text whole = cut(&value, '.');
    uint64_t number = 0;
    for (uint32_t i = is_negative; i <= whole.length + decimals || i < whole.length + value.length; i++) {
        const uint32_t at = i - whole.length;
        const uint32_t digit = (i < whole.length    ? whole.at[i]
                                : at < value.length ? value.at[at]
                                                    : '0') -
                               '0';
        if (digit > 9 || whole.length > 14)
            return 0;
        if (i <= whole.length + decimals)
            number = number * 10 + digit;
    }
    number = (number + 5) / 10;
    char reversed[COLUMNS];
    const uint32_t has_sign = is_negative && number;
    uint32_t length = 0;
    for (; number || length <= decimals; number /= 10) {
        if (decimals && length == decimals)
            reversed[length++] = '.';
        reversed[length++] = '0' + number % 10;
    }
    field->value[0] = '-';
    for (field->length = has_sign; length;)
        field->value[field->length++] = reversed[--length];
    return 1;
}

static void set_value(Field *field, Text value) {
    const uint32_t decimals = decimals_of(field->format), is_true = text_is(value, "true");
    field->is_number = real_of(value) == real_of(value);
    if (!value.length || text_is(value, "null")) {
        value = TEXT("--");
    } else if (is_true || text_is(value, "false")) {
        value = decimals > 9 && field->format.length ? field->format : TEXT("on|off");
        const Text first = cut(&value, '|');
        value = is_true ? first : value;
        for (field->length = 0; field->length < value.length && field->length < COLUMNS; field->length++)
            field->value[field->length] = value.at[field->length];
        return;
    } else if (decimals <= 9 && round_into(field, value, decimals)) {
        return;
    }
    unwrap(&value, '"', '"');
    const uint32_t length = to_latin1(value, 1, field->value, COLUMNS);
    field->length = length < COLUMNS ? length : COLUMNS;
}

// Updates the fields of a Device from its event or response. Anything but a healthy report clears them.
NOINLINE static void take_report(Text device, Text report) {
    Text ok = report;
    select_member(&ok, TEXT("ok"));
    select_member(&report, TEXT("readings"));
    const uint32_t is_healthy = text_is(ok, "true");
    for (Field *field = fields; field < fields + field_count; field++) {
        if (!device.length || !texts_equal(field->device, device))
            continue;
        Text value = {report.at, is_healthy ? report.length : 0};
        select_member(&value, field->reading);
        set_value(field, value);
        field->is_fresh = 1;
        field->is_unknown = is_healthy && !value.length;
    }
}

// Returns 0 if the field's format is invalid.
NOINLINE static int set_time(Field *field) {
    const int is_valid = write_local_time(field->format.length ? field->format : TEXT("%H:%M"));
    for (field->length = 0; field->length < out_length && field->length < COLUMNS; field->length++)
        field->value[field->length] = out[field->length];
    return is_valid;
}

// Returns whether the lines show the time, and another second has begun.
static int advance_times(void) {
    static uint32_t shown_second;
    const uint32_t second = (uint64_t)k32_unix_time_ms() / 1000;
    int has_time = 0;
    for (Field *field = fields; field < fields + field_count && second != shown_second; field++) {
        if (!field->device.length)
            has_time = set_time(field);
    }
    shown_second = second;
    return has_time;
}

// Asks the Device's Service, unless an event or another field's request has brought a report since last time.
static void poll_field(Field *field) {
    if (!field->is_fresh && field->device.length) {
        out_length = 0;
        put("http://");
        put_text(field->device);
        put("/");
        char *const report = out + out_length;
        uint32_t length = 0;
        const int32_t status = k32_http_call("GET", 3, out, out_length, 0, 0, 0, 0, report,
                                             sizeof out - out_length, &length, CALL_TIMEOUT_MS);
        take_report(field->device, (Text){report, status == 200 ? length : 0});
        field->is_unknown |= status == K32_ERR_NOENT;
    }
    if (field->is_unknown && !field->is_logged) {
        out_length = 0;
        put("no running Device has the reading ");
        put_text((Text){field->device.at, field->device.length + 1 + field->reading.length});
        k32_log(out, out_length);
    }
    field->is_logged = field->is_unknown;
    field->is_fresh = 0;
}

// Returns 0 if the text between the braces is invalid.
static int add_field(Text inside) {
    Field *field = &fields[field_count++];
    field->reading = cut(&inside, ':');
    field->device = cut(&field->reading, '.');
    field->format = inside;
    set_value(field, TEXT(""));
    if (!field->reading.length && text_is(field->device, "time")) {
        field->device.length = 0;
        return has_zone && set_time(field);
    }
    for (uint32_t i = 0; i < field->device.length; i++) {
        const uint32_t character = field->device.at[i];
        if (character - 'a' >= 26 && character - '0' >= 10 && character != '-')
            return 0;
    }
    return field->device.length - 1 < LONGEST_NAME && field->reading.length &&
           (!inside.length || decimals_of(inside) <= 4 || cut(&inside, '|').length < field->format.length);
}

// Removes the next character or field from a line. Returns the character, or 0 and the inside of a field.
NOINLINE static char take_piece(Text *line, Text *inside) {
    const char first = *line->at;
    const uint32_t is_doubled = line->length > 1 && line->at[1] == first && (first == '{' || first == '}');
    *line = (Text){line->at + 1 + is_doubled, line->length - 1 - is_doubled};
    if (first != '{' || is_doubled)
        return first;
    const uint32_t left = line->length;
    *inside = cut(line, '}');
    if (inside->length == left) // it is not closed
        inside->length = 0;
    return 0;
}

// Reads the setting of one line. Returns the rule that it breaks, or 0.
static const char *read_line(const char *name, Text *line) {
    const uint32_t bytes = variable(name, out, sizeof out), capacity = TEMPLATE_BYTES - template_bytes;
    has_replaced = 0;
    const uint32_t length = to_latin1((Text){out, bytes}, 0, templates + template_bytes, capacity);
    if (length > capacity)
        return " is too long: all lines together may have 480 characters";
    if (has_replaced)
        return " must be one line of Latin-1 characters";
    *line = (Text){templates + template_bytes, length};
    template_bytes += length;
    for (Text rest = *line, inside; rest.length;) {
        if (take_piece(&rest, &inside))
            continue;
        if (field_count == FIELDS)
            return " has too many fields: all lines together may have 12";
        if (!add_field(inside))
            return " must have fields such as {air.temperature_c}, {air.temperature_c:.1f} or "
                   "{lamp.on:yes|no}; {time} needs utc-offsets, and takes %Y %m %d %a %H %I %p %M %S";
    }
    return 0;
}

// Replaces the fields in a message with their present values, and returns its new length. Other braces stay,
// and so does a field without such a Device or reading.
NOINLINE static uint32_t fill_fields(char *message, uint32_t length, uint32_t capacity) {
    Field *const field = &fields[field_count];
    for (uint32_t i = 0; i < length; i++) {
        Text rest = {message + i + 1, length - i - 1};
        const Text inside = cut(&rest, '}');
        if (message[i] != '{' || i + 1 + inside.length == length)
            continue;
        field->is_unknown = field->is_logged = !add_field(inside);
        if (!field->is_unknown)
            poll_field(field);
        field_count--;
        if (field->is_unknown)
            continue;
        out_length = 0;
        put_text((Text){field->value, field->length});
        put_text(rest);
        for (length = i; length < capacity && length - i < out_length; length++)
            message[length] = out[length - i];
        i += field->length - 1;
    }
    return length;
}

// Fills `text` with the start of a line and spaces. `field` is the line's first, and then the next line's. A
// number whose whole part does not fit the columns becomes # signs, because its start would be another
// number.
static void expand(Text line, const Field **field, uint32_t columns, char text[COLUMNS]) {
    uint32_t length = 0;
    for (Text inside; line.length;) {
        const char character = take_piece(&line, &inside);
        Text piece = {&character, 1};
        int is_cut = 0;
        if (!character) {
            Text value = piece = (Text){(*field)->value, (*field)->length};
            is_cut = (*field)++->is_number && length + cut(&value, '.').length > columns;
        }
        for (; piece.length-- && length < COLUMNS; piece.at++)
            text[length++] = is_cut ? '#' : *piece.at;
    }
    while (length < COLUMNS)
        text[length++] = ' ';
}

#endif
