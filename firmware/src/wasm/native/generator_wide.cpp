// Arithmetic of i64. A result's high word is computed in SPARE, and its low word in ACC. The high word of the
// first operand may be in SPARE already.
#include "generator.hpp"

namespace kube32::wasm::native {

// Many constants of i64 have a word of all zeros or all ones. May use TEMP.
void Generator::combine(Alu op, Register to, Word a, Word b) {
    const int32_t neutral = op == Alu::bit_and ? -1 : 0;
    if (b.kind == Word::constant && b.number == neutral) {
        load_into(to, a);
    } else if (b.kind == Word::constant && b.number == 0) {
        load_into(to, b);
    } else {
        const Register s = fetch(a, b.is_in(to) ? TEMP : to);
        out_.alu(op, to, s, fetch(b, TEMP));
    }
}

void Generator::combine_high(Alu op, const Step &step) {
    combine(op, SPARE, high(step.a), high(step.b));
}

// Makes ACC 0 if the operands are equal.
void Generator::wide_difference(const Step &step) {
    combine_high(Alu::bit_xor, step);
    combine(Alu::bit_xor, ACC, low(step.a), low(step.b));
    out_.alu(Alu::bit_or, ACC, ACC, SPARE);
    is_high_in_spare_ = false;
}

void Generator::compare_wide(const Step &step) {
    const Condition condition = condition_of(step.op);
    if (condition < Condition::less) {
        wide_difference(step);
        compare_integers(ACC, condition, in(ACC), constant(0));
        return;
    }
    compare_integers(ACC, Condition::below, low(step.a), low(step.b));
    load_into(SPARE, high(step.a));
    load_into(TEMP, high(step.b));
    const uint32_t same_high = out_.skip(Condition::equal, SPARE, TEMP);
    out_.alu(condition < Condition::below ? Alu::set_less : Alu::set_below, ACC, SPARE, TEMP);
    out_.land(same_high);
    if (condition == Condition::not_less || condition == Condition::not_below) {
        integer(i32_xor, ACC, in(ACC), constant(1));
    }
}

void Generator::multiply_wide(const Step &step) {
    out_.require(step.b.kind != Source::accumulator);
    const Register s = fetch(low(step.a), ACC);
    load_into(TEMP, low(step.b));
    out_.alu(Alu::mul, SPARE, fetch(high(step.a), SPARE), TEMP);
    out_.alu(Alu::mul_high, TEMP, s, TEMP);
    out_.alu(Alu::add, SPARE, SPARE, TEMP);
    out_.alu(Alu::mul, TEMP, s, fetch(high(step.b), TEMP));
    out_.alu(Alu::add, SPARE, SPARE, TEMP);
    out_.alu(Alu::mul, ACC, s, fetch(low(step.b), TEMP));
}

// By 1 to 63 bits.
void Generator::shift_wide(const Step &step, unsigned count) {
    const Register lower = fetch(low(step.a), ACC);
    const Shift kind = shift_of(step.op);
    const bool needs_high = step.op != i64_shl || count < 32;
    // A rotation writes SPARE before it has read the high word twice.
    const Register upper = needs_high && step.op != i64_rotl ? fetch(high(step.a), TEMP) : TEMP;
    if (step.op == i64_rotl) {
        load_into(TEMP, high(step.a));
        const bool is_short = count <= 32;
        out_.set_right_shift(-count % 32);
        out_.alu(Alu::funnel, SPARE, is_short ? TEMP : lower, is_short ? lower : TEMP);
        out_.alu(Alu::funnel, ACC, is_short ? lower : TEMP, is_short ? TEMP : lower);
    } else if (kind == Shift::left && count < 32) {
        out_.set_right_shift(32 - count);
        out_.alu(Alu::funnel, SPARE, upper, lower);
        out_.shift_by(kind, ACC, lower, count);
    } else if (kind == Shift::left) {
        out_.shift_by(kind, SPARE, lower, count - 32);
        out_.move_constant(ACC, 0);
    } else if (count < 32) {
        out_.set_right_shift(count);
        out_.alu(Alu::funnel, ACC, upper, lower);
        out_.shift_by(kind, SPARE, upper, count);
    } else if (kind == Shift::right_signed) {
        out_.shift_by(kind, ACC, upper, count - 32);
        out_.shift_by(kind, SPARE, upper, 31);
    } else {
        out_.shift_by(kind, ACC, upper, count - 32);
        out_.move_constant(SPARE, 0);
    }
}

// The count is in SPARE, whose bit 5 selects between two cases.
void Generator::shift_wide_by_register(const Step &step) {
    const Shift kind = shift_of(step.op);
    const bool is_left = kind == Shift::left;
    load_into(TEMP, high(step.a));
    load_into(SPARE, low(step.b));
    load_into(ACC, low(step.a));
    out_.set_shift(kind, SPARE);
    if (step.op >= i64_rotl) {
        const uint32_t is_short = out_.skip_constant(Condition::disjoint, SPARE, 32);
        out_.move(SPARE, ACC);
        out_.move(ACC, TEMP);
        out_.move(TEMP, SPARE);
        out_.land(is_short);
        const Register upper = is_left ? TEMP : ACC;
        const Register lower = is_left ? ACC : TEMP;
        out_.alu(Alu::funnel, SPARE, upper, lower);
        out_.alu(Alu::funnel, ACC, lower, upper);
        return;
    }
    // A count of 32 or more first moves a whole word.
    const uint32_t is_short = out_.skip_constant(Condition::disjoint, SPARE, 32);
    const Register emptied = is_left ? ACC : TEMP;
    out_.move(is_left ? TEMP : ACC, emptied);
    if (kind == Shift::right_signed) {
        out_.shift_by(kind, TEMP, TEMP, 31);
    } else {
        out_.move_constant(emptied, 0);
    }
    out_.land(is_short);
    out_.alu(Alu::funnel, is_left ? SPARE : ACC, TEMP, ACC);
    out_.shift(kind, is_left ? ACC : SPARE, emptied);
}

// False if the step needs C++.
bool Generator::wide(const Step &step) {
    if (step.op == i64_mul) {
        multiply_wide(step);
        return true;
    }
    if (step.op >= i64_shl && step.op <= i64_rotr) {
        const bool has_fixed_count = step.b.kind == Source::constant && step.b.low % 64 != 0;
        if (has_fixed_count && step.op != i64_rotr) {
            shift_wide(step, step.b.low % 64);
        } else {
            shift_wide_by_register(step);
        }
        return true;
    }
    if (step.op > i64_sub && (step.op < i64_and || step.op > i64_xor)) {
        return false;
    }
    const Alu op = alu_of(step.op);
    combine_high(op, step);
    if (step.op >= i64_and) {
        combine(op, ACC, low(step.a), low(step.b));
        return true;
    }
    const Registers lows = fetch_both(low(step.a), low(step.b), TEMP);
    if (op == Alu::sub) {
        const uint32_t no_borrow = out_.skip(Condition::not_below, lows.s, lows.t);
        out_.add_constant(SPARE, SPARE, -1);
        out_.land(no_borrow);
    }
    out_.alu(op, ACC, lows.s, lows.t);
    if (op == Alu::add) {
        const uint32_t no_carry = out_.skip(Condition::not_below, ACC, lows.s == ACC ? lows.t : lows.s);
        out_.add_constant(SPARE, SPARE, 1);
        out_.land(no_carry);
    }
    return true;
}

} // namespace kube32::wasm::native
