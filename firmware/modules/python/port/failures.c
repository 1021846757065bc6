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
    uint32_t kinds_seen, count;
    uint32_t failed_s, reported_s, pause_s;
    bool has_news;
} failures;

typedef struct {
    uint32_t file, line;
} Place;

typedef struct {
    const mp_print_t *print;
    size_t count;
} Brief;

static uint32_t now_s(void) {
    return k32_time_ms() / 1000;
}

// Writes one line of limited length, and ends it between two UTF-8 characters.
static void write_brief(void *data, const char *text, size_t length) {
    Brief *brief = data;
    size_t *count = &brief->count;
    for (size_t i = 0; i < length && *count != SIZE_MAX; i++) {
        if (++*count > MESSAGE_BYTES && (text[i] & 0xc0) != 0x80) {
            *count = SIZE_MAX;
        } else {
            brief->print->print_strn(brief->print->data, (uint8_t)text[i] < ' ' ? " " : text + i, 1);
        }
    }
}

// Finds the innermost frame of the program's own code. The library has no line numbers, so its frames have 1.
static __attribute__((noinline)) Place locate(mp_obj_t exception) {
    size_t length, *entries;
    mp_obj_exception_get_traceback(exception, &length, &entries);
    Place place = {MP_QSTR___main__, 0};
    for (size_t at = 0; at < length && place.line <= 1; at += TRACEBACK_WORDS) {
        if (entries[at + 1] > place.line) {
            place.file = entries[at];
            place.line = entries[at + 1];
        }
    }
    return place;
}

void print_briefly(const mp_print_t *print, mp_obj_t exception) {
    const Place place = locate(exception);
    mp_printf(print, "%q:%u: ", place.file, place.line);
    Brief brief = {print, 0};
    mp_obj_print_helper(&(mp_print_t){&brief, write_brief}, exception, PRINT_EXC);
}

__attribute__((noinline)) int32_t summary_left_ms(void) {
    if (!MP_STATE_VM(last_failure) || now_s() - failures.failed_s > REMINDING_S) {
        return LONGEST_REST_MS;
    }
    const uint32_t pause_s = failures.has_news ? failures.pause_s : LONGEST_PAUSE_S;
    const int64_t left_ms = 1000ll * (failures.reported_s + pause_s) - k32_time_ms();
    return MAX(left_ms, 0);
}

void summarize_failures(void) {
    if (summary_left_ms()) {
        return;
    }
    const uint32_t now = now_s(), age = now - failures.failed_s;
    failures.reported_s = now;
    failures.pause_s = MIN(LONGEST_PAUSE_S, MAX(SHORTEST_PAUSE_S, 2 * failures.pause_s));
    failures.has_news = false;
    flush_log();
    mp_print_str(&mp_plat_print, HANDLER_FAILED_PREFIX);
    print_briefly(&mp_plat_print, MP_STATE_VM(last_failure));
    mp_printf(&mp_plat_print, " (count %u, last %u s ago)\n", failures.count, age);
}

void note_failure(mp_obj_t exception) {
    if (!MP_STATE_VM(last_failure)) {
        __builtin_memset(&failures, 0, sizeof failures);
    }
    MP_STATE_VM(last_failure) = exception;
    const Place place = locate(exception);
    const uint32_t key = place.line << 22 ^ place.file << 11 ^ mp_obj_get_type(exception)->name;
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
    if (has_interacted) { // a failure in the background leaves the picture as it is
        show_crash(exception);
    }
}
