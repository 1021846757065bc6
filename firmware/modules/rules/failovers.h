// After a periodic checkpoint, the lost pod ran on. It may have completed or stopped whatever the checkpoint
// has under way, so a pod that resumes from there turns nothing on for that.
#ifndef FAILOVERS_H
#define FAILOVERS_H

#include "rules.h"

// From the restore until the next evaluation.
static uint8_t has_failed_over;

// The control plane names such a Checkpoint POD-periodic-SUFFIX.
static int is_restored_from_periodic(void) {
    Text rest = {inbox, variable(FLASH(CHECKPOINT_VARIABLE), inbox, MAX_PROGRAM_BYTES)};
    Text word = {inbox, 0};
    for (Text next = cut(&rest, '-'); rest.length; next = cut(&rest, '-'))
        word = next;
    return text_is(word, FLASH("periodic"));
}

// Call it before any Device is read. The reports then tell which timed commands still run.
static void begin_failover(void) {
    has_failed_over = 1;
    for (uint32_t device = 0; device < program.header.devices; device++)
        forget_timed_command(device);
}

// Turns off each output that the sequence has turned on, and would have toggled again.
static void undo_toggles(uint32_t index) {
    const Action *const first = first_action(index), *const wait = wait_of(index);
    for (uint32_t device = 0; device < program.header.devices; device++) {
        const int has_acted =
            has_action(first, wait, DO_TOGGLE, device) || has_action(first, wait, DO_ON, device);
        if (has_acted && has_action(wait, 0, DO_TOGGLE, device) && devices[device].is_on &&
            !override_left_ms(index, device))
            request_off((Command){index + 1, 0}, device, 0);
    }
}

// Whether each output that a rule turns on is known to be on.
static int has_outputs_on(uint32_t index) {
    for (const Action *action = first_action(index); action; action = next_action(action))
        if (kind_of(action) == DO_ON && !(devices[action->device].is_on && devices[action->device].has_level))
            return 0;
    return 1;
}

// Call it once each Device has been read.
NOINLINE static void complete_failover(void) {
    for (uint32_t i = 0; i < program.header.rules; i++) {
        RuleState *state = &rules[i];
        if (has_flag(i, RULE_HOLDS)) {
            // `until` may have been true meanwhile.
            if (!has_outputs_on(i) && truth_of(program.rules[i].when) != YES)
                state->is_latched = 0;
            continue;
        }
        undo_toggles(i);
        drop_sequence(i);
        // A `for` that may have ended begins as at a start.
        if (state->edge == TIMING && !is_within(state->since_ms - pause_ms, program.rules[i].for_ms))
            state->edge = WAITING, state->was_evaluated = 0;
    }
    has_failed_over = 0;
}

#endif
