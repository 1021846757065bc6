// Lists the outputs of a user's driver, and writes their levels. The driver defines HAS_OUTPUT, OUTPUT_NAMES
// or OUTPUT_ENTITIES (docs/reference/devices.md).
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
#if OUTPUTS_ARE_DIMMABLE // for output_members.h, IS_DIMMABLE means any output
#undef IS_DIMMABLE
#define IS_DIMMABLE 1
#endif
#if !defined(OUTPUT_TYPE) && OUTPUTS_ARE_DIMMABLE
#define OUTPUT_TYPE "light"
#elif !defined(OUTPUT_TYPE)
#define OUTPUT_TYPE "switch"
#endif
#define USAGE "send the action toggle, or set with on true or false"
// The guards are read into `out`, which has 64 bytes more for the Device's name.
#define MOST_GUARD_BYTES (BUFFER_BYTES < 2048 ? BUFFER_BYTES - 64 : 1984)

#include "json.h"
#include "output_command.h"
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
// Why the driver has last refused a write.
static const char *write_refusal;
// A command for only the main output that also has members for `act`, until the level is written. The pins
// that `act` then changes belong to that output.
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
    Text for_cover = text_from(is_cover_output(index) ? entity_actions.for_cover : "");
    const int has_cover_members = select_member(&for_cover, (Text){0}) > 1;
    mixed_command.length = 0;
    const char *refusal = body.length ? call_own_action(body) : 0;
    write_failures[index] = refusal ? refusal : set_part(index, percent);
    if (!write_failures[index])
        return WRITE_DONE;
    // An entity's `act` gives the same result for a refusal and a failure, and a plain "off" must be
    // repeated.
    const int may_be_refused = is_entity_output(index) && (percent || has_cover_members);
    if (!refusal && !may_be_refused)
        return WRITE_FAILED;
    write_refusal = write_failures[index];
    return WRITE_REFUSED;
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

// As tick_parts.
static int tick_outputs(void) {
    if (HAS_FEATURES)
        save_features();
    return tick_parts(0);
}

// Shortens `left_ms` to the time until tick_outputs has work, unless the guards change.
static void limit_to_outputs(int32_t *left_ms, uint32_t now_ms) {
    if (HAS_FEATURES && output_features.is_unsaved)
        *left_ms = 0;
    for (const OutputPart *part = first_part; part; part = part->next) {
        const OutputState *output = &part->state;
        bring_forward(left_ms, output->update_at_ms ? output->update_at_ms : now_ms, now_ms);
        if (output->wish.off_at_ms)
            bring_forward(left_ms, output->wish.off_at_ms, now_ms);
        limit_to_expiries(left_ms, output, now_ms);
    }
}

static void refresh_outputs(void) {
    refresh_parts();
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

#endif
