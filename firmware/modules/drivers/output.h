// What `switch`, `light` and `flag` share: their actions, the time limit and the saved state.
#ifndef OUTPUT_H
#define OUTPUT_H

#define HAS_ACTIONS
#define HAS_CONTROL
#define NO_CALIBRATION
#include "control.h"
#include "decimal.h"

// A driver defines IS_DIMMABLE, its USAGE, and this function, which sets the pin and `failure`.
static void drive(void);

// The saved number is `brightness << 1 | is_on`. A switch has the brightness 0 and a light never has, so each
// recognizes the other's state. NO_STATE replaces a state that is no longer kept current.
enum { NO_STATE = 101 << 1 };
enum { LONGEST_S = 7 * 86400, FAILURE_RETRY_MS = 1000 };

static uint32_t max_on_ms, interval_ms, tick_ms;
static uint8_t pin, is_active_low, restores, has_timeout, is_on, brightness, is_unsaved;
// On the pod's clock. `off_at_ms` is 0 without a time limit.
static uint64_t off_at_ms, update_at_ms;

static void put_readings(void) {
    put("\"on\":");
    put(is_on ? "true" : "false");
    if (IS_DIMMABLE)
        put_number(",\"brightness_pct\":", brightness);
}

// The milliseconds in a number of seconds, or 0 if it is invalid.
NOINLINE static uint32_t duration_ms(Text seconds) {
    float value = decimal_of(seconds);
    return value < 0 || value > LONGEST_S ? 0 : (uint32_t)(value * 1000 + 0.5f);
}

// Ends a time limit, a hold or a block that has run out. Returns whether that turns the output off.
NOINLINE static int expire(uint64_t now_ms) {
    const int has_ended = off_at_ms && now_ms >= off_at_ms;
    if (has_ended)
        is_on = off_at_ms = manual_at_ms = 0;
    if (control == BY_COMMAND ? has_ended : now_ms >= control_until_ms)
        control = BY_NO_RULE;
    return has_ended;
}

// Drives the pin, saves the state and publishes it. A tick repeats whatever has failed.
NOINLINE static void update(void) {
    const uint64_t now_ms = k32_time_ms();
    expire(now_ms);
    if (has_timeout) // the node then ends the time limit even if this pod no longer runs
        k32_gpio_timeout(pin, is_active_low, off_at_ms ? off_at_ms - now_ms : 0);
    drive();
    // An output with a time limit is saved as off, so that a restart cannot extend the time.
    if (is_unsaved)
        is_unsaved = k32_gpio_save(pin, restores ? brightness << 1 | (is_on && !off_at_ms) : NO_STATE) < 0;
    if (is_unsaved)
        failure = "the state cannot be saved";
    uint32_t wait_ms = publish() ? RETRY_MS : failure ? FAILURE_RETRY_MS : interval_ms;
    update_at_ms = k32_time_ms() + wait_ms;
}

