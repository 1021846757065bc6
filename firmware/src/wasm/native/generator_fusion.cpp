// Pairs of steps that take fewer instructions together. The second consumes the result of the first, and no
// branch leads to it.
#include "generator.hpp"

namespace kube32::wasm::native {

namespace {

bool is_op(const Step &step, Action action, unsigned op) {
    return step.action == action && step.op == op;
}

bool is_zero_test(const Step &step) {
    const bool is_equality = is_op(step, Action::branch, i32_eq) || is_op(step, Action::branch, i32_ne);
    return is_equality && step.b.kind == Source::constant && step.b.low == 0;
}

bool is_low_bits(const Step &step) {
    return is_op(step, Action::binary, i32_and) && step.b.kind == Source::constant && is_low_mask(step.b.low);
}

bool is_access_without_offset(const Step &step) {
    const bool is_access = step.action == Action::load || step.action == Action::store;
    return is_access && step.number == 0 && step.b.kind != Source::accumulator;
}

// What the second step must be. No first step can trap, which would name the wrong instruction.
enum class Pair : uint8_t {
    none,
    test,   // a branch that compares with 0
    field,  // a mask
    access, // a load or store
    result, // a move to a slot, for an op whose bytecode has no such form
};

Pair pair_of(const Step &first) {
    const bool has_constant = first.b.kind == Source::constant;
    switch (first.op) {
    case i32_and:
    case i32_xor:
    case i64_eq:
    case i64_ne:
        return Pair::test;
    case i32_shr_u:
        return has_constant ? Pair::field : Pair::none;
    case i32_add:
        return first.action == Action::binary && has_constant && first.b.low < 256 ? Pair::access
                                                                                   : Pair::none;
    case i32_extend8_s:
    case i32_extend16_s:
        return Pair::result;
    default:
        return first.action == Action::compare && first.op < i64_eq ? Pair::result : Pair::none;
    }
}

void join_test(Step &step, const Step &branch) {
    const bool needs_nonzero = branch.op == i32_ne;
    step.action = Action::branch;
    step.number = needs_nonzero ? 1 : 0;
    step.target = branch.target;
    if (step.op == i32_xor) {
        step.op = branch.op;
    } else if (step.op != i32_and) {
        step.op = (step.op == i64_eq) == needs_nonzero ? i64_eq : i64_ne;
    }
}

void join_field(Step &step, const Step &mask) {
    step.action = Action::extract;
    step.number = step.b.low % 32;
    step.b.low = mask.b.low & UINT32_MAX >> step.number;
}

void join_access(Step &step, const Step &access) {
    step.action = access.action;
    step.op = access.op;
    step.bytes = access.bytes;
    step.number = step.b.low;
    step.wraps = true;
    step.b = access.b;
}

} // namespace

// Returns the step to generate. If that is a pair, its second instruction becomes the current one.
const Step *Generator::fuse(const Step &first) {
    const Pair pair = first.result.kind == Source::accumulator ? pair_of(first) : Pair::none;
    if (pair == Pair::none || analysis_[next_].is_label) {
        return &first;
    }
    fused_ = first;
    const Instruction &instruction = decoder_.decode(next_);
    const Step &second = instruction.last();
    if (instruction.count != 1 || second.a.kind != Source::accumulator) {
        return &fused_;
    }
    const bool branches = second.action == Action::branch;
    const bool is_read_later =
        analysis_[instruction.next].is_live || (branches && analysis_[second.target].is_live);
    const bool is_consumed = second.writes_accumulator() || !is_read_later;
    if (pair == Pair::test && is_zero_test(second) && is_consumed) {
        join_test(fused_, second);
    } else if (pair == Pair::field && is_low_bits(second)) {
        join_field(fused_, second);
    } else if (pair == Pair::access && is_access_without_offset(second) && is_consumed) {
        join_access(fused_, second);
    } else if (pair != Pair::result || second.action != Action::move) {
        return &fused_;
    }
    fused_.result = second.result;
    unit_ = next_;
    next_ = instruction.next;
    mark_place();
    return &fused_;
}

} // namespace kube32::wasm::native
