#include "kube32/base/shortage.hpp"

namespace kube32::memory {

namespace {

// Failed work is retried sooner. After a longer pause, a failure begins a new shortage.
constexpr uint64_t longest_pause_ms = 20000;

} // namespace

constinit Shortage node_shortage;

void Shortage::note_failure(uint64_t now_ms) {
    const bool continues = has_failed_ && now_ms - last_ms_ <= longest_pause_ms;
    if (!continues) {
        first_ms_ = now_ms;
    }
    last_ms_ = now_ms;
    has_failed_ = true;
}

} // namespace kube32::memory
