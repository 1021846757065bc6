// The macros that ops are made of: operands, control flow, bounds checks and forms. They are for
// interpreter_ops.hpp alone, and name the members of its Machine.
#pragma once

// Operands in slots, in code and in the accumulator, by class.
#define SLOT_i32(n) frame[n]
#define SLOT_i64(n) uint64_t(*reinterpret_cast<const Wide *>(frame + (n)))
#ifdef K32_XTENSA_FLOATS
#define SLOT_f32(n) (*reinterpret_cast<const SlotFloat *>(frame + (n)))
#else
#define SLOT_f32(n) float_of(SLOT_i32(n))
#endif
#define SLOT_f64(n) double_of(SLOT_i64(n))
#define PUT_i32(n, v) frame[n] = (v)
#define PUT_i64(n, v) *reinterpret_cast<Wide *>(frame + (n)) = (v)
#define PUT_f32(n, v) PUT_i32(n, bits_of(v))
#define PUT_f64(n, v) PUT_i64(n, bits_of(v))
#define SHORT_i32(n) uint32_t(int32_t(int16_t(pc[n])))
#define SHORT_i64(n) uint64_t(int64_t(int16_t(pc[n])))
#define LONG_i32(n) constant32(pc + (n))
#define LONG_i64(n) constant64(pc + (n))
#define LONG_f32(n) float_of(LONG_i32(n))
#define LONG_f64(n) double_of(LONG_i64(n))
#define LONG_UNITS_i32 2
#define LONG_UNITS_i64 4
#define LONG_UNITS_f32 2
#define LONG_UNITS_f64 4
#define TYPE_i32 uint32_t
#define TYPE_i64 uint64_t
#define TYPE_f32 float
#define TYPE_f64 double

#ifdef __XTENSA__
// One accumulator in two registers.
#define ACC_i32 low
#define ACC_i64 (uint64_t(high) << 32 | low)
#define ACC_f32 float_of(low)
#define ACC_f64 double_of(ACC_i64)
#define SET_i32(v) low = (v)
#define SET_i64(v)                                                                                           \
    do {                                                                                                     \
        const uint64_t both_ = (v);                                                                          \
        low = uint32_t(both_);                                                                               \
        high = uint32_t(both_ >> 32);                                                                        \
    } while (0)
#define SET_f32(v) low = bits_of(v)
#define SET_f64(v) SET_i64(bits_of(v))
#else
// Integers in one register, f32 and f64 in two of their own.
#define ACC_i32 uint32_t(integer)
#define ACC_i64 integer
#define ACC_f32 single
#define ACC_f64 twice
#define SET_i32(v) integer = uint32_t(v)
#define SET_i64(v) integer = (v)
#define SET_f32(v) single = (v)
#define SET_f64(v) twice = (v)
#endif

#ifdef __clang__
#define INLINED [[gnu::noinline]] // clang would take minutes to inline them all
#else
#define INLINED [[gnu::always_inline]]
#endif
#define OP(label) INLINED Flow do_##label()
#define NEXT(n) return pc += (n), Flow::next
// A displacement counts from the start of its instruction.
#define JUMP(n) return pc += SignedUnit(pc[n]), Flow::jumped
#define JUMP_BACK(n) return pc += SignedUnit(pc[n]), use_fuel()

#define CHECK_ZERO(v)                                                                                        \
    if (__builtin_expect((v) == 0, 0)) {                                                                     \
        return fail(Trap::divide_by_zero);                                                                   \
    }
#define CHECK_OVERFLOW(condition)                                                                            \
    if (__builtin_expect(condition, 0)) {                                                                    \
        return fail(Trap::integer_overflow);                                                                 \
    }
#define CHECK_RANGE(v, low_end, high_end)                                                                    \
    if (__builtin_expect(!((v) > (low_end) && (v) < (high_end)), 0)) {                                       \
        if ((v) != (v)) {                                                                                    \
            return fail(Trap::conversion);                                                                   \
        }                                                                                                    \
        return fail(Trap::integer_overflow);                                                                 \
    }

// The binary forms. Each reads x and y, then gives the result to the accumulator, and to a slot in the `to`
// forms.
#define HANDLER(name, form, cls, expression, xs, ys, units)                                                  \
    OP(name##_##form) {                                                                                      \
        const TYPE_##cls x = xs;                                                                             \
        const TYPE_##cls y = ys;                                                                             \
        SET_##cls(expression);                                                                               \
        NEXT(units);                                                                                         \
    }
