// A door with one contact, and an opener that reverses with each pulse. It pulses only if the door is at the
// other end, so "close" cannot open it.
#define HAS_ACTIONS
#define NO_CALIBRATION
#undef CONTRACT_DESCRIPTION
#include "peers.h"

enum { STABLE_SAMPLES = 3, REPORT_MS = 60000, FOLLOW_MS = 1000, CLOCK_ERROR_MS = 50 };
enum { CLOSED, OPEN, CLOSING, OPENING };

enum { OUTPUT_NAME_BYTES = 24 };

static char opener_name[PEER_NAME_BYTES + 1 + OUTPUT_NAME_BYTES + 1];
static Text opener = {opener_name, 0};
static uint32_t pin, closed_level, pulse_ms, travel_ms, class_index;
static uint32_t state, is_open, differing_samples;
static uint64_t arrival_ms, publish_at_ms, follow_at_ms;
// The state accounts for each pulse before this time.
static int64_t settled_ms;

static void put_readings(void) {
    static const char names[][8] = {"closed", "open", "closing", "opening"};
    put("\"state\":\"");
    put(names[state]);
    put("\",\"open\":");
    put(is_open ? "true" : "false");
}

static void put_description(void) {
    static const char classes[][7] = {"garage", "gate", "door"};
    put("\"readings\":{\"state\":\"text\",\"open\":\"bool\"}," CONTRACT_ACTIONS
        ",\"entities\":{\"state\":{\"type\":\"cover\",\"class\":\"");
    put(classes[class_index]);
    put("\"}}");
}

NOINLINE static void enter(uint32_t next) {
    state = next;
    settled_ms = k32_time_ms();
    arrival_ms = settled_ms + travel_ms;
    publish_at_ms = 0;
}

// A time in the opener's report, or 0.
NOINLINE static int64_t reported_ms(Text name) {
    Text digits = response;
    uint64_t value = 0;
    select_member(&digits, name);
    while (digits.length--)
        value = value * 10 + (*digits.at++ - '0');
    return value;
}

// Takes a pulse that a button, a rule or a user has given the opener.
NOINLINE static void follow_opener(void) {
    const int64_t start_ms = k32_time_ms();
    out_length = 0;
    call_peer(opener, TEXT("on"));
    const int64_t on_at_ms = reported_ms(TEXT("on_at"));
    const int64_t age_ms = reported_ms(TEXT("uptime_ms")) - on_at_ms;
    if (on_at_ms && age_ms < travel_ms && start_ms - age_ms > settled_ms + CLOCK_ERROR_MS)
        enter(is_open ? CLOSING : OPENING);
    // A call delays the contact's samples, so an opener that times out gets at most a tenth of the time.
    follow_at_ms = start_ms + 10 * (k32_time_ms() - start_ms) + FOLLOW_MS;
}

NOINLINE static void publish_if_due(void) {
    const uint64_t now_ms = k32_time_ms();
    if (now_ms >= publish_at_ms)
        publish_at_ms = now_ms + (publish() ? RETRY_MS : REPORT_MS);
}

static const char *act(Text body) {
    const uint32_t count = select_member(&body, TEXT("action"));
    const int opens = text_is(body, "\"open\"");
    if (count != 1 || (!opens && !text_is(body, "\"close\"")))
        return "send the action open or close";
    if (failure)
        return failure;
    follow_opener();
    if (opens == (state == OPEN || state == OPENING))
        return 0;
    if (state >= CLOSING || differing_samples) // a pulse would stop or reverse it, depending on the opener
        return "the door is moving";
    out_length = 0;
    put_thousandths("{\"action\":\"set\",\"on\":true,\"for_s\":", pulse_ms);
    put("}");
    const char *refusal = command_peer(opener);
    if (refusal)
        return refusal;
    select_member(&response, TEXT("reason"));
    if (!text_is(response, "\"waiting\"")) // otherwise the contact or the opener shows a later pulse
        enter(opens ? OPENING : CLOSING);
    publish_if_due();
    return 0;
}

// Takes DEVICE or DEVICE.OUTPUT, and returns whether it is valid.
static int read_opener(void) {
    opener.length = variable(SETTING_OPENER, opener_name, sizeof opener_name);
    Text output = opener;
    const Text device = cut(&output, '.');
    if (text_is(output, "on"))
        opener = device;
    int is_valid = is_device_name(device) && output.length <= OUTPUT_NAME_BYTES;
    for (uint32_t i = 0; i < output.length; i++) {
        const uint32_t character = output.at[i];
        is_valid &=
            (character | 32) - 'a' < 26 || character - '0' < 10 || character == '_' || character == '-';
    }
    return is_valid;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    static const uint8_t modes[] = {K32_GPIO_INPUT_PULLUP, K32_GPIO_INPUT_PULLDOWN, K32_GPIO_INPUT};
    pin = number_setting("PIN_PIN", 0, 255);
    closed_level = choice_setting(SETTING_ACTIVE);
    class_index = choice_setting(SETTING_CLASS);
    pulse_ms = number_setting(SETTING_PULSE_MS);
    travel_ms = number_setting(SETTING_TRAVEL_S) * 1000;
    const int32_t mode = modes[choice_setting(SETTING_PULL)];
    if (!pulse_ms && !is_misconfigured)
        refuse("CONFIG_PULSE_MS", " must be at least 1");
    if (!read_opener())
        refuse(SETTING_OPENER, " must name a switch");
    if (is_misconfigured || set_pin_mode(pin, mode))
        return 1;
    esp32_delay_ms(2); // the resistor charges the wire
    return 0;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    const uint64_t now_ms = k32_time_ms();
    const int32_t level = esp32_gpio_read(pin);
    const uint32_t sample = (uint32_t)level != closed_level;
    const char *const problem = level < 0 ? "the pin cannot be read" : 0;
    if (problem != failure) {
        failure = problem;
        is_open = sample;
        enter(is_open ? OPEN : CLOSED);
    }
    differing_samples = sample == is_open ? 0 : differing_samples + 1;
    if (differing_samples == STABLE_SAMPLES) {
        differing_samples = 0;
        is_open = sample;
        enter(is_open ? OPENING : CLOSED);
    }
    const int has_arrived = state >= CLOSING && now_ms >= arrival_ms;
    if (is_open && (has_arrived || now_ms >= follow_at_ms)) // the contact shows when a closed door moves
        follow_opener();
    if (state >= CLOSING && now_ms >= arrival_ms)
        enter(is_open ? OPEN : CLOSED);
    publish_if_due();
    return 0;
}
