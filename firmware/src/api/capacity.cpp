// Checks of memory and of object counts, before work begins.
#include "capacity.hpp"

#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_capacity.hpp"
#include "kube32/storage/store.hpp"

#include <algorithm>
#include <cstdlib>

namespace kube32::api {

namespace {

// Whether the heap has `bytes` in all, which need not be contiguous.
bool has_scattered_memory(size_t bytes) {
    constexpr size_t piece_bytes = 2048;
    void *volatile chain = nullptr;
    size_t found = 0;
    for (void *piece; found < bytes && (piece = std::malloc(piece_bytes)) != nullptr; found += piece_bytes) {
        *static_cast<void **>(piece) = chain;
        chain = piece;
    }
    while (void *piece = chain) {
        chain = *static_cast<void **>(piece);
        std::free(piece);
    }
    return found >= bytes;
}

size_t stored_bytes(const Cluster &cluster, Kind kind) {
    size_t bytes = 0;
    for (const Value &object : cluster.list(kind)) {
        bytes += object.shared_text().size();
    }
    return bytes;
}

size_t count_objects(const Cluster &cluster) {
    size_t count = 0;
    for (const Resource &resource : resources()) {
        if (resource.storage == Storage::stored && resource.id != Kind::Event && resource.id != Kind::Lease) {
            count += cluster.store.count(resource.prefix);
        }
    }
    return count;
}

} // namespace

Capacity::Capacity(size_t psram_bytes) : nodes(limits::cluster_nodes) {
    const bool is_large = psram_bytes >= limits::cluster_large_psram_bytes;
    pods = is_large ? limits::cluster_large_pods : limits::cluster_pods;
    objects = is_large ? limits::cluster_large_objects : limits::cluster_objects;
    events = is_large ? limits::cluster_large_events : limits::cluster_events;
    volatile_bytes = is_large ? limits::cluster_large_volatile_bytes : limits::cluster_volatile_bytes;
    request_bytes = is_large ? limits::cluster_large_request_bytes : limits::cluster_request_bytes;
    snapshot_pool_bytes =
        is_large ? limits::cluster_large_snapshot_pool_bytes : uint64_t(limits::snapshot_pool_bytes);
}

Failure out_of_memory() {
    return unavailable(text::capacity::memory, 1);
}

Failure check_memory(size_t bytes) {
    return memory::has_room(memory::Work::keeps, bytes) ? Failure() : out_of_memory();
}

Failure check_working_memory(std::string_view json, size_t copies) {
    constexpr size_t member_bytes = sizeof(Member) + 12; // with the allocator's header and a short key
    const size_t values = std::min<size_t>(JsonExtent(json).values, limits::api_json_values);
    const size_t bytes = json.size() + copies * values * member_bytes;
    // check_memory() may release up to three quarters of the reserve, so that a full heap can still be freed.
    if (!check_memory(bytes)) {
        return {};
    }
    K32_TRY(check_memory(json.size()));
    return has_scattered_memory(bytes) ? Failure() : out_of_memory();
}

Failure check_capacity(const Call &call, std::string_view name, const Value &current, size_t bytes) {
    const Cluster &cluster = call.cluster;
    const Capacity &capacity = cluster.capacity;
    const Kind kind = call.resource->id;
    const auto exceeded = [&](size_t limit, Arg what) {
        return forbidden_because(*call.resource, name, say(text::capacity::exceeded, limit, what));
    };
    if (kind == Kind::Lease) {
        // Nodes must always be able to renew theirs, and there are few of them.
        const size_t limit = capacity.volatile_bytes / 2, before = current ? current.dump_size() : 0;
        const bool fits =
            call.is_agent() || bytes <= before || stored_bytes(cluster, kind) + bytes - before <= limit;
        return fits ? Failure() : exceeded(limit, "bytes of leases");
    }
    if (current || kind == Kind::Event) {
        return {};
    }
    if (kind == Kind::Node || kind == Kind::Pod) {
        const size_t limit = kind == Kind::Node ? capacity.nodes : capacity.pods;
        if (cluster.count(kind) >= limit) {
            return exceeded(limit, call.resource->plural);
        }
    }
    const bool fits =
        cluster.store.count("/registry/") < capacity.objects || count_objects(cluster) < capacity.objects;
    return fits ? Failure() : exceeded(capacity.objects, "objects");
}

void trim_events(Cluster &cluster) {
    std::vector<EntryPtr> events = cluster.store.scan(resource_of(Kind::Event).prefix);
    size_t bytes = stored_bytes(cluster, Kind::Lease);
    for (const EntryPtr &event : events) {
        bytes += event->value.size();
    }
    while (!events.empty() &&
           (events.size() > cluster.capacity.events || bytes > cluster.capacity.volatile_bytes)) {
        EntryPtr &oldest = *std::ranges::min_element(events, {}, &Entry::revision);
        if (!cluster.store.remove(oldest->key, std::nullopt, true)) {
            return; // the next Event tries again
        }
        bytes -= oldest->value.size();
        oldest = events.back();
        events.pop_back();
    }
}

} // namespace kube32::api