#define HANDLER_TO(name, form, cls, expression, xs, ys, units)                                               \
    OP(name##_##form##_to) {                                                                                 \
        const TYPE_##cls x = xs;                                                                             \
        const TYPE_##cls y = ys;                                                                             \
        const auto result = expression;                                                                      \
        SET_##cls(result);                                                                                   \
        PUT_##cls(pc[units], result);                                                                        \
        NEXT(units + 1);                                                                                     \
    }
#define HANDLER_IN(name, form, cls, expression, xs, ys, units)                                               \
    OP(name##_##form##_in) {                                                                                 \
        const TYPE_##cls x = xs;                                                                             \
        const TYPE_##cls y = ys;                                                                             \
        const auto result = expression;                                                                      \
        SET_##cls(result);                                                                                   \
        PUT_##cls(pc[1], result);                                                                            \
        NEXT(units);                                                                                         \
    }
#define BOTH(name, form, cls, expression, xs, ys, units)                                                     \
    HANDLER(name, form, cls, expression, xs, ys, units)                                                      \
    HANDLER_TO(name, form, cls, expression, xs, ys, units)
#define BIN_SS(M, n, c, e) M(n, ss, c, e, SLOT_##c(pc[1]), SLOT_##c(pc[2]), 3)
#define BIN_AS(M, n, c, e) M(n, as, c, e, ACC_##c, SLOT_##c(pc[1]), 2)
#define BIN_SA(M, n, c, e) M(n, sa, c, e, SLOT_##c(pc[1]), ACC_##c, 2)
#define BIN_SI(M, n, c, e) M(n, si, c, e, SLOT_##c(pc[1]), SHORT_##c(2), 3)
#define BIN_AI(M, n, c, e) M(n, ai, c, e, ACC_##c, SHORT_##c(1), 2)
#define BIN_SW(M, n, c, e) M(n, sw, c, e, SLOT_##c(pc[1]), LONG_##c(2), 2 + LONG_UNITS_##c)
#define BIN_AW(M, n, c, e) M(n, aw, c, e, ACC_##c, LONG_##c(1), 1 + LONG_UNITS_##c)

// The forms of a family, each made by the macro M.
#define FORMS_C(M, n, c, e)                                                                                  \
    BIN_SS(M, n, c, e)                                                                                       \
    BIN_AS(M, n, c, e) BIN_SI(M, n, c, e) BIN_AI(M, n, c, e) BIN_SW(M, n, c, e) BIN_AW(M, n, c, e)
#define FORMS_N(M, n, c, e) BIN_SS(M, n, c, e) BIN_AS(M, n, c, e) BIN_SA(M, n, c, e)
#define FORMS_S(M, n, c, e) FORMS_N(M, n, c, e) BIN_SI(M, n, c, e) BIN_AI(M, n, c, e)
#define FORMS_F(M, n, c, e) BIN_SS(M, n, c, e) BIN_AS(M, n, c, e) BIN_SW(M, n, c, e) BIN_AW(M, n, c, e)
#define FORMS_G(M, n, c, e) FORMS_F(M, n, c, e) BIN_SA(M, n, c, e)
#define FORMS_E(M, n, c, e) BIN_SS(M, n, c, e) BIN_AS(M, n, c, e) BIN_SI(M, n, c, e) BIN_AI(M, n, c, e)
#define FORMS_L(M, n, c, e) FORMS_E(M, n, c, e) BIN_SA(M, n, c, e)
#define IN_C(M, n, c, e) BIN_SS(M, n, c, e) BIN_AS(M, n, c, e) BIN_SI(M, n, c, e) BIN_SW(M, n, c, e)
#define IN_N(M, n, c, e) BIN_SS(M, n, c, e) BIN_SA(M, n, c, e)
#define IN_S(M, n, c, e) BIN_SI(M, n, c, e)
#define BIN_C(n, c, e) FORMS_C(BOTH, n, c, e) IN_C(HANDLER_IN, n, c, e)
#define BIN_N(n, c, e) FORMS_N(BOTH, n, c, e) IN_N(HANDLER_IN, n, c, e)
#define BIN_S(n, c, e) FORMS_S(BOTH, n, c, e) IN_S(HANDLER_IN, n, c, e)
#define BIN_F(n, c, e) FORMS_F(BOTH, n, c, e)
#define BIN_G(n, c, e) FORMS_G(BOTH, n, c, e)
#define BIN_H(n, c, e) FORMS_N(HANDLER, n, c, e)

