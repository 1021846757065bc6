// A switch without a pin, such as a holiday mode. The node keeps its state through power cuts.
#define HAS_NO_PIN
#define IS_DIMMABLE 0
#define USAGE "send the action toggle, or set with on true or false"
#include "output.h"

// `saved` is the state that a restart would give. It is one byte, unlike the state of other drivers.
static uint8_t saved, is_loaded;
static uint32_t usual_interval_ms;

// An error is not an empty store: `initial` could be the wrong state. A command since the start outranks
// both.
NOINLINE static void load(void) {
    uint8_t found;
    const int32_t length = k32_state_load(&found, sizeof found);
    if (length == sizeof found)
        saved = found != 0;
    if (main_output.wish.cause <= REASON_RESTORED) {
        start_wish(&main_output, saved, length == sizeof found ? REASON_RESTORED : REASON_START);
        read_guards(&main_output);
    }
    is_loaded = length >= 0 || length == K32_ERR_NOENT || length == K32_ERR_TOOBIG;
    failure = is_loaded ? 0 : "the saved value cannot be read";
}

// In place of a pin, it writes the saved state. A flag with a time limit is saved as off, like any output.
static void drive(void) {
    if (!is_loaded)
        load();
    if (!is_loaded)
        return;
    const uint8_t wanted = is_lasting(&main_output);
    const int32_t error = wanted != saved ? k32_state_save(&wanted, sizeof wanted) : 0;
    if (!error)
        saved = wanted;
    failure = error && error != K32_ERR_AGAIN ? "the value cannot be saved" : 0;
    interval_ms = error ? FAILURE_RETRY_MS : usual_interval_ms; // the node limits how often it writes
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    usual_interval_ms = number_setting("DEVICE_INTERVAL_MS", 30000, 3600000);
    tick_ms = number_setting("DEVICE_TICK_MS", 0, 3600000);
    class_index = choice_setting(SETTING_CLASS);
    saved = bool_setting(SETTING_INITIAL);
    load();
    return is_misconfigured;
}

// Saves a state that the node's write limit has delayed.
K32_EXPORT("k32_stop") int32_t k32_stop(void) {
    drive();
    return 0;
}
