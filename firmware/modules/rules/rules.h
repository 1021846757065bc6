// Decides which rules fire or change their phase, and runs their actions (docs/guide/rules.md).
#ifndef RULES_H
#define RULES_H

#include "conditions.h"

// Where `when` stands. It is FRESH until it is first known, and TIMING while `for` runs.
enum { FRESH, ARMED, TIMING, DONE };
// The phase of a rule with `until` or `while`. While it is UNSURE, its outputs may be in either state.
enum { UNSURE, IDLE, ACTIVE, BLOCKED, FAILED };

typedef struct {
    uint32_t since_ms, resume_at_ms;
    uint16_t fired;
    uint8_t step; // the number of the action after the current wait, or 0
    uint8_t edge : 2, phase : 3;
} RuleState;

static RuleState rules[MAX_RULES];

static void begin_line(uint32_t index) {
    const char *name = text(program.rules[index].name);
    if (*name)
        put(name);
    else
        put_number("rule ", index + 1);
    put(": ");
}

static void put_action(const char *before, const Action *action) {
    put(before);
    if ((action->kind & ACTION_KIND) != DO_WAIT) {
        put(device_name(action->device));
        put(" ");
    }
    put(text(action->text));
}

static void add_to_number(const Action *action) {
    int64_t *value = &values[action->argument];
    if (*value == NO_VALUE) {
        put(" (skipped: it is unavailable)");
        return;
    }
    uint32_t body_at = begin_command();
    put_thousandths("{\"action\":\"set\",\"value\":", *value + action->value);
    put("}");
    if (send_command(action->device, body_at))
        *value += action->value;
}

static void perform(const Action *action) {
    uint32_t kind = action->kind & ACTION_KIND, device = action->device;
    if (kind == DO_TOGGLE) {
        toggle(device, action->value);
    } else if (kind == DO_OFF) {
        turn_off(device);
    } else if (kind == DO_ADD) {
        add_to_number(action);
    } else if (kind == DO_SEND) {
        uint32_t body_at = begin_command();
        put(text(action->argument));
        send_command(device, body_at);
    } else {
        turn_on(device, action->argument, action->value, 0);
    }
}

// Runs the actions from the rule's step up to the next wait, and completes the log line.
static void run_actions(uint32_t index) {
    RuleState *state = &rules[index];
    uint32_t first = program.rules[index].action, at = first + state->step;
    state->step = 0;
    for (const char *separator = ": "; at < program.header.actions; separator = ", ") {
        const Action *action = &program.actions[at++];
        put_action(separator, action);
        if ((action->kind & ACTION_KIND) != DO_WAIT) {
            perform(action);
        } else if (!(action->kind & ACTION_LAST)) {
            state->step = at - first;
            state->resume_at_ms = now_ms + action->value;
        }
        if (state->step || action->kind & ACTION_LAST)
            break;
    }
    log_line();
}

// Follows `when`. Returns whether it has now been true for the rule's `for`.
static int has_lasted(uint32_t index, Truth when) {
    const Rule *rule = &program.rules[index];
    RuleState *state = &rules[index];
    if (when != YES) {
        if (when == NO || state->edge == TIMING)
            state->edge = ARMED;
        return 0;
    }
    if (state->edge == FRESH && !(rule->flags & RULE_FIRES_AT_START)) {
        state->edge = DONE;
        begin_line(index);
        put_cause(rule->when);
        put(": skipped, because that was already so at the start");
        log_line();
    }
    if (state->edge <= ARMED)
        state->edge = TIMING, state->since_ms = now_ms;
    if (state->edge != TIMING || now_ms - state->since_ms < rule->for_ms)
        return 0;
    if (rule->flags & RULE_REPEATS) // without drift, and without making up for a pause
        state->since_ms = now_ms - (now_ms - state->since_ms) % (rule->for_ms + !rule->for_ms);
    else
        state->edge = DONE;
    return 1;
}

// Returns whether a rule without `until` fires.
static int is_triggered(uint32_t index) {
    const Rule *rule = &program.rules[index];
    if (!has_lasted(index, truth_of(rule->when)))
        return 0;
    Truth condition = truth_of(rule->condition);
    if (condition == UNKNOWN || (condition == NO && !(rule->flags & RULE_REPEATS))) {
        begin_line(index);
        put("skipped, because ");
        put_cause(rule->condition);
        log_line();
    }
    return condition == YES;
}

static void put_trigger(const Rule *rule) {
    put_cause(rule->when);
    if (rule->for_ms) {
        put_thousandths(rule->flags & RULE_REPEATS ? "every " : " for ", rule->for_ms);
        put("s");
    }
}

