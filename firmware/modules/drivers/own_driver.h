// The tick of a user's driver, whose part may fall silent and may have outputs. sensor.h includes this
// file.
#ifndef OWN_DRIVER_H
#define OWN_DRIVER_H

#include "expiry.h"
#include "idle.h"
#ifdef HAS_ANY_OUTPUT
#include "own_commands.h"
#include "own_description.h"
#include "own_settings.h"
#endif

// The result of measure() if the part has sent nothing. It becomes the failure after max-age-s.
static const char nothing_new[] = "no new reading has arrived: check the part, or raise max-age-s";

#ifdef HAS_NO_SENSOR
static const char *measure(void) {
    return 0;
}

static void put_readings(void) {}
#endif

static struct {
    int64_t due_at_ms, measured_at_ms;
    uint32_t interval_ms, max_age_ms, may_rest;
} sensing;

static int has_physical_reading(void) {
    out_length = 0;
    put_description();
    Text description = {out, out_length};
    cut(&description, '{');
    for (Text rest = cut(&description, '}'); rest.length;) {
        Text member = cut(&rest, ',');
        cut(&member, ':');
        cut(&member, '"');
        if (is_physical_unit(cut(&member, '"')))
            return 1;
    }
    return 0;
}

static void start_sensing(int64_t now_ms) {
    sensing.interval_ms = number_setting("DEVICE_INTERVAL_MS", 5000, 3600000);
    const double default_s = has_physical_reading() ? default_max_age_ms(sensing.interval_ms) / 1000.0 : 0;
    sensing.max_age_ms = 1000 * real_setting("CONFIG_MAX_AGE_S", default_s, 0, 604800);
    sensing.measured_at_ms = now_ms;
    sensing.may_rest = skips_ticks();
#ifndef HAS_ANY_OUTPUT
    // In two pieces, because `check` takes a setting whose whole name is in the module for one that works.
    out_length = 0;
    put("CONFIG_MAX_");
    put_text((Text){"ON_S", sizeof "ON_S"});
    if (variable(out, out + out_length, 1)) {
        out_length = 0;
        put("max-on-s limits nothing, because the driver declares no output");
        refuse_setting();
    }
#endif
    if (is_misconfigured)
        k32_exit(1);
}

static int can_expire(void) {
    return sensing.max_age_ms && (!failure || failure == no_reading);
}

// The time of the next measurement, or of the expiry of the readings if that is earlier.
static int64_t next_sensing_ms(void) {
    const int64_t due_ms = resume_at_ms ? resume_at_ms : sensing.due_at_ms;
    const int64_t expiry_ms = sensing.measured_at_ms + sensing.max_age_ms;
    return can_expire() && expiry_ms < due_ms ? expiry_ms : due_ms;
}

// Lets the node skip the early ticks in which nothing is due.
static void rest_driver(void) {
    enum { SHORTEST_REST_MS = 100, LONGEST_REST_MS = 3600000 };
    const int64_t now_ms = k32_time_ms(), due_ms = next_sensing_ms();
    if (due_ms < now_ms + SHORTEST_REST_MS)
        return;
    int32_t left_ms = due_ms - now_ms < LONGEST_REST_MS ? due_ms - now_ms : LONGEST_REST_MS;
#ifdef HAS_ANY_OUTPUT
    refresh_outputs(); // the node may have woken the driver for a change of its guards or of a claim
    limit_to_outputs(&left_ms, now_ms);
#endif
    k32_idle_until(now_ms + left_ms);
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    int32_t next = DONE;
#ifdef HAS_ANY_OUTPUT
    start_output();
    next = tick_outputs();
#endif
    const int64_t now_ms = k32_time_ms();
    if (!sensing.interval_ms)
        start_sensing(now_ms);
    if (now_ms >= (resume_at_ms ? resume_at_ms : sensing.due_at_ms)) {
        if (next == TICK_AGAIN && !resume_at_ms) // otherwise the node keeps the interval
            sensing.due_at_ms = now_ms + sensing.interval_ms;
        resume_at_ms = 0;
        const char *result = measure();
        if (result != nothing_new && take_result(result) == DONE && !result) {
            sensing.measured_at_ms = k32_time_ms();
#ifdef OUTPUT_ENTITIES
            observe_entities();
#endif
        }
    }
    if (can_expire() && now_ms - sensing.measured_at_ms >= sensing.max_age_ms) {
        failure = nothing_new;
        publish();
    }
    if (resume_at_ms)
        next = TICK_AGAIN;
    if (next == TICK_AGAIN && sensing.may_rest)
        rest_driver();
    return next;
}

#ifdef HAS_ANY_OUTPUT
// Saves what `restore` needs, if the node's write limit has delayed that.
static inline void save_outputs(void) {
    save_parts();
    if (HAS_FEATURES && output_features.is_unsaved)
        write_features();
}

// A driver that exports k32_stop itself defines HAS_OWN_STOP, and calls save_outputs there.
#ifndef HAS_OWN_STOP
K32_EXPORT("k32_stop") int32_t k32_stop(void) {
    save_outputs();
    return 0;
}
#endif
#endif

#endif
