// Connects output_runner.h to a user's function that sets the level, in C or in Python. Unlike a built-in
// driver's pin, its part can fail, refuse a command or change by itself.
#ifndef OUTPUT_PART_H
#define OUTPUT_PART_H

#include "output_runner.h"
#include "pin_levels.h"

// WRITE_SHARED is a success that has also set other outputs. Each of those then reports WRITE_FOLLOWED.
enum { WRITE_DONE, WRITE_FAILED, WRITE_REFUSED, WRITE_SHARED, WRITE_FOLLOWED };

typedef struct OutputPart {
    OutputState state;
    // The pins that "on" has changed, by their level while the output is off.
    uint64_t idle_low, idle_high;
    struct OutputPart *next;
    // Identifies its saved number: 0 for the main output, and otherwise a hash of its name.
    uint32_t key;
    uint8_t written, result, cannot_save;
    // Whether a reading has shown the level since it was changed.
    uint8_t is_confirmed;
    // The driver has set the first level itself, and no reading has shown that yet.
    uint8_t keeps_level;
} OutputPart;

// The including file defines these functions, and state_buffer.
// Sets the level, from 0 to 100. After WRITE_REFUSED, the part is as it was.
static uint32_t write_level(OutputPart *part, uint32_t percent);
// Waits until write_level may use the bus. It may return 0 instead if the part already has the level.
static int claim_bus(OutputPart *part, int is_repetition);
// Returns whether it must be called again soon.
static int publish_output(OutputPart *part);
// Whether the command in progress has members that only the next write of this output can carry.
static int has_own_members(const OutputPart *part);
// The next write of the output must carry none of them.
static void drop_other_members(OutputPart *part);

enum { UNKNOWN_LEVEL = 255, SOON_MS = 50, REPORT_MS = 30000 };
// The node resets a shared pin this long after a time limit, so only if the driver has failed to end that.
enum { SHARED_GRACE_MS = 750 };

// The outputs that have started.
static OutputPart *first_part;
// The levels of the pins when all outputs were last off.
static PinLevels resting_levels;
// The pins that may belong to several outputs, and the part of them from the last WRITE_SHARED.
static uint64_t shared_pins, last_shared_low, last_shared_high;

// The output whose command is in progress, and what it returns to if that fails.
static struct {
    OutputWish wish;
    OutputPart *part;
} before_command;

// The driver may have a saved state of its own. A record for each restored output follows that: this mark,
// the key and the number. The record of the main output comes last, and has no key.
#define RECORD_MARK 0x74756F00u // "\0out"
enum { MAIN_RECORD_BYTES = 5, KEYED_RECORD_BYTES = 9 };

static uint32_t saved_word_at(const char *at) {
    uint32_t word;
    __builtin_memcpy(&word, at, sizeof word);
    return word;
}

// Loads the saved state, and takes the record with this key out of it. Returns the remaining length, or an
// error.
NOINLINE static int32_t load_state(uint32_t key, char **loaded, uint32_t *number) {
    char first;
    int32_t length = k32_state_load(&first, 1);
    char *state = *loaded = state_buffer((length > 0 ? length : 0) + KEYED_RECORD_BYTES);
    if (length > 0)
        length = k32_state_load(state, length);
    *number = NO_STATE;
    const int32_t size = key ? KEYED_RECORD_BYTES : MAIN_RECORD_BYTES;
    for (int32_t at = length - size; at >= 0; at--) {
        const int has_key = key ? saved_word_at(state + at + 4) == key : at == length - size;
        if (!has_key || saved_word_at(state + at) != RECORD_MARK)
            continue;
        *number = (uint8_t)state[at + size - 1];
        for (; at + size < length; at++)
            state[at] = state[at + size];
        return at;
    }
    return length == K32_ERR_NOENT ? 0 : length;
}

