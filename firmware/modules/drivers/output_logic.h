// The logic of every output: commands, time limits, holds, blocks and what a restart restores. It has no
// input or output of its own, so the built-in drivers, drivers in C and the Python runtime all include it.
// docs/internals/rules.md describes the commands.
#ifndef OUTPUT_LOGIC_H
#define OUTPUT_LOGIC_H

// The members of a command, as JSON. One that is absent has no address.
enum { MEMBER_ACTION, MEMBER_ON, MEMBER_FOR_S, MEMBER_RULE, MEMBER_BRIGHTNESS, MEMBER_COUNT };
// Who decides the output.
enum { BY_NO_RULE, BY_COMMAND, BY_HOLD, BY_BLOCK };
// A hold or a block that is not renewed ends after CONTROL_MS.
enum { CONTROL_MS = 60000, NAME_BYTES = 40, NAME_AT = sizeof "blocked by " - 1 };
// The saved number is `brightness << 1 | is_on`. A switch has the brightness 0 and a light never has, so each
// recognizes the other's state. NO_STATE replaces a state that is no longer kept current.
enum { NO_STATE = 101 << 1 };
// Reports have this number since drivers take `set_manually`.
#define OUTPUT_PROTOCOL 2
enum { LONGEST_S = 7 * 86400, FAILURE_RETRY_MS = 1000 };

typedef struct {
    // On the pod's clock. `off_at_ms` is 0 without a time limit, and `manual_at_ms` is 0 unless the level
    // comes from a manual command. `on_at_ms` is when a command last turned it from off to on.
    uint64_t off_at_ms, update_at_ms, control_until_ms, manual_at_ms, on_at_ms;
    uint32_t max_on_ms;
    // The brightness is 0 exactly if the output cannot be dimmed.
    uint8_t is_on, brightness, control, restores, is_unsaved;
    // It ends with the name of the rule, whichever control that has.
    char block_refusal[NAME_AT + NAME_BYTES + 1];
} OutputState;

// A valid command. A brightness of 0 keeps the present one. `is_manual`: it counts as a person's.
typedef struct {
    uint32_t control, turns_on, turns_off, is_release, is_manual, brightness, limit_ms;
} OutputCommand;

// The including file has included request.h, and defines NOINLINE, IS_DIMMABLE, USAGE and this function. It
// sets, saves and publishes the level, and returns the milliseconds until it wants to be called again.
static uint32_t carry_out(OutputState *output, uint64_t now_ms);

static uint32_t tick_ms;

static inline uint32_t can_dim(const OutputState *output) {
    return IS_DIMMABLE && output->brightness;
}

// The value of digits with an optional point, or -1.
NOINLINE static float decimal_of(Text text) {
    float value = 0, divisor = 0;
    for (uint32_t i = 0; i < text.length; i++) {
        uint32_t digit = text.at[i] - '0';
        if (text.at[i] == '.' && i && !divisor)
            divisor = 1;
        else if (digit > 9)
            return -1;
        else
            value = value * 10 + digit, divisor *= 10;
    }
    return !text.length || text.length > 24 ? -1 : divisor ? value / divisor : value;
}

// The milliseconds in a number of seconds, or 0 if it is invalid.
NOINLINE static uint32_t duration_ms(Text seconds) {
    float value = decimal_of(seconds);
    return value < 0 || value > LONGEST_S ? 0 : (uint32_t)(value * 1000 + 0.5f);
}

// Takes the setting max-on-s, after `is_on` and `brightness` have their initial values. Returns whether it is
// valid.
static inline int start_state(OutputState *output, int is_dimmable, Text max_on_s) {
    output->max_on_ms = duration_ms(max_on_s);
    const int is_valid = !max_on_s.length || (output->max_on_ms && !output->is_on);
    if (is_dimmable && !output->brightness) {
        output->is_on = 0;
        output->brightness = 100;
    }
    return is_valid;
}

