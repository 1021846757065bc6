#include "heap_margin.hpp"

#include "capacity.hpp"

#include "kube32/api/data/snapshot_pool.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/pod_pool.hpp"
#include "kube32/base/shrinking_pool.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_capacity.hpp"
#include "kube32/platform/files.hpp"
#include "kube32/storage/store.hpp"

#include <algorithm>

namespace kube32::api {

namespace {

// What must stay free beside the reserve. While pods stay within the floor, that is at most the unused part
// of the snapshot pool, so the objects always have all the rest.
size_t margin_bytes(const SnapshotPool &snapshots) {
    constexpr size_t client_bytes = limits::cluster_client_heap_bytes;
    if (memory::pods_borrow_from_heap()) {
        return client_bytes;
    }
    const size_t unused = snapshots.unused_bytes();
    return snapshots.is_expected() ? unused : std::min(unused, client_bytes);
}

// Events are never refused for the margin, so objects leave space for those that may still come.
size_t future_event_bytes(const Cluster &cluster) {
    constexpr size_t event_bytes = 768;
    const size_t most = cluster.capacity.events;
    return (most - std::min(most, cluster.count(Kind::Event))) * event_bytes;
}

// A full cluster must stay operable: nodes and controllers write, and users cordon, migrate and delete.
bool is_exempt(const Call &call, const Value &object, const Value &current, size_t bytes) {
    constexpr size_t small_edit_bytes = 1024;
    const Kind kind = call.resource->id;
    const bool is_small_edit = current && bytes <= current.shared_text().size() + small_edit_bytes;
    return call.is_agent() || is_small_edit || is_deleting(object) || kind == Kind::Checkpoint ||
           kind == Kind::Lease || kind == Kind::Event;
}

Failure pods_hold_memory(const Cluster &cluster) {
    constexpr size_t named_pods = 3;
    Value charges;
    for (const Value &pod : cluster.list(Kind::Pod)) {
        if (node_of(pod) == cluster.own_node && !is_finished(pod)) {
            charges.set(key_of(pod), pod_charge(pod));
        }
    }
    charges.sort([](const Member &a, const Member &b) { return a.integer() > b.integer(); });
    Value largest;
    for (const Member &charge : charges) {
        if (largest.size() < named_pods) {
            largest.push(charge.key());
        }
    }
    const size_t held_bytes = memory::pod_pool_bytes() - memory::pod_pool_free_bytes();
    return unavailable(say(text::capacity::memory_of_pods, held_bytes / 1024, join(largest, ", ")), 1);
}

} // namespace

Failure check_heap_margin(const Call &call, const Value &object, const Value &current, size_t bytes) {
    const Cluster &cluster = call.cluster;
    if (memory::pod_pool_floor_bytes() == 0 || cluster.pool == nullptr) {
        return {};
    }
    const bool may_be_refused = !is_exempt(call, object, current, bytes);
    const bool is_borrowed = memory::pods_borrow_from_heap();
    size_t wanted = margin_bytes(*cluster.pool) + bytes;
    wanted += may_be_refused && is_borrowed ? future_event_bytes(cluster) : 0;
    const size_t with_reserve = wanted + size_t(limits::memory_reserve_bytes);
    memory::keep_heap_free(with_reserve);
    if (platform::heap_free_bytes() < with_reserve) {
        cluster.store.forget_history();
    }
    if (!may_be_refused) {
        return {};
    }
    if (is_borrowed && !has_memory_for_clients()) {
        cluster.store.forget_history();
        memory::yield_to_heap(size_t(limits::cluster_client_heap_bytes));
    }
    if (memory::has_free(memory::Work::grows, wanted) && (!is_borrowed || has_memory_for_clients())) {
        return {};
    }
    const size_t held_bytes = memory::pod_pool_bytes() - memory::pod_pool_free_bytes();
    return held_bytes > limits::cluster_own_memory_bytes ? pods_hold_memory(cluster) : out_of_memory();
}

} // namespace kube32::api
