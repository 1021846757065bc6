// The fade of a built-in light. A command sets the output's state to its target at once, so reports and the
// saved state have that target, and only the level at the pin follows over time. Like output_decision.h, it
// has no input or output.
#ifndef FADE_H
#define FADE_H

#include "output_decision.h"

// A level is in hundredths of a percent.
enum { PERCENT = 100, FULL_LEVEL = 100 * PERCENT };

typedef struct {
    // `end_ms` is 0 without a fade. `limit_ms` is when a time limit cuts a fade to off short, or 0.
    uint64_t end_ms, limit_ms;
    // The part of its length that is still to come, and the whole.
    uint32_t left_ms, length_ms;
    // `level` is for the pin.
    uint16_t from, to, level;
} Fade;

static inline uint32_t target_level(const OutputState *output) {
    return output->wish.is_wanted * output->wish.brightness * PERCENT;
}

// When a fade to off must be dark, or 0.
DECISION uint64_t dark_at_ms(const Fade *fade) {
    if (!fade->end_ms || fade->to)
        return 0;
    return fade->limit_ms && fade->limit_ms < fade->end_ms ? fade->limit_ms : fade->end_ms;
}

// The present value of something that changes in step with the fade.
DECISION int32_t between(const Fade *fade, int32_t from, int32_t to) {
    return fade->end_ms ? to + (int64_t)(from - to) * fade->left_ms / fade->length_ms : to;
}

// Updates `level`. A fade ends when it is complete, and when anything but a command turns its output off.
DECISION void follow_fade(Fade *fade, const OutputState *output, uint64_t now_ms) {
    const uint32_t target = target_level(output);
    const int is_forced_off = is_output_blocked(output) || output->reason == REASON_INTERLOCK;
    if (now_ms >= (fade->to ? fade->end_ms : dark_at_ms(fade)) || target != fade->to || is_forced_off)
        fade->end_ms = 0;
    const uint32_t left_ms = fade->end_ms - now_ms;
    fade->left_ms = left_ms < fade->length_ms ? left_ms : fade->length_ms;
    fade->level = output->wish.is_wanted && !output->is_on ? 0 : between(fade, fade->from, target);
}

// Starts a fade from the present level to the output's target.
static inline void begin_fade(Fade *fade, const OutputState *output, uint64_t start_ms, uint32_t length_ms) {
    fade->end_ms = start_ms + length_ms;
    fade->length_ms = length_ms;
    fade->from = fade->level;
    fade->to = target_level(output);
}

#endif
