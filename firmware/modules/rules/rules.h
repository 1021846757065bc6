// Follows each rule's conditions, and turns its actions into requests (docs/reference/rules.md).
#ifndef RULES_H
#define RULES_H

#include "failsafes.h"

// How many sequences can start or stop each other in one evaluation. Any further one follows in the next.
enum { MAX_ROUNDS = 4 };

static void put_trigger(const Rule *rule) {
    put_cause(rule->when);
    if (rule->for_ms) {
        put_thousandths(rule->flags & RULE_REPEATS ? FLASH("every ") : FLASH(" for "), rule->for_ms);
        put("s");
    }
}

// Follows `when`, which must be the condition that was evaluated last. Returns whether it has now been true
// for the rule's `for`. It counts only if an alternative that is true was false before, so a reading that
// merely returns fires nothing.
static int has_lasted(uint32_t index, Truth when) {
    const Rule *rule = &program.rules[index];
    RuleState *state = &rules[index];
    if (!state->was_evaluated) {
        state->armed = armed_at_start(index);
        state->outcome *= state->is_latched;
    }
    state->was_evaluated = 1;
    if (when != YES) {
        state->armed |= state->edge == TIMING ? UINT8_MAX : false_alternatives;
        state->edge = WAITING;
        if (when == NO)
            state->outcome = 0;
        return 0;
    }
    const int holds = has_flag(index, RULE_HOLDS);
    const int is_armed = (state->armed | (holds ? armed_at_start(index) : 0)) & true_alternatives;
    state->armed &= ~(true_alternatives | false_alternatives);
    if (state->edge == WAITING) {
        state->edge = is_armed || holds ? TIMING : DONE, state->since_ms = now_ms;
        if (!is_armed && !state->outcome && !state->is_latched) {
            state->outcome = NOTE_MISSED;
            begin_line(index);
            put_cause(rule->when);
            put(FLASH(": skipped, because that was already so at the start"));
            flush();
        }
    }
    if (state->edge != TIMING || is_within(state->since_ms, rule->for_ms))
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
    if (rule->when == NONE && !has_flag(index, RULE_REPEATS)) // only a client starts it
        return 0;
    const Truth when = truth_of(rule->when);
    if (has_flag(index, RULE_SETS_STATE) && (when == NO || rules[index].edge == DONE))
        rules[index].repeated = 0;
    const int fires = has_flag(index, RULE_ON_CHANGE) ? has_flipped(&rules[index]) : has_lasted(index, when);
    const int is_state = rules[index].edge == DONE && true_alternatives & armed_at_start(index);
    const Truth condition = truth_of(rule->condition);
    rules[index].is_wanted = is_state && condition == YES && has_flag(index, RULE_SETS_STATE);
    if (!fires)
        return 0;
    rules[index].outcome = condition == YES ? NOTE_FIRED : NOTE_SKIPPED;
    if (condition != YES && (condition != NO || !(rule->flags & RULE_REPEATS))) {
        begin_line(index);
        put(FLASH("skipped, because "));
        put_cause(rule->condition);
        flush();
    }
    if (condition != YES || !ignores_start(index))
        return condition == YES;
    rules[index].outcome = 0;
    if (!has_flag(index, RULE_REPEATS)) {
        begin_line(index);
        put(FLASH("skipped, because it is still running"));
        flush();
    }
    return 0;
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
    const Truth is_active = conjunction(guard, conjunction(lasts, began));
    deciding_condition = guard == is_active && guard != YES          ? rule->condition
                         : lasts != is_active || rule->until == NONE ? rule->when
                         : is_active == YES && when == YES           ? rule->when
                                                                     : rule->until;
    state->awaits_sensor = is_active == STARTING;
    state->was_clear =
        when == NO || guard == NO || lasts == NO || (state->was_clear && !is_unknown(is_active));
    if (guard == NO || lasts == NO)
        state->is_latched = 0, state->was_decided = guard != NO;
    if (is_active == NO)
        return guard == NO ? GUARDED : state->was_decided ? IDLE : UNSURE;
    if (is_active == YES) {
        // `for` also delays the return from a fault that has turned the outputs off, as a compressor needs.
        const int rests = state->phase == FAILED && state->is_latched && !has_flag(index, RULE_FAILSAFE_ON) &&
                          is_within(state->since_ms, rule->for_ms);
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
    const int blocks = is_block(action);
    note_logged(action->device, LOGGED_OTHER);
    decide();
    if (!wish && !blocks && is_on_mode(decisions[action->device].mode))
        return;
    if (wish || !blocks)
        note_logged(action->device, is_on_mode(wish) ? LOGGED_ON : LOGGED_OFF);
    put((*count)++ ? ", " : ": ");
    put_device(!blocks ? "" : wish ? FLASH("block ") : FLASH("unblock "), action->device);
    if (!blocks) {
        put(" ");
        put(rules[index].phase == ACTIVE ? text(action->text) : is_on_mode(wish) ? "on" : "off");
    }
}

static const ActionBitPairs BOTH_HALVES = (ActionBitPairs)1 << ACTION_BITS | 1;

// A bit for each action that has a wish, and in the upper half for each that wishes for "on".
NOINLINE static ActionBitPairs wishes_of(uint32_t index) {
    ActionBitPairs found = 0;
    for (const Action *action = first_action(index); action; action = next_action(action)) {
        const uint32_t wish = wish_of(index, action);
        found |= bit_of(index, action) * (is_on_mode(wish) ? BOTH_HALVES : wish != LEAVE);
    }
    return found;
}

NOINLINE static void follow_hold(uint32_t index) {
    RuleState *state = &rules[index];
    const uint32_t before = state->phase, was_latched = state->is_latched;
    const ActionBitPairs wished = wishes_of(index);
    const uint32_t phase = state->phase = next_phase(index);
    const ActionBitPairs changes = wished ^ wishes_of(index);
    const uint32_t is_started = state->is_latched || (phase == FAILED && has_flag(index, RULE_FAILSAFE_ON));
    const int fires = state->is_latched && !was_latched, resumes = was_latched && state->is_latched;
    if (is_started && !state->is_started)
        set_time(state, now_ms);
    if (fires || is_started != state->is_started)
        state->ended = 0;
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
        const uint32_t wish = wish_of(index, action), blocks = is_block(action);
        const int has_changed = changes & bit_of(index, action) * BOTH_HALVES || (fires && wish) ||
                                (before == UNSURE && phase != UNSURE && !blocks);
        const int has_lapsed = output->is_manual && phase != UNSURE && find_action(index, DO_OVERRIDE);
        if (blocks) // an earlier pod of these rules may have left it
            sent[action->device].has_blocked |= is_resuming && output->is_blocked;
        else if (!wish && (has_changed || has_lapsed))
            reclaim(index, action->device);
        if (has_changed && !wish && phase != FAILED)
            end_with_fade(index, action);
        if (has_changed && is_on_mode(wish) && !resumes)
            make_latest(index, action->device);
        if (has_changed)
            announce(index, action, wish, &count);
    }
    if (count || (phase == FAILED && before != FAILED))
        flush();
    line_length = 0;
}

