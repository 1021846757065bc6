// Turns a request for the outputs of a user's driver into the list of output_command.h, and responds to it.
// own_driver.h includes this file.
#ifndef OWN_COMMANDS_H
#define OWN_COMMANDS_H

#include "own_output.h"

// The members that are kept while a command writes several outputs. decimal_of takes up to 24 characters.
enum { KEPT_BYTES = 208 + 8 * OUTPUT_PARTS * IS_DIMMABLE, PERCENT_BYTES = 8 };

static CommandEntry command_entries[OUTPUT_PARTS];

// The members that apply to all outputs of a command.
static const char *const common_names[MEMBER_ON] = {"action", "for_s", "rule", "file", "seen"};

static int has_own_members(const OutputPart *part) {
    return (part == cover_output.part && *entity_actions.for_cover) ||
           (part == output_features.climate && *entity_actions.for_climate);
}

// Null stands for all outputs.
NOINLINE static void drop_other_members(OutputPart *part) {
    mixed_command.length = 0;
    if (!part || part == cover_output.part)
        *entity_actions.for_cover = 0;
    if (!part || part == output_features.climate)
        *entity_actions.for_climate = 0;
}

// Without `rule`, the members `file` and `seen` are the driver's own.
NOINLINE static uint32_t count_common_names(Text body) {
    return member_named(body, "rule").at ? MEMBER_ON : MEMBER_RULE;
}

NOINLINE static CommandList empty_list(Text body) {
    CommandList list = {.entries = command_entries};
    for (uint32_t i = 0; i < count_common_names(body); i++)
        list.members[i] = member_named(body, common_names[i]);
    return list;
}

NOINLINE static void forget_members(CommandList *list, uint32_t first) {
    for (uint32_t i = first; i < MEMBER_ON; i++)
        list->members[i] = (Text){0};
}

NOINLINE static void add_entry(CommandList *list, int32_t index, Text level, Text brightness) {
    list->entries[list->count++] =
        (CommandEntry){.part = &output_parts[index],
                       .level = level,
                       .brightness = brightness,
                       .turn = is_entity_output(index) ? TURN_REFUSABLE : TURN_LAST};
}

static int has_entry(const CommandList *list, const OutputPart *part) {
    for (uint32_t i = 0; i < list->count; i++)
        if (list->entries[i].part == part)
            return 1;
    return 0;
}

NOINLINE static Text level_text(int level) {
    return text_from(level ? "true" : "false");
}

// Adds an output whose members have their plain names, `on` and `brightness_pct`.
NOINLINE static void list_one_output(CommandList *list, int32_t index, Text body) {
    const Text brightness =
        can_dim(&output_parts[index].state) ? member_named(body, "brightness_pct") : (Text){0};
    add_entry(list, index, member_named(body, "on"), brightness);
}

// Whether a request has members that neither the list nor its entries have taken.
NOINLINE static int has_other_members(const CommandList *list, Text body) {
    uint32_t taken = 0;
    for (uint32_t i = 0; i < MEMBER_ON; i++)
        taken += list->members[i].at != 0;
    for (const CommandEntry *entry = list->entries; entry < list->entries + list->count; entry++) {
        const int is_in_body = entry->level.at >= body.at && entry->level.at < body.at + body.length;
        taken += is_in_body;
        taken += entry->brightness.at >= body.at && entry->brightness.at < body.at + body.length;
    }
    return select_member(&body, (Text){0}) > taken;
}

// Copies a member out of the request, which each report overwrites.
NOINLINE static void keep_member(CommandList *list, Text *member, uint32_t *used) {
    static char kept[KEPT_BYTES];
    if (!member->at)
        return;
    if (*used + member->length > sizeof kept) {
        list->refusal = USAGE;
        return;
    }
    char *copy = kept + *used;
    for (uint32_t i = 0; i < member->length; i++)
        copy[i] = member->at[i];
    member->at = copy;
    *used += member->length;
}

NOINLINE static void keep_members(CommandList *list) {
    uint32_t used = 0;
    keep_member(list, &list->members[MEMBER_ACTION], &used);
    for (CommandEntry *entry = list->entries; entry < list->entries + list->count; entry++) {
        if (entry->level.at)
            entry->level = text_is(entry->level, "true")    ? level_text(1)
                           : text_is(entry->level, "false") ? level_text(0)
                                                            : text_from("null");
        const int is_long_number =
            entry->brightness.length > PERCENT_BYTES && decimal_of(entry->brightness) >= 0;
        if (is_long_number) // it only loses decimals, or stays too large
            entry->brightness.length = PERCENT_BYTES;
        keep_member(list, &entry->brightness, &used);
    }
    for (uint32_t i = MEMBER_ACTION + 1; i < MEMBER_ON; i++)
        keep_member(list, &list->members[i], &used);
}

