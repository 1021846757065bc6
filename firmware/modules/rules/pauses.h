// A thaw, a restore, a restart and an edit are all pauses: no rule is evaluated until each Device has been
// read again. The pod clock stops during a pause, so its length comes from the drivers' clocks or the wall
// clock.
#ifndef PAUSES_H
#define PAUSES_H

#include "clock.h"
#include "verdicts.h"

enum {
    // After a longer pause, events are stale, and a snapshot may be a checkpoint whose successor has acted.
    MAX_MIGRATION_MS = 3000,
    // After a longer pause, the rest of a sequence would come as a surprise.
    MAX_SEQUENCE_PAUSE_MS = 300000,
    // No timer lasts as long, and the pod clock does not wrap in this time.
    MAX_AGE_MS = 10 * 86400000,
};

// The length of the pause that is ending. It is an estimate if a step of the wall clock could explain it, or
// if there is no wall clock.
static uint32_t pause_ms;
static uint8_t is_resuming, is_estimate;
// The local minute in which a long pause began, until its missed times have been made up for. Otherwise 0.
static uint32_t minute_of_pause;

NOINLINE static void begin_resuming(int64_t length_ms, int is_estimated) {
    if (length_ms > pause_ms)
        pause_ms = length_ms < MAX_AGE_MS ? length_ms : MAX_AGE_MS, is_estimate = is_estimated;
    is_resuming = 1;
    releases_due_at_ms = now_ms;
    for (Observed *state = devices; state < devices + MAX_DEVICES; state++)
        state->was_tried = 0, state->poll_at_ms = now_ms;
}

// A driver's clock has advanced by this much more than the pod's.
static void measure_pause(int64_t length_ms) {
    if (is_estimate)
        pause_ms = is_estimate = 0;
    if (length_ms > MAX_MIGRATION_MS && length_ms > (int64_t)pause_ms + MAX_MIGRATION_MS)
        begin_resuming(length_ms, 0);
}

// The alternatives of `when` that fire if they are already true.
static uint32_t armed_at_start(uint32_t index) {
    return has_flag(index, RULE_FIRES_AT_START) ? ~event_alternatives(&program, program.rules[index].when)
                                                : 0;
}

// Forgets the events of a long pause, and lets time limits count it. `for` and `wait` resume where they were.
static void forget_stale_events(void) {
    minute_of_pause = minute_of_pause ? minute_of_pause : minute;
    utc_minute = 0;
    for (uint32_t device = 0; device < program.header.devices; device++) {
        Observed *state = &devices[device];
        state->new_presses = 0;
        state->has_presses &= state->is_available;
        state->has_uptime &= state->has_level;
        state->was_read &= state->is_available;
        sent[device].renew_at_ms -= pause_ms;
        age_requests(device, pause_ms);
    }
    for (uint32_t i = 0; i < program.header.rules; i++) {
        RuleState *state = &rules[i];
        state->armed &= armed_at_start(i);
        if (state->is_paused)
            continue;
        if (state->is_old)
            state->at_s -= pause_ms / 1000;
        else if (!state->progress || has_flag(i, RULE_HOLDS) || pause_ms > MAX_SEQUENCE_PAUSE_MS)
            state->at_ms -= pause_ms;
    }
}

#endif
