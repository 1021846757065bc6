// Calls the project's Devices and rules. No part of a URL comes from a request.
#ifndef PEERS_H
#define PEERS_H

#include "content.h"
#include "idle.h"

enum { TIMEOUT_MS = 2000, RETRY_S = 8, MAX_COMMAND_BYTES = 1024 };

static uint32_t retry_at_s[MAX_DEVICES + 1], last_retry_at_s;
// The body of the last response, in `buffer`.
static Text response;

// Sends a POST, or a GET if the body is empty. Returns the HTTP status or an error.
static int32_t call(uint32_t peer, const char *path, Text body) {
    static const char type[] = "Content-Type: application/json\r\n";
    char url[sizeof "http://" + 2 * NAME_BYTES];
    __builtin_memcpy(url, "http://", sizeof "http://");
    read_peer_name(url + sizeof "http://" - 1, peer);
    uint32_t length = text_length(url);
    while (*path)
        url[length++] = *path++;
    const char *method = body.length ? "POST" : "GET";
    response = (Text){buffer, 0};
    const int32_t status =
        k32_http_call(method, text_length(method), url, length, type, body.length ? sizeof type - 1 : 0,
                      body.at, body.length, buffer, sizeof buffer, &response.length, TIMEOUT_MS);
    if (status < 0)
        response.length = 0;
    return status;
}

// Peers that time out are retried in turn, one every RETRY_S, so that the others stay current.
static int32_t fetch(uint32_t peer, const char *path) {
    const int64_t start_ms = k32_time_ms();
    response.length = 0;
    if (start_ms / 1000 < retry_at_s[peer])
        return K32_ERR_TIMEOUT;
    const int32_t status = call(peer, path, (Text){"", 0});
    if (status != 200 && k32_time_ms() - start_ms >= TIMEOUT_MS / 2) {
        const uint32_t now = now_s();
        last_retry_at_s = (last_retry_at_s > now ? last_retry_at_s : now) + RETRY_S;
        retry_at_s[peer] = last_retry_at_s;
    }
    return status;
}

// A number that changes whenever the Device's report does, or 0 if its driver does not run on this node. This
// overwrites `buffer`.
static int32_t serial_of_driver(uint32_t device) {
    static const char suffix[] = "-driver";
    read_peer_name(buffer, device);
    const uint32_t length = text_length(buffer);
    __builtin_memcpy(buffer + length, suffix, sizeof suffix);
    const int32_t serial = skips_ticks() ? k32_pod_serial(buffer, length + sizeof suffix - 1) : 0;
    return serial > 0 ? serial : 0;
}

// The response is empty if there is no such output.
static void fetch_output(uint32_t output) {
    response.length = 0;
    if (output >= content.outputs)
        return;
    Source source;
    read_source(&source, output_source(output));
    fetch(source.device, source.reading);
}

// Returns `content.devices` if the project has no such Device.
static uint32_t device_named(Text name) {
    char known[NAME_BYTES];
    uint32_t device = 0;
    for (; device < content.devices; device++) {
        read_peer_name(known, device);
        if (text_is(name, known))
            break;
    }
    return device;
}

// A command with the member "rule" could release a block. Drivers parse JSON in different ways, so this
// refuses that string except as the last value, and every escape that could spell it.
static int is_manual_command(Text body) {
    enum { WORD_BYTES = sizeof "\"rule\"" - 1 };
    if (!body.length || body.length > MAX_COMMAND_BYTES)
        return 0;
    int is_escaped = 0;
    for (Text rest = body; rest.length; rest.at++, rest.length--) {
        const char character = *rest.at;
        if ((uint8_t)character < ' ' || (is_escaped && character != '"' && character != '\\'))
            return 0;
        is_escaped = !is_escaped && character == '\\';
        const int has_word = rest.length >= WORD_BYTES && text_is((Text){rest.at, WORD_BYTES}, "\"rule\"");
        if (has_word && !text_is(rest, "\"rule\"}"))
            return 0;
    }
    return 1;
}

#endif
