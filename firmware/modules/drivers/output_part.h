// Connects output_logic.h to a user's function that sets the level, in C or in Python. Unlike a built-in
// driver's pin, its part can fail, refuse a command or change by itself.
#ifndef OUTPUT_PART_H
#define OUTPUT_PART_H

#include "output_logic.h"
#include "pin_levels.h"

enum { WRITE_DONE, WRITE_FAILED, WRITE_REFUSED };

// The including file defines these four functions.
// Sets the level, from 0 to 100. After WRITE_REFUSED, the part is as it was.
static uint32_t write_level(uint32_t percent);
// Waits until write_level may use the bus. It may return 0 instead if the part already has the level.
static int claim_bus(int is_repetition);
// Returns whether it must be called again soon.
static int publish_output(void);
// Memory for the saved state, until the next call of another function.
static char *state_buffer(uint32_t bytes);

enum { UNKNOWN_LEVEL = 255, SOON_MS = 50, REPORT_MS = 30000 };

// The driver may have a saved state of its own. The output's number follows that, and this mark.
static const char trailer_mark[4] = {0, 'o', 'u', 't'};
enum { TRAILER_BYTES = sizeof trailer_mark + 1 };

static struct {
    // The pins that "on" has changed, by their level while the output is off.
    uint64_t idle_low, idle_high;
    uint8_t written, result, is_commanded, has_timers, cannot_save;
    // Whether a reading has shown the level since it was changed.
    uint8_t is_confirmed;
} part;

// What a failed "on" returns to.
static struct {
    uint64_t off_at_ms, manual_at_ms;
    uint8_t is_on, brightness, control;
} before_command;

static uint32_t wanted_level(void) {
    return !is_on ? 0 : IS_DIMMABLE ? brightness : 100;
}

// Loads the saved state. Returns the length of the driver's own part, or an error.
NOINLINE static int32_t load_state(char **loaded, uint32_t *number) {
    char first;
    int32_t length = k32_state_load(&first, 1);
    char *state = *loaded = state_buffer((length > 0 ? length : 0) + TRAILER_BYTES);
    if (length > 0)
        length = k32_state_load(state, length);
    *number = NO_STATE;
    if (length < TRAILER_BYTES)
        return length == K32_ERR_NOENT ? 0 : length;
    for (uint32_t i = 0; i < sizeof trailer_mark; i++)
        if (state[length - TRAILER_BYTES + i] != trailer_mark[i])
            return length;
    *number = (uint8_t)state[length - 1];
    return length - TRAILER_BYTES;
}

static int32_t save_state(void) {
    char *state;
    uint32_t saved;
    const int32_t length = load_state(&state, &saved);
    if (length < 0)
        return length;
    __builtin_memcpy(state + length, trailer_mark, sizeof trailer_mark);
    state[length + sizeof trailer_mark] = state_to_save();
    return k32_state_save(state, length + (restores ? TRAILER_BYTES : 0));
}

// Call it after start_state. The first update then writes the level, because a part on a bus outlives its
// driver.
static void start_part(void) {
    char first, *state;
    part.written = UNKNOWN_LEVEL;
    part.has_timers = variable("DEVICE_ABI", &first, 1); // older nodes would trap
    uint32_t saved = NO_STATE;
    if ((restores || part.has_timers) && load_state(&state, &saved) < 0 && restores)
        is_on = 0; // `initial` could be the wrong state
    restore_state(saved);
}

// The node then ends a time limit even if this pod no longer runs. A time of 0 cancels that.
NOINLINE static void set_timers(uint32_t ms) {
    for (uint32_t pin = 0; pin < 64 && part.has_timers; pin++)
        if ((part.idle_low | part.idle_high) >> pin & 1)
            k32_gpio_timeout(pin, part.idle_high >> pin & 1, ms);
}

static void undo_command(void) {
    off_at_ms = before_command.off_at_ms;
    manual_at_ms = before_command.manual_at_ms;
    is_on = before_command.is_on;
    brightness = before_command.brightness;
    control = before_command.control;
}

static void write_part(uint32_t level) {
    const uint32_t previous = part.written;
    const PinLevels pins = pin_levels;
    part.written = UNKNOWN_LEVEL;
    part.is_confirmed &= level == previous;
    part.result = write_level(level);
    if (part.result == WRITE_DONE)
        part.written = level;
    else if (part.result == WRITE_REFUSED && level)
        part.written = previous;
    if (level && (!previous || !(part.idle_low | part.idle_high))) {
        part.idle_low = ~pins.not_low & pin_levels.not_low;
        part.idle_high = pins.high & ~pin_levels.high;
    }
}

// A failed "off" is repeated. A failed "on" is undone, because it would otherwise come later than its cause.
static uint32_t carry_out(uint64_t now_ms) {
    const uint32_t level = wanted_level(), is_commanded = part.is_commanded;
    part.is_commanded = 0;
    update_at_ms = now_ms + FAILURE_RETRY_MS; // in case that Python raises an exception
    if ((is_commanded || level != part.written) && claim_bus(level == part.written)) {
        if (off_at_ms && !part.written) // the wait must not shorten a pulse
            off_at_ms += k32_time_ms() - now_ms;
        write_part(level);
    }
    const int is_undone = is_commanded && level && part.result != WRITE_DONE;
    if (is_undone)
        undo_command();
    const int32_t left_ms = off_at_ms ? off_at_ms - k32_time_ms() : 0;
    const int is_overdue = is_on ? off_at_ms && left_ms <= 0 : part.written != 0;
    set_timers(is_overdue ? 1 : left_ms);
    if (is_unsaved) {
        const int32_t error = save_state();
        is_unsaved = error < 0;
        part.cannot_save = is_unsaved && error != K32_ERR_AGAIN; // the node limits how often it writes
    }
    if (publish_output() || is_undone)
        return SOON_MS;
    return part.written != level || is_unsaved ? FAILURE_RETRY_MS : REPORT_MS;
}

// Returns why the command is refused, or 0. Then `part.result` tells whether the part has taken it.
static const char *command_part(const Text *members) {
    before_command.off_at_ms = off_at_ms;
    before_command.manual_at_ms = manual_at_ms;
    before_command.is_on = is_on;
    before_command.brightness = brightness;
    before_command.control = control;
    const char *refusal = take_command(members);
    if (refusal)
        return refusal;
    part.is_commanded = !text_is(members[MEMBER_ACTION], "\"release\"");
    part.result = WRITE_DONE;
    finish_command();
    return 0;
}

// Takes the level that the part itself reports. A change, as by its own button, counts as a manual command,
// so max-on-s and a block apply to it. A part that ignores an "off" gets it again.
NOINLINE static void observe_output(int is_seen_on) {
    expire(k32_time_ms());
    if (part.written != wanted_level())
        return;
    if (!is_seen_on == !is_on) {
        part.is_confirmed = 1;
        return;
    }
    Text toggle[MEMBER_COUNT] = {{"\"toggle\"", 8}};
    if (part.is_confirmed && !take_command(toggle))
        part.written = wanted_level();
    else if (is_seen_on)
        part.written = 100;
    update_at_ms = 0;
}

#endif
