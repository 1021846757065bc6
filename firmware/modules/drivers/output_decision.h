// Decides an output. From its state, a command or its guards, and the time, it gives the new state, whose
// `is_on` and `reason` are the result. It has no input or output, and no variables of its own.
// docs/internals/rules.md describes the commands.
#ifndef OUTPUT_DECISION_H
#define OUTPUT_DECISION_H

#include <stdint.h>

#define DECISION __attribute__((noinline, unused)) static

// In the order of the contract's outputs.yaml.
enum {
    REASON_START,
    REASON_RESTORED,
    REASON_MANUAL,
    REASON_RULE,
    REASON_HELD,
    REASON_LIMIT,
    REASON_BLOCKED,
    REASON_NO_VERDICT,
    REASON_WAITING,
    REASON_INTERLOCK,
    REASON_NO_ARBITER,
};
// A command is accepted, or refused with REASON_HELD, REASON_BLOCKED, REASON_NO_VERDICT or one of these.
enum { ACCEPTED = 0, REFUSED_AS_OUTDATED = 16, REFUSED_AS_TOO_LONG };
// How long a hold or a verdict lasts, an "on" waits for its interlock, and a new guard spares an "on".
enum { CONTROL_MS = 60000, ARBITRATION_MS = 3000, NEW_GUARD_MS = 15000 };
enum { MOST_GUARD_FILES = 4, NAME_BYTES = 40 };
// The saved number is `brightness << 1 | is_on`. A switch has the brightness 0 and a light never has, so each
// recognizes the other's state. NO_STATE replaces a state that is no longer kept current.
enum { NO_STATE = 101 << 1 };

typedef struct {
    const char *at;
    uint32_t length;
} OutputName;

// What the last command has asked for. All times are on the pod's clock.
typedef struct {
    // `off_at_ms` is 0 unless a time limit runs, and `manual_at_ms` is 0 unless the level comes from a manual
    // command. `on_at_ms` is when the output was last turned on, except by its start.
    uint64_t off_at_ms, manual_at_ms, on_at_ms;
    // It runs from the time at which the output is on.
    uint32_t limit_ms;
    // The brightness is 0 exactly if the output cannot be dimmed. `returns`: the "on" outlasts a block.
    uint8_t is_wanted, brightness, cause, returns;
} OutputWish;

enum { FILE_GUARDS = 1, FILE_HAS_VERDICT = 2, FILE_BLOCKS = 4, FILE_HAS_GRANTED = 8 };

typedef struct {
    OutputWish wish;
    // When the caller next sets and publishes the level. A change of the result makes it 0.
    uint64_t update_at_ms;
    uint32_t max_on_ms, hold_until_ms, wait_until_ms;
    // What each rules file has said. The last entry is for blocks without a file.
    uint32_t file_keys[MOST_GUARD_FILES + 1], verdict_until_ms[MOST_GUARD_FILES + 1];
    uint16_t serial, stop_serial;
    // When the caller next reads the guards, in the clock's low bits.
    uint16_t guards_read_at_ms;
    uint8_t file_flags[MOST_GUARD_FILES + 1];
    uint8_t is_on, reason;
    // `is_momentary`: its "on" is a movement, which must not start again by itself.
    uint8_t restores, is_momentary;
    uint8_t saved_number, is_unsaved, has_stopped, holds_brightness;
    // `is_cleared`: the other members were off since the "on". `is_from_start`: no command has given that.
    uint8_t is_interlocked, is_cleared, is_from_start, has_too_many_guards;
    // The rule, file or output that the reason `name_reason` refers to.
    uint8_t name_reason;
    char name[NAME_BYTES + 1];
} OutputState;

enum { ACTION_SET, ACTION_HOLD, ACTION_BLOCK, ACTION_RELEASE, ACTION_GRANT };
enum { LEVEL_KEEP, LEVEL_OFF, LEVEL_ON, LEVEL_TOGGLE };
enum { NOT_SEEN = -1 };

