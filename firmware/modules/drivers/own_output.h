// Gives a user's driver its outputs. own_driver.h includes this file if the driver defines HAS_OUTPUT,
// OUTPUT_NAMES or OUTPUT_ENTITIES (docs/reference/own-drivers.md).
#ifndef OWN_OUTPUT_H
#define OWN_OUTPUT_H

#ifdef HAS_OUTPUT
// The driver defines this. It sets the level, which is 0 or 100 unless IS_DIMMABLE is 1, and returns 0 or why
// it has failed.
static const char *set_level(uint32_t percent);
#endif
#ifdef OUTPUT_NAMES
// The same for the output with this index in OUTPUT_NAMES. The level is 0 or 1, or from 0 to 100 if
// OUTPUTS_ARE_DIMMABLE is 1.
static const char *set_output(uint32_t index, int level);
#endif

#ifndef IS_DIMMABLE
#define IS_DIMMABLE 0
#endif
#ifndef OUTPUTS_ARE_DIMMABLE
#define OUTPUTS_ARE_DIMMABLE 0
#endif
enum { IS_MAIN_DIMMABLE = IS_DIMMABLE };
#if OUTPUTS_ARE_DIMMABLE // for output_logic.h, IS_DIMMABLE means any output
#undef IS_DIMMABLE
#define IS_DIMMABLE 1
#endif
#if !defined(OUTPUT_TYPE) && OUTPUTS_ARE_DIMMABLE
#define OUTPUT_TYPE "light"
#elif !defined(OUTPUT_TYPE)
#define OUTPUT_TYPE "switch"
#endif
#define USAGE "send the action toggle, or set with on true or false"
#include "json.h"
#include "output_part.h"
#include "output_text.h"
#include "own_entities.h"

// Only the driver's own `act` can take features, so other drivers get no code for them.
#ifdef HAS_ACTIONS
#define HAS_FEATURES 1
#elif defined(OUTPUT_ENTITIES) || defined(OUTPUT_FEATURES)
#error "OUTPUT_ENTITIES and OUTPUT_FEATURES need HAS_ACTIONS and the function act"
#else
#define HAS_FEATURES 0
#endif

// The main output, if there is one, has the index 0. The entities come last.
static const char *const output_names[] = {
#ifdef HAS_OUTPUT
#define FIRST_NAMED 1
    "on",
#else
#define FIRST_NAMED 0
#endif
#ifdef OUTPUT_NAMES
    OUTPUT_NAMES,
#endif
#ifdef OUTPUT_ENTITIES
#define ENTITY_PARTS (sizeof (const char *[]){OUTPUT_ENTITIES} / sizeof(char *))
    OUTPUT_ENTITIES,
#else
#define ENTITY_PARTS 0
#endif
};
enum { OUTPUT_PARTS = sizeof output_names / sizeof *output_names, OUTPUT_VARIABLE_BYTES = 80 };
enum { FIRST_ENTITY = OUTPUT_PARTS - ENTITY_PARTS };
_Static_assert(OUTPUT_PARTS <= 16, "a Device has at most 16 outputs");

static OutputPart output_parts[OUTPUT_PARTS];
static const char *write_failures[OUTPUT_PARTS];
// A command that also has members for the driver's own `act`, until the level is written.
static Text mixed_command;

static int is_entity_output(int32_t index) {
    return ENTITY_PARTS > 0 && index >= FIRST_ENTITY;
}

static int is_cover_output(int32_t index) {
    return is_entity_output(index) && &output_parts[index] == cover_output.part;
}

// A climate is the main output of a Device without `on`.
static int is_main_output(int32_t index) {
    return FIRST_NAMED ? index == 0
                       : is_entity_output(index) && &output_parts[index] == output_features.climate;
}

// Writes the name that a member of a named output has on the whole Device into OUTPUT_VARIABLE_BYTES.
NOINLINE static const char *prefixed_name(char *into, int32_t index, Text member) {
    *into = 0;
    append_whole(into, OUTPUT_VARIABLE_BYTES, text_from(output_names[index]));
    append_whole(into, OUTPUT_VARIABLE_BYTES, text_from("_"));
    append_whole(into, OUTPUT_VARIABLE_BYTES, member);
    return into;
}

