// Connects the board's hardware to the node's settings and console.
#pragma once

#include "commands.hpp"

#include "kube32/hardware/board.hpp"

namespace kube32::node {

// The layout that the setting `board` names; without one, an empty layout that drives no pin.
//
// A board that was never provisioned has just been flashed by cable, and adopts its image's board. Any other
// may have got an image of another board by OTA, whose drivers would drive pins that are wired differently.
const hardware::Layout &stored_layout(Machine &machine);

hardware::NodeStatus node_status(Machine &machine, const Commands &commands);

// K32_CMD:SELFTEST and K32_CMD:KEY.
Error hardware_command(hardware::Board *board, std::string_view name, std::string_view value,
                       kubelet::Facts &report);

} // namespace kube32::node
