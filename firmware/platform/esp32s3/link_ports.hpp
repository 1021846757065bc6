// The console's two ports as ports of the USB link. Frames go directly to one driver, because standard output
// goes to both ports, changes line ends and drops single bytes.
#pragma once

#include "kube32/net/serial_link.hpp"

namespace kube32::board {

// Gives UART 0 the buffers that the link needs. Call it before other tasks print.
void prepare_uart_for_link();

// nullptr if the board has no console on that port.
std::unique_ptr<net::LinkPort> uart_link_port(net::SerialLink &link);
std::unique_ptr<net::LinkPort> usb_link_port(net::SerialLink &link);

} // namespace kube32::board
