// Finds members in JSON with strings and nested values, and decodes text to Latin-1.
#ifndef JSON_H
#define JSON_H

#include "driver.h"

// What precedes the next `separator` outside of strings and brackets, trimmed.
NOINLINE static void take_item(Text *rest, char separator, Text *item) {
    uint32_t i = 0, depth = 0, is_quoted = 0;
    for (; i < rest->length && (rest->at[i] != separator || depth || is_quoted); i++) {
        const char character = rest->at[i];
        if (character == '\\' && i + 1 < rest->length)
            i++;
        else if (character == '"')
            is_quoted = !is_quoted;
        else if (!is_quoted) // a square bracket differs from a brace in one bit
            depth += ((character | 32) == '{') - ((character | 32) == '}');
    }
    *item = (Text){rest->at, i};
    i += i < rest->length;
    *rest = (Text){rest->at + i, rest->length - i};
    trim(item);
}

// Removes the quotes or braces around a text. Returns whether it had them.
NOINLINE static int unwrap(Text *text, char first, char last) {
    trim(text);
    if (text->length < 2 || text->at[0] != first || text->at[text->length - 1] != last)
        return 0;
    *text = (Text){text->at + 1, text->length - 2};
    return 1;
}

NOINLINE static int texts_equal(Text one, Text other) {
    uint32_t i = 0;
    while (i < one.length && i < other.length && one.at[i] == other.at[i])
        i++;
    return i == one.length && i == other.length;
}

// Replaces an object with the value of its member `name`, or with an empty text. Returns its number of
// members.
NOINLINE static uint32_t select_member(Text *object, Text name) {
    Text rest = *object, key, value;
    uint32_t count = 0;
    object->length = 0;
    for (const int is_object = unwrap(&rest, '{', '}'); is_object && rest.length; count++) {
        take_item(&rest, ':', &key);
        take_item(&rest, ',', &value);
        if (unwrap(&key, '"', '"') && texts_equal(key, name))
            *object = value;
    }
    return count;
}

// Set when `to_latin1` has replaced a character with a question mark.
static uint32_t has_replaced;

// Converts UTF-8, and with `is_json` the escapes of a string. Stores at most `capacity` characters, and
// returns how many there are. `into` may be the text itself.
NOINLINE static uint32_t to_latin1(Text text, int is_json, char *into, uint32_t capacity) {
    const uint8_t *at = (const uint8_t *)text.at, *const end = at + text.length;
    uint32_t length = 0;
    for (; at < end; length++) {
        uint32_t code = *at++;
        if (is_json && code == '\\' && at < end) {
            code = *at++;
            if (code == 'u') {
                code = 0;
                for (uint32_t digits = 4; digits-- && at < end; at++)
                    code = code << 4 | ((*at + (*at > '9' ? 9 : 0)) & 15);
            } else if (code >= 'a') {
                code = code == 'n' ? '\n' : ' ';
            }
        } else if (code >= 0x80) {
            code = code < 0xC2 ? 0x100 : code & 0x3F; // a sequence of three or four bytes stays above 0xFF
            while (at < end && (*at & 0xC0) == 0x80 && code < 0x1000000)
                code = code << 6 | (*at++ & 0x3F);
            code = code < 0x80 ? 0x100 : code;
        }
        if ((code < ' ' && (code != '\n' || !is_json)) || (code > '~' && code < 0xA0) || code > 0xFF)
            code = '?', has_replaced = 1;
        if (length < capacity)
            into[length] = code;
    }
    return length;
}

#endif
