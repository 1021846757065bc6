// A dimmable light on a PWM output.
#define IS_DIMMABLE 1
#define USAGE "send toggle, or set with on and brightness_pct 0 to 100"
#define HAS_OWN_DESCRIPTION
#include "output.h"

enum { FULL_DUTY = 65535, LEAST_HZ = 10 };

static uint32_t hz;
static uint8_t is_linear;

// The unrolled loop makes the text part of the code, which a board runs from flash. A string would take a
// twentieth of the driver's memory.
static void put_description(void) {
    enum { LENGTH = sizeof CONTRACT_DESCRIPTION - 1, WORD_BYTES = 8 };
    char *const into = out + out_length;
#pragma clang loop unroll(full)
    for (uint32_t at = 0; at < LENGTH; at += WORD_BYTES)
        __builtin_memcpy(into + at, &(CONTRACT_DESCRIPTION "\0\0\0\0\0\0\0")[at], WORD_BYTES);
    out_length += LENGTH;
}

// The square of the brightness gives steps that look even.
static void drive(void) {
    const uint32_t brightness = main_output.brightness;
    uint32_t duty = main_output.is_on * brightness * (is_linear ? 100 : brightness) * FULL_DUTY / 10000;
    int32_t error = k32_pwm_set(pin, hz, is_active_low ? FULL_DUTY - duty : duty);
    failure = error == K32_ERR_BUSY ? "all PWM outputs are in use" : error ? "the pin cannot be written" : 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    is_linear = choice_setting(SETTING_CURVE);
    main_output.brightness = number_setting(SETTING_BRIGHTNESS_PCT);
    hz = number_setting(SETTING_FREQUENCY_HZ);
    if (hz < LEAST_HZ && !is_misconfigured) {
        out_length = 0;
        put("CONFIG_FREQUENCY_HZ");
        put(" must be at least 10");
        refuse_setting();
    }
    start_output();
    return is_misconfigured;
}