static int32_t save_state(const OutputPart *part) {
    char *state;
    uint32_t saved;
    int32_t length = load_state(part->key, &state, &saved);
    const uint32_t number = part->state.saved_number, head[] = {RECORD_MARK, part->key};
    if (length < 0 || number == saved)
        return length;
    if (part->state.restores) {
        const int32_t size = part->key ? KEYED_RECORD_BYTES : MAIN_RECORD_BYTES;
        char *record = state + length;
        if (length >= MAIN_RECORD_BYTES && saved_word_at(record - MAIN_RECORD_BYTES) == RECORD_MARK &&
            part->key) {
            record -= MAIN_RECORD_BYTES;
            __builtin_memcpy(record + size, record, MAIN_RECORD_BYTES);
        }
        __builtin_memcpy(record, head, sizeof head);
        record[size - 1] = number;
        length += size;
    }
    return k32_state_save(state, length);
}

// For k32_stop, whose writes may exceed the node's write limit.
static inline void save_parts(void) {
    for (const OutputPart *part = first_part; part; part = part->next)
        if (part->state.is_unsaved)
            save_state(part);
}

static uint32_t wanted_level(const OutputPart *part) {
    return !part->state.is_on ? 0 : can_dim(&part->state) ? part->state.wish.brightness : 100;
}

static int may_be_lit(const OutputState *output) {
    const OutputPart *part = (const OutputPart *)output;
    return part->written || part->keeps_level;
}

static int is_output_named(const OutputState *output, const OutputName *name, int is_for_block) {
    const Text text = {name->at, name->length};
    const uint32_t key = ((const OutputPart *)output)->key;
    if (!text_is(text, "on"))
        return key == key_of_name(name) || (is_for_block && text_is(text, "all"));
    const OutputPart *main_part = first_part;
    while (main_part && main_part->key)
        main_part = main_part->next;
    return !key || (is_for_block && !main_part);
}

// One that has lost its interlock turns off by itself, even if it is part of the command in progress.
static void refresh_others(const OutputState *output) {
    for (OutputPart *other = first_part; other; other = other->next) {
        if (&other->state == output || !other->state.is_interlocked)
            continue;
        read_guards(&other->state);
        if (other->written && !other->state.is_on) {
            drop_other_members(other);
            update(&other->state);
        }
    }
}

static inline void refresh_parts(void) {
    for (OutputPart *part = first_part; part; part = part->next)
        refresh_output(&part->state);
}

// Call it after start_state. The main output has an empty name. The first update then writes the level,
// because a part on a bus outlives its driver. Returns whether it has restored a level.
static int start_part(OutputPart *part, Text name) {
    char *state;
    OutputState *output = &part->state;
    part->key = key_of_name(&(OutputName){name.at, name.length});
    part->written = UNKNOWN_LEVEL;
    if (!first_part)
        resting_levels = pin_levels;
    part->next = first_part;
    first_part = part;
    uint32_t saved = NO_STATE;
    if (load_state(part->key, &state, &saved) < 0 && output->restores)
        start_wish(output, 0, REASON_START); // `initial` could be the wrong state
    restore_state(output, saved);
    read_guards(output);
    return output->restores && saved < NO_STATE;
}

// Call it after start_part. The part is not written, and its first reading tells its level.
static inline void keep_level(OutputPart *part) {
    part->written = 0;
    part->is_confirmed = part->keeps_level = 1;
}

static uint64_t pins_of(const OutputPart *part) {
    return part->idle_low | part->idle_high;
}

// The time until an output must be off, or 0.
static uint32_t timer_ms_of(const OutputPart *part) {
    if (!part->state.is_on)
        return part->written != 0;
    if (!part->state.wish.off_at_ms)
        return 0;
    const int32_t left_ms = part->state.wish.off_at_ms - k32_time_ms();
    return left_ms > 0 ? left_ms : 1;
}

// Gives each pin the first time limit of its outputs, which the node ends even if this pod no longer runs.
NOINLINE static void set_timers(uint64_t pins) {
    for (; pins; pins &= pins - 1) {
        const uint32_t pin = __builtin_ctzll(pins);
        uint32_t first_ms = 0, level = 0;
        for (const OutputPart *part = first_part; part; part = part->next) {
            const uint32_t ms = pins_of(part) >> pin & 1 ? timer_ms_of(part) : 0;
            if (ms && (!first_ms || ms < first_ms))
                first_ms = ms;
            level |= part->idle_high >> pin & 1;
        }
        if (first_ms && shared_pins >> pin & 1)
            first_ms += SHARED_GRACE_MS;
        k32_gpio_timeout(pin, level, first_ms);
    }
}

