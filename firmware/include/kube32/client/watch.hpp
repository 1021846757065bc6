// The objects of one list as they are, and as they change: one watch that tells them one by one, and then
// what changes. So there is never more than one of them in memory beside those that are kept.
#pragma once

#include "kube32/client/api.hpp"
#include "kube32/client/event_summary.hpp"
#include "kube32/client/managed_fields.hpp"

#include <map>
#include <set>

namespace kube32::client {

class Watcher {
  public:
    virtual ~Watcher() = default;
    // An object came, changed or went: `now` is nothing then.
    virtual void changed(const ObjectPtr &before, const ObjectPtr &now) = 0;
    // The whole list has been read, and `changed` called for what differs.
    virtual void listed() {}
    // An object did not fit in memory, so only its summary (event_summary.hpp) is known. The watch retries
    // with a back-off, and `is_retry` says that such an attempt has failed too.
    virtual void unread(const ObjectPtr & /*summary*/, size_t /*bytes*/, bool /*is_retry*/) {}
};

class Watch {
  public:
    // `path` with its selector: "/api/v1/pods?fieldSelector=spec.nodeName%3Da".
    Watch(async::Loop &loop, Api &api, std::string path, Watcher &watcher)
        : loop_(loop), api_(api), path_(std::move(path)), watcher_(watcher) {}

    // Follows the list for ever.
    async::Task<void> run();
    // The object of this name, as last seen.
    ObjectPtr find(const std::string &space, const std::string &name) const;
    // The resourceVersion up to which it knows every change; 0 during a list.
    uint64_t version() const;
    // Takes a version of a known object that the watcher keeps anyway, and releases its own.
    void share(const ObjectPtr &object);
    // Whether the latest version of this object did not fit in memory.
    bool is_unread(std::string_view uid) const;

  private:
    using Key = std::pair<std::string, std::string>;
    async::Task<void> follow();
    async::Task<bool> next_line(net::Response &response, ManagedFieldsFilter &filter, std::string &line);
    static bool unwrap(std::string &line, std::string &type);
    bool take(std::string line);
    bool take_summary(const EventSummary &event);
    void apply(const std::string &type, const ObjectPtr &object, size_t unread_bytes);
    void put_unread(const Key &key, const ObjectPtr &summary, size_t bytes);
    void back_off();
    void end_list();
    void put(const ObjectPtr &object);
    void drop(const Key &key);
    std::string query(std::string_view more) const;

    async::Loop &loop_;
    Api &api_;
    const std::string path_;
    Watcher &watcher_;
    std::map<Key, ObjectPtr> objects_;
    std::string version_;  // where the watch goes on; empty before the whole list has come
    std::set<Key> listed_; // what has come of it
    std::string pending_;  // of the next event

    std::optional<EventSummary> oversized_; // the next event, once it has outgrown `pending_`
    std::map<Key, ObjectPtr> unread_;       // summaries
    uint64_t relist_at_ms_ = 0;             // while there are any
    // Grows with each list that has an object that does not fit in memory.
    uint32_t back_off_ms_ = 0;
};

} // namespace kube32::client
