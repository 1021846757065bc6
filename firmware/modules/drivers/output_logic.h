// The logic of every output: commands, time limits, holds, blocks and what a restart restores. It has no
// input or output of its own, so the built-in drivers, drivers in C and the Python runtime all include it.
// docs/internals/rules.md describes the commands.
#ifndef OUTPUT_LOGIC_H
#define OUTPUT_LOGIC_H

// The including file has included request.h, and defines NOINLINE, IS_DIMMABLE, USAGE and this function. It
// sets, saves and publishes the level, and returns the milliseconds until it wants to be called again.
static uint32_t carry_out(uint64_t now_ms);

// The members of a command, as JSON. One that is absent has no address.
enum { MEMBER_ACTION, MEMBER_ON, MEMBER_FOR_S, MEMBER_RULE, MEMBER_BRIGHTNESS, MEMBER_COUNT };
// Who decides the output.
enum { BY_NO_RULE, BY_COMMAND, BY_HOLD, BY_BLOCK };
// A hold or a block that is not renewed ends after CONTROL_MS.
enum { CONTROL_MS = 60000, NAME_BYTES = 40, NAME_AT = sizeof "blocked by " - 1 };
// The saved number is `brightness << 1 | is_on`. A switch has the brightness 0 and a light never has, so each
// recognizes the other's state. NO_STATE replaces a state that is no longer kept current.
enum { NO_STATE = 101 << 1 };
enum { LONGEST_S = 7 * 86400, FAILURE_RETRY_MS = 1000 };

static uint32_t max_on_ms, tick_ms;
static uint8_t is_on, brightness, control, restores, is_unsaved;
// On the pod's clock. `off_at_ms` is 0 without a time limit, and `manual_at_ms` is 0 unless the level comes
// from a command that named no rule.
static uint64_t off_at_ms, update_at_ms, control_until_ms, manual_at_ms;
// It ends with the name of the rule, whichever control that has.
static char block_refusal[NAME_AT + NAME_BYTES + 1] = "blocked by ";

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
static inline int start_state(Text max_on_s) {
    max_on_ms = duration_ms(max_on_s);
    const int is_valid = !max_on_s.length || (max_on_ms && !is_on);
    if (IS_DIMMABLE && !brightness) {
        is_on = 0;
        brightness = 100;
    }
    return is_valid;
}

// An output with a time limit is saved as off, so that a restart cannot extend the time.
static inline uint32_t state_to_save(void) {
    return restores ? brightness << 1 | (is_on && !off_at_ms) : NO_STATE;
}

// Takes the saved number, or an error.
static inline void restore_state(uint32_t saved) {
    if (saved >= NO_STATE)
        return;
    const uint32_t is_own = (saved > 1) == IS_DIMMABLE;
    if (restores) {
        is_on = saved & is_own & !max_on_ms;
        if (IS_DIMMABLE && is_own)
            brightness = saved >> 1;
    }
    is_unsaved = !restores || saved != (uint32_t)(brightness << 1 | is_on);
}

// `name` is a JSON string. Reports repeat it, so only ASCII and two-byte letters are kept.
NOINLINE static void set_control(uint32_t kind, Text name) {
    const uint8_t *at = (const uint8_t *)name.at + 1, *const end = at + name.length - 2;
    char *into = block_refusal + NAME_AT;
    while (at < end && into < block_refusal + NAME_AT + NAME_BYTES) {
        const uint32_t byte = *at++;
        if (byte - 0xC3 < 0x1D && at < end && (*at & 0xC0) == 0x80) {
            if (into == block_refusal + NAME_AT + NAME_BYTES - 1)
                break;
            *into++ = (char)byte, *into++ = (char)*at++;
        } else if ((byte & 0xC0) != 0x80) {
            *into++ = byte < ' ' || byte > '~' || byte == '"' || byte == '\\' ? '?' : (char)byte;
        }
    }
    *into = 0;
    control = kind;
    control_until_ms = k32_time_ms() + CONTROL_MS;
}

// Ends a time limit, a hold or a block that has run out. If that turns the output off, an update is due.
NOINLINE static void expire(uint64_t now_ms) {
    const int has_ended = off_at_ms && now_ms >= off_at_ms;
    if (has_ended)
        is_on = off_at_ms = manual_at_ms = update_at_ms = 0;
    if (control == BY_COMMAND ? has_ended : now_ms >= control_until_ms)
        control = BY_NO_RULE;
}

