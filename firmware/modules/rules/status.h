// The response to GET /. A sequence has "running", and then "left_ms". For GET /why, each rule also has
// "why": its cause, a note, a time in milliseconds, the age of its last firing, and a Device and a rule that
// the note is about. model/rule_reasons.py words it.
#ifndef STATUS_H
#define STATUS_H

#include "rules.h"

typedef struct {
    const char *state;
    uint32_t left_ms;
    uint8_t note, condition, device, rule;
} Reason;

// No rule is evaluated before each Device has been tried once.
static int is_ready(void) {
    for (uint32_t device = 0; device < program.header.devices; device++)
        if (!devices[device].was_tried)
            return 0;
    return 1;
}

// Finds the first output that does not do what a rule with `until` wishes.
static void explain_outputs(uint32_t index, Reason *reason) {
    for (const Action *action = first_action(index); action; action = next_action(action)) {
        const uint32_t wish = wish_of(index, action), device = action->device;
        if (!wish)
            continue;
        const Decision *decision = &decisions[device];
        uint32_t note = objection_to(index, action, wish);
        if (!note && is_on_mode(wish) && decision->mode >= INTERLOCK)
            note = decision->mode == INTERLOCK ? NOTE_INTERLOCK : NOTE_BLOCKED;
        else if (!note && action->argument && action->argument != percent_of(decision->command))
            note = NOTE_OUTRANKED;
        else if (!note && sent[device].is_pending)
            note = NOTE_UNCONFIRMED;
        if (!note)
            continue;
        reason->note = note, reason->device = device, reason->left_ms = override_left_ms(index, device);
        reason->rule = note == NOTE_INTERLOCK ? decision->winner : decision->command.rule;
        if (note >= NOTE_MANUAL)
            reason->state = "overridden";
        return;
    }
}

NOINLINE static void explain(uint32_t index, Reason *reason) {
    const Rule *rule = &program.rules[index];
    const RuleState state = rules[index];
    const Action *wait = wait_of(index);
    const int is_timing = state.edge == TIMING && !state.is_latched;
    *reason = (Reason){"idle", rule->for_ms - (now_ms - state.since_ms), state.outcome, rule->when, NONE, 0};
    if (is_timing)
        reason->state = "waiting", reason->note = NOTE_FOR;
    if (wait)
        reason->state = "waiting", reason->note = NOTE_WAIT,
        reason->left_ms = state.at_ms + wait->value - now_ms;
    if (!has_flag(index, RULE_HOLDS)) {
        const uint32_t timed = last_timed_output(index, 0);
        if (!wait && !is_timing && timed != NONE) {
            const int is_fade =
                !requests[timed].timed.rule && (requests[timed].plain_mode == PLAIN || !devices[timed].is_on);
            reason->note = is_fade ? NOTE_FADING : NOTE_RUNNING;
            reason->device = timed;
            reason->left_ms = requests[timed].timed_until_ms - now_ms;
        }
        const int lacks_when = is_unknown(truth_of(rule->when));
        if (lacks_when || is_unknown(truth_of(rule->condition)))
            reason->state = "unknown", reason->condition = lacks_when ? rule->when : rule->condition;
        return;
    }
    next_phase(index);
    rules[index] = state;
    reason->condition = deciding_condition;
    if (state.phase == GUARDED)
        reason->state = "blocked", reason->note = 0;
    else if (is_unknown(truth_of(deciding_condition)))
        reason->state = "unknown", reason->note = state.awaits_sensor ? NOTE_STARTING : NOTE_FAILSAFE;
    else if (state.phase == FAILED)
        reason->state = "waiting", reason->note = NOTE_FOR;
    if (state.phase == ACTIVE)
        reason->state = "active";
    explain_outputs(index, reason);
}

static void put_reason(uint32_t index, const Reason *reason) {
    put(FLASH(",\"why\":[\""));
    put_cause(reason->condition);
    put_number("\",", reason->note);
    put_number(",", (int32_t)reason->left_ms);
    put_number(",", age_ms_of(index));
    put_number(",", reason->device);
    put_number(",", reason->rule);
    put("]");
}

NOINLINE static void answer_status(int with_reasons) {
    const int is_current = is_ready() && !is_resuming;
    answer_begin(200, FLASH("application/json"));
    is_answering = 1;
    put_number(FLASH("{\"id\":"), program.header.id);
    put(FLASH(",\"ready\":"));
    put(is_current ? "true" : "false");
    put(FLASH(",\"clock\":"));
    put(k32_unix_time_ms() ? "true" : "false");
    put(FLASH(",\"unavailable\":["));
    for (uint32_t device = 0, count = 0; device < program.header.devices; device++)
        if (!devices[device].is_available) {
            put_device(count++ ? ",\"" : "\"", device);
            put("\"");
        }
    put(FLASH("],\"rules\":["));
    decide();
    store_running(0);
    for (uint32_t i = 0; i < program.header.rules; i++) {
        Reason reason = {.state = "unknown"};
        if (is_current)
            explain(i, &reason);
        put(i ? "," : "");
        put(FLASH("{\"state\":\""));
        put(reason.state);
        put_number(FLASH("\",\"fired\":"), rules[i].fired);
        if (is_sequence(i)) {
            put(FLASH(",\"running\":"));
            put(is_running(i) ? "true" : "false");
        }
        if (is_sequence(i) && is_running(i))
            put_number(FLASH(",\"left_ms\":"), left_ms_of(i));
        if (is_current && with_reasons)
            put_reason(i, &reason);
        put("}");
    }
    put("]}\n");
    flush();
    is_answering = 0;
}

#endif
