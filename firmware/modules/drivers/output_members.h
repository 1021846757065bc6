// Converts the JSON members of a command, and the setting max-on-s, for output_decision.h.
#ifndef OUTPUT_MEMBERS_H
#define OUTPUT_MEMBERS_H

#include "output_decision.h"
#include "request.h"

// The members of a command, as JSON. One that is absent has no address.
enum {
    MEMBER_ACTION,
    MEMBER_FOR_S,
    MEMBER_RULE,
    MEMBER_FILE,
    MEMBER_SEEN,
    // These two belong to one output, and those above to all outputs of a command.
    MEMBER_ON,
    MEMBER_BRIGHTNESS,
    MEMBER_COUNT,
};
enum { LONGEST_S = 7 * 86400 };

// The including file defines IS_DIMMABLE and USAGE.
static inline uint32_t can_dim(const OutputState *output) {
    return IS_DIMMABLE && output->wish.brightness;
}

// The value of digits with an optional point, or -1.
DECISION float decimal_of(Text text) {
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
DECISION uint32_t duration_ms(Text seconds) {
    float value = decimal_of(seconds);
    return value < 0 || value > LONGEST_S ? 0 : (uint32_t)(value * 1000 + 0.5f);
}

// Takes the settings initial and max-on-s, after the others. Returns whether they are valid.
static inline int start_state(OutputState *output, int is_dimmable, int is_on, Text max_on_s) {
    output->max_on_ms = duration_ms(max_on_s);
    const int is_valid = !max_on_s.length || (output->max_on_ms && !is_on);
    if (is_dimmable && !output->wish.brightness) {
        is_on = 0;
        output->wish.brightness = 100;
    }
    start_wish(output, is_on, REASON_START);
    return is_valid;
}

// Returns whether the member is absent, or a string that is not empty.
DECISION int read_member_name(const Text *member, OutputName *name) {
    if (!member->at)
        return 1;
    *name = (OutputName){member->at + 1, member->length - 2};
    return member->length > 2 && member->at[0] == '"' && member->at[member->length - 1] == '"';
}

DECISION int member_is(const Text *member, const char *value) {
    return member->at && text_is(*member, value);
}

// Returns why the members are invalid, or 0.
DECISION const char *parse_output_command(const OutputState *output, const Text *members,
                                          OutputCommand *command) {
    const Text *action = &members[MEMBER_ACTION], *on = &members[MEMBER_ON];
    const Text seconds = members[MEMBER_FOR_S], percent = members[MEMBER_BRIGHTNESS];
    *command = (OutputCommand){.seen = NOT_SEEN};
    if (!read_member_name(&members[MEMBER_RULE], &command->rule) ||
        !read_member_name(&members[MEMBER_FILE], &command->file))
        return USAGE;
    if (members[MEMBER_SEEN].at) {
        const float seen = decimal_of(members[MEMBER_SEEN]);
        if (seen < 0 || seen > UINT16_MAX)
            return USAGE;
        command->seen = seen;
    }
    // The timed command of a rule with `manual`. It has the rule's name, so that a stop can find it.
    const int is_named_manual = command->rule.length && member_is(action, "\"set_manually\"");
    command->is_manual = !command->rule.length || is_named_manual;
    if (command->rule.length)
        command->action = member_is(action, "\"hold\"")      ? ACTION_HOLD
                          : member_is(action, "\"block\"")   ? ACTION_BLOCK
                          : member_is(action, "\"release\"") ? ACTION_RELEASE
                          : member_is(action, "\"grant\"")   ? ACTION_GRANT
                                                             : ACTION_SET;
    const int toggles = member_is(action, "\"toggle\"");
    if (toggles || command->action >= ACTION_BLOCK) {
        command->level = toggles ? LEVEL_TOGGLE : LEVEL_KEEP;
        return on->at || seconds.at || percent.at ? USAGE : 0;
    }

    command->level = member_is(on, "true") ? LEVEL_ON : member_is(on, "false") ? LEVEL_OFF : LEVEL_KEEP;
    const int sets = command->action == ACTION_HOLD || is_named_manual || member_is(action, "\"set\"");
    const int dims = can_dim(output) && percent.at;
    const float brightness = dims ? decimal_of(percent) : 0;
    if (!sets || !(on->at ? command->level : can_dim(output)) || brightness < 0 || brightness > 100)
        return USAGE;
    command->brightness = brightness + 0.5f;
    if (dims && !command->brightness) // it keeps its brightness for the next "on"
        command->level = LEVEL_OFF;
    if (seconds.at && command->level != LEVEL_OFF) {
        command->limit_ms = duration_ms(seconds);
        if (command->level != LEVEL_ON || !command->limit_ms)
            return "for_s must be from 0.001 to 604800, with on true";
    }
    return 0;
}

#endif
