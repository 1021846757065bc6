// Removes from a response what a public page does not show. host/kube32/project/page/privacy.py decides
// what that is. The response shrinks in place, and one that is no JSON object becomes empty.
#ifndef PRIVACY_H
#define PRIVACY_H

#include "peers.h"

// The Sources that name the members to keep of one response. A reading's name begins with a dot.
typedef struct {
    uint32_t first, end;
} Shown;

// The number of the Sources with the names that a report may give as the cause of a decision.
#define NAMES 0xFFFFFFFE

// The Sources are sorted by number: the responses of the Devices, those of the named outputs, and then NAMES.
static Shown shown_of(uint32_t number) {
    const uint32_t start = output_source(content.outputs);
    Shown shown = {start, start};
    for (uint32_t index = start; index < start + content.shown; index++) {
        uint32_t other;
        read_content(&other, source_at(index), sizeof other);
        if (other > number)
            break;
        shown.first += other < number;
        shown.end++;
    }
    return shown;
}

// Without any Source, everything is shown.
__attribute__((noinline)) static int is_shown(Shown shown, Text key, int is_reading) {
    Source source;
    if (shown.first == shown.end)
        return 1;
    if (unwrap(&key, '"', '"'))
        for (uint32_t index = shown.first; index < shown.end; index++) {
            read_source(&source, index);
            if ((source.reading[0] == '.') == is_reading && text_is(key, source.reading + is_reading))
                return 1;
        }
    return 0;
}

// The members that name a cause are "by", "set_by", "held_by" and "blocked_by".
static int names_hidden_cause(Text key, Text value) {
    const int is_cause =
        text_is(key, "\"by\"") || (key.length > 4 && text_is((Text){key.at + key.length - 4, 4}, "_by\""));
    return is_cause && !is_shown(shown_of(NAMES), value, 0);
}

static char *append(char *to, Text text, char after) {
    __builtin_memmove(to, text.at, text.length);
    to[text.length] = after;
    return to + text.length + 1;
}

// Replaces the comma after the last element, if there is one.
static char *close_with(char *to, char bracket) {
    to -= to[-1] == ',';
    *to = bracket;
    return to + 1;
}

// Writes an object with the shown `members` at `to`, which is before them. Returns its end.
static char *keep_members(char *to, Text members, Shown shown, int are_readings) {
    *to++ = '{';
    while (members.length) {
        const Text key = cut_json(&members, ':');
        Text value = cut_json(&members, ',');
        const int has_readings =
            !are_readings && (text_is(key, "\"readings\"") || text_is(key, "\"output\""));
        if (has_readings && unwrap(&value, '{', '}')) {
            to = keep_members(append(to, key, ':'), value, shown, 1);
            *to++ = ',';
        } else if (value.length && is_shown(shown, key, are_readings) &&
                   (are_readings || !names_hidden_cause(key, value))) {
            to = append(append(to, key, ':'), value, ',');
        }
    }
    return close_with(to, '}');
}

__attribute__((noinline)) static void filter_report(uint32_t number) {
    if (!content.shown)
        return;
    const Shown shown = shown_of(number);
    Text members = cut_json(&response, 0);
    const char *end = unwrap(&members, '{', '}') ? keep_members(buffer, members, shown, 0) : buffer;
    response = (Text){buffer, end - buffer};
}

static char *keep_rules(char *to, Text states, int is_current) {
    *to++ = '[';
    for (uint32_t rule = 0; is_current && states.length && rule < 64; rule++) {
        const Text state = cut_json(&states, ',');
        const int is_hidden = content.hidden_rules[rule / 32] >> rule % 32 & 1;
        if (state.length)
            to = append(to, is_hidden ? (Text){"0", 1} : state, ',');
    }
    return close_with(to, ']');
}

// The id is a checksum over the rules' texts, so the page tells only whether it is the deployed one: 1 or 0.
// Of other rules, it cannot know which to hide.
__attribute__((noinline)) static void filter_rules(void) {
    Text members = cut_json(&response, 0);
    const int is_current = thousandths_of(member_of(members, "id")) == content.rules_id * 1000LL;
    response = (Text){buffer, 0};
    if (!unwrap(&members, '{', '}'))
        return;
    char *to = buffer;
    *to++ = '{';
    while (members.length) {
        const Text key = cut_json(&members, ':');
        Text value = cut_json(&members, ',');
        if (!value.length)
            continue;
        const int is_id = text_is(key, "\"id\""), is_rules = text_is(key, "\"rules\"");
        to = append(to, key, ':');
        if (is_rules && unwrap(&value, '[', ']')) {
            to = keep_rules(to, value, is_current);
            *to++ = ',';
        } else {
            to = append(to, is_id ? (Text){is_current ? "1" : "0", 1} : value, ',');
        }
    }
    response.length = close_with(to, '}') - buffer;
}

#endif
