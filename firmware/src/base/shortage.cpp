#include "kube32/base/shortage.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

namespace kube32::memory {

namespace {

// After a longer pause, the work was not needed, and a failure begins a new shortage.
constexpr uint64_t longest_retry_ms = 15000;

struct Failures {
    bool has_any = false;
    uint64_t first_ms = 0;
    uint64_t last_ms = 0;
};

constinit std::array<Failures, 2> failures;

} // namespace

void note_shortage(Need need, uint64_t now_ms) {
    Failures &own = failures[size_t(need)];
    const bool continues = own.has_any && now_ms - own.last_ms <= longest_retry_ms;
    own = {true, continues ? own.first_ms : now_ms, now_ms};
}

void note_success(Need need) {
    failures[size_t(need)] = {};
}

uint64_t shortage_ms() {
    uint64_t longest = 0;
    for (const Failures &each : failures) {
        longest = std::max(longest, each.last_ms - each.first_ms);
    }
    return longest;
}

} // namespace kube32::memory
