// The header of a reference-counted block of text: a stored entry, or the text of a Value.
#pragma once

#include <atomic>
#include <cstdint>

namespace kube32 {

// It is at the start of the block. The last user frees the block without running a destructor.
struct SharedText {
    // Set in `users` if the block came from `new` instead of `malloc`.
    static constexpr uint32_t from_new = 1u << 31;
    mutable std::atomic<uint32_t> users = 0;
};

} // namespace kube32
