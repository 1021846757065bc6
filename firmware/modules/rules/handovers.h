// A handover is the moment in which one output has turned off, and the next is not yet read as on. This file
// tracks the levels before and after it, so that conditions.h can hide it from the rules that follow both.
// Each set of levels has a bit for each reading.
#ifndef HANDOVERS_H
#define HANDOVERS_H

#include "sequences.h"

// A driver's time limit can end this much before a wait of the same length: the boards' clocks differ, and
// each earlier wait has ended up to a tick late.
enum { MAX_LEAD_MS = 1000 };

// The levels that were on before the handover, and those that a step of this evaluation is about to turn on.
static uint32_t settled_levels, expected_levels;
// The levels that `value_of` reports as on.
static uint32_t assumed_on;
// Whether a condition in this evaluation has kept its truth because of a handover.
static uint8_t has_bridged;

static int64_t value_of(uint32_t reading) {
    return assumed_on >> reading & 1 && !values[reading] ? 1000 : values[reading];
}

static uint32_t rising_levels(void) {
    return expected_levels | unread_levels;
}

NOINLINE static uint32_t levels_read_as(int64_t value) {
    uint32_t found = 0;
    for (uint32_t i = 0; i < program.header.readings; i++)
        if (program.readings[i].kind >= READING_LEVEL && values[i] == value)
            found |= 1u << i;
    return found;
}

// Notes the outputs that the actions up to the next wait may turn on.
NOINLINE static void expect_step(const Action *action) {
    for (; action && kind_of(action) != DO_WAIT; action = next_action(action))
        if ((kind_of(action) == DO_ON || kind_of(action) == DO_TOGGLE) && devices[action->device].has_level)
            expected_levels |= levels_of(action->device);
}

// Whether the driver's time limit has just ended an "on" that was meant to last until the end of this wait.
static int has_step_ended(uint32_t index, const Action *wait) {
    const uint32_t fallen = settled_levels & levels_read_as(0), end_ms = waited_ms(index, next_action(wait));
    for (const Action *action = first_action(index); action && action != wait; action = next_action(action)) {
        if (kind_of(action) != DO_ON || waited_ms(index, action) + action->value != end_ms)
            continue;
        const Observed *seen = &devices[action->device];
        const uint32_t mode = sent[action->device].mode;
        const int was_turned_off = (mode != LEAVE && mode != TIMED) || seen->is_blocked ||
                                   (seen->is_manual && !has_flag(index, RULE_MANUAL));
        if (fallen & levels_of(action->device) && !was_turned_off)
            return 1;
    }
    return 0;
}

// Finds the steps that follow a wait in this evaluation. A wait ends together with the "on" that it
// accompanies.
static void begin_handovers(void) {
    has_bridged = 0;
    for (uint32_t index = 0; index < program.header.rules; index++) {
        const Action *wait = wait_of(index);
        if (!wait || !is_due(rules[index].at_ms + wait->value - MAX_LEAD_MS))
            continue;
        if (!is_due(rules[index].at_ms + wait->value) && has_step_ended(index, wait))
            set_time(&rules[index], now_ms - wait->value);
        if (is_due(rules[index].at_ms + wait->value))
            expect_step(next_action(wait));
    }
}

// Returns whether a condition may have counted on an "on" that did not come.
static int end_handovers(void) {
    const int has_failed = has_bridged && expected_levels & ~unread_levels;
    expected_levels = 0;
    if (!has_failed)
        settled_levels = (unread_levels ? settled_levels : 0) | levels_read_as(1000);
    return has_failed;
}

#endif
