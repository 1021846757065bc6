// A dimmable light on a PWM output.
#define DESCRIPTION                                                                                          \
    "\"readings\":{\"on\":\"bool\",\"brightness_pct\":\"%\"},\"actions\":[{\"action\":\"set\","              \
    "\"on\":\"bool\",\"brightness_pct\":\"0-100\",\"for_s\":\"s\"},{\"action\":\"toggle\"}]"
#define IS_DIMMABLE 1
#define USAGE "send the action toggle, or set with on true or false and brightness_pct 0 to 100"
#include "output.h"

enum { FULL_DUTY = 65535, LEAST_HZ = 10 };

static uint32_t hz, is_linear;

// The square of the brightness gives steps that look even.
static void drive(void) {
    uint32_t duty = is_on * brightness * (is_linear ? 100 : brightness) * FULL_DUTY / 10000;
    int32_t error = k32_pwm_set(pin, hz, is_active_low ? FULL_DUTY - duty : duty);
    failure = error == K32_ERR_BUSY ? "all PWM outputs of the board are in use"
              : error               ? "the pin cannot be written"
                                    : 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    is_linear = choice_setting("CONFIG_CURVE", "square|linear");
    brightness = number_setting("CONFIG_BRIGHTNESS_PCT", 100, 100);
    hz = number_setting("CONFIG_FREQUENCY_HZ", 1000, 100000);
    if (hz < LEAST_HZ && !is_misconfigured) {
        out_length = 0;
        put("CONFIG_FREQUENCY_HZ must be at least 10");
        refuse_setting();
    }
    start_output();
    return is_misconfigured;
}
