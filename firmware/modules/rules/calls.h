// Calls a Device through its Service.
#ifndef CALLS_H
#define CALLS_H

#include "state.h"

enum { TIMEOUT_MS = 2000, RETRY_MS = 1000, POLL_MS = 5000 };

// Sends a POST, or a GET if the body is empty. Returns the HTTP status or an error. The response to a GET is
// in `inbox`, which a POST leaves as it is.
NOINLINE static int32_t call(uint32_t device, const char *body, uint32_t length, uint32_t *response_length) {
    const uint32_t url_at = line_length;
    put_device(FLASH("http://"), device);
    const char *output = output_suffix(device);
    line_length -= text_length(output);
    put(*output ? FLASH("/outputs/") : "/");
    put(output + (*output != 0));
    char unused;
    int32_t status = k32_http_call(length ? FLASH("POST") : "GET", length ? 4 : 3, line + url_at,
                                   line_length - url_at, "", 0, body, length, length ? &unused : inbox,
                                   length ? 1 : MAX_PROGRAM_BYTES, response_length, TIMEOUT_MS);
    line_length = url_at;
    if (length) {
        devices[device].poll_at_ms = now_ms;
        devices[device].pod_serial = 0;
    }
    return status == K32_ERR_TOOBIG && length ? k32_http_status() : status;
}

NOINLINE static void add_to_url(uint32_t *length, const char *part) {
    while (*part && *part != '.' && *length < MAX_PROGRAM_BYTES)
        inbox[(*length)++] = *part++;
}

// Like `call`, for a GET. If the report is too large, it asks for only the readings that the rules use.
static int32_t fetch_report(uint32_t device, uint32_t *response_length) {
    if (!devices[device].is_large) {
        const int32_t status = call(device, "", 0, response_length);
        if (status != K32_ERR_TOOBIG || *output_suffix(device))
            return status;
    }
    uint32_t length = 0;
    add_to_url(&length, FLASH("http://"));
    add_to_url(&length, device_name(device));
    add_to_url(&length, FLASH("/?only=on,brightness_pct,presses"));
    for (uint32_t i = 0; i < program.header.readings; i++)
        if (program.readings[i].device == device) {
            add_to_url(&length, ",");
            add_to_url(&length, text(program.readings[i].name));
        }
    const int32_t status = k32_http_call("GET", 3, inbox, length, "", 0, "", 0, inbox, MAX_PROGRAM_BYTES,
                                         response_length, TIMEOUT_MS);
    devices[device].is_large = status == 200;
    return status;
}

// Makes space for a call after the log line, and returns where its body starts.
static uint32_t begin_command(void) {
    if (line_length > MAX_LOG_BYTES)
        flush();
    return line_length;
}

// Sends what follows `body_at` in `line`, and removes it.
NOINLINE static int32_t send_command(uint32_t device, uint32_t body_at) {
    uint32_t length;
    const int32_t status = call(device, line + body_at, line_length - body_at, &length);
    line_length = body_at;
    return status;
}

// Begins the body of a command for an output. The log line must be empty.
NOINLINE static void begin_action(const char *name) {
    put("{\"action\":\"");
    put(name);
    put("\"");
}

NOINLINE static void put_rule_member(uint32_t rule) {
    put(FLASH(",\"rule\":\""));
    put_rule_for_driver(rule);
    put("\"");
}

// A driver that reports no `serial` may refuse this member, and the next.
NOINLINE static void put_file_member(uint32_t device) {
    if (!devices[device].has_serial)
        return;
    put(FLASH(",\"file\":\""));
    put(file_name());
    put("\"");
}

NOINLINE static void put_serial(uint32_t device) {
    if (devices[device].has_serial)
        put_number(FLASH(",\"seen\":"), devices[device].serial);
}

// Sends the command. Returns the HTTP status or an error.
NOINLINE static int32_t end_action(uint32_t device) {
    put("}");
    return send_command(device, 0);
}

NOINLINE static void put_failure(uint32_t device, int32_t status) {
    if (status == 200)
        return;
    put_device(" (", device);
    put_number(status > 0 ? FLASH(" failed with status ") : FLASH(" failed with error "), status);
    put(")");
}

#endif
