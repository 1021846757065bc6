// Makes literals exact. MicroPython would save floats with 7 digits, and parse them in single precision.
#include <math.h>

#include "py/parsenum.h"
#include "py/persistentcode.h"
#include "py/smallint.h"

#include "port.h"

enum { MOST_DIGITS = 9, LARGEST_EXPONENT = 300 };

static double power_of_ten(int exponent) {
    double power = 1;
    for (int i = MIN(LARGEST_EXPONENT, exponent < 0 ? -exponent : exponent); i > 0; i--) {
        power *= 10;
    }
    return exponent < 0 ? 1 / power : power;
}

// Prints a float with the fewest digits that are parsed as the same value. A literal is never negative.
static void print_exactly(const mp_print_t *print, mp_obj_t number, mp_print_kind_t kind) {
    const mp_float_t value = mp_obj_is_float(number) ? mp_obj_float_get(number) : 0;
    if (!(value > 0 && isfinite(value))) {
        mp_obj_print_helper(print, number, kind);
        return;
    }
    for (int exponent = __FLT_MAX_10_EXP__;; exponent--) {
        const uint32_t digits = value / power_of_ten(exponent) + 0.5;
        const double parsed =
            exponent < 0 ? digits / power_of_ten(-exponent) : digits * power_of_ten(exponent);
        if ((mp_float_t)parsed == value || digits >= power_of_ten(MOST_DIGITS - 1)) {
            mp_printf(print, "%ue%d", digits, exponent);
            return;
        }
    }
}

// The parser makes a big integer of the least small one, which is the value of uctypes.ARRAY.
static mp_obj_t load_integer(const char *text, size_t length, int base, mp_lexer_t *lexer) {
    const mp_obj_t least = MP_OBJ_NEW_SMALL_INT(MP_SMALL_INT_MIN);
    const mp_obj_t value = mp_parse_num_integer(text, length, base, lexer);
    return mp_obj_equal(value, least) ? least : value;
}

#define mp_parse_num_integer load_integer
#define mp_obj_print_helper print_exactly
#include "py/persistentcode.c"
#undef mp_obj_print_helper
#undef mp_parse_num_integer

#ifndef NO_QSTR // that pass reads all files as one, and would keep these macros
#undef MICROPY_FLOAT_IMPL
#undef MICROPY_FLOAT_C_FUN
#define MICROPY_FLOAT_IMPL MICROPY_FLOAT_IMPL_DOUBLE
#define MICROPY_FLOAT_C_FUN(name) PARSING_##name
#define PARSING_nan(text) NAN
#define PARSING_pow(ten, exponent) power_of_ten(exponent)
#define mp_float_t double
#define mp_float_uint_t uint64_t
#endif
#include "py/parsenum.c"
