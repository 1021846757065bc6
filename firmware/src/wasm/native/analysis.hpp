// What the generator must know about a function in advance: its labels and loops, where the accumulator is
// live, and which slots are worth a register.
#pragma once

#include "conventions.hpp"
#include "decoder.hpp"

namespace kube32::wasm::native {

// There is one for each unit of bytecode.
struct UnitFacts {
    bool is_start : 1; // of an instruction that can be reached
    bool is_label : 1;
    bool is_loop : 1;
    bool is_loop_open : 1; // while the analysis is inside that loop
    bool is_live : 1;      // the accumulator is read later
    // The generator fills in the rest.
    bool is_near : 1;    // the instruction's branch reaches its target without a jump
    bool is_narrow : 1;  // and needs only two bytes
    uint32_t place : 24; // of its code, from the function's entry
};

class Analysis {
  public:
    enum class Outcome : uint8_t { done, unsupported, no_memory };
    // Of the function that the decoder has open.
    Outcome run(Decoder &decoder);

    UnitFacts &operator[](uint32_t unit) { return facts_[unit]; }
    const PinnedSlots &pinned() const { return pinned_; }
    bool is_leaf() const { return is_leaf_; }

  private:
    bool find_labels(Decoder &decoder);
    bool add_edge(uint32_t from, uint32_t to);
    void sweep_backwards(Decoder &decoder);
    bool follow_edge(uint32_t from, uint32_t to);
    void count_uses(const Step &step);
    void use(uint32_t first, uint32_t slots);
    void keep_in_memory(uint32_t first, uint32_t slots);
    void choose_pinned(const FuncType &type);

    Array<UnitFacts> facts_;
    std::array<uint32_t, tracked_slots> uses_{};
    uint64_t in_memory_ = 0; // a bit for each slot that must not be pinned
    uint32_t loop_depth_ = 0;
    PinnedSlots pinned_{};
    bool is_leaf_ = true;
};

} // namespace kube32::wasm::native
