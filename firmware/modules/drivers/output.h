// Connects output_runner.h to the pin of a built-in driver, and to the number that the node saves with it.
#ifndef OUTPUT_H
#define OUTPUT_H

#define HAS_ACTIONS
#define HAS_CONTROL
#define NO_CALIBRATION
#define HAS_OWN_DESCRIPTION
#define REST_AFTER_REQUEST(is_get) rest_output()
static void rest_output(void);
#include "fade.h"
#include "output_text.h"

// A driver defines IS_DIMMABLE, its USAGE, and this function, which sets the pin and `failure`.
static void drive(void);

static OutputState main_output;
static uint32_t interval_ms, tick_ms;
// `is_dark`: the last write has turned the pin off.
static uint8_t pin, is_active_low, is_dark;

#define SWITCH_KEYS "\"action\"", "\"for_s\"", "\"rule\"", "\"file\"", "\"seen\"", "\"on\""
#if IS_DIMMABLE
#define MAIN_KEYS SWITCH_KEYS, "\"brightness_pct\"", "\"over_s\""
enum { MEMBER_OVER_S = MEMBER_COUNT, MAIN_MEMBER_COUNT };
// The node gives an early tick after this time. A fade asks for those if its usual step would be visible.
enum { EARLY_TICK_MS = 10, VISIBLE_STEP = PERCENT / 4 };

static Fade fade;
// A command cannot bring a tick forward, so a fade begins with the next one.
static uint32_t next_tick_ms;
#else
#define MAIN_KEYS SWITCH_KEYS
enum { MAIN_MEMBER_COUNT = MEMBER_COUNT };
#endif

#ifdef HAS_COLOR
// The driver defines these, and put_readings. The second takes the member `color`, and returns whether it is
// valid. The others concern the color that changes with the fade: whether the command has changed its target,
// how far it moves as a level, and its start.
static int read_color(Text member);
static int take_color(void);
static uint32_t color_distance(void);
static void start_color(int is_new_fade);
#else
#define read_color(member) 1
#define take_color() 0
#define color_distance() 0u
#define start_color(is_new_fade) (void)0

static void put_readings(void) {
    put_level(&main_output);
}
#endif

static void put_control(void) {
    put_control_of(&main_output);
#if IS_DIMMABLE
    PUT_MEMBER("fade_end_at", fade.end_ms); // by this, the rules recognize a driver that can fade
    if (fade.end_ms)
        PUT_MEMBER("level_pct", (fade.level + PERCENT / 2) / PERCENT);
#endif
}

#ifdef SETTING_CLASS
// The index of the setting `class`. The first is a plain switch.
static uint8_t class_index;
#endif

static void put_description(void) {
    PUT_LITERAL(CONTRACT_DESCRIPTION);
#ifdef SETTING_CLASS
    if (class_index) {
        PUT_LITERAL(",\"entities\":{\"on\":{\"type\":\"");
        put_variable("", "CONFIG_CLASS");
        PUT_LITERAL("\"}}");
    }
#endif
}

static char *state_buffer(uint32_t bytes) {
    (void)bytes;
    return out;
}

static int may_be_lit(const OutputState *output) {
    (void)output;
    return !is_dark;
}

static int is_output_named(const OutputState *output, const OutputName *name, int is_for_block) {
    (void)output, (void)name, (void)is_for_block;
    return 1;
}

static void refresh_others(const OutputState *output) {
    (void)output;
}

static void refresh_outputs(void) {
    refresh_output(&main_output);
}

