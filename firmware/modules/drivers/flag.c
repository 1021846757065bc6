// A switch without a pin, such as a holiday mode. The node keeps its state through power cuts.
#define HAS_ACTIONS
#define NO_CALIBRATION
#include "driver.h"

enum { LONGEST_S = 7 * 86400, FAILURE_RETRY_MS = 1000 };

static uint32_t interval_ms, is_on, is_loaded;
// What the node has saved, and what it should have. One byte, unlike the state of other drivers.
static enum __attribute__((packed)) { OFF, ON, NOTHING } saved = NOTHING, to_save = NOTHING;
// On the pod's clock. `off_at_ms` is 0 without a time limit.
static uint64_t off_at_ms, update_at_ms;

static const char unreadable[] = "the saved value cannot be read";

static void put_readings(void) {
    put(is_on ? "\"on\":true" : "\"on\":false");
}

// An error is not an empty store: `initial` could be the wrong state.
NOINLINE static void load(void) {
    const int32_t length = k32_state_load(&saved, sizeof saved);
    if (length == sizeof saved)
        is_on = saved == ON;
    else
        saved = NOTHING;
    to_save = saved;
    is_loaded = length >= 0 || length == K32_ERR_NOENT || length == K32_ERR_TOOBIG;
    failure = is_loaded ? 0 : unreadable;
}

// Saves the state and publishes it. A tick repeats whatever has failed, or has met the node's write limit.
NOINLINE static void update(void) {
    if (!is_loaded)
        load();
    const int32_t error = to_save != saved ? k32_state_save(&to_save, sizeof to_save) : 0;
    if (!error)
        saved = to_save;
    if (is_loaded)
        failure = error && error != K32_ERR_AGAIN ? "the value cannot be saved" : 0;
    update_at_ms = k32_time_ms() + (publish() ? RETRY_MS : error || failure ? FAILURE_RETRY_MS : interval_ms);
}

static const char *act(Text body) {
    static const char *const keys[] = {"\"action\"", "\"on\"", "\"for_s\"", 0};
    static const char usage[] = "send the action toggle, or set with on true or false";
    Text members[3] = {0};
    if (!read_members(body, keys, members))
        return usage;
    const int toggles = text_is(members[0], "\"toggle\"") && !members[1].at && !members[2].at;
    const int turns_on = toggles ? !is_on : text_is(members[1], "true");
    if (!toggles && !(text_is(members[0], "\"set\"") && (turns_on || text_is(members[1], "false"))))
        return usage;
    if (toggles && !is_loaded)
        return unreadable;
    const double seconds = real_of(members[2]);
    if (members[2].at && !(turns_on && seconds >= 0.001 && seconds <= LONGEST_S))
        return "for_s must be from 0.001 to 604800, with on true";
    is_on = turns_on, is_loaded = 1;
    off_at_ms = members[2].at ? k32_time_ms() + thousandths(seconds) : 0;
    to_save = is_on && !off_at_ms; // a restart cannot extend a time limit
    update();
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    interval_ms = number_setting("DEVICE_INTERVAL_MS", 30000, 3600000);
    is_on = bool_setting(SETTING_INITIAL);
    load();
    return is_misconfigured;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    const uint64_t now_ms = k32_time_ms();
    if (off_at_ms && now_ms >= off_at_ms)
        is_on = off_at_ms = update_at_ms = 0;
    if (now_ms >= update_at_ms)
        update();
    return 0;
}
