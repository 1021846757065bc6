// Finds the results that go to a slot only to be read once, a few steps later. The generator holds such a
// value in ACC, and computes the steps between in SPARE. It follows the analysis backwards through a
// function.
#pragma once

#include "decoder.hpp"

namespace kube32::wasm::native {

class Temporaries {
  public:
    // It watches the last slots of a frame, where the operand stack is. A set has a bit for each.
    static constexpr unsigned watched_slots = 22;

    void begin(const Decoder &decoder);
    // The slots that are live after the next step, which may branch or end its block.
    void end_block() { live_ = 0; }
    void add_live(uint32_t slots) { live_ |= slots; }
    // Goes back over a step, and returns whether its result is a temporary.
    bool pass(const Step &step, bool is_accumulator_live_after);
    // Returns the slots that are live there.
    uint32_t pass_label(bool is_loop);
    // The sweep ignores branches back, so its findings do not hold for such a slot.
    bool is_live_in_loop(uint32_t slot) const { return (live_in_loops_ & set_of(slot, 1)) != 0; }

  private:
    uint32_t set_of(uint32_t first, uint32_t slots) const;
    uint32_t set_of(const Source &source) const;
    uint32_t slots_read(const Step &step) const;

    uint32_t first_slot_ = 0;
    uint32_t result_slots_ = 0; // that a return reads
    uint32_t live_ = 0;
    uint32_t live_in_loops_ = 0;
    uint32_t wanted_ = 0; // their next use is the last, and no step before it needs ACC
};

} // namespace kube32::wasm::native
