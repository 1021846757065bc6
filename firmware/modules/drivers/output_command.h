// Carries out a command for the outputs of a user's driver, in C or in Python. The command is a list with an
// entry for each output. The whole list is checked before anything is written, and if any part of it is
// refused or fails, only its "off" entries take effect.
#ifndef OUTPUT_COMMAND_H
#define OUTPUT_COMMAND_H

#include "output_part.h"

// When an entry is written. One that turns its output off has TURN_OFF, unless it has TURN_FOLLOWING.
enum {
    TURN_OFF,
    // The driver's own action sets the level, and may refuse it.
    TURN_REFUSABLE,
    // The write of an entry with an earlier turn also sets this output.
    TURN_FOLLOWING,
    TURN_LAST,
};

// An entry without a level and a brightness writes the present level again, unless it is the first.
typedef struct {
    PreviousState previous;
    OutputPart *part;
    // As JSON. One that is absent has no address.
    Text level, brightness;
    uint8_t turn, turns_off, is_written;
} CommandEntry;

typedef struct {
    // Its action, for_s and rule apply to all entries.
    Text members[MEMBER_COUNT];
    CommandEntry *entries;
    uint32_t count;
    // Why it is refused, or 0. The caller may set it before either step.
    const char *refusal;
    // The output whose write was refused or has failed, or 0, and the result of that write.
    OutputPart *culprit;
    uint32_t result;
} CommandList;

// The including file defines this. The next write of the output must carry none of the command's other
// members.
static void drop_other_members(OutputPart *part);

// `for_s` belongs to the main output if the command has a level for that, and otherwise to each output that
// it has one for.
static int takes_time(const CommandList *list, const CommandEntry *entry) {
    int has_level = 0;
    for (const CommandEntry *other = list->entries; other < list->entries + list->count; other++) {
        const int is_main = !other->part->key;
        if (other->level.at && is_main)
            return other == entry;
        has_level |= other->level.at != 0;
    }
    return entry->level.at || !has_level;
}

NOINLINE static void members_of_entry(const CommandList *list, const CommandEntry *entry, Text *members) {
    __builtin_memcpy(members, list->members, sizeof list->members);
    members[MEMBER_ON] = entry->level;
    members[MEMBER_BRIGHTNESS] = entry->brightness;
    const int only_repeats = entry != list->entries && !entry->level.at && !entry->brightness.at;
    if (only_repeats)
        members[MEMBER_RULE].at = 0;
    if (only_repeats || !takes_time(list, entry))
        members[MEMBER_FOR_S].at = 0;
}

// The first step. It changes no level.
static void check_command(CommandList *list) {
    for (CommandEntry *entry = list->entries; entry < list->entries + list->count; entry++) {
        OutputState *output = &entry->part->state;
        Text members[MEMBER_COUNT];
        members_of_entry(list, entry, members);
        if (only_repeats_level(members))
            continue;
        expire(output, k32_time_ms());
        OutputCommand command;
        command.turns_on = command.turns_off = 0;
        const char *refusal = parse_output_command(output, members, &command);
        if (command.turns_on && output->control == BY_BLOCK)
            refusal = output->block_refusal;
        if (!list->refusal)
            list->refusal = refusal;
        const int asks_for_off = command.turns_off || text_is(entry->level, "false");
        entry->turns_off = asks_for_off && text_is(members[MEMBER_ACTION], "\"set\"");
        if (entry->turns_off && entry->turn != TURN_FOLLOWING)
            entry->turn = TURN_OFF;
    }
}

static void write_entry(CommandList *list, CommandEntry *entry) {
    Text members[MEMBER_COUNT];
    members_of_entry(list, entry, members);
    list->refusal = command_part(entry->part, members);
    if (list->refusal)
        return;
    entry->previous = before_command.state;
    list->result = entry->part->result;
    // The output logic has undone a failed "on", and repeats a failed "off".
    entry->is_written = list->result == WRITE_DONE;
    if (list->result == WRITE_FAILED)
        entry->turns_off = 0;
    if (list->result != WRITE_DONE)
        list->culprit = entry->part;
}

// Sends an "off" that is still due, or takes back any other entry that has been written.
static void reduce_entry_to_off(const CommandEntry *entry) {
    static const Text off[MEMBER_COUNT] = {{"\"set\"", 5}, {"false", 5}};
    OutputState *output = &entry->part->state;
    drop_other_members(entry->part);
    if (entry->turns_off && !entry->is_written) {
        command_part(entry->part, off);
    } else if (!entry->turns_off && entry->is_written) {
        undo_command(output, &entry->previous);
        output->is_unsaved |= output->restores;
        update(output);
    }
}

// The second step. Returns the HTTP status.
static int32_t write_command(CommandList *list) {
    CommandEntry *const end = list->entries + list->count;
    for (uint32_t turn = TURN_OFF; turn <= TURN_LAST; turn++)
        for (CommandEntry *entry = list->entries; entry < end; entry++)
            if (entry->turn == turn && !list->refusal && !list->culprit)
                write_entry(list, entry);
    if (!list->refusal && !list->culprit)
        return 200;
    for (const CommandEntry *entry = list->entries; entry < end; entry++)
        reduce_entry_to_off(entry);
    return list->result == WRITE_FAILED ? 503 : 400;
}

#endif
