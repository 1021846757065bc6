// What the rules want of each output. Nothing here sends a command: outputs.h does.
#ifndef REQUESTS_H
#define REQUESTS_H

#include "state.h"

static uint32_t kind_of(const Action *action) {
    return action->kind & ACTION_KIND;
}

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
    return 1u << (action - first_action(index)) % 16;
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

// For how much longer a manual command outranks a rule.
NOINLINE static uint32_t override_left_ms(uint32_t index, uint32_t device) {
    const Action *override = devices[device].is_manual ? find_action(index, DO_OVERRIDE) : 0;
    const uint32_t age_ms = now_ms - devices[device].manual_at_ms;
    return override && age_ms < (uint32_t) override->value ? override->value - age_ms : 0;
}

// What an action of a rule with `until` asks for in the rule's present phase. A held "off" is undone by "on".
NOINLINE static uint32_t wish_of(uint32_t index, const Action *action) {
    const RuleState *state = &rules[index];
    const uint32_t kind = kind_of(action), on = action->value ? TIMED : HOLD;
    const int is_failed = state->phase == FAILED, fails_on = has_flag(index, RULE_FAILSAFE_ON);
    const int acts = state->phase == ACTIVE || (is_failed && fails_on == (kind == DO_ON));
    if (kind == DO_ON)
        return acts ? on : LEAVE;
    if (kind == DO_OFF)
        return acts ? KEEP_OFF : is_failed || state->phase == IDLE ? HOLD : LEAVE;
    const int is_cautious = state->awaits_sensor && !has_flag(index, RULE_FAILSAFE_ON | RULE_FAILSAFE_KEEP);
    return kind == DO_BLOCK && (acts || is_cautious) ? BLOCK : LEAVE;
}

// Why a wish does not count, or 0.
NOINLINE static uint32_t objection_to(uint32_t index, const Action *action, uint32_t wish) {
    const RuleState *state = &rules[index];
    if (wish != BLOCK && override_left_ms(index, action->device))
        return NOTE_MANUAL;
    if (!is_on_mode(wish))
        return 0;
    if (wish == TIMED && is_due(state->at_ms + action->value))
        return NOTE_EXPIRED;
    if (state->progress & bit_of(index, action))
        return NOTE_SUSPENDED;
    return state->awaits_sensor && !devices[action->device].is_on ? NOTE_STARTING : 0;
}

// Suspends the holds of an output until their rules next become active.
NOINLINE static void suspend_holds(uint32_t device, int only_timed) {
    for (uint32_t i = 0; i < program.header.rules; i++)
        for (const Action *action = first_action(i); action; action = next_action(action))
            if (has_flag(i, RULE_HOLDS) && action->device == device && (action->value || !only_timed))
                rules[i].progress |= bit_of(i, action);
}

// After an output has lost its level, the rules that only set a state apply again, as after a power cut.
NOINLINE static void repeat_states(uint32_t device) {
    for (uint32_t i = 0; i < program.header.rules; i++)
        for (const Action *action = first_action(i); action; action = next_action(action))
            if (has_flag(i, RULE_SETS_STATE) && action->device == device && kind_of(action) <= DO_ON &&
                rules[i].edge == DONE)
                rules[i].edge = WAITING, rules[i].was_evaluated = 0;
}

static void promote_device(uint32_t device) {
    promote((uint8_t *)devices + __builtin_offsetof(DeviceState, rank), sizeof *devices, MAX_DEVICES, device);
}

// The latest request wins among holds, among timed commands, and in an interlock.
NOINLINE static void make_latest(uint32_t index, uint32_t device) {
    promote((uint8_t *)rules + __builtin_offsetof(RuleState, rank), sizeof *rules, MAX_RULES, index);
    promote_device(device);
}

static void request_on(uint32_t index, const Action *action, uint32_t brightness) {
    DeviceState *state = &devices[action->device];
    const Command command = {index + 1, brightness};
    if (action->value)
        state->timed = command, state->timed_until_ms = now_ms + action->value;
    else
        state->plain = command, state->plain_mode = PLAIN;
    state->is_requested = state->is_announced = 1;
    make_latest(index, action->device);
}

NOINLINE static void request_off(uint32_t index, uint32_t device, int suspends) {
    DeviceState *state = &devices[device];
    state->timed.rule = 0;
    state->plain = (Command){index + 1, 0}, state->plain_mode = OFF;
    state->is_requested = state->is_announced = 1;
    if (suspends)
        suspend_holds(device, 0);
}

// Withdraws a rule's commands. If one is in effect, the output stays as it is until the driver's limit.
NOINLINE static void withdraw(uint32_t device, uint32_t rule) {
    DeviceState *state = &devices[device];
    if (state->timed.rule == rule) {
        state->timed.rule = 0;
        if (state->sent_mode == TIMED && state->sent.rule == rule && state->plain_mode == OFF)
            state->plain_mode = LEAVE;
    }
    if (state->plain.rule == rule && state->plain_mode == PLAIN)
        state->plain_mode = state->sent_mode == PLAIN ? LEAVE : OFF;
}

#endif