static OutputPart *owner_of_named_feature(uint32_t feature) {
    char name[OUTPUT_VARIABLE_BYTES];
    for (int32_t i = FIRST_NAMED; i < OUTPUT_PARTS; i++)
        for (uint32_t plain = 0; plain < FEATURE_MODE; plain++)
            if (text_is(text_from(feature_names[feature]),
                        prefixed_name(name, i, text_from(feature_names[plain]))))
                return &output_parts[i];
    return 0;
}

static const char *call_own_action(Text body) {
    return HAS_FEATURES ? act_and_remember(body) : act(body);
}

static const char *set_part(int32_t index, uint32_t percent) {
#ifdef HAS_OUTPUT
    if (index == 0)
        return set_level(percent);
#endif
#ifdef OUTPUT_NAMES
    if (!is_entity_output(index))
        return set_output(index - FIRST_NAMED, OUTPUTS_ARE_DIMMABLE ? percent : percent > 0);
#endif
    return is_entity_output(index)
               ? write_entity_level(&output_parts[index], output_names[index], percent > 0)
               : 0;
}

static uint32_t write_level(OutputPart *part, uint32_t percent) {
    const int32_t index = part - output_parts;
    const Text body = mixed_command;
    mixed_command.length = 0;
    if (body.length && (write_failures[index] = call_own_action(body)))
        return WRITE_REFUSED;
    for (uint32_t i = 0; i < FEATURE_COUNT * HAS_FEATURES; i++)
        if (output_features.unapplied >> i & 1 && owner_of_feature(i) == part)
            output_features.unapplied &= ~(1u << i);
    write_failures[index] = set_part(index, percent);
    if (!write_failures[index])
        return WRITE_DONE;
    return is_entity_output(index) && percent ? WRITE_REFUSED : WRITE_FAILED;
}

static int claim_bus(OutputPart *part, int is_repetition) {
    (void)part;
    (void)is_repetition;
    return 1;
}

static int publish_output(OutputPart *part) {
    (void)part;
    return publish();
}

static char *state_buffer(uint32_t bytes) {
    (void)bytes;
    return out;
}

// Report the level that the part really has: of the main output, and of one in OUTPUT_NAMES.
NOINLINE static void observe_output(int is_seen_on) {
    observe_part(output_parts, is_seen_on);
}

NOINLINE static void observe_named_output(uint32_t index, int is_seen_on) {
    observe_part(&output_parts[FIRST_NAMED + index], is_seen_on);
}

NOINLINE static void observe_entities(void) {
    for (int32_t i = FIRST_ENTITY; i < OUTPUT_PARTS; i++)
        observe_entity(&output_parts[i], output_names[i]);
}

// Writes the variable of the setting OWNER.KEY, given that of KEY.
NOINLINE static void name_variable(char *into, const char *owner, const char *bare) {
    out_length = 0;
    put("CONFIG_");
    put(owner);
    put(bare + sizeof "CONFIG" - 1);
    for (uint32_t i = 0; i < out_length && i < OUTPUT_VARIABLE_BYTES - 1; i++)
        *into++ = out[i] == '-' ? '_' : out[i] >= 'a' ? out[i] - 'a' + 'A' : out[i];
    *into = 0;
}

// The variable that applies to an output: its own, the bare one for the main output, or that for all.
NOINLINE static const char *variable_of_output(int32_t index, const char *bare, char *buffer) {
    char first;
    name_variable(buffer, output_names[index], bare);
    if (variable(buffer, &first, 1))
        return buffer;
    if (is_main_output(index) && variable(bare, &first, 1))
        return bare;
    name_variable(buffer, "all", bare);
    return buffer;
}

NOINLINE static void configure_output(int32_t index) {
    char names[3][OUTPUT_VARIABLE_BYTES];
    OutputState *output = &output_parts[index].state;
    const int is_dimmable =
        index < FIRST_NAMED ? IS_MAIN_DIMMABLE : OUTPUTS_ARE_DIMMABLE * !is_entity_output(index);
    if (is_dimmable)
        output->brightness = number_setting("CONFIG_BRIGHTNESS_PCT", 100, 100);
    if (is_entity_output(index))
        configure_entity(&output_parts[index], output_names[index]);
    const char *initial = variable_of_output(index, "CONFIG_INITIAL", names[0]);
    const char *restore = variable_of_output(index, "CONFIG_RESTORE", names[1]);
    if (is_cover_output(index)) // no setting can start the motor
        initial = restore = "NO_SETTING";
    read_output_settings(output, is_dimmable, initial, restore,
                         variable_of_output(index, "CONFIG_MAX_ON_S", names[2]));
}

