// Lets pods take turns to start while the heap is short. All starts of a boot together would exhaust a small
// board.
#pragma once

#include "kube32/async/loop.hpp"

#include <utility>

namespace kube32::kubelet {

class Throttle {
  public:
    class Ticket {
      public:
        explicit Ticket(Throttle &throttle) : throttle_(&throttle) { throttle_->inside_++; }
        Ticket(Ticket &&other) noexcept : throttle_(std::exchange(other.throttle_, nullptr)) {}
        Ticket &operator=(Ticket &&) = delete;
        ~Ticket() {
            if (throttle_ != nullptr) {
                throttle_->inside_--;
            }
        }

      private:
        Throttle *throttle_;
    };

    // `is_local`: the start can do without the control plane, so it may overtake any that wait for it.
    async::Task<Ticket> enter(async::Loop &loop, bool is_local);

  private:
    uint32_t inside_ = 0;
    uint64_t entered_ms_ = 0; // the last time
};

} // namespace kube32::kubelet
