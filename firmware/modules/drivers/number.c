// A number that users and rules set, such as a setpoint. The node keeps it through power cuts.
#define HAS_ACTIONS
#define NO_CALIBRATION
#include "driver.h"

enum { LARGEST = 1000000, UNIT_BYTES = 15, SAVE_RETRY_MS = 1000 };

// In thousandths.
static int32_t least, most, step, value;
static uint32_t interval_ms, is_loaded, was_set, is_unsaved;
static uint64_t update_at_ms;
static char unit[UNIT_BYTES + 2];

static void put_readings(void) {
    put_thousandths("\"value\":", value);
}

static void put_description(void) {
    put("\"readings\":{\"value\":\"");
    put(unit);
    put("\"}," CONTRACT_ACTIONS);
    put_thousandths(",\"ranges\":{\"value\":{\"min\":", least);
    put_thousandths(",\"max\":", most);
    put_thousandths(",\"step\":", step);
    put("}}");
}

NOINLINE static int32_t clamped(int64_t wanted) {
    return wanted < least ? least : wanted > most ? most : wanted;
}

static const char unreadable[] = "the saved value cannot be read";

// An error is not an empty store: `initial` would be the wrong value. Another driver's state has another
// length.
NOINLINE static void load(void) {
    int32_t saved;
    const int32_t length = k32_state_load(&saved, sizeof saved);
    if (length == sizeof saved)
        value = clamped(saved);
    is_loaded = length >= 0 || length == K32_ERR_NOENT || length == K32_ERR_TOOBIG;
    failure = is_loaded ? 0 : unreadable;
}

// Saves the value and publishes it. A tick repeats whatever has failed, or has met the node's write limit.
NOINLINE static void update(void) {
    if (!is_loaded)
        load();
    const int32_t error = is_unsaved ? k32_state_save(&value, sizeof value) : 0;
    is_unsaved = error != 0;
    if (is_loaded)
        failure = error && error != K32_ERR_AGAIN ? "the value cannot be saved" : 0;
    update_at_ms = k32_time_ms() + (publish() ? RETRY_MS : error || failure ? SAVE_RETRY_MS : interval_ms);
}

static const char *range_rule(void) {
    static char rule[56];
    out_length = 0;
    put_thousandths("the value must be from ", least);
    put_thousandths(" to ", most);
    while (out_length--)
        rule[out_length] = out[out_length];
    return rule;
}

// The body is an action, or only the number.
static const char *act(Text body) {
    static const char *const keys[] = {"\"action\"", "\"value\"", 0};
    Text members[2] = {0};
    trim(&body);
    const int is_object = read_members(body, keys, members), adds = text_is(members[0], "\"add\"");
    const double sent = real_of(is_object && (adds || text_is(members[0], "\"set\"")) ? members[1] : body);
    if (sent != sent)
        return "send the action set or add, with a number as value";
    // Beyond this amount, any sum or value is outside the range.
    int64_t wanted = thousandths(__builtin_fabs(sent) < 3 * LARGEST ? __builtin_fabs(sent) : 3 * LARGEST);
    if (adds) { // the amount is rounded without its sign, so that both directions are alike
        wanted = (wanted + step / 2) / step * step;
        if (!wanted && sent)
            return "the amount is less than half a step";
        if (!is_loaded)
            return unreadable;
    }
    wanted = (adds ? value : 0) + (sent < 0 ? -wanted : wanted);
    if (!adds && wanted != clamped(wanted))
        return range_rule();
    const int32_t rounded =
        wanted >= most ? most : clamped(least + (wanted - least + step / 2) / step * step);
    is_unsaved |= rounded != value || !was_set; // a rule may repeat its command
    value = rounded, was_set = is_loaded = 1;
    update();
    return 0;
}

NOINLINE static void require(int is_valid, const char *name, const char *rule) {
    if (is_valid || is_misconfigured)
        return;
    out_length = 0;
    put(name);
    put(" must ");
    put(rule);
    refuse_setting();
}

NOINLINE static int32_t decimal_setting(const char *name, int32_t fallback) {
    const Text text = {out, variable(name, out, sizeof out)};
    const double found = text.length ? real_of(text) : fallback / 1000.0;
    const int is_valid =
        __builtin_fabs(found) <= LARGEST && __builtin_fabs(thousandths(found) - found * 1000) < 1e-4;
    require(is_valid, name, "be a number from -1000000 to 1000000, with at most three decimals");
    return is_valid ? thousandths(found) : fallback;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    interval_ms = number_setting("DEVICE_INTERVAL_MS", 30000, 3600000);
    least = decimal_setting("CONFIG_MIN", 0);
    most = decimal_setting("CONFIG_MAX", 100000);
    step = decimal_setting("CONFIG_STEP", 1000);
    value = decimal_setting("CONFIG_INITIAL", least);
    require(least < most, "CONFIG_MIN", "be below max");
    require(step > 0, "CONFIG_STEP", "be above 0");
    require(value == clamped(value), "CONFIG_INITIAL", "be from min to max");
    const uint32_t length = variable("CONFIG_UNIT", unit, UNIT_BYTES + 1);
    for (uint32_t i = 0; i < length; i++)
        require(i < UNIT_BYTES && (uint8_t)unit[i] >= ' ' && unit[i] != '"' && unit[i] != '\\', "CONFIG_UNIT",
                "have at most 15 bytes, and no quote or backslash");
    load();
    return is_misconfigured;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    if ((uint64_t)k32_time_ms() >= update_at_ms)
        update();
    rest_until(update_at_ms);
    return 0;
}

// The node's write limit allows a further save every few seconds.
K32_EXPORT("k32_stop") int32_t k32_stop(void) {
    while (is_unsaved && k32_state_save(&value, sizeof value) == K32_ERR_AGAIN)
        esp32_delay_ms(RETRY_MS);
    return 0;
}
