// The board's console: both ports, UART 0 and the chip's own USB.
#pragma once

#include "node/commands.hpp"

namespace kube32::board {

// Readies the ports for whatever is printed.
void open_console();
// Answers commands from now on, and carries the USB link if there is one. Both last as long as the board
// runs.
void serve_console(async::Loop &loop, node::Commands &commands);
// Writes without turning LF into CR LF, which would damage Improv packets.
void write_console(std::string_view data);

} // namespace kube32::board
