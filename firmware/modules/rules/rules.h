// Follows each rule's conditions, and turns its actions into requests (docs/reference/rules.md).
#ifndef RULES_H
#define RULES_H

#include "conditions.h"

static void begin_line(uint32_t index) {
    put_rule(index + 1);
    put(": ");
}

static void put_trigger(const Rule *rule) {
    put_cause(rule->when);
    if (rule->for_ms) {
        put_thousandths(rule->flags & RULE_REPEATS ? "every " : " for ", rule->for_ms);
        put("s");
    }
}

// Follows `when`, which must be the condition that was evaluated last. Returns whether it has now been true
// for the rule's `for`. It counts only if an alternative that is true was false before, so a reading that
// merely returns fires nothing.
static int has_lasted(uint32_t index, Truth when) {
    const Rule *rule = &program.rules[index];
    RuleState *state = &rules[index];
    if (!state->was_evaluated)
        state->armed = has_flag(index, RULE_FIRES_AT_START) ? UINT8_MAX : 0, state->outcome = 0;
    state->was_evaluated = 1;
    if (when != YES) {
        state->armed |= state->edge == TIMING ? UINT8_MAX : false_alternatives;
        state->edge = WAITING;
        if (when == NO)
            state->outcome = 0;
        return 0;
    }
    const int is_armed = state->armed & true_alternatives || has_flag(index, RULE_HOLDS);
    state->armed &= ~(true_alternatives | false_alternatives);
    if (state->edge == WAITING) {
        state->edge = is_armed ? TIMING : DONE, state->since_ms = now_ms;
        if (!is_armed && !state->outcome) {
            state->outcome = NOTE_MISSED;
            begin_line(index);
            put_cause(rule->when);
            put(FLASH(": skipped, because that was already so at the start"));
            flush();
        }
    }
    if (state->edge != TIMING || now_ms - state->since_ms < rule->for_ms)
        return 0;
    if (rule->flags & RULE_REPEATS) // without drift, and without making up for a pause
        state->since_ms = now_ms - (now_ms - state->since_ms) % (rule->for_ms + !rule->for_ms);
    else
        state->edge = DONE;
    return 1;
}

// Rules without `until`

// For `changes`, which has an alternative for each state: whether one is true that was false just before. A
// change while the reading was unknown is stale.
static int has_flipped(RuleState *state) {
    const int found = state->was_evaluated && state->armed & true_alternatives;
    state->was_evaluated = 1;
    state->armed = false_alternatives;
    return found;
}

static int is_triggered(uint32_t index) {
    const Rule *rule = &program.rules[index];
    const Truth when = truth_of(rule->when);
    if (has_flag(index, RULE_SETS_STATE) && (when == NO || rules[index].edge == DONE))
        rules[index].repeated = 0;
    if (!(has_flag(index, RULE_ON_CHANGE) ? has_flipped(&rules[index]) : has_lasted(index, when)))
        return 0;
    Truth condition = truth_of(rule->condition);
    rules[index].outcome = condition == YES ? NOTE_FIRED : NOTE_SKIPPED;
    if (condition != YES && (condition != NO || !(rule->flags & RULE_REPEATS))) {
        begin_line(index);
        put(FLASH("skipped, because "));
        put_cause(rule->condition);
        flush();
    }
    return condition == YES;
}

// For a `number` whose driver has no action "add".
static void add_to_number(const Action *action) {
    int64_t *value = &values[action->argument];
    if (*value == NO_VALUE) {
        put(FLASH(" (skipped: it is unavailable)"));
        return;
    }
    const uint32_t body_at = begin_command();
    put_thousandths(FLASH("{\"action\":\"set\",\"value\":"), *value + action->value);
    put("}");
    const int32_t status = send_command(action->device, body_at);
    put_failure(action->device, status);
    if (status == 200)
        *value += action->value;
}

// Logs the members of a `set` as KEY=VALUE. They come from its body, so that they take no space in the
// program.
NOINLINE static void put_members(const Action *action) {
    if (!text_is(whole(text(action->text)), FLASH("set")))
        return;
    Text body = whole(text(action->argument));
    unwrap(&body, '{', '}');
    cut_json(&body, ',');
    while (body.length) {
        Text key = cut_json(&body, ':');
        const Text value = cut_json(&body, ',');
        unwrap(&key, '"', '"');
        if (text_is(key, FLASH("rule")) || line_length + key.length + value.length + 2 > MAX_LOG_BYTES)
            return;
        put(" ");
        for (uint32_t i = 0; i < key.length; i++)
            line[line_length++] = key.at[i];
        put(FLASH("="));
        for (uint32_t i = 0; i < value.length; i++)
            line[line_length++] = value.at[i];
    }
}

