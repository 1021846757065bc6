// Keeps TCP's segments within a small MTU.
//
// lwIP limits a connection's segment size to the MTU only for the first SYN. A retransmitted one restores the
// peer's value. The larger segments are then fragmented, and another board drops all fragments.
#pragma once

#include "kube32/base/bytes.hpp"

namespace kube32::board {

// Lowers the MSS option if this Ethernet frame is a SYN, and updates its checksum.
void clamp_mss(MutableBytes frame, uint16_t most_bytes);

} // namespace kube32::board
