// Which steps do without ACC is an agreement with the generator: they use only its two scratch registers.
#include "temporaries.hpp"

#include <algorithm>

namespace kube32::wasm::native {

namespace {

// A frame's size includes two call records.
constexpr uint32_t record_slots = 4;
// An access with a larger offset needs another register.
constexpr uint32_t short_offsets = 256;

// Whether the step can run while ACC holds another value.
bool keeps_held_value(const Step &step, bool is_accumulator_live_after) {
    switch (step.action) {
    case Action::get:
    case Action::move:
    case Action::global_get:
        return !step.result.is_wide;
    case Action::unary:
        return step.op == i32_extend8_s || step.op == i32_extend16_s;
    case Action::binary:
        return step.op < i32_div_s || (step.op >= i32_and && step.op <= i32_rotr);
    case Action::shift_add:
        return true;
    case Action::compare:
        return step.op < i64_eq;
    case Action::load:
        return !step.result.is_wide && (step.number < short_offsets || step.wraps);
    case Action::store:
        return !step.b.is_wide && step.number < short_offsets && !is_accumulator_live_after &&
               step.b.kind != Source::accumulator;
    default:
        return false;
    }
}

// Whether the step can take an operand from ACC while the accumulator is in SPARE, and leaves nothing there.
bool takes_held_value(const Step &step, bool is_accumulator_live_after) {
    if (is_accumulator_live_after && !step.writes_accumulator()) {
        return false;
    }
    switch (step.action) {
    case Action::select:
        return !step.result.is_wide;
    case Action::store:
        return !step.b.is_wide && step.number < short_offsets;
    case Action::branch:
        return step.op < i64_eq;
    default:
        return keeps_held_value(step, is_accumulator_live_after);
    }
}

} // namespace

void Temporaries::begin(const Decoder &decoder) {
    constexpr uint32_t last_slots = watched_slots + record_slots;
    first_slot_ = std::max(decoder.frame_slots(), last_slots) - last_slots;
    result_slots_ = decoder.type().results > 1 ? decoder.type().result_slots : 0;
    live_ = 0;
    live_in_loops_ = 0;
    wanted_ = 0;
}

uint32_t Temporaries::set_of(uint32_t first, uint32_t slots) const {
    const auto before = [this](uint32_t slot) {
        return (1U << std::min<uint32_t>(std::max(slot, first_slot_) - first_slot_, watched_slots)) - 1;
    };
    return before(first + slots) & ~before(first);
}

uint32_t Temporaries::set_of(const Source &source) const {
    return source.kind == Source::slot ? set_of(source.low, source.is_wide ? 2 : 1) : 0;
}

uint32_t Temporaries::slots_read(const Step &step) const {
    switch (step.action) {
    case Action::fill:
        return 0;
    case Action::move_slots:
        return set_of(step.a.low, step.number);
    case Action::ret:
        return set_of(0, result_slots_);
    case Action::slow:
    case Action::call:
    case Action::indirect:
        return set_of(step.a) | set_of(step.number, step.arguments);
    default:
        return set_of(step.a) | set_of(step.b) | set_of(step.c);
    }
}

bool Temporaries::pass(const Step &step, bool is_accumulator_live_after) {
    const uint32_t written = set_of(step.result);
    const uint32_t read = slots_read(step);
    const bool is_temporary = (wanted_ & written) != 0 && !step.result.is_wide;
    live_ &= ~written;
    wanted_ = keeps_held_value(step, is_accumulator_live_after) ? wanted_ & ~(written | read) : 0;
    if (takes_held_value(step, is_accumulator_live_after)) {
        wanted_ |= read & ~live_;
    }
    live_ |= read;
    return is_temporary;
}

uint32_t Temporaries::pass_label(bool is_loop) {
    live_in_loops_ |= is_loop ? live_ : 0;
    wanted_ = 0;
    return live_;
}

} // namespace kube32::wasm::native