NOINLINE static void perform(uint32_t index, const Action *action, const char *separator) {
    const uint32_t kind = kind_of(action), device = action->device;
    put(separator);
    if (kind != DO_WAIT) {
        put(device_name(device));
        put(" ");
    }
    put(text(action->text));
    if (kind == DO_SEND)
        put_members(action);
    begin_command();
    if (kind == DO_TOGGLE) // a lost event must not reverse it
        poll(device);
    if (kind == DO_ADD) {
        add_to_number(action);
    } else if (kind == DO_SEND) {
        uint32_t length;
        const Text body = whole(text(action->argument));
        put_failure(device, body.length ? call(device, body.at, body.length, &length) : 200);
    } else if (kind > DO_TOGGLE) {
        return;
    } else if (kind == DO_TOGGLE && !devices[device].has_level) {
        put(FLASH(" (skipped: it is unavailable)"));
    } else if (override_left_ms(index, device)) {
        put(FLASH(" (skipped: overridden)"));
    } else if (kind == DO_ON) {
        request_on(index, action, action->argument);
    } else if (kind == DO_OFF) {
        request_off(index, device, action->argument != OFF_ENDS_OWN);
    } else {
        request_toggle(index, action);
    }
}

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
    return step && program.rules[index].action + step < program.header.actions
               ? first_action(index) + step - 1
               : 0;
}

// Runs the actions up to the next wait, and completes the log line. A sequence that is dropped runs only its
// remaining "off" actions.
NOINLINE static void run_actions(uint32_t index, const Action *action, int is_dropped) {
    RuleState *state = &rules[index];
    const char *separator = ": ";
    const uint32_t repeated = has_flag(index, RULE_SETS_STATE) ? state->repeated : 0;
    state->progress = 0;
    state->at_ms = is_dropped ? state->at_ms : now_ms - waited_ms(index, 0);
    for (; action && !state->progress; action = next_action(action)) {
        const int is_off =
            kind_of(action) == DO_OFF || (kind_of(action) == DO_SEND && action->value == SEND_IS_OFF);
        if (is_dropped ? !is_off : kind_of(action) > DO_WAIT)
            continue;
        if (repeated && !(repeated & bit_of(index, action)))
            continue;
        perform(index, action, separator);
        separator = ", ";
        if (kind_of(action) == DO_WAIT && next_action(action))
            state->progress = action + 1 - first_action(index), state->at_ms = now_ms;
    }
    flush();
}

NOINLINE static void drop_sequence(uint32_t index) {
    const Action *wait = wait_of(index);
    if (wait) {
        begin_line(index);
        put(FLASH("the rest is dropped"));
        run_actions(index, wait + 1, 1);
    }
}

static void continue_sequence(uint32_t index) {
    const Action *wait = wait_of(index);
    if (!wait || !is_due(rules[index].at_ms + wait->value))
        return;
    if (is_due(rules[index].at_ms + wait->value + MAX_SEQUENCE_PAUSE_MS)) {
        drop_sequence(index);
        return;
    }
    begin_line(index);
    put(FLASH("after the wait"));
    run_actions(index, wait + 1, 0);
}

// Rules with `until`

// The condition that explains the phase of the rule that `next_phase` saw last.
static uint8_t deciding_condition;

// A rule is active if `if` is true, `until` is false, and `when` is true or has been. A known condition can
// decide that alone. Otherwise the failsafe applies, and the latch keeps its state.
static uint32_t next_phase(uint32_t index) {
    const Rule *rule = &program.rules[index];
    RuleState *state = &rules[index];
    const Truth when = truth_of(rule->when);
    has_lasted(index, when);
    const Truth guard = truth_of(rule->condition);
    const Truth lasts = rule->until == NONE ? when : negation(truth_of(rule->until));
    const Truth began = state->is_latched ? YES : when == YES && state->edge != DONE ? NO : when;
    Truth is_active = conjunction(guard, conjunction(lasts, began));
    if (is_active == NO && guard != YES && find_action(index, DO_OFF)) // which would be on while it is idle
        is_active = guard;
    deciding_condition = guard == is_active && guard != YES          ? rule->condition
                         : lasts != is_active || rule->until == NONE ? rule->when
                         : is_active == YES && when == YES           ? rule->when
                                                                     : rule->until;
    state->awaits_sensor = is_active == STARTING;
    if (guard == NO || lasts == NO)
        state->is_latched = 0, state->was_decided = guard != NO;
    if (is_active == NO)
        return guard == NO ? GUARDED : state->was_decided ? IDLE : UNSURE;
    if (is_active == YES) {
        // `for` also delays the return from a fault that has turned the outputs off, as a compressor needs.
        const int rests = state->phase == FAILED && state->is_latched && !has_flag(index, RULE_FAILSAFE_ON) &&
                          now_ms - state->since_ms < rule->for_ms;
        state->is_latched = state->was_decided = 1;
        return rests ? FAILED : ACTIVE;
    }
    state->since_ms = state->edge == TIMING ? state->since_ms : now_ms;
    if (is_active == FAULT && !has_flag(index, RULE_FAILSAFE_KEEP))
        return FAILED;
    return state->phase == FAILED && has_flag(index, RULE_FAILSAFE_KEEP) ? UNSURE : state->phase;
}