// An output with a time limit is saved as off, so that a restart cannot extend the time.
static inline uint32_t state_to_save(const OutputState *output) {
    return output->restores ? output->brightness << 1 | (output->is_on && !output->off_at_ms) : NO_STATE;
}

// Takes the saved number, or an error.
static inline void restore_state(OutputState *output, uint32_t saved) {
    if (saved >= NO_STATE)
        return;
    const uint32_t is_own = (saved > 1) == can_dim(output);
    if (output->restores) {
        output->is_on = saved & is_own & !output->max_on_ms;
        if (IS_DIMMABLE && is_own)
            output->brightness = saved >> 1;
    }
    output->is_unsaved = saved != state_to_save(output);
}

// `name` is a JSON string. Reports repeat it, so only ASCII and two-byte letters are kept.
NOINLINE static void set_control(OutputState *output, uint32_t kind, Text name) {
    const uint8_t *at = (const uint8_t *)name.at + 1, *const end = at + name.length - 2;
    __builtin_memcpy(output->block_refusal, "blocked by ", NAME_AT);
    char *into = output->block_refusal + NAME_AT;
    while (at < end && into < output->block_refusal + NAME_AT + NAME_BYTES) {
        const uint32_t byte = *at++;
        if (byte - 0xC3 < 0x1D && at < end && (*at & 0xC0) == 0x80) {
            if (into == output->block_refusal + NAME_AT + NAME_BYTES - 1)
                break;
            *into++ = (char)byte, *into++ = (char)*at++;
        } else if ((byte & 0xC0) != 0x80) {
            *into++ = byte < ' ' || byte > '~' || byte == '"' || byte == '\\' ? '?' : (char)byte;
        }
    }
    *into = 0;
    output->control = kind;
    output->control_until_ms = k32_time_ms() + CONTROL_MS;
}

// Ends a time limit, a hold or a block that has run out. If that turns the output off, an update is due.
NOINLINE static void expire(OutputState *output, uint64_t now_ms) {
    const int has_ended = output->off_at_ms && now_ms >= output->off_at_ms;
    if (has_ended)
        output->is_on = output->off_at_ms = output->manual_at_ms = output->update_at_ms = 0;
    if (output->control == BY_COMMAND ? has_ended : now_ms >= output->control_until_ms)
        output->control = BY_NO_RULE;
}

NOINLINE static void update(OutputState *output) {
    const uint64_t now_ms = k32_time_ms();
    expire(output, now_ms);
    const uint32_t wait_ms = carry_out(output, now_ms);
    output->update_at_ms = k32_time_ms() + wait_ms;
}

// Returns why the members are invalid, or 0.
static inline const char *parse_output_command(const OutputState *output, const Text *members,
                                               OutputCommand *command) {
    const Text action = members[MEMBER_ACTION], on = members[MEMBER_ON], seconds = members[MEMBER_FOR_S],
               rule = members[MEMBER_RULE], percent = members[MEMBER_BRIGHTNESS];
    uint32_t turns_on = text_is(on, "true"), turns_off = text_is(on, "false");
    const uint32_t is_bare = !on.at && !seconds.at && !percent.at;
    const uint32_t kind = !rule.at                       ? BY_NO_RULE
                          : text_is(action, "\"hold\"")  ? BY_HOLD
                          : text_is(action, "\"block\"") ? BY_BLOCK
                                                         : BY_COMMAND;
    const uint32_t is_release = kind && is_bare && text_is(action, "\"release\"");
    // The timed command of a rule with `manual`. It has the rule's name, so that a stop can find it.
    const uint32_t is_named_manual = kind && text_is(action, "\"set_manually\"");
    const int dims = can_dim(output) && percent.at;
    const float level = dims ? decimal_of(percent) : 0;
    if (kind && (rule.length < 3 || rule.at[0] != '"' || rule.at[rule.length - 1] != '"'))
        return USAGE;
    if (is_bare && (kind == BY_BLOCK || text_is(action, "\"toggle\""))) {
        turns_on = !output->is_on && kind != BY_BLOCK;
        turns_off = !turns_on;
    } else if (!is_release) {
        const int sets = kind == BY_HOLD || is_named_manual || text_is(action, "\"set\"");
        const int has_level = on.at ? turns_on || turns_off : can_dim(output) != 0;
        if (!sets || !has_level || level < 0 || level > 100)
            return USAGE;
    }
    if (dims && level < 0.5f) { // it keeps its brightness for the next "on"
        turns_on = 0;
        turns_off = 1;
    }
    uint32_t limit_ms = output->max_on_ms;
    if (seconds.at && !turns_off) {
        const uint32_t wanted_ms = duration_ms(seconds);
        if (!turns_on || !wanted_ms)
            return "for_s must be from 0.001 to 604800, with on true";
        if (!limit_ms || wanted_ms <= limit_ms)
            limit_ms = wanted_ms;
        else if (!kind) // the rules may be older than the setting
            return "for_s exceeds max-on-s";
    }
    *command = (OutputCommand){
        kind, turns_on, turns_off, is_release, !kind || is_named_manual, (uint32_t)(level + 0.5f), limit_ms};
    return 0;
}

