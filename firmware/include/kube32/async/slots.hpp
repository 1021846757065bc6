// A counting semaphore with a line. No timeout lifts its bound: who gives up only leaves the line.
//
//     Slot slot(slots);
//     co_await slot.granted.wait();
#pragma once

#include "kube32/async/signal.hpp"

namespace kube32::async {

class Slots {
  public:
    Slots(Loop &loop, uint64_t count) : loop_(loop), free_(uint32_t(count)) {}

  private:
    friend class Slot;
    void grant_next();

    Loop &loop_;
    Waiters line_; // in the order of arrival, including the holders
    uint32_t free_;
    uint32_t overtakes_ = 0; // of the first that waits
};

// A place in the line, and then the slot. It may outlive its Slots.
class Slot final : public Waiter {
  public:
    // Urgent ones overtake the others, but only a few times in a row.
    explicit Slot(Slots &slots, bool urgent = true);
    ~Slot() override;
    void release();

    Signal granted;
    bool is_urgent;

  private:
    Slots &slots_;
};

} // namespace kube32::async
