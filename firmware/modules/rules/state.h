// The running program, the buffers, and the text of log lines and commands.
#ifndef STATE_H
#define STATE_H

#include "answer.h"
#include "json.h"
#include "program.h"

#define NOINLINE __attribute__((noinline))

static _Alignas(4) char program_bytes[MAX_PROGRAM_BYTES];
static Program program;
// Holds a request, an event, a report or a new program, one at a time.
static _Alignas(4) char inbox[MAX_PROGRAM_BYTES + 256];

// The pod clock, which wraps after 49 days. No timer is longer than a week.
static uint32_t now_ms;

static int is_due(uint32_t at_ms) {
    return (int32_t)(now_ms - at_ms) >= 0;
}

static const char *text(uint32_t number) {
    return text_in(&program, number);
}

static Text whole(const char *string) {
    return (Text){string, text_length(string)};
}

// The next line of the log. A command's URL and body are built after its end, and removed again.
static char line[416];
static uint32_t line_length;
enum { MAX_LOG_BYTES = 200 };

NOINLINE static void put(const char *string) {
    while (*string && line_length < sizeof line)
        line[line_length++] = *string++;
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

NOINLINE static void log_line(void) {
    if (line_length)
        k32_log(line, line_length);
    line_length = 0;
}

#endif
