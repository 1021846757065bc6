// Turns changes of the store into the events of each watch.
#include "kube32/storage/watch_hub.hpp"

#include "kube32/generated/limits.hpp"

namespace kube32 {

WatchHub::WatchHub(Store &store) : store_(store) {
    store_.subscribe("/registry/", *this);
}

WatchHub::~WatchHub() {
    store_.unsubscribe(*this);
}

void WatchHub::changed(const Change &change) {
    for (WatchStream *stream = first_; stream != nullptr; stream = stream->next_) {
        stream->feed(change, true);
    }
}

WatchStream::WatchStream(WatchHub &hub, std::string prefix)
    : hub_(hub), next_(std::exchange(hub.first_, this)), prefix_(std::move(prefix)) {}

WatchStream::~WatchStream() {
    WatchStream **link = &hub_.first_;
    while (*link != this) {
        link = &(*link)->next_;
    }
    *link = next_;
}

size_t WatchStream::begin_with_objects() {
    for (EntryPtr &entry : hub_.store_.scan(prefix_)) {
        if (matches(entry)) {
            events_.push_back({Change::Type::added, std::move(entry)});
        }
    }
    revision_ = hub_.store_.revision();
    return initial_ = events_.size();
}

uint64_t WatchStream::oldest() const {
    return hub_.store_.replay(resource_of_key(prefix_), UINT64_MAX).oldest;
}

bool WatchStream::resume(uint64_t revision) {
    const Replay replay = hub_.store_.replay(resource_of_key(prefix_), revision);
    if (revision < replay.oldest || revision > hub_.store_.revision()) {
        return false;
    }
    revision_ = revision;
    has_overflowed_ = false;
    for (const Change &change : replay.changes) {
        feed(change, false);
    }
    initial_ = events_.size();
    return true;
}

void WatchStream::feed(const Change &change, bool is_live) {
    if (has_overflowed_) {
        return;
    }
    const bool is_covered = change.entry->key.starts_with(prefix_);
    const bool is_deleted = change.type == Change::Type::deleted;
    const bool matched = is_covered && change.old != nullptr && matches(change.old);
    const bool matches_now = is_covered && !is_deleted && matches(change.entry);
    if (matched || matches_now) {
        wake();
        // An object that stops matching is deleted from this watch, in the last state that matched.
        EntryPtr entry =
            matches_now || is_deleted ? change.entry : Entry::restamped(change.old, change.revision);
        // The limit in bytes keeps a stalled reader from pinning many versions of a large object.
        const bool is_full = events_.size() - initial_ >= limits::watch_stream_buffer_events ||
                             live_bytes_ > limits::store_value_bytes;
        if (entry == nullptr || (is_live && is_full)) {
            has_overflowed_ = true;
            return;
        }
        live_bytes_ += is_live ? entry->value.size() : 0;
        using enum Change::Type;
        events_.push_back({!matched ? added : matches_now ? modified : deleted, std::move(entry)});
    }
    revision_ = change.revision;
}

WatchStream::Event WatchStream::next() {
    if (events_.empty() && has_overflowed_) {
        resume(revision_);
    }
    if (events_.empty()) {
        events_ = std::vector<Event>();
        return {};
    }
    Event event = std::move(events_.front());
    events_.erase(events_.begin());
    if (initial_ > 0) {
        initial_--;
    } else {
        live_bytes_ -= event.entry->value.size();
    }
    return event;
}

} // namespace kube32
