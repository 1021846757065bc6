// Programs whose heap is the machine's: nothing is counted or limited (kube32/platform/heap.hpp).
#include "kube32/platform/heap.hpp"

namespace kube32::heap {

Use use() {
    return {};
}
void begin_peak() {}
void note_new(size_t) {}
void limit(size_t) {}
void fail_at(uint64_t, uint64_t) {}
OffBoard::OffBoard() {}
OffBoard::~OffBoard() {}
LargeOffBoard::LargeOffBoard(size_t) {}
LargeOffBoard::~LargeOffBoard() {}
RareFailures::RareFailures() {}
RareFailures::~RareFailures() {}

} // namespace kube32::heap
