// A rate and a total from pulses on a pin, such as those of an electricity or water meter.
#define HAS_ACTIONS
#define NO_CALIBRATION // pulses-per-unit is the calibration
#include "sensor.h"

// The first saves do not wait for save-s, nor do those after a quiet time.
enum { SAVE_BURST = 10, MILLION = 1000000 };

// `per_second` converts units per second to the unit of the rate.
static const struct {
    const char *rate, *rate_unit, *total, *total_unit;
    uint32_t per_second;
} units[] = {
    {"power_w", "W", "energy_kwh", "kWh", 3600000},
    {"flow_lpm", "L/min", "volume_l", "L", 60},
    {"flow_m3h", "m³/h", "volume_m3", "m³", 3600},
    {"rate_per_min", "1/min", "total", "count", 60},
};

// Only a saved total is reported, so that no restart makes it go back. Home Assistant would take that for a
// new meter, and count the whole total again.
static struct {
    double total;
    uint64_t unit;
} saved;
static uint32_t pin, active_level, debounce_us, timeout_ms, save_ms, unit, is_loaded, seen_count;
static uint64_t unsaved_pulses, seen_pulse_us, budget_full_ms;
static double pulses_per_unit, hertz;

static void put_readings(void) {
    put("\"");
    put(units[unit].rate);
    put_thousandths("\":", thousandths(hertz * units[unit].per_second / pulses_per_unit));
    put(",\"");
    put(units[unit].total);
    put_thousandths("\":", thousandths(saved.total));
}

static void put_description(void) {
    put("\"readings\":{\"");
    put(units[unit].rate);
    put("\":\"");
    put(units[unit].rate_unit);
    put("\",\"");
    put(units[unit].total);
    put("\":\"");
    put(units[unit].total_unit);
    put("\"},\"actions\":[{\"action\":\"reset\",\"total\":\"number\"}]");
}

// The mean rate since the last pulse of the previous reading. While the next pulse is overdue, the rate can
// be at most that of a pulse which comes now.
static const char *count_pulses(void) {
    struct {
        uint64_t latest, previous, now;
    } us;
    const int32_t count = k32_pulse_count(pin, active_level, debounce_us, &us);
    if (count < 0)
        return count == K32_ERR_BUSY ? "all pulse counters are in use"
               : count == K32_ERR_IO ? "the pin changes too fast: check the wires and pull-up resistors"
                                     : "the node is out of memory";
    const int64_t timeout_us = (int64_t)timeout_ms * 1000, quiet_us = us.now - us.latest - debounce_us;
    uint32_t pulses = (count - seen_count) & INT32_MAX;
    unsaved_pulses += pulses;
    if (pulses) {
        if (!seen_pulse_us || (int64_t)(us.latest - seen_pulse_us) > timeout_us)
            pulses = 1, seen_pulse_us = us.previous;
        const int64_t span_us = us.latest - seen_pulse_us;
        hertz =
            seen_pulse_us && span_us > 0 && span_us <= timeout_us ? (double)pulses * MILLION / span_us : 0;
    }
    seen_count = count;
    seen_pulse_us = us.latest;
    if (hertz * quiet_us > MILLION || quiet_us > timeout_us)
        hertz = quiet_us > timeout_us ? 0 : (double)MILLION / quiet_us;
    return 0;
}

// The state of another driver or unit is not this total.
static const char *load(void) {
    const int32_t length = k32_state_load(&saved, sizeof saved);
    if (length != sizeof saved || saved.unit != unit)
        saved.total = 0;
    saved.unit = unit;
    is_loaded = length >= 0 || length == K32_ERR_NOENT || length == K32_ERR_TOOBIG;
    return is_loaded ? 0 : "the saved total cannot be read";
}

static const char too_often[] = "the total has been saved too often: try again later";

NOINLINE static const char *save(double total) {
    const double before = saved.total;
    saved.total = total;
    const int32_t result = k32_state_save(&saved, sizeof saved);
    if (result < 0) {
        saved.total = before;
        return result == K32_ERR_AGAIN ? too_often : "the total cannot be saved";
    }
    unsaved_pulses = 0;
    return 0;
}

static const char *measure(void) {
    TRY(count_pulses());
    if (!is_loaded)
        TRY(load());
    const uint64_t now_ms = k32_time_ms();
    if (unsaved_pulses && budget_full_ms <= now_ms + (uint64_t)(SAVE_BURST - 1) * save_ms) {
        const char *problem = save(saved.total + unsaved_pulses / pulses_per_unit);
        if (problem) // the next reading tries again
            return problem == too_often ? 0 : problem;
        budget_full_ms = (budget_full_ms > now_ms ? budget_full_ms : now_ms) + save_ms;
    }
    return 0;
}

static const char *act(Text body) {
    static const char *const keys[] = {"\"action\"", "\"total\"", 0};
    Text members[2] = {0};
    const int is_reset = read_members(body, keys, members) && text_is(members[0], "\"reset\"");
    const double total = members[1].at ? real_of(members[1]) : 0;
    if (!is_reset || !(total >= 0 && total <= 1e12))
        return "send the action reset, with an optional total from 0 to 1e12";
    count_pulses(); // those so far are part of the new total
    saved.unit = unit;
    TRY(save(total));
    is_loaded = 1;
    publish();
    return 0;
}

NOINLINE static double real_setting(const char *name, double fallback, uint32_t most) {
    const Text text = {out, variable(name, out, sizeof out)};
    const double value = text.length ? real_of(text) : fallback;
    if (value >= 0.001 && value <= most)
        return value;
    out_length = 0;
    put(name);
    put_number(" must be a number from 0.001 to ", most);
    return refuse_setting();
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    static const uint8_t modes[] = {K32_GPIO_INPUT_PULLUP, K32_GPIO_INPUT_PULLDOWN, K32_GPIO_INPUT};
    pin = number_setting("PIN_PIN", 0, 255);
    active_level = choice_setting("CONFIG_ACTIVE", "low|high");
    unit = choice_setting("CONFIG_UNIT", "kWh|L|m3|count");
    pulses_per_unit = real_setting("CONFIG_PULSES_PER_UNIT", unit ? 1 : 1000, MILLION);
    debounce_us = thousandths(real_setting("CONFIG_DEBOUNCE_MS", 1, K32_PULSE_MAX_FILTER_US / 1000));
    timeout_ms = thousandths(real_setting("CONFIG_TIMEOUT_S", 300, 86400));
    save_ms = thousandths(real_setting("CONFIG_SAVE_S", 60, 86400));
    const int32_t mode = modes[choice_setting("CONFIG_PULL", "up|down|none")];
    return is_misconfigured ? 1 : set_pin_mode(pin, mode);
}
