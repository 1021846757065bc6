// The local time for a display. The setting utc-offsets is a time zone, as host/kube32/rules/zones.py writes
// it: the first offset, and for each change the time since the previous one and the new offset. All are
// quarter hours in hexadecimal.
#ifndef LOCAL_TIME_H
#define LOCAL_TIME_H

#include "json.h"

enum {
    QUARTER_S = 900,
    DAY_S = 86400,
    FIRST_QUARTER = 1704067200 / QUARTER_S, // 2024-01-01T00:00Z
    OFFSET_DIGITS = 2,
    GAP_DIGITS = 4,
};

static uint8_t has_zone;
static int8_t offset_quarters;

NOINLINE static uint32_t hex_at(uint32_t at, uint32_t count) {
    uint32_t value = 0;
    for (const char *digit = out + at; digit < out + at + count; digit++) {
        value = value * 16 + (*digit <= '9' ? *digit - '0' : *digit - 'a' + 10);
    }
    return value;
}

// Returns 0 if the setting is invalid.
static int check_zone(void) {
    const uint32_t length = variable(SETTING_UTC_OFFSETS, out, sizeof out);
    has_zone = length != 0;
    for (uint32_t at = 0; at < length; at++) {
        if (hex_at(at, 1) > 15) {
            return 0;
        }
    }
    return !has_zone || length % (GAP_DIGITS + OFFSET_DIGITS) == OFFSET_DIGITS;
}

// Overwrites `out`.
static void follow_zone(uint32_t quarter) {
    static uint32_t known_quarter;
    if (quarter == known_quarter) {
        return;
    }
    known_quarter = quarter;
    const uint32_t length = variable(SETTING_UTC_OFFSETS, out, sizeof out);
    uint32_t since = FIRST_QUARTER;
    for (uint32_t at = 0; at < length && since <= quarter; at += OFFSET_DIGITS + GAP_DIGITS) {
        offset_quarters = (int8_t)hex_at(at, OFFSET_DIGITS);
        since += hex_at(at + OFFSET_DIGITS, GAP_DIGITS);
    }
}

// Returns 0 for an unknown directive. The dates are right until 2100.
NOINLINE static int put_directive(char code, uint32_t seconds) {
    // Years start in March here, so that the leap day is their last. 1970 began 671 days after 1968-03-01.
    const uint32_t quarter_days = 4 * (seconds / DAY_S + 671) + 3;
    const uint32_t fifths_in_year = quarter_days % 1461 / 4 * 5 + 2;
    const uint32_t months = quarter_days / 1461 * 12 + fifths_in_year / 153 + 2;
    const uint32_t hour = seconds / 3600 % 24;
    uint32_t value = 0;
    if (code == 'a') {
        put_text((Text){&"ThuFriSatSunMonTueWed"[seconds / DAY_S % 7 * 3], 3});
        return 1;
    }
    if (code == 'p') {
        put(hour < 12 ? "AM" : "PM");
        return 1;
    }
    if (code == 'Y') {
        value = 1968 + months / 12;
    } else if (code == 'm') {
        value = months % 12 + 1;
    } else if (code == 'd') {
        value = fifths_in_year % 153 / 5 + 1;
    } else if (code == 'H') {
        value = hour;
    } else if (code == 'I') {
        value = (hour + 11) % 12 + 1;
    } else if (code == 'M') {
        value = seconds / 60 % 60;
    } else if (code == 'S') {
        value = seconds % 60;
    } else {
        return 0;
    }
    put_number(value < 10 ? "0" : "", value);
    return 1;
}

// Replaces `out` with the time, or with -- until the clock is set. Returns 0 if the format is invalid.
static int write_local_time(Text format) {
    const uint32_t utc = (uint64_t)k32_unix_time_ms() / 1000;
    follow_zone(utc / QUARTER_S);
    const uint32_t local = utc + QUARTER_S * offset_quarters;
    out_length = 0;
    for (uint32_t at = 0; at < format.length; at++) {
        if (format.at[at] != '%') {
            put_text((Text){format.at + at, 1});
        } else if (++at == format.length || !put_directive(format.at[at], local)) {
            return 0;
        }
    }
    if (!utc) {
        out_length = 0;
        put("--");
    }
    return 1;
}

#endif
