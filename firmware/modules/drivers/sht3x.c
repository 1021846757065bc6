// An SHT30, SHT31 or SHT35 on I2C, in single-shot mode. Commands and formulas: Sensirion's reference driver.
#include "climate.h"
#include "i2c_sensor.h"

// High repeatability, without clock stretching. It takes 15 ms, and 15.5 ms at a low supply voltage.
#define MEASURE "\x24\x00"
enum { MEASUREMENT_MS = 16 };
// Ends the periodic mode, in which other software may have left the sensor.
#define BREAK "\x30\x93"

static const char *measure(void) {
    uint16_t words[2];
    if (failure || failed_attempts)
        command(BREAK, 2, 1);
    TRY(command(MEASURE, 2, MEASUREMENT_MS));
    TRY(read_words(words, 2));
    celsius = sensirion_celsius(words[0]);
    humidity = words[1] * (100.0f / 65535);
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    return read_i2c_settings(0x44);
}
