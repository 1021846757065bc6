// What all Device drivers share: settings, the HTTP API and events (docs/guide/devices.md).
#ifndef DRIVER_H
#define DRIVER_H

#define ROOM_BYTES 0
#include "answer.h"
#include "request.h"

#if defined(HAS_OUTPUT) || defined(OUTPUT_NAMES) || defined(OUTPUT_ENTITIES)
#define HAS_ANY_OUTPUT
#endif

// A driver defines these, k32_init, and a k32_tick that measures and then calls publish().
static void put_readings(void);
// Writes the members of GET /describe, "readings" first. If they are constant, define DESCRIPTION instead.
// A built-in driver gets it from the contract, with a macro SETTING_NAME for the arguments of each setting.
static void put_description(void);
// Handles the JSON body of a POST. Returns why it is refused, or 0. publish() overwrites the body.
#ifndef HAS_CONTROL // a built-in output has only act_on_output
static const char *act(Text body);
#endif
#ifdef HAS_ANY_OUTPUT
// The headers that own_driver.h includes define these.
#define HAS_CONTROL
static void start_output(void), put_output_state(void), put_all_readings(void), put_whole_description(void);
static const char *output_failure(void);
// Responds if the path is that of one output, and returns whether it is.
static int serve_output(const Request *request);
#define DEVICE_FAILURE (output_failure() ? output_failure() : failure)
#else
#define put_all_readings put_calibrated_readings
#define put_whole_description put_calibrated_description
#define DEVICE_FAILURE failure
#endif
#ifdef HAS_CONTROL
// Writes further members of a response, each after a comma. Events have no space for them.
static void put_control(void);
// As `act`. For a command to an output it may set the status, which then does not depend on the sensors.
static const char *act_on_output(Text body, int32_t *status);
// Brings the outputs up to date with their guards. It overwrites `out`.
static void refresh_outputs(void);
#define ACT act_on_output
#else
#define ACT(body, status) act(body)
#endif
#ifdef HAS_LIVE_READINGS
// Writes the present values of readings that lag. Rules prefer them.
static void put_live_readings(void);
#endif

// Gives a variable the same address in all drivers, which keeps their differences small in the firmware
// image. WebAssembly has no read-only memory.
#define COMMON __attribute__((used, section(".rodata.common")))

// The failure of a driver that is still starting. It does not make the Device Unhealthy.
static const char no_reading[] = "no reading yet";
// Why there is no reading; 0 if there is one.
COMMON static const char *failure = no_reading;
COMMON static uint64_t read_at_ms;
// Holds each request, and then the text that replaces it.
#ifdef CONTRACT_ACTIONS
// A built-in driver takes the memory after its stack and data. This size is enough for the longest names of a
// Device, a driver and a node, with four calibrated readings.
extern char out[1024] __asm__("__heap_base");
#else
#ifndef BUFFER_BYTES
#define BUFFER_BYTES 2048
#endif
static char out[BUFFER_BYTES];
#endif
COMMON static uint32_t out_length;

#define NOINLINE __attribute__((noinline, unused))

#if defined(CONTRACT_ACTIONS) && !defined(HAS_LIVE_READINGS)
#include "idle.h"

// When a built-in driver next needs a tick.
COMMON static uint64_t work_at_ms;

// Tells that to the node. A time that has passed skips no tick.
NOINLINE static void rest_until(uint64_t at_ms) {
    enum { LONGEST_REST_MS = 3600000 };
    const uint64_t now_ms = k32_time_ms();
    work_at_ms = at_ms;
    idle_until(at_ms < now_ms ? now_ms : at_ms - now_ms > LONGEST_REST_MS ? now_ms + LONGEST_REST_MS : at_ms);
}
#else
#define rest_until(at_ms) (void)0
#endif
#ifndef REST_AFTER_REQUEST
// A GET changes nothing, and its readings last until the next call.
#define REST_AFTER_REQUEST(is_get) rest_until(is_get ? work_at_ms : 0)
#endif

