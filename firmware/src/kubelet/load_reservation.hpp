// Holds one block of the heap for a module that waits to be loaded (docs/internals/memory.md).
//
// Its tables need a few large blocks, and the pods that start meanwhile would leave only small gaps.
#pragma once

#include "kube32/base/array.hpp"
#include "kube32/base/memory.hpp"

#include <cstdint>

namespace kube32::kubelet {

class LoadReservation {
  public:
    // `is_taken` admits one reservation at a time, because several pods may wait for the same module.
    explicit LoadReservation(bool &is_taken) : is_taken_(is_taken) {}
    LoadReservation(const LoadReservation &) = delete;
    LoadReservation &operator=(const LoadReservation &) = delete;
    ~LoadReservation() {
        if (is_owner_) {
            is_taken_ = false;
        }
    }

    // It holds nothing if the block would come from the heap's reserve.
    void try_hold(size_t bytes) {
        if (is_taken_ || !memory::has_room(memory::Work::grows, bytes)) {
            return;
        }
        is_owner_ = block_.reserve(bytes);
        is_taken_ = is_owner_;
    }
    bool is_granted() const { return is_owner_; }
    // Call it directly before the load allocates.
    void free_block() { block_ = {}; }

  private:
    bool &is_taken_;
    bool is_owner_ = false;
    Array<uint8_t> block_;
};

} // namespace kube32::kubelet
