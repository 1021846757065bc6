// One DS18B20 on a 1-Wire bus, with its own supply. Commands and format: Maxim's data sheet.
#include "sensor.h"

// Each begins with Skip ROM. CONFIGURE selects 12 bits, and puts a mark into the volatile alarm limits.
#define CONFIGURE "\xCC\x4E\x7E\xC5\x7F"
#define CONVERT "\xCC\x44"
#define READ_POWER_SUPPLY "\xCC\xB4"
#define READ_SCRATCHPAD "\xCC\xBE"
enum { MARK = 0x7EC5, CONVERSION_MS = 750, MARGIN_MS = 50, PER_DEGREE = 16 };

static uint32_t pin, is_converting;
static int32_t sixteenths;
static uint8_t reply[9];

static void put_readings(void) {
    put_decimal("\"temperature_c\":", (float)sixteenths / PER_DEGREE);
}

// Without a command, it only reads.
NOINLINE static const char *transfer(const char *command, uint32_t length, uint32_t count) {
    return wire_failure(
        k32_onewire_transfer(pin, length ? K32_ONEWIRE_RESET : 0, command, length, reply, count));
}

// Polynomial 0x31, lowest bit first. It is 0 for data that end with their CRC.
static uint8_t reply_crc(void) {
    uint8_t crc = 0;
    for (uint32_t bit = 0; bit < 8 * sizeof reply; bit++)
        crc = crc >> 1 ^ ((crc ^ reply[bit / 8] >> bit % 8) & 1 ? 0x8C : 0);
    return crc;
}

// A sensor with its own supply says so, and sends zeros while it converts. Some clones do only one of these.
static const char *start(void) {
    TRY(transfer(READ_POWER_SUPPLY, 2, 1));
    uint32_t has_supply = reply[0] & 1;
    TRY(transfer(CONFIGURE, 5, 0));
    TRY(transfer(CONVERT, 2, 1));
    if (!has_supply && reply[0] == 0xFF)
        return "the conversion did not start: connect the sensor's VDD to 3.3 V";
    is_converting = 1;
    return resume_in(CONVERSION_MS + MARGIN_MS);
}

static const char *measure(void) {
    if (!is_converting)
        return start();
    is_converting = 0;
    TRY(transfer(0, 0, 1));
    if (!reply[0])
        return unfinished;
    TRY(transfer(READ_SCRATCHPAD, 2, sizeof reply));
    if (reply_crc())
        return corrupt;
    // A power loss erases the mark, and sets the temperature to 85 degrees.
    int32_t raw = (int16_t)(reply[1] << 8 | reply[0]);
    if ((reply[2] << 8 | reply[3]) != MARK || raw < -55 * PER_DEGREE || raw > 125 * PER_DEGREE)
        return unfinished;
    // These are the power-on values, so no conversion has run. Some clones also send them at exactly 85
    // degrees.
    if (raw == 85 * PER_DEGREE && reply[6] == 0x0C)
        return unfinished;
    sixteenths = raw;
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    pin = number_setting("PIN_PIN", 0, 255);
    return is_misconfigured;
}