NOINLINE static void put(const char *text) {
    while (*text && out_length < sizeof out)
        out[out_length++] = *text++;
}

NOINLINE static void put_text(Text text) {
    while (text.length-- && out_length < sizeof out)
        out[out_length++] = *text.at++;
}

NOINLINE static void put_number(const char *before, uint64_t value) {
    char digits[21];
    digits[format_number(digits, value)] = 0;
    put(before);
    put(digits);
}

// With two decimals.
NOINLINE static void put_decimal(const char *before, float value) {
    uint32_t hundredths = (uint32_t)(__builtin_fabsf(value) * 100 + 0.5f);
    put(before);
    put_number(value < 0 ? "-" : "", hundredths / 100);
    put_number(hundredths % 100 < 10 ? ".0" : ".", hundredths % 100);
}

// A number of thousandths as a decimal without trailing zeros.
NOINLINE static void put_thousandths(const char *before, int64_t value) {
    uint64_t amount = value < 0 ? -value : value;
    put(before);
    put_number(value < 0 ? "-" : "", amount / 1000);
    const char *point = ".";
    for (uint32_t rest = amount % 1000; rest; rest = rest % 100 * 10, point = "")
        put_number(point, rest / 100);
}

// Rounds a value within +-1e15.
NOINLINE static int64_t thousandths(double value) {
    return (int64_t)__builtin_floor(value * 1000 + 0.5);
}

// The value of a JSON number, or NaN.
NOINLINE static double real_of(Text text) {
    double value = 0, scale = 1;
    uint32_t exponent = 0, has_digit = 0, is_shrinking = 0;
    enum { WHOLE, FRACTION, EXPONENT } part = WHOLE;
    for (uint32_t i = 0; i < text.length; i++) {
        const uint32_t character = text.at[i], digit = character - '0';
        if (digit <= 9 && part == EXPONENT)
            exponent = exponent < 1000 ? exponent * 10 + digit : exponent;
        else if (digit <= 9)
            value = value * 10 + digit, scale *= part == FRACTION ? 10 : 1;
        else if (character == '-' && !i)
            scale = -1;
        else if (character == '.' && has_digit && part == WHOLE)
            part = FRACTION;
        else if ((character | 32) == 'e' && has_digit && part != EXPONENT)
            part = EXPONENT;
        else if ((character == '-' || character == '+') && i && (text.at[i - 1] | 32) == 'e')
            is_shrinking = character == '-';
        else
            return __builtin_nan("");
        has_digit = digit <= 9;
    }
    while (exponent--)
        value = is_shrinking ? value / 10 : value * 10;
    return has_digit ? value / scale : __builtin_nan("");
}

// The variables hold DNS names, which need no escapes.
NOINLINE static void put_variable(const char *before, const char *name) {
    put(before);
    out_length += variable(name, out + out_length, sizeof out - out_length);
}

// The bus, address and pins, if the node provides them.
NOINLINE static void put_wiring(const char *before) {
    uint32_t start = out_length;
    put_variable(before, "DEVICE_WIRING");
    if (out_length == start + text_length(before))
        out_length = start;
}

// Whether a setting was invalid. k32_init returns it, which fails the start.
COMMON static int32_t is_misconfigured;

NOINLINE static uint32_t refuse_setting(void) {
    k32_log(out, out_length);
    is_misconfigured = 1;
    return 0;
}

// The index of a variable's value among `choices`, such as "up|down|none". The first is the default.
NOINLINE static uint32_t choice_setting(const char *name, const char *choices) {
    char value[16];
    value[variable(name, value, sizeof value - 1)] = 0;
    Text rest = {choices, text_length(choices)};
    for (uint32_t index = 0; rest.length; index++)
        if (!value[0] || text_is(cut(&rest, '|'), value))
            return index;
    out_length = 0;
    put(name);
    put(" must be ");
    put(choices);
    return refuse_setting();
}

