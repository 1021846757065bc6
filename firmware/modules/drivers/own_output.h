// Makes a user's driver an output. own_driver.h includes this file if the driver defines HAS_OUTPUT
// (docs/guide/own-driver.md).
#ifndef OWN_OUTPUT_H
#define OWN_OUTPUT_H

// The driver defines this. It sets the level, which is 0 or 100 unless IS_DIMMABLE is 1, and returns 0 or why
// it has failed.
static const char *set_level(uint32_t percent);

#ifndef IS_DIMMABLE
#define IS_DIMMABLE 0
#endif
#define USAGE "send the action toggle, or set with on true or false"
#include "json.h"
#include "output_part.h"
#include "output_text.h"

static const char *write_failure;
// A command that also has members for the driver's own `act`, until the level is written.
static Text mixed_command;

static uint32_t write_level(uint32_t percent) {
    const Text body = mixed_command;
    mixed_command.length = 0;
    if (body.length && (write_failure = act(body)))
        return WRITE_REFUSED;
    write_failure = set_level(percent);
    return write_failure ? WRITE_FAILED : WRITE_DONE;
}

static int claim_bus(int is_repetition) {
    (void)is_repetition;
    return 1;
}

static int publish_output(void) {
    return publish();
}

static char *state_buffer(uint32_t bytes) {
    (void)bytes;
    return out;
}

// The driver has its own k32_init, so the first tick or request starts the output.
static void start_output(void) {
    static uint8_t has_started;
    if (has_started)
        return;
    has_started = 1;
    if (IS_DIMMABLE)
        brightness = number_setting("CONFIG_BRIGHTNESS_PCT", 100, 100);
    read_output_settings();
    if (is_misconfigured) {
        set_level(0);
        k32_exit(1);
    }
    start_part();
    update();
}

static const char *output_failure(void) {
    return part.written == UNKNOWN_LEVEL ? write_failure : part.cannot_save ? "the state cannot be saved" : 0;
}

static void put_output_state(void) {
    if (part.written == UNKNOWN_LEVEL)
        return;
    put(",\"output\":{");
    put_level();
    put("}");
}

static void put_all_readings(void) {
    put_level();
    put(",");
    const uint32_t start = out_length;
    put_calibrated_readings();
    out_length -= out_length == start;
}

// Inserts members or items into `out` after the first `mark`, and a comma if others follow. Returns whether
// it has found the mark.
static int insert_after(const char *mark, const char *text) {
    const uint32_t mark_length = text_length(mark), length = text_length(text);
    for (uint32_t at = mark_length; at < out_length && out_length + length < sizeof out; at++) {
        if (!text_is((Text){out + at - mark_length, mark_length}, mark))
            continue;
        const uint32_t added = length + (out[at] != '}' && out[at] != ']');
        for (uint32_t i = out_length; i-- > at;)
            out[i + added] = out[i];
        for (uint32_t i = 0; i < added; i++)
            out[at + i] = i < length ? text[i] : ',';
        out_length += added;
        return 1;
    }
    return 0;
}

#define SET_ACTION "{\"action\":\"set\","
#define SET_MEMBERS "\"on\":\"bool\",\"for_s\":\"s\""

static void put_whole_description(void) {
    put_calibrated_description();
    insert_after("\"actions\":[", "{\"action\":\"toggle\"}");
    if (!insert_after(SET_ACTION, SET_MEMBERS))
        insert_after("\"actions\":[", SET_ACTION SET_MEMBERS "}");
    if (IS_DIMMABLE) {
        insert_after(SET_ACTION, "\"brightness_pct\":\"0-100\"");
        insert_after("\"readings\":{", "\"brightness_pct\":\"%\"");
    }
    insert_after("\"readings\":{", "\"on\":\"bool\"");
}

static const char *act_on_output(Text body, int32_t *status) {
    static const char *const names[MEMBER_COUNT] = {"action", "on", "for_s", "rule", "brightness_pct"};
    Text members[MEMBER_COUNT] = {0};
    uint32_t count = 0, known = 0;
    for (uint32_t i = 0; i < MEMBER_BRIGHTNESS + IS_DIMMABLE; i++) {
        Text value = body;
        count = select_member(&value, (Text){names[i], text_length(names[i])});
        if (value.length) {
            members[i] = value;
            known++;
        }
    }
    const Text action = members[MEMBER_ACTION];
    if (!members[MEMBER_RULE].at && !text_is(action, "\"toggle\"") &&
        !(text_is(action, "\"set\"") && known > 1))
        return act(body);
#ifndef HAS_ACTIONS
    if (count > known)
        return USAGE;
#endif
    mixed_command = count > known ? body : (Text){0};
    const char *refusal = command_part(members);
    mixed_command.length = 0;
    if (refusal || part.result == WRITE_REFUSED)
        return refusal ? refusal : write_failure;
    *status = part.result == WRITE_DONE ? 200 : 503;
    return 0;
}

#endif
