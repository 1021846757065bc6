#include "kube32/base/shortage.hpp"

namespace kube32::memory {

constexpr uint32_t longest_retry_ms = 20000;
constinit Shortage node_shortage(longest_retry_ms);

void Shortage::note_failure(uint64_t now_ms) {
    const bool continues = has_failed_ && now_ms - last_ms_ <= longest_pause_ms_;
    if (!continues) {
        first_ms_ = now_ms;
    }
    last_ms_ = now_ms;
    has_failed_ = true;
}

} // namespace kube32::memory