// A decimal number, or a hexadecimal one after 0x.
NOINLINE static uint32_t number_setting(const char *name, uint32_t fallback, uint32_t most) {
    char digits[12];
    uint32_t length = variable(name, digits, sizeof digits), value = 0;
    uint32_t base = length > 2 && digits[1] == 'x' ? 16 : 10;
    for (uint32_t i = base == 16 ? 2 : 0; i < length; i++) {
        uint32_t digit = digits[i] <= '9' ? digits[i] - '0' : ((digits[i] | 32) - 'a') % 256u + 10;
        value = value * base + digit;
        if (digit >= base || value > most) {
            out_length = 0;
            put(name);
            put_number(" must be a number up to ", most);
            return refuse_setting();
        }
    }
    return length ? value : fallback;
}

static inline uint32_t bool_setting(const char *name, uint32_t fallback) {
    return choice_setting(name, fallback ? "on|off|true|false|1|0" : "off|on|false|true|0|1") % 2 != fallback;
}

// A number with a fraction. The fallback may lie outside the range.
NOINLINE static double real_setting(const char *name, double fallback, double least, double most) {
    const Text text = {out, variable(name, out, sizeof out)};
    const double value = real_of(text);
    if (!text.length || (value >= least && value <= most))
        return text.length ? value : fallback;
    out_length = 0;
    put(name);
    put_thousandths(" must be a number from ", thousandths(least));
    put_thousandths(" to ", thousandths(most));
    return refuse_setting();
}

// For k32_init: returns the result of esp32_gpio_set_mode, and logs a failure for the Device's status.
NOINLINE static int32_t set_pin_mode(uint32_t pin, uint32_t mode) {
    int32_t error = esp32_gpio_set_mode(pin, mode);
    if (error) {
        out_length = 0;
        put_number("the node has no usable GPIO ", pin);
        refuse_setting();
    }
    return error;
}

#if defined(CONTRACT_DESCRIPTION) && !defined(DESCRIPTION) && !defined(HAS_OWN_DESCRIPTION)
#define DESCRIPTION CONTRACT_DESCRIPTION
#endif
#ifdef DESCRIPTION
static void put_description(void) {
    put(DESCRIPTION);
}
#endif

#ifdef NO_CALIBRATION
#define put_calibrated_readings put_readings
#define put_calibrated_description put_description
#define check_valid_ranges() 0
#else
#include "calibration.h"
#endif

// Which members a report has, beside "ok" and its reading or error. Each level includes those before it.
enum { BARE, WITH_NAMES, WITH_NODE, WITH_UPTIME, WITH_WIRING };

static void put_report(const char *error, uint32_t detail) {
    out_length = 0;
    put("{");
    if (detail >= WITH_NAMES) {
        put_variable("\"device\":\"", "DEVICE_NAME");
        put_variable("\",\"driver\":\"", "DEVICE_DRIVER");
        if (detail >= WITH_NODE)
            put_variable("\",\"node\":\"", "NODE_NAME");
        put("\",");
    }
    if (error) {
        put("\"ok\":false,\"error\":\"");
        put(error);
        if (detail >= WITH_WIRING)
            put_wiring("\",\"wiring\":\"");
#ifdef HAS_ANY_OUTPUT
        put("\"");
        if (detail >= WITH_UPTIME)
            put_number(",\"uptime_ms\":", k32_time_ms());
        if (error == DEVICE_FAILURE) // and not a refusal, so the level shows that a command has succeeded
            put_output_state();
        if (detail >= WITH_WIRING)
            put_control();
        put("}\n");
#else
        put("\"}\n");
#endif
        return;
    }
    put_number("\"ok\":true,\"at\":", read_at_ms);
    if (detail >= WITH_UPTIME)
        put_number(",\"uptime_ms\":", k32_time_ms());
    put(",\"readings\":{");
    put_all_readings();
#ifdef HAS_LIVE_READINGS
    put("},\"live\":{");
    put_live_readings();
#endif
    put("}");
#ifdef HAS_CONTROL
    if (detail >= WITH_WIRING)
        put_control();
#endif
    put("}\n");
}

