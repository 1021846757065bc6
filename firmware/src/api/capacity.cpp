// Checks of memory and of object counts, before work begins.
#include "capacity.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages_capacity.hpp"
#include "kube32/generated/messages_causes.hpp"
#include "kube32/storage/store.hpp"

#include <algorithm>
#include <cstdlib>

namespace kube32::api {

namespace {

// Blocks that are allocated only to see whether the heap has them all at once.
class TrialAllocation {
  public:
    ~TrialAllocation() {
        while (void *block = chain_) {
            chain_ = *static_cast<void **>(block);
            std::free(block);
        }
    }
    bool take(size_t count, size_t bytes) {
        for (void *block; count > 0 && (block = std::malloc(bytes + sizeof chain_)) != nullptr; count--) {
            *static_cast<void **>(block) = chain_;
            chain_ = block;
        }
        return count == 0;
    }

  private:
    void *volatile chain_ = nullptr;
};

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

// Not if its Job has yet to count it, if its restore will be retried, or if it marks a DaemonSet's back-off.
bool is_collectable(const Value &pod) {
    return is_finished(pod) && !is_deleting(pod) && !pod.at("metadata.finalizers") &&
           restore_from(pod).is_null() && !is_daemon_pod(pod);
}

// Deletes the `count` pods that finished first. Returns false, and deletes none, if there are fewer.
bool collect_pods(Call &call, size_t count) {
    std::vector<EntryPtr> pods = call.cluster.store.scan(call.resource->prefix);
    std::erase_if(pods, [](const EntryPtr &pod) { return !is_collectable(value_of(pod)); });
    if (pods.size() < count) {
        return false;
    }
    for (; count > 0 && !call.dry_run; count--) {
        EntryPtr &oldest = *std::ranges::min_element(pods, {}, &Entry::revision);
        if (!call.cluster.store.remove(oldest->key, std::nullopt, call.is_agent())) {
            return false;
        }
        call.warnings.push(say(text::capacity::pod_collected, key_of(value_of(oldest))));
        oldest = pods.back();
        pods.pop_back();
    }
    return true;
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

bool has_memory_for_clients() {
    constexpr size_t record_bytes = 17 * 1024; // the largest TLS record
    constexpr size_t connection_bytes = 8192;
    TrialAllocation trial;
    return trial.take(1, record_bytes) &&
           trial.take(size_t(limits::cluster_client_heap_bytes) / connection_bytes, connection_bytes);
}

Failure check_working_memory(std::string_view body, const Value &stored, size_t trees) {
    constexpr size_t member_bytes = sizeof(Member) + 12; // with the allocator's header and a short key
    constexpr size_t defaults_per_container = 8;
    constexpr size_t piece_bytes = 2048;
    // A body is parsed, serialized and stored; an error message may quote it instead.
    constexpr size_t body_copies = 3;
    const std::string_view old = stored.shared_text();
    const JsonExtent sent(body);
    // The parser refuses a body beyond its limits before it allocates.
    const size_t sent_members =
        sent.check() ? 0 : trees * sent.values + defaults_per_container * sent.containers;
    const size_t tree_bytes = (sent_members + trees * JsonExtent(old).values) * member_bytes;
    const size_t all_bytes = body_copies * body.size() + 2 * old.size() + tree_bytes;
    // The trial's blocks are released before a refusal, which needs memory itself.
    const auto fits_in_pieces = [&] {
        TrialAllocation trial;
        return trial.take(body_copies, body.size()) && trial.take(2, old.size()) &&
               trial.take(tree_bytes / piece_bytes + 1, piece_bytes);
    };
    const bool fits = memory::has_room(memory::Work::keeps, all_bytes) ||
                      (memory::has_free(memory::Work::keeps, all_bytes) && fits_in_pieces());
    return fits ? Failure() : out_of_memory();
}

Failure check_capacity(Call &call, const Value &object, const Value &current, size_t bytes) {
    const Cluster &cluster = call.cluster;
    const Capacity &capacity = cluster.capacity;
    const Kind kind = call.resource->id;
    const auto exceeded = [&](size_t limit, Arg what) {
        return forbidden_because(*call.resource, name_of(object), say(text::capacity::exceeded, limit, what))
            .with_cause(text::causes::capacity_exceeded);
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
    if (kind == Kind::Checkpoint && call.is_agent() && is_periodic(object)) {
        return {}; // it replaces an older one, and a refusal would leave the pod unprotected
    }
    const auto beyond = [](size_t count, size_t limit) { return count < limit ? 0 : count + 1 - limit; };
    const size_t limit = kind == Kind::Node ? capacity.nodes : capacity.pods;
    const size_t of_kind = kind == Kind::Node || kind == Kind::Pod ? beyond(cluster.count(kind), limit) : 0;
    size_t excess = of_kind;
    if (cluster.store.count("/registry/") >= capacity.objects) {
        excess = std::max(excess, beyond(count_objects(cluster), capacity.objects));
    }
    if (excess == 0 || (kind == Kind::Pod && collect_pods(call, excess))) {
        return {};
    }
    return of_kind > 0 ? exceeded(limit, call.resource->plural) : exceeded(capacity.objects, "objects");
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
