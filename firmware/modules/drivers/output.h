// Connects output_logic.h to the pin of a built-in driver, and to the number that the node saves with it.
#ifndef OUTPUT_H
#define OUTPUT_H

#define HAS_ACTIONS
#define HAS_CONTROL
#define NO_CALIBRATION
#ifdef SETTING_CLASS
#define HAS_OWN_DESCRIPTION
#endif
#include "output_text.h"

// A driver defines IS_DIMMABLE, its USAGE, and this function, which sets the pin and `failure`.
static void drive(void);

static OutputState main_output;
static uint32_t interval_ms;
static uint8_t pin, is_active_low;

#if IS_DIMMABLE
#include "fade.h"
#define MAIN_KEYS "\"action\"", "\"on\"", "\"for_s\"", "\"rule\"", "\"brightness_pct\"", "\"over_s\""
enum { MAIN_MEMBER_COUNT = MEMBER_OVER_S + 1 };
#define take_main_command take_fading_command
#define tick_main_output tick_fading_output
#else
#define MAIN_KEYS "\"action\"", "\"on\"", "\"for_s\"", "\"rule\""
enum { MAIN_MEMBER_COUNT = MEMBER_COUNT };
#define take_main_command(members) take_command(&main_output, members)
#define tick_main_output() tick_output(&main_output)
#endif

static void put_control(void) {
    put_control_of(&main_output);
#if IS_DIMMABLE
    put_fade();
#endif
}

// With HAS_OWN_MEMBERS, the driver defines put_readings and act.
#ifndef HAS_OWN_MEMBERS
static void put_readings(void) {
    put_level(&main_output);
}
#endif

#ifdef SETTING_CLASS
// The index of the setting `class`. The first is a plain switch.
static uint8_t class_index;

static void put_description(void) {
    put(CONTRACT_DESCRIPTION);
    if (class_index) {
        put_variable(",\"entities\":{\"on\":{\"type\":\"", "CONFIG_CLASS");
        put("\"}}");
    }
}
#endif

// A tick repeats whatever has failed.
static uint32_t carry_out(OutputState *output, uint64_t now_ms) {
    uint64_t off_at_ms = output->off_at_ms;
#if IS_DIMMABLE
    follow_fade(now_ms);
    if (!output->is_on)
        off_at_ms = dark_at_ms();
#endif
    // The node ends the time limit even if this pod no longer runs.
    k32_gpio_timeout(pin, is_active_low, off_at_ms ? off_at_ms - now_ms : 0);
    drive();
    if (output->is_unsaved)
        output->is_unsaved = k32_gpio_save(pin, state_to_save(output)) < 0;
    if (output->is_unsaved)
        failure = "the state cannot be saved";
    return publish() ? RETRY_MS : failure ? FAILURE_RETRY_MS : interval_ms;
}

// Sets the level after take_main_command, or turns the output off at once if a refused command asks for
// "off".
static const char *conclude(Text *members, const char *refusal) {
#if IS_DIMMABLE
    members[MEMBER_OVER_S].at = 0;
#endif
    if (!refusal || (reduce_to_off(members) && !take_main_command(members)))
        finish_command(&main_output);
    return refusal;
}

#ifndef HAS_OWN_MEMBERS
static const char *act(Text body) {
    static const char *const keys[] = {MAIN_KEYS, 0};
    Text members[MAIN_MEMBER_COUNT] = {0};
    return conclude(members, read_members(body, keys, members) ? take_main_command(members) : USAGE);
}
#endif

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
    if (!is_misconfigured)
        restore_state(&main_output, k32_gpio_load(pin));
}
#endif

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    return tick_main_output();
}

#endif
