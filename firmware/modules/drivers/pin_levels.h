// Records the levels that a driver writes, so that output_part.h can tell which pins belong to its output.
#ifndef PIN_LEVELS_H
#define PIN_LEVELS_H

#include "runtime/k32_app_abi.h"

enum { DUTY_HIGH = 65535 };

// One bit for each GPIO. A pin with a duty cycle between the two levels is only in `not_low`.
typedef struct {
    uint64_t not_low, high;
} PinLevels;

// Weak, because the Python runtime includes this file twice.
__attribute__((weak)) PinLevels pin_levels;

static inline int32_t note_duty(uint32_t pin, uint32_t duty, int32_t result) {
    const uint64_t bit = result < 0 ? 0 : 1ull << pin % 64;
    pin_levels.not_low = duty ? pin_levels.not_low | bit : pin_levels.not_low & ~bit;
    pin_levels.high = duty == DUTY_HIGH ? pin_levels.high | bit : pin_levels.high & ~bit;
    return result;
}

static inline int32_t noted_gpio_write(int32_t pin, int32_t level) {
    return note_duty(pin, level ? DUTY_HIGH : 0, esp32_gpio_write(pin, level));
}

static inline int32_t noted_pwm_set(int32_t pin, uint32_t hz, uint32_t duty) {
    return note_duty(pin, duty, k32_pwm_set(pin, hz, duty));
}

// A strip counts as low while all its LEDs are dark.
static inline int32_t noted_strip_write(int32_t pin, const void *data, uint32_t length, uint32_t flags) {
    const int32_t result = k32_strip_write(pin, data, length, flags);
    uint32_t lit = 0;
    for (uint32_t i = 0; result >= 0 && i < length && !lit; i++)
        lit = ((const uint8_t *)data)[i];
    return note_duty(pin, lit, result);
}

#define k32_strip_write noted_strip_write
#define esp32_gpio_write noted_gpio_write
#define k32_pwm_set noted_pwm_set

#endif