typedef struct {
    // Each is empty if it is absent.
    OutputName rule, file;
    // 0 without a limit.
    uint32_t limit_ms;
    // The serial that the sender has read.
    int32_t seen;
    // A brightness of 0 keeps the present one. `is_observed`: the part has made the change by itself.
    uint8_t action, level, brightness, is_manual, is_observed;
} OutputCommand;

// The other members of its interlocks are off, or one is not known to be off, or one has a later "on".
enum { OTHERS_OFF, OTHERS_UNKNOWN, OTHERS_STILL_ON, OTHERS_LATER };

typedef struct {
    // The files that can block the output. If there are too many, only the first are listed.
    OutputName files[MOST_GUARD_FILES];
    // For OTHERS_LATER.
    OutputName winner;
    uint8_t file_count, is_interlocked, others;
} OutputGuards;

// It is 0 for an empty name.
DECISION uint32_t key_of_name(const OutputName *name) {
    uint32_t key = 0;
    for (uint32_t i = 0; i < name->length; i++)
        key = (key ^ (uint8_t)name->at[i]) * 16777619u;
    return key;
}

// Reports repeat the name, so only ASCII and two-byte letters are kept.
DECISION void name_reason(OutputState *output, uint32_t reason, const OutputName *name) {
    const uint8_t *at = (const uint8_t *)name->at, *const end = at + name->length;
    char *into = output->name;
    while (at < end && into < output->name + NAME_BYTES) {
        const uint32_t byte = *at++;
        if (byte - 0xC3 < 0x1D && at < end && (*at & 0xC0) == 0x80) {
            if (into == output->name + NAME_BYTES - 1)
                break;
            *into++ = (char)byte, *into++ = (char)*at++;
        } else if ((byte & 0xC0) != 0x80) {
            *into++ = byte < ' ' || byte > '~' || byte == '"' || byte == '\\' ? '?' : (char)byte;
        }
    }
    *into = 0;
    output->name_reason = reason;
}

static inline int is_output_blocked(const OutputState *output) {
    return output->reason == REASON_BLOCKED || output->reason == REASON_NO_VERDICT;
}

static inline int is_time_past(uint32_t at_ms, uint32_t now_ms) {
    return (int32_t)(now_ms - at_ms) >= 0;
}

// Whether the "on" has taken effect, or comes from the start. Otherwise it is a command that still waits.
static inline int is_standing(const OutputState *output) {
    return output->is_cleared | output->is_from_start;
}

// An output with a time limit is saved as off, so that a restart cannot extend the time.
DECISION int is_lasting(const OutputState *output) {
    return output->wish.is_wanted && !output->wish.limit_ms && is_standing(output);
}

DECISION uint32_t state_to_save(const OutputState *output) {
    return output->restores ? output->wish.brightness << 1 | is_lasting(output) : NO_STATE;
}

DECISION void end_wish(OutputState *output, uint32_t cause) {
    output->wish.is_wanted = output->wish.off_at_ms = output->wish.limit_ms = 0;
    output->wish.cause = cause;
}

// Ends the verdicts that have run out. Returns why the output must be off, or 0.
static inline uint32_t judge_verdicts(OutputState *output, uint32_t now_ms) {
    uint32_t obstacle = output->has_too_many_guards ? REASON_NO_VERDICT : 0;
    for (uint32_t i = 0; i <= MOST_GUARD_FILES; i++) {
        uint32_t flags = output->file_flags[i];
        if (is_time_past(output->verdict_until_ms[i], now_ms))
            flags &= ~(FILE_HAS_VERDICT | FILE_BLOCKS);
        if (!output->wish.is_wanted)
            flags &= ~FILE_HAS_GRANTED;
        if (flags & FILE_BLOCKS)
            obstacle = REASON_BLOCKED;
        else if (!obstacle && (flags & (FILE_GUARDS | FILE_HAS_VERDICT)) == FILE_GUARDS)
            obstacle = REASON_NO_VERDICT;
        output->file_flags[i] = flags;
    }
    return obstacle;
}

