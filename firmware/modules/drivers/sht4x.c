// An SHT40, SHT41 or SHT45 on I2C. Commands and formulas: Sensirion's reference driver.
#include "climate.h"
#include "i2c_sensor.h"

#define MEASURE "\xFD" // with high precision
enum { MEASUREMENT_MS = 10 };

static const char *measure(void) {
    uint16_t words[2];
    TRY(command(MEASURE, 1, MEASUREMENT_MS));
    TRY(read_words(words, 2));
    celsius = sensirion_celsius(words[0]);
    humidity = percentage(words[1] * (125.0f / 65535) - 6);
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    return read_i2c_settings(0x44);
}
