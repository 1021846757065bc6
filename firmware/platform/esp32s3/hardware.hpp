// The chip's hardware for pods.
#pragma once

#include "node/commands.hpp"

namespace kube32::board {

// A panic or a watchdog resets only the CPUs, so outputs stay on until this is called.
void release_pins();

// Call it once, on the node's task and before Wi-Fi fragments the heap.
hardware::Board &start_hardware(async::Loop &loop, node::Machine &machine, node::Commands &commands);

// See hardware::Board::tolerates_pause. True before the hardware has started.
bool hardware_tolerates_pause(uint32_t ms);

// nullptr if the board has neither a microSD slot nor flash storage.
hardware::Card *start_card(async::Loop &loop, hardware::Board &started);

} // namespace kube32::board
