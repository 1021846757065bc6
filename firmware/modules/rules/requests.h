// What the rules want of each output. Only this file changes a request, and nothing here sends a command.
#ifndef REQUESTS_H
#define REQUESTS_H

#include "state.h"

enum { LOGGED_OFF = 1, LOGGED_ON = 2, LOGGED_OTHER = 4 };

// The last commands of the rules without `until`. The wishes of the others follow from their phases.
typedef struct {
    uint32_t timed_until_ms;
    Command timed, plain;
    uint8_t rank;
    // LEAVE, OFF or PLAIN.
    uint8_t plain_mode : 2, is_toggled : 1;
    // In this evaluation: whether there was a command, what the log has said, and the `manual` rule that has
    // given the last one. `is_time_reported`: `timed_until_ms` comes from the driver, so it includes any
    // pause.
    uint8_t is_new : 1, logged : 3, is_time_reported : 1;
    // `has_stood`: the plain "on" has been decided without a block, so it returns after one.
    // `is_explicit`: this evaluation has had an "off" that is more than the end of its own rule's "on".
    uint8_t manual_rule : 6, has_stood : 1, is_explicit : 1;
    // The rule whose timed command is in effect without being a request, so that its sequence can still end
    // it. That is a `manual` rule, or one whose command is from before an edit or a restart of the pod. A
    // fade of a sequence counts as such a command.
    // `has_rivals`: the plain "on" has replaced another that has not stood either.
    uint8_t timer_owner : 6, has_rivals : 1;
} Requests;

static Requests editable[MAX_DEVICES];
static const Requests *const requests = editable;

static const Action *first_action(uint32_t index) {
    return &program.actions[program.rules[index].action];
}

static const Action *next_action(const Action *action) {
    return action->kind & ACTION_LAST ? 0 : action + 1;
}

static int has_flag(uint32_t index, uint32_t flag) {
    return (program.rules[index].flags & flag) != 0;
}

static uint32_t bit_of(uint32_t index, const Action *action) {
    return 1u << (action - first_action(index)) % ACTION_BITS;
}

static Command command_of(uint32_t index, const Action *action) {
    return (Command){index + 1, action - first_action(index) + 1};
}

// The action that a command comes from, or 0.
NOINLINE static const Action *action_of(Command command) {
    if (!command.step || !command.rule || command.rule > program.header.rules)
        return 0;
    const Action *action = first_action(command.rule - 1) + command.step - 1;
    return action < program.actions + program.header.actions ? action : 0;
}

NOINLINE static uint32_t fade_ms_of(const Action *action) {
    return action && action->kind & ACTION_FADES ? thousandths_of(whole(text(action->text + 1))) : 0;
}

// The argument of an "on", which is 0 if that keeps the present brightness.
NOINLINE static uint32_t percent_of(Command command) {
    const Action *action = action_of(command);
    return action && kind_of(action) == DO_ON ? action->argument : 0;
}

static int is_on_mode(uint32_t mode) {
    return mode % BRIDGED >= PLAIN && mode % BRIDGED <= TIMED;
}

NOINLINE static const Action *find_action(uint32_t index, uint32_t kind) {
    const Action *action = first_action(index);
    while (action && kind_of(action) != kind)
        action = next_action(action);
    return action;
}

// Whether a rule can run for a while after it has fired.
NOINLINE static int is_sequence(uint32_t index) {
    if (has_flag(index, RULE_HOLDS))
        return 0;
    for (const Action *action = first_action(index); action; action = next_action(action))
        if (kind_of(action) == DO_WAIT || (kind_of(action) <= DO_TOGGLE && action->value))
            return 1;
    return 0;
}

// For a rule with `until`. The programs of earlier releases can have a held "off".
static int is_block(const Action *action) {
    return kind_of(action) == DO_BLOCK || kind_of(action) == DO_OFF;
}

// For how much longer a manual command outranks a rule.
NOINLINE static uint32_t override_left_ms(uint32_t index, uint32_t device) {
    const int is_unsent = requests[device].manual_rule != 0;
    const Action *override = is_unsent || devices[device].is_manual ? find_action(index, DO_OVERRIDE) : 0;
    const uint32_t age_ms = is_unsent ? 0 : now_ms - devices[device].manual_at_ms;
    return override && is_within(now_ms - age_ms, override->value) ? override->value - age_ms : 0;
}

