// Records for how long essential work has kept failing for lack of heap (docs/internals/memory.md).
// Only the node's thread may use it.
#pragma once

#include <cstdint>

namespace kube32::memory {

class Shortage {
  public:
    // Failed work is retried within `longest_pause_ms`. After a longer pause, a failure begins a new
    // shortage.
    explicit constexpr Shortage(uint32_t longest_pause_ms) : longest_pause_ms_(longest_pause_ms) {}

    void note_failure(uint64_t now_ms);
    void end() { *this = Shortage(longest_pause_ms_); }
    // From the first to the last of the latest failures that followed each other closely.
    uint64_t duration_ms() const { return last_ms_ - first_ms_; }

  private:
    uint32_t longest_pause_ms_;
    bool has_failed_ = false;
    uint64_t first_ms_ = 0;
    uint64_t last_ms_ = 0;
};

// That of this node's connections to the control plane, and of the pods that have run here.
// A success does not end it: on an exhausted heap, some attempts still succeed.
extern Shortage node_shortage;

} // namespace kube32::memory
