// A debounced button or contact on an input pin. It publishes each change.
#define NO_CALIBRATION
#include "driver.h"

// The classes up to this one are open while the contact is released.
enum { LAST_OPENING = 4 };

static uint32_t pin, active_level, debounce_ms, report_ms, class_index, node_debounces;
static uint32_t is_pressed, presses, has_sample, published_ms, is_refused;

// The first member of the description's readings, up to its colon.
NOINLINE static void put_state_key(const char *before) {
    Text readings = {readings_by_choice[class_index], 32};
    put(before);
    put_text(cut(&readings, ':'));
    put(":");
}

static void put_readings(void) {
    put_state_key("");
    put(is_pressed != (class_index && class_index <= LAST_OPENING) ? "true" : "false");
    if (!class_index)
        put_number(",\"presses\":", presses);
}

static void put_description(void) {
    put("\"readings\":{");
    put(readings_by_choice[class_index]);
    put("}," CONTRACT_ACTIONS);
    if (class_index) {
        put_state_key(",\"classes\":{");
        put_variable("\"", "CONFIG_CLASS");
        put("\"}");
    }
}

// For a node that cannot debounce the pin. The samples are too close for mains noise to hit them all, and a
// stall of the node does not count as time at this level.
static int lasts(int32_t level) {
    enum { LONGEST_GAP_MS = 4 };
    uint32_t sampled_ms = k32_time_ms();
    for (uint32_t lasted_ms = 0; lasted_ms < debounce_ms;) {
        esp32_delay_ms(1);
        if (esp32_gpio_read(pin) != level)
            return 0;
        const uint32_t gap_ms = (uint32_t)k32_time_ms() - sampled_ms;
        sampled_ms += gap_ms;
        lasted_ms += gap_ms < LONGEST_GAP_MS ? gap_ms : LONGEST_GAP_MS;
    }
    return 1;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    static const uint8_t modes[] = {K32_GPIO_INPUT_PULLUP, K32_GPIO_INPUT_PULLDOWN, K32_GPIO_INPUT};
    pin = number_setting("PIN_PIN", 0, 255);
    active_level = choice_setting(SETTING_ACTIVE);
    debounce_ms = number_setting(SETTING_DEBOUNCE_MS);
    report_ms = number_setting(SETTING_REPORT_MS);
    class_index = choice_setting(SETTING_CLASS);
    const int32_t mode = modes[choice_setting(SETTING_PULL)];
    if (is_misconfigured || set_pin_mode(pin, mode))
        return 1;
    esp32_delay_ms(2); // the resistor charges the wire
    // A node refuses this if its debounced inputs are all in use.
    node_debounces = !esp32_gpio_set_mode(pin, mode + (debounce_ms ? debounce_ms : 1) * K32_GPIO_DEBOUNCE_MS);
    return 0;
}

// After a change it asks for another tick, because the node may have recorded more.
K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    const uint64_t start_ms = k32_time_ms();
    const uint32_t now_ms = start_ms;
    work_at_ms = 0;
    int32_t level = esp32_gpio_read(pin);
    int is_retry_due = is_refused && now_ms - published_ms >= RETRY_MS;
    if (level < 0) {
        static const char unreadable[] = "the pin cannot be read";
        if (failure != unreadable || is_retry_due) {
            failure = unreadable;
            published_ms = now_ms;
            is_refused = publish();
        }
        return 0;
    }
    if (!has_sample) // a contact that is closed at the start is not a press
        is_pressed = (uint32_t)level == active_level;
    has_sample = 1;
    const int has_changed =
        ((uint32_t)level == active_level) != is_pressed && (node_debounces || lasts(level));
    if (has_changed) {
        is_pressed = !is_pressed;
        presses += is_pressed;
    }
    if (has_changed || failure || is_retry_due || (report_ms && now_ms - published_ms >= report_ms)) {
        failure = 0;
        published_ms = now_ms;
        is_refused = publish();
    }
    if (node_debounces && !has_changed && !is_refused) // the node wakes it for an edge
        rest_until(report_ms ? start_ms + (published_ms + report_ms - now_ms) : UINT64_MAX);
    return has_changed;
}
