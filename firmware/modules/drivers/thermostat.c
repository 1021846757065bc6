// Shows the Devices of a thermostat as one climate entity, and passes commands on to them. The rules switch
// the output, except that a change of mode turns it off. A reading whose Device fails is null, so that the
// others can still be set.
#define HAS_ACTIONS
#define NO_CALIBRATION
#undef CONTRACT_DESCRIPTION
#include "peers.h"

enum { TARGET, TEMPERATURE, OUTPUT, ENABLED, SOURCES };
enum { SETTING_BYTES = 96, FAILURE_RETRY_MS = 2000, UNKNOWN = INT32_MIN };

typedef struct {
    Text device, reading;
    uint64_t read_at_ms;
    int32_t value; // in thousandths; a boolean is 0 or 1
    char setting[SETTING_BYTES];
} Source;

static Source sources[SOURCES];
static int32_t least, most, step;
static uint32_t interval_ms, is_unpublished;
static const char *mode;
// When the output is next sent the "off" that it has not confirmed, or 0.
static uint64_t stop_at_ms;

NOINLINE static void put_temperature(const char *before, int32_t value) {
    put(before);
    if (value == UNKNOWN)
        put("null");
    else
        put_thousandths("", value);
}

static void put_readings(void) {
    const int32_t is_enabled = sources[ENABLED].device.length ? sources[ENABLED].value : 1;
    const int32_t is_on = sources[OUTPUT].value;
    put("\"mode\":");
    put(is_enabled == UNKNOWN ? "null" : is_enabled ? mode : "\"off\"");
    put_temperature(",\"target_c\":", sources[TARGET].value);
    put_temperature(",\"temperature_c\":", sources[TEMPERATURE].value);
    put(",\"activity\":");
    if (is_on == UNKNOWN)
        put("null");
    else if (is_on)
        put(mode[1] == 'h' ? "\"heating\"" : "\"cooling\"");
    else
        put(is_enabled ? "\"idle\"" : "\"off\"");
}

static void put_description(void) {
    put("\"readings\":{\"mode\":\"text\",\"target_c\":\"C\",\"temperature_c\":\"C\",\"activity\":\"text\"}"
        "," CONTRACT_ACTIONS ",\"entities\":{\"mode\":{\"type\":\"climate\",\"options\":[");
    put(sources[ENABLED].device.length ? "\"off\"," : "");
    put(mode);
    put_thousandths("]},\"target_c\":{\"type\":\"number\",\"min\":", least);
    put_thousandths(",\"max\":", most);
    put_thousandths(",\"step\":", step);
    put("}}");
}

NOINLINE static int32_t value_of(Text text) {
    const double number = real_of(text);
    if (__builtin_fabs(number) < 1e6)
        return thousandths(number);
    return text_is(text, "true") ? 1 : text_is(text, "false") ? 0 : UNKNOWN;
}

NOINLINE static void read_source(Source *source) {
    const uint64_t start_ms = k32_time_ms();
    out_length = 0;
    call_peer(source->device, source->reading);
    const Text report = response;
    select_member(&response, TEXT("readings"));
    if (!response.length) { // an output reports its level also while its sensors fail
        response = report;
        select_member(&response, TEXT("output"));
    }
    select_member(&response, source->reading);
    const int32_t value = value_of(response);
    is_unpublished |= value != source->value;
    if (source == &sources[ENABLED] && value == 1)
        stop_at_ms = 0;
    else if (source == &sources[ENABLED] && value == 0 && source->value == 1)
        stop_at_ms = 1;
    source->value = value;
    // A call delays commands, so a Device that times out gets at most a tenth of the time.
    const uint64_t taken_ms = k32_time_ms() - start_ms;
    source->read_at_ms = start_ms + 10 * taken_ms + (value == UNKNOWN ? FAILURE_RETRY_MS : interval_ms);
}

NOINLINE static void begin_set(const Source *source) {
    out_length = 0;
    put("{\"action\":\"set\",\"");
    put_text(source->reading);
    put("\":");
}

NOINLINE static int32_t send_off(const char *end) {
    begin_set(&sources[OUTPUT]);
    put("false");
    put(end);
    return call_peer(sources[OUTPUT].device, TEXT(""));
}

// Ends a manual or timed command. It names a rule, because a manual "off" would start an override.
NOINLINE static void stop_output(void) {
    Source *output = &sources[OUTPUT];
    stop_at_ms = 0;
    if (!output->device.length)
        return;
    int32_t status = send_off(",\"rule\":\"change of mode\"}");
    if (status == 400) // not every driver knows rules
        status = send_off("}");
    output->read_at_ms = 0;
    if (status != 200 && status != 400)
        stop_at_ms = k32_time_ms() + FAILURE_RETRY_MS;
}

