// Differences of unsigned timestamps.
#pragma once

#include <cstdint>

namespace kube32 {

// Zero if `from` is later than `to`. That happens when another task writes a timestamp after the clock was
// read, or when a deadline passes between two readings; a plain subtraction would wrap.
constexpr uint64_t time_between(uint64_t from, uint64_t to) {
    return to > from ? to - from : 0;
}

} // namespace kube32
