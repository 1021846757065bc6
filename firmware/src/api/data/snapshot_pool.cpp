#include "kube32/api/data/snapshot_pool.hpp"

#include "kube32/api/formats/checkpoints.hpp"
#include "kube32/api/formats/needs.hpp"
#include "kube32/api/formats/policies.hpp"
#include "kube32/base/memory.hpp"
#include "kube32/base/shrinking_pool.hpp"
#include "kube32/generated/limits.hpp"
#include "kube32/generated/messages.hpp"
#include "kube32/generated/messages_capacity.hpp"
#include "kube32/platform/files.hpp"

#include <algorithm>
#include <cstdlib>

namespace kube32::api {

namespace {

// Larger pools exist only on computers, which need no reservation.
constexpr size_t most_reserved_bytes = 1 << 20;

int64_t total_bytes(const Value &sizes) {
    int64_t total = 0;
    for (const Value &size : sizes) {
        total += size.integer();
    }
    return total;
}

// The latest periodic checkpoint of the same pod; null if this one is not periodic.
Value latest_periodic_like(const Cluster &cluster, const Value &checkpoint) {
    return is_periodic(checkpoint) ? latest_periodic(cluster, cluster.get(Kind::Pod, pod_key_of(checkpoint)))
                                   : Value();
}

} // namespace

SnapshotPool::Snapshot::Snapshot(SnapshotPool &pool, std::string_view key, size_t announced)
    : pool_(pool), key_(key), slot_(pool.slot_of(key)), announced_(announced),
      next_incoming_(std::exchange(pool.incoming_, this)) {}

SnapshotPool::Snapshot::~Snapshot() {
    pool_.end_incoming(*this);
    pool_.release(first);
}

SnapshotPool::SnapshotPool(Cluster &cluster)
    : limit(cluster.capacity.snapshot_pool_bytes), cluster_(cluster),
      reserved_(memory::pod_pool_floor_bytes() != 0 ? 0
                                                    : std::min(limit, most_reserved_bytes) / segment_bytes) {
    for (; allocated_ < reserved_; allocated_++) {
        auto *segment = static_cast<Segment *>(std::malloc(sizeof(Segment)));
        if (segment == nullptr) {
            break;
        }
        segment->next = std::exchange(spare_, segment);
    }
    for (const Value &checkpoint : cluster.list(Kind::Checkpoint)) {
        if (has_data(checkpoint)) {
            note_gone(checkpoint, text::answers::data_restarted);
        }
    }
    cluster.subscribe(Kind::Checkpoint, *this);
    if (memory::pod_pool_floor_bytes() != 0) {
        for (const Value &pod : cluster.list(Kind::Pod)) {
            periodic_pods_ += int(checkpoint_interval_ms(pod) != 0);
        }
        cluster.subscribe(Kind::Pod, *this);
        cluster.tasks.spawn(keep_heap_free());
    }
}

size_t SnapshotPool::unused_bytes() const {
    return limit - std::min(limit, allocated_ * segment_bytes);
}

bool SnapshotPool::is_expected() const {
    return periodic_pods_ > 0 || cluster_.count(Kind::Node) > 1;
}

// Shrinks the pod pool as the cluster grows. If pods need that memory, finished migrations give up theirs.
async::Task<void> SnapshotPool::keep_heap_free() {
    constexpr uint32_t poll_ms = 500;
    while (true) {
        co_await cluster_.loop.sleep(cluster_.loop.until_beat(poll_ms));
        memory::keep_heap_free(size_t(limits::cluster_free_heap_bytes) +
                               (is_expected() ? unused_bytes() : 0));
        if (!memory::pods_borrow_from_heap() ||
            platform::heap_free_bytes() >= limits::cluster_free_heap_bytes) {
            continue;
        }
        co_await cluster_.ready();
        const auto obsolete = std::ranges::find_if(stored_, [this](const Handle &snapshot) {
            return is_over(cluster_.get(Kind::Checkpoint, snapshot->key_)) && !is_in_use(snapshot->key_);
        });
        if (obsolete != stored_.end()) {
            displace(std::string((*obsolete)->key_));
        }
    }
}

SnapshotPool::~SnapshotPool() {
    reserved_ = 0;
    stored_.clear();
    release(spare_);
}

void SnapshotPool::release(Segment *chain) {
    while (chain != nullptr) {
        Segment *segment = std::exchange(chain, chain->next);
        if (allocated_ > reserved_) {
            allocated_--;
            std::free(segment);
        } else {
            segment->next = std::exchange(spare_, segment);
        }
    }
}

void SnapshotPool::changed(Kind kind, const Value &old, const Value &now) {
    if (kind == Kind::Pod) {
        periodic_pods_ += int(checkpoint_interval_ms(now) != 0) - int(checkpoint_interval_ms(old) != 0);
    } else if (old && uid_of(old) != uid_of(now)) {
        forget(key_of(old));
    }
}

SnapshotPool::Handle SnapshotPool::get(std::string_view key) const {
    for (const Handle &snapshot : stored_) {
        if (snapshot->key_ == key) {
            return snapshot;
        }
    }
    return nullptr;
}

void SnapshotPool::forget(std::string_view key) {
    for (auto at = stored_.begin(); at != stored_.end(); ++at) {
        if ((*at)->key_ == key) {
            stored_.erase(at);
            return;
        }
    }
}

void SnapshotPool::end_incoming(const Snapshot &snapshot) {
    for (Snapshot **link = &incoming_; *link != nullptr; link = &(*link)->next_incoming_) {
        if (*link == &snapshot) {
            *link = snapshot.next_incoming_;
            return;
        }
    }
}

// The key of the stored snapshot that a new one replaces: its own, or that of the pod's previous periodic
// checkpoint unless that has to stay.
std::string SnapshotPool::slot_of(std::string_view key) const {
    const Value checkpoint = cluster_.get(Kind::Checkpoint, key);
    const Value older = latest_periodic_like(cluster_, checkpoint);
    bool replaces =
        checkpoint.is("status.phase", "Saving") && !get(key) && get(key_of(older)) && !is_kept(older);
    for (const Value &pod : cluster_.list(Kind::Pod, namespace_of(checkpoint))) {
        replaces = replaces && !awaits(pod, older);
    }
    return replaces ? key_of(older) : std::string(key);
}

// Whether the Checkpoint is kept, or is its pod's latest periodic checkpoint.
bool SnapshotPool::is_lasting(const Value &checkpoint) const {
    const Value latest = latest_periodic_like(cluster_, checkpoint);
    return is_kept(checkpoint) || (latest && name_of(latest) == name_of(checkpoint));
}

bool SnapshotPool::is_in_use(std::string_view key) const {
    const Value checkpoint = cluster_.get(Kind::Checkpoint, key);
    return WordList("Saving Moving").has(phase_of(checkpoint)) || is_lasting(checkpoint) ||
           is_referenced(cluster_, checkpoint);
}

void SnapshotPool::note_gone(const Value &checkpoint, Arg why) {
    // If the store is full, a restore still finds out by the 404.
    (void)cluster_.patch_status(checkpoint, make_json("{dataGone:$}", why));
}

void SnapshotPool::displace(std::string_view key) {
    forget(key);
    note_gone(cluster_.get(Kind::Checkpoint, key), text::answers::data_displaced);
}

Failure SnapshotPool::no_space(size_t size, int64_t free, bool may_pass) const {
    Failure failure(413, say(text::answers::snapshot_no_room, size, std::max<int64_t>(free, 0), limit));
    return may_pass ? std::move(failure).with_header("Retry-After", "1") : std::move(failure);
}

// Waiting would not help while pods hold the memory, and a migration streams its snapshot instead.
Failure SnapshotPool::check_heap(std::string_view key, size_t size) const {
    if (!memory::pods_borrow_from_heap()) {
        return {};
    }
    const Value checkpoint = cluster_.get(Kind::Checkpoint, key);
    // A migration's snapshot is soon dropped, and so is the one that a periodic checkpoint replaces.
    const bool replaces = is_periodic(checkpoint) && get(key_of(latest_periodic_like(cluster_, checkpoint)));
    const size_t margin = replaces || is_move(checkpoint) ? 0 : size_t(limits::cluster_client_heap_bytes);
    const bool fits = memory::has_free(replaces ? memory::Work::queues : memory::Work::grows, size + margin);
    return fits ? Failure() : Failure(413, say(text::capacity::snapshot_memory, size));
}

// Kept snapshots are never dropped, so together they may take only half of the pool.
Failure SnapshotPool::check_kept(std::string_view key, size_t size) const {
    if (!is_kept(cluster_.get(Kind::Checkpoint, key))) {
        return {};
    }
    size_t free = limit / 2;
    const auto subtract = [&](const Snapshot &other) {
        if (other.key_ != key && is_kept(cluster_.get(Kind::Checkpoint, other.key_))) {
            free -= std::min(free, other.announced_);
        }
    };
    for (const Snapshot *other = incoming_; other != nullptr; other = other->next_incoming_) {
        subtract(*other);
    }
    for (const Handle &other : stored_) {
        subtract(*other);
    }
    return size <= free ? Failure() : Failure(413, say(text::answers::snapshot_kept, size, free));
}

Failure SnapshotPool::begin(std::string_view key, uint64_t size, Handle &into) {
    if (size > limit) {
        return Failure(413, say(text::answers::snapshot_too_large, size, limit));
    }
    K32_TRY(check_kept(key, size_t(size)));
    const std::string slot = slot_of(key);
    Value taken;
    int64_t lasting = 0;
    for (const Snapshot *other = incoming_; other != nullptr; other = other->next_incoming_) {
        taken.set(other->slot_, other->announced_);
    }
    for (const Handle &other : stored_) {
        if (int64_t(other->size) > taken[other->key_].integer() && is_in_use(other->key_)) {
            taken.set(other->key_, other->size);
        }
        if (other->key_ != slot && is_lasting(cluster_.get(Kind::Checkpoint, other->key_))) {
            lasting += int64_t(other->size);
        }
    }
    taken.erase(slot);
    const int64_t free = int64_t(limit) - total_bytes(taken);
    if (int64_t(size) > free) {
        return no_space(size_t(size), free, int64_t(size) <= int64_t(limit) - lasting);
    }
    K32_TRY(check_heap(key, size_t(size)));
    into = std::make_shared<Snapshot>(*this, key, size_t(size));
    return {};
}

// By how much the pool would exceed its limit. Adds the bytes that are being received, by slot.
int64_t SnapshotPool::excess_with(Value &received) const {
    for (const Snapshot *other = incoming_; other != nullptr; other = other->next_incoming_) {
        add_amount(received, other->slot_, int64_t(other->size));
    }
    // A snapshot and its replacement count as the larger of the two.
    int64_t excess = total_bytes(received) - int64_t(limit);
    for (const Handle &other : stored_) {
        excess += std::max<int64_t>(0, int64_t(other->size) - received[other->key_].integer());
    }
    return excess;
}

Failure SnapshotPool::evict_for(const Snapshot &incoming, size_t more) {
    Value received;
    add_amount(received, incoming.slot_, int64_t(more));
    int64_t excess = excess_with(received);
    Value victims;
    for (const bool is_obsolete : {true, false}) {
        for (const Handle &other : stored_) {
            if (excess > 0 && !received.has(other->key_) &&
                is_over(cluster_.get(Kind::Checkpoint, other->key_)) == is_obsolete &&
                !is_in_use(other->key_)) {
                victims.push(other->key_);
                excess -= int64_t(other->size);
            }
        }
    }
    if (excess > 0) {
        return no_space(incoming.size + more, int64_t(incoming.size + more) - excess, true);
    }
    for (const Value &key : victims) {
        displace(key.str());
    }
    return {};
}

Failure SnapshotPool::write(Snapshot &incoming, Bytes piece) {
    K32_TRY(evict_for(incoming, piece.size()));
    while (!piece.empty()) {
        const size_t used = incoming.size % segment_bytes;
        if (used == 0) {
            if (spare_ == nullptr) {
                K32_TRY(check_memory(sizeof(Segment)));
                spare_ = static_cast<Segment *>(std::calloc(1, sizeof(Segment)));
                if (spare_ == nullptr) {
                    return out_of_memory();
                }
                allocated_++;
            }
            Segment *segment = spare_;
            spare_ = std::exchange(segment->next, nullptr);
            (incoming.last_ == nullptr ? incoming.first : incoming.last_->next) = segment;
            incoming.last_ = segment;
        }
        const size_t part = std::min(piece.size(), segment_bytes - used);
        std::memcpy(incoming.last_->bytes + used, piece.data(), part);
        incoming.size += part;
        piece = piece.subspan(part);
    }
    return {};
}

void SnapshotPool::commit(const Handle &incoming) {
    const std::string older = slot_of(incoming->key_);
    end_incoming(*incoming);
    forget(incoming->key_);
    stored_.push_back(incoming);
    if (Value received; older != incoming->key_ && excess_with(received) > 0) {
        displace(older);
    }
}

} // namespace kube32::api
