// Restarts a board whose boot has left its heap too fragmented to finish (docs/internals/memory.md).
#pragma once

#include "commands.hpp"
#include "machine.hpp"

#include "kube32/async/loop.hpp"

namespace kube32::node {

// Call it once for each boot. It ends when it has asked for the restart, or when the boot is long past.
async::Task<void> recover_from_heap_shortage(async::Loop &loop, Machine &machine, Commands &commands);

} // namespace kube32::node