// The time limits of a hold count only while one of their outputs is on, so that neither a block nor a fault
// uses up a sump pump's run.
NOINLINE static void count_run_times(void) {
    for (uint32_t i = 0; i < program.header.rules; i++) {
        RuleState *state = &rules[i];
        int has_rest = 0, is_on = 0;
        for (const Action *action = first_action(i); action && state->is_started;
             action = next_action(action))
            if (kind_of(action) == DO_ON && action->value && !why_run_is_over(i, action)) {
                has_rest = 1;
                is_on |= devices[action->device].is_on;
            }
        if (state->is_paused != (has_rest && !is_on)) {
            state->is_paused = !state->is_paused;
            state->at_ms = now_ms - state->at_ms;
        }
    }
}

// One evaluation

static int follows_sequence(uint32_t index) {
    const Rule *rule = &program.rules[index];
    return reads_sequence(rule->when) || reads_sequence(rule->until) || reads_sequence(rule->condition);
}

// The number of the sequence that a client starts in the next evaluation, or 0.
static uint8_t requested_start;

NOINLINE static void fire(uint32_t index) {
    if (first_action(index)->kind & FIRST_RESTARTS)
        stop_sequences(1ull << index, index + 1);
    rules[index].fired++;
    begin_line(index);
    if (requested_start == index + 1)
        put(FLASH("started by a command"));
    else
        put_trigger(&program.rules[index]);
    run_actions(index, first_action(index));
}

// All rules without `until` decide before any acts. The first round also follows the other rules, except for
// those that read the state of a sequence. Returns a bit for each of those.
NOINLINE static uint64_t run_round(int is_first) {
    uint64_t firing = 0, postponed = 0;
    for (uint32_t i = 0; i < program.header.rules; i++)
        if (!has_flag(i, RULE_HOLDS) && (is_triggered(i) || requested_start == i + 1))
            firing |= 1ull << i;
    for (uint64_t rest = firing; rest; rest &= rest - 1)
        expect_step(first_action(__builtin_ctzll(rest)));
    for (uint32_t i = 0; i < program.header.rules; i++) {
        age_rule(&rules[i]);
        if (firing >> i & 1) {
            fire(i);
        } else if (!has_flag(i, RULE_HOLDS)) {
            continue_sequence(i);
        } else if (follows_sequence(i)) {
            postponed |= 1ull << i;
        } else if (is_first) {
            follow_hold(i);
        }
    }
    requested_start = 0;
    return postponed;
}

NOINLINE static void follow_holds(uint64_t set) {
    for (; set; set &= set - 1)
        follow_hold(__builtin_ctzll(set));
}

// A rule that reads the state of a sequence sees what this evaluation has made of it, wherever it is in the
// file.
static void follow_rules(void) {
    store_running(0);
    const uint64_t postponed = run_round(1);
    for (uint32_t i = 0; i < program.header.rules; i++)
        follow_failsafe(i);
    for (uint32_t round = 1; store_running(0) && round < MAX_ROUNDS; round++)
        run_round(0);
    if (!postponed)
        return;
    follow_holds(postponed);
    decide();
    if (store_running(1))
        follow_holds(postponed);
}

// No output changes before all rules have made their requests. If the next step's output then stays off, the
// rules that have waited for it are followed again at once.
NOINLINE static void evaluate(void) {
    advance_clock();
    make_up_for_pause();
    for (uint32_t attempts = 2; attempts; attempts--) {
        begin_handovers();
        follow_rules();
        settle();
        count_run_times();
        if (!end_handovers())
            return;
    }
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
