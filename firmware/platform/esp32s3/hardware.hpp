// The chip's hardware for pods.
#pragma once

#include "node/commands.hpp"

namespace kube32::board {

// Call it once, on the node's task and before Wi-Fi fragments the heap.
hardware::Board &start_hardware(async::Loop &loop, node::Machine &machine, node::Commands &commands);

// nullptr if the board has no microSD slot.
hardware::Card *start_card(async::Loop &loop, hardware::Board &started);

} // namespace kube32::board