static void check_named_features(void) {
    for (uint32_t i = FIRST_NAMED_FEATURE; i < FEATURE_COUNT; i++) {
        if (owner_of_feature(i))
            continue;
        out_length = 0;
        put(feature_names[i]);
        put(" in OUTPUT_FEATURES must be an output's name with _speed_pct, _preset, _color or _effect");
        refuse_setting();
    }
}

// As tick_parts.
static int tick_outputs(void) {
    if (HAS_FEATURES)
        save_features();
    return tick_parts();
}

// The driver has its own k32_init, so the first tick or request starts the outputs.
static void start_output(void) {
    if (first_part)
        return;
    for (int32_t i = 0; i < OUTPUT_PARTS; i++)
        configure_output(i);
    check_named_features();
    for (int32_t i = 0; i < OUTPUT_PARTS; i++)
        if (is_misconfigured)
            set_part(i, 0);
        else
            start_part(&output_parts[i], text_from(i < FIRST_NAMED ? "" : output_names[i]));
    if (is_misconfigured)
        k32_exit(1);
    if (HAS_FEATURES) {
        output_features.main = FIRST_NAMED ? output_parts : 0;
        restore_features();
    }
    if (ENTITY_PARTS > 0)
        start_entities();
    tick_outputs();
}

static const char *failure_of_output(int32_t index) {
    const OutputPart *part = &output_parts[index];
    return part->written == UNKNOWN_LEVEL ? write_failures[index]
           : part->cannot_save            ? "the state cannot be saved"
                                          : 0;
}

static const char *output_failure(void) {
    const char *found = 0;
    for (int32_t i = 0; i < OUTPUT_PARTS && !found; i++)
        found = failure_of_output(i);
    return found;
}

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
                put_number("_brightness_pct\":", part->state.brightness);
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

// Finds the members of a command for one output. Returns the number of other members.
static uint32_t read_output_members(Text body, int32_t index, Text *members) {
    static const char *const names[MEMBER_COUNT] = {"action", "on", "for_s", "rule", "brightness_pct"};
    Text counted = body;
    uint32_t others = select_member(&counted, (Text){0});
    for (uint32_t i = 0; i < MEMBER_BRIGHTNESS + can_dim(&output_parts[index].state); i++) {
        members[i] = member_named(body, names[i]);
        others -= members[i].at != 0;
    }
    return others;
}

// Sends a command to one output, unless there already is a refusal. "Off" is carried out even then.
static const char *send_to_output(int32_t index, const Text *members, const char *refusal, int32_t *status) {
    static const Text off[MEMBER_COUNT] = {{"\"set\"", 5}, {"false", 5}};
    OutputPart *part = &output_parts[index];
    const int is_off = text_is(members[MEMBER_ACTION], "\"set\"") && text_is(members[MEMBER_ON], "false");
    if (!refusal)
        refusal = command_part(part, members);
    mixed_command.length = 0;
    if (!refusal && part->result == WRITE_REFUSED)
        refusal = write_failures[index];
    if (refusal && is_off)
        command_part(part, off);
    if (*status != 503)
        *status = refusal ? 400 : part->result == WRITE_DONE ? 200 : 503;
    return refusal;
}

// The level that a `set` asks of one output.
static int take_level(int32_t index, Text body) {
    if (is_entity_output(index))
        return take_entity_level(&output_parts[index], output_names[index], body);
    const Text value = member_named(body, output_names[index]);
    return text_is(value, "true") ? 1 : text_is(value, "false") ? 0 : LEVEL_ABSENT;
}

enum { PERCENT_BYTES = 8 };

// Moves the brightness of each named output out of a `set`. Returns a bit for each output that it has one
// for.
NOINLINE static uint32_t take_brightnesses(Text body, char percents[][PERCENT_BYTES]) {
    char name[OUTPUT_VARIABLE_BYTES];
    uint32_t found = 0;
    for (int32_t i = FIRST_NAMED; i < FIRST_ENTITY; i++) {
        Text value = member_named(body, prefixed_name(name, i, text_from("brightness_pct")));
        if (value.length >= PERCENT_BYTES &&
            decimal_of(value) >= 0) // it only loses decimals, or stays too large
            value.length = PERCENT_BYTES - 1;
        percents[i][0] = 0;
        append_whole(percents[i], PERCENT_BYTES, value);
        found |= (uint32_t)(value.at != 0) << i;
        erase_member(body, name);
    }
    return found;
}