// Changes the state, and not yet the level. Returns why the command is refused, or 0.
static const char *take_command(OutputState *output, const Text *members) {
    const uint64_t now_ms = k32_time_ms();
    expire(output, now_ms);
    OutputCommand command;
    const char *refusal = parse_output_command(output, members, &command);
    if (refusal)
        return refusal;
    if (output->control == BY_BLOCK && command.turns_on)
        return output->block_refusal;

    const int keeps_control =
        output->control == BY_BLOCK || (command.is_manual && output->control == BY_HOLD);
    if (command.is_manual)
        output->manual_at_ms = now_ms + !now_ms;
    else if (command.turns_on || (command.turns_off && output->is_on))
        output->manual_at_ms = 0;
    if (command.is_release || (!command.control && output->control == BY_COMMAND))
        output->control = BY_NO_RULE;
    else if (command.control == BY_BLOCK || (command.control && !keeps_control))
        set_control(output, command.control, members[MEMBER_RULE]);
    if (command.brightness)
        output->brightness = command.brightness;
    if (command.turns_off) {
        output->is_on = output->off_at_ms = 0;
    } else if (command.turns_on) {
        if (!output->is_on)
            output->on_at_ms = now_ms;
        output->is_on = 1;
        output->off_at_ms = command.limit_ms ? k32_time_ms() + command.limit_ms : 0;
    }
    output->is_unsaved |= output->restores;
    return 0;
}

// For a refused command: returns whether it asks for "off", and removes its other members. The caller then
// carries it out, and still reports the refusal.
static inline int reduce_to_off(Text *members) {
    members[MEMBER_RULE].at = members[MEMBER_BRIGHTNESS].at = 0;
    return text_is(members[MEMBER_ON], "false");
}

// Sets the level after take_command. It waits for the end of a pulse that the next tick would be late for.
static void finish_command(OutputState *output) {
    update(output);
    const int32_t left_ms = output->off_at_ms - k32_time_ms();
    if (output->off_at_ms && left_ms <= (int32_t)tick_ms) {
        esp32_delay_ms(left_ms > 0 ? left_ms : 0);
        expire(output, output->off_at_ms);
        update(output);
    }
}

// For k32_tick. Returns whether the next tick must come sooner than `tick_ms`. A request cannot bring a tick
// forward, so that is always the case if `tick_ms` is unknown.
static int tick_output(OutputState *output) {
    const uint64_t now_ms = k32_time_ms();
    expire(output, now_ms);
    if (now_ms + tick_ms / 2 >= output->update_at_ms)
        update(output);
    return !tick_ms || (output->off_at_ms && output->off_at_ms <= now_ms + tick_ms);
}

#endif
