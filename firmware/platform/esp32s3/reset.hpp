// The cause of the chip's last reset.
#pragma once

#include "node/safe_boot.hpp"

namespace kube32::board {

// Examines the chip, and so must run only once in each boot.
node::Reset read_reset();

// Whether the radio transmits at the lower power that follows a brownout.
bool has_reduced_power();
// See NetworkDriver::request_full_power.
bool request_full_power();

inline node::Reset last_reset() {
    static const node::Reset reset = read_reset();
    return reset;
}

} // namespace kube32::board
