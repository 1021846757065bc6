// Writes a pod's HTTP answer in small pieces: text, numbers, JSON strings. No libc, no heap.
#ifndef ANSWER_H
#define ANSWER_H

#include "runtime/k32_app_abi.h"

static inline uint32_t text_length(const char *text) {
    uint32_t length = 0;
    while (text[length])
        length++;
    return length;
}

// Decimal digits of `value` into `digits`; how many there are.
static inline uint32_t format_number(char digits[20], uint64_t value) {
    char reversed[20];
    uint32_t count = 0;
    do {
        reversed[count++] = (char)('0' + value % 10);
        value /= 10;
    } while (value);
    for (uint32_t i = 0; i < count; i++)
        digits[i] = reversed[count - 1 - i];
    return count;
}

// A variable of the pod's environment, cut to `cap` bytes; how many there are, 0 if it is not set.
static inline uint32_t variable(const char *name, char *value, uint32_t cap) {
    int32_t length = k32_env_get(name, text_length(name), value, cap);
    if (length < 0)
        return 0;
    return (uint32_t)length < cap ? (uint32_t)length : cap;
}

// The decimal number in a variable, 0 without one.
static inline uint64_t variable_number(const char *name) {
    char digits[20];
    uint32_t length = variable(name, digits, sizeof digits);
    uint64_t value = 0;
    for (uint32_t i = 0; i < length && digits[i] >= '0' && digits[i] <= '9'; i++)
        value = value * 10 + (uint64_t)(digits[i] - '0');
    return value;
}

// Status and type come first, then the body.
static inline void answer_begin(int32_t status, const char *type) {
    k32_resp_begin(status, type, text_length(type));
}

static inline void answer_text(const char *text) {
    k32_resp_write(text, text_length(text));
}

static inline void answer_number(uint64_t value) {
    char digits[20];
    k32_resp_write(digits, format_number(digits, value));
}

static inline void answer_hex(uint64_t value) {
    char digits[16];
    for (int i = 15; i >= 0; i--, value >>= 4)
        digits[i] = "0123456789abcdef"[value & 15];
    k32_resp_write(digits, sizeof digits);
}

// A JSON string with its quotes. The bytes must be UTF-8.
static inline void answer_json_string(const char *bytes, uint32_t length) {
    uint32_t written = 0;
    answer_text("\"");
    for (uint32_t i = 0; i < length; i++) {
        unsigned char c = (unsigned char)bytes[i];
        if (c >= 0x20 && c != '"' && c != '\\')
            continue;
        char escape[6] = {'\\', 'u', '0', '0', "0123456789abcdef"[c >> 4], "0123456789abcdef"[c & 15]};
        k32_resp_write(bytes + written, i - written);
        k32_resp_write(escape, sizeof escape);
        written = i + 1;
    }
    k32_resp_write(bytes + written, length - written);
    answer_text("\"");
}

static inline int32_t answer_not_found(void) {
    answer_begin(404, "text/plain");
    answer_text("no such path\n");
    return 404;
}

#endif
