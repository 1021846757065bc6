// A BH1750 on I2C, in one-time high-resolution mode. Commands and formula: ROHM's data sheet.
#include "i2c_sensor.h"

enum { POWER_ON = 0x01, CLEAR = 0x07, MEASURE_ONCE = 0x20, TIME_HIGH_BITS = 0x40, TIME_LOW_BITS = 0x60 };
// The measurement time register scales both the duration and the counts.
enum { DEFAULT_TIME = 69, SHORTEST_TIME = 31, MEASUREMENT_MS = 180, SATURATED = 0xFFFF };

static float lux;

static void put_readings(void) {
    put_decimal("\"illuminance_lx\":", lux);
}

NOINLINE static const char *expose(uint32_t time, uint32_t *counts) {
    uint8_t codes[] = {POWER_ON, CLEAR, TIME_HIGH_BITS | time >> 5, TIME_LOW_BITS | (time & 31),
                       MEASURE_ONCE};
    for (uint32_t i = 0; i < sizeof codes; i++) // the part takes one command in each transfer
        TRY(transfer(codes + i, 1, 0, 0));
    esp32_delay_ms(MEASUREMENT_MS * time / DEFAULT_TIME + 2);
    TRY(transfer(0, 0, codes, 2));
    *counts = codes[0] << 8 | codes[1];
    return 0;
}

static const char *measure(void) {
    uint32_t time = DEFAULT_TIME, counts;
    TRY(expose(time, &counts));
    // Sunlight needs a shorter exposure. 0 is also the power-on value, so darkness must be confirmed.
    if (counts == SATURATED)
        time = SHORTEST_TIME;
    if (counts == SATURATED || counts == 0)
        TRY(expose(time, &counts));
    lux = counts * (DEFAULT_TIME / 1.2f) / time;
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    return read_i2c_settings(0x23);
}
