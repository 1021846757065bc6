// Measures the temperature with a BME688 on I2C for each request. Registers and formula: Bosch's data sheet.
#define ROOM_BYTES 1024
#include "answer.h"
#include "request.h"

enum { BUS = 0, ADDRESS = 0x77, MEASUREMENT_MS = 20 };
enum { TEMPERATURE = 0x22, CTRL_MEAS = 0x74, PAR_T2 = 0x8A, PAR_T1 = 0xE9 };

static int32_t read_registers(uint8_t first, uint8_t *out, uint32_t count) {
    return k32_i2c_transfer(BUS, ADDRESS, &first, 1, out, count);
}

// Returns a negative error of the pod ABI if the sensor fails.
static int32_t measure(float *celsius) {
    static const uint8_t force[] = {CTRL_MEAS, 0x41}; // one measurement, oversampled twice
    uint8_t t1[2], t2[3], raw[3];
    int32_t result = esp32_i2c_write(BUS, ADDRESS, force, sizeof force);
    esp32_delay_ms(MEASUREMENT_MS);
    if (result < 0 || (result = read_registers(PAR_T1, t1, 2)) < 0 ||
        (result = read_registers(PAR_T2, t2, 3)) < 0 || (result = read_registers(TEMPERATURE, raw, 3)) < 0)
        return result;
    float x = (raw[0] << 12 | raw[1] << 4 | raw[2] >> 4) / 16384.0f - (t1[1] << 8 | t1[0]) / 1024.0f;
    *celsius = (x * (int16_t)(t2[1] << 8 | t2[0]) + x * x / 4 * (int8_t)t2[2]) / 5120;
    return 0;
}

K32_EXPORT("k32_handle") int32_t k32_handle(uint32_t block, uint32_t length) {
    if (!text_is(read_request(block, length).path, "/"))
        return answer_not_found();
    float celsius = 0;
    int32_t error = measure(&celsius);
    answer_begin(error ? 502 : 200, "application/json");
    if (error) {
        answer_text("{\"error\":-");
        answer_number((uint32_t)-error);
    } else {
        uint32_t tenths = (uint32_t)(__builtin_fabsf(celsius) * 10 + 0.5f);
        answer_text(celsius < 0 ? "{\"temperature_c\":-" : "{\"temperature_c\":");
        answer_number(tenths / 10);
        answer_text(".");
        answer_number(tenths % 10);
    }
    answer_text("}\n");
    return 0;
}
