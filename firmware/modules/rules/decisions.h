// Ranks the requests for each output. It changes nothing but `decisions`.
#ifndef DECISIONS_H
#define DECISIONS_H

#include "requests.h"

// `on_count` is the number of requests for "on", up to 2. `keeper` is a rule without `override` that holds
// the output, whichever request wins. For INTERLOCK, `winner` is the member that stays on. A BLOCK without a
// rule is another file's, or a missing verdict.
typedef struct {
    uint32_t until_ms;
    Command command;
    uint8_t mode : 3, winner : 5;
    uint8_t on_count : 2, keeper : 6;
} Decision;

static Decision decisions[MAX_DEVICES];

NOINLINE static void offer(uint32_t device, uint32_t mode, Command command, uint32_t until_ms) {
    Decision *decision = &decisions[device];
    decision->on_count += is_on_mode(mode) && decision->on_count < 2;
    if (mode == HOLD && !find_action(command.rule - 1, DO_OVERRIDE) &&
        (!decision->keeper || rules[command.rule - 1].rank > rules[decision->keeper - 1].rank))
        decision->keeper = command.rule;
    if (mode > decision->mode ||
        (mode == decision->mode && rules[command.rule - 1].rank > rules[decision->command.rule - 1].rank)) {
        decision->mode = mode;
        decision->command = command;
        decision->until_ms = until_ms;
    }
}

static int are_interlocked(uint32_t device, uint32_t other) {
    return other != device && program.devices[other].interlocks & program.devices[device].interlocks;
}

// The Device with the highest or the lowest rank among a set, which must not be empty.
NOINLINE static uint32_t by_rank(uint32_t set, int is_highest) {
    uint32_t found = __builtin_ctz(set);
    for (uint32_t device = found; device < MAX_DEVICES; device++)
        if (set >> device & 1 && (requests[device].rank > requests[found].rank) == is_highest)
            found = device;
    return found;
}

// Whether an output stays lit although no rule asks for that.
static int is_left_on(uint32_t device) {
    const uint32_t mode = decisions[device].mode;
    return devices[device].is_fading_out ? mode != BLOCK : mode == LEAVE && devices[device].is_on;
}

static void decide_interlocks(void) {
    uint32_t rivals = 0;
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (program.devices[device].interlocks && (is_on_mode(decisions[device].mode) || is_left_on(device)))
            rivals |= 1u << device;
    while (rivals) {
        const uint32_t winner = by_rank(rivals, 1);
        rivals &= ~(1u << winner);
        for (uint32_t other = 0; other < program.header.devices; other++)
            if (rivals >> other & 1 && are_interlocked(winner, other)) {
                rivals &= ~(1u << other);
                decisions[other].mode = INTERLOCK;
                decisions[other].command = (Command){NONE, 0};
                decisions[other].winner = winner;
                decisions[other].until_ms = 0;
            }
    }
}

NOINLINE static void decide(void) {
    for (uint32_t device = 0; device < program.header.devices; device++) {
        const Requests *asked = &requests[device];
        const uint32_t mode = is_stale(asked) ? LEAVE : asked->plain_mode;
        decisions[device] = (Decision){.command = asked->plain, .mode = mode, .on_count = mode == PLAIN};
        if (asked->timed.rule && !is_due(asked->timed_until_ms))
            offer(device, TIMED, asked->timed, asked->timed_until_ms);
    }
    for (uint32_t i = 0; i < program.header.rules; i++)
        for (const Action *action = first_action(i); action && has_flag(i, RULE_HOLDS);
             action = next_action(action)) {
            const uint32_t wish = wish_of(i, action);
            if (wish && !objection_to(i, action, wish))
                offer(action->device, wish, command_of(i, action),
                      wish == TIMED ? end_of_run_ms(i, action) : 0);
        }
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (devices[device].is_blocked && !sent[device].has_blocked && decisions[device].mode != BLOCK) {
            decisions[device].mode = BLOCK;
            decisions[device].command = (Command){0, 0};
            decisions[device].until_ms = 0;
        }
    decide_interlocks();
}

#endif
