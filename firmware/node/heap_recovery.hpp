// Restarts a worker whose heap stays too fragmented for its work (docs/internals/memory.md).
#pragma once

#include "commands.hpp"
#include "machine.hpp"

#include "kube32/async/loop.hpp"
#include "kube32/base/shortage.hpp"

namespace kube32::node {

// A boot creates one such object.
class HeapRecovery {
  public:
    // `boot_shortage` counts only soon after the boot. It is null on a node with a large heap.
    HeapRecovery(Machine &machine, Commands &commands, const memory::Shortage *boot_shortage,
                 uint64_t now_ms);

    // The clients of the control plane record their failed allocations here.
    memory::Shortage &connection_shortage() { return connection_shortage_; }
    // Requests a restart if a shortage has lasted too long.
    void check(uint64_t now_ms);
    // Calls `check` every second, until a restart is requested.
    async::Task<void> run(async::Loop &loop);

  private:
    void restart(std::string_view reason);

    Machine &machine_;
    Commands &commands_;
    const memory::Shortage *const boot_shortage_;
    memory::Shortage connection_shortage_;
    const uint64_t boot_ms_;
    uint64_t healthy_since_ms_;
    int64_t restarts_; // in a row, before this boot
    bool has_given_up_ = false;
};

} // namespace kube32::node
