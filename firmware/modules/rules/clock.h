// Local time in minutes since 1970, and the times of day that have just been reached.
#ifndef CLOCK_H
#define CLOCK_H

#include "state.h"

// A greater step of the wall clock skips the times in between, or repeats them.
enum { MAX_STEP_MINUTES = 5, DAY_MINUTES = 1440 };

// All are 0 without a clock. The local minutes after `previous_minute`, up to `minute`, are new.
static uint32_t utc_minute, minute, previous_minute;

// The wall clock minus the pod clock, or 0 without a wall clock.
static int64_t clock_offset_ms;

// Never goes back: during the hour that autumn repeats, it stays at that hour's last minute.
static uint32_t local_minute(uint32_t utc) {
    uint32_t change_at = ZONE_START_MINUTE, reached = 0;
    int32_t offset = program.header.offset;
    for (const Change *change = program.changes; change < program.changes + program.header.changes;
         change++) {
        change_at += 15 * (change->after[0] | change->after[1] << 8);
        if (change_at > utc)
            break;
        reached = change_at - 1 + 15 * offset;
        offset = change->offset;
    }
    uint32_t local = utc + 15 * offset;
    return local > reached ? local : reached;
}

// The minute in which the clock appears is not new: its rules may have fired before a restart.
static void advance_clock(void) {
    uint32_t utc = (uint64_t)k32_unix_time_ms() / 60000;
    int32_t step = utc - utc_minute;
    previous_minute = minute;
    if (!utc) {
        utc_minute = minute = previous_minute = 0;
    } else if (step > 0 || step < -MAX_STEP_MINUTES) {
        minute = local_minute(utc);
        if (!utc_minute || step < 0 || step > MAX_STEP_MINUTES)
            previous_minute = local_minute(utc - !!utc_minute);
        utc_minute = utc;
    }
}

static int is_day_of(const Term *term, uint32_t day) {
    return term->days >> (day + 3) % 7 & 1; // 1970 began on a Thursday
}

// Whether a start of a time term, on one of its days, is less than `minutes` ago.
static int started_within(const Term *term, uint32_t minutes) {
    const uint32_t since_start = minute - ((uint32_t)term->value >> 16);
    for (uint32_t days = 0; days < 7 && since_start % DAY_MINUTES + days * DAY_MINUTES < minutes; days++)
        if (is_day_of(term, since_start / DAY_MINUTES - days))
            return 1;
    return 0;
}

// The minutes from the last start of a period to its end. If a change of the offset has skipped the whole
// period, it runs for its length from that change.
NOINLINE static uint32_t length_of_period(const Term *term) {
    enum { MAX_SKIPPED_MINUTES = 120 };
    const uint32_t length = (uint32_t)term->value & 0xffff;
    const uint32_t age = (minute - ((uint32_t)term->value >> 16)) % DAY_MINUTES, start = minute - age;
    if (age < length || age >= length + MAX_SKIPPED_MINUTES)
        return length;
    uint32_t change_at = ZONE_START_MINUTE;
    int32_t offset = program.header.offset;
    for (const Change *change = program.changes; change < program.changes + program.header.changes;
         change++) {
        change_at += 15 * (change->after[0] | change->after[1] << 8);
        const uint32_t skipped_until = change_at + 15 * change->offset;
        if (start >= change_at + 15 * offset && start + length <= skipped_until)
            return skipped_until - start + length;
        offset = change->offset;
    }
    return length;
}

#endif