// A tick repeats whatever has failed.
static uint32_t carry_out(OutputState *output, uint64_t now_ms) {
    uint64_t off_at_ms = output->wish.off_at_ms;
    uint32_t is_lit = output->is_on;
#if IS_DIMMABLE
    follow_fade(&fade, output, now_ms);
    if (!output->is_on)
        off_at_ms = dark_at_ms(&fade);
    is_lit |= fade.level;
#endif
#ifndef HAS_NO_PIN
    // The node ends the time limit even if this pod no longer runs.
    k32_gpio_timeout(pin, is_active_low, off_at_ms ? off_at_ms - now_ms : 0);
#else
    (void)off_at_ms, (void)now_ms;
#endif
    drive();
    is_dark = !is_lit && !failure;
#ifndef HAS_NO_PIN
    if (output->is_unsaved)
        output->is_unsaved = k32_gpio_save(pin, output->saved_number) < 0;
    if (output->is_unsaved)
        failure = "the state cannot be saved";
#endif
    return publish() ? RETRY_MS : failure ? FAILURE_RETRY_MS : interval_ms;
}

#if IS_DIMMABLE
// Call it after a command has been accepted. `earlier_limit_ms` is when the output had to be dark before it.
static void take_fade(const Text *members, uint64_t earlier_limit_ms, uint64_t now_ms) {
    const uint32_t length_ms = duration_ms(members[MEMBER_OVER_S]), target = target_level(&main_output);
    const int has_new_color = take_color();
    const int is_renewal = members[MEMBER_RULE].at && length_ms == fade.length_ms && !has_new_color;
    const int leaves_level = !members[MEMBER_ON].at && !members[MEMBER_OVER_S].at;
    if (fade.end_ms && target == fade.to && (is_renewal || leaves_level)) {
        if (has_new_color)
            start_color(0);
        return;
    }
    start_color(1);
    fade.end_ms = 0;
    if (!length_ms || (target == fade.level && !color_distance()))
        return;
    const int32_t left_ms = next_tick_ms - (uint32_t)now_ms; // not positive if ticks were skipped
    const uint32_t delay_ms = left_ms > 0 || !tick_ms ? (uint32_t)left_ms : tick_ms - -left_ms % tick_ms;
    begin_fade(&fade, &main_output, now_ms + (delay_ms <= tick_ms ? delay_ms : 0), length_ms);
    // A fade to off keeps the earlier time limit. A rule may replace that with `for_s`, at the end of its
    // hold.
    const uint32_t new_ms = members[MEMBER_RULE].at ? duration_ms(members[MEMBER_FOR_S]) : 0;
    fade.limit_ms = new_ms && !main_output.max_on_ms ? now_ms + new_ms : earlier_limit_ms;
}

// Writes the next step. Only the end is published. Returns whether the next tick must come early.
static int step_fade(void) {
    if (!fade.end_ms)
        return 0;
    const uint64_t now_ms = k32_time_ms();
    const uint32_t before = fade.level;
    follow_fade(&fade, &main_output, now_ms);
    if (!fade.end_ms) {
        update(&main_output);
        return 0;
    }
    if (fade.level != before || color_distance())
        drive();
    const uint32_t distance = __builtin_abs(fade.from - fade.to) + color_distance();
    const int is_steep = distance * tick_ms / VISIBLE_STEP > fade.length_ms;
    const int ends_soon = !fade.to && dark_at_ms(&fade) <= now_ms + tick_ms;
    return is_steep || ends_soon;
}
#endif

// Carries out a valid command. Returns why it is refused, or ACCEPTED.
static uint32_t run_command(const Text *members, const OutputCommand *command) {
    const uint64_t now_ms = k32_time_ms();
#if IS_DIMMABLE
    decide_output(&main_output, now_ms);
    follow_fade(&fade, &main_output, now_ms);
    const uint64_t earlier_limit_ms = dark_at_ms(&fade) ? fade.limit_ms : main_output.wish.off_at_ms;
#endif
    const uint32_t refusal = take_output_command(&main_output, command, now_ms);
#if IS_DIMMABLE
    if (!refusal)
        take_fade(members, earlier_limit_ms, now_ms);
#else
    (void)members;
#endif
    return refusal;
}

