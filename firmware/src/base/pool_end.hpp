// What the policy in shrinking_pool.cpp needs of the pool's blocks.
#pragma once

#include <cstddef>

namespace kube32::memory {

// The free bytes at the pool's end. With `may_move`, linear memories are moved down first.
size_t unused_pool_end(bool may_move);
// Takes that many of them from the budget, and returns them to the heap. `bytes` is a multiple of 1 KiB.
void cut_pool_end(size_t bytes);

} // namespace kube32::memory
