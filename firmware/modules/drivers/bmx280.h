// A BMP280, or with HAS_HUMIDITY a BME280, on I2C in forced mode. Registers and formulas: Bosch's reference
// driver.
#include "i2c_sensor.h"

enum { CHIP_ID = 0xD0, CTRL_HUM = 0xF2, STATUS, CTRL_MEAS, PRESSURE = 0xF7, TEMPERATURE = 0xFA };
enum { HUMIDITY = 0xFD, LAST = HAS_HUMIDITY ? HUMIDITY + 1 : HUMIDITY - 1 };
// Calibration.
enum { T1 = 0x88, T2 = 0x8A, T3 = 0x8C, P1 = 0x8E, P2 = 0x90, P3 = 0x92, P4 = 0x94, P5 = 0x96 };
enum { P6 = 0x98, P7 = 0x9A, P8 = 0x9C, P9 = 0x9E, H1 = 0xA1 };
enum { H2 = 0xE1, H3 = 0xE3, H4, H_NIBBLES, H5, H6 };
enum { BMP280 = 0x58, BME280 = 0x60, LOADING_CALIBRATION = 0x01, MEASURING = 0x08 };
#define RESET "\xE0\xB6"
// Temperature and humidity are sampled once and pressure four times, which takes at most 16.2 ms.
enum { OVERSAMPLING = 0x2C, FORCED = 0x01, MEASUREMENT_MS = 17, STARTUP_MS = 2 };

static uint8_t registers[LAST + 1 - T1];
static float celsius, pascals, humidity;

#define U8(at) registers[(at) - T1]
#define S8(at) ((int8_t)U8(at))
#define U16(at) (U8((at) + 1) << 8 | U8(at))
#define S16(at) ((float)(int16_t)U16(at))
#define ADC20(at) (U8(at) << 12 | U8((at) + 1) << 4 | U8((at) + 2) >> 4)

static void put_readings(void) {
    put_decimal("\"temperature_c\":", celsius);
    put_decimal(",\"pressure_hpa\":", pascals / 100);
    if (HAS_HUMIDITY)
        put_decimal(",\"humidity_pct\":", humidity);
}

NOINLINE static const char *load(uint8_t first, uint8_t last) {
    return transfer(&first, 1, &U8(first), last - first + 1);
}

static void compensate(void) {
    float x = ADC20(TEMPERATURE) / 16384.0f - U16(T1) / 1024.0f;
    float fine = x * (S16(T2) + x * S16(T3) / 64);
    celsius = fine / 5120;

    float t = fine / 2 - 64000;
    float offset = S16(P4) * 16 + t * (S16(P5) + t * S16(P6) / 65536) / 8192;
    float gain = U16(P1) * (1 + t * (S16(P2) + t * S16(P3) / 0x1p19f) / 0x1p34f);
    float p = (0x1p20f - ADC20(PRESSURE) - offset) * 6250 / gain;
    pascals = S16(P7) / 16 + p * (1 + S16(P8) / 0x1p19f + p * S16(P9) / 0x1p35f);
#if HAS_HUMIDITY
    t = fine - 76800;
    int h4 = S8(H4) * 16 + (U8(H_NIBBLES) & 15), h5 = S8(H5) * 16 + (U8(H_NIBBLES) >> 4);
    float drift = 1 + t * U8(H3) / 0x1p26f;
    float h = (U8(HUMIDITY) << 8 | U8(HUMIDITY + 1)) - h4 * 64 - t * h5 / 16384;
    h *= S16(H2) / 65536 * drift * (1 + t * drift * S8(H6) / 0x1p26f);
    humidity = percentage(h * (1 - h * U8(H1) / 0x1p19f));
#endif
}

// Starts from a reset each time, because another sensor may have been plugged in since the last reading.
static const char *measure(void) {
    TRY(load(CHIP_ID, CHIP_ID));
    if (HAS_HUMIDITY && U8(CHIP_ID) == BMP280)
        return "the part is a BMP280, which has no humidity: use the driver bmp280";
    if (U8(CHIP_ID) != BME280 && U8(CHIP_ID) != BMP280)
        return "the part is neither a BME280 nor a BMP280";
    TRY(command(RESET, 2, STARTUP_MS));
    TRY(load(STATUS, STATUS));
    if (U8(STATUS) & LOADING_CALIBRATION)
        esp32_delay_ms(5 * STARTUP_MS);
    // CTRL_HUM takes effect when CTRL_MEAS is written.
    static const uint8_t start[] = {CTRL_HUM, 1, CTRL_MEAS, OVERSAMPLING | FORCED};
    TRY(command(start + (HAS_HUMIDITY ? 0 : 2), HAS_HUMIDITY ? 4 : 2, MEASUREMENT_MS));
    TRY(load(T1, H1));
    if (HAS_HUMIDITY)
        TRY(load(H2, H6));
    TRY(load(STATUS, LAST));
    // The mode returns to sleep when the data are ready. A power loss would also clear the oversampling.
    if (U8(STATUS) & MEASURING || U8(CTRL_MEAS) != OVERSAMPLING)
        return unfinished;
    if (!U16(P1))
        return "the sensor's calibration is invalid";
    compensate();
    return 0;
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    return read_i2c_settings(0x76);
}
