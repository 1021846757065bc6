// Reads the project's content, which host/kube32/page/module.py appends to this module as a passive data
// segment. A board keeps that segment in flash, so it takes none of the pod's memory.
#ifndef CONTENT_H
#define CONTENT_H

#include "../rules/json.h"
#include "answer.h"

// Small pieces keep the node's buffer for the response small.
enum { PIECE_BYTES = 1024 };

typedef struct {
    uint32_t at, length;
} Span;

// It is followed by the names of the Devices, the name of the rules' Service, two Sources for each series, a
// Source for each named output, whose `reading` is its path, and the `shown` Sources of privacy.h. The second
// Source of a series has the reading that tells whether its light is on, if it is a brightness.
typedef struct {
    uint32_t version, is_public, devices, has_rules, series, outputs, shown, rules_id, hidden_rules[2];
    Span html, project, legend;
} Header;

typedef struct {
    uint32_t device;
    char reading[NAME_BYTES];
} Source;

static Header content;
// Holds the request, and then each response of a Device or the rules.
static _Alignas(uint64_t) char buffer[BUFFER_BYTES];

// C has no memory.init, so module.py puts it in the place of this memory.copy.
__attribute__((noinline, weak)) void read_content(void *into, uint32_t at, uint32_t length) {
    __builtin_memcpy(into, (const void *)(uintptr_t)at, length);
}

// The peers are the Devices, and then the rules.
static void read_peer_name(char into[NAME_BYTES], uint32_t peer) {
    read_content(into, sizeof(Header) + peer * NAME_BYTES, NAME_BYTES);
}

static uint32_t output_source(uint32_t output) {
    return 2 * content.series + output;
}

static uint32_t source_at(uint32_t index) {
    return sizeof(Header) + (content.devices + 1) * NAME_BYTES + index * sizeof(Source);
}

static void read_source(Source *into, uint32_t index) {
    read_content(into, source_at(index), sizeof(Source));
}

static void answer_content(Span span) {
    for (uint32_t sent = 0; sent < span.length; sent += PIECE_BYTES) {
        const uint32_t left = span.length - sent;
        const uint32_t length = left < PIECE_BYTES ? left : PIECE_BYTES;
        read_content(buffer, span.at + sent, length);
        if (k32_resp_write(buffer, length) < 0)
            return;
    }
}

static uint32_t now_s(void) {
    return k32_time_ms() / 1000;
}

static void log_line(const char *text) {
    k32_log(text, text_length(text));
}

#endif
