// Reads and operates Devices through their Services. An event only prompts a read, so a lost, late or
// repeated event cannot give a wrong value.
#ifndef DEVICES_H
#define DEVICES_H

#include "state.h"

enum {
    TIMEOUT_MS = 2000,
    RETRY_MS = 1000,
    // A driver that does not respond, as during its restart, keeps its last readings for this long.
    MAX_SILENCE_MS = 3000,
    // Between reads of a Device. A button is read more often, and so is a Device whose events do not arrive.
    POLL_MS = 5000,
    BUTTON_POLL_MS = 2000,
    POLL_SPEEDUP = 8,
    // Presses that were not seen are replayed, unless they are too old or too many to be meant.
    MAX_PRESS_AGE_MS = 6000,
    MAX_PRESSES = 8,
    DEFAULT_RENEWAL_MS = 20000,
};

typedef struct {
    uint32_t poll_at_ms, renew_at_ms, read_at_ms, silent_since_ms;
    uint16_t presses;
    uint8_t new_presses, brightness;
    // A Device that has not been tried yet is neither available nor down.
    uint8_t was_tried : 1, is_available : 1, was_silent : 1, is_down : 1, has_events : 1, has_presses : 1;
    // A held output is renewed before its time limit ends. An owed "off" is repeated until it is confirmed.
    uint8_t is_on : 1, is_held : 1, owes_off : 1;
} DeviceState;

static DeviceState devices[MAX_DEVICES];
static int64_t values[MAX_READINGS];

static const char *device_name(uint32_t device) {
    return text(program.devices[device].name);
}

// Sends what follows `body_at` in `line` as a POST, or a GET if nothing does. Returns the HTTP status or an
// error. The response to a GET is in `inbox`, which a POST leaves as it is.
NOINLINE static int32_t call(uint32_t device, uint32_t body_at, uint32_t *response_length) {
    uint32_t url_at = line_length, body_length = url_at - body_at;
    put("http://");
    put(device_name(device));
    put("/");
    char unused;
    int32_t status =
        k32_http_call(body_length ? "POST" : "GET", body_length ? 4 : 3, line + url_at, line_length - url_at,
                      "", 0, line + body_at, body_length, body_length ? &unused : inbox,
                      body_length ? 1 : sizeof inbox, response_length, TIMEOUT_MS);
    line_length = body_at;
    return status == K32_ERR_TOOBIG && body_length ? k32_http_status() : status;
}

// Makes space for a command after the log line, and returns where its body starts.
static uint32_t begin_command(void) {
    if (line_length > MAX_LOG_BYTES)
        log_line();
    return line_length;
}

// Returns whether the driver has confirmed the command. A failure is added to the log line.
NOINLINE static int send_command(uint32_t device, uint32_t body_at) {
    uint32_t length;
    int32_t status = call(device, body_at, &length);
    devices[device].poll_at_ms = now_ms;
    if (status != 200) {
        put(line_length ? " (" : "(");
        put(device_name(device));
        put_number(status > 0 ? " failed with status " : " failed with error ", status);
        put(")");
    }
    return status == 200;
}

NOINLINE static int turn_off(uint32_t device) {
    DeviceState *state = &devices[device];
    uint32_t body_at = begin_command();
    put("{\"action\":\"set\",\"on\":false}");
    state->is_held = 0;
    state->owes_off = !send_command(device, body_at);
    state->is_on &= state->owes_off;
    state->renew_at_ms = now_ms + RETRY_MS;
    return !state->owes_off;
}

static int are_interlocked(uint32_t device, uint32_t other) {
    return other != device && program.devices[other].interlocks & program.devices[device].interlocks;
}

// Turns off what is interlocked with a Device, and returns whether all have confirmed it. Those that seem to
// be off get the command too, because they may have been turned on since they were read.
static int clear_interlocks(uint32_t device) {
    int is_clear = 1;
    for (uint32_t other = 0; other < program.header.devices; other++) {
        if (!are_interlocked(device, other))
            continue;
        if (devices[other].is_on || !devices[other].is_available) {
            put(" (interlock: ");
            put(device_name(other));
            put(devices[other].is_available ? " off)" : " is unavailable)");
        }
        is_clear &= devices[other].is_available && turn_off(other);
    }
    return is_clear;
}

// A held output gets a time limit, so that it turns off if the rules stop. Only a held "on" is repeated
// after a failure: any other could come too late.
NOINLINE static void turn_on(uint32_t device, uint32_t brightness, uint32_t limit_ms, int holds) {
    DeviceState *state = &devices[device];
    uint32_t lease_ms = program.devices[device].lease_s * 1000;
    state->is_held = holds;
    state->brightness = brightness;
    state->renew_at_ms = now_ms + POLL_MS;
    if (!clear_interlocks(device))
        return;
    uint32_t body_at = begin_command();
    put("{\"action\":\"set\",\"on\":true");
    if (brightness)
        put_number(",\"brightness_pct\":", brightness);
    if (holds ? lease_ms : limit_ms)
        put_thousandths(",\"for_s\":", holds ? lease_ms : limit_ms);
    put("}");
    if (send_command(device, body_at)) {
        state->is_on = 1, state->owes_off = 0;
        state->renew_at_ms = now_ms + (lease_ms ? lease_ms / 3 : DEFAULT_RENEWAL_MS);
    }
}

