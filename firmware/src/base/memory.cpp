// Applies the thresholds of memory.hpp to the platform's heap.
#include "kube32/base/memory.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/base/shrinking_pool.hpp"
#include "kube32/platform/files.hpp"

#include <algorithm>
#include <atomic>

namespace kube32::memory {

namespace {

std::atomic<size_t> reserve = 0;

// A text of this size takes no more than other small objects do, even if its capacity doubles.
constexpr size_t unchecked_text_bytes = 512;
// The lowest threshold leaves space for these, so they need only a block.
constexpr size_t small_text_bytes = 2048;

// On a full board, these texts and TLS records share the pool's slack, so that they spare the heap's reserve.
void reserve_buffer(std::string &text, size_t capacity) {
    constexpr size_t least_bytes = 1024;
    const bool is_pool_fixed = pod_pool_floor_bytes() == 0; // a block would keep it from shrinking
    const bool may_use_slack = is_pool_fixed && capacity >= least_bytes;
    buffer_maker = may_use_slack ? current_thread() : nullptr;
    text.reserve(capacity);
    buffer_maker = nullptr;
}

} // namespace

void set_reserve(size_t bytes) {
    reserve = bytes;
}

bool has_free(Work work, size_t bytes) {
    const size_t free = platform::heap_free_bytes();
    if (admits(work, bytes, free, reserve)) {
        return true;
    }
    const bool may_take_from_pool = work != Work::prefers && bytes <= pod_pool_bytes() + free;
    return may_take_from_pool && yield_to_heap(bytes + reserve / 4 * size_t(work) - free);
}

bool has_room(Work work, size_t bytes) {
    if (!has_free(work, bytes)) {
        return false;
    }
    if (bytes == 0 || platform::heap_has_block(bytes)) {
        return true;
    }
    // ESP-IDF's allocator looks only at gaps of the next size class.
    return work != Work::prefers && yield_to_heap(bytes + bytes / 8) && platform::heap_has_block(bytes);
}

bool has_room_for(std::string &text, size_t more) {
    const size_t wanted = text.size() + more;
    if (wanted <= text.capacity() || wanted <= unchecked_text_bytes) {
        return true;
    }
    const size_t capacity = wanted + (text.empty() ? 0 : std::max(wanted / 4, unchecked_text_bytes));
    // A large text may still be refused in the end, and must not starve other work meanwhile.
    const bool fits = wanted > ordinary_text_bytes
                          ? has_room(Work::queues, capacity + 1)
                          : (wanted <= small_text_bytes || has_free(Work::keeps, capacity)) &&
                                has_block_anywhere(capacity + 1);
    if (!fits) {
        return false;
    }
    // `text.reserve` would double the capacity, which is more than was checked.
    std::string larger;
    reserve_buffer(larger, capacity);
    larger += text;
    text.swap(larger);
    return true;
}

} // namespace kube32::memory
