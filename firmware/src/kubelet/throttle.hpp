// Lets pods take turns with a step whose buffers are large, while the heap is short.
//
// After a boot, all pods start and report their status at once. Together that would exhaust a small board.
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

    async::Task<Ticket> enter(async::Loop &loop);

  private:
    uint32_t inside_ = 0;
    uint64_t entered_ms_ = 0; // the last time
};

} // namespace kube32::kubelet