static uint32_t next_phase(uint32_t index) {
    const Rule *rule = &program.rules[index];
    RuleState *state = &rules[index];
    Truth when = truth_of(rule->when), condition = truth_of(rule->condition);
    Truth until = rule->until == NONE ? YES - when : truth_of(rule->until);
    has_lasted(index, when);
    if (when == UNKNOWN || until == UNKNOWN || condition == UNKNOWN)
        return !(rule->flags & RULE_FAILSAFE_KEEP) ? FAILED : condition == NO ? BLOCKED : state->phase;
    if (condition == NO)
        return BLOCKED;
    if (until == YES)
        return IDLE;
    if (when == YES && state->edge == DONE)
        return ACTIVE;
    return state->phase >= BLOCKED ? UNSURE : state->phase;
}

// Whether the output of an action is meant to be on in a phase. An "off" is undone by turning it on.
static int is_on_in(uint32_t phase, const Rule *rule, const Action *action) {
    if (phase == FAILED)
        return rule->flags & RULE_FAILSAFE_ON;
    return phase == ((action->kind & ACTION_KIND) == DO_OFF ? IDLE : ACTIVE);
}

static int is_held_by_a_rule(uint32_t device) {
    for (uint32_t index = 0; index < program.header.rules; index++) {
        const Rule *rule = &program.rules[index];
        for (const Action *action = &program.actions[rule->action]; rule->flags & RULE_HOLDS; action++) {
            if (action->device == device && !action->value && is_on_in(rules[index].phase, rule, action))
                return 1;
            if (action->kind & ACTION_LAST)
                break;
        }
    }
    return 0;
}

static void put_phase_cause(const Rule *rule, uint32_t phase) {
    if (phase == ACTIVE)
        put_trigger(rule);
    else if (phase == BLOCKED || truth_of(rule->condition) == UNKNOWN)
        put_cause(rule->condition);
    else if (phase == UNSURE)
        put("the readings are back");
    else
        put_cause(rule->until == NONE || truth_of(rule->when) == UNKNOWN ? rule->when : rule->until);
}

// Turns on what the new phase needs, and turns off what the rule has, or may have, turned on.
static void enter_phase(uint32_t index, uint32_t before) {
    const Rule *rule = &program.rules[index];
    uint32_t phase = rules[index].phase, has_acted = 0;
    begin_line(index);
    put_phase_cause(rule, phase);
    rules[index].fired += phase == ACTIVE;
    for (const Action *action = &program.actions[rule->action];; action++) {
        uint32_t device = action->device, turns_on = is_on_in(phase, rule, action);
        int is_released = before == UNSURE || is_on_in(before, rule, action);
        if ((action->kind & ACTION_KIND) <= DO_ON &&
            (turns_on || phase == ACTIVE || (is_released && !is_held_by_a_rule(device)))) {
            put(has_acted++ ? ", " : ": ");
            put(device_name(device));
            put(" ");
            put(phase == ACTIVE ? text(action->text) : turns_on ? "on" : "off");
            if (turns_on)
                turn_on(device, action->argument, action->value, !action->value);
            else
                turn_off(device);
        }
        if (action->kind & ACTION_LAST)
            break;
    }
    if (has_acted || phase == FAILED)
        log_line();
    line_length = 0;
}

// All rules decide before any acts, so their order matters only if they disagree about an output.
NOINLINE static void evaluate(void) {
    uint8_t before[MAX_RULES], acts[MAX_RULES];
    const uint32_t count = program.header.rules;
    advance_clock();
    for (uint32_t i = 0; i < count; i++) {
        before[i] = rules[i].phase;
        if (program.rules[i].flags & RULE_HOLDS) {
            rules[i].phase = next_phase(i);
            acts[i] = rules[i].phase != before[i];
        } else {
            acts[i] = is_triggered(i);
        }
    }
    for (uint32_t i = 0; i < count; i++) {
        if (acts[i] && program.rules[i].flags & RULE_HOLDS) {
            enter_phase(i, before[i]);
        } else if (acts[i]) {
            rules[i].fired++, rules[i].step = 0;
            begin_line(i);
            put_trigger(&program.rules[i]);
            run_actions(i);
        } else if (rules[i].step && is_due(rules[i].resume_at_ms)) {
            begin_line(i);
            put("after the wait");
            run_actions(i);
        }
    }
}

// Shows the rules each press that a button has counted, also if it was over before the button was read.
static void replay_presses(void) {
    for (uint32_t i = 0; i < program.header.readings; i++) {
        DeviceState *button = &devices[program.readings[i].device];
        if (program.readings[i].kind != READING_PRESS)
            continue;
        int64_t present = values[i];
        for (; button->new_presses; button->new_presses--)
            for (int is_pressed = 0; is_pressed <= 1; is_pressed++) {
                values[i] = 1000 * is_pressed;
                evaluate();
            }
        values[i] = present;
    }
}

#endif
