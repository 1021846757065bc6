// A deadline goes from pending over forcing to expired. Only the enforcing task leaves `forcing`.
#include "timeouts.hpp"

#include <algorithm>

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

bool Timeouts::is_due(uint32_t state, uint64_t at_ms) {
    return (state & phase) == pending && int32_t(uint32_t(at_ms) - (state & ~low_bits)) >= 0;
}

bool Timeouts::is_any_due(uint64_t at_ms) const {
    return std::ranges::any_of(states_, [at_ms](uint32_t state) { return is_due(state, at_ms); });
}

void Timeouts::enforce(Pins &pins, uint64_t now_ms) {
    for (uint32_t pin = 0; pin < pin_count; pin++) {
        if (const uint32_t state = states_[pin]; is_due(state, now_ms)) {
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
