// The cases that vm.c adds to the VM's switch. MicroPython decodes these bytecodes with a chain of
// comparisons.
#ifndef BYTECODES_H
#define BYTECODES_H

// A small integer n is stored as 2n + 1, which most operations need not decode.
#define WITH_SMALL_INTS(is_valid, value)                                                                     \
    {                                                                                                        \
        const mp_int_t a = (mp_int_t)sp[-1], b = (mp_int_t)sp[0];                                            \
        __attribute__((unused)) mp_int_t result;                                                             \
        if (a & b & 1 && (is_valid)) {                                                                       \
            *--sp = (mp_obj_t)(value);                                                                       \
            DISPATCH();                                                                                      \
        }                                                                                                    \
        goto other_operands;                                                                                 \
    }

#define BINARY(name) (MP_BC_BINARY_OP_MULTI + MP_BINARY_OP_##name)
#define COMPARISON(name, test)                                                                               \
    case BINARY(name):                                                                                       \
        WITH_SMALL_INTS(true, (test) ? mp_const_true : mp_const_false)
#define ARITHMETIC(name, is_valid, value)                                                                    \
    case BINARY(name):                                                                                       \
    case BINARY(INPLACE_##name):                                                                             \
        WITH_SMALL_INTS(is_valid, value)
#define ALL_OF(group) group... group + group##_NUM - 1

// It starts and ends in the middle of a `case`, because it takes the place of one bytecode's number.
// clang-format off
#define ADDED_CASES                                                                                          \
    ALL_OF(MP_BC_LOAD_CONST_SMALL_INT_MULTI):                                                                \
        PUSH(MP_OBJ_NEW_SMALL_INT(ip[-1] - MP_BC_LOAD_CONST_SMALL_INT_MULTI -                                \
                                  MP_BC_LOAD_CONST_SMALL_INT_MULTI_EXCESS));                                 \
        DISPATCH();                                                                                          \
    case ALL_OF(MP_BC_LOAD_FAST_MULTI):                                                                      \
        if ((*++sp = fastn[MP_BC_LOAD_FAST_MULTI - ip[-1]]) == MP_OBJ_NULL) {                                \
            goto local_name_error;                                                                           \
        }                                                                                                    \
        DISPATCH();                                                                                          \
    case ALL_OF(MP_BC_STORE_FAST_MULTI):                                                                     \
        fastn[MP_BC_STORE_FAST_MULTI - ip[-1]] = POP();                                                      \
        DISPATCH();                                                                                          \
    COMPARISON(LESS, a < b)                                                                                  \
    COMPARISON(MORE, a > b)                                                                                  \
    COMPARISON(EQUAL, a == b)                                                                                \
    COMPARISON(LESS_EQUAL, a <= b)                                                                           \
    COMPARISON(MORE_EQUAL, a >= b)                                                                           \
    COMPARISON(NOT_EQUAL, a != b)                                                                            \
    ARITHMETIC(AND, true, a & b)                                                                             \
    ARITHMETIC(OR, true, a | b)                                                                              \
    ARITHMETIC(XOR, true, (a ^ b) | 1)                                                                       \
    ARITHMETIC(ADD, !__builtin_add_overflow(a, b - 1, &result), result)                                      \
    ARITHMETIC(SUBTRACT, !__builtin_sub_overflow(a, b - 1, &result), result)                                 \
    ARITHMETIC(MULTIPLY, !__builtin_mul_overflow(a >> 1, b - 1, &result), result | 1)                        \
    ARITHMETIC(FLOOR_DIVIDE, a > 0 && b > 1, MP_OBJ_NEW_SMALL_INT((a >> 1) / (b >> 1)))                      \
    ARITHMETIC(MODULO, a > 0 && b > 1, MP_OBJ_NEW_SMALL_INT((a >> 1) % (b >> 1)))                            \
    ARITHMETIC(RSHIFT, (mp_uint_t)b < 64, a >> (b >> 1) | 1)                                                 \
    ARITHMETIC(LSHIFT, (mp_uint_t)b < 60 && !((mp_uint_t)a >> (31 - (b >> 1))), (a - 1) << (b >> 1) | 1)     \
    case BINARY(IS):                                                                                         \
        sp--;                                                                                                \
        SET_TOP(sp[0] == sp[1] ? mp_const_true : mp_const_false);                                            \
        DISPATCH();                                                                                          \
    case BINARY(IN):                                                                                         \
    case BINARY(TRUE_DIVIDE):                                                                                \
    other_operands:                                                                                          \
        sp--;                                                                                                \
        SET_TOP(other_binary_op(ip[-1] - MP_BC_BINARY_OP_MULTI, sp[0], sp[1]));                              \
        DISPATCH();                                                                                          \
    case
// clang-format on

#endif
