// Recognizes where a function takes a frame from the C stack in linear memory, as compilers do: it subtracts
// the frame's size from the first global. One bounds check of that frame then covers the whole function.
#pragma once

#include "conventions.hpp"
#include "decoder.hpp"

namespace kube32::wasm::native {

struct StackFrame {
    uint8_t slot = no_slot; // has its address from the end of that instruction on, and is not written again
    uint16_t bytes = 0;
    uint32_t unit = 0;
};

// It follows the analysis forwards through a function.
class StackFrameFinder {
  public:
    void pass(const Step &step, uint32_t unit);
    // It has no slot if the function has no such frame, or hardly uses it.
    StackFrame found() const;

  private:
    bool overwrites_slot(const Step &step) const;

    StackFrame frame_;
    uint32_t accesses_ = 0;
    bool is_at_entry_ = true;        // no path leads around the next step
    bool has_stack_pointer_ = false; // in the accumulator
};

} // namespace kube32::wasm::native
