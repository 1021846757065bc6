// Finds members and numbers in a driver's report. Malformed input gives no value.
#ifndef JSON_H
#define JSON_H

#define ROOM_BYTES 0
#include "request.h"

// A reading that is missing or unusable.
#define NO_VALUE INT64_MIN

// Takes the text up to the next `separator` that is outside of strings and brackets, without spaces around
// it.
static Text cut_json(Text *rest, char separator) {
    Text found = {rest->at, 0};
    int32_t depth = 0, is_quoted = 0, is_escaped = 0;
    for (; found.length < rest->length; found.length++) {
        char c = found.at[found.length];
        if (is_escaped)
            is_escaped = 0;
        else if (c == '"')
            is_quoted = !is_quoted;
        else if (is_quoted)
            is_escaped = c == '\\';
        else if (c == separator && !depth)
            break;
        else
            depth += (c == '{' || c == '[') - (c == '}' || c == ']');
    }
    uint32_t taken = found.length + (found.length < rest->length);
    rest->at += taken, rest->length -= taken;
    while (found.length && (uint8_t)found.at[0] <= ' ')
        found.at++, found.length--;
    while (found.length && (uint8_t)found.at[found.length - 1] <= ' ')
        found.length--;
    return found;
}

// Removes the brackets or quotes around a value. Returns 0 if it has none.
static int unwrap(Text *text, char open, char close) {
    if (text->length < 2 || text->at[0] != open || text->at[text->length - 1] != close)
        return 0;
    text->at++, text->length -= 2;
    return 1;
}

// The value of an object's member, or the empty text.
static Text member_of(Text object, const char *name) {
    if (unwrap(&object, '{', '}'))
        while (object.length) {
            Text key = cut_json(&object, ':'), value = cut_json(&object, ',');
            if (unwrap(&key, '"', '"') && text_is(key, name))
                return value;
        }
    return (Text){"", 0};
}

// A number or boolean in thousandths, rounded. Magnitudes from 1e14 give NO_VALUE.
static int64_t thousandths_of(Text text) {
    if (text_is(text, "true") || text_is(text, "false"))
        return text.length == 4 ? 1000 : 0;
    const int64_t too_large = 100000000000000000;
    const char *at = text.at, *end = at + text.length;
    int32_t is_negative = at < end && *at == '-', has_point = 0, digits = 0, shift = 3, exponent = 0;
    int64_t value = 0;
    for (at += is_negative; at < end; at++) {
        if (*at == '.' && !has_point) {
            has_point = 1;
        } else if (*at < '0' || *at > '9') {
            break;
        } else if (digits++, value < too_large) {
            value = value * 10 + (*at - '0');
            shift -= has_point;
        } else {
            shift += !has_point;
        }
    }
    if (at + 1 < end && (*at | 32) == 'e') {
        int32_t sign = *++at == '-' ? -1 : 1;
        for (at += at + 1 < end && (*at == '-' || *at == '+'); at < end && *at >= '0' && *at <= '9'; at++)
            exponent = exponent < 1000 ? exponent * 10 + (*at - '0') : exponent;
        shift += sign * exponent;
    }
    for (; shift < 0 && value; shift++)
        value = (value + (shift == -1 ? 5 : 0)) / 10;
    for (; shift > 0 && value && value < too_large; shift--)
        value *= 10;
    return at < end || !digits || value >= too_large ? NO_VALUE : is_negative ? -value : value;
}

#endif
