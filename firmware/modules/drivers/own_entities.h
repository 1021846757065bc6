// The outputs in OUTPUT_ENTITIES: switches, a climate and a cover that a user's driver declares in its
// description, sets in `act` and reports in `put_readings`.
#ifndef OWN_ENTITIES_H
#define OWN_ENTITIES_H

#include "own_features.h"

// Beside 0 for off and 1 for on.
enum { LEVEL_ABSENT = -1, LEVEL_INVALID = -2 };

// The cover is on while it moves.
static struct {
    OutputPart *part;
    uint8_t may_move, was_moving;
} cover_output;

// The actions that the command in progress has for `act`, or "".
static struct {
    char for_cover[SET_ACTION_BYTES], for_climate[SET_ACTION_BYTES];
} entity_actions;

// It overwrites `out`.
NOINLINE static Text declaration_of_entity(const char *name) {
    out_length = 0;
    put("{");
    put_description();
    put("}");
    return member_named(member_named((Text){out, out_length}, "entities"), name);
}

// The `stop` of a door may be the pulse that also starts it, and a cover without a class may be a door.
static int cover_may_be_door(Text declaration) {
    const Text name = member_named(declaration, "class");
    return !name.at || text_is(name, "\"door\"") || text_is(name, "\"garage\"") || text_is(name, "\"gate\"");
}

static int device_has_bus(void) {
    char first;
    return variable("I2C_ADDR", &first, 1) || variable("UART1_BAUD", &first, 1) ||
           variable("UART2_BAUD", &first, 1);
}

// Finds its type. An entity that cannot be an output counts as an invalid setting.
NOINLINE static void configure_entity(OutputPart *part, const char *name) {
    const Text declaration = declaration_of_entity(name), type = member_named(declaration, "type");
    const int is_switched = text_is(type, "\"switch\"") || text_is(type, "\"valve\"") ||
                            text_is(type, "\"light\"") || text_is(type, "\"fan\"");
    if (text_is(type, "\"climate\"") && text_is(text_from(name), "mode")) {
        output_features.climate = part;
    } else if (text_is(type, "\"cover\"") && text_is(text_from(name), "state")) {
        cover_output.part = part;
        part->state.is_momentary = 1;
        cover_output.may_move = device_has_bus() && !cover_may_be_door(declaration);
    } else if (!is_switched || text_is(text_from(name), "on")) {
        out_length = 0;
        put(name);
        put(" in OUTPUT_ENTITIES must be a declared switch, valve, light or fan other than on, "
            "the climate mode, or the cover state");
        refuse_setting();
    }
}

// The mode for a plain "on" is the restored one if that is still an option, and otherwise the first.
static void choose_climate_mode(void) {
    Text options = member_named(declaration_of_entity("mode"), "options"), option, chosen = {0};
    for (unwrap(&options, '[', ']'); options.length;) {
        take_item(&options, ',', &option);
        const int is_first = !chosen.at && !text_is(option, "\"off\"");
        if (is_first || text_is(option, output_features.values[FEATURE_MODE]))
            chosen = option;
    }
    remember_feature(FEATURE_MODE, chosen);
}

// Call it after restore_features.
NOINLINE static void start_entities(void) {
    if (output_features.climate)
        choose_climate_mode();
    if (cover_output.part && !cover_output.may_move)
        keep_level(cover_output.part);
}

// A level as a reading, and as a member of `set`.
static const char *value_of_level(const OutputPart *part, int is_on) {
    if (part == output_features.climate)
        return is_on ? output_features.values[FEATURE_MODE] : "\"off\"";
    return is_on ? "true" : "false";
}

static int level_of_value(const OutputPart *part, Text value) {
    if (!value.at)
        return LEVEL_ABSENT;
    if (text_is(value, value_of_level(part, 0)))
        return 0;
    const int is_on = part == output_features.climate ? *value.at == '"' : text_is(value, "true");
    return is_on ? 1 : LEVEL_INVALID;
}

// Replaces a member of a request with spaces.
NOINLINE static void erase_member(Text body, const char *name) {
    for (Text value = member_named(body, name); value.at; value = member_named(body, name)) {
        char *start = (char *)value.at - 1, *end = (char *)value.at + value.length;
        while (*start != ',' && *start != '{')
            start--;
        if (*start == '{') { // the comma after it goes instead
            start++;
            while (*end != ',' && *end != '}')
                end++;
            end += *end == ',';
        }
        while (start < end)
            *start++ = ' ';
    }
}

// Takes an entity's member out of a `set`, so that it reaches `act` only through the output logic. Returns
// the level that it asks for.
NOINLINE static int take_entity_level(const OutputPart *part, const char *name, Text body) {
    const int is_cover = part == cover_output.part;
    const char *key = is_cover ? "position_pct" : name;
    const Text value = member_named(body, key);
    int level = is_cover && value.at ? 1 : level_of_value(part, value);
    if (level == 1 && (is_cover || part == output_features.climate)) {
        char *action = is_cover ? entity_actions.for_cover : entity_actions.for_climate;
        level = format_set_action(action, key, value) ? 1 : LEVEL_INVALID;
    }
    erase_member(body, key);
    return level;
}

static const char *write_cover_level(int is_on) {
    const char *refusal = 0;
    if (*entity_actions.for_cover)
        refusal = act(text_from(entity_actions.for_cover));
    else if (is_on)
        refusal = "send open or close";
    else if (cover_output.may_move)
        refusal = act(text_from("{\"action\":\"stop\"}"));
    *entity_actions.for_cover = 0;
    if (!refusal)
        cover_output.may_move = is_on;
    return refusal;
}

// Gives the level to `act`, and returns its result.
NOINLINE static const char *write_entity_level(const OutputPart *part, const char *name, int is_on) {
    char action[SET_ACTION_BYTES];
    if (part == cover_output.part)
        return write_cover_level(is_on);
    if (part == output_features.climate && is_on && *entity_actions.for_climate)
        return act_and_remember(text_from(entity_actions.for_climate));
    format_set_action(action, name, text_from(value_of_level(part, is_on)));
    return act(text_from(action));
}

// Only the start of a movement counts, so that a late reading does not repeat a `stop`.
static void observe_cover_state(Text state) {
    const int is_moving = text_is(state, "\"opening\"") || text_is(state, "\"closing\"");
    if (is_moving != cover_output.was_moving)
        cover_output.may_move = is_moving;
    if (!(is_moving && cover_output.was_moving))
        observe_part(cover_output.part, is_moving);
    cover_output.was_moving = is_moving;
}

// Takes the entity's reading as the level that the part really has. It overwrites `out`.
NOINLINE static void observe_entity(OutputPart *part, const char *name) {
    out_length = 0;
    put("{");
    put_readings();
    put("}");
    const Text value = member_named((Text){out, out_length}, name);
    const int level = level_of_value(part, value);
    if (part == cover_output.part)
        observe_cover_state(value);
    else if (level >= 0)
        observe_part(part, level);
    if (part == output_features.climate && level == 1)
        remember_feature(FEATURE_MODE, value);
}

#endif
