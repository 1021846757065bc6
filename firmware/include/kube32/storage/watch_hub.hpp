// Feeds watches from the store (specification, "Versions and watches"). For one thread.
#pragma once

#include "kube32/storage/store.hpp"

namespace kube32 {

class WatchStream;

class WatchHub final : private Subscriber {
  public:
    explicit WatchHub(Store &store);
    ~WatchHub() override;

  private:
    friend class WatchStream;
    void changed(const Change &change) override;

    Store &store_;
    WatchStream *first_ = nullptr;
};

// The pending events of one watch. They share their entries with the store and with other watches.
class WatchStream {
  public:
    struct Event {
        Change::Type type;
        EntryPtr entry;
    };

    // `prefix` is within one resource. Call begin_with_objects() or resume() before the next write.
    WatchStream(WatchHub &hub, std::string prefix);
    virtual ~WatchStream();
    WatchStream(const WatchStream &) = delete;
    WatchStream &operator=(const WatchStream &) = delete;

    // Queues an ADDED event for each object that exists, and returns their number.
    size_t begin_with_objects();
    // Queues the changes after a revision. False if that is in the future, or before oldest().
    bool resume(uint64_t revision);
    uint64_t oldest() const;

    // Its entry is nullptr if there is no event now.
    Event next();
    // After next() returned nothing: whether events were lost, because the reader fell behind by more than
    // its buffer and the store's event ring hold.
    bool has_overflowed() const { return has_overflowed_; }

  protected:
    virtual bool matches(const EntryPtr &entry) const = 0;
    // There is a new event.
    virtual void wake() = 0;

  private:
    friend class WatchHub;
    void feed(const Change &change, bool is_live);

    WatchHub &hub_;
    WatchStream *next_;
    const std::string prefix_;
    std::vector<Event> events_;
    size_t initial_ = 0;    // so many at the front are listed or replayed, and do not count as buffered
    size_t live_bytes_ = 0; // of the others
    uint64_t revision_ = 0; // all changes up to it have been queued
    bool has_overflowed_ = false;
};

} // namespace kube32
