// A plain "on" must not outlive what was to end it: neither a sensor that has failed, nor a time of day that
// a pause has skipped.
#ifndef FAILSAFES_H
#define FAILSAFES_H

#include "actions.h"
#include "conditions.h"

// A bit for each Device whose fault makes a term of a condition unknown.
NOINLINE static uint32_t faults_in(uint32_t first) {
    uint32_t found = 0;
    for (uint32_t i = first; i != NONE; i = program.terms[i].op & TERM_LAST ? NONE : i + 1) {
        const Term *term = &program.terms[i];
        if ((term->op & TERM_OP) < OP_BETWEEN && truth_of_term(term) == FAULT) {
            found |= 1u << program.readings[missing_reading(term)].device;
        }
    }
    return found;
}

static int is_plain_on(const Action *action) {
    return kind_of(action) == DO_ON && !action->value;
}

// Whether a rule's action is a plain "on" that a fault has left without its "off". That is so if each rule
// that can turn the output off lacks a reading, or if one of them and this rule lack the same Device.
NOINLINE static int lacks_its_off(uint32_t index, const Action *action) {
    uint32_t lacking = 0, has_working_off = 0;
    for (uint32_t i = 0; is_plain_on(action) && i < program.header.rules; i++) {
        const Action *const first = has_flag(i, RULE_HOLDS) ? 0 : first_action(i);
        if (has_action(first, 0, DO_OFF, action->device) || has_action(first, 0, DO_TOGGLE, action->device)) {
            const uint32_t faults = faults_in(program.rules[i].when) | faults_in(program.rules[i].condition);
            lacking |= faults;
            has_working_off |= !faults;
        }
    }
    return lacking && (!has_working_off || lacking & faults_in(program.rules[index].when));
}

static int lacks_any_reading(void) {
    for (uint32_t i = 0; i < program.header.readings; i++) {
        if (values[i] == NO_VALUE) {
            return 1;
        }
    }
    return 0;
}

static int has_plain(uint32_t index, uint32_t device, uint32_t mode) {
    return requests[device].plain_mode == mode && requests[device].plain.rule == index + 1;
}

// Whether an output has an "on" that these rules do not remember, as after a restart of their pod.
static int is_left_by_others(uint32_t device) {
    return requests[device].plain_mode == LEAVE && (devices[device].is_on || devices[device].resumes);
}

// A timed command above the plain one continues.
NOINLINE static void switch_plain(uint32_t index, const Action *action, int is_on) {
    begin_line(index);
    if (rules[index].phase == FAILED) {
        put(FLASH("failsafe"));
    } else {
        put_cause(program.rules[index].when);
    }
    put_device(": ", action->device);
    put(is_on ? " on" : " off");
    flush();
    if (is_on) {
        request_on(index, action);
        return;
    }
    set_plain(action->device, OFF, (Command){index + 1, 0});
    note_logged(action->device, LOGGED_OFF);
}

static void apply_failsafe(uint32_t index, const Action *action, Truth when, int begins) {
    const uint32_t device = action->device;
    if (has_flag(index, RULE_FAILSAFE_ON)) {
        const int is_off = requests[device].plain_mode != PLAIN && !is_left_by_others(device);
        if (begins && is_off && when != NO && truth_of(program.rules[index].condition) != NO &&
            !override_left_ms(index, device)) {
            switch_plain(index, action, 1);
        }
        return;
    }
    const int is_inherited =
        is_left_by_others(device) && devices[device].has_control && !devices[device].is_manual;
    if (has_plain(index, device, PLAIN) || (begins && is_inherited)) {
        switch_plain(index, action, 0);
    }
}

// The readings decide again, unless another command has come during the fault.
static void end_failsafe(uint32_t index, const Action *action, Truth when) {
    const int is_true = when == YES && truth_of(program.rules[index].condition) == YES;
    const int fails_on = has_flag(index, RULE_FAILSAFE_ON);
    if (is_true != fails_on && has_plain(index, action->device, fails_on ? PLAIN : OFF)) {
        switch_plain(index, action, is_true);
    }
}

// For a rule without `until`, after it has had its chance to fire. Its phase is FAILED during the fault.
NOINLINE static void follow_failsafe(uint32_t index) {
    const Rule *rule = &program.rules[index];
    RuleState *state = &rules[index];
    const uint32_t was_failed = state->phase == FAILED;
    if (rule->flags & (RULE_HOLDS | RULE_MANUAL | RULE_FAILSAFE_KEEP)) {
        return;
    }
    if (!was_failed && !lacks_any_reading()) {
        return;
    }
    const Truth when = truth_of(rule->when);
    // As for a hold, `for` also delays the return.
    int is_failed =
        was_failed && (when == STARTING || (when == YES && is_within(state->since_ms, rule->for_ms)));
    for (const Action *action = first_action(index); action; action = next_action(action)) {
        if (lacks_its_off(index, action)) {
            state->phase = FAILED;
            apply_failsafe(index, action, when, !was_failed);
            is_failed = 1;
        }
    }
    state->phase = is_failed ? FAILED : UNSURE;
    for (const Action *action = first_action(index); action && was_failed && !is_failed;
         action = next_action(action)) {
        if (is_plain_on(action)) {
            end_failsafe(index, action, when);
        }
    }
}

// Whether a time in a rule's `when` lies within the pause, and after the last manual command for an output.
NOINLINE static int has_missed_time(uint32_t index, uint32_t device) {
    enum { MINUTE_MS = 60000 };
    const uint32_t usual = previous_minute;
    const uint32_t rest_of_minute_ms = MINUTE_MS - 1 - (uint64_t)k32_unix_time_ms() % MINUTE_MS;
    const uint32_t manual_minute =
        minute - (now_ms - devices[device].manual_at_ms + rest_of_minute_ms) / MINUTE_MS;
    const int is_later = devices[device].is_manual && manual_minute > minute_of_pause;
    previous_minute = is_later ? manual_minute : minute_of_pause;
    has_new_moment = 0;
    const int found = truth_of(program.rules[index].when) == YES && has_new_moment;
    previous_minute = usual;
    return found && truth_of(program.rules[index].condition) == YES;
}

// Runs the "off" actions that schedules would have run at once. Call it before any rule is followed.
NOINLINE static void make_up_for_pause(void) {
    for (uint32_t i = 0; minute_of_pause && minute_of_pause < minute && i < program.header.rules; i++) {
        const Action *action = has_flag(i, RULE_HOLDS) ? 0 : first_action(i);
        for (; action && kind_of(action) != DO_WAIT; action = next_action(action)) {
            if (kind_of(action) == DO_OFF && has_missed_time(i, action->device)) {
                begin_line(i);
                put(FLASH("its time has passed during a pause"));
                perform(i, action, ": ", 0);
                flush();
            }
        }
    }
    if (minute) {
        minute_of_pause = 0;
    }
}

#endif
