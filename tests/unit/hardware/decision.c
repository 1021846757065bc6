// Plays the steps of decision_cases.py on output_decision.h. The module has no imports.
#include "output_decision.h"

enum { START, GUARDS, COMMAND, WAIT };
enum { SEEN_NONE, SEEN_CURRENT, SEEN_OUTDATED };

typedef struct {
    uint32_t kind, after_ms, a, b, c, d, e, f;
} Step;

typedef struct {
    uint32_t refusal, is_on, reason, stops, flash_writes;
} Result;

static const OutputName files[] = {{"", 0}, {"well", 4}, {"porch", 5}, {"motor", 5}};
static Step steps[64];
static Result results[64];

__attribute__((export_name("steps"))) Step *steps_address(void) {
    return steps;
}

__attribute__((export_name("results"))) Result *results_address(void) {
    return results;
}

// The arguments are a mask of files, whether it is in an interlock, and the state of the other members.
static void give_guards(OutputState *output, uint32_t mask, uint32_t is_interlocked, uint32_t others,
                        uint64_t now_ms) {
    OutputGuards guards = {.is_interlocked = is_interlocked, .others = others, .winner = files[3]};
    for (uint32_t i = 1; i < 4; i++)
        if (mask >> i & 1)
            guards.files[guards.file_count++] = files[i];
    follow_guards(output, &guards, now_ms);
}

static uint32_t give_command(OutputState *output, const Step *step, uint64_t now_ms) {
    const OutputCommand command = {
        .action = step->a,
        .level = step->b,
        .is_manual = step->c,
        .rule = step->c ? files[0] : (OutputName){"frost", 5},
        .file = files[step->d],
        .limit_ms = step->e,
        .seen = step->f == SEEN_NONE ? NOT_SEEN : output->serial + (step->f == SEEN_OUTDATED)};
    return take_output_command(output, &command, now_ms);
}

// `first_ms` is the clock at each start.
__attribute__((export_name("play"))) void play(uint32_t count, uint64_t first_ms) {
    OutputState output = {0};
    uint64_t now_ms = 0;
    uint32_t flash = NO_STATE, flash_writes = 0, stops = 0;
    for (uint32_t i = 0; i < count; i++) {
        const Step *step = &steps[i];
        uint32_t refusal = ACCEPTED;
        if (step->kind == START) {
            output = (OutputState){.restores = step->b, .max_on_ms = step->c, .is_momentary = step->d};
            now_ms = first_ms;
            start_wish(&output, step->a, REASON_START);
            restore_state(&output, flash);
            give_guards(&output, step->e, step->f, step->f ? OTHERS_UNKNOWN : OTHERS_OFF, now_ms);
        } else {
            const uint32_t stop_serial = output.stop_serial;
            now_ms += step->after_ms;
            decide_output(&output, now_ms);
            if (step->kind == GUARDS)
                give_guards(&output, step->a, step->b, step->c, now_ms);
            else if (step->kind == COMMAND)
                refusal = give_command(&output, step, now_ms);
            stops += output.stop_serial != stop_serial;
        }
        if (output.is_unsaved) {
            flash_writes++;
            flash = output.saved_number;
            output.is_unsaved = 0;
        }
        results[i] = (Result){refusal, output.is_on, output.reason, stops, flash_writes};
    }
}
