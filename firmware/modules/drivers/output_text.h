// The settings and the reports of an output whose driver includes driver.h.
#ifndef OUTPUT_TEXT_H
#define OUTPUT_TEXT_H

#include "driver.h"
#include "output_runner.h"

// As `put`, for a literal. In a built-in driver, the unrolled loop makes it part of the code, which a board
// runs from flash. A string would take memory that requests need.
#ifdef CONTRACT_ACTIONS
NOINLINE static void put_eight(uint64_t characters) {
    for (; characters && out_length < sizeof out; characters >>= 8)
        out[out_length++] = characters;
}

#define PUT_LITERAL(text)                                                                                    \
    do {                                                                                                     \
        _Pragma("clang loop unroll(full)") for (uint32_t at = 0; at < sizeof(text) - 1; at += 8) {           \
            uint64_t characters;                                                                             \
            __builtin_memcpy(&characters, &(text "\0\0\0\0\0\0\0")[at], 8);                                  \
            put_eight(characters);                                                                           \
        }                                                                                                    \
    } while (0)
#else
#define PUT_LITERAL put
#endif
#define PUT_MEMBER(name, number)                                                                             \
    do {                                                                                                     \
        PUT_LITERAL(",\"" name "\":");                                                                       \
        put_number("", number);                                                                              \
    } while (0)

#include "output_words.h"

// Reads the variables of the settings initial, restore and max-on-s. A light sets its brightness first.
static inline void read_output_settings(OutputState *output, int is_dimmable, const char *initial,
                                        const char *restore, const char *max_on_s) {
    char digits[25];
    const int is_on = bool_setting(initial, 0);
    output->restores = bool_setting(restore, 0);
    if (!start_state(output, is_dimmable, is_on, (Text){digits, variable(max_on_s, digits, sizeof digits)})) {
        out_length = 0;
        put(max_on_s);
        PUT_LITERAL(" must be from 0.001 to 604800, with initial false");
        refuse_setting();
    }
}

static void put_level(const OutputState *output) {
    PUT_LITERAL("\"on\":");
    put(output->is_on ? "true" : "false");
    if (can_dim(output))
        PUT_MEMBER("brightness_pct", output->wish.brightness);
}

static void put_control_of(const OutputState *output) {
    const OutputWish *wish = &output->wish;
    PUT_MEMBER("protocol", OUTPUT_PROTOCOL);
    PUT_MEMBER("manual_at", wish->manual_at_ms);
    PUT_MEMBER("serial", output->serial);
    if (output->has_stopped)
        PUT_MEMBER("stop_serial", output->stop_serial);
    if (wish->on_at_ms)
        PUT_MEMBER("on_at", wish->on_at_ms);
    if (wish->off_at_ms)
        PUT_MEMBER("off_at", wish->off_at_ms);
    if (wish->is_wanted && is_output_blocked(output))
        PUT_LITERAL(",\"resumes\":true");
    PUT_LITERAL(",\"reason\":\"");
    put_reason(output->reason);
    if (has_author(output->reason)) {
        PUT_LITERAL("\",\"by\":\"");
        put_author(output, output->reason);
    }
    const uint32_t control = control_of(output);
    if (control) {
        PUT_LITERAL("\",\"");
        if (control == REASON_RULE)
            PUT_LITERAL("set");
        else
            put_reason(control);
        PUT_LITERAL("_by\":\"");
        put_author(output, control);
    }
    PUT_LITERAL("\"");
}

// The sentence for a result of take_output_command. It is at the end of `out`, from where a report copies it.
NOINLINE static const char *spell_refusal(const OutputState *output, uint32_t refusal) {
    enum { REFUSAL_BYTES = 144 };
    out_length = sizeof out - REFUSAL_BYTES;
    put_refusal(output, refusal);
    out[out_length] = 0;
    return out + sizeof out - REFUSAL_BYTES;
}

#endif
