// Runs output_decision.h on the pod's clock, and has the including file set the level. The built-in drivers,
// drivers in C and the Python runtime all include it.
#ifndef OUTPUT_RUNNER_H
#define OUTPUT_RUNNER_H

#include "output_guards.h"
#include "output_members.h"

// Stored modules of the rules read it, so it never changes.
#define OUTPUT_PROTOCOL 3
enum { FAILURE_RETRY_MS = 1000 };
// The time between two reads of the guards while a driver gets every tick. The second applies to a member of
// an interlock that another member may be waiting for.
enum { GUARDS_MS = 1000, CLAIMS_MS = 20 };
// How long a command waits for another member on the same node.
enum { YIELD_MS = 500, YIELD_STEP_MS = 10 };

// The including file defines these. The first sets, saves and publishes the level, and returns the
// milliseconds until it wants to be called again. The second lets the driver's other outputs follow their
// guards.
static uint32_t carry_out(OutputState *output, uint64_t now_ms);
static void refresh_others(const OutputState *output);
// A driver whose carry_out only collects its reports defines this macro, which publishes them. It is called
// before the driver waits, and before a level is taken back.
#ifndef PUBLISH_COLLECTED
#define PUBLISH_COLLECTED() (void)0
#endif

DECISION void update(OutputState *output) {
    const uint64_t now_ms = k32_time_ms();
    decide_output(output, now_ms);
    const uint32_t wait_ms = carry_out(output, now_ms);
    output->update_at_ms = k32_time_ms() + wait_ms;
    if (output->is_interlocked && !output->wish.is_wanted) // it may be dark now, which ends its claim
        read_guards(output);
}

// Call it before a request. It overwrites the state_buffer.
static inline void refresh_output(OutputState *output) {
    const int was_current = output->update_at_ms != 0;
    read_guards(output);
    if (was_current && !output->update_at_ms)
        update(output);
}

// Call it after a command, and before the level is set. Returns whether its "on" still waits.
static inline int await_interlock(OutputState *output, const OutputCommand *command) {
    for (uint32_t waited_ms = 0; output->is_interlocked || command->action == ACTION_RELEASE;
         waited_ms += YIELD_STEP_MS) {
        if (read_guards(output) != OTHERS_STILL_ON || output->reason != REASON_WAITING ||
            waited_ms >= YIELD_MS)
            break;
        refresh_others(output);
        PUBLISH_COLLECTED();
        esp32_delay_ms(YIELD_STEP_MS);
    }
    const int is_waiting = command->level >= LEVEL_ON && output->reason == REASON_WAITING;
    if (is_waiting)
        ask_for_grant(output);
    return is_waiting;
}

// Whether a command needs no write and no event. The rules repeat `release` often.
static inline int is_idle_release(const OutputState *output, const OutputCommand *command) {
    return command->action == ACTION_RELEASE && output->update_at_ms;
}

static inline int32_t ms_until(uint32_t at_ms) {
    return at_ms - (uint32_t)k32_time_ms();
}

// Sets the level after a command. It waits for the end of a pulse that the next tick would be late for.
static inline void finish_command(OutputState *output, uint32_t tick_ms) {
    update(output);
    const uint64_t off_at_ms = output->wish.off_at_ms;
    if (off_at_ms && ms_until(off_at_ms) <= (int32_t)tick_ms) {
        PUBLISH_COLLECTED();
        const int32_t left_ms = ms_until(off_at_ms);
        esp32_delay_ms(left_ms > 0 ? left_ms : 0);
        decide_output(output, off_at_ms);
        update(output);
    }
}

// Whether a claim of another member of its interlocks can change the output.
static inline int is_contested(const OutputState *output) {
    return output->is_interlocked && (output->wish.is_wanted || may_be_lit(output));
}

static inline int are_guards_due(const OutputState *output, uint32_t now_ms) {
    return (uint16_t)(now_ms - output->guards_read_at_ms) >= (is_contested(output) ? CLAIMS_MS : GUARDS_MS);
}

static inline void bring_forward(int32_t *left_ms, uint32_t at_ms, uint32_t now_ms) {
    if ((int32_t)(at_ms - now_ms) < *left_ms)
        *left_ms = at_ms - now_ms;
}

// Shortens `left_ms` to the time until a hold, a verdict or the wait for an interlock expires.
static inline void limit_to_expiries(int32_t *left_ms, const OutputState *output, uint32_t now_ms) {
    if (output->wish.cause == REASON_HELD)
        bring_forward(left_ms, output->hold_until_ms, now_ms);
    if (output->wish.is_wanted && !is_standing(output))
        bring_forward(left_ms, output->wait_until_ms, now_ms);
    for (uint32_t i = 0; i <= MOST_GUARD_FILES; i++)
        if (output->file_flags[i] & FILE_HAS_VERDICT)
            bring_forward(left_ms, output->verdict_until_ms[i], now_ms);
}

// For k32_tick. Returns whether the next tick must come sooner than `tick_ms`. A request cannot bring a tick
// forward, so that is always the case if `tick_ms` is unknown.
static inline int tick_output(OutputState *output, uint32_t tick_ms) {
    const uint64_t now_ms = k32_time_ms();
    decide_output(output, now_ms);
    if (!output->update_at_ms || are_guards_due(output, now_ms))
        read_guards(output);
    if (now_ms + tick_ms / 2 >= output->update_at_ms)
        update(output);
    return !tick_ms || (output->wish.off_at_ms && output->wish.off_at_ms <= now_ms + tick_ms);
}

// The HTTP status for the result of take_output_command.
static inline int32_t status_of_refusal(uint32_t refusal) {
    return refusal == REFUSED_AS_OUTDATED ? 409 : 400;
}

#endif
