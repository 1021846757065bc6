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
    OutputWish previous;
    OutputPart *part;
    // As JSON. One that is absent has no address.
    Text level, brightness;
    uint8_t turn, turns_off, is_written;
} CommandEntry;

typedef struct {
    // Those before MEMBER_ON apply to all entries.
    Text members[MEMBER_COUNT];
    CommandEntry *entries;
    uint32_t count;
    // Why it is refused, or 0. The caller may set it before either step.
    const char *refusal;
    // The output whose write was refused or has failed, or 0, and the result of that write.
    OutputPart *culprit;
    uint32_t result;
    // If `refusal` is refused_by_state: the output, and the arguments of put_refusal.
    const OutputState *refuser;
    uint32_t code;
    // Whether an "on" still waits for its interlock.
    uint32_t is_waiting;
    // As for finish_command.
    uint32_t tick_ms;
} CommandList;

// The caller puts it into words when nothing else overwrites them.
static const char refused_by_state[] = "refused";

NOINLINE static void refuse_for_output(CommandList *list, const OutputState *output, uint32_t code) {
    if (!code || list->refusal)
        return;
    list->refusal = refused_by_state;
    list->refuser = output;
    list->code = code;
}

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

// Returns why the entry is invalid, or 0. A `set` with only the driver's own members, such as a speed, asks
// for no change, so that the present level is written again.
NOINLINE static const char *command_of_entry(const CommandList *list, const CommandEntry *entry,
                                             OutputCommand *command) {
    Text members[MEMBER_COUNT];
    __builtin_memcpy(members, list->members, sizeof list->members);
    members[MEMBER_ON] = entry->level;
    members[MEMBER_BRIGHTNESS] = entry->brightness;
    if (!takes_time(list, entry))
        members[MEMBER_FOR_S].at = 0;
    const char *error = parse_output_command(&entry->part->state, members, command);
    const int is_plain = entry != list->entries || (!members[MEMBER_FOR_S].at && !members[MEMBER_RULE].at);
    if (entry->level.at || entry->brightness.at || !is_plain || !member_is(members, "\"set\""))
        return error;
    *command = (OutputCommand){0};
    return 0;
}

// The first step. It changes no level.
static void check_command(CommandList *list) {
    uint32_t on_count = 0, has_interlock = 0;
    for (CommandEntry *entry = list->entries; entry < list->entries + list->count; entry++) {
        OutputState *output = &entry->part->state;
        decide_output(output, k32_time_ms());
        OutputCommand command;
        const char *error = command_of_entry(list, entry, &command);
        if (!list->refusal)
            list->refusal = error;
        refuse_for_output(list, output, judge_command(output, &command));
        on_count += command.level == LEVEL_ON;
        has_interlock |= command.level == LEVEL_ON && output->is_interlocked;
        const int asks_for_off = command.level == LEVEL_OFF || member_is(&entry->level, "false");
        entry->turns_off = asks_for_off && member_is(list->members, "\"set\"");
        if (entry->turns_off && entry->turn != TURN_FOLLOWING)
            entry->turn = TURN_OFF;
    }
    if (has_interlock && on_count > 1 && !list->refusal) // one write may set them all
        list->refusal = "turn a member of an interlock on with a command of its own";
}

static void write_entry(CommandList *list, CommandEntry *entry) {
    OutputState *output = &entry->part->state;
    OutputCommand command;
    command_of_entry(list, entry, &command);
    refuse_for_output(list, output, command_part(entry->part, &command, list->tick_ms));
    if (list->refusal)
        return;
    list->is_waiting |= command.level >= LEVEL_ON && output->reason == REASON_WAITING;
    entry->previous = before_command.wish;
    list->result = entry->part->result;
    // The output logic has undone a failed "on", and repeats a failed "off".
    entry->is_written = list->result == WRITE_DONE;
    if (list->result == WRITE_FAILED)
        entry->turns_off = 0;
    if (list->result != WRITE_DONE)
        list->culprit = entry->part;
}

// Sends an "off" that is still due, or takes back any other entry that has been written.
static void reduce_entry_to_off(const CommandList *list, const CommandEntry *entry) {
    const OutputCommand off = {.seen = NOT_SEEN, .level = LEVEL_OFF, .is_manual = 1};
    OutputState *output = &entry->part->state;
    drop_other_members(entry->part);
    if (entry->turns_off && !entry->is_written) {
        command_part(entry->part, &off, list->tick_ms);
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
        return list->is_waiting ? 202 : 200;
    for (const CommandEntry *entry = list->entries; entry < end; entry++) {
        if (entry->is_written && !entry->turns_off)
            PUBLISH_COLLECTED();
        reduce_entry_to_off(list, entry);
    }
    return list->result == WRITE_FAILED ? 503 : status_of_refusal(list->code);
}

#endif
