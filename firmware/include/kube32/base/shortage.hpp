// Records for how long essential work has kept failing for lack of heap (docs/internals/memory.md).
// Only the node's thread may use it.
#pragma once

#include <cstdint>

namespace kube32::memory {

// A success does not end a shortage: on an exhausted heap, some attempts still succeed.
class Shortage {
  public:
    void note_failure(uint64_t now_ms);
    // From the first to the last of the latest failures that followed each other closely.
    uint64_t duration_ms() const { return last_ms_ - first_ms_; }

  private:
    bool has_failed_ = false;
    uint64_t first_ms_ = 0;
    uint64_t last_ms_ = 0;
};

// That of this node's connections to the control plane, and of the pods that have run here.
extern Shortage node_shortage;

} // namespace kube32::memory