NOINLINE static void undo_command(OutputState *output, const OutputWish *previous) {
    output->wish = *previous;
    decide_output(output, k32_time_ms());
}

NOINLINE static void disown_pins(uint64_t pins) {
    for (OutputPart *part = first_part; part; part = part->next) {
        part->idle_low &= ~pins;
        part->idle_high &= ~pins;
    }
}

// Gives an output the pins that its write has taken from their resting level. A pin that has returned to that
// level, such as the relay of the previous speed, must not be set again at the time limit.
static void adopt_pins(OutputPart *part, const PinLevels *before) {
    const uint64_t raised = ~resting_levels.not_low & ~before->not_low & pin_levels.not_low;
    const uint64_t lowered = resting_levels.high & before->high & ~pin_levels.high;
    disown_pins(raised | lowered);
    part->idle_low |= raised;
    part->idle_high |= lowered;
    shared_pins &= ~(raised | lowered);
    if (part->result == WRITE_SHARED) {
        shared_pins |= raised | lowered;
        last_shared_low = raised;
        last_shared_high = lowered;
    }
}

// For an output that another's write has switched.
static void follow_shared_write(OutputPart *part, uint32_t level) {
    if (level) {
        part->idle_low = last_shared_low;
        part->idle_high = last_shared_high;
    } else if (!pins_of(part)) { // the driver had turned it on, so its "off" may look like another's "on"
        disown_pins(last_shared_low | last_shared_high);
        last_shared_low = last_shared_high = 0;
    }
}

// After an "off", the pins that have returned are the output's own. Any other, such as that of a common pump,
// belongs to the outputs that are still on.
static void hand_over_pins(OutputPart *part) {
    const uint64_t low = part->idle_low & pin_levels.not_low, high = part->idle_high & ~pin_levels.high;
    part->idle_low &= ~low;
    part->idle_high &= ~high;
    uint64_t owned = 0;
    for (const OutputPart *other = first_part; other; other = other->next)
        owned |= other->state.is_on ? pins_of(other) : 0;
    for (OutputPart *other = first_part; other; other = other->next) {
        if (other == part || !other->state.is_on)
            continue;
        other->idle_low = (other->idle_low & ~part->idle_low) | (low & ~owned);
        other->idle_high = (other->idle_high & ~part->idle_high) | (high & ~owned);
    }
    shared_pins |= low | high;
}

static void write_part(OutputPart *part, uint32_t level) {
    const uint32_t previous = part->written;
    const PinLevels pins = pin_levels;
    const OutputPart *active = first_part;
    while (active && !active->written)
        active = active->next;
    if (!active)
        resting_levels = pins;
    part->written = UNKNOWN_LEVEL;
    part->keeps_level = 0;
    part->result = write_level(part, level);
    if (part->result == WRITE_FOLLOWED) {
        if (level != previous)
            follow_shared_write(part, level);
    } else if (level) {
        if (!previous)
            part->idle_low = part->idle_high = 0;
        adopt_pins(part, &pins);
    } else { // another output may never be off, so "off" also shows a resting level
        if (part->result == WRITE_SHARED)
            last_shared_low = last_shared_high = 0;
        resting_levels.not_low &= ~(pins.not_low & ~pin_levels.not_low);
        resting_levels.high &= ~(pins.high & ~pin_levels.high);
        resting_levels.not_low |= ~pins.not_low & pin_levels.not_low;
        resting_levels.high |= ~pins.high & pin_levels.high;
    }
    if (part->result >= WRITE_SHARED)
        part->result = WRITE_DONE;
    if (part->result == WRITE_DONE && previous && !level)
        hand_over_pins(part);
    if (part->result == WRITE_DONE)
        part->written = level;
    else if (part->result == WRITE_REFUSED && level)
        part->written = previous;
    part->is_confirmed &= part->written == previous;
}

