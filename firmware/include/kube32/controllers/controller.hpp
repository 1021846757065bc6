// A controller: reconcile(key), behind the one queue that all controllers share.
#pragma once

#include "kube32/api/cluster.hpp"

namespace kube32::controllers {

// Create one with `cluster.add<MyController>(cluster)`.
class Controller : public api::Component {
  public:
    explicit Controller(api::Cluster &in);
    ~Controller() override;

    // One pass, after Cluster::ready(). A failure brings the key back after a delay that doubles up to 30 s.
    virtual api::Failure reconcile(std::string_view key) = 0;
    // By default, adds key_of() of the object.
    void changed(api::Kind kind, const Value &old, const Value &now) override;

    // Queues a key, unless it is queued already. It ends a delay, except one after a 429 or 5xx.
    void add(Arg key);
    // The earliest time counts.
    void add_after(Arg key, uint64_t ms);
    // Adds the keys of all objects of a kind.
    void add_all(api::Kind kind, std::string_view ns = {});
    void drop(Arg key);

  protected:
    // Subscribes, and calls changed() for each object that exists. Call it last in the constructor.
    void watch(api::Kind kind);

    api::Cluster &cluster;
};

} // namespace kube32::controllers