COMMON static const char *logged;

static void log_health_change(void) {
    if (DEVICE_FAILURE == logged || DEVICE_FAILURE == no_reading)
        return;
    logged = DEVICE_FAILURE;
    out_length = 0;
    put(DEVICE_FAILURE ? DEVICE_FAILURE : "the driver has a reading again");
    put_wiring(": ");
    k32_log(out, out_length);
}

// A driver that publishes only changes repeats a refused event after this time.
enum { RETRY_MS = 50 };

// These two are functions of their own, so that their buffers are not on the stack while a report is written.
NOINLINE static int32_t send_event(void) {
    char topic[64];
    uint32_t length = variable("DEVICE_TOPIC", topic, sizeof topic);
    if (!length) { // the control plane omits it for a built-in driver, which saves memory
        __builtin_memcpy(topic, "device.", 8);
        length = 7 + variable("DEVICE_NAME", topic + 7, sizeof topic - 7);
    }
    return k32_publish(topic, length, out, out_length);
}

NOINLINE static int is_own_name(Text text) {
    char name[64];
    name[variable("DEVICE_NAME", name, sizeof name - 1)] = 0;
    return text_is(text, name);
}

#ifndef CONTRACT_ACTIONS
// Every node takes an event of this size.
enum { LARGEST_EVENT_BYTES = 1024 };

// Writes the event that tells subscribers to read the report. It includes the levels of the outputs if they
// fit, because a pulse may have ended before that read.
static void put_large_report_notice(void) {
    out_length = 0;
    put("{\"ok\":true,\"more\":true");
#ifdef HAS_ANY_OUTPUT
    const uint32_t bare_length = out_length;
    put_output_state();
    if (out_length >= LARGEST_EVENT_BYTES)
        out_length = bare_length;
#endif
    put("}");
}
#endif

// Sends the current reading, or the failure, on the Device's topic, and logs a change of health. Upstream's
// subscribers take only small events. Returns whether the node has refused the event for now.
static int publish(void) {
    if (!failure)
        failure = check_valid_ranges();
    log_health_change();
    read_at_ms = k32_unix_time_ms();
    uint32_t detail = WITH_UPTIME;
    do
        put_report(DEVICE_FAILURE, detail);
    while (out_length > K32_MAX_EVENT_BYTES && detail-- > BARE);
#ifndef CONTRACT_ACTIONS
    if (out_length > LARGEST_EVENT_BYTES)
        put_large_report_notice();
#endif
    return send_event() == K32_ERR_AGAIN;
}

// Prometheus' text format. The readings stay at the start of `out`, and each line is built after them.
static void answer_metrics(void) {
    if (!DEVICE_FAILURE)
        put_all_readings();
    Text rest = {out, out_length};
    const uint32_t start = out_length;
    answer_begin(200, "text/plain; version=0.0.4");
    put_variable("kube32_device_up{device=\"", "DEVICE_NAME");
    put(DEVICE_FAILURE ? "\"} 0\n" : "\"} 1\n");
    for (;;) {
        k32_resp_write(out + start, out_length - start);
        out_length = start;
        if (!rest.length)
            return;
        Text value = cut(&rest, ','), name = cut(&value, ':');
        if (value.at[0] == '"' || value.at[0] == 'n') // a string or null
            continue;
        put_variable("kube32_device_reading{device=\"", "DEVICE_NAME");
        put("\",reading=");
        put_text(name);
        put("} ");
        put_text(value.at[0] > '9' ? (Text){&"01"[value.at[0] == 't'], 1} : value);
        put("\n");
    }
}

