// Reads the guards of an output from the variable DEVICE_GUARDS, and keeps its claim with the node. The
// variable has the words FILE:DEVICE.OUTPUT for a block, and FILE:DEVICE.OUTPUT,DEVICE.OUTPUT for an
// interlock.
#ifndef OUTPUT_GUARDS_H
#define OUTPUT_GUARDS_H

#include "answer.h"
#include "output_decision.h"
#include "request.h"

// A built-in driver has one output. A driver that can have many raises this limit.
#ifndef MOST_GUARD_BYTES
#define MOST_GUARD_BYTES 512
#endif
enum { DEVICE_NAME_BYTES = 64 };

// The including file defines these.
// Memory that lasts until the next call of another function of that file.
static char *state_buffer(uint32_t bytes);
// Whether the pin or the part may be on, whatever has been decided.
static int may_be_lit(const OutputState *output);
// Whether it is the output with this name. For a block, the name `on` may stand for all outputs.
static int is_output_named(const OutputState *output, const OutputName *name, int is_for_block);

DECISION void cut_name(OutputName *rest, char end, OutputName *name) {
    Text text = {rest->at, rest->length};
    const Text found = cut(&text, end);
    *rest = (OutputName){text.at, text.length};
    *name = (OutputName){found.at, found.length};
}

DECISION int32_t ask_node(const OutputName *member, uint32_t operation) {
    return k32_interlock(member->at, member->length, operation);
}

// An output has a claim from its "on" until it is dark. Returns that, or 0, or an error.
static inline int32_t keep_claim(const OutputState *output, const OutputName *self) {
    const int32_t claim = ask_node(self, K32_INTERLOCK_READ);
    if (output->wish.is_wanted)
        return claim > 0 ? claim : ask_node(self, K32_INTERLOCK_CLAIM);
    return claim && !may_be_lit(output) ? ask_node(self, K32_INTERLOCK_RELEASE) : claim;
}

// The claim comes before the look at the others, so of two that turn on at once, one sees the other.
static inline void compare_claims(const OutputState *output, const OutputName *self, OutputName members,
                                  const OutputName *file, OutputGuards *guards) {
    const int32_t claim = keep_claim(output, self);
    guards->is_interlocked = 1;
    while (members.length) {
        OutputName member;
        cut_name(&members, ',', &member);
        if (member.at == self->at)
            continue;
        const int32_t other = claim > 0 ? ask_node(&member, K32_INTERLOCK_READ) : K32_ERR_NOENT;
        uint32_t found = OTHERS_OFF;
        if (other > 0)
            found = other > claim ? OTHERS_LATER : OTHERS_STILL_ON;
        else if (other < 0 && !has_granted(output, file))
            found = OTHERS_UNKNOWN;
        if (found == OTHERS_LATER)
            guards->winner = member;
        if (found > guards->others)
            guards->others = found;
    }
}

static inline void add_guard(OutputGuards *guards, const OutputName *file) {
    for (uint32_t i = 0; i < guards->file_count && i < MOST_GUARD_FILES; i++)
        if (key_of_name(&guards->files[i]) == key_of_name(file))
            return;
    if (guards->file_count < MOST_GUARD_FILES)
        guards->files[guards->file_count] = *file;
    guards->file_count++;
}

static inline void read_guard_words(const OutputState *output, OutputName words, uint32_t device,
                                    OutputGuards *guards) {
    while (words.length) {
        OutputName members, file;
        cut_name(&words, ' ', &members);
        cut_name(&members, ':', &file);
        for (OutputName rest = members; rest.length;) {
            OutputName member, owner;
            cut_name(&rest, ',', &member);
            OutputName name = member;
            cut_name(&name, '.', &owner);
            const int is_block = member.length == members.length;
            if (key_of_name(&owner) != device || !is_output_named(output, &name, is_block))
                continue;
            if (is_block)
                add_guard(guards, &file);
            else
                compare_claims(output, &member, members, &file, guards);
        }
    }
}

// Passes the present guards to follow_guards. Returns what it has found of the other members.
DECISION uint32_t read_guards(OutputState *output) {
    static const char variable_name[] = "DEVICE_GUARDS";
    OutputGuards guards = {0};
    char first;
    const int32_t length = k32_env_get(variable_name, sizeof variable_name - 1, &first, 0);
    if (length > MOST_GUARD_BYTES) {
        guards.file_count = MOST_GUARD_FILES + 1;
    } else if (length > 0) {
        char *text = state_buffer(length + DEVICE_NAME_BYTES);
        const OutputName device = {text, variable("DEVICE_NAME", text, DEVICE_NAME_BYTES)};
        const uint32_t device_key = key_of_name(&device);
        const uint32_t read = variable(variable_name, text, length + DEVICE_NAME_BYTES);
        read_guard_words(output, (OutputName){text, read}, device_key, &guards);
    }
    const uint64_t now_ms = k32_time_ms();
    output->guards_read_at_ms = now_ms;
    follow_guards(output, &guards, now_ms);
    return guards.others;
}

#endif