// What an action of a rule with `until` asks for in the rule's present phase.
NOINLINE static uint32_t wish_of(uint32_t index, const Action *action) {
    const RuleState *state = &rules[index];
    const uint32_t kind = kind_of(action), on = action->value ? TIMED : HOLD;
    const int is_failed = state->phase == FAILED, fails_on = has_flag(index, RULE_FAILSAFE_ON);
    const int acts = state->phase == ACTIVE || (is_failed && fails_on == (kind == DO_ON));
    if (kind == DO_ON)
        return acts ? on : LEAVE;
    // Its condition may already have lasted for the rule's `for`.
    const int may_be_due = state->edge == TIMING && !state->was_clear;
    const int is_cautious =
        (state->awaits_sensor || may_be_due) && !has_flag(index, RULE_FAILSAFE_ON | RULE_FAILSAFE_KEEP);
    return is_block(action) && (acts || is_cautious) ? BLOCK : LEAVE;
}

// The time at which the limit of a hold's action ends, if its output is on from now on.
NOINLINE static uint32_t end_of_run_ms(uint32_t index, const Action *action) {
    const RuleState *state = &rules[index];
    return (state->is_paused ? now_ms - state->at_ms : state->at_ms) + action->value;
}

// Why a hold's action with a time limit has no time left, or 0.
NOINLINE static uint32_t why_run_is_over(uint32_t index, const Action *action) {
    const RuleState *state = &rules[index];
    if (state->outcome == NOTE_MISSED)
        return NOTE_MISSED;
    if (state->is_old || is_due(end_of_run_ms(index, action)))
        return NOTE_EXPIRED;
    return state->ended & bit_of(index, action) ? NOTE_SUSPENDED : 0;
}

// Why a wish does not count, or 0.
NOINLINE static uint32_t objection_to(uint32_t index, const Action *action, uint32_t wish) {
    const RuleState *state = &rules[index];
    if (wish != BLOCK && override_left_ms(index, action->device))
        return NOTE_MANUAL;
    if (!is_on_mode(wish))
        return 0;
    const uint32_t note = wish == TIMED ? why_run_is_over(index, action) : 0;
    if (note)
        return note;
    return state->awaits_sensor && !devices[action->device].is_on ? NOTE_STARTING : 0;
}

// Ends the limited runs of an output until their rules next become active.
NOINLINE static void end_limited_runs(uint32_t device) {
    for (uint32_t i = 0; i < program.header.rules; i++)
        for (const Action *action = first_action(i); action; action = next_action(action))
            if (has_flag(i, RULE_HOLDS) && action->device == device)
                rules[i].ended |= bit_of(i, action);
}

// After an output has lost its level, the rules that only set a state apply to it again.
NOINLINE static void repeat_states(uint32_t device) {
    for (uint32_t i = 0; i < program.header.rules; i++)
        for (const Action *action = first_action(i); action; action = next_action(action))
            if (has_flag(i, RULE_SETS_STATE) && action->device == device && kind_of(action) <= DO_ON &&
                (rules[i].edge == DONE || rules[i].repeated)) {
                rules[i].repeated |= bit_of(i, action);
                rules[i].edge = WAITING;
                rules[i].was_evaluated = 0;
            }
}

static void promote_device(uint32_t device) {
    promote((uint8_t *)editable + __builtin_offsetof(Requests, rank), sizeof *editable, MAX_DEVICES, device);
}

// The latest request wins among holds, among timed commands, and in an interlock.
NOINLINE static void make_latest(uint32_t index, uint32_t device) {
    promote((uint8_t *)rules + __builtin_offsetof(RuleState, rank), sizeof *rules, MAX_RULES, index);
    promote_device(device);
}

NOINLINE static void set_plain(uint32_t device, uint32_t mode, Command command) {
    editable[device].has_rivals = mode == PLAIN && requests[device].plain_mode == PLAIN;
    editable[device].plain_mode = mode;
    editable[device].plain = command;
    editable[device].is_toggled = 0;
    editable[device].has_stood &= mode == PLAIN;
}

static void note_logged(uint32_t device, uint32_t what) {
    editable[device].logged |= what;
}

// Forgets the commands, so that the output keeps whatever somebody else has set.
NOINLINE static void leave_alone(uint32_t device) {
    editable[device].timed.rule = 0;
    set_plain(device, LEAVE, requests[device].plain);
}

static void forget_timer_owner(uint32_t device) {
    editable[device].timer_owner = 0;
}

// A manual command replaces those of the rules.
NOINLINE static void open_request(uint32_t index, uint32_t device, uint32_t logged) {
    editable[device].is_new = 1;
    editable[device].manual_rule = has_flag(index, RULE_MANUAL) ? index + 1 : 0;
    forget_timer_owner(device);
    note_logged(device, logged);
    if (has_flag(index, RULE_MANUAL)) {
        leave_alone(device);
        end_limited_runs(device);
    }
}

