// Records for how long essential work has failed for lack of heap (docs/internals/memory.md).
// Only the node's thread may use it.
#pragma once

#include <cstdint>

namespace kube32::memory {

enum class Need : uint8_t {
    connection, // to the control plane
    pod,        // the start of one that has run here, and that fits the budget
};

void note_shortage(Need need, uint64_t now_ms);
void note_success(Need need);
// From the first to the last of the failures that no success has followed, for the need where that is
// longest.
uint64_t shortage_ms();

} // namespace kube32::memory
