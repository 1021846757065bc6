// What the generator must know about a function in advance: its labels and loops, where the accumulator is
// live, which slots are worth a register, and which results need not be stored.
#pragma once

#include "conventions.hpp"
#include "decoder.hpp"
#include "stack_frame.hpp"
#include "temporaries.hpp"

namespace kube32::wasm::native {

// There is one for each unit of bytecode.
struct UnitFacts {
    bool is_start : 1; // of an instruction that can be reached
    bool is_label : 1;
    bool is_loop : 1;
    bool is_loop_open : 1;    // while the analysis is inside that loop
    bool shares_check : 1;    // the loop uses fuel at its head, not at each branch back
    bool ends_short_loop : 1; // with a conditional branch, and the loop has no calls
    bool is_temporary : 1;    // the result's slot is read once, and ACC can hold it until then
    bool is_live : 1;         // the accumulator is read later
    // The generator fills in the rest.
    bool is_near : 1;   // the instruction's branch reaches its target without a jump
    bool is_narrow : 1; // and needs only two bytes
    // Of its code, from the function's entry. During the analysis, the slots that are live at a label.
    uint32_t place : Temporaries::watched_slots;
};

class Analysis {
  public:
    enum class Outcome : uint8_t { done, unsupported, no_memory };
    // Of the function that the decoder has open.
    Outcome run(Decoder &decoder);

    UnitFacts &operator[](uint32_t unit) { return facts_[unit]; }
    const PinnedSlots &pinned() const { return pinned_; }
    bool is_leaf() const { return is_leaf_; }
    const StackFrame &stack_frame() const { return stack_frame_; }
    // Whether the instruction's result can stay in ACC instead of going to its slot.
    bool can_hold(uint32_t unit, uint32_t slot) const {
        return facts_[unit].is_temporary && !temporaries_.is_live_in_loop(slot);
    }

  private:
    bool find_labels(Decoder &decoder);
    bool add_edge(uint32_t from, uint32_t to);
    void sweep_backwards(Decoder &decoder);
    bool follow_edge(uint32_t from, uint32_t to);
    void count_uses(const Step &step, bool is_temporary);
    uint32_t weight() const;
    void use(uint32_t first, uint32_t slots);
    void keep_in_memory(uint32_t first, uint32_t slots);
    void choose_pinned(const FuncType &type);

    Array<UnitFacts> facts_;
    std::array<uint32_t, tracked_slots> uses_{};
    uint64_t in_memory_ = 0; // a bit for each slot that must not be pinned
    Temporaries temporaries_;
    uint32_t loop_depth_ = 0;
    uint32_t cases_ = 1; // the code before a br_table runs more often than each of its cases
    PinnedSlots pinned_{};
    StackFrame stack_frame_;
    bool is_leaf_ = true;
};

} // namespace kube32::wasm::native
