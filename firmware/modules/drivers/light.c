// A dimmable light on a PWM output.
#define IS_DIMMABLE 1
#define USAGE "send toggle, or set with on and brightness_pct 0 to 100"
#include "output.h"

enum { FULL_DUTY = 65535, LEAST_HZ = 10 };

static uint32_t hz;
static uint8_t is_linear;

// The square of the brightness gives steps that look even.
static void drive(void) {
    const uint64_t share = fade.level * (is_linear ? FULL_LEVEL : fade.level);
    const uint32_t duty = share * FULL_DUTY / (FULL_LEVEL * FULL_LEVEL);
    int32_t error = k32_pwm_set(pin, hz, is_active_low ? FULL_DUTY - duty : duty);
    failure = error == K32_ERR_BUSY ? "all PWM outputs are in use" : error ? "the pin cannot be written" : 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    is_linear = choice_setting(SETTING_CURVE);
    main_output.wish.brightness = number_setting(SETTING_BRIGHTNESS_PCT);
    hz = number_setting(SETTING_FREQUENCY_HZ);
    if (hz < LEAST_HZ && !is_misconfigured) {
        out_length = 0;
        put("CONFIG_FREQUENCY_HZ");
        PUT_LITERAL(" must be at least 10");
        refuse_setting();
    }
    start_output();
    return is_misconfigured;
}
