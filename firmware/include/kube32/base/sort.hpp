// Heapsort. Each use of std::sort takes 0.7 to 2.4 KB of flash, and recurses.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>

namespace kube32 {

// Sorts a container that has `size` and `operator[]`. It is not stable.
template <class Items, class Less = std::less<>> void heap_sort(Items &items, Less less = {}) {
    // The heap is built while `unsifted` falls to 0. Then its root moves behind it while `end` falls.
    for (size_t end = items.size(), unsifted = end / 2; end > 1;) {
        if (unsifted > 0) {
            unsifted--;
        } else {
            std::swap(items[0], items[--end]);
        }
        for (size_t parent = unsifted, child = 2 * parent + 1; child < end; child = 2 * parent + 1) {
            child += child + 1 < end && less(items[child], items[child + 1]);
            if (!less(items[parent], items[child])) {
                break;
            }
            std::swap(items[parent], items[child]);
            parent = child;
        }
    }
}

} // namespace kube32
