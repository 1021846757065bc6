// Admission of work to the heap (docs/internals/memory.md).
//
// Without exceptions, `new` and the standard containers cannot report failure. So work asks before it begins,
// and is refused if it would leave too little of the heap free. Asking allocates and releases nothing.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace kube32::memory {

// The thresholds. Each value is what must stay free after the work, in quarters of the reserve
// (`memory_reserve_bytes`). As the heap fills, they are refused from the last to the first.
enum class Work : uint8_t {
    keeps = 1,    // leaves nothing behind: a request, a snapshot, a deletion, an OTA update
    queues = 2,   // stays until something ends by itself: an event, a connection, a pod's configuration
    grows = 4,    // stays until a user removes it: a stored object, a file
    prefers = 12, // could use the pod pool instead: a pod's records, scratch space
};

constexpr bool admits(Work work, size_t bytes, size_t free_bytes, size_t reserve_bytes) {
    return bytes <= free_bytes && free_bytes - bytes >= reserve_bytes / 4 * size_t(work);
}

// With 0, the default, work is admitted as long as its own bytes are free.
void set_reserve(size_t bytes);

// Whether work may begin that takes `bytes` in small blocks.
bool has_free(Work work, size_t bytes);
// Whether work may begin that takes `bytes` in one block.
bool has_room(Work work, size_t bytes);

// The size of an ordinary request or API object. A text up to this size may also use a gap of the pod pool.
inline constexpr size_t ordinary_text_bytes = 4608;

// Enlarges a text that may become large, so that `more` bytes can be appended. False: it must not grow.
bool has_room_for(std::string &text, size_t more);

} // namespace kube32::memory