// Logs an action whose wish has changed, unless another rule keeps its output on.
static void announce(uint32_t index, const Action *action, uint32_t wish, uint32_t *count) {
    const uint32_t is_block = kind_of(action) == DO_BLOCK;
    note_logged(action->device, LOGGED_OTHER);
    decide();
    if (!wish && !is_block && is_on_mode(decisions[action->device].mode))
        return;
    if (wish || !is_block)
        note_logged(action->device, is_on_mode(wish) ? LOGGED_ON : LOGGED_OFF);
    put((*count)++ ? ", " : ": ");
    put_device(!is_block ? "" : wish ? "block " : "unblock ", action->device);
    if (!is_block) {
        put(" ");
        put(rules[index].phase == ACTIVE ? text(action->text) : is_on_mode(wish) ? "on" : "off");
    }
}

// A bit for each action that has a wish, and in the upper half for each that wishes for "on".
NOINLINE static uint32_t wishes_of(uint32_t index) {
    uint32_t found = 0;
    for (const Action *action = first_action(index); action; action = next_action(action)) {
        const uint32_t wish = wish_of(index, action);
        found |= bit_of(index, action) * (is_on_mode(wish) ? 0x10001 : wish != LEAVE);
    }
    return found;
}

NOINLINE static void follow_hold(uint32_t index) {
    RuleState *state = &rules[index];
    const uint32_t before = state->phase, was_latched = state->is_latched, wished = wishes_of(index);
    const uint32_t phase = state->phase = next_phase(index), changes = wished ^ wishes_of(index);
    const uint32_t is_started = state->is_latched || (phase == FAILED && has_flag(index, RULE_FAILSAFE_ON));
    const int fires = state->is_latched && !was_latched, resumes = was_latched && state->is_latched;
    if (is_started && !state->is_started)
        state->at_ms = now_ms;
    if (fires || is_started != state->is_started)
        state->suspended = 0;
    state->is_started = is_started;
    state->fired += fires;
    uint32_t count = 0;
    if (changes || phase != before) {
        begin_line(index);
        if (fires)
            put_trigger(&program.rules[index]);
        else
            put_cause(deciding_condition);
    }
    for (const Action *action = first_action(index); action; action = next_action(action)) {
        if (kind_of(action) > DO_ON && kind_of(action) != DO_BLOCK)
            continue;
        const Observed *output = &devices[action->device];
        const uint32_t wish = wish_of(index, action), is_block = kind_of(action) == DO_BLOCK;
        const int has_changed = changes & bit_of(index, action) * 0x10001 || (fires && wish) ||
                                (before == UNSURE && phase != UNSURE && !is_block);
        const int has_lapsed = output->is_manual && phase != UNSURE && find_action(index, DO_OVERRIDE);
        if (is_block) // an earlier pod of these rules may have left it
            sent[action->device].has_blocked |= is_resuming && output->is_blocked;
        else if (!wish && (has_changed || has_lapsed))
            reclaim(index, action->device);
        if (has_changed && is_on_mode(wish) && !resumes)
            make_latest(index, action->device);
        if (has_changed)
            announce(index, action, wish, &count);
    }
    if (count || (phase == FAILED && before != FAILED))
        flush();
    line_length = 0;
}

// All rules without `until` decide before any acts, and no output changes before all have made their
// requests.
NOINLINE static void evaluate(void) {
    uint64_t firing = 0;
    advance_clock();
    for (uint32_t i = 0; i < program.header.rules; i++)
        if (!has_flag(i, RULE_HOLDS) && is_triggered(i))
            firing |= 1ull << i;
    for (uint32_t i = 0; i < program.header.rules; i++) {
        if (now_ms - rules[i].at_ms > MAX_AGE_MS)
            rules[i].at_ms = now_ms - MAX_AGE_MS;
        if (has_flag(i, RULE_HOLDS)) {
            follow_hold(i);
        } else if (firing >> i & 1) {
            rules[i].fired++;
            begin_line(i);
            put_trigger(&program.rules[i]);
            run_actions(i, first_action(i), 0);
        } else {
            continue_sequence(i);
        }
    }
    settle();
}

// Shows the rules each press that a button has counted, also if it was over before the button was read. A
// button stays released until its turn, so that no press counts twice.
static void replay_presses(void) {
    uint32_t waiting = 0, pressed = 0, unknown = 0; // a bit for each reading
    for (uint32_t i = 0; i < program.header.readings; i++)
        if (program.readings[i].kind == READING_PRESS && devices[program.readings[i].device].new_presses) {
            waiting |= 1u << i;
            pressed |= (uint32_t)(values[i] != 0) << i;
            unknown |= (uint32_t)(values[i] == NO_VALUE) << i;
            values[i] = 0;
        }
    for (; waiting; waiting &= waiting - 1) {
        const uint32_t i = __builtin_ctz(waiting);
        Observed *button = &devices[program.readings[i].device];
        for (uint32_t left = button->new_presses; left; left--)
            for (int is_pressed = 0; is_pressed <= 1; is_pressed++) {
                values[i] = 1000 * is_pressed;
                evaluate();
            }
        values[i] = unknown >> i & 1 ? NO_VALUE : (int64_t)(1000 * (pressed >> i & 1));
        button->new_presses = 0;
    }
}

#endif
