// Formatting, parsing, sorting, allocation, dates and mathematics from the C library, hashed into one result.
#include "no_files.h"

#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

static uint64_t state, hash;

static uint64_t next(void) {
    state = state * 6364136223846793005u + 1442695040888963407u;
    return state ^ state >> 29;
}

static void add(const void *bytes, size_t size) {
    for (size_t i = 0; i < size; i++) {
        hash = (hash ^ ((const uint8_t *)bytes)[i]) * 1099511628211u;
    }
}

static int ascending(const void *a, const void *b) {
    const double x = *(const double *)a, y = *(const double *)b;
    return (x > y) - (x < y);
}

__attribute__((export_name("run"))) uint64_t run(uint32_t seed) {
    state = hash = seed;
    const size_t count = 10 + next() % 20;
    double *values = NULL;
    for (size_t i = 0; i < count; i++) {
        const double x = ldexp((double)(int64_t)next(), (int)(next() % 40) - 80);
        values = realloc(values, (i + 1) * sizeof *values);
        values[i] =
            sin(x) * pow(fabs(x), 0.3) + fmod(x, 3.7) + fma(x, 0.1, atan2(x, 2)) + logf(fabsf((float)x));
    }
    qsort(values, count, sizeof *values, ascending);
    for (size_t i = 0; i < count; i++) {
        char text[200], *rest;
        snprintf(text, sizeof text, "%.17g %lld %a %08.3f", values[i], (long long)next(), values[i],
                 values[i]);
        add(text, strlen(text));
        const double real = strtod(text, &rest);
        const __int128 wide = (__int128)strtoll(rest, NULL, 10) * next() / (next() >> 20 | 1);
        add(&real, sizeof real);
        add(&wide, sizeof wide);
        const time_t moment = (time_t)(next() >> 31);
        add(text, strftime(text, sizeof text, "%a %F %T %j", gmtime(&moment)));
    }
    free(values);
    return hash;
}