// A failed "off" is repeated. A failed "on" is undone, because it would otherwise come later than its cause.
static uint32_t carry_out(OutputState *output, uint64_t now_ms) {
    OutputPart *part = (OutputPart *)output;
    const uint32_t level = wanted_level(part), is_commanded = before_command.part == part;
    before_command.part = 0;
    output->update_at_ms = now_ms + FAILURE_RETRY_MS; // in case that Python raises an exception
    if ((is_commanded || level != part->written) && claim_bus(part, level == part->written)) {
        if (output->wish.off_at_ms && !part->written) // the wait must not shorten a pulse
            output->wish.off_at_ms += k32_time_ms() - now_ms;
        write_part(part, level);
    }
    const int is_undone = is_commanded && level && part->result != WRITE_DONE;
    if (is_undone)
        undo_command(output, &before_command.wish);
    set_timers(pins_of(part) | shared_pins);
    if (output->is_unsaved) {
        const int32_t error = save_state(part);
        output->is_unsaved = error < 0;
        part->cannot_save = error < 0 && error != K32_ERR_AGAIN; // the node limits how often it writes
    }
    if (publish_output(part) || is_undone)
        return SOON_MS;
    return part->written != level || output->is_unsaved ? FAILURE_RETRY_MS : REPORT_MS;
}

// Carries out a command. Returns why it is refused, or ACCEPTED. Then `part->result` tells whether the part
// has taken it. `tick_ms` is as for finish_command.
static uint32_t command_part(OutputPart *part, const OutputCommand *command, uint32_t tick_ms) {
    OutputState *output = &part->state;
    before_command.wish = output->wish;
    const uint32_t refusal = take_output_command(output, command, k32_time_ms());
    if (refusal)
        return refusal;
    await_interlock(output, command);
    // With the level 0, these members would start a motor although the interlock forbids that.
    const int is_kept_off = output->reason == REASON_WAITING || output->reason == REASON_INTERLOCK;
    if (command->level >= LEVEL_ON && is_kept_off && has_own_members(part)) {
        if (output->wish.is_wanted)
            undo_command(output, &before_command.wish);
        return REASON_WAITING;
    }
    if (command->action == ACTION_GRANT)
        before_command.wish.is_wanted = 0;
    part->result = WRITE_DONE;
    if (is_idle_release(output, command))
        return ACCEPTED;
    before_command.part = command->action == ACTION_RELEASE ? 0 : part;
    finish_command(output, tick_ms);
    return ACCEPTED;
}

// If the driver has missed a time limit, the node has also cut off the outputs that share those pins.
static void end_shared_outputs(const OutputPart *part) {
    const uint64_t off_at_ms = part->state.wish.off_at_ms;
    if (!off_at_ms || (uint64_t)k32_time_ms() < off_at_ms + SHARED_GRACE_MS)
        return;
    for (OutputPart *other = first_part; other; other = other->next)
        if (other->state.is_on && pins_of(other) & pins_of(part))
            other->state.wish.off_at_ms = off_at_ms;
}

// As tick_output, for all outputs.
static int tick_parts(uint32_t tick_ms) {
    int is_soon = 0;
    for (const OutputPart *part = first_part; part; part = part->next)
        end_shared_outputs(part);
    for (OutputPart *part = first_part; part; part = part->next)
        is_soon |= tick_output(&part->state, tick_ms);
    return is_soon;
}

// Takes the level that the part itself reports. A change, as by its own button, counts as a manual command,
// so max-on-s and a block apply to it. A part that ignores an "off" gets it again.
NOINLINE static void observe_part(OutputPart *part, int is_seen_on) {
    OutputState *output = &part->state;
    const uint64_t now_ms = k32_time_ms();
    const int is_from_start = part->keeps_level;
    decide_output(output, now_ms);
    part->keeps_level = 0;
    if (part->written != wanted_level(part))
        return;
    if (!is_seen_on == !output->is_on) {
        part->is_confirmed = 1;
        return;
    }
    const OutputCommand change = {
        .seen = NOT_SEEN, .level = is_seen_on ? LEVEL_ON : LEVEL_OFF, .is_manual = 1, .is_observed = 1};
    const int is_taken = part->is_confirmed && !take_output_command(output, &change, now_ms);
    if (is_from_start && !is_taken && !output->max_on_ms) // the driver has restored it, so it returns
        start_wish(output, 1, REASON_RESTORED);
    output->is_from_start |= is_from_start && output->is_interlocked;
    if (is_taken)
        part->written = wanted_level(part);
    if (is_seen_on && !part->written)
        part->written = 100;
    output->update_at_ms = 0;
}

#endif