// For a `set` that names outputs: turns them off, and then on. It sets no status if the command names none.
static const char *set_named_outputs(Text body, Text *members, uint32_t others, int32_t *status) {
    uint32_t by_level[2] = {0}; // a bit for each output
    const char *refusal = 0;
    for (int32_t i = 0; i < OUTPUT_PARTS; i++) {
        const int level = take_level(i, body);
        if (level == LEVEL_INVALID)
            refusal = "the value for an output is invalid";
        if (level != LEVEL_ABSENT) {
            by_level[level != 0] |= 1u << i;
            others -= i >= FIRST_NAMED;
        }
    }
    const uint32_t named = by_level[0] | by_level[1];
    char percents[OUTPUT_PARTS][PERCENT_BYTES];
    const uint32_t dimmed = OUTPUTS_ARE_DIMMABLE ? take_brightnesses(body, percents) : 0;
    if (!((named | dimmed) >> FIRST_NAMED))
        return 0;
    others -= __builtin_popcount(dimmed);
    by_level[1] |= dimmed & ~named;
    const int has_main = FIRST_NAMED & named;
    if (!has_main && (members[MEMBER_ON].at || members[MEMBER_BRIGHTNESS].at))
        refusal = USAGE;
    char copies[128], *end = copies; // each report overwrites the request
    for (Text *member = members; member < members + MEMBER_COUNT; member++) {
        if (end + member->length > copies + sizeof copies) {
            refusal = USAGE;
        } else if (member->at) {
            for (uint32_t i = 0; i < member->length; i++)
                *end++ = member->at[i];
            member->at = end - member->length;
        }
    }
    if (ENTITY_PARTS > 0 && named >> FIRST_ENTITY) {
        erase_member(body, "for_s");
        erase_member(body, "rule");
    }
    if (others && !refusal)
        refusal = call_own_action(body);
    const Text seconds = members[MEMBER_FOR_S], brightness = members[MEMBER_BRIGHTNESS];
    for (uint32_t level = 0; level <= 1; level++)
        for (int32_t i = 0; i < OUTPUT_PARTS; i++) {
            const int has_level = named >> i & 1, is_time_for_others = has_main ? i : named && !has_level;
            members[MEMBER_ON] = has_level ? text_from(level ? "true" : "false") : (Text){0};
            members[MEMBER_FOR_S] = is_time_for_others ? (Text){0} : seconds;
            members[MEMBER_BRIGHTNESS] = i ? (Text){0} : brightness;
            if (dimmed >> i & 1)
                members[MEMBER_BRIGHTNESS] = text_from(percents[i]);
            if (by_level[level] >> i & 1 && !(level && *status == 503))
                refusal = send_to_output(i, members, refusal, status);
        }
    return refusal;
}

// For open, close and stop. It sets no status for another action.
static const char *move_cover_output(Text body, Text action, int32_t *status) {
    const int moves = text_is(action, "\"open\"") || text_is(action, "\"close\"");
    if (!moves && !text_is(action, "\"stop\""))
        return 0;
    Text members[MEMBER_COUNT] = {0};
    members[MEMBER_ACTION] = text_from("\"set\"");
    members[MEMBER_ON] = text_from(moves ? "true" : "false");
    const int fits = append_whole(entity_actions.for_cover, SET_ACTION_BYTES, body);
    return send_to_output(cover_output.part - output_parts, members, fits ? 0 : "the action is too long",
                          status);
}

// Whether a `set` changes how its output runs, so that its level must be written again.
static int sets_feature(Text body) {
    for (uint32_t i = 0; i < FEATURE_MODE; i++)
        if (member_named(body, feature_names[i]).at)
            return 1;
    return 0;
}

static const char *route_action(Text body, int32_t *status) {
    Text members[MEMBER_COUNT] = {0};
    const uint32_t others = read_output_members(body, 0, members);
    const int sets = text_is(members[MEMBER_ACTION], "\"set\"");
    const char *refusal = 0;
    if (sets && OUTPUT_PARTS > FIRST_NAMED)
        refusal = set_named_outputs(body, members, others, status);
    else if (ENTITY_PARTS > 0 && cover_output.part)
        refusal = move_cover_output(body, members[MEMBER_ACTION], status);
    if (*status)
        return refusal;
    const int has_level = members[MEMBER_ON].at || members[MEMBER_FOR_S].at || members[MEMBER_BRIGHTNESS].at;
    const int changes_level = sets && (has_level || (output_parts->state.is_on && sets_feature(body)));
    const int is_for_main =
        changes_level || members[MEMBER_RULE].at || text_is(members[MEMBER_ACTION], "\"toggle\"");
    if (!is_for_main || FIRST_NAMED == 0) {
        refusal = call_own_action(body);
        if (sets && !refusal && !output_failure())
            *status = 200;
        return refusal;
    }
#ifndef HAS_ACTIONS
    if (others)
        refusal = USAGE;
#endif
    mixed_command = others ? body : (Text){0};
    return send_to_output(0, members, refusal, status);
}

