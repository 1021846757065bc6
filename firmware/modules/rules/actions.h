// Runs the actions of the rules without `until`, and continues, drops and stops their sequences.
#ifndef ACTIONS_H
#define ACTIONS_H

#include "devices.h"
#include "sequences.h"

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

// Whether a hold without `override` has the output on, and so refuses manual commands.
static int is_held(uint32_t device) {
    decide();
    return decisions[device].keeper && is_on_mode(decisions[device].mode);
}

// With `is_early`, the sequence is being ended, so an "off" does not fade. Returns whether it has asked for
// an "off" that is more than the end of its own "on".
NOINLINE static int perform(uint32_t index, const Action *action, const char *separator, int is_early) {
    const uint32_t kind = kind_of(action), device = action->device;
    const int skips_fade = is_early && kind == DO_OFF && action->kind & ACTION_FADES;
    put(separator);
    if (kind != DO_WAIT) {
        put(device_name(device));
        put(" ");
    }
    put(skips_fade ? "off" : text(action->text));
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
        return 0;
    } else if (kind == DO_TOGGLE && !devices[device].has_level) {
        put(FLASH(" (skipped: it is unavailable)"));
    } else if (override_left_ms(index, device)) {
        put(FLASH(" (skipped: overridden)"));
    } else if (has_flag(index, RULE_MANUAL) && is_held(device)) {
        put(FLASH(" (skipped: held by "));
        put_rule(decisions[device].keeper);
        put(")");
    } else if (kind == DO_ON) {
        request_on(index, action);
    } else if (kind == DO_OFF) {
        request_off(skips_fade ? (Command){index + 1, 0} : command_of(index, action), device,
                    action->argument != OFF_ENDS_OWN);
        return action->argument != OFF_ENDS_OWN;
    } else {
        return request_toggle(index, action);
    }
    return 0;
}

// Whether an action after `wait` is an "off" that is due when its sequence ends early. Before a second start,
// that is only one which ends what the first has turned on: the new run will reach the others.
NOINLINE static int is_owed(uint32_t index, const Action *wait, const Action *action, int restarts) {
    if (kind_of(action) == DO_SEND)
        return action->value == SEND_IS_OFF || (action->value && !restarts);
    return kind_of(action) == DO_OFF &&
           (!restarts || has_action(first_action(index), wait, DO_ON, action->device));
}

// Of the rest of a sequence, runs only the "off" actions. Completes the log line.
NOINLINE static void skip_rest(uint32_t index, int restarts) {
    const Action *wait = wait_of(index);
    const char *separator = ": ";
    if (wait) {
        rules[index].progress = 0;
        rules[index].at_ms -= waited_ms(index, wait);
    }
    for (const Action *action = wait; action; action = next_action(action))
        if (is_owed(index, wait, action, restarts)) {
            perform(index, action, separator, 1);
            separator = ", ";
        }
    flush();
}

NOINLINE static void drop_sequence(uint32_t index) {
    if (wait_of(index)) {
        begin_line(index);
        put(FLASH("the rest is dropped"));
        skip_rest(index, 0);
    }
}

// Requires an empty log line. An unnamed rule has the name that the log gives it.
NOINLINE static int has_name(uint32_t index, const char *name) {
    put_rule(index + 1);
    const Text own = {line, line_length};
    line_length = 0;
    return text_is(own, name);
}

// A bit for each sequence with this name.
NOINLINE static uint64_t sequences_named(const char *name) {
    uint64_t found = 0;
    for (uint32_t index = 0; index < program.header.rules; index++)
        if (is_sequence(index) && has_name(index, name))
            found |= 1ull << index;
    return found;
}

// `stopper` is the number of the rule that asks for it, or 0 for a client. Only a restart names the sequence
// itself.
NOINLINE static void stop_sequences(uint64_t set, uint32_t stopper) {
    for (; set; set &= set - 1) {
        const uint32_t index = __builtin_ctzll(set);
        if (!is_running(index))
            continue;
        const int restarts = stopper == index + 1;
        const Action *const first = first_action(index);
        for (uint32_t device = 0; device < program.header.devices; device++) {
            const int will_toggle =
                restarts && has_action(first, find_action(index, DO_WAIT), DO_TOGGLE, device);
            if (has_timed_command(index, device) && !will_toggle)
                end_timed_command(index, device);
        }
        begin_line(index);
        put(FLASH("stopped by "));
        if (restarts)
            put(FLASH("its next start"));
        else if (stopper)
            put_rule(stopper);
        else
            put(FLASH("a command"));
        skip_rest(index, restarts);
    }
}

// Somebody else's "off" stops the sequences that would undo it, and one whose step it has just prevented.
NOINLINE static void obey_foreign_offs(void) {
    for (; foreign_offs; foreign_offs &= foreign_offs - 1) {
        const uint32_t device = __builtin_ctz(foreign_offs);
        const uint32_t prevented = sent[device].was_outdated ? sent[device].command.rule : 0;
        sent[device].was_outdated = 0;
        stop_sequences(sequences_turning_on(device) | 1ull << prevented >> 1, 0);
    }
}

// Runs the actions up to the next wait, and completes the log line.
NOINLINE static void run_actions(uint32_t index, const Action *action) {
    RuleState *state = &rules[index];
    const char *separator = ": ";
    const uint32_t repeated = has_flag(index, RULE_SETS_STATE) ? state->repeated : 0;
    state->progress = 0;
    set_time(state, now_ms - waited_ms(index, 0));
    for (; action && !state->progress; action = next_action(action)) {
        const uint32_t kind = kind_of(action);
        if ((kind > DO_WAIT && kind != DO_STOP) || (repeated && !(repeated & bit_of(index, action))))
            continue;
        if (!*separator) // the log line of a stopped sequence has come in between
            begin_line(index);
        if (kind == DO_STOP) {
            put(separator);
            put(text(action->text));
            flush();
            stop_sequences(sequences_named(text(action->argument)), index + 1);
            separator = "";
            continue;
        }
        const int is_explicit_off = perform(index, action, separator, 0);
        const uint64_t undoing = is_explicit_off ? sequences_turning_on(action->device) : 0;
        separator = undoing ? "" : ", ";
        if (undoing) {
            flush();
            stop_sequences(undoing, index + 1);
        }
        if (kind == DO_WAIT) {
            state->progress = action + 1 - first_action(index);
            set_time(state, now_ms);
        }
    }
    flush();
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
    run_actions(index, next_action(wait));
}

#endif
