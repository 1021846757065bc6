// The pod pool of a control plane, which gives its unused end to the heap (docs/internals/memory.md).
//
// It only shrinks, and never below its floor or what its pods need. Everything here is for the node's thread,
// except `yield_to_heap`, which does nothing on another.
#pragma once

#include <cstddef>
#include <cstdint>

namespace kube32::memory {

// Call it after the pool has been opened. With 0 the pool keeps its size.
void let_pod_pool_shrink(size_t floor_bytes);
size_t pod_pool_floor_bytes();

// What the pods of the node need of the budget, including those that are going to start. Until `is_complete`,
// and for a while after the demand has fallen, only `yield_to_heap` takes the rest: the replacement of a pod
// should find its memory.
void note_pod_demand(size_t bytes, bool is_complete, uint64_t now_ms);
// Whether pods hold memory that a control plane at all its limits would need.
bool pods_borrow_from_heap();

// Shrinks the pool until this much of the heap is free, as far as it can. It may move linear memories.
void keep_heap_free(size_t bytes);
// For work that would otherwise be refused. It moves nothing. False if the pool cannot spare that much, and
// then it keeps its size.
bool yield_to_heap(size_t bytes);

} // namespace kube32::memory
