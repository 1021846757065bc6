// The settings and the reports of an output whose driver includes driver.h.
#ifndef OUTPUT_TEXT_H
#define OUTPUT_TEXT_H

#include "driver.h"
#include "output_logic.h"

// As `put`, for a literal. In a built-in driver, whose texts always fit `out`, the unrolled loop makes it
// part of the code, which a board runs from flash. A string would take memory that requests need.
#ifdef CONTRACT_ACTIONS
#define PUT_LITERAL(text)                                                                                    \
    do {                                                                                                     \
        char *const into = out + out_length;                                                                 \
        _Pragma("clang loop unroll(full)") for (uint32_t at = 0; at < sizeof(text) - 1; at += 8)             \
            __builtin_memcpy(into + at, &(text "\0\0\0\0\0\0\0")[at], 8);                                    \
        out_length += sizeof(text) - 1;                                                                      \
    } while (0)
#else
#define PUT_LITERAL put
#endif
#define PUT_MEMBER(name, number)                                                                             \
    do {                                                                                                     \
        PUT_LITERAL(",\"" name "\":");                                                                       \
        put_number("", number);                                                                              \
    } while (0)

// Reads the variables of the settings initial, restore and max-on-s. A light sets its brightness first.
static inline void read_output_settings(OutputState *output, int is_dimmable, const char *initial,
                                        const char *restore, const char *max_on_s) {
    char digits[25];
    output->is_on = bool_setting(initial, 0);
    output->restores = bool_setting(restore, 0);
    if (!start_state(output, is_dimmable, (Text){digits, variable(max_on_s, digits, sizeof digits)})) {
        out_length = 0;
        put(max_on_s);
        PUT_LITERAL(" must be from 0.001 to 604800, with initial false");
        refuse_setting();
    }
}

static void put_level(const OutputState *output) {
    put("\"on\":");
    put(output->is_on ? "true" : "false");
    if (can_dim(output))
        PUT_MEMBER("brightness_pct", output->brightness);
}

static void put_control_of(const OutputState *output) {
    PUT_MEMBER("protocol", OUTPUT_PROTOCOL);
    PUT_MEMBER("manual_at", output->manual_at_ms);
    if (output->on_at_ms)
        PUT_MEMBER("on_at", output->on_at_ms);
    if (output->off_at_ms)
        PUT_MEMBER("off_at", output->off_at_ms);
    if (!output->control)
        return;
    put(output->control == BY_BLOCK ? ",\"blocked" : output->control == BY_HOLD ? ",\"held" : ",\"set");
    put("_by\":\"");
    put(output->block_refusal + NAME_AT);
    put("\"");
}

#endif
