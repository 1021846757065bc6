// The system's resolver, which works on another thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

namespace kube32::platform {

struct Lookup {
    std::string host;
    uint32_t address = 0; // in network byte order; 0: not found
    std::atomic<bool> is_done = false;
};

// Returns at once. The resolver shares the lookup, so the caller may stop waiting.
void start_lookup(const std::shared_ptr<Lookup> &lookup);

} // namespace kube32::platform
