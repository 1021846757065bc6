// A hash table whose largest block of memory stays small.
#include "kube32/formats/k32l_keys.hpp"

#include "kube32/base/sort.hpp"

#include <algorithm>

namespace kube32::k32l {

namespace {

constexpr size_t least_slots = 32;

} // namespace

void KeyIndex::place(const Entry &entry) {
    size_t at = entry.hash & mask();
    while (slots_[at].stored != 0) {
        at = (at + 1) & mask();
    }
    slots_[at] = entry;
}

void KeyIndex::add(const Entry &entry) {
    if (4 * (size_ + 1) > 3 * slots_.size()) {
        std::deque<Entry> old(slots_.empty() ? least_slots : 2 * slots_.size());
        old.swap(slots_);
        for (; !old.empty(); old.pop_front()) {
            if (old.front().stored != 0) {
                place(old.front());
            }
        }
    }
    place(entry);
    size_++;
}

// What stands behind moves up where it belongs further in front, so that no search ends too early.
void KeyIndex::remove(size_t hole) {
    for (size_t at = (hole + 1) & mask(); slots_[at].stored != 0; at = (at + 1) & mask()) {
        const size_t from_home = (at - slots_[at].hash) & mask();
        if (from_home >= ((at - hole) & mask())) {
            slots_[hole] = slots_[at];
            hole = at;
        }
    }
    slots_[hole] = Entry();
    size_--;
}

std::deque<KeyIndex::Entry> KeyIndex::between(uint64_t start, uint64_t end) const {
    std::deque<Entry> found;
    each([&](const Entry &entry) {
        if (entry.address >= start && entry.address < end) {
            found.push_back(entry);
        }
    });
    heap_sort(found, [](const Entry &a, const Entry &b) { return a.address < b.address; });
    return found;
}

} // namespace kube32::k32l
