// An SCD40 or SCD41 on I2C, in periodic mode. Commands and formulas: Sensirion's reference driver.
#include "i2c_sensor.h"

#define START "\x21\xB1"
#define STOP "\x3F\x86"
#define GET_DATA_READY "\xE4\xB8"
#define READ_MEASUREMENT "\xEC\x05"
enum { SET_SELF_CALIBRATION = 0x2416, SET_ALTITUDE = 0x2427, DATA_READY = 0x07FF };
enum { STOP_MS = 500, PERIOD_MS = 5000, POLL_MS = 250, POLLS = 2 * PERIOD_MS / POLL_MS };

static enum { UNKNOWN, IDLE, MEASURING } mode;
static uint32_t altitude_m, calibrates_itself, polls;
static uint32_t co2_ppm;
static float celsius, humidity;

static void put_readings(void) {
    put_number("\"co2_ppm\":", co2_ppm);
    put_decimal(",\"temperature_c\":", celsius);
    put_decimal(",\"humidity_pct\":", humidity);
}

// Settings are volatile, which spares the EEPROM. The sensor takes them only while it is idle.
NOINLINE static const char *set(uint16_t code, uint16_t value) {
    uint8_t data[5] = {code >> 8, code, value >> 8, value};
    data[4] = crc8(data + 2, 2);
    return command(data, sizeof data, 1);
}

static const char *fetch(void) {
    uint16_t words[3];
    TRY(command(GET_DATA_READY, 2, 1));
    TRY(read_words(words, 1));
    if (words[0] & DATA_READY) {
        TRY(command(READ_MEASUREMENT, 2, 1));
        TRY(read_words(words, 3));
        if (words[0]) { // 0 ppm is not a measurement
            co2_ppm = words[0];
            celsius = sensirion_celsius(words[1]);
            humidity = words[2] * (100.0f / 65535);
            polls = 0;
            return 0;
        }
    }
    // A sensor that has lost power is idle, and never has data.
    return ++polls < POLLS ? resume_in(POLL_MS) : unfinished;
}

static const char *step(void) {
    if (mode == MEASURING)
        return fetch();
    if (mode == UNKNOWN) { // it may still be measuring for the previous pod
        if (transfer(STOP, 2, 0, 0) == silent)
            return silent;
        mode = IDLE;
        return resume_in(STOP_MS + 1);
    }
    TRY(set(SET_ALTITUDE, altitude_m));
    TRY(set(SET_SELF_CALIBRATION, calibrates_itself));
    TRY(transfer(START, 2, 0, 0));
    mode = MEASURING;
    polls = 0;
    return resume_in(PERIOD_MS);
}

static const char *measure(void) {
    const char *result = step();
    if (result)
        mode = UNKNOWN;
    return result;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    altitude_m = number_setting(SETTING_ALTITUDE_M);
    calibrates_itself = bool_setting(SETTING_SELF_CALIBRATION);
    return read_i2c_settings(0x62);
}