// Brings the state and the result up to this time. Each function below that takes the time ends with it.
DECISION void decide_output(OutputState *output, uint64_t now_ms) {
    OutputWish *wish = &output->wish;
    if (wish->off_at_ms && now_ms >= wish->off_at_ms) {
        end_wish(output, REASON_LIMIT);
        wish->manual_at_ms = 0;
    }
    if (wish->cause == REASON_HELD && is_time_past(output->hold_until_ms, now_ms))
        wish->cause = REASON_RULE;
    output->is_cleared |= !output->is_interlocked;
    if (wish->is_wanted && !is_standing(output) && is_time_past(output->wait_until_ms, now_ms)) {
        end_wish(output, REASON_NO_ARBITER);
        wish->manual_at_ms = 0;
    }
    const uint32_t obstacle = judge_verdicts(output, now_ms);
    if (obstacle && wish->is_wanted && !(is_lasting(output) && wish->returns && !output->is_momentary))
        end_wish(output, REASON_RULE);
    output->is_cleared &= wish->is_wanted;

    const uint32_t is_on = output->is_cleared && !obstacle;
    const uint32_t reason = obstacle ? obstacle : wish->is_wanted && !is_on ? REASON_WAITING : wish->cause;
    if (is_on && !output->is_on && !output->is_from_start)
        wish->on_at_ms = now_ms;
    if (is_on && wish->limit_ms && !wish->off_at_ms)
        wish->off_at_ms = now_ms + wish->limit_ms;
    if (is_on != output->is_on || reason != output->reason)
        output->update_at_ms = 0;
    output->is_on = is_on;
    output->reason = reason;
    const uint32_t number = state_to_save(output);
    output->is_unsaved |= number != output->saved_number;
    output->saved_number = number;
}

// The level from the setting `initial`, or from a saved state. Call follow_guards before anything else.
static inline void start_wish(OutputState *output, uint32_t is_on, uint32_t cause) {
    end_wish(output, cause);
    output->wish.is_wanted = is_on;
    output->wish.returns = output->is_from_start = 1;
    output->saved_number = state_to_save(output);
}

// Takes the saved number, or an error.
static inline void restore_state(OutputState *output, uint32_t saved) {
    if (saved >= NO_STATE)
        return;
    const uint32_t is_own = (saved > 1) == (output->wish.brightness != 0);
    if (output->restores) {
        if (is_own)
            output->wish.brightness = saved >> 1;
        start_wish(output, saved & is_own & !output->max_on_ms, REASON_RESTORED);
    }
    output->is_unsaved = saved != output->saved_number;
}

// The entry of a file. One that is new takes a free entry, or else gets that for blocks without a file.
DECISION uint32_t entry_of_file(OutputState *output, const OutputName *file) {
    const uint32_t key = key_of_name(file);
    uint32_t found = MOST_GUARD_FILES;
    for (uint32_t i = 0; key && i < MOST_GUARD_FILES; i++) {
        if (output->file_keys[i] == key)
            return i;
        if (!(output->file_flags[i] & ~FILE_HAS_VERDICT) &&
            (found == MOST_GUARD_FILES || !output->file_flags[i]))
            found = i;
    }
    if (found < MOST_GUARD_FILES) {
        output->file_keys[found] = key;
        output->file_flags[found] = 0;
    }
    return found;
}

// Whether a rules file has confirmed, for the present "on", that the other members are off.
static inline int has_granted(const OutputState *output, const OutputName *file) {
    const uint32_t key = key_of_name(file);
    int is_found = 0;
    for (uint32_t i = 0; i < MOST_GUARD_FILES; i++)
        is_found |= output->file_keys[i] == key && output->file_flags[i] & FILE_HAS_GRANTED;
    return is_found;
}

