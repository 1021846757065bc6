// The data of Checkpoints, in memory outside the object store.
//
// When space runs out the snapshots of finished migrations are dropped and then the oldest, except those that
// a migration uses, a pod refers to or a user keeps, and each pod's latest periodic checkpoint. That one
// makes way only for its complete successor. Bytes count as soon as they arrive.
#pragma once

#include "kube32/api/cluster.hpp"
#include "kube32/base/bytes.hpp"

namespace kube32::api {

class SnapshotPool final : public Component {
  public:
    static constexpr size_t segment_bytes = 2048;
    struct Segment {
        Segment *next;
        uint8_t bytes[segment_bytes];
    };

    // Its bytes stay valid while somebody holds it, even if the pool has dropped it. One that is released
    // before commit() is discarded.
    class Snapshot {
      public:
        Snapshot(SnapshotPool &pool, std::string_view key, size_t announced);
        ~Snapshot();
        Snapshot(const Snapshot &) = delete;
        Snapshot &operator=(const Snapshot &) = delete;

        Segment *first = nullptr;
        size_t size = 0;
        Value headers; // of a download

      private:
        friend class SnapshotPool;
        SnapshotPool &pool_;
        const std::string key_;
        const std::string slot_; // the key of the snapshot that it replaces
        const size_t announced_;
        Segment *last_ = nullptr;
        Snapshot *next_incoming_;
    };
    using Handle = std::shared_ptr<Snapshot>;

    // Notes in the stored Checkpoints that a restart has lost their data. It reserves its memory, unless the
    // pod pool shrinks: then it takes memory on demand, and has that pool keep enough of the heap free.
    explicit SnapshotPool(Cluster &cluster);
    ~SnapshotPool() override;

    // By the key_of() of the Checkpoint.
    Handle get(std::string_view key) const;
    // Starts to receive a snapshot. 413, with Retry-After if it may fit later. Drops nothing yet.
    Failure begin(std::string_view key, uint64_t size, Handle &into);
    // 413 or 503.
    Failure write(Snapshot &incoming, Bytes piece);
    // Until now, an older snapshot of the same Checkpoint was available.
    void commit(const Handle &incoming);

    // The part of the limit that is not allocated.
    size_t unused_bytes() const;
    // Whether snapshots may come without a user's request: the cluster has a worker or periodic checkpoints.
    bool is_expected() const;

    void changed(Kind kind, const Value &old, const Value &now) override;

    size_t limit; // of all snapshots together

  private:
    async::Task<void> keep_heap_free();
    Failure check_heap(std::string_view key, size_t size) const;
    Failure check_kept(std::string_view key, size_t size) const;
    Failure evict_for(const Snapshot &incoming, size_t more);
    Failure no_space(size_t size, int64_t free, bool may_pass) const;
    std::string slot_of(std::string_view key) const;
    int64_t excess_with(Value &received) const;
    bool is_lasting(const Value &checkpoint) const;
    bool is_in_use(std::string_view key) const;
    void forget(std::string_view key);
    void end_incoming(const Snapshot &snapshot);
    void displace(std::string_view key);
    void note_gone(const Value &checkpoint, Arg why);
    void release(Segment *chain);

    Cluster &cluster_;
    size_t reserved_; // segments that are never returned to the heap
    size_t allocated_ = 0;
    int periodic_pods_ = 0; // counted only while the pod pool shrinks
    Segment *spare_ = nullptr;
    Snapshot *incoming_ = nullptr;
    std::vector<Handle> stored_; // the oldest first
};

} // namespace kube32::api
