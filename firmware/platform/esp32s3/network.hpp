// The board's way into the network: wifi.cpp or ethernet.cpp, and what both share (network.cpp).
#pragma once

#include "node/network.hpp"

#include "kube32/kubelet/kubelet.hpp"

#include <string>

struct esp_netif_obj;

namespace kube32::board {

// --- of wifi.cpp and ethernet.cpp

node::NetworkDriver &network_driver();
// What the console tells of the link.
kubelet::Facts link_facts(const node::Network &network);

// --- of network.cpp

// TCP/IP and events, before the driver is opened.
void start_tcp_ip();
// Takes note of the interface, and asks for the time once it has an address.
void use(esp_netif_obj *interface);
// The board's address; empty while there is none.
std::string own_address();

} // namespace kube32::board
