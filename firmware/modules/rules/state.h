// The running program, the state of its rules and Devices, the buffers, and the text of log lines and
// commands.
#ifndef STATE_H
#define STATE_H

#include "answer.h"
#include "idle.h"
#include "json.h"
#include "literals.h"
#include "program.h"

#define NOINLINE __attribute__((noinline))

// What decides an output, in rising precedence. LEAVE keeps whatever somebody else has set.
enum { LEAVE, OFF, PLAIN, HOLD, TIMED, INTERLOCK, BLOCK };
// A timed command with another "on" below it. Its limit is extended, so that the output stays on in between.
enum { BRIDGED = 8 };

// `rule` counts from 1. It is 0 for none, or for one that was removed. `step` counts that rule's actions from
// 1, and gives the brightness and the fade. It is 0 for an "off" that must act at once.
typedef struct {
    uint8_t rule, step;
} Command;

// What is known about a Device, from its reports and from the commands that it has confirmed.
typedef struct {
    uint32_t poll_at_ms, read_at_ms, uptime_ds, manual_at_ms;
    // The low bits of its count of presses, of its "manual_at", and of the time of its first failure.
    uint16_t presses, manual_stamp, failing_since;
    // The "serial" of its last report, plus the commands of these rules that have advanced it since.
    uint16_t serial;
    // The low bits of k32_pod_serial before the last read that had readings, or 0.
    uint16_t pod_serial;
    uint8_t brightness, new_presses;
    // The last read gave a report of the driver, the level of its output, or no readings.
    uint8_t responds : 1, has_level : 1, is_failing : 1;
    // A Device that is failing stays available for a moment. One that is starting is not down.
    uint8_t was_tried : 1, was_read : 1, is_available : 1, is_starting : 1, is_down : 1;
    // `is_large`: its whole report exceeds `inbox`. `has_control`: the driver knows blocks, and tells manual
    // commands from those of rules.
    uint8_t has_events : 1, has_uptime : 1, has_presses : 1, is_large : 1, has_control : 1;
    uint8_t is_on : 1, is_manual : 1, is_blocked : 1;
    // `is_fading_out`: it counts as off, and is still lit.
    uint8_t can_fade : 1, is_fading_out : 1;
    // A `manual` rule has sent a command since the last read.
    uint8_t has_own_stamp : 1;
    // `has_serial`: the driver reports `serial`, so it takes every command.
    // `resumes`: a block has suspended its "on".
    uint8_t has_serial : 1, resumes : 1;
    // An output that waits for its interlock counts as on. It needs one grant, which is tried once for each
    // read.
    uint8_t needs_grant : 1, is_granted : 1;
    // The node keeps the report, and `pod_serial` is that of the Device instead of its driver's pod.
    uint8_t is_kept : 1;
} Observed;

// The last command for an output. A pending one is unconfirmed. `is_firm`: it has made the driver refuse
// manual commands. `was_outdated`: the driver has refused it, because somebody else's had come first.
typedef struct {
    uint32_t renew_at_ms;
    Command command;
    uint8_t mode;
    uint8_t is_pending : 1, has_failed : 1, is_firm : 1, was_outdated : 1;
    // The driver may have a block from these rules, or needs no release now, or has just failed to take one.
    uint8_t has_blocked : 1, is_released : 1, has_release_failed : 1;
} Sent;

// Where `when` stands. It is TIMING while `for` runs.
enum { WAITING, TIMING, DONE };
// The phase of a rule with `until` or `while`. It is UNSURE until one of its conditions has been true,
// GUARDED while `if` is false, and FAILED while its failsafe applies.
enum { UNSURE, IDLE, ACTIVE, GUARDED, FAILED };

// A bit for each action of a rule, and two such sets in one number.
#if MAX_DEVICES > 16
typedef uint32_t ActionBits;
typedef uint64_t ActionBitPairs;
#else
typedef uint16_t ActionBits;
typedef uint32_t ActionBitPairs;
#endif
enum { ACTION_BITS = 8 * sizeof(ActionBits) };

typedef struct __attribute__((packed, aligned(2))) {
    // When `for` began.
    uint32_t since_ms;
    // When the rule last fired, or when its present wait began. Before the milliseconds wrap, the time is
    // converted to seconds, and `is_old` is set. With `is_paused`, it is the time that a hold has run.
    union {
        uint32_t at_ms, at_s;
    };
    uint32_t fired;
    union {
        ActionBits progress; // of a sequence: the number of the action after the present wait, or 0
        ActionBits ended;    // with RULE_HOLDS: a bit for each limited run that somebody else has ended
        ActionBits repeated; // with RULE_SETS_STATE: a bit for each action whose output has lost its level
    };
    // `armed` has a bit for each alternative of `when` that has been false since it was last true.
    uint8_t armed, rank;
    uint8_t edge : 2, phase : 3, outcome : 2, was_evaluated : 1;
    // The latch is set from `when` to `until`, and lasts through faults. `is_started`: its time limits run.
    uint8_t is_latched : 1, is_started : 1, was_decided : 1, awaits_sensor : 1, is_old : 1;
    // `is_wanted`: its `when` is a state that is true, and so is its `if`. `is_paused`: its time limits
    // stand still, because its outputs are off.
    // `was_clear`: it has been known not to apply since the start or the last unknown condition.
    uint8_t is_wanted : 1, is_paused : 1, was_clear : 1;
} RuleState;

static _Alignas(4) char program_bytes[MAX_PROGRAM_BYTES];
static Program program;
static RuleState rules[MAX_RULES];
static Observed devices[MAX_DEVICES];
static Sent sent[MAX_DEVICES];
static int64_t values[MAX_READINGS];
// A bit for each reading whose output has confirmed an "on" since that reading was stored.
static uint32_t unread_levels;