// Takes the files that guard the output now. Returns one whose verdict is missing, if there is any.
static inline const OutputName *list_guards(OutputState *output, const OutputGuards *guards,
                                            uint32_t now_ms) {
    const OutputName *silent = guards->files;
    uint32_t listed = 0;
    output->has_too_many_guards = guards->file_count > MOST_GUARD_FILES;
    for (uint32_t i = 0; i < guards->file_count && i < MOST_GUARD_FILES; i++) {
        const uint32_t entry = entry_of_file(output, &guards->files[i]);
        uint8_t *flags = &output->file_flags[entry];
        if (entry == MOST_GUARD_FILES) {
            output->has_too_many_guards = 1;
            continue;
        }
        if (output->is_on && !(*flags & (FILE_GUARDS | FILE_HAS_VERDICT))) {
            *flags |= FILE_HAS_VERDICT;
            output->verdict_until_ms[entry] = now_ms + NEW_GUARD_MS;
        }
        if (!(*flags & FILE_HAS_VERDICT) || is_time_past(output->verdict_until_ms[entry], now_ms))
            silent = &guards->files[i];
        *flags |= FILE_GUARDS;
        listed |= 1 << entry;
    }
    for (uint32_t entry = 0; entry < MOST_GUARD_FILES; entry++)
        if (!(listed >> entry & 1))
            output->file_flags[entry] &= ~FILE_GUARDS;
    return silent;
}

DECISION void follow_guards(OutputState *output, const OutputGuards *guards, uint64_t now_ms) {
    const OutputName *silent = list_guards(output, guards, now_ms);
    const int is_in_time = output->is_from_start || !is_time_past(output->wait_until_ms, now_ms);
    output->is_interlocked = guards->is_interlocked;
    output->is_cleared |= guards->others == OTHERS_OFF && is_in_time;
    if (guards->others == OTHERS_LATER) {
        output->serial += output->wish.cause != REASON_INTERLOCK;
        end_wish(output, REASON_INTERLOCK);
        output->wish.manual_at_ms = 0;
    }
    decide_output(output, now_ms);
    if (output->reason == REASON_NO_VERDICT)
        name_reason(output, REASON_NO_VERDICT, silent);
    else if (output->reason == REASON_INTERLOCK && guards->others == OTHERS_LATER)
        name_reason(output, REASON_INTERLOCK, &guards->winner);
}

static inline uint32_t level_of_command(const OutputState *output, const OutputCommand *command) {
    if (command->level != LEVEL_TOGGLE)
        return command->level;
    return output->is_on || output->reason == REASON_WAITING ? LEVEL_OFF : LEVEL_ON;
}

static inline int is_under_hold(const OutputState *output, const OutputCommand *command) {
    return command->is_manual && !command->is_observed && output->wish.cause == REASON_HELD;
}

// Returns why take_output_command would refuse a command, or ACCEPTED. The state must be up to date.
DECISION uint32_t judge_command(const OutputState *output, const OutputCommand *command) {
    const OutputWish *wish = &output->wish;
    const uint32_t level = level_of_command(output, command);
    const int is_outdated = command->seen != output->serial;
    if (command->action == ACTION_GRANT)
        return is_outdated || !wish->is_wanted ? REFUSED_AS_OUTDATED : ACCEPTED;
    if (level == LEVEL_ON) {
        // A rule's limit is shortened instead, because the rules may be older than the setting.
        if (output->max_on_ms && command->limit_ms > output->max_on_ms && !command->rule.length)
            return REFUSED_AS_TOO_LONG;
        if (is_output_blocked(output))
            return output->reason;
        if (command->seen != NOT_SEEN && is_outdated)
            return REFUSED_AS_OUTDATED;
    }
    const int switches = level == (wish->is_wanted ? LEVEL_OFF : LEVEL_ON) || command->limit_ms;
    const int dims =
        output->holds_brightness && command->brightness && command->brightness != wish->brightness;
    return is_under_hold(output, command) && (switches || dims) ? REASON_HELD : ACCEPTED;
}

