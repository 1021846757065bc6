// The M5Stack Unit Mini Scales on I2C. Registers: M5Stack's protocol table. The unit keeps its calibration.
#define HAS_ACTIONS
#include "driver.h"

enum { RAW = 0x00, LED = 0x30, TARE = 0x50, CENTIGRAMS = 0x60 };

static const char silent[] = "the scale does not answer";
static uint32_t bus, address;
static int32_t centigrams, raw; // little-endian, as the unit sends them

static void put_readings(void) {
    uint32_t amount = centigrams < 0 ? -(uint32_t)centigrams : (uint32_t)centigrams;
    put_number(centigrams < 0 ? "\"weight_g\":-" : "\"weight_g\":", amount / 100);
    put_number(amount % 100 < 10 ? ".0" : ".", amount % 100);
    put_number(raw < 0 ? ",\"raw\":-" : ",\"raw\":", raw < 0 ? -(uint32_t)raw : (uint32_t)raw);
}

static int load(uint8_t source, int32_t *value) {
    return esp32_i2c_write(bus, address, &source, 1) >= 0 &&
           esp32_i2c_read(bus, address, (uint8_t *)value, sizeof *value) >= 0;
}

NOINLINE static void measure(void) {
    failure = load(CENTIGRAMS, &centigrams) && load(RAW, &raw) ? 0 : silent;
    publish();
}

static const char *act(Text body) {
    static const char usage[] = "send the action tare, or led with r, g and b from 0 to 255";
    static const char *const keys[] = {"\"action\"", "\"r\"", "\"g\"", "\"b\"", 0};
    Text members[4] = {0};
    if (!read_members(body, keys, members))
        return usage;
    int is_led = text_is(members[0], "\"led\"");
    if (!is_led && !text_is(members[0], "\"tare\""))
        return usage;
    uint8_t command[4] = {TARE, 1};
    for (uint32_t color = 1; color < 4; color++) {
        uint32_t level = 0;
        for (uint32_t i = 0; i < members[color].length; i++) {
            uint32_t digit = members[color].at[i] - '0';
            level = level * 10 + digit;
            if (!is_led || digit > 9 || level > 255)
                return usage;
        }
        if (is_led)
            command[0] = LED, command[color] = level;
    }
    if (esp32_i2c_write(bus, address, command, is_led ? 4 : 2) < 0)
        failure = silent;
    else
        measure();
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    bus = number_setting("I2C_BUS", 0, 1);
    address = number_setting("I2C_ADDR", 0x26, 0x77);
    return is_misconfigured;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    measure();
    rest_until(0); // it skips no tick, but lets the node keep the published report
    return 0;
}