#define COMPARE_VALUE(name, form, cls, expression, xs, ys, units)                                            \
    OP(name##_##form) {                                                                                      \
        const TYPE_##cls x = xs;                                                                             \
        const TYPE_##cls y = ys;                                                                             \
        SET_i32(uint32_t(expression));                                                                       \
        NEXT(units);                                                                                         \
    }
#define COMPARE(name, form, cls, expression, xs, ys, units)                                                  \
    COMPARE_VALUE(name, form, cls, expression, xs, ys, units)                                                \
    OP(name##_##form##_br) {                                                                                 \
        const TYPE_##cls x = xs;                                                                             \
        const TYPE_##cls y = ys;                                                                             \
        if (expression) {                                                                                    \
            JUMP(units);                                                                                     \
        }                                                                                                    \
        NEXT(units + 1);                                                                                     \
    }                                                                                                        \
    OP(name##_##form##_back) {                                                                               \
        const TYPE_##cls x = xs;                                                                             \
        const TYPE_##cls y = ys;                                                                             \
        if (expression) {                                                                                    \
            JUMP_BACK(units);                                                                                \
        }                                                                                                    \
        NEXT(units + 1);                                                                                     \
    }
#define CMP_E(n, c, e) FORMS_E(COMPARE, n, c, e)
#define CMP_L(n, c, e) FORMS_L(COMPARE, n, c, e)
#define CMP_V(n, c, e) FORMS_N(COMPARE, n, c, e)

#define OUTSIDE_IF(condition)                                                                                \
    if (__builtin_expect(condition, 0)) {                                                                    \
        return Flow::out_of_bounds;                                                                          \
    }
// The bounds check of an access at `address + offset`, exact for any size of memory. The sum must not wrap,
// which it cannot where size_t has 64 bits. Each test is a statement of its own: joined, they compile to
// longer code.
#define PLACE(address, offset, type)                                                                         \
    const size_t by = (offset);                                                                              \
    const size_t at = size_t(address) + by;                                                                  \
    if constexpr (sizeof(size_t) > 4 && sizeof(type) != 4) {                                                 \
        OUTSIDE_IF(at + (sizeof(type) - 1) >= size)                                                          \
    } else {                                                                                                 \
        OUTSIDE_IF(sizeof(size_t) == 4 && at < by)                                                           \
        OUTSIDE_IF(at >= (sizeof(type) < 4 ? size : word_limit))                                             \
        OUTSIDE_IF(sizeof(type) == 2 && at + 1 == size)                                                      \
        OUTSIDE_IF(sizeof(type) == 8 && at + 4 >= word_limit)                                                \
    }
// Prepares Machine::load_constant for a load that was outside the memory. `row` is its K32_LOAD in ops.inc.
// The `asm` keeps the compiler from saving the first attempt's values, which would slow every load.
#define RETRY(label, row, address, offset, units, outcome)                                                   \
    INLINED Retry retry_##label() {                                                                          \
        asm volatile("" : "+r"(pc));                                                                         \
        const uint32_t by = (offset);                                                                        \
        missed_address = uint32_t(address) + by;                                                             \
        missed_row = row;                                                                                    \
        if (__builtin_expect(missed_address < by, 0)) {                                                      \
            return Retry::none;                                                                              \
        }                                                                                                    \
        after_missed = pc + units;                                                                           \
        return outcome;                                                                                      \
    }
#define LOAD_FORM(name, row, form, cls, type, expression, address, offset, units)                            \
    RETRY(name##_##form, row, address, offset, units, Retry::load)                                           \
    RETRY(name##_##form##_to, row, address, offset, units + 1, Retry::load_to_slot)                          \
    OP(name##_##form) {                                                                                      \
        PLACE(address, offset, type)                                                                         \
        const type m = from_memory<type>(memory + at);                                                       \
        SET_##cls(expression);                                                                               \
        NEXT(units);                                                                                         \
    }                                                                                                        \
    OP(name##_##form##_to) {                                                                                 \
        PLACE(address, offset, type)                                                                         \
        const type m = from_memory<type>(memory + at);                                                       \
        const TYPE_##cls result = expression;                                                                \
        SET_##cls(result);                                                                                   \
        PUT_##cls(pc[units], result);                                                                        \
        NEXT(units + 1);                                                                                     \
    }
#define STORE_FORM(name, form, type, address, offset, value, units)                                          \
    OP(name##_##form) {                                                                                      \
        PLACE(address, offset, type)                                                                         \
        to_memory<type>(memory + at, type(value));                                                           \
        NEXT(units);                                                                                         \
    }
