// Decides each output from the states of all rules, and sends the difference. No other code switches an
// output.
#ifndef OUTPUTS_H
#define OUTPUTS_H

#include "calls.h"
#include "requests.h"

enum { DEFAULT_RENEWAL_MS = 20000, BRIDGE_MS = 2000, MAX_NAME_BYTES = 42 };
// Stands in for a mode in `send`.
enum { RELEASE = 16 };

// `on_count` is the number of requests for "on". For INTERLOCK, `command.brightness` is the Device that has
// won.
typedef struct {
    uint32_t until_ms;
    Command command;
    uint8_t mode, on_count;
} Decision;

static Decision decisions[MAX_DEVICES];

NOINLINE static void offer(uint32_t device, uint32_t mode, Command command, uint32_t until_ms) {
    Decision *decision = &decisions[device];
    decision->on_count += is_on_mode(mode);
    if (mode > decision->mode ||
        (mode == decision->mode && rules[command.rule - 1].rank > rules[decision->command.rule - 1].rank))
        decision->mode = mode, decision->command = command, decision->until_ms = until_ms;
}

static int are_interlocked(uint32_t device, uint32_t other) {
    return other != device && program.devices[other].interlocks & program.devices[device].interlocks;
}

// The Device with the highest or the lowest rank among a set, which must not be empty.
NOINLINE static uint32_t by_rank(uint32_t set, int is_highest) {
    uint32_t found = __builtin_ctz(set);
    for (uint32_t device = found; device < MAX_DEVICES; device++)
        if (set >> device & 1 && (devices[device].rank > devices[found].rank) == is_highest)
            found = device;
    return found;
}

static void decide_interlocks(void) {
    uint32_t rivals = 0;
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (program.devices[device].interlocks &&
            (is_on_mode(decisions[device].mode) ||
             (decisions[device].mode == LEAVE && devices[device].is_on)))
            rivals |= 1u << device;
    while (rivals) {
        const uint32_t winner = by_rank(rivals, 1);
        rivals &= ~(1u << winner);
        for (uint32_t other = 0; other < program.header.devices; other++)
            if (rivals >> other & 1 && are_interlocked(winner, other)) {
                rivals &= ~(1u << other);
                decisions[other].mode = INTERLOCK, decisions[other].command = (Command){NONE, winner};
            }
    }
}

// Fills `decisions`, and changes nothing else.
NOINLINE static void decide(void) {
    for (uint32_t device = 0; device < program.header.devices; device++) {
        const DeviceState *state = &devices[device];
        decisions[device] = (Decision){0, state->plain, state->plain_mode, state->plain_mode == PLAIN};
        if (state->timed.rule && !is_due(state->timed_until_ms))
            offer(device, TIMED, state->timed, state->timed_until_ms);
    }
    for (uint32_t i = 0; i < program.header.rules; i++)
        for (const Action *action = first_action(i); action && has_flag(i, RULE_HOLDS);
             action = next_action(action)) {
            const uint32_t wish = wish_of(i, action);
            if (wish && !objection_to(i, action, wish))
                offer(action->device, wish, (Command){i + 1, action->argument},
                      rules[i].at_ms + action->value);
        }
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (devices[device].is_blocked && !devices[device].has_blocked && decisions[device].mode != BLOCK)
            decisions[device].mode = BLOCK, decisions[device].command = (Command){0, 0}; // by another file
    decide_interlocks();
}

// A driver reads its members by splitting at commas.
static void put_rule_member(uint32_t rule) {
    put(",\"rule\":\"");
    const uint32_t start = line_length;
    put_rule(rule);
    if (line_length > start + MAX_NAME_BYTES)
        line_length = start + MAX_NAME_BYTES;
    for (char *at = line + start; at < line + line_length; at++)
        if (*at == ',' || *at == '"' || *at == '\\')
            *at = ' ';
    put("\"");
}

// Returns the HTTP status or an error. A driver without `has_control` only gets "set".
NOINLINE static int32_t send(uint32_t device, uint32_t mode, Command command, uint32_t limit_ms) {
    DeviceState *state = &devices[device];
    const uint32_t is_on = is_on_mode(mode), blocks = mode == BLOCK && state->has_control;
    // The driver tells the sender of a manual command that a hold will take the output back.
    const int holds = state->has_control && (mode == HOLD || mode == KEEP_OFF) &&
                      !find_action(command.rule - 1, DO_OVERRIDE);
    put("{\"action\":\"");
    put(mode == RELEASE ? "release\"" : blocks ? "block\"" : holds ? "hold\"" : "set\"");
    if (mode != RELEASE && !blocks) {
        put(",\"on\":");
        put(is_on ? "true" : "false");
    }
    if (is_on && command.brightness)
        put_number(",\"brightness_pct\":", command.brightness);
    if (limit_ms)
        put_thousandths(",\"for_s\":", limit_ms);
    if (state->has_control)
        put_rule_member(command.rule);
    put("}");
    state->has_blocked |= blocks;
    const int32_t status = send_command(device, 0);
    if (status == 200 && mode == RELEASE) {
        state->has_blocked = state->is_blocked = 0;
    } else if (status == 200) {
        state->is_manual &= !is_on && !state->is_on;
        state->is_on = is_on;
        if (is_on && command.brightness)
            state->brightness = command.brightness;
    }
    return status;
}