static inline void take_verdict(OutputState *output, const OutputCommand *command, uint32_t now_ms) {
    const uint32_t entry = entry_of_file(output, &command->file);
    uint8_t *flags = &output->file_flags[entry];
    if (output->reason == REASON_NO_VERDICT) // the report may name another file now
        output->update_at_ms = 0;
    if (command->action == ACTION_BLOCK) {
        *flags |= FILE_HAS_VERDICT | FILE_BLOCKS;
        name_reason(output, REASON_BLOCKED, &command->rule);
        if (output->is_on)
            output->wish.manual_at_ms = 0;
        if (!command->file.length) // its sender knows of no "on" that returns
            output->wish.returns = 0;
    } else if (entry == MOST_GUARD_FILES && command->file.length) {
        return;
    } else if (command->action == ACTION_GRANT) {
        *flags |= FILE_HAS_GRANTED;
        return;
    } else {
        if (*flags & FILE_BLOCKS) // the name may be this file's, while another still blocks
            output->name_reason = 0;
        *flags = (*flags & ~FILE_BLOCKS) | FILE_HAS_VERDICT;
    }
    output->verdict_until_ms[entry] = now_ms + CONTROL_MS;
}

static inline void take_wish(OutputState *output, const OutputCommand *command, uint64_t now_ms) {
    OutputWish *wish = &output->wish;
    const uint32_t level = level_of_command(output, command);
    const int is_stop = level == LEVEL_OFF && (command->is_manual || command->seen != NOT_SEEN);
    if (level == LEVEL_KEEP && !command->brightness) // it has only members such as a color
        return;
    output->serial += command->is_manual || is_stop;
    if (is_stop) {
        output->stop_serial = output->serial;
        output->has_stopped = 1;
    }
    if (command->brightness)
        wish->brightness = command->brightness;
    if (is_under_hold(output, command))
        return;

    if (command->is_manual)
        wish->manual_at_ms = now_ms + !now_ms;
    else if (level == LEVEL_ON || (level == LEVEL_OFF && output->is_on))
        wish->manual_at_ms = 0;
    wish->cause = command->action == ACTION_HOLD ? REASON_HELD
                  : command->rule.length         ? REASON_RULE
                                                 : REASON_MANUAL;
    if (command->rule.length && !is_output_blocked(output))
        name_reason(output, wish->cause, &command->rule);
    output->hold_until_ms = now_ms + CONTROL_MS;
    output->holds_brightness = command->brightness != 0;
    output->is_unsaved |= output->restores;
    if (level == LEVEL_KEEP)
        return;
    end_wish(output, wish->cause);
    if (level == LEVEL_OFF)
        return;
    wish->is_wanted = 1;
    wish->returns = command->level != LEVEL_TOGGLE && command->action != ACTION_HOLD;
    const int is_shorter = command->limit_ms && (!output->max_on_ms || command->limit_ms < output->max_on_ms);
    wish->limit_ms = is_shorter ? command->limit_ms : output->max_on_ms;
    output->is_from_start = 0;
    output->wait_until_ms = now_ms + ARBITRATION_MS;
}

// Call it if an "on" has to wait beyond its response. No grant for an earlier one then fits it.
static inline void ask_for_grant(OutputState *output) {
    output->serial++;
}

// Returns why the command is refused, or ACCEPTED. A member of an interlock turns on only in follow_guards.
DECISION uint32_t take_output_command(OutputState *output, const OutputCommand *command, uint64_t now_ms) {
    decide_output(output, now_ms);
    const uint32_t refusal = judge_command(output, command);
    if (refusal)
        return refusal;
    if (command->action >= ACTION_BLOCK)
        take_verdict(output, command, now_ms);
    else
        take_wish(output, command, now_ms);
    decide_output(output, now_ms);
    return ACCEPTED;
}

#endif