NOINLINE static const char *set_source(Source *source, int32_t value) {
    begin_set(source);
    if (source == &sources[ENABLED])
        put(value ? "true" : "false");
    else
        put_thousandths("", value);
    put("}");
    const char *refusal = command_peer(source->device);
    if (!refusal)
        read_source(source);
    return refusal;
}

static const char *act(Text body) {
    static const char *const keys[] = {"\"action\"", "\"mode\"", "\"target_c\"", 0};
    Text members[3] = {0};
    const int is_known = read_members(body, keys, members), sets = text_is(members[0], "\"set\"");
    Source *flag = &sources[ENABLED];
    const int enables = text_is(members[1], mode);
    const int disables = sets && flag->device.length && text_is(members[1], "\"off\"");
    const double target = real_of(members[2]);
    const char *refusal = 0;
    if (disables) { // whatever the other members are
        refusal = set_source(flag, 0);
        stop_output();
    }
    if (!is_known || !sets)
        return "send the action set, with mode or target_c";
    if (members[1].at && !enables && !disables)
        return "it has no such mode";
    // A limit that was converted from Fahrenheit may be slightly outside the range.
    if (members[2].at && !(target * 1000 > least - 0.5 && target * 1000 < most + 0.5))
        return "target_c must be from min to max";
    if (!refusal && members[2].at)
        refusal = set_source(&sources[TARGET], thousandths(target));
    if (refusal || !enables || !flag->device.length)
        return refusal;
    if (flag->value == 0)
        stop_output();
    return set_source(flag, 1);
}

NOINLINE static void read_setting(Source *source, const char *name) {
    Text text = {source->setting, variable(name, source->setting, SETTING_BYTES)};
    source->value = UNKNOWN;
    if (!text.length && source != &sources[TARGET])
        return;
    int is_valid = unwrap(&text, '{', '}');
    source->device = cut(&text, '.');
    source->reading = text;
    for (uint32_t i = 0; i < text.length; i++) {
        const uint32_t character = text.at[i];
        is_valid &= (character | 32) - 'a' < 26 || character - '0' < 10 || character == '_';
    }
    if (!is_valid || !text.length || !is_device_name(source->device))
        refuse(name, " must have the form \"{DEVICE.READING}\"");
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    interval_ms = number_setting("DEVICE_INTERVAL_MS", 10000, 3600000);
    mode = choice_setting(SETTING_MODE) ? "\"cool\"" : "\"heat\"";
    least = thousandths(real_setting(SETTING_MIN));
    most = thousandths(real_setting(SETTING_MAX));
    step = thousandths(real_setting(SETTING_STEP));
    if (least >= most && !is_misconfigured)
        refuse("CONFIG_MIN", " must be below max");
    read_setting(&sources[TEMPERATURE], SETTING_TEMPERATURE);
    read_setting(&sources[OUTPUT], SETTING_OUTPUT);
    read_setting(&sources[ENABLED], SETTING_ENABLED);
    read_setting(&sources[TARGET], SETTING_TARGET);
    return is_misconfigured;
}

// An event only prompts a read.
K32_EXPORT("k32_event")
int32_t k32_event(const char *topic, uint32_t topic_length, const char *data, uint32_t length) {
    (void)data;
    (void)length;
    Text device = {topic, topic_length};
    cut(&device, '.');
    for (Source *source = sources; source < sources + SOURCES; source++)
        if (texts_equal(source->device, device))
            source->read_at_ms = 0;
    work_at_ms = 0;
    return 0;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    for (Source *source = sources; source < sources + SOURCES; source++)
        if (source->device.length && (uint64_t)k32_time_ms() >= source->read_at_ms)
            read_source(source);
    if (stop_at_ms && (uint64_t)k32_time_ms() >= stop_at_ms)
        stop_output();
    if (is_unpublished || failure) {
        failure = 0;
        is_unpublished = publish();
    }
    uint64_t next_ms = stop_at_ms ? stop_at_ms : UINT64_MAX;
    for (const Source *source = sources; source < sources + SOURCES; source++)
        if (source->device.length && source->read_at_ms < next_ms)
            next_ms = source->read_at_ms;
    rest_until(is_unpublished ? 0 : next_ms);
    return 0;
}
