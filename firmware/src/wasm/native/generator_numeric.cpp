// Arithmetic. What the core cannot do in a few instructions is left to the interpreter's C++ expressions.
#include "generator.hpp"

#include <bit>

namespace kube32::wasm::native {

namespace {

constexpr uint32_t canonical_nan = 0x7FC00000;
constexpr uint32_t sign_bit = 0x80000000;
// Each row of the op table takes so many op numbers.
constexpr unsigned row_ops = 3 * FORMS;

} // namespace

Condition condition_of(unsigned comparison) {
    static constexpr std::array<Condition, 6> by_row{Condition::equal,    Condition::unequal,
                                                     Condition::less,     Condition::below,
                                                     Condition::not_less, Condition::not_below};
    return by_row[(comparison - i32_eq) / row_ops % by_row.size()];
}

Alu alu_of(unsigned op) {
    switch (op) {
    case i32_add:
    case i64_add:
        return Alu::add;
    case i32_sub:
    case i64_sub:
        return Alu::sub;
    case i32_mul:
        return Alu::mul;
    case i32_and:
    case i64_and:
        return Alu::bit_and;
    case i32_or:
    case i64_or:
        return Alu::bit_or;
    default:
        return Alu::bit_xor;
    }
}

Shift shift_of(unsigned op) {
    if (op == i32_shl || op == i32_rotl || op == i64_shl || op == i64_rotl) {
        return Shift::left;
    }
    return op == i32_shr_s || op == i64_shr_s ? Shift::right_signed : Shift::right_unsigned;
}

void Generator::call_arithmetic(const Step &step) {
    out_.load(TEMP, CONTEXT, offsetof(Context, far_operands));
    uint32_t offset = 0;
    for (const Source *operand : {&step.a, &step.b}) {
        if (operand->kind != Source::absent) {
            if (operand->is_wide) {
                put(at(TEMP, offset + sizeof(uint32_t)), high(*operand));
            }
            put(at(TEMP, offset), low(*operand));
        }
        offset += sizeof(uint64_t);
    }
    is_high_in_spare_ = false;
    out_.move_constant(ACC, step.op);
    call_routine(links_.routines.compute, Site::request);
    if (step.result.kind == Source::slot && step.result.is_wide) {
        out_.load(SPARE, CONTEXT, offsetof(Context, high));
        finish_high(step.result);
    }
    out_.move(destination(step.result), ACC);
    finish(step.result);
}

void Generator::unary(const Step &step) {
    const Register from = accumulator_;
    switch (step.op) {
    case i32_wrap_i64:
        is_high_in_spare_ = false;
        return;
    case i32_reinterpret_f32:
    case i64_reinterpret_f64:
    case f32_reinterpret_i32:
    case f64_reinterpret_i64:
        return;
    case i64_extend_i32_u:
        out_.move_constant(SPARE, 0);
        return finish_high(step.result);
    case i64_extend8_s:
    case i64_extend16_s:
        out_.sign_extend(ACC, from, step.op == i64_extend8_s ? 8 : 16);
        out_.shift_by(Shift::right_signed, SPARE, ACC, 31);
        finish_high(step.result);
        break;
    case i64_extend_i32_s:
    case i64_extend32_s:
        out_.shift_by(Shift::right_signed, SPARE, from, 31);
        return finish_high(step.result);
    case f64_abs:
    case f64_neg:
        load_into(SPARE, high(step.a));
        load_constant(TEMP, int32_t(step.op == f64_abs ? ~sign_bit : sign_bit));
        out_.alu(step.op == f64_abs ? Alu::bit_and : Alu::bit_xor, SPARE, SPARE, TEMP);
        return finish_high(step.result);
    case f32_abs:
        integer(i32_and, ACC, in(from), constant(~sign_bit));
        break;
    case f32_neg:
        integer(i32_xor, ACC, in(from), constant(sign_bit));
        break;
    case i32_clz:
        out_.leading_zeros(ACC, from);
        break;
    case i32_ctz: // 32 less the leading zeros of the bits below the lowest one
        out_.add_constant(SPARE, from, -1);
        out_.alu(Alu::bit_or, SPARE, SPARE, from);
        out_.alu(Alu::bit_xor, SPARE, SPARE, from);
        out_.leading_zeros(SPARE, SPARE);
        out_.move_constant(ACC, 32);
        out_.alu(Alu::sub, ACC, ACC, SPARE);
        break;
    case i32_extend8_s:
    case i32_extend16_s:
        out_.sign_extend(destination(step.result), from, step.op == i32_extend8_s ? 8 : 16);
        break;
    case f32_convert_i32_s:
    case f32_convert_i32_u:
        out_.convert_to_float(from, step.op == f32_convert_i32_s);
        out_.from_float(ACC);
        break;
    default:
        return call_arithmetic(step);
    }
    finish(step.result);
}

void Generator::binary(const Step &step) {
    const Register to = destination(step.result);
    if (step.action == Action::extract) {
        out_.extract(to, fetch(low(step.a), first_scratch()), step.number,
                     unsigned(std::bit_width(step.b.low)));
    } else if (step.action == Action::shift_add) {
        const Registers both = fetch_both(low(step.a), low(step.b), second_scratch());
        const Alu op = step.number == 1 ? Alu::addx2 : step.number == 2 ? Alu::addx4 : Alu::addx8;
        out_.alu(op, to, both.s, both.t);
    } else if (step.op >= i32_div_s && step.op <= i32_rem_u) {
        divide(step.op, to, low(step.a), low(step.b));
    } else if (step.op <= i32_rotr) {
        integer(step.op, to, low(step.a), low(step.b));
    } else if (step.op >= f32_add && step.op <= f32_mul) {
        float_op(step.op == f32_add ? FloatOp::add : step.op == f32_sub ? FloatOp::sub : FloatOp::mul, step);
        load_constant(SPARE, canonical_nan);
        out_.test_nan();
        out_.from_float(to);
        out_.move_if_flag(to, SPARE);
    } else if (wide(step)) {
        finish_high(step.result);
    } else {
        return call_arithmetic(step);
    }
    finish(step.result);
}

// --- i32

// False if the constant needs a register.
bool Generator::with_constant(unsigned op, Register to, Word a, uint32_t value) {
    const Register scratch = first_scratch();
    if (op == i32_add && Assembler::can_add(int32_t(value))) {
        out_.add_constant(to, fetch(a, scratch), int32_t(value));
    } else if (op == i32_and && is_low_mask(value)) {
        out_.extract(to, fetch(a, scratch), 0, unsigned(std::bit_width(value)));
    } else if (op == i32_rotl || op == i32_rotr) {
        const Register s = fetch(a, scratch);
        out_.set_right_shift((op == i32_rotl ? -value : value) % 32);
        out_.alu(Alu::funnel, to, s, s);
    } else if (op >= i32_shl) {
        out_.shift_by(shift_of(op), to, fetch(a, scratch), value % 32);
    } else {
        return false;
    }
    return true;
}

void Generator::integer(unsigned op, Register to, Word a, Word b) {
    if (b.kind == Word::constant && with_constant(op, to, a, uint32_t(b.number))) {
        return;
    }
    if (op == i32_sub && a.kind == Word::constant && a.number == 0) {
        out_.negate(to, fetch(b, first_scratch()));
        return;
    }
    const Registers both = fetch_both(a, b, second_scratch());
    if (op < i32_shl) {
        out_.alu(alu_of(op), to, both.s, both.t);
        return;
    }
    out_.set_shift(shift_of(op), both.t);
    if (op == i32_rotl || op == i32_rotr) {
        out_.alu(Alu::funnel, to, both.s, both.s);
    } else {
        out_.shift(shift_of(op), to, both.s);
    }
}

void Generator::divide(unsigned op, Register to, Word a, Word b) {
    Registers both = fetch_both(a, b, TEMP);
    const bool is_safe = b.kind == Word::constant && b.number > 0;
    if (!is_safe && op == i32_rem_s) { // the same remainder, and a divisor of -1 cannot overflow
        out_.absolute(SPARE, both.t);
        both.t = SPARE;
    }
    if (!is_safe) {
        trap_unless(out_.skip_constant(Condition::unequal, both.t, 0), links_.routines.divide_by_zero);
    }
    if (!is_safe && op == i32_div_s) { // only the least integer is negative together with its negation
        const uint32_t other_divisor = out_.skip_constant(Condition::unequal, both.t, -1);
        out_.negate(SPARE, both.s);
        out_.alu(Alu::bit_and, SPARE, SPARE, both.s);
        trap_unless(out_.skip_constant(Condition::not_less, SPARE, 0), links_.routines.integer_overflow);
        out_.land(other_divisor);
    }
    static constexpr std::array<Alu, 4> by_row{Alu::div_s, Alu::div_u, Alu::rem_s, Alu::rem_u};
    out_.alu(by_row[(op - i32_div_s) / FORMS], to, both.s, both.t);
}

// --- comparisons

void Generator::float_op(FloatOp op, const Step &step) {
    out_.to_float(0, fetch(low(step.a), SPARE));
    out_.to_float(1, fetch(low(step.b), SPARE));
    out_.float_op(op);
}

void Generator::compare_floats(Register to, const Step &step) {
    const bool is_negated = step.op == f32_ne;
    float_op(step.op == f32_lt ? FloatOp::less : step.op == f32_le ? FloatOp::at_most : FloatOp::equal, step);
    out_.move_constant(to, is_negated ? 1 : 0);
    out_.move_constant(SPARE, is_negated ? 0 : 1);
    out_.move_if_flag(to, SPARE);
}

void Generator::compare_integers(Register to, Condition condition, Word a, Word b) {
    if (condition < Condition::less) {
        Register difference = to;
        if (b.kind == Word::constant && b.number == 0) {
            difference = fetch(a, first_scratch());
        } else if (b.kind == Word::constant) {
            integer(i32_add, to, a, constant(-uint32_t(b.number)));
        } else {
            integer(i32_xor, to, a, b);
        }
        out_.move_constant(second_scratch(), 1);
        out_.alu(condition == Condition::equal ? Alu::set_below : Alu::min_u, to, difference,
                 second_scratch());
        return;
    }
    const Registers both = fetch_both(a, b, second_scratch());
    out_.alu(condition < Condition::below ? Alu::set_less : Alu::set_below, to, both.s, both.t);
    if (condition == Condition::not_less || condition == Condition::not_below) {
        integer(i32_xor, to, in(to), constant(1));
    }
}

void Generator::compare(const Step &step) {
    if (step.op < i64_eq) {
        compare_integers(destination(step.result), condition_of(step.op), low(step.a), low(step.b));
    } else if (step.op < f32_eq) {
        compare_wide(step);
    } else if (step.op < f64_eq) {
        compare_floats(ACC, step);
    } else {
        return call_arithmetic(step);
    }
    finish(step.result);
}

// On Xtensa, the translator does not fuse a branch with a comparison of two words. Only `fuse` does.
void Generator::branch_step(const Step &step) {
    if (step.a.is_wide) {
        out_.require(&step == &fused_);
        wide_difference(step);
        branch(condition_of(step.op), in(ACC), constant(0), step.target);
        return;
    }
    if (step.op < i64_eq) {
        const Condition shares_bits = step.number != 0 ? Condition::overlap : Condition::disjoint;
        branch(step.op == i32_and ? shares_bits : condition_of(step.op), low(step.a), low(step.b),
               step.target);
        return;
    }
    compare_floats(TEMP, step);
    branch(Condition::unequal, in(TEMP), constant(0), step.target);
}

} // namespace kube32::wasm::native
