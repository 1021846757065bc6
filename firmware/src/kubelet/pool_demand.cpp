#include "pool_demand.hpp"

#include "kube32/base/pod_pool.hpp"
#include "kube32/base/shrinking_pool.hpp"

namespace kube32::kubelet {

void report_pool_demand(const Registry &registry, const Roster &roster, uint64_t now_ms) {
    const uint64_t budget = memory::pod_pool_bytes();
    uint64_t needed = budget - memory::pod_pool_free_bytes() + roster.object_charge();
    bool is_complete = roster.known.is_set();
    for (const PodPtr &pod : registry.all()) {
        if (pod->hold || pod->is_away || pod->is_stopping()) {
            continue;
        }
        for (const auto &container : pod->containers()) {
            const uint64_t promised = container->promised_bytes();
            if (promised == 0 || pod->is_finished()) {
                continue;
            }
            // One that cannot fit must not keep the rest of the pool from the heap.
            needed += needed + promised <= budget ? promised : 0;
            // A saved memory may have grown beyond what its container is promised.
            is_complete = is_complete && !container->is_on_disk();
        }
    }
    memory::note_pod_demand(size_t(needed), is_complete, now_ms);
}

} // namespace kube32::kubelet