// Without this response, the node would report a failure of the pod.
K32_EXPORT("k32_alloc") char *k32_alloc(uint32_t size) {
#ifdef HAS_ANY_OUTPUT
    start_output(); // now, because it overwrites `out`
#endif
#ifdef HAS_CONTROL
    refresh_outputs();
#endif
#ifdef CONTRACT_ACTIONS
#define TOO_LARGE_HINT ": raise spec.memory"
    uint32_t memory_bytes, limit;
    k32_mem_stats(&memory_bytes, &limit);
    if ((uintptr_t)out + size <= memory_bytes)
        return out;
#else
#define TOO_LARGE_HINT ""
    if (size <= sizeof out)
        return out;
#endif
    answer_begin(413, "application/json");
    out_length = 0; // these pieces share their memory with those of put_report
    put("{");
    put("\"ok\":false,\"error\":\"");
    put("the request is too large" TOO_LARGE_HINT);
    put("\"}\n");
    k32_resp_write(out, out_length);
    return 0;
}

K32_EXPORT("k32_handle") int32_t k32_handle(uint32_t block, uint32_t length) {
    Request request = read_request(block, length);
#ifdef HAS_ANY_OUTPUT
    if (serve_output(&request))
        return 0;
#endif
    Text path = request.path;
    int32_t status = 200;
    cut(&path, '/');
    // An Ingress does not remove the path prefix, so the API is also served under /NAME.
    if (path.length && !text_is(path, "describe") && !text_is(path, "metrics") &&
        !is_own_name(cut(&path, '/')))
        return answer_not_found();
    out_length = 0;
    if (text_is(path, "metrics")) {
        answer_metrics();
        return 0;
    }
    if (text_is(path, "describe")) {
        put_variable("{\"driver\":\"", "DEVICE_DRIVER");
        put("\",");
        put_whole_description();
        put("}\n");
    } else if (path.length) {
        return answer_not_found();
    } else {
        status = 0;
        const int is_get = text_is(request.method, "GET"); // the report overwrites the request
        const char *refusal = text_is(request.method, "POST") ? ACT(request.body, &status)
                              : is_get                        ? 0
                                                              : "use GET or POST";
        if (!status)
            status = refusal ? 400 : DEVICE_FAILURE ? 503 : 200;
        put_report(refusal ? refusal : DEVICE_FAILURE, refusal ? WITH_UPTIME : WITH_WIRING);
        REST_AFTER_REQUEST(is_get);
    }
    answer_begin(status, "application/json");
    k32_resp_write(out, out_length);
    return 0;
}

NOINLINE static void trim(Text *text) {
    while (text->length && text->at[0] <= ' ')
        text->at++, text->length--;
    while (text->length && text->at[text->length - 1] <= ' ')
        text->length--;
}

#ifdef HAS_ACTIONS
// Stores the values of a JSON object in the order of `keys`, which are quoted and end with 0. Returns 0 if it
// also has another member. No action takes a nested value, so a flat split is enough.
__attribute__((unused)) static int read_members(Text body, const char *const *keys, Text *values) {
    trim(&body);
    if (body.length < 2 || body.at[0] != '{' || body.at[body.length - 1] != '}')
        return 0;
    int is_valid = 1;
    for (Text rest = {body.at + 1, body.length - 2}; rest.length;) {
        Text value = cut(&rest, ','), key = cut(&value, ':');
        trim(&key);
        trim(&value);
        const char *const *known = keys;
        while (*known && !text_is(key, *known))
            known++;
        if (!*known || !value.length)
            is_valid = 0;
        else
            values[known - keys] = value;
    }
    return is_valid;
}
#else
static const char *act(Text body) {
    (void)body;
#ifdef HAS_ANY_OUTPUT
    return "the actions are: set, toggle";
#else
    return "this driver has no actions";
#endif
}
#endif

#endif
