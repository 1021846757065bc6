// A debounced button or contact on an input pin. It publishes each change.
#define NO_CALIBRATION
#include "driver.h"

// Home Assistant's device classes. Those up to LAST_OPENING are open while the contact is released.
#define CLASSES                                                                                              \
    "none|door|garage_door|window|opening|motion|occupancy|moisture|smoke|gas|vibration|tamper|problem"
enum { LAST_OPENING = 4 };

static uint32_t pin, active_level, debounce_ms, report_ms, class_index;
static uint32_t is_pressed, presses, has_sample, published_ms, is_refused;

NOINLINE static void put_state_key(const char *before) {
    put(before);
    put(!class_index ? "\"pressed\":" : class_index <= LAST_OPENING ? "\"open\":" : "\"detected\":");
}

static void put_readings(void) {
    put_state_key("");
    put(is_pressed != (class_index && class_index <= LAST_OPENING) ? "true" : "false");
    if (!class_index)
        put_number(",\"presses\":", presses);
}

static void put_description(void) {
    put_state_key("\"readings\":{");
    put(class_index ? "\"bool\"" : "\"bool\",\"presses\":\"count\"");
    put("},\"actions\":[]");
    if (class_index) {
        put_state_key(",\"classes\":{");
        put_variable("\"", "CONFIG_CLASS");
        put("\"}");
    }
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    static const uint8_t modes[] = {K32_GPIO_INPUT_PULLUP, K32_GPIO_INPUT_PULLDOWN, K32_GPIO_INPUT};
    pin = number_setting("PIN_PIN", 0, 255);
    active_level = choice_setting("CONFIG_ACTIVE", "low|high");
    debounce_ms = number_setting("CONFIG_DEBOUNCE_MS", 30, 500);
    report_ms = number_setting("CONFIG_REPORT_MS", 60000, 86400000);
    class_index = choice_setting("CONFIG_CLASS", CLASSES);
    int32_t mode = modes[choice_setting("CONFIG_PULL", "up|down|none")];
    return is_misconfigured ? 1 : set_pin_mode(pin, mode);
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    uint32_t now_ms = (uint32_t)k32_time_ms();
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
    int is_due = failure || is_retry_due || (report_ms && now_ms - published_ms >= report_ms);
    if (((uint32_t)level == active_level) != is_pressed) {
        esp32_delay_ms(debounce_ms);
        if (esp32_gpio_read(pin) == level) {
            is_pressed = !is_pressed;
            presses += is_pressed;
            is_due = 1;
        }
    }
    if (is_due) {
        failure = 0;
        published_ms = now_ms;
        is_refused = publish();
    }
    return 0;
}
