// Decides how far the pod pool shrinks.
#include "kube32/base/shrinking_pool.hpp"

#include "pool_end.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/platform/files.hpp"

#include <algorithm>
#include <atomic>

namespace kube32::memory {

namespace {

constexpr size_t pool_unit_bytes = 1024; // a Node reports whole KiB
// Large steps keep the heap in few pieces, and change the Node's status rarely.
constexpr size_t pool_step_bytes = 64 * pool_unit_bytes;
constexpr uint64_t replacement_ms = 60'000;

struct Demand {
    size_t floor_bytes = 0;
    size_t bytes = 0;
    size_t recent_bytes = SIZE_MAX; // the most that it has been lately; SIZE_MAX until it is complete
    uint64_t recent_ms = 0;         // since when it has been less
    size_t later_bytes = 0;         // the most that it has been since then
};
constinit Demand demand;
constinit std::atomic<const void *> shrinking_thread = nullptr;

constexpr size_t rounded_up(size_t bytes, size_t unit) {
    return (bytes + unit - 1) / unit * unit;
}

size_t needed_bytes() {
    return std::max(demand.bytes, pod_pool_bytes() - pod_pool_free_bytes());
}

// By how much the budget exceeds what pods need. Above the floor, shrinking must not cause MemoryPressure.
size_t spare_beside(size_t needed) {
    const size_t budget = pod_pool_bytes();
    if (needed >= budget) {
        return 0;
    }
    const size_t least = needed <= demand.floor_bytes ? demand.floor_bytes
                                                      : needed + size_t(limits::node_memory_pressure_bytes);
    return (budget - std::min(budget, least)) / pool_unit_bytes * pool_unit_bytes;
}

// Whole steps for `bytes`, as far as no pod has needed them lately.
size_t idle_steps_for(size_t bytes) {
    const size_t idle = spare_beside(std::max(needed_bytes(), demand.recent_bytes));
    return std::min(idle, rounded_up(std::min(bytes, idle), pool_step_bytes));
}

size_t cuttable_bytes(bool may_move) {
    const size_t spare = spare_beside(needed_bytes());
    return spare == 0 ? 0 : std::min(spare, unused_pool_end(may_move) / pool_unit_bytes * pool_unit_bytes);
}

} // namespace

void let_pod_pool_shrink(size_t floor_bytes) {
    demand = {.floor_bytes = floor_bytes};
    shrinking_thread = floor_bytes != 0 ? current_thread() : nullptr;
}

size_t pod_pool_floor_bytes() {
    return demand.floor_bytes;
}

void note_pod_demand(size_t bytes, bool is_complete, uint64_t now_ms) {
    demand.bytes = bytes;
    if (!is_complete) {
        demand.recent_bytes = SIZE_MAX;
        return;
    }
    demand.later_bytes = std::max(demand.later_bytes, bytes);
    const bool is_peak = demand.recent_bytes == SIZE_MAX || bytes >= demand.recent_bytes;
    if (is_peak || now_ms - demand.recent_ms >= replacement_ms) {
        demand.recent_bytes = is_peak ? bytes : demand.later_bytes;
        demand.recent_ms = now_ms;
        demand.later_bytes = is_peak ? 0 : bytes;
    }
}

bool pods_borrow_from_heap() {
    return demand.floor_bytes > limits::cluster_own_memory_safe_bytes ||
           (demand.floor_bytes != 0 && needed_bytes() > demand.floor_bytes);
}

void keep_heap_free(size_t bytes) {
    const size_t free = demand.floor_bytes != 0 ? platform::heap_free_bytes() : bytes;
    const size_t cut = free < bytes ? std::min(cuttable_bytes(true), idle_steps_for(bytes - free)) : 0;
    if (cut != 0) {
        cut_pool_end(cut);
    }
}

bool yield_to_heap(size_t bytes) {
    const void *const thread = shrinking_thread;
    if (thread == nullptr || thread != current_thread()) {
        return false;
    }
    size_t most = cuttable_bytes(false);
    if (demand.recent_bytes !=
        SIZE_MAX) { // the work would also have failed beside the pod that has just left
        most = std::min(most, spare_beside(demand.recent_bytes));
    }
    if (bytes > most) {
        return false;
    }
    constexpr size_t least_cut_bytes = 4 * pool_unit_bytes;
    cut_pool_end(std::min(most, std::max(rounded_up(bytes, least_cut_bytes), idle_steps_for(bytes))));
    return true;
}

} // namespace kube32::memory
