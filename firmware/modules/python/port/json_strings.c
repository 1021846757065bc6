// Decodes the surrogate pairs of JSON. MicroPython would encode each half by itself, which is invalid UTF-8.
#include "py/runtime.h"

enum {
    HIGH_SURROGATES = 0xD800,
    LOW_SURROGATES = 0xDC00,
    SURROGATE_COUNT = 0x400,
    SURROGATE_BYTES = 3,
    SURROGATE_LEAD = 0xED,
    FIRST_PAIRED = 0x10000,
    REPLACEMENT = 0xFFFD,
};

// The character at a position if it may be a surrogate, or 0.
static unichar candidate_at(const char *at, const char *end) {
    const bool may_be_one = end - at >= SURROGATE_BYTES && (byte)at[0] == SURROGATE_LEAD;
    return may_be_one ? 0xD000 | (at[1] & 0x3F) << 6 | (at[2] & 0x3F) : 0;
}

// Rewrites the text in place, which only shortens it. Half a pair becomes U+FFFD.
static mp_obj_t string_without_surrogates(vstr_t *text) {
    vstr_hint_size(text, 1); // vstr_add_char reserves four bytes, and must not move the buffer
    const char *at = text->buf, *end = at + text->len;
    vstr_reset(text);
    while (at < end) {
        const unichar high = candidate_at(at, end) - HIGH_SURROGATES;
        if (high >= 2 * SURROGATE_COUNT) {
            text->buf[text->len++] = *at++;
            continue;
        }
        at += SURROGATE_BYTES;
        const unichar low = candidate_at(at, end) - LOW_SURROGATES;
        const bool is_pair = high < SURROGATE_COUNT && low < SURROGATE_COUNT;
        vstr_add_char(text, is_pair ? FIRST_PAIRED + high * SURROGATE_COUNT + low : REPLACEMENT);
        at += is_pair ? SURROGATE_BYTES : 0;
    }
    return mp_obj_new_str(text->buf, text->len);
}

#define mp_obj_new_str(data, length) string_without_surrogates(&vstr)
#include "extmod/modjson.c"
#undef mp_obj_new_str
