// An evaluation that changes no state would do the same again, until something is read or a time that it has
// asked about has come. Until then, the rules need no tick.
#ifndef REST_H
#define REST_H

#include "rules.h"

// An evaluation also keeps old times from wrapping.
enum { LONGEST_REST_MS = 600000 };

// Until this time no evaluation is needed, if `is_settled`.
static uint32_t settled_until_ms;
static uint8_t is_settled;

NOINLINE static uint32_t add_to_sum(uint32_t sum, const void *table, uint32_t bytes) {
    for (const char *at = table, *const end = at + bytes; at < end; at += sizeof sum) {
        uint32_t word;
        __builtin_memcpy(&word, at, sizeof word);
        sum = (__builtin_rotateleft32(sum, 13) ^ word) * 2654435761u;
    }
    return sum;
}

// Of all that one evaluation leaves for the next, except for the minute.
NOINLINE static uint32_t sum_of_state(void) {
    const uint32_t count = program.header.devices;
    uint32_t sum = 5 * settled_levels + 7 * unread_levels + releases_due_at_ms;
    sum = add_to_sum(sum, rules, program.header.rules * sizeof *rules);
    sum = add_to_sum(sum, values, program.header.readings * sizeof *values);
    sum = add_to_sum(sum, devices, count * sizeof *devices);
    sum = add_to_sum(sum, sent, count * sizeof *sent);
    sum = add_to_sum(sum, requests, count * sizeof *requests);
    return add_to_sum(sum, decisions, count * sizeof *decisions);
}

// Evaluates the rules, and finds out for how long the result stands.
NOINLINE static void evaluate_and_settle(void) {
    enum { MINUTE_MS = 60000 };
    if (!skips_ticks()) {
        evaluate();
        is_settled = 0;
        return;
    }
    const uint32_t sum = sum_of_state();
    nearest_ms = LONGEST_REST_MS;
    if (program.header.uses_clock)
        nearest_ms = MINUTE_MS - 1 - (uint64_t)k32_unix_time_ms() % MINUTE_MS;
    has_new_moment = 0;
    evaluate();
    settled_until_ms = now_ms + nearest_ms;
    is_settled = !has_new_moment && sum == sum_of_state();
}

#endif
