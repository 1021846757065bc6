// The objects of one list as they are, and as they change: one watch that tells them one by one, and then
// what changes. So there is never more than one of them in memory beside those that are kept.
#pragma once

#include "kube32/client/api.hpp"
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

  private:
    using Key = std::pair<std::string, std::string>;
    async::Task<void> follow();
    async::Task<bool> next_line(net::Response &response, ManagedFieldsFilter &filter, std::string &line);
    static bool unwrap(std::string &line, std::string &type);
    bool take(std::string line);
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

    // Grows with each event that does not fit in memory; 0 after a complete list.
    uint32_t back_off_ms_ = 0;
};

} // namespace kube32::client
