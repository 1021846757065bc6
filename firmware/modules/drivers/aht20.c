// An AHT20, AHT21 or DHT20 on I2C. Commands and formulas: Aosong's sample program.
#include "climate.h"
#include "i2c_sensor.h"

#define CALIBRATE "\xBE\x08\x00"
#define MEASURE "\xAC\x33\x00"
enum { MEASUREMENT_MS = 80, POLL_MS = 20, POLLS = 8 };
// The first byte of every reply.
enum { CALIBRATED = 0x08, READY = 0x18, BUSY = 0x80 };

// Aosong prescribes this, without explaining the registers.
static const char *reload_register(uint8_t number) {
    uint8_t data[3] = {number, 0, 0};
    TRY(command(data, 3, 5));
    TRY(transfer(0, 0, data, 3));
    esp32_delay_ms(10);
    data[0] = 0xB0 | number;
    return command(data, 3, 10);
}

static const char *measure(void) {
    uint8_t reply[7];
    TRY(transfer(0, 0, reply, 1));
    if (!(reply[0] & CALIBRATED) || ((failure || failed_attempts) && (reply[0] & READY) != READY)) {
        TRY(command(CALIBRATE, 3, 10));
        for (const char *number = "\x1B\x1C\x1E"; *number; number++)
            TRY(reload_register(*number));
    }
    TRY(command(MEASURE, 3, MEASUREMENT_MS));
    for (uint32_t polls = 1;; polls++) {
        TRY(transfer(0, 0, reply, sizeof reply));
        if (!(reply[0] & BUSY))
            break;
        if (polls == POLLS)
            return unfinished;
        esp32_delay_ms(POLL_MS);
    }
    if (crc8(reply, sizeof reply))
        return corrupt;
    uint32_t raw_humidity = reply[1] << 12 | reply[2] << 4 | reply[3] >> 4;
    uint32_t raw_temperature = (reply[3] & 15) << 16 | reply[4] << 8 | reply[5];
    // 0 is the power-on value. It would be -50 degrees, which is below the sensor's range.
    if (!(reply[0] & CALIBRATED) || !raw_temperature)
        return unfinished;
    celsius = raw_temperature * (200 / 0x1p20f) - 50;
    humidity = raw_humidity * (100 / 0x1p20f);
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    return read_i2c_settings(0x38);
}
