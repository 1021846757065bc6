// An output pin, such as that of a relay or a lamp.
#define IS_DIMMABLE 0
#define USAGE "send the action toggle, or set with on true or false"
#include "output.h"

static void drive(void) {
    failure = esp32_gpio_write(pin, main_output.is_on != is_active_low) < 0 ? "the pin cannot be written" : 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    class_index = choice_setting(SETTING_CLASS);
    start_output();
    if (is_misconfigured)
        return 1;
    drive(); // before the pin becomes an output, so that an active-low relay does not click
    return set_pin_mode(pin, K32_GPIO_OUTPUT);
}
