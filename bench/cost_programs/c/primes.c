// 64-bit division: Fermat's test on 32-bit numbers, and the decimal digits of their squares.
#include "programs.h"

static uint64_t power(uint64_t base, uint32_t exponent, uint64_t modulus) {
    uint64_t result = 1;
    for (; exponent; exponent >>= 1) {
        if (exponent & 1) {
            result = result * base % modulus;
        }
        base = base * base % modulus;
    }
    return result;
}

uint32_t primes(void) {
    uint32_t seed = 3, checksum = 0;
    for (int i = 0; i < 1000; i++) {
        const uint32_t candidate = next_random(&seed) | 0x80000001u;
        checksum += power(2, candidate - 1, candidate) == 1;
        for (uint64_t rest = (uint64_t)candidate * candidate; rest; rest /= 10) {
            checksum += rest % 10;
        }
    }
    return checksum;
}
