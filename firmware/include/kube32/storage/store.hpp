// The object store: revisions, compare-and-swap, scans, subscribers (specification, "Object store").
//
// The way of a write: memory enough, the new text read and written as it will be kept; under the lock the
// expected version, room in the journal, the new revision, the tree; then, with the lock released, the
// commit; then subscribers and the answer.
#pragma once

#include "kube32/base/memory.hpp"
#include "kube32/base/result.hpp"
#include "kube32/platform/mutex.hpp"
#include "kube32/storage/deliveries.hpp"
#include "kube32/storage/event_ring.hpp"
#include "kube32/storage/journal.hpp"
#include "kube32/storage/radix_tree.hpp"

#include <vector>

namespace kube32 {

// Called for every later change under its prefix, in the order of revisions, one at a time, with the store's
// lock released, so it may use the store. It must not wait, nor want a lock that somebody holds while he
// writes: all writers wait for it when many changes are still to be told.
class Subscriber {
  public:
    virtual ~Subscriber() = default;
    virtual void changed(const Change &change) = 0;
};

// What a watch that resumes gets: the later changes that the ring has, oldest first, and the earliest
// revision from which nothing of its resource has been lost.
struct Replay {
    uint64_t oldest;
    std::vector<Change> changes;
};

class Store final : private Rescue {
  public:
    // With a journal the store begins with the objects that it has, above every revision given out before;
    // without one objects live in memory only. `first_revision` is taken by the start itself.
    explicit Store(Journal *journal = nullptr, uint64_t first_revision = 1);
    // Replaces the profile's limits of the watch history. Call it before the first write.
    void set_history_limits(size_t events, size_t bytes) { ring_ = EventRing(events, bytes, revision_); }

    // What writers see: the newest state. `scan` gives objects under `prefix` with keys after `after`, by
    // key, `limit` at most (0: all).
    uint64_t revision() const;
    EntryPtr get(std::string_view key) const; // nullptr: nothing
    std::vector<EntryPtr> scan(std::string_view prefix, std::string_view after = {}, size_t limit = 0) const;
    size_t count(std::string_view prefix) const;

    // What readers see: the state of which all is durable that has to be.
    uint64_t settled_revision() const;
    EntryPtr settled_get(std::string_view key) const;
    std::vector<EntryPtr> settled_scan(std::string_view prefix, std::string_view after = {},
                                       size_t limit = 0) const;
    size_t settled_count(std::string_view prefix) const;

    // Writes whatever is there: the last writer wins.
    Result<EntryPtr> put(std::string_view key, std::string_view json) {
        return put_extended(key, json, std::nullopt, false);
    }
    // Writes if `expected_version` is stored; 0 means that nothing must be there, none that all is well. A
    // write that equals what is stored, metadata.resourceVersion apart, makes no revision and no event.
    // Errors: conflict, argument (no JSON, too large), full, io, memory.
    Result<EntryPtr> put_extended(std::string_view key, std::string_view json,
                                  std::optional<uint64_t> expected_version, bool agent);
    // Removes the object; gives its last state, with the deletion's revision.
    Result<EntryPtr> remove(std::string_view key, std::optional<uint64_t> expected_version, bool agent);

    void subscribe(std::string prefix, Subscriber &subscriber);
    // The subscriber is not called any more once this has returned; the caller must not hold a lock for which
    // the subscriber waits.
    void unsubscribe(Subscriber &subscriber);
    Replay replay(std::string_view resource, uint64_t after) const;
    // Releases the old states from which watches resume; false if there are none.
    bool forget_history();

  private:
    struct Subscription {
        std::string prefix;
        Subscriber *subscriber;
        uint64_t since;  // it hears of later changes
        uint64_t number; // ascending
    };
    // A new state, as far as it can be made without the lock.
    struct Draft {
        Json json;
        EntryPtr entry;
    };

    Error admit(memory::Work work, size_t bytes);
    Error draft(std::string_view key, std::string_view json, Draft &into) const;
    Error check_version(std::string_view key, std::optional<uint64_t> expected, const Entry *current) const;
    Result<EntryPtr> replace(Draft &draft, const EntryPtr &current, bool agent);
    Error check_room(std::string_view key, const Json *before, const Json &after, size_t size, bool agent,
                     Persist &persist);
    Result<EntryPtr> take_out(std::string_view key, const EntryPtr &current, bool agent);
    void changed(Change change, Persist persist);
    Result<EntryPtr> settle(EntryPtr entry, bool held);
    void withdraw();
    Error ensure_revisions(std::string_view key);
    void load();
    void deliver(uint64_t durable_upto);
    bool tell_next();
    Subscriber *next_subscriber(const Change &change, uint64_t &last) const;
    std::optional<LogWrite> rescue(uint32_t key_hash) override;

    Mutex telling_; // while a subscriber is called; taken before `mutex_`
    mutable Mutex mutex_;
    RadixTree<EntryPtr> tree_;
    Journal *journal_;
    uint64_t revision_;
    EventRing ring_;
    Deliveries deliveries_;
    bool delivering_ = false;
    bool is_calling_ = false; // a subscriber; `telling_` guards it
    bool is_partial_ = false; // memory was short for what the journal has
    uint64_t subscribed_ = 0; // how often
    std::vector<Subscription> subscriptions_;
};

} // namespace kube32
