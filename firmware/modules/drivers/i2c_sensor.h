// I2C transfers that return a failure or 0, and the CRC of Sensirion and Aosong.
#ifndef I2C_SENSOR_H
#define I2C_SENSOR_H

#include "sensor.h"

static uint32_t bus, address;

static inline int32_t read_i2c_settings(uint32_t default_address) {
    bus = number_setting("I2C_BUS", 0, 1);
    address = number_setting("I2C_ADDR", default_address, 0x77);
    return is_misconfigured;
}

NOINLINE static const char *transfer(const void *data, uint32_t length, uint8_t *reply, uint32_t count) {
    int32_t result = k32_i2c_transfer(bus, address, data, length, reply, count);
    return result >= 0                 ? 0
           : result == K32_ERR_TIMEOUT ? "the bus is held low"
           : result == K32_ERR_IO      ? "the part refuses a command: is it another model?"
                                       : silent;
}

// Sends a command, and waits for the part to execute it. A wait can end up to 1 ms early.
NOINLINE static const char *command(const void *data, uint32_t length, uint32_t ms) {
    TRY(transfer(data, length, 0, 0));
    esp32_delay_ms(ms + 1);
    return 0;
}

// Polynomial 0x31, initial value 0xFF. It is 0 for data that end with their CRC.
NOINLINE static uint8_t crc8(const uint8_t *data, uint32_t length) {
    uint8_t crc = 0xFF;
    for (uint32_t bit = 0; bit < 8 * length; bit++)
        crc = crc << 1 ^ ((crc ^ data[bit / 8] << bit % 8) & 0x80 ? 0x31 : 0);
    return crc;
}

// Reads up to three of Sensirion's 16-bit words, each of which has a CRC.
NOINLINE static const char *read_words(uint16_t *words, uint32_t count) {
    uint8_t reply[9];
    TRY(transfer(0, 0, reply, 3 * count));
    for (const uint8_t *word = reply; count--; word += 3) {
        if (crc8(word, 3))
            return corrupt;
        *words++ = word[0] << 8 | word[1];
    }
    return 0;
}

static inline float sensirion_celsius(uint16_t word) {
    return word * (175.0f / 65535) - 45;
}

#endif
