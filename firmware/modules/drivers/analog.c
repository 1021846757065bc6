// The voltage on a pin of ADC1, with the chip's calibration.
#define DESCRIPTION "\"readings\":{\"voltage_v\":\"V\"},\"actions\":[]"
#include "decimal.h"
#include "sensor.h"

enum { SAMPLES = 16 }; // their mean has less noise

static uint32_t channel, millivolts;
static float multiplier = 1;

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
    char digits[25];
    channel = number_setting("PIN_PIN", 1, 255) - 1;
    Text text = {digits, variable("CONFIG_MULTIPLIER", digits, sizeof digits)};
    if (text.length)
        multiplier = decimal_of(text);
    if (multiplier <= 0 || multiplier > 1000) {
        out_length = 0;
        put("CONFIG_MULTIPLIER must be a number above 0, up to 1000");
        refuse_setting();
    }
    return is_misconfigured;
}
