// The members of `set` that belong to the level of an output in a user's driver. With `restore`, they are
// saved as JSON between the driver's own state and the records of output_part.h, as the Python library saves
// them.
#ifndef OWN_FEATURES_H
#define OWN_FEATURES_H

#include "json.h"
#include "output_part.h"

#define FEATURES_MARK "\0out:features"
#define SET_ACTION "{\"action\":\"set\","

// Those before FEATURE_MODE belong to the main output, and the next three to a climate. The others have the
// name of their output as a prefix.
static const char *const feature_names[] = {
    "speed_pct",     "preset", "color", "effect", "mode", "target_c", "fan_mode",
#ifdef OUTPUT_FEATURES
    OUTPUT_FEATURES,
#endif
};
enum {
    FEATURE_MODE = 4,
    FIRST_NAMED_FEATURE = 7,
    FEATURE_COUNT = sizeof feature_names / sizeof *feature_names
};
enum { HAS_NAMED_FEATURES = FEATURE_COUNT > FIRST_NAMED_FEATURE, FEATURE_BYTES = 40, SET_ACTION_BYTES = 96 };
_Static_assert(FEATURE_COUNT - FIRST_NAMED_FEATURE <= 16, "OUTPUT_FEATURES has at most 16 names");

// own_output.h defines this. The result is null for a name that is not valid.
static OutputPart *owner_of_named_feature(uint32_t feature);

static struct {
    uint64_t save_at_ms;
    // The owners. Each is null if the Device lacks it.
    const OutputPart *main, *climate;
    // The latest JSON value that the driver has accepted, or "". The mode is never "off".
    char values[FEATURE_COUNT][FEATURE_BYTES];
    uint8_t is_unsaved;
} output_features;

static Text text_from(const char *string) {
    return (Text){string, text_length(string)};
}

// A member of a JSON object. One that is absent has no address.
static Text member_named(Text object, const char *name) {
    select_member(&object, text_from(name));
    return object.length ? object : (Text){0};
}

// Appends to a string if the whole text fits, and returns whether it does.
NOINLINE static int append_whole(char *string, uint32_t capacity, Text text) {
    uint32_t length = text_length(string);
    if (length + text.length >= capacity)
        return 0;
    for (uint32_t i = 0; i < text.length; i++)
        string[length++] = text.at[i];
    string[length] = 0;
    return 1;
}

// Writes a `set` with one member into SET_ACTION_BYTES, and returns whether it fits.
NOINLINE static int format_set_action(char *into, const char *name, Text value) {
    const Text pieces[] = {text_from(SET_ACTION "\""), text_from(name), {"\":", 2}, value, {"}", 1}};
    int fits = 1;
    *into = 0;
    for (uint32_t i = 0; i < sizeof pieces / sizeof *pieces; i++)
        fits &= append_whole(into, SET_ACTION_BYTES, pieces[i]);
    return fits;
}

static const OutputPart *owner_of_feature(uint32_t feature) {
    if (HAS_NAMED_FEATURES && feature >= FIRST_NAMED_FEATURE)
        return owner_of_named_feature(feature);
    return feature < FEATURE_MODE ? output_features.main : output_features.climate;
}

static int is_feature_restored(uint32_t feature) {
    return owner_of_feature(feature) && owner_of_feature(feature)->state.restores;
}

NOINLINE static void remember_feature(uint32_t feature, Text value) {
    char *kept = output_features.values[feature];
    const int is_off = feature == FEATURE_MODE && text_is(value, "\"off\"");
    if (is_off || !owner_of_feature(feature) || text_is(value, kept))
        return;
    *kept = 0;
    append_whole(kept, FEATURE_BYTES, value);
    output_features.is_unsaved |= is_feature_restored(feature);
}

// Calls the driver's `act`, and remembers the features that it accepts.
NOINLINE static const char *act_and_remember(Text body) {
    static const char too_long[] = "a member of set is too long to be restored";
    char values[FEATURE_COUNT][FEATURE_BYTES]; // `act` may overwrite the body
    uint32_t given = 0;                        // a bit for each
    const int sets = text_is(member_named(body, "action"), "\"set\"");
    for (uint32_t i = 0; sets && i < FEATURE_COUNT; i++) {
        const Text value = member_named(body, feature_names[i]);
        given |= (uint32_t)(value.at != 0) << i;
        values[i][0] = 0;
        if (!append_whole(values[i], FEATURE_BYTES, value) && is_feature_restored(i))
            k32_log(too_long, sizeof too_long - 1);
    }
    const char *refusal = act(body);
    for (uint32_t i = 0; !refusal && i < FEATURE_COUNT; i++)
        if (given >> i & 1)
            remember_feature(i, text_from(values[i]));
    return refusal;
}