static const char *act(Text body) {
    static const char *const keys[] = {
        "\"action\"", "\"on\"", "\"for_s\"", "\"rule\"", IS_DIMMABLE ? "\"brightness_pct\"" : 0, 0};
    Text members[5] = {0};
    if (!read_members(body, keys, members))
        return USAGE;
    const uint64_t now_ms = k32_time_ms();
    if (expire(now_ms))
        update_at_ms = 0;
    Text action = members[0], on = members[1], seconds = members[2], rule = members[3], percent = members[4];
    uint32_t turns_on = text_is(on, "true"), turns_off = text_is(on, "false");
    const uint32_t is_bare = !on.at && !seconds.at && !percent.at;
    const uint32_t kind = !rule.at                       ? BY_NO_RULE
                          : text_is(action, "\"hold\"")  ? BY_HOLD
                          : text_is(action, "\"block\"") ? BY_BLOCK
                                                         : BY_COMMAND;
    const uint32_t is_release = kind && is_bare && text_is(action, "\"release\"");
    float level = IS_DIMMABLE && percent.at ? decimal_of(percent) : brightness;
    if (kind && (rule.length < 3 || rule.at[0] != '"' || rule.at[rule.length - 1] != '"'))
        return USAGE;
    if (is_bare && (kind == BY_BLOCK || text_is(action, "\"toggle\"")))
        turns_on = !is_on && kind != BY_BLOCK, turns_off = !turns_on;
    else if (!is_release && ((kind != BY_HOLD && !text_is(action, "\"set\"")) || level < 0 || level > 100 ||
                             ((on.at || !IS_DIMMABLE) && !turns_on && !turns_off)))
        return USAGE;
    uint32_t limit_ms = seconds.at ? duration_ms(seconds) : max_on_ms;
    if (seconds.at && (!turns_on || !limit_ms))
        return "for_s must be from 0.001 to 604800, with on true";
    if (max_on_ms && limit_ms > max_on_ms) {
        if (!kind)
            return "for_s exceeds max-on-s";
        limit_ms = max_on_ms; // the rules may be older than the setting
    }
    if (IS_DIMMABLE && level < 0.5f) // it keeps its brightness for the next "on"
        turns_off = 1;
    if (control == BY_BLOCK && turns_on && !turns_off)
        return block_refusal;

    if (!kind)
        manual_at_ms = now_ms + !now_ms;
    else if (turns_on || (turns_off && is_on))
        manual_at_ms = 0;
    if (is_release || (!kind && control == BY_COMMAND))
        control = BY_NO_RULE;
    else if (kind == BY_BLOCK || (kind && control != BY_BLOCK))
        set_control(kind, rule);
    if (IS_DIMMABLE && level >= 0.5f)
        brightness = (uint32_t)(level + 0.5f);
    if (turns_off)
        is_on = off_at_ms = 0;
    else if (turns_on)
        is_on = 1, off_at_ms = limit_ms ? k32_time_ms() + limit_ms : 0;
    is_unsaved |= restores;
    update();
    if (turns_on && off_at_ms && limit_ms <= tick_ms) { // the next tick would be late
        int32_t left_ms = off_at_ms - k32_time_ms();
        esp32_delay_ms(left_ms > 0 ? left_ms : 0);
        expire(off_at_ms);
        update();
    }
    return 0;
}

#ifndef HAS_NO_PIN
// Reads the common settings and the saved state. A light sets its brightness first.
static void start_output(void) {
    char digits[25];
    pin = number_setting("PIN_PIN", 0, 255);
    interval_ms = number_setting("DEVICE_INTERVAL_MS", 30000, 3600000);
    tick_ms = number_setting("DEVICE_TICK_MS", 0, 3600000);
    has_timeout = variable("DEVICE_ABI", digits, 1); // older nodes would trap
    is_active_low = choice_setting(SETTING_ACTIVE);
    is_on = bool_setting(SETTING_INITIAL);
    restores = bool_setting(SETTING_RESTORE);
    Text seconds = {digits, variable("CONFIG_MAX_ON_S", digits, sizeof digits)};
    max_on_ms = duration_ms(seconds);
    if (seconds.length && (!max_on_ms || is_on)) {
        out_length = 0;
        put("CONFIG_MAX_ON_S");
        put(" must be from 0.001 to 604800, with initial false");
        refuse_setting();
    }
    if (IS_DIMMABLE && !brightness)
        is_on = 0, brightness = 100;
    // Nodes that set no DEVICE_WIRING cannot save either, and would trap.
    if (is_misconfigured || !(restores || variable("DEVICE_WIRING", digits, 1)))
        return;
    uint32_t saved = k32_gpio_load(pin);
    if (saved >= NO_STATE) // or an error
        return;
    uint32_t is_own = (saved > 1) == IS_DIMMABLE;
    if (restores) {
        is_on = saved & is_own & !max_on_ms;
        if (IS_DIMMABLE && is_own)
            brightness = saved >> 1;
    }
    is_unsaved = !restores || saved != (uint32_t)(brightness << 1 | is_on);
}
#endif

// A request cannot make the next tick come sooner, so the control plane sets a short DEVICE_TICK_MS. Without
// it, the driver always asks for another tick.
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    uint64_t now_ms = k32_time_ms();
    if (expire(now_ms) || now_ms + tick_ms / 2 >= update_at_ms)
        update();
    return !tick_ms || (off_at_ms && off_at_ms <= now_ms + tick_ms);
}

#endif
