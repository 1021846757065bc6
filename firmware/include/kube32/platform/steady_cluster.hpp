// A steady cluster belongs to a test in virtual time that cannot lose a node or its control plane. Its
// members tolerate any silence of each other, so they need no common period for their heartbeats.
// A chip is never such a member, and the compiler removes the condition there.
#pragma once

#include <cstdint>

namespace kube32::platform {

#ifdef __XTENSA__
inline constexpr bool is_cluster_steady = false;
#else
inline bool is_cluster_steady = false;
#endif

// Returns the period of a heartbeat, or of other work that only matters after such a loss.
[[gnu::always_inline]] inline uint32_t stretched(uint32_t period_ms) {
    constexpr uint32_t steady_factor = 120;
    return is_cluster_steady ? period_ms * steady_factor : period_ms;
}

// Returns for how long another member may be silent.
[[gnu::always_inline]] inline uint64_t tolerated_silence(uint64_t limit_ms) {
    constexpr uint64_t forever_ms = uint64_t(1) << 48;
    return is_cluster_steady ? forever_ms : limit_ms;
}

} // namespace kube32::platform