// A sequence runs until its fades have ended.
NOINLINE static void time_fade(uint32_t device, Command command) {
    Requests *asked = &editable[device];
    const uint32_t fade_ms = devices[device].can_fade ? fade_ms_of(action_of(command)) : 0;
    if (fade_ms && !asked->timed.rule && is_sequence(command.rule - 1)) {
        asked->timer_owner = command.rule;
        asked->timed_until_ms = now_ms + fade_ms;
    }
}

static void request_on(uint32_t index, const Action *action) {
    Requests *asked = &editable[action->device];
    const Command command = command_of(index, action);
    open_request(index, action->device, LOGGED_ON);
    if (action->value) {
        asked->timed = command;
        asked->timer_owner = asked->manual_rule;
        asked->timed_until_ms = now_ms + action->value;
    } else {
        asked->has_stood &= !devices[action->device].resumes; // the driver keeps the earlier "on"
        set_plain(action->device, PLAIN, command);
        asked->is_toggled = kind_of(action) == DO_TOGGLE;
        time_fade(action->device, command);
    }
    make_latest(index, action->device);
}

NOINLINE static void request_off(Command command, uint32_t device, int is_explicit) {
    const uint32_t index = command.rule - 1;
    open_request(index, device, LOGGED_OFF);
    editable[device].timed.rule = 0;
    set_plain(device, OFF, command);
    if (devices[device].is_on || devices[device].is_fading_out)
        time_fade(device, command);
    editable[device].is_explicit |= is_explicit;
}

// A plain "on" that has arrived during a block lasts only while its rule's state is still true.
static int is_stale(const Requests *asked) {
    if (asked->plain_mode != PLAIN || asked->has_stood || asked->is_new)
        return 0;
    return !asked->plain.rule || !rules[asked->plain.rule - 1].is_wanted;
}

// Replaces a stale "on" by one that it has replaced, if that is still wanted.
NOINLINE static void revive_rival(uint32_t device) {
    for (uint32_t i = 0;
         i < program.header.rules && requests[device].has_rivals && is_stale(&requests[device]); i++)
        for (const Action *action = first_action(i); action && rules[i].is_wanted;
             action = next_action(action))
            if (action->device == device && kind_of(action) == DO_ON)
                set_plain(device, PLAIN, command_of(i, action));
}

// Returns whether it is an "off".
static int request_toggle(uint32_t index, const Action *action) {
    const Requests *asked = &requests[action->device];
    const int is_on = asked->timed.rule || (asked->plain_mode == PLAIN && !is_stale(asked)) ||
                      (devices[action->device].is_on && !asked->is_new);
    if (is_on)
        request_off(command_of(index, action), action->device, 1);
    else
        request_on(index, action);
    return is_on;
}

// Whether a timed command of a rule without `until` is in effect for an output.
static int has_timed_command(uint32_t index, uint32_t device) {
    const Requests *asked = &requests[device];
    const int is_own = asked->timed.rule == index + 1 || asked->timer_owner == index + 1;
    return is_own && !is_due(asked->timed_until_ms);
}

// The driver reports a time limit from this rule. Any request is about to replace that, or is its cause.
static void adopt_timer(uint32_t index, uint32_t device, uint32_t left_ms) {
    Requests *asked = &editable[device];
    if (asked->timed.rule || asked->plain_mode != LEAVE)
        return;
    if (!asked->timer_owner) // it is already known after a change of name
        asked->timer_owner = index + 1;
    asked->timed_until_ms = now_ms + left_ms;
    asked->is_time_reported = 1;
}

// Ends a rule's timed command early. The next request then applies, as it would have after the whole time. A
// plain "on" stays, also while it fades.
static void end_timed_command(uint32_t index, uint32_t device) {
    if (requests[device].timer_owner && requests[device].plain_mode != PLAIN)
        request_off((Command){index + 1, 0}, device, 0);
    forget_timer_owner(device);
    editable[device].timed.rule = 0;
}

// Leaves a timed command to the driver. A plain "on" below it stays.
static void forget_timed_command(uint32_t device) {
    if (requests[device].timed.rule && requests[device].plain_mode != PLAIN)
        leave_alone(device);
    editable[device].timed.rule = 0;
    forget_timer_owner(device);
}

// Ends what somebody else has set, once a rule with `until` has a say again.
static void reclaim(uint32_t index, uint32_t device) {
    if (requests[device].plain_mode == LEAVE && !override_left_ms(index, device))
        set_plain(device, OFF, (Command){index + 1, 0});
}

