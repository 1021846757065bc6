// HMAC-SHA-256 of RFC 2104. The hash is that of MicroPython's source archive, which examples/build.py
// unpacks.
#ifndef HMAC_H
#define HMAC_H

#include "sha256.h"

#include <stdint.h>

enum { HASH_BLOCK_BYTES = 64, MAC_CHARS = 2 * SHA256_BLOCK_SIZE };

typedef struct {
    CRYAL_SHA256_CTX hash;
    uint8_t key[HASH_BLOCK_BYTES], digest[SHA256_BLOCK_SIZE];
} Hmac;

static void hmac_add(Hmac *hmac, const void *data, uint32_t length) {
    sha256_update(&hmac->hash, data, length);
}

static void start_with_key(Hmac *hmac, uint8_t pad) {
    for (uint32_t i = 0; i < HASH_BLOCK_BYTES; i++)
        hmac->key[i] ^= pad;
    sha256_init(&hmac->hash);
    hmac_add(hmac, hmac->key, HASH_BLOCK_BYTES);
}

static void hmac_begin(Hmac *hmac, const void *key, uint32_t length) {
    __builtin_memset(hmac->key, 0, HASH_BLOCK_BYTES);
    if (length > HASH_BLOCK_BYTES) {
        sha256_init(&hmac->hash);
        hmac_add(hmac, key, length);
        sha256_final(&hmac->hash, hmac->key);
    } else {
        __builtin_memcpy(hmac->key, key, length);
    }
    start_with_key(hmac, 0x36);
}

// Writes the result in lowercase hexadecimal digits.
static void hmac_end(Hmac *hmac, char mac[MAC_CHARS]) {
    sha256_final(&hmac->hash, hmac->digest);
    start_with_key(hmac, 0x36 ^ 0x5C); // the key still has the inner pad
    hmac_add(hmac, hmac->digest, SHA256_BLOCK_SIZE);
    sha256_final(&hmac->hash, hmac->digest);
    for (uint32_t i = 0; i < MAC_CHARS; i++) {
        const uint8_t digit = hmac->digest[i / 2] >> (i % 2 ? 0 : 4) & 15;
        mac[i] = digit < 10 ? '0' + digit : 'a' + digit - 10;
    }
}

#endif
