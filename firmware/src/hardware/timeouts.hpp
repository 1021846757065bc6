// The deadlines of k32_gpio_timeout. The node's task sets them and another task enforces them, so that an
// output turns off also while the node's task hangs. The enforcing task never waits for the other.
#pragma once

#include "kube32/hardware/seam.hpp"

#include <atomic>

namespace kube32::hardware {

class Timeouts {
  public:
    // --- the node's task

    // The pin must have no deadline: call `cancel` first.
    void start(uint32_t pin, bool level, uint64_t deadline_ms);
    // Both return the level, once, if it was forced on the pin. `cancel` also removes a pending deadline.
    std::optional<bool> take_expired(uint32_t pin) { return take(pin, expired); }
    std::optional<bool> cancel(uint32_t pin) { return take(pin, expired | pending); }
    // Whether a pending deadline is at or before this time.
    bool is_any_due(uint64_t at_ms) const;

    // --- the other task

    void enforce(Pins &pins, uint64_t now_ms);
    // For virtual time, which has no other task and meets each deadline exactly.
    void expire(Pins &pins, uint32_t pin) {
        if (const uint32_t state = states_[pin]; (state & phase) == pending) {
            force(pins, pin, state);
        }
    }

  private:
    // A pin's state is one word, because a chip has no lock-free 64-bit atomics. Its low bits are
    // a phase and the level. The other bits are those of the deadline, which wraps around.
    static constexpr uint32_t pending = 1, expired = 2, forcing = 3, phase = 3, high = 4, low_bits = 7;

    static bool is_due(uint32_t state, uint64_t at_ms);
    std::optional<bool> take(uint32_t pin, uint32_t wanted);
    void force(Pins &pins, uint32_t pin, uint32_t state);

    std::array<std::atomic<uint32_t>, pin_count> states_{};
};

} // namespace kube32::hardware
