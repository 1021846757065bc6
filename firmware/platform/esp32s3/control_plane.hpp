// The control plane role on the chip. Only images with that component have it.
#pragma once

#include "node/commands.hpp"
#include "node/supervisor.hpp"

namespace kube32::board {

// Before Wi-Fi fragments the internal RAM.
void start_crypto_task();
// Recovers the store and the outputs, releases the network, and serves until a restart is wanted. With an
// unreadable journal only the console works.
async::Task<void> serve_cluster(async::Loop &loop, node::Options options, node::Machine &machine,
                                node::Commands &commands, node::Supervisor &supervisor);

} // namespace kube32::board
