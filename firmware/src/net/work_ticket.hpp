// The one heap budget of the requests, handshakes and module loads of a board without PSRAM. Slots and
// connections bound their number (docs/internals/memory.md).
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
    // Work that lasts longer has allocated most of what it needs, so the free heap accounts for that.
    static constexpr uint64_t claim_ms = 1000;

    // Urgent work overtakes the line, and begins after a short wait even if it does not fit.
    enum class Priority : uint8_t { normal, urgent };

    // Joins the line. False: the work must `wait` before it begins.
    bool take(async::Loop &loop, size_t bytes, Priority priority = Priority::normal);
    async::Task<void> wait(async::Loop &loop);
    // Its destruction does the same.
    void release() { leave(); }

    // For bulk work between two steps that block the loop: waits until the line is idle, for at most
    // `most_ms`.
    static async::Task<void> yield_to_others(async::Loop &loop, uint32_t most_ms);
    // For work that has not allocated its `bytes` yet, and does so directly afterwards. Waits until they fit
    // beside the claims, for at most `most_ms`. A request's worth also goes ahead once no other work is left.
    static async::Task<void> until_affordable(async::Loop &loop, size_t bytes, uint32_t most_ms);

    // A handshake or a module load calls this each time that it finds too little heap. Idle sessions then
    // give theirs up.
    static void want_heap(async::Loop &loop);
    static bool is_heap_wanted(async::Loop &loop);

  private:
    bool try_begin(uint64_t now_ms);
    bool has_begun() const { return claims_until_ms_ != 0; }
    bool is_urgent() const { return due_ms_ != 0; }
    size_t claimed_bytes(uint64_t now_ms) const;

    size_t bytes_ = 0;
    uint64_t claims_until_ms_ = 0; // 0 while it waits
    uint64_t due_ms_ = 0;          // when it begins at the latest; 0 unless it is urgent
};

} // namespace kube32::net
