// Switches the Device `heater` so that the Device `air` stays at a setpoint (docs/guide/first-pod.md).
// GET / returns the setpoint, and POST / with a body such as 21.5 changes it. Temperatures are in hundredths
// of a degree Celsius.
#define ROOM_BYTES 1024
#include "answer.h"
#include "request.h"

enum { HYSTERESIS = 50, LEAST_SETPOINT = 500, MOST_SETPOINT = 3500, INVALID = INT32_MIN };

static int32_t setpoint = 2000;
static char response[640];

static void log_text(const char *text) {
    k32_log(text, text_length(text));
}

// Parses a number such as -3.5 and removes it from `text`.
static int32_t take_degrees(Text *text) {
    int32_t sign = text->length && text->at[0] == '-' ? -1 : 1, value = 0, scale = 100, digits = 0;
    int is_fraction = 0;
    uint32_t used = sign < 0;
    for (; used < text->length; used++) {
        char c = text->at[used];
        if (c == '.' && !is_fraction) {
            is_fraction = 1;
        } else if (c < '0' || c > '9' || value > 100000) {
            break;
        } else {
            value = is_fraction ? value + (c - '0') * (scale /= 10) : value * 10 + (c - '0') * 100;
            digits++;
        }
    }
    text->at += used;
    text->length -= used;
    return digits ? sign * value : INVALID;
}

// Calls a Device's Service. Returns what follows `key` in the response, or nothing if there is no reading.
static Text call(const char *url, const char *action, const char *key) {
    const char *method = action[0] ? "POST" : "GET";
    uint32_t length = 0, key_length = text_length(key);
    if (k32_http_call(method, text_length(method), url, text_length(url), "", 0, action, text_length(action),
                      response, sizeof response, &length, 2000) == 200)
        for (uint32_t at = 0; at + key_length <= length; at++)
            if (text_is((Text){response + at, key_length}, key))
                return (Text){response + at + key_length, length - at - key_length};
    return (Text){response, 0};
}

// Without saved state, the default stays. After a read error the pod restarts, rather than heat to the
// default.
K32_EXPORT("k32_init") int32_t k32_init(void) {
    int32_t length = k32_state_load(&setpoint, sizeof setpoint);
    return length < 0 && length != K32_ERR_NOENT;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t now_ms) {
    (void)now_ms;
    Text reading = call("http://air/", "", "\"temperature_c\":");
    int32_t temperature = take_degrees(&reading);
    // The relay is asked each time, because its board may have restarted.
    Text state = call("http://heater/", "", "\"on\":");
    if (!state.length)
        return 0;
    int is_on = state.at[0] == 't';
    int wants_heat = temperature != INVALID && temperature < setpoint + (is_on ? HYSTERESIS : -HYSTERESIS);
    const char *action =
        wants_heat ? "{\"action\":\"set\",\"on\":true}" : "{\"action\":\"set\",\"on\":false}";
    // "On" is repeated, because the relay's max-on-s turns it off if this pod stops.
    if ((wants_heat || is_on) && call("http://heater/", action, "\"on\":").length && wants_heat != is_on)
        log_text(wants_heat               ? "heater on"
                 : temperature == INVALID ? "heater off: no temperature"
                                          : "heater off");
    return 0;
}

K32_EXPORT("k32_handle") int32_t k32_handle(uint32_t block, uint32_t length) {
    Request request = read_request(block, length);
    if (text_is(request.method, "POST")) {
        int32_t wanted = take_degrees(&request.body);
        if (wanted < LEAST_SETPOINT || wanted > MOST_SETPOINT || cut(&request.body, '\n').length) {
            answer_begin(400, "text/plain");
            answer_text("send a setpoint from 5 to 35, such as 21.5\n");
            return 400;
        }
        wanted = (wanted + 5) / 10 * 10;
        if (k32_state_save(&wanted, sizeof wanted) < 0) {
            answer_begin(503, "text/plain");
            answer_text("the setpoint cannot be saved now; try again in a few seconds\n");
            return 503;
        }
        setpoint = wanted;
    }
    answer_begin(200, "application/json");
    answer_text("{\"setpoint_c\":");
    answer_number(setpoint / 100);
    answer_text(".");
    answer_number(setpoint / 10 % 10);
    answer_text("}\n");
    return 200;
}
