// Each program returns a checksum of its results.
#pragma once

#include <stdint.h>

uint32_t kalman(void);
uint32_t routes(void);
uint32_t primes(void);
uint32_t spectrum(void);
uint32_t compress(void);
uint32_t maze(void);

static inline uint32_t next_random(uint32_t *state) {
    *state ^= *state << 13;
    *state ^= *state >> 17;
    *state ^= *state << 5;
    return *state;
}
