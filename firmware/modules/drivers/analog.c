// The voltage on a pin of ADC1, with the chip's calibration.
#include "sensor.h"

enum { SAMPLES = 16 }; // their mean has less noise

static uint32_t channel, millivolts;
static float multiplier;

static void put_readings(void) {
    put_number("\"voltage_v\":", millivolts / 1000);
    put_number(millivolts % 1000 < 10 ? ".00" : millivolts % 1000 < 100 ? ".0" : ".", millivolts % 1000);
}

static const char *measure(void) {
    uint32_t sum = 0;
    for (uint32_t i = 0; i < SAMPLES; i++) {
        int32_t sample = k32_adc_millivolts(channel);
        if (sample < 0)
            return "the pin cannot be read";
        sum += sample;
    }
    millivolts = (uint32_t)(sum * multiplier / SAMPLES + 0.5f);
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    channel = number_setting("PIN_PIN", 1, 255) - 1;
    multiplier = real_setting(SETTING_MULTIPLIER);
    return is_misconfigured;
}
