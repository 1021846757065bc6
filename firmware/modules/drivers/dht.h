// The protocol that the DHT11 and the DHT22 share. Timing: Aosong's data sheets.
#ifndef DHT_H
#define DHT_H

#include "climate.h"

// A driver defines START_US, the length of its start pulse, and these functions, which check and convert
// `data`.
static int is_intact(void);
static const char *convert(void);

// A frame has the start pulse, a pause, the response's low and high, 40 bits of a low and a high, and a low.
enum { IDLE_US = START_US + 400, TIMEOUT_MS = 100, BITS = 40, FIRST_BIT = 5, FRAME = 85 };
enum { ONE_US = 48, LONGEST_US = 110 }; // a 0 is high for 22 to 30 us, and a 1 for 68 to 75
enum { SPACING_MS = 2050, FRESH_MS = 3000 };

static uint32_t pin;
static uint64_t asked_at_ms;
static enum { FAILED, REPORTED, DISCARDED } last_reply;
static uint8_t data[5];

static inline int has_full_checksum(void) {
    return (uint8_t)(data[0] + data[1] + data[2] + data[3]) == data[4];
}

static const char *request(void) {
    uint16_t durations[FRAME];
    int32_t count = k32_pulse_capture(pin, START_US, IDLE_US, TIMEOUT_MS, durations, FRAME);
    TRY(wire_failure(count));
    if (count < FRAME)
        return count < FIRST_BIT ? silent : corrupt;
    for (uint32_t bit = 0; bit < BITS; bit++) {
        uint32_t high_us = durations[FIRST_BIT + 2 * bit];
        if (high_us > LONGEST_US)
            return corrupt;
        data[bit / 8] = data[bit / 8] << 1 | (high_us > ONE_US);
    }
    return is_intact() ? 0 : corrupt;
}

// Each request returns the measurement that the previous one started, so an old one is discarded.
static const char *measure(void) {
    uint64_t age_ms = k32_time_ms() - asked_at_ms;
    if (asked_at_ms && age_ms < SPACING_MS)
        return resume_in(SPACING_MS - age_ms);
    uint32_t is_fresh = last_reply == DISCARDED || (last_reply == REPORTED && age_ms < FRESH_MS);
    const char *problem = request();
    asked_at_ms = k32_time_ms();
    last_reply = problem ? FAILED : is_fresh ? REPORTED : DISCARDED;
    if (problem)
        return problem;
    return is_fresh ? convert() : resume_in(SPACING_MS);
}

K32_EXPORT("k32_init") int32_t k32_init(void) {
    pin = number_setting("PIN_PIN", 0, 255);
    return is_misconfigured;
}

#endif
