// When the readings of a user's driver expire, in C and in Python.
#ifndef EXPIRY_H
#define EXPIRY_H

enum { EXPIRY_INTERVALS = 5, LEAST_EXPIRY_MS = 60000 };

// Parts that report a tag, a key or a count are silent for days.
static inline int is_physical_unit(Text unit) {
    static const char others[] = "\0bool\0count\0text\0str\0string\0uid";
    for (const char *other = others; other < others + sizeof others; other += text_length(other) + 1)
        if (text_is(unit, other))
            return 0;
    return 1;
}

// The default of max-age-s for a driver that has a reading with a physical unit.
static inline uint32_t default_max_age_ms(uint32_t interval_ms) {
    const uint32_t ms = EXPIRY_INTERVALS * interval_ms;
    return ms < LEAST_EXPIRY_MS ? LEAST_EXPIRY_MS : ms;
}

#endif