static void brightness_name(char *into, int32_t index) {
    prefixed_name(into, index, text_from("brightness_pct"));
}

// Adds each named output for which a `set` has a level or a brightness. An entity's member leaves the
// request.
static void list_named_outputs(CommandList *list, Text body) {
    char name[OUTPUT_VARIABLE_BYTES];
    for (int32_t i = FIRST_NAMED; i < OUTPUT_PARTS; i++) {
        Text level = {0}, brightness = {0};
        if (is_entity_output(i)) {
            const int taken = take_entity_level(&output_parts[i], output_names[i], body);
            if (taken == LEVEL_INVALID)
                list->refusal = "the value for an output is invalid";
            else if (taken != LEVEL_ABSENT)
                level = level_text(taken);
        } else {
            const Text value = member_named(body, output_names[i]);
            if (text_is(value, "true") || text_is(value, "false")) // any other is for `act` to refuse
                level = value;
            brightness_name(name, i);
            if (OUTPUTS_ARE_DIMMABLE)
                brightness = member_named(body, name);
        }
        if (level.at || brightness.at)
            add_entry(list, i, level, brightness);
    }
}

// Adds each running output whose features a `set` changes, so that its level is written again.
NOINLINE static void list_repetitions(CommandList *list, Text body) {
    for (uint32_t i = 0; i < FEATURE_COUNT * HAS_FEATURES; i++) {
        const OutputPart *part = member_named(body, feature_names[i]).at ? owner_of_feature(i) : 0;
        if (part && part->state.is_on && !is_entity_output(part - output_parts) && !has_entry(list, part))
            add_entry(list, part - output_parts, (Text){0}, (Text){0});
    }
}

static void list_set(CommandList *list, Text body) {
    if (FIRST_NAMED) {
        list_one_output(list, 0, body);
        list->count = list->entries->level.at || list->entries->brightness.at;
    }
    list_named_outputs(list, body);
    if (list->count && !FIRST_NAMED && member_named(body, "on").at)
        list->refusal = USAGE;
    if (!list->count && !FIRST_NAMED) // no output is left to take them, so they are members for `act`
        forget_members(list, MEMBER_FOR_S);
    const int is_empty_set = !HAS_FEATURES && !has_other_members(list, body);
    if (!list->count && FIRST_NAMED &&
        (list->members[MEMBER_FOR_S].at || list->members[MEMBER_RULE].at || is_empty_set))
        list_one_output(list, 0, body);
    list_repetitions(list, body);
}

// Open and close turn a cover on, and stop turns it off. Its write gives the request to `act`.
static void list_cover(CommandList *list, Text body) {
    const int stops = text_is(list->members[MEMBER_ACTION], "\"stop\"");
    if (!stops && !text_is(list->members[MEMBER_ACTION], "\"open\"") &&
        !text_is(list->members[MEMBER_ACTION], "\"close\""))
        return;
    *list = (CommandList){.members[MEMBER_ACTION] = text_from("\"set\""), .entries = command_entries};
    add_entry(list, cover_output.part - output_parts, level_text(!stops), (Text){0});
    cover_output.may_move |= stops; // so a plain `stop` follows one that `act` refuses
    if (!append_whole(entity_actions.for_cover, SET_ACTION_BYTES, body))
        list->refusal = "the action is too long";
}

// Removes the members that `act` must get only through the output logic, or not at all.
static void erase_taken_members(const CommandList *list, Text body) {
    char name[OUTPUT_VARIABLE_BYTES];
    for (const CommandEntry *entry = list->entries; entry < list->entries + list->count; entry++) {
        const int32_t index = entry->part - output_parts;
        if (is_entity_output(index)) {
            for (uint32_t i = count_common_names(body); --i > MEMBER_ACTION;)
                erase_member(body, common_names[i]);
        } else if (OUTPUTS_ARE_DIMMABLE && index >= FIRST_NAMED) {
            brightness_name(name, index);
            erase_member(body, name);
        }
    }
}

