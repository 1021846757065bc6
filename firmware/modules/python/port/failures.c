// Logs the exceptions of handlers: a traceback for the first of its kind, and a summary with a growing pause.
// A kubelet turns the summary into an Event.
#include "host_functions.h"
#include "port.h"

enum {
    KINDS = 8,
    MESSAGE_BYTES = 110,
    SHORTEST_PAUSE_S = 10,
    // Events expire after an hour, so the summary is repeated for a day.
    LONGEST_PAUSE_S = 1800,
    REMINDING_S = 86400,
    TRACEBACK_WORDS = 3, // file, line and function
};

MP_REGISTER_ROOT_POINTER(mp_obj_t last_failure);

static struct {
    uint32_t keys[KINDS], counts[KINDS];
    uint32_t kinds_seen, count, file, line;
    uint32_t failed_s, reported_s, pause_s;
    bool has_news;
} failures;

static uint32_t now_s(void) {
    return k32_time_ms() / 1000;
}

// Writes one line of limited length, and ends it between two UTF-8 characters.
static void write_brief(void *written, const char *text, size_t length) {
    size_t *count = written;
    for (size_t i = 0; i < length && *count != SIZE_MAX; i++) {
        if (++*count > MESSAGE_BYTES && (text[i] & 0xc0) != 0x80) {
            *count = SIZE_MAX;
        } else {
            mp_plat_print.print_strn(NULL, (uint8_t)text[i] < ' ' ? " " : text + i, 1);
        }
    }
}

void summarize_failures(void) {
    if (!MP_STATE_VM(last_failure)) {
        return;
    }
    const uint32_t now = now_s(), age = now - failures.failed_s;
    const uint32_t pause = failures.has_news ? failures.pause_s : LONGEST_PAUSE_S;
    if (now - failures.reported_s < pause || age > REMINDING_S) {
        return;
    }
    failures.reported_s = now;
    failures.pause_s = MIN(LONGEST_PAUSE_S, MAX(SHORTEST_PAUSE_S, 2 * failures.pause_s));
    failures.has_news = false;
    flush_log();
    size_t written = 0;
    const mp_print_t brief = {&written, write_brief};
    mp_printf(&mp_plat_print, HANDLER_FAILED_PREFIX "%q:%u: ", failures.file, failures.line);
    mp_obj_print_helper(&brief, MP_STATE_VM(last_failure), PRINT_EXC);
    mp_printf(&mp_plat_print, " (count %u, last %u s ago)\n", failures.count, age);
}

// Finds the innermost frame of the program's own code. The library has no line numbers, so its frames have 1.
static void locate(mp_obj_t exception) {
    size_t length, *entries;
    mp_obj_exception_get_traceback(exception, &length, &entries);
    failures.file = MP_QSTR___main__;
    failures.line = 0;
    for (size_t at = 0; at < length && failures.line <= 1; at += TRACEBACK_WORDS) {
        if (entries[at + 1] > failures.line) {
            failures.file = entries[at];
            failures.line = entries[at + 1];
        }
    }
}

void note_failure(mp_obj_t exception) {
    if (!MP_STATE_VM(last_failure)) {
        __builtin_memset(&failures, 0, sizeof failures);
    }
    MP_STATE_VM(last_failure) = exception;
    locate(exception);
    const uint32_t key = failures.line << 22 ^ failures.file << 11 ^ mp_obj_get_type(exception)->name;
    size_t kind = 0;
    while (kind < KINDS && failures.keys[kind] != key) {
        kind++;
    }
    if (kind == KINDS) {
        kind = failures.kinds_seen++ % KINDS;
        failures.keys[kind] = key;
        failures.counts[kind] = 0;
        failures.pause_s = MIN(failures.pause_s, SHORTEST_PAUSE_S);
    }
    failures.count = ++failures.counts[kind];
    failures.failed_s = now_s();
    failures.has_news = true;
    summarize_failures();
    if (failures.count == 1) {
        log_exception(exception);
    }
}
