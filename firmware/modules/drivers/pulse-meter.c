// A rate and a total from pulses on a pin, such as those of an electricity or water meter.
#define HAS_ACTIONS
#define NO_CALIBRATION // pulses-per-unit is the calibration
#define HAS_LIVE_READINGS
#define ATTEMPTS 1 // a failure may mean lost pulses
#include "sensor.h"

// The first saves do not wait for save-s, nor do those after a quiet time.
enum { SAVE_BURST = 10, STOP_RETRY_MS = 200, MILLION = 1000000 };

// The values of the setting `unit`, and the factors from units per second to the unit of the rate.
enum { KWH, LITRES, CUBIC_METRES, COUNT };
static const uint32_t per_second[] = {3600000, 60, 3600, 60};

// Only a saved total is a reading, so that no restart makes it go back. Home Assistant would take that for a
// new meter, and count the whole total again.
static struct {
    double total;
    uint64_t unit;
} saved;
static uint8_t pin, active_level, unit, is_gas, is_loaded;
static uint32_t debounce_us, timeout_ms, save_ms, seen_count;
static uint64_t unsaved_pulses, seen_pulse_us, budget_full_ms;
static double pulses_per_unit, initial_total, hertz;

// The key of the rate or of the total, from the description's readings.
NOINLINE static void put_key(const char *before, int is_total) {
    Text readings = {readings_by_choice[unit], text_length(readings_by_choice[unit])};
    if (is_total)
        cut(&readings, ',');
    put(before);
    put_text(cut(&readings, ':'));
}

static double live_total(void) {
    return saved.total + unsaved_pulses / pulses_per_unit;
}

static void put_readings(void) {
    put_key("", 0);
    put_thousandths(":", thousandths(hertz * per_second[unit] / pulses_per_unit));
    put_key(",", 1);
    put_thousandths(":", thousandths(saved.total));
}

static void put_live_readings(void) {
    put_key("", 1);
    put_thousandths(":", thousandths(live_total()));
}

static void put_description(void) {
    put("\"readings\":{");
    put(readings_by_choice[unit]);
    put("}," CONTRACT_ACTIONS);
    if (is_gas) {
        put_key(",\"classes\":{", 1);
        put(":\"gas\"}");
    }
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
               : count == K32_ERR_IO ? "the pin changes too fast: check its wires"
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
        saved.total = initial_total;
    saved.unit = unit;
    is_loaded = length >= 0 || length == K32_ERR_NOENT || length == K32_ERR_TOOBIG;
    return is_loaded ? 0 : "the saved total cannot be read";
}

static const char too_often[] = "saved too often: try again later";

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
        const char *problem = save(live_total());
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
        return "send the action reset, with a total from 0 to 1e12";
    count_pulses(); // those so far are part of the new total
    saved.unit = unit;
    TRY(save(total));
    is_loaded = 1;
    publish();
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    static const uint8_t modes[] = {K32_GPIO_INPUT_PULLUP, K32_GPIO_INPUT_PULLDOWN, K32_GPIO_INPUT};
    pin = number_setting("PIN_PIN", 0, 255);
    active_level = choice_setting(SETTING_ACTIVE);
    unit = choice_setting(SETTING_UNIT);
    is_gas = choice_setting(SETTING_CLASS);
    if (variable("CONFIG_CLASS", out, 1) && (unit == KWH || unit == COUNT)) {
        out_length = 0;
        put("CONFIG_CLASS");
        put(" needs unit L or m3");
        refuse_setting();
    }
    initial_total = real_setting(SETTING_INITIAL);
    pulses_per_unit = real_setting(SETTING_PULSES_PER_UNIT);
    if (!pulses_per_unit)
        pulses_per_unit = unit == KWH ? 1000 : 1;
    debounce_us = thousandths(real_setting(SETTING_DEBOUNCE_MS));
    timeout_ms = thousandths(real_setting(SETTING_TIMEOUT_S));
    save_ms = thousandths(real_setting(SETTING_SAVE_S));
    const int32_t mode = modes[choice_setting(SETTING_PULL)];
    return is_misconfigured ? 1 : set_pin_mode(pin, mode);
}

// The node's write limit allows a further save every few seconds.
K32_EXPORT("k32_stop") int32_t k32_stop(void) {
    count_pulses();
    while (unsaved_pulses && is_loaded && save(live_total()) == too_often) {
        esp32_delay_ms(STOP_RETRY_MS);
        count_pulses();
    }
    return 0;
}
