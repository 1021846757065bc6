// Issues the nonces that signed requests name, and accepts each of them once.
//
// A nonce is a random base plus a count. Only a signed request makes an earlier nonce stale, so a client
// without the password cannot lock others out by asking for many.
#ifndef NONCES_H
#define NONCES_H

#include "content.h"

enum { REMEMBERED_NONCES = 8, NONCE_DIGITS = 20 };

// `used` has the highest counts that requests have named. Every lower count is stale.
static struct {
    uint64_t base;
    uint32_t issued, used[REMEMBERED_NONCES];
} nonces;

// A restored pod needs this, because its snapshot may be older than requests that it has served.
static void revoke_nonces(void) {
    nonces.issued = 0;
}

// Returns the number of digits. The base is drawn here, because a chip's random numbers need its radio.
static uint32_t issue_nonce(char digits[NONCE_DIGITS]) {
    if (!nonces.issued || nonces.issued == UINT32_MAX) {
        __builtin_memset(&nonces, 0, sizeof nonces);
        nonces.base = (uint64_t)k32_random() << 32 | k32_random();
    }
    return format_number(digits, nonces.base + ++nonces.issued);
}

static uint32_t *lowest_used(void) {
    uint32_t *lowest = nonces.used;
    for (uint32_t i = 1; i < REMEMBERED_NONCES; i++)
        lowest = nonces.used[i] < *lowest ? &nonces.used[i] : lowest;
    return lowest;
}

// Returns the count of a nonce that no request has used yet, or 0.
static uint32_t fresh_count(Text nonce) {
    uint64_t number = 0;
    for (uint32_t i = 0; i < nonce.length; i++)
        number = 10 * number + (nonce.at[i] - '0');
    const uint64_t count = number - nonces.base;
    for (uint32_t i = 0; i < REMEMBERED_NONCES; i++)
        if (count == nonces.used[i])
            return 0;
    return count > *lowest_used() && count <= nonces.issued ? count : 0;
}

static void use_nonce(uint32_t count) {
    *lowest_used() = count;
}

#endif
