// Turns the node's pulses into resets and time slots, and checks them against the 1-Wire timing.
#include "line.hpp"

#include "kube32/platform/files.hpp"
#include "kube32/platform/heap.hpp"

#include <numeric>

namespace kube32::hardware::models {

int32_t LineModel::open(uint32_t pin, bool drives) {
    if (memory_) {
        wires_.warn("RMT: the line was opened twice");
    }
    if (drives && !pulses_.borrow_channel()) {
        return abi::K32_ERR_BUSY;
    }
    pin_ = pin;
    drives_ = drives;
    memory_ = driver_memory(drives ? 1700 : 1000);
    return memory_ ? 0 : int32_t(abi::K32_ERR_NOMEM);
}

void LineModel::close() {
    if (std::exchange(drives_, false)) {
        pulses_.return_channel();
    }
    memory_.reset();
}

// A 1 is low for 1 to 15 us and a 0 for 60 to 120 us. A slot lasts at least 60 us, and 1 us to recover.
void LineModel::record_slots(std::span<WireSensor *const> sensors, std::span<const uint16_t> durations) {
    constexpr uint16_t held_us = 30; // by a part that sends 0
    for (size_t i = 0; i < durations.size(); i += 2) {
        const uint16_t low = durations[i], high = durations[i + 1];
        const bool is_one = low < 15;
        if (low == 0 || (!is_one && (low < 60 || low > 120)) || high == 0 || low + high <= 60) {
            wires_.warn("1-Wire: the timing of a slot is out of range");
        }
        bool level = is_one;
        for (WireSensor *sensor : sensors) {
            level &= sensor->slot(is_one);
        }
        recorded_.push_back(is_one && !level ? held_us : low);
        recorded_.push_back(uint16_t(low + high - recorded_.back()));
    }
    recorded_.pop_back();
}

int32_t LineModel::start(std::span<const uint16_t> durations, uint32_t idle_us) {
    if (!memory_ || durations.size() % 2 != 0 || durations.size() > most_sent ||
        drives_ == durations.empty()) {
        wires_.warn("RMT: the line is closed, or the frame is malformed");
        return abi::K32_ERR_IO;
    }
    const heap::OffBoard machine;
    done_ns_.reset();
    recorded_.clear();
    if (durations.empty() || wires_.pins[pin_].outside == false || parts_.holds_low(pin_)) {
        return 0; // without an edge, no frame begins
    }
    const std::vector<WireSensor *> sensors = parts_.access_pin(pin_);
    if (durations.size() > 2 || (durations[0] <= 120 && durations[1] > 1)) { // not one start pulse
        record_slots(sensors, durations);
    } else {
        for (WireSensor *sensor : sensors) { // parts that share a pin respond alike
            recorded_ = sensor->respond(durations[0]);
        }
        recorded_.insert(recorded_.begin(), durations[0]);
    }
    done_ns_ =
        platform::monotonic_ns() + 1000ULL * std::accumulate(recorded_.begin(), recorded_.end(), idle_us);
    return 0;
}

std::optional<std::span<const uint16_t>> LineModel::recorded() {
    if (!done_ns_ || platform::monotonic_ns() < *done_ns_) {
        return std::nullopt;
    }
    return recorded_;
}

} // namespace kube32::hardware::models