NOINLINE static void update(void) {
    const uint64_t now_ms = k32_time_ms();
    expire(now_ms);
    const uint32_t wait_ms = carry_out(now_ms);
    update_at_ms = k32_time_ms() + wait_ms;
}

// Changes the state, and not yet the level. Returns why the command is refused, or 0.
static const char *take_command(const Text *members) {
    const uint64_t now_ms = k32_time_ms();
    expire(now_ms);
    const Text action = members[MEMBER_ACTION], on = members[MEMBER_ON], seconds = members[MEMBER_FOR_S],
               rule = members[MEMBER_RULE], percent = members[MEMBER_BRIGHTNESS];
    uint32_t turns_on = text_is(on, "true"), turns_off = text_is(on, "false");
    const uint32_t is_bare = !on.at && !seconds.at && !percent.at;
    const uint32_t kind = !rule.at                       ? BY_NO_RULE
                          : text_is(action, "\"hold\"")  ? BY_HOLD
                          : text_is(action, "\"block\"") ? BY_BLOCK
                                                         : BY_COMMAND;
    const uint32_t is_release = kind && is_bare && text_is(action, "\"release\"");
    float level = IS_DIMMABLE && percent.at ? decimal_of(percent) : brightness;
    if (kind && (rule.length < 3 || rule.at[0] != '"' || rule.at[rule.length - 1] != '"'))
        return USAGE;
    if (is_bare && (kind == BY_BLOCK || text_is(action, "\"toggle\"")))
        turns_on = !is_on && kind != BY_BLOCK, turns_off = !turns_on;
    else if (!is_release && ((kind != BY_HOLD && !text_is(action, "\"set\"")) || level < 0 || level > 100 ||
                             ((on.at || !IS_DIMMABLE) && !turns_on && !turns_off)))
        return USAGE;
    uint32_t limit_ms = seconds.at ? duration_ms(seconds) : max_on_ms;
    if (seconds.at && (!turns_on || !limit_ms))
        return "for_s must be from 0.001 to 604800, with on true";
    if (max_on_ms && limit_ms > max_on_ms) {
        if (!kind)
            return "for_s exceeds max-on-s";
        limit_ms = max_on_ms; // the rules may be older than the setting
    }
    if (IS_DIMMABLE && level < 0.5f) // it keeps its brightness for the next "on"
        turns_off = 1;
    if (control == BY_BLOCK && turns_on && !turns_off)
        return block_refusal;

    if (!kind)
        manual_at_ms = now_ms + !now_ms;
    else if (turns_on || (turns_off && is_on))
        manual_at_ms = 0;
    if (is_release || (!kind && control == BY_COMMAND))
        control = BY_NO_RULE;
    else if (kind == BY_BLOCK || (kind && control != BY_BLOCK))
        set_control(kind, rule);
    if (IS_DIMMABLE && level >= 0.5f)
        brightness = (uint32_t)(level + 0.5f);
    if (turns_off)
        is_on = off_at_ms = 0;
    else if (turns_on)
        is_on = 1, off_at_ms = limit_ms ? k32_time_ms() + limit_ms : 0;
    is_unsaved |= restores;
    return 0;
}

// Sets the level after take_command. It waits for the end of a pulse that the next tick would be late for.
static void finish_command(void) {
    update();
    const int32_t left_ms = off_at_ms - k32_time_ms();
    if (off_at_ms && left_ms <= (int32_t)tick_ms) {
        esp32_delay_ms(left_ms > 0 ? left_ms : 0);
        expire(off_at_ms);
        update();
    }
}

// For k32_tick. Returns whether the next tick must come sooner than `tick_ms`. A request cannot bring a tick
// forward, so that is always the case if `tick_ms` is unknown.
static int tick_output(void) {
    const uint64_t now_ms = k32_time_ms();
    expire(now_ms);
    if (now_ms + tick_ms / 2 >= update_at_ms)
        update();
    return !tick_ms || (off_at_ms && off_at_ms <= now_ms + tick_ms);
}

#endif
