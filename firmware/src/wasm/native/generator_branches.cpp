// Labels and branches. As in the interpreter, each call and each branch back uses one unit of fuel.
// Only an unrolled loop differs: it uses one for two iterations.
#include "generator.hpp"

namespace kube32::wasm::native {

namespace {

// The cases of a table are counted by one instruction.
constexpr uint32_t most_cases = 2047;
// The most code between an instruction and the place of the next: a move and the head of a loop.
constexpr int32_t label_bytes = 13;
// The most code of a branch back, after its operands.
constexpr int32_t loop_end_bytes = 17;

// A table gets a few more entries if one instruction can then compare with their number.
uint32_t padded_cases(uint32_t cases) {
    for (uint32_t padded = cases; padded <= cases + cases / 4 + 2; padded++) {
        if (Assembler::can_compare(Condition::below, int32_t(padded))) {
            return padded;
        }
    }
    return cases;
}

} // namespace

// The poll returns to the check, with one unit of fuel more.
void Generator::check_fuel(uint32_t poll_exit) {
    out_.add_constant(FUEL, FUEL, -1);
    out_.branch_constant(Condition::equal, FUEL, 0, poll_exit);
}

void Generator::begin_label(bool is_entered) {
    const UnitFacts &facts = analysis_[unit_];
    last_label_ = unit_;
    store_high();
    if (is_entered && facts.is_live) {
        settle();
    }
    forget_all();
    out_.require(!facts.is_loop || !facts.is_live); // a poll does not keep the accumulator
    if (!facts.shares_check) {
        return;
    }
    if (is_entered) {
        out_.jump(entry_ + facts.place);
    }
    const uint32_t poll_exit = out_.here();
    next_ = unit_;
    call_routine(links_.routines.poll, Site::poll);
    check_fuel(poll_exit);
}

// Brings the accumulator to where the label expects it, and returns the label's address.
uint32_t Generator::label(uint32_t unit) {
    const UnitFacts &target = analysis_[unit];
    if (target.is_live) {
        settle();
    }
    return entry_ + target.place - (unit <= unit_ && target.shares_check ? fuel_check_bytes : 0);
}

bool Generator::uses_own_fuel(uint32_t unit) {
    return unit <= unit_ && !analysis_[unit].shares_check;
}

// Keeps the accumulator.
Generator::Test Generator::test_of(Condition condition, Word a, Word b) {
    const bool has_immediate = b.kind == Word::constant && Assembler::can_compare(condition, b.number);
    const Register s = fetch(a, b.is_in(SPARE) ? TEMP : SPARE);
    const Register t = has_immediate ? a0 : fetch(b, s == SPARE ? TEMP : SPARE);
    return {condition, s, t, has_immediate, b.number};
}

uint32_t Generator::skip_if(const Test &test) {
    return test.has_immediate ? out_.skip_constant(test.condition, test.s, test.immediate)
                              : out_.skip(test.condition, test.s, test.t);
}

// The places after this instruction are still those of the first pass, and their distances can only shrink.
void Generator::choose_branch(uint32_t unit, bool compares_with_zero, bool can_be_narrow) {
    const unsigned bits = compares_with_zero ? Assembler::zero_branch_bits : Assembler::branch_bits;
    UnitFacts &facts = analysis_[unit_];
    if (unit <= unit_) {
        facts.is_near = fits_signed(int32_t(label(unit) - out_.here() - 4), bits);
        return;
    }
    const int32_t between = int32_t(analysis_[unit].place) - int32_t(analysis_[next_].place);
    const int32_t at_most = between + (analysis_[next_].is_label ? label_bytes : 0);
    facts.is_near = fits_signed(at_most, bits);
    facts.is_narrow = can_be_narrow && between > 0 && at_most < Assembler::narrow_branch_reach;
}

// An instruction has at most one such branch.
void Generator::branch_if(const Test &test, uint32_t unit) {
    const uint32_t target = label(unit);
    const bool compares_with_zero = test.has_immediate && test.immediate == 0;
    if (pass_ == Pass::short_branches && !is_in_second_copy_) {
        choose_branch(unit, compares_with_zero, compares_with_zero && test.condition < Condition::less);
    }
    const UnitFacts &facts = analysis_[unit_];
    if (facts.is_narrow) {
        out_.narrow_branch(test.condition, test.s, target);
    } else {
        branch_to(test, target, facts.is_near);
    }
}

void Generator::branch_to(const Test &test, uint32_t target, bool is_near) {
    if (is_near && test.has_immediate) {
        out_.branch_constant(test.condition, test.s, test.immediate, target);
    } else if (is_near) {
        out_.branch(test.condition, test.s, test.t, target);
    } else {
        Test otherwise = test;
        otherwise.condition = opposite(test.condition);
        const uint32_t skip = skip_if(otherwise);
        out_.jump(target);
        out_.land(skip);
    }
}

void Generator::branch(Condition condition, Word a, Word b, uint32_t unit) {
    Test test = test_of(condition, a, b);
    if (!uses_own_fuel(unit)) {
        branch_if(test, unit);
        return;
    }
    test.condition = opposite(condition);
    const bool can_unroll = analysis_[unit_].ends_short_loop && last_label_ == unit;
    if (can_unroll && !is_in_second_copy_) {
        unroll(test, unit);
        return;
    }
    is_in_second_copy_ = false;
    const uint32_t skip = skip_if(test);
    jump(unit);
    out_.land(skip);
}

// Ends the first copy of a loop, and continues at its head. The second copy is no longer than the first, and
// its branches forwards have the same forms.
void Generator::unroll(const Test &leaves, uint32_t head) {
    const uint32_t target = label(next_);
    const auto copy_bytes = int32_t(out_.here() - label(head));
    const bool is_near = fits_signed(copy_bytes + loop_end_bytes + label_bytes, Assembler::branch_bits);
    branch_to(leaves, target, is_near);
    is_in_second_copy_ = true;
    unit_ = head - 1;
}

// If a jump leads to another, at most after a move, generates that move and returns the other's target.
uint32_t Generator::shorten_jump(uint32_t unit) {
    if (unit <= unit_ || analysis_[unit].is_live) {
        return unit;
    }
    const Instruction &first = decoder_.decode(unit);
    const bool moves = first.count == 1 && first.last().action == Action::move && !first.last().a.is_wide;
    const uint32_t second = moves ? first.next : unit;
    const Source from = first.last().a;
    const uint32_t to = first.last().result.low;
    const Step &onward = moves ? decoder_.decode(second).last() : first.last();
    // A jump forwards to the head of a loop would use no fuel.
    const bool is_loop_ahead = onward.target <= second && onward.target > unit_;
    if (onward.action != Action::jump || is_loop_ahead) {
        return unit;
    }
    if (moves) {
        next_ = second;
        move(home(to), low(from));
    }
    return onward.target;
}

void Generator::jump(uint32_t unit) {
    if (!uses_own_fuel(unit)) {
        out_.jump(label(unit));
        return;
    }
    const uint32_t check = out_.here();
    out_.add_constant(FUEL, FUEL, -1);
    branch_if({Condition::unequal, FUEL, a0, true, 0}, unit);
    next_ = unit;
    call_routine(links_.routines.poll, Site::poll);
    out_.jump(check);
}

// The table is a row of jumps after a call, whose return address therefore finds it.
void Generator::table(const Step &step) {
    out_.require(step.number <= most_cases);
    settle();
    const auto jump_to_case = [this, &step](uint32_t index) {
        const uint32_t unit = decoder_.case_target(step, std::min(index, step.number));
        out_.require(unit > unit_); // the translator gives a case that branches back its own instruction
        out_.jump(label(unit));
    };
    if (step.number == 0) {
        jump_to_case(0);
        return;
    }
    const uint32_t cases = padded_cases(step.number);
    const uint32_t is_listed = skip_if(test_of(Condition::below, in(ACC), constant(cases)));
    jump_to_case(step.number);
    out_.land(is_listed);
    out_.call(links_.routines.table_jump);
    for (uint32_t index = 0; index < cases; index++) {
        jump_to_case(index);
        out_.byte(0);
    }
}

} // namespace kube32::wasm::native
