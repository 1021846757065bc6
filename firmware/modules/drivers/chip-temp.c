// The temperature of the chip's die.
#include "driver.h"

static int32_t millidegrees;

static void put_readings(void) {
    put_decimal("\"temperature_c\":", millidegrees / 1000.0f);
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    failure = esp32_chip_temp_read(&millidegrees) < 0 ? "the sensor cannot be read" : 0;
    publish();
    rest_until(0); // it skips no tick, but lets the node keep the published report
    return 0;
}