// Checks the list, gives `for_driver` to `act` unless it is empty, and writes the list. Returns the status.
NOINLINE static int32_t run_command(CommandList *list, Text for_driver) {
    // The claims of an interlock are read before the write, and that overwrites the request.
    const int is_only_for_main = FIRST_NAMED && list->count == 1 && list->entries->part == output_parts &&
                                 !output_parts->state.is_interlocked;
    // A verdict takes effect whatever `act` returns, so it could not refuse its other members.
    const Text action = list->members[MEMBER_ACTION];
    const int can_act = HAS_FEATURES && !text_is(action, "\"block\"") && !text_is(action, "\"release\"");
    if (for_driver.length && !can_act)
        list->refusal = USAGE;
    if (!is_only_for_main && (list->count > 1 || for_driver.length))
        keep_members(list);
    check_command(list);
    if (is_only_for_main) {
        mixed_command = for_driver;
    } else if (for_driver.length && !list->refusal) {
        erase_taken_members(list, for_driver);
        list->refusal = call_own_action(for_driver);
    }
    const int32_t status = write_command(list);
    if (list->result == WRITE_REFUSED)
        list->refusal = write_refusal;
    drop_other_members(0);
    if (HAS_FEATURES)
        save_features();
    if (list->refusal == refused_by_state)
        list->refusal = spell_refusal(list->refuser, list->code);
    return status;
}

static const char *act_on_output(Text body, int32_t *status) {
    CommandList list = empty_list(body);
    const int sets = text_is(list.members[MEMBER_ACTION], "\"set\"");
    if (sets)
        list_set(&list, body);
    else if (ENTITY_PARTS > 0 && cover_output.part)
        list_cover(&list, body);
    const int moves_cover = !sets && list.count;
    if (FIRST_NAMED && !sets && !moves_cover &&
        (list.members[MEMBER_RULE].at || text_is(list.members[MEMBER_ACTION], "\"toggle\"")))
        list_one_output(&list, 0, body);
    if (list.count || list.refusal) {
        const int has_others = !moves_cover && has_other_members(&list, body);
        *status = run_command(&list, has_others ? body : (Text){0});
        return list.refusal;
    }
    const char *refusal = call_own_action(body);
    if (sets && !refusal && !output_failure())
        *status = 200;
    if (HAS_FEATURES)
        save_features();
    return refusal;
}

static int sets_feature(Text body) {
    for (uint32_t i = 0; i < FEATURE_MODE; i++)
        if (member_named(body, feature_names[i]).at)
            return 1;
    return 0;
}

// Writes a `set` for one output with the names that its members have on the whole Device. Returns whether it
// fits.
NOINLINE static int rename_members(int32_t index, Text body, char *into, uint32_t capacity) {
    char name[OUTPUT_VARIABLE_BYTES];
    Text key, value;
    const uint32_t common_count = count_common_names(body);
    int fits = 1;
    *into = 0;
    for (unwrap(&body, '{', '}'); body.length;) {
        take_item(&body, ':', &key);
        take_item(&body, ',', &value);
        unwrap(&key, '"', '"');
        int is_common = 0;
        for (uint32_t i = 0; i < common_count; i++)
            is_common |= text_is(key, common_names[i]);
        if (!is_common)
            key = text_from(text_is(key, "on") ? output_names[index] : prefixed_name(name, index, key));
        const Text pieces[] = {{*into ? ",\"" : "{\"", 2}, key, {"\":", 2}, value, {"}", !body.length}};
        for (uint32_t i = 0; i < sizeof pieces / sizeof *pieces; i++)
            fits &= append_whole(into, capacity, pieces[i]);
    }
    return fits;
}

// Returns why the command is refused, or 0.
static const char *post_to_output(int32_t index, Text body, int32_t *status) {
    static char renamed[3 * SET_ACTION_BYTES];
    CommandList list = empty_list(body);
    Text for_driver = {0};
    list_one_output(&list, index, body);
    if (HAS_FEATURES && text_is(list.members[MEMBER_ACTION], "\"set\"") && sets_feature(body)) {
        if (!rename_members(index, body, renamed, sizeof renamed))
            list.refusal = "the action is too long";
        for_driver = text_from(renamed);
        if (is_entity_output(index) && !list.refusal)
            erase_member(for_driver, output_names[index]);
        if (!list.entries->level.at && !list.entries->brightness.at && !list.members[MEMBER_FOR_S].at) {
            list.count = 0;
            forget_members(&list, MEMBER_RULE);
            list_repetitions(&list, for_driver);
        }
    } else if (has_other_members(&list, body)) {
        list.refusal = USAGE;
    }
    *status = run_command(&list, for_driver);
    return list.refusal;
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
    int32_t status = 200;
    if (text_is(request->method, "POST"))
        error = post_to_output(index, request->body, &status);
    else if (!text_is(request->method, "GET"))
        error = "use GET or POST";
    if (status != 202 && status != 409)
        status = error ? 400 : output_parts[index].written == UNKNOWN_LEVEL ? 503 : 200;
    out_length = 0;
    if (status < 400) {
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