// At the end of a hold that decides its output, the "off" takes the hold's fade.
static void end_with_fade(uint32_t index, const Action *action) {
    const Sent *last = &sent[action->device];
    const int decides = is_on_mode(last->mode) && last->command.rule == index + 1;
    if (decides && action->kind & ACTION_FADES && requests[action->device].plain_mode == OFF)
        set_plain(action->device, OFF, command_of(index, action));
}

// Whether a timed command has run out. The driver ends it more exactly than an "off" would.
static int is_ended_by_driver(uint32_t device) {
    return sent[device].mode == TIMED && is_due(sent[device].renew_at_ms) && !requests[device].is_new;
}

// Drops the commands that must not act after a decision has ended. Only a plain "on" outlasts a block, and so
// does whatever somebody else has set, because the driver returns to that.
static void drop_outranked(uint32_t device, uint32_t mode, uint32_t rule) {
    Requests *asked = &editable[device];
    const int is_plain = asked->plain_mode == PLAIN;
    if (mode != BLOCK && is_stale(asked))
        set_plain(device, LEAVE, asked->plain);
    asked->is_toggled &= asked->has_stood || mode != BLOCK; // a refused toggle is stale like any other "on"
    asked->has_stood |= mode != BLOCK && asked->plain_mode == PLAIN;
    const int returns =
        mode == BLOCK ? !asked->is_toggled : is_plain && !asked->manual_rule && mode != INTERLOCK;
    if (mode >= INTERLOCK || is_due(asked->timed_until_ms))
        asked->timed.rule = 0;
    if ((mode > PLAIN && rule != asked->timer_owner) || is_due(asked->timed_until_ms))
        forget_timer_owner(device);
    if (mode > PLAIN && !returns)
        set_plain(device, OFF, (Command){rule, 0});
    if (mode == OFF && is_ended_by_driver(device))
        leave_alone(device);
}

// Ends an evaluation.
static void close_requests(uint32_t device) {
    editable[device].is_new = 0;
    editable[device].logged = 0;
    editable[device].is_time_reported = 0;
    editable[device].is_explicit = 0;
    editable[device].manual_rule = 0;
}

// Withdraws a rule's commands. If one is in effect, the output stays as it is until the driver's limit.
NOINLINE static void withdraw(uint32_t device, uint32_t rule) {
    Requests *asked = &editable[device];
    const Sent *last = &sent[device];
    if (asked->timer_owner == rule) {
        forget_timer_owner(device);
        if (asked->plain_mode == OFF && !last->is_pending) // so that the driver's report gives its fade again
            leave_alone(device);
    }
    if (asked->timed.rule == rule) {
        asked->timed.rule = 0;
        if (last->mode == TIMED && last->command.rule == rule && asked->plain_mode == OFF)
            leave_alone(device);
    }
    if (asked->plain.rule == rule && asked->plain_mode == PLAIN)
        set_plain(device, last->mode == PLAIN ? LEAVE : OFF, asked->plain);
}

// After an "on" has failed. It could come too late, unless its rule's state is still true.
static void give_up(uint32_t device, uint32_t rule) {
    if (sent[device].mode == PLAIN && rule && rules[rule - 1].is_wanted)
        editable[device].has_stood = 0;
    else
        withdraw(device, rule);
}

// After a long pause. A command that is not in effect may have been cancelled meanwhile, without a trace.
static void age_requests(uint32_t device, uint32_t pause_ms) {
    Requests *asked = &editable[device];
    if (!asked->is_time_reported)
        asked->timed_until_ms -= pause_ms;
    if (devices[device].is_on)
        return;
    asked->timed.rule = 0;
    if (asked->plain_mode == PLAIN && (asked->is_toggled || !devices[device].resumes)) {
        set_plain(device, OFF, asked->plain);
        repeat_states(device);
    }
}

// The commands of a removed rule no longer have its name.
static void disown_requests(uint32_t rule) {
    for (Requests *asked = editable; asked < editable + MAX_DEVICES; asked++) {
        if (asked->plain.rule == rule)
            asked->plain.rule = 0;
        asked->manual_rule = 0;
    }
}

// The arguments are those of `rearrange`, for a new program.
static void renumber_requests(const uint8_t *rule_from, const uint8_t *device_from) {
    for (Requests *asked = editable; asked < editable + MAX_DEVICES; asked++) {
        asked->plain.rule = successor(rule_from, MAX_RULES, asked->plain.rule);
        asked->timed.rule = successor(rule_from, MAX_RULES, asked->timed.rule);
        asked->timer_owner = successor(rule_from, MAX_RULES, asked->timer_owner);
    }
    rearrange(editable, sizeof *editable, device_from, MAX_DEVICES);
}

#pragma GCC poison editable
#endif