// Writes the level of each running output again whose features have changed.
static void apply_features(int32_t *status) {
    static const Text repetition[MEMBER_COUNT] = {{"\"set\"", 5}};
    for (uint32_t i = 0; i < FEATURE_COUNT; i++) {
        const OutputPart *part = output_features.unapplied >> i & 1 ? owner_of_feature(i) : 0;
        if (part && part->state.is_on && !is_entity_output(part - output_parts))
            send_to_output(part - output_parts, repetition, 0, status);
    }
    output_features.unapplied = 0;
}

static const char *act_on_output(Text body, int32_t *status) {
    const char *refusal = route_action(body, status);
    if (HAS_FEATURES && !refusal)
        apply_features(status);
    if (ENTITY_PARTS > 0)
        *entity_actions.for_cover = *entity_actions.for_climate = 0;
    if (HAS_FEATURES)
        save_features();
    return refusal;
}

// Carries out a `set` for one output, with the names that its members have on the whole Device.
NOINLINE static const char *set_with_features(int32_t index, Text body, const Text *members) {
    int32_t status = 0;
    char action[3 * SET_ACTION_BYTES], name[OUTPUT_VARIABLE_BYTES];
    Text key, value;
    int fits = 1;
    *action = 0;
    for (unwrap(&body, '{', '}'); body.length;) {
        take_item(&body, ':', &key);
        take_item(&body, ',', &value);
        unwrap(&key, '"', '"');
        const int is_common = text_is(key, "action") || text_is(key, "for_s") || text_is(key, "rule");
        if (!is_common)
            key = text_from(text_is(key, "on") ? output_names[index] : prefixed_name(name, index, key));
        const Text pieces[] = {{*action ? ",\"" : "{\"", 2}, key, {"\":", 2}, value, {"}", !body.length}};
        for (uint32_t i = 0; i < sizeof pieces / sizeof *pieces; i++)
            fits &= append_whole(action, sizeof action, pieces[i]);
    }
    return fits ? act_on_output(text_from(action), &status)
                : send_to_output(index, members, "the action is too long", &status);
}

static const char *post_to_output(int32_t index, Text body) {
    Text members[MEMBER_COUNT] = {0};
    int32_t status = 0;
    const uint32_t others = read_output_members(body, index, members);
    if (HAS_FEATURES && text_is(members[MEMBER_ACTION], "\"set\"") && sets_feature(body))
        return set_with_features(index, body, members);
    return send_to_output(index, members, others ? USAGE : 0, &status);
}

// Under /outputs/NAME, a named output responds like a Device that has nothing else.
static int serve_output(const Request *request) {
    Text path = request->path;
    cut(&path, '/');
    const int is_below = text_is(cut(&path, '/'), "outputs");
    int32_t index = FIRST_NAMED;
    while (index < OUTPUT_PARTS && !text_is(path, output_names[index]))
        index++;
    if (!is_below || index == OUTPUT_PARTS)
        return 0;
    const char *error = 0;
    if (text_is(request->method, "POST"))
        error = post_to_output(index, request->body);
    else if (!text_is(request->method, "GET"))
        error = "use GET or POST";
    const int32_t status = error ? 400 : output_parts[index].written == UNKNOWN_LEVEL ? 503 : 200;
    out_length = 0;
    if (status == 200) {
        put("{\"ok\":true,\"readings\":{");
        put_level(&output_parts[index].state);
        put("}");
    } else {
        put("{\"ok\":false,\"error\":\"");
        put(error ? error : write_failures[index]);
        put("\"");
    }
    put_number(",\"uptime_ms\":", k32_time_ms());
    put_control_of(&output_parts[index].state);
    put("}\n");
    answer_begin(status, "application/json");
    k32_resp_write(out, out_length);
    return 1;
}

#endif
