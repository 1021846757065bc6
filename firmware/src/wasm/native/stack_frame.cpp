#include "stack_frame.hpp"

namespace kube32::wasm::native {

namespace {

// One instruction loads such a size.
constexpr uint32_t most_frame_bytes = 2047;
constexpr uint32_t least_accesses = 2;

} // namespace

bool StackFrameFinder::overwrites_slot(const Step &step) const {
    if (step.action == Action::call || step.action == Action::indirect) {
        return frame_.slot >= step.number;
    }
    if (step.action == Action::fill || step.action == Action::move_slots) {
        return frame_.slot - step.b.low < step.number;
    }
    return step.result.kind == Source::slot &&
           frame_.slot - step.result.low <= (step.result.is_wide ? 1U : 0U);
}

void StackFrameFinder::pass(const Step &step, uint32_t unit) {
    const bool is_access = step.action == Action::load || step.action == Action::store;
    if (is_access && step.a.kind == Source::slot && step.a.low == frame_.slot) {
        accesses_++;
    }
    if (overwrites_slot(step)) {
        frame_.slot = no_slot;
    }
    const bool adds_constant =
        step.action == Action::binary && step.op == i32_add && step.b.kind == Source::constant;
    const bool has_tracked_result = step.result.kind == Source::slot && step.result.low < tracked_slots;
    const bool moves_stack_pointer =
        has_stack_pointer_ && adds_constant && step.a.kind == Source::accumulator;
    if (moves_stack_pointer && has_tracked_result && is_at_entry_ && -step.b.low <= most_frame_bytes) {
        frame_ = {uint8_t(step.result.low), uint16_t(-step.b.low), unit};
        is_at_entry_ = false;
    }
    has_stack_pointer_ = step.action == Action::global_get && step.number == 0;
    is_at_entry_ = is_at_entry_ && step.action < Action::branch;
}

StackFrame StackFrameFinder::found() const {
    return frame_.slot != no_slot && accesses_ >= least_accesses ? frame_ : StackFrame();
}

} // namespace kube32::wasm::native
