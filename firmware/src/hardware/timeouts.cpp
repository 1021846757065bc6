// A deadline goes from pending over forcing to expired. Only the enforcing task leaves `forcing`.
#include "timeouts.hpp"

namespace kube32::hardware {

void Timeouts::start(uint32_t pin, bool level, uint64_t deadline_ms) {
    const auto rounded_up = uint32_t(deadline_ms + low_bits) & ~low_bits;
    states_[pin] = rounded_up | pending | (level ? high : 0);
}

std::optional<bool> Timeouts::take(uint32_t pin, uint32_t wanted) {
    while (true) { // forcing takes microseconds, on a task of higher priority
        uint32_t state = states_[pin];
        if ((state & phase) == forcing) {
            continue;
        }
        if ((state & wanted) == 0) {
            return std::nullopt;
        }
        if (states_[pin].compare_exchange_strong(state, 0)) {
            return (state & phase) == expired ? std::optional((state & high) != 0) : std::nullopt;
        }
    }
}

void Timeouts::enforce(Pins &pins, uint64_t now_ms) {
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        const uint32_t state = states_[pin];
        const bool is_due =
            (state & phase) == pending && int32_t(uint32_t(now_ms) - (state & ~low_bits)) >= 0;
        if (is_due) {
            force(pins, pin, state);
        }
    }
}

void Timeouts::force(Pins &pins, uint32_t pin, uint32_t state) {
    if (states_[pin].compare_exchange_strong(state, forcing)) {
        pins.force(pin, (state & high) != 0);
        states_[pin] = expired | (state & high);
    }
}

} // namespace kube32::hardware
