// Filters a pin's edges for k32_pulse_count and debounced inputs. hardware/pulses.py gives the same results.
#pragma once

#include "kube32/generated/abi.hpp"
#include "kube32/generated/hardware.hpp"
#include "kube32/generated/limits.hpp"

#include <algorithm>
#include <type_traits>

namespace kube32::hardware {

struct PulseCount {
    int32_t count; // or an error of the pod ABI
    // Microseconds: when the latest pulse and the one before it began (0 if there was none), and now.
    std::array<uint64_t, 3> times;
    bool level = false;      // the accepted one
    bool is_settled = false; // the pin has that level
};

// A level is accepted once it has lasted `min_us`, and each accepted change to `active` is a pulse.
class PulseCounter {
  public:
    constexpr PulseCounter() = default;
    PulseCounter(bool active, uint32_t min_us, bool level)
        : min_us_(min_us), active_(active), level_(level), accepted_(level) {}

    // Takes the pin's level after an edge. False after a flood of edges, which would starve the CPU: the
    // caller may then ignore edges until `poll`. It is inlined, since a chip calls it while flash is written.
    [[gnu::always_inline]] bool see(bool level, uint64_t now_us) {
        if (window_edges_ > pulse_flood_edges) {
            return false;
        }
        if (now_us - window_us_ >= pulse_flood_us) {
            window_us_ = now_us;
            window_edges_ = 0;
        }
        settle(level, now_us);
        return ++window_edges_ <= pulse_flood_edges;
    }

    // K32_ERR_IO if a flood of edges had stopped the counter, which now resumes.
    PulseCount poll(bool level, uint64_t now_us) {
        if (window_edges_ > pulse_flood_edges) {
            level_ = level;
            edge_us_ = now_us;
            window_edges_ = 0;
            return {abi::K32_ERR_IO, {}};
        }
        settle(level, now_us);
        return {
            int32_t(count_ & INT32_MAX), {latest_us_, previous_us_, now_us}, accepted_, level_ == accepted_};
    }

  private:
    [[gnu::always_inline]] void settle(bool level, uint64_t now_us) {
        if (level_ != accepted_ && now_us - edge_us_ >= min_us_) {
            accepted_ = level_;
            if (accepted_ == active_) {
                count_++;
                previous_us_ = latest_us_;
                latest_us_ = edge_us_;
            }
        }
        if (level != level_) {
            level_ = level;
            edge_us_ = now_us;
        }
    }

    uint64_t edge_us_ = 0, window_us_ = 0, latest_us_ = 0, previous_us_ = 0;
    uint32_t min_us_ = 0, window_edges_ = 0, count_ = 0;
    bool active_ = false, level_ = false, accepted_ = false;
};

// A limit's largest value among the profiles that this program serves.
template <class Limit> constexpr uint32_t largest_of(const Limit &limit) {
    if constexpr (std::is_integral_v<Limit>) {
        return uint32_t(limit);
    } else {
        return std::ranges::max(limit.values);
    }
}

// k32_pulse_count has the first units, and debounced inputs have the others.
constexpr uint32_t counter_units = pulse_counters + largest_of(limits::node_debounced_inputs);

} // namespace kube32::hardware
