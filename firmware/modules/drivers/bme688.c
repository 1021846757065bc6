// A BME688 on I2C, in forced mode. Registers and formulas: Bosch's data sheet.
#include "driver.h"

enum { HEATER_TRIM = 0x00, HEATER_RANGE = 0x02, CHIP_ID = 0xD0, VARIANT = 0xF0 };
enum { STATUS = 0x1D, PRESSURE = 0x1F, TEMPERATURE = 0x22, HUMIDITY = 0x25, GAS = 0x2C };
enum { RES_HEAT = 0x5A, GAS_WAIT = 0x64, CTRL_GAS = 0x71, CTRL_HUM = 0x72, CTRL_MEAS = 0x74 };
// Calibration.
enum { T1 = 0xE9, T2 = 0x8A, T3 = 0x8C, G1 = 0xED, G2 = 0xEB, G3 = 0xEE };
enum { P1 = 0x8E, P2 = 0x90, P3 = 0x92, P4 = 0x94, P5 = 0x96 };
enum { P6 = 0x99, P7 = 0x98, P8 = 0x9C, P9 = 0x9E, P10 = 0xA0 };
enum { H2 = 0xE1, H_NIBBLES, H1, H3, H4, H5, H6, H7 };
// One measurement with temperature oversampled twice and pressure four times takes 20 ms.
enum { FORCED = 0x4D, MEASUREMENT_MS = 30, NEW_DATA = 0x80, RUN_GAS = 0x20, GAS_VALID_AND_STABLE = 0x30 };

static uint32_t bus, address, has_gas, heater_c, heater_ms;
static uint8_t registers[VARIANT + 1];

static int load(uint8_t first, uint8_t last) {
    return k32_i2c_transfer(bus, address, &first, 1, registers + first, last - first + 1) >= 0;
}

#define S8(at) ((float)(int8_t)registers[at])
#define U16(at) (registers[(at) + 1] << 8 | registers[at])
#define S16(at) ((float)(int16_t)U16(at))
#define ADC20(at) (registers[at] << 12 | registers[(at) + 1] << 4 | registers[(at) + 2] >> 4)

static float celsius(void) {
    float x = ADC20(TEMPERATURE) / 16384.0f - U16(T1) / 1024.0f;
    return x * (S16(T2) + x * S8(T3) / 4) / 5120;
}

static float pascals(float temperature) {
    float t = (temperature - 25) * 2560;
    float offset = S16(P4) * 16 + t * (S16(P5) + t * S8(P6) / 0x1p18f) / 8192;
    float gain = U16(P1) * (1 + t * (S16(P2) + t * S8(P3) / 16384) / 0x1p34f);
    float p = (0x1p20f - ADC20(PRESSURE) - offset) * 6250 / gain;
    return S8(P7) * 8 + p * (1 + S16(P8) / 0x1p19f + p * (S16(P9) / 0x1p35f + p * registers[P10] / 0x1p45f));
}

static float humidity(float t) {
    int offset = registers[H1] << 4 | (registers[H_NIBBLES] & 15),
        gain = registers[H2] << 4 | registers[H_NIBBLES] >> 4;
    float x = (registers[HUMIDITY] << 8 | registers[HUMIDITY + 1]) - offset * 16 - t * S8(H3) / 2;
    x *= gain / 0x1p18f * (1 + t * (S8(H4) + t * S8(H5) / 64) / 16384);
    x += x * x * (registers[H6] + t * S8(H7) / 128) / 16384;
    return x < 0 ? 0 : x > 100 ? 100 : x;
}

static void put_readings(void) {
    float temperature = celsius();
    put_decimal("\"temperature_c\":", temperature);
    put_decimal(",\"pressure_hpa\":", pascals(temperature) / 100);
    put_decimal(",\"humidity_pct\":", humidity(temperature));
    uint32_t gas = registers[GAS] << 8 | registers[GAS + 1];
    if (has_gas && (gas & GAS_VALID_AND_STABLE) == GAS_VALID_AND_STABLE)
        put_number(",\"gas_ohms\":", 1000000ull * (262144 >> (gas & 15)) / (2560 + 3 * (gas >> 6)));
}

// For an ambient temperature of 25 degrees, which has little influence.
static uint8_t heater_resistance(void) {
    float ohms = (49 + S8(G1) / 16) * (1 + heater_c * (0.00235f + S16(G2) / 65536000)) + 25 * S8(G3) / 1024;
    float code = 13.6f * ohms / ((4 + (registers[HEATER_RANGE] >> 4 & 3)) * (1 + S8(HEATER_TRIM) / 500)) - 85;
    return code < 0 ? 0 : code > 255 ? 255 : (uint8_t)code;
}

static const char *measure(void) {
    static const char silent[] = "the sensor does not answer";
    // After a failure, another sensor may have been plugged in.
    if (failure &&
        !(load(CHIP_ID, CHIP_ID) && load(H2, VARIANT) && load(T2, P10) && load(HEATER_TRIM, HEATER_RANGE)))
        return silent;
    if (registers[CHIP_ID] != 0x61 || registers[VARIANT] != 1 || !U16(P1))
        return "the part is not a BME688";
    // The upper two bits select a unit of 1, 4 or 16 ms.
    uint8_t wait = heater_ms < 64    ? heater_ms
                   : heater_ms < 256 ? 0x40 | heater_ms / 4
                                     : 0x80 | heater_ms / 16;
    uint8_t start[] = {
        RES_HEAT, heater_resistance(), GAS_WAIT, wait, CTRL_GAS, has_gas ? RUN_GAS : 0, CTRL_HUM,
        1,        CTRL_MEAS,           FORCED};
    if (esp32_i2c_write(bus, address, start, sizeof start) < 0)
        return silent;
    esp32_delay_ms(MEASUREMENT_MS + (has_gas ? heater_ms : 0));
    return !load(STATUS, GAS + 1)         ? silent
           : registers[STATUS] & NEW_DATA ? 0
                                          : "the measurement did not finish";
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    bus = number_setting("I2C_BUS", 0, 1);
    address = number_setting("I2C_ADDR", 0x77, 0x77);
    has_gas = bool_setting(SETTING_GAS);
    heater_c = number_setting(SETTING_HEATER_C);
    heater_ms = number_setting(SETTING_HEATER_MS);
    return is_misconfigured;
}

K32_EXPORT("k32_tick") int32_t k32_tick(uint32_t argument) {
    (void)argument;
    failure = measure();
    publish();
    return 0;
}
