// Fades the output of a built-in light. A command sets the output's state to its target at once, so reports
// and the saved state have that target, and only the level at the pin follows over time. output.h includes
// this.
#ifndef FADE_H
#define FADE_H

// A level is in hundredths of a percent.
enum { PERCENT = 100, FULL_LEVEL = 100 * PERCENT };
// The node gives an early tick after this time. A fade asks for those if its usual step would be visible.
enum { EARLY_TICK_MS = 10, VISIBLE_STEP = PERCENT / 4 };
enum { MEMBER_OVER_S = MEMBER_COUNT };

static struct {
    // `end_ms` is 0 without a fade. `limit_ms` is when a time limit cuts a fade to off short, or 0.
    uint64_t end_ms, limit_ms;
    uint32_t length_ms;
    uint16_t from, to;
} fade;
// A command cannot bring a tick forward, so a fade begins with the next one.
static uint32_t next_tick_ms;
// What `drive` writes.
static uint16_t pin_level;

static uint32_t target_level(void) {
    return main_output.is_on * main_output.brightness * PERCENT;
}

// When a fade to off must be dark, or 0.
NOINLINE static uint64_t dark_at_ms(void) {
    if (!fade.end_ms || fade.to)
        return 0;
    return fade.limit_ms && fade.limit_ms < fade.end_ms ? fade.limit_ms : fade.end_ms;
}

// Updates `pin_level`, and ends a fade that is complete or whose output a time limit has turned off.
NOINLINE static void follow_fade(uint64_t now_ms) {
    const uint64_t end_ms = fade.to ? fade.end_ms : dark_at_ms();
    pin_level = target_level();
    if (now_ms >= end_ms || pin_level != fade.to) {
        fade.end_ms = 0;
        return;
    }
    const uint32_t left_ms = fade.end_ms - now_ms;
    if (left_ms < fade.length_ms)
        pin_level += (int64_t)(fade.from - fade.to) * left_ms / fade.length_ms;
    else
        pin_level = fade.from;
}

// A fade to off keeps the earlier time limit. A rule may replace that with `for_s`, at the end of its hold.
static uint64_t limit_of_fade(const Text *members, uint64_t earlier_ms, uint64_t now_ms) {
    const uint32_t new_ms = members[MEMBER_RULE].at ? duration_ms(members[MEMBER_FOR_S]) : 0;
    return new_ms && !main_output.max_on_ms ? now_ms + new_ms : earlier_ms;
}

// As take_command, with the further member `over_s`.
static const char *take_fading_command(const Text *members) {
    const Text seconds = members[MEMBER_OVER_S];
    const uint32_t length_ms = seconds.at ? duration_ms(seconds) : 0;
    const float value = seconds.at ? decimal_of(seconds) : 0;
    if (value < 0 || value > LONGEST_S)
        return "over_s must be from 0 to 604800";
    const uint64_t now_ms = k32_time_ms();
    expire(&main_output, now_ms);
    follow_fade(now_ms);
    const uint64_t earlier_limit_ms = dark_at_ms() ? fade.limit_ms : main_output.off_at_ms;
    const char *refusal = take_command(&main_output, members);
    if (refusal)
        return refusal;

    const uint32_t target = target_level();
    const int is_blocked = main_output.control == BY_BLOCK;
    const int is_renewal = members[MEMBER_RULE].at && length_ms == fade.length_ms;
    const int leaves_level = !members[MEMBER_ON].at && !seconds.at;
    const int has_same_target = fade.end_ms && target == fade.to;
    if (has_same_target && !is_blocked && (is_renewal || leaves_level))
        return 0;
    fade.end_ms = 0;
    if (!length_ms || is_blocked || target == pin_level)
        return 0;
    const uint32_t delay_ms = next_tick_ms - (uint32_t)now_ms;
    fade.end_ms = now_ms + (delay_ms <= tick_ms ? delay_ms : 0) + length_ms;
    fade.limit_ms = limit_of_fade(members, earlier_limit_ms, now_ms);
    fade.length_ms = length_ms;
    fade.from = pin_level;
    fade.to = target;
    return 0;
}

// Writes the next step. Only the end is published. Returns whether the next tick must come early.
static int step_fade(void) {
    if (!fade.end_ms)
        return 0;
    const uint64_t now_ms = k32_time_ms();
    const uint32_t before = pin_level;
    follow_fade(now_ms);
    if (!fade.end_ms) {
        update(&main_output);
        return 0;
    }
    if (pin_level != before)
        drive();
    const uint32_t distance = __builtin_abs(fade.from - fade.to);
    const int is_steep = distance * tick_ms / VISIBLE_STEP > fade.length_ms;
    const int ends_soon = !fade.to && dark_at_ms() <= now_ms + tick_ms;
    return is_steep || ends_soon;
}

// As tick_output.
static int tick_fading_output(void) {
    int is_soon = tick_output(&main_output);
    is_soon |= step_fade();
    next_tick_ms = k32_time_ms() + (is_soon ? EARLY_TICK_MS : tick_ms);
    return is_soon;
}

// The rules recognize a driver that can fade by the first member.
static void put_fade(void) {
    PUT_MEMBER("fade_end_at", fade.end_ms);
    if (fade.end_ms)
        PUT_MEMBER("level_pct", (pin_level + PERCENT / 2) / PERCENT);
}

#endif
