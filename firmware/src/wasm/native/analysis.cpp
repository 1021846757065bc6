// One pass forwards finds the instructions and labels, and one backwards finds everything else.
#include "analysis.hpp"

#include <algorithm>

namespace kube32::wasm::native {

namespace {

// A register costs a store and a load in each call, and another load for a parameter.
constexpr uint32_t least_uses = 4;
constexpr uint32_t parameter_cost = 1;
// A use in a loop counts four times, up to this depth.
constexpr uint32_t deepest_counted_loop = 4;
// A fuel check at a branch back saves a jump. In a longer function, several such branches share one check.
constexpr uint32_t most_units_with_own_checks = 1024;
// A loop this short is unrolled once, which halves its fuel checks.
constexpr uint32_t most_short_loop_units = 32;

// Calls `visit` with each unit that the step can branch to.
template <class Visit> void each_target(const Decoder &decoder, const Step &step, Visit visit) {
    if (step.action == Action::branch || step.action == Action::jump) {
        visit(step.target);
    }
    for (uint32_t index = 0; step.action == Action::table && index <= step.number; index++) {
        visit(decoder.case_target(step, index));
    }
}

} // namespace

Analysis::Outcome Analysis::run(Decoder &decoder) {
    facts_.clear();
    if (!facts_.resize(decoder.units() + 1)) {
        return Outcome::no_memory;
    }
    if (!find_labels(decoder)) {
        return Outcome::unsupported;
    }
    // The finder has seen every branch forwards, but not the head of a loop.
    for (uint32_t unit = 0; unit <= stack_frame_.unit; unit++) {
        if (facts_[unit].is_loop) {
            stack_frame_ = {};
        }
    }
    const FuncType &type = decoder.type();
    uses_.fill(0);
    in_memory_ = 0;
    loop_depth_ = 0;
    is_leaf_ = true;
    keep_in_memory(0, type.results > 1 ? type.result_slots : 0);
    temporaries_.begin(decoder);
    sweep_backwards(decoder);
    choose_pinned(type);
    return Outcome::done;
}

// --- forwards

bool Analysis::add_edge(uint32_t from, uint32_t to) {
    const bool is_back = to <= from;
    if (to >= facts_.size() - 1 || (is_back && !facts_[to].is_start)) {
        return false;
    }
    UnitFacts &target = facts_[to];
    target.is_label = true;
    if (is_back) {
        target.shares_check = target.is_loop && facts_.size() > most_units_with_own_checks;
        target.is_loop = true;
    }
    return true;
}

// After an instruction that does not continue, the next one is at a label. The units between may be none.
bool Analysis::find_labels(Decoder &decoder) {
    StackFrameFinder finder;
    uint32_t block = Decoder::first_unit; // no short loop begins before it
    bool continues = true;
    uint32_t next = Decoder::first_unit;
    for (uint32_t unit = next; unit < decoder.units(); unit++) {
        if (unit < next && facts_[unit].is_label) {
            return false;
        }
        if (unit < next || (!continues && !facts_[unit].is_label)) {
            continue;
        }
        facts_[unit].is_start = true;
        const Instruction &instruction = decoder.decode(unit);
        bool is_valid =
            instruction.last().action != Action::unsupported && instruction.next <= decoder.units();
        if (is_valid) {
            each_target(decoder, instruction.last(),
                        [&](uint32_t to) { is_valid = is_valid && add_edge(unit, to); });
        }
        if (!is_valid) {
            return false;
        }
        const Step &last = instruction.last();
        block = facts_[unit].is_label ? unit : block;
        const bool repeats = last.action == Action::branch && last.target <= unit;
        if (repeats && last.target >= block && unit - last.target <= most_short_loop_units) {
            facts_[unit].ends_short_loop = true;
            facts_[instruction.next].is_label = true;
        }
        const bool is_plain = last.action < Action::slow || (last.action == Action::branch && !repeats);
        block = is_plain ? block : instruction.next;
        for (const Step &step : instruction) {
            finder.pass(step, unit);
        }
        continues = instruction.continues();
        next = instruction.next;
    }
    stack_frame_ = finder.found();
    return !continues;
}

// --- backwards

// Returns whether the accumulator is live at the target. The translator leaves it dead at the head of a loop.
bool Analysis::follow_edge(uint32_t from, uint32_t to) {
    UnitFacts &target = facts_[to];
    if (to <= from && !target.is_loop_open) {
        target.is_loop_open = true;
        loop_depth_++;
    }
    temporaries_.add_live(target.place);
    return target.is_live;
}

void Analysis::sweep_backwards(Decoder &decoder) {
    for (uint32_t unit = decoder.units() - 1; unit >= Decoder::first_unit; unit--) {
        UnitFacts &facts = facts_[unit];
        if (!facts.is_start) {
            continue;
        }
        const Instruction &instruction = decoder.decode(unit);
        bool is_live = instruction.continues() && facts_[instruction.next].is_live;
        if (!instruction.continues()) {
            temporaries_.end_block();
            cases_ = instruction.last().action == Action::table ? instruction.last().number + 1 : 1;
        }
        each_target(decoder, instruction.last(),
                    [&](uint32_t to) { is_live = follow_edge(unit, to) || is_live; });
        for (unsigned index = instruction.count; index-- != 0;) {
            const Step &step = instruction.steps[index];
            const bool is_temporary = temporaries_.pass(step, is_live) && index == instruction.count - 1;
            facts.is_temporary = facts.is_temporary || is_temporary;
            is_live = step.reads_accumulator() || (is_live && !step.writes_accumulator());
            count_uses(step, is_temporary);
        }
        facts.is_live = is_live;
        if (facts.is_label) {
            facts.place = temporaries_.pass_label(facts.is_loop);
            cases_ = 1;
        }
        loop_depth_ -= facts.is_loop ? 1 : 0;
    }
}

void Analysis::count_uses(const Step &step, bool is_temporary) {
    const bool has_ranges = step.action == Action::fill || step.action == Action::move_slots;
    for (const Source *source : {&step.a, &step.b, &step.c, &step.result}) {
        if (source->kind == Source::slot && source->is_wide) {
            keep_in_memory(source->low, 2);
        } else if (source->kind == Source::slot) {
            use(source->low, has_ranges ? step.number : 1);
        }
    }
    if (is_temporary && step.result.low < tracked_slots) { // a register would save neither use
        uint32_t &uses = uses_[step.result.low];
        uses -= std::min(uses, 2 * weight());
    }
    if (step.action == Action::call || step.action == Action::indirect) {
        is_leaf_ = false;
        keep_in_memory(step.number, tracked_slots); // the callee's frame
    } else if (step.action == Action::slow) {
        keep_in_memory(step.number, step.arguments);
    }
}

uint32_t Analysis::weight() const {
    return cases_ << 2 * std::min(loop_depth_, deepest_counted_loop);
}

void Analysis::use(uint32_t first, uint32_t slots) {
    for (uint32_t slot = first; slot < first + slots && slot < tracked_slots; slot++) {
        uses_[slot] += weight();
    }
}

void Analysis::keep_in_memory(uint32_t first, uint32_t slots) {
    if (first < tracked_slots) {
        const uint64_t mask = slots >= tracked_slots ? ~uint64_t(0) : (uint64_t(1) << slots) - 1;
        in_memory_ |= mask << first;
    }
}

void Analysis::choose_pinned(const FuncType &type) {
    for (uint32_t slot = 0; slot < tracked_slots; slot++) {
        const bool can_pin = (in_memory_ >> slot & 1) == 0;
        const uint32_t cost = slot < type.param_slots ? parameter_cost : 0;
        uses_[slot] = can_pin && uses_[slot] >= least_uses + cost ? uses_[slot] - cost : 0;
    }
    for (uint8_t &slot : pinned_) {
        const auto best = std::max_element(uses_.begin(), uses_.end());
        slot = *best == 0 ? no_slot : uint8_t(best - uses_.begin());
        *best = 0;
    }
}

} // namespace kube32::wasm::native
