// The special functions of `math`. With double precision inside, short series replace 7 KB of libm.
#include <math.h>

#include "port.h"

#define SHARED __attribute__((noinline)) static double

SHARED exponential_minus_one(double x) {
    if (fabs(x) > 200) { // beyond the range of a float
        return x > 0 ? INFINITY : -1;
    }
    int halvings = 0;
    for (; fabs(x) > 0.25; halvings++) {
        x /= 2;
    }
    double sum = 1;
    for (int n = 12; n > 1; n--) {
        sum = 1 + sum * x / n;
    }
    for (sum *= x; halvings > 0; halvings--) {
        sum *= sum + 2;
    }
    return sum;
}

SHARED exponential(double x) {
    const double power = exponential_minus_one(fabs(x)) + 1;
    return x < 0 ? 1 / power : power;
}

// One step of Newton's method doubles the digits of logf().
SHARED logarithm(double x) {
    const double estimate = logf(x);
    return isfinite(estimate) ? estimate + (x * exponential(-estimate) - 1) : estimate;
}

SHARED logarithm_of_one_plus(double x) {
    return fabs(x) < 1e-5 ? x * (1 - x / 2) : logarithm((1 + x) / 2) + M_LN2;
}

static float hyperbolic_tangent(double x) {
    const double grown = exponential_minus_one(-2 * fabs(x));
    return copysign(grown / (grown + 2), x);
}

static float area_sine(double x) {
    return isinf(x) ? x : copysign(logarithm_of_one_plus(fabs(x) + x * x / (1 + sqrt(1 + x * x))), x);
}

// erf() by its series, or erfc() by its continued fraction, whichever converges.
SHARED error_function(double x, bool is_complement) {
    const double size = fabs(x), scale = exponential(-x * x) * M_2_SQRTPI;
    double sum = size;
    for (int n = 40; n > 0; n--) {
        sum = size + (size < 2 ? sum * x * x / (n + 0.5) : n / (2 * sum));
    }
    const double tail = size < 2 ? 1 - scale * sum : scale / (2 * sum);
    if (is_complement) {
        return x < 0 ? 2 - tail : tail;
    }
    return copysign(size < 2 ? scale * sum : 1 - tail, x);
}

// Stirling's series. A small argument is shifted up, and a negative one is reflected.
SHARED log_gamma(double x) {
    if (x == 1 || x == 2 || isinf(x)) {
        return isinf(x) ? INFINITY : 0;
    }
    double z = x > 0 ? x : 1 - x, product = 1;
    for (; z < 16; z++) {
        product *= z;
    }
    const double log_root_two_pi = 0.9189385332046727;
    const double series = (1 - (1 - 2 / (7 * z * z)) / (30 * z * z)) / (12 * z);
    const double result = (z - 0.5) * logarithm(z) - z + log_root_two_pi + series - logarithm(product);
    return x > 0 ? result : -logarithm(sinf(M_PI * fabs(x - rint(x))) / M_PI) - result;
}

static float gamma_function(double x) {
    const double size = x == -INFINITY ? NAN : exponential(log_gamma(x));
    return x < 0 && floor(x) != 2 * floor(x / 2) ? -size : size;
}

// Replaces libm's reduction of an angle to quarter turns and a rest. Each product with 24 bits of 2/pi is
// exact.
int32_t __ieee754_rem_pio2f(float angle, float *rest) {
    static const int32_t two_over_pi[] = {0xa2f983, 0x6e4e44, 0x1529fc, 0x2757d1,
                                          0xf534dd, 0xc0db62, 0x95993c, 0x439041};
    double scaled = angle, fraction = 0;
    int32_t quarters = 0;
    for (size_t i = 0; i < MP_ARRAY_SIZE(two_over_pi) && fabs(scaled) > 0x1p-56; i++) {
        scaled *= 0x1p-24;
        const double part = scaled * two_over_pi[i];
        fraction += part - 4 * rint(part / 4);
        quarters += (int32_t)rint(fraction);
        fraction -= rint(fraction);
    }
    rest[0] = fraction * M_PI_2;
    rest[1] = fraction * M_PI_2 - rest[0];
    return quarters;
}

#define FUNCTION(name, value)                                                                                \
    static float special_##name(float argument) {                                                            \
        const double x = argument;                                                                           \
        return value;                                                                                        \
    }

FUNCTION(expm1, exponential_minus_one(x))
FUNCTION(log2, logarithm(x) / M_LN2)
FUNCTION(log10, logarithm(x) / M_LN10)
FUNCTION(cosh, (exponential(x) + exponential(-x)) / 2)
FUNCTION(sinh, (exponential_minus_one(x) - exponential_minus_one(-x)) / 2)
FUNCTION(tanh, hyperbolic_tangent(x))
FUNCTION(acosh, x < 1 ? NAN : area_sine(sqrt((x - 1) * (x + 1))))
FUNCTION(asinh, area_sine(x))
FUNCTION(atanh, logarithm_of_one_plus(2 * x / (1 - x)) / 2)
FUNCTION(erf, error_function(x, false))
FUNCTION(erfc, error_function(x, true))
FUNCTION(gamma, gamma_function(x))
FUNCTION(lgamma, log_gamma(x))

#define expm1f special_expm1
#define log2f special_log2
#define log10f special_log10
#define coshf special_cosh
#define sinhf special_sinh
#define tanhf special_tanh
#define acoshf special_acosh
#define asinhf special_asinh
#define atanhf special_atanh
#define erff special_erf
#define erfcf special_erfc
#define tgammaf special_gamma
#define lgammaf special_lgamma
#include "py/modmath.c"