// Returns a Device of the interlocks that has not confirmed that it is off, or NONE. Those that seem to be
// off get the command too, because they may have been turned on since they were read.
static uint32_t clear_interlocks(uint32_t device, int32_t *status) {
    for (uint32_t other = 0; other < program.header.devices; other++)
        if (are_interlocked(device, other) &&
            (*status = devices[other].is_available ? send(other, OFF, (Command){NONE, 0}, 0)
                                                   : K32_ERR_NODEV) != 200)
            return other;
    return NONE;
}

static int is_renewed(uint32_t mode) {
    return mode == HOLD || mode == KEEP_OFF || mode == BLOCK || mode & BRIDGED;
}

static void put_level(uint32_t device, uint32_t rule, const char *level) {
    put_rule(rule);
    put_device(": ", device);
    put(level);
}

// Sends the decision that `apply` has stored. A hold gets a time limit, so that it ends if the rules stop. A
// failed "on" is repeated only for a hold: any other could come too late.
static void transmit(uint32_t device, int is_fresh) {
    DeviceState *state = &devices[device];
    const uint32_t mode = state->sent_mode, is_on = is_on_mode(mode), was_on = state->is_on;
    const uint32_t left_ms = decisions[device].until_ms - now_ms;
    const uint32_t lease_ms = is_on && is_renewed(mode) ? program.devices[device].lease_s * 1000 : 0;
    const uint32_t limit_ms = mode == TIMED                                      ? left_ms
                              : mode & BRIDGED && left_ms + BRIDGE_MS < lease_ms ? left_ms + BRIDGE_MS
                                                                                 : lease_ms;
    int32_t status = 0;
    uint32_t culprit = is_on && (is_fresh || !was_on) ? clear_interlocks(device, &status) : NONE;
    if (culprit == NONE)
        status = send(culprit = device, mode, state->sent, limit_ms);
    state->is_pending = status != 200;
    state->renew_at_ms = now_ms + (state->is_pending ? (is_on ? POLL_MS : RETRY_MS)
                                   : mode == TIMED   ? left_ms
                                   : lease_ms        ? lease_ms / 3
                                                     : DEFAULT_RENEWAL_MS);
    if (state->is_pending || (is_on != was_on && (!state->is_announced || mode == INTERLOCK))) {
        put_level(device, state->sent.rule, is_on ? " on" : " off");
        put(is_on && !state->is_announced ? " again" : "");
        if (mode == INTERLOCK)
            put_device(", because of ", state->sent.brightness);
        put_failure(culprit, status);
        flush();
    }
    if (state->is_pending && is_on)
        withdraw(device, state->sent.rule);
}

// Compares an output's decision with the last one, and sends it if it is new or due for renewal.
NOINLINE static void apply(uint32_t device) {
    DeviceState *state = &devices[device];
    const Decision *decision = &decisions[device];
    const Command command = decision->command;
    const uint32_t before = state->sent_mode;
    uint32_t mode = decision->mode;
    if (mode == INTERLOCK || is_due(state->timed_until_ms))
        state->timed.rule = 0;
    if (mode == INTERLOCK || (mode > PLAIN && state->plain_mode != PLAIN))
        state->plain_mode = OFF, state->plain = (Command){command.rule, 0};
    // The driver ends a timed command more exactly.
    if (mode == OFF && before == TIMED && is_due(state->renew_at_ms) && !state->is_requested)
        mode = state->plain_mode = LEAVE;
    if (state->is_announced && mode >= KEEP_OFF && decision->on_count && !state->is_on) {
        put_device("", device);
        put(" stays off: ");
        command.rule ? put_rule(command.rule) : put("it is blocked");
        flush();
    }
    if (mode == BLOCK && !command.rule)
        mode = LEAVE;
    if (mode == TIMED && decision->on_count > 1)
        mode |= BRIDGED;
    const int is_fresh = state->is_requested || mode != before || command.rule != state->sent.rule ||
                         command.brightness != state->sent.brightness;
    const int may_send =
        is_fresh || (is_due(state->renew_at_ms) && state->is_available && !state->is_failing);
    state->sent_mode = mode, state->sent = command;
    if (mode == OFF || mode == INTERLOCK)
        state->is_pending |= state->is_requested || state->is_on || before == HOLD || before == KEEP_OFF;
    else
        state->is_pending = mode != LEAVE && (state->is_pending || is_fresh);
    if (may_send && state->has_blocked && mode != BLOCK) {
        state->has_blocked = state->has_control;
        if (state->has_blocked && send(device, RELEASE, command, 0) != 200)
            state->renew_at_ms = now_ms + RETRY_MS;
    }
    if (may_send && (state->is_pending || is_renewed(mode)))
        transmit(device, is_fresh);
    state->is_requested = state->is_announced = 0;
}

// Turns outputs off before it turns any on, and those in the order of their requests.
NOINLINE static void settle(void) {
    uint32_t to_turn_on = 0;
    decide();
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (is_on_mode(decisions[device].mode))
            to_turn_on |= 1u << device;
        else
            apply(device);
    while (to_turn_on) {
        const uint32_t device = by_rank(to_turn_on, 0);
        to_turn_on &= ~(1u << device);
        apply(device);
    }
}

#endif