enum { LINE_BYTES = 320, MAX_LOG_BYTES = 200 };
// Holds a request, an event, a report or a new program, one at a time. Only a request can reach into its end.
static _Alignas(4) char inbox[MAX_PROGRAM_BYTES + LINE_BYTES];
// The next line of the log, or part of a response. A command is built after its end, and removed again.
static char *const line = inbox + MAX_PROGRAM_BYTES;
static uint32_t line_length;
static uint8_t is_answering;

// The pod clock, which wraps after 49 days. No timer is longer than a week.
static uint32_t now_ms;

// The time until the nearest moment to come that `is_due` has been asked about. So compare all times with it.
static uint32_t nearest_ms;

NOINLINE static int is_due(uint32_t at_ms) {
    if (at_ms - now_ms - 1 < nearest_ms)
        nearest_ms = at_ms - now_ms;
    return (int32_t)(now_ms - at_ms) >= 0;
}

// Whether less than `length_ms` has passed since a time, which may be long ago.
static int is_within(uint32_t since_ms, uint32_t length_ms) {
    return now_ms - since_ms < length_ms && !is_due(since_ms + length_ms);
}

static const char *text(uint32_t number) {
    return text_in(&program, number);
}

static const char *device_name(uint32_t device) {
    return text(program.devices[device].name);
}

// A bit for each reading that is the level of an output.
NOINLINE static uint32_t levels_of(uint32_t device) {
    uint32_t found = 0;
    for (uint32_t i = 0; i < program.header.readings; i++)
        if (program.readings[i].kind == READING_LEVEL + device)
            found |= 1u << i;
    return found;
}

static Text whole(const char *string) {
    return (Text){string, text_length(string)};
}

// The end of an entry's name: ".OUTPUT", or "" for a whole Device.
NOINLINE static const char *output_suffix(uint32_t device) {
    const char *at = device_name(device);
    while (*at && *at != '.')
        at++;
    return at;
}

NOINLINE static void flush(void) {
    if (is_answering)
        k32_resp_write(line, line_length);
    else if (line_length)
        k32_log(line, line_length);
    line_length = 0;
}

NOINLINE static void put(const char *string) {
    while (*string && line_length < LINE_BYTES) {
        line[line_length++] = *string++;
        if (is_answering && line_length == LINE_BYTES)
            flush();
    }
}

NOINLINE static void put_number(const char *before, int64_t value) {
    char digits[21];
    digits[format_number(digits, value < 0 ? -value : value)] = 0;
    put(before);
    put(value < 0 ? "-" : "");
    put(digits);
}

NOINLINE static void put_thousandths(const char *before, int64_t value) {
    uint64_t magnitude = value < 0 ? -value : value;
    put(before);
    put_number(value < 0 ? "-" : "", magnitude / 1000);
    for (uint32_t rest = magnitude % 1000, unit = 100; rest; rest %= unit, unit /= 10)
        put_number(unit == 100 ? "." : "", rest / unit);
}

NOINLINE static void put_device(const char *before, uint32_t device) {
    put(before);
    put(device_name(device));
}

// `number` counts from 1. NONE stands for an interlock.
NOINLINE static void put_rule(uint32_t number) {
    if (!number || number == NONE)
        put(number ? FLASH("interlock") : FLASH("a removed rule"));
    else if (*text(program.rules[number - 1].name))
        put(text(program.rules[number - 1].name));
    else
        put_number(FLASH("rule "), number);
}

// A driver reads its members by splitting at commas.
NOINLINE static void put_rule_for_driver(uint32_t number) {
    enum { MAX_NAME_BYTES = 42 };
    const uint32_t start = line_length;
    put_rule(number);
    if (line_length > start + MAX_NAME_BYTES)
        line_length = start + MAX_NAME_BYTES;
    for (char *at = line + start; at < line + line_length; at++)
        if (*at == ',' || *at == '"' || *at == '\\')
            *at = ' ';
}

// The name of this rules file. It is in `literal`, so it is valid until the next FLASH.
NOINLINE static const char *file_name(void) {
    char *const name = (char *)literal;
    name[variable(FILE_VARIABLE, name, sizeof literal - 1)] = 0;
    return name;
}

static void begin_line(uint32_t index) {
    put_rule(index + 1);
    put(": ");
}

// Makes one of `count` ranks, which lie `stride` bytes apart, the highest. The others keep their order.
NOINLINE static void promote(uint8_t *first, uint32_t stride, uint32_t count, uint32_t index) {
    for (uint32_t i = 0; i < count; i++)
        first[i * stride] -= first[i * stride] > first[index * stride];
    first[index * stride] = UINT8_MAX;
}

// Moves entry `from[i] - 1` of a table to `i`, without a copy of the table. An entry without a source is
// cleared.
NOINLINE static void rearrange(void *table, uint32_t size, const uint8_t *from, uint32_t count) {
    char *const bytes = table;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t source = from[i];
        while (source && source <= i && from[source - 1]) // an earlier swap has moved it
            source = from[source - 1];
        for (uint32_t at = 0; source && at < size; at++) {
            char *const one = bytes + i * size + at, *const other = bytes + (source - 1) * size + at;
            const char byte = *one;
            *one = *other;
            *other = byte;
        }
    }
    for (uint32_t i = 0; i < count; i++)
        if (!from[i])
            __builtin_memset(bytes + i * size, 0, size);
}

// The position of `number` in `from`, counted from 1, or 0. NONE stays as it is.
NOINLINE static uint8_t successor(const uint8_t *from, uint32_t count, uint32_t number) {
    for (uint32_t i = 0; number && i < count; i++)
        if (from[i] == number)
            return i + 1;
    return number == NONE ? NONE : 0;
}

#endif
