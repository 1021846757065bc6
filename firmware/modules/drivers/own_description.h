// Adds the outputs of a user's driver to its reports and its description. own_driver.h includes this file.
#ifndef OWN_DESCRIPTION_H
#define OWN_DESCRIPTION_H

#include "own_output.h"

static void put_control(void) {
    if (FIRST_NAMED)
        put_control_of(&output_parts->state);
}

// Each known level of the outputs before `end`, followed by a comma. Only the driver knows a cover's state.
static void put_levels(int32_t end) {
    for (int32_t i = 0; i < end; i++) {
        const OutputPart *part = &output_parts[i];
        if (is_cover_output(i) || (part->written == UNKNOWN_LEVEL && write_failures[i]))
            continue;
        if (i < FIRST_NAMED) {
            put_level(&part->state);
        } else {
            const char *switched = part->state.is_on ? "true" : "false";
            put("\"");
            put(output_names[i]);
            put("\":");
            put(is_entity_output(i) ? value_of_level(part, part->state.is_on) : switched);
            if (can_dim(&part->state)) {
                put(",\"");
                put(output_names[i]);
                put_number("_brightness_pct\":", part->state.wish.brightness);
            }
        }
        put(",");
    }
}

static void put_output_state(void) {
    const uint32_t start = out_length;
    put(",\"output\":{");
    put_levels(OUTPUT_PARTS);
    if (out[out_length - 1] != ',' && output_failure()) {
        out_length = start;
        return;
    }
    for (uint32_t i = 0; i < FEATURE_COUNT * HAS_FEATURES; i++)
        if (i != FEATURE_MODE)
            put_feature(i);
    out_length -= out[out_length - 1] == ',';
    put("}");
}

static void put_all_readings(void) {
    put_levels(FIRST_ENTITY);
    const uint32_t start = out_length;
    put_calibrated_readings();
    out_length -= FIRST_ENTITY > 0 && out_length == start;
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

#define TIME_MEMBER "\"for_s\":\"s\""

// As insert_after, for an output's name in quotes and the text that follows it.
static void insert_output(const char *mark, int32_t index, const char *rest) {
    const char *const pieces[] = {"\"", output_names[index], "\"", rest};
    char text[OUTPUT_VARIABLE_BYTES + 16];
    uint32_t length = 0;
    for (uint32_t i = 0; i < 4; i++)
        for (const char *at = pieces[i]; *at && length < sizeof text - 1; at++)
            text[length++] = *at;
    text[length] = 0;
    insert_after(mark, text);
}

// The declarations in the unfinished description that `out` holds.
static Text described_entities(void) {
    put("}");
    return member_named((Text){out, out_length--}, "entities");
}

static void put_whole_description(void) {
    put_calibrated_description();
    if (FIRST_NAMED)
        insert_after("\"actions\":[", "{\"action\":\"toggle\"}");
    if (!insert_after(SET_ACTION, TIME_MEMBER) && FIRST_ENTITY > 0)
        insert_after("\"actions\":[", SET_ACTION TIME_MEMBER "}");
    if (IS_MAIN_DIMMABLE) {
        insert_after(SET_ACTION, "\"brightness_pct\":\"0-100\"");
        insert_after("\"readings\":{", "\"brightness_pct\":\"%\"");
    }
    if (OUTPUT_PARTS > FIRST_NAMED)
        put(described_entities().at ? ",\"outputs\":[]" : ",\"entities\":{},\"outputs\":[]");
    else if (HAS_FEATURES) // it tells `deploy` that they are restored
        put(",\"outputs\":[]");
    if (OUTPUT_PARTS > FIRST_NAMED)
        put_number(",\"guard_bytes\":", MOST_GUARD_BYTES);
    if (OUTPUTS_ARE_DIMMABLE)
        put(",\"dimmable\":[]");
    for (uint32_t i = FIRST_NAMED_FEATURE; i < FEATURE_COUNT; i++) {
        put(i == FIRST_NAMED_FEATURE ? ",\"features\":[\"" : ",\"");
        put(feature_names[i]);
        put(i + 1 == FEATURE_COUNT ? "\"]" : "\"");
    }
    for (int32_t i = OUTPUT_PARTS; i--;) {
        if (!is_entity_output(i)) {
            insert_output(SET_ACTION, i, ":\"bool\"");
            insert_output("\"readings\":{", i, ":\"bool\"");
        }
        if (i < FIRST_NAMED)
            continue;
        insert_output("\"outputs\":[", i, "");
        if (can_dim(&output_parts[i].state))
            insert_output("\"dimmable\":[", i, "");
        if (!member_named(described_entities(), output_names[i]).at)
            insert_output("\"entities\":{", i, ":{\"type\":\"" OUTPUT_TYPE "\"}");
    }
}

#endif
