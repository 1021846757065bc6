// The state of a sequence: where it is, whether it runs, and when it began.
#ifndef SEQUENCES_H
#define SEQUENCES_H

#include "decisions.h"
#include "pauses.h"

// The sum of the waits that a sequence has completed.
NOINLINE static uint32_t waited_ms(uint32_t index, const Action *end) {
    uint32_t sum = 0;
    for (const Action *action = first_action(index); action && action != end; action = next_action(action))
        sum += kind_of(action) == DO_WAIT ? action->value : 0;
    return sum;
}

// The wait that a sequence is in, or 0.
NOINLINE static const Action *wait_of(uint32_t index) {
    const uint32_t step = has_flag(index, RULE_HOLDS | RULE_SETS_STATE) ? 0 : rules[index].progress;
    return step && program.rules[index].action + step <= program.header.actions
               ? first_action(index) + step - 1
               : 0;
}

// The output whose timed command from this rule lasts longest, or NONE. With `is_decided`, a command that a
// block or an interlock is about to cancel does not count.
NOINLINE static uint32_t last_timed_output(uint32_t index, int is_decided) {
    uint32_t found = NONE, longest_ms = 0;
    for (uint32_t device = 0; device < program.header.devices; device++) {
        const uint32_t left_ms = requests[device].timed_until_ms - now_ms;
        const int is_cancelled = is_decided && decisions[device].mode >= INTERLOCK;
        if (has_timed_command(index, device) && !is_cancelled && left_ms > longest_ms) {
            found = device;
            longest_ms = left_ms;
        }
    }
    return found;
}

static int is_running(uint32_t index) {
    return wait_of(index) || last_timed_output(index, 0) != NONE;
}

// Whether an action from `action` up to `end` has this kind and this output.
NOINLINE static int has_action(const Action *action, const Action *end, uint32_t kind, uint32_t device) {
    while (action && action != end && !(kind_of(action) == kind && action->device == device))
        action = next_action(action);
    return action && action != end;
}

// A bit for each running sequence that would turn an output on after its wait.
NOINLINE static uint64_t sequences_turning_on(uint32_t device) {
    uint64_t found = 0;
    for (uint32_t index = 0; index < program.header.rules; index++)
        if (has_action(wait_of(index), 0, DO_ON, device) || has_action(wait_of(index), 0, DO_TOGGLE, device))
            found |= 1ull << index;
    return found;
}

// The time until the last wait, timed command and fade of a running sequence will have ended.
NOINLINE static int64_t left_ms_of(uint32_t index) {
    const Action *const wait = wait_of(index);
    int64_t step_ms = wait ? (int32_t)(rules[index].at_ms - now_ms) : 0;
    int64_t end_ms = 0;
    for (uint32_t device = 0; device < program.header.devices; device++) {
        const uint32_t own_ms = requests[device].timed_until_ms - now_ms;
        if (has_timed_command(index, device) && !has_action(wait, 0, DO_OFF, device) && own_ms > end_ms)
            end_ms = own_ms;
    }
    for (const Action *action = wait; action; action = next_action(action)) {
        const uint32_t kind = kind_of(action);
        const int lasts = kind == DO_WAIT ||
                          (kind <= DO_TOGGLE && !has_action(next_action(action), 0, DO_OFF, action->device));
        const uint32_t length_ms = action->value ? (uint32_t)action->value : fade_ms_of(action);
        if (lasts && step_ms + length_ms > end_ms)
            end_ms = step_ms + length_ms;
        if (kind == DO_WAIT)
            step_ms += action->value;
    }
    return end_ms;
}

// Whether a start does nothing, because the sequence runs and has `retrigger: ignore`.
static int ignores_start(uint32_t index) {
    return first_action(index)->kind & FIRST_IGNORES && is_running(index);
}

// Updates the readings NAME.running, and returns whether one has changed. `is_decided` is as above.
NOINLINE static int store_running(int is_decided) {
    int has_changed = 0;
    for (uint32_t i = 0; i < program.header.readings; i++) {
        if (program.readings[i].kind != READING_RUNNING)
            continue;
        int64_t value = 0;
        for (uint32_t index = 0; index < program.header.rules; index++)
            if (program.rules[index].name == program.readings[i].name &&
                (wait_of(index) || last_timed_output(index, is_decided) != NONE))
                value = 1000;
        has_changed |= values[i] != value;
        values[i] = value;
    }
    return has_changed;
}

static void set_time(RuleState *state, uint32_t at_ms) {
    state->at_ms = at_ms;
    state->is_old = state->is_paused = 0;
}

static uint32_t now_s(void) {
    return (uint64_t)k32_time_ms() / 1000;
}

// Keeps the time of a rule's last firing valid when the pod's clock wraps.
static void age_rule(RuleState *state) {
    const uint32_t age_ms = now_ms - state->at_ms;
    if (!state->is_old && !state->is_paused && age_ms > MAX_AGE_MS) {
        state->at_s = now_s() - age_ms / 1000;
        state->is_old = 1;
    }
}

// The time since a rule last fired.
static int64_t age_ms_of(uint32_t index) {
    const Action *wait = wait_of(index);
    if (rules[index].is_paused)
        return rules[index].at_ms;
    if (rules[index].is_old)
        return (int64_t)(now_s() - rules[index].at_s) * 1000;
    return now_ms - rules[index].at_ms + (wait ? waited_ms(index, wait) : 0);
}

#endif
