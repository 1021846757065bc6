// Sunrise and sunset, from the low-precision formulas for the sun of the Astronomical Almanac.
// Angles are in degrees, and times in minutes since 1970.
#ifndef SUN_H
#define SUN_H

#include "clock.h"

enum {
    NOON_MINUTE = DAY_MINUTES / 2,
    J2000_MINUTE = 15778800,
    // With its offsets, a period can last into the second day after its own, or begin on the day before.
    DAYS_BEFORE = 2,
    KNOWN_DAYS = DAYS_BEFORE + 3,
};

// `minute` counts from the local midnight of its day. Without a sunrise or sunset, it is that of the solar
// noon in a polar night, and that of the solar midnight in a polar day.
typedef struct {
    int16_t minute : 14;
    uint16_t happens : 1;
} SunEvent;

static struct {
    uint32_t first_day, program_id;
    SunEvent events[KNOWN_DAYS][2];
} sun;

NOINLINE static double sine(double degrees) {
    const double turns = degrees / 360;
    const double radians = (turns - __builtin_rint(turns)) * 6.283185307179586;
    double factor = 1;
    for (int32_t power = 15; power > 1; power -= 2) {
        factor = 1 - factor * radians * radians / (power * (power - 1));
    }
    return factor * radians;
}

static double cosine(double degrees) {
    return sine(degrees + 90);
}

static double latitude(void) {
    return (int16_t)((uint32_t)program.terms->value >> 16) / 100.0;
}

static double longitude(void) {
    return (int16_t)program.terms->value / 100.0;
}

static double mean_longitude(uint32_t utc) {
    return 280.460 + 0.9856474 / DAY_MINUTES * ((double)utc - J2000_MINUTE);
}

NOINLINE static double ecliptic_longitude(uint32_t utc) {
    const double anomaly = 357.528 + 0.9856003 / DAY_MINUTES * ((double)utc - J2000_MINUTE);
    return mean_longitude(utc) + 1.915 * sine(anomaly) + 0.020 * sine(2 * anomaly);
}

// Whether its upper edge is visible in the middle of this minute, so that an event is rounded.
NOINLINE static int is_sun_up(uint32_t utc) {
    const double sine_of_tilt = 0.39772, cosine_of_tilt = 0.91751;
    const double sine_of_horizon = -0.01454; // 50 minutes of arc, for refraction and the sun's radius
    const double position = ecliptic_longitude(utc);
    const double sidereal = mean_longitude(utc) + 180 + (utc % DAY_MINUTES + 0.5) / 4 + longitude();
    const double to_pole = sine_of_tilt * sine(position);
    const double to_meridian =
        cosine(sidereal) * cosine(position) + sine(sidereal) * cosine_of_tilt * sine(position);
    return sine(latitude()) * to_pole + cosine(latitude()) * to_meridian > sine_of_horizon;
}

// Corrects a mean noon or midnight by the equation of time.
NOINLINE static uint32_t apparent(uint32_t utc) {
    const double position = ecliptic_longitude(utc);
    const double lag = position - mean_longitude(utc) - 2.466 * sine(2 * position);
    return utc + (int32_t)(4 * lag);
}

static SunEvent find_event(uint32_t day, int is_sunrise) {
    const uint32_t midnight = day * DAY_MINUTES - 15 * program.header.offset;
    // Near the date line, a zone can be a whole day from its longitude.
    const uint32_t noon_in_zone =
        2 * DAY_MINUTES + NOON_MINUTE + 15 * program.header.offset - (int32_t)(4 * longitude());
    const uint32_t start = midnight + noon_in_zone % DAY_MINUTES - (is_sunrise ? NOON_MINUTE : 0);
    uint32_t before = apparent(start);
    uint32_t after = apparent(start + NOON_MINUTE);
    const int is_past = is_sun_up(before) == is_sunrise;
    const int happens = !is_past && is_sun_up(after) == is_sunrise;
    while (happens && after - before > 1) {
        const uint32_t middle = before + (after - before) / 2;
        if (is_sun_up(middle) == is_sunrise) {
            after = middle;
        } else {
            before = middle;
        }
    }
    return (SunEvent){(int16_t)(local_minute(is_past ? before : after) - day * DAY_MINUTES), happens};
}

static void follow_sun(void) {
    const uint32_t first_day = minute / DAY_MINUTES - DAYS_BEFORE;
    if (first_day == sun.first_day && program.header.id == sun.program_id) {
        return;
    }
    sun.first_day = first_day;
    sun.program_id = program.header.id;
    for (uint32_t i = 0; i < 2 * KNOWN_DAYS; i++) {
        sun.events[i / 2][i % 2] = find_event(first_day + i / 2, i % 2 == 0);
    }
}

static SunEvent event_of(uint32_t day, uint32_t anchor) {
    return anchor == FROM_MIDNIGHT ? (SunEvent){0, 1} : sun.events[day][anchor == FROM_SUNSET];
}

// Whether a term with OP_SUN_AT has just been reached, or one with OP_SUN_BETWEEN holds.
NOINLINE static int sun_term_holds(const Term *term) {
    follow_sun();
    const uint32_t is_overnight = (term->left & ENDS_NEXT_DAY) != 0;
    for (uint32_t day = 0; day < KNOWN_DAYS - 1; day++) {
        const SunEvent first = event_of(day, term->left & ANCHOR_MASK);
        const SunEvent last = event_of(day + is_overnight, term->left >> ANCHOR_BITS & ANCHOR_MASK);
        const uint32_t midnight = (sun.first_day + day) * DAY_MINUTES;
        const uint32_t start = midnight + first.minute + (int16_t)((uint32_t)term->value >> 16);
        const uint32_t end = midnight + is_overnight * DAY_MINUTES + last.minute + (int16_t)term->value;
        const int is_new = first.happens && start > previous_minute;
        const int is_current = (term->op & TERM_OP) == OP_SUN_AT ? is_new : minute < end;
        if (start <= minute && is_current && is_day_of(term, sun.first_day + day)) {
            return 1;
        }
    }
    return 0;
}

#endif
