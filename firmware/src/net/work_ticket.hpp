// Staggers the requests and handshakes of a board without PSRAM. Slots and connections bound their number
// (docs/internals/memory.md).
//
// A check of the free heap alone would admit many at once, because each allocates only later. So each claims
// what it will need, and waits in line until that fits beside the claims of others.
#pragma once

#include "kube32/async/loop.hpp"

namespace kube32::net {

class WorkTicket final : async::Waiter {
  public:
    // What a request takes with its TLS records, frames and tasks.
    static constexpr size_t request_bytes = 5120;

    // Joins the line. False: the work must `wait` before it begins.
    bool take(async::Loop &loop, size_t bytes);
    async::Task<void> wait(async::Loop &loop);
    // Its destruction does the same.
    void release() { leave(); }

    // For bulk work between two steps that block the loop: waits until the line is idle, for at most
    // `most_ms`.
    static async::Task<void> yield_to_others(async::Loop &loop, uint32_t most_ms);
    // For work with large buffers that can wait: while the heap is short, it lets a handshake finish first.
    static async::Task<void> yield_to_handshake(async::Loop &loop);

  private:
    bool try_begin(uint64_t now_ms);

    size_t bytes_ = 0;
    uint64_t claims_until_ms_ = 0; // 0 while it waits
};

} // namespace kube32::net
