// A number that users and rules set, such as a setpoint. The node keeps it through power cuts.
#define HAS_ACTIONS
#define NO_CALIBRATION
#include "driver.h"

enum { LARGEST = 1000000, UNIT_BYTES = 15, SAVE_RETRY_MS = 1000 };

// In thousandths.
static int32_t least, most, step, value;
static uint32_t interval_ms, was_set, is_unsaved;
static uint64_t update_at_ms;
static char unit[UNIT_BYTES + 2];

static void put_readings(void) {
    put_thousandths("\"value\":", value);
}

static void put_description(void) {
    put("\"readings\":{\"value\":\"");
    put(unit);
    put("\"},\"actions\":[{\"action\":\"set\",\"value\":\"number\"}]");
    put_thousandths(",\"ranges\":{\"value\":{\"min\":", least);
    put_thousandths(",\"max\":", most);
    put_thousandths(",\"step\":", step);
    put("}}");
}

// Saves the value and publishes it. A tick repeats whatever has failed, or has met the node's write limit.
NOINLINE static void update(void) {
    const int32_t error = is_unsaved ? k32_state_save(&value, sizeof value) : 0;
    is_unsaved = error != 0;
    failure = error && error != K32_ERR_AGAIN ? "the value cannot be saved" : 0;
    update_at_ms = k32_time_ms() + (publish() ? RETRY_MS : error ? SAVE_RETRY_MS : interval_ms);
}

NOINLINE static int32_t clamped(int64_t wanted) {
    return wanted < least ? least : wanted > most ? most : wanted;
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
    const int is_action = read_members(body, keys, members) && text_is(members[0], "\"set\"");
    const double wanted = real_of(is_action ? members[1] : body);
    if (wanted != wanted)
        return "send the action set, with a number as value";
    if (__builtin_fabs(wanted) > LARGEST || thousandths(wanted) != clamped(thousandths(wanted)))
        return range_rule();
    const int64_t steps = (thousandths(wanted) - least + step / 2) / step;
    const int32_t rounded = thousandths(wanted) == most ? most : clamped(least + steps * step);
    is_unsaved |= rounded != value || !was_set; // a rule may repeat its command
    value = rounded, was_set = 1;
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
    int32_t saved;
    if (k32_state_load(&saved, sizeof saved) == sizeof saved)
        value = clamped(saved);
    failure = 0;
    return is_misconfigured;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    if ((uint64_t)k32_time_ms() >= update_at_ms)
        update();
    return 0;
}
