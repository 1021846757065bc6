// Bytes and bulk memory: finds repeats in a log with a hash table, and copies them to rebuild it.
#include "programs.h"

enum { SIZE = 8192, SLOTS = 1024, LEAST_MATCH = 4, ROUNDS = 20 };

static uint8_t text[SIZE], rebuilt[SIZE];
static uint16_t latest[SLOTS];

static void write_log(uint32_t *seed) {
    static const char *const words[] = {"temperature=", "humidity=", "valve open\n", "valve shut\n", "21.5 "};
    for (uint32_t at = 0; at < SIZE - 1;) {
        for (const char *word = words[next_random(seed) % 5]; *word && at < SIZE - 1; word++) {
            text[at++] = *word;
        }
        text[at++] = '0' + next_random(seed) % 10;
    }
}

static uint32_t count_tokens(void) {
    __builtin_memset(latest, 0, sizeof latest);
    uint32_t tokens = 0;
    for (uint32_t at = 0; at + LEAST_MATCH <= SIZE; tokens++) {
        uint32_t start;
        __builtin_memcpy(&start, text + at, sizeof start);
        uint16_t *slot = &latest[start * 2654435761u >> 22];
        const uint32_t earlier = *slot;
        *slot = at;
        uint32_t length = 0;
        while (earlier + length < at && at + length < SIZE && text[earlier + length] == text[at + length]) {
            length++;
        }
        if (length >= LEAST_MATCH) {
            __builtin_memcpy(rebuilt + at, rebuilt + earlier, length);
            at += length;
        } else {
            rebuilt[at] = text[at];
            at++;
        }
    }
    return tokens;
}

uint32_t compress(void) {
    uint32_t seed = 5, checksum = 0;
    for (int round = 0; round < ROUNDS; round++) {
        write_log(&seed);
        checksum += count_tokens();
        checksum += rebuilt[SIZE / 2];
    }
    return checksum;
}
