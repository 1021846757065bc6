// When a pod's next tick is due. `Ticks` in host/kube32/kubelet/calls/queues.py gives the same results.
//
// Times are milliseconds of the loop's clock. An idle pod skips whole ticks, so those that remain come at the
// same times as without skipping.
#pragma once

#include <algorithm>
#include <cstdint>

namespace kube32::kubelet {

class Ticks {
  public:
    // The next tick comes at this time, and the following ones each `step_ms` later.
    void start(uint64_t at_ms, uint32_t step_ms) {
        next_ms_ = at_ms;
        step_ms_ = step_ms;
    }
    // Ends the idleness, and prevents another until the pod has had a tick.
    void wake(uint64_t now_ms) {
        begin_call(now_ms);
        is_woken_ = true;
    }
    bool is_woken() const { return is_woken_; }
    bool is_idle(uint64_t now_ms) const { return !is_woken_ && now_ms < idle_until_ms_; }
    uint64_t due_ms() const { return is_woken_ ? next_ms_ : first_from(idle_until_ms_); }

    // A request or an event ends the idleness, but its handler may begin another.
    void begin_call(uint64_t now_ms) {
        next_ms_ = std::min(due_ms(), first_from(now_ms + 1));
        idle_until_ms_ = 0;
    }
    // The due tick also stands for those that were missed.
    void begin_tick(uint64_t now_ms, uint32_t interval_ms) {
        start(due_ms(), interval_ms);
        next_ms_ = first_from(now_ms + 1);
        idle_until_ms_ = 0;
        is_woken_ = false;
    }
    void idle_until(uint64_t at_ms) { idle_until_ms_ = at_ms; }

  private:
    // The first tick that is not before this time.
    uint64_t first_from(uint64_t at_ms) const {
        if (at_ms <= next_ms_ || step_ms_ == 0) {
            return next_ms_;
        }
        return next_ms_ + (at_ms - next_ms_ + step_ms_ - 1) / step_ms_ * step_ms_;
    }

    uint64_t next_ms_ = 0;
    uint64_t idle_until_ms_ = 0;
    uint32_t step_ms_ = 0;
    bool is_woken_ = false;
};

} // namespace kube32::kubelet