// Returns why the members are invalid, or 0.
static const char *read_command(Text body, Text *members, OutputCommand *command) {
#ifdef HAS_COLOR
    static const char *const keys[] = {MAIN_KEYS, "\"color\"", 0};
#else
    static const char *const keys[] = {MAIN_KEYS, 0};
#endif
    if (!read_members(body, keys, members) || !read_color(members[MAIN_MEMBER_COUNT]))
        return USAGE;
#if IS_DIMMABLE
    const float seconds = members[MEMBER_OVER_S].at ? decimal_of(members[MEMBER_OVER_S]) : 0;
    if (seconds < 0 || seconds > LONGEST_S)
        return "over_s must be from 0 to 604800";
#endif
    return parse_output_command(&main_output, members, command);
}

// Changes the state. Returns the result of take_output_command, or -1 if the members are invalid. If they
// still ask for "off", that counts as a plain command.
NOINLINE static int32_t take_request(const Text *body, OutputCommand *command, const char **error) {
    Text members[MAIN_MEMBER_COUNT + 1] = {0};
    *error = read_command(*body, members, command);
    if (*error) {
        if (!member_is(&members[MEMBER_ACTION], "\"set\"") || !member_is(&members[MEMBER_ON], "false"))
            return -1;
        *command = (OutputCommand){.seen = NOT_SEEN, .level = LEVEL_OFF, .is_manual = 1};
        members[MEMBER_RULE].at = 0;
#if IS_DIMMABLE
        members[MEMBER_OVER_S].length = 0;
#endif
        (void)read_color((Text){0});
    }
    return run_command(members, command);
}

NOINLINE static const char *act_on_output(Text body, int32_t *status) {
    const char *error;
    OutputCommand command;
    const int32_t refusal = take_request(&body, &command, &error);
    if (refusal == ACCEPTED) {
        if (await_interlock(&main_output, &command))
            *status = 202;
        if (!is_idle_release(&main_output, &command))
            finish_command(&main_output, tick_ms);
    }
    if (error || !refusal)
        return error;
    *status = status_of_refusal(refusal);
    return spell_refusal(&main_output, refusal);
}

#ifndef HAS_NO_PIN
// Reads the common settings and the saved state. A light sets its brightness first.
static void start_output(void) {
    pin = number_setting("PIN_PIN", 0, 255);
    interval_ms = number_setting("DEVICE_INTERVAL_MS", 30000, 3600000);
    tick_ms = number_setting("DEVICE_TICK_MS", 0, 3600000);
#ifdef SETTING_ACTIVE
    is_active_low = choice_setting(SETTING_ACTIVE);
#endif
    read_output_settings(&main_output, IS_DIMMABLE, "CONFIG_INITIAL", "CONFIG_RESTORE", "CONFIG_MAX_ON_S");
    if (is_misconfigured)
        return;
    restore_state(&main_output, k32_gpio_load(pin));
    read_guards(&main_output);
}
#endif

// The time before which tick_output does nothing, unless the guards change.
static inline uint64_t next_work_ms(const OutputState *output, uint32_t tick_ms) {
    const uint64_t now_ms = k32_time_ms();
    if (!tick_ms || output->update_at_ms <= now_ms)
        return 0;
    int32_t left_ms = output->update_at_ms - now_ms - tick_ms / 2;
    const uint64_t off_at_ms = output->wish.off_at_ms;
    if (off_at_ms) // the early ticks begin one interval before it
        bring_forward(&left_ms, off_at_ms - tick_ms, now_ms);
    limit_to_expiries(&left_ms, output, now_ms);
    return left_ms > 0 ? now_ms + left_ms : 0;
}

// The node wakes the driver for a change of its guards, or of a claim in its interlocks.
NOINLINE static void rest_output(void) {
#if IS_DIMMABLE
    if (fade.end_ms)
        return;
#endif
    rest_until(next_work_ms(&main_output, tick_ms));
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    decide_output(&main_output, k32_time_ms());
    read_guards(&main_output);
    int is_soon = tick_output(&main_output, tick_ms);
#if IS_DIMMABLE
    is_soon |= step_fade();
    next_tick_ms = k32_time_ms() + (is_soon ? EARLY_TICK_MS : tick_ms);
#endif
    rest_output();
    return is_soon;
}

#endif
