// f32: a fast Fourier transform, and the normalized magnitudes of its result.
#include "programs.h"

enum { BITS = 9, SIZE = 1 << BITS, FRAMES = 24 };

static float real[SIZE], imaginary[SIZE];

static uint32_t mirrored(uint32_t index) {
    uint32_t result = 0;
    for (int bit = 0; bit < BITS; bit++) {
        result = result << 1 | (index >> bit & 1);
    }
    return result;
}

static void transform(void) {
    float step_real = -1, step_imaginary = 0;
    for (int half = 1; half < SIZE; half *= 2) {
        float turn_real = 1, turn_imaginary = 0;
        for (int offset = 0; offset < half; offset++) {
            for (int low = offset; low < SIZE; low += 2 * half) {
                const int high = low + half;
                const float re = turn_real * real[high] - turn_imaginary * imaginary[high];
                const float im = turn_real * imaginary[high] + turn_imaginary * real[high];
                real[high] = real[low] - re;
                imaginary[high] = imaginary[low] - im;
                real[low] += re;
                imaginary[low] += im;
            }
            const float next = turn_real * step_real - turn_imaginary * step_imaginary;
            turn_imaginary = turn_real * step_imaginary + turn_imaginary * step_real;
            turn_real = next;
        }
        step_imaginary = -__builtin_sqrtf((1 - step_real) / 2);
        step_real = __builtin_sqrtf((1 + step_real) / 2);
    }
}

uint32_t spectrum(void) {
    uint32_t seed = 4, checksum = 0;
    for (int frame = 0; frame < FRAMES; frame++) {
        for (uint32_t i = 0; i < SIZE; i++) {
            real[mirrored(i)] = (float)(next_random(&seed) % 4096);
            imaginary[i] = 0;
        }
        transform();
        for (int i = 1; i < SIZE / 2; i++) {
            const float magnitude = __builtin_sqrtf(real[i] * real[i] + imaginary[i] * imaginary[i]);
            checksum += (uint32_t)(1000 * magnitude / real[0]);
        }
    }
    return checksum;
}
