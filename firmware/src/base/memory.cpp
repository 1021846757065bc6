// Applies the thresholds of memory.hpp to the platform's heap.
#include "kube32/base/memory.hpp"

#include "kube32/platform/files.hpp"

#include <atomic>

namespace kube32::memory {

namespace {

std::atomic<size_t> reserve = 0;

// Texts of up to this size grow without a check: the lowest threshold leaves space for them.
constexpr size_t small_text = 2048;

} // namespace

void set_reserve(size_t bytes) {
    reserve = bytes;
}

bool has_free(Work work, size_t bytes) {
    return admits(work, bytes, platform::heap_free_bytes(), reserve);
}

bool has_room(Work work, size_t bytes) {
    return has_free(work, bytes) && (bytes == 0 || platform::heap_has_block(bytes));
}

bool has_room_for(std::string &text, size_t more) {
    const size_t wanted = text.size() + more;
    if (wanted <= text.capacity() || wanted <= small_text) {
        return true;
    }
    const size_t capacity = wanted + wanted / 4;
    if (!has_room(Work::keeps, capacity)) {
        return false;
    }
    // `text.reserve` would double the capacity, which is more than was checked.
    std::string larger;
    larger.reserve(capacity);
    larger += text;
    text.swap(larger);
    return true;
}

} // namespace kube32::memory
