// What is read of the object store, and who is told of its changes.
#include "kube32/storage/store.hpp"

#include "kube32/base/sort.hpp"
#include "kube32/generated/limits.hpp"

#include <algorithm>

namespace kube32 {

uint64_t Store::revision() const {
    const Guard guard(mutex_);
    return revision_;
}

EntryPtr Store::get(std::string_view key) const {
    const Guard guard(mutex_);
    const EntryPtr *found = tree_.find(key);
    return found == nullptr ? nullptr : *found;
}

std::vector<EntryPtr> Store::scan(std::string_view prefix, std::string_view after, size_t limit) const {
    const Guard guard(mutex_);
    std::vector<EntryPtr> found;
    const size_t all = tree_.count(prefix);
    found.reserve(limit == 0 ? all : std::min(limit, all));
    tree_.scan(prefix, after, [&](const std::string &, const EntryPtr &entry) {
        found.push_back(entry);
        return found.size() != limit;
    });
    return found;
}

size_t Store::count(std::string_view prefix) const {
    const Guard guard(mutex_);
    return tree_.count(prefix);
}

uint64_t Store::settled_revision() const {
    const Guard guard(mutex_);
    return deliveries_.holds() ? deliveries_.first_held() - 1 : revision_;
}

EntryPtr Store::settled_get(std::string_view key) const {
    const Guard guard(mutex_);
    const EntryPtr newest = get(key);
    return deliveries_.before(key, newest);
}

std::vector<EntryPtr> Store::settled_scan(std::string_view prefix, std::string_view after,
                                          size_t limit) const {
    const Guard guard(mutex_);
    std::vector<EntryPtr> before;
    size_t held = 0;
    deliveries_.each_held(prefix, [&](std::string_view key, const EntryPtr &old) {
        held++;
        if (old != nullptr && key > after) {
            before.push_back(old);
        }
    });
    std::vector<EntryPtr> found = scan(prefix, after, limit == 0 ? 0 : limit + held);
    if (held == 0) {
        return found;
    }
    std::erase_if(found,
                  [&](const EntryPtr &entry) { return deliveries_.before(entry->key, entry) != entry; });
    found.insert(found.end(), before.begin(), before.end());
    heap_sort(found, [](const EntryPtr &a, const EntryPtr &b) { return a->key < b->key; });
    if (limit > 0 && found.size() > limit) {
        found.resize(limit);
    }
    return found;
}

size_t Store::settled_count(std::string_view prefix) const {
    const Guard guard(mutex_);
    return deliveries_.holds() ? settled_scan(prefix).size() : count(prefix);
}

Replay Store::replay(std::string_view resource, uint64_t after) const {
    const Guard guard(mutex_);
    Replay replay{ring_.oldest(resource), {}};
    ring_.after(after, [&replay](const Change &change) { replay.changes.push_back(change); });
    return replay;
}

void Store::subscribe(std::string prefix, Subscriber &subscriber) {
    const Guard guard(mutex_);
    subscriptions_.push_back({std::move(prefix), &subscriber, revision_, ++subscribed_});
}

void Store::unsubscribe(Subscriber &subscriber) {
    const Guard turn(telling_);
    const Guard guard(mutex_);
    std::erase_if(subscriptions_, [&](const Subscription &one) { return one.subscriber == &subscriber; });
}

// Hands out what is durable up to a revision or need not be. One thread does it for all; where much waits,
// others help, so that changes are not made faster than they are told.
void Store::deliver(uint64_t durable_upto) {
    {
        const Guard guard(mutex_);
        deliveries_.durable_upto(durable_upto);
        if (delivering_ && deliveries_.bytes() <= limits::watch_ring_bytes) {
            return;
        }
        delivering_ = true;
    }
    while (tell_next()) {
    }
}

// Hands out the oldest change; false, and the turn is over, when none may be.
bool Store::tell_next() {
    const Guard turn(telling_);
    if (is_calling_) {
        return false; // a subscriber writes; whoever called it goes on with that
    }
    std::optional<Change> change;
    {
        const Guard guard(mutex_);
        change = deliveries_.next();
        if (!change) {
            delivering_ = false;
            return false;
        }
        ring_.append(*change);
    }
    is_calling_ = true;
    uint64_t last = 0;
    while (Subscriber *subscriber = next_subscriber(*change, last)) {
        subscriber->changed(*change);
    }
    is_calling_ = false;
    return true;
}

// Who hears of a change after subscription number `last`; nullptr: nobody more. A subscriber may leave
// meanwhile.
Subscriber *Store::next_subscriber(const Change &change, uint64_t &last) const {
    const Guard guard(mutex_);
    for (const Subscription &one : subscriptions_) {
        if (one.number > last && change.revision > one.since && change.entry->key.starts_with(one.prefix)) {
            last = one.number;
            return one.subscriber;
        }
    }
    return nullptr;
}

} // namespace kube32