// Writes a feature as a member and a comma, if it has a value.
NOINLINE static void put_feature(uint32_t feature) {
    if (!*output_features.values[feature])
        return;
    put("\"");
    put(feature_names[feature]);
    put("\":");
    put(output_features.values[feature]);
    put(",");
}

// Loads the saved state into `out`. Returns the features in it with their mark, or else the empty place for
// them. After an error, the result has no address.
NOINLINE static Text load_features(void) {
    const Text mark = {FEATURES_MARK, sizeof FEATURES_MARK - 1};
    int32_t length = k32_state_load(out, sizeof out);
    length = length == K32_ERR_NOENT ? 0 : length;
    if (length < 0 || length > (int32_t)sizeof out)
        return (Text){0};
    out_length = length;
    for (uint32_t start = 0; start + MAIN_RECORD_BYTES <= out_length; start++) {
        if (saved_word_at(out + start) != RECORD_MARK)
            continue;
        uint32_t end = start + mark.length;
        if (end > out_length || !texts_equal((Text){out + start, mark.length}, mark))
            return (Text){out + start, 0};
        while (end < out_length && out[end])
            end++;
        return (Text){out + start, end - start};
    }
    return (Text){out + out_length, 0};
}

// Returns 0 or an error.
static int32_t write_features(void) {
    const Text old = load_features();
    if (!old.at)
        return K32_ERR_IO;
    const uint32_t start = old.at - out, record_bytes = out_length - start - old.length;
    char *records = out + sizeof out - record_bytes; // they wait at the end of `out`
    for (uint32_t i = record_bytes; i--;)
        records[i] = old.at[old.length + i];
    out_length = start;
    put_text((Text){FEATURES_MARK "{", sizeof FEATURES_MARK});
    for (uint32_t i = 0; i < FEATURE_COUNT; i++)
        if (is_feature_restored(i))
            put_feature(i);
    if (out + out_length >= records)
        return K32_ERR_TOOBIG;
    if (out[out_length - 1] == ',')
        out[out_length - 1] = '}';
    else
        out_length = start;
    put_text((Text){records, record_bytes});
    return k32_state_save(out, out_length);
}

// Saves what has changed, or tries again later at the node's write limit. It overwrites `out`.
NOINLINE static void save_features(void) {
    static const char failed[] = "the members of set cannot be saved for restore";
    if (!output_features.is_unsaved || (uint64_t)k32_time_ms() < output_features.save_at_ms)
        return;
    const int32_t error = write_features();
    output_features.is_unsaved = error == K32_ERR_AGAIN;
    if (error == K32_ERR_AGAIN)
        output_features.save_at_ms = k32_time_ms() + FAILURE_RETRY_MS;
    else if (error < 0)
        k32_log(failed, sizeof failed - 1);
}

// Gives the driver a saved feature. An edit of the driver may have removed that member or option.
static void apply_saved_feature(uint32_t feature) {
    char action[SET_ACTION_BYTES];
    format_set_action(action, feature_names[feature], text_from(output_features.values[feature]));
    const char *refusal = act(text_from(action));
    if (refusal) {
        *output_features.values[feature] = 0;
        out_length = 0;
        put(feature_names[feature]);
        put(" is not restored: ");
        put(refusal);
        k32_log(out, out_length);
    }
}

// Call it after start_part, and before the outputs get their first levels. The mode comes with such a level.
NOINLINE static void restore_features(void) {
    Text saved = load_features();
    if (!saved.length)
        return;
    saved.at += sizeof FEATURES_MARK - 1;
    saved.length -= sizeof FEATURES_MARK - 1;
    for (uint32_t i = 0; i < FEATURE_COUNT; i++) {
        const Text value = member_named(saved, feature_names[i]);
        if (is_feature_restored(i))
            append_whole(output_features.values[i], FEATURE_BYTES, value);
        else if (value.at) // it would become outdated
            output_features.is_unsaved = 1;
    }
    for (uint32_t i = 0; i < FEATURE_COUNT; i++)
        if (i != FEATURE_MODE && *output_features.values[i])
            apply_saved_feature(i);
}

#endif