// A string becomes the number of the equal text in the program, and any other value NONE.
static int64_t text_number_of(Text value) {
    uint32_t number = 0;
    if (unwrap(&value, '"', '"'))
        for (const char *at = program.texts; at < program.end; at += text_length(at) + 1, number++)
            if (text_is(value, at))
                return number;
    return NONE;
}

// `readings` is empty if the Device is unavailable.
static void store_readings(uint32_t device, Text readings) {
    for (uint32_t i = 0; i < program.header.readings; i++) {
        const Reading *reading = &program.readings[i];
        if (reading->device != device)
            continue;
        Text value = member_of(readings, text(reading->name));
        values[i] = reading->kind == READING_HEALTH ? readings.length != 0
                    : !value.length                 ? NO_VALUE
                    : reading->kind == READING_TEXT ? text_number_of(value)
                                                    : thousandths_of(value);
    }
}

static void count_presses(DeviceState *state, int64_t count) {
    uint16_t presses = count / 1000, added = presses - state->presses;
    if (count != NO_VALUE && state->has_presses && added <= MAX_PRESSES &&
        now_ms - state->read_at_ms <= MAX_PRESS_AGE_MS && state->new_presses < MAX_PRESSES)
        state->new_presses += added;
    state->presses = presses;
    state->has_presses = count != NO_VALUE;
    state->read_at_ms = now_ms;
}

// Somebody else has turned a Device on. As with a rule, the last one wins.
static void enforce_interlocks(uint32_t device) {
    for (uint32_t other = 0; other < program.header.devices; other++)
        if (are_interlocked(device, other) && (devices[other].is_on || devices[other].is_held)) {
            put("interlock: ");
            put(device_name(device));
            put(" was turned on: ");
            put(device_name(other));
            put(" off");
            turn_off(other);
            log_line();
        }
}

static void log_availability(uint32_t device, int32_t status) {
    DeviceState *state = &devices[device];
    if (state->is_down != state->is_available)
        return;
    state->is_down = !state->is_available;
    put(device_name(device));
    if (state->is_available)
        put(" is available");
    else
        put_number(status > 0 ? " is unavailable: no reading, status " : " is unavailable: error ", status);
    log_line();
}

// The "readings" of the report in `inbox`, or the empty text if it has none.
static Text readings_in(int32_t status, uint32_t length) {
    Text body = {inbox, status == 200 ? length : 0}, report = cut_json(&body, 0);
    return text_is(member_of(report, "ok"), "true") ? member_of(report, "readings") : (Text){"", 0};
}

// Reads the present state first, so that a lost event cannot reverse it.
static void toggle(uint32_t device, uint32_t limit_ms) {
    uint32_t length = 0;
    int32_t status = call(device, begin_command(), &length);
    Text on = member_of(readings_in(status, length), "on");
    if (text_is(on, "true"))
        turn_off(device);
    else if (text_is(on, "false"))
        turn_on(device, 0, limit_ms, 0);
    else
        put(" (skipped: it is unavailable)");
}

NOINLINE static void poll(uint32_t device) {
    DeviceState *state = &devices[device];
    uint32_t was_reached = state->is_available && !state->was_silent;
    uint32_t length = 0, start_ms = now_ms = k32_time_ms();
    int32_t status = call(device, line_length, &length);
    now_ms = k32_time_ms();
    if (!state->was_silent)
        state->silent_since_ms = start_ms;
    state->was_silent = status < 0 && !state->is_down && now_ms - state->silent_since_ms < MAX_SILENCE_MS;
    state->poll_at_ms = now_ms + (state->was_silent ? RETRY_MS / 4 : RETRY_MS);
    if (state->was_silent)
        return;
    Text readings = readings_in(status, length);
    store_readings(device, readings);
    if (!was_reached) // its driver may have restarted
        state->renew_at_ms = now_ms;
    state->was_tried = 1;
    state->is_available = readings.length != 0;
    log_availability(device, status);
    if (!state->is_available) {
        // Calls block the other rules, so a Device that times out gets at most a tenth of the time.
        state->poll_at_ms += 9 * (now_ms - start_ms);
        return;
    }
    count_presses(state, thousandths_of(member_of(readings, "presses")));
    state->poll_at_ms =
        now_ms + (state->has_presses ? BUTTON_POLL_MS : POLL_MS) / (state->has_events ? 1 : POLL_SPEEDUP);
    int was_on = state->is_on;
    state->is_on = text_is(member_of(readings, "on"), "true");
    if (state->is_on && !was_on)
        enforce_interlocks(device);
}

// Repeats an owed "off", or renews a held "on".
static void reconcile(uint32_t device) {
    DeviceState *state = &devices[device];
    if (!state->is_available || state->was_silent || !is_due(state->renew_at_ms))
        return;
    if (state->is_held || state->owes_off) {
        if (state->is_on != state->is_held) {
            put(device_name(device));
            put(state->is_held ? " on again: a rule holds it" : " off: repeating the command");
        }
        if (state->is_held)
            turn_on(device, state->brightness, 0, 1);
        else
            turn_off(device);
        log_line();
    }
}

#endif
